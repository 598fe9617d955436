// The direct conversations with users who can no longer read them. A suspension has no event in the room, so the list is
// requested when the user opens or writes in a conversation, and otherwise rarely.

/** @import { Message } from "../protocol.js" */

const REFRESH_MS = 60_000;

/** @typedef {import("./rooms.js").Room} Room */
/** `alone` means that the user is the only reader. @typedef {import("../protocol/responses.js").Departure} Departure */

/** @type {(users: string[]) => string} */
export const describe_departed = (users) =>
  users.length === 1
    ? `@${users[0]} has left it, or the account is suspended or deleted.`
    : `@${users.join(", @")} have left it, or their accounts are suspended or deleted.`;

export class Departures {
  /** @type {Map<number, Departure>} */
  #by_room = new Map();
  #chat;

  /** @param {import("../chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    setInterval(() => {
      const has_conversations = [...chat.rooms.values()].some((room) => room.has_partners);
      if (has_conversations && document.visibilityState === "visible") this.refresh();
    }, REFRESH_MS);
  }

  /**
   * @param {Room} room
   * @returns {Departure | undefined}
   */
  of(room) {
    return room.has_partners ? this.#by_room.get(room.id) : undefined;
  }

  /** Forgets the rooms, because the history has changed. */
  reset() {
    this.#by_room.clear();
  }

  /** @returns {Promise<void>} */
  async refresh() {
    const chat = this.#chat;
    if (!chat.account || !chat.is_ready || !chat.is_live) return;
    const { departures } = await chat.ask({ type: "ownership", request: "departures" });
    if (!departures) return;
    this.#by_room = new Map(departures.map((it) => [it.room, it]));
    chat.by.counts();
  }

  /**
   * Handles the server's warning that a message has not reached some users.
   * @param {Message<"unreached">} warning
   * @returns {string} Its text.
   */
  on_unreached({ room: id, users }) {
    const { rooms, me } = this.#chat;
    const room = rooms.get(id);
    if (room?.has_partners) {
      this.refresh();
      const partners = room.partners(me);
      if (partners.every((user) => users.includes(user)))
        return `Your message reached no one in the conversation: ${describe_departed(partners)}`;
    }
    return `Not notified, because they can’t read ${room?.title(me) ?? "the room"}: ${users.join(", ")}.`;
  }
}

// Tells the server which messages the user has read in their threads. Reading a room does not read the replies.

import { LIMITS } from "../../base/definitions.js";

/** The replies that scroll into view within this time share an operation. */
const BATCH_MS = 200;

/** @typedef {import("../rooms/rooms.js").Room} Room */

export class ReplyReads {
  /** @type {Map<Room, number[]>} */
  #unsent = new Map();
  #chat;

  /** @param {import("../chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    addEventListener("pagehide", () => this.#flush());
    // The timer of a hidden tab may not run.
    document.addEventListener("visibilitychange", () => this.#flush());
  }

  /**
   * @param {Room} room
   * @returns {number[]} The replies that were read here, which the server's list may still have.
   */
  unconfirmed(room) {
    const submitted = this.#chat.outbox.waiting.flatMap(({ act }) =>
      act.read_replies && act.read_replies.room === room.id ? act.read_replies.replies : [],
    );
    return [...submitted, ...(this.#unsent.get(room) ?? [])];
  }

  /**
   * @param {Room} room
   * @param {number[]} replies
   */
  mark_read(room, replies) {
    if (!replies.length) return;
    for (const seq of replies) room.reading.read_reply(seq);
    this.#chat.by.counts();
    if (!this.#chat.account) return;
    if (!this.#unsent.size) setTimeout(() => this.#flush(), BATCH_MS);
    this.#unsent.set(room, [...(this.#unsent.get(room) ?? []), ...replies]);
  }

  /**
   * @param {Room} room
   * @param {number} thread
   * @param {number[]} all
   */
  mark_unread(room, thread, all) {
    this.#flush();
    for (const replies of batches(all)) {
      this.#chat.operations.submit({ unread_replies: { room: room.id, thread, replies } });
    }
  }

  /** Submits the waiting replies. */
  #flush() {
    const { rooms, session, is_left } = this.#chat;
    for (const [room, all] of this.#unsent) {
      if (is_left || rooms.get(room.id) !== room) continue;
      for (const replies of batches(all)) session.do({ read_replies: { room: room.id, replies } }, { is_quiet: true });
    }
    this.#unsent.clear();
  }
}

/**
 * @param {number[]} all
 * @returns {number[][]}
 */
function batches(all) {
  const size = LIMITS.READ_REPLIES_MAX;
  return Array.from({ length: Math.ceil(all.length / size) }, (_, n) => all.slice(n * size, (n + 1) * size));
}

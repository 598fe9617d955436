// Points out the new replies for the user that stay in their threads. The room's timeline does not show them.

import { at, button, make } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { excerpt } from "../files/attachment.js";

const EXCERPT_LENGTH_MAX = 160;

/** @typedef {import("../client/inbox.js").InboxItem} InboxItem */
/** @typedef {import("../client/rooms.js").Room} Room */

export class RepliesBar {
  /** The items that were unread while the room was open, by id, or `null` once they are seen. @type {Map<number, InboxItem | null>} */
  #items = new Map();
  #drawn = "";
  #chat;
  #open;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {(item: InboxItem) => void} open
   */
  constructor(chat, open) {
    this.#chat = chat;
    this.#open = open;
  }

  /** @param {Room} room A room that the user enters, before any of it counts as read. */
  enter(room) {
    const { inbox, unread } = this.#chat;
    this.#items.clear();
    inbox.items.filter((item) => item.room_id === room.id && unread.includes(item)).forEach((item) => this.add(item));
  }

  /** @param {InboxItem} item An unread item of the open room. */
  add(item) {
    if ((item.thread || item.in_thread) && !this.#items.has(item.id)) this.#items.set(item.id, item);
  }

  /**
   * @param {Room} room
   * @param {number | null} open_thread
   */
  draw(room, open_thread) {
    const { inbox, unread, profiles } = this.#chat;
    const unseen = [...this.#items.values()].flatMap((item) => {
      const loaded = item && room.timeline.get(item.seq);
      const current = item?.in_thread && inbox.items.find(({ id }) => id === item.id);
      const is_seen =
        item?.thread === open_thread ||
        (loaded && (!loaded.thread_only || loaded.event === "removed")) ||
        (current && !unread.includes(current));
      if (item && is_seen) this.#items.set(item.id, null);
      return item && !is_seen ? [item] : [];
    });
    const latest = unseen.at(-1);
    const drawn = JSON.stringify([latest?.id, unseen.length, latest && profiles.get(latest.user)]);
    if (drawn === this.#drawn) return;
    this.#drawn = drawn;
    at("replies").hidden = !latest;
    if (!latest) return;
    /** @type {() => void} */
    const dismiss = () => {
      unseen.forEach(({ id }) => this.#items.set(id, null));
      unread.read_replies(room, (item) => unseen.some(({ id }) => id === item.id));
      this.draw(room, open_thread);
    };
    const text = [
      make("b", {}, profiles.label(latest.user), " replied in a thread: "),
      excerpt(latest, EXCERPT_LENGTH_MAX),
    ];
    at("replies").replaceChildren(
      icon("reply"),
      make("span", { class: "label" }, ...text),
      unseen.length > 1 ? `${unseen.length - 1} more` : "",
      button("Open", () => this.#open(latest), { class: "button" }),
      make("button", { type: "button", class: "tool", "aria-label": "Dismiss", onclick: dismiss }, icon("close")),
    );
  }
}

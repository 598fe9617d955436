// Points out a room's unread replies that stay in their threads. Its timeline does not show them.

import { at, button, make } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { one_line } from "../messages/rows.js";

/** @typedef {import("../client/rooms/rooms.js").Room} Room */

export class RepliesBar {
  #drawn = "";
  #chat;
  #open;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {(thread: number) => void} open
   */
  constructor(chat, open) {
    this.#chat = chat;
    this.#open = open;
  }

  /**
   * @param {Room} room
   * @param {number[]} in_panel The messages that the panel has.
   */
  draw(room, in_panel) {
    const { lookup, unread, profiles } = this.#chat;
    const threads = room.reading.threads.filter(({ replies }) => !in_panel.includes(replies[0]));
    const replies = threads.flatMap((it) => it.replies);
    const latest = Math.max(0, ...replies);
    const found = latest && lookup.parent(room.id, latest);
    const reply = typeof found === "object" && { user: found.user, text: one_line(found) };
    const drawn = JSON.stringify([room.id, replies, reply, reply && profiles.get(reply.user)]);
    if (drawn === this.#drawn) return;
    this.#drawn = drawn;
    at("replies").hidden = !latest;
    if (!latest) return;
    const thread = room.reading.replies.get(latest) ?? latest;
    const text = reply
      ? [make("b", {}, profiles.label(reply.user), " replied in a thread: "), reply.text]
      : [make("b", {}, "New reply in a thread")];
    const dismiss = {
      "aria-label": "Dismiss",
      title: "Mark as read",
      onclick: () => unread.replies.mark_read(room, replies),
    };
    at("replies").replaceChildren(
      icon("reply"),
      make("span", { class: "label" }, ...text),
      replies.length > 1 ? `${replies.length - 1} more` : "",
      button("Open", () => this.#open(thread), { class: "button" }),
      make("button", { type: "button", class: "tool", ...dismiss }, icon("close")),
    );
  }
}

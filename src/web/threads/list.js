// The rows of the Threads view: the threads of all rooms that have unread replies.

import { button, make } from "../base/dom.js";
import { rich } from "../base/rich.js";
import { moment } from "../base/time.js";
import { heading } from "../messages/heading.js";
import { one_line } from "../messages/rows.js";
import { is_listed } from "../panels/sidebar.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {import("../client/rooms/reading.js").UnreadThread & {room: Room, is_mention: boolean}} Entry */

/**
 * @param {Chat} chat
 * @returns {Entry[]} Those that mention the user come first, then those of newer rooms.
 */
export function unread_threads(chat) {
  const rooms = [...chat.rooms.values()].filter(
    (room) => room.replies > 0 && (room.archived || is_listed(chat, room)) && !chat.membership.is_muted(room),
  );
  const all = rooms.flatMap((room) =>
    room.reading.threads.map((it) => ({
      ...it,
      room,
      is_mention: it.replies.some((seq) => room.reading.mentioned.has(seq)),
    })),
  );
  return all.sort(
    (a, b) => Number(b.is_mention) - Number(a.is_mention) || b.room.id - a.room.id || b.thread - a.thread,
  );
}

/**
 * @param {Chat} chat
 * @param {Entry} entry
 * @param {() => void} open
 * @returns {[object, () => HTMLElement]} The content of a row, and a function that creates it.
 */
export function thread_row(chat, { room, thread, replies, is_mention }, open) {
  const [first, reply] = [thread, replies[0]].map((seq) => {
    const found = chat.lookup.parent(room.id, seq);
    return typeof found === "object" ? { user: found.user, time: found.time, text: one_line(found) } : undefined;
  });
  const label = room.label(chat.me);
  /** @type {() => HTMLElement} */
  const create = () => {
    const facts = [
      make("bdi", { class: "room-name" }, label),
      make(
        "span",
        { class: "small" },
        [is_mention && "Mention", reply && moment(reply.time)].filter(Boolean).join(" · "),
      ),
      make("span", { class: "counter you" }, `${replies.length} new`),
    ];
    const quoted =
      first &&
      thread !== replies[0] &&
      make("p", { class: "quoted" }, make("b", {}, chat.profiles.label(first.user), " "), make("bdi", {}, first.text));
    const buttons = [
      button("Open", open, { class: "button" }),
      button("Mark as read", () => chat.unread.replies.mark_read(room, replies), { class: "button" }),
    ];
    return make(
      "li",
      { class: "row first thread", tabindex: -1, "data-id": `${room.id}:${thread}` },
      ...(reply ? heading(chat, reply.user, ...facts) : [make("div", { class: "heading" }, ...facts)]),
      make(
        "div",
        { class: "said" },
        quoted,
        make("div", { class: "text", dir: "auto" }, ...rich(reply?.text ?? "", chat.me)),
        make("div", { class: "choices-row" }, ...buttons),
      ),
    );
  };
  const profiles = [first, reply].map((it) => it && chat.profiles.get(it.user));
  return [[room.id, label, thread, replies, is_mention, first, reply, profiles], create];
}

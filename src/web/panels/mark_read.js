// Marks several rooms as read at once. That cannot be undone, so it asks first.

import { confirm_action, named_list } from "../base/dialog.js";
import { urgency } from "./badges.js";

/** @typedef {import("../client/rooms/rooms.js").Room} Room */

/** @type {(room: Room) => boolean} */
export const has_unread = (room) => room.unread + room.news_for_you + room.reading.notified.size > 0;

/**
 * @param {import("../client/chat.js").Chat} chat
 * @param {Room[]} rooms
 */
export function confirm_read(chat, rooms) {
  const effect = "All their messages and replies become read, including those that mention you. Alerts stay open.";
  // The question names only the first few.
  const sorted = rooms.toSorted((a, b) => urgency(b) - urgency(a) || a.name.localeCompare(b.name));
  /** @type {(room: Room) => string} */
  const describe = (room) => room.label(chat.me) + (room.news_for_you ? ` (${room.news_for_you} for you)` : "");
  const names = named_list("Rooms", sorted.map(describe));
  confirm_action("Mark these rooms as read?", [effect, ...names], "Mark as read", () =>
    chat.unread.mark_all_read(rooms),
  );
}

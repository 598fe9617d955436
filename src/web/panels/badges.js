// What is new for the user in the rooms, as the sidebar, the headers and the lists count it.

import { make } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { count_untaken } from "../client/alerts.js";

/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {import("../client/chat.js").Chat} Chat */

/**
 * Ranks news for the user first, then other news, then the rest.
 * @type {(room: Room) => number}
 */
export const urgency = (room) => (room.news_for_you ? 2 : room.unread ? 1 : 0);

/**
 * @param {Chat} chat
 * @param {Room[]} [rooms] By default all.
 * @returns {number} How many of their unread messages are for the user.
 */
export const count_for_you = (chat, rooms = [...chat.rooms.values()]) =>
  rooms.reduce((sum, room) => sum + (chat.membership.is_muted(room) ? 0 : room.news_for_you), 0);

/** @type {(count: number) => HTMLElement | string} */
export const for_you_badge = (count) =>
  count ? make("span", { class: "counter you" }, String(count), make("span", { class: "unseen" }, " for you")) : "";

/**
 * Returns whether the sidebar lists a room. One that the user has left appears only for a mention.
 * @type {(chat: Chat, room: Room) => boolean}
 */
export const is_listed = (chat, room) => !room.archived && (!chat.membership.has_left(room.id) || room.mentions > 0);

/**
 * Returns the number of firing alerts or, if there are none, of those that are taken.
 * @param {import("../client/alerts.js").Alert[]} alerts
 * @returns {HTMLElement | false}
 */
export function alert_badge(alerts) {
  const untaken = count_untaken(alerts);
  const [kind, count] = untaken ? ["firing", untaken] : ["taken", alerts.length];
  const parts = [icon(untaken ? "warning" : "taken"), String(count), make("span", { class: "unseen" }, ` ${kind}`)];
  return count > 0 && make("span", { class: `pill ${kind}` }, ...parts);
}

// Finds the message or the alert that a command means.

import { subject } from "../client/alerts.js";
import { message_of } from "../client/connection/session.js";
import { thread_of } from "../client/operations.js";
import { full_text, is_message } from "../client/rooms/timeline.js";
import { is_delayed, unsent_in } from "../client/withdrawal.js";
import { CommandError } from "./parse.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/rooms/rooms.js").Item} Item */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {import("../client/alerts.js").Alert} Alert */
/** @typedef {import("../client/connection/session.js").Sent} Sent */

/** @type {(text: string, words: string) => boolean} */
const contains = (text, words) =>
  (words.toLowerCase().match(/[^\s"“”]+/g) ?? []).every((word) => text.toLowerCase().includes(word));

/**
 * Returns the loaded messages that contain all the words, oldest first. Throws if there is none.
 * @param {Room} room
 * @param {string} words
 * @param {(item: Item) => boolean} [is_eligible]
 * @returns {Item[]}
 */
export function find_messages(room, words, is_eligible = () => true) {
  const found = (words ? room.timeline.all : room.items).filter(
    (item) =>
      is_message(item) && is_eligible(item) && contains(`${full_text(item)} ${item.attachment?.name ?? ""}`, words),
  );
  if (found.length && (words || !room.is_cut)) return found;
  throw new CommandError(
    words ? `No loaded message matches “${words}”.` : "There is no message for this command here.",
  );
}

/** @type {(...parameters: Parameters<typeof find_messages>) => Item} */
export const find_message = (...parameters) => /** @type {Item} */ (find_messages(...parameters).at(-1));

/**
 * Returns the last message that contains the words. Without words, returns the last one from another user.
 * @type {(chat: Chat, room: Room, words: string) => Item}
 */
export const find_others = (chat, room, words) =>
  find_message(room, words, (item) => words !== "" || item.user !== chat.me);

/**
 * Returns the queued messages that contain all the words.
 * @type {(chat: Chat, room: Room, words: string) => Sent[]}
 */
export const find_queued = (chat, room, words) =>
  unsent_in(chat, room.id).filter((sent) => is_delayed(chat, sent) && contains(message_of(sent)?.text ?? "", words));

/**
 * Returns the user's last message in a room, if it is queued and has no file.
 * @param {Chat} chat
 * @param {Room} room
 * @param {number | null} [thread] Only its messages count, or with `null` those of the room's own message box.
 * @returns {Sent | undefined}
 */
export function last_queued(chat, room, thread) {
  if (chat.uploads.all.some((upload) => upload.room === room.id)) return undefined;
  const last = unsent_in(chat, room.id).findLast((sent) => thread === undefined || (sent.thread ?? null) === thread);
  return last && is_delayed(chat, last) && !last.act.post_file ? last : undefined;
}

/**
 * Returns the user's last message from this browser in a room. Throws while a later one is on its way or has failed,
 * because the user means that one.
 * @param {Chat} chat
 * @param {Room} room
 * @param {number | null} [thread] Only its messages count, or with `null` those of the room's timeline.
 * @returns {Item}
 */
export function last_own_message(chat, room, thread) {
  if (!chat.account) throw new CommandError("Guests can’t edit or delete messages. Create an account in Settings.");
  const sessions = chat.own_sessions;
  const last = (thread === null ? room.timeline.items : room.timeline.all)
    .filter((item) => !thread || thread_of(item) === thread)
    .findLast((item) => item.event === "message" && item.user === chat.me && sessions.includes(item.session));
  const later = chat.outbox.all.filter(({ act, to, state, n, at }) => {
    if (!act.post || (!to && act.post.room !== room.id)) return false;
    return state === "new" ? !(last?.session === chat.session.state.id && last.n >= n) : at > (last?.time ?? 0);
  });
  const is_uploading = chat.uploads.all.some((upload) => upload.room === room.id);
  const is_arriving = room.last_own_position >= room.next && !room.is_cut;
  if (later.some(({ state }) => state === "new") || is_uploading || is_arriving) {
    throw new CommandError("Your last message is still being sent. Try again once it has a time.");
  }
  if (later.length) throw new CommandError("Your last message was not sent. Edit or discard it first.");
  if (!last || room.is_cut) {
    throw new CommandError("You have no recent message here that this browser has sent.");
  }
  return last;
}

/** @type {(alert: Alert) => string} */
export const alert_name = (alert) => full_text({ title: subject(alert), text: alert.text.split("\n", 1)[0] });

/** @type {(alert: Alert) => string} */
export const describe_alert = (alert) => `[${alert.room}] ${alert_name(alert)}`;

/**
 * Returns the open alert that the words select, preferably in the given room. Throws if they select several.
 * @param {Alert[]} alerts
 * @param {Room} room
 * @param {string} words
 * @returns {Alert | undefined}
 */
export function find_alert(alerts, room, words) {
  const all = alerts.filter((alert) => contains(`${alert.room} ${full_text(alert)}`, words));
  const local = all.filter((alert) => alert.room_id === room.id);
  const found = local.length ? local : all;
  if (found.length > 1)
    throw new CommandError(`${found.length} alerts match. Add words, or use a number from /alerts.`);
  return found[0];
}

// Determines who handles an alert or a message, from the open alerts, the loaded history and the pending operations.

import { has_ended } from "./alerts.js";
import { is_open_alert } from "./rooms/timeline.js";

/** @typedef {import("./chat.js").Chat} Chat */
/** @typedef {import("./rooms/timeline.js").Item} Item */

/**
 * The state of an alert or a message. `seq` is the message to amend, `seqs` its first and latest version.
 * `is_disputed` means that the source still reports
 * an alert that is marked as done, and `is_waiting` that the user's own change is not acknowledged yet. The state
 * `unlisted` is that of an alert that the server no longer lists, for a reason that the loaded history does not show.
 * @typedef {{room: number, seq: number, state: string, assignee?: string | null, is_alert: boolean,
 *   is_disputed: boolean, is_waiting: boolean, may_write: boolean, may_handle: boolean, since: number, until?: number,
 *   paging?: import("./alerts.js").Paging, has_take_ended?: boolean, may_snooze?: boolean,
 *   has_reminder?: boolean, may_withdraw: boolean, seqs: (number | undefined)[]}} Handling
 */
/**
 * The list of open alerts reflects a room's events up to `covered`. `pending` names the list that was current when the
 * events up to its `position` had arrived.
 * @typedef {{covered: number, pending?: {list: object, position: number}}} Coverage
 */

/** @type {WeakMap<import("./rooms/rooms.js").Room, Coverage>} */
const coverages = new WeakMap();

/**
 * Returns whether the list of open alerts is at least as recent as a message, and requests it again if that is unknown.
 * A new alert arrives before the list that has it, and must not be shown as ended meanwhile.
 * @param {Chat} chat
 * @param {Item} item
 * @returns {boolean}
 */
function is_covered_by_list({ rooms, alerts }, { room: id, position, last_position = position }) {
  const room = rooms.get(id);
  if (!room) return false;
  const coverage = coverages.get(room) ?? { covered: 0 };
  coverages.set(room, coverage);
  const is_fresh = alerts.watcher.status === "fresh";
  if (is_fresh && coverage.pending && coverage.pending.list !== alerts.all) {
    coverage.covered = coverage.pending.position;
    coverage.pending = undefined;
  }
  if (last_position > coverage.covered && !coverage.pending) {
    coverage.pending = { list: alerts.all, position: Math.max(room.position, last_position) };
    // Any other list is requested again anyway.
    if (is_fresh) alerts.watcher.refresh();
  }
  return last_position <= coverage.covered;
}

/**
 * @param {Chat} chat
 * @param {Item} item A message that is not in the list of open alerts.
 * @returns {string}
 */
function unlisted_state(chat, item) {
  if (!is_open_alert(item)) return item.state ?? "none";
  if (chat.rooms.get(item.room)?.archived) return "archived";
  if (!is_covered_by_list(chat, item)) return item.state ?? "none";
  return "unlisted";
}

/**
 * The list of open alerts takes precedence, because the loaded history can be incomplete.
 * @param {Chat} chat
 * @param {Item} item
 * @returns {Handling}
 */
export function handling_of_message(chat, item) {
  const alert = chat.alerts.find(item.room, item);
  // A reminder also ends with an answer to one of its repeats, so only a history without gaps shows that it is running.
  const loaded = chat.rooms.get(item.room);
  const has_reminder = Boolean(item.reminder && !loaded?.is_cut && loaded?.timeline.get(item.seq) === item);
  if (alert) return { ...handling_of_alert(chat, alert), has_reminder };
  const { room, seq, assignee, is_alert = false, time: since, changed: until } = item;
  const state = unlisted_state(chat, item);
  const is_disputed = state === "done" && item.is_disputed === true;
  return {
    room,
    seq,
    state,
    assignee,
    is_alert,
    is_disputed,
    since,
    until,
    has_reminder,
    ...own_part(chat, room, [seq, item.first_seq]),
  };
}

/**
 * @param {Chat} chat
 * @param {import("./alerts.js").Alert} alert
 * @returns {Handling}
 */
export function handling_of_alert(chat, { room_id: room, seq, first_seq, state, assignee, first_time: since, paging }) {
  const is_disputed = state === "done";
  const own = own_part(chat, room, [seq, first_seq]);
  return {
    room,
    seq,
    state: is_disputed ? "done" : "firing",
    assignee,
    is_alert: true,
    is_disputed,
    since,
    paging,
    has_take_ended: has_ended(paging?.take),
    may_snooze: !is_disputed && chat.supports({ take: { for_ms: 1 } }),
    ...own,
  };
}

/**
 * @param {Chat} chat
 * @param {number} room
 * @param {(number | undefined)[]} seqs
 * @returns {import("./connection/session.js").Sent[]} The user's unacknowledged changes of who handles a message.
 */
function waiting_changes(chat, room, seqs) {
  return chat.outbox.waiting.filter(({ act }) => {
    const target = act.take ?? act.release ?? act.settle ?? act.reopen;
    return target?.room === room && seqs.includes(target.seq);
  });
}

/**
 * @param {Chat} chat
 * @param {number} room
 * @param {(number | undefined)[]} seqs
 * @returns {Pick<Handling, "seqs" | "may_write" | "may_handle" | "is_waiting" | "may_withdraw">}
 */
function own_part(chat, room, seqs) {
  const waiting = waiting_changes(chat, room, seqs);
  return {
    seqs,
    may_write: chat.rooms.get(room)?.may_write ?? true,
    may_handle: chat.rooms.get(room)?.may_handle_alerts ?? true,
    is_waiting: waiting.length > 0,
    may_withdraw: !chat.is_live && waiting.some(({ is_put }) => !is_put),
  };
}

/**
 * Discards the user's queued changes, except those that a server may have.
 * @param {Chat} chat
 * @param {Handling} handling
 */
export function withdraw_handling(chat, { room, seqs }) {
  for (const sent of waiting_changes(chat, room, seqs)) if (!sent.is_put) chat.outbox.withdraw(sent);
  chat.by.sent();
}

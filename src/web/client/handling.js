// Determines who handles an alert or a message, from the open alerts, the loaded history and the pending operations.

import { has_ended } from "./alerts.js";

/** @typedef {import("./chat.js").Chat} Chat */

/**
 * The state of an alert or a message. `seq` is the message to amend, `is_disputed` means that the source still reports
 * an alert that is marked as done, and `is_waiting` that the user's own change is not acknowledged yet.
 * @typedef {{room: number, seq: number, state: string, assignee?: string | null, is_alert: boolean,
 *   is_disputed: boolean, is_waiting: boolean, may_write: boolean, may_handle: boolean, since: number, until?: number,
 *   paging?: import("./alerts.js").Paging, has_take_ended?: boolean, may_snooze?: boolean}} Handling
 */

/**
 * The list of open alerts takes precedence, because the loaded history can be incomplete.
 * @param {Chat} chat
 * @param {import("./rooms/timeline.js").Item} item
 * @returns {Handling}
 */
export function handling_of_message(chat, item) {
  const alert = chat.alerts.find(item.room, item);
  if (alert) return handling_of_alert(chat, alert);
  const { room, seq, state = "none", assignee, is_alert = false, time: since, changed: until } = item;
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
 * @returns {{may_write: boolean, may_handle: boolean, is_waiting: boolean}}
 */
function own_part(chat, room, seqs) {
  const targets = chat.outbox.waiting.map(({ act }) => act.take ?? act.release ?? act.settle ?? act.reopen);
  return {
    may_write: chat.rooms.get(room)?.may_write ?? true,
    may_handle: chat.rooms.get(room)?.may_handle_alerts ?? true,
    is_waiting: targets.some((target) => target?.room === room && seqs.includes(target.seq)),
  };
}

// Marks all alerts of a room as done. Each gets an ordinary amendment, which every client and the history can show.

import { dialog, form, labeled, select } from "../base/dialog.js";
import { make } from "../base/dom.js";

/** The outbox is stored after each change, so it must stay small. */
const BATCH = 50;

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/alerts.js").Alert} Alert */

/**
 * @param {Chat} chat
 * @param {Alert[]} alerts
 * @param {(text: string) => void} report Shows a text to the user.
 * @returns {Promise<number | void>} How many were closed, unless nothing was sent.
 */
export async function close_alerts(chat, alerts, report) {
  if (chat.alerts.watcher.status !== "fresh")
    return report("Nothing was changed, because the list of alerts may be out of date.");
  if (!alerts.length) return report("That room has no open alerts.");
  if (alerts.length > BATCH) report(`Marking ${alerts.length} alerts as done. Keep this tab open.`);
  let [closed, failure] = [0, ""];
  for (let start = 0; start < alerts.length && !failure; start += BATCH) {
    const acts = alerts.slice(start, start + BATCH).map(({ room_id: room, seq }) => ({ settle: { room, seq } }));
    const outcomes = await Promise.all(acts.map((act) => chat.operations.perform(act)));
    closed += outcomes.filter(({ code }) => !code).length;
    // The deletion of a message has closed its alert.
    failure = outcomes.find(({ code }) => code && code !== "no_such_message")?.text ?? "";
  }
  chat.by.counts();
  report(`Marked ${closed} of ${alerts.length} alerts as done${failure && `: ${failure}`}.`);
  return closed;
}

/**
 * Asks whose alerts to close. An alert that opens while the dialog covers the list stays open.
 * @param {Chat} chat
 */
export function choose_alerts_to_close(chat) {
  const ids = new Set(chat.alerts.all.map((alert) => alert.room_id));
  const rooms = [...ids].map((id) => chat.alerts.in_room(id)).sort((a, b) => b.length - a.length);
  const choice = select(rooms.map((alerts, index) => [index, `${alerts[0].room} (${alerts.length})`]));
  const status = make("p", { role: "status" });
  /** @type {() => Promise<void>} */
  const run = async () => {
    const index = Number(choice.value);
    const open = rooms[index].flatMap((alert) => chat.alerts.find(alert.room_id, alert) ?? []);
    const closed = await close_alerts(chat, open, (text) => (status.textContent = text));
    choice.children[index].textContent = `${rooms[index][0].room} (${open.length - (closed ?? 0)})`;
  };
  dialog(
    "Close a room’s alerts",
    make("p", {}, "This marks all open alerts of the room as done for everyone, including those that are taken."),
    form([labeled("Room", choice)], "Mark all done", run),
    status,
  );
}

// Marks all alerts of a room as done. Each gets an ordinary amendment, which every client and the history can show.

import { confirm_action, dialog, form, labeled, named_list, select } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { alert_name } from "../commands/targets.js";

/** The outbox is stored after each change, so it must stay small. */
const BATCH = 50;
const EFFECT = "This marks all open alerts of the room as done for everyone, including those that are taken.";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/alerts.js").Alert} Alert */

/**
 * @param {Chat} chat
 * @param {Alert[]} alerts
 * @param {(text: string) => void} report Shows a text to the user.
 * @returns {Promise<number | void>} How many were closed, unless nothing was sent.
 */
async function close_alerts(chat, alerts, report) {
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
 * Asks first. An alert that opens meanwhile stays open.
 * @param {Chat} chat
 * @param {Alert[]} alerts Those of one room.
 * @param {(text: string) => void} report
 * @param {(closed: number) => void} [on_closed]
 */
export function confirm_closing(chat, alerts, report, on_closed) {
  /** @type {() => Promise<void>} */
  const run = async () => {
    const open = alerts.flatMap((alert) => chat.alerts.find(alert.room_id, alert) ?? []);
    const closed = await close_alerts(chat, open, report);
    on_closed?.(alerts.length - open.length + (closed ?? 0));
  };
  const effects = [EFFECT, ...named_list("Open alerts that will end", alerts.map(alert_name))];
  if (alerts.length) confirm_action(`Close the alerts of ${alerts[0].room}?`, effects, "Close alerts", run);
  else run();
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
  /** @type {() => void} */
  const run = () => {
    const index = Number(choice.value);
    const open = rooms[index].flatMap((alert) => chat.alerts.find(alert.room_id, alert) ?? []);
    confirm_closing(
      chat,
      open,
      (text) => (status.textContent = text),
      (closed) => (choice.children[index].textContent = `${rooms[index][0].room} (${open.length - closed})`),
    );
  };
  dialog("Close a room’s alerts", make("p", {}, EFFECT), form([labeled("Room", choice)], "Mark all done", run), status);
}

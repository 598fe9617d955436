// Shows an alert, and who is handling an alert or a message. The room and the Alerts view share this.

import { button, make } from "../base/dom.js";
import { link, rich } from "../base/rich.js";
import { span } from "../base/time.js";
import { subject } from "../talk/alerts.js";
import { expanded, render } from "./markup.js";

/** A longer first line is cut until the user expands the alert. */
const SUMMARY_LENGTH_MAX = 240;

/** @typedef {import("../talk/handling.js").Handling} Handling */

/** @type {(since: number) => string} */
export const firing_for = (since) => `firing for ${span(Math.max(1000, Date.now() - since))}`;

/**
 * Returns the class that selects an alert's color and marker.
 * @param {Handling} handling
 * @returns {string}
 */
export function alert_class({ is_alert, state, is_disputed }) {
  if (!is_alert) return "";
  return state === "firing" || is_disputed ? "fires" : state === "done" ? "over done" : "over";
}

/**
 * @param {Handling} handling
 * @returns {HTMLElement}
 */
export function alert_marker(handling) {
  const kind = alert_class(handling);
  const is_attended = kind === "fires" && (handling.assignee || handling.is_disputed);
  return make("span", { class: `marker ${is_attended ? "taken" : kind}`, "aria-hidden": "true" });
}

/**
 * @param {Handling} handling
 * @returns {string}
 */
export function assignment({ state, assignee }) {
  if (state === "done") return assignee ? `${assignee} says it’s done` : "Marked as done";
  return assignee ? `Taken by ${assignee}` : "";
}

/**
 * Returns the buttons that change who handles an alert or a message, the likeliest first.
 * @param {Handling} handling
 * @param {string} me
 * @param {(operation: object) => void} submit
 * @returns {HTMLElement[]}
 */
export function handling_buttons(handling, me, submit) {
  const { room, seq, state, assignee, is_alert } = handling;
  if (!handling.may_write || handling.is_waiting || alert_class(handling) === "over") return [];
  const [take, release, settle, reopen] = [
    ["take", assignee && state !== "done" ? "Take over" : "Take"],
    ["release", "Release"],
    ["settle", "Mark done"],
    ["reopen", "Reopen"],
  ].map(([action, label]) => button(label, () => submit({ [action]: { room, seq } }), { "data-action": action }));
  if (state === "done") return !is_alert ? [take] : handling.is_disputed ? [take, reopen] : [reopen];
  if (!assignee) return is_alert ? [take, settle] : [take];
  return assignee === me ? [settle, release] : [take, release, settle];
}

/**
 * Returns an alert's text and state. The text wraps, so that the controls never hide where the alert fires.
 * @param {{title?: string, text?: string, link?: string, times?: number,
 *   markup?: import("./markup.js").MarkupNode[], first_seq?: number}} alert
 * @param {Handling} handling
 * @param {string} me
 * @param {HTMLElement} [action] The button that is always visible.
 * @returns {HTMLElement}
 */
export function alert_body(alert, handling, me, action) {
  const { text: full = "", link: address = "", times } = alert;
  const title = subject(alert);
  const summary = full.split("\n", 1)[0].slice(0, SUMMARY_LENGTH_MAX);
  const text = make("div", { class: "text", dir: "auto" });
  const id = `${handling.room}:alert${alert.first_seq}`;
  const more = button("", () => show(!expanded.has(id)), { class: "small", "data-action": "expand" });
  /** @type {(is_open: boolean) => void} */
  const show = (is_open) => {
    if (is_open) expanded.add(id);
    else expanded.delete(id);
    const content =
      is_open || summary === full ? render(alert.markup ?? [full], { me, id, blocks: 0 }) : rich(summary, me);
    text.replaceChildren(...(title ? [make("b", {}, title), " "] : []), ...content);
    more.textContent = is_open ? "Less" : "More";
  };
  show(expanded.has(id));

  const side = make("div", { class: "side" }, summary !== full && more);
  if (/^https?:/.test(address)) side.append(link("View", address, { class: "small" }));
  const remark = assignment(handling) || (times && `${times} times today`);
  if (remark) side.append(make("span", { class: "small", dir: "auto" }, remark));
  if (handling.is_waiting) side.append(make("b", { class: "small" }, "waiting"));
  if (action) {
    action.classList.add("take");
    side.append(action);
  }
  const { state, since, until = since } = handling;
  if (alert_class(handling) === "fires")
    side.append(make("span", { class: "lasts", "data-since": since }, firing_for(since)));
  else
    side.append(
      make("span", { class: "lasts" }, state === "done" ? "not confirmed" : `resolved after ${span(until - since)}`),
    );
  return make("div", { class: "said" }, text, side);
}

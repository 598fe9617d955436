// Shows an alert as a card, and who is handling an alert or a message. The room and the Alerts view share this.

import { button, make } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { phrase } from "../base/names.js";
import { link, rich } from "../base/rich.js";
import { span } from "../base/time.js";
import { describe_pages, describe_take, subject } from "../client/alerts.js";
import { withdraw_handling } from "../client/handling.js";
import { alert_name } from "../commands/targets.js";
import { expanded, render } from "./markup.js";
import { pick_snooze } from "./pickers.js";
import { with_tables } from "./tables.js";

/** A longer first line is cut until the user expands the alert. Beside the title, there is space for less. */
const SUMMARY_LENGTH_MAX = { alone: 240, beside_title: 36 };
const CRITICAL_PRIORITY = 5;
/** A button that replaces another ignores clicks for this long, because they were meant for the other one. */
const GUARD_MS = 1000;
const GUARDS_MAX = 1000;
const ICONS = /** @type {const} */ ({
  firing: "warning",
  taken: "taken",
  done: "check",
  resolved: "resolved",
  ended: "close",
});

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/handling.js").Handling} Handling */
/** @typedef {import("./actions.js").Action} Action */

/** The button that each alert has last shown, and since when. @type {Map<string, {label: string, since: number}>} */
const buttons = new Map();

/** @type {(since: number) => string} */
export const duration_since = (since) => span(Math.max(1000, Date.now() - since));

/** @type {(handling: Handling) => keyof typeof ICONS} */
const state_of = ({ state, assignee, paging }) => {
  if (state === "firing") return assignee && !paging?.worsened ? "taken" : "firing";
  if (state === "archived" || state === "unlisted") return "ended";
  return state === "done" ? "done" : "resolved";
};

/**
 * @param {Chat} chat
 * @param {Handling} handling
 * @returns {HTMLElement | string}
 */
export function assignment(chat, { state, assignee, paging }) {
  if (!assignee) return state === "done" ? "Marked done" : "";
  const taken = paging?.take?.snoozed ? "Snoozed by " : "Taken by ";
  return phrase(state === "done" ? "Marked done by " : taken, chat.profiles.label(assignee));
}

/**
 * @param {Chat} chat
 * @returns {string} The label of a change that the cluster has not stored yet.
 */
export const waiting_label = (chat) => (chat.is_live ? "Saving…" : "Queued");

/**
 * Returns the actions that change who handles an alert or a message, the likeliest first.
 * @param {Chat} chat
 * @param {Handling} handling
 * @returns {Action[]}
 */
export function handling_actions(chat, handling) {
  const { room, seq, state, assignee, is_alert } = handling;
  if (
    !handling.may_handle ||
    handling.is_waiting ||
    state === "archived" ||
    (is_alert && state_of(handling) === "resolved")
  )
    return [];
  const is_taken = assignee && state !== "done" && !handling.paging?.worsened;
  const [take, release, settle, reopen] = /** @type {const} */ ([
    ["take", !is_taken ? "Take" : assignee === chat.me ? "Take again" : "Take over"],
    ["release", "Release"],
    ["settle", "Mark done"],
    ["reopen", "Reopen"],
  ]).map(([id, label]) => ({ id, label, run: () => chat.operations.handle(id, { room, seq }) }));
  // If a full list has displaced the alert, it can still have a page, which this ends.
  if (state === "unlisted") return [settle];
  if (state === "done") return !is_alert ? [take] : handling.is_disputed ? [reopen, take] : [reopen];
  /** @type {() => void} */
  const run = () => {
    const alert = chat.alerts.find(room, { seq });
    pick_snooze(alert ? alert_name(alert) : "", (for_ms) => chat.operations.submit({ take: { room, seq, for_ms } }));
  };
  const snooze = handling.may_snooze ? [{ id: "snooze", label: "Snooze", run }] : [];
  if (!assignee) return is_alert ? [take, ...snooze, settle] : [take];
  if (!is_taken || assignee !== chat.me) return [take, ...snooze, release, settle];
  return [settle, ...(handling.has_take_ended ? [take] : []), ...snooze, release];
}

/**
 * @param {string} id Identifies the alert.
 * @param {Action} action
 * @returns {HTMLElement}
 */
function guarded_button(id, { id: name, label, run }) {
  const before = buttons.get(id);
  const since = !before ? -Infinity : before.label === label ? before.since : performance.now();
  if (buttons.size >= GUARDS_MAX) buttons.clear();
  buttons.set(id, { label, since });
  const element = button(label, () => element.ariaDisabled || run(), { class: "button", "data-action": name });
  guard(element, since + GUARD_MS - performance.now());
  return element;
}

/**
 * Makes an alert's button ignore clicks for a moment, because it has taken another's place.
 * @param {Element} element
 * @param {number} [ms]
 */
export function guard(element, ms = GUARD_MS) {
  if (ms <= 0) return;
  element.ariaDisabled = "true";
  setTimeout(() => (element.ariaDisabled = null), ms);
}

/**
 * @param {Chat} chat
 * @param {Handling} handling
 * @returns {(HTMLElement | string)[]} The state, and what else there is to say about it.
 */
function describe_state(chat, handling) {
  const { since, until = since, is_disputed } = handling;
  const age = make("span", { "data-since": since }, duration_since(since));
  /** @type {(...parts: (HTMLElement | string)[]) => HTMLElement} */
  const strong = (...parts) => make("b", { class: "lasts" }, ...parts);
  switch (state_of(handling)) {
    case "firing":
      if (handling.paging?.take?.lapsed)
        return [strong("Take has ended"), phrase("Was taken by ", chat.profiles.label(handling.assignee ?? ""))];
      if (handling.paging?.worsened)
        return [strong(phrase("Worse since ", chat.profiles.label(handling.assignee ?? ""), " took it"))];
      return [strong("Firing for ", age)];
    case "taken": {
      const end = handling.paging?.take ? describe_take(handling.paging.take) : [];
      const until = end.length ? [make("span", { title: `${end.join(". ")}.` }, end[0])] : [];
      const warning = handling.has_take_ended ? end.slice(1) : [];
      return [strong(assignment(chat, handling)), ...until, ...warning, make("span", {}, "Open for ", age)];
    }
    case "done":
      return [
        strong(assignment(chat, handling)),
        is_disputed ? make("b", { class: "fault" }, "Still firing at its source") : "Not yet resolved by its source",
      ];
    case "ended":
      return handling.state === "archived"
        ? [strong("Ended by archiving"), "Not resolved by its source"]
        : [strong("No longer open"), "The room was archived, or other alerts replaced it"];
    default:
      return [strong(`Resolved after ${span(until - since)}`)];
  }
}

/**
 * @param {Chat} chat
 * @param {{title?: string, text?: string, link?: string, times?: number, priority?: number,
 *   markup?: import("./markup.js").MarkupNode[], first_seq?: number}} alert
 * @param {Handling} handling
 * @returns {HTMLElement}
 */
export function alert_card(chat, alert, handling) {
  const { text: full = "", link: address = "", times, priority } = alert;
  const [{ me }, title, state] = [chat, subject(alert), state_of(handling)];
  const summary = full.split("\n", 1)[0].slice(0, SUMMARY_LENGTH_MAX.alone);
  const id = `${handling.room}:alert${alert.first_seq}`;
  const [lasts, ...others] = describe_state(chat, handling);
  const pages = describe_pages(handling.paging);
  const is_missed = handling.paging?.missed;
  const facts = [
    is_missed && make("b", { class: "fault pages", title: pages }, pages),
    ...others,
    state === "firing" && priority === CRITICAL_PRIORITY && "Critical",
    times && `${times} times today`,
    !is_missed && pages && make("span", { class: "pages", title: pages }, pages),
  ].flatMap((fact) => (fact ? [" · ", fact] : []));
  const details = make("div", { class: "details", dir: "auto" });
  const more = button("", () => show(!expanded.has(id)), { "data-action": "expand" });
  /** @type {(is_open: boolean) => void} */
  const show = (is_open) => {
    if (is_open) expanded.add(id);
    else expanded.delete(id);
    const content = is_open
      ? render(with_tables(alert.markup ?? [full]), { me, id, blocks: 0 })
      : title
        ? rich(summary, me)
        : [];
    details.classList.toggle("short", !is_open && summary.length <= SUMMARY_LENGTH_MAX.beside_title);
    // The line of facts may be cut off.
    details.replaceChildren(...content, ...(is_open && pages ? [make("div", { class: "small" }, pages)] : []));
    more.textContent = is_open ? "Less" : "Details";
  };
  show(expanded.has(id));
  const text = make(
    "div",
    { class: "text" },
    make("b", { class: "subject", dir: "auto" }, ...(title ? [title] : rich(summary, me))),
    " ",
    details,
    " ",
    make("div", { class: "facts" }, lasts, make("span", { class: "others" }, ...facts.slice(1))),
  );
  const [action, ...other_actions] = state === "ended" ? [] : handling_actions(chat, handling);
  const discard = { id: "discard", label: "Discard", run: () => withdraw_handling(chat, handling) };
  const second = handling.may_withdraw ? discard : other_actions.find((it) => it.id === "snooze");
  if (!action && buttons.has(id)) buttons.set(id, { label: "", since: 0 });
  const side = make(
    "div",
    { class: "side" },
    (summary !== full || pages !== "") && more,
    /^https?:/.test(address) && link("View", address),
    // The empty element keeps the card's height the same in every state.
    second ? button(second.label, second.run, { "data-action": second.id }) : make("span", { class: "placeholder" }),
    handling.is_waiting && make("span", { class: "waiting" }, waiting_label(chat)),
    action && guarded_button(id, action),
  );
  return make("div", { class: `card ${state}` }, make("span", { class: "card-icon" }, icon(ICONS[state])), text, side);
}

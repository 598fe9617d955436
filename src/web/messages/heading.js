// The parts that stored, pending and listed messages share: who wrote them, and their state in place of a time.

import { avatar } from "../base/avatar.js";
import { make } from "../base/dom.js";
import { icon } from "../base/icons.js";

/** @typedef {import("../client/chat.js").Chat} Chat */

/**
 * Returns the avatar and the heading of a message.
 * @param {Chat} chat
 * @param {string} user
 * @param {...import("../base/dom.js").Part} rest What follows the name.
 * @returns {HTMLElement[]}
 */
export function heading(chat, user, ...rest) {
  const parts = [chat.profiles.label(user), ...rest].flatMap((part) => (part ? [part, " "] : []));
  return [avatar(user, chat.profiles.get(user)), make("div", { class: "heading" }, ...parts)];
}

/** @typedef {"" | "Sending" | "Queued" | "Not sent" | "Unconfirmed"} PendingState */

/** @type {(state: PendingState) => boolean} */
export const has_failed = (state) => state === "Not sent" || state === "Unconfirmed";

/**
 * @param {Chat} chat
 * @param {PendingState} state
 * @param {...import("../base/dom.js").Part} content
 * @returns {HTMLElement} The list item of a message that is not stored yet.
 */
export function pending_row(chat, state, ...content) {
  const kind = has_failed(state) ? "dashed failed" : state === "Queued" ? "dashed queued" : "";
  const label = make("span", { class: "state" }, kind && icon(has_failed(state) ? "attention" : "clock"), state);
  const body = make("div", { class: "said" }, ...content);
  return make(
    "li",
    { tabindex: -1 },
    make("div", { class: `row first ${kind}` }, ...heading(chat, chat.me, label), body),
  );
}

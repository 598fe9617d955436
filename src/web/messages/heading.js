// The parts that stored, pending and listed messages share: who wrote them, and their state in place of a time.

import { avatar } from "../base/avatar.js";
import { make } from "../base/dom.js";
import { icon } from "../base/icons.js";

/** @typedef {import("../client/chat.js").Chat} Chat */

const BOT_MARKER = " [bot]";

/** @type {(user: string) => boolean} */
export const is_bot = (user) => user.endsWith(BOT_MARKER);

/**
 * Returns the avatar and the heading of a message. A full name never appears without the user name.
 * @param {Chat} chat
 * @param {string} user
 * @param {...import("../base/dom.js").Part} rest What follows the name.
 * @returns {HTMLElement[]}
 */
export function heading(chat, user, ...rest) {
  const bot = is_bot(user) ? user.slice(0, -BOT_MARKER.length) : "";
  const { full_name } = bot ? {} : chat.profiles.get(user);
  const name = make("bdi", { class: "author" }, bot || full_name || user);
  const mark = bot ? make("span", { class: "badge" }, "Bot") : full_name && make("bdi", { class: "small" }, `@${user}`);
  const parts = [name, mark, ...rest].flatMap((part) => (part ? [part, " "] : []));
  return [avatar(user, { full_name, is_bot: bot !== "" }), make("div", { class: "heading" }, ...parts)];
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

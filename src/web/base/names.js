// Shows who a user is. Anyone can choose any full name or bot label, so neither appears without the account behind it,
// and only the chosen part is ever truncated.

import { make } from "./dom.js";

const BOT_MARKER = " [bot]";
export const MONITOR_USER = "job monitor";
/** The authors of the cluster's own messages. No user can have these names, because they contain a space. */
const SYSTEM_USERS = [MONITOR_USER, "account changes", "alert paging", "cluster health"];

/** @typedef {{full_name?: string, owner?: string, team?: boolean}} Identity */

/** @type {(user: string) => boolean} */
export const is_bot = (user) => user.endsWith(BOT_MARKER);

/** @type {(label: string) => string} */
export const bot_name = (label) => label + BOT_MARKER;

/** @type {(bot: string) => string} */
export const bot_label = (bot) => bot.slice(0, -BOT_MARKER.length);

/** @type {(user: string) => boolean} */
export const is_system = (user) => SYSTEM_USERS.includes(user);

/**
 * Returns a user's name. Where lines are truncated, it must start its line, or be part of a `phrase` that does.
 * @param {string} user
 * @param {Identity} identity
 * @returns {HTMLElement}
 */
export function name_label(user, { full_name, owner, team }) {
  const name = is_bot(user) ? bot_label(user) : full_name || user;
  const badge = is_system(user) ? "System" : is_bot(user) && (team ? "Team bot" : "Bot");
  const account = owner ? `of @${owner}` : full_name && `@${user}`;
  return make(
    "span",
    { class: "person", dir: "ltr" },
    make("bdi", { class: "author" }, name),
    ...(badge ? [" ", make("span", { class: "badge" }, badge)] : []),
    ...(account ? [" ", make("bdi", { class: "username" }, account)] : []),
  );
}

/**
 * Joins words and a `name_label`, so that the full name gives way if they do not fit.
 * @type {(...parts: import("./dom.js").Part[]) => HTMLElement}
 */
export const phrase = (...parts) => make("span", { class: "phrase" }, ...parts);

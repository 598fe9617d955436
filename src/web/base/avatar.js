// Shows a user as initials on a color, and a bot as an icon.

import { make } from "./dom.js";
import { icon } from "./icons.js";

const COLORS = 8;
const graphemes = new Intl.Segmenter();

/** @type {(text: string) => number} */
const fnv1a = (text) =>
  new TextEncoder().encode(text).reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193) >>> 0, 0x811c9dc5);

/** @type {(word: string) => string} */
const initial = (word) => graphemes.segment(word.toUpperCase()).containing(0)?.segment ?? "";

/**
 * @param {string} user
 * @param {{full_name?: string, is_bot?: boolean, is_small?: boolean, online?: boolean}} details Without `online`, the
 *   presence is unknown and not shown.
 * @returns {HTMLElement}
 */
export function avatar(user, { full_name, is_bot, is_small, online } = {}) {
  const words = (full_name || user).split(" ");
  const initials = initial(words[0]) + (is_small || words.length < 2 ? "" : initial(words[words.length - 1]));
  const kind = ["avatar", is_bot ? "bot" : `color${fnv1a(user) % COLORS}`, is_small && "mini"].filter(Boolean);
  // The style sheet shows the initials, so that they are not part of copied text.
  return make(
    "span",
    { class: kind.join(" "), "data-initials": is_bot ? null : initials, "aria-hidden": "true" },
    is_bot && icon("bot"),
    online !== undefined && make("span", { class: online ? "dot" : "dot away" }),
  );
}

/**
 * @param {string} user
 * @param {string} [full_name]
 * @returns {HTMLElement} The names that follow an avatar in a list of users.
 */
export function name_label(user, full_name) {
  const names = [make("bdi", {}, full_name ?? user), full_name && make("bdi", { class: "small" }, ` @${user}`)];
  return make("span", { class: "label" }, ...names);
}

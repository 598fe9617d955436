// Shows a user as initials on a color, and a bot or the cluster as an icon.

import { make } from "./dom.js";
import { icon } from "./icons.js";
import { is_bot, is_system } from "./names.js";

const COLORS = 8;
const graphemes = new Intl.Segmenter();

/** @type {(text: string) => number} */
const fnv1a = (text) =>
  new TextEncoder().encode(text).reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193) >>> 0, 0x811c9dc5);

/** @type {(word: string) => string} */
const initial = (word) => graphemes.segment(word.toUpperCase()).containing(0)?.segment ?? "";

/**
 * @param {string} user
 * @param {{full_name?: string, is_small?: boolean, online?: boolean}} details Without `online`, the
 *   presence is unknown and not shown.
 * @returns {HTMLElement}
 */
export function avatar(user, { full_name, is_small, online } = {}) {
  const is_program = is_bot(user) || is_system(user);
  const words = (full_name || user).split(" ");
  const initials = initial(words[0]) + (is_small || words.length < 2 ? "" : initial(words[words.length - 1]));
  const kind = ["avatar", is_program ? "bot" : `color${fnv1a(user) % COLORS}`, is_small && "mini"].filter(Boolean);
  // The style sheet shows the initials, so that they are not part of copied text.
  return make(
    "span",
    { class: kind.join(" "), "data-initials": is_program ? null : initials, "aria-hidden": "true" },
    is_program && icon(is_bot(user) ? "bot" : "server"),
    online !== undefined && make("span", { class: online ? "dot" : "dot away" }),
  );
}

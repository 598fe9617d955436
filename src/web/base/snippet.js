// Shows commands and configuration lines for the user to copy.

import { copier, make } from "./dom.js";

/**
 * Quotes a word for a POSIX shell, if necessary.
 * @type {(word: string) => string}
 */
export const quote = (word) => (/^[\w.,:/@+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/**
 * @param {string} name What the text is, for screen readers.
 * @param {string} text
 * @returns {HTMLElement}
 */
export function snippet(name, text) {
  const parts = [make("code", { dir: "ltr" }, text), copier("Copy", text, { class: "button" })];
  return make("div", { class: "snippet", role: "group", "aria-label": name }, ...parts);
}

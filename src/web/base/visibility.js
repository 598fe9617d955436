// Tells whether the user can see a list of messages, and which of its rows.

import { is_attended, on_return } from "./attention.js";

/** A message counts as seen once this much of it is on screen, in pixels. */
const LINE_HEIGHT = 16;

/**
 * @param {Element} list
 * @returns {boolean} Whether it is hidden, or behind a panel or a dialog.
 */
const is_covered = (list) =>
  !list.clientHeight || getComputedStyle(list).visibility !== "visible" || !!document.querySelector("dialog[open]");

/** @type {(list: Element) => boolean} */
export const is_watched = (list) =>
  is_attended() && document.visibilityState === "visible" && document.hasFocus() && !is_covered(list);

/**
 * @param {Element} row Its last child is the message, after any dividers.
 * @param {DOMRect} list
 * @returns {"above" | "visible" | "below"} Where the message's first line is.
 */
export function place_of_row(row, list) {
  const { top } = (row.querySelector(".said > :not(.quoted)") ?? row.lastElementChild ?? row).getBoundingClientRect();
  return top + LINE_HEIGHT >= list.bottom ? "below" : top < list.top - 1 ? "above" : "visible";
}

/** @param {() => void} listener Runs when a panel or a dialog has opened or closed, or the user has returned. */
export function on_watch_change(listener) {
  on_return(listener);
  const observer = new MutationObserver(listener);
  observer.observe(document.body, { childList: true });
  for (const panel of document.querySelectorAll("aside")) observer.observe(panel, { attributeFilter: ["hidden"] });
  document.addEventListener("close", listener, true);
}

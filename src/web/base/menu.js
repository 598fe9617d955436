// A menu below the button that opens it. At most one is open.

import { button, confirming, make } from "./dom.js";

/** The space that a menu keeps from its button and from the edge of the window. */
const MARGIN = 4;

/** @typedef {{label: string, run: () => void, needs_confirmation?: boolean}} MenuItem */

/** @type {{element: HTMLElement, opener: HTMLElement} | null} */
let open = null;

/**
 * @param {HTMLElement} opener
 * @param {MenuItem[]} items
 * @returns {void}
 */
export function toggle_menu(opener, items) {
  if (open?.opener === opener) return void close_menu();
  close_menu();
  const entries = items.map(({ label, run, needs_confirmation }) => {
    /** @type {() => void} */
    const choose = () => {
      close_menu();
      run();
    };
    return (needs_confirmation ? confirming : button)(label, choose, { role: "menuitem", tabindex: -1 });
  });
  const element = make(
    "div",
    { class: "menu", role: "menu", "aria-label": opener.ariaLabel, tabindex: -1 },
    ...entries,
  );
  element.addEventListener("keydown", (event) => {
    const index = entries.findIndex((entry) => entry === event.target);
    const next = { ArrowDown: index + 1, ArrowUp: Math.max(index, 0) - 1, Home: 0, End: -1 }[event.key];
    if (event.key === "Tab") close_menu();
    if (next === undefined) return;
    event.preventDefault();
    entries.at(next % entries.length)?.focus();
  });
  const anchor = opener.getBoundingClientRect();
  opener.closest("main, aside, #side")?.append(element);
  const { width, height } = element.getBoundingClientRect();
  const below = anchor.bottom + MARGIN;
  const top = below + height < innerHeight ? below : anchor.top - MARGIN - height;
  element.style.setProperty("top", `${Math.max(MARGIN, top)}px`);
  element.style.setProperty("left", `${Math.max(MARGIN, anchor.right - width)}px`);
  opener.ariaExpanded = "true";
  open = { element, opener };
  (opener.matches(":focus-visible") ? entries[0] : element).focus();
}

/** @returns {boolean} Whether a menu was open. */
export function close_menu() {
  if (!open) return false;
  const { element, opener } = open;
  open = null;
  if (element.contains(document.activeElement)) opener.focus({ preventScroll: true });
  opener.ariaExpanded = "false";
  element.remove();
  return true;
}

addEventListener("pointerdown", ({ target }) => {
  if (target instanceof Node && !open?.element.contains(target) && !open?.opener.contains(target)) close_menu();
});

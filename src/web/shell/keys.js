// The keyboard. Letters are shortcuts only in a list of messages that was entered by keyboard. Anywhere else they go to a
// message box, so that a sentence never changes anything.

import { dialog } from "../base/dialog.js";
import { at, is_composing, is_touch, make } from "../base/dom.js";
import { close_menu } from "../base/menu.js";
import { entry_of, move_in_group, restrict_tab_order } from "../base/tab_stops.js";
import { run_action } from "../messages/actions.js";

/** @type {Record<string, Record<string, string>>} */
const HELP = {
  Navigation: {
    "Jump to a room or user": "Ctrl K",
    "Next unread room": "Alt ↓",
    "Previous room": "Alt ↑",
    "Move to the next pane": "F6",
    "Close a menu or the panel": "Esc",
    "Search all rooms": "Ctrl Shift F",
    "Show keyboard shortcuts": "Ctrl /",
  },
  Composing: {
    Send: "Enter",
    "New line": "Shift Enter",
    "Edit your last message": "↑",
    "Complete an @name, :emoji or /command": "Tab",
  },
  "Messages, after F6 or Tab": {
    "Previous or next message": "↑ ↓",
    "First unread message": "N",
    "Next firing alert": "F",
    "Take an alert": "A",
    "Mark it as done": "D",
    "Expand an alert or a file": "Enter",
    Copy: "C",
    "Reply, or retry sending": "R",
    "Show the thread": "T",
    "Add a reaction": "E",
    "Pin or unpin": "P",
    "Mark as unread": "U",
    "Search this room": "/",
  },
};
/** @type {Record<string, string>} */
const ACTIONS = { a: "take", d: "settle", c: "copy", r: "reply", t: "thread", e: "react", p: "pin", u: "unread" };
const TEXT_FIELD = "textarea, select, input:not([type=checkbox])";

/** Lists the shortcuts in a dialog. */
export function show_keys() {
  const sections = Object.entries(HELP).map(([title, keys]) => {
    const rows = Object.entries(keys).map(([what, key]) => make("div", {}, make("dt", {}, what), make("dd", {}, key)));
    return make("section", {}, make("h3", {}, title), make("dl", {}, ...rows));
  });
  dialog("Keyboard shortcuts", make("div", { class: "keys" }, ...sections));
}

/**
 * `write` focuses the message box that the user means, if there is one. It may open a room for that.
 * @typedef {{go: () => void, search: (is_here: boolean) => void, next: (step: 1 | -1) => void, escape: () => void,
 *   write: () => void}} Handlers
 */

export class Keys {
  /** Whether the pointer, and not Tab or F6, has chosen where the focus is. */
  #is_pointer = true;
  /** Whether the room has changed under the user's hands. Typing then has no box, until the user chooses one. */
  #is_typing_stopped = false;
  /** Whether Esc has moved the focus. A user who comes from a message box may go on writing. */
  #has_escaped = false;
  #by;

  /** @param {Handlers} by */
  constructor(by) {
    this.#by = by;
    addEventListener("pointerdown", () => ([this.#is_pointer, this.#is_typing_stopped] = [true, false]), true);
    addEventListener("focusin", () => (this.#is_typing_stopped = false));
    addEventListener("keydown", ({ key }) => key === "Tab" && restrict_tab_order(), true);
    addEventListener("keydown", (event) => this.#on_key(event) && event.preventDefault());
    addEventListener("click", (event) => this.#after_click(event));
  }

  /** Takes the focus from the message box, and keeps further characters out of it. */
  stop_typing() {
    if (document.activeElement instanceof HTMLElement) document.activeElement.blur();
    this.#is_typing_stopped = true;
  }

  /** @param {MouseEvent} event */
  #after_click({ detail, target }) {
    const is_control = target instanceof Element && target.closest("a, button, input[type=checkbox]");
    const is_busy = document.querySelector("dialog[open], .menu") || document.activeElement?.matches(TEXT_FIELD);
    if (detail && is_control && !is_busy && !is_touch() && !at("chat").hidden) this.#by.write();
  }

  /**
   * @param {KeyboardEvent} event
   * @returns {boolean} Whether the key is used up.
   */
  #on_key(event) {
    const { key, altKey, shiftKey } = event;
    const [ctrl, target] = [event.ctrlKey || event.metaKey, /** @type {HTMLElement} */ (event.target)];
    // Autofill sends key events without a key.
    if (!key || event.defaultPrevented || document.querySelector("dialog.welcome[open]")) return false;
    const is_writing = target.matches(TEXT_FIELD);
    if (is_composing(event) && is_writing) return false;
    if (key === "Tab" || key === "F6" || (key.startsWith("Arrow") && target.closest(".menu, .emoji"))) {
      this.#is_pointer = false;
    }
    if (key === "Tab" || key === "F6" || key.startsWith("Arrow")) this.#has_escaped = false;
    else if (key === "Escape" && is_writing) this.#has_escaped = true;
    // A space in a sentence must not press the button that was clicked last.
    const is_accidental = this.#is_pointer && [" ", "Enter"].includes(key) && target.matches("button, [type=checkbox]");
    if (ctrl && key.toLowerCase() === "k") this.#by.go();
    else if (document.querySelector("dialog[open]")) return is_accidental;
    else if (ctrl && shiftKey && key.toLowerCase() === "f") this.#by.search(false);
    else if (ctrl && key === "/") show_keys();
    else if (altKey && (key === "ArrowDown" || key === "ArrowUp")) this.#by.next(key === "ArrowDown" ? 1 : -1);
    else if (key === "F6") move_to_next_pane(target, shiftKey);
    else if (key === "Escape") close_menu() || this.#by.escape();
    else if (is_writing) return false;
    else if (this.#is_pointer || ctrl || altKey || !this.#on_list_key(target, key)) {
      return this.#type(event, target) ? false : is_accidental;
    }
    return true;
  }

  /**
   * Moves the focus to a message box before the browser inserts a character.
   * @param {KeyboardEvent} event
   * @param {HTMLElement} target
   * @returns {boolean} Whether a box has the focus now.
   */
  #type(event, target) {
    const { key, ctrlKey, metaKey } = event;
    const is_shortcut = (ctrlKey || metaKey) && !event.getModifierState("AltGraph");
    const is_text = is_shortcut ? key === "v" : [...key].length === 1 || ["Dead", "Process"].includes(key);
    if (!is_text || this.#is_typing_stopped || (key === " " && !this.#is_pointer && target !== document.body))
      return false;
    close_menu();
    this.#by.write();
    return document.activeElement?.matches(TEXT_FIELD) ?? false;
  }

  /**
   * @param {HTMLElement} target
   * @param {string} key
   * @returns {boolean} Whether it is a key of the list that has the focus.
   */
  #on_list_key(target, key) {
    const [row, letter] = [target.closest(".rows > li"), key.toLowerCase()];
    if (move_in_group(target, key)) return true;
    if (!row || this.#has_escaped) return false;
    const firing = [...document.querySelectorAll("#log > li:has(.card.firing)")];
    const next = {
      n: document.querySelector("#log > li:has(.fresh)"),
      f: firing[(firing.indexOf(row) + 1) % firing.length],
    };
    if (letter === "n" || letter === "f") /** @type {HTMLElement | undefined} */ (next[letter])?.focus();
    else if (key === "Enter" && target === row)
      row.querySelector("[data-action=expand]")?.dispatchEvent(new Event("click"));
    else if (key === "/") this.#by.search(true);
    else if (key === "?") show_keys();
    else if (letter in ACTIONS) run_action(row, ACTIONS[letter]);
    else return false;
    return true;
  }
}

/**
 * @param {HTMLElement} from
 * @param {boolean} is_backward
 */
function move_to_next_pane(from, is_backward) {
  const ids = "side scroll composer overview settings-page at-cluster people search panel-scroll thread-composer";
  const panes = ids
    .split(" ")
    .map(at)
    .filter((pane) => pane.getClientRects().length > 0);
  const index = panes.findIndex((pane) => pane.contains(from));
  const next = /** @type {HTMLElement} */ (panes.at((is_backward ? Math.max(index, 0) - 1 : index + 1) % panes.length));
  const controls = [...next.querySelectorAll("textarea, [aria-current]"), ...next.querySelectorAll("input, a, button")];
  const target = next.matches(".messages")
    ? (entry_of(next) ?? next)
    : controls.find((it) => it.getClientRects().length);
  if (target instanceof HTMLElement) target.focus();
}

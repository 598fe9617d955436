// The keyboard: everything can be done with it.

import { dialog } from "../base/dialog.js";
import { at, is_composing, make } from "../base/dom.js";

const KEYS = /** @type {[string, [string, string][]][]} */ ([
  ["Navigation", [["Jump to a room or person", "Ctrl K"], ["Next unread room", "Alt ↓"], ["Previous room", "Alt ↑"], ["Move to the next pane", "F6"]]],
  ["Composing", [["Send", "Enter"], ["New line", "Shift Enter"], ["Edit your last message", "↑"], ["Complete an @name or a /command", "Tab"], ["Focus the message input", "Esc"]]],
  ["Search", [["Search this room", "/"], ["Search all rooms", "Ctrl Shift F"], ["Show keyboard shortcuts", "?"]]],
  ["Messages", [["Previous or next message", "↑ ↓"], ["First unread message", "N"], ["Next firing alert", "F"], ["Take an alert", "A"], ["Mark it as done", "D"], ["Expand an alert or a file", "Enter"], ["Copy", "C"], ["Reply, or retry sending", "R"], ["Show the thread", "T"], ["Add a reaction", "E"], ["Pin or unpin", "P"]]],
]);

export const show_keys = () => dialog("Keyboard shortcuts", make("div", { class: "keys" }, ...KEYS.map(([title, keys]) =>
  make("section", {}, make("h3", {}, title), make("dl", {}, ...keys.map(([what, key]) => make("div", {}, make("dt", {}, what), make("dd", {}, key))))))));

/**
 * @param {{go: () => void, search: (here: boolean) => void, next: (step: 1 | -1) => void, escape: () => void, write: () => void}} by
 */
export function listen(by) {
  addEventListener("keydown", (event) => {
    const { key, altKey: alt, shiftKey: shift } = event;
    const ctrl = event.ctrlKey || event.metaKey;
    // Autofill sends key events without a key.
    if (!key || is_composing(event)) return;
    const lower = key.toLowerCase();
    const target = /** @type {HTMLElement} */ (event.target);
    const writes = /^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName);
    if (document.querySelector("dialog.welcome[open]")) return;
    if (ctrl && lower === "k") by.go();
    else if (document.querySelector("dialog[open]")) return;
    else if (ctrl && shift && lower === "f") by.search(false);
    else if (alt && (key === "ArrowDown" || key === "ArrowUp")) by.next(key === "ArrowDown" ? 1 : -1);
    else if (key === "F6") move(target, shift);
    else if (key === "Escape") by.escape();
    else if (ctrl || alt || writes) return;
    else if (key === "/") by.search(true);
    else if (key === "?") show_keys();
    else if (!in_messages(target, lower)) return;
    event.preventDefault();
  });

  /** To the next of rooms, messages and text. @param {HTMLElement} from @param {boolean} back */
  function move(from, back) {
    const places = [at("side"), at("scroll"), at("composer")];
    const now = places.findIndex((place) => place.contains(from));
    const next = places[(now + (back ? 2 : 1)) % 3];
    if (next.id === "composer") by.write();
    else if (next.id === "side") /** @type {HTMLElement | null} */ (next.querySelector("[aria-current]") ?? next.querySelector("button"))?.focus();
    else /** @type {HTMLElement | null} */ (at("log").lastElementChild)?.focus();
  }
}

/** Keys for the message that has the focus. Whether this is one. @param {HTMLElement} target @param {string} key */
function in_messages(target, key) {
  const last = /** @type {HTMLElement | null} */ (at("pending").lastElementChild ?? at("log").lastElementChild);
  if (target.id === "scroll" && key === "arrowup") {
    last?.focus();
    return true;
  }
  const item = /** @type {HTMLElement | null} */ (target.closest("#log > li, #pending > li"));
  if (!item) return false;
  const fires = [...document.querySelectorAll("#log .fires")].map((row) => /** @type {HTMLElement} */ (row.parentElement));
  const to = {
    arrowup: item.previousElementSibling ?? (item.parentElement?.id === "pending" ? at("log").lastElementChild : null),
    arrowdown: item.nextElementSibling ?? (item.parentElement?.id === "log" ? at("pending").firstElementChild : null),
    n: document.querySelector("#log .fresh")?.parentElement,
    f: fires[(fires.indexOf(item) + 1) % fires.length],
  }[key];
  if (to) {
    /** @type {HTMLElement} */ (to).focus();
    return true;
  }
  // Enter presses the button that has the focus.
  if (key === "enter" && target !== item) return false;
  const act = { a: "take", d: "settle", c: "copy", r: item.parentElement?.id === "log" ? "reply" : "retry", t: "thread", e: "react", p: "pin", enter: "expand" }[key];
  if (act) /** @type {HTMLElement | null} */ (item.querySelector(`button[data-action="${act}"]`))?.click();
  return act !== undefined || key.startsWith("arrow");
}

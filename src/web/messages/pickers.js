// The dialogs that choose an emoji, the interval of a reminder, or the duration of a snooze.

import { LIMITS } from "../base/definitions.js";
import { dialog, input, labeled } from "../base/dialog.js";
import { button, is_composing, make } from "../base/dom.js";
import { always } from "../base/store.js";
import { emoji_names, load_emoji } from "./emoji.js";

const COMMON = "👍 👎 👀 ✅ ❌ 🔥 🚨 ⚠️ 🙏 🎉 ❤️ 😄 😅 😢 🤔 👏 🚀 🐛 🔧 ⏳ ☕ 💯 ❓ ➕".split(" ");
const RECENT_MAX = 8;
/** @type {[string, number][]} */
const SNOOZE_HOURS = [
  ["1 hour", 1],
  ["8 hours", 8],
  ["1 day", 24],
  ["1 week", 168],
];
/** @type {[string, number][]} */
const INTERVALS = [
  ["5 minutes", 5],
  ["15 minutes", 15],
  ["hour", 60],
  ["4 hours", 240],
  ["day", 1440],
];

/**
 * Returns a grid that is one tab stop, with arrow keys inside.
 * @param {{emoji: string, name?: string}[]} choices
 * @param {(emoji: string) => void} choose
 * @returns {HTMLElement}
 */
function grid(choices, choose) {
  const cells = choices.map(({ emoji, name }, n) =>
    button(emoji, () => choose(emoji), { tabindex: n ? -1 : 0, title: name }),
  );
  const element = make("div", { class: "emoji", role: "toolbar", "aria-label": "Emoji" }, ...cells);
  element.addEventListener("keydown", (event) => {
    const columns = getComputedStyle(element).gridTemplateColumns.split(" ").length;
    const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -columns, ArrowDown: columns }[event.key];
    if (!step) return;
    event.preventDefault();
    cells[cells.findIndex((cell) => cell === event.target) + step]?.focus();
  });
  return element;
}

/**
 * @param {string} title
 * @param {(emoji: string) => void} use
 */
export function pick_emoji(title, use) {
  /** @type {string[]} */
  const recent = always.get("reactions", []);
  /** @type {(emoji: string) => void} */
  const choose = (emoji) => {
    always.set("reactions", [...new Set([emoji, ...recent])].slice(0, RECENT_MAX));
    box.close();
    use(emoji);
  };
  const filter = input({ type: "search", "data-focus": true, oninput: () => draw() });
  const [results, status] = [make("div", {}), make("p", { class: "small", role: "status" })];
  let shows_all = false;
  const more = button("Show all emoji", () => draw((shows_all = true)), { class: "plain" });
  /** @type {(takes_focus?: boolean) => void} */
  const draw = (takes_focus) => {
    const typed = filter.value.trim();
    const usual = [...new Set([...recent, ...COMMON])].map((emoji) => ({ emoji }));
    const found = typed || shows_all ? emoji_names().search(typed) : usual;
    // A reaction can also be a pasted emoji, or a short word.
    const is_usable = typed && !/\s/.test(typed) && new TextEncoder().encode(typed).length <= LIMITS.REACTION_BYTES_MAX;
    results.replaceChildren(found.length ? grid(found, choose) : "");
    if (is_usable) results.append(button(`Use “${typed}”`, () => choose(typed), { class: "plain" }));
    status.textContent = found.length ? "" : emoji_names().all.length ? "No emoji has this name." : "Loading…";
    more.hidden = shows_all || typed !== "";
    if (takes_focus) results.querySelector("button")?.focus();
  };
  filter.addEventListener("keydown", (event) => {
    if (is_composing(event) || !["Enter", "ArrowDown"].includes(event.key)) return;
    event.preventDefault();
    if (event.key === "ArrowDown") results.querySelector("button")?.focus();
    else if (filter.value.trim()) results.querySelector("button")?.click();
  });
  const box = dialog(title, make("div", { class: "stack" }, labeled("Search emoji", filter)), status, results, more);
  draw();
  if (!emoji_names().all.length) load_emoji().then(() => draw());
}

/** @param {(every_ms: number) => void} remind */
export function pick_reminder(remind) {
  const choices = INTERVALS.map(([label, minutes]) =>
    button(`Every ${label}`, () => {
      box.close();
      remind(minutes * 60_000);
    }),
  );
  const explanation = make("p", {}, "The message is repeated in the room until someone takes it or marks it as done.");
  const box = dialog("Set a reminder", explanation, make("div", { class: "choices" }, ...choices));
}

/**
 * @param {string} name Names the alert, which the dialog may cover.
 * @param {(for_ms: number) => void} snooze
 */
export function pick_snooze(name, snooze) {
  const choices = SNOOZE_HOURS.map(([label, hours]) =>
    button(`For ${label}`, () => {
      box.close();
      snooze(hours * 3_600_000);
    }),
  );
  const text =
    "You take the alert, and it stays quiet unless it gets worse. If it is still open after this time, it pages again.";
  const box = dialog(
    "Snooze the alert",
    make("h3", { dir: "auto" }, name),
    make("p", {}, text),
    make("div", { class: "choices" }, ...choices),
  );
}

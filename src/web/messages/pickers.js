// The dialogs that choose a reaction, or the interval of a reminder.

import { dialog, field } from "../base/dialog.js";
import { button, make } from "../base/dom.js";
import { always } from "../base/store.js";

const COMMON = "👍 👎 👀 ✅ ❌ 🔥 🚨 ⚠️ 🙏 🎉 ❤️ 😄 😅 😢 🤔 👏 🚀 🐛 🔧 ⏳ ☕ 💯 ❓ ➕".split(" ");
const RECENT_MAX = 8;
const REACTION_BYTES_MAX = 64;
/** The Unicode blocks with emoji, faces first. */
const BLOCKS = [
  [0x1f600, 0x1f64f],
  [0x1f90c, 0x1f9ff],
  [0x1f300, 0x1f5ff],
  [0x1f680, 0x1f7f0],
  [0x1fa70, 0x1faff],
  [0x231a, 0x2b55],
];
/** @type {[string, number][]} */
const INTERVALS = [
  ["5 minutes", 5],
  ["15 minutes", 15],
  ["hour", 60],
  ["4 hours", 240],
  ["day", 1440],
];

/** @returns {string[]} The emoji that are a single character. Flags and other sequences can be typed. */
function all_emoji() {
  const characters = BLOCKS.flatMap(([first, last]) =>
    Array.from({ length: last - first + 1 }, (_, n) => String.fromCodePoint(first + n)),
  );
  return characters
    .filter((one) => /\p{Emoji}/u.test(one) && !/\p{Emoji_Component}/u.test(one))
    .map((one) => (/\p{Emoji_Presentation}/u.test(one) ? one : `${one}\ufe0f`));
}

/**
 * Returns a grid that is one tab stop, with arrow keys inside.
 * @param {string[]} signs
 * @param {(sign: string) => void} choose
 * @returns {HTMLElement}
 */
function grid(signs, choose) {
  const cells = signs.map((sign, n) => button(sign, () => choose(sign), { tabindex: n ? -1 : 0 }));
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

/** @param {(sign: string) => void} react */
export function pick_reaction(react) {
  /** @type {string[]} */
  const recent = always.get("reactions", []);
  /** @type {(sign: string) => void} */
  const choose = (sign) => {
    always.set("reactions", [...new Set([sign, ...recent])].slice(0, RECENT_MAX));
    box.close();
    react(sign);
  };
  const common = grid([...new Set([...recent, ...COMMON])], choose);
  common.firstElementChild?.setAttribute("data-focus", "");
  const more = button(
    "Show all emoji",
    () => {
      const all = grid(all_emoji(), choose);
      more.replaceWith(all);
      all.querySelector("button")?.focus();
    },
    { class: "plain" },
  );
  const other = field("Or type or paste any emoji", "React", { required: true }, (sign) => {
    const is_valid = sign && !/\s/.test(sign) && new TextEncoder().encode(sign).length <= REACTION_BYTES_MAX;
    return is_valid ? choose(sign) : "A reaction is one emoji or one short word.";
  });
  const box = dialog("Add a reaction", common, other, more);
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

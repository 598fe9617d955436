// The quick way to a room, a person, or what was said.

import { close, is_open, open } from "../base/dialog.js";
import { icon, make, marked } from "../base/dom.js";
import { urgency } from "./sidebar.js";

/** @typedef {import("../talk/chat.js").Chat} Chat */
/** @typedef {{icon: "room" | "lock" | "search" | "", label: string, small?: string, choose: () => void}} Choice */

/** Rooms that are shown. */
const SHOWN = 8;

/** Removes the prefix and the room id that tell namesakes apart. @param {string} name @returns {string} */
const bare_name = (name) => name.toLowerCase().replace(/^[#@]+|~\d+$/g, "");

/** @param {Chat} chat @param {string[]} people @param {(text: string) => void} search */
export function go_to(chat, people, search) {
  if (is_open("switcher")) return close("switcher");
  const list = make("ul", { id: "choices", role: "listbox", "aria-label": "Results" });
  const input = /** @type {HTMLInputElement} */ (make("input", {
    id: "wanted", role: "combobox", "aria-controls": "choices", "aria-expanded": "true", "aria-autocomplete": "list", autocomplete: "off", spellcheck: "false",
    "aria-label": "Search rooms, people and messages", placeholder: "Search rooms, people and messages",
  }));
  /** @type {Choice[]} */
  let choices = [];
  let chosen = 0;
  const take = (/** @type {Choice | undefined} */ choice) => {
    if (!choice) return;
    close("switcher");
    choice.choose();
  };
  const draw = () => {
    list.replaceChildren(...choices.map((choice, n) => make("li", {
      id: `choice${n}`, role: "option", "aria-selected": n === chosen ? "true" : "false", onclick: () => take(choice),
    }, make("span", { class: "sign" }, choice.icon && icon(choice.icon)), make("span", { class: "label", dir: "auto" }, ...marked(choice.label, [input.value.trim()])),
    choice.small && make("span", { class: "small" }, choice.small))));
    input.setAttribute("aria-activedescendant", chosen < 0 ? "" : `choice${chosen}`);
    list.children[chosen]?.scrollIntoView({ block: "nearest" });
  };
  const typed = () => {
    choices = find(chat, people, search, input.value.trim());
    // If several destinations have the typed name, another user may have created one of them, so the user must choose.
    const wanted = bare_name(input.value.trim());
    chosen = choices.filter((choice) => bare_name(choice.label) === wanted).length > 1 ? -1 : 0;
    draw();
  };
  input.addEventListener("input", typed);
  input.addEventListener("keydown", (event) => {
    if (event.key === "Enter" && !event.isComposing) take(choices[chosen]);
    else if (event.key === "ArrowDown") chosen = Math.min(chosen + 1, choices.length - 1);
    else if (event.key === "ArrowUp") chosen = Math.max(chosen - 1, 0);
    else return;
    event.preventDefault();
    draw();
  });
  open("Jump to a room or search", "switcher", input, list, make("p", { class: "small" }, "↑ ↓ to select", make("span", {}, "Enter to open"), make("span", {}, "Esc to close")));
  typed();
}

/** @param {Chat} chat @param {string[]} people @param {(text: string) => void} search @param {string} typed @returns {Choice[]} */
function find(chat, people, search, typed) {
  const begun = typed.toLowerCase();
  const rooms = [...chat.rooms.values()].filter((room) => room.title(chat.me).toLowerCase().includes(begun));
  const order = (/** @type {import("../talk/rooms.js").Room} */ room) => [urgency(room), room.items.at(-1)?.time ?? 0];
  // The exact name comes first, or another user could put a room in its place by posting there.
  const is_exact = (/** @type {import("../talk/rooms.js").Room} */ room) => bare_name(room.title(chat.me)) === bare_name(typed);
  rooms.sort((one, other) => Number(is_exact(other)) - Number(is_exact(one)) || order(other)[0] - order(one)[0] || order(other)[1] - order(one)[1]);
  const found = rooms.slice(0, SHOWN).map((room) => /** @type {Choice} */ ({
    icon: room.privacy === "everybody" ? "room" : room.privacy === "members" ? "lock" : "", label: room.title(chat.me),
    small: [typed && room.audience, room.unread ? `${room.unread} unread` : room.archived && "archived"].filter(Boolean).join(", "),
    choose: () => chat.open(room),
  }));
  if (!typed) return found;
  const is_word = !/\s/.test(typed);
  if (chat.account) {
    const known = people.filter((name) => name !== chat.me && `@${name}`.toLowerCase().includes(begun) && !rooms.some((room) => room.title(chat.me) === `@${name}`));
    found.push(...known.slice(0, SHOWN).map((name) => /** @type {Choice} */ ({ icon: "", label: name, small: "direct message", choose: () => chat.talk_to(name) })));
  }
  if (is_word && !chat.named(typed)) {
    found.push({ icon: "room", label: `Create room ${typed}`, choose: () => chat.make(typed, true) });
    if (chat.account) found.push({ icon: "lock", label: `Create private room ${typed}`, choose: () => chat.found({ gather: { name: typed, people: [] } }) });
  }
  return [...found, { icon: "search", label: `Search messages for “${typed}”`, choose: () => search(typed) }];
}

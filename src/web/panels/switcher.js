// The quick way to a room, a user or a search. Enter alone never creates a room.

import { close, input, is_open, open } from "../base/dialog.js";
import { is_composing, make, marked } from "../base/dom.js";
import { fold_text } from "../base/folding.js";
import { icon } from "../base/icons.js";
import { urgency } from "./badges.js";

const SHOWN_MAX = 8;

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/**
 * `rank` is 0 for the exact name, 1 for a name that starts with the text, and 2 for another match.
 * @typedef {{icon?: "room" | "lock" | "search", label: string, remark?: string, rank?: number, creates?: boolean,
 *   choose: () => void}} Choice
 */

/**
 * Removes the prefix and the room id that tell namesakes apart.
 * @type {(name: string) => string}
 */
const bare_name = (name) =>
  name
    .normalize("NFKC")
    .toLowerCase()
    .replace(/^[#@]+|~\d+$/g, "");

/**
 * @param {Chat} chat
 * @param {(text: string) => void} search
 * @returns {void}
 */
export function go_to(chat, search) {
  if (is_open("switcher")) return void close("switcher");
  const label = "Search rooms, people and messages";
  const list = make("ul", { id: "choices", role: "listbox", "aria-label": "Results" });
  const hint = make("p", { class: "small", role: "status" });
  const combobox = {
    role: "combobox",
    "aria-controls": "choices",
    "aria-expanded": "true",
    "aria-autocomplete": "list",
  };
  const field = input({ id: "wanted", ...combobox, "aria-label": label, placeholder: label, "data-focus": true });
  /** @type {Choice[]} */
  let choices = [];
  let [chosen, has_moved] = [0, false];
  /** @type {(choice: Choice | undefined) => void} */
  const take = (choice) => {
    if (!choice) return;
    close("switcher");
    choice.choose();
  };
  /** @type {() => void} */
  const draw = () => {
    list.replaceChildren(...choices.map((choice, n) => option(choice, n, n === chosen, field.value, take)));
    field.setAttribute("aria-activedescendant", chosen < 0 ? "" : `choice${chosen}`);
    list.children[chosen]?.scrollIntoView({ block: "nearest" });
    const hints =
      chosen < 0
        ? ["Several have this name. Choose one with ↑ ↓."]
        : ["↑ ↓ to select", "Enter to open", "Esc to close"];
    if (hint.textContent !== hints.join("")) hint.replaceChildren(...hints.map((text) => make("span", {}, text)));
  };
  /** @type {() => void} */
  const update = () => {
    choices = find(chat, search, field.value.trim());
    // Another user may have created one of several namesakes, so the user must choose.
    const is_ambiguous = choices.filter(({ rank }) => rank === 0).length > 1;
    [chosen, has_moved] = [
      is_ambiguous
        ? -1
        : Math.max(
            0,
            choices.findIndex(({ creates }) => !creates),
          ),
      false,
    ];
    draw();
  };
  field.addEventListener("input", update);
  field.addEventListener("keydown", (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (is_composing(event) || (!step && event.key !== "Enter")) return;
    event.preventDefault();
    if (!step) return take(choices[chosen]);
    [chosen, has_moved] = [Math.max(0, Math.min(chosen + step, choices.length - 1)), true];
    return draw();
  });
  open("Jump to a room or search", "switcher", field, list, hint);
  update();
  for (const loading of [chat.rooms.refresh(), chat.directory.refresh()]) loading.then(() => has_moved || update());
}

/**
 * @param {Choice} choice
 * @param {number} index
 * @param {boolean} is_chosen
 * @param {string} typed
 * @param {(choice: Choice) => void} take
 * @returns {HTMLElement}
 */
function option(choice, index, is_chosen, typed, take) {
  const wanted = bare_name(typed.trim());
  const start = choice.rank === undefined || !wanted ? -1 : choice.label.toLowerCase().indexOf(wanted);
  return make(
    "li",
    { id: `choice${index}`, role: "option", "aria-selected": String(is_chosen), onclick: () => take(choice) },
    make("span", { class: "sign" }, choice.icon && icon(choice.icon)),
    make(
      "span",
      { class: "label", dir: "auto" },
      ...marked(choice.label, start < 0 ? [] : [[start, start + wanted.length]]),
    ),
    make("span", { class: "small" }, choice.remark),
  );
}

/**
 * @param {Chat} chat
 * @param {(text: string) => void} search
 * @param {string} typed `#ops` finds only rooms, and `@ann` only users and what is named like one.
 * @returns {Choice[]}
 */
function find(chat, search, typed) {
  const { rooms, operations, me, account } = chat;
  const wanted = typed.toLowerCase().replace(/^#/, "");
  /** @type {(name: string) => number} */
  const rank_of = (name) =>
    !typed ? 2 : bare_name(name) === bare_name(typed) ? 0 : bare_name(name).startsWith(bare_name(typed)) ? 1 : 2;
  const matching = [...rooms.values()]
    .filter(
      (room) =>
        fold_text(
          [room.title(me), ...room.partners(me).map((user) => chat.profiles.get(user).full_name)].join(" "),
        ).includes(fold_text(wanted)) && !(typed[0] === "#" && room.privacy === "direct"),
    )
    .sort(
      (a, b) =>
        Number(a.archived) - Number(b.archived) ||
        urgency(b) - urgency(a) ||
        (b.items.at(-1)?.time ?? 0) - (a.items.at(-1)?.time ?? 0),
    );
  const found = matching.map((room) => ({ ...room_choice(chat, room, typed !== ""), rank: rank_of(room.title(me)) }));
  const titles = new Set(matching.filter(({ privacy }) => privacy === "direct").map((room) => room.title(me)));
  const names =
    account && typed && typed[0] !== "#" ? chat.directory.matching([...chat.directory.names, me], wanted) : [];
  for (const name of names.filter((one) => !titles.has(`@${one}`))) {
    found.push({
      label: `@${name}`,
      remark:
        name === me
          ? "notes to self"
          : [chat.profiles.get(name).full_name, "direct message"].filter(Boolean).join(", "),
      rank: rank_of(name),
      choose: () => operations.open_direct([name]),
    });
  }
  // The exact name comes first, or another user could put a room in its place by posting there.
  /** @type {Choice[]} */
  const choices = found.sort((a, b) => a.rank - b.rank).slice(0, SHOWN_MAX);
  if (!typed) return choices;
  const name = typed.replace(/^#/, "");
  if (/^[^\s@/-]\S*$/.test(name) && !rooms.typed(typed)) {
    choices.push({ icon: "room", label: `Create room ${name}`, creates: true, choose: () => operations.create(name) });
    /** @type {() => void} */
    const choose = () => operations.create(name, { is_private: true });
    if (account) choices.push({ icon: "lock", label: `Create private room ${name}`, creates: true, choose });
  }
  return [...choices, { icon: "search", label: `Search messages for “${typed}”`, choose: () => search(typed) }];
}

/**
 * @param {Chat} chat
 * @param {Room} room
 * @param {boolean} shows_audience
 * @returns {Choice}
 */
function room_choice({ me, membership, by }, room, shows_audience) {
  const state = membership.has_left(room.id)
    ? "left"
    : room.archived
      ? "archived"
      : room.unread && `${room.unread} unread`;
  return {
    icon: room.privacy === "everybody" ? "room" : room.privacy === "members" ? "lock" : undefined,
    label: room.title(me),
    remark: [shows_audience && room.audience, state].filter(Boolean).join(", "),
    choose: () => by.open(room),
  };
}

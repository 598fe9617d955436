// The list above the message box that completes `@names`, `#rooms`, `:emoji` and `/commands`. The focus stays in the box.

import { COMMANDS } from "../base/definitions.js";
import { make } from "../base/dom.js";
import { fold_text } from "../base/folding.js";
import { usage } from "../commands/parse.js";
import { matching_names } from "../client/directory.js";
import { fold_name, unfinished_mention } from "../client/mentions.js";
import { emoji_names, load_emoji } from "./emoji.js";

const SHOWN_MAX = 8;
/** @type {Record<string, string>} */
const GROUPS = {
  here: "Everyone in this room who is online",
  all: "Everyone who can read this room",
  oncall: "The users on call in this room",
};

/** @typedef {{word: string, label: string, remark: string}} Suggestion */

export class Suggestions {
  /** @type {Suggestion[]} */
  #all = [];
  #chosen = 0;
  /** The word before the caret that can be completed, or an empty string. */
  #word = "";
  #is_dismissed = false;
  #list;
  #has_commands;
  #chat;
  #field;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {HTMLTextAreaElement} field
   * @param {HTMLElement} list
   * @param {boolean} has_commands
   */
  constructor(chat, field, list, has_commands) {
    this.#list = list;
    this.#has_commands = has_commands;
    this.#chat = chat;
    this.#field = field;
    field.addEventListener("input", () => {
      this.#is_dismissed = false;
      this.#update();
      if (this.#word.startsWith("@")) chat.directory.refresh().then(() => this.#update());
      if (this.#word.startsWith(":") && !emoji_names().all.length) load_emoji().then(() => this.#update());
    });
    field.addEventListener("blur", () => this.close());
    this.#list.addEventListener("mousedown", (event) => event.preventDefault());
  }

  /** Hides the list until the next input. */
  close() {
    this.#is_dismissed = true;
    this.#update();
  }

  /**
   * @param {KeyboardEvent} event
   * @returns {boolean} Whether the key was used.
   */
  on_key({ key, shiftKey }) {
    // The caret may have moved.
    this.#update();
    const [chosen, count] = [this.#all[this.#chosen], this.#all.length];
    if (!this.#word || shiftKey) return false;
    if (key === "Escape") this.close();
    // Tab must not move on to Send, where the next space would post the incomplete name.
    else if (!chosen) return key === "Tab";
    else if (key === "Tab" || (key === "Enter" && fold_name(chosen.word) !== fold_name(this.#word)))
      this.#accept(chosen);
    else if (key === "ArrowDown" || key === "ArrowUp") {
      this.#chosen = (this.#chosen + (key === "ArrowDown" ? 1 : count - 1)) % count;
      this.#draw();
    } else return false;
    return true;
  }

  /** Finds the suggestions for the word before the caret. */
  #update() {
    const before = this.#field.value.slice(0, this.#field.selectionStart);
    const command = this.#has_commands ? /^\/[\w-]*$/.exec(before) : null;
    const is_code = before.split("`").length % 2 === 0;
    const emoji = is_code ? null : /(?<=^|\s):[a-z+-][\w+-]+$/i.exec(before);
    const room = is_code || before.startsWith("/") ? null : /(?<=^|[\s(])#[^\s#]+$/.exec(before);
    // Enter must send `echo $@`, and not add a name to it.
    const name = /(?![(,])[!-~]@$/.test(before) ? null : unfinished_mention(before);
    const found = (command ?? emoji ?? room)?.[0] ?? (name === null ? "" : `@${name}`);
    const word = this.#is_dismissed ? "" : found;
    const previous = word === this.#word ? this.#all[this.#chosen]?.word : undefined;
    this.#word = word;
    const typed = word.slice(1);
    if (command || emoji) this.#all = !word ? [] : command ? commands(typed) : emoji_suggestions(typed);
    else this.#all = !word ? [] : room ? this.#rooms(typed) : this.#names(typed);
    this.#chosen = Math.max(
      0,
      this.#all.findIndex((one) => one.word === previous),
    );
    this.#draw();
  }

  /**
   * @param {string} typed
   * @returns {Suggestion[]}
   */
  #names(typed) {
    const { directory, is_live, me } = this.#chat;
    const groups = Object.keys(GROUPS).filter((name) => name.startsWith(fold_text(typed)));
    const own = fold_name(me) === fold_name(typed) ? [me] : [];
    const names = directory.matching([...new Set([...own, ...directory.names, ...groups])], typed).slice(0, SHOWN_MAX);
    return names.map((name) => {
      const { online, full_name } = directory.users.find((user) => user.name === name) ?? {};
      return {
        word: `@${name}`,
        label: `@${name}`,
        remark: groups.includes(name)
          ? GROUPS[name]
          : [full_name, is_live && online && "online"].filter(Boolean).join(" · "),
      };
    });
  }

  /**
   * @param {string} typed
   * @returns {Suggestion[]} Nothing for a number, which is more likely that of a message or a ticket.
   */
  #rooms(typed) {
    const rooms = [...this.#chat.rooms.values()].filter(({ privacy, archived }) => privacy !== "direct" && !archived);
    const names = rooms.map(({ name }) => name).filter((name) => fold_text(name).startsWith(fold_text(typed)));
    const closest = /^\d+$/.test(typed) ? [] : matching_names(names, typed).slice(0, SHOWN_MAX);
    return closest.map((name) => ({ word: `#${name}`, label: `#${name}`, remark: "" }));
  }

  /** @param {Suggestion} suggestion */
  #accept({ word }) {
    const end = this.#field.selectionStart;
    this.#field.setRangeText(`${word} `, end - this.#word.length, end, "end");
    this.#field.dispatchEvent(new Event("input"));
  }

  /** Shows the suggestions. */
  #draw() {
    const options = this.#all.map((one, n) => {
      const attributes = { id: `${this.#list.id}${n}`, role: "option", "aria-selected": String(n === this.#chosen) };
      const parts = [make("bdi", { class: "label" }, one.label), make("span", { class: "small" }, one.remark)];
      return make("li", { ...attributes, onclick: () => this.#accept(one) }, ...parts);
    });
    this.#list.replaceChildren(...options);
    this.#list.hidden = !options.length;
    if (options.length) this.#field.setAttribute("aria-activedescendant", `${this.#list.id}${this.#chosen}`);
    else this.#field.removeAttribute("aria-activedescendant");
  }
}

/**
 * @param {string} typed
 * @returns {Suggestion[]}
 */
function commands(typed) {
  const names = Object.keys(COMMANDS).filter((name) => name.startsWith(typed.toLowerCase()));
  const sorted = /** @type {import("../commands/parse.js").CommandName[]} */ (
    matching_names(typed ? names : ["help", ...names], typed)
  );
  return sorted
    .slice(0, SHOWN_MAX)
    .map((name) => ({ word: `/${name}`, label: usage(name), remark: COMMANDS[name][1] }));
}

/**
 * @param {string} typed
 * @returns {Suggestion[]}
 */
function emoji_suggestions(typed) {
  const found = emoji_names().search(typed).slice(0, SHOWN_MAX);
  return found.map(({ emoji, name }) => ({ word: emoji, label: `${emoji} :${name}:`, remark: "" }));
}

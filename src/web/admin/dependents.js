// Shows what acts for an account or depends on it, and what a planned change would do to that. The server words each entry.

import { make } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { ownership } from "./parts.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/protocol/responses.js").Dependent} Dependent */
/** @typedef {import("../client/protocol/requests.js").PlannedChange} PlannedChange */

/** @type {(text: string) => string} */
export const capitalized = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/**
 * @param {Chat} chat
 * @param {string} name An account, or an empty string for the user's own.
 * @param {PlannedChange} change
 * @returns {Promise<{entries: Dependent[], omitted: number} | string>} The list, or an error message.
 */
export async function load_dependents(chat, name, change) {
  const { dependents, text = "" } = await chat.ask(ownership({ dependents: { name, change } }));
  return dependents ?? text;
}

export class DependentsPreview {
  element = make("div", { class: "dependents", role: "status" });
  #requests = 0;
  #chat;
  #name;

  /**
   * @param {Chat} chat
   * @param {string} [name] Another account than the user's.
   */
  constructor(chat, name = "") {
    this.#chat = chat;
    this.#name = name;
  }

  /**
   * @param {PlannedChange} change
   * @param {(entry: Dependent) => Partial<Dependent>} [amend] Applies choices that are not part of `change`.
   * @returns {Promise<void>}
   */
  async show(change, amend = () => ({})) {
    const request = (this.#requests += 1);
    if (!this.element.firstChild) this.element.append(make("p", { class: "small" }, "Loading…"));
    const list = await load_dependents(this.#chat, this.#name, change);
    if (request !== this.#requests) return;
    if (typeof list === "string") {
      const text = `Can’t list what this affects, but you can continue. ${capitalized(list)}`;
      return this.element.replaceChildren(make("p", { class: "warn" }, text));
    }
    const rows = list.entries.map((entry) => dependent_row({ ...entry, ...amend(entry) }));
    if (list.omitted) rows.push(make("li", {}, `And ${list.omitted} more.`));
    this.element.replaceChildren(rows.length ? make("ul", {}, ...rows) : make("p", {}, "Nothing else is affected."));
  }
}

/**
 * @param {Dependent} dependent
 * @returns {HTMLElement}
 */
function dependent_row({ effect, subject, consequence }) {
  const text = make("span", {}, make("bdi", {}, capitalized(subject)), ": ", make("b", {}, consequence || "no change"));
  return make("li", { "data-effect": effect }, icon(effect === "kept" ? "check" : "attention"), text);
}

/**
 * @param {Chat} chat
 * @param {string | undefined} name Another account than the user's.
 * @param {PlannedChange} change
 * @returns {HTMLElement} The preview of a change that has no options.
 */
export function preview_of(chat, name, change) {
  const preview = new DependentsPreview(chat, name);
  preview.show(change);
  return preview.element;
}

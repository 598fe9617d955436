// The names that the user can mention or write to.

import { fold_text } from "../base/folding.js";
import { fold_name } from "./mentions.js";

/** A list that is younger than this is not requested again. */
const FRESH_MS = 2000;
const USERS_MAX = 10_000;

/** @typedef {import("./protocol/responses.js").UserJson} User */

/**
 * Returns the names that contain a text, ignoring accents: the exact name first, then those that start with it.
 * @param {string[]} names
 * @param {string} text
 * @returns {string[]}
 */
export function matching_names(names, text) {
  const [exact, wanted] = [fold_name(text), fold_text(text)];
  /** @type {string[][]} */
  const ranks = [[], [], [], []];
  for (const name of names) {
    const folded = fold_text(name);
    if (folded === wanted) ranks[fold_name(name) === exact ? 0 : 1].push(name);
    else if (folded.includes(wanted)) ranks[folded.startsWith(wanted) ? 2 : 3].push(name);
  }
  return ranks.flat();
}

export class Directory {
  /** All accounts. Guests cannot list them. @type {User[]} */
  users = [];
  /** Why the last request failed, or an empty string. */
  error = "";
  /** The users of the open room, including guests. @type {string[]} */
  in_room = [];
  #requested_at = -Infinity;
  /** @type {Promise<void>} */
  #request = Promise.resolve();
  #chat;

  /** @param {import("./chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /** @returns {string[]} The other users, starting with those of the open room. */
  get names() {
    const all = new Set([...this.in_room, ...this.users.map(({ name }) => name)]);
    return [...all].filter((name) => name !== this.#chat.me);
  }

  /**
   * Like `matching_names`, followed by the names whose full name contains the text.
   * @param {string[]} names
   * @param {string} typed It may start with the sign of a mention.
   * @returns {string[]}
   */
  matching(names, typed) {
    const text = typed.trim().replace(/^[@＠]/, "");
    const wanted = fold_text(text);
    const by_full_name = this.users.filter(({ full_name }) => full_name && fold_text(full_name).includes(wanted));
    const allowed = new Set(names);
    const others = by_full_name.map(({ name }) => name).filter((name) => allowed.has(name));
    return [...new Set([...matching_names(names, text), ...others])];
  }

  /** @returns {Promise<void>} */
  refresh() {
    if (this.#chat.account && performance.now() - this.#requested_at > FRESH_MS) {
      this.#requested_at = performance.now();
      this.#request = this.#load();
    }
    return this.#request;
  }

  /** @returns {Promise<void>} */
  async #load() {
    /** @type {User[]} */
    const users = [];
    for (let more = true; more && users.length < USERS_MAX;) {
      const page = await this.#chat.ask({ type: "users", after: users.at(-1)?.name });
      this.error = page.code ? page.text : "";
      if (page.code) return;
      users.push(...page.users);
      more = page.more;
    }
    this.users = users;
    this.#chat.profiles.update(users);
  }
}

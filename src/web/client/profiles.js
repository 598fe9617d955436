// The full names and presence of users, and the owners of bots. Each is requested when a view first needs it.

import { LIMITS } from "../base/definitions.js";
import { is_bot, name_label } from "../base/names.js";

const PROFILES_MAX = 5000;
const REFRESH_MS = 10_000;
/** The number of users with a visible presence, and of other users, that a refresh requests again. */
const REFRESHED = { present: 20, others: 5 };
/** An older presence counts as unknown. */
const PRESENCE_AGE_MAX_MS = 60_000;

/** @typedef {import("../base/names.js").Identity & {online?: boolean, is_account?: boolean}} Profile */

export class Profiles {
  /** By user name, the least recently requested first. @type {Map<string, Profile & {at: number}>} */
  #known = new Map();
  /** @type {Set<string>} */
  #wanted = new Set();
  /** The users whose presence has been shown. @type {Set<string>} */
  #present = new Set();
  #chat;

  /** @param {import("./chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    setInterval(() => document.visibilityState === "visible" && this.refresh(), REFRESH_MS);
  }

  /**
   * @param {string} user
   * @returns {Omit<Profile, "online">}
   */
  get(user) {
    if (!this.#known.has(user)) this.request([user]);
    const { full_name, owner, team, is_account } = this.#known.get(user) ?? {};
    return { full_name, owner, team, is_account };
  }

  /**
   * @param {string} user
   * @returns {Profile} The profile, with the presence if that is known.
   */
  with_presence(user) {
    this.#present.add(user);
    const { online, at = 0 } = this.#known.get(user) ?? {};
    const is_known = this.#chat.is_live && Date.now() - at < PRESENCE_AGE_MAX_MS;
    return { ...this.get(user), online: is_known ? online : undefined };
  }

  /**
   * @param {string} user
   * @returns {HTMLElement} The name to show. It changes when the result of `get` does.
   */
  label(user) {
    return name_label(user, this.get(user));
  }

  /**
   * @param {string} name The user's own full name.
   * @returns {Promise<string | undefined>} An error message, if it was not saved.
   */
  async set_full_name(name) {
    if (new TextEncoder().encode(name).length > LIMITS.FULL_NAME_BYTES_MAX) return "This name is too long.";
    const { code, text = "" } = await this.#chat.operations.perform({ full_name: { name } });
    if (code) return code === "bad_text" ? "A full name can’t contain @ or control characters." : text;
    this.request([this.#chat.me]);
    return undefined;
  }

  /** Requests the profiles that are the oldest. */
  refresh() {
    const names = [...this.#known.keys()];
    this.request(names.filter((name) => this.#present.has(name)).slice(0, REFRESHED.present));
    this.request(names.filter((name) => !this.#present.has(name)).slice(0, REFRESHED.others));
  }

  /** @param {string[]} users */
  request(users) {
    const chat = this.#chat;
    if (!chat.account || !chat.is_ready || !chat.supports({ type: "profiles" })) return;
    if (!this.#wanted.size) queueMicrotask(() => this.#load());
    for (const user of users) {
      this.#wanted.add(user);
      this.#store(user, this.#known.get(user) ?? { at: 0 });
    }
  }

  /** @param {(Profile & {name: string})[]} users Entries of the directory. */
  update(users) {
    const has_quorum = this.#chat.is_live;
    for (const { name, ...profile } of users) {
      this.#store(name, { ...profile, is_account: !is_bot(name), at: has_quorum ? Date.now() : 0 });
    }
    this.#chat.by.counts();
  }

  /**
   * @param {string} user
   * @param {Profile & {at: number}} profile
   */
  #store(user, profile) {
    this.#known.delete(user);
    const [oldest] = this.#known.set(user, profile).keys();
    if (this.#known.size > PROFILES_MAX) this.#known.delete(oldest);
  }

  /** @returns {Promise<void>} */
  async #load() {
    const wanted = [...this.#wanted];
    this.#wanted.clear();
    while (wanted.length) {
      const names = wanted.splice(0, LIMITS.PROFILES_MAX);
      const { users } = await this.#chat.ask({ type: "profiles", names });
      // A name without a profile is a guest's, or no longer exists.
      for (const name of names) {
        if (users) this.#store(name, { at: Date.now() });
        else if (!this.#known.get(name)?.at) this.#known.delete(name);
      }
      if (users) this.update(users);
    }
  }
}

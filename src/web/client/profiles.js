// The full names and the presence of the users that the views show. Each is requested when it is first needed.

import { LIMITS } from "../base/definitions.js";

const PROFILES_MAX = 5000;
const REFRESH_MS = 10_000;
/** The number of users with a visible presence, and of other users, that a refresh requests again. */
const REFRESHED = { present: 20, others: 5 };
/** An older presence counts as unknown. */
const PRESENCE_AGE_MAX_MS = 60_000;

/** @typedef {{full_name?: string, online?: boolean, is_account?: boolean}} Profile */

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
    const { full_name, is_account } = this.#known.get(user) ?? {};
    return { full_name, is_account };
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

  /** @type {(user: string) => string} */
  name_of = (user) => this.get(user).full_name || user;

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

  /** @param {{name: string, full_name?: string, online: boolean}[]} users Entries of the directory. */
  update(users) {
    const has_quorum = this.#chat.is_live;
    for (const { name, full_name, online } of users) {
      this.#store(name, { full_name, online, is_account: true, at: has_quorum ? Date.now() : 0 });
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
      // A name without a profile is a guest's or a bot's.
      for (const name of names) {
        if (users) this.#store(name, { at: Date.now() });
        else if (!this.#known.get(name)?.at) this.#known.delete(name);
      }
      if (users) this.update(users);
    }
  }
}

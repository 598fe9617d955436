// Joins, leaves and stars rooms. For an account, having left a public room is the notification level `left`. That and
// its stars hold on all devices. A guest's choices are stored only in the browser.

import { NAMESPACE, always } from "../../base/store.js";

/** The number of rooms in which the tab is present at once. A session can join 256. */
const ENTERED_MAX = 200;

/** @typedef {import("./rooms.js").Room} Room */

export class Membership {
  /** The public rooms that the user has left. @type {Set<number>} */
  #left = new Set(always.get("left", []));
  /** @type {Set<number>} */
  #stars = new Set(always.get("stars", []));
  /** The rooms that the account has muted. @type {Set<number>} */
  #muted = new Set();
  /** Counts the user's changes, so that a list that was requested before one is ignored. */
  #changes = 0;
  /** The rooms that the session has joined, starting with the least recently opened. @type {Set<number>} */
  #entered = new Set();
  #chat;

  /** @param {import("../chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    addEventListener("storage", ({ key }) => {
      if (key !== `${NAMESPACE}left` && key !== `${NAMESPACE}stars`) return;
      this.#left = new Set(always.get("left", []));
      this.#stars = new Set(always.get("stars", []));
      chat.by.counts();
    });
  }

  /**
   * @param {number} room
   * @returns {boolean}
   */
  has_left(room) {
    return this.#left.has(room);
  }

  /**
   * @param {Room} room
   * @returns {boolean} Never true for account notices, which an intruder could have muted.
   */
  is_muted(room) {
    return this.#muted.has(room.id) && !room.is_account_notices;
  }

  /**
   * @param {Room} room
   * @returns {boolean}
   */
  is_starred(room) {
    return this.#stars.has(room.id);
  }

  /**
   * Adds a star, or removes it if it is there.
   * @param {Room} room
   * @returns {Promise<void>}
   */
  async toggle_star({ id }) {
    const { account, operations, by } = this.#chat;
    /** @type {(on: boolean) => void} */
    const set = (on) => this.#store_stars(on ? [...this.#stars, id] : [...this.#stars].filter((it) => it !== id));
    const on = !this.#stars.has(id);
    this.#changes += 1;
    set(on);
    if (!account) return;
    const { code, text } = await operations.perform({ star: { room: id, on } });
    if (!code) return;
    set(!on);
    by.note(`The star was not changed: ${text}`);
  }

  /** Forgets the rooms, because the history has changed. */
  reset() {
    this.#entered.clear();
    this.#muted.clear();
    this.#store([]);
    this.#store_stars([]);
  }

  /** @returns {Promise<void>} */
  async refresh() {
    const [chat, changes] = [this.#chat, this.#changes];
    if (!chat.account || chat.outbox.waiting.some(({ act }) => act.notification_level ?? act.star)) return;
    const { levels, stars } = await chat.ask({ type: "notification_settings" });
    if (!levels || changes !== this.#changes) return;
    /** @type {(wanted: string) => number[]} */
    const rooms_at = (wanted) => levels.filter(([, level]) => level === wanted).map(([room]) => room);
    this.#muted = new Set(rooms_at("muted"));
    this.#store(rooms_at("left"));
    if (stars) this.#store_stars(stars);
  }

  /** @param {Room} room A room that the user has opened. It then lists the user as online. */
  enter(room) {
    const { session } = this.#chat;
    if (room.privacy === "direct" || room.is_cluster_room || this.has_left(room.id)) return;
    this.#entered.delete(room.id);
    const [oldest] = this.#entered.add(room.id);
    if (this.#entered.size > ENTERED_MAX) {
      this.#entered.delete(oldest);
      session.do({ leave: { room: oldest } }, { is_quiet: true });
    }
    if (!session.waiting.some(({ act }) => act.join?.room === room.name)) session.do({ join: { room: room.name } });
  }

  /** @param {Room} room A room that the user may have left. */
  join(room) {
    if (this.has_left(room.id)) this.set_level(room, null);
  }

  /**
   * Leaves a room. The user can return to a private room only by invitation.
   * @param {Room} room
   */
  leave(room) {
    const { rooms, session, account } = this.#chat;
    if (room.privacy === "everybody") {
      this.set_level(room, "left");
      session.do({ leave: { room: room.id } }, { is_quiet: true });
    } else {
      rooms.leaving.add(room.id);
      session.do({ place: { room: room.id, person: account ?? "", standing: null } });
      rooms.forget(room);
    }
  }

  /**
   * @param {Room} room
   * @param {import("../protocol/requests.js").NotificationLevel | null} level `null` is the default.
   */
  set_level(room, level) {
    const had_left = this.has_left(room.id);
    this.#changes += 1;
    if (level === "muted") this.#muted.add(room.id);
    else this.#muted.delete(room.id);
    this.#store(level === "left" ? [...this.#left, room.id] : [...this.#left].filter((id) => id !== room.id));
    if (this.#chat.account) this.#chat.session.do({ notification_level: { room: room.id, level } });
    if (had_left) this.enter(room);
  }

  /** @param {number[]} rooms */
  #store_stars(rooms) {
    this.#stars = new Set(rooms);
    if (!this.#chat.is_left) always.set("stars", [...this.#stars]);
    this.#chat.by.counts();
  }

  /** @param {number[]} rooms */
  #store(rooms) {
    this.#left = new Set(rooms);
    if (!this.#chat.is_left) always.set("left", [...this.#left]);
    this.#chat.by.counts();
  }
}

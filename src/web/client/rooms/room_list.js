// The rooms that the user can read, by id. Each connection lists all of them once, and then only what has changed.

import { fold_name } from "../mentions.js";
import { Room } from "./rooms.js";
import { message_of } from "../connection/session.js";

/** @import { RoomJson } from "../protocol/responses.js" */

const REFRESH_MS = 10_000;
/** A request for changes reaches back this much further, to cover its own way to the server. */
const TRANSIT_MS = 2000;
/** The numbers of unread and other rooms that a refresh checks in turn. A room has no event when it is deleted. */
const CHECKED = { unread: 5, others: 10 };
/** How long the first list waits for the first room, whose messages it would delay on a slow network. */
const FIRST_ROOM_WAIT_MS = 1000;

/** What is known of a room. Only the server's list has all fields. @typedef {Pick<RoomJson, "room" | "name"> & Partial<RoomJson>} RoomInfo */

/** @extends {Map<number, Room>} */
export class RoomList extends Map {
  /** Whether a server has listed the rooms. */
  is_loaded = false;
  /** Private rooms that the user is leaving. The servers list them until that is stored. @type {Set<number>} */
  leaving = new Set();
  /** The list has all changes before this time. `null` if this connection has not listed all rooms. @type {{at: number | null}} */
  #synced = { at: null };
  /** Where each rotation of `CHECKED` continues. */
  #turns = { unread: 0, others: 0 };
  /** The latest refresh, and the one that has not started yet. @type {Promise<void>} */
  #latest = Promise.resolve();
  /** @type {Promise<void> | null} */
  #queued = null;
  /** The lookups of discovered rooms, which run one at a time. @type {Promise<unknown>} */
  #lookups = Promise.resolve();
  #chat;

  /** @param {import("../chat.js").Chat} chat */
  constructor(chat) {
    super();
    this.#chat = chat;
    setInterval(() => {
      if (!chat.is_ready || document.visibilityState !== "visible") return;
      this.refresh();
      chat.membership.refresh();
    }, REFRESH_MS);
  }

  /** Forgets all rooms, because the history has changed. */
  reset() {
    this.clear();
    this.leaving.clear();
    this.is_loaded = false;
  }

  /**
   * @param {string} name
   * @returns {Room | undefined}
   */
  named(name) {
    const folded = fold_name(name);
    return [...this.values()].find((room) => fold_name(room.name) === folded);
  }

  /**
   * Returns the room that a typed name means: `#ops` is the room `#ops` if that exists, and otherwise `ops`.
   * @param {string} name
   * @returns {Room | undefined}
   */
  typed(name) {
    return this.named(name) ?? this.named(name.replace(/^#/, ""));
  }

  /**
   * Requests the whole list, because the server or the user has changed.
   * @param {Promise<void>} first_room Resolves when the first room has been requested.
   */
  reload(first_room) {
    const timeout = new Promise((done) => setTimeout(done, FIRST_ROOM_WAIT_MS));
    if (!this.is_loaded) this.#latest = this.#latest.then(() => Promise.race([first_room, timeout])).then();
    this.#synced = { at: null };
    this.refresh();
  }

  /**
   * Updates the list. Only one request runs at a time, so that an older list never overrides a newer one.
   * @returns {Promise<void>}
   */
  refresh() {
    this.#queued ??= this.#latest.then(() => {
      this.#queued = null;
      return this.#load();
    });
    return (this.#latest = this.#queued);
  }

  /**
   * Asks an up-to-date server for a room.
   * @param {string} name
   * @returns {Promise<{room?: Room, code?: string, text?: string, fresh?: boolean}>}
   */
  async look_up(name) {
    const { room: info, ...response } = await this.#chat.ask({ type: "lookup", name });
    const room = info && !this.leaving.has(info.room) ? this.update(info) : undefined;
    this.#chat.by.counts();
    return { ...response, room };
  }

  /**
   * Returns the room of an alert or an inbox item, and adds it if it is unknown.
   * @param {{room: string, room_id: number}} source
   * @param {string} [privacy]
   * @returns {Room}
   */
  discover({ room: name, room_id }, privacy) {
    const known = this.get(room_id);
    if (known) return known;
    const info = { room: room_id, name, privacy };
    if (this.leaving.has(room_id)) return new Room(info);
    // Otherwise the first list is about to describe it.
    if (this.is_loaded) this.#lookups = this.#lookups.then(() => this.look_up(name));
    return this.update(info);
  }

  /** @param {RoomJson} info A room to which the user was added. */
  on_invited(info) {
    this.leaving.delete(info.room);
    this.update(info);
    this.#chat.by.rooms();
  }

  /**
   * Applies a room object, and follows the room if it is new.
   * @param {RoomInfo} info
   * @returns {Room}
   */
  update(info) {
    const known = this.get(info.room);
    const room = known ?? this.add(info);
    room.update(info);
    // A discovered room has no position until it is listed.
    room.told ||= room.position;
    if (info.unread !== undefined) this.#chat.unread.on_counts(room, /** @type {RoomJson} */ (info));
    if (!known) this.#chat.subscriptions.follow(room);
    return room;
  }

  /**
   * @param {RoomInfo} info
   * @returns {Room}
   */
  add(info) {
    const room = new Room(info);
    this.#chat.unread.on_added(room);
    this.set(room.id, room);
    return room;
  }

  /** @param {Room} room A room that is deleted, or that the user can no longer read. */
  forget(room) {
    if (!this.delete(room.id)) return;
    this.#chat.subscriptions.release(room);
    const uploads = this.#chat.uploads.remove((upload) => upload.room === room.id);
    this.#chat.by.gone(
      room,
      uploads.map(({ text, file }) => text || file.name),
    );
    this.report_stranded();
  }

  /** Shows the texts of failed messages whose room is gone, because they have no other place. */
  report_stranded() {
    const { session, by } = this.#chat;
    for (const sent of this.is_loaded ? session.sent : []) {
      const message = message_of(sent);
      if (sent.state === "new" || sent.to || !message || this.has(message.room)) continue;
      session.drop(sent);
      by.note(`${sent.room_name ?? "A room"} is no longer available. Unsent message: “${message.text}”`);
    }
  }

  /** @returns {Promise<void>} */
  async #load() {
    const chat = this.#chat;
    if (!chat.is_ready) return;
    const [synced, started] = [this.#synced, performance.now()];
    const since = synced.at;
    const expected = since === null ? [...this.values()] : this.#rooms_to_check();
    // The user's own rooms come first, so that they are the ones that are followed.
    const own = since === null ? await chat.ask({ type: "own_rooms" }) : null;
    if (own?.code) return;
    /** @type {Set<Room>} */
    const listed = new Set();
    /** @type {(infos: RoomJson[]) => void} */
    const apply = (infos) => infos.forEach((info) => this.leaving.has(info.room) || listed.add(this.update(info)));
    apply(own?.rooms ?? []);
    let is_complete = true;
    for (let [more, after] = [true, 0]; more;) {
      const sent = performance.now();
      const filter = since !== null && {
        changed_within_ms: Math.ceil(sent - since) + TRANSIT_MS,
        include: expected.map(({ id }) => id),
      };
      const page = await chat.ask({ type: "rooms", after, ...filter });
      if (page.code) return;
      if (filter && performance.now() - sent > TRANSIT_MS) is_complete = false;
      apply(page.rooms);
      [more, after] = [page.more, page.rooms.at(-1)?.room ?? after];
    }
    if (is_complete) synced.at = started;
    if (!this.is_loaded) {
      this.is_loaded = true;
      chat.unread.on_rooms_loaded();
    }
    for (const room of this.values()) if (room.reading.pending !== null) chat.unread.save_marker(room);
    // A server without a quorum may be behind. A room that was created meanwhile may be missing once.
    if (chat.session.is_open && chat.has_quorum) {
      for (const room of expected) {
        room.missing = listed.has(room) ? 0 : room.missing + 1;
        if (room.missing > 1) this.forget(room);
      }
      this.report_stranded();
    }
    chat.by.rooms();
  }

  /** @returns {Room[]} The rooms to request even if they have no new event. */
  #rooms_to_check() {
    const all = [...this.values()];
    const urgent = [...all.filter((room) => room === this.#chat.room), ...all.filter((room) => room.missing)];
    const unread = all.filter((room) => room.unread || room.mentions);
    const turns = [...this.#next_turn("unread", unread), ...this.#next_turn("others", all)];
    return [...new Set([...urgent.slice(0, CHECKED.others), ...turns])];
  }

  /**
   * @param {keyof typeof CHECKED} kind
   * @param {Room[]} rooms
   * @returns {Room[]}
   */
  #next_turn(kind, rooms) {
    const start = this.#turns[kind] % (rooms.length || 1);
    this.#turns[kind] = start + CHECKED[kind];
    return [...rooms.slice(start), ...rooms.slice(0, start)].slice(0, CHECKED[kind]);
  }
}

// Watches the server's list of what the account has not read, and passes it on to the rooms.

import { Watcher } from "../watcher.js";

/** The shortest time between requests while messages keep arriving. */
const PAUSE_MS = 500;
const NOTHING = { mentioned: [], notified: [], threads: [] };

/** @typedef {import("../rooms/rooms.js").Room} Room */
/** @typedef {import("../rooms/reading.js").UnreadLists & {room: number, seq: number, read: number, unread: number}} Entry */

export class UnreadList {
  /** Counts the responses. Following a thread on another device also causes one. */
  version = 0;
  /** Requests only the changes since the last list. @type {number | undefined} */
  #cursor;
  /** The entries of the rooms that the room list does not have yet. @type {Map<number, Entry>} */
  #early = new Map();
  #chat;

  /** @param {import("../chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    this.watcher = new Watcher(
      () => this.#load(),
      () => chat.by.counts(),
    );
  }

  /** Requests the changes, once there are rooms to apply them to. */
  refresh() {
    if (this.#chat.account && this.#chat.rooms.is_loaded) this.watcher.refresh();
  }

  /** Makes the next request list all rooms. */
  invalidate() {
    this.#cursor = undefined;
    this.#early.clear();
    this.watcher.invalidate();
  }

  /** @param {Room} room */
  on_added(room) {
    const entry = this.#early.get(room.id);
    if (entry && this.#early.delete(room.id)) this.#apply(room, entry);
  }

  /** @returns {Promise<{fresh?: boolean, code?: string, pause_ms?: number}>} */
  async #load() {
    const [chat, since] = [this.#chat, this.#cursor];
    let [cursor, fresh] = [/** @type {number | undefined} */ (undefined), true];
    for (let after = /** @type {number | null} */ (0); after !== null;) {
      const page = await chat.ask({ type: "unread", after, since, watch: true });
      if (page.code === "not_yet") for (const { reading } of chat.rooms.values()) reading.listed_until = null;
      if (page.code) return { code: page.code };
      // A server that lags behind may not know the latest messages.
      if (page.complete && page.fresh) this.#clear_omitted(page.rooms, after, page.more ?? Infinity);
      for (const entry of page.rooms) {
        const room = chat.rooms.get(entry.room);
        if (room) this.#apply(room, entry);
        else {
          this.#early.set(entry.room, entry);
          chat.rooms.refresh();
        }
      }
      [after, cursor, fresh] = [page.more, cursor ?? page.cursor, fresh && page.fresh];
    }
    // Without a quorum, the request is repeated every second. Its return invalidates the cursor.
    if ((fresh || !chat.has_quorum) && since === this.#cursor) this.#cursor = cursor;
    this.version += 1;
    return { fresh, pause_ms: PAUSE_MS };
  }

  /**
   * @param {Entry[]} entries All unread rooms with an id above `after`, up to `last`.
   * @param {number} after
   * @param {number} last
   */
  #clear_omitted(entries, after, last) {
    const { rooms, membership, unread } = this.#chat;
    const listed = new Set(entries.map(({ room }) => room));
    for (const room of rooms.values()) {
      if (room.id <= after || room.id > last || listed.has(room.id)) continue;
      room.reading.set_lists(room.seq, NOTHING);
      if (room.unread && !room.archived && !membership.has_left(room.id))
        unread.on_counts(room, { seq: room.seq, unread: 0 });
    }
  }

  /**
   * @param {Room} room
   * @param {Entry} entry
   */
  #apply(room, entry) {
    const { unread } = this.#chat;
    room.seq = Math.max(room.seq, entry.seq);
    unread.on_counts(room, entry);
    room.reading.set_lists(entry.seq, entry);
    for (const seq of unread.replies.unconfirmed(room)) room.reading.read_reply(seq);
  }
}

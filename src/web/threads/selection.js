// Loads the messages of a thread, or a room's pinned messages, and keeps them current.

import { is_message, replies_to } from "../client/rooms/timeline.js";

/** The shortest time between two requests, so that a burst of changes causes few. */
const RELOAD_PAUSE_MS = 200;
/** A list that no quorum has confirmed is requested again after this time. */
const RETRY_MS = 2000;

/** @typedef {import("../client/rooms/rooms.js").Item} Item */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */

/**
 * A thread starts with its first message, even if that was replaced after some replies.
 * @type {(item: Item) => number}
 */
const thread_order = (item) => (item.reply_to ? item.position : 0);

export class Selection {
  /** The server's last response. @type {import("../client/rooms/lookup.js").Result | undefined} */
  result;
  is_closed = false;
  /** The selected messages outside the room's loaded history, with their reactions and state. @type {Map<number, Item>} */
  #complete = new Map();
  #is_loading = false;
  #is_outdated = false;
  #retry = 0;
  #chat;
  #on_change;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {Room} room
   * @param {number | null} root The number of the thread's first message, or `null` for the pins.
   * @param {() => void} on_change
   */
  constructor(chat, room, root, on_change) {
    this.room = room;
    this.root = root;
    /** The room's last message when the panel opened. */
    this.opened_at = room.seq;
    this.#chat = chat;
    this.#on_change = on_change;
  }

  /** @returns {Item[]} The messages in their order. The room's loaded history has the newest ones first. */
  get items() {
    const { room, root, result } = this;
    const first = root === null ? undefined : room.timeline.get(root);
    const pins = root === null && result?.error ? room.timeline.all.filter((item) => item.pin) : [];
    const listed = (result?.items ?? []).map((it) => room.timeline.get(it.seq) ?? this.#complete.get(it.seq) ?? it);
    const all = [...new Set([...(first ? [first, ...replies_to(first)] : pins), ...listed])];
    if (root === null) return all.filter(is_message).sort((a, b) => b.position - a.position);
    return all.filter((item) => item === first || is_message(item)).sort((a, b) => thread_order(a) - thread_order(b));
  }

  /** @returns {string} What the user has to know about the list. */
  get status() {
    const { root, result, items } = this;
    if (!result) return items.length ? "" : "Loading…";
    if (result.error) return `This list may be incomplete. ${result.error}`;
    if (!result.fresh) return "This list may be out of date, because it could not be confirmed with a quorum.";
    if (root === null) return items.length ? "" : "No pinned messages. Select More on a message, and then Pin.";
    return !items.length || items[0].reply_to ? "The first message is no longer available." : "";
  }

  /** @param {Item} event A new event of the room. */
  on_event({ event, reply_to, key, user, of = 0 }) {
    const is_amended = this.#complete.delete(of);
    const may_replace = key && this.result?.items.some((item) => item.user === user);
    if (is_amended || ["pinned", "edited", "deleted", "taken"].includes(event) || reply_to || may_replace)
      this.reload();
  }

  /**
   * Requests the messages, and again if they have changed meanwhile.
   * @returns {Promise<void>}
   */
  async reload() {
    const { lookup } = this.#chat;
    this.#is_outdated = true;
    if (this.#is_loading) return;
    this.#is_loading = true;
    while (this.#is_outdated && !this.is_closed) {
      const { room, root } = this;
      this.#is_outdated = false;
      const result = await lookup.select(room.id, root === null ? "pinned" : { thread: root });
      // Until its state has loaded, a pinned message would otherwise offer Pin instead of Unpin.
      if (root === null) for (const item of result.items) item.pin = { seq: item.first_seq ?? item.seq };
      this.result = result.error && this.result ? { ...this.result, error: result.error } : result;
      // The user has opened a later version of the first message, or a reply.
      if (result.thread && result.thread.root !== root) [this.root, this.#is_outdated] = [result.thread.root, true];
      this.#on_change();
      const numbers = result.items.map(({ seq }) => seq).sort((a, b) => a - b);
      const missing = numbers.filter((seq) => !room.timeline.get(seq) && !this.#complete.has(seq));
      while (missing.length && !this.is_closed) {
        for (const item of await lookup.complete(room.id, missing)) this.#complete.set(item.seq, item);
        this.#on_change();
      }
      await new Promise((done) => setTimeout(done, RELOAD_PAUSE_MS));
    }
    this.#is_loading = false;
    clearTimeout(this.#retry);
    if (!this.is_closed && !this.result?.fresh) this.#retry = setTimeout(() => this.reload(), RETRY_MS);
  }
}

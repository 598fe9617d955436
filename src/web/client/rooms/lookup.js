// Requests messages that may lie outside the loaded history: pins, threads, and the messages that replies quote.

import { sleep } from "../../base/time.js";
import { LIMITS } from "../../base/definitions.js";
import { as_written } from "../../files/attachment.js";
import { is_message, Timeline } from "./timeline.js";

/** @import { Query, ResponseTo } from "../protocol.js" */
/** @import { Selection } from "../protocol/requests.js" */
/** @import { ThreadJson } from "../protocol/responses.js" */

/** Messages that are this close to each other are completed with one page of history. */
const PAGE_SPAN_MAX = 50;
const PARENTS_MAX = 2000;
const DELETIONS_BATCH_MS = 200;
const RETRY_MS = 5000;
const BUSY_RETRY_MS = 250;
const BUSY_ATTEMPTS = 4;
/** The smallest page that says where the history starts. @type {Selection} */
const EXTENT = { history: { at: "end" } };

/** @typedef {import("./timeline.js").Item} Item */
/** @typedef {{items: Item[], fresh: boolean, error: string, thread?: ThreadJson}} Result */

export class MessageLookup {
  /** The messages that replies refer to, by room and number. @type {Map<string, Item | "loading" | "gone">} */
  #parents = new Map();
  /** The numbers that are still to be requested, by room. @type {Map<number, number[]>} */
  #wanted = new Map();
  /** The last request. The server answers one at a time. @type {Promise<unknown>} */
  #last = Promise.resolve();
  #is_placing = false;
  /** The rooms whose quotes are about to be checked. @type {Set<number>} */
  #with_deletions = new Set();
  #chat;

  /** @param {import("../chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /** Forgets all messages. */
  reset() {
    this.#parents.clear();
  }

  /**
   * Sends a `messages` request once the earlier ones are answered.
   * @param {Omit<Query<"messages">, "type">} query
   * @returns {Promise<ResponseTo<"messages">>}
   */
  request(query) {
    const result = this.#last.then(async () => {
      for (let attempt = 1; ; attempt += 1) {
        const response = await this.#chat.ask({ type: "messages", ...query });
        if (!response.code) return { ...response, items: response.items.map(as_written) };
        if (response.code !== "busy" || attempt === BUSY_ATTEMPTS) return response;
        await new Promise((done) => setTimeout(done, BUSY_RETRY_MS));
      }
    });
    this.#last = result;
    return result;
  }

  /**
   * Returns the message that a reply refers to, and requests it if it is not loaded.
   * @param {number} room
   * @param {number} seq
   * @returns {Item | "loading" | "gone"}
   */
  parent(room, seq) {
    const known = this.#chat.rooms.get(room)?.timeline.get(seq) ?? this.#parents.get(`${room}:${seq}`);
    if (known) return typeof known === "object" && known.event === "removed" ? "gone" : known;
    if (this.#parents.size >= PARENTS_MAX) this.reset();
    this.#parents.set(`${room}:${seq}`, "loading");
    if (!this.#wanted.has(room)) queueMicrotask(() => this.#load_parents(room));
    this.#wanted.set(room, [...(this.#wanted.get(room) ?? []), seq]);
    return "loading";
  }

  /**
   * Asks which messages have the threads whose first version is not loaded, or has expired.
   * @param {number} room
   * @returns {Promise<void>}
   */
  async place_strays(room) {
    const timeline = this.#chat.rooms.get(room)?.timeline;
    if (!timeline || this.#is_placing) return;
    this.#is_placing = true;
    for (const root of timeline.strays.keys()) {
      if (timeline.later_versions.has(root)) continue;
      // Only a message with a key can be a later version, so the replies before the first of those are not needed.
      const after = timeline.events.find(({ key, seq }) => key && seq > root)?.seq;
      if (!after) continue;
      const { items, error } = await this.select(room, { thread: root }, after - 1);
      timeline.continue_thread(root, items.findLast((item) => !item.reply_to)?.seq ?? 0);
      if (error) setTimeout(() => timeline.later_versions.delete(root), RETRY_MS);
      else if (timeline.get(root)) this.#chat.by.counts();
    }
    this.#is_placing = false;
  }

  /** @param {Item} event */
  on_event({ event, room, of }) {
    if (event === "edited" || event === "deleted") this.#parents.delete(`${room}:${of}`);
    if (event === "deleted") this.#hide_deleted_quotes(room);
  }

  /**
   * Asks which escalations and reminders a deletion has covered. They repeat the text, but do not name its message.
   * @param {number} id
   * @returns {Promise<void>}
   */
  async #hide_deleted_quotes(id) {
    if (this.#with_deletions.has(id)) return;
    this.#with_deletions.add(id);
    await sleep(DELETIONS_BATCH_MS);
    this.#with_deletions.delete(id);
    const room = this.#chat.rooms.get(id);
    const quotes = room?.timeline.events.filter((it) => is_message(it) && !it.session && !it.key) ?? [];
    while (room && quotes.length) {
      const batch = quotes.splice(0, LIMITS.MESSAGES_PER_PAGE);
      const { items, error } = await this.select(id, { numbers: batch.map(({ seq }) => seq) });
      const missing = error ? [] : batch.filter(({ seq }) => !items.some((item) => item.seq === seq));
      // An expired quote may also be of the deleted message, so it loses its text too.
      const { code, history } = missing.length ? await this.request({ room: id, select: EXTENT }) : {};
      if (error || code) return void setTimeout(() => this.#hide_deleted_quotes(id), RETRY_MS);
      for (const quote of missing) {
        const item = room.timeline.hide(quote, quote.position < (history?.oldest ?? 0));
        this.#chat.by.item(room, { what: "changed", item }, quote);
      }
    }
  }

  /**
   * @param {number} room
   * @returns {Promise<void>}
   */
  async #load_parents(room) {
    const wanted = this.#wanted.get(room) ?? [];
    this.#wanted.delete(room);
    while (wanted.length) {
      const numbers = wanted.splice(0, LIMITS.MESSAGES_PER_PAGE);
      const { items, error } = await this.select(room, { numbers });
      for (const seq of numbers) {
        const key = `${room}:${seq}`;
        const found = items.find((item) => item.seq === seq || item.first_seq === seq);
        if (error) setTimeout(() => this.#parents.delete(key), RETRY_MS);
        else if (this.#parents.has(key)) this.#parents.set(key, found ?? "gone");
      }
      this.#chat.by.counts();
    }
  }

  /**
   * @param {number} room
   * @param {Selection} select
   * @param {number | null} [after] Messages up to this number are left out.
   * @returns {Promise<Result>}
   */
  async select(room, select, after) {
    const timeline = new Timeline();
    let fresh = true;
    /** @type {ThreadJson | undefined} */
    let thread;
    do {
      const page = await this.request({ room, select, after });
      if (page.code) return { items: [], fresh: false, error: page.text };
      for (const event of page.items) timeline.append(event);
      [after, fresh, thread] = [page.more, fresh && page.fresh, thread ?? page.thread];
    } while (after);
    return { items: timeline.all, fresh, error: "", thread };
  }

  /**
   * Returns the first few of some messages with their reactions and state, which a selection lacks.
   * @param {number} room
   * @param {number[]} numbers In ascending order. Those that were requested are removed.
   * @returns {Promise<Item[]>}
   */
  async complete(room, numbers) {
    const [message] = numbers;
    const near = numbers.splice(0, numbers.filter((seq) => seq < message + PAGE_SPAN_MAX).length);
    const history = { at: { message }, after: Math.max(...near) - message + 1 };
    const [{ items = [] }, timeline] = [await this.request({ room, select: { history } }), new Timeline()];
    timeline.replay(items);
    return near.flatMap((seq) => timeline.get(seq) ?? []);
  }
}

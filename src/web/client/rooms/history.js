// Loads a room's history a page at a time. A page has its messages in their current state, and the room's subscription
// keeps them current from there. Servers of earlier releases have no pages, so the subscription replays their history.

import { sleep } from "../../base/time.js";
import { KEPT } from "./rooms.js";

/** @import { Exclusive } from "../protocol.js" */
/** @import { HistoryAnchor, HistoryRange } from "../protocol/requests.js" */
/** @import { HistoryInfo } from "../protocol/responses.js" */

/** The number of messages before and after the place that the user jumps to. */
const AROUND = { before: 50, after: 100 };
/** The number of messages that scrolling loads. */
const STEP = 200;
const RETRY_MS = 500;
const CATCH_UP_POLL_MS = 20;
const TRANSIENT_ERRORS = ["no_server", "busy", "too_fast"];

/** @typedef {import("./rooms.js").Room} Room */
/** @typedef {Exclusive<Exclude<HistoryAnchor, "end">>} Anchor */
/**
 * `items` has the events from `first` up to `next`, and the others up to `latest` that have changed their messages.
 * @typedef {HistoryInfo & {items: import("./timeline.js").RoomEvent[]}} Page
 */

export class History {
  #chat;

  /** @param {import("../chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /**
   * Replaces what is loaded of a room with the page around an anchor.
   * @param {Room} room
   * @param {Anchor} at
   * @param {boolean} highlights Whether the view goes to the anchor, and not to the first unread message.
   * @returns {Promise<void>}
   */
  async seek(room, at, highlights) {
    const { subscriptions, by } = this.#chat;
    room.reset();
    room.is_seeking = true;
    const page = await this.#request(room, { at, ...AROUND });
    if (!page) return;
    room.is_seeking = false;
    if (page === "unavailable") {
      const { message = 1, position } = at;
      const from = position ? { position: Math.min(position, room.position || position) } : { after: message - 1 };
      return subscriptions.replay(room, at.time === undefined ? from : { time: at.time }, highlights);
    }
    // A search hit or a mention can be an edit, far from its message.
    const message = page.items.find(({ position }) => position === at.position)?.of;
    if (message) return this.seek(room, { message }, highlights);
    this.#apply(room, page, true);
    by.sought(room, highlights ? page.anchor : undefined);
  }

  /**
   * Loads the page before or after the loaded history.
   * @param {Room} room
   * @param {"before" | "after"} side
   * @returns {Promise<void>}
   */
  async extend(room, side) {
    const { subscriptions, by } = this.#chat;
    if (room.request || (side === "before" ? room.is_whole : !room.is_cut)) return;
    const position = side === "before" ? room.first : room.timeline.end;
    if (room.timeline.events.length >= KEPT) return this.recenter(room, position);
    const page = await this.#request(room, { at: { position }, [side]: STEP }, true);
    // Live events may have displaced the oldest ones meanwhile.
    if (!page || (side === "before" && position !== room.first)) return;
    if (page === "unavailable" && room.is_cut) return this.recenter(room, position);
    if (page === "unavailable") return subscriptions.replay_older(room, STEP);
    this.#apply(room, page, false);
    by.paged(room);
  }

  /**
   * Frees memory by replacing the loaded history with the page around a position.
   * @param {Room} room
   * @param {number} position
   * @returns {Promise<void>}
   */
  async recenter(room, position) {
    const page = await this.#request(room, { at: { position }, before: STEP, after: STEP });
    if (!page) return;
    if (page === "unavailable") return this.seek(room, { position: Math.max(1, position - AROUND.before) }, true);
    this.#apply(room, page, true);
    this.#chat.by.paged(room);
  }

  /**
   * Requests a page until a server answers.
   * @param {Room} room
   * @param {HistoryRange} range
   * @param {boolean} [is_added] Whether the page must fit to the loaded history.
   * @returns {Promise<Page | "unavailable" | null>} `null` if the room no longer needs it.
   */
  async #request(room, range, is_added = false) {
    const chat = this.#chat;
    room.request = range;
    /** @type {() => boolean} */
    const is_needed = () => room.request === range && chat.rooms.get(room.id) === room;
    for (; is_needed(); await sleep(RETRY_MS)) {
      if (!chat.is_ready) continue;
      const { code, items, history } = await chat.lookup.request({ room: room.id, select: { history: range } });
      // After a failover, the server can be behind what is loaded.
      if (history ? is_added && history.latest < room.reflected : TRANSIENT_ERRORS.includes(code ?? "")) continue;
      while (history && is_added && room.next <= history.latest && is_needed()) await sleep(CATCH_UP_POLL_MS);
      if (!is_needed()) break;
      room.request = null;
      return history ? { ...history, items } : "unavailable";
    }
    return null;
  }

  /**
   * @param {Room} room
   * @param {Page} page
   * @param {boolean} replaces
   */
  #apply(room, page, replaces) {
    const { subscriptions, continuity, unread, lookup } = this.#chat;
    const { next } = room;
    if (replaces) {
      room.reset();
      lookup.reset();
    }
    room.add_page(page);
    if (replaces || room.next !== next) subscriptions.subscribe(room, { position: room.next });
    page.items.slice(-1).forEach((event) => continuity.observe(event));
    for (const event of page.items.filter(({ seq }) => seq)) unread.on_event(room, event, room.timeline.get(event.seq));
  }
}

// Scrolls the panel so that no unread reply passes unseen, and marks those on screen as read.

import { at } from "../base/dom.js";
import { is_watched, on_cover_change, place_of_row } from "../base/visibility.js";

/** This near its end, the panel follows new replies. */
const END = 48;
/** The space above the first unread reply when the panel stops there. */
const CONTEXT = 48;

/** @typedef {import("../client/rooms/rooms.js").Item} Item */
/** @typedef {import("./selection.js").Selection} Selection */

export class ThreadReader {
  /** The position of the reply below the "New" line, or 0. */
  fresh = 0;
  /** @type {Selection | null} */
  #selection = null;
  /** The messages that have rows. @type {Item[]} */
  #items = [];
  /** The replies that were on screen. The server may not have listed them yet. @type {Set<number>} */
  #seen = new Set();
  /** The panel does not scroll back to the unread replies up to this one, because the user has gone past them. */
  #passed = 0;
  #is_following = false;
  /** The user has marked replies as unread, so nothing is read until the thread is opened again. */
  #stays_unread = false;
  /** The scroll offset that was last set here, and not by the user. */
  #offset = -1;
  #scroll = at("panel-scroll");
  #chat;
  #redraw;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {() => void} redraw
   */
  constructor(chat, redraw) {
    this.#chat = chat;
    this.#redraw = redraw;
    this.#scroll.addEventListener("scroll", () => this.#on_scroll(), { passive: true });
    at("thread-news").addEventListener("click", () => {
      this.#stays_unread = false;
      this.#stop_at(this.#unread[0]);
      this.#read();
    });
    for (const type of ["focus", "visibilitychange"]) addEventListener(type, () => this.follow());
    on_cover_change(() => this.follow());
    new ResizeObserver(() => this.follow()).observe(this.#scroll);
  }

  /** @returns {boolean} Whether the user sees new replies as they arrive. */
  get is_watching() {
    return this.#is_following && is_watched(this.#scroll);
  }

  /** @returns {boolean} Whether the replies are loaded, and which of them are unread. */
  get #is_loaded() {
    const { account, unread } = this.#chat;
    return Boolean(this.#selection?.result) && (!account || unread.list.watcher.status !== "loading");
  }

  /** @returns {Item[]} The replies that are unread, or too new for the server to have said. */
  get #unread() {
    if (!this.#selection?.root) return [];
    const { room, opened_at } = this.#selection;
    const { replies, listed_until } = room.reading;
    /** @type {(item: Item) => unknown} */
    const is_new = ({ seq, user, thread_only }) =>
      thread_only && seq > (listed_until ?? opened_at) && user !== this.#chat.me && !this.#seen.has(seq);
    return this.#items.filter((item) => replies.has(item.seq) || is_new(item));
  }

  /** @param {Selection | null} selection */
  open(selection) {
    [this.#selection, this.#items, this.fresh, this.#passed] = [selection, [], 0, 0];
    [this.#is_following, this.#stays_unread] = [Boolean(selection?.root), false];
    this.#seen.clear();
  }

  /** @param {Item[]} items The messages that are about to get rows. */
  set_items(items) {
    const [known, was_loaded] = [this.#items.at(-1)?.position ?? 0, this.#seen.size > 0];
    this.#items = items;
    const first = this.#unread[0]?.position;
    if (first && (!was_loaded || (first > known && !this.is_watching))) this.fresh = first;
  }

  /** Keeps the newest reply in view, unless that would pass an unread one or the user has scrolled away. */
  follow() {
    if (this.#is_following) {
      this.#scroll_to(this.#scroll.scrollHeight);
      const first = this.#unread.find(({ seq }) => seq > this.#passed);
      if (first && this.#place(first) === "above") this.#stop_at(first);
    }
    this.#read();
  }

  /** @param {Element} row A message that the user has asked for. */
  show(row) {
    row.scrollIntoView({ block: "nearest" });
    [this.#is_following, this.#offset] = [false, this.#scroll.scrollTop];
    this.#read();
  }

  /** Goes to the end, past any unread replies. */
  skip() {
    [this.#is_following, this.#stays_unread, this.#passed] = [true, false, this.#items.at(-1)?.seq ?? 0];
    this.follow();
  }

  /** @param {Item} first A reply to make unread, with the later ones of other users. */
  mark_unread(first) {
    if (!this.#selection) return;
    const { room, root } = this.#selection;
    const later = this.#items.filter((it) => root && it.seq > first.seq && it.thread_only && it.user !== this.#chat.me);
    [this.#stays_unread, this.#is_following, this.fresh] = [true, false, first.position];
    const replies = [first, ...later].map(({ seq }) => seq);
    this.#chat.unread.replies.mark_unread(room, root ?? first.seq, replies);
    this.#redraw();
  }

  /** Follows the end if the user has scrolled there. */
  #on_scroll() {
    const { scrollTop, scrollHeight, clientHeight } = this.#scroll;
    if (scrollTop !== this.#offset && this.#selection?.root && this.#is_loaded) {
      [this.#is_following, this.#offset] = [scrollHeight - scrollTop - clientHeight < END, -1];
      if (this.#is_following) this.#passed = this.#items.at(-1)?.seq ?? 0;
    }
    this.#read();
  }

  /** @param {Item | undefined} item */
  #stop_at(item) {
    if (!item) return;
    this.#is_following = false;
    const row = this.#row(item)?.getBoundingClientRect();
    if (row) this.#scroll_to(this.#scroll.scrollTop + row.top - this.#scroll.getBoundingClientRect().top - CONTEXT);
    // Earlier replies may still arrive.
    if (!this.#is_loaded) this.#is_following = true;
    else if (this.fresh !== item.position && !this.#seen.has(item.seq)) this.#mark_new(item);
  }

  /** @param {Item} item */
  #mark_new(item) {
    this.fresh = item.position;
    this.#redraw();
  }

  /** @param {number} offset */
  #scroll_to(offset) {
    this.#scroll.scrollTop = offset;
    this.#offset = this.#scroll.scrollTop;
  }

  /**
   * @param {Item} item
   * @returns {Element | null}
   */
  #row({ position }) {
    return this.#scroll.querySelector(`[data-position="${position}"]`);
  }

  /**
   * @param {Item} item
   * @returns {ReturnType<typeof place_of_row> | null}
   */
  #place(item) {
    const row = this.#row(item);
    return row && place_of_row(row, this.#scroll.getBoundingClientRect());
  }

  /** Marks the replies on screen as read, and offers the way to the others. */
  #read() {
    const selection = this.#selection;
    // The button takes space from the list.
    this.#draw_button();
    if (!selection?.root || !this.#is_loaded || this.#stays_unread || !is_watched(this.#scroll)) return;
    const seen = this.#unread.filter((item) => this.#place(item) === "visible").map(({ seq }) => seq);
    for (const seq of [selection.root, ...seen]) this.#seen.add(seq);
    this.#chat.unread.replies.mark_read(selection.room, seen);
  }

  /** Shows how many unread replies are off screen. */
  #draw_button() {
    const places = this.#unread.map((item) => this.#place(item)).filter((place) => place !== "visible");
    const [count, arrow] = [places.length, places[0] === "above" ? "↑" : "↓"];
    at("thread-news").hidden = !count;
    at("thread-news").textContent = `${count} new ${count === 1 ? "reply" : "replies"} ${arrow}`;
  }
}

// Scrolls the panel so that no unread reply passes unseen, and marks those on screen as read.

import { anchor_of, position_of, scroll_to_anchor } from "../base/anchors.js";
import { at } from "../base/dom.js";
import { is_watched, on_watch_change, place_of_row } from "../base/visibility.js";

/** This near its end, the panel follows new replies. */
const END = 48;
/** The space above the first unread reply when the panel stops there. */
const CONTEXT = 48;
/** A message of the room is read once it has stayed on screen for this long. */
const SETTLE_MS = 150;

/** @typedef {import("../client/rooms/rooms.js").Item} Item */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {import("./selection.js").Selection} Selection */
/** @typedef {import("../base/anchors.js").Anchor} Anchor */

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
  /** Whether the user has seen the loaded thread. */
  #was_watched = false;
  /** The user has marked replies as unread, so nothing is read until the thread is opened again. */
  #stays_unread = false;
  /** The scroll offset that was last set here, and not by the user. */
  #offset = -1;
  /** Where the panel is to return to, once it has its rows. @type {Anchor | undefined} */
  #restored;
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
      if (!this.#off_screen.length) return this.skip();
      this.#stays_unread = false;
      this.#stop_at(this.#unread[0]);
      return this.#read();
    });
    for (const type of ["focus", "visibilitychange"]) addEventListener(type, () => this.follow());
    on_watch_change(() => this.follow());
    new ResizeObserver(() => this.follow()).observe(this.#scroll);
  }

  /** @returns {boolean} Whether the user sees new replies as they arrive. */
  get is_watching() {
    return this.#is_following && is_watched(this.#scroll);
  }

  /** @returns {Anchor | undefined} Where the panel is, or is about to be. */
  get anchor() {
    return this.#restored ?? anchor_of(this.#scroll, this.#is_following);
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

  /** @returns {Item[]} The unread replies that the user has to scroll to. */
  get #off_screen() {
    return this.#unread.filter((item) => this.#place(item) !== "visible");
  }

  /** @param {Anchor | undefined} anchor */
  restore(anchor) {
    this.#restored = anchor;
  }

  /** @param {Selection | null} selection */
  open(selection) {
    [this.#selection, this.#items, this.fresh, this.#passed] = [selection, [], 0, 0];
    [this.#is_following, this.#stays_unread, this.#was_watched] = [Boolean(selection?.root), false, false];
    this.#seen.clear();
    this.#restored = undefined;
  }

  /** @param {Item[]} items The messages that are about to get rows. */
  set_items(items) {
    const known = this.#items.at(-1)?.position ?? 0;
    this.#items = items;
    const first = this.#unread[0]?.position;
    if (first && (!this.#was_watched || (first > known && !this.is_watching))) this.fresh = first;
  }

  /** @param {Item} event A new event of the room. An edit that adds a mention makes its message unread again. */
  on_event({ event, of = 0 }) {
    if (event === "edited") this.#seen.delete(of);
  }

  /** Keeps the newest reply in view, unless that would pass an unread one or the user has scrolled away. */
  follow() {
    if (this.#restored) this.#return_to(this.#restored);
    else if (this.#is_following) {
      this.#scroll_to(this.#scroll.scrollHeight);
      const first = this.#unread.find(({ seq }) => seq > this.#passed);
      if (first && this.#place(first) === "above") this.#stop_at(first);
    }
    this.#read();
  }

  /** @param {Element} row A message that the user has asked for. */
  show(row) {
    // A button may appear below the list, so the lower edge would not be safe.
    row.scrollIntoView({ block: row.clientHeight < this.#scroll.clientHeight / 2 ? "center" : "start" });
    [this.#is_following, this.#offset] = [false, this.#scroll.scrollTop];
    this.#read();
  }

  /** Goes to the end, past any unread replies. */
  skip() {
    this.#restored = undefined;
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

  /** @param {Anchor} anchor */
  #return_to(anchor) {
    const rows = [...this.#scroll.querySelectorAll("[data-position]")];
    const row = this.#row(anchor) ?? rows.find((it) => position_of(it) > anchor.position);
    at("thread-news").hidden = true;
    const is_at_end = !row || scroll_to_anchor(this.#scroll, row, anchor);
    [this.#is_following, this.#offset] = [is_at_end && Boolean(this.#selection?.root), this.#scroll.scrollTop];
    if (!this.#is_loaded || this.#selection?.result?.error) return;
    this.#restored = undefined;
    this.#passed = this.#items.at(-1)?.seq ?? 0;
  }

  /** Follows the end if the user has scrolled there. */
  #on_scroll() {
    const { scrollTop, scrollHeight, clientHeight } = this.#scroll;
    if (scrollTop !== this.#offset && this.#selection?.root && this.#is_loaded) {
      this.#restored = undefined;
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
   * @param {{position: number}} item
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

  /** Marks the messages on screen as read, and offers the way to the other replies. */
  #read() {
    const { room, root } = this.#selection ?? {};
    // The button takes space from the list.
    this.#draw_button();
    if (!room || !root || !this.#is_loaded || this.#stays_unread || !is_watched(this.#scroll)) return;
    this.#was_watched = true;
    this.#mark_read(
      room,
      this.#unread.filter((item) => this.#place(item) === "visible"),
    );
    // The panel does not stop at the room's messages, so a burst can pass them before they are painted.
    const [selection, candidates] = [this.#selection, this.#unread_in_room(room)];
    if (!candidates.length) return;
    setTimeout(() => {
      if (selection !== this.#selection || !is_watched(this.#scroll)) return;
      this.#mark_read(
        room,
        this.#unread_in_room(room).filter((item) => candidates.some(({ seq }) => seq === item.seq)),
      );
    }, SETTLE_MS);
  }

  /**
   * @param {Room} room
   * @returns {Item[]} The messages on screen that are unread in the room: the first one, the replies that were also sent
   *   to the room, and those that mention everyone.
   */
  #unread_in_room({ stays_unread, reading }) {
    /** @type {(item: Item) => boolean} */
    const is_unread = ({ seq, thread_only }) =>
      !this.#seen.has(seq) && (reading.mentioned.has(seq) || (!thread_only && reading.is_unread(seq)));
    return stays_unread ? [] : this.#items.filter((item) => is_unread(item) && this.#place(item) === "visible");
  }

  /**
   * @param {Room} room
   * @param {Item[]} items
   */
  #mark_read(room, items) {
    const numbers = items.map(({ seq }) => seq);
    for (const seq of numbers) this.#seen.add(seq);
    this.#chat.unread.replies.mark_read(room, numbers);
  }

  /** Shows how many unread replies are off screen, or else the way to the latest one. */
  #draw_button() {
    const [button, replies] = [at("thread-news"), this.#off_screen];
    const { scrollTop, scrollHeight, clientHeight } = this.#scroll;
    const is_away = this.#selection?.root && !this.#is_following && scrollHeight - scrollTop - clientHeight >= END;
    const arrow = replies.length && this.#place(replies[0]) === "above" ? "↑" : "↓";
    const count = `${replies.length} new ${replies.length === 1 ? "reply" : "replies"}`;
    button.hidden = !replies.length && !is_away;
    button.textContent = `${replies.length ? count : "Jump to latest"} ${arrow}`;
  }
}

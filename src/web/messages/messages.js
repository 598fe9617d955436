// The messages of the room that is open. Some hundred of them have rows; which ones follows where the reader scrolls.

import { anchor_of, first_visible_row, position_of, scroll_to_anchor } from "../base/anchors.js";
import { at, make } from "../base/dom.js";
import { is_today } from "../base/time.js";
import { is_watched, on_watch_change, place_of_row } from "../base/visibility.js";
import { is_mentioned } from "../client/mentions.js";
import { duration_since } from "./alert.js";
import { day_label } from "./rows.js";

/** Rows at most, and how many come at once at an end that is scrolled to. */
const ROWS = 400;
const STEP = 100;
/** So near an end it is reached. */
const NEAR = 600;
/** So near the last message the view follows. */
const END = 48;
/** How often it tells anew for how long alerts have been firing. */
const TICK = 5000;
/** After the window gets the focus, nothing counts as read for this long, so that the view can catch up first. */
const FOCUS_PAUSE = 300;
/** The space above the "New" line when the view stops there. */
const CONTEXT = 48;
/** Beyond this many events, only the user's scrolling loads more. Thousands of them can be versions of one message. */
const FILL_EVENTS_MAX = 2000;

/** @typedef {import("../client/rooms/rooms.js").Item} Item @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {import("../base/anchors.js").Anchor} Anchor */

export class Messages {
  /**
   * @param {import("./rows.js").Rows} factory
   * @param {{room: () => Room | null, extend: (room: Room, side: "before" | "after") => void, newest: (room: Room) => void, seen: (room: Room, seq: number) => void,
   *   are_mentions_known: () => boolean}} by
   */
  constructor(factory, by) {
    this.factory = factory;
    this.by = by;
    this.log = at("log");
    this.scroll = at("scroll");
    this.news = at("news");
    this.me = "";
    this.rights = "";
    /** The items of the room that have rows: from the first up to the second, which has none. */
    this.from = 0;
    this.to = 0;
    this.paused_until = 0;
    /** Whether the user has chosen to go past the unread messages. */
    this.is_skipping = false;
    /** Whether the user has gone to a message or has sent one, and nothing was read since. */
    this.has_jumped = false;
    /** The scroll offset at which `follow` last stopped. */
    this.stopped_at = -1;
    /** The state with which each item was last drawn. @type {WeakMap<Item, string>} */
    this.drawn = new WeakMap();
    this.is_following = true;
    /** The position that is to be shown. */
    this.wanted = 0;
    /** Where that position was on screen before, if the view returns to it. @type {Anchor | undefined} */
    this.restored = undefined;
    this.is_due = false;
    this.is_read_due = false;
    this.scroll.addEventListener("scroll", () => this.scrolled(), { passive: true });
    // At an end, or with too few rows, nothing scrolls.
    for (const type of ["wheel", "touchmove"]) this.scroll.addEventListener(type, () => this.extend(), { passive: true });
    this.news.addEventListener("click", () => {
      const { room } = this;
      room?.reading.unnoticed.forEach((seq) => room.reading.noticed.add(seq));
      if (room?.is_cut) return this.by.newest(room);
      this.skip();
    });
    addEventListener("focus", () => this.pause(FOCUS_PAUSE));
    for (const type of ["visibilitychange", "resume"]) document.addEventListener(type, () => this.pause(FOCUS_PAUSE));
    new ResizeObserver(() => (this.is_following ? this.follow() : this.read())).observe(this.scroll);
    on_watch_change(() => this.read());
    setInterval(() => this.tick(), TICK);
  }

  get room() {
    return this.by.room();
  }

  /** Where the view is, or is about to be. */
  get anchor() {
    return this.wanted ? this.restored : anchor_of(this.scroll, this.is_following);
  }

  get items() {
    return this.room?.items ?? [];
  }

  /** Whether the user can see the messages. */
  get is_watched() {
    return is_watched(this.scroll);
  }

  /** Whether the messages on screen count as read. */
  get is_reading() {
    return this.is_watched && performance.now() >= this.paused_until && !this.wanted && !this.room?.is_loading && !this.room?.stays_unread;
  }

  /** The first message on screen, or the one that the user has gone to. @returns {number} */
  get first_on_screen() {
    const frame = this.scroll.getBoundingClientRect();
    const top = [...this.log.children].find((one) => one.classList.contains("found") || place_of_row(one, frame) !== "above");
    const position = position_of(top) || Infinity;
    return this.items.slice(this.from).find((item) => item.position >= position && item.first_seq)?.first_seq ?? Infinity;
  }

  /** The message before the first one below the screen. The marker moves there. @returns {number} */
  get last_reached() {
    const frame = this.scroll.getBoundingClientRect();
    const position = position_of([...this.log.children].findLast((one) => place_of_row(one, frame) !== "below"));
    const next = this.items.slice(this.from).find((item) => item.position > position && item.first_seq);
    return next?.first_seq ? next.first_seq - 1 : this.room?.timeline.last_seq ?? 0;
  }

  /** @param {number} seq */
  is_on_screen(seq) {
    const row = this.at(this.room?.timeline.get(seq)?.position);
    return row !== null && (row.classList.contains("found") || place_of_row(row, this.scroll.getBoundingClientRect()) === "visible");
  }

  /**
   * The first mention that the marker would read unseen, or 0. A jump has passed it, or an edit has added it to a message
   * before the marker or to a reply that the room does not show.
   * @returns {number}
   */
  get passed_mention() {
    if (!this.room?.reading.mentioned.size) return 0;
    const [{ reading, timeline }, first] = [this.room, this.has_jumped ? this.first_on_screen : 0];
    const is_passed = (/** @type {number} */ seq) => seq <= reading.seq || seq < first || (timeline.get(seq)?.thread_only && seq <= this.last_reached);
    return reading.unnoticed.find((seq) => is_passed(seq) && !this.is_on_screen(seq)) ?? 0;
  }

  /** Whether a mention is passed, or may be. Nothing is read, and the view stays. @returns {boolean} */
  get is_held() {
    return this.passed_mention > 0 || (this.has_jumped && !this.by.are_mentions_known());
  }

  /** Counts nothing as read for a moment, while missed messages arrive. @param {number} ms */
  pause(ms) {
    this.paused_until = Math.max(this.paused_until, performance.now() + ms);
    setTimeout(() => this.read(), ms + 10);
  }

  /** Marks the room as read once the current changes are complete. They may still cover it, or scroll it. */
  read() {
    this.bar();
    if (!this.is_read_due) queueMicrotask(() => this.read_now());
    this.is_read_due = true;
  }

  /** Marks the room as read up to the last message on screen. */
  read_now() {
    const { room } = this;
    this.is_read_due = false;
    if (room) room.viewed = this.is_following ? 0 : this.items[(this.from + this.to) >> 1]?.position ?? 0;
    const is_reading = room && this.is_reading && !this.is_due;
    if (is_reading) room.reading.unnoticed.filter((seq) => this.is_on_screen(seq)).forEach((seq) => room.reading.noticed.add(seq));
    if (is_reading && !this.is_held) {
      this.has_jumped = false;
      this.by.seen(room, this.last_reached);
      if (!room.unread) this.is_skipping = false;
    }
    this.bar();
    this.date();
  }

  /** Shows the room at an anchor, a position, its end (0), or else its first unread message. @param {string} me @param {Anchor | number} [place] */
  open(me, place) {
    const position = typeof place === "object" ? place.position : place;
    this.me = me;
    this.wanted = position ?? 0;
    this.restored = typeof place === "object" ? place : undefined;
    this.is_skipping = position === 0;
    this.has_jumped = Boolean(position);
    this.is_following = true;
    this.draw(this.items.length - ROWS / 2, this.items.length);
    this.follow(true);
    this.go_to();
  }

  /** Goes to the end at the user's request, past any unread messages. */
  skip() {
    this.wanted = 0;
    this.is_skipping = true;
    this.has_jumped = false;
    this.end();
  }

  /** Moves the "New" line to the first unread message. */
  mark_new() {
    const room = /** @type {Room} */ (this.room);
    const before = room.fresh;
    room.mark_new(room.reading.seq);
    if (room.fresh !== before) [before, room.fresh].forEach((position) => this.again(position));
  }

  /** Redraws the rows whose state has changed without an event in the room. */
  refresh() {
    for (const item of this.items.slice(this.from, this.to)) {
      const shown = this.drawn.get(item);
      if (shown !== undefined && shown !== this.factory.signature(item)) this.change(item);
    }
  }

  /** Rows offer what the reader may do, which may become known after they were drawn. @param {string} rights */
  permit(rights) {
    if (rights === this.rights) return;
    this.rights = rights;
    this.hold(() => this.draw(this.from, this.to));
  }

  /** Shows the end, and stays there. */
  end() {
    this.draw(this.items.length - ROWS / 2, this.items.length);
    this.follow();
  }

  /**
   * Scrolls to the end. Stops at the first unread message instead if the user would otherwise miss something.
   * @param {boolean} [is_opening]
   */
  follow(is_opening = false) {
    const { room, scroll } = this;
    scroll.scrollTop = scroll.scrollHeight;
    this.is_following = !room?.is_cut;
    const index = room?.unread && !this.is_skipping && !this.wanted && !this.is_held ? room.timeline.index_after(room.reading.seq, room.can_be_new) : -1;
    const must_stop = index >= 0 && (is_opening || !this.is_reading || index < this.items.length - 1 || is_mentioned(this.items[index], this.me));
    if (must_stop && index < this.to) {
      const offset = () => (this.at(this.items[index].position)?.getBoundingClientRect().top ?? -Infinity) - scroll.getBoundingClientRect().top;
      if (offset() < 0) {
        this.is_following = false;
        /** @type {Room} */ (room).mark_new(/** @type {Room} */ (room).reading.seq);
        this.draw(index - ROWS / 4, index + ROWS / 2);
        scroll.scrollTop += offset() - CONTEXT;
        this.stopped_at = scroll.scrollTop;
      }
    }
    this.read();
  }

  /** Shows these items, and no others. @param {number} from @param {number} to */
  draw(from, to) {
    this.from = Math.max(0, from);
    this.to = Math.min(to, this.items.length);
    this.log.replaceChildren(...this.rows(this.from, this.to));
    const is_missing = this.room && !this.room.next && this.room.seq > 0;
    if (!this.items.length) this.log.append(make("li", { class: "empty" }, is_missing ? "The messages have not loaded yet." : "No messages yet. Start the conversation."));
  }

  /** Shows these items, some of which have rows already. @param {number} from @param {number} to */
  move(from, to) {
    [from, to] = [Math.max(0, from), Math.min(to, this.items.length)];
    for (; this.from < from; this.from += 1) this.log.firstElementChild?.remove();
    for (; this.to > to; this.to -= 1) this.log.lastElementChild?.remove();
    if (from < this.from) {
      // The first row looks otherwise below another.
      this.log.firstElementChild?.remove();
      this.log.prepend(...this.rows(from, this.from + 1));
    }
    this.log.append(...this.rows(this.to, to));
    [this.from, this.to] = [from, to];
  }

  /** @param {number} from @param {number} to */
  rows(from, to) {
    const [items, room] = [this.items, /** @type {Room} */ (this.room)];
    return items.slice(from, to).map((item, n) => {
      this.drawn.set(item, this.factory.signature(item));
      return this.factory.create(item, items[from + n - 1], room);
    });
  }

  /** Goes to the message that was looked for, once it is there. */
  go_to() {
    const { room, wanted } = this;
    if (!room || !wanted || room.next <= wanted && room.is_loading) return;
    const next = room.timeline.index_at(wanted);
    const index = next < 0 && room.is_cut ? this.items.length - 1 : next;
    if (index < 0 && room.is_loading) return;
    if (index < 0) return this.skip();
    this.wanted = 0;
    this.draw(index - ROWS / 4, index + ROWS / 4);
    const [found, anchor] = [this.log.children[index - this.from], this.restored];
    const is_last = this.to === this.items.length && !room.is_cut;
    const place = () => {
      if (!anchor) found.scrollIntoView({ block: "center" });
      this.is_following = anchor !== undefined && scroll_to_anchor(this.scroll, found, anchor) && is_last;
    };
    // If a reply's thread starts before the loaded history, the row is merely the next one.
    const is_unrelated = room.timeline.at(wanted)?.thread_only && position_of(found) > wanted;
    found.classList.toggle("found", !anchor && !is_unrelated);
    // The bars take space from the list.
    this.news.hidden = true;
    place();
    this.bar();
    place();
    if (anchor) this.stopped_at = this.scroll.scrollTop;
    this.read();
  }

  /** Changes rows without moving what is read. @param {() => void} change */
  hold(change) {
    const top = this.scroll.getBoundingClientRect().top;
    const first = [...this.log.children].find((one) => one.getBoundingClientRect().bottom > top);
    const position = first?.getAttribute("data-position");
    const before = first?.getBoundingClientRect().bottom ?? 0;
    const focused = document.activeElement?.closest("[data-position]")?.getAttribute("data-position");
    this.log.parentElement?.setAttribute("aria-busy", "true");
    const found = this.log.querySelector(".found")?.getAttribute("data-position");
    change();
    this.at(found)?.classList.add("found");
    const after = this.at(position)?.getBoundingClientRect().bottom;
    const is_stopped = this.scroll.scrollTop === this.stopped_at;
    if (after !== undefined) this.scroll.scrollTop += after - before;
    if (is_stopped) this.stopped_at = this.scroll.scrollTop;
    if (focused && !this.log.contains(document.activeElement)) this.at(focused)?.focus({ preventScroll: true });
    this.log.parentElement?.removeAttribute("aria-busy");
  }

  /** @param {string | number | null | undefined} position @returns {HTMLElement | null} */
  at(position) {
    return position ? this.log.querySelector(`[data-position="${position}"]`) : null;
  }

  scrolled() {
    const { scrollTop, scrollHeight, clientHeight } = this.scroll;
    const left = scrollHeight - scrollTop - clientHeight;
    // What has just come gets its rows in a moment.
    const is_last = this.to === this.items.length || this.is_due;
    this.is_following = is_last && left < END && !this.room?.is_cut && (this.is_following || scrollTop !== this.stopped_at);
    this.read();
    if (scrollTop < NEAR && this.from > 0) {
      this.hold(() => this.move(this.from - STEP, Math.min(this.to, this.from - STEP + ROWS)));
    } else if (left < NEAR && !is_last) {
      this.hold(() => this.move(Math.max(this.from, this.to + STEP - ROWS), this.to + STEP));
    }
    this.extend();
  }

  /** Requests the next page if the user is near an end of the loaded history. */
  extend() {
    const { room, scroll: { scrollTop, scrollHeight, clientHeight } } = this;
    if (!room || room.is_loading || !clientHeight) return;
    if (scrollHeight - scrollTop - clientHeight < NEAR && this.to === this.items.length) this.by.extend(room, "after");
    if (scrollTop < NEAR && this.from === 0) this.by.extend(room, "before");
  }

  /** Requests another page if the last one added too few rows. */
  fill() {
    if (this.room && this.room.timeline.events.length < FILL_EVENTS_MAX) this.extend();
  }

  /** Redraws the rows after history was added or dropped. What is on screen stays in place. */
  older() {
    const { top } = this.scroll.getBoundingClientRect();
    const first = [...this.log.children].find((one) => one.getBoundingClientRect().bottom > top) ?? this.log.firstElementChild;
    const position = Number(first?.getAttribute("data-position") ?? 0);
    const index = this.items.findIndex((item) => item.position >= position);
    if (this.is_following || index < 0) {
      this.hold(() => this.draw(this.items.length - ROWS / 2, this.items.length));
      this.follow();
    } else this.hold(() => this.draw(index - STEP, index + 2 * STEP));
    this.go_to();
  }

  /** There is something more at the end. Many at once are one change. */
  add() {
    if (this.is_due) return;
    this.is_due = true;
    requestAnimationFrame(() => this.grow());
  }

  grow() {
    this.is_due = false;
    const [items, first] = [this.items, this.log.firstElementChild];
    // The oldest may have been dropped, or another room is open.
    if (!first?.hasAttribute("data-position") || items[this.from]?.position !== Number(first.getAttribute("data-position"))) {
      if (this.is_following || !items.length) this.end();
      else this.older();
    } else if (this.is_following && items.length - this.to > ROWS / 2) {
      this.end();
    } else if (this.is_following || this.to - this.from < ROWS) {
      this.move(this.is_following ? Math.max(this.from, items.length - ROWS) : this.from, this.is_following ? items.length : this.from + ROWS);
    }
    if (this.wanted) this.go_to();
    if (this.is_following) this.follow();
    else this.read();
    // The latest messages may all be in threads.
    if (this.room?.timeline.all.length !== items.length) this.fill();
  }

  /** The way to the end, for whoever is elsewhere. */
  bar() {
    const missed = this.room?.unread ?? 0;
    const { scrollTop, scrollHeight, clientHeight } = this.scroll;
    const is_at_end = this.to === this.items.length && scrollHeight - scrollTop - clientHeight < 1 && !this.room?.is_cut;
    const [count, is_there] = [missed && `${missed} new ${missed === 1 ? "message" : "messages"}`, this.is_following || is_at_end];
    // At the end, the button only skips the mention that keeps the room unread.
    this.news.textContent = is_there ? `Mark ${count || "the mention"} as read` : `${count || "Jump to latest"} ↓`;
    const [was_passed, is_passed] = [!at("missed").hidden, this.passed_mention > 0];
    at("missed").hidden = !is_passed;
    this.news.hidden = !is_passed && is_there;
    // The two bars take so much space that the next scroll event would no longer find the view at the end.
    if (is_passed && !was_passed && this.is_following) this.scroll.scrollTop = this.scroll.scrollHeight;
  }

  /** Shows the day of the first message on screen, unless its divider is there, or the view follows today's messages. */
  date() {
    const row = this.scroll.scrollTop > 0 ? first_visible_row(this.scroll) : undefined;
    const position = position_of(row);
    const time = position && this.items.slice(this.from, this.to).find((item) => item.position === position)?.time;
    const has_divider = (row?.querySelector(".day")?.getBoundingClientRect().top ?? -Infinity) >= this.scroll.getBoundingClientRect().top;
    const label = !time || has_divider || (this.is_following && is_today(time)) ? "" : day_label(time);
    if (at("date").textContent !== label) at("date").textContent = label;
  }

  /** The item at a position looks otherwise now. @param {number} position */
  again(position) {
    const item = this.items.find((one) => one.position === position);
    if (item) this.change(item);
  }

  /** @param {Item} item */
  change(item) {
    const index = this.items.indexOf(item);
    const old = this.at(item.position);
    if (!old || index < 0) return;
    const has_focus = old.contains(document.activeElement);
    const [now] = this.rows(index, index + 1);
    now.className = old.className;
    const is_above = !this.is_following && old.getBoundingClientRect().bottom <= this.scroll.getBoundingClientRect().top;
    if (is_above) this.hold(() => old.replaceWith(now));
    else old.replaceWith(now);
    if (has_focus) now.focus({ preventScroll: true });
    if (this.is_following) this.follow();
  }

  /** Updates what depends on the time. */
  tick() {
    for (const one of document.querySelectorAll("[data-since]")) one.textContent = duration_since(Number(one.getAttribute("data-since")));
    for (const one of this.log.querySelectorAll("[data-day]")) {
      const label = day_label(Number(one.getAttribute("data-day")));
      if (one.textContent !== label) one.textContent = label;
    }
  }
}

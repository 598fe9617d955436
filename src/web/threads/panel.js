// The panel beside the messages that shows a thread with its own message box, or the room's pinned messages.

import { at, is_touch, make, set_children } from "../base/dom.js";
import { always } from "../base/store.js";
import { FileCards } from "../files/cards.js";
import { Composer } from "../messages/composer.js";
import { Rows } from "../messages/rows.js";
import { ThreadReader } from "./reader.js";
import { Selection } from "./selection.js";

/** @typedef {import("../client/rooms/rooms.js").Item} Item */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */

/**
 * Returns what events change about a message.
 * @type {(item: Item) => unknown[]}
 */
const version = ({ seq, event, edited, pin, reminder, reactions }) => [
  [seq, event, edited, pin, reminder],
  [...(reactions ?? [])].map(([emoji, users]) => [emoji, ...users]),
];

export class MessagePanel {
  /** @type {Selection | null} */
  #selection = null;
  /** The rows by their content. An unchanged row stays, so it keeps the focus. @type {Map<string, HTMLElement>} */
  #drawn = new Map();
  /** The position of the message to scroll to, once it has a row. */
  #wanted = 0;
  /** What had the focus before the panel opened. @type {Element | null} */
  #opener = null;
  #also = /** @type {HTMLInputElement} */ (at("also"));
  #chat;
  #rows;
  #router;
  #on_change;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {import("../shell/router.js").Router} router
   * @param {Pick<import("../messages/actions.js").Views, "address" | "mark_unread" | "reply" | "show_thread"> &
   *   {edit_in_room: (item: Item) => void, changed: () => void}} views
   */
  constructor(chat, router, views) {
    this.#chat = chat;
    this.#router = router;
    this.#on_change = views.changed;
    this.cards = new FileCards(chat.file_channel, at("panel-scroll"));
    this.reader = new ThreadReader(chat, () => this.draw());
    /** @type {Composer} */
    this.composer = new Composer(chat, "thread-", {
      note: (text) => this.note(text),
      sent: () => {
        this.#also.checked = false;
        at("panel-note").textContent = "";
        this.reader.skip();
      },
      reply_details: (answered) => this.#reply_details(answered),
    });
    /** @type {import("../messages/rows.js").Views} */
    const row_views = {
      ...views,
      mark_unread: (item) => (item.thread_only ? this.reader.mark_unread(item) : views.mark_unread(item)),
      edit: (item) => (this.thread ? this.composer.edit(item) : views.edit_in_room(item)),
      show_in_room: ({ position }) => this.#selection && router.open(this.#selection.room, position),
      thread: () => this.thread,
      file: (attachment) => this.cards.get(attachment).element,
    };
    this.#rows = new Rows(chat, row_views, true);
    at("widen").addEventListener("click", () => this.#widen(at("widen").ariaPressed !== "true"));
    this.#widen(always.get("is_panel_wide", false));
    at("following").addEventListener("click", () => this.#toggle_following());
  }

  /** @returns {number} The first message of the open thread, or 0. */
  get thread() {
    return this.#router.route.thread;
  }

  /** @returns {boolean} */
  get is_open() {
    return this.#selection !== null;
  }

  /** @returns {number[]} The numbers of the open thread's messages. */
  get numbers() {
    const { root, items = [] } = this.#selection ?? {};
    return root ? [root, ...items.map(({ seq }) => seq)] : [];
  }

  /** @param {string} text Tells this user something, above the panel's message box. */
  note(text) {
    const shown = at("panel-note").textContent ?? "";
    if (!shown.includes(text)) at("panel-note").textContent = `${shown} ${text}`.trim();
  }

  /**
   * Shows the thread or the pins that the route names, or else hides the panel.
   * @param {import("../base/anchors.js").Anchor} [anchor] Where it was scrolled to.
   * @returns {boolean} Whether it shows something else than before.
   */
  show(anchor) {
    const { room, thread, panel, position } = this.#router.route;
    const root = thread || (panel === "pins" ? null : undefined);
    const is_new = this.#selection
      ? this.#selection.room !== room || this.#selection.root !== root
      : root !== undefined;
    if (is_new) {
      if (root !== undefined && !at("panel").contains(document.activeElement)) this.#opener = document.activeElement;
      if (this.#selection) this.#selection.is_closed = true;
      this.#selection =
        room && root !== undefined ? new Selection(this.#chat, room, root, () => this.#on_loaded()) : null;
      this.#clear();
      this.#selection?.reload();
    }
    if (anchor) this.reader.restore(anchor);
    this.#wanted = !anchor && room?.timeline.at(position)?.thread_only ? position : 0;
    at("panel").hidden = !this.#selection;
    at("thread-composer").hidden = !thread;
    document.body.classList.toggle("has-panel", this.is_open);
    this.#on_change();
    return is_new;
  }

  /** @param {number} thread A thread of the open room. */
  open_thread(thread) {
    this.#router.show_room({ thread });
    this.focus();
  }

  /** Focuses the open panel, or else what had the focus before it opened. */
  focus() {
    const row = this.#opener?.closest("[data-position]")?.getAttribute("data-position");
    const opener = row ? at("log").querySelector(`[data-position="${row}"]`) : this.#opener;
    if (this.is_open) (!this.thread || is_touch() ? at("panel") : this.composer.text).focus();
    else if (!is_touch()) {
      // The opener may be gone, or in another view.
      at("text").focus();
      if (opener instanceof HTMLElement) opener.focus({ preventScroll: true });
    }
  }

  /** Removes all that belongs to the previous selection. */
  #clear() {
    this.#drawn.clear();
    this.#also.checked = false;
    this.reader.open(this.#selection);
    this.composer.close();
    at("panel-note").textContent = "";
    at("panel-list").replaceChildren();
  }

  /** The route may have named a later version of the thread's first message, or a reply. */
  #on_loaded() {
    const thread = this.#selection?.root;
    if (thread && thread !== this.thread) this.#router.amend({ thread });
    else this.#on_change();
  }

  /** @param {boolean} is_wide */
  #widen(is_wide) {
    always.set("is_panel_wide", is_wide);
    at("widen").ariaPressed = String(is_wide);
  }

  /** @param {Item} event A new event of the open room. */
  on_event(event) {
    this.reader.on_event(event);
    this.#selection?.on_event(event);
  }

  /** Requests the messages again, because changes may have been missed. */
  reload() {
    this.#selection?.reload();
  }

  /**
   * Updates the heading and the rows.
   * @returns {void}
   */
  draw() {
    if (!this.#selection) return;
    const { room, root, result, items, status } = this.#selection;
    const chat = this.#chat;
    if (root !== null && this.composer.place?.thread !== root) this.composer.open(room, { thread: root });
    at("panel-title").textContent = root === null ? "Pinned messages" : "Thread";
    at("panel-room").textContent = at("also-room").textContent = room.label(chat.me);
    at("panel-status").textContent = status;
    at("also-label").hidden = !this.#has_threads;
    const change = chat.outbox.waiting.findLast(
      ({ act }) => act.follow?.room === room.id && act.follow?.thread === root,
    );
    const is_following = change?.act.follow?.on ?? result?.thread?.following;
    at("following").hidden = !chat.account || is_following === undefined;
    at("following").ariaPressed = String(Boolean(is_following));
    at("following-label").textContent =
      `${is_following ? "Following" : "Follow"}${change && !chat.is_live ? " (queued)" : ""}`;
    this.reader.set_items(items);
    this.#draw_rows(room, items);
    const found = this.#wanted && at("panel-list").querySelector(`[data-position="${this.#wanted}"]`);
    if (!found) return this.reader.follow();
    if (result) this.#wanted = 0;
    found.classList.add("found");
    return this.reader.show(found);
  }

  /** @returns {boolean} Whether the cluster notifies followers, and can keep a reply in its thread. */
  get #has_threads() {
    const result = this.#selection?.result;
    return result && !result.error ? result.thread !== undefined : this.#chat.supports({ follow: {} });
  }

  /**
   * @param {Room} room
   * @param {Item[]} items
   */
  #draw_rows(room, items) {
    const [list, old, chat] = [at("panel-list"), this.#drawn, this.#chat];
    const focused = list.querySelector("li:focus-within")?.getAttribute("data-position");
    const count = !this.thread ? 0 : items.filter((item) => item.reply_to).length;
    this.#drawn = new Map();
    for (const item of items) {
      if (count && item.reply_to) {
        const label = `${count} ${count === 1 ? "reply" : "replies"}`;
        this.#drawn.set(label, old.get(label) ?? make("li", { class: "divider" }, label));
      }
      const is_fresh = item.position === this.reader.fresh;
      const key = JSON.stringify([version(item), is_fresh, this.#rows.signature(item), chat.me, room.may_write]);
      const row = old.get(key) ?? this.#rows.create(item, undefined, room);
      if (is_fresh && !old.has(key)) row.prepend(make("div", { class: "fresh" }, "New"));
      this.#drawn.set(key, row);
    }
    set_children(list, [...this.#drawn.values()]);
    if (focused && !list.contains(document.activeElement)) {
      /** @type {HTMLElement | null} */ (list.querySelector(`[data-position="${focused}"]`))?.focus();
    }
  }

  /**
   * @param {number} answered
   * @returns {{thread_only: boolean, mention: string}}
   */
  #reply_details(answered) {
    const { operations, profiles } = this.#chat;
    const parent = this.#selection?.items.find(({ seq, first_seq }) => seq === answered || first_seq === answered);
    const is_notified = !parent || (this.#has_threads && profiles.get(parent.user).is_account);
    return {
      thread_only: this.#has_threads && !this.#also.checked,
      mention: is_notified ? "" : operations.reply_prefix(parent),
    };
  }

  /** @returns {Promise<void>} */
  async #toggle_following() {
    const selection = this.#selection;
    if (!selection?.result?.thread || selection.root === null) return;
    const follow = { room: selection.room.id, thread: selection.root, on: at("following").ariaPressed !== "true" };
    const outcome = this.#chat.operations.perform({ follow });
    this.#on_change();
    const { code, text } = await outcome;
    if (code) this.composer.advise_fault(`Not changed: ${text}`);
    else if (selection.result.thread) selection.result.thread.following = follow.on;
    this.#on_change();
  }
}

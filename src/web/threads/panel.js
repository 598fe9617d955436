// The panel beside the messages that shows a thread with its own message box, or the room's pinned messages.

import { at, is_narrow, is_touch, make, set_children } from "../base/dom.js";
import { FileCards } from "../files/cards.js";
import { Composer } from "../messages/composer.js";
import { Rows } from "../messages/rows.js";
import { thread_of } from "../client/operations.js";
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
  /** The address of the history entry that a phone's Back button leaves to close the panel, if there is one. */
  #entry = "";
  #also = /** @type {HTMLInputElement} */ (at("also"));
  #chat;
  #rows;
  #on_change;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {Pick<import("../messages/actions.js").Views, "address" | "mark_unread"> &
   *   {edit_in_room: (item: Item) => void, changed: () => void}} views
   */
  constructor(chat, views) {
    this.#chat = chat;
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
    /** @type {(item: Item) => void} */
    const show_in_room = ({ room, position }) => {
      // On a phone the panel covers the room.
      if (is_narrow()) this.close();
      chat.subscriptions.open_message(room, position);
    };
    /** @type {import("../messages/rows.js").Views} */
    const row_views = {
      ...views,
      mark_unread: (item) => (item.thread_only ? this.reader.mark_unread(item) : views.mark_unread(item)),
      edit: (item) => (this.thread ? this.composer.edit(item) : views.edit_in_room(item)),
      reply: (item) => this.reply(item),
      show_thread: (seq) => this.#selection && this.show(this.#selection.room, seq),
      show_in_room,
      file: (attachment) => this.cards.get(attachment).element,
    };
    this.#rows = new Rows(chat, row_views, true);
    at("panel-close").addEventListener("click", () => this.dismiss());
    addEventListener("popstate", (event) => this.#on_back(event));
    at("following").addEventListener("click", () => this.#toggle_following());
  }

  /** @returns {number | null} The first message of the open thread. */
  get thread() {
    return this.#selection?.root ?? null;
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
   * @param {Room} room
   * @param {number | null} root The number of the message that starts a thread, or `null` for the pins.
   * @param {number} [position] A reply to scroll to.
   */
  show(room, root, position = 0) {
    if (!at("panel").contains(document.activeElement)) this.#opener = document.activeElement;
    const entry = this.#entry;
    if (this.#selection?.room !== room || this.#selection.root !== root) {
      this.close();
      this.#selection = new Selection(this.#chat, room, root, () => this.#on_change());
      this.#also.checked = false;
      this.reader.open(this.#selection);
      this.#selection.reload();
    }
    if (is_narrow() && !entry) history.pushState({ ...history.state, follows_list: false }, "");
    [this.#wanted, this.#entry] = [position, is_narrow() ? location.href : ""];
    at("panel").hidden = false;
    at("thread-composer").hidden = root === null;
    document.body.classList.add("has-panel");
    this.#on_change();
    (root === null || is_touch() ? at("panel") : this.composer.text).focus();
  }

  /** @param {Item} item A message to answer in its thread. */
  reply(item) {
    const room = this.#chat.rooms.get(item.room);
    if (!room) return;
    this.show(room, thread_of(item));
    this.composer.answer(item.reply_to ? item : undefined);
  }

  /** Hides the panel. */
  close() {
    if (!this.#selection) return;
    this.#selection.is_closed = true;
    [this.#selection, this.#entry] = [null, ""];
    this.#drawn.clear();
    this.reader.open(null);
    at("panel-note").textContent = "";
    this.composer.close();
    at("panel-list").replaceChildren();
    at("panel").hidden = true;
    document.body.classList.remove("has-panel");
    this.#on_change();
  }

  /** @param {Event} event Going back from the panel leaves the room as it was, so the router must not open it again. */
  #on_back(event) {
    if (this.#entry !== location.href) return;
    event.stopImmediatePropagation();
    this.#entry = "";
    this.dismiss();
  }

  /** Hides the panel at the user's request, and restores the previous focus. */
  dismiss() {
    if (this.#entry) {
      history.back();
      return;
    }
    this.close();
    const row = this.#opener?.closest("[data-position]");
    const target = row
      ? at("log").querySelector(`[data-position="${row.getAttribute("data-position")}"]`)
      : this.#opener;
    if (target instanceof HTMLElement && !is_touch()) target.focus({ preventScroll: true });
  }

  /** @param {Item} event A new event of the open room. */
  on_event(event) {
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
      ({ act }) => act.follow?.room === room.id && act.follow.thread === root,
    );
    const is_following = change?.act.follow.on ?? result?.thread?.following;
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
    const count = this.thread === null ? 0 : items.filter((item) => item.reply_to).length;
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
    if (!selection?.result?.thread) return;
    const follow = { room: selection.room.id, thread: selection.root, on: at("following").ariaPressed !== "true" };
    const outcome = this.#chat.operations.perform({ follow });
    this.#on_change();
    const { code, text } = await outcome;
    if (code) this.composer.advise_fault(`Not changed: ${text}`);
    else if (selection.result.thread) selection.result.thread.following = follow.on;
    this.#on_change();
  }
}

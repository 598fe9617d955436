// The open room: its header, messages, message box and side panels.

import { People } from "../panels/people.js";
import { at, is_narrow, is_touch } from "../base/dom.js";
import { FileCards } from "../files/cards.js";
import { listen_for_files } from "../files/drops.js";
import { Composer } from "../messages/composer.js";
import { Messages } from "../messages/messages.js";
import { Rows } from "../messages/rows.js";
import { thread_of } from "../client/operations.js";
import { MessagePanel } from "../threads/panel.js";
import { RepliesBar } from "../threads/replies_bar.js";
import { link_to } from "./address.js";
import { RoomHeader } from "./room_header.js";
import { Unsent } from "./unsent.js";

/** @typedef {import("../client/rooms/rooms.js").Item} Item */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */

export class RoomView {
  /** The notes that wait for a room to be open and loaded. @type {Parameters<RoomView["note"]>[]} */
  #notes = [];
  /** What the placeholders of the message boxes were last drawn for. */
  #box_state = "";
  /** Whether the user has last pointed at the panel, or moved the focus there. */
  #is_panel_active = false;
  /** Whether the room was opened before it was known where its unread messages start. */
  #awaits_marker = false;
  #header;
  #router;
  #chat;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {import("./router.js").Router} router
   * @param {import("../messages/composer.js").Views["run"]} run Runs a command.
   */
  constructor(chat, router, run) {
    this.#chat = chat;
    this.#router = router;
    this.#header = new RoomHeader(chat);
    /** @type {(text: string) => void} */
    const note = (text) => this.note(text);
    /** @type {Composer} */
    this.composer = new Composer(chat, "", { run, note, sent: () => this.show_end() });
    const { composer } = this;
    this.cards = new FileCards(chat.file_channel, at("scroll"));
    this.people = new People(chat, (name) => composer.fill(`${composer.text.value}@${name} `));
    /** @type {Pick<import("../messages/actions.js").Views, "address" | "mark_unread" | "reply" | "show_thread">} */
    const shared = {
      address: (room, position) => link_to(room.name, position),
      mark_unread: (item) => this.#mark_unread(item),
      show_thread: (thread) => this.panel.open_thread(thread),
      reply: (item) => {
        this.panel.open_thread(thread_of(item));
        this.panel.composer.answer(item.reply_to ? item : undefined);
      },
    };
    /** @type {MessagePanel} */
    this.panel = new MessagePanel(chat, router, {
      ...shared,
      edit_in_room: (item) => {
        router.show_room({});
        composer.edit(item);
      },
      changed: () => {
        this.#draw_panel();
        this.draw_outbox();
      },
    });
    const rows = new Rows(chat, {
      ...shared,
      edit: (item) => composer.edit(item),
      thread: () => router.route.thread,
      file: (attachment) => this.cards.get(attachment).element,
    });
    this.messages = new Messages(rows, {
      room: () => this.room,
      extend: (room, side) => chat.history.extend(room, side),
      are_mentions_known: () => !this.room || chat.unread.are_mentions_known(this.room),
      newest: (room) => router.open(room, 0),
      seen: (room, seq) => this.#awaits_marker || chat.unread.mark_read(room, seq),
    });
    this.unsent = new Unsent(chat, composer, this.panel);
    this.replies = new RepliesBar(chat, shared.show_thread);
    at("missed").addEventListener("click", () => this.#go_to_passed_mention());
    at("rejoin").addEventListener("click", () => this.room && chat.membership.join(this.room));
    this.#listen_to_pointer();
  }

  /** @returns {Room | null} */
  get room() {
    return this.#router.route.room;
  }

  /** @returns {Composer} The message box that the user's typing is meant for. */
  get active_box() {
    return this.panel.thread && (this.#is_panel_active || is_narrow()) ? this.panel.composer : this.composer;
  }

  /** @returns {boolean} Whether a message box has text or files that a reload would lose. */
  get has_unsaved_input() {
    return this.composer.has_unsaved_text || [this, this.panel].some(({ composer }) => composer.staging.has_files);
  }

  /** Tracks the pane in which the user works. */
  #listen_to_pointer() {
    for (const type of ["pointerdown", "focusin"]) {
      addEventListener(type, ({ target }) => {
        const pane = target instanceof Element && target.closest("main, aside, #side");
        if (pane) this.#is_panel_active = pane.id === "panel";
      });
    }
    // Where nothing hovers, a tap shows a message's actions: after the tap, or it would hit one of them.
    addEventListener("click", ({ target }) => {
      if (!matchMedia("(hover: none)").matches || !(target instanceof Element) || target.closest("a, button, pre"))
        return;
      const row = target.closest(".rows > li");
      document.querySelectorAll(".acting").forEach((other) => other !== row && other.classList.remove("acting"));
      row?.classList.toggle("acting");
      row?.scrollIntoView({ block: "nearest" });
    });
    listen_for_files((target) =>
      this.panel.thread && target instanceof Element && target.closest("#panel") ? this.panel.composer : this.composer,
    );
  }

  /** @returns {Room | null} The room whose new messages the user sees as they arrive. */
  get watched_room() {
    return this.messages.is_watched && this.messages.is_following ? this.room : null;
  }

  /**
   * Shows what the route names.
   * @param {Room | null} previous
   * @param {import("./router.js").Move} [move]
   */
  show(previous, move) {
    const { view, room, panel } = this.#router.route;
    const is_moving = room && move && view === "messages";
    if (room !== previous) previous?.leave();
    if (!room) this.composer.close();
    let is_panel_new = false;
    /** @type {() => void} */
    const show_panels = () => {
      this.people.show(panel === "members");
      is_panel_new = this.panel.show(move?.scroll?.panel);
    };
    // A panel makes the room narrower, which moves its rows.
    if (is_moving || this.messages.is_following) show_panels();
    else this.messages.hold(show_panels);
    if (is_moving) this.#enter(room, room !== previous, move);
    // A phone's keyboard would cover the messages.
    if (is_panel_new && (this.panel.is_open || !move)) this.panel.focus();
    else if (is_moving && !is_touch()) this.composer.focus();
    if (is_moving && !move.scroll?.messages && typeof move.target === "number") this.#show_in_thread(room, move.target);
  }

  /**
   * @param {Room} room
   * @param {boolean} is_other Whether another room was open.
   * @param {import("./router.js").Move} move
   */
  #enter(room, is_other, { scroll, target }) {
    const { operations, subscriptions, departures, me } = this.#chat;
    const anchor = scroll?.messages;
    const has_arrived = operations.opening?.room === room;
    subscriptions.load(room, anchor?.position ?? target);
    // A user who only returns to the room finds it as it was.
    if (is_other || !scroll) {
      if (!has_arrived) this.composer.keep_direct_text("Not sent, because you opened another room.");
      operations.opening = null;
    }
    if (is_other || !anchor) room.enter();
    if (is_other && room.has_partners) departures.refresh();
    this.#awaits_marker = !room.reading.is_known && !anchor && target === undefined;
    if (this.composer.room !== room && !operations.opening) this.composer.open(room, { has_arrived });
    this.#header.draw(room);
    this.replies.draw(room, this.panel.numbers);
    this.messages.open(me, anchor ?? (typeof target === "number" ? target : undefined));
    this.people.draw(room);
    this.#show_notes();
    this.draw_outbox();
  }

  /**
   * Opens the thread of a reply that the room does not show.
   * @param {Room} room
   * @param {number} [position]
   */
  #show_in_thread(room, position = 0) {
    const item = room.timeline.at(position);
    if (!item?.thread_only || this.#router.route.view !== "messages") return;
    this.#router.amend({ thread: thread_of(item), panel: "", position: item.position });
    // The room has no row for it, so going there would only skip unread messages.
    this.#go_to_unread(room);
  }

  /** Shows the first mention that keeps the room unread. */
  #go_to_passed_mention() {
    const [{ room }, message] = [this, this.messages.passed_mention];
    if (room && message) this.#chat.history.seek(room, { message }, true);
  }

  /** @param {Item} item */
  #mark_unread({ seq, first_seq = seq }) {
    if (!this.room) return;
    this.messages.is_skipping = true;
    this.#chat.unread.mark_unread(this.room, first_seq);
    this.messages.mark_new();
  }

  /**
   * Shows the page that the user has jumped to.
   * @param {Room} room
   * @param {number} [position]
   */
  on_sought(room, position) {
    if (room !== this.room) return;
    const { restored } = this.messages;
    const anchor = this.messages.wanted ? restored : undefined;
    this.messages.open(this.#chat.me, anchor ?? position);
    this.messages.fill();
    this.panel.reload();
    this.#show_notes();
    if (!anchor) this.#show_in_thread(room, position);
  }

  /** @param {Room} room A room whose loaded history has gained or lost a page. */
  on_paged(room) {
    if (room !== this.room) return;
    this.messages.older();
    this.messages.fill();
    this.#show_notes();
  }

  /** Attaches the message box to the room that is being created, or to the open room again. */
  on_opening() {
    const { opening } = this.#chat.operations;
    const { panel } = this.#router.route;
    if (this.room && opening) this.#router.show_room(panel === "members" ? { panel } : {});
    if (this.room && !opening) this.composer.open(this.room);
    else this.composer.close(opening?.title);
    if (this.room) this.#header.draw(this.room);
  }

  /**
   * @param {Room} room
   * @param {import("../client/rooms/rooms.js").News} news
   * @param {Item} event
   * @param {boolean} is_new Whether the event happened after the room was loaded.
   */
  on_item(room, { what, item: changed, others = [] }, event, is_new) {
    const { messages } = this;
    if (room !== this.room) return;
    const is_seen = messages.is_reading && messages.is_following;
    if (what === "people" || event.event === "placed") this.people.change(room);
    const { departures } = this.#chat;
    const is_back = departures.of(room)?.users.includes(event.user);
    if (is_new && room.has_partners && (is_back || event.event === "placed")) departures.refresh();
    if (is_new && what === "added" && !event.thread_only && event.seq === room.reading.seq + 1 && !is_seen)
      messages.mark_new();
    if (what !== "people" || room.backlog_end === event.position) messages.add();
    if (what === "changed" && changed) for (const item of [changed, ...others]) messages.change(item);
    if (what === "older") messages.older();
    if (is_new) this.panel.on_event(event);
    if (room.backlog_end === event.position && !messages.is_following) messages.extend();
    if (!room.is_loading) this.#show_notes();
  }

  /**
   * Tells this user something, in the open room or the next one.
   * @param {string} text
   * @param {boolean} [is_output] Whether it waits until the room has loaded, to be at its end, as the output of a command does.
   * @param {boolean} [is_in_panel] Whether a panel that covers the room also shows it.
   * @returns {void}
   */
  note(text, is_output = false, is_in_panel = true) {
    const is_loading = this.#chat.is_ready && (is_output ? this.room?.is_loading : this.room?.is_seeking);
    if (!this.room || is_loading) return void this.#notes.push([text, is_output, is_in_panel]);
    if (is_in_panel && this.panel.is_open && is_narrow()) this.panel.note(text);
    const { what, item } = this.room.note(text, is_output);
    if (what === "added") this.messages.add();
    else if (item) this.messages.change(item);
  }

  /**
   * Records a change of the connection among the open room's messages. In the panel it would stay after it is outdated,
   * and the panel's band shows the current state.
   * @param {string} text
   */
  note_connection(text) {
    if (this.room) this.note(text, false, false);
  }

  /**
   * Shows a warning where the user wrote the message. If the user has gone elsewhere, it names that place.
   * @param {string} text
   * @param {{room: number, reply_to?: number}} place
   */
  warn(text, { room: id, reply_to = 0 }) {
    const room = this.#chat.rooms.get(id);
    if (room === this.room && this.panel.numbers.includes(reply_to)) this.panel.note(text);
    else if (!room || (room === this.room && !reply_to)) this.note(text);
    else this.note(`In ${reply_to ? "a thread of " : ""}${room.label(this.#chat.me)}: ${text}`);
  }

  /** Goes to the end of the room. The user has not asked to skip a mention, so one on the way stays unread. */
  show_end() {
    if (this.room?.is_cut || this.room?.is_seeking) this.#router.open(this.room, 0);
    else this.messages.skip();
    this.messages.has_jumped = true;
  }

  /** Updates all that depends on the client's state. */
  draw() {
    const { room, messages } = this;
    const chat = this.#chat;
    if (!room) return;
    this.#header.draw(room);
    messages.me = chat.me;
    messages.permit(
      `${chat.me} ${chat.account} ${chat.moderates(room)} ${room.may_write} ${chat.bots} ${chat.rooms.is_loaded}`,
    );
    messages.refresh();
    if (this.#awaits_marker && room.reading.is_known) this.#go_to_unread(room);
    messages.read();
    this.#draw_panel();
    const box_state = `${room.archived} ${chat.departures.of(room)?.alone}`;
    if (this.#box_state !== box_state) for (const { composer } of [this, this.panel]) composer.draw();
    this.#box_state = box_state;
    this.people.on_profiles();
  }

  /** @param {Room} room The open room. */
  #go_to_unread(room) {
    this.#awaits_marker = !room.reading.is_known;
    if (!room.unread || this.messages.is_skipping) return;
    if (room.next && !room.has_first_unread) this.#chat.history.seek(room, { message: room.reading.seq + 1 }, false);
    room.mark_new(room.reading.seq);
    this.messages.open(this.#chat.me);
  }

  /** Shows the messages and uploads that are not stored yet. */
  draw_outbox() {
    if (this.unsent.draw(this.room?.id) && this.messages.is_following) this.messages.follow();
  }

  /** Shows the panel, and which thread it has. */
  #draw_panel() {
    this.panel.draw();
    if (this.room) this.replies.draw(this.room, this.panel.numbers);
    for (const summary of at("log").querySelectorAll("[data-thread]")) {
      summary.ariaExpanded = String(Number(summary.getAttribute("data-thread")) === this.panel.thread);
    }
  }

  /** Shows the notes that have waited. */
  #show_notes() {
    this.#notes.splice(0).forEach((note) => this.note(...note));
  }
}

// The open room: its header, messages, message box and side panels.

import { MessagePanel } from "../around/panel.js";
import { as_input } from "../commands/parse.js";
import { People } from "../around/people.js";
import { at, is_narrow, is_touch } from "../base/dom.js";
import { rich } from "../base/rich.js";
import { FileCards } from "../files/cards.js";
import { UploadRows } from "../files/upload_rows.js";
import { Composer } from "../messages/composer.js";
import { Messages } from "../messages/messages.js";
import { PendingRows } from "../messages/pending.js";
import { Rows } from "../messages/rows.js";
import { count_untaken } from "../talk/alerts.js";
import { message_of } from "../talk/session.js";
import { link_to } from "./router.js";

/** @typedef {import("../talk/rooms.js").Item} Item */
/** @typedef {import("../talk/rooms.js").Room} Room */
/** @typedef {import("../files/uploads.js").Upload} Upload */

export class RoomView {
  /** @type {Room | null} */
  room = null;
  /** The notes that wait for a room to be open and loaded. @type {[string, boolean][]} */
  #notes = [];
  /** Counts the jumps to the room's alerts. */
  #jumps = 0;
  #was_archived = false;
  #pending;
  #upload_rows;
  #chat;

  /**
   * @param {import("../talk/chat.js").Chat} chat
   * @param {import("../messages/composer.js").Views["run"]} run Runs a command.
   */
  constructor(chat, run) {
    this.#chat = chat;
    const { subscriptions, uploads } = chat;
    /** @type {Composer} */
    this.composer = new Composer(chat, { run, note: (text) => this.note(text), sent: () => this.show_end() });
    const { composer } = this;
    this.cards = new FileCards(chat.file_channel, at("scroll"));
    this.people = new People(chat, (name) => composer.fill(`${composer.text.value}@${name} `));
    this.panel = new MessagePanel(chat, (item) => composer.reply(item));
    const rows = new Rows(chat, {
      edit: (item) => composer.edit(item),
      reply: (item) => composer.reply(item),
      show_thread: (seq) => this.room && this.panel.show(this.room, seq),
      address: (room, position) => link_to(room.name, position),
      file: (attachment) => this.cards.get(attachment).element,
    });
    this.messages = new Messages(rows, {
      extend: (room, side) => chat.history.extend(room, side),
      newest: (room) => subscriptions.open(room, 0),
      seen: (room, seq) => chat.unread.mark_read(room, seq),
    });
    this.#pending = new PendingRows(chat, (sent) => this.#edit_failed(sent));
    this.#upload_rows = new UploadRows({
      cancel: (upload) => this.take_back(upload),
      retry: (upload) => uploads.start(upload),
      edit: (upload) => {
        this.take_back(upload);
        composer.staging.put_back(upload.file);
      },
      discard: (upload) => uploads.remove((other) => other === upload),
    });
    at("topic").addEventListener("click", () => at("topic").classList.toggle("whole"));
    at("firing").addEventListener("click", () => this.#next_alert());
    at("rejoin").addEventListener("click", () => this.room && chat.membership.join(this.room));
  }

  /** @returns {Room | null} The room whose new messages the user sees as they arrive. */
  get watched_room() {
    return this.messages.is_watched && this.messages.is_following ? this.room : null;
  }

  /**
   * @param {Room} room
   * @param {number} [position]
   */
  open(room, position) {
    const { operations } = this.#chat;
    const has_arrived = operations.opening?.room === room;
    operations.opening = null;
    if (this.room !== room) {
      this.room?.leave();
      this.panel.close();
      at("topic").className = "";
    }
    this.room = room;
    if (this.composer.room !== room) this.composer.open(room, has_arrived);
    this.#draw_header(room);
    this.messages.open(room, this.#chat.me, position);
    this.people.draw(room);
    this.#show_notes();
    this.draw_outbox();
    // A phone's keyboard would cover the messages.
    if (!position && !is_narrow() && !is_touch()) this.composer.focus();
  }

  /**
   * Shows the page that the user has jumped to.
   * @param {Room} room
   * @param {number} [position]
   */
  on_sought(room, position) {
    if (room !== this.room) return;
    this.messages.open(room, this.#chat.me, position);
    this.messages.fill();
    this.panel.reload();
    this.#show_notes();
  }

  /** @param {Room} room A room that has another page of history. */
  on_paged(room) {
    if (room !== this.room) return;
    this.messages.older();
    this.messages.fill();
  }

  /** Closes the room, because it is gone. Its draft stays stored. */
  close() {
    this.room = null;
    this.composer.close();
    this.panel.close();
  }

  /** Attaches the message box to the room that is being created, or to the open room again. */
  on_opening() {
    const { opening } = this.#chat.operations;
    if (this.room && !opening) this.composer.open(this.room);
    else this.composer.close(opening?.title);
  }

  /**
   * @param {Room} room
   * @param {import("../talk/rooms.js").News} news
   * @param {Item} event
   * @param {boolean} is_new Whether the event happened after the room was loaded.
   */
  on_item(room, { what, item: changed }, event, is_new) {
    const { messages } = this;
    if (room !== this.room) return;
    const is_seen = messages.is_reading && messages.is_following;
    if (what === "people" || event.event === "placed") this.people.change(room);
    if (is_new && what === "added" && event.seq === room.reading.seq + 1 && !is_seen) messages.mark_new();
    if (what !== "people" || room.backlog_end === event.position) messages.add();
    if (what === "changed" && changed) messages.change(changed);
    if (what === "older") messages.older();
    if (is_new) this.panel.on_event(event);
    if (room.backlog_end === event.position && !messages.is_following) messages.extend();
    if (!room.is_loading) this.#show_notes();
  }

  /**
   * Tells this user something, in the open room or the next one.
   * @param {string} text
   * @param {boolean} [is_output] Whether it is the output of a command.
   * @returns {void}
   */
  note(text, is_output = false) {
    const is_loading = this.#chat.is_ready && (is_output ? this.room?.is_loading : this.room?.is_seeking);
    if (!this.room || is_loading) return void this.#notes.push([text, is_output]);
    const { what, item } = this.room.note(text, is_output);
    if (what === "added") this.messages.add();
    else if (item) this.messages.change(item);
  }

  /** Goes to the end of the room. */
  show_end() {
    if (this.room?.is_cut || this.room?.is_seeking) this.#chat.subscriptions.open(this.room, 0);
    else this.messages.skip();
  }

  /** Updates all that depends on the client's state. */
  draw() {
    const { room, messages } = this;
    const chat = this.#chat;
    if (!room) return;
    this.#draw_header(room);
    messages.me = chat.me;
    messages.permit(`${chat.me} ${chat.account} ${chat.moderates(room)} ${room.may_write} ${chat.bots}`);
    messages.refresh();
    messages.bar();
    this.panel.draw();
    if (this.#was_archived !== room.archived) this.composer.draw();
    this.#was_archived = room.archived;
  }

  /** Shows the messages and uploads that are not stored yet. */
  draw_outbox() {
    const { uploads, me, is_live } = this.#chat;
    const own = uploads.all.filter(({ room }) => room === this.room?.id);
    const changes = [this.#pending.draw(this.room?.id), this.#upload_rows.draw(own, me, is_live)];
    if (changes.includes(true) && this.messages.is_following) this.messages.follow();
  }

  /**
   * Cancels an upload, and keeps its text as a draft.
   * @param {Upload} upload
   */
  take_back(upload) {
    const room = this.#chat.rooms.get(upload.room);
    this.#chat.uploads.remove((other) => other === upload);
    if (room && !this.composer.restore(room, as_input(upload.text))) {
      this.#chat.by.note(`Unsent message: “${upload.text}”`);
    }
  }

  /** Cancels all uploads whose last step is not in the outbox yet. */
  cancel_uploads() {
    const uploads = this.#chat.uploads.all.filter(({ state }) => state !== "posting");
    uploads.reverse().forEach((upload) => this.take_back(upload));
  }

  /**
   * @param {import("../talk/session.js").Sent} sent A failed message that returns to the message box.
   * @returns {boolean} Whether the message box has taken it.
   */
  #edit_failed(sent) {
    const { room, composer } = this;
    const { text = "", reply_to = 0 } = message_of(sent) ?? {};
    if (!room) return false;
    if (sent.act.edit) {
      composer.edit(sent.act.edit);
    } else if (!composer.restore(room, sent.to ? `/msg ${sent.to.join(",")} ${text}` : as_input(text))) {
      this.#chat.by.note("Send or clear the text in the message box first.");
      return false;
    }
    const parent = room.timeline.get(reply_to);
    if (parent) composer.reply(parent, "");
    return true;
  }

  /** Shows the notes that have waited. */
  #show_notes() {
    this.#notes.splice(0).forEach((note) => this.note(...note));
  }

  /** @param {Room} room */
  #draw_header(room) {
    const { alerts, membership, me } = this.#chat;
    const firing = alerts.in_room(room.id);
    at("title").textContent = room.title(me);
    if (at("topic").textContent !== room.topic) at("topic").replaceChildren(...rich(room.topic, ""));
    at("firing").hidden = !firing.length;
    at("firing").textContent = `${firing.length} firing`;
    at("firing").className = count_untaken(firing) ? "" : "taken";
    at("left").hidden = !membership.has_left(room.id);
  }

  /** Shows the room's open alerts in turn. */
  #next_alert() {
    const alerts = this.room ? this.#chat.alerts.in_room(this.room.id) : [];
    const alert = alerts[this.#jumps++ % alerts.length];
    if (alert) this.#chat.subscriptions.open_message(alert.room_id, alert.position);
  }
}

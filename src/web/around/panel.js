// The panel beside the messages that shows a thread, or the room's pinned messages.

import { at, button, icon, is_narrow, make } from "../base/dom.js";
import { moment } from "../base/time.js";
import { excerpt } from "../files/attachment.js";
import { message_blocks } from "../messages/markup.js";
import { edited_remark } from "../messages/rows.js";
import { is_message, replies_to } from "../talk/timeline.js";

/** @typedef {import("../talk/rooms.js").Item} Item */
/** @typedef {import("../talk/rooms.js").Room} Room */

/**
 * A thread starts with its first message, even if that was replaced after some replies.
 * @type {(item: Item) => number}
 */
const thread_order = (item) => (item.reply_to ? item.position : 0);

/** The shortest time between two requests, so that a burst of changes causes few. */
const RELOAD_PAUSE_MS = 200;

/**
 * Returns the part of a thread, or of the pins, that is in the room's loaded history.
 * @param {Room} room
 * @param {number | "pinned"} subject
 * @returns {Item[]}
 */
function loaded_part(room, subject) {
  if (subject === "pinned") return room.items.filter((item) => item.pin);
  const root = room.timeline.get(subject);
  return root ? [root, ...replies_to(root)] : room.items.filter((item) => item.reply_to === subject);
}

export class MessagePanel {
  /** @type {{room: Room, subject: number | "pinned", result?: import("../talk/lookup.js").Result} | null} */
  #shown = null;
  /** What was last drawn. */
  #drawn = "";
  #is_loading = false;
  #is_outdated = false;
  #chat;
  #reply;

  /**
   * @param {import("../talk/chat.js").Chat} chat
   * @param {(item: Item) => void} reply
   */
  constructor(chat, reply) {
    this.#chat = chat;
    this.#reply = reply;
    at("panel-close").append(icon("close"));
    at("panel-close").addEventListener("click", () => this.close());
  }

  /**
   * @param {Room} room
   * @param {number | "pinned"} subject The number of the message that starts a thread, or the pins.
   */
  show(room, subject) {
    this.#shown = { room, subject };
    at("panel-title").textContent = subject === "pinned" ? "Pinned messages" : "Thread";
    at("panel").hidden = false;
    document.body.classList.add("has-panel");
    at("panel").focus();
    this.draw();
    this.reload();
  }

  /** Hides the panel. */
  close() {
    this.#shown = null;
    at("panel").hidden = true;
    document.body.classList.remove("has-panel");
  }

  /** @param {Item} event A new event of the open room. */
  on_event({ event, reply_to, key, user }) {
    const may_replace = key && this.#shown?.result?.items.some((item) => item.user === user);
    if (["pinned", "edited", "deleted"].includes(event) || reply_to || may_replace) this.reload();
  }

  /**
   * Requests the messages, and again if they have changed meanwhile.
   * @returns {Promise<void>}
   */
  async reload() {
    this.#is_outdated = true;
    if (this.#is_loading) return;
    this.#is_loading = true;
    while (this.#is_outdated && this.#shown) {
      const shown = this.#shown;
      const { room, subject } = shown;
      this.#is_outdated = false;
      shown.result = await this.#chat.lookup.select(room.id, subject === "pinned" ? subject : { thread: subject });
      this.draw();
      await new Promise((done) => setTimeout(done, RELOAD_PAUSE_MS));
    }
    this.#is_loading = false;
  }

  /** Shows the server's answer. The room's loaded history stands in only if the request has failed. */
  draw() {
    if (!this.#shown) return;
    const { room, subject, result } = this.#shown;
    const is_pins = subject === "pinned";
    const items = (result?.error ? loaded_part(room, subject) : (result?.items ?? []))
      .filter(is_message)
      .sort((a, b) => (is_pins ? b.position - a.position : thread_order(a) - thread_order(b)));

    const is_rootless = !is_pins && (!items.length || items[0].reply_to);
    let status = is_pins && !items.length ? "No pinned messages. Point at a message and select Pin." : "";
    if (is_rootless) status = "The first message is no longer available.";
    if (!result?.fresh) status = "This list may be out of date, because it could not be confirmed with a quorum.";
    if (result?.error) status = `This list may be incomplete. ${result.error}`;
    if (!result) status = "Loading…";
    const drawn = JSON.stringify([
      room.id,
      subject,
      status,
      room.may_write,
      items.map((item) => [item.seq, item.edited]),
    ]);
    if (drawn === this.#drawn) return;
    this.#drawn = drawn;
    const had_focus = at("panel").contains(document.activeElement);
    at("panel-status").textContent = status;
    at("panel-list").replaceChildren(...items.map((item) => this.#row(item, room, is_pins)));
    if (had_focus && !at("panel").contains(document.activeElement)) at("panel").focus();
  }

  /**
   * @param {Item} item
   * @param {Room} room
   * @param {boolean} is_pins
   * @returns {HTMLElement}
   */
  #row(item, room, is_pins) {
    const { me, subscriptions, operations } = this.#chat;
    /** @type {(label: string, run: () => void) => HTMLElement} */
    const leading_out = (label, run) =>
      button(label, () => {
        // On a phone the panel covers the room.
        if (is_narrow()) this.close();
        run();
      });
    const file = item.attachment && excerpt({ attachment: { ...item.attachment, text: "" } }, 0);
    const actions = [
      leading_out("Show in room", () => subscriptions.open(room, item.position)),
      room.may_write && leading_out("Reply", () => this.#reply(item)),
      room.may_write &&
        is_pins &&
        button("Unpin", () => operations.pin({ ...item, pin: room.timeline.get(item.seq)?.pin }, false)),
    ];
    const author = make("bdi", { class: item.user === me ? "name-of-you" : null }, item.user);
    return make(
      "li",
      {},
      make(
        "p",
        {},
        make("b", {}, author),
        " ",
        make("time", { class: "small" }, moment(item.time)),
        edited_remark(item),
      ),
      ...message_blocks(item, me),
      file && make("p", { class: "small" }, file),
      make("div", { class: "below" }, ...actions),
    );
  }
}

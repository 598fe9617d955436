// Shows the user's messages that are not stored yet, below those of a room or a thread.

import { announce, copy_text, make, set_children } from "../base/dom.js";
import { excerpt } from "../files/attachment.js";
import { at_names } from "../client/operations.js";
import { message_of } from "../client/connection/session.js";
import { discard, is_delayed } from "../client/withdrawal.js";
import { set_actions } from "./actions.js";
import { has_failed, pending_row } from "./heading.js";
import { message_blocks } from "./markup.js";

/** @typedef {import("../client/connection/session.js").Sent} Sent */
/** @typedef {import("./actions.js").Action} Action */
/**
 * `edit` returns a message to its message box, and `focus` focuses the box below the rows.
 * @typedef {{edit: (sent: Sent) => void, focus: () => void}} Box
 */

/** The failures that a screen reader has been told of. @type {WeakSet<Sent>} */
const announced = new WeakSet();

export class PendingRows {
  /**
   * The rows, and what each was drawn for. None is replaced without need, because the user may be about to press a button.
   * @type {Map<Sent, {signature: string, element: HTMLElement}>}
   */
  #rows = new Map();
  #chat;
  #list;
  #box;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {HTMLElement} list
   * @param {Box} box
   */
  constructor(chat, list, box) {
    this.#chat = chat;
    this.#list = list;
    this.#box = box;
  }

  /**
   * @param {Sent[]} shown
   * @param {boolean} is_thread Whether they are shown below their thread.
   * @returns {boolean} Whether the rows have changed.
   */
  draw(shown, is_thread) {
    const { me, profiles, link } = this.#chat;
    const author = [me, profiles.get(me).full_name, link.is_up];
    const before = this.#rows;
    const focused = shown.find((sent) => before.get(sent)?.element.contains(document.activeElement));
    this.#rows = new Map();
    for (const sent of shown) {
      const signature = JSON.stringify([author, this.#state(sent)]);
      const row = before.get(sent);
      this.#rows.set(sent, row?.signature === signature ? row : { signature, element: this.#row(sent, is_thread) });
    }
    if (before.size === shown.length && shown.every((sent) => before.get(sent) === this.#rows.get(sent))) return false;
    set_children(
      this.#list,
      Array.from(this.#rows.values(), ({ element }) => element),
    );
    if (focused && !this.#list.contains(document.activeElement)) this.#rows.get(focused)?.element.focus();
    return true;
  }

  /**
   * @param {Sent} sent
   * @returns {import("./heading.js").PendingState}
   */
  #state(sent) {
    if (sent.state !== "new") return sent.state === "failed" ? "Not sent" : "Unconfirmed";
    if (!this.#chat.is_live) return "Queued";
    return is_delayed(this.#chat, sent) ? "Sending" : "";
  }

  /**
   * @param {Sent} sent
   * @param {boolean} is_thread
   * @returns {HTMLElement}
   */
  #row(sent, is_thread) {
    const { link, me } = this.#chat;
    const state = this.#state(sent);
    const { text = "", reply_to } = message_of(sent) ?? {};
    const file = sent.act.post_file && excerpt({ attachment: sent.act.post_file.attachment }, 0);
    const is_reply = reply_to && !is_thread;
    const remark = sent.to ? `(to ${at_names(sent.to)})` : sent.act.edit ? "(edit)" : is_reply ? "(reply)" : file;
    // No stored message has a negative position.
    const body = make("div", { class: "unsent" }, ...message_blocks({ room: 0, position: -sent.at, text }, me));
    if (remark)
      (body.querySelector(":scope > .text:last-child") ?? body).append(make("span", { class: "small" }, ` ${remark}`));
    if (state === "Queued") {
      const cause = link.is_up || link.is_searching ? "quorum" : "connection";
      body.append(make("p", { class: "small" }, `Will be sent when the ${cause} is restored.`));
    }
    if (!state) return pending_row(this.#chat, state, body);
    if (has_failed(state)) {
      const reason = state === "Not sent" ? sent.why : "This message may already have been delivered.";
      body.append(make("p", { class: "small fault" }, reason));
      if (!announced.has(sent)) announce(`${state}: ${reason}`);
      announced.add(sent);
    }
    const actions = this.#actions(sent, text);
    const buttons = actions.map(({ id, label, run }) => {
      // The second click of a double click would hit the row that has moved under the pointer.
      /** @type {(event: MouseEvent) => unknown} */
      const onclick = ({ detail }) => detail > 1 || run();
      return make("button", { type: "button", class: id === "reply" ? "button" : null, onclick }, label);
    });
    const row = pending_row(this.#chat, state, body, make("div", { class: "below" }, ...buttons));
    set_actions(row, () => actions);
    return row;
  }

  /**
   * @param {Sent} sent
   * @param {string} text
   * @returns {Action[]}
   */
  #actions(sent, text) {
    const is_waiting = sent.state === "new";
    /** @type {() => void} */
    const remove = () => {
      discard(this.#chat, sent);
      this.#box.focus();
    };
    return [
      ...(is_waiting || sent.is_long
        ? []
        : [{ id: "reply", label: "Retry", run: () => this.#chat.operations.retry(sent) }]),
      // The message box could not take the file back.
      ...(is_waiting && sent.act.post_file ? [] : [{ id: "edit", label: "Edit", run: () => this.#box.edit(sent) }]),
      { id: "copy", label: "Copy", run: () => copy_text(text) },
      { id: "discard", label: "Discard", run: remove },
    ];
  }
}

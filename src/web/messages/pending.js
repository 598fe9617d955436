// Shows the user's messages that are not stored yet, below those of a room or a thread.

import { announce, button, copy_text, make } from "../base/dom.js";
import { rich } from "../base/rich.js";
import { excerpt } from "../files/attachment.js";
import { at_names } from "../client/operations.js";
import { message_of } from "../client/connection/session.js";
import { set_actions } from "./actions.js";
import { has_failed, pending_row } from "./heading.js";

/** A message that takes this long gets a label. */
const SENDING_AFTER_MS = 1000;

/** @typedef {import("../client/connection/session.js").Sent} Sent */

/** The failures that a screen reader has been told of. @type {WeakSet<Sent>} */
const announced = new WeakSet();

export class PendingRows {
  /** What was last drawn. Nothing is replaced without need, because the user may be about to press a button. */
  #drawn = "[]";
  #chat;
  #list;
  #edit;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {HTMLElement} list
   * @param {(sent: Sent) => boolean} edit Returns a failed message to its message box, if the box can take it.
   */
  constructor(chat, list, edit) {
    this.#chat = chat;
    this.#list = list;
    this.#edit = edit;
  }

  /**
   * @param {Sent[]} shown
   * @param {boolean} is_thread Whether they are shown below their thread.
   * @returns {boolean} Whether the rows have changed.
   */
  draw(shown, is_thread) {
    const { me, profiles, link } = this.#chat;
    const author = [me, profiles.get(me).full_name, link.is_up];
    const drawn = JSON.stringify(shown.map((sent) => [author, sent.at, sent.n, this.#state(sent)]));
    if (drawn === this.#drawn) return false;
    this.#drawn = drawn;
    this.#list.replaceChildren(...shown.map((sent) => this.#row(sent, is_thread)));
    return true;
  }

  /**
   * @param {Sent} sent
   * @returns {import("./heading.js").PendingState}
   */
  #state(sent) {
    if (sent.state !== "new") return sent.state === "failed" ? "Not sent" : "Unconfirmed";
    if (!this.#chat.is_live) return "Queued";
    return Date.now() - sent.at > SENDING_AFTER_MS ? "Sending" : "";
  }

  /**
   * @param {Sent} sent
   * @param {boolean} is_thread
   * @returns {HTMLElement}
   */
  #row(sent, is_thread) {
    const { operations, session, link, me, by } = this.#chat;
    const state = this.#state(sent);
    const { text = "", reply_to } = message_of(sent) ?? {};
    const file = sent.act.post_file && excerpt({ attachment: sent.act.post_file.attachment }, 0);
    const is_reply = reply_to && !is_thread;
    const remark = sent.to ? `(to ${at_names(sent.to)})` : sent.act.edit ? "(edit)" : is_reply ? "(reply)" : file;
    const content = [...rich(text, me), remark && make("span", { class: "small" }, ` ${remark}`)];
    const body = make("div", { class: "unsent" }, make("div", { class: "text", dir: "auto" }, ...content));
    if (state === "Queued") {
      const cause = link.is_up || link.is_searching ? "quorum" : "connection";
      body.append(make("p", { class: "small" }, `Will be sent when the ${cause} is restored.`));
    }
    if (!has_failed(state)) return pending_row(this.#chat, state, body);

    const reason = state === "Not sent" ? sent.why : "This message may already have been delivered.";
    body.append(make("p", { class: "small fault" }, reason));
    if (!announced.has(sent)) announce(`${state}: ${reason}`);
    announced.add(sent);
    /** @type {() => void} */
    const remove = () => {
      session.drop(sent);
      by.sent();
    };
    /** @type {import("./actions.js").Action[]} */
    const actions = [
      ...(sent.is_long ? [] : [{ id: "reply", label: "Retry", run: () => operations.retry(sent) }]),
      { id: "edit", label: "Edit", run: () => this.#edit(sent) && remove() },
      { id: "copy", label: "Copy", run: () => copy_text(text) },
      { id: "discard", label: "Discard", run: remove },
    ];
    const buttons = actions.map(({ id, label, run }) =>
      button(label, run, { class: id === "reply" ? "button" : null }),
    );
    const row = pending_row(this.#chat, state, body, make("div", { class: "below" }, ...buttons));
    set_actions(row, () => actions);
    return row;
  }
}

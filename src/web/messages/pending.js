// Shows the user's messages that are not stored yet, below those of the room.

import { at, button, copier, make } from "../base/dom.js";
import { rich } from "../base/rich.js";
import { excerpt } from "../files/attachment.js";
import { at_names } from "../talk/operations.js";
import { message_of } from "../talk/session.js";

/** A message that takes this long gets a dashed line, and then the word "sending". */
const DASHED_AFTER_MS = 150;
const SENDING_AFTER_MS = 1000;

/** @typedef {import("../talk/session.js").Sent} Sent */

export class PendingRows {
  /** What was last drawn. Nothing is replaced without need, because the user may be about to press a button. */
  #drawn = "[]";
  #chat;
  #edit;

  /**
   * @param {import("../talk/chat.js").Chat} chat
   * @param {(sent: Sent) => boolean} edit Returns a failed message to the message box, if the box can take it.
   */
  constructor(chat, edit) {
    this.#chat = chat;
    this.#edit = edit;
  }

  /**
   * @param {number | undefined} room
   * @returns {boolean} Whether the rows have changed.
   */
  draw(room) {
    const { outbox, uploads, me } = this.#chat;
    const shown = outbox.all.filter(
      (sent) => (sent.to || message_of(sent)?.room === room) && message_of(sent) && !uploads.owns(sent),
    );
    const drawn = JSON.stringify(shown.map((sent) => [me, sent.at, sent.n, sent.state, this.#state(sent)]));
    if (drawn === this.#drawn) return false;
    this.#drawn = drawn;
    at("pending").replaceChildren(...shown.map((sent, n) => this.#row(sent, n === 0)));
    return true;
  }

  /**
   * @param {Sent} sent
   * @returns {[string, boolean]} The word in place of the time, and whether the line is dashed.
   */
  #state(sent) {
    if (sent.state !== "new") return [sent.state === "failed" ? "not sent" : "unconfirmed", true];
    const age = Date.now() - sent.at;
    return this.#chat.is_live ? [age > SENDING_AFTER_MS ? "sending" : "", age > DASHED_AFTER_MS] : ["queued", true];
  }

  /**
   * @param {Sent} sent
   * @param {boolean} is_first
   * @returns {HTMLElement}
   */
  #row(sent, is_first) {
    const { operations, session, me, by } = this.#chat;
    const [state, is_dashed] = this.#state(sent);
    const { text = "", reply_to } = message_of(sent) ?? {};
    const file = sent.act.post_file && excerpt({ attachment: sent.act.post_file.attachment }, 0);
    const remark = sent.to ? `(to ${at_names(sent.to)})` : sent.act.edit ? "(edit)" : reply_to ? "(reply)" : file;
    const content = [...rich(text, me), remark && make("span", { class: "small" }, ` ${remark}`)];
    const body = make("div", { class: "said" }, make("div", { class: "text", dir: "auto" }, ...content));
    if (sent.state !== "new") {
      /** @type {() => void} */
      const remove = () => {
        session.drop(sent);
        by.sent();
      };
      const remedies = [
        make("b", {}, sent.state === "failed" ? sent.why : "This message may already have been delivered."),
        !sent.is_long && button("Retry", () => operations.retry(sent), { "data-action": "retry" }),
        button("Edit", () => this.#edit(sent) && remove()),
        copier("Copy", text, { "data-action": "copy" }),
        button("Discard", remove),
      ];
      body.append(make("div", { class: "below" }, ...remedies));
    }
    const kind = ["row", is_first && "first", sent.state === "failed" && "failed", is_dashed && "dashed"];
    const author = is_first && make("span", { class: "author you", dir: "auto" }, me);
    const row = make(
      "div",
      { class: kind.filter(Boolean).join(" ") },
      make("span", { class: "state" }, state),
      author,
      body,
    );
    return make("li", { tabindex: -1 }, row);
  }
}

// Shows uploads below the messages of their room or thread, until they are posted.

import { button, copier, make, set_children } from "../base/dom.js";
import { pending_row } from "../messages/heading.js";
import { format_bytes, format_progress } from "./attachment.js";
import { file_name, progress_bar } from "./parts.js";

/** @typedef {import("./uploads.js").Upload} Upload */
/**
 * `edit` returns the text and the file to the composer. `cancel` returns only the text.
 * @typedef {Record<"cancel" | "retry" | "edit" | "discard", (upload: Upload) => void>} Actions
 */
/** @typedef {{key: string, element: HTMLElement, size: HTMLElement, bar: HTMLProgressElement}} Row */

export class UploadRows {
  /** A row stays while only its progress changes, so that its buttons can be pressed. @type {Map<Upload, Row>} */
  #rows = new Map();
  #chat;
  #list;
  #actions;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {HTMLElement} list
   * @param {Actions} actions
   */
  constructor(chat, list, actions) {
    this.#chat = chat;
    this.#list = list;
    this.#actions = actions;
  }

  /**
   * @param {Upload[]} uploads
   * @returns {boolean} Whether rows were added, replaced or removed.
   */
  draw(uploads) {
    const old = this.#rows;
    this.#rows = new Map();
    let has_changed = old.size !== uploads.length;
    for (const upload of uploads) {
      const { state, sent, file, failure } = upload;
      const progress = state === "queued" || !this.#chat.is_live ? "Queued" : "Sending";
      const label = failure ? (failure.code === "unconfirmed" ? "Unconfirmed" : "Not sent") : progress;
      const key = JSON.stringify([label, state === "posting", failure?.message]);
      let row = old.get(upload);
      if (row?.key !== key) [row, has_changed] = [{ key, ...this.#create(upload, label) }, true];
      row.size.textContent = state === "sending" ? format_progress(sent, file.size) : format_bytes(file.size);
      row.bar.value = sent;
      this.#rows.set(upload, row);
    }
    set_children(
      this.#list,
      [...this.#rows.values()].map(({ element }) => element),
    );
    return has_changed;
  }

  /**
   * @param {Upload} upload
   * @param {import("../messages/heading.js").PendingState} label
   * @returns {Omit<Row, "key">}
   */
  #create(upload, label) {
    const { text, file, failure } = upload;
    const { cancel, retry, edit, discard } = this.#actions;
    const [size, bar] = [make("span", { class: "small" }), progress_bar(`Upload of ${file.name}`, file.size)];
    const can_cancel = !failure && upload.state !== "posting";
    const card = make(
      "div",
      { class: "file-card" },
      file_name(file.name),
      size,
      can_cancel && button("Cancel", () => cancel(upload)),
      !failure && bar,
    );
    const content = make(
      "div",
      { class: "unsent" },
      text !== "" && make("div", { class: "text", dir: "auto" }, text),
      make("div", { class: "file" }, card),
      failure && make("p", { class: "small fault", role: "alert" }, failure.message),
    );
    const remedies =
      failure &&
      make(
        "div",
        { class: "below" },
        button("Retry", () => retry(upload), { class: "button" }),
        button("Edit", () => edit(upload)),
        text !== "" && copier("Copy", text),
        button("Discard", () => discard(upload)),
      );
    return { element: pending_row(this.#chat, label, content, remedies), size, bar };
  }
}

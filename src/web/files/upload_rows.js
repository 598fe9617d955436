// Shows the open room's uploads below its messages, until they are posted.

import { at, button, copier, make } from "../base/dom.js";
import { format_bytes, format_progress } from "./attachment.js";
import { file_name, progress_bar } from "./parts.js";

/** @typedef {import("./uploads.js").Upload} Upload */
/**
 * `edit` returns the text and the file to the composer. `cancel` returns only the text.
 * @typedef {Record<"cancel" | "retry" | "edit" | "discard", (upload: Upload) => void>} Actions
 */
/** @typedef {{key: string, element: HTMLElement, state: HTMLElement, size: HTMLElement, bar: HTMLProgressElement}} Row */

export class UploadRows {
  /** A row stays while only its progress changes, so that its buttons can be pressed. @type {Map<Upload, Row>} */
  #rows = new Map();
  #actions;

  /** @param {Actions} actions */
  constructor(actions) {
    this.#actions = actions;
  }

  /**
   * @param {Upload[]} uploads
   * @param {string} me
   * @param {boolean} can_store
   * @returns {boolean} Whether rows were added, replaced or removed.
   */
  draw(uploads, me, can_store) {
    const old = this.#rows;
    this.#rows = new Map();
    let has_changed = old.size !== uploads.length;
    for (const [n, upload] of uploads.entries()) {
      const { state, sent, file, failure } = upload;
      const key = JSON.stringify([n === 0 && me, state === "posting", failure?.message]);
      let row = old.get(upload);
      if (row?.key !== key) {
        const previous = row?.element;
        row = { key, ...this.#create(upload, n === 0 ? me : "") };
        if (previous) previous.replaceWith(row.element);
        else at("uploads").append(row.element);
        has_changed = true;
      }
      const label = state === "queued" || !can_store ? "queued" : "sending";
      row.state.textContent = failure ? (failure.code === "unconfirmed" ? "unconfirmed" : "not sent") : label;
      row.size.textContent = state === "sending" ? format_progress(sent, file.size) : format_bytes(file.size);
      row.bar.value = sent;
      this.#rows.set(upload, row);
    }
    for (const [upload, { element }] of old) if (!this.#rows.has(upload)) element.remove();
    return has_changed;
  }

  /**
   * @param {Upload} upload
   * @param {string} author Empty except in the first row.
   * @returns {Omit<Row, "key">}
   */
  #create(upload, author) {
    const { text, file, failure } = upload;
    const { cancel, retry, edit, discard } = this.#actions;
    const [state, size] = [make("span", { class: "state" }), make("span", { class: "small" })];
    const bar = progress_bar(`Upload of ${file.name}`, file.size);
    const can_cancel = !failure && upload.state !== "posting";
    const card = make(
      "div",
      { class: "file-card" },
      file_name(file.name),
      size,
      can_cancel && button("Cancel", () => cancel(upload)),
      !failure && bar,
    );
    const remedies =
      failure &&
      make(
        "div",
        { class: "below" },
        make("b", { role: "alert" }, failure.message),
        button("Retry", () => retry(upload)),
        button("Edit", () => edit(upload)),
        text !== "" && copier("Copy", text),
        button("Discard", () => discard(upload)),
      );
    const row = make(
      "div",
      { class: ["row", author && "first", failure ? "failed" : "dashed"].filter(Boolean).join(" ") },
      state,
      author !== "" && make("span", { class: "author you", dir: "auto" }, author),
      make(
        "div",
        { class: "said" },
        text !== "" && make("div", { class: "text", dir: "auto" }, text),
        make("div", { class: "file" }, card),
        remedies,
      ),
    );
    return { element: make("li", {}, row), state, size, bar };
  }
}

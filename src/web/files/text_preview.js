// Shows the first lines of a text file. The height depends on the file's size, and changes only at the user's request.

import { button, make } from "../base/dom.js";
import { format_bytes } from "./attachment.js";
import { decode_lines } from "./text.js";

const COLLAPSED = { bytes: 8 * 1024, rows: 6 };
const EXPANDED = { bytes: 256 * 1024, rows: 24 };
/** A small file gets one row for this many bytes. */
const BYTES_PER_ROW = 32;

/** @typedef {import("./attachment.js").Attachment} Attachment */

export class TextPreview {
  element = make("pre", { class: "file-lines" });
  action = button("Show more", () => this.#toggle(), { hidden: true, "data-action": "expand" });
  #is_expanded = false;
  #size;
  #reload;

  /**
   * @param {Attachment} attachment
   * @returns {boolean}
   */
  static accepts({ type, size }) {
    return type.startsWith("text/") && size > 0;
  }

  /**
   * @param {Attachment} attachment
   * @param {() => void} reload Requests `length` bytes again.
   */
  constructor({ size }, reload) {
    this.#size = size;
    this.#reload = reload;
    this.#set_rows(this.#collapsed_rows);
  }

  /** @returns {number} The number of bytes to show. */
  get length() {
    return Math.min(this.#size, (this.#is_expanded ? EXPANDED : COLLAPSED).bytes);
  }

  /** @returns {number} */
  get #collapsed_rows() {
    return Math.min(COLLAPSED.rows, Math.ceil(this.#size / BYTES_PER_ROW));
  }

  /**
   * @param {Blob} content
   * @param {AbortSignal} signal
   * @returns {Promise<void>}
   */
  async show(content, signal) {
    const is_whole = content.size === this.#size;
    const lines = decode_lines(new Uint8Array(await content.arrayBuffer()), is_whole);
    signal.throwIfAborted();
    const rows = this.#collapsed_rows;
    const end = `The preview ends after ${format_bytes(content.size)}. Download the file to see the rest.`;
    this.element.replaceChildren(lines.slice(0, this.#is_expanded ? Infinity : rows).join("\n"));
    if (this.#is_expanded && !is_whole) this.element.append("\n", make("i", {}, end));
    // One spare row is for the scroll bar, or the last remark.
    if (this.#is_expanded) this.#set_rows(Math.max(rows, Math.min(EXPANDED.rows, lines.length + 1)));
    const is_cut = !is_whole || lines.length > rows || this.element.scrollWidth > this.element.clientWidth;
    this.action.hidden = !this.#is_expanded && !is_cut;
  }

  /** Frees the content. */
  clear() {
    this.element.replaceChildren();
  }

  /** Expands or collapses the preview. */
  #toggle() {
    this.#is_expanded = !this.#is_expanded;
    this.action.textContent = this.#is_expanded ? "Show less" : "Show more";
    this.element.classList.toggle("all", this.#is_expanded);
    this.element.tabIndex = this.#is_expanded ? 0 : -1;
    this.element.scrollTo(0, 0);
    if (!this.#is_expanded) this.#set_rows(this.#collapsed_rows);
    this.#reload();
  }

  /** @param {number} rows */
  #set_rows(rows) {
    this.element.style.setProperty("--rows", String(rows));
  }
}

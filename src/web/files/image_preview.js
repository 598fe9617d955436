// Shows an image in a box whose size is fixed before the image loads, so that the messages around it never move.

import { dialog } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { printable } from "./attachment.js";
import { Rejection } from "./transfer.js";

/** A blob URL has this page's origin, so only types that cannot contain scripts may be displayed. */
const RASTER_TYPES = ["image/png", "image/jpeg", "image/gif", "image/webp"];
const BYTES_MAX = 16 * 1024 * 1024;
/** A decoded pixel takes four bytes. */
const PIXELS_MAX = 40_000_000;
/** The box in CSS pixels. It shrinks with the card on a narrow screen. */
const BOX = { width: 480, height_min: 64, height_default: 240, height_max: 320 };

/** @typedef {import("./attachment.js").Attachment} Attachment */

export class ImagePreview {
  element = /** @type {HTMLButtonElement} */ (make("button", { type: "button", class: "file-image", disabled: true }));
  action = null;
  #url = "";
  #attachment;

  /**
   * @param {Attachment} attachment
   * @returns {boolean}
   */
  static accepts({ type, size, width = 0, height = 0 }) {
    return RASTER_TYPES.includes(type) && size <= BYTES_MAX && width * height <= PIXELS_MAX;
  }

  /** @param {Attachment} attachment */
  constructor(attachment) {
    this.#attachment = attachment;
    const { name, width, height } = attachment;
    const scaled = width && height ? height * Math.min(1, BOX.width / width) : BOX.height_default;
    const box_height = Math.round(Math.max(BOX.height_min, Math.min(BOX.height_max, scaled)));
    this.element.style.setProperty("aspect-ratio", `${BOX.width} / ${box_height}`);
    this.element.setAttribute("aria-label", `Enlarge ${printable(name)}`);
    this.element.dataset.action = "expand";
    this.element.addEventListener("click", () => this.#enlarge());
  }

  /** @returns {number} The number of bytes to show. */
  get length() {
    return this.#attachment.size;
  }

  /**
   * @param {Blob} content
   * @param {AbortSignal} signal
   * @returns {Promise<void>}
   */
  async show(content, signal) {
    this.clear();
    this.#url = URL.createObjectURL(new Blob([content], { type: this.#attachment.type }));
    const image = this.#image();
    await new Promise((done) => (image.onload = image.onerror = done));
    signal.throwIfAborted();
    // The server does not always know the dimensions. The browser decodes the pixels only once they are displayed.
    const pixels = image.naturalWidth * image.naturalHeight;
    if (pixels === 0 || pixels > PIXELS_MAX) throw new Rejection({ code: "no_preview" });
    this.element.replaceChildren(image);
    this.element.disabled = false;
  }

  /** Frees the content. */
  clear() {
    if (this.#url) URL.revokeObjectURL(this.#url);
    this.#url = "";
    this.element.replaceChildren();
    this.element.disabled = true;
  }

  /** @returns {HTMLImageElement} */
  #image() {
    const alt = printable(this.#attachment.name);
    return /** @type {HTMLImageElement} */ (make("img", { src: this.#url, alt, draggable: "false" }));
  }

  /** Shows the image as large as the window allows. A click on it switches to its actual size. */
  #enlarge() {
    const attributes = { type: "button", class: "enlarged", "aria-label": "Actual size", "aria-pressed": "false" };
    const zoom = make("button", attributes, this.#image());
    zoom.addEventListener("click", () => zoom.setAttribute("aria-pressed", String(zoom.classList.toggle("actual"))));
    dialog(printable(this.#attachment.name), zoom);
  }
}

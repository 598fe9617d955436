// The elements that staged, uploading and posted files share.

import { make } from "../base/dom.js";
import { printable } from "./attachment.js";

/**
 * Returns a file's name. A long name is cut before its extension, which stays visible.
 * @param {string} name
 * @returns {HTMLElement}
 */
export function file_name(name) {
  const title = printable(name);
  const [extension = ""] = /(?<=.)\.\w{1,8}$/.exec(title) ?? [];
  const stem = make("bdi", { dir: "ltr" }, title.slice(0, title.length - extension.length));
  return make("span", { class: "file-name", title }, stem, extension);
}

/**
 * @param {string} label
 * @param {number} size
 * @returns {HTMLProgressElement}
 */
export function progress_bar(label, size) {
  return /** @type {HTMLProgressElement} */ (make("progress", { "aria-label": label, max: size || 1, value: 0 }));
}

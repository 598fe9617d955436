// The files that wait in a message box, for each room or thread. They are pasted, dropped or picked.

import { make } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { format_bytes, printable } from "./attachment.js";
import { file_name } from "./parts.js";

const FILES_MAX = 20;
/** A browser cannot read a file that has changed since it was chosen, such as a live log. A small one is copied. */
const COPIED_BYTES_MAX = 16 * 1024 * 1024;

/** @typedef {import("./uploads.js").LocalFile} LocalFile */

export class Staging {
  /** By the key of a place. @type {Map<string, LocalFile[]>} */
  #by_place = new Map();
  /** @type {string | null} */
  #place = null;
  #parts;
  #note;

  /**
   * @param {ReturnType<typeof import("../messages/box.js").create_box>} parts
   * @param {(text: string) => void} note Tells the user what cannot be attached.
   */
  constructor(parts, note) {
    const { attach, picker } = (this.#parts = parts);
    this.#note = note;
    attach.addEventListener("click", () => picker.click());
    picker.addEventListener("change", () => {
      this.#add([...(picker.files ?? [])]);
      picker.value = "";
    });
  }

  /** @returns {boolean} Whether any room has files. */
  get has_files() {
    return this.#by_place.size > 0;
  }

  /** @returns {LocalFile[]} */
  get #files() {
    return this.#by_place.get(this.#place ?? "") ?? [];
  }

  /** @param {string} place */
  open(place) {
    this.#place = place;
    this.#set(this.#files);
  }

  /**
   * Removes and returns the files of the open room.
   * @returns {LocalFile[]}
   */
  take() {
    const files = this.#files;
    this.#set([]);
    return files;
  }

  /** @param {LocalFile} file */
  put_back(file) {
    this.#set([...this.#files, file]);
  }

  /** @param {number} room */
  forget(room) {
    for (const place of [...this.#by_place.keys()].filter((key) => parseInt(key) === room)) {
      if (place === this.#place) this.#set([]);
      this.#by_place.delete(place);
    }
  }

  /** Forgets all files, because the room ids have changed. */
  reset() {
    this.#set([]);
    this.#by_place.clear();
    this.#place = null;
  }

  /** @param {File[]} files */
  #add(files) {
    const space = Math.max(0, FILES_MAX - this.#files.length);
    if (files.length > space) this.#note(`You can send up to ${FILES_MAX} files at a time.`);
    this.#set([...this.#files, ...files.slice(0, space).map(local_file)]);
    this.#parts.text.focus();
  }

  /** @param {DataTransfer} data */
  add_items(data) {
    const items = [...data.items].filter(({ kind }) => kind === "file");
    const files = items.filter((item) => !item.webkitGetAsEntry()?.isDirectory);
    if (files.length < items.length) this.#note("Folders can’t be attached. Attach their files, or an archive.");
    this.#add(files.flatMap((item) => item.getAsFile() ?? []));
  }

  /** @param {LocalFile[]} files */
  #set(files) {
    if (this.#place === null) return;
    if (files.length) this.#by_place.set(this.#place, files);
    else this.#by_place.delete(this.#place);
    this.#parts.staged.hidden = !files.length;
    this.#parts.staged.replaceChildren(...files.map((file) => this.#chip(file)));
  }

  /**
   * @param {LocalFile} file
   * @returns {HTMLElement}
   */
  #chip(file) {
    const remove = make("button", { type: "button", "aria-label": `Remove ${printable(file.name)}` }, icon("close"));
    remove.addEventListener("click", () => {
      this.#set(this.#files.filter((other) => other !== file));
      this.#parts.text.focus();
    });
    return make("li", {}, file_name(file.name), make("span", { class: "small" }, format_bytes(file.size)), remove);
  }
}

/**
 * @param {File} file
 * @returns {LocalFile}
 */
function local_file(file) {
  const { name, size } = file;
  if (size > COPIED_BYTES_MAX) return { name, size, content: Promise.resolve(file) };
  // If the file is unreadable, the upload reports that.
  const content = file.arrayBuffer().then(
    (bytes) => new Blob([bytes]),
    () => file,
  );
  return { name, size, content };
}

// The files that wait in the composer, for each room. They are pasted, dropped or picked.

import { at, icon, make } from "../base/dom.js";
import { format_bytes, printable } from "./attachment.js";
import { file_name } from "./parts.js";

const FILES_MAX = 20;
/** A browser cannot read a file that has changed since it was chosen, such as a live log. A small one is copied. */
const COPIED_BYTES_MAX = 16 * 1024 * 1024;

/** @typedef {import("./uploads.js").LocalFile} LocalFile */

export class Staging {
  /** @type {Map<number, LocalFile[]>} */
  #by_room = new Map();
  /** @type {number | null} */
  #room = null;
  #note;

  /** @param {(text: string) => void} note Tells the user what cannot be attached. */
  constructor(note) {
    this.#note = note;
    const picker = /** @type {HTMLInputElement} */ (at("picker"));
    at("attach").addEventListener("click", () => picker.click());
    picker.addEventListener("change", () => {
      this.#add([...(picker.files ?? [])]);
      picker.value = "";
    });
    addEventListener("paste", (event) => this.#paste(event));
    this.#listen_for_drops();
  }

  /** @returns {boolean} Whether any room has files. */
  get has_files() {
    return this.#by_room.size > 0;
  }

  /** @returns {LocalFile[]} */
  get #files() {
    return this.#by_room.get(this.#room ?? NaN) ?? [];
  }

  /** @returns {boolean} */
  get #is_in_front() {
    return this.#room !== null && at("composer").offsetParent !== null && !document.querySelector("dialog[open]");
  }

  /** @param {number} room */
  open(room) {
    this.#room = room;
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
    if (room === this.#room) this.#set([]);
    this.#by_room.delete(room);
  }

  /** Forgets all files, because the room ids have changed. */
  reset() {
    this.#set([]);
    this.#by_room.clear();
    this.#room = null;
  }

  /** @param {File[]} files */
  #add(files) {
    const space = Math.max(0, FILES_MAX - this.#files.length);
    if (files.length > space) this.#note(`You can send up to ${FILES_MAX} files at a time.`);
    this.#set([...this.#files, ...files.slice(0, space).map(local_file)]);
    at("text").focus();
  }

  /** @param {DataTransfer} data */
  #add_items(data) {
    const items = [...data.items].filter(({ kind }) => kind === "file");
    const files = items.filter((item) => !item.webkitGetAsEntry()?.isDirectory);
    if (files.length < items.length) this.#note("Folders can’t be attached. Attach their files, or an archive.");
    this.#add(files.flatMap((item) => item.getAsFile() ?? []));
  }

  /** @param {ClipboardEvent} event */
  #paste(event) {
    const data = event.clipboardData;
    if (!data?.types.includes("Files") || !this.#is_in_front || event.target instanceof HTMLInputElement) return;
    // Office programs add a picture of the copied text.
    if (data.types.includes("text/html") && data.types.includes("text/plain")) return;
    event.preventDefault();
    this.#add_items(data);
  }

  /** Accepts a drop anywhere, because the browser would otherwise leave the page to open the file. */
  #listen_for_drops() {
    /** The element that the drag has entered last. It enters the next one before it leaves that. @type {unknown} */
    let entered = null;
    for (const type of /** @type {const} */ (["dragenter", "dragover", "dragleave", "drop"])) {
      addEventListener(type, (event) => {
        const data = event.dataTransfer;
        if (!data?.types.includes("Files")) return;
        event.preventDefault();
        data.dropEffect = this.#is_in_front ? "copy" : "none";
        if (type === "dragenter" || type === "dragover") entered = event.target;
        else if (type === "drop" || event.target === entered) entered = null;
        at("drop").hidden = entered === null || !this.#is_in_front;
        if (type === "drop" && this.#is_in_front) this.#add_items(data);
      });
    }
    // An element that was removed during the drag reports no `dragleave`.
    addEventListener("pointermove", () => (at("drop").hidden ||= true), { passive: true });
  }

  /** @param {LocalFile[]} files */
  #set(files) {
    if (this.#room === null) return;
    if (files.length) this.#by_room.set(this.#room, files);
    else this.#by_room.delete(this.#room);
    at("staged").hidden = !files.length;
    at("staged").replaceChildren(...files.map((file) => this.#chip(file)));
  }

  /**
   * @param {LocalFile} file
   * @returns {HTMLElement}
   */
  #chip(file) {
    const remove = make("button", { type: "button", "aria-label": `Remove ${printable(file.name)}` }, icon("close"));
    remove.addEventListener("click", () => {
      this.#set(this.#files.filter((other) => other !== file));
      at("text").focus();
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

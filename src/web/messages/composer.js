// Writing: a field that is never disabled, with a draft for each room.

import { at } from "../base/dom.js";
import { Staging } from "../files/staging.js";
import { load_draft, save_draft } from "../talk/drafts.js";

/** @typedef {import("../talk/rooms.js").Item} Item @typedef {import("../talk/rooms.js").Room} Room */

export class Composer {
  /**
   * @param {{act: (act: any) => void, sent: () => void, people: () => string[], me: () => string, may_change: (item: Item) => boolean,
   *   upload: (room: number, text: string, files: import("../files/uploads.js").LocalFile[]) => void, note: (text: string) => void}} by
   */
  constructor(by) {
    this.by = by;
    this.text = /** @type {HTMLTextAreaElement} */ (at("text"));
    this.staging = new Staging(by.note);
    /** @type {Room | null} */
    this.room = null;
    /** The message that is being changed. @type {Item | null} */
    this.changing = null;
    at("composer").addEventListener("submit", (event) => {
      event.preventDefault();
      this.send();
    });
    at("cancel").addEventListener("click", () => {
      if (this.room) this.open(this.room);
      this.focus();
    });
    this.text.addEventListener("input", () => this.typed());
    this.text.addEventListener("keydown", (event) => this.key(event));
  }

  /** @param {Room} room */
  open(room) {
    this.room = room;
    this.changing = null;
    this.text.value = load_draft(room);
    this.staging.open(room.id);
    this.call(room);
    this.grow();
  }

  /** Says where it is written to. @param {Room} room */
  call(room) {
    const place = `Message ${room.title(this.by.me())} (${room.audience})`;
    this.text.setAttribute("aria-label", place);
    this.text.placeholder = place;
    at("drop").textContent = `Drop files to attach them in ${room.title(this.by.me())} (${room.audience})`;
  }

  focus() {
    this.text.focus();
  }

  typed() {
    this.grow();
    if (this.changing || !this.room) return;
    save_draft(this.room, this.text.value);
  }

  grow() {
    this.text.style.setProperty("height", "auto");
    this.text.style.setProperty("height", `${this.text.scrollHeight}px`);
    at("cancel").hidden = !this.changing;
    at("attach").hidden = Boolean(this.changing);
    at("state").textContent = this.changing ? "editing" : this.text.value ? "draft" : "";
  }

  /** @param {string} text */
  fill(text) {
    this.text.value = text;
    this.typed();
    this.text.focus();
  }

  /** Puts the text of a message that was not sent in front of a room's draft. @param {Room} room @param {string} text */
  restore(room, text) {
    const draft = [text, load_draft(room)].filter(Boolean).join("\n");
    if (room === this.room && !this.changing) this.fill(draft);
    else save_draft(room, draft);
  }

  /** Says a message otherwise. @param {Item} item */
  change(item) {
    this.changing = item;
    this.fill(item.text ?? "");
  }

  send() {
    const text = this.text.value.trim();
    const files = this.changing ? [] : this.staging.take();
    if ((!text && !files.length) || !this.room) return;
    if (this.changing) {
      this.by.act({ edit: { room: this.changing.room, seq: this.changing.seq, text } });
      return this.open(this.room);
    }
    if (files.length) this.by.upload(this.room.id, text, files);
    else this.by.act({ post: { room: this.room.id, text } });
    this.fill("");
    this.by.sent();
  }

  /** @param {KeyboardEvent} event */
  key(event) {
    const is_phone = matchMedia("(pointer: coarse)").matches;
    if (event.key === "Enter" && !event.shiftKey && !event.isComposing && !is_phone) this.send();
    else if (event.key === "ArrowUp" && !this.text.value && this.room) {
      const last = this.room.items.findLast((one) => one.user === this.by.me() && one.event === "message" && this.by.may_change(one));
      if (!last) return;
      this.change(last);
    } else if (event.key === "Escape" && this.changing && this.room) {
      this.open(this.room);
    } else if (event.key !== "Tab" || event.shiftKey || !this.complete()) return;
    event.preventDefault();
    event.stopPropagation();
  }

  /** Completes the name that has been begun. Whether there was one. */
  complete() {
    const end = this.text.selectionStart;
    const begun = /(?:^|\s)@(\S*)$/.exec(this.text.value.slice(0, end))?.[1];
    if (begun === undefined) return false;
    const name = this.by.people().find((name) => name.toLowerCase().startsWith(begun.toLowerCase()));
    if (name) this.text.setRangeText(`${name} `, end - begun.length, end, "end");
    this.typed();
    return name !== undefined;
  }
}

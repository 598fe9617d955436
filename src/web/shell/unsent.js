// Shows the messages and uploads that are not stored yet, and returns them to the box in which they were written.

import { at, is_touch } from "../base/dom.js";
import { as_input } from "../commands/parse.js";
import { UploadRows } from "../files/upload_rows.js";
import { PendingRows } from "../messages/pending.js";
import { place_of } from "../client/drafts.js";
import { unsent_in } from "../client/withdrawal.js";

/** @typedef {import("../files/uploads.js").Upload} Upload */
/** @typedef {import("../messages/composer.js").Composer} Composer */

export class Unsent {
  /** The rows below the room, and those below the open thread. */
  #lists;
  #chat;
  #composer;
  #panel;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {Composer} composer The room's message box.
   * @param {import("../threads/panel.js").MessagePanel} panel
   */
  constructor(chat, composer, panel) {
    this.#chat = chat;
    this.#composer = composer;
    this.#panel = panel;
    /** @type {import("../files/upload_rows.js").Actions} */
    const actions = {
      cancel: (upload) => this.#take_back(upload),
      retry: (upload) => chat.uploads.start(upload),
      edit: (upload) => {
        const box = this.#open_box(upload.reply.thread);
        this.#take_back(upload);
        box.staging.put_back(upload.file);
      },
      discard: (upload) => chat.uploads.remove((other) => other === upload),
    };
    this.#lists = ["", "thread-"].map((prefix) => ({
      messages: new PendingRows(chat, at(`${prefix}pending`), {
        edit: (sent) => this.#open_box(sent.thread).take_back(sent),
        focus: () => is_touch() || (prefix ? panel.composer : composer).focus(),
      }),
      uploads: new UploadRows(chat, at(`${prefix}uploads`), actions),
    }));
  }

  /**
   * @param {number | undefined} room
   * @returns {boolean} Whether the rows below the room have changed.
   */
  draw(room) {
    const messages = unsent_in(this.#chat, room);
    const files = this.#chat.uploads.all.filter((upload) => upload.room === room);
    const [in_room, in_thread] = this.#lists.map((list, index) => {
      /** @type {(thread: number | undefined) => boolean} */
      const belongs = (thread) => (thread === this.#panel.thread) === (index === 1);
      const changes = [
        list.messages.draw(
          messages.filter(({ thread }) => belongs(thread)),
          index === 1,
        ),
        list.uploads.draw(files.filter(({ reply }) => belongs(reply.thread))),
      ];
      return changes.includes(true);
    });
    if (in_thread) this.#panel.reader.follow();
    return in_room;
  }

  /** Cancels all uploads whose last step is not in the outbox yet. */
  cancel_uploads() {
    const uploads = this.#chat.uploads.all.filter(({ state }) => state !== "posting");
    uploads.reverse().forEach((upload) => this.#take_back(upload));
  }

  /**
   * Cancels an upload, and keeps its text as a draft.
   * @param {Upload} upload
   */
  #take_back(upload) {
    const [room, { thread }] = [this.#chat.rooms.get(upload.room), upload.reply];
    this.#chat.uploads.remove((other) => other === upload);
    const box = thread ? this.#panel.composer : this.#composer;
    if (room && !box.restore(place_of(room, thread), as_input(upload.text))) {
      this.#chat.by.note(`Unsent message: “${upload.text}”`);
    }
  }

  /**
   * @param {number | undefined} thread
   * @returns {Composer}
   */
  #open_box(thread) {
    if (!thread || !this.#composer.room) return this.#composer;
    this.#panel.open_thread(thread);
    return this.#panel.composer;
  }
}

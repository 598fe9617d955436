// The message box. It is never disabled, and keeps each room's draft, reply and edit.

import { at, button, is_composing, is_touch, make } from "../base/dom.js";
import { direction } from "../base/rich.js";
import { CommandError, parse_input } from "../commands/parse.js";
import { last_own_message } from "../commands/targets.js";
import { Staging } from "../files/staging.js";
import { plain_text } from "../files/text.js";
import { load_context, load_draft, save_context, save_draft } from "../talk/drafts.js";
import { thread_of } from "../talk/operations.js";
import { has_columns } from "./markup.js";
import { one_line } from "./rows.js";
import { Suggestions } from "./suggestions.js";

/** @typedef {import("../talk/rooms.js").Item} Item */
/** @typedef {import("../talk/rooms.js").Room} Room */
/**
 * @typedef {{sent: () => void, note: (text: string) => void,
 *   run: (room: Room, name: import("../commands/parse.js").CommandName, rest: string) => void}} Views
 */

/**
 * Removes what no server accepts, and blank lines at either end. The first line keeps its indentation.
 * @type {(typed: string) => string}
 */
const as_message = (typed) =>
  plain_text(typed)
    .trimEnd()
    .replace(/^\s*\n/, "");

export class Composer {
  text = /** @type {HTMLTextAreaElement} */ (at("text"));
  /** It is `null` until a room is open, and while the user waits for a new one. @type {Room | null} */
  room = null;
  /** @type {import("../talk/drafts.js").Context} */
  #context = {};
  /** The title of the room that the user is waiting for. */
  #awaited = "";
  /** A room that the user asked for, but is not in. The next message needs a second Enter. */
  #missed = "";
  /** The text about whose embedded command the user has been warned. */
  #warned = "";
  #suggestions;
  #chat;
  #views;

  /**
   * @param {import("../talk/chat.js").Chat} chat
   * @param {Views} views
   */
  constructor(chat, views) {
    this.#chat = chat;
    this.#views = views;
    this.staging = new Staging(views.note);
    this.#suggestions = new Suggestions(chat, this.text);
    at("composer").addEventListener("submit", (event) => {
      event.preventDefault();
      this.#send();
    });
    at("cancel").addEventListener("click", () => this.#cancel());
    this.text.addEventListener("input", () => this.#on_input());
    this.text.addEventListener("keydown", (event) => this.#on_key(event));
    this.text.addEventListener("paste", (event) => this.#on_paste(event));
  }

  /** @returns {boolean} Whether the box has text that belongs to no room yet, and so is not stored. */
  get has_unsaved_text() {
    return !this.room && this.text.value !== "";
  }

  /**
   * @param {Room} room Text that was typed while there was no room is added to its draft.
   * @param {boolean} [has_arrived] Whether it is the room that the user was waiting for.
   */
  open(room, has_arrived = false) {
    const early = this.room ? "" : this.text.value;
    const awaited = this.#awaited;
    [this.room, this.#context, this.#awaited] = [room, load_context(room), ""];
    if (early) {
      save_draft(room, [load_draft(room), early].filter(Boolean).join("\n"));
      this.#context.edit = undefined;
    }
    this.text.value = this.#context.edit?.text ?? load_draft(room);
    this.staging.open(room.id);
    this.#suggestions.close();
    this.#missed = has_arrived ? "" : awaited || (this.#context.missed ?? "");
    if (early) save_context(room, Object.assign(this.#context, { missed: this.#missed }));
    this.#advise("");
    this.draw();
  }

  /**
   * Detaches the box from its room, whose draft is stored.
   * @param {string} [awaited] The title of the room that is being created.
   */
  close(awaited = "") {
    if (this.room) this.text.value = "";
    [this.room, this.#context, this.#awaited] = [null, {}, awaited];
    this.draw();
  }

  /**
   * Ends the wait for a new room, because the page is closing. Text for a direct conversation keeps its recipients, as
   * a message that was not sent. Other text becomes a draft of the open room, which asks before posting it.
   */
  save_unsaved_text() {
    const { operations } = this.#chat;
    if (!operations.opening) return;
    const { people } = operations.opening;
    const input = parse_input(as_message(this.text.value));
    if (people && "text" in input && input.text) {
      operations.keep_direct(people, input.text, "Not sent, because the page was closed while you were typing.");
      this.text.value = "";
    }
    operations.cancel_opening();
  }

  /** Focuses the box. */
  focus() {
    this.text.focus();
  }

  /** @param {string} text */
  fill(text) {
    this.text.value = text;
    this.#on_input();
    this.focus();
  }

  /**
   * Puts the text of a message that was not sent in front of a room's draft.
   * @param {Room} room
   * @param {string} text
   * @returns {boolean} False if one of the two is a command: together they could reach the wrong readers.
   */
  restore(room, text) {
    const parts = [text, load_draft(room)].filter(Boolean);
    if (parts.length > 1 && parts.some((part) => !("text" in parse_input(part)))) return false;
    const draft = parts.join("\n");
    if (room === this.room && !this.#context.edit) this.fill(draft);
    else save_draft(room, draft);
    return true;
  }

  /** @param {{seq: number, text?: string}} message */
  edit({ seq, text = "" }) {
    this.#context.edit = { seq, text };
    this.fill(text);
  }

  /**
   * Says why a message was not edited or deleted. An edit returns to the box, unless the user has typed on.
   * @param {import("../talk/session.js").Sent} sent
   * @param {string} reason
   */
  on_change_refused(sent, reason) {
    const { edit } = sent.act;
    const { room, text } = this;
    const { session } = this.#chat;
    if (edit && room?.id === edit.room && !text.value && !this.#context.edit && session.sent.includes(sent)) {
      this.edit(edit);
      session.drop(sent);
    }
    this.#advise(make("span", { class: "fault" }, `Not ${edit ? "edited" : "deleted"}: ${reason}`));
  }

  /**
   * @param {Item} item
   * @param {string} [prefix] The mention that the text is to start with.
   */
  reply(item, prefix = this.#chat.operations.reply_prefix(item)) {
    if (!this.room) return;
    const draft = this.#without_prefix(load_draft(this.room));
    this.#context = { reply: { seq: thread_of(item), user: item.user, excerpt: one_line(item), prefix } };
    this.fill(draft.startsWith(prefix) ? draft : prefix + draft);
  }

  /** Shows where the text goes, and fits the box to it. */
  draw() {
    const { room, text } = this;
    const { edit, reply } = this.#context;
    const destination = room ? `${room.title(this.#chat.me)} (${room.audience})` : this.#awaited;
    const replying = reply && [
      make("b", {}, "Reply to ", make("bdi", {}, reply.user)),
      " ",
      make("bdi", {}, reply.excerpt),
    ];
    const context = edit ? ["Editing a message"] : this.#awaited ? [`Opening ${this.#awaited}…`] : (replying ?? []);
    text.placeholder = room?.archived
      ? `${room.title(this.#chat.me)} is archived and read-only`
      : `Message ${destination}`.trim();
    text.setAttribute("aria-label", text.placeholder);
    text.dir = direction(text.value);
    text.style.setProperty("height", "auto");
    text.style.setProperty("height", text.scrollHeight ? `${text.scrollHeight}px` : "auto");
    at("drop").textContent = `Drop files to attach them in ${destination}`;
    at("context").replaceChildren(...context);
    at("context").hidden = at("cancel").hidden = !context.length;
    at("attach").hidden = Boolean(edit || this.#awaited || room?.archived);
    at("state").textContent = edit ? "editing" : text.value ? "draft" : "";
  }

  /** Stores what is typed. */
  #on_input() {
    const { edit } = this.#context;
    this.#advise("");
    this.draw();
    if (!this.room) return;
    if (edit) edit.text = this.text.value;
    else save_draft(this.room, this.text.value);
    save_context(this.room, this.#context);
  }

  /** @param {...(string | HTMLElement)} parts */
  #advise(...parts) {
    at("advice").replaceChildren(...parts.filter(Boolean));
  }

  /**
   * @param {string} text
   * @returns {string} The text without the mention that the reply started with.
   */
  #without_prefix(text) {
    const prefix = this.#context.reply?.prefix ?? "";
    return text.startsWith(prefix) ? text.slice(prefix.length) : text;
  }

  /**
   * Ends the edit, the reply, or the wait for a new room.
   * @returns {void}
   */
  #cancel() {
    if (!this.room) {
      // The user knows that the wait is over, so only text that was typed during it needs a confirmation.
      if (!this.text.value) this.#awaited = "";
      return this.#chat.operations.cancel_opening();
    }
    const draft = load_draft(this.room);
    const { edit, reply } = this.#context;
    const text = edit ? draft : this.#without_prefix(draft);
    this.#context = edit ? { reply } : {};
    return this.fill(text);
  }

  /** Sends the message or runs the command. If that is not possible, keeps the text and says why. */
  #send() {
    const typed = this.text.value;
    this.#suggestions.close();
    try {
      this.#submit(typed);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      this.fill(typed);
      this.#advise(make("span", { class: "fault" }, error.message));
    }
  }

  /**
   * @param {string} typed
   * @returns {void}
   */
  #submit(typed) {
    const { room } = this;
    const { operations, uploads, membership } = this.#chat;
    const { edit, reply } = this.#context;
    const body = as_message(edit ? typed : this.#without_prefix(typed));
    // A command after the mention of a reply is still a command.
    const input = parse_input(body);
    if (edit && room) return this.#submit_edit(room, edit.seq, body, !("text" in input));
    if ("error" in input) throw new CommandError(input.error);
    const people = operations.opening?.people;
    if (!room && !(people && "text" in input)) {
      throw new CommandError(
        `${this.#awaited ? `${this.#awaited} is not open yet` : "No room is open"}. Your text stays here.`,
      );
    }
    if (!room || "command" in input) {
      this.fill("");
      if ("text" in input) return void (body && operations.post_direct(people ?? [], input.text));
      return this.#views.run(/** @type {Room} */ (room), input.command, input.rest);
    }
    if (body || this.staging.has_files) this.#confirm_room(room, body);
    const files = this.staging.take();
    if (!body && !files.length) return;
    const prefix = reply && typed.startsWith(reply.prefix) ? reply.prefix : "";
    // Block syntax counts only at the start of a line.
    const text = (prefix && /^(\s|```|[-*>] |\d+\. )/.test(body) ? `${prefix.trim()}\n` : prefix) + input.text;
    if (files.length) {
      membership.join(room);
      uploads.send(room.id, text.trimEnd(), files, reply?.seq);
    } else operations.post(room, text, reply?.seq);
    this.#context = {};
    this.fill("");
    return this.#views.sent();
  }

  /**
   * Rejects a message once if it may be meant for other readers.
   * @param {Room} room
   * @param {string} body
   */
  #confirm_room(room, body) {
    const [title, missed] = [room.title(this.#chat.me), this.#missed];
    [this.#missed, this.#context.missed] = ["", ""];
    if (missed) throw new CommandError(`You are in ${title}, not ${missed}. Send again to post this here.`);
    // A text that returns to the box is put in front of the draft, which may be a command.
    if (body !== this.#warned && /\n\s*\/(msg|tell)\s/i.test(body)) {
      this.#warned = body;
      throw new CommandError(`/msg works only at the start of the text. Send again to post all lines in ${title}.`);
    }
    if (body !== this.#warned && /^\s*(?![/`"'(])[^\p{L}\p{N}\s]+(msg|tell)(\s|$)/iu.test(body)) {
      this.#warned = body;
      throw new CommandError(`Did you mean /msg? Send again to post this in ${title}.`);
    }
  }

  /**
   * @param {Room} room
   * @param {number} seq
   * @param {string} text
   * @param {boolean} is_command
   */
  #submit_edit(room, seq, text, is_command) {
    if (is_command && !room.timeline.get(seq)?.text?.trimStart().startsWith("/")) {
      throw new CommandError("You are editing a message. Select Cancel to run a command.");
    }
    if (!text) return;
    this.#chat.operations.submit({ edit: { room: room.id, seq, text } });
    this.#cancel();
  }

  /**
   * @param {KeyboardEvent} event
   * @returns {void}
   */
  #on_key(event) {
    const { key, shiftKey, altKey } = event;
    if (is_composing(event)) return event.stopPropagation();
    if (altKey && key !== "Enter") return;
    if (!this.#suggestions.on_key(event)) {
      if (key === "Enter" && !shiftKey && !is_touch()) this.#send();
      else if (key === "ArrowUp" && !this.text.value && this.room && this.#chat.account) this.#edit_last(this.room);
      else if (key === "Escape" && !at("cancel").hidden) this.#cancel();
      else return;
    }
    event.preventDefault();
    event.stopPropagation();
  }

  /** @param {Room} room */
  #edit_last(room) {
    try {
      this.edit(last_own_message(this.#chat, room));
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      this.#advise(error.message);
    }
  }

  /**
   * Offers a code block for pasted text whose layout matters.
   * @param {ClipboardEvent} event
   */
  #on_paste({ clipboardData }) {
    const raw = clipboardData?.getData("text/plain").replace(/\r\n?/g, "\n") ?? "";
    const pasted = as_message(raw);
    const has_layout =
      has_columns(pasted) || (pasted.includes("\n") && (/^[ \t]+\S/m.test(pasted) || raw.includes("\x1b")));
    if (!has_layout || `${this.text.value}${pasted}`.includes("```")) return;
    const start = this.text.selectionStart;
    /** @type {() => void} */
    const format = () => {
      const [before, after] = [this.text.value.slice(0, start), this.text.value.slice(start + raw.length)];
      this.fill([before.trimEnd(), "```", pasted, "```", after.trimStart()].filter(Boolean).join("\n"));
    };
    const offer = button("Format as code", format, { class: "plain" });
    this.text.addEventListener("input", () => this.#advise("This looks like a log, a table or code. ", offer), {
      once: true,
    });
  }
}

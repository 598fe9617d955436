// A message box. It is never disabled, and keeps the draft, the reply and the edit of each room or thread.
// All tabs show the same ones.

import { at, button, is_composing, is_touch, make } from "../base/dom.js";
import { phrase } from "../base/names.js";
import { direction } from "../base/rich.js";
import { CommandError, as_input, parse_input } from "../commands/parse.js";
import { last_own_message, last_queued } from "../commands/targets.js";
import { Staging } from "../files/staging.js";
import { plain_text } from "../files/text.js";
import {
  draft_version,
  load_context,
  load_draft,
  place_of,
  save_context,
  save_draft,
  watch_drafts,
} from "../client/drafts.js";
import { message_of } from "../client/connection/session.js";
import { discard } from "../client/withdrawal.js";
import { create_box } from "./box.js";
import { emoji_names } from "./emoji.js";
import { is_long, looks_like_code } from "./paste.js";
import { pick_emoji } from "./pickers.js";
import { one_line } from "./rows.js";
import { Suggestions } from "./suggestions.js";

/** @typedef {import("../client/rooms/rooms.js").Item} Item */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {import("../client/drafts.js").Place} Place */
/**
 * The room's box has `run`, and a thread's box has `reply_details`.
 * @typedef {{sent: () => void, note: (text: string) => void,
 *   run?: (room: Room, name: import("../commands/parse.js").CommandName, rest: string) => void,
 *   reply_details?: (answered: number) => {thread_only: boolean, mention: string}}} Views
 */

/**
 * Removes what no server accepts, and blank lines at either end. The first line keeps its indentation.
 * @type {(typed: string) => string}
 */
const as_message = (typed) =>
  plain_text(typed)
    .trimEnd()
    .replace(/^\s*\n/, "");

/** @type {(text: string) => boolean} */
const is_in_code_block = (text) => text.split("```").length % 2 === 0;

export class Composer {
  /** It is `null` until a room is open, and while the user waits for a new one. @type {Room | null} */
  room = null;
  /** @type {number | undefined} */
  #thread;
  /** @type {import("../client/drafts.js").Context} */
  #context = {};
  /** The title of the room that the user is waiting for. */
  #awaited = "";
  /** A room that the user asked for, but is not in. The next message needs a second Enter. */
  #missed = "";
  /** The text about whose embedded command the user has been warned. */
  #warned = "";
  /** What was stored when the box last read or wrote its draft. If storage is full, the box has newer text. */
  #version = "";
  #parts;
  #suggestions;
  #chat;
  #views;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {string} prefix Starts the ids of its elements.
   * @param {Views} views
   */
  constructor(chat, prefix, views) {
    const form = at(`${prefix}composer`);
    this.#chat = chat;
    this.#views = views;
    this.#parts = create_box(form, prefix);
    this.text = this.#parts.text;
    this.staging = new Staging(this.#parts, views.note);
    this.#suggestions = new Suggestions(chat, this.text, this.#parts.suggestions, Boolean(views.run));
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#send();
    });
    this.#parts.cancel.addEventListener("click", () => this.#cancel());
    this.#parts.emoji.addEventListener("click", () => pick_emoji("Insert an emoji", (emoji) => this.#insert(emoji)));
    this.text.addEventListener("input", () => {
      this.#on_input();
      this.#signal_typing();
    });
    this.text.addEventListener("keydown", (event) => this.#on_key(event));
    this.text.addEventListener("paste", (event) => this.#on_paste(event));
    watch_drafts(() => this.#follow_other_tabs());
  }

  /** @returns {Place | null} */
  get place() {
    return this.room && place_of(this.room, this.#thread);
  }

  /** @returns {string} Where the text goes. */
  get destination() {
    const { room } = this;
    if (!room || this.#thread) return room ? "the thread" : this.#awaited;
    return room.label(this.#chat.me) + (room.privacy === "members" ? " (private)" : "");
  }

  /** @returns {boolean} Whether the box has text that belongs to no room yet, and so is not stored. */
  get has_unsaved_text() {
    return !this.room && this.text.value !== "";
  }

  /**
   * @param {Room} room Text that was typed while there was no room is added to its draft.
   * @param {{thread?: number, has_arrived?: boolean}} options `has_arrived` says that the user was waiting for the room.
   */
  open(room, { thread, has_arrived = false } = {}) {
    const [early, awaited, place] = [this.room ? "" : this.text.value, this.#awaited, place_of(room, thread)];
    [this.room, this.#thread, this.#context, this.#awaited] = [room, thread, load_context(place), ""];
    if (early) {
      save_draft(place, [load_draft(place), early].filter(Boolean).join("\n"));
      this.#context.edit = undefined;
    }
    this.text.value = this.#context.edit?.text ?? load_draft(place);
    this.staging.open(place.key);
    this.#suggestions.close();
    this.#missed = has_arrived ? "" : awaited || (this.#context.missed ?? "");
    if (early) save_context(place, Object.assign(this.#context, { missed: this.#missed }));
    this.#version = draft_version(place);
    this.draw();
    this.#advise(...this.#length_advice());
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
   * Text for a direct conversation that is not open yet must not become another room's draft. This keeps it with its
   * recipients, as a message that was not sent.
   * @param {string} why
   */
  keep_direct_text(why) {
    const { operations } = this.#chat;
    const [people, input] = [operations.opening?.people, parse_input(as_message(this.text.value))];
    if (this.room || !people || !("text" in input) || !input.text) return;
    operations.keep_direct(people, input.text, why);
    [this.text.value, this.#awaited] = ["", ""];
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
   * Puts the text of a message that was not sent in front of a draft.
   * @param {Place} place
   * @param {string} text
   * @returns {boolean} False if one of the two is a command: together they could reach the wrong readers.
   */
  restore(place, text) {
    const parts = [text, load_draft(place)].filter(Boolean);
    if (parts.length > 1 && parts.some((part) => !("text" in parse_input(part)))) return false;
    const draft = parts.join("\n");
    if (place.key === this.place?.key && !this.#context.edit) this.fill(draft);
    else save_draft(place, draft);
    return true;
  }

  /** @param {{seq: number, text?: string}} message */
  edit({ seq, text = "" }) {
    this.#context.edit = { seq, text };
    this.fill(text);
  }

  /**
   * Moves a message that waits or has failed from the outbox into the box, if the box can take it.
   * @param {import("../client/connection/session.js").Sent} sent
   */
  take_back(sent) {
    const { room, place } = this;
    const { text = "", reply_to = 0 } = message_of(sent) ?? {};
    if (!room || !place) return;
    const input = sent.to ? `/msg ${sent.to.join(",")} ${text}` : as_input(text);
    if (this.#context.edit || (!sent.act.edit && !this.restore(place, input))) {
      this.#chat.by.note("Send or clear the text in the message box first.");
      return;
    }
    if (sent.act.edit) this.edit(sent.act.edit);
    const parent = reply_to && reply_to !== sent.thread && this.#chat.lookup.parent(room.id, reply_to);
    if (typeof parent === "object") this.answer(parent);
    if (sent.state === "new") this.#advise("This message is no longer queued. Send it again when it is ready.");
    discard(this.#chat, sent);
  }

  /**
   * Says why a message was not edited or deleted. An edit returns to the box, unless the user has typed on.
   * @param {import("../client/connection/session.js").Sent} sent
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
    this.advise_fault(`Not ${edit ? "edited" : "deleted"}: ${reason}`);
  }

  /** @param {Item} [item] The message that the text answers and quotes. */
  answer(item) {
    if (!this.place) return;
    const draft = this.#without_prefix(load_draft(this.place));
    const reply = item && { seq: item.seq, user: item.user, excerpt: one_line(item), prefix: "" };
    this.#context = { reply };
    this.fill(draft);
  }

  /** Shows where the text goes, and fits the box to it. */
  draw() {
    const { room, text } = this;
    const { edit, reply } = this.#context;
    const replying = reply && [
      make("b", {}, phrase("Reply to ", this.#chat.profiles.label(reply.user))),
      " ",
      make("bdi", {}, reply.excerpt),
    ];
    const context = edit ? ["Editing a message"] : this.#awaited ? [`Opening ${this.#awaited}…`] : (replying ?? []);
    const invitation = this.#thread ? "Reply in the thread" : `Message ${this.destination}`.trim();
    const is_read_only = room?.archived || room?.is_cluster_room;
    text.placeholder = is_read_only
      ? `${room.label(this.#chat.me)} is ${room.archived ? "archived and " : ""}read-only`
      : room && this.#chat.departures.of(room)?.alone
        ? "No one else reads this"
        : invitation;
    text.ariaLabel = room ? `${text.placeholder}, ${room.audience}` : text.placeholder;
    text.dir = direction(text.value);
    text.style.setProperty("height", "auto");
    text.style.setProperty("height", text.value && text.scrollHeight ? `${text.scrollHeight}px` : "auto");
    this.#parts.context.replaceChildren(...context);
    this.#parts.context.hidden = this.#parts.cancel.hidden = !context.length;
    this.#parts.attach.hidden = Boolean(edit || this.#awaited || is_read_only);
  }

  /** @param {string} text */
  advise_fault(text) {
    this.#advise(make("span", { class: "fault" }, text));
  }

  /** Stores what is typed. */
  #on_input() {
    const [{ place }, { edit }] = [this, this.#context];
    this.draw();
    const too_long = this.#length_advice();
    if (too_long.length) this.#advise(...too_long);
    else this.#advise(is_in_code_block(this.text.value) ? "End the code with ```, or send it with Ctrl+Enter." : "");
    if (!place) return;
    if (edit) edit.text = this.text.value;
    else save_draft(place, this.text.value);
    save_context(place, this.#context);
    this.#version = draft_version(place);
  }

  /** Shows what another tab has typed, sent or canceled in the same room or thread. */
  #follow_other_tabs() {
    const { room, place } = this;
    if (!room || !place || draft_version(place) === this.#version) return;
    const missed = this.#context.missed ? "" : this.#missed;
    this.open(room, { thread: this.#thread });
    // A confirmation that only this tab owes is not stored.
    this.#missed ||= missed;
  }

  /** A command may be for other readers, or for none. */
  #signal_typing() {
    const { value } = this.text;
    const is_message = value.trim() !== "" && !value.trimStart().startsWith("/") && !this.#context.edit;
    if (this.room && is_message) this.#chat.typing.signal(this.room.id, this.#thread);
  }

  /** @param {string} text */
  #insert(text) {
    this.text.setRangeText(text, this.text.selectionStart, this.text.selectionEnd, "end");
    this.#on_input();
    this.focus();
  }

  /** @param {...(string | HTMLElement)} parts */
  #advise(...parts) {
    this.#parts.advice.replaceChildren(...parts.filter(Boolean));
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
    if (!this.place) {
      this.keep_direct_text("Not sent, because you canceled the conversation.");
      // The user knows that the wait is over, so only text that was typed during it needs a confirmation.
      if (!this.text.value) this.#awaited = "";
      return this.#chat.operations.cancel_opening();
    }
    const draft = load_draft(this.place);
    const { edit, reply } = this.#context;
    const text = edit ? draft : this.#without_prefix(draft);
    this.#context = edit ? { reply } : {};
    return this.fill(text);
  }

  /** Sends the message or runs the command. If that is not possible, keeps the text and says why. */
  #send() {
    const typed = this.text.value;
    this.#suggestions.close();
    const too_long = this.#length_advice();
    if (too_long.length) {
      this.#advise("Not sent. ", ...too_long);
      return;
    }
    try {
      this.#submit(typed);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      this.fill(typed);
      this.advise_fault(error.message);
    }
  }

  /**
   * @param {string} typed
   * @returns {void}
   */
  #submit(typed) {
    const { room } = this;
    const { operations } = this.#chat;
    const { edit, reply } = this.#context;
    const body = emoji_names().replace(as_message(edit ? typed : this.#without_prefix(typed)));
    // A command after the mention of a reply is still a command.
    const input = parse_input(body);
    if (edit && room) return this.#submit_edit(room, edit.seq, body, !("text" in input));
    if ("error" in input) throw new CommandError(input.error);
    const [people, { run }] = [operations.opening?.people, this.#views];
    if ("command" in input && !run) throw new CommandError("Commands work only in the room’s own message box.");
    if (!room && !(people && "text" in input)) {
      throw new CommandError(
        `${this.#awaited ? `${this.#awaited} is not open yet` : "No room is open"}. Your text stays here.`,
      );
    }
    if (!room || "command" in input) {
      this.fill("");
      if ("text" in input) return void (body && operations.post_direct(people ?? [], input.text));
      return run?.(/** @type {Room} */ (room), input.command, input.rest);
    }
    if (body || this.staging.has_files) this.#confirm_room(room, body);
    const files = this.staging.take();
    if (!body && !files.length) return;
    this.#post(room, input.text, files, reply && typed.startsWith(reply.prefix) ? reply.prefix : "");
    this.#context = {};
    this.fill("");
    return this.#views.sent();
  }

  /**
   * @param {Room} room
   * @param {string} body
   * @param {import("../files/uploads.js").LocalFile[]} files
   * @param {string} typed_mention The mention that the reply started with, if the user has kept it.
   * @returns {void}
   */
  #post(room, body, files, typed_mention) {
    const { operations, uploads, membership } = this.#chat;
    const reply_to = this.#context.reply?.seq ?? this.#thread;
    const details = reply_to ? this.#views.reply_details?.(reply_to) : undefined;
    const prefix = details && !body.includes(details.mention.trim()) ? details.mention : typed_mention;
    // Block syntax counts only at the start of a line.
    const text = (prefix && /^(\s|```|[-*>] |\d+\. )/.test(body) ? `${prefix.trim()}\n` : prefix) + body;
    const reply = { reply_to, thread: this.#thread, thread_only: details?.thread_only || undefined };
    room.stays_unread = false;
    if (!files.length) return operations.post(room, text, reply);
    membership.join(room);
    return void uploads.send(room.id, text.trimEnd(), files, reply);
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
    if (body !== this.#warned && /\n\s*\/(msg|tell|dm)\s/i.test(body)) {
      this.#warned = body;
      throw new CommandError(`/msg works only at the start of the text. Send again to post all lines in ${title}.`);
    }
    if (body !== this.#warned && /^\s*(?![/`"'(])[^\p{L}\p{N}\s]+(msg|tell|dm)(\s|$)/iu.test(body)) {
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
    this.#chat.operations.submit({ edit: { room: room.id, seq, text } }, { thread: this.#thread });
    this.#cancel();
  }

  /**
   * @param {KeyboardEvent} event
   * @returns {void}
   */
  #on_key(event) {
    const { key, shiftKey, altKey, ctrlKey, metaKey } = event;
    if (is_composing(event)) return event.stopPropagation();
    if (altKey && key !== "Enter") return;
    if (!this.#suggestions.on_key(event)) {
      const is_line_break = shiftKey || is_touch() || is_in_code_block(this.text.value);
      if (key === "Enter" && (ctrlKey || metaKey || !is_line_break)) this.#send();
      else if (key === "ArrowUp" && !this.text.value && this.room) this.#edit_last(this.room);
      else if (key === "Escape" && !this.#parts.cancel.hidden) this.#cancel();
      else return;
    }
    event.preventDefault();
    event.stopPropagation();
  }

  /** @param {Room} room */
  #edit_last(room) {
    const queued = last_queued(this.#chat, room, this.#thread ?? null);
    try {
      if (queued) this.take_back(queued);
      else if (this.#chat.account) this.edit(last_own_message(this.#chat, room, this.#thread ?? null));
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      this.#advise(error.message);
    }
  }

  /**
   * @param {number} [start] With `end`, the part of the text that is offered as a file.
   * @param {number} [end]
   * @returns {(string | HTMLElement)[]} What to say if the text is too long to send, or else nothing.
   */
  #length_advice(start = 0, end = this.text.value.length) {
    const problem = this.#chat.operations.check_length(as_message(this.text.value));
    return problem ? [make("span", { class: "fault" }, problem), " ", this.#file_offer(start, end)] : [];
  }

  /**
   * @param {number} start
   * @param {number} end
   * @returns {HTMLElement | string} The button that turns a part of the text into an attachment, if there can be one.
   */
  #file_offer(start, end) {
    const { value } = this.text;
    const rest = value.slice(0, start) + value.slice(end);
    // The file of a `/msg` would go to the open room.
    if (!this.room || this.#parts.attach.hidden || "command" in parse_input(value)) return "";
    /** @type {() => void} */
    const attach = () => {
      const file = new Blob([value.slice(start, end)]);
      this.staging.put_back({ name: "pasted.txt", size: file.size, content: Promise.resolve(file) });
      this.fill(rest);
    };
    return button("Attach as a file", attach, { class: "plain" });
  }

  /**
   * Offers a code block for pasted text whose layout matters, and a file for long text.
   * @param {ClipboardEvent} event
   */
  #on_paste({ clipboardData }) {
    const raw = clipboardData?.getData("text/plain").replace(/\r\n?/g, "\n") ?? "";
    const start = this.text.selectionStart;
    if (raw) this.text.addEventListener("input", () => this.#advise_on_paste(raw, start), { once: true });
  }

  /**
   * @param {string} raw
   * @param {number} start Where it was inserted.
   */
  #advise_on_paste(raw, start) {
    const { value } = this.text;
    const end = start + raw.length;
    /** @type {() => void} */
    const format = () => {
      const parts = [value.slice(0, start).trimEnd(), "```", as_message(raw), "```", value.slice(end).trimStart()];
      this.fill(parts.filter(Boolean).join("\n"));
    };
    const too_long = this.#length_advice(start, end);
    const file = is_long(raw) ? this.#file_offer(start, end) : "";
    if (too_long.length) {
      this.#advise(...too_long);
    } else if (looks_like_code(raw.trimEnd()) && !value.includes("```")) {
      const code = button("Format as code", format, { class: "plain" });
      this.#advise("This looks like a log, a table or code. ", code, file);
    } else if (file) {
      this.#advise("This is a long text. ", file);
    }
  }
}

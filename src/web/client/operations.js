// Turns what the user wants into operations, and handles their outcomes. Buttons and commands share this.

import { WARNINGS } from "../base/definitions.js";
import { no_destination_warning } from "../commands/alert_settings.js";
import { as_input } from "../commands/parse.js";
import { describe_next_handover } from "../commands/rotation.js";
import { excerpt } from "../files/attachment.js";
import { detach_drafts } from "./drafts.js";
import { message_of } from "./connection/session.js";
import { full_text } from "./rooms/timeline.js";
import { undo_withdrawn } from "./withdrawal.js";

/** @import { Operation, Outcome } from "./protocol.js" */

/** At four bytes each, this many characters fit into a reminder. */
const REMINDER_LENGTH_MAX = 120;

/** @typedef {import("./rooms/rooms.js").Item} Item */
/** @typedef {import("./rooms/rooms.js").Room} Room */
/** @typedef {import("./connection/session.js").Sent} Sent */
/** `thread` is the thread in whose box the user has written. @typedef {{reply_to?: number, thread?: number, thread_only?: boolean}} Reply */

/** @type {(names: string[]) => string} */
export const at_names = (names) => names.map((name) => `@${name}`).join(", ");

/**
 * Returns the number of the message whose thread an item belongs to. Threads are flat.
 * @type {(item: Item) => number}
 */
export const thread_of = (item) => item.thread ?? item.reply_to ?? item.first_seq ?? item.seq;

/** A server of the previous release rejects these without saying which operation it means, so a query precedes them. */
const NEWEST = ["reopen", "escalation_steps", "on_call", "monitor", "paging_threshold", "take_limit"];

/**
 * Adds to the server's text what only the operation says.
 * @param {Operation} act
 * @param {{code?: string, text?: string}} outcome
 * @returns {string}
 */
export function describe_rejection(
  { escalation, escalation_steps, on_call, paging_threshold, take_limit, rotation, end_rotation, override },
  { code, text = "" },
) {
  if ((paging_threshold || take_limit) && code === "not_permitted")
    return "Only the room’s moderators can change how it pages.";
  if ((rotation || end_rotation) && code === "not_permitted")
    return "Only the room’s moderators can change its rotation.";
  /** @type {{users: string[]}[] | undefined} */
  const steps = escalation ? [escalation] : escalation_steps?.steps;
  if (steps && code === "not_permitted") return "Only the room’s moderators can change its escalation.";
  const named = steps?.flatMap(({ users }) => users).filter((user) => user.toLowerCase() !== "oncall");
  const users = [...new Set(named ?? (on_call ?? rotation ?? override)?.users)];
  return users.length && (code === "no_such_account" || code === "not_reader")
    ? `${users.join(" or ")}: ${text}`
    : text;
}

export class Operations {
  /**
   * The room that the user has asked for and that does not exist yet. `people` are those of a direct message.
   * @type {{sent: Sent, title: string, people?: string[], room?: Room} | null}
   */
  opening = null;
  /** @type {WeakMap<Sent, (outcome: Outcome) => void>} */
  #awaited = new WeakMap();
  #chat;

  /** @param {import("./chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /**
   * Submits an operation. A text that no server would accept stays in the outbox as failed.
   * @param {Operation} act
   * @param {Partial<Sent>} [details]
   */
  submit(act, details = {}) {
    const { session, rooms, by, me } = this.#chat;
    if (NEWEST.some((kind) => kind in act)) {
      this.perform_if_supported(act).then((outcome) => {
        if (outcome.code) by.note(describe_rejection(act, outcome));
        else this.#check_destinations(act);
      });
      return;
    }
    const message = act.post ?? act.edit;
    const why = this.check_length(message?.text ?? "");
    const room = rooms.get(message?.room ?? 0);
    const room_name = room && (room.privacy === "direct" ? room.title(me) : room.name);
    const former_text = act.edit && room?.timeline.get(act.edit.seq)?.text;
    const extra = { ...details, room_name, draft_name: room?.name, former_text };
    if (why) session.keep([{ ...extra, n: 0, act, at: Date.now(), state: "failed", why, is_long: true }]);
    else session.do(act, extra);
    by.sent();
  }

  /**
   * Warns if an operation has taken everyone off call, or has named users whom the cluster cannot notify by itself.
   * @param {Operation} act
   * @returns {Promise<void>}
   */
  async #check_destinations({ escalation, escalation_steps, on_call }) {
    if (on_call?.users.length === 0) return this.#chat.by.note(`Warning: ${WARNINGS.NO_ONE_ON_CALL}.`, true);
    const room = (escalation ?? escalation_steps ?? on_call)?.room;
    const settings = room ? await this.#chat.ask({ type: "alert_settings", room }) : {};
    if (on_call && describe_next_handover(settings)) this.#chat.by.note(describe_next_handover(settings));
    const warning = no_destination_warning(settings);
    if (warning) this.#chat.by.note(warning, true);
  }

  /**
   * Submits an operation whose outcome the caller reports.
   * @param {Operation} act
   * @returns {Promise<{code?: string, text?: string}>}
   */
  perform(act) {
    return new Promise((done) => this.#awaited.set(this.#chat.session.do(act), done));
  }

  /**
   * Like `perform`, for one of the newest operations.
   * @param {Operation} act
   * @returns {Promise<{code?: string, text?: string}>}
   */
  async perform_if_supported(act) {
    const unavailable = "This is unavailable until all servers are upgraded.";
    if (!this.#chat.supports(act)) return { code: "not_yet", text: unavailable };
    const { code, text } = await this.#chat.ask({ type: "alert_settings", after: [Number.MAX_SAFE_INTEGER, ""] });
    if (code) return { code, text: code === "malformed" ? unavailable : text };
    const outcome = this.perform(act);
    this.#chat.by.sent();
    return outcome;
  }

  /**
   * @param {string} text
   * @returns {string} An error message if the text is too long to send, or else an empty string.
   */
  check_length(text) {
    const max = this.#chat.text_bytes_max;
    return new TextEncoder().encode(text).length > max
      ? `Message exceeds the ${Math.floor(max / 1024)} KiB limit.`
      : "";
  }

  /**
   * @param {Room} room
   * @param {string} text
   * @param {Reply} reply
   */
  post(room, text, { reply_to, thread, thread_only } = {}) {
    this.#chat.membership.join(room);
    this.submit({ post: { room: room.id, text, reply_to, thread_only } }, { thread });
  }

  /**
   * Returns the mention that a reply starts with, unless the parent's author is known to follow the thread.
   * @param {Item} parent
   * @returns {string}
   */
  reply_prefix({ room, user, event, bot }) {
    const is_direct = this.#chat.rooms.get(room)?.privacy === "direct";
    return is_direct || bot || event !== "message" || user === this.#chat.me ? "" : `@${user} `;
  }

  /**
   * Sends a direct message without opening the conversation.
   * @param {string[]} people
   * @param {string} text
   */
  post_direct(people, text) {
    if (!this.check_length(text)) this.#chat.session.do({ gather: { name: null, people } }, { is_quiet: true });
    this.submit({ post: { room: null, text } }, { to: people });
  }

  /**
   * Stores a direct message that is sent only if the user retries it.
   * @param {string[]} people
   * @param {string} text
   * @param {string} why
   */
  keep_direct(people, text, why) {
    const act = { post: { room: null, text } };
    this.#chat.session.keep([{ n: 0, act, to: people, at: Date.now(), state: "failed", why }]);
    this.#chat.by.sent();
  }

  /** @param {Sent} sent A message that has failed. */
  retry(sent) {
    this.#chat.session.drop(sent);
    if (sent.to && sent.act.post) this.post_direct(sent.to, sent.act.post.text);
    else this.submit(sent.act, { thread: sent.thread });
  }

  /**
   * @param {"take" | "release" | "settle" | "reopen"} action
   * @param {{room: number, seq: number}} message
   */
  handle(action, message) {
    // A computed key has no literal type.
    this.submit(/** @type {Operation} */ (/** @type {unknown} */ ({ [action]: message })));
  }

  /**
   * Adds the user's reaction, or removes it if it is there.
   * @param {Item} item
   * @param {string} sign
   */
  react({ room, seq, reactions }, sign) {
    this.submit({ react: { room, seq, sign, on: !reactions?.get(sign)?.has(this.#chat.me) } });
  }

  /**
   * @param {Item} item
   * @param {boolean} on
   */
  pin({ room, seq, first_seq, pin }, on) {
    this.submit({ pin: { room, seq: pin?.seq ?? first_seq ?? seq, on } });
  }

  /**
   * @param {Item} item
   * @param {number} every_ms
   */
  remind(item, every_ms) {
    const whole = [...excerpt({ ...item, text: full_text(item) }, 4 * REMINDER_LENGTH_MAX).replace(/\s+/g, " ")];
    const text = whole.slice(0, REMINDER_LENGTH_MAX).join("") + (whole.length > REMINDER_LENGTH_MAX ? "…" : "");
    this.submit({ remind: { room: item.room, seq: item.reminder?.seq ?? item.seq, text, every_ms } });
  }

  /**
   * Creates a room and opens it.
   * @param {string} name
   * @param {{is_private?: boolean, reuse_name?: boolean}} options Following a link must not reuse the name of a former
   *   private room.
   */
  create(name, { is_private = false, reuse_name = true } = {}) {
    this.#open(is_private ? { gather: { name, people: [] } } : { create: { room: name, reuse_name } }, { title: name });
  }

  /** @param {string[]} people The other participants of the conversation to open. */
  open_direct(people) {
    const { rooms, by, account } = this.#chat;
    /** @type {(names: string[]) => string} */
    const key = (names) => [...new Set(names.map((name) => name.toLowerCase()))].sort().join(" ");
    const wanted = key([...people, account ?? ""]);
    const room = [...rooms.values()].find(
      ({ privacy, participants }) => privacy === "direct" && key(participants) === wanted,
    );
    if (room) by.open(room);
    else this.#open({ gather: { name: null, people } }, { title: at_names(people), people });
  }

  /** Stays in the current room, and withdraws the creation of the new one if no server has received it. */
  cancel_opening() {
    if (this.opening) this.#chat.session.withdraw(this.opening.sent);
    this.stop_waiting();
  }

  /** Stays in the current room instead of the one that is being created. */
  stop_waiting() {
    this.opening = null;
    this.#chat.by.opening();
  }

  /**
   * Turns unsent messages into drafts, because the room ids in them belong to a replaced history.
   * @param {Sent[]} outbox
   * @param {import("../files/uploads.js").Upload[]} [uploads]
   */
  return_to_drafts(outbox, uploads = []) {
    const { rooms, by } = this.#chat;
    const unsent = [
      ...outbox.map((sent) => ({ text: message_of(sent)?.text ?? "", name: sent.draft_name ?? sent.room_name ?? "" })),
      ...uploads.map(({ text, room }) => ({ text, name: rooms.get(room)?.name ?? "" })),
    ].filter(({ text }) => text);
    // The conversation of a `/msg` may not exist, so its text has no message box to return to.
    const [drafts, direct] = [unsent.filter(({ name }) => name), unsent.filter(({ name }) => !name)];
    detach_drafts(drafts.map(({ name, text }) => ({ name, text: as_input(text) })));
    by.drafts();
    const notes = [
      { list: drafts, start: "These messages from before the restore may not have been sent, and are now drafts" },
      { list: direct, start: "These direct messages from before the restore may not have been sent" },
    ].filter(({ list }) => list.length);
    for (const { list, start } of notes) by.note(`${start}: ${list.map(({ text }) => `“${text}”`).join(" ")}`, true);
  }

  /**
   * @param {Sent} sent
   * @param {Outcome} outcome
   */
  on_outcome(sent, outcome) {
    const { uploads, rooms, inbox, outbox, by } = this.#chat;
    const { post, create, join, gather, remove, rename, place, notification_level } = sent.act;
    if (sent.withdrawn && !outcome.code) undo_withdrawn(this.#chat, sent.withdrawn, sent.former_text, outcome);
    if (sent.withdrawn || uploads.on_outcome(sent, outcome)) return;
    const awaited = this.#awaited.get(sent);
    awaited?.(outcome);
    if (awaited) return;
    if (place) rooms.leaving.delete(place.room);
    const room = rooms.get(outcome.room ?? remove?.room ?? 0);
    // The cluster creates rooms only on an explicit request, and the name is not that of a former private room.
    if (create?.reuse_name === false && outcome.code === "no_such_room") this.create(create.room);
    else if (outcome.code) this.#on_rejected(sent, outcome);
    else if ((create || gather) && outcome.name !== undefined) this.#on_created(sent, outcome);
    else if (join && !room) rooms.refresh();
    else if (remove && room) rooms.forget(room);
    else if (notification_level || sent.act.mark_unread) inbox.reload();
    else if (sent.act.escalation) this.#check_destinations(sent.act);
    else if (rename) outbox.rename(rename.name);
    else if (post && room) room.last_own_position = outcome.position ?? 0;
    // Merged with other notes, this could be taken for the confirmation of another message.
    if (sent.to && !outcome.code && room !== this.#chat.room) by.note(`Sent to ${at_names(sent.to)}.`, true);
    by.counts();
  }

  /**
   * @param {Sent} sent
   * @param {{code: string, text: string}} outcome
   */
  #on_rejected(sent, { code, text }) {
    const { rooms, session, by, me } = this.#chat;
    const message = message_of(sent);
    const room = message && rooms.get(message.room);
    if (code === "not_yet" && sent.act.post?.reply_to && session.sent.includes(sent)) {
      // During an upgrade, a reply is posted as an ordinary message.
      delete sent.act.post.reply_to;
      delete sent.thread;
      this.retry(sent);
    } else if (rooms.get((sent.act.edit ?? sent.act.delete)?.room ?? 0) === this.#chat.room) {
      by.change_refused(sent, text);
    } else if (message) {
      if (room && room !== this.#chat.room) by.note(`A message to ${room.title(me)} was not sent: ${text}`);
      rooms.report_stranded();
    } else if (!sent.is_quiet) {
      // An aborted deletion ends with this code. The server sends the cause separately.
      const is_aborted = sent.act.remove && code === "busy";
      by.note(is_aborted ? "Nothing was deleted. Try again." : describe_rejection(sent.act, { code, text }));
    }
    if (this.opening?.sent === sent) {
      by.opening_failed(text);
      this.stop_waiting();
    }
  }

  /**
   * @param {Operation} act
   * @param {{title: string, people?: string[]}} destination
   */
  #open(act, destination) {
    this.opening = { sent: this.#chat.session.do(act), ...destination };
    this.#chat.by.opening();
  }

  /**
   * @param {Sent} sent
   * @param {Extract<Outcome, {name: string}>} outcome
   * @returns {Promise<void>}
   */
  async #on_created(sent, outcome) {
    const { rooms, membership, by, me } = this.#chat;
    const { gather } = sent.act;
    const privacy = gather ? (gather.name ? "members" : "direct") : "everybody";
    const room = rooms.get(outcome.room) ?? rooms.update({ ...outcome, privacy, seq: 0 });
    // Only the list has the user's role, and the name under which the user finds the room.
    await rooms.refresh();
    if (sent.is_quiet) return;
    membership.join(room);
    if (this.opening?.sent === sent) by.open((this.opening.room = room));
    else if (room !== this.#chat.room) by.note(`${room.title(me)} is ready.`);
  }
}

// Tracks what the user has not read in all rooms, and reports what deserves a notification.

import { NAMESPACE, always } from "../base/store.js";
import { Inbox } from "./inbox.js";
import { find_mentions, is_mentioned } from "./mentions.js";
import { is_firing, is_message } from "./timeline.js";

/** @typedef {import("./inbox.js").InboxItem} InboxItem */
/** @typedef {import("./rooms.js").Room} Room */
/** @typedef {import("./timeline.js").Item} Item */

/** What an inbox item reveals about a room that is not known yet. @type {Record<string, string>} */
const PRIVACY_BY_REASON = { direct: "direct", invitation: "members" };

export class Unread {
  /** The read markers that this browser's tabs share. @type {Record<number, number>} */
  #stored = always.get("read", {});
  #is_storing = false;
  /** The inbox items whose replies were read here. A loaded item may not reflect that yet. @type {Set<number>} */
  #read_replies = new Set();
  #chat;

  /** @param {import("./chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    this.inbox = new Inbox(
      (request) => chat.ask(request),
      () => this.#on_inbox(),
      (item, is_new) => this.#on_inbox_item(item, is_new),
    );
    addEventListener("storage", ({ key }) => {
      if (key === `${NAMESPACE}marked_unread`) this.#set_back(always.get("marked_unread", {}));
      if (key !== `${NAMESPACE}read`) return;
      this.#stored = always.get("read", {});
      for (const { id, reading } of chat.rooms.values()) if (id in this.#stored) reading.read(this.#stored[id]);
      chat.by.counts();
    });
  }

  /** @returns {boolean} Whether mentions come from the inbox, and not from the messages of the followed rooms. */
  get has_inbox() {
    return this.#chat.account !== null && this.inbox.watcher.status !== "unsupported";
  }

  /**
   * @param {InboxItem} item
   * @returns {boolean}
   */
  includes({ id, room_id, seq, unread, reason, in_thread }) {
    const reading = this.#chat.rooms.get(room_id)?.reading;
    if (!unread || !reading) return false;
    if (in_thread) return !this.#read_replies.has(id);
    // Only the server counts a mention that an edit has added to a message that was read.
    if (reason === "mention" && reading.listed_mentions > reading.known_mentions) return true;
    return seq ? seq > reading.seq : !reading.read_at;
  }

  /** Forgets all read markers and the inbox, because the history has changed. */
  reset() {
    this.#stored = {};
    this.#read_replies.clear();
    always.set("read", null);
    this.inbox.reset();
  }

  /** @param {Room} room */
  restore_marker({ id, reading }) {
    if (id in this.#stored) reading.advance(this.#stored[id]);
  }

  /**
   * Records that a room's messages up to `seq` were on screen.
   * @param {Room} room
   * @param {number} seq
   */
  mark_read(room, seq) {
    if (this.#chat.rooms.get(room.id) !== room) return;
    if (seq <= (room.reading.marker ?? -1)) {
      if (seq < room.seq || !room.reading.listed_mentions) return;
      room.reading.read_again();
    }
    // Looking at old history does not make the messages up to the baseline unread.
    room.reading.read(Math.max(seq, Number.isFinite(room.reading.seq) ? room.reading.seq : 0));
    if (!room.unread) room.is_anchored = false;
    this.save_marker(room);
    this.#chat.by.counts();
  }

  /**
   * Marks replies that stay in their threads as read, on all of the user's devices. Reading the room does not.
   * @param {Room} room
   * @param {(item: InboxItem) => boolean} is_seen
   */
  read_replies(room, is_seen) {
    const items = this.inbox.items.filter(
      (item) => item.in_thread && item.room_id === room.id && this.includes(item) && is_seen(item),
    );
    if (!items.length) return;
    for (const item of items) {
      item.unread = false;
      this.#read_replies.add(item.id);
    }
    const replies = items.map(({ seq }) => seq);
    this.#chat.session.do({ read_replies: { room: room.id, replies } }, { is_quiet: true });
    this.#count_replies();
    this.#chat.by.counts();
  }

  /**
   * Makes a message and all later ones unread, on all of the user's devices.
   * @param {Room} room
   * @param {number} seq
   */
  mark_unread(room, seq) {
    const [change, chat] = [{ room: room.id, seq }, this.#chat];
    this.#set_back(change);
    always.set("read", this.#stored);
    always.set("marked_unread", { ...change, at: Date.now() });
    if (chat.account) chat.operations.submit({ mark_unread: change });
  }

  /** @param {{room: number, seq: number}} change */
  #set_back({ room: id, seq }) {
    const room = this.#chat.rooms.get(id);
    this.#stored[id] = seq - 1;
    if (!room) return;
    room.reading.set_back(seq - 1);
    room.stays_unread = room.is_open;
    for (const item of room.timeline.all.filter((it) => it.seq >= seq && this.#is_uncounted(it))) {
      room.reading.uncounted.add(item.seq);
    }
    this.#chat.by.counts();
  }

  /**
   * @param {Item} event
   * @returns {boolean}
   */
  #is_own(event) {
    const { me } = this.#chat;
    // A script with the user's token can alert or mention the user.
    const is_posted = event.seq > 0 && event.session > 0;
    return is_posted && event.user === me && !is_firing(event) && !find_mentions(event.text ?? "", [me]).length;
  }

  /** @type {(event: Item) => boolean} */
  #is_uncounted = (event) => this.#is_own(event) || event.thread_only === true || event.event === "removed";

  /**
   * Stores a room's read marker in the browser and on the server, if it has changed.
   * @param {Room} room
   */
  save_marker({ id, seq, reading, archived }) {
    const chat = this.#chat;
    // A room that the user has not read needs a marker only for its count in the sidebar.
    if (!reading.read_at && (archived || chat.membership.has_left(id))) return;
    // Until the inbox is loaded, it may still move the baseline back.
    if (reading.marker === null && (this.inbox.watcher.status !== "loading" || !always.get("account", "")))
      reading.anchor(seq);
    if (reading.marker === null || chat.is_left) return;
    if (chat.account && chat.session.is_open && chat.has_quorum && reading.take_unsaved()) {
      chat.link.send({ type: "seen", room: id, seq: reading.marker, skip_replies: true });
    }
    // After a reload, a copy of a stored marker would undo "Mark as unread" on another device.
    const is_copied = !chat.account || !reading.is_stored;
    if (is_copied ? reading.marker <= (this.#stored[id] ?? -1) : !(this.#stored[id] <= reading.marker)) return;
    if (is_copied) this.#stored[id] = reading.marker;
    else delete this.#stored[id];
    if (this.#is_storing) return;
    // A room list changes many markers at once.
    this.#is_storing = true;
    queueMicrotask(() => {
      this.#is_storing = false;
      if (!chat.is_left) always.set("read", this.#stored);
    });
  }

  /**
   * Reloads the inbox if the room list shows that a mention was withdrawn, or read on another device.
   * @param {Room[]} listed
   */
  on_room_list(listed) {
    const is_outdated = listed.some(({ reading }) => reading.known_mentions > reading.listed_mentions);
    if (this.has_inbox && is_outdated) this.inbox.reload();
  }

  /**
   * Counts a room's next event.
   * @param {Room} room
   * @param {Item} event
   * @param {Item} [message] The message that it added or changed.
   */
  on_event(room, event, message) {
    const is_own = this.#is_own(event) && !room.stays_unread;
    if (this.#is_uncounted(event)) room.reading.uncounted.add(event.seq);
    if (event.event === "deleted" && event.of) room.reading.uncounted.add(event.of);
    const is_rewrite = event.event === "edited" || event.event === "deleted";
    if (is_own && event.seq === room.reading.seq + 1) this.mark_read(room, event.seq);
    if (event.seq) this.save_marker(room);
    if (!this.has_inbox) {
      if (event.seq || is_rewrite) this.#count_without_inbox(room, event, message);
    } else if (is_rewrite && event.position > room.told) {
      if (this.inbox.items.some((item) => item.room_id === room.id && item.seq === event.of)) this.inbox.reload();
      if (room.reading.listed_mentions) this.#chat.rooms.look_up(room.name);
    }
  }

  /**
   * @param {Room} room
   * @param {Item} event
   * @param {Item} [message]
   */
  #count_without_inbox(room, event, message) {
    const { me, by, alerts } = this.#chat;
    const { mentioned } = room.reading;
    const seq = event.of ?? event.seq;
    const [was_mention, is_mention] = [mentioned.has(seq), is_mentioned(message ?? event, me)];
    if (is_mention) mentioned.add(seq);
    else mentioned.delete(seq);
    if (event.position <= room.told || event.user === me) return;
    if (is_mention && !was_mention) by.notify(room, { ...event, reason: "mention" });
    else if (is_message(event) && room.privacy === "direct") by.notify(room, { ...event, reason: "direct" });
    else if (is_firing(event) && alerts.watcher.status === "unsupported" && !this.#chat.membership.has_left(room.id))
      by.notify(room, { ...event, reason: "alert" });
  }

  /**
   * @param {InboxItem} item
   * @param {boolean} is_new
   */
  #on_inbox_item(item, is_new) {
    const room = this.#chat.rooms.discover(item, PRIVACY_BY_REASON[item.reason]);
    room.seq = Math.max(room.seq, item.seq);
    if (item.seq && item.unread) room.reading.count_from(item.seq);
    else if (item.seq && !item.in_thread && !room.reading.is_stored) room.reading.advance(item.seq);
    if (is_new && item.seq && item.seq <= room.reading.seq) this.#chat.rooms.look_up(room.name);
    if (is_new || (item.unread && !this.#read_replies.has(item.id))) this.#chat.by.inbox_item(room, item);
    if (is_new) this.#chat.by.notify(room, item);
  }

  /** Takes the rooms' mentions from the inbox. */
  #on_inbox() {
    const { rooms, by } = this.#chat;
    if (this.has_inbox) rooms.forEach((room) => room.reading.mentioned.clear());
    const oldest = this.inbox.items[0]?.id ?? 0;
    for (const id of this.#read_replies) if (id < oldest) this.#read_replies.delete(id);
    this.#count_replies();
    for (const { reason, room_id, seq } of this.inbox.items) {
      if (reason === "mention" || reason === "escalation") rooms.get(room_id)?.reading.mentioned.add(seq);
    }
    rooms.forEach((room) => this.save_marker(room));
    by.counts();
  }

  /** Takes the rooms' replies from the inbox. */
  #count_replies() {
    const { rooms } = this.#chat;
    rooms.forEach((room) => (room.reading.replied = []));
    for (const item of this.inbox.items) {
      const is_counted = item.in_thread ? this.includes(item) : item.thread && item.reason !== "mention";
      if (is_counted) rooms.get(item.room_id)?.reading.replied.push(item);
    }
  }
}

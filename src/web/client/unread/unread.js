// Records what the user reads, and reports what deserves a notification. The server counts what an account has not read.
// A guest has no state there, so its messages are counted here.

import { NAMESPACE, always } from "../../base/store.js";
import { Inbox } from "./inbox.js";
import { find_mentions, is_mentioned } from "../mentions.js";
import { ReplyReads } from "./reply_reads.js";
import { StoredMarkers } from "./stored_markers.js";
import { is_firing, is_message } from "../rooms/timeline.js";
import { UnreadList } from "./unread_list.js";

/** @typedef {import("./inbox.js").InboxItem} InboxItem */
/** @typedef {import("../rooms/rooms.js").Room} Room */
/** @typedef {import("../rooms/timeline.js").Item} Item */

/** What an inbox item reveals about a room that is not known yet. @type {Record<string, string>} */
const PRIVACY_BY_REASON = { direct: "direct", invitation: "members" };

export class Unread {
  /** The read markers that the server has not reported. */
  #pending;
  /** Where each room was when a guest first saw it listed. */
  #baselines;
  /** The messages that mention a guest, as `ROOM/SEQ`. Editing one does not notify again. @type {Set<string>} */
  #known_mentions = new Set();
  #chat;

  /** @param {import("../chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    this.inbox = new Inbox(
      (request) => chat.ask(request),
      () => chat.by.counts(),
      (item, is_new) => this.#on_inbox_item(item, is_new),
    );
    this.list = new UnreadList(chat);
    this.replies = new ReplyReads(chat);
    this.#baselines = new StoredMarkers(chat, "baselines");
    this.#pending = new StoredMarkers(chat, "read", () => {
      for (const { id, reading } of chat.rooms.values()) {
        const seq = this.#pending.get(id) ?? -1;
        if (seq > reading.seq) reading.read(seq);
      }
      chat.by.counts();
    });
    addEventListener("storage", ({ key }) => {
      if (key === `${NAMESPACE}marked_unread`) this.#set_back(always.get("marked_unread", {}));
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
  includes({ room_id, seq, unread, in_thread }) {
    const reading = this.#chat.rooms.get(room_id)?.reading;
    if (!reading) return false;
    if (seq > (reading.listed_until ?? -1))
      return unread && (in_thread || !seq || !reading.is_known || seq > reading.seq);
    return in_thread ? reading.replies.has(seq) : reading.is_unread(seq);
  }

  /**
   * @param {Room} room
   * @returns {boolean} Whether the unread list has loaded, and has caught up with the room's items in the inbox.
   */
  are_mentions_known({ id, reading }) {
    const { status } = this.list.watcher;
    if (!this.#chat.account || status === "unsupported") return true;
    /** @type {(item: InboxItem) => boolean} */
    const is_unlisted = ({ room_id, seq, unread }) => room_id === id && unread && seq > (reading.listed_until ?? 0);
    return status !== "loading" && !this.inbox.items.some(is_unlisted);
  }

  /** @returns {number} The number of unread inbox items. A server of an earlier release tells only about the latest. */
  get inbox_count() {
    if (this.list.watcher.status === "unsupported") return this.inbox.items.filter((it) => this.includes(it)).length;
    return [...this.#chat.rooms.values()].reduce((sum, { reading }) => sum + reading.notified.size, 0);
  }

  /** Forgets all read markers and the inbox, because the history has changed. */
  reset() {
    this.#pending.clear();
    this.#baselines.clear();
    this.#known_mentions.clear();
    always.set("last_room", null);
    this.list.invalidate();
    this.inbox.reset();
  }

  /** @param {Room} room */
  on_added(room) {
    room.can_be_new = (item) =>
      room.stays_unread || (!room.reading.seen.has(item.seq) && (Boolean(item.is_alert) || !this.#is_uncounted(item)));
    room.reading.pending = this.#pending.get(room.id) ?? null;
    this.list.on_added(room);
    const is_new = !this.#chat.account && room.id > always.get("last_room", Infinity);
    const baseline = this.#baselines.get(room.id) ?? (is_new ? 0 : undefined);
    if (!this.#chat.account && baseline !== undefined) room.reading.count_after(baseline);
  }

  /** Starts watching, once the first room list is complete. For a guest, later rooms count from their start. */
  on_rooms_loaded() {
    const { account, rooms } = this.#chat;
    if (!account && always.get("last_room", null) === null)
      always.set(
        "last_room",
        [...rooms.keys()].reduce((a, b) => Math.max(a, b), 0),
      );
    this.list.refresh();
  }

  /**
   * Applies the server's counts.
   * @param {Room} room
   * @param {{seq: number, unread: number, read?: number}} counts
   */
  on_counts(room, counts) {
    const [{ account, outbox }, { id, reading }] = [this.#chat, room];
    if (outbox.waiting.some(({ act }) => act.mark_unread?.room === id)) return;
    // After a login, the counts can arrive before the account is known.
    if (account || counts.unread > 0) reading.update(counts);
    else if (!reading.is_known) {
      reading.count_after(reading.pending ?? counts.seq);
      this.#baselines.set(id, reading.seq);
    }
    this.save_marker(room);
  }

  /**
   * Records that a room's messages up to `seq` were on screen.
   * @param {Room} room
   * @param {number} seq
   */
  mark_read(room, seq) {
    if (this.#chat.rooms.get(room.id) !== room || !room.reading.is_known || !room.reading.read(seq)) return;
    if (!room.unread) room.is_anchored = false;
    this.save_marker(room);
    this.#chat.by.counts();
  }

  /** @param {Room[]} rooms Their messages and the replies in their threads become read, at the user's request. */
  mark_all_read(rooms) {
    for (const room of rooms) {
      room.stays_unread = false;
      this.replies.mark_read(room, [...room.reading.replies.keys()]);
      this.mark_read(room, room.seq);
    }
  }

  /**
   * Makes a message and all later ones unread, on all of the user's devices.
   * @param {Room} room
   * @param {number} seq
   */
  mark_unread(room, seq) {
    const [change, chat] = [{ room: room.id, seq }, this.#chat];
    this.#set_back(change);
    always.set("marked_unread", { ...change, at: Date.now() });
    if (chat.account) chat.operations.submit({ mark_unread: change });
  }

  /** @param {{room: number, seq: number}} change */
  #set_back({ room: id, seq }) {
    const room = this.#chat.rooms.get(id);
    this.#pending.set(id, undefined);
    if (!this.#chat.account) this.#baselines.set(id, seq - 1);
    if (!room) return;
    room.reading.pending = null;
    room.reading.seen.clear();
    room.reading.count_after(seq - 1);
    room.stays_unread = room === this.#chat.room;
    for (const item of room.timeline.all.filter((it) => it.seq >= seq && this.#is_uncounted(it))) {
      room.reading.uncounted.add(item.seq);
    }
    for (const item of this.has_inbox ? [] : room.items) {
      if (item.seq >= seq && is_mentioned(item, this.#chat.me)) room.reading.mentioned.add(item.seq);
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
  save_marker({ id, reading }) {
    const chat = this.#chat;
    if (chat.is_left) return;
    const seq = chat.account && chat.session.is_open && chat.has_quorum ? reading.take_unsent() : null;
    if (seq !== null) chat.link.send({ type: "seen", room: id, seq, skip_replies: true });
    // After a reload, a copy of a stored marker would undo "Mark as unread" on another device.
    if (reading.is_known && (this.#pending.get(id) ?? 0) <= reading.seq)
      this.#pending.set(id, reading.pending ?? undefined);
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
    if (is_own && event.seq === room.reading.seq + 1 && !room.reading.earlier_mention) this.mark_read(room, event.seq);
    if (!this.has_inbox) {
      if (event.seq || is_rewrite) this.#count_without_inbox(room, event, message);
    } else if (is_rewrite && event.position > room.told) {
      if (this.inbox.items.some((item) => item.room_id === room.id && item.seq === event.of)) this.inbox.reload();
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
    const [id, is_mention] = [`${room.id}/${seq}`, is_mentioned(message ?? event, me)];
    const is_new = event.position > room.told && event.user !== me;
    const is_new_mention = is_new && is_mention && !this.#known_mentions.has(id);
    if (is_mention) this.#known_mentions.add(id);
    else {
      this.#known_mentions.delete(id);
      mentioned.delete(seq);
    }
    if (is_new_mention || (is_mention && seq > room.reading.seq)) mentioned.add(seq);
    if (!is_new) return;
    if (is_new_mention) by.notify(room, { ...event, reason: "mention" });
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
    if (!is_new) return;
    if (this.list.watcher.status === "unsupported") this.#chat.rooms.refresh();
    // A hidden tab delays the timer of a request that had to wait.
    else if (document.hidden) this.list.refresh();
    this.#chat.by.notify(room, item);
  }
}

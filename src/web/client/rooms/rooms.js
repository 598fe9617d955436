// What this page knows of a room: its items in order, each once, with all that became of them.

import { ReadState } from "./reading.js";
import { Timeline, without_orphans } from "./timeline.js";

/** Events of a room that are kept, and how many go at once when there are more. */
export const KEPT = 20_000;
const DROPPED = 1000;
/** People who are remembered after they have left. */
const LEFT_MAX = 20;

/**
 * @typedef {import("./timeline.js").Item} Item
 * @typedef {{what: "nothing" | "people" | "added" | "changed" | "older", item?: Item, others?: Item[]}} News
 */

export class Room {
  name = "";
  topic = "";
  standing = "";

  /** @param {import("./room_list.js").RoomInfo} info */
  constructor(info) {
    this.id = info.room;
    this.timeline = new Timeline();
    this.reading = new ReadState();
    /** Items before the first that are on their way. @type {Item[]} */
    this.older = [];
    /** When people left who haven't come back, the last at the end. @type {Map<string, number>} */
    this.left = new Map();
    /** The position of the next event of the subscription, or 0 if nothing is loaded. */
    this.next = 0;
    /** Where it was read from. */
    this.first = 0;
    /** The first that the servers keep, and the last message before it. */
    this.begins = 1;
    this.removed = 0;
    /** A page that is added must be at least as recent as this position. */
    this.reflected = 0;
    /** Whether the room waits for the page that the user has jumped to. */
    this.is_seeking = false;
    /** The position that the user is looking at, or 0 if the view follows the end. */
    this.viewed = 0;
    /** The user looks at a place that was looked for. */
    this.is_anchored = false;
    /** Where the last subscription started, if the room is followed. @type {import("../protocol/requests.js").SubscribeFrom | null} */
    this.start = null;
    /** Whether the server has confirmed `start`. Until then, events belong to an earlier subscription. */
    this.is_subscribed = false;
    /** The position of the last message of this tab that was acknowledged. Its event may not have arrived yet. */
    this.last_own_position = 0;
    /** The request for more history that is in progress. @type {object | null} */
    this.request = null;
    /** While the room is open: the message after which the "New" line is, and the position of the line. */
    this.new_after = Infinity;
    this.fresh = 0;
    /** Whether a message can be unread. @type {(item: Item) => boolean} */
    this.can_be_new = () => true;
    /** The last position when the room was opened. */
    this.backlog_end = 0;
    /** In how many lists it was missing. */
    this.missing = 0;
    /** The user has marked messages as unread, so they do not count as read while they stay on screen. */
    this.stays_unread = false;
    /** The users of a direct conversation. @type {string[]} */
    this.participants = [];
    this.seq = 0;
    this.update(info);
    /** What came later is news. */
    this.told = this.position;
  }

  /** @param {import("./room_list.js").RoomInfo} info */
  update(info) {
    this.name = info.name;
    this.topic = info.topic ?? "";
    this.privacy = info.privacy ?? this.privacy ?? "everybody";
    // An alert, an inbox item, an acknowledgment and a server of an earlier release give only the name.
    this.participants = info.participants ?? (this.privacy === "direct" ? [...new Set(info.name.split(" & "))] : []);
    this.archived = info.archived ?? false;
    this.standing = info.standing ?? "";
    this.position = Math.max(info.position ?? 0, this.position ?? 0);
    this.seq = Math.max(info.seq ?? 0, this.seq);
  }

  get items() {
    return this.timeline.items;
  }

  /** Whether the loaded history ends before the room's latest events. */
  get is_cut() {
    return this.timeline.end < Infinity;
  }

  /** Whether more events are loaded than the tab should keep. */
  get is_overfull() {
    return this.timeline.events.length > KEPT + DROPPED;
  }

  get unread() {
    return this.reading.count(this.seq);
  }

  /** The number of unread mentions. Those in threads are included. */
  get mentions() {
    return this.reading.mentions;
  }

  /** The number of unread replies in the threads that the user follows. */
  get replies() {
    return this.reading.replies.size;
  }

  /** The number of unread messages that are meant for the user. @returns {number} */
  get news_for_you() {
    const { mentioned, replies } = this.reading;
    if (this.privacy === "direct") return this.unread + replies.size;
    return this.mentions + (replies.size && replies.size - [...mentioned].filter((seq) => replies.has(seq)).length);
  }

  /** Whether the messages that were there when the room was opened are still arriving. */
  get is_loading() {
    if (this.is_seeking) return true;
    return this.backlog_end > 0 && this.next <= this.backlog_end && this.timeline.last_seq < this.seq && !this.is_cut;
  }

  /** Whether the loaded history starts before the first unread message. */
  get has_first_unread() {
    return this.next > 0 && !this.is_cut && (this.is_whole || this.first_seq <= this.reading.seq + 1);
  }

  /** The number of the first message of the loaded range. */
  get first_seq() {
    return this.timeline.events.find(({ position, seq }) => seq && position >= this.first)?.seq ?? Infinity;
  }

  /** The audit log or the health room. No other room's name starts with a slash. It can't be joined or written to. */
  get is_cluster_room() {
    return this.name.startsWith("/");
  }

  /** Whether it is the conversation in which the cluster reports changes to the user's account. @returns {boolean} */
  get is_account_notices() {
    return this.participants.includes("account notices");
  }

  /** Whether it is a direct conversation with other users. @returns {boolean} */
  get has_partners() {
    return this.participants.length > 1 && !this.is_account_notices;
  }

  get may_handle_alerts() {
    return this.may_write || this.name === "/health";
  }

  get may_write() {
    return !this.is_cluster_room && !this.archived && !["muted", "banned"].includes(this.standing);
  }

  /** Whether all that was said there and is kept is here, from the beginning. */
  get is_whole() {
    return this.first <= this.begins;
  }

  /** Forgets its items, to be read from another place. */
  reset() {
    Object.assign(this, { timeline: new Timeline(), older: [], fresh: 0, next: 0, first: 0, reflected: 0, told: this.position });
    Object.assign(this, { request: null, is_seeking: false, start: null, is_subscribed: false });
  }

  /**
   * Adds the first page, or one next to the loaded history. The subscription must then continue at `next`.
   * @param {import("./history.js").Page} page
   */
  add_page({ items, first, next, oldest, latest, replies }) {
    const { timeline } = this;
    const is_first = !this.next;
    // While the room is cut, the live events that affect the new page were not kept.
    if (is_first || this.is_cut) this.next = latest + 1;
    const events = new Map(timeline.events.filter(({ position }) => position < this.next).map((event) => [event.position, event]));
    for (const event of without_orphans(items)) {
      if (!events.has(event.position) || (event.position >= first && event.position < next)) events.set(event.position, event);
    }
    if (is_first || next >= timeline.end) timeline.end = next > latest ? Infinity : next;
    for (const [parent, seqs] of replies) timeline.listed_replies.set(parent, seqs);
    timeline.replay([...events.values()].sort((a, b) => a.position - b.position));
    this.first = is_first ? first : Math.min(first, this.first);
    this.begins = Math.max(this.begins, oldest);
    if (this.is_whole && oldest > 1 && this.first_seq < Infinity) this.removed = this.first_seq - 1;
    this.reflected = latest;
    this.position = Math.max(this.position, latest);
    this.told = Math.max(this.told, latest);
    this.seq = Math.max(this.seq, timeline.last_seq);
    this.mark_new(this.new_after);
  }

  /** Stops showing further events, so that they do not displace what the user is looking at. */
  cut() {
    [this.timeline.end, this.reflected] = [this.next, this.next - 1];
    this.timeline.replay(without_orphans(this.timeline.events));
  }

  /** The servers keep no more what was there up to a position, and up to a message. @param {number} position @param {number} seq */
  forget(position, seq) {
    this.begins = Math.max(this.begins, position + 1);
    this.removed = Math.max(this.removed, seq);
    if (position >= this.next) this.next = position + 1;
    if (!this.items.length) this.first = this.next;
    if (this.is_whole) this.request = null;
  }

  /** Describes who can read the room. @returns {string} */
  get audience() {
    return this.privacy === "direct" ? "direct message" : this.privacy === "members" ? "private room" : "public room";
  }

  /** What it is called for its reader. @param {string} me */
  title(me) {
    // A room must not pass for a direct message.
    if (this.privacy !== "direct") return this.name.normalize("NFKC").startsWith("@") ? `#${this.name}` : this.name;
    return this.partners(me).map((name) => `@${name}`).join(", ");
  }

  /** Its title in a sentence. @param {string} me @returns {string} */
  label(me) {
    return this.privacy === "direct" ? this.title(me) : `#${this.name}`;
  }

  /** Returns whom a direct conversation is with. For notes to self, that is the user. @param {string} me */
  partners(me) {
    return this.participants.length > 1 ? this.participants.filter((name) => name !== me) : this.participants;
  }

  /** Takes an item, and says what has changed. "older": all before the first have come. @param {Item} item @returns {News} */
  take(item) {
    if (this.next && item.position < this.next) return this.take_older(item);
    if (!this.next) [this.first, this.reflected] = [item.position, item.position];
    this.next = item.position + 1;
    this.position = Math.max(this.position, item.position);
    this.seq = Math.max(this.seq, item.seq);
    if (item.event === "topic") this.topic = item.text ?? "";
    if (item.event === "archived") this.archived = item.on ?? false;
    if (item.event === "deleted") this.timeline.unlist_reply(item.of);
    const news = this.timeline.append(item);
    if (this.is_overfull && !this.is_cut) {
      this.timeline.replay(this.timeline.events.slice(DROPPED));
      this.first = Math.ceil(this.timeline.events[0].position);
      return { what: "older" };
    }
    if (item.event === "joined" || item.event === "left") {
      this.left.delete(item.user);
      if (item.event === "left") this.left.set(item.user, item.time);
      if (this.left.size > LEFT_MAX) this.left.delete([...this.left.keys()][0]);
      return { what: "people" };
    }
    if (news.what === "added" && !this.fresh && !item.thread_only && item.seq > this.new_after && this.can_be_new(item)) this.fresh = item.position;
    if (item.event === "deleted" && news.item?.position === this.fresh) {
      this.mark_new(this.new_after);
      news.others = [...(news.others ?? []), ...this.items.filter(({ position }) => position === this.fresh)];
    }
    return news;
  }

  /** @param {Item} item @returns {News} */
  take_older(item) {
    if (item.position >= this.first) return { what: "nothing" };
    if (this.older.length && item.position <= this.older[this.older.length - 1].position) this.older = [];
    this.older.push(item);
    if (item.position + 1 < this.first) return { what: "nothing" };
    this.timeline.events = this.timeline.events.filter(({ position }) => position >= this.first);
    this.timeline.prepend(this.older);
    this.request = null;
    this.first = this.older[0].position;
    this.older = [];
    this.mark_new(this.new_after);
    return { what: "older" };
  }

  /** Something that only this reader is told. Several within a minute become one, unless they are the output of commands.
   * @param {string} text @param {boolean} is_output @returns {News} */
  note(text, is_output) {
    const last = this.items.at(-1);
    if (last?.event === "note" && !is_output && !last.is_output && Date.now() - last.time < 60_000) {
      last.text = last.text?.includes(text) ? last.text : `${last.text} ${text}`;
      return { what: "changed", item: last };
    }
    const position = (last?.position ?? 0) + 0.001;
    /** @type {Item} */
    const item = { room: this.id, position, seq: 0, time: Date.now(), session: 0, n: 0, user: "", event: "note", text, is_output };
    return this.timeline.append(item);
  }

  /** Puts the "New" line after a message. Infinity removes it. @param {number} seq */
  mark_new(seq) {
    this.new_after = seq;
    this.fresh = this.items[this.timeline.index_after(seq, this.can_be_new)]?.position ?? 0;
  }

  /** The user comes in: what is new is marked until the room is left. */
  enter() {
    this.stays_unread = false;
    this.backlog_end = this.position;
    if (!this.next) this.told = this.position;
    this.mark_new(this.unread ? this.reading.seq : Infinity);
  }

  leave() {
    this.viewed = 0;
    this.mark_new(Infinity);
  }
}

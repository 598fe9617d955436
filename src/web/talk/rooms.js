// What this page knows of a room: its items in order, each once, with all that became of them.

import { names } from "../base/dom.js";
import { goes_on, state } from "./alerts.js";

/** Items of a room that are kept, and how many go at once when there are more. */
export const KEPT = 20_000;
const DROPPED = 1000;
/** People who are remembered after they have left. */
const LEFT_MAX = 20;

/**
 * `earlier` are the numbers of messages whose place it took, `changed` is when it last did, `times` how often an alert has fired on that day.
 * @typedef {{room: number, position: number, seq: number, time: number, session: number, n: number, user: string, event: string, text?: string,
 *   title?: string, link?: string, tags?: string, key?: string, priority?: number, person?: string, standing?: string, on?: boolean, of?: number,
 *   edited?: number, editor?: string, taken?: string, settled?: boolean, signs?: Record<string, string[]>, changed?: number, times?: number, earlier?: number[]}} Item
 * @typedef {{what: "nothing" | "people" | "added" | "changed" | "older", item?: Item}} News
 */

export class Room {
  /** @param {any} info */
  constructor(info) {
    this.id = info.room;
    /** @type {Item[]} */
    this.items = [];
    /** Items before the first that are on their way. @type {Item[]} */
    this.older = [];
    /** What became of messages that aren't here yet. @type {Item[]} */
    this.orphans = [];
    /** @type {Set<Item>} */
    this.burning = new Set();
    /** When people left who haven't come back, the last at the end. @type {Map<string, number>} */
    this.left = new Map();
    this.next = 0;
    /** Where it was read from. */
    this.first = 0;
    /** The first that the servers keep, and the last message before it. */
    this.begins = 1;
    this.removed = 0;
    /** It was opened at a place of long ago, and what came after it was too much: the end isn't here. */
    this.is_cut = false;
    /** The user looks at a place that was looked for. */
    this.is_pinned = false;
    /** Whether older ones were asked for. */
    this.is_reading = false;
    /** The last message that was seen, and the first after it, while the room is open. */
    this.seen = 0;
    this.fresh = 0;
    /** Nothing came since all was seen. */
    this.is_seen = false;
    /** In how many lists it was missing. */
    this.missing = 0;
    /** Whether the other one of a talk between two is there. */
    this.is_here = false;
    this.unread = 0;
    this.mentions = 0;
    this.update(info);
    /** What came later is news. */
    this.told = this.position;
  }

  /** @param {any} info */
  update(info) {
    this.name = info.name;
    this.topic = info.topic ?? "";
    this.privacy = info.privacy ?? this.privacy ?? "everybody";
    this.archived = info.archived ?? false;
    this.standing = info.standing ?? "";
    this.position = Math.max(info.position ?? 0, this.position ?? 0);
    this.seq = Math.max(info.seq ?? 0, this.seq ?? 0);
    if (this.next) return;
    // It isn't followed: what is new there is known from the list alone.
    this.unread = info.unread ?? this.unread ?? 0;
    this.mentions = info.mentions ?? this.mentions ?? 0;
  }

  /** Whether all that was said there and is kept is here, from the beginning. */
  get is_whole() {
    return this.first <= this.begins;
  }

  /** Forgets its items, to be read from another place. */
  reset() {
    Object.assign(this, { items: [], older: [], orphans: [], burning: new Set(), next: 0, first: 0, is_reading: false, is_cut: false, told: this.position });
  }

  /** The servers keep no more what was there up to a position, and up to a message. @param {number} position @param {number} seq */
  forget(position, seq) {
    this.begins = Math.max(this.begins, position + 1);
    this.removed = Math.max(this.removed, seq);
    if (position >= this.next) this.next = position + 1;
    if (!this.items.length) this.first = this.next;
    if (this.is_whole) this.is_reading = false;
  }

  /** Describes who can read the room. @returns {string} */
  get audience() {
    return this.privacy === "direct" ? "direct message" : this.privacy === "members" ? "private room" : "public room";
  }

  /** What it is called for its reader. @param {string} me */
  title(me) {
    // A room must not pass for a direct message.
    if (this.privacy !== "direct") return this.name.normalize("NFKC").startsWith("@") ? `#${this.name}` : this.name;
    return this.name.split(" & ").filter((/** @type {string} */ name) => name !== me).map((/** @type {string} */ name) => `@${name}`).join(", ") || this.name;
  }

  /** Takes an item, and says what has changed. "older": all before the first have come. @param {Item} item @returns {News} */
  take(item) {
    if (this.next && item.position < this.next) return this.take_older(item);
    if (!this.next) this.first = item.position;
    this.next = item.position + 1;
    this.position = Math.max(this.position, item.position);
    this.seq = Math.max(this.seq, item.seq);
    if (item.event === "topic") this.topic = item.text ?? "";
    if (item.event === "archived") this.archived = item.on ?? false;
    if (item.event === "joined" || item.event === "left") {
      this.left.delete(item.user);
      if (item.event === "left") this.left.set(item.user, item.time);
      if (this.left.size > LEFT_MAX) this.left.delete([...this.left.keys()][0]);
      return { what: "people" };
    }
    if (item.of !== undefined) return this.amend(item);
    if (this.seen && !this.fresh && item.seq > this.seen) this.fresh = item.position;
    const before = item.key ? this.items.findLast((other) => other.key === item.key && other.user === item.user) : undefined;
    if (before && goes_on(before, item)) {
      replace(before, item);
      this.watch(before);
      return { what: "changed", item: before };
    }
    if (before && new Date(before.time).toDateString() === new Date(item.time).toDateString()) item.times = (before.times ?? 1) + 1;
    this.items.push(item);
    this.watch(item);
    if (this.items.length > KEPT + DROPPED) {
      this.items.splice(0, DROPPED).forEach((old) => this.burning.delete(old));
      this.first = Math.ceil(this.items[0].position);
    }
    return { what: "added", item };
  }

  /** @param {Item} item @returns {News} */
  take_older(item) {
    if (item.position >= this.first) return { what: "nothing" };
    if (this.older.length && item.position <= this.older[this.older.length - 1].position) this.older = [];
    this.older.push(item);
    if (item.position + 1 < this.first) return { what: "nothing" };
    const before = new Room({ room: this.id, name: this.name });
    this.older.forEach((one) => before.take(one));
    this.first = this.older[0].position;
    this.older = [];
    // A later message may have taken the place of one that is here only now.
    for (const old of before.items) {
      const at = old.key ? this.items.findIndex((other) => other.key === old.key && other.user === old.user) : -1;
      if (at < 0 || !goes_on(old, this.items[at])) continue;
      replace(old, this.items[at]);
      this.burning.delete(this.items[at]);
      this.items.splice(at, 1);
    }
    before.items.forEach((one) => this.watch(one));
    this.items.unshift(...before.items);
    const orphans = this.orphans;
    this.orphans = before.orphans;
    orphans.forEach((one) => this.amend(one));
    if (this.seen) this.mark();
    return { what: "older" };
  }

  /** @param {Item} item @returns {News} */
  amend(item) {
    const of = this.items.findLast((other) => other.seq === item.of || other.earlier?.includes(item.of ?? 0));
    if (!of) {
      this.orphans.push(item);
      return { what: "nothing" };
    }
    if (item.event === "edited") Object.assign(of, { text: item.text, edited: item.time, editor: item.user });
    if (item.event === "deleted") Object.assign(of, { event: "removed", text: "" });
    if (item.event === "taken") of.taken = item.user;
    if (item.event === "settled") Object.assign(of, { settled: true, taken: of.taken ?? item.user, changed: item.time });
    if (item.event === "reacted") {
      const signs = (of.signs ??= {});
      const who = new Set(signs[item.text ?? ""] ?? []);
      if (item.on) who.add(item.user);
      else who.delete(item.user);
      signs[item.text ?? ""] = [...who];
    }
    this.watch(of);
    return { what: "changed", item: of };
  }

  /** Something that only this reader is told. Several within a minute become one. @param {string} text @returns {News} */
  note(text) {
    const last = this.items.at(-1);
    if (last?.event === "note" && Date.now() - last.time < 60_000) {
      last.text = last.text?.includes(text) ? last.text : `${last.text} ${text}`;
      return { what: "changed", item: last };
    }
    const position = (last?.position ?? 0) + 0.001;
    /** @type {Item} */
    const item = { room: this.id, position, seq: 0, time: Date.now(), session: 0, n: 0, user: "", event: "note", text };
    this.items.push(item);
    return { what: "added", item };
  }

  /** Alerts that fire, those that nobody has taken first. */
  get alerts() {
    const fires = [...this.burning].filter((item) => state(item) === "fires");
    return [...fires.filter((item) => !item.taken), ...fires.filter((item) => item.taken)];
  }

  /** Looks whether it is an alert that fires. @param {Item} item */
  watch(item) {
    if (state(item) === "fires") this.burning.add(item);
    else this.burning.delete(item);
  }

  /** Something was said that the user doesn't see now. @param {Item} item @param {string} me */
  miss(item, me) {
    if (!is_message(item) || item.user === me) return;
    this.unread += 1;
    if (!this.fresh || this.is_seen) this.fresh = item.position;
    this.is_seen = false;
    if (names(item.text ?? "", me)) this.mentions += 1;
  }

  /** The user comes in: what is new is marked until the room is left. */
  enter() {
    this.seen = this.unread ? this.seq - this.unread : 0;
    this.fresh = 0;
    if (this.seen) this.mark();
  }

  mark() {
    this.fresh = this.items.find((item) => item.seq > this.seen)?.position ?? 0;
  }

  leave() {
    this.seen = this.fresh = 0;
  }
}

/** A later message takes the place of an earlier one, which stays where it is. @param {Item} old @param {Item} item */
function replace(old, item) {
  const { position, time, times } = old;
  const earlier = [...(old.earlier ?? []), old.seq];
  Object.assign(old, { ...item, position, time, times, earlier, changed: item.changed ?? item.time, taken: item.taken ?? old.taken, settled: false });
}

/** @param {Item} item */
export const is_message = (item) => item.event === "message" || item.event === "notice";

// Loads the history of rooms, follows their events, and remembers enough to show a room before any server answers.

import { always, here } from "../base/store.js";
import { KEPT } from "./rooms.js";

/** The number of messages with which a room opens, and the fewest that scrolling back loads. */
const PAGE = 100;
/** The number of messages that are loaded of a room that is not open. A guest's mentions are found in them. */
const GLANCE = 30;
/** The number of events of the open room that survive a reload. */
const REMEMBERED_EVENTS = 50;
/** The number of rooms to which a new tab can queue messages while no server answers. */
const RECENT_ROOMS_MAX = 20;

/** @typedef {import("./rooms.js").Item} Item */
/** @typedef {import("./rooms.js").Room} Room */

/** @type {(room: Room) => object} */
const describe = ({ id, name, topic, privacy, position, seq }) => ({ room: id, name, topic, privacy, position, seq });

export class Subscriptions {
  /** The room that is to be shown at the first event that arrives. @type {Room | null} */
  #sought = null;
  #chat;

  /** @param {import("./chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /** @returns {string | undefined} The name of the room that this tab, or else any tab, opened last. */
  get last_opened() {
    return here.get("room", null) ?? always.get("recent_rooms", [])[0]?.name;
  }

  /** Forgets the remembered rooms, because the history has changed. */
  reset() {
    always.set("shown", null);
    always.set("recent_rooms", null);
  }

  /** Continues all subscriptions on a new connection. */
  resume() {
    for (const room of this.#chat.rooms.values()) {
      Object.assign(room, { is_reading: false, older: [] });
      if (room.next && !room.is_cut) this.#subscribe(room, { position: room.next });
      else if (!room.next && room.start) this.#subscribe(room, room.start);
    }
  }

  /** @param {Room} room A room that is not open. */
  follow(room) {
    this.#subscribe(room, { last: GLANCE });
  }

  /**
   * Shows a room at a position, at its end (0), or else at its first unread message.
   * @param {Room} room
   * @param {number} [position]
   */
  open(room, position) {
    const at_unread = position === undefined && room.unread > 0;
    const is_missing = position ? position < room.first : at_unread && !room.has_first_unread;
    room.is_anchored = Boolean(position) || (at_unread && room.unread > PAGE);
    if (room.is_cut || is_missing) room.reset();
    room.enter();
    if (room.next) {
      if (room.items.length < PAGE) this.load_older(room, PAGE);
    } else if (position) {
      this.#subscribe(room, { position: Math.max(1, Math.min(position - PAGE / 2, room.position || Infinity)) });
    } else {
      this.#subscribe(room, at_unread ? { after: Math.max(0, room.reading.seq - PAGE) } : { last: PAGE });
    }
    this.#chat.membership.enter(room);
    this.#show(room, position);
  }

  /**
   * @param {number} id
   * @param {number} position
   */
  open_message(id, position) {
    const room = this.#chat.rooms.get(id);
    if (room) this.open(room, position);
  }

  /**
   * Shows a room from a point that lies before its loaded history.
   * @param {Room} room
   * @param {{time: number} | {last: number}} from
   */
  seek(room, from) {
    room.reset();
    room.is_anchored = true;
    room.enter();
    this.#subscribe(room, from);
    this.#show(room, 1);
    this.#sought = room;
  }

  /**
   * Loads earlier history. The server then repeats all later events, so each request is larger than the last.
   * @param {Room} room
   * @param {number} [count]
   */
  load_older(room, count = 2 * PAGE) {
    if (room.is_reading || room.is_whole || !this.#chat.is_ready) return;
    room.is_reading = true;
    this.#subscribe(room, { position: Math.max(room.begins, room.first - Math.max(count, room.items.length)) });
  }

  /** @param {Item} item */
  on_item(item) {
    const chat = this.#chat;
    chat.continuity.observe(item);
    const room = chat.rooms.get(item.room);
    if (!room || room.is_cut) return;
    const news = room.take(item);
    // The user is looking at a place that would be dropped to make space for the rest.
    const is_full = room.timeline.events.length >= KEPT && item.position + PAGE < room.position;
    if (room.is_anchored && news.what === "added" && is_full) {
      room.is_cut = true;
      chat.link.send({ type: "unsubscribe", room: room.id });
    }
    if (news.what === "older") room.is_reading = false;
    if (item.position + 1 === room.next) chat.unread.on_event(room, item, news.item);
    chat.lookup.on_event(item);
    chat.by.item(room, news, item);
    if (this.#sought === room) this.#show(room, item.position);
  }

  /** @param {any} gap A range that retention has removed. */
  on_gap(gap) {
    const room = this.#chat.rooms.get(gap.room);
    if (!room) return;
    const [from, to] = gap.seqs;
    room.forget(gap.positions[1], from <= to ? to : 0);
    this.#chat.by.item(room, { what: "older" }, gap);
  }

  /** @param {Room} room The open room, which is to be shown at once after a reload. */
  remember(room) {
    if (this.#chat.is_left) return;
    const events = room.timeline.events.filter(({ event }) => event !== "note").slice(-REMEMBERED_EVENTS);
    always.set("shown", { of: this.#chat.me, info: describe(room), events });
  }

  /**
   * Shows what the tab showed before a reload.
   * @param {string} name The room that the address names, if any.
   */
  restore(name) {
    const { info, events, of } = always.get("shown", {});
    // All tabs share the record, so that a logout in any of them erases it.
    const own = here.get("room", null);
    if (!events || of !== this.#chat.me || !own || (name || own) !== info.name) return;
    const room = this.#chat.rooms.add(info);
    room.start = { last: PAGE };
    events.forEach((/** @type {Item} */ event) => room.take(event));
    if (room.unread && !room.has_first_unread) room.reset();
    else this.#enter(room);
  }

  /**
   * Lists the rooms that were opened last, and shows one without its messages. This is for when no server answers.
   * @param {string} name The room that the address names, if any.
   */
  restore_recent(name) {
    const { rooms } = this.#chat;
    for (const info of always.get("recent_rooms", [])) {
      if (!rooms.has(info.room)) this.follow(rooms.add(info));
    }
    const room = rooms.named(name || (this.last_opened ?? ""));
    if (room) this.open(room);
    this.#chat.by.counts();
  }

  /** @param {Room} room */
  #enter(room) {
    room.enter();
    this.#show(room);
  }

  /**
   * @param {Room} room
   * @param {number} [position]
   */
  #show(room, position) {
    const others = always.get("recent_rooms", []).filter((/** @type {any} */ info) => info.room !== room.id);
    always.set("recent_rooms", [describe(room), ...others].slice(0, RECENT_ROOMS_MAX));
    here.set("room", room.name);
    this.#sought = null;
    this.#chat.by.entered(room, position);
  }

  /**
   * @param {Room} room
   * @param {object} from
   */
  #subscribe(room, from) {
    room.start = from;
    if (this.#chat.is_ready) this.#chat.link.send({ type: "subscribe", id: 0, room: room.id, from });
  }
}

// Loads rooms, follows their events, and remembers enough to show a room before any server answers.

import { always, here } from "../../base/store.js";
import { KEPT } from "./rooms.js";

/** @import { Message } from "../protocol.js" */
/** @import { SubscribeFrom } from "../protocol/requests.js" */

/** The number of messages with which a room opens at its end. */
const PAGE = 100;
/** A guest has no inbox, so its mentions are found in this many messages of an unread room. */
const GLANCE = 30;
/** The number of rooms that are followed without being opened. */
const UNOPENED_MAX = 100;
/** The number of rooms that are followed at once. A server allows 256 subscriptions. */
const FOLLOWED_MAX = 200;
/** A room that is not open is no longer followed once it has this many events within `FLOOD_MS`. */
const FLOOD_EVENTS = 1000;
const FLOOD_MS = 10_000;
const RETRY_MS = 1000;
/** The number of the open room's latest events that survive a reload. More do if the user has scrolled up to them. */
const REMEMBERED_EVENTS = { min: 50, max: 400 };
/** The number of rooms to which a new tab can queue messages while no server answers. */
const RECENT_ROOMS_MAX = 20;

/** @typedef {import("./rooms.js").Item} Item */
/** @typedef {import("./rooms.js").Room} Room */
/**
 * Where to show a room: at a position, at its end (0), at a point that has to be requested, or else at its first
 * unread message.
 * @typedef {number | import("./history.js").Anchor | undefined} Target
 */

/** @type {(room: Room) => object} */
const describe = ({ id, name, topic, privacy, position, seq }) => ({ room: id, name, topic, privacy, position, seq });

export class Subscriptions {
  /** The room that is to be shown at the first event that arrives. @type {Room | null} */
  #sought = null;
  /** The followed rooms, starting with the least recently opened. @type {Set<Room>} */
  #followed = new Set();
  /** The events of each room since a time. @type {WeakMap<Room, {since: number, events: number}>} */
  #traffic = new WeakMap();
  #chat;

  /** @param {import("../chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /** @returns {string | undefined} The name of the room that this tab, or else any tab, opened last. */
  get last_opened() {
    return here.get("room", null) ?? always.get("recent_rooms", [])[0]?.name;
  }

  /** Forgets the remembered rooms, because the history has changed. */
  reset() {
    this.#followed.clear();
    always.set("shown", null);
    always.set("recent_rooms", null);
  }

  /** Continues all subscriptions on a new connection. */
  resume() {
    for (const room of this.#followed) {
      if (room.request === room.start) Object.assign(room, { request: null, older: [] });
      if (room.start) this.subscribe(room, room.next ? { position: room.next } : room.start);
    }
  }

  /** @param {Room} room A room that is not open. It is followed unless many others are. */
  follow(room) {
    if (room.archived || this.#followed.size >= UNOPENED_MAX) return;
    this.#followed.add(room);
    this.subscribe(room, { last: this.#chat.account ? 0 : Math.min(room.unread, GLANCE) });
  }

  /** @param {Room} room A room whose events are no longer needed. */
  release(room) {
    if (!this.#followed.delete(room)) return;
    if (this.#chat.is_ready) this.#chat.link.send({ type: "unsubscribe", room: room.id });
    room.reset();
  }

  /**
   * Loads what is needed to show a room, and follows it.
   * @param {Room} room
   * @param {Target} target
   */
  load(room, target) {
    const { history, membership, lookup, typing } = this.#chat;
    const at_unread = target === undefined && room.unread > 0;
    room.is_anchored = Boolean(target) || (at_unread && room.unread > PAGE);
    if (typeof target === "object") {
      history.seek(room, target, true);
    } else if (target) {
      if (!room.timeline.shows(target)) history.seek(room, { position: target }, true);
    } else if (target === undefined && room.reading.earlier_mention) {
      room.is_anchored = true;
      history.seek(room, { message: room.reading.earlier_mention }, true);
    } else if (at_unread && !room.has_first_unread) {
      history.seek(room, { message: room.reading.seq + 1 }, false);
    } else if (room.is_cut || !room.next) {
      room.reset();
      // Quoted messages may have changed while the room was not followed.
      lookup.reset();
      this.subscribe(room, { last: PAGE });
    } else if (room.items.length < PAGE) history.extend(room, "before");
    membership.enter(room);
    typing.watch(room.id);
    this.#sought = null;
    this.#make_recent(room);
  }

  /**
   * Loads a room from a server that has no pages of history.
   * @param {Room} room
   * @param {SubscribeFrom} from
   * @param {boolean} highlights Whether the view goes to the first event.
   */
  replay(room, from, highlights) {
    if (highlights) this.#sought = room;
    this.subscribe(room, from);
  }

  /**
   * Loads earlier history from such a server. It then repeats all later events, so each request is larger than the last.
   * @param {Room} room
   * @param {number} count
   */
  replay_older(room, count) {
    const from = { position: Math.max(room.begins, room.first - Math.max(count, room.items.length)) };
    this.subscribe(room, (room.request = from));
  }

  /**
   * Starts or replaces a room's subscription.
   * @param {Room} room
   * @param {SubscribeFrom} from
   * @returns {Promise<void>}
   */
  async subscribe(room, from) {
    const chat = this.#chat;
    [room.start, room.is_subscribed] = [from, false];
    if (!chat.is_ready) return;
    const response = await chat.ask({ type: "subscribe", room: room.id, from });
    /** @type {() => boolean} */
    const is_pending = () => room.start === from && !room.is_subscribed && this.#followed.has(room);
    if (!is_pending() || response.code === "no_server") return;
    if (response.code === "busy") setTimeout(() => is_pending() && this.subscribe(room, from), RETRY_MS);
    else if (response.code) chat.on_refused(response);
    else room.is_subscribed = true;
  }

  /** @param {Item} item */
  on_item(item) {
    const chat = this.#chat;
    chat.continuity.observe(item);
    const room = chat.rooms.get(item.room);
    if (!room?.is_subscribed) return;
    const is_held = room.viewed > 0 || (room.is_anchored && room.is_loading);
    if (is_held && !room.is_cut && room.timeline.events.length >= KEPT) room.cut();
    const news = room.take(item);
    if (item.position + 1 === room.next) chat.unread.on_event(room, item, news.item);
    chat.lookup.on_event(item);
    if (item.seq && room === chat.room) chat.typing.stop(item.user);
    chat.by.item(room, news, item);
    if (this.#sought === room) {
      this.#sought = null;
      chat.by.sought(room, item.position);
    }
    if (room.is_overfull && !room.request) chat.history.recenter(room, Math.floor(room.viewed) || room.next);
    // The room list still counts its messages, and the inbox has those that notify.
    if (room !== chat.room && chat.unread.has_inbox && this.#is_flooded(room)) this.release(room);
  }

  /**
   * Counts an event of a room that is not open.
   * @param {Room} room
   * @returns {boolean} Whether it has so many that they would stall the tab.
   */
  #is_flooded(room) {
    const [now, last] = [performance.now(), this.#traffic.get(room)];
    const traffic = last && now - last.since < FLOOD_MS ? last : { since: now, events: 0 };
    this.#traffic.set(room, traffic);
    traffic.events += 1;
    return traffic.events >= FLOOD_EVENTS;
  }

  /** @param {Message<"gap">} gap A range that retention has removed. */
  on_gap(gap) {
    const room = this.#chat.rooms.get(gap.room);
    if (!room?.is_subscribed) return;
    const [from, to] = gap.seqs;
    room.forget(gap.positions[1], from <= to ? to : 0);
    this.#chat.by.paged(room);
  }

  /**
   * @param {Room} room The open room, which is to be shown at once after a reload.
   * @param {number} [shown] The position of the first message on screen.
   */
  remember(room, shown = Infinity) {
    if (this.#chat.is_left) return;
    const loaded = room.is_cut ? [] : room.timeline.events;
    const stored = loaded.filter((it) => it.event !== "note" && it.position >= room.first);
    const { min, max } = REMEMBERED_EVENTS;
    const events = stored.filter((it, index) => index >= stored.length - min || it.position >= shown).slice(-max);
    always.set("shown", { of: this.#chat.me, info: describe(room), events });
  }

  /**
   * @param {string} name The room that the address names, if any.
   * @returns {Room | undefined} The room that the tab showed before a reload, with its latest messages.
   */
  restore(name) {
    const { info, events, of } = always.get("shown", {});
    // All tabs share the record, so that a logout in any of them erases it.
    const own = here.get("room", null);
    if (!events || of !== this.#chat.me || !own || (name || own) !== info.name) return undefined;
    const room = this.#chat.rooms.add(info);
    events.forEach((/** @type {Item} */ event) => room.take(event));
    const is_usable = !room.unread || room.has_first_unread;
    if (!is_usable) room.reset();
    room.start = { last: PAGE };
    this.#followed.add(room);
    return is_usable ? room : undefined;
  }

  /**
   * Lists the rooms that were opened last, without their messages. This is for when no server answers.
   * @param {string} name The room that the address names, if any.
   * @returns {Room | undefined} The one to show.
   */
  restore_recent(name) {
    const { rooms } = this.#chat;
    for (const info of always.get("recent_rooms", [])) {
      if (!rooms.has(info.room)) this.follow(rooms.add(info));
    }
    this.#chat.by.counts();
    return rooms.named(name || (this.last_opened ?? ""));
  }

  /** @param {Room} room */
  #make_recent(room) {
    this.#followed.delete(room);
    this.#followed.add(room);
    if (this.#followed.size > FOLLOWED_MAX) this.release([...this.#followed][0]);
    const others = always.get("recent_rooms", []).filter((/** @type {{room: number}} */ info) => info.room !== room.id);
    always.set("recent_rooms", [describe(room), ...others].slice(0, RECENT_ROOMS_MAX));
    here.set("room", room.name);
  }
}

// Lists the starred rooms, the other rooms and the conversations. A room that needs the user is never out of sight: a
// collapsed section still lists it, and the edge of the list points to it.

import { avatar } from "../base/avatar.js";
import { at, make, set_children } from "../base/dom.js";
import { always } from "../base/store.js";
import { count_untaken } from "../client/alerts.js";
import { alert_badge, count_for_you, for_you_badge, is_listed, urgency } from "./badges.js";
import { confirm_read, has_unread } from "./mark_read.js";
import { room_row, sort_key } from "./room_row.js";

/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {import("../client/chat.js").Chat} Chat */

/** The edges follow once the list has stopped scrolling for this long. */
const SCROLL_REST_MS = 50;
const collator = new Intl.Collator(undefined, { numeric: true });

/** @type {(room: {id: number}) => HTMLElement | null} */
const button_of = ({ id }) => at("rooms").querySelector(`[data-room="${id}"]`);

export class Sidebar {
  /** The listed rooms in their order, including those in collapsed sections. @type {Room[]} */
  #rooms = [];
  /** The ids of the collapsed lists. @type {Set<string>} */
  #collapsed = new Set(always.get("collapsed", []));
  /** The room that was last scrolled into view. @type {Room | null} */
  #revealed = null;
  /** The room that each edge points to, and what it shows. @type {Record<string, {room?: Room, state: string}>} */
  #edges = { above: { state: "" }, below: { state: "" } };
  /** The rooms that need the user, and where their rows are. @type {{room: Room, middle: number, height: number}[]} */
  #urgent = [];
  /** What the foot of the sidebar shows. */
  #user = "";
  #toggles = /** @type {HTMLElement[]} */ ([...document.querySelectorAll("[data-list]")]);
  #chat;
  #router;

  /**
   * @param {Chat} chat
   * @param {import("../shell/router.js").Router} router
   */
  constructor(chat, router) {
    this.#chat = chat;
    this.#router = router;
    for (const toggle of this.#toggles) toggle.addEventListener("click", () => this.#toggle(toggle.dataset.list ?? ""));
    for (const [id, edge] of Object.entries(this.#edges)) {
      at(id).addEventListener("click", () => edge.room && router.open(edge.room));
    }
    at("read-all").addEventListener("click", () => confirm_read(chat, this.#rooms.filter(has_unread)));
    let timer = 0;
    at("rooms").addEventListener("scroll", () => {
      clearTimeout(timer);
      timer = setTimeout(() => this.#draw_edges(), SCROLL_REST_MS);
    });
    new ResizeObserver(() => {
      if (this.#revealed) button_of(this.#revealed)?.scrollIntoView({ block: "nearest" });
      this.#measure();
    }).observe(at("rooms"));
  }

  /** Updates the lists, and the user at their foot. */
  draw() {
    const [chat, { view, room }] = [this.#chat, this.#router.route];
    const current = view === "messages" || view === "rooms" ? room : null;
    const focused = document.activeElement?.closest("#rooms li")?.firstElementChild?.getAttribute("data-room");
    const sorted = [...chat.rooms.values()]
      .filter((it) => is_listed(chat, it))
      .map((it) => ({ it, key: sort_key(chat, it) }))
      .sort((a, b) => Number(a.it.is_cluster_room) - Number(b.it.is_cluster_room) || collator.compare(a.key, b.key))
      .map(({ it }) => it);
    this.#rooms = this.#toggles.flatMap((toggle) => {
      const rooms = sorted.filter((it) => this.#list_of(it) === toggle.dataset.list);
      this.#draw_section(toggle, rooms, current);
      return rooms;
    });
    at("starred-section").hidden = !sorted.some((it) => chat.membership.is_starred(it));
    at("read-all").hidden = !sorted.some(has_unread);
    if (focused && document.activeElement === document.body) button_of({ id: Number(focused) })?.focus();
    this.#draw_user();
    this.#measure();
    const row = current && current !== this.#revealed && chat.rooms.is_loaded && button_of(current);
    if (row) {
      this.#revealed = current;
      row.scrollIntoView({ block: "nearest" });
    }
  }

  /** @param {1 | -1} step Opens the next unread room, or the previous one, in the displayed order. */
  open_next(step) {
    const { room: current } = this.#router.route;
    /** @type {(room: Room) => unknown} */
    const is_next = (room) => (step < 0 ? button_of(room) : this.#is_unread(room));
    const all = this.#rooms.filter((room) => room === current || is_next(room));
    const index = all.findIndex((room) => room === current);
    const next = all.at(step < 0 ? Math.max(index, 0) - 1 : (index + 1) % all.length);
    if (next && next !== current) this.#router.open(next);
  }

  /** @type {(room: Room) => string} */
  #list_of = (room) =>
    this.#chat.membership.is_starred(room) ? "starred-list" : room.privacy === "direct" ? "direct-list" : "room-list";

  /** @type {(room: Room) => boolean} */
  #is_unread = (room) => urgency(room) > 0 && !this.#chat.membership.is_muted(room);

  /** @type {(room: Room) => boolean} */
  #is_urgent = (room) => count_for_you(this.#chat, [room]) > 0 || count_untaken(this.#chat.alerts.in_room(room.id)) > 0;

  /** @param {string} list */
  #toggle(list) {
    if (!this.#collapsed.delete(list)) this.#collapsed.add(list);
    always.set("collapsed", [...this.#collapsed]);
    this.draw();
  }

  /**
   * @param {HTMLElement} toggle
   * @param {Room[]} rooms
   * @param {Room | null} current
   */
  #draw_section(toggle, rooms, current) {
    const { list = "" } = toggle.dataset;
    /** @type {(room: Room) => boolean} */
    const is_shown = (room) => !this.#collapsed.has(list) || room === current || this.#is_urgent(room);
    const unread = rooms.filter((room) => !is_shown(room) && this.#is_unread(room)).length;
    toggle.ariaExpanded = String(!this.#collapsed.has(list));
    const [count, text] = [toggle.lastElementChild, unread ? ` ${unread} unread` : ""];
    if (count && count.textContent !== text) count.textContent = text;
    set_children(
      at(list),
      rooms.filter(is_shown).map((room) => room_row(this.#chat, room, room === current)),
    );
  }

  /** Shows the user's name and avatar. */
  #draw_user() {
    const { me, profiles, is_live } = this.#chat;
    const { full_name } = profiles.get(me);
    if (this.#user === `${me} ${full_name} ${is_live}`) return;
    this.#user = `${me} ${full_name} ${is_live}`;
    at("me").replaceChildren(profiles.label(me));
    at("my-avatar").replaceChildren(avatar(me, { full_name, online: is_live || undefined }));
  }

  /** Finds the rows that need the user. Scrolling does not move them within the list. */
  #measure() {
    this.#urgent = this.#rooms.filter(this.#is_urgent).flatMap((room) => {
      const { offsetTop = 0, offsetHeight } = button_of(room) ?? {};
      return offsetHeight ? { room, middle: offsetTop + offsetHeight / 2, height: offsetHeight } : [];
    });
    this.#draw_edges();
  }

  /** Points to those that are scrolled out of view. */
  #draw_edges() {
    const { scrollTop = 0, clientHeight = 0 } = this.#urgent.length ? at("rooms") : {};
    this.#draw_edge("above", this.#beyond((middle) => scrollTop - middle).reverse());
    this.#draw_edge(
      "below",
      this.#beyond((middle) => middle - scrollTop - clientHeight),
    );
  }

  /**
   * @param {(middle: number) => number} distance How far a row is beyond an edge of the list.
   * @returns {Room[]} The rooms beyond that edge. If there are any, their bar covers one more row, which counts too.
   */
  #beyond(distance) {
    const hidden = this.#urgent.filter(({ middle, height }) => distance(middle) > -height);
    return hidden.some(({ middle }) => distance(middle) > 0) ? hidden.map(({ room }) => room) : [];
  }

  /**
   * @param {string} id
   * @param {Room[]} rooms The nearest first.
   */
  #draw_edge(id, rooms) {
    const [chat, edge] = [this.#chat, this.#edges[id]];
    const alerts = rooms.flatMap((room) => chat.alerts.in_room(room.id)).filter(({ state }) => state === "firing");
    const mine = count_for_you(chat, rooms);
    edge.room = rooms.find((room) => room.id === alerts[0]?.room_id) ?? rooms[0];
    const state = [edge.room?.title(chat.me), rooms.length, alerts.length, mine].join();
    if (state === edge.state) return;
    edge.state = state;
    at(id).hidden = !edge.room;
    at(id).replaceChildren(
      id === "above" ? "↑" : "↓",
      make("bdi", { class: "label" }, edge.room?.title(chat.me)),
      rooms.length > 1 ? make("span", { class: "small" }, ` +${rooms.length - 1} `) : "",
      alert_badge(alerts) || "",
      for_you_badge(mine),
    );
  }
}

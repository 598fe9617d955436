// Owns the navigation value, and keeps the address and the browser's history in step with it. The views draw from it.

import { follow_link } from "../login/links.js";
import { follow_redirect } from "../login/sso.js";
import { dialog } from "../base/dialog.js";
import { button, is_narrow, make } from "../base/dom.js";
import { page_path } from "../base/site.js";
import { PLAIN_ROOM, address_of, read_address } from "./address.js";
import { Entries } from "./entries.js";
import { show_file } from "./file_link.js";

const LOBBY = "lobby";

/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {import("./address.js").Route} Route */
/** @typedef {import("./entries.js").Scroll} Scroll */
/**
 * How the views scroll: back to where they were, or else to `target` in the room.
 * @typedef {{scroll?: Scroll, target?: import("../client/rooms/subscriptions.js").Target}} Move
 */
/**
 * Without a `move`, only the panels have changed.
 * @typedef {{draw: (previous: Route, move?: Move) => void, scroll: () => Scroll}} Views
 */

/** @type {() => boolean} */
const is_logging_in = () => document.querySelector("dialog.welcome[open]") !== null;

export class Router {
  /** @type {Route} */
  #route = { ...PLAIN_ROOM, room: null };
  #entries = new Entries();
  /** Where the room was when another view replaced it. @type {Scroll["messages"]} */
  #left_at;
  /** The file that the first address names, until a server can be asked for it. */
  #file = Number(new URLSearchParams(location.search).get("file"));
  /** Whether the browser is going back because the user has closed a panel. */
  #is_closing = false;
  #is_looking_up = false;
  #is_opening_early = false;
  #chat;
  #views;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {Views} views
   */
  constructor(chat, views) {
    this.#chat = chat;
    this.#views = views;
    history.scrollRestoration = "manual";
    addEventListener("popstate", () => this.#on_traversal());
    addEventListener("pagehide", () => this.#save());
    // A browser can discard a hidden tab without another event.
    document.addEventListener("visibilitychange", () => this.#save());
    document.addEventListener("click", (event) => this.#on_click(event));
  }

  /** @returns {Readonly<Route>} */
  get route() {
    return this.#route;
  }

  /** Shows what can be shown before any server answers. */
  start() {
    if (follow_redirect(this.#chat) || follow_link(this.#chat)) return;
    const { route, name } = this.#address;
    if (!this.#chat.me || route.view === "cluster") return;
    if (route.view !== "messages") this.#arrive(null);
    else if ((!route.position || this.#entries.place) && !page_path()) {
      const room = this.#chat.subscriptions.restore(name);
      if (room) this.#arrive(room);
    }
  }

  /** Opens a remembered room, because no server answers. */
  start_offline() {
    const { route, name } = this.#address;
    if (this.#route.room || !this.#chat.me || route.view !== "messages") return;
    const room = this.#chat.subscriptions.restore_recent(name);
    if (room) this.#arrive(room);
  }

  /**
   * Shows what the address names, as soon as that is possible, unless it is shown already.
   * @returns {Promise<void>}
   */
  async resume() {
    const { view } = this.#address.route;
    if (is_logging_in()) return;
    if (this.#file && this.#chat.is_ready) show_file(this.#chat, this.#file);
    if (this.#chat.is_ready) this.#file = 0;
    if (view === "messages" ? !this.#route.room : view !== this.#route.view) await this.#follow_address();
  }

  /**
   * Opens a room. The members and the search stay beside it, and so does its own thread.
   * @param {Room} room
   * @param {Move["target"]} [target]
   * @param {number} [thread]
   */
  open(room, target, thread) {
    const before = is_narrow() ? { ...PLAIN_ROOM, room } : this.#route;
    const stays = (room === before.room || before.panel === "members") && !thread;
    const panels = stays ? { thread: before.thread, panel: before.panel } : { thread: thread ?? 0 };
    const position = typeof target === "number" ? target : 0;
    this.#go({ ...PLAIN_ROOM, room, position, search: before.search, ...panels }, { target });
  }

  /**
   * Shows a view other than a room.
   * @param {Route["view"]} view
   * @param {string} [section]
   */
  show(view, section = "") {
    this.#go({ ...PLAIN_ROOM, view, section, room: this.#route.room }, {});
  }

  /**
   * Shows the room where the user has left it, with a thread, a panel or the search, or without any.
   * @param {Partial<Pick<Route, "thread" | "panel" | "search">>} panels
   */
  show_room(panels = { search: null }) {
    const { view, room: open } = this.#route;
    const room = open ?? this.#home;
    const move = !open ? {} : view === "messages" ? undefined : { scroll: { messages: this.#left_at } };
    if (room) this.#go({ ...PLAIN_ROOM, room, search: this.#route.search, ...panels }, move);
  }

  /** Closes the thread or the panel, or else the search. */
  close_panel() {
    const { thread, panel, search } = this.#route;
    const route = {
      ...this.#route,
      position: 0,
      thread: 0,
      panel: PLAIN_ROOM.panel,
      search: thread || panel ? search : null,
    };
    if (!is_narrow()) this.#go(route);
    // On a phone, Back must not open it again.
    else if (this.#entries.parent !== "room") this.#set(route);
    else if (!this.#is_closing) {
      this.#is_closing = true;
      history.back();
    }
  }

  /** Returns to the room list of a narrow window. */
  back() {
    if (this.#entries.parent === "rooms") history.back();
    else this.show("rooms");
  }

  /** Leaves the settings. */
  close_view() {
    if (is_narrow()) this.show("rooms");
    else this.show_room();
  }

  /**
   * Corrects the current entry. Without a change, it updates the room's name in the address.
   * @param {Partial<Route>} [change]
   */
  amend(change = {}) {
    if (this.#route.room) this.#set({ ...this.#route, ...change });
  }

  /** Leaves a room that is gone. */
  leave_room() {
    const room = this.#route.view === "messages" ? (this.#home ?? null) : null;
    this.#set({ ...this.#route, room, position: 0, thread: 0, panel: "" }, room ? {} : undefined);
  }

  /** Drops all that refers to a replaced history. The address keeps the room's name, which `resume` opens again. */
  reset() {
    const route = { ...this.#route, position: 0, thread: 0 };
    this.#entries.reset();
    this.#set({ ...route, room: null }, undefined, route.room ? address_of(route) : location.href);
  }

  /** @returns {ReturnType<typeof read_address>} */
  get #address() {
    return read_address((name) => this.#chat.rooms.named(name));
  }

  /** @returns {Room | undefined} The lobby, or another room if the user has left it. */
  get #home() {
    const { rooms, membership } = this.#chat;
    const all = [rooms.named(LOBBY) ?? [], [...rooms.values()].filter((room) => !room.is_cluster_room)].flat();
    return all.find(({ id }) => !membership.has_left(id)) ?? all[0];
  }

  /** Remembers what is on screen, because the user is about to leave it. */
  #save() {
    const [{ view, room }, scroll] = [this.#route, this.#views.scroll()];
    if (view === "messages") this.#left_at = scroll.messages;
    if (!this.#chat.is_left) this.#entries.save({ ...scroll, room: room?.id });
  }

  /**
   * Adds an entry to the history, unless its address would be the same.
   * @param {Route} route
   * @param {Move} [move]
   */
  #go(route, move) {
    const [{ view, thread, panel, search }, url] = [this.#route, address_of(route)];
    const opens_panel = !move && !thread && !panel && search === null;
    this.#save();
    if (url !== location.href) this.#entries.push(url, view === "rooms" ? "rooms" : opens_panel ? "room" : "");
    this.#set(route, move);
  }

  /**
   * Shows a route at the browser's current entry.
   * @param {Route} route
   * @param {Move} [move]
   * @param {string} [url]
   */
  #set(route, move, url = address_of(route)) {
    const previous = this.#route;
    this.#route = route;
    this.#entries.show(url, route.thread ? address_of({ ...PLAIN_ROOM, room: route.room }) : undefined);
    this.#views.draw(previous, move);
  }

  /**
   * Shows what the address names, scrolled as it was if the user has been at this entry before.
   * @param {Room | null} room
   */
  #arrive(room) {
    const { route } = this.#address;
    this.#set({ ...route, room }, { scroll: this.#entries.place, target: route.position || undefined });
  }

  /** Follows Back, Forward, or an address that the user has edited. */
  #on_traversal() {
    const [{ route, name }, { room, thread }] = [this.#address, this.#route];
    // The user has not seen the room below a thread that a link has opened, so it stays as it is.
    const uncovers_room = thread && name === room?.name && !route.position && !this.#entries.place;
    this.#save();
    // A dialog belongs to the view that the user is leaving.
    if (!is_logging_in()) document.querySelector("dialog")?.close();
    if (this.#is_closing || uncovers_room) this.#set({ ...route, room });
    else this.#follow_address();
    this.#is_closing = false;
  }

  /**
   * @param {MouseEvent} event A click, possibly on a link to a view, a message or a file of this cluster.
   * @returns {void}
   */
  #on_click(event) {
    const link = event.target instanceof Element && event.target.closest("a[data-route]");
    if (!(link instanceof HTMLAnchorElement) || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    const file = Number(new URL(link.href).searchParams.get("file"));
    if (file) return void show_file(this.#chat, file);
    link.closest("dialog")?.close();
    this.#save();
    if (link.href === location.href) this.#entries.save({});
    else this.#entries.push(link.href, this.#route.view === "rooms" ? "rooms" : "");
    return void this.#follow_address();
  }

  /**
   * Shows what the address names, or else the room where the user was.
   * @returns {Promise<void>}
   */
  async #follow_address() {
    if (follow_link(this.#chat)) return;
    const { rooms, subscriptions, is_ready } = this.#chat;
    const { route, name } = this.#address;
    if (route.view !== "messages") return this.#arrive(this.#route.room);
    const wanted = name || (subscriptions.last_opened ?? LOBBY);
    const room = rooms.get(this.#entries.place?.room ?? 0) ?? rooms.named(wanted);
    if (room && (rooms.is_loaded || this.#route.room)) this.#arrive(room);
    else if (!rooms.is_loaded) await (is_ready && this.#open_early(wanted));
    else if (name) this.#look_up(name);
    else this.#arrive_home();
  }

  /** Shows the lobby instead of the room that the address names. */
  #arrive_home() {
    const room = this.#home;
    if (room) this.#set({ ...PLAIN_ROOM, room }, {});
  }

  /**
   * Opens a room before the list of all rooms has arrived. If that fails, the list decides.
   * @param {string} name
   * @returns {Promise<void>}
   */
  async #open_early(name) {
    if (this.#is_opening_early) return;
    const address = location.href;
    this.#is_opening_early = true;
    const { room } = await this.#chat.rooms.look_up(name);
    this.#is_opening_early = false;
    const is_wanted = !this.#route.room && location.href === address;
    if (room && is_wanted && room.id === (this.#entries.place?.room ?? room.id)) this.#arrive(room);
  }

  /**
   * Opens a room that is not listed. It may be private, so an address alone never creates one of that name.
   * @param {string} name
   * @returns {Promise<void>}
   */
  async #look_up(name) {
    const { rooms, operations } = this.#chat;
    if (this.#is_looking_up) return;
    const address = location.href;
    this.#is_looking_up = true;
    const { room, code, fresh } = await rooms.look_up(name);
    this.#is_looking_up = false;
    if (code === "no_server" || location.href !== address || is_logging_in()) return;
    if (room) return this.#arrive(room);
    this.#arrive_home();
    const create = button("Create public room", () => {
      box.close();
      operations.create(name, { reuse_name: false });
    });
    const doubt = fresh === false ? " This server has no quorum, so it may not know the newest rooms." : "";
    const explanation = make("p", {}, `It doesn’t exist, or it’s private and you’re not a member.${doubt}`);
    const box = dialog(`Room ${name} not found`, explanation, make("p", {}, create));
  }
}

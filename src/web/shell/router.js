// Decides which view is shown, and keeps the address and the tab's title in step with it.

import { follow_link } from "../login/links.js";
import { follow_redirect } from "../login/sso.js";
import { count_for_you } from "../panels/sidebar.js";
import { dialog } from "../base/dialog.js";
import { at, button, decoded, is_narrow, make } from "../base/dom.js";
import { BASE, SHARED_BASE, page_path } from "../base/site.js";
import { count_untaken } from "../client/alerts.js";
import { show_file } from "./file_link.js";

const LOBBY = "lobby";
const LIST_ADDRESS = "?view=rooms";

/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {"rooms" | "messages" | "alerts" | "inbox" | "threads" | "cluster" | "settings"} View */

/** @type {(room: string, position: number) => string} */
export const link_to = (room, position) => `${SHARED_BASE}#${encodeURIComponent(room)}/${position}`;

/** @type {(name: string) => string} */
const parameter = (name) => new URLSearchParams(location.search).get(name) ?? "";

/** @returns {View} The view that the address names. Only a narrow window shows the room list by itself. */
function addressed_view() {
  if (location.hash) return "messages";
  if (page_path() === "cluster") return "cluster";
  const views = /** @type {View[]} */ (["alerts", "inbox", "threads", "settings", ...(is_narrow() ? ["rooms"] : [])]);
  return views.find((view) => view === parameter("view")) ?? "messages";
}

export class Router {
  /** @type {View} */
  view = "messages";
  /** The room of the messages view, even while another view is shown. @type {Room | null} */
  room = null;
  /** The section of the settings. */
  section = "";
  /** The file that the first address names, until a server can be asked for it. */
  #file = Number(parameter("file"));
  /** Whether the browser's history already has an entry for the view that is about to be shown. */
  #is_following_address = false;
  #is_looking_up = false;
  #is_opening_early = false;
  #chat;
  #on_change;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {(view: View) => void} on_change
   */
  constructor(chat, on_change) {
    this.#chat = chat;
    this.#on_change = on_change;
    addEventListener("popstate", () => this.follow_address());
    document.addEventListener("click", (event) => this.#on_click(event));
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
    if (link.href !== location.href) history.pushState({ follows_list: this.view === "rooms" }, "", link.href);
    return void this.follow_address();
  }

  /** Shows what can be shown before any server answers. */
  start() {
    if (follow_redirect(this.#chat) || follow_link(this.#chat)) return;
    const view = addressed_view();
    if (!this.#chat.me || view === "cluster") return;
    if (view !== "messages") this.#replacing(() => this.show(view, parameter("section")));
    else if (!this.#place().position && !page_path()) {
      this.#replacing(() => this.#chat.subscriptions.restore(this.#place().room));
    }
  }

  /** Opens a remembered room, because no server answers. */
  start_offline() {
    if (this.room || !this.#chat.me || addressed_view() !== "messages") return;
    this.#replacing(() => this.#chat.subscriptions.restore_recent(this.#place().room));
  }

  /**
   * Shows what the address names, as soon as that is possible, unless it is shown already.
   * @returns {Promise<void>}
   */
  async resume() {
    const view = addressed_view();
    if (document.querySelector("dialog.welcome[open]")) return;
    if (this.#file && this.#chat.is_ready) show_file(this.#chat, this.#file);
    if (this.#chat.is_ready) this.#file = 0;
    if (view === "messages" ? !this.room : view !== this.view) await this.follow_address();
  }

  /**
   * Shows what the address names, or else the room where the user was.
   * @returns {Promise<void>}
   */
  async follow_address() {
    if (follow_link(this.#chat)) return;
    const { rooms, subscriptions, is_ready } = this.#chat;
    const view = addressed_view();
    if (view !== "messages") return this.#replacing(() => this.show(view, parameter("section")));
    const { room: name, position } = this.#place();
    const wanted = name || (subscriptions.last_opened ?? LOBBY);
    // The room may have been renamed.
    const room = rooms.get(history.state?.room) ?? rooms.named(wanted);
    if (room && (rooms.is_loaded || this.room)) this.#replacing(() => subscriptions.open(room, position));
    else if (!rooms.is_loaded) await (is_ready && this.#open_early(wanted, position));
    else if (name) this.#look_up(name, position);
    else this.#replacing(() => this.go_home());
  }

  /**
   * Opens a room before the list of all rooms has arrived. If that fails, the list decides.
   * @param {string} name
   * @param {number} [position]
   * @returns {Promise<void>}
   */
  async #open_early(name, position) {
    if (this.#is_opening_early) return;
    const address = location.href;
    this.#is_opening_early = true;
    const { room } = await this.#chat.rooms.look_up(name);
    this.#is_opening_early = false;
    const is_wanted = !this.room && location.href === address && room?.id === (history.state?.room ?? room?.id);
    if (room && is_wanted) this.#replacing(() => this.#chat.subscriptions.open(room, position));
  }

  /** Opens the lobby, or another room if the user has left it. */
  go_home() {
    const { rooms, membership, subscriptions } = this.#chat;
    const all = [rooms.named(LOBBY) ?? [], [...rooms.values()].filter((room) => !room.is_cluster_room)].flat();
    const room = all.find(({ id }) => !membership.has_left(id)) ?? all[0];
    if (room) subscriptions.open(room);
  }

  /** Returns to the room list of a narrow window. */
  back() {
    if (history.state?.follows_list) history.back();
    else this.show("rooms");
  }

  /** Leaves the settings. */
  close_view() {
    if (is_narrow()) this.show("rooms");
    else if (this.room) this.#chat.subscriptions.open(this.room);
    else this.go_home();
  }

  /** Updates the address after the open room was renamed. */
  rename() {
    if (this.view === "messages") this.#replacing(() => this.show("messages"));
  }

  /**
   * @param {View} view
   * @param {string} [settings_section]
   */
  show(view, settings_section = "") {
    const follows_list = this.view === "rooms";
    const section = ["alerts", "inbox", "threads"].includes(view) ? "overview" : view;
    [this.view, this.section] = [view, settings_section];
    for (const name of ["rooms", "messages", "overview", "cluster", "settings"]) {
      document.body.classList.toggle(`at-${name}`, name === section);
    }
    at("chat").hidden = section !== "messages" && section !== "rooms";
    at("settings-page").hidden = section !== "settings";
    at("settings").ariaCurrent = section === "settings" ? "page" : null;
    // On a phone, the list of rooms is the whole page.
    at("side").role = view === "rooms" ? "main" : "navigation";
    at("overview").hidden = section !== "overview";
    at("at-cluster").hidden = section !== "cluster";
    at("to-cluster").ariaCurrent = section === "cluster" ? "page" : null;
    const room = view === "messages" ? this.room : null;
    const query = `?view=${view}${settings_section && `&section=${encodeURIComponent(settings_section)}`}`;
    const address = room ? `#${encodeURIComponent(room.name)}` : view === "cluster" ? view : query;
    this.#record(BASE + address, { room: room?.id, follows_list });
    this.#on_change(view);
    this.update_title();
  }

  /** Sets the tab's title. */
  update_title() {
    const { alerts, me } = this.#chat;
    const [mine, untaken] = [count_for_you(this.#chat), count_untaken(alerts.all)];
    const titles = {
      alerts: "Alerts",
      inbox: "Inbox",
      threads: "Threads",
      cluster: "Cluster",
      settings: "Settings",
      rooms: "",
      messages: this.room?.title(me),
    };
    const place = titles[this.view];
    const parts = [mine && `(${mine})`, untaken && `[${untaken} firing]`, place && `${place} ·`, "SyncNet"];
    document.title = parts.filter(Boolean).join(" ");
  }

  /**
   * @param {string} url
   * @param {{room?: number, follows_list: boolean}} state
   */
  #record(url, state) {
    if (is_narrow() && !history.state && this.view !== "rooms") {
      // On a phone, Back leads from the first view to the room list.
      history.replaceState({}, "", BASE + LIST_ADDRESS);
      history.pushState({ ...state, follows_list: true }, "", url);
    } else if (this.#is_following_address || url === location.href) {
      history.replaceState({ ...state, follows_list: history.state?.follows_list }, "", url);
    } else history.pushState(state, "", url);
  }

  /** @param {() => void} navigate */
  #replacing(navigate) {
    this.#is_following_address = true;
    navigate();
    this.#is_following_address = false;
  }

  /** @returns {{room: string, position?: number}} The room that the address names, and the place in it. */
  #place() {
    const { rooms } = this.#chat;
    const encoded = location.hash.slice(1) || page_path();
    const path = decoded(encoded);
    // Links encode a slash in a name, so a room called "plans/2" does not capture the link to a message in "plans".
    const [, room, position] = /^(.+)\/(\d+)$/.exec(encoded)?.map(decoded) ?? [];
    if (room && (rooms.named(room) || !rooms.named(path))) return { room, position: Number(position) };
    return { room: path.startsWith("join=") || path === "cluster" ? "" : path };
  }

  /**
   * Opens a room that is not listed. It may be private, so an address alone never creates one of that name.
   * @param {string} name
   * @param {number} [position]
   * @returns {Promise<void>}
   */
  async #look_up(name, position) {
    const { rooms, subscriptions, operations } = this.#chat;
    if (this.#is_looking_up) return;
    const address = location.href;
    this.#is_looking_up = true;
    const { room, code, fresh } = await rooms.look_up(name);
    this.#is_looking_up = false;
    if (code === "no_server" || location.href !== address || document.querySelector("dialog.welcome[open]")) return;
    this.#replacing(() => (room ? subscriptions.open(room, position) : this.go_home()));
    if (room) return;
    const create = button("Create public room", () => {
      box.close();
      operations.create(name, { reuse_name: false });
    });
    const doubt = fresh === false ? " This server has no quorum, so it may not know the newest rooms." : "";
    const explanation = make("p", {}, `It doesn’t exist, or it’s private and you’re not a member.${doubt}`);
    const box = dialog(`Room ${name} not found`, explanation, make("p", {}, create));
  }
}

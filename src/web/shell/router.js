// Decides which view is shown, and keeps the address and the tab's title in step with it.

import { count_for_you } from "../around/sidebar.js";
import { dialog } from "../base/dialog.js";
import { at, button, decoded, is_narrow, make } from "../base/dom.js";
import { BASE, SHARED_BASE, page_path } from "../base/site.js";
import { count_untaken } from "../talk/alerts.js";

const LOBBY = "lobby";
const LIST_ADDRESS = "?view=rooms";

/** @typedef {import("../talk/rooms.js").Room} Room */
/** @typedef {"rooms" | "messages" | "alerts" | "inbox" | "cluster"} View */

/** @type {(room: string, position: number) => string} */
export const link_to = (room, position) => `${SHARED_BASE}#${encodeURIComponent(room)}/${position}`;

/** @returns {View} The view that the address names. Only a narrow window shows the room list by itself. */
function addressed_view() {
  if (location.hash) return "messages";
  if (page_path() === "cluster") return "cluster";
  const views = /** @type {View[]} */ (["alerts", "inbox", ...(is_narrow() ? ["rooms"] : [])]);
  return views.find((view) => location.search === `?view=${view}`) ?? "messages";
}

export class Router {
  /** @type {View} */
  view = "messages";
  /** The room of the messages view, even while another view is shown. @type {Room | null} */
  room = null;
  /** Whether the browser's history already has an entry for the view that is about to be shown. */
  #is_following_address = false;
  #is_looking_up = false;
  #chat;
  #on_change;

  /**
   * @param {import("../talk/chat.js").Chat} chat
   * @param {(view: View) => void} on_change
   */
  constructor(chat, on_change) {
    this.#chat = chat;
    this.#on_change = on_change;
    addEventListener("popstate", () => this.follow_address());
  }

  /** Shows what can be shown before any server answers. */
  start() {
    const view = addressed_view();
    if (!this.#chat.me || view === "cluster") return;
    if (view !== "messages") this.#replacing(() => this.show(view));
    else if (!this.#place().position && !page_path()) {
      this.#replacing(() => this.#chat.subscriptions.restore(this.#place().room));
    }
  }

  /** Opens a remembered room, because no server answers. */
  start_offline() {
    if (this.room || !this.#chat.me || addressed_view() !== "messages") return;
    this.#replacing(() => this.#chat.subscriptions.restore_recent(this.#place().room));
  }

  /** Shows what the address names, as soon as that is possible, unless it is shown already. */
  resume() {
    const view = addressed_view();
    if (document.querySelector("dialog.welcome[open]")) return;
    if (view === "messages" ? !this.room : view !== this.view) this.follow_address();
  }

  /**
   * Shows what the address names, or else the room where the user was.
   * @returns {void}
   */
  follow_address() {
    const { rooms, subscriptions } = this.#chat;
    const view = addressed_view();
    if (view !== "messages") return this.#replacing(() => this.show(view));
    const { room: name, position } = this.#place();
    // The room may have been renamed.
    const room = rooms.get(history.state?.room) ?? rooms.named(name || (subscriptions.last_opened ?? LOBBY));
    if (!rooms.is_loaded && !(room && this.room)) return;
    if (room) this.#replacing(() => subscriptions.open(room, position));
    else if (name) this.#look_up(name, position);
    else this.#replacing(() => this.go_home());
  }

  /** Opens the lobby, or another room if the user has left it. */
  go_home() {
    const { rooms, membership, subscriptions } = this.#chat;
    const all = [rooms.named(LOBBY) ?? [], [...rooms.values()].filter((room) => !room.is_audit_log)].flat();
    const room = all.find(({ id }) => !membership.has_left(id)) ?? all[0];
    if (room) subscriptions.open(room);
  }

  /** Returns to the room list of a narrow window. */
  back() {
    if (history.state?.follows_list) history.back();
    else this.show("rooms");
  }

  /** Updates the address after the open room was renamed. */
  rename() {
    if (this.view === "messages") this.#replacing(() => this.show("messages"));
  }

  /** @param {View} view */
  show(view) {
    const follows_list = this.view === "rooms";
    const section = view === "alerts" || view === "inbox" ? "overview" : view;
    this.view = view;
    document.body.classList.remove("shows-people");
    for (const name of ["rooms", "messages", "overview", "cluster"]) {
      document.body.classList.toggle(`at-${name}`, name === section);
    }
    at("chat").hidden = section === "cluster" || section === "overview";
    at("overview").hidden = section !== "overview";
    at("at-cluster").hidden = section !== "cluster";
    at("to-cluster").ariaCurrent = section === "cluster" ? "page" : null;
    const room = view === "messages" ? this.room : null;
    const address = room ? `#${encodeURIComponent(room.name)}` : view === "cluster" ? view : `?view=${view}`;
    this.#record(BASE + address, { room: room?.id, follows_list });
    this.#on_change(view);
    this.update_title();
  }

  /** Sets the tab's title. */
  update_title() {
    const { rooms, alerts, me } = this.#chat;
    const [mine, untaken] = [count_for_you(rooms.values()), count_untaken(alerts.all)];
    const titles = { alerts: "Alerts", inbox: "Inbox", cluster: "Cluster", rooms: "", messages: this.room?.title(me) };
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

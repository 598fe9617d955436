// Connects the buttons of the frame, and the keys, to their actions.

import { about } from "../panels/about.js";
import { pick_recipients, show_users } from "../panels/directory.js";
import { browse_rooms, new_room } from "../panels/room_dialogs.js";
import { is_listed, urgency } from "../panels/sidebar.js";
import { go_to } from "../panels/switcher.js";
import { at } from "../base/dom.js";
import { toggle_menu } from "../base/menu.js";
import { Keys, show_keys } from "./keys.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/**
 * @typedef {{router: import("./router.js").Router, view: import("./room_view.js").RoomView,
 *   search: import("../panels/search.js").Search, overview: import("../panels/overview.js").Overview,
 *   show_pins: () => void}} Views
 */

/**
 * @param {Chat} chat
 * @param {Views} views
 * @returns {Keys}
 */
export function connect_controls(chat, views) {
  const { router, view, search, overview } = views;
  /** @type {(text?: string) => void} */
  const show_search = (text) => {
    if (router.view !== "messages" && router.room) chat.subscriptions.open(router.room);
    search.show(text);
  };
  for (const [id, action] of Object.entries(clicks(chat, views, show_search))) at(id).addEventListener("click", action);
  for (const behind of document.querySelectorAll(".behind")) {
    const close = behind.parentElement?.querySelector("[data-icon=close]");
    behind.addEventListener("click", () => close?.dispatchEvent(new Event("click")));
  }
  return new Keys({
    go: () => go_to(chat, show_search),
    search: (is_here) =>
      show_search(is_here && view.room ? `in:${view.room.name.replace(/.* .*/, '"$&"')} ` : undefined),
    next: (step) => {
      /** @type {(room: import("../client/rooms/rooms.js").Room) => unknown} */
      const is_next = (room) =>
        is_listed(chat, room) && (step < 0 || (urgency(room) && !chat.membership.is_muted(room)));
      const all = [...chat.rooms.values()].filter((room) => room === view.room || is_next(room));
      const next = all[(all.findIndex((room) => room === view.room) + step + all.length) % all.length];
      if (next && next !== view.room) chat.subscriptions.open(next);
    },
    escape: () => {
      view.people.toggle(false);
      if (view.panel.is_open) view.panel.dismiss();
      else if (router.view === "settings") router.close_view();
      else if (search.close() || router.view === "messages") view.composer.focus();
    },
    write: () => {
      if (overview.handled) chat.subscriptions.open_message(overview.handled.room_id, overview.handled.position);
      view.active_box.focus();
    },
  });
}

/**
 * @param {Chat} chat
 * @param {Views} views
 * @param {(text?: string) => void} show_search
 * @returns {Record<string, () => void>} By the id of the button.
 */
function clicks(chat, { router, view, search, show_pins }, show_search) {
  /** @type {(is_shown?: boolean) => void} */
  const toggle_people = (is_shown) => {
    view.panel.close();
    search.close();
    view.people.toggle(is_shown);
  };
  /** @type {(id: string, items: Record<string, (chat: Chat) => void>) => () => void} */
  const menu = (id, items) => () =>
    toggle_menu(
      at(id),
      Object.entries(items).map(([label, open]) => ({ label, run: () => open(chat) })),
    );
  /** @type {(chat: Chat) => void} */
  const notes = ({ account, operations }) => (account ? operations.open_direct([account]) : pick_recipients(chat));
  return {
    go: () => go_to(chat, show_search),
    find: () => show_search(),
    pins: show_pins,
    details: () => view.room && about(chat, view.room, show_pins, () => toggle_people(true)),
    who: () => toggle_people(),
    keys: show_keys,
    "add-room": menu("add-room", { "Create a room": new_room, "Browse rooms": browse_rooms }),
    "add-direct": menu("add-direct", {
      "New message": pick_recipients,
      "Browse users": show_users,
      "Notes to self": notes,
    }),
    back: () => router.back(),
    "back-too": () => router.back(),
    "overview-back": () => router.back(),
    "settings-close": () => router.close_view(),
  };
}

// Connects the buttons of the frame, and the keys, to their actions.

import { about } from "../panels/about.js";
import { pick_recipients, show_users } from "../panels/directory.js";
import { browse_rooms, new_room } from "../panels/room_dialogs.js";
import { go_to } from "../panels/switcher.js";
import { at } from "../base/dom.js";
import { toggle_menu } from "../base/menu.js";
import { count_untaken } from "../client/alerts.js";
import { Keys, show_keys } from "./keys.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/**
 * @typedef {{router: import("./router.js").Router, view: import("./room_view.js").RoomView,
 *   search: import("../panels/search.js").Search, overview: import("../panels/overview.js").Overview,
 *   sidebar: import("../panels/sidebar.js").Sidebar}} Views
 */

/**
 * @param {Chat} chat
 * @param {Views} views
 * @returns {Keys}
 */
export function connect_controls(chat, views) {
  const { router, view, search, overview, sidebar } = views;
  for (const [id, action] of Object.entries(clicks(chat, views))) at(id).addEventListener("click", action);
  for (const button of document.querySelectorAll(".behind")) {
    button.addEventListener("click", () =>
      router.show(count_untaken(chat.alerts.all) || !chat.account ? "alerts" : "inbox"),
    );
  }
  return new Keys({
    go: () => go_to(chat, (text) => search.show(text)),
    search: (is_here) =>
      search.show(is_here && view.room ? `in:${view.room.name.replace(/.* .*/, '"$&"')} ` : undefined),
    next: (step) => sidebar.open_next(step),
    escape: () => {
      const { route } = router;
      const restores_focus = view.panel.is_open;
      if (route.view === "settings") router.close_view();
      else if (route.thread || route.panel || route.search !== null) router.close_panel();
      if (route.view === "messages" && !restores_focus) view.composer.focus();
    },
    write: () => {
      if (overview.handled) chat.open_message(overview.handled.room_id, overview.handled.position);
      view.active_box.focus();
    },
  });
}

/**
 * @param {Chat} chat
 * @param {Views} views
 * @returns {Record<string, () => void>} By the id of the button.
 */
function clicks(chat, { router, view, search }) {
  /** @type {() => void} */
  const show_pins = () => router.show_room({ panel: "pins" });
  /** @type {() => void} */
  const show_members = () => router.show_room({ panel: "members", search: null });
  /** @type {(id: string, items: Record<string, (chat: Chat) => void>) => () => void} */
  const menu = (id, items) => () =>
    toggle_menu(
      at(id),
      Object.entries(items).map(([label, open]) => ({ label, run: () => open(chat) })),
    );
  /** @type {(chat: Chat) => void} */
  const notes = ({ account, operations }) => (account ? operations.open_direct([account]) : pick_recipients(chat));
  return {
    go: () => go_to(chat, (text) => search.show(text)),
    find: () => search.show(),
    pins: show_pins,
    details: () => view.room && about(chat, view.room, show_pins, show_members),
    who: () => (router.route.panel === "members" ? router.close_panel() : show_members()),
    "panel-close": () => router.close_panel(),
    "people-close": () => router.close_panel(),
    unsought: () => router.close_panel(),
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

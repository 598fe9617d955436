// Converts between the navigation value and the address, such as `?thread=12#ops`, `#ops/60` or `?view=inbox`.

import { decoded, is_narrow } from "../base/dom.js";
import { BASE, SHARED_BASE, page_path } from "../base/site.js";

/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {"rooms" | "messages" | "alerts" | "inbox" | "threads" | "cluster" | "settings"} View */
/**
 * Where the user is. `section` is a part of the settings, or the filter of a list. `room` stays while another view is
 * shown. `position` is the message that the user has gone to, and `thread` the first message of the open thread; 0
 * means none. A thread or a `panel` covers the search.
 * @typedef {{view: View, section: string, room: Room | null, position: number, thread: number,
 *   panel: "" | "pins" | "members", search: string | null}} Route
 */

/** @type {Omit<Route, "room">} */
export const PLAIN_ROOM = { view: "messages", section: "", position: 0, thread: 0, panel: "", search: null };

/** @type {(room: string, position: number) => string} */
export const link_to = (room, position) => `${SHARED_BASE}#${encodeURIComponent(room)}/${position}`;

/**
 * @param {Route} route
 * @returns {string}
 */
export function address_of({ view, section, room, position, thread, panel, search }) {
  if (view === "cluster") return BASE + view;
  const is_room = view === "messages";
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(is_room ? { thread, panel } : { view, section })) {
    if (value) query.set(name, String(value));
  }
  if (search !== null) query.set("search", search);
  const hash = is_room && room ? `#${encodeURIComponent(room.name)}${position ? `/${position}` : ""}` : "";
  return BASE + String(query).replace(/^./, "?$&") + hash;
}

/**
 * @param {(name: string) => unknown} is_room
 * @returns {{route: Omit<Route, "room">, name: string}} What the browser's address says. It may not name a room.
 */
export function read_address(is_room) {
  const query = new URLSearchParams(location.search);
  // Only a narrow window shows the room list by itself.
  const views = /** @type {View[]} */ (["alerts", "inbox", "threads", "settings", ...(is_narrow() ? ["rooms"] : [])]);
  const view = page_path() === "cluster" ? "cluster" : views.find((it) => it === query.get("view"));
  if (view && !location.hash) return { route: { ...PLAIN_ROOM, view, section: query.get("section") ?? "" }, name: "" };

  const thread = Number(/^\d{1,15}$/.exec(query.get("thread") ?? ""));
  const panel = /** @type {const} */ (["pins", "members"]).find((it) => it === query.get("panel") && !thread) ?? "";
  /** @type {Omit<Route, "room">} */
  const route = { ...PLAIN_ROOM, thread, panel, search: query.get("search") };
  const encoded = location.hash.slice(1) || page_path();
  const path = decoded(encoded);
  // Links encode a slash in a name, so a room called "plans/2" does not capture the link to a message in "plans".
  const [, name, position] = /^(.+)\/(\d+)$/.exec(encoded)?.map(decoded) ?? [];
  if (name && (is_room(name) || !is_room(path))) return { route: { ...route, position: Number(position) }, name };
  return { route, name: path.startsWith("join=") || path === "cluster" ? "" : path };
}

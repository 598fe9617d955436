// Rooms and people, with what is new for the reader.

import { at, icon, make } from "../base/dom.js";
import { count_untaken } from "../talk/alerts.js";

/** @typedef {import("../talk/rooms.js").Room} Room @typedef {import("../talk/alerts.js").OpenAlerts} OpenAlerts */

const SECTIONS = [["Rooms", "everybody"], ["Private rooms", "members"], ["Direct messages", "direct"]];

/** News for the user first, then news, then the rest. @param {Room} room */
export const urgency = (room) => (news_for_you(room) ? 2 : room.unread ? 1 : 0);

/** @param {Room} room */
const news_for_you = (room) => (room.privacy === "direct" ? room.unread : room.mentions);

/** Returns how many unread messages are for the user. @param {Iterable<Room>} rooms */
export const count_for_you = (rooms) => [...rooms].reduce((sum, room) => sum + news_for_you(room), 0);

/** @param {Iterable<Room>} rooms @param {OpenAlerts} alerts @param {Room | null} current @param {string} me @param {(room: Room) => void} open */
export function draw_rooms(rooms, alerts, current, me, open) {
  const all = [...rooms];
  const parts = SECTIONS.flatMap(([name, privacy]) => {
    const some = all.filter((room) => room.privacy === privacy && !room.archived);
    if (!some.length) return [];
    some.sort((one, other) => one.title(me).localeCompare(other.title(me)));
    return [make("h2", {}, name), make("ul", {}, ...some.map((room) => make("li", {}, line(room, alerts.in_room(room.id), room === current, me, open))))];
  });
  const list = at("rooms");
  const focused = document.activeElement?.getAttribute("data-room");
  list.replaceChildren(...parts);
  if (focused) /** @type {HTMLElement | null} */ (list.querySelector(`[data-room="${focused}"]`))?.focus();
  const mine = count_for_you(all);
  at("waiting").textContent = mine ? String(mine) : "";
}

/** @param {Room} room @param {import("../talk/alerts.js").Alert[]} alerts @param {boolean} is_current @param {string} me @param {(room: Room) => void} open */
function line(room, alerts, is_current, me, open) {
  const { unread } = room;
  const is_direct = room.privacy === "direct";
  const mine = news_for_you(room);
  const free = count_untaken(alerts);
  const words = [
    "", unread && `${unread} unread`, !is_direct && mine && `${mine} ${mine === 1 ? "mention" : "mentions"}`,
    alerts.length && `${alerts.length} ${alerts.length === 1 ? "alert firing" : "alerts firing"}`, is_direct && room.is_here && "online",
  ];
  return make("button", {
    type: "button", class: unread ? "new" : null, "aria-current": is_current ? "page" : null, "data-room": room.id,
    onclick: () => open(room),
  },
  room.privacy === "members" && icon("lock"),
  is_direct && make("span", { class: room.is_here ? "dot" : "dot none" }),
  make("span", { class: "label", dir: "auto" }, room.title(me)),
  make("span", { class: "unseen" }, words.filter((word) => word || word === "").join(", ")),
  alerts.length > 0 && make("span", { class: "burning", "aria-hidden": "true" }, make("span", { class: free ? "square" : "square taken" }), String(free || alerts.length)),
  !is_direct && mine > 0 && make("span", { class: "counter you", "aria-hidden": "true" }, `@${mine}`),
  unread > 0 && make("span", { class: is_direct ? "counter you" : "counter", "aria-hidden": "true" }, String(unread)));
}

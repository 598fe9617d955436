// Rooms and people, with what is new for the reader.

import { at, icon, make } from "../base/dom.js";
import { count_untaken } from "../talk/alerts.js";

/** @typedef {import("../talk/rooms.js").Room} Room @typedef {import("../talk/chat.js").Chat} Chat */

const SECTIONS = [["Rooms", "everybody"], ["Private rooms", "members"], ["Direct messages", "direct"]];

/** News for the user first, then news, then the rest. @param {Room} room */
export const urgency = (room) => (news_for_you(room) ? 2 : room.unread ? 1 : 0);

/** @param {Room} room */
const news_for_you = (room) => (room.privacy === "direct" ? room.unread : room.mentions);

/** Returns how many unread messages are for the user. @param {Iterable<Room>} rooms */
export const count_for_you = (rooms) => [...rooms].reduce((sum, room) => sum + news_for_you(room), 0);

/** Whether the sidebar lists a room. One that the user has left appears only for a mention. @param {Chat} chat @param {Room} room */
export const is_listed = (chat, room) => !room.archived && (!chat.membership.has_left(room.id) || room.mentions > 0);

/** Each room's row, and what it shows. There can be thousands, so only those that change are drawn again.
 * @type {WeakMap<Room, {element: HTMLElement, state: string}>} */
const rows = new WeakMap();
/** The rows in the list, and what determines their order. */
let drawn = { elements: /** @type {HTMLElement[]} */ ([]), names: "" };

/** @param {Chat} chat @param {Room} room @param {boolean} is_current */
function row(chat, room, is_current) {
  const alerts = chat.alerts.in_room(room.id);
  const state = [chat.me, room.name, room.privacy, is_current, room.unread, room.mentions, room.is_here && chat.is_live, alerts.length, count_untaken(alerts)].join();
  const { element, state: shown } = rows.get(room) ?? { element: make("li", {}), state: "" };
  if (state !== shown) {
    element.replaceChildren(line(chat, room, is_current));
    rows.set(room, { element, state });
  }
  return element;
}

/** @param {Chat} chat @param {Room | null} current */
export function draw_rooms(chat, current) {
  const { me } = chat;
  const list = at("rooms");
  const focused = document.activeElement?.getAttribute("data-room");
  const all = [...chat.rooms.values()];
  const listed = all.filter((room) => is_listed(chat, room));
  const elements = listed.map((room) => row(chat, room, room === current));
  const names = me + listed.map(({ name, privacy }) => name + privacy).join();
  if (names !== drawn.names || elements.some((element, n) => element !== drawn.elements[n])) {
    drawn = { elements, names };
    const entries = listed.map((room, n) => ({ room, title: room.title(me), element: elements[n] }));
    entries.sort((a, b) => Number(a.room.is_audit_log) - Number(b.room.is_audit_log) || a.title.localeCompare(b.title));
    list.replaceChildren(...SECTIONS.flatMap(([name, privacy]) => {
      const section = make("ul", {});
      for (const { room, element } of entries) if (room.privacy === privacy) section.append(element);
      return section.firstChild ? [make("h2", {}, name), section] : [];
    }));
  }
  if (focused) /** @type {HTMLElement | null} */ (list.querySelector(`[data-room="${focused}"]`))?.focus();
  const mine = count_for_you(all);
  at("waiting").textContent = mine ? String(mine) : "";
}

/** @param {Chat} chat @param {Room} room @param {boolean} is_current */
function line(chat, room, is_current) {
  const [{ unread }, { me }, alerts] = [room, chat, chat.alerts.in_room(room.id)];
  const is_online = room.is_here && chat.is_live;
  const is_direct = room.privacy === "direct";
  const mine = news_for_you(room);
  const free = count_untaken(alerts);
  const words = [
    "", unread && `${unread} unread`, !is_direct && mine && `${mine} ${mine === 1 ? "mention" : "mentions"}`,
    alerts.length && `${alerts.length} ${alerts.length === 1 ? "alert firing" : "alerts firing"}`, is_direct && is_online && "online",
  ];
  return make("button", {
    type: "button", class: unread ? "new" : null, "aria-current": is_current ? "page" : null, "data-room": room.id,
    onclick: () => chat.subscriptions.open(room),
  },
  room.privacy === "members" && icon("lock"),
  is_direct && make("span", { class: is_online ? "dot" : "dot none" }),
  make("span", { class: "label", dir: "auto" }, room.title(me)),
  make("span", { class: "unseen" }, words.filter((word) => word || word === "").join(", ")),
  alerts.length > 0 && make("span", { class: "burning", "aria-hidden": "true" }, make("span", { class: free ? "square" : "square taken" }), String(free || alerts.length)),
  !is_direct && mine > 0 && make("span", { class: "counter you", "aria-hidden": "true" }, `@${mine}`),
  unread > 0 && make("span", { class: is_direct ? "counter you" : "counter", "aria-hidden": "true" }, String(unread)));
}

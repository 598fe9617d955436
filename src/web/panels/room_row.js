// A room's row in the sidebar, and its menu.

import { avatar } from "../base/avatar.js";
import { make } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { toggle_menu } from "../base/menu.js";
import { count_untaken } from "../client/alerts.js";
import { drafts_in } from "../client/drafts.js";
import { alert_badge } from "./badges.js";
import { has_unread } from "./mark_read.js";

/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {import("../client/chat.js").Chat} Chat */

/**
 * Each room's row, and what it shows. There can be thousands, so only those that change are drawn again.
 * @type {WeakMap<Room, {element: HTMLElement, state: string}>}
 */
const rows = new WeakMap();

/**
 * Returns whether a room is shown with another user's profile. The name of one who is gone may be another user's by now.
 * @type {(chat: Chat, room: Room) => boolean}
 */
const is_with_one_user = (chat, room) =>
  room.has_partners && room.participants.length === 2 && !chat.departures.of(room);

/** @type {(chat: Chat, room: Room) => string} */
export const label_of = ({ me }, room) =>
  room.privacy !== "direct"
    ? room.title(me)
    : room.partners(me)[0] === me
      ? "Notes to self"
      : room.partners(me).join(", ");

/**
 * Returns the text by which the room is sorted.
 * @type {(chat: Chat, room: Room) => string}
 */
export const sort_key = (chat, room) =>
  (is_with_one_user(chat, room) && chat.profiles.get(label_of(chat, room)).full_name) || label_of(chat, room);

/**
 * @param {Chat} chat
 * @param {Room} room
 * @returns {HTMLElement} A row that has only its menu button so far.
 */
function create_row(chat, room) {
  /** @type {(event: Event) => void} */
  const show_menu = (event) => {
    const { membership, unread } = chat;
    const star = {
      label: membership.is_starred(room) ? "Remove star" : "Star",
      run: () => membership.toggle_star(room),
    };
    const read = { label: "Mark as read", run: () => unread.mark_all_read([room]) };
    event.preventDefault();
    // The button is displayed only while it has the pointer, the focus or its menu.
    more.ariaExpanded = "true";
    toggle_menu(more, has_unread(room) ? [read, star] : [star]);
  };
  const more = make("button", { type: "button", class: "tool", "aria-haspopup": "menu", onclick: show_menu });
  return make("li", { oncontextmenu: show_menu }, make("span"), more);
}

/**
 * @param {Chat} chat
 * @param {Room} room
 * @param {boolean} is_current
 * @returns {HTMLElement}
 */
export function room_row(chat, room, is_current) {
  const label = label_of(chat, room);
  const [alerts, partners] = [chat.alerts.in_room(room.id), room.partners(chat.me)];
  const is_abandoned = chat.departures.of(room)?.alone;
  const profile = partners.length === 1 && !is_abandoned ? chat.profiles.with_presence(partners[0]) : {};
  const is_muted = chat.membership.is_muted(room);
  const [unread, mine] = is_muted ? [0, 0] : [room.unread, room.news_for_you];
  const is_drafted = !is_current && drafts_in(room).length > 0;
  const state = [
    is_drafted,
    label,
    room.privacy,
    is_current,
    is_muted,
    unread,
    mine,
    room.mentions,
    room.replies,
    profile.online,
    profile.full_name,
    is_abandoned,
    alerts.length,
    count_untaken(alerts),
  ];
  const { element, state: shown } = rows.get(room) ?? { element: create_row(chat, room), state: "" };
  if (state.join() === shown) return element;
  rows.set(room, { element, state: state.join() });

  const is_direct = room.privacy === "direct";
  const is_mentioned = !is_direct && mine > 0 && room.mentions > 0;
  const facts = [
    is_direct && room.title(chat.me),
    room.privacy === "members" && "private",
    is_muted && "muted",
    is_abandoned && "no one else reads this",
    unread && `${unread} unread`,
    is_mentioned && `${room.mentions} ${room.mentions === 1 ? "mention" : "mentions"}`,
    !is_muted && room.replies && `${room.replies} in threads`,
    profile.online && "online",
    is_drafted && "draft",
  ];
  const counter = mine ? `${is_mentioned ? "@" : ""}${mine}` : unread;
  const attributes = {
    type: "button",
    class: is_muted ? "muted" : unread || mine ? "new" : null,
    "aria-current": is_current ? "page" : null,
    "data-room": room.id,
    title: is_direct ? room.title(chat.me) : null,
    onclick: () => chat.by.open(room),
  };
  const symbol = !is_direct
    ? room.privacy === "members"
      ? "lock"
      : "room"
    : room.is_account_notices
      ? "bell"
      : partners.length > 1 && "people";
  const content = [
    symbol ? icon(symbol) : avatar(partners[0], { ...profile, is_small: true }),
    make("span", { class: "label", dir: "auto" }, is_with_one_user(chat, room) ? chat.profiles.label(label) : label),
    is_abandoned && make("span", { class: "badge" }, "Gone"),
    make("span", { class: "unseen" }, ...facts.map((fact) => (fact ? `, ${fact}` : ""))),
    is_drafted && icon("draft"),
    alert_badge(alerts),
    counter !== 0 && make("span", { class: mine ? "counter you" : "counter", "aria-hidden": "true" }, String(counter)),
  ];
  const [old, more] = element.children;
  old.replaceWith(make("button", attributes, ...content));
  more.ariaLabel = `Actions for ${label}`;
  return element;
}

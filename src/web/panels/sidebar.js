// Lists the rooms and conversations, with what is new for the user.

import { avatar } from "../base/avatar.js";
import { at, make, set_children } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { count_untaken } from "../client/alerts.js";

/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {import("../client/chat.js").Chat} Chat */

/**
 * Ranks news for the user first, then other news, then the rest.
 * @type {(room: Room) => number}
 */
export const urgency = (room) => (room.news_for_you ? 2 : room.unread ? 1 : 0);

/**
 * @param {Chat} chat
 * @returns {number} How many unread messages are for the user.
 */
export const count_for_you = ({ rooms, membership }) =>
  [...rooms.values()].reduce((sum, room) => sum + (membership.is_muted(room) ? 0 : room.news_for_you), 0);

/**
 * Returns whether the sidebar lists a room. One that the user has left appears only for a mention.
 * @type {(chat: Chat, room: Room) => boolean}
 */
export const is_listed = (chat, room) => !room.archived && (!chat.membership.has_left(room.id) || room.mentions > 0);

/**
 * Returns the number of firing alerts or, if there are none, of those that are taken.
 * @param {import("../client/alerts.js").Alert[]} alerts
 * @returns {HTMLElement | false}
 */
export function alert_badge(alerts) {
  const untaken = count_untaken(alerts);
  const [kind, count] = untaken ? ["firing", untaken] : ["taken", alerts.length];
  const parts = [icon(untaken ? "warning" : "taken"), String(count), make("span", { class: "unseen" }, ` ${kind}`)];
  return count > 0 && make("span", { class: `pill ${kind}` }, ...parts);
}

/**
 * Each room's row, and what it shows. There can be thousands, so only those that change are drawn again.
 * @type {WeakMap<Room, {element: HTMLElement, state: string}>}
 */
const rows = new WeakMap();
const collator = new Intl.Collator();

/**
 * Returns whether a room is shown with another user's profile. The name of one who is gone may be another user's by now.
 * @type {(chat: Chat, room: Room) => boolean}
 */
const is_with_one_user = (chat, room) =>
  room.has_partners && room.participants.length === 2 && !chat.departures.of(room);

/** @type {(chat: Chat, room: Room) => string} */
const label_of = ({ me }, room) =>
  room.privacy !== "direct"
    ? room.title(me)
    : room.partners(me)[0] === me
      ? "Notes to self"
      : room.partners(me).join(", ");

/**
 * @param {Chat} chat
 * @param {Room | null} current
 */
export function draw_rooms(chat, current) {
  const focused = document.activeElement?.getAttribute("data-room");
  const listed = [...chat.rooms.values()].filter((room) => is_listed(chat, room));
  const entries = listed.map((room) => {
    const label = label_of(chat, room);
    return { room, label, order: (is_with_one_user(chat, room) && chat.profiles.get(label).full_name) || label };
  });
  entries.sort(
    (a, b) => Number(a.room.is_cluster_room) - Number(b.room.is_cluster_room) || collator.compare(a.order, b.order),
  );
  for (const [id, is_direct] of Object.entries({ "room-list": false, "direct-list": true })) {
    const own = entries.filter(({ room }) => (room.privacy === "direct") === is_direct);
    set_children(
      at(id),
      own.map(({ room, label }) => row(chat, room, label, room === current)),
    );
  }
  if (focused) /** @type {HTMLElement | null} */ (at("rooms").querySelector(`[data-room="${focused}"]`))?.focus();
  draw_behind(chat);
  draw_user(chat);
}

/**
 * Shows the alerts and mentions in the headers of the room and the panels, which can hide the sidebar.
 * @param {Chat} chat
 */
function draw_behind(chat) {
  const [mine, firing] = [count_for_you(chat), count_untaken(chat.alerts.all)];
  at("waiting").textContent = String(mine || "");
  for (const button of document.querySelectorAll(".behind")) {
    button.toggleAttribute("hidden", !mine && !firing);
    button.replaceChildren(
      (firing && alert_badge(chat.alerts.all)) || "",
      mine ? make("span", { class: "counter you" }, String(mine), make("span", { class: "unseen" }, " for you")) : "",
    );
  }
}

/** @param {Chat} chat */
function draw_user({ me, profiles, is_live }) {
  const { full_name } = profiles.get(me);
  at("me").replaceChildren(profiles.label(me));
  at("my-avatar").replaceChildren(avatar(me, { full_name, online: is_live || undefined }));
}

/**
 * @param {Chat} chat
 * @param {Room} room
 * @param {string} label
 * @param {boolean} is_current
 * @returns {HTMLElement}
 */
function row(chat, room, label, is_current) {
  const [alerts, partners] = [chat.alerts.in_room(room.id), room.partners(chat.me)];
  const is_abandoned = chat.departures.of(room)?.alone;
  const profile = partners.length === 1 && !is_abandoned ? chat.profiles.with_presence(partners[0]) : {};
  const is_muted = chat.membership.is_muted(room);
  const [unread, mine] = is_muted ? [0, 0] : [room.unread, room.news_for_you];
  const state = [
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
  const { element, state: shown } = rows.get(room) ?? { element: make("li", {}), state: "" };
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
  ];
  const counter = mine ? `${is_mentioned ? "@" : ""}${mine}` : unread;
  const attributes = {
    type: "button",
    class: is_muted ? "muted" : unread || mine ? "new" : null,
    "aria-current": is_current ? "page" : null,
    "data-room": room.id,
    title: is_direct ? room.title(chat.me) : null,
    onclick: () => chat.subscriptions.open(room),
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
    alert_badge(alerts),
    counter !== 0 && make("span", { class: mine ? "counter you" : "counter", "aria-hidden": "true" }, String(counter)),
  ];
  element.replaceChildren(make("button", attributes, ...content));
  return element;
}

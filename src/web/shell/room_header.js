// The header of the open room: its name, topic and alerts, and the remarks above its message box.

import { unarchive_room } from "../panels/room_endings.js";
import { at } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { rich } from "../base/rich.js";
import { count_untaken } from "../client/alerts.js";
import { describe_departed } from "../client/rooms/departures.js";

/** @typedef {import("../client/rooms/rooms.js").Room} Room */

export class RoomHeader {
  /** @type {Room | null} */
  #room = null;
  /** Counts the jumps to the room's alerts. */
  #jumps = 0;
  #chat;

  /** @param {import("../client/chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    at("topic").addEventListener("click", () => at("topic").classList.toggle("whole"));
    at("star").addEventListener("click", () => this.#room && chat.membership.toggle_star(this.#room));
    at("unarchive").addEventListener("click", () => this.#room && unarchive_room(chat, this.#room));
    at("firing").addEventListener("click", () => this.#next_alert(true));
    at("taken").addEventListener("click", () => this.#next_alert(false));
  }

  /** @param {Room} room While another one is being created, that one is named instead. */
  draw(room) {
    const { alerts, departures, membership, operations, profiles, me } = this.#chat;
    const { opening } = operations;
    const open = opening ? [] : alerts.in_room(room.id);
    const [firing, is_direct] = [count_untaken(open), room.privacy === "direct"];
    const departure = opening ? undefined : departures.of(room);
    // The title has the username. That of a group may be truncated, so a group shows no full names.
    const { full_name = "" } = room.participants.length === 2 && !departure ? profiles.get(room.partners(me)[0]) : {};
    const partners = room.participants.length === 1 ? "Notes to self" : full_name;
    const topic = opening ? "" : is_direct ? partners : room.topic;
    if (room !== this.#room) at("topic").className = "";
    this.#room = room;
    at("chat").classList.toggle("opening", opening !== null);
    at("room-icon").replaceChildren(opening || is_direct ? "" : icon(room.privacy === "members" ? "lock" : "room"));
    at("title").textContent = opening ? `Opening ${opening.title}…` : room.title(me);
    if (at("topic").textContent !== topic) at("topic").replaceChildren(...rich(topic, ""));
    for (const [kind, count] of Object.entries({ firing, taken: open.length - firing })) {
      at(kind).hidden = !count;
      at(`${kind}-count`).textContent = `${count} ${kind}`;
    }
    at("star").ariaPressed = String(membership.is_starred(room));
    at("archived").hidden = !room.archived || !this.#chat.owns(room);
    at("left").hidden = !membership.has_left(room.id);
    at("notices-help").hidden = opening !== null || !room.is_account_notices;
    at("gone").hidden = !departure?.alone;
    at("departed").hidden = !departure;
    at("departed-title").textContent = `${departure?.alone ? "No one else" : "Not everyone"} reads this conversation`;
    at("departed-text").textContent = departure ? describe_departed(departure.users) : "";
  }

  /** @param {boolean} is_firing Whether to show the untaken alerts in turn, or the others. */
  #next_alert(is_firing) {
    const open = this.#room ? this.#chat.alerts.in_room(this.#room.id) : [];
    const alerts = open.filter(({ state }) => (state === "firing") === is_firing);
    const alert = alerts[this.#jumps++ % alerts.length];
    if (alert) this.#chat.open_message(alert.room_id, alert.position);
  }
}

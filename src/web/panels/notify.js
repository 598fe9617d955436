// Tells of what is for the user while the page isn't looked at, where the browser allows it.

import { record_input } from "../base/attention.js";
import { at, button, make } from "../base/dom.js";
import { BASE } from "../base/site.js";
import { always } from "../base/store.js";
import { excerpt } from "../files/attachment.js";
import { subject } from "../client/alerts.js";
import { forget_destination, sync_push } from "../client/push.js";

/** A storm of alerts shows this many notifications in a burst. After that, each replaces the previous one. */
const BURST = 5;
const BURST_MS = 10_000;
/** How often a tab tells the others which room the user is watching. */
const WATCHING_EVERY = 1000;

/** @typedef {import("../client/chat.js").Notice} Notice @typedef {import("../client/rooms/rooms.js").Room} Room */

export const is_possible = () => isSecureContext && "Notification" in window;
export const is_wanted = () => always.get("notifies", false) && is_possible() && Notification.permission === "granted";

/** Makes Web Push follow the setting, and says so if it cannot. @param {import("../client/chat.js").Chat} chat */
export async function follow_choice(chat) {
  const problem = await sync_push(chat, is_wanted());
  if (problem && is_wanted()) chat.by.note(`This browser notifies you only while this page is open: ${problem}.`);
}

/** Turns notifications on or off in this browser. @param {import("../client/chat.js").Chat} chat @param {boolean} is_on */
export async function choose_notifications(chat, is_on) {
  always.set("notifies", is_on && (await Notification.requestPermission()) === "granted");
  offer(chat);
  forget_destination();
  await follow_choice(chat);
}

/** Offers notifications until the user has decided. @param {import("../client/chat.js").Chat} chat */
export function offer(chat) {
  at("offer").hidden = !is_possible() || Notification.permission === "denied" || always.get("notifies", null) !== null;
  at("offer").replaceChildren(make("p", {}, "Get notified of alerts and mentions?"),
    button("Turn on", () => choose_notifications(chat, true), { class: "plain" }),
    button("No thanks", () => choose_notifications(chat, false), { class: "plain" }));
}

export class Notifier {
  /** @param {import("../client/chat.js").Chat} chat @param {() => Room | null} watched returns the room whose new messages the user sees */
  constructor(chat, watched) {
    this.chat = chat;
    this.watched = watched;
    this.was_watching = false;
    this.burst = { began: 0, count: 0 };
    for (const type of ["blur", "visibilitychange"]) addEventListener(type, () => this.share_watching());
    setInterval(() => this.share_watching(), WATCHING_EVERY);
    // The service worker reports the end of the push subscription, and a click on one of its notifications.
    navigator.serviceWorker?.addEventListener("message", ({ data }) =>
      data.is_push_ended ? follow_choice(chat) : this.open(data.room, data.position));
  }

  /** Shows the message of a notification that the user has clicked. @param {number} room @param {number} position */
  open(room, position) {
    record_input();
    this.chat.open_message(room, position);
  }

  /** Tells the other tabs not to notify about the room that is watched here. */
  share_watching() {
    const room = this.watched();
    if (room || this.was_watching) always.set("watching", room && { room: room.id, at: Date.now() });
    this.was_watching = room !== null;
  }

  /** Shows a notification, unless the user sees the message in some tab. @param {Room} room @param {Notice} notice */
  tell(room, notice) {
    const elsewhere = always.get("watching", {});
    const is_watched_elsewhere = !document.hasFocus() && elsewhere.room === room.id && Date.now() - elsewhere.at < 2 * WATCHING_EVERY;
    if (!is_wanted() || this.watched() === room || is_watched_elsewhere) return;
    const { reason, user, position, alert } = notice;
    const place = room.title(this.chat.me);
    const title = reason === "alert" ? `${subject(notice) || "Alert"} (${place})` : reason === "escalation" ? `Untaken alert (${place})`
      : room.is_account_notices ? `Account notice from ${user}` : place === `@${user}` ? user : `${user} in ${place}`;
    if (Date.now() - this.burst.began > BURST_MS) this.burst = { began: Date.now(), count: 0 };
    const is_storm = (reason === "alert" || reason === "message") && (this.burst.count += 1) > BURST;
    // All tabs and Web Push use the same tag, so the browser shows it once.
    const tag = BASE + (is_storm ? `storm:${this.burst.began}` : `${room.id}:${alert ? `alert:${alert}` : position}`);
    const data = { room: room.id, position, url: `${BASE}#${encodeURIComponent(room.name)}/${position}` };
    const how = { body: excerpt(notice, 200), tag, data, renotify: Boolean(alert) && !is_storm };
    const show = () => show_notification(title, how, () => this.open(room.id, position));
    if (!alert || !navigator.serviceWorker?.controller) return show();
    // Web Push may have been faster, and only its notification can take the alert.
    navigator.serviceWorker.ready.then((worker) => worker.getNotifications({ tag })).catch(() => [])
      .then((shown) => shown.some((it) => it.data?.take_url && it.data.position === position) || show());
  }
}

/** @param {string} title @param {NotificationOptions} options @param {() => void} [on_click] */
export function show_notification(title, options, on_click) {
  try {
    const shown = new Notification(title, { ...options, icon: `${BASE}app/mark.svg` });
    shown.onclick = () => {
      focus();
      on_click?.();
      shown.close();
    };
  } catch {
    // Phones want it from the worker.
    navigator.serviceWorker?.ready.then((worker) => worker.showNotification(title, { ...options, icon: `${BASE}app/mark.svg` }));
  }
}

// Tells of what is for the user while the page isn't looked at, where the browser allows it.

import { at, button, make } from "../base/dom.js";
import { BASE } from "../base/site.js";
import { NAMESPACE, always } from "../base/store.js";
import { excerpt } from "../files/attachment.js";
import { subject } from "../talk/alerts.js";

/** A storm of alerts shows this many notifications in a burst. After that, each replaces the previous one. */
const BURST = 5;
const BURST_MS = 10_000;

/** @typedef {import("../talk/chat.js").Notice} Notice @typedef {import("../talk/rooms.js").Room} Room */

const is_possible = () => isSecureContext && "Notification" in window;
const is_wanted = () => always.get("notifies", false) && is_possible() && Notification.permission === "granted";

/** The setting, or what would be needed for it. */
export function choice() {
  if (!is_possible()) {
    return [make("p", { class: "small" }, "Notifications require HTTPS, or http://localhost on the server itself.")];
  }
  const told = make("span", { class: "small" }, Notification.permission === "denied" ? "Notifications are blocked. Allow them in your browser’s site settings." : "");
  const change = async (/** @type {Event} */ event) => {
    const box = /** @type {HTMLInputElement} */ (event.target);
    const allowed = !box.checked || (await Notification.requestPermission()) === "granted";
    if (!allowed) told.textContent = "Notifications are blocked. Allow them in your browser’s site settings.";
    box.checked &&= allowed;
    always.set("notifies", box.checked);
    offer();
  };
  const box = make("input", { type: "checkbox", id: "notifies", checked: is_wanted(), onchange: change });
  return [make("p", { class: "line" }, box, make("label", { for: "notifies" }, "Notify me about mentions, direct messages and alerts")), told];
}

/** Offers notifications until the user has decided. */
export function offer() {
  const decide = (/** @type {boolean} */ is_on) => {
    always.set("notifies", is_on);
    offer();
  };
  at("offer").hidden = !is_possible() || Notification.permission === "denied" || always.get("notifies", null) !== null;
  at("offer").replaceChildren(make("p", {}, "Get notified of alerts and mentions?"),
    button("Turn on", async () => decide((await Notification.requestPermission()) === "granted"), { class: "plain" }),
    button("No thanks", () => decide(false), { class: "plain" }));
}

let burst = { began: 0, count: 0 };

/** Shows a notification. @param {Room} room @param {Notice} notice @param {string} me @param {() => void} open */
export function tell(room, notice, me, open) {
  if (!is_wanted()) return;
  const { reason, user, position } = notice;
  const place = room.title(me);
  const title = reason === "alert" ? `${subject(notice) || "Alert"} (${place})` : reason === "escalation" ? `Untaken alert (${place})`
    : reason === "direct" || room.privacy === "direct" ? user : `${user} in ${place}`;
  if (Date.now() - burst.began > BURST_MS) burst = { began: Date.now(), count: 0 };
  const is_storm = (reason === "alert" || reason === "message") && (burst.count += 1) > BURST;
  // All tabs use the same tag, so the browser shows it once.
  const tag = NAMESPACE + (is_storm ? `storm:${burst.began}` : `${room.id}:${position}`);
  const how = { body: excerpt(notice, 200), tag, icon: `${BASE}app/mark.svg` };
  try {
    const shown = new Notification(title, how);
    shown.onclick = () => {
      focus();
      open();
      shown.close();
    };
  } catch {
    // Phones want it from the worker.
    navigator.serviceWorker?.ready.then((worker) => worker.showNotification(title, how));
  }
}

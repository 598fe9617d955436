// Tells of what is for the user while the page isn't looked at, where the browser allows it.

import { make } from "../base/dom.js";
import { always } from "../base/store.js";
import { state, subject } from "../talk/alerts.js";

/** @typedef {import("../talk/rooms.js").Item} Item @typedef {import("../talk/rooms.js").Room} Room */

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
  };
  const box = make("input", { type: "checkbox", id: "notifies", checked: is_wanted(), onchange: change });
  return [make("p", { class: "line" }, box, make("label", { for: "notifies" }, "Notify me about mentions, direct messages and alerts that no one has taken")), told];
}

/** Something was said where the user doesn't look. @param {Room} room @param {Item} item @param {string} me @param {boolean} is_mention @param {() => void} open */
export function tell(room, item, me, is_mention, open) {
  const fires = state(item) === "fires" && !item.taken;
  if (!is_wanted() || item.user === me || !(fires || is_mention || room.privacy === "direct")) return;
  const title = fires ? `${subject(item) || "Alert"} (${room.title(me)})` : room.privacy === "direct" ? item.user : `${item.user} in ${room.title(me)}`;
  // All tabs tell the same, which is shown once.
  const how = { body: (item.text ?? "").slice(0, 200), tag: `${room.id}:${item.position}`, icon: "/app/mark.svg" };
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

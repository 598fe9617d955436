// The dialog sections for a room's notification level, escalation and users on call, and for notifications on a phone.

import { copyable, encode_token } from "../admin/parts.js";
import { form, select } from "../base/dialog.js";
import { button, make } from "../base/dom.js";
import { SHARED_BASE } from "../base/site.js";
import { random } from "../base/store.js";
import { paging_settings } from "./escalation.js";

/** @import { Message } from "../client/protocol.js" */
/** @import { NotificationLevel } from "../client/protocol/requests.js" */

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */

const LEVELS = [
  ["all", "Every message"],
  ["mentions", "Mentions and alerts"],
  ["muted", "Only my duty, and missed pages"],
];

/**
 * Returns a section that is filled when the server has sent the settings.
 * @param {Chat} chat
 * @param {string} title
 * @param {number | undefined} room
 * @param {(settings: Message<"notification_settings">) => (HTMLElement | false)[]} content
 * @returns {HTMLElement}
 */
function section(chat, title, room, content) {
  const element = make("section", {}, make("h3", {}, title));
  chat.ask({ type: "notification_settings", room }).then((settings) => {
    const parts = settings.code ? [make("p", { class: "fault" }, settings.text)] : content(settings);
    element.append(...parts.filter((part) => part !== false));
  });
  return element;
}

/**
 * @param {Chat} chat
 * @param {Room} room
 * @returns {HTMLElement}
 */
export function room_notifications(chat, room) {
  return section(chat, "Notifications", room.id, ({ levels }) => {
    const default_level = room.privacy === "direct" ? "all" : "mentions";
    const current = new Map(levels).get(room.id) ?? default_level;
    const options = current === "left" ? [...LEVELS, ["left", "Only mentions of my name (left)"]] : LEVELS;
    const choice = select(options, current, { id: "level" });
    choice.addEventListener("change", () => {
      const level = /** @type {NotificationLevel} */ (choice.value);
      chat.membership.set_level(room, level === default_level ? null : level);
    });
    return [
      make("p", { class: "line" }, make("label", { for: "level" }, "Notify me about"), choice),
      room.privacy !== "direct" && paging_settings(chat, room),
    ];
  });
}

/**
 * @param {Chat} chat
 * @param {() => Promise<void>} reload Shows the destinations again.
 * @returns {HTMLElement}
 */
export function phone_notifications(chat, reload) {
  return section(chat, "Notifications on your phone", undefined, ({ topic }) => {
    const token = make(
      "dd",
      {},
      button(
        "Create read-only token",
        async () => {
          const [key, label] = [random(32), `phone-${random(2)}`];
          const error = await chat.change({ type: "read_token", key, label });
          if (error) return void (note.textContent = error);
          token.replaceChildren(...copyable(encode_token(key)));
          note.textContent = `The token is shown only once. It is listed as ${label} under “Integrations and tokens”.`;
          note.after(app_destination(chat, label, reload));
        },
        { class: "plain" },
      ),
    );
    const note = make("p", { class: "small", role: "status" });
    return [
      make("p", {}, "In the ntfy app, subscribe to this topic with “Use another server”, then log in."),
      make(
        "dl",
        { class: "subscription" },
        make("dt", {}, "Topic"),
        make("dd", {}, ...copyable(topic ?? "")),
        make("dt", {}, "Server"),
        make("dd", {}, ...copyable(SHARED_BASE.slice(0, -1))),
        make("dt", {}, "Username"),
        make("dd", { dir: "auto" }, chat.me),
        make("dt", {}, "Password"),
        token,
      ),
      note,
      make(
        "ul",
        { class: "small advice" },
        make(
          "li",
          {},
          "If the cluster has its own CA, install its browser-ca.crt on the phone first. If you accept the app’s certificate prompt instead, notifications stop when the certificate is renewed.",
        ),
        make(
          "li",
          {},
          "The app uses only the server that you enter. Subscribe at each server, or at a load balancer, so that it still rings when one fails. It shows each message once.",
        ),
        make("li", {}, "On an iPhone, the app rings only if you also add an ntfy relay as a destination."),
      ),
    ];
  });
}

/**
 * Offers to make the app a destination. That must wait until it has subscribed, or its pages would count as missed.
 * @param {Chat} chat
 * @param {string} label That of the app's token.
 * @param {() => Promise<void>} reload
 * @returns {HTMLElement}
 */
function app_destination(chat, label, reload) {
  const about =
    "Once the app has subscribed, make it a destination. Its pages then count as delivered, and have a Take button.";
  const element = form([make("p", { class: "small" }, about)], "Make the app a destination", async () => {
    const destination = { endpoint: "ntfy-app", recipient: label, take: true };
    const error = await chat.change({ type: "add_destination", destination });
    if (error) return error;
    element.replaceWith(make("p", { class: "small", role: "status" }, "The app is a destination. Send it a test."));
    return reload();
  });
  return element;
}

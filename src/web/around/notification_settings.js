// The dialog sections for a room's notification level and escalation, and for notifications on a phone.

import { copyable, encode_token } from "../admin/parts.js";
import { field, select } from "../base/dialog.js";
import { button, make } from "../base/dom.js";
import { SHARED_BASE } from "../base/site.js";
import { random } from "../base/store.js";

/** @typedef {import("../talk/chat.js").Chat} Chat */
/** @typedef {import("../talk/rooms.js").Room} Room */

const LEVELS = [
  ["all", "Every message"],
  ["mentions", "Mentions and alerts"],
  ["muted", "Only escalations that name me"],
];
const MINUTE_MS = 60_000;
const DEFAULT_ESCALATION_MS = 10 * MINUTE_MS;

/**
 * Returns a section that is filled when the server has sent the settings.
 * @param {Chat} chat
 * @param {string} title
 * @param {number | undefined} room
 * @param {(settings: any) => (HTMLElement | false)[]} content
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
 * @param {(operation: object) => void} submit Submits an operation and closes the dialog.
 * @returns {HTMLElement}
 */
export function room_notifications(chat, room, submit) {
  return section(chat, "Notifications", room.id, ({ levels, escalation }) => {
    const default_level = room.privacy === "direct" ? "all" : "mentions";
    const current = new Map(levels).get(room.id) ?? default_level;
    const options = current === "left" ? [...LEVELS, ["left", "Only mentions of my name (left)"]] : LEVELS;
    const choice = select(options, current, { id: "level" });
    choice.addEventListener("change", () => {
      chat.membership.set_level(room, choice.value === default_level ? null : choice.value);
    });
    return [
      make("p", { class: "line" }, make("label", { for: "level" }, "Notify me about"), choice),
      room.privacy !== "direct" && make("p", { class: "small" }, describe_escalation(escalation)),
      room.privacy !== "direct" && chat.moderates(room) && escalation_form(room, escalation, submit),
    ];
  });
}

/** @type {(escalation: {after_ms: number, users: string[]} | null) => string} */
export const describe_escalation = (escalation) =>
  escalation
    ? `Alerts that stay untaken for ${minutes(escalation.after_ms)} min are escalated to ${escalation.users.join(", ")}.`
    : "Untaken alerts are not escalated.";

/** @type {(ms: number) => number} */
const minutes = (ms) => Number((ms / MINUTE_MS).toFixed(2));

/**
 * @param {Room} room
 * @param {{after_ms: number, users: string[]} | null} escalation
 * @param {(operation: object) => void} submit
 * @returns {HTMLElement}
 */
function escalation_form(room, escalation, submit) {
  const value = minutes(escalation?.after_ms ?? DEFAULT_ESCALATION_MS);
  const range = { type: "number", min: 0.02, max: 24 * 60, step: "any", required: true };
  const delay = /** @type {HTMLInputElement} */ (make("input", { id: "escalation-delay", value, ...range }));
  const attributes = {
    id: "escalation-users",
    value: escalation?.users.join(" "),
    placeholder: "Usernames, or empty to turn off",
  };
  const form = field("Escalate untaken alerts to", "Set", attributes, (text) => {
    const users = text
      .split(/[\s,]+/)
      .map((name) => name.replace(/^@/, ""))
      .filter(Boolean);
    submit({
      escalation: { room: room.id, after_ms: Math.round((delay.valueAsNumber * MINUTE_MS) / 1000) * 1000, users },
    });
  });
  form.classList.add("escalation");
  form.firstElementChild?.after(make("label", {}, make("span", {}, "After minutes"), delay));
  return form;
}

/**
 * @param {Chat} chat
 * @returns {HTMLElement}
 */
export function phone_notifications(chat) {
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
        make("dd", {}, ...copyable(topic)),
        make("dt", {}, "Server"),
        make("dd", {}, ...copyable(SHARED_BASE.slice(0, -1))),
        make("dt", {}, "Username"),
        make("dd", { dir: "auto" }, chat.me),
        make("dt", {}, "Password"),
        token,
      ),
      note,
    ];
  });
}

// Archives, deletes and leaves rooms, and removes their members. Each action names what it ends and asks first.

import { capitalized } from "../admin/dependents.js";
import { confirm_action, dialog, named_list } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { alert_name } from "../commands/targets.js";
import { load_monitors } from "./monitors.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */

export const ARCHIVE_EFFECT =
  "Archiving ends a room’s open alerts and reminders, and pauses its monitors. It accepts no new alerts, so its " +
  "on-call list and escalation page no one.";
export const DELETE_EFFECT = "Deleting a room also ends its on-call list, escalation, monitors and open alerts.";

/**
 * @param {Chat} chat
 * @param {Room} room
 * @param {"paused" | "removed"} fate What happens to the monitors.
 * @returns {Promise<HTMLElement[]>} What ends with a room. It is empty only if that is known to be nothing.
 */
async function describe_losses(chat, room, fate) {
  const { monitors, is_fresh } = await load_monitors(chat, room.id);
  const affected = monitors.filter(({ state }) => state !== fate).map(({ name }) => name);
  const is_known = is_fresh && chat.alerts.watcher.status === "fresh";
  const doubt = "The room’s alerts and monitors could not be confirmed with a quorum, so there may be others.";
  return [
    ...named_list("Open alerts that will end", chat.alerts.in_room(room.id).map(alert_name)),
    ...named_list(`Monitors that will be ${fate}`, affected),
    ...(is_known ? [] : [make("p", { class: "warn" }, doubt)]),
  ];
}

/**
 * Asks first if alerts would end or monitors would pause.
 * @param {Chat} chat
 * @param {Room} room
 * @returns {Promise<void>}
 */
export async function archive_room(chat, room) {
  /** @type {() => Promise<void>} */
  const run = async () => {
    const { code, text = "" } = await chat.operations.perform({ archive: { room: room.id, on: true } });
    chat.by.note(code ? capitalized(text) : `${room.name} is archived. ${ARCHIVE_EFFECT}`, true);
  };
  const losses = await describe_losses(chat, room, "paused");
  const effect = "The room becomes read-only. Unarchiving it does not reopen its alerts or resume its monitors.";
  if (losses.length) confirm_action(`Archive ${room.title(chat.me)}?`, [effect, ...losses], "Archive", run);
  else await run();
}

/**
 * Names the monitors that remain paused.
 * @param {Chat} chat
 * @param {Room} room
 * @returns {Promise<void>}
 */
export async function unarchive_room(chat, room) {
  const { code, text: reason = "" } = await chat.operations.perform({ archive: { room: room.id, on: false } });
  if (code) return chat.by.note(capitalized(reason), true);
  const { monitors, is_fresh } = await load_monitors(chat, room.id);
  const paused = monitors.filter(({ state }) => state === "paused").map(({ name }) => name);
  if (!paused.length && is_fresh) return undefined;
  const names = paused.length ? `: ${paused.join(", ")}` : "";
  const text = `The monitors of ${room.name} remain paused until they are pinged or resumed in /monitors${names}.`;
  return chat.by.note(text, true);
}

/**
 * @param {Chat} chat
 * @param {Room} room
 * @returns {Promise<void>}
 */
export async function delete_room(chat, room) {
  const effect = `All its messages and files are deleted. This can’t be undone. ${DELETE_EFFECT}`;
  const losses = await describe_losses(chat, room, "removed");
  confirm_action(`Delete ${room.title(chat.me)}?`, [effect, ...losses], "Delete room", () =>
    chat.operations.submit({ remove: { room: room.id } }),
  );
}

/**
 * Sets a user's role. Asks first if that removes or bans the user.
 * @param {Chat} chat
 * @param {Room} room
 * @param {string} person
 * @param {string | null} standing
 */
export function set_role(chat, room, person, standing) {
  const [target, is_public] = [`${person} from ${room.title(chat.me)}`, room.privacy === "everybody"];
  /** @type {() => void} */
  const run = () => chat.operations.submit({ place: { room: room.id, person, standing } });
  const loss = is_public ? "their role in the room" : "access to the room, its history and its alerts";
  if (standing === "banned") {
    confirm_action(`Ban ${target}?`, [`They lose ${loss}, and can no longer post in it.`], "Ban", run);
  } else if (standing) run();
  else if (!is_public && person.toLowerCase() === chat.me.toLowerCase()) leave_room(chat, room);
  else confirm_action(`Remove ${target}?`, [`They lose ${loss}.`], "Remove", run);
}

/**
 * Asks first unless the room is public, because the user cannot return alone.
 * @param {Chat} chat
 * @param {Room} room
 */
export function leave_room(chat, room) {
  if (room.privacy === "everybody") {
    chat.membership.leave(room);
  } else if (room.is_account_notices) {
    const text = "You can’t leave this conversation. It tells you about password resets and new destinations.";
    dialog("Account notices", make("p", {}, text));
  } else {
    const way_back =
      room.privacy === "direct"
        ? "You get no further messages from it until it is started again."
        : "You need an invitation to return.";
    const effect = `${way_back} When the last member leaves, it is deleted with all its messages.`;
    const alerts = named_list("Open alerts that you will no longer see", chat.alerts.in_room(room.id).map(alert_name));
    confirm_action(`Leave ${room.title(chat.me)}?`, [effect, ...alerts], "Leave", () => chat.membership.leave(room));
  }
}

// Parses and formats rotations and their overrides. This module has no DOM dependencies. It splits the words as
// src/cli/args/alerts.rs does, and both pass the cases in tests/cases/commands.json. The server parses the times.

import { LIMITS } from "../base/definitions.js";
import { local_zone } from "../base/time.js";
import { words_of } from "./alert_settings.js";
import { user_name } from "./parse.js";

/** @import { Operation } from "../client/protocol.js" */

/** @typedef {import("../client/protocol/responses.js").ShiftInfo} Shift */
/** @typedef {import("../client/protocol/responses.js").RotationInfo} Rotation */
/**
 * An operation without its room.
 * @typedef {{rotation: {users: string[], schedule: string, tz?: string}} | {end_rotation: {}}
 *   | {override: {users: string[], from: string, to: string}} | {remove_override: {number: number}}} ShiftChange
 */

export const ROTATION_HELP = `Give 1 to ${LIMITS.ROTATION_USERS_MAX} users and a schedule, as in: ann bob weekly mon 09:00.`;
export const OVERRIDE_HELP = `Give 1 to ${LIMITS.ESCALATION_USERS_MAX} users and when they are on call, as in: bob on sat.`;

const ENDS = ["to", "until", "for"];

/** @type {(words: string[], keywords: string[]) => number} */
const find_keyword = (words, keywords) => words.findIndex((word) => keywords.includes(word.toLowerCase()));

/**
 * Parses the arguments of `/rotation`.
 * @param {string} text
 * @returns {ShiftChange | null}
 */
export function parse_rotation(text) {
  const words = words_of(text);
  if (words.length === 1 && words[0].toLowerCase() === "off") return { end_rotation: {} };
  const at = find_keyword(words, ["weekly", "daily"]);
  if (at < 1 || at > LIMITS.ROTATION_USERS_MAX) return null;
  return { rotation: { users: words.slice(0, at).map(user_name), schedule: words.slice(at).join(" ") } };
}

/**
 * Parses the arguments of `/override`.
 * @param {string} text
 * @returns {ShiftChange | null}
 */
export function parse_override(text) {
  const words = words_of(text);
  if (words.length === 2 && words[0].toLowerCase() === "remove")
    return /^\+?\d{1,9}$/.test(words[1]) ? { remove_override: { number: Number(words[1]) } } : null;
  const at = find_keyword(words, ["from", "on", ...ENDS]);
  const end_at = find_keyword(words, ENDS);
  const [start, end] = end_at < 0 ? [words.slice(at), []] : [words.slice(at, end_at), words.slice(end_at)];
  if (at < 1 || at > LIMITS.ESCALATION_USERS_MAX || start.length === 1 || end.length === 1) return null;
  const [from, to] = [start, end].map((part) => part.slice(1).join(" "));
  return { override: { users: words.slice(0, at).map(user_name), from, to } };
}

/**
 * @param {number} room
 * @param {ShiftChange} change A room's first rotation gets the user's zone, unless it names one.
 * @returns {Operation}
 */
export function shift_operation(room, change) {
  if ("rotation" in change) return { rotation: { room, default_tz: local_zone(), ...change.rotation } };
  if ("override" in change) return { override: { room, ...change.override } };
  if ("remove_override" in change) return { remove_override: { room, ...change.remove_override } };
  return { end_rotation: { room } };
}

/**
 * Returns the function that formats a time in a rotation's zone, or in UTC if this browser does not know that.
 * @param {Rotation} rotation
 * @returns {(time: number) => string}
 */
export function shift_clock({ tz }) {
  /** @type {(timeZone: string, timeZoneName?: "short") => Intl.DateTimeFormat} */
  const in_zone = (timeZone, timeZoneName) =>
    new Intl.DateTimeFormat("en-GB", {
      weekday: "short",
      day: "numeric",
      month: "short",
      hour: "2-digit",
      minute: "2-digit",
      timeZone,
      timeZoneName,
    });
  try {
    return in_zone(tz, tz === local_zone() ? undefined : "short").format;
  } catch {
    return in_zone("UTC", "short").format;
  }
}

/** @type {(shift: Shift) => string} */
export const shift_users = ({ users }) => users.join(", ") || "no one";

/** @type {(rotation: Rotation) => string} */
export const describe_schedule = ({ users, schedule, tz, skipped }) =>
  `Rotation of ${users.join(", ")}, ${schedule} in ${tz}.` +
  (skipped.length ? ` Skipped while they cannot read the room: ${skipped.join(", ")}.` : "");

/**
 * @param {{rotation?: Rotation}} settings
 * @returns {string} One line per shift, and per override that no shift shows.
 */
export function describe_rotation({ rotation }) {
  if (!rotation) return "This room has no rotation.";
  const { shifts, overrides } = rotation;
  const clock = shift_clock(rotation);
  const lines = shifts.map(
    (it, index) =>
      `${index ? clock(it.start) : "Now"}: ${shift_users(it)}${it.override ? ` (override ${it.override})` : ""}`,
  );
  const others = overrides
    .filter(({ override }) => shifts.every((shift) => shift.override !== override))
    .map((it) => `Override ${it.override}: ${shift_users(it)}, ${clock(it.start)} to ${clock(it.end)}`);
  return [describe_schedule(rotation), ...lines, ...others].join("\n");
}

/**
 * @param {{rotation?: Rotation}} settings
 * @returns {string} When the rotation next puts other users on call, or an empty string.
 */
export function describe_next_handover({ rotation }) {
  const next = rotation?.shifts.find((it) => shift_users(it) !== shift_users(rotation.shifts[0]));
  return rotation && next
    ? `Next in the rotation: ${shift_users(next)} from ${shift_clock(rotation)(next.start)}.`
    : "";
}

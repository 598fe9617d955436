// Parses and formats snoozes, escalation steps, users on call, paging policies and monitor schedules. This module has
// no DOM dependencies. It follows the rules of src/cli/commands/chat/alert_input.rs, and both pass the cases in
// tests/cases/commands.json.

import { DURATION_UNITS, LIMITS, WARNINGS } from "../base/definitions.js";
import { parse_duration } from "../base/parse_time.js";
import { join_bot_names, split_word, user_name } from "./parse.js";

/** @import { Change, Operation } from "../client/protocol.js" */

const [HOUR, DAY] = [3_600_000, 86_400_000];
const STEPS_MAX = LIMITS.ESCALATION_STEPS_MAX;
const DELAY = LIMITS.ESCALATION_DELAY_RANGE;
const PERIOD = LIMITS.MONITOR_PERIOD_RANGE;
const TAKE = LIMITS.TAKE_DURATION_RANGE;

export const ESCALATION_HELP =
  `Give up to ${STEPS_MAX} steps, each with a longer time (${format_range(DELAY)}) and up to ` +
  `${LIMITS.ESCALATION_USERS_MAX} users, as in: 5m ann, 15m bob, repeat 15m.`;
export const ON_CALL_HELP = `Give up to ${LIMITS.ESCALATION_USERS_MAX} users.`;
export const EMERGENCY_TEST_EFFECT = "The test rings like a real emergency until you acknowledge it at the service.";
export const TAKE_HELP = `A take can last from ${format_range(TAKE)}, such as 8h.`;
/** @type {[number, string][]} */
export const THRESHOLDS = [
  [3, "3: warnings and above"],
  [4, "4: high and critical alerts"],
  [5, "5: only critical alerts"],
];
export const SCHEDULE_HELP =
  `Give a period from ${format_range(PERIOD)}, such as 24h, or a cron schedule, such as 0 3 * * 1-5 or @daily, and a ` +
  `grace time of at most ${format_period(PERIOD.max)}.`;

/** @typedef {{steps: {after_ms: number, users: string[]}[], repeat_ms: number | null}} Escalation */
/**
 * @typedef {"pause" | "resume" | "remove" | {schedule: {every_ms: number, grace_ms: number | null}}
 *   | {cron: {schedule: string, tz: string | null, grace_ms: number | null}} | {senders: string[]}} MonitorChange
 */

/** @type {(text: string) => string[]} */
export const words_of = (text) => join_bot_names(text.split(/[\s,]+/).filter(Boolean));

/** @type {(text: string) => string[]} */
export const parse_users = (text) => words_of(text).map(user_name);

/**
 * Parses who may ping a monitor. An empty list allows everyone.
 * @type {(text: string) => string[]}
 */
export const parse_senders = (text) => (text.trim().toLowerCase() === "all" ? [] : parse_users(text));

/** @type {(ms: number | null) => boolean} */
const is_delay = (ms) => ms !== null && ms >= DELAY.min && ms <= DELAY.max;

/** @type {(users: string[]) => boolean} */
const is_user_list = (users) => users.length > 0 && users.length <= LIMITS.ESCALATION_USERS_MAX;

/**
 * A word that is a duration starts a step.
 * @param {string} text
 * @returns {Escalation | null}
 */
export function parse_escalation(text) {
  /** @type {Escalation} */
  const escalation = { steps: [], repeat_ms: null };
  if (text.toLowerCase() === "off") return escalation;
  const [words, { steps }] = [words_of(text), escalation];
  if (words.at(-2)?.toLowerCase() === "repeat") {
    escalation.repeat_ms = parse_duration(words.splice(-2)[1]);
    if (!is_delay(escalation.repeat_ms)) return null;
  }
  for (const word of words) {
    const after_ms = parse_duration(word);
    if (after_ms !== null) steps.push({ after_ms, users: [] });
    else if (steps.length && word.toLowerCase() !== "repeat") steps[steps.length - 1].users.push(user_name(word));
    else return null;
  }
  return steps.length && steps.length <= STEPS_MAX && !escalation_problem(escalation) ? escalation : null;
}

/**
 * @param {Escalation} escalation
 * @returns {string} What is wrong with its times or users, or an empty string.
 */
export function escalation_problem({ steps, repeat_ms }) {
  const time = `a time from ${format_range(DELAY)}, such as 15m`;
  for (const [index, { after_ms, users }] of steps.entries()) {
    const step = `Step ${index + 1}`;
    if (!is_delay(after_ms)) return `${step} needs ${time}.`;
    if (index && after_ms <= steps[index - 1].after_ms) return `${step} must come later than step ${index}.`;
    if (!is_user_list(users)) return `${step} needs 1 to ${LIMITS.ESCALATION_USERS_MAX} users.`;
  }
  return repeat_ms === null || is_delay(repeat_ms) ? "" : `To repeat the last step, give ${time}.`;
}

/**
 * @param {string} text
 * @returns {{users: string[]} | null}
 */
export function parse_on_call(text) {
  if (text.toLowerCase() === "off") return { users: [] };
  const users = parse_users(text);
  return is_user_list(users) ? { users } : null;
}

/** @type {(ms: number) => boolean} */
const is_take_duration = (ms) => ms >= TAKE.min && ms <= TAKE.max;

/**
 * Splits the arguments of `/take`, `/release` or `/done` into the words that select an alert, and the duration at their
 * end. Only after `for` can the duration have several words, because a number before it would otherwise be ambiguous.
 * @param {string} text
 * @param {boolean} is_take The other commands have no duration.
 * @returns {{words: string, for_ms: number | null} | null}
 */
export function parse_take(text, is_take) {
  const words = text.split(/\s+/);
  const keyword = words.findLastIndex((word) => word.toLowerCase() === "for");
  const after_keyword = keyword < 0 ? null : parse_duration(words.slice(keyword + 1).join(" "));
  const for_ms = after_keyword ?? parse_duration(words.at(-1) ?? "");
  if (for_ms === null) return { words: text, for_ms };
  const selector = words.slice(0, after_keyword === null ? -1 : keyword).join(" ");
  return is_take && is_take_duration(for_ms) ? { words: selector, for_ms } : null;
}

/** @typedef {{priority: number} | {limit_ms: number | null}} PagingChange */
/** @typedef {import("../client/protocol/responses.js").PagingPolicy} PagingPolicy */

/**
 * Parses the arguments of `/paging`.
 * @param {string} text
 * @returns {PagingChange | null}
 */
export function parse_paging(text) {
  const [setting, value] = split_word(text.toLowerCase());
  const priority = /^\+?\d+$/.test(value) ? Number(value) : 0;
  if (setting === "threshold") return new Map(THRESHOLDS).has(priority) ? { priority } : null;
  if (setting !== "take") return null;
  const limit_ms = value === "off" ? null : (parse_duration(value) ?? 0);
  return limit_ms === null || is_take_duration(limit_ms) ? { limit_ms } : null;
}

/** @type {(room: number, change: PagingChange) => Operation} */
export const paging_operation = (room, change) =>
  "priority" in change ? { paging_threshold: { room, ...change } } : { take_limit: { room, ...change } };

/**
 * @param {PagingPolicy} policy
 * @returns {string}
 */
export function describe_policy({ threshold, take_limit_ms }) {
  const end = take_limit_ms ? `ends after ${format_period(take_limit_ms)}, or` : "has no time limit, but ends";
  return (
    `Alerts ring from priority ${threshold}, or if their severity is unknown. ` +
    `A take ${end} when its assignee goes off call.`
  );
}

/**
 * Splits a text into a cron expression and the words after it. The server validates the fields.
 * @param {string} text
 * @returns {string[] | null}
 */
function split_cron(text) {
  const words = text.split(/[\s"'`]+/).filter(Boolean);
  const fields = words[0]?.startsWith("@") ? 1 : 5;
  return words.length < fields ? null : [words.slice(0, fields).join(" "), ...words.slice(fields)];
}

/**
 * @param {string} when A period or a cron expression.
 * @param {string} grace Empty for the default.
 * @param {string | null} tz The time zone of a cron expression.
 * @returns {MonitorChange | null}
 */
export function parse_schedule(when, grace, tz = null) {
  const [every_ms, grace_ms] = [parse_duration(when), grace ? (parse_duration(grace) ?? Infinity) : null];
  if (Math.max(every_ms ?? 0, grace_ms ?? 0) > PERIOD.max) return null;
  if (every_ms !== null) return every_ms >= PERIOD.min ? { schedule: { every_ms, grace_ms } } : null;
  const [schedule, ...extra] = split_cron(when) ?? [];
  return schedule && !extra.length ? { cron: { schedule, tz, grace_ms } } : null;
}

/**
 * @param {string} text
 * @param {string | null} default_zone
 * @returns {{name: string, change: MonitorChange} | null}
 */
export function parse_monitor(text, default_zone = null) {
  const [name, typed] = split_word(text);
  const [keyword, names] = split_word(typed);
  if (keyword.toLowerCase() === "senders")
    return words_of(names).length ? { name, change: { senders: parse_senders(names) } } : null;
  const [schedule, ...options] = split_cron(typed) ?? [];
  if (schedule) {
    const found = /^(?:(?!grace\b)(\p{L}\S*) )?(?:(?:grace )?(\S+) )?$/iu.exec(options.map((it) => `${it} `).join(""));
    const change = found && parse_schedule(schedule, found[2] ?? "", found[1] ?? default_zone);
    return change && { name, change };
  }
  const rest = typed.toLowerCase();
  const [every = "", grace = "", ...extra] = rest.split(/\s+/).filter((word) => word !== "every" && word !== "grace");
  if (!grace && (every === "pause" || every === "resume" || every === "remove")) return { name, change: every };
  const change = extra.length || rest.startsWith("grace") ? null : parse_schedule(every, grace);
  return change && { name, change };
}

/**
 * Formats a duration exactly, as it can be typed.
 * @param {number} ms
 * @returns {string}
 */
export function format_period(ms) {
  if (ms === 0) return "0s";
  const largest = ms > DAY ? DAY : HOUR;
  const unit = DURATION_UNITS.findLast((it) => it.ms <= largest && ms % it.ms === 0) ?? DURATION_UNITS[0];
  return `${ms / unit.ms}${unit.names[0]}`;
}

/**
 * @param {{min: number, max: number}} range In milliseconds.
 * @returns {string}
 */
export function format_range({ min, max }) {
  return `${format_period(min)} to ${format_period(max)}`;
}

/**
 * @param {Escalation} escalation
 * @returns {string}
 */
export function describe_escalation({ steps, repeat_ms }) {
  if (!steps.length) return "Untaken alerts are not escalated.";
  const parts = steps.map(
    ({ after_ms, users }) => `to ${users.join(", ") || "everyone in the room"} after ${format_period(after_ms)}`,
  );
  const repeat = repeat_ms ? `, and again every ${format_period(repeat_ms)}` : "";
  return `Untaken alerts are escalated ${parts.join(", then ")}${repeat}.`;
}

/** @type {(users: string[]) => string} */
export const describe_on_call = (users) => (users.length ? `On call: ${users.join(", ")}.` : "No one is on call.");

/**
 * @param {{no_destination?: string[], shadowed?: boolean}} settings
 * @returns {string} The warning about users whom the cluster cannot notify by itself, or an empty string.
 */
export function no_destination_warning({ no_destination: users = [], shadowed }) {
  const missing =
    users.length && `${users.join(", ")} ${users.length === 1 ? "has" : "have"} ${WARNINGS.NO_DESTINATION}.`;
  return [missing, shadowed && `${WARNINGS.ON_CALL_SHADOWED}.`].filter(Boolean).join(" ");
}

/**
 * Returns the operation that sets an escalation. At most one step has an operation that earlier releases know.
 * @param {number} room
 * @param {Escalation} escalation
 * @returns {Operation}
 */
export function escalation_operation(room, { steps, repeat_ms }) {
  if (steps.length > 1 || repeat_ms) return { escalation_steps: { room, steps, repeat_ms } };
  return { escalation: { room, ...(steps[0] ?? { after_ms: 0, users: [] }) } };
}

/** Everything but informational alerts. */
export const DEFAULT_DESTINATION_PRIORITY = LIMITS.QUIET_PRIORITY_MAX + 1;

/**
 * Parses the arguments of `/destination`.
 * @param {string} text
 * @returns {Change<`${"add" | "remove" | "test"}_destination`> | null} The request.
 */
export function parse_destination(text) {
  const [, tested] = /^test\s+(\+?\d+)\s+emergency$/i.exec(text) ?? [];
  if (tested) return { type: "test_destination", destination: Number(tested), emergency: true };
  const [, action, id] = /^(test|remove)\s+(\+?\d+)$/i.exec(text) ?? [];
  if (action)
    return {
      type: action.toLowerCase() === "test" ? "test_destination" : "remove_destination",
      destination: Number(id),
    };
  const words = text.split(/\s+/);
  const flags = ["duty", "resolved", "take"].filter((flag) =>
    words.slice(2).some((word) => word.toLowerCase() === flag),
  );
  const others = words.filter((word, index) => index < 2 || !flags.includes(word.toLowerCase()));
  const [, endpoint, rest = "", given] =
    /^add\s+(\S+)(\s.*?)??(?:\s+priority\s+(\S+))?$/is.exec(others.join(" ")) ?? [];
  const [recipient, priority] = [rest.trim(), Number(given ?? DEFAULT_DESTINATION_PRIORITY)];
  if (given && (!/^\+?\d+$/.test(given) || priority > 255)) return null;
  // A priority without its keyword must not become part of a phone number.
  if (!endpoint || (!given && /\s[1-5]$/.test(rest))) return null;
  return {
    type: "add_destination",
    destination: { endpoint, recipient, priority, ...Object.fromEntries(flags.map((flag) => [flag, true])) },
  };
}

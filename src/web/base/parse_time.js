// Parses the times and durations that users type. This module has no DOM dependencies. It follows the same rules as the
// terminal client, and both pass the cases in tests/cases/times.json.

import { DURATION_UNITS, WARNINGS } from "./definitions.js";

const [SECOND, MINUTE, HOUR, DAY] = [1000, 60_000, 3_600_000, 86_400_000];
const MONTHS = "january february march april may june july august september october november december".split(" ");
const WEEKDAYS = "sunday monday tuesday wednesday thursday friday saturday".split(" ");
const ZONE = /(?:\s*(?:utc|gmt)|(?<=[\d\s])z|(?<=:\d\d(?:\.\d+)?)\s*([+-])(\d\d):?(\d\d))$/;
const CLOCK = /(?:^|\s|(?<=\d)t)(\d{1,2})(?=:|\s*[ap]m$)(?::(\d\d)(?::(\d\d)(\.\d+)?)?)?\s*([ap]m)?$/;
const ISO = /^(\d{4})-?(\d\d)-?(\d\d)(?:[t ](\d\d)(?::?(\d\d)(?::?(\d\d(?:\.\d+)?))?)?(z|[+-]\d\d)?:?(\d\d)?)?$/;
const DATE_OUTPUT = /^([^:]+)\s(\d\d?:[\d:]+(?:\s*[ap]m)?)\s+([a-z]+|[+-]\d\d(?:\d\d)?)(\s+\d{4})?$/;
/** A browser knows a zone's abbreviation only in the locales of its region. */
const LOCALES = [undefined, "en-US", "en-GB", "en-AU", "en-NZ", "en-IN", "en-ZA", "en-SG", "ja"];

/** @typedef {{start: number, length: number}} Period */
/** @typedef {[number, number, number]} Day The year, the month from 0, and the day of the month. */

/**
 * @param {string} text Such as `10m`, `1h 30m` or `2 days`.
 * @returns {number | null} Milliseconds.
 */
export function parse_duration(text) {
  let total = 0;
  const terms = text.toLowerCase().replace(/^\s*an?\s/, "1 ");
  const rest = terms.replace(/\+?(\d+(?:\.\d*)?|\.\d+)\s*([a-z]+)/g, (part, count, unit) => {
    const ms = DURATION_UNITS.find(({ names }) => names.includes(unit))?.ms;
    total += Number(count) * (ms ?? 0);
    return ms ? "" : part;
  });
  return text.trim() && !rest.trim() ? Math.round(total) : null;
}

/**
 * Returns a warning if the text is a duration with the unit `M`, which is a month in systemd.
 * @param {string} text It may end with `ago`.
 * @returns {string | undefined}
 */
export function duration_warning(text) {
  const duration = text.trim().replace(/\s*ago$/i, "");
  if (!duration.split(/[^a-z]/i).includes("M") || parse_duration(duration) === null) return undefined;
  return `The unit M in “${duration}” ${WARNINGS.UNIT_M_MEANING}. Write ${WARNINGS.UNIT_M_ADVICE}.`;
}

/**
 * Returns the period that a text names: a day is 24 hours long, and `4:00` one minute. What the text leaves out is
 * chosen so that the period is the latest that has begun.
 * @param {string} typed
 * @param {number} now
 * @returns {Period | null}
 */
export function parse_time(typed, now = Date.now()) {
  const text = typed.toLowerCase().replace(/^\s*(---)?\s*|\s*(---)?\s*$/g, "");
  if (/^@\d{1,12}$/.test(text)) return { start: Number(text.slice(1)) * SECOND, length: SECOND };
  // A number that lies further ahead is more likely a date with an hour, such as 2026120108.
  const unix_ms = /^[1-9]\d{9}$/.test(text) ? Number(text) * SECOND : Infinity;
  if (unix_ms <= now + 366 * DAY) return { start: unix_ms, length: SECOND };
  const ago = text === "now" ? 0 : parse_duration(text.replace(/ago$/, ""));
  if (ago !== null) return ago <= now ? { start: now - ago, length: 1 } : null;
  return parse_words(text, now) ?? parse_iso(text, now) ?? parse_date_output(text, now);
}

/**
 * Parses the other forms of ISO 8601, such as `20261201T083000`.
 * @param {string} text
 * @param {number} now
 * @returns {Period | null}
 */
function parse_iso(text, now) {
  const [, year, month, day, hour, minute = "00", second = "00", zone = "", zone_minutes] = ISO.exec(text) ?? [];
  if (!year || (zone_minutes && zone.length < 3)) return null;
  if (!hour) return parse_words(`${year}-${month}-${day}`, now);
  const offset = zone.length < 3 ? zone : zone + (zone_minutes ?? "00");
  const period = parse_words(`${year}-${month}-${day} ${hour}:${minute}:${second}${offset}`, now);
  return period && { start: period.start, length: 1 };
}

/**
 * Parses the output of `date`, in which the zone follows the time of day: `Sun Dec 20 03:00:00 CET 2026`.
 * @param {string} text
 * @param {number} now
 * @returns {Period | null}
 */
function parse_date_output(text, now) {
  const [, date, clock, zone, year = ""] = DATE_OUTPUT.exec(text) ?? [];
  const utc = date ? parse_words(`${date}${year} ${clock} utc`, now) : null;
  if (!utc || ["utc", "gmt", "z"].includes(zone)) return utc;
  if (/^[+-]/.test(zone)) {
    const offset = Number(zone.slice(1, 3)) * HOUR + Number(zone.slice(3)) * MINUTE;
    return { ...utc, start: utc.start + (zone.startsWith("-") ? offset : -offset) };
  }
  // Abbreviations are not unique, so only those of the local zone count. They tell a repeated hour's halves apart.
  const starts = [-DAY, DAY].map((shift) => utc.start + new Date(utc.start + shift).getTimezoneOffset() * MINUTE);
  const start = starts.find(
    (at) => at === utc.start + new Date(at).getTimezoneOffset() * MINUTE && zone_names(at).includes(zone),
  );
  return start === undefined ? null : { ...utc, start };
}

/**
 * @param {number} at
 * @returns {(string | undefined)[]} The abbreviations of the local zone at that time, in lower case.
 */
function zone_names(at) {
  return LOCALES.map((locale) => {
    const parts = new Intl.DateTimeFormat(locale, { timeZoneName: "short" }).formatToParts(at);
    return parts.find(({ type }) => type === "timeZoneName")?.value.toLowerCase();
  });
}

/**
 * Parses a date, a time of day, or both, with an optional offset.
 * @param {string} text
 * @param {number} now
 * @returns {Period | null}
 */
function parse_words(text, now) {
  const zone = ZONE.exec(text);
  const offset = zone && (zone[1] === "-" ? -1 : 1) * (Number(zone[2] ?? 0) * HOUR + Number(zone[3] ?? 0) * MINUTE);
  const local = text.slice(0, zone?.index).trimEnd();
  const clock = CLOCK.exec(local);
  const time = clock && time_of_day(clock);
  const date = local.slice(0, clock?.index).replace(/,|\sat$/g, " ");
  if (clock ? !time : !date.trim()) return null;

  /** @type {(day: Day, ms: number) => number} */
  const instant = (day, ms) =>
    offset === null ? new Date(...day, 0, 0, 0, ms).getTime() : Date.UTC(...day) + ms - offset;
  const today = new Date(now + (offset ?? -new Date(now).getTimezoneOffset() * MINUTE));
  const periods = days(date.trim().split(/\s+/), today).map(([year, month, day]) => {
    const start = instant([year, month, day], time?.start ?? 0);
    return { start, length: time?.length ?? instant([year, month, day + 1], 0) - start };
  });
  const period = periods.find(({ start }) => start <= now) ?? periods[0];
  return period?.start >= 0 ? period : null;
}

/**
 * @param {RegExpExecArray} clock
 * @returns {Period | null} The period from midnight.
 */
function time_of_day([, hours, minutes, seconds, fraction, half]) {
  const [hour, minute, second] = [hours, minutes, seconds].map((digits) => Number(digits ?? 0));
  if ((half ? hour < 1 || hour > 12 : hour > 23) || minute > 59 || second > 59) return null;
  const hour_of_day = half ? (hour % 12) + (half === "pm" ? 12 : 0) : hour;
  const start = hour_of_day * HOUR + minute * MINUTE + second * SECOND + Math.round(Number(fraction ?? 0) * SECOND);
  return { start, length: fraction ? 1 : seconds ? SECOND : minutes ? MINUTE : HOUR };
}

/**
 * @param {string[]} words
 * @param {Date} today Its UTC fields are the date in the zone that is meant.
 * @returns {Day[]} The days that the words can mean, the latest first.
 */
function days(words, today) {
  const year = today.getUTCFullYear();
  /** @type {(...counts: number[]) => Day[]} */
  const before = (...counts) => counts.map((count) => [year, today.getUTCMonth(), today.getUTCDate() - count]);
  /** @type {(names: string[], word: string) => number} */
  const index_of = (names, word) => (word.length < 3 ? -1 : names.findIndex((name) => name.startsWith(word)));
  /** @type {(day: Day) => boolean} */
  const exists = (day) => new Date(Date.UTC(...day)).getUTCMonth() === day[1];

  const text = words.join(" ");
  if (text === "") return before(0, 1);
  if (text === "today") return before(0);
  if (text === "yesterday") return before(1);
  const numeric = /^(\d{4})[-/](\d{1,2})[-/](\d{1,2})$/.exec(text)?.map(Number);
  if (numeric) return /** @type {Day[]} */ ([[numeric[1], numeric[2] - 1, numeric[3]]]).filter(exists);

  const weekday = index_of(WEEKDAYS, words[0]);
  const rest = words.slice(weekday < 0 ? 0 : 1);
  const since_weekday = (today.getUTCDay() - weekday + 7) % 7;
  if (!rest.length) return before(since_weekday, since_weekday + 7);
  const named = /^(?:(\d{1,2}) ([a-z]+)|([a-z]+) (\d{1,2}))(?: (\d{4}))?$/.exec(rest.join(" "));
  if (!named) return [];
  const [month, day] = [index_of(MONTHS, named[2] ?? named[3]), Number(named[1] ?? named[4])];
  const years = named[5] ? [Number(named[5])] : [year, year - 1];
  return years.map((one) => /** @type {Day} */ ([one, month, day])).filter(exists);
}

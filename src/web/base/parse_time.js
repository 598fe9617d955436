// Parses the times and durations that users type. This module has no DOM dependencies. It follows the same rules as the
// terminal client, and both pass the cases in tests/cases/times.json.

import { DURATION_UNITS, WARNINGS } from "./definitions.js";

const [SECOND, MINUTE, HOUR, DAY] = [1000, 60_000, 3_600_000, 86_400_000];
const MONTHS = "january february march april may june july august september october november december".split(" ");
const WEEKDAYS = "sunday monday tuesday wednesday thursday friday saturday".split(" ");
const ZONE = /(?:utc|gmt|z|(?<=:.*)[+-]\d\d:?\d\d)$/;
const CLOCK = /(?:^|[\s,]|(?<=\d)t)(\d{1,2})(?=:|\s*[ap]m$)(?::(\d\d)(?::(\d\d)(\.\d+)?)?)?\s*([ap]m)?$/;
const ISO = /^(\d{4})(-?)(\d\d)\2(\d\d)(?:[t ](\d\d)(?:(:?)(\d\d)(?:\6(\d\d(?:\.\d+)?))?)?(z|[+-]\d\d(?::?\d\d)?)?)?$/;
const DATE_OUTPUT = /^([^:]+)\s(\d\d?:[\d:.]+(?:\s*[ap]m)?)\s+([a-z]+|[+-]\d\d(?::?\d\d)?)(\s+\d{4})?$/;
const OFFSET_HOURS_MAX = 25;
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
  return text.trim() && !rest.trim() ? Math.trunc(total) : null;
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
 * Returns the period that a text names: a day is 24 hours long, and `4:00` one minute. An incomplete date is the
 * latest such day that has begun, and a time without a date is its latest occurrence.
 * @param {string} typed
 * @param {number} now
 * @returns {Period | null}
 */
export function parse_time(typed, now = Date.now()) {
  const text = typed.toLowerCase().replace(/^[\s-]+|[\s-]+$/g, "");
  if (/^@\d{1,11}$/.test(text)) return { start: Number(text.slice(1)) * SECOND, length: SECOND };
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
  const [, year, , month, day, hour, , minute = "00", second = "00", zone = ""] = ISO.exec(text) ?? [];
  if (!year) return null;
  if (!hour) return parse_words(`${year}-${month}-${day}`, now);
  const offset = zone.length === "+03".length ? `${zone}00` : zone;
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
  const utc = date ? parse_words(`${date}${year} ${clock} utc`, now, local_offset(now)) : null;
  if (!utc) return null;
  const offset = parse_offset(zone);
  if (offset !== null) return { ...utc, start: utc.start - offset };
  // Abbreviations are not unique, so only those of the local zone count. They tell a repeated hour's halves apart.
  const starts = [-DAY, DAY].map((shift) => utc.start - local_offset(utc.start + shift));
  const exact = starts.filter((at) => at === utc.start - local_offset(at));
  const start = (exact.length ? exact : starts).find((at) => zone_names(at).includes(zone));
  return start === undefined ? null : { ...utc, start };
}

/** @type {(at: number) => number} */
const local_offset = (at) => -new Date(at).getTimezoneOffset() * MINUTE;

/**
 * @param {string} zone Such as `utc`, `+01:00`, `-0500` or `+03`.
 * @returns {number | null} Milliseconds east of UTC.
 */
function parse_offset(zone) {
  if (["utc", "gmt", "z"].includes(zone)) return 0;
  const [, sign, hours, minutes = "00"] = /^([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? [];
  if (!sign || Number(hours) > OFFSET_HOURS_MAX) return null;
  return (sign === "-" ? -1 : 1) * (Number(hours) * HOUR + Number(minutes) * MINUTE);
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
 * @param {number} [today_offset] The offset that decides which day it is, if not that of the text.
 * @returns {Period | null}
 */
function parse_words(text, now, today_offset) {
  const zone = ZONE.exec(text);
  const offset = zone && parse_offset(zone[0]);
  if (zone && offset === null) return null;
  const local = text.slice(0, zone?.index).trimEnd();
  const clock = CLOCK.exec(local);
  const time = clock && time_of_day(clock);
  const date = local.slice(0, clock?.index).replace(/,|\bat\b/g, " ");
  if (clock ? !time : !date.trim()) return null;

  /** @type {(day: Day, ms: number) => number} */
  const instant = (day, ms) =>
    offset === null ? new Date(...day, 0, 0, 0, ms).getTime() : Date.UTC(...day) + ms - offset;
  const today = new Date(now + (today_offset ?? offset ?? local_offset(now)));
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
  if ((half ? hour < 1 || hour > 12 : hour > 23) || minute > 59 || second > 60) return null;
  const hour_of_day = half ? (hour % 12) + (half === "pm" ? 12 : 0) : hour;
  const ms = Number((fraction ?? "").slice(1, 4).padEnd(3, "0"));
  // A leap second counts as the second before it.
  const start = hour_of_day * HOUR + minute * MINUTE + Math.min(second, 59) * SECOND + ms;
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
  if (!rest.length) return before(since_weekday);
  const named = /^(?:(\d{1,2}) ([a-z]+)|([a-z]+) (\d{1,2}))(?: (\d{4}))?$/.exec(rest.join(" "));
  if (!named) return [];
  const [month, day] = [index_of(MONTHS, named[2] ?? named[3]), Number(named[1] ?? named[4])];
  const latest_year = Date.UTC(year, month, day) > today.getTime() ? year - 1 : year;
  return /** @type {Day[]} */ ([[Number(named[5] ?? latest_year), month, day]]).filter(exists);
}

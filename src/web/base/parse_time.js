// Parses the times and durations that users type. This module has no DOM dependencies. It follows the same rules as the
// terminal client, and both pass the cases in tests/cases/times.json.

const [SECOND, MINUTE, HOUR, DAY] = [1000, 60_000, 3_600_000, 86_400_000];
/** @type {[RegExp, number][]} */
const UNITS = [
  [/^ms$/, 1],
  [/^(s|secs?|seconds?)$/, SECOND],
  [/^(m|mins?|minutes?)$/, MINUTE],
  [/^(h|hrs?|hours?)$/, HOUR],
  [/^(d|days?)$/, DAY],
  [/^(w|weeks?)$/, 7 * DAY],
];
const MONTHS = "january february march april may june july august september october november december".split(" ");
const WEEKDAYS = "sunday monday tuesday wednesday thursday friday saturday".split(" ");
const ZONE = /(?:\s*utc|(?<=\d)z|(?<=:\d\d(?:\.\d+)?)\s*([+-])(\d\d):?(\d\d))$/;
const CLOCK = /(?:^|\s|(?<=\d)t)(\d{1,2})(?=:|\s*[ap]m$)(?::(\d\d)(?::(\d\d)(\.\d+)?)?)?\s*([ap]m)?$/;

/** @typedef {{start: number, length: number}} Period */
/** @typedef {[number, number, number]} Day The year, the month from 0, and the day of the month. */

/**
 * @param {string} text Such as `10m`, `1h 30m` or `2 days`.
 * @returns {number | null} Milliseconds.
 */
export function parse_duration(text) {
  let total = 0;
  const rest = text.toLowerCase().replace(/(\d+(?:\.\d+)?)\s*([a-z]+)/g, (part, count, unit) => {
    const ms = UNITS.find(([pattern]) => pattern.test(unit))?.[1];
    total += Number(count) * (ms ?? 0);
    return ms ? "" : part;
  });
  return text.trim() && !rest.trim() ? Math.round(total) : null;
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
  const ago = text === "now" ? 0 : parse_duration(text.replace(/\s+ago$/, "").replace(/^an?\s/, "1 "));
  if (ago !== null) return ago <= now ? { start: now - ago, length: 1 } : null;

  const zone = ZONE.exec(text);
  const offset = zone && (zone[1] === "-" ? -1 : 1) * (Number(zone[2] ?? 0) * HOUR + Number(zone[3] ?? 0) * MINUTE);
  const local = text.slice(0, zone?.index);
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

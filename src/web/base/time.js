// Times as people read them, and waiting.

/** @param {Intl.DateTimeFormatOptions} how */
const format = (how) => new Intl.DateTimeFormat("en-GB", how);
const [minute, second, day, date, weekday] = [
  format({ hour: "2-digit", minute: "2-digit" }),
  format({ hour: "2-digit", minute: "2-digit", second: "2-digit" }),
  format({ day: "numeric", month: "long" }),
  format({ day: "numeric", month: "short" }),
  format({ weekday: "short" }),
];
const whole_weekday = format({ weekday: "long" });
const DAY = 86_400_000;

/** The year to append to a date, unless it is this one. @param {number} time */
function other_year(time) {
  const year = new Date(time).getFullYear();
  return year === new Date().getFullYear() ? "" : ` ${year}`;
}

/** @param {number} time */
export const clock = (time) => minute.format(time);
/** @param {number} time */
export const day_of = (time) => `${whole_weekday.format(time)}, ${day.format(time)}${other_year(time)}`;
/** @param {number} time */
export const is_today = (time) => new Date(time).toDateString() === new Date().toDateString();

/** With the day, if that is another. @param {number} time */
export function moment(time) {
  if (is_today(time)) return `today ${clock(time)}`;
  return `${date.format(time)}${other_year(time)} ${clock(time)}`;
}

/** Like `moment`, without the word "today". @param {number} time */
export const short_moment = (time) => moment(time).replace(/^today /, "");

/** To the second, if it was today. @param {number} time */
export function exactly(time) {
  if (is_today(time)) return second.format(time);
  return other_year(time) ? moment(time) : `${weekday.format(time)} ${clock(time)}`;
}

/** How long something lasts, in the largest unit that tells something. @param {number} ms */
export function span(ms) {
  if (ms < 1000) return `${Math.max(0, Math.round(ms))} ms`;
  if (ms < 90_000) return `${Math.round(ms / 1000)} s`;
  if (ms < 90 * 60_000) return `${Math.round(ms / 60_000)} min`;
  if (ms < 2 * DAY) return `${Math.round(ms / 3_600_000)} h`;
  return `${Math.round(ms / DAY)} days`;
}

/** @returns {string} The IANA name of the user's time zone. */
export const local_zone = () => Intl.DateTimeFormat().resolvedOptions().timeZone ?? "UTC";

/** @type {(ms: number) => Promise<void>} */
export const sleep = (ms) => new Promise((done) => setTimeout(done, ms));

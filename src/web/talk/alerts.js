// Alerts are messages that change: they fire, somebody takes them, they are over.

/** @typedef {import("./rooms.js").Item} Item */

/** Priorities above this one burn until somebody says that it is done. */
const ORDINARY = 3;

/** What an alert does now; nothing, if it is none. @param {Item} item @returns {"" | "fires" | "over"} */
export function state(item) {
  if (item.event !== "notice") return "";
  const tags = (item.tags ?? "").split(",");
  if (tags.includes("resolved")) return "over";
  if (!tags.includes("firing") && (item.priority ?? ORDINARY) <= ORDINARY) return "";
  return item.settled ? "over" : "fires";
}

/** What it is about, without what its state says already. @param {Item} item */
export const subject = (item) => (item.title ?? "").replace(/^(FIRING|RESOLVED): /, "").replace(/, after \w+$/, "");

/** Whether a later message of the same key is the same alert. One that fires again is another. @param {Item} before @param {Item} now */
export const goes_on = (before, now) => !(state(before) === "over" && state(now) === "fires");

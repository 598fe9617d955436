// How an item of a room looks: a row on the line between names and texts.

import { button, copier, link, make, names, rich } from "../base/dom.js";
import { clock, day_of, span } from "../base/time.js";
import { state, subject } from "../talk/alerts.js";
import { is_message } from "../talk/rooms.js";

/** @typedef {import("../talk/rooms.js").Item} Item @typedef {import("../talk/rooms.js").Room} Room */
/**
 * What can be done with a message.
 * @typedef {{act: (act: any) => void, change: (item: Item) => void, may_change: (item: Item) => boolean,
 *   address: (item: Item) => string}} Acts
 */

/** A message so soon after another of the same author needs no name. */
const GROUP = 5 * 60 * 1000;
/** So many lines are no message that somebody has typed. */
const PASTED = 4;
const LINES = 12;

/**
 * @param {Item} item @param {Item | undefined} before the one above it
 * @param {Room} room @param {string} me @param {Acts} by
 */
export function row(item, before, room, me, by) {
  const above = [];
  if (!before && room.is_whole && room.removed) above.push(make("div", { class: "gone-before" }, `Messages 1 to ${room.removed} are no longer retained.`));
  if (before ? day_of(before.time) !== day_of(item.time) : room.is_whole) above.push(make("div", { class: "day" }, day_of(item.time)));
  if (room.fresh === item.position) above.push(make("div", { class: "fresh" }, "New"));
  const alert = state(item);
  const is_first = above.length > 0 || !before || !is_message(before) || before.user !== item.user || item.time - before.time > GROUP
    || (!alert && state(before) !== "");
  const minute = clock(item.time);
  const time = make("time", { datetime: new Date(item.time).toISOString(), title: stored(item) }, is_first || clock(/** @type {Item} */ (before).time) !== minute ? minute : "");
  const is_said = is_message(item) || item.event === "removed";
  const is_mine = item.user === me;
  const kind = ["row", is_first && "first", !is_said && "event", alert, is_said && !is_mine && names(item.text ?? "", me) && "mention"];
  const author = is_said && make("span", {
    class: is_mine ? "author you" : item.event === "notice" ? "author program" : "author", dir: "auto", title: item.user,
  }, item.user);
  const body = alert ? alarm(item, me, by) : is_message(item) ? said(item, me, by) : [make("div", { class: "said" }, make("div", { class: "text", dir: "auto" }, happened(item)))];
  const marker = (alert || !is_said) && make("span", { class: `marker ${item.taken && alert === "fires" ? "taken" : alert}`, "aria-hidden": "true" });
  return make("li", { "data-position": item.position, tabindex: -1 }, ...above, make("div", { class: kind.filter(Boolean).join(" ") }, time, author, marker, ...body));
}

/** @param {Item} item */
function stored(item) {
  if (!item.seq) return null;
  return item.changed ? `Saved on a majority of servers. Updated at ${clock(item.changed)}` : "Saved on a majority of servers";
}

/** @param {Item} item @param {string} me @param {Acts} by */
function said(item, me, by) {
  const text = [item.title, item.text].filter(Boolean).join(": ");
  const body = make("div", { class: "said" });
  const editor = item.editor === item.user ? "" : ` by ${item.editor}`;
  const edited = item.edited === undefined ? "" : make("span", { class: "small", title: `at ${clock(item.edited)}` }, ` edited${editor}`);
  // Every second part stood between fences.
  text.split(/\n?```(?:\w*\n)?([^]+?)\n?```\n?/).forEach((part, n) => {
    if (n % 2 || part.split("\n").length >= PASTED) body.append(pasted(part, me));
    else if (part) body.append(make("div", { class: "text", dir: "auto" }, ...prose(part, me)));
  });
  (body.querySelector(":scope > .text:last-child") ?? body).append(edited);
  if (item.link && /^https?:/.test(item.link)) body.append(link(item.link, item.link, { class: "small" }));
  const signs = Object.entries(item.signs ?? {}).filter(([, who]) => who.length).map(([sign, who]) => `${sign} ${who.join(", ")}`);
  const care = item.settled ? `Resolved by ${item.taken}` : item.taken ? `Taken by ${item.taken}` : "";
  const below = [care, ...signs].filter(Boolean).join(" · ");
  if (below) body.append(make("div", { class: "small", dir: "auto" }, below));
  return [body, acts(item, text, me, by)];
}

/** A text in which code may stand between backticks. @param {string} text @param {string} me */
const prose = (text, me) => text.split(/`([^`\n]+)`/).flatMap((part, n) => (n % 2 ? [make("code", {}, part)] : rich(part, me)));

/** @param {Item} item @param {string} text @param {string} me @param {Acts} by */
function acts(item, text, me, by) {
  const { room, seq } = item;
  const all = [copier("Copy", text, { "data-action": "copy" }), copier("Copy link", by.address(item))];
  if (by.may_change(item)) all.push(button("Edit", () => by.change(item)), remover(() => by.act({ delete: { room, seq } })));
  if (!item.taken) all.push(button("Take", () => by.act({ take: { room, seq } }), { title: "Assign to me" }));
  if (item.user !== me) {
    const has = item.signs?.["👍"]?.includes(me) ?? false;
    all.push(button("Like", () => by.act({ react: { room, seq, sign: "👍", on: !has } }), { "aria-pressed": has }));
  }
  return make("div", { class: "acts" }, ...all);
}

/** It can't be undone, so it is pressed twice. @param {() => void} remove */
function remover(remove) {
  let is_confirming = false;
  const press = button("Delete", () => {
    if (is_confirming) return remove();
    is_confirming = true;
    press.textContent = "Confirm delete";
    setTimeout(() => {
      is_confirming = false;
      press.textContent = "Delete";
    }, 3000);
  });
  return press;
}

/** A line that changes in place, and never its height. @param {Item} item @param {string} me @param {Acts} by */
function alarm(item, me, by) {
  const { room, seq } = item;
  const fires = state(item) === "fires";
  const [first, ...more] = (item.text ?? "").split("\n");
  const text = make("div", { class: "text", dir: "auto" }, subject(item) && make("b", {}, subject(item)), subject(item) && " ", ...rich(first, me));
  const side = make("div", { class: "side" });
  if (more.length) {
    const rest = make("span", { hidden: true }, "\n", ...rich(more.join("\n"), me));
    const all = button("More", () => {
      rest.hidden = text.classList.toggle("open") === false;
      all.textContent = rest.hidden ? "More" : "Less";
      all.dataset.action = rest.hidden ? "expand" : "collapse";
    }, { class: "small", "data-action": "expand" });
    text.append(rest);
    side.append(all);
  }
  if (item.link && /^https?:/.test(item.link)) side.append(link("View", item.link, { class: "small" }));
  if (item.taken) side.append(make("span", { class: "small" }, `Taken by ${item.taken}`));
  else if (item.times) side.append(make("span", { class: "small" }, `${item.times} times today`));
  if (fires && !item.taken) side.append(button("Take", () => by.act({ take: { room, seq } }), { class: "take", "data-action": "take" }));
  if (fires && item.taken === me) side.append(button("Resolve", () => by.act({ settle: { room, seq } }), { class: "take" }));
  side.append(make("span", { class: "lasts", "data-since": fires ? item.time : null }, fires ? lasts(item.time) : `resolved after ${span((item.changed ?? item.time) - item.time)}`));
  return [make("div", { class: "said" }, text, side)];
}

/** @param {number} since */
export const lasts = (since) => `firing for ${span(Math.max(1000, Date.now() - since))}`;

/** Never wrapped, and not higher than some lines until somebody wants to see all. @param {string} text @param {string} me */
function pasted(text, me) {
  const count = text.split("\n").length;
  const lines = make("pre", { dir: "auto", tabindex: 0 }, ...rich(text, me));
  const all = count > LINES && button(`Show all ${count} lines`, () => lines.classList.toggle("all"));
  return make("div", { class: "pasted" }, lines, make("div", { class: "foot" }, all, copier("Copy", text, { "data-action": "copy" })));
}

/** What happened, in words. @param {Item} item */
function happened({ event, user, person, text, standing, on }) {
  switch (event) {
    case "note": return text ?? "";
    case "removed": return "This message was deleted.";
    case "created": return `${user} created the room`;
    case "topic": return text ? `${user} set the topic: ${text}` : `${user} cleared the topic`;
    case "renamed": return `${user} is now known as ${person}`;
    case "placed": return standing ? `${user} set the role of ${person} to ${standing}` : `${person} is no longer in the room`;
    case "titled": return `${user} renamed the room to ${text}`;
    case "archived": return on ? `${user} archived the room` : `${user} unarchived the room`;
  }
  return `${user}: ${event}`;
}

// How an item of a room looks: a row on the line between names and texts.

import { button, copier, link, make, rich } from "../base/dom.js";
import { clock, day_of } from "../base/time.js";
import { is_mentioned } from "../talk/mentions.js";
import { is_message } from "../talk/timeline.js";
import { alert_body, alert_class, alert_marker, assignment, handling_buttons } from "./alert.js";

/** @typedef {import("../talk/rooms.js").Item} Item @typedef {import("../talk/rooms.js").Room} Room @typedef {import("../talk/handling.js").Handling} Handling */
/**
 * What can be done with a message.
 * @typedef {{act: (act: any) => void, change: (item: Item) => void, may_change: (item: Item) => boolean,
 *   address: (item: Item) => string, handling: (item: Item) => Handling,
 *   file: (attachment: import("../files/attachment.js").Attachment) => HTMLElement}} Acts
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
  const handling = by.handling(item);
  const alert = alert_class(handling);
  const is_first = above.length > 0 || !before || !is_message(before) || before.user !== item.user || item.time - before.time > GROUP
    || (!alert && before.is_alert);
  const minute = clock(item.time);
  const time = make("time", { datetime: new Date(item.time).toISOString(), title: stored(item) }, is_first || clock(/** @type {Item} */ (before).time) !== minute ? minute : "");
  const is_said = is_message(item) || item.event === "removed";
  const is_mine = item.user === me;
  const kind = ["row", is_first && "first", !is_said && "event", alert, is_said && is_mentioned(item, me) && "mention"];
  const author = is_said && make("span", {
    class: is_mine ? "author you" : item.event === "notice" ? "author program" : "author", dir: "auto", title: item.user,
  }, item.user);
  const body = alert ? alarm(item, handling, me, by) : is_message(item) ? said(item, handling, me, by) : [make("div", { class: "said" }, make("div", { class: "text", dir: "auto" }, happened(item)))];
  const marker = alert ? alert_marker(handling) : !is_said && make("span", { class: "marker", "aria-hidden": "true" });
  return make("li", { "data-position": item.position, tabindex: -1 }, ...above, make("div", { class: kind.filter(Boolean).join(" ") }, time, author, marker, ...body));
}

/** @param {Item} item */
function stored(item) {
  if (!item.seq) return null;
  return item.changed ? `Saved on a majority of servers. Updated at ${clock(item.changed)}` : "Saved on a majority of servers";
}

/** @param {Item} item @param {Handling} handling @param {string} me @param {Acts} by */
function said(item, handling, me, by) {
  const text = [item.title, item.text].filter(Boolean).join(": ");
  const body = make("div", { class: "said" });
  const editor = item.editor === item.user ? "" : ` by ${item.editor}`;
  const edited = item.edited === undefined ? "" : make("span", { class: "small", title: `at ${clock(item.edited)}` }, ` edited${editor}`);
  // Every second part stood between fences.
  text.split(/\n?```(?:\w*\n)?([^]+?)\n?```\n?/).forEach((part, n) => {
    if (n % 2 || part.split("\n").length >= PASTED) body.append(pasted(part, n % 2 ? "" : me));
    else if (part) body.append(make("div", { class: "text", dir: "auto" }, ...prose(part, me)));
  });
  (body.querySelector(":scope > .text:last-child") ?? body).append(edited);
  if (item.link && /^https?:/.test(item.link)) body.append(link(item.link, item.link, { class: "small" }));
  if (item.attachment) body.append(by.file(item.attachment));
  const reactions = [...(item.reactions ?? [])].map(([reaction, users]) => `${reaction} ${[...users].join(", ")}`);
  const below = [assignment(handling), handling.is_waiting && "waiting", ...reactions].filter(Boolean).join(" · ");
  if (below) body.append(make("div", { class: "small", dir: "auto" }, below));
  return [body, acts(item, text, handling_buttons(handling, me, by.act), me, by)];
}

/** A text in which code may stand between backticks. @param {string} text @param {string} me */
const prose = (text, me) => text.split(/`([^`\n]+)`/).flatMap((part, n) => (n % 2 ? [make("code", {}, part)] : rich(part, me)));

/** @param {Item} item @param {string} text @param {HTMLElement[]} handlers @param {string} me @param {Acts} by */
function acts(item, text, handlers, me, by) {
  const { room, seq } = item;
  const all = [copier("Copy", text || (item.attachment?.name ?? ""), { "data-action": "copy" }), copier("Copy link", by.address(item))];
  if (by.may_change(item)) all.push(button("Edit", () => by.change(item)), remover(() => by.act({ delete: { room, seq } })));
  all.push(...handlers);
  if (item.user !== me) {
    const has = item.reactions?.get("👍")?.has(me) ?? false;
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

/** An alert, which changes in place. @param {Item} item @param {Handling} handling @param {string} me @param {Acts} by */
function alarm(item, handling, me, by) {
  const buttons = handling_buttons(handling, me, by.act);
  // Taking over from another user is rare, so it is with the other actions.
  const main = (handling.assignee ?? me) === me ? buttons.shift() : undefined;
  const text = [item.title, item.text].filter(Boolean).join(": ");
  const copiers = [copier("Copy", text, { "data-action": "copy" }), copier("Copy link", by.address(item))];
  const body = alert_body(item, handling, me, main);
  if (item.attachment) body.append(make("div", { class: "alert-file" }, by.file(item.attachment)));
  return [body, make("div", { class: "acts" }, ...copiers, ...buttons)];
}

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

// Shows an item of a room as a row.

import { button, confirming, copier, make } from "../base/dom.js";
import { link, rich } from "../base/rich.js";
import { clock, day_of } from "../base/time.js";
import { excerpt } from "../files/attachment.js";
import { handling_of_message } from "../talk/handling.js";
import { is_mentioned } from "../talk/mentions.js";
import { thread_of } from "../talk/operations.js";
import { full_text, is_message } from "../talk/timeline.js";
import { alert_body, alert_class, alert_marker, assignment, handling_buttons } from "./alert.js";
import { message_blocks } from "./markup.js";
import { pick_reaction, pick_reminder } from "./pickers.js";

/** A message this soon after another of the same author needs no name. */
const GROUP_MS = 5 * 60_000;
const QUOTE_LENGTH_MAX = 160;
/** A reaction of more users shows their number instead of their names. */
const REACTION_NAMES_MAX = 3;

/** @typedef {import("../talk/rooms.js").Item} Item */
/** @typedef {import("../talk/rooms.js").Room} Room */
/** @typedef {import("../talk/handling.js").Handling} Handling */
/**
 * What a row needs from the other views.
 * @typedef {{edit: (item: Item) => void, reply: (item: Item) => void, show_thread: (seq: number) => void,
 *   address: (room: Room, position: number) => string,
 *   file: (attachment: import("../files/attachment.js").Attachment) => HTMLElement}} Views
 */

/**
 * Returns the start of a message on one line.
 * @type {(item: Item) => string}
 */
export const one_line = (item) => excerpt({ ...item, text: full_text(item) }, QUOTE_LENGTH_MAX).replace(/\s+/g, " ");

/**
 * Returns the remark that a message was edited, if it was.
 * @type {(item: Item) => HTMLElement | string}
 */
export const edited_remark = ({ edited, editor, user }) =>
  edited === undefined
    ? ""
    : make(
        "span",
        { class: "small", title: `at ${clock(edited)}` },
        editor === user ? " edited" : ` edited by ${editor}`,
      );

export class Rows {
  #chat;
  #views;

  /**
   * @param {import("../talk/chat.js").Chat} chat
   * @param {Views} views
   */
  constructor(chat, views) {
    this.#chat = chat;
    this.#views = views;
  }

  /**
   * Returns all that a row shows and that can change without an event about its item.
   * @param {Item} item
   * @returns {string}
   */
  signature(item) {
    return JSON.stringify([handling_of_message(this.#chat, item), this.#quoted(item), this.#count_replies(item)]);
  }

  /**
   * @param {Item} item
   * @returns {number}
   */
  #count_replies(item) {
    return this.#chat.rooms.get(item.room)?.timeline.count_replies(item) ?? 0;
  }

  /**
   * @param {Item} item
   * @param {Item | undefined} before The item above it.
   * @param {Room} room
   * @returns {HTMLElement}
   */
  create(item, before, room) {
    const { me } = this.#chat;
    const above = dividers(item, before, room);
    const handling = handling_of_message(this.#chat, item);
    const alert = alert_class(handling);
    const continues = before && is_message(before) && before.user === item.user && item.time - before.time <= GROUP_MS;
    const is_first = !continues || above.length > 0 || Boolean(item.reply_to) || (!alert && before.is_alert);
    const minute = is_first || clock(before.time) !== clock(item.time) ? clock(item.time) : "";
    const time = make("time", { datetime: new Date(item.time).toISOString(), title: stored(item) }, minute);
    const has_author = is_message(item) || item.event === "removed";
    const role = item.user === me ? "author you" : item.event === "notice" ? "author program" : "author";
    // A long name is cut off, but never its marker.
    const name = item.bot ? [make("bdi", {}, item.user.split(" ")[0]), " ", make("small", {}, "bot")] : [item.user];
    const author =
      has_author &&
      make("span", { class: item.bot ? "author program bot" : role, dir: "auto", title: item.user }, ...name);
    const marker = alert
      ? alert_marker(handling)
      : !has_author && make("span", { class: "marker", "aria-hidden": "true" });
    const body = is_message(item)
      ? this.#message(item, room, handling)
      : [make("div", { class: "said" }, make("div", { class: "text", dir: "auto" }, ...rich(happened(item), "")))];
    const kind = [
      "row",
      is_first && "first",
      !has_author && "event",
      alert,
      has_author && is_mentioned(item, me) && "mention",
    ];
    const row = make("div", { class: kind.filter(Boolean).join(" ") }, time, author, marker, ...body);
    return make("li", { "data-position": item.position, tabindex: -1 }, ...above, row);
  }

  /**
   * @param {Item} item
   * @param {Room} room
   * @param {Handling} handling
   * @returns {HTMLElement[]} The content and the actions.
   */
  #message(item, room, handling) {
    const { me, operations } = this.#chat;
    const handlers = handling_buttons(handling, me, (operation) => operations.submit(operation));
    let body;
    if (handling.is_alert) {
      // Taking over from another user is rare, so it is with the other actions.
      body = alert_body(item, handling, me, (handling.assignee ?? me) === me ? handlers.shift() : undefined);
    } else {
      body = make("div", { class: "said" }, ...message_blocks(item, me));
      (body.querySelector(":scope > .text:last-child") ?? body).append(edited_remark(item));
      if (item.link && /^https?:/.test(item.link)) body.append(link(item.link, item.link, { class: "small" }));
    }
    const quoted = this.#quoted(item);
    if (quoted) {
      const attributes = { class: "quoted", dir: "auto", title: "Show the thread", "data-action": "thread" };
      body.prepend(button(quoted, () => this.#views.show_thread(thread_of(item)), attributes));
    }
    if (item.attachment) body.append(make("div", { class: "attached" }, this.#views.file(item.attachment)));
    const remarks = this.#remarks(item, handling);
    if (remarks.length) body.append(make("div", { class: "remarks" }, ...remarks));
    return [body, make("div", { class: "acts" }, ...this.#actions(item, room, handling), ...handlers)];
  }

  /**
   * @param {Item} item
   * @returns {string} The quote above a reply, or an empty string for other items.
   */
  #quoted({ room, reply_to }) {
    const parent = reply_to && this.#chat.lookup.parent(room, reply_to);
    if (!parent) return "";
    if (parent === "loading") return "Reply to an earlier message";
    return parent === "gone" ? "Reply to a message that is no longer available" : `${parent.user}: ${one_line(parent)}`;
  }

  /**
   * @param {Item} item
   * @param {Handling} handling
   * @returns {HTMLElement[]} What users have added to a message.
   */
  #remarks(item, handling) {
    const { me, operations } = this.#chat;
    const parts = [...(item.reactions ?? [])].map(([sign, users]) => {
      const names = [...users].join(", ");
      const label = `${sign} ${users.size > REACTION_NAMES_MAX ? users.size : names}`;
      const attributes = { class: "reaction", title: names, "aria-pressed": String(users.has(me)) };
      return button(label, () => operations.react(item, sign), { ...attributes, disabled: !handling.may_write });
    });
    const count = this.#count_replies(item);
    if (count) {
      const label = `${count} ${count === 1 ? "reply" : "replies"}`;
      parts.push(
        button(label, () => this.#views.show_thread(thread_of(item)), { class: "plain", "data-action": "thread" }),
      );
    }
    const facts = [
      !handling.is_alert && assignment(handling),
      !handling.is_alert && handling.is_waiting && "waiting",
      item.pin && `Pinned by ${item.pin.user}`,
      item.reminder && `${item.reminder.user} set a reminder`,
    ].filter(Boolean);
    return facts.length ? [...parts, make("span", { class: "small", dir: "auto" }, facts.join(" · "))] : parts;
  }

  /**
   * @param {Item} item
   * @param {Room} room
   * @param {Handling} handling
   * @returns {HTMLElement[]}
   */
  #actions(item, room, { may_write, is_alert }) {
    const [chat, views] = [this.#chat, this.#views];
    const { operations } = chat;
    /** @type {(label: string, action: string, run: () => void) => HTMLElement} */
    const action = (label, action, run) => button(label, run, { "data-action": action });
    const copiers = [
      copier("Copy", full_text(item) || (item.attachment?.name ?? ""), { "data-action": "copy" }),
      copier("Copy link", views.address(room, item.position)),
    ];
    const deletion = chat.may_delete(item, room)
      ? [confirming("Delete", () => operations.submit({ delete: { room: room.id, seq: item.seq } }))]
      : [];
    if (!may_write) return [...copiers, ...deletion];
    const may_edit = !is_alert && (chat.is_author(item) || chat.moderates(room));
    return [
      ...copiers,
      action("Reply", "reply", () => views.reply(item)),
      action("React", "react", () => pick_reaction((sign) => operations.react(item, sign))),
      action(item.pin ? "Unpin" : "Pin", "pin", () => operations.pin(item, !item.pin)),
      action("Remind", "remind", () => pick_reminder((ms) => operations.remind(item, ms))),
      ...(may_edit ? [action("Edit", "edit", () => views.edit(item))] : []),
      ...deletion,
    ];
  }
}

/**
 * @param {Item} item
 * @param {Item | undefined} before
 * @param {Room} room
 * @returns {HTMLElement[]}
 */
function dividers(item, before, room) {
  const above = [];
  if (!before && room.is_whole && room.removed) {
    above.push(make("div", { class: "gone-before" }, `Messages 1 to ${room.removed} are no longer retained.`));
  }
  if (before ? day_of(before.time) !== day_of(item.time) : room.is_whole) {
    above.push(make("div", { class: "day" }, day_of(item.time)));
  }
  if (room.fresh === item.position) above.push(make("div", { class: "fresh" }, "New"));
  return above;
}

/**
 * @param {Item} item
 * @returns {string | null}
 */
function stored({ seq, changed }) {
  return seq ? `Saved on a majority of servers${changed ? `. Updated at ${clock(changed)}` : ""}` : null;
}

/**
 * Describes an item that is not a message.
 * @param {Item} item
 * @returns {string}
 */
function happened({ event, user, person, text = "", standing, on }) {
  /** @type {Record<string, string>} */
  const descriptions = {
    note: text,
    removed: "This message was deleted.",
    created: `${user} created the room`,
    topic: text ? `${user} set the topic: ${text}` : `${user} cleared the topic`,
    renamed: `${user} is now known as ${person}`,
    placed: standing ? `${user} set the role of ${person} to ${standing}` : `${person} is no longer in the room`,
    titled: `${user} renamed the room to ${text}`,
    archived: on ? `${user} archived the room` : `${user} unarchived the room`,
  };
  return descriptions[event] ?? `${user}: ${event}`;
}

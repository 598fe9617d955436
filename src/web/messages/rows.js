// Shows an item of a room as a row, in the room's timeline or in the panel.

import { avatar } from "../base/avatar.js";
import { button, make } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { link, rich } from "../base/rich.js";
import { clock, day_of, is_today, moment, short_moment } from "../base/time.js";
import { excerpt } from "../files/attachment.js";
import { has_draft, place_of } from "../client/drafts.js";
import { handling_of_message } from "../client/handling.js";
import { is_mentioned } from "../client/mentions.js";
import { thread_of } from "../client/operations.js";
import { full_text, is_message, replies_to } from "../client/rooms/timeline.js";
import { message_actions, set_actions, toolbar } from "./actions.js";
import { alert_card, assignment, waiting_label } from "./alert.js";
import { heading } from "./heading.js";
import { message_blocks, plain_text_of } from "./markup.js";

/** A message this soon after another of the same author needs no name. */
const GROUP_MS = 5 * 60_000;
const QUOTE_LENGTH_MAX = 160;
const THREAD_AVATARS_MAX = 3;

/** @typedef {import("../client/rooms/rooms.js").Item} Item */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {import("../client/handling.js").Handling} Handling */
/**
 * What a row needs from the other views.
 * @typedef {import("./actions.js").Views &
 *   {file: (attachment: import("../files/attachment.js").Attachment) => HTMLElement, thread: () => number}} Views
 */

/**
 * Returns the start of a message on one line.
 * @type {(item: Item) => string}
 */
export const one_line = (item) =>
  excerpt({ ...item, text: full_text({ ...item, text: plain_text_of(item) }) }, QUOTE_LENGTH_MAX).replace(/\s+/g, " ");

/** @type {(item: Item) => HTMLElement | string} */
const edited_remark = ({ edited, editor, user }) =>
  edited === undefined
    ? ""
    : make("span", { class: "small", title: moment(edited) }, editor === user ? " (edited)" : ` (edited by ${editor})`);

/**
 * Returns whether the server has worded a message, to describe a change of settings.
 * @type {(item: Item) => boolean}
 */
const is_setting = (item) => Boolean(item.setting) && is_message(item) && item.edited === undefined;

/** @type {(time: number) => string} */
export const day_label = (time) => (is_today(time) ? "Today" : day_of(time));

export class Rows {
  #chat;
  #views;
  #is_panel;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {Views} views
   * @param {boolean} [is_panel] The panel has no dividers, so each of its rows has a heading with the date.
   */
  constructor(chat, views, is_panel = false) {
    this.#chat = chat;
    this.#views = views;
    this.#is_panel = is_panel;
  }

  /**
   * Returns all that a row shows and that can change without an event about its item.
   * @param {Item} item
   * @returns {string}
   */
  signature(item) {
    const chat = this.#chat;
    const handling = handling_of_message(chat, item);
    const quoted = this.#quoted(item);
    const profiles = [item.user, handling.assignee, quoted?.author].map((user) => user && chat.profiles.get(user));
    const progress = handling.is_waiting && waiting_label(chat);
    return JSON.stringify([handling, progress, profiles, quoted, this.#thread(item)]);
  }

  /**
   * @param {Item} item
   * @param {Item | undefined} before The item above it.
   * @param {Room} room
   * @returns {HTMLElement}
   */
  create(item, before, room) {
    const chat = this.#chat;
    const above = this.#is_panel ? [] : dividers(item, before, room);
    const handling = handling_of_message(chat, item);
    const continues =
      before &&
      is_message(before) &&
      !is_setting(before) &&
      before.user === item.user &&
      item.time - before.time <= GROUP_MS;
    const is_first = !continues || above.length > 0 || Boolean(item.reply_to) || handling.is_alert || before.is_alert;
    const shown_time = this.#is_panel ? short_moment(item.time) : clock(item.time);
    const time = make("time", { datetime: new Date(item.time).toISOString(), title: describe_time(item) }, shown_time);
    const element = make("li", { "data-position": item.position, tabindex: -1 }, ...above);
    if (!is_message(item) && item.event !== "removed") {
      const text = make("div", { class: "text", dir: "auto" }, ...rich(happened(item), ""));
      element.append(make("div", { class: "row event" }, time, make("div", { class: "said" }, text)));
      return element;
    }
    const is_event = !this.#is_panel && is_setting(item);
    const kind = [
      "row",
      is_event ? "event" : is_first && "first",
      handling.is_alert && "alert",
      is_mentioned(item, chat.me) && "mention",
    ];
    const top = is_first ? heading(chat, item.user, time) : [time, make("bdi", { class: "unseen" }, item.user)];
    const row = make(
      "div",
      { class: kind.filter(Boolean).join(" ") },
      ...(is_event ? [time] : top),
      this.#body(item, handling),
    );
    if (is_event) row.querySelector(".text")?.prepend(make("bdi", {}, item.user), " ");
    if (is_message(item)) {
      /** @type {() => import("./actions.js").Action[]} */
      const actions = () => message_actions(chat, this.#views, room, item);
      set_actions(element, actions);
      row.append(toolbar(actions));
    }
    element.append(row);
    return element;
  }

  /**
   * @param {Item} item
   * @param {Handling} handling
   * @returns {HTMLElement}
   */
  #body(item, handling) {
    const body = make("div", { class: "said" });
    if (item.event === "removed") {
      const text = item.is_expired ? "Message expired" : "Message deleted";
      body.append(make("div", { class: "text deleted" }, icon("trash"), text));
    } else if (handling.is_alert) {
      body.append(alert_card(this.#chat, item, handling));
    } else {
      body.append(...message_blocks(item, this.#chat.me));
      (body.querySelector(":scope > .text:last-child") ?? body).append(edited_remark(item));
      if (item.link && /^https?:/.test(item.link)) body.append(link(item.link, item.link, { class: "small" }));
    }
    const quoted = this.#quoted(item);
    if (quoted) {
      const parts = [
        quoted.author && make("b", {}, this.#chat.profiles.label(quoted.author), " "),
        make("bdi", {}, quoted.text),
      ];
      const opens = {
        type: "button",
        title: "Show the thread",
        onclick: () => this.#views.show_thread(thread_of(item)),
      };
      body.prepend(
        make(this.#is_panel ? "p" : "button", { class: "quoted", ...(this.#is_panel ? {} : opens) }, ...parts),
      );
    }
    if (item.attachment) body.append(make("div", { class: "attached" }, this.#views.file(item.attachment)));
    const remarks = this.#remarks(item, handling);
    if (remarks.length) body.append(make("div", { class: "remarks" }, ...remarks));
    return body;
  }

  /**
   * @param {Item} item
   * @returns {{author?: string, text: string} | undefined} The message that a reply answers, unless the panel starts with it.
   */
  #quoted({ room, reply_to, thread, event }) {
    const { lookup } = this.#chat;
    if (!reply_to || event === "removed" || (this.#is_panel && !thread)) return undefined;
    const parent = lookup.parent(room, reply_to);
    if (parent === "loading") return { text: "Reply to an earlier message" };
    if (parent === "gone") return { text: "Reply to a message that is no longer available" };
    return { author: parent.user, text: one_line(parent) };
  }

  /**
   * @param {Item} item
   * @returns {{count: number, unread: number, users: {user: string, full_name?: string}[], last?: number,
   *   is_drafted: boolean} | undefined} The summary of the item's thread. The details cover only the loaded replies.
   */
  #thread(item) {
    const { rooms, profiles, lookup } = this.#chat;
    if (item.key) lookup.place_strays(item.room);
    if (!item.seq) return undefined;
    const room = rooms.get(item.room);
    if (!room || this.#is_panel || item.reply_to) return undefined;
    const count = room.timeline.count_replies(item);
    const is_drafted = thread_of(item) !== this.#views.thread() && has_draft(place_of(room, thread_of(item)));
    if (!count && !is_drafted) return undefined;
    const replies = replies_to(item);
    const writers = [...new Set(replies.map((reply) => reply.user))].slice(0, THREAD_AVATARS_MAX);
    const users = writers.map((user) => ({ user, ...profiles.get(user) }));
    const threads = room.replies ? [...room.reading.replies.values()] : [];
    const unread = threads.filter((root) => room.timeline.get(root) === item).length;
    return { count, unread, users, is_drafted, last: replies.length === count ? replies.at(-1)?.time : undefined };
  }

  /**
   * @param {Item} item
   * @param {Handling} handling
   * @returns {HTMLElement[]} What users have added to a message.
   */
  #remarks(item, handling) {
    const chat = this.#chat;
    const parts = [...(item.reactions ?? [])].map(([emoji, users]) => {
      const attributes = {
        class: "reaction",
        title: [...users].join(", "),
        "aria-pressed": String(users.has(chat.me)),
      };
      const label = `${emoji} ${users.size}`;
      return button(label, () => chat.operations.react(item, emoji), { ...attributes, disabled: !handling.may_write });
    });
    const thread = this.#thread(item);
    if (thread) {
      const attributes = { type: "button", class: "summary", "data-thread": thread_of(item) };
      const summary = make(
        "button",
        { ...attributes, onclick: () => this.#views.show_thread(thread_of(item)) },
        ...thread.users.map((it) => avatar(it.user, { ...it, is_small: true })),
        thread.count > 0 && make("b", {}, `${thread.count} ${thread.count === 1 ? "reply" : "replies"}`),
        thread.unread > 0 && make("span", { class: "counter you" }, ` ${thread.unread} new`),
        thread.is_drafted && make("span", { class: "badge" }, " Draft reply"),
        thread.last !== undefined && make("span", {}, ` Last reply ${short_moment(thread.last)}`),
      );
      parts.push(summary);
    }
    const facts = [
      !handling.is_alert && assignment(chat, handling),
      !handling.is_alert && handling.is_waiting && waiting_label(chat),
      this.#is_panel && item.reply_to && !item.thread_only && "Also in the room",
      item.pin?.user && `Pinned by ${item.pin.user}`,
      handling.has_reminder && `${item.reminder?.user} set a reminder`,
    ].flatMap((fact) => (fact ? [" · ", fact] : []));
    return facts.length ? [...parts, make("span", { class: "small", dir: "auto" }, ...facts.slice(1))] : parts;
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
    above.push(make("div", { class: "day", "data-day": item.time }, day_label(item.time)));
  }
  if (room.fresh === item.position) above.push(make("div", { class: "fresh" }, "New"));
  return above;
}

/**
 * @param {Item} item
 * @returns {string}
 */
function describe_time({ seq, time, changed }) {
  const facts = [seq && "Saved on a majority of servers", changed && `Updated ${moment(changed)}`];
  return [`${day_of(time)} at ${clock(time)}`, ...facts].filter(Boolean).join(". ");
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
    created: `${user} created the room`,
    topic: text ? `${user} set the topic: ${text}` : `${user} cleared the topic`,
    renamed: `${user} is now known as ${person}`,
    placed: standing ? `${user} set the role of ${person} to ${standing}` : `${person} is no longer in the room`,
    titled: `${user} renamed the room to ${text}`,
    archived: on ? `${user} archived the room` : `${user} unarchived the room`,
  };
  return descriptions[event] ?? `${user}: ${event}`;
}

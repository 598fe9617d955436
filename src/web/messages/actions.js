// What the user can do with a message. The toolbar, its menu and the letter shortcuts share one list.

import { copy_text, make } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { toggle_menu } from "../base/menu.js";
import { handling_of_message } from "../client/handling.js";
import { thread_of } from "../client/operations.js";
import { full_text } from "../client/rooms/timeline.js";
import { handling_actions } from "./alert.js";
import { pick_emoji, pick_reminder } from "./pickers.js";

/** @typedef {import("../base/menu.js").MenuItem & {id: string}} Action */
/** @typedef {import("../client/rooms/rooms.js").Item} Item */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/**
 * What the actions need from the views. Only the panel has `show_in_room`.
 * @typedef {{edit: (item: Item) => void, reply: (item: Item) => void, show_thread: (seq: number) => void,
 *   mark_unread: (item: Item) => void, show_in_room?: (item: Item) => void,
 *   address: (room: Room, position: number) => string}} Views
 */

/** The actions that have a button of their own. */
const IN_TOOLBAR = /** @type {const} */ (["react", "reply"]);

/** @type {WeakMap<Element, () => Action[]>} */
const actions_by_row = new WeakMap();

/** @type {(row: Element, actions: () => Action[]) => void} */
export const set_actions = (row, actions) => void actions_by_row.set(row, actions);

/**
 * @param {Element} row
 * @param {string} id
 * @returns {void}
 */
export function run_action(row, id) {
  const actions = actions_by_row.get(row)?.() ?? [];
  return actions.find((action) => action.id === id)?.run();
}

/**
 * @param {import("../client/chat.js").Chat} chat
 * @param {Views} views
 * @param {Room} room
 * @param {Item} item
 * @returns {Action[]}
 */
export function message_actions(chat, views, room, item) {
  const { operations } = chat;
  const handling = handling_of_message(chat, item);
  const { may_write } = handling;
  const may_edit = may_write && !handling.is_alert && (chat.is_author(item) || chat.moderates(room));
  const has_thread = item.reply_to || room.timeline.count_replies(item);
  /** @type {[unknown, string, string, () => void][]} */
  const table = [
    [may_write, "react", "React", () => pick_emoji("Add a reaction", (emoji) => operations.react(item, emoji))],
    [may_write, "reply", "Reply", () => views.reply(item)],
    [may_edit, "edit", "Edit", () => views.edit(item)],
    [has_thread, "thread", "Show thread", () => views.show_thread(thread_of(item))],
    [views.show_in_room && !item.thread_only, "show", "Show in room", () => views.show_in_room?.(item)],
    [!item.thread_only || chat.account, "unread", "Mark as unread", () => views.mark_unread(item)],
    [true, "copy", "Copy text", () => copy_text(full_text(item) || (item.attachment?.name ?? ""))],
    [true, "link", "Copy link", () => copy_text(views.address(room, item.position))],
    [may_write, "pin", item.pin ? "Unpin" : "Pin", () => operations.pin(item, !item.pin)],
    [may_write, "remind", "Remind", () => pick_reminder((ms) => operations.remind(item, ms))],
  ];
  /** @type {Action[]} */
  const actions = table.filter(([is_offered]) => is_offered).map(([, id, label, run]) => ({ id, label, run }));
  actions.push(...handling_actions(chat, handling));
  if (chat.may_delete(item, room)) {
    /** @type {() => void} */
    const run = () => operations.submit({ delete: { room: room.id, seq: item.seq } });
    actions.push({ id: "delete", label: "Delete", run, needs_confirmation: true });
  }
  return actions;
}

/**
 * @param {import("../base/icons.js").IconName} name
 * @param {string} label
 * @param {Record<string, any>} attributes
 * @returns {HTMLElement}
 */
const tool = (name, label, attributes) =>
  make("button", { type: "button", "aria-label": label, title: label, ...attributes }, icon(name));

/**
 * @param {() => import("../base/menu.js").MenuItem[]} items
 * @returns {HTMLElement} The button that opens a menu.
 */
export function more_button(items) {
  const more = tool("more", "More", { "aria-haspopup": "menu", onclick: () => toggle_menu(more, items()) });
  return more;
}

/**
 * @param {() => Action[]} actions
 * @returns {HTMLElement}
 */
export function toolbar(actions) {
  const offered = actions();
  const tools = IN_TOOLBAR.map((name) => {
    const action = offered.find(({ id }) => id === name);
    return action && tool(name, action.label, { onclick: action.run });
  });
  const more = more_button(() => actions().filter(({ id }) => !IN_TOOLBAR.some((name) => name === id)));
  return make("div", { class: "acts", role: "toolbar", "aria-label": "Message actions" }, ...tools, more);
}

// The dialogs that list all users: the directory, and the choice of people for a direct message.

import { LIMITS } from "../base/definitions.js";
import { avatar } from "../base/avatar.js";
import { dialog, form, input, labeled } from "../base/dialog.js";
import { button, is_composing, make } from "../base/dom.js";
import { at_names } from "../client/operations.js";

const ROWS_MAX = 100;
/** The server's limit, without the user. */
const RECIPIENTS_MAX = LIMITS.DIRECT_PARTICIPANTS_MAX - 1;
const GUEST_TEXT = "This needs an account. You can create one in Settings.";

/** @typedef {import("../client/chat.js").Chat} Chat */

/**
 * Returns a list of the accounts and the field that filters it.
 * @param {Chat} chat
 * @param {(name: string, label: HTMLElement[]) => (HTMLElement | false)[]} row
 * @returns {{filter: HTMLInputElement, parts: HTMLElement[], matches: () => string[], draw: () => void}}
 */
function user_list(chat, row) {
  const { directory } = chat;
  const filter = input({ type: "search", "data-focus": true, oninput: () => draw() });
  const [list, status] = [make("ul", { class: "listing" }), make("p", { class: "small", role: "status" })];
  let is_loaded = false;
  /** @type {() => string[]} */
  const matches = () => {
    const names = directory.users.length ? directory.users.map(({ name }) => name) : directory.names;
    return directory.matching(names, filter.value);
  };
  /** @type {() => void} */
  const draw = () => {
    const names = matches();
    const rows = names.slice(0, ROWS_MAX).map((name) => {
      const { full_name, online } = chat.profiles.with_presence(name);
      const remark = name === chat.account ? "you" : online ? "online" : "";
      const label = [
        avatar(name, { full_name, online, is_small: true }),
        make("span", { class: "label" }, chat.profiles.label(name)),
        make("span", { class: "small" }, remark),
      ];
      return make("li", {}, ...row(name, label));
    });
    list.replaceChildren(...rows);
    const count = `${names.length} ${names.length === 1 ? "user" : "users"}`;
    const summary = names.length > ROWS_MAX ? `${count}. Type a name to see others.` : count;
    status.textContent = is_loaded ? directory.error || summary : "Loading…";
  };
  draw();
  directory.refresh().then(() => {
    is_loaded = true;
    draw();
  });
  return { filter, parts: [labeled("Find a user", filter), status, list], matches, draw };
}

/**
 * @param {Chat} chat
 * @returns {void}
 */
export function show_users(chat) {
  if (!chat.account) return void dialog("Users", make("p", {}, GUEST_TEXT));
  const { parts } = user_list(chat, (name, label) => {
    /** @type {() => void} */
    const open = () => {
      box.close();
      chat.operations.open_direct([name]);
    };
    return [...label, button("Message", open, { class: "plain", "aria-label": `Message ${name}` })];
  });
  const box = dialog("Users", make("div", { class: "stack" }, ...parts));
}

/**
 * @param {Chat} chat
 * @returns {void}
 */
export function pick_recipients(chat) {
  if (!chat.account) return void dialog("New direct message", make("p", {}, GUEST_TEXT));
  /** @type {Set<string>} */
  const chosen = new Set();
  const summary = make("p", { role: "status" }, "Choose one user, or several for a group.");
  /** @type {(name: string) => void} */
  const toggle = (name) => {
    if (!chosen.delete(name)) chosen.add(name);
    summary.textContent = `To: ${at_names([...chosen]) || "no one"}`;
  };
  const { filter, parts, matches, draw } = user_list(chat, (name, label) => {
    const attributes = { checked: chosen.has(name), onchange: () => toggle(name) };
    return [make("label", {}, input({ type: "checkbox", ...attributes }), ...label)];
  });
  // Enter chooses the first match. In the empty field, it opens the conversation.
  filter.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || is_composing(event) || !filter.value) return;
    event.preventDefault();
    const name = matches().find((one) => one !== chat.account) ?? matches()[0];
    if (!name) return;
    if (!chosen.has(name)) toggle(name);
    filter.value = "";
    draw();
  });
  const content = form([make("div", { class: "stack" }, ...parts, summary)], "Open conversation", () => {
    if (!chosen.size || chosen.size > RECIPIENTS_MAX) return `Choose 1 to ${RECIPIENTS_MAX} users.`;
    box.close();
    return chat.operations.open_direct([...chosen]);
  });
  const box = dialog("New direct message", content);
}

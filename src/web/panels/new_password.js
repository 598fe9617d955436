// The page that a reset link opens. It sets a new password, and logs in.

import { capitalized } from "../admin/dependents.js";
import { PASSWORD_FIELD, ownership } from "../admin/parts.js";
import { form, input, labeled, open } from "../base/dialog.js";
import { button, make } from "../base/dom.js";
import { BASE } from "../base/site.js";
import { here } from "../base/store.js";
import { authenticate, log_out } from "../client/login.js";
import { parse_reset_link } from "../client/reset_link.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/reset_link.js").ResetLink} ResetLink */

/** The page, until the user has finished with it. @type {{link: ResetLink, element: HTMLElement} | null} */
let shown = null;

/** @returns {boolean} Whether the page is shown in place of the login form. */
export const is_resetting = () => shown?.element.isConnected ?? false;

// A logout, or a login that turns out to be revoked, clears the tab's storage and reloads it without the link.
addEventListener("pagehide", () => is_resetting() && here.set("reset_link", shown?.link));

/**
 * Shows the page if the address is a reset link, or was one before a reload. Removes the code from the address.
 * @param {Chat} chat
 * @returns {boolean} Whether there was a link.
 */
export function follow_reset_link(chat) {
  /** @type {ResetLink | null} */
  const link = parse_reset_link(location.hash) ?? here.get("reset_link", null);
  if (!link) return false;
  here.set("reset_link", null);
  history.replaceState(null, "", BASE);
  const title = "Choose a new password";
  const cancel = make("p", {}, button("Cancel", leave, { class: "plain" }));
  const element = make("div", { class: "new-password forms" }, make("h1", {}, title), ...content(chat, link), cancel);
  shown = { link, element };
  open(title, "welcome", element);
  return true;
}

/** Continues with the browser's login, or with the login form. */
function leave() {
  shown = null;
  location.replace(BASE);
}

/**
 * @param {Chat} chat
 * @param {ResetLink} link
 * @returns {HTMLElement[]}
 */
function content(chat, link) {
  if (!link.name) return [make("p", { class: "fault" }, "This link is incomplete. Copy all of it, and try again.")];
  if (!chat.me || chat.me.toLowerCase() === link.name.toLowerCase()) return [password_form(chat, link)];
  const conflict = `This link is for ${link.name}, but this browser is logged in as ${chat.me}.`;
  const loss = `Logging out discards ${chat.account ? "" : "that guest name, "}drafts and unsent messages.`;
  return [make("p", {}, `${conflict} ${loss}`), form([], "Log out and continue", () => log_out(chat))];
}

/**
 * @param {Chat} chat
 * @param {ResetLink} link
 * @returns {HTMLElement}
 */
function password_form(chat, { name, code }) {
  const user = input({ value: name, readonly: true, autocomplete: "username" });
  const [first, second] = [input({ ...PASSWORD_FIELD, "data-focus": true }), input(PASSWORD_FIELD)];
  const controls = [labeled("Username", user), labeled("New password", first), labeled("Repeat the password", second)];
  /** Whether an earlier attempt may have used up the link. */
  let may_be_set = false;
  return form(controls, "Set password and log in", async () => {
    const password = first.value;
    if (password !== second.value) return "The two passwords differ.";
    const response = await chat.request_change(ownership({ use_reset_link: { name, code, password } }));
    const is_ended = response.code === "bad_reset_link";
    const ended = "This link was used, has expired or was withdrawn. Ask an administrator for a new one.";
    if (is_ended && !may_be_set) return ended;
    may_be_set = true;
    if (response.code && !is_ended) return capitalized(response.text);
    if (!response.code && chat.account) return leave();
    const refusal = await authenticate(chat, { type: "login", name, password });
    if (refusal) return is_ended ? ended : `Your password is set, but the login failed: ${refusal.text}`;
    shown = null;
    return undefined;
  });
}

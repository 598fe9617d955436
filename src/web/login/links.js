// Opens the page of a single-use link, which is a reset link or a pairing link.

import { capitalized } from "../admin/dependents.js";
import { encode_token, identity } from "../admin/parts.js";
import { form } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { BASE } from "../base/site.js";
import { here, random } from "../base/store.js";
import { parse_pairing } from "../client/invitation.js";
import { adopt_login, log_out } from "../client/login.js";
import { parse_reset_link } from "../client/reset_link.js";
import { password_form } from "./new_password.js";
import { finish_login_page, has_login_page, leave_login_page, show_login_page } from "./page.js";

/** @typedef {import("../client/chat.js").Chat} Chat */

let followed = "";

// A logout, or a login that turns out to be revoked, clears the tab's storage and reloads it without the link.
addEventListener("pagehide", () => has_login_page() && here.set("login_link", followed));

/**
 * Shows the page for a link, by default that in the address or from before a reload. Removes the code from the address.
 * @param {Chat} chat
 * @param {string} [text]
 * @returns {boolean} Whether there was a link.
 */
export function follow_link(chat, text = location.hash || here.get("login_link", "")) {
  const pairing = parse_pairing(text);
  const link = pairing ?? parse_reset_link(text);
  if (!link) return false;
  followed = text;
  here.set("login_link", null);
  history.replaceState(null, "", BASE);
  const content = obstacle(chat, link.name) ?? [(pairing ? pairing_form : password_form)(chat, link)];
  show_login_page(pairing ? "Log in this device" : "Choose a new password", ...content);
  return true;
}

/**
 * @param {Chat} chat
 * @param {string} name
 * @returns {HTMLElement[] | null} What keeps the user from using a link for this account.
 */
function obstacle(chat, name) {
  if (!name) return [make("p", { class: "fault" }, "This link is incomplete. Copy all of it, and try again.")];
  if (!chat.me || chat.me.toLowerCase() === name.toLowerCase()) return null;
  const conflict = `This link is for ${name}, but this browser is logged in as ${chat.me}.`;
  const loss = `Logging out discards ${chat.account ? "" : "that guest name, "}drafts and unsent messages.`;
  return [make("p", {}, `${conflict} ${loss}`), form([], "Log out and continue", () => log_out(chat))];
}

/**
 * @param {Chat} chat
 * @param {{name: string, code: string}} link
 * @returns {HTMLElement}
 */
function pairing_form(chat, link) {
  if (chat.account) {
    const note = make(
      "p",
      {},
      `This browser is already logged in as ${chat.account}. Open the link on the other device.`,
    );
    return form([note], "Continue", leave_login_page);
  }
  // With the same key, a retry succeeds after a lost response.
  const key = random(32);
  const warning = make(
    "p",
    {},
    "Continue only if ",
    make("b", {}, make("bdi", {}, link.name)),
    " is your own account.",
  );
  return form([warning], `Log in as ${link.name}`, async () => {
    const response = await chat.request_change(
      identity({ use_pairing: { ...link, key: encode_token(key), label: "browser" } }),
    );
    if (!response.logged_in) return capitalized(response.text ?? "");
    finish_login_page();
    return adopt_login(chat, key, response.logged_in.name);
  });
}

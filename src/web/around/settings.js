// What the user decides for this browser and of the own account.

import { PASSWORD_FIELD, manage_accounts } from "../admin/accounts.js";
import { invitations_section } from "../admin/invitations.js";
import { manage_tokens } from "../admin/tokens.js";
import { dialog, field } from "../base/dialog.js";
import { button, make } from "../base/dom.js";
import { always } from "../base/store.js";
import { show_own_files } from "../files/own_files.js";
import { log_out } from "../talk/login.js";
import { matters } from "../talk/session.js";
import { destinations_section } from "./destinations.js";
import { install_section } from "./install.js";
import { phone_notifications } from "./notification_settings.js";
import * as notify from "./notify.js";

/** @typedef {import("../talk/chat.js").Chat} Chat */

const THEMES = [["", "System default"], ["light", "Light"], ["dark", "Dark"]];

export function shade() {
  const theme = always.get("theme", "");
  if (theme) document.documentElement.dataset.theme = theme;
  else delete document.documentElement.dataset.theme;
}

/** @param {Chat} chat @param {() => void} keys */
export function settings(chat, keys) {
  const select = make("select", { id: "theme", onchange: (/** @type {Event} */ event) => {
    always.set("theme", /** @type {HTMLSelectElement} */ (event.target).value);
    shade();
  } }, ...THEMES.map(([value, name]) => make("option", { value, selected: always.get("theme", "") === value }, name)));
  const destinations = chat.account ? destinations_section(chat) : null;
  dialog("Settings",
    chat.account && make("p", { class: "buttons" }, button("Integrations and tokens", () => manage_tokens(chat)),
      button("Your files", () => show_own_files(chat)),
      chat.is_administrator && button("Manage users", () => manage_accounts(chat))),
    make("section", {}, make("h3", {}, "Account"), ...you(chat)),
    make("section", {}, make("h3", {}, "Preferences"), make("p", { class: "line" }, make("label", { for: "theme" }, "Theme"), select), ...notify.choice(chat, () => destinations?.reload())),
    destinations?.element,
    chat.account && phone_notifications(chat),
    chat.is_administrator && invitations_section(chat),
    install_section(),
    make("p", {}, button("Keyboard shortcuts", keys, { class: "plain" })));
}

/** @param {Chat} chat */
function you(chat) {
  const { account, me } = chat;
  if (!account) {
    return [
      field("Username", "Change", { value: me, maxlength: 32, required: true }, (name) => {
        if (/\s/.test(name)) return "Usernames can’t contain spaces.";
        if (name !== me) chat.session.do({ rename: { name } });
      }),
      make("p", { class: "small" }, "You’re a guest, so this name only works in this browser. Set a password to use it on other devices and to join private rooms."),
      field("Password", "Create account", PASSWORD_FIELD, async (password) => {
        const credentials = { name: me, password, key: chat.session.key, label: "browser", invitation: "" };
        const fault = await chat.change({ type: "register", ...credentials });
        if (!fault) location.reload();
        return fault;
      }),
    ];
  }
  const fault = make("p", { class: "fault", role: "alert" });
  let old = "";
  const before = make("input", { type: "password", autocomplete: "current-password", oninput: (/** @type {any} */ event) => (old = event.target.value) });
  return [
    make("p", {}, "Logged in as ", make("b", { dir: "auto" }, account)),
    make("p", { class: "line" }, make("label", {}, make("span", {}, "Current password"), before)),
    field("New password", "Change", PASSWORD_FIELD, async (password) => (await chat.change({ type: "password", old, new: password })) ?? "Password changed."),
    button("Log out", () => {
      if (fault.textContent || !chat.outbox.waiting.some(matters)) return log_out(chat);
      fault.textContent = "You have unsent messages. Wait until they are sent, or select Log out again to discard them.";
    }),
    fault,
  ];
}

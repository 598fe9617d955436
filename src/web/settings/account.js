// The sections of the settings for the user's profile and appearance.

import { LIMITS } from "../base/definitions.js";
import { PASSWORD_FIELD } from "../admin/parts.js";
import { field, select } from "../base/dialog.js";
import { button, make } from "../base/dom.js";
import { always } from "../base/store.js";
import { show_own_files } from "../files/own_files.js";
import { show_keys } from "../shell/keys.js";
import { log_out } from "../client/login.js";
import { matters } from "../client/connection/session.js";
import { install_section } from "./install.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../base/dom.js").Part} Part */

const THEMES = [
  ["", "System default"],
  ["light", "Light"],
  ["dark", "Dark"],
];

/** @type {(text: string) => HTMLElement} */
const confirmation = (text) => make("span", { class: "well" }, text);

/** Applies the theme that the user has chosen. */
export function apply_theme() {
  const theme = always.get("theme", "");
  if (theme) document.documentElement.dataset.theme = theme;
  else delete document.documentElement.dataset.theme;
}

/** @returns {Part[]} */
export function appearance_section() {
  const theme = select(THEMES, always.get("theme", ""), { id: "theme" });
  theme.addEventListener("change", () => {
    always.set("theme", theme.value);
    apply_theme();
  });
  return [
    make("p", { class: "line" }, make("label", { for: "theme" }, "Theme"), theme),
    make("p", {}, button("Keyboard shortcuts", show_keys)),
    install_section(),
  ];
}

/**
 * @param {Chat} chat
 * @returns {Part[]}
 */
export function profile_section(chat) {
  if (!chat.account) return guest_profile(chat);
  const fault = make("p", { class: "fault", role: "alert" });
  const name_form = field("Full name", "Save", { id: "full-name", autocomplete: "name" }, (name) =>
    save_name(chat, name),
  );
  const control = /** @type {HTMLInputElement} */ (name_form.querySelector("input"));
  chat
    .ask({ type: "profiles", names: [chat.account] })
    .then(({ users }) => (control.value ||= users?.[0]?.full_name ?? ""));
  /** @type {() => unknown} */
  const leave = () => {
    if (fault.textContent || !chat.outbox.waiting.some((sent) => matters(sent) && !sent.act.read_replies))
      return log_out(chat);
    return (fault.textContent =
      "You have unsent messages. Wait until they are sent, or select Log out again to discard them.");
  };
  return [
    make("p", {}, "Logged in as ", make("b", { dir: "auto" }, chat.account)),
    name_form,
    make("p", { class: "small" }, "The full name is optional. Other accounts see it beside your username."),
    make(
      "p",
      { class: "buttons" },
      button("Your files", () => show_own_files(chat)),
      button("Log out", leave),
    ),
    fault,
  ];
}

/**
 * @param {Chat} chat
 * @param {string} name
 * @returns {Promise<HTMLElement | string>}
 */
async function save_name(chat, name) {
  if (!chat.is_live) return "Not saved, because this needs a majority of the servers. Try again when they are back.";
  return (await chat.profiles.set_full_name(name)) ?? confirmation("Saved.");
}

/**
 * @param {Chat} chat
 * @returns {Part[]}
 */
function guest_profile(chat) {
  const { me } = chat;
  const explanation =
    "You’re a guest, so this name only works in this browser. Set a password to use it on other devices and to join " +
    "private rooms.";
  return [
    field("Username", "Change", { value: me, maxlength: LIMITS.NAME_BYTES_MAX, required: true }, (name) => {
      if (/\s/.test(name)) return "Usernames can’t contain spaces.";
      return void (name !== me && chat.session.do({ rename: { name } }));
    }),
    make("p", { class: "small" }, explanation),
    field("Password", "Create account", PASSWORD_FIELD, async (password) => {
      const credentials = { name: me, password, key: chat.session.key, label: "browser", invitation: "" };
      const fault = await chat.change({ type: "register", ...credentials });
      if (!fault) location.reload();
      return fault;
    }),
  ];
}

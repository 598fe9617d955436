// What the user decides for this browser and of the own account.

import { dialog, field } from "../base/dialog.js";
import { button, copier, make } from "../base/dom.js";
import { always, random } from "../base/store.js";
import { invitation_link } from "../talk/invitation.js";
import { phone_notifications } from "./notification_settings.js";
import * as notify from "./notify.js";

/** @typedef {import("../talk/chat.js").Chat} Chat */

const THEMES = [["", "System default"], ["light", "Light"], ["dark", "Dark"]];
/** An invitation is good for a week, and for one. */
const WEEK = 7 * 24 * 3600 * 1000;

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
  dialog("Settings",
    make("section", {}, make("h3", {}, "Account"), ...you(chat)),
    make("section", {}, make("h3", {}, "Preferences"), make("p", { class: "line" }, make("label", { for: "theme" }, "Theme"), select), ...notify.choice()),
    chat.account && phone_notifications(chat),
    ...(chat.is_administrator ? [make("section", {}, make("h3", {}, "Invitations"), invite(chat))] : []),
    make("p", {}, button("Keyboard shortcuts", keys, { class: "plain" })));
}

/** @param {Chat} chat */
function you(chat) {
  const { account, me } = chat;
  const secret = { type: "password", minlength: 8, maxlength: 256, required: true, autocomplete: "new-password" };
  if (!account) {
    return [
      field("Username", "Change", { value: me, maxlength: 32, required: true }, (name) => {
        if (/\s/.test(name)) return "Usernames can’t contain spaces.";
        if (name !== me) chat.session.do({ rename: { name } });
      }),
      make("p", { class: "small" }, "You’re a guest, so this name only works in this browser. Set a password to use it on other devices and to join private rooms."),
      field("Password", "Create account", secret, async (password) => {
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
    field("New password", "Change", secret, async (password) => (await chat.change({ type: "password", old, new: password })) ?? "Password changed."),
    button("Log out", async () => {
      const waits = chat.session.waiting.length > 0;
      const refused = waits ? "You have unsent messages. Wait until they are sent before logging out." : await chat.change({ type: "logout" });
      if (refused) return void (fault.textContent = refused);
      chat.forget_user();
    }),
    fault,
  ];
}

/** @param {Chat} chat */
function invite(chat) {
  const place = make("p", {});
  return make("div", {}, button("Create invite link", async () => {
    const code = random(16);
    const fault = await chat.change({ type: "invite", code, uses: 1, until: Date.now() + WEEK });
    const link = invitation_link(code);
    place.replaceChildren(fault ?? make("span", { class: "invitation" }, make("code", {}, link), " ", copier("Copy", link)));
  }), make("p", { class: "small" }, "The link can be used to create one account, in a browser or with syncnet login --invitation, and expires in a week."), place);
}

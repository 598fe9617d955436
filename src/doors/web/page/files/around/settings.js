// What the user decides for this browser and of the own account.

import { dialog, field } from "../base/dialog.js";
import { button, copier, make } from "../base/dom.js";
import { always, random } from "../base/store.js";
import * as notify from "./notify.js";

/** @typedef {import("../talk/chat.js").Chat} Chat */

const THEMES = [["", "as the system has it"], ["light", "light"], ["dark", "dark"]];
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
    make("section", {}, make("h3", {}, "You"), ...you(chat)),
    make("section", {}, make("h3", {}, "This browser"), make("p", { class: "line" }, make("label", { for: "theme" }, "Colours"), select), ...notify.choice()),
    ...(chat.is_administrator ? [make("section", {}, make("h3", {}, "Others"), invite(chat))] : []),
    make("p", {}, button("All keys", keys, { class: "plain" })));
}

/** @param {Chat} chat */
function you(chat) {
  const { account, me } = chat;
  const secret = { type: "password", minlength: 8, maxlength: 256, required: true, autocomplete: "new-password" };
  if (!account) {
    return [
      field("Name", "Change", { value: me, maxlength: 32, required: true }, (name) => {
        if (/\s/.test(name)) return "No spaces in the name, please.";
        if (name !== me) chat.session.do({ rename: { name } });
      }),
      make("p", { class: "small" }, "The name belongs to this browser. With a passphrase it is yours on other devices, too, and you can talk in private rooms."),
      field("Passphrase", "Keep the name", secret, async (password) => {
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
    make("p", {}, make("b", { dir: "auto" }, account), " is your account."),
    make("p", { class: "line" }, make("label", {}, make("span", {}, "Passphrase until now"), before)),
    field("New passphrase", "Change", secret, async (password) => (await chat.change({ type: "password", old, new: password })) ?? "It is changed."),
    button("Log out", async () => {
      const waits = chat.session.waiting.length > 0;
      const refused = waits ? "What you wrote still waits here. Log out when it is sent." : await chat.change({ type: "logout" });
      if (refused) return void (fault.textContent = refused);
      chat.forget_user();
    }),
    fault,
  ];
}

/** @param {Chat} chat */
function invite(chat) {
  const place = make("p", {});
  return make("div", {}, button("Invite somebody", async () => {
    const code = random(16);
    const fault = await chat.change({ type: "invite", code, uses: 1, until: Date.now() + WEEK });
    const link = `${location.origin}/#join=${code}`;
    place.replaceChildren(fault ?? make("span", {}, make("code", {}, link), " ", copier("Copy", link)));
  }), make("p", { class: "small" }, "Whoever opens the link can make one account, for a week."), place);
}

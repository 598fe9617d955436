// The first visit: a name, and with it the chat.

import { LIMITS } from "../base/definitions.js";
import { close, dialog, field as field_form, is_open, open } from "../base/dialog.js";
import { button, make, shape } from "../base/dom.js";
import { SHARED_BASE } from "../base/site.js";
import { tracks } from "../cluster/tracks.js";
import { invitation_code } from "../client/invitation.js";
import { authenticate, enter_as, logout_notice } from "../client/login.js";
import { identity } from "../admin/parts.js";
import { follow_link } from "../login/links.js";
import { has_login_page, show_login_page } from "../login/page.js";
import { sso_form } from "../login/sso.js";

/** @typedef {import("../client/chat.js").Chat} Chat */

/** @typedef {import("../cluster/servers.js").Servers} Servers */

/** The cluster's state, once a server has described it. @param {Chat} chat @param {Servers} servers */
function live(chat, servers) {
  const element = make("div");
  Promise.all([chat.ask({ type: "past" }), servers.look()]).then(([past]) => {
    if (!past.changes) return;
    element.className = "live";
    element.append(make("p", { class: "why" }, servers.state().band?.title ?? servers.state().line), tracks(past, chat.link.servers.map(({ id }) => id), chat.server, chat.link.roles));
  });
  return element;
}

/** Gives a new account its full name. @param {Chat} chat @param {string} name */
async function save_full_name(chat, name) {
  const error = name && !chat.is_left && (await chat.profiles.set_full_name(name));
  if (error) dialog("Your full name was not saved", make("p", {}, error), make("p", {}, "Your account is ready. You can add the name in Settings."));
}

/** Offers single sign-on if the connected server has it. A server that has just been upgraded or reloaded may be the first. @param {Chat} chat */
async function offer_sso(chat) {
  const host = chat.auth === "closed" && (await chat.ask(identity("provider"))).provider?.host;
  if (!host) return;
  const is_off = (await chat.ask(identity("passwords"))).passwords?.allowed === false;
  const other = is_off ? "Or use an emergency account. Other passwords are turned off." : "Or use an account that has a password.";
  document.querySelector(".welcome .sso:empty")?.append(sso_form(chat, `Log in with ${host}`), make("p", { class: "why" }, other));
  if (is_off) document.querySelector(".welcome .needs-passwords")?.remove();
}

/** An installed app, or another address of the cluster, cannot open a link. @param {Chat} chat */
function paste_link(chat) {
  const follow = (/** @type {string} */ text) => (follow_link(chat, text) ? "" : "That is not a pairing link. Copy all of it.");
  show_login_page("Log in this device", field_form("Link", "Continue", { "data-focus": true, required: true }, follow));
}

/** @param {Chat} chat @param {Servers} servers @param {string} fault */
export function greet(chat, servers, fault) {
  if (has_login_page()) return;
  offer_sso(chat);
  if (is_open("welcome")) {
    // Whoever is typing goes on, at another server.
    if (fault) /** @type {HTMLElement} */ (document.querySelector(".entrance > form .fault")).textContent = fault;
    return;
  }
  const invited = invitation_code(location.hash);
  const is_open_to_all = chat.auth === "open";
  const wrong = make("p", { class: "fault", role: "alert" }, fault);
  const input = (/** @type {Record<string, any>} */ has) => /** @type {HTMLInputElement} */ (make("input", { spellcheck: "false", autocapitalize: "none", ...has }));
  const name = input({ id: "name", autocomplete: "username", maxlength: LIMITS.NAME_BYTES_MAX, required: true, value: chat.me });
  const password = input({ id: "password", type: "password", autocomplete: invited ? "new-password" : "current-password", required: !is_open_to_all });
  const full_name = input({ id: "new-full-name", autocomplete: "name", autocapitalize: "words", dir: "auto", maxlength: LIMITS.FULL_NAME_BYTES_MAX });
  const code = input({ id: "invitation", autocomplete: "off", value: invited });
  const enter = make("button", { class: "main" }, "Continue");
  const offered = make("span", { class: "offered" });
  const look = () => {
    const wanted = name.value.trim();
    wrong.textContent = /\s/.test(wanted) ? "Usernames can’t contain spaces." : "";
    enter.textContent = wanted ? `Continue as ${wanted}` : "Continue";
  };
  name.addEventListener("input", look);
  const submit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    const wanted = name.value.trim();
    if (!wanted || /\s/.test(wanted)) return;
    // The page goes on only once it is in: then `greeted` closes this.
    if (chat.auth === "open" && !password.value) return enter_as(chat, wanted);
    const credentials = { name: wanted, password: password.value, invitation: invitation_code(code.value.trim()) || code.value.trim() };
    const refusal = await authenticate(chat, { type: credentials.invitation ? "register" : "login", ...credentials });
    wrong.textContent = refusal?.code === "name_owned" ? `${wanted} is taken. If this is your account, check the password.` : refusal?.text ?? "";
    if (!refusal && credentials.invitation) save_full_name(chat, full_name.value.trim());
    if (refusal?.code !== "wrong_password" || chat.auth !== "open") return;
    // The name may be mistyped, so an account is created only on request.
    wrong.textContent = "No account has this username and password. Check both, or create a new account.";
    offered.replaceChildren(button(`Create account ${wanted}`, async () => {
      const failure = await authenticate(chat, { type: "register", ...credentials });
      const exists = ["name_owned", "name_taken", "has_account"].includes(failure?.code ?? "");
      wrong.textContent = exists ? `${wanted} is taken. If this is your account, check the password.` : failure?.text ?? "";
      if (failure) offered.replaceChildren();
    }, { class: "plain" }));
  };
  const [title, why] = invited ? [`You’re invited to ${new URL(SHARED_BASE).hostname}`, "Choose a username. Others will see it and use it to mention you."]
    : is_open_to_all ? ["Choose a username", "Others will see it and use it to mention you."] : ["Log in", "This cluster requires an account."];
  const field = (/** @type {string} */ label, /** @type {string} */ small, /** @type {HTMLElement} */ of, /** @type {string} */ below) =>
    make("p", { class: "field-of" }, make("label", { for: of.id }, label), make("span", { class: "small" }, small), of, below && make("span", { class: "small" }, below));
  const invitation = field("Invitation code", "", code, "");
  const naming = field("Full name", "optional", full_name, "");
  invitation.hidden = naming.hidden = !invited;
  const form = make("form", { onsubmit: submit, oninput: () => offered.replaceChildren() },
    field("Username", "", name, ""),
    field("Password", is_open_to_all ? "optional" : "", password, is_open_to_all
      ? "Set a password to use this name on other devices. Without one, it only works in this browser." : invited && `At least ${LIMITS.PASSWORD_BYTES.min} characters.`),
    naming, invitation, wrong, enter, offered);
  const entry = make("div", { class: "entrance" }, make("h1", {}, title), make("p", { class: "why" }, why),
    logout_notice() && make("p", { class: "why", role: "status" }, make("b", { class: "logout-notice" }, logout_notice())), !invited && make("div", { class: "sso" }), form);
  const other = make("div", { class: "ways" },
    (is_open_to_all || invited) && make("h2", {}, "Already have an account?"),
    (is_open_to_all || invited) && make("p", {}, "Enter your username and password."),
    !invited && make("h2", {}, "Logged in on another device?"),
    !invited && make("p", {}, "There, open Settings, then Password and logins, and select Log in another device. Scan the code, or ", button("paste the link", () => paste_link(chat)), "."),
    !invited && make("div", { class: "needs-passwords" },
      make("h2", {}, "Have an invitation?"),
      make("p", {}, button("Enter the code", () => {
        invitation.hidden = naming.hidden = false;
        code.focus();
      }), " or open the invite link."),
      make("h2", {}, "Forgot your password?"),
      make("p", {}, "Ask an administrator for a reset link.")),
    ...(invited && location.hash.includes("&pin=") ? [make("h2", {}, "Did you see a certificate warning?"),
      make("p", {}, "Ask your administrator for browser-ca.crt and import it. Without it, this browser can’t fail over.")] : []));
  const mark = shape("svg", { class: "mark", viewBox: "0 0 24 24", "aria-hidden": "true" }, shape("path", { d: "M2 5h10M7 12h10M12 19h10" }));
  open(title, "welcome", make("div", { class: "inside" },
    make("p", { class: "brand" }, mark, "SyncNet", make("span", {}, "the chat that stays up during the outage")), entry, other, live(chat, servers)));
  name.focus();
  if (name.value) look();
  if (fault) wrong.textContent = fault;
}

export const greeted = () => !has_login_page() && close("welcome");

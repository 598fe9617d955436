// Single sign-on: sends the browser to the identity provider, and finishes the login at whichever server answers then.

import { capitalized } from "../admin/dependents.js";
import { encode_token, identity } from "../admin/parts.js";
import { form, input, labeled } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { BASE } from "../base/site.js";
import { here, random } from "../base/store.js";
import { sleep } from "../base/time.js";
import { adopt_login } from "../client/login.js";
import { finish_login_page, leave_login_page, show_login_page } from "./page.js";

/** @import { Change, ResponseTo } from "../client/protocol.js" */
/** @import { SsoCallback } from "../client/protocol/requests.js" */
/** @import { LinkOffer } from "../client/protocol/responses.js" */

/** @typedef {import("../client/chat.js").Chat} Chat */
/**
 * `link` is the account to link, `name` that of a new account, and `back` the address at which to continue.
 * @typedef {{link?: string, name?: string, back?: string, keeps_login?: boolean, is_retry?: boolean, asks_again?: boolean}} Purpose
 */

const WORKER_TIMEOUT_MS = 10_000;
const RETRY_MS = 250;
const RETRIES_MAX = 240;
const PAIRING_HINT = "You can also log in with a link from a device that is logged in, or from an operator.";

/** @type {(response: ResponseTo<"identity">) => string} */
const explain = ({ code, text = "" }) =>
  capitalized(text) + (code === "provider_unavailable" ? `. ${PAIRING_HINT}` : "");

/** @type {(response: {code?: string}) => boolean} */
const is_transient = ({ code }) => code === "no_server" || code === "busy" || code === "too_many_tries";

/**
 * Returns a form that sends the browser to the provider.
 * @param {Chat} chat
 * @param {string} label
 * @param {Purpose} [purpose] With `link` it asks for the password, and with `name` for a username.
 * @returns {HTMLElement}
 */
export function sso_form(chat, label, purpose = {}) {
  const password = input({ type: "password", autocomplete: "current-password", required: true });
  const name = input({ required: true });
  const controls = [
    purpose.link && labeled(`Password of ${purpose.link}`, password),
    "name" in purpose && labeled("Username", name),
  ];
  const element = form(controls, label, async () => {
    const press = /** @type {HTMLElement} */ (element.querySelector("button"));
    press.textContent = "Contacting the provider…";
    const error = await start(chat, { ...purpose, name: name.value.trim() || undefined }, password.value);
    press.textContent = label;
    return error;
  });
  return element;
}

/**
 * @param {Chat} chat
 * @param {Purpose} purpose
 * @param {string} [password]
 * @returns {Promise<string | undefined>} The error, unless the browser is leaving.
 */
async function start(chat, purpose, password = "") {
  const key = random(32);
  /** @type {[string, string] | undefined} */
  const link = purpose.link ? [purpose.link, password] : undefined;
  const response = await chat.request_change(
    identity({ sso_start: { key: encode_token(key), base: BASE.href, link } }),
  );
  if (!response.redirect) return explain(response);
  const { url, state } = response.redirect;
  if (!here.set("sso", { back: location.href, ...purpose, key, state })) return "Allow this site to store data first.";
  // Only the service worker can open the web UI if this server fails in the meantime.
  const worker = navigator.serviceWorker?.getRegistration().then(
    (it) => it && navigator.serviceWorker.ready,
    () => {},
  );
  await Promise.race([worker, sleep(WORKER_TIMEOUT_MS)]);
  const address = new URL(url);
  // The provider's session may be that of the wrong user.
  if (purpose.asks_again) address.searchParams.set("prompt", "login");
  return void location.assign(address);
}

/**
 * Finishes the login if the provider has redirected here. Removes the code from the address.
 * @param {Chat} chat
 * @returns {boolean} Whether it has.
 */
export function follow_redirect(chat) {
  const { code, state, iss, error, error_description } = Object.fromEntries(new URLSearchParams(location.search));
  if (!state || !(code || error)) return false;
  history.replaceState(null, "", BASE);
  const pending = here.get("sso", {});
  if (pending.state !== state) {
    // The back button can lead here after a login.
    if (chat.account) return false;
    fail(chat, {}, `This sign-on was not started in this tab, or was already used. ${PAIRING_HINT}`);
    return true;
  }
  here.set("sso", null);
  if (error) fail(chat, pending, `The provider has not logged you in (${error}). ${error_description ?? ""}`);
  else finish(chat, pending, { code, state, iss });
  return true;
}

/**
 * Requests a change, and waits for a server, a quorum or the rate limit.
 * @param {Chat} chat
 * @template {Change["type"]} T
 * @param {{type: T} & Change<T>} request
 * @param {HTMLElement} status
 * @returns {Promise<ResponseTo<T>>}
 */
async function persist(chat, request, status) {
  let response = await chat.request_change(request);
  for (let count = 0; count < RETRIES_MAX && is_transient(response); count++) {
    status.textContent = chat.has_quorum ? "Waiting for a server." : "Waiting for a majority of the servers.";
    await sleep(RETRY_MS);
    response = await chat.request_change(request);
  }
  return response;
}

/**
 * @param {Chat} chat
 * @param {Purpose & {key: string}} pending
 * @param {Pick<SsoCallback, "code" | "state" | "iss">} callback
 * @returns {Promise<void>}
 */
async function finish(chat, pending, callback) {
  const { key, link, name, keeps_login } = pending;
  const label = keeps_login ? `linking ${random(3)}` : "browser";
  const fields = { ...callback, key: encode_token(key), label, base: BASE.href, link, name };
  const request = identity(link ? { sso_preview: fields } : { sso_finish: fields });
  await conclude(chat, { ...pending, label }, request);
}

/**
 * Sends the request that ends a login, and acts on its response.
 * @param {Chat} chat
 * @param {Purpose & {key: string, label: string}} pending
 * @param {ReturnType<typeof identity>} request
 * @returns {Promise<void>}
 */
async function conclude(chat, pending, request) {
  const status = make("p", { role: "status" });
  show_login_page("Logging in…", status);
  const { key, label, link, name, back, keeps_login } = pending;
  const response = await persist(chat, request, status);
  if (response.code === "sso_expired" && !link && !pending.is_retry) {
    // A server may have failed after it used the code, so get another.
    const error = await start(chat, { name, back, is_retry: true });
    if (error) fail(chat, pending, error);
  } else if (response.link_offer) {
    confirm_link(chat, response.link_offer, pending);
  } else if (response.name_needed) {
    ask_for_name(chat, response.name_needed, pending);
  } else if (!response.logged_in) {
    fail(chat, pending, explain(response));
  } else if (keeps_login && chat.account) {
    // The browser's notifications belong to its current login.
    await persist(chat, { type: "revoke_key", name: "", key: label }, status);
    leave_login_page(back);
  } else {
    history.replaceState(null, "", back);
    finish_login_page();
    adopt_login(chat, key, response.logged_in.name);
  }
}

/**
 * Names both identities, because the provider may have answered for another user of this browser.
 * @param {Chat} chat
 * @param {LinkOffer} link
 * @param {Purpose & {key: string, label: string}} pending
 */
function confirm_link(chat, { account, user, full_name, subject, administrator, offer }, pending) {
  const request = identity({ sso_confirm: { key: encode_token(pending.key), label: pending.label, offer } });
  const role = administrator === null ? "" : `, and becomes ${administrator ? "an administrator" : "a member"}`;
  const details = [full_name, `subject ${subject}`].filter(Boolean).join(", ");
  show_login_page(
    `Link ${account} to ${user}?`,
    make(
      "p",
      {},
      "The provider has logged you in as ",
      make("b", { dir: "auto" }, user),
      " (",
      make("bdi", {}, details),
      ").",
    ),
    make("p", {}, `That person can then log in to the account ${account}, which loses its password${role}.`),
    make("p", {}, "If that is not you, cancel, and log out at the provider."),
    form([], `Link ${account} to ${user}`, async () => void conclude(chat, pending, request)),
  );
}

/**
 * @param {Chat} chat
 * @param {Purpose} purpose
 * @param {string} text
 */
function fail(chat, { link, back = BASE.href, keeps_login }, text) {
  const retry = sso_form(chat, "Try again", { link, back, keeps_login, asks_again: true });
  show_login_page("Single sign-on failed", make("p", { class: "fault", role: "alert" }, text), retry);
}

/**
 * @param {Chat} chat
 * @param {{reason: string, linkable: string | null}} refusal
 * @param {Purpose} purpose
 */
function ask_for_name(chat, { reason, linkable }, { name, back }) {
  const offer = `An account named ${linkable} exists. If it is yours, link it: single sign-on then replaces its password.`;
  const linking = linkable
    ? [
        make("p", {}, offer),
        sso_form(chat, "Link this account", { link: linkable, back }),
        make("h2", {}, "Or choose another name"),
      ]
    : [];
  const problem = (name || !linkable) && make("p", {}, `${capitalized(reason)}.`);
  show_login_page("Choose your account", ...linking, problem, sso_form(chat, "Create account", { name: "", back }));
}

// Logs in as a guest or with an account, and logs out.

import { always, random } from "../base/store.js";
import { forget_destination } from "./push.js";

/** @import { Refusal, ResponseTo } from "./protocol.js" */

/** @typedef {import("./chat.js").Chat} Chat */

const LOGOUT_TIMEOUT_MS = 3000;

/**
 * @param {Chat} chat
 * @param {string} name
 */
export function enter_as(chat, name) {
  always.remove("is_logout_incomplete");
  chat.outbox.log_in(name);
  chat.identify();
}

/**
 * Logs a new key in to an account, and enters as that account. A copy of the previous key gains nothing.
 * @param {Chat} chat
 * @param {{type: "login" | "register", name: string, password: string, invitation?: string}} request
 * @returns {Promise<Refusal | undefined>} The rejection, if there is one.
 */
export async function authenticate(chat, request) {
  let key = random(32);
  /** @type {(type: typeof request.type) => Promise<ResponseTo<"login">>} */
  const send = (type) => chat.request_change({ ...request, type, key, label: "browser" });
  let response = await send(request.type);
  if (response.code === "name_taken") {
    // A guest's name can be registered only with the key that holds it.
    key = chat.session.key;
    response = await send(request.type);
  } else if (request.invitation && ["name_owned", "bad_invitation"].includes(response.code ?? "")) {
    // The user may have registered with this invitation on another device.
    const login = await send("login");
    if (login.code !== "wrong_password") response = login;
  }
  if (response.type === "refused") return response;
  return void adopt_login(chat, key, request.name);
}

/**
 * Enters with a key that has just been logged in.
 * @param {Chat} chat
 * @param {string} key
 * @param {string} name
 */
export function adopt_login(chat, key, name) {
  // The destination of an earlier login has ended with it.
  forget_destination();
  if (chat.account) {
    // The browser still has the data of a suspended account.
    chat.forget_user({ key, name });
  } else {
    chat.session.key = key;
    enter_as(chat, name);
    always.set("key", key);
  }
}

/**
 * Ends the login, and clears the browser even if no server can record that.
 * @param {Chat} chat
 * @returns {Promise<void>}
 */
export async function log_out(chat) {
  /** @type {Promise<Partial<Refusal>>} */
  const timeout = new Promise((done) => setTimeout(() => done({ type: "refused" }), LOGOUT_TIMEOUT_MS));
  const { type, code } = await Promise.race([chat.request_change({ type: "logout" }), timeout]);
  always.set("is_logout_incomplete", type === "refused" && code !== "login_needed");
  chat.forget_user();
}

/** @returns {string} What the user has to know about the last logout, or an empty string. */
export function logout_notice() {
  if (!always.get("is_logout_incomplete", false)) return "";
  return (
    "This browser is cleared, but the servers could not record the logout. When they are back, log in and revoke " +
    "the earlier “browser” login in Settings, under Integrations and tokens."
  );
}

// Logs in as a guest or with an account, and logs out.

import { always, bytes_of, hexadecimal, random } from "../base/store.js";
import { sleep } from "../base/time.js";
import { forget_destination } from "./push.js";

/** @import { Refusal, ResponseTo } from "./protocol.js" */

/** @typedef {import("./chat.js").Chat} Chat */

const LOGOUT_TIMEOUT_MS = 3000;
const LOGOUT_RETRY_MS = 2000;
/** Stores the ids of the keys whose logout no server has confirmed. An id can only end its login. */
const UNFINISHED = "unfinished_logouts";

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
  // Even a server without a quorum gets the request, because it completes the logout if this browser is closed.
  const { type, code } = await Promise.race([chat.ask({ type: "logout", once: 0 }), timeout]);
  const has_failed = type === "refused" && code !== "login_needed";
  const id = has_failed && (await key_id(chat.session.key));
  const is_stored = id && always.set(UNFINISHED, [...always.get(UNFINISHED, []), id]);
  always.set("is_logout_incomplete", has_failed && !is_stored);
  chat.forget_user();
}

/**
 * @param {string} key
 * @returns {Promise<string | undefined>} The hash under which the servers store a key. Only a secure context can compute it.
 */
async function key_id(key) {
  const input = Uint8Array.of(...new TextEncoder().encode("syncnet key"), ...bytes_of(key));
  const hash = await crypto.subtle?.digest("SHA-256", input);
  return hash && hexadecimal(new Uint8Array(hash, 0, 16));
}

/**
 * Repeats the logouts that no server has confirmed, until one does.
 * @param {Chat} chat
 * @param {() => void} on_done Called if there were any.
 * @returns {Promise<void>}
 */
export async function complete_logouts(chat, on_done) {
  /** @type {() => string[]} */
  const unfinished = () => always.get(UNFINISHED, []);
  if (!unfinished().length) return;
  while (unfinished().length) {
    const [key_id] = unfinished();
    const { code } = await chat.request_change({ type: "identity", request: { end_login: { key_id } } });
    if (code && code !== "no_such_key") {
      await sleep(LOGOUT_RETRY_MS);
    } else {
      always.set(
        UNFINISHED,
        unfinished().filter((other) => other !== key_id),
      );
    }
  }
  on_done();
}

/** @returns {string} What the user has to know about the last logout, or an empty string. */
export function logout_notice() {
  const start = "This browser is cleared, but the servers could not record the logout.";
  if (always.get(UNFINISHED, []).length) return `${start} This page completes it as soon as they are back.`;
  if (!always.get("is_logout_incomplete", false)) return "";
  return `${start} When they are back, log in and revoke the earlier “browser” login in Settings, under Integrations and tokens.`;
}

// Logs in as a guest or with an account.

import { always, random } from "../base/store.js";

/** @typedef {import("./chat.js").Chat} Chat */

/**
 * @param {Chat} chat
 * @param {string} name
 */
export function enter_as(chat, name) {
  chat.outbox.log_in(name);
  chat.identify();
}

/**
 * Attaches the browser's key to an account, and enters as that account.
 * @param {Chat} chat
 * @param {{type: "login" | "register", name: string, password: string, invitation?: string}} request
 * @returns {Promise<{code: string, text: string} | undefined>} The rejection, if there is one.
 */
export async function authenticate(chat, request) {
  const response = await chat.request_change({ ...request, key: chat.session.key, label: "browser" });
  if (response.code === "key_revoked") {
    always.set("key", (chat.session.key = random(32)));
    return authenticate(chat, request);
  }
  if (response.type === "refused") return response;
  enter_as(chat, request.name);
}

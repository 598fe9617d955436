// Keeps this browser's push subscription and the cluster's destination for it in agreement.

import { BASE } from "../base/site.js";
import { always } from "../base/store.js";

/** @typedef {import("./chat.js").Chat} Chat */

/** A browser that cannot reach its push service may never answer. */
const TIMEOUT_MS = 15_000;

const REMOVED = "it was removed from your destinations";

/** Why this browser has no subscription although it should, or an empty string. */
let problem = "";

/** @type {() => string} */
export const push_problem = () => problem;

/** @type {() => boolean} */
export const supports_push = () => "serviceWorker" in navigator && "PushManager" in window;

/** @type {(bytes: ArrayBuffer | null) => string} */
const base64url = (bytes) =>
  btoa(String.fromCharCode(...new Uint8Array(bytes ?? new ArrayBuffer(0))))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");

/** @returns {string} */
function device_label() {
  /** @type {(names: string[][]) => string | undefined} */
  const find = (names) => names.find(([token]) => navigator.userAgent.includes(token))?.at(-1);
  const browser = find([["Firefox"], ["Edg/", "Edge"], ["Chrome"]]) ?? "Safari";
  const device = find([["iPhone"], ["iPad"], ["Android"], ["Windows"], ["Mac"], ["Linux"]]);
  return device ? `${browser} on ${device}` : browser;
}

/**
 * Ends the subscription in the browser, which works even if no server has recorded the logout.
 * @returns {Promise<void>}
 */
export async function unsubscribe() {
  if (!supports_push() || !always.get("push", null)) return;
  const registration = await navigator.serviceWorker.getRegistration(BASE);
  await (await registration?.pushManager.getSubscription())?.unsubscribe();
  always.set("push", null);
}

/**
 * Lets the next `sync_push` add this browser although its destination was removed, after a login or at the user's request.
 * @returns {void}
 */
export function forget_destination() {
  const known = always.get("push", null);
  if (known) always.set("push", { ...known, endpoint: null });
}

/**
 * @param {Chat} chat
 * @param {boolean} is_wanted
 * @returns {Promise<string | void>} Why there is no destination, if there should be one.
 */
async function reconcile(chat, is_wanted) {
  if (!is_wanted && !always.get("push", null)) return;
  if (!is_wanted) await unsubscribe();
  const { destinations = [], push_key } = await chat.ask({ type: "destinations" });
  const own = destinations.find((it) => it.current && it.endpoint === null);
  if (!is_wanted) return own && chat.change({ type: "remove_destination", destination: own.id });
  if (!push_key) return;
  const known = always.get("push", null);
  if (own?.expired || known?.account !== chat.account || known.push_key !== push_key) await unsubscribe();
  const worker = await navigator.serviceWorker.ready;
  const subscription = await worker.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: push_key });
  const { endpoint } = subscription;
  if (endpoint === known?.endpoint && !own?.expired) return own ? undefined : REMOVED;
  const [p256dh, auth] = [base64url(subscription.getKey("p256dh")), base64url(subscription.getKey("auth"))];
  const push = { endpoint, p256dh, auth, base_url: BASE.href, label: device_label() };
  const error = await chat.change({ type: "add_destination", destination: { push } });
  always.set("push", { account: chat.account, push_key, endpoint: error ? null : endpoint });
  if (!error) for (const notice of await worker.getNotifications({ tag: "push-ended" })) notice.close();
  return error;
}

/**
 * Subscribes or unsubscribes. It runs at every start, because a push service may end a subscription at any time.
 * @param {Chat} chat
 * @param {boolean} is_wanted
 * @returns {Promise<string>} The new `push_problem`.
 */
export async function sync_push(chat, is_wanted) {
  if (!supports_push() || !chat.account) return "";
  /** @type {() => Promise<string | void>} */
  const run = () =>
    Promise.race([
      reconcile(chat, is_wanted).catch((error) => `the browser cannot subscribe (${error.message})`),
      new Promise((done) => setTimeout(done, TIMEOUT_MS, "the browser’s push service does not respond")),
    ]);
  problem = (await (navigator.locks?.request(`${BASE}push`, run) ?? run())) ?? "";
  return problem;
}

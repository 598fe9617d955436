// The document's content security policy allows connections only to the servers that the cluster had when it was loaded.
// To reach a server that was added later, the page has to be loaded again. Drafts and the outbox survive that.

import { BASE, OWN_SOCKET, setting, socket_urls } from "./site.js";
import { here } from "./store.js";

const CHECK_EVERY_MS = 1000;
/** The page is not reloaded for this long after the user has done something, unless no server answers. */
const IDLE_MS = 5000;
/** A server that lags behind may serve the old policy again. Each further reload for one list waits this much longer. */
const RELOAD_DELAY_MS = 10_000;
const RELOADS_MAX = 3;

const allowed = setting("http-addresses").split(",");

/** Whether the page is reloading itself, which needs no confirmation. */
let has_started_reload = false;

/** @type {() => boolean} */
export const is_reloading = () => has_started_reload;

/**
 * Makes the service worker's copy of the document allow other servers. That copy is used if the page's server is gone.
 * @param {string[]} addresses
 * @returns {Promise<boolean>} Whether there is such a copy.
 */
async function update_cached_document(addresses) {
  if (!navigator.serviceWorker?.controller) return false;
  const hosts = addresses.flatMap((address) => ["http", "https", "ws", "wss"].map((s) => ` ${s}://${address}`));
  for (const name of await caches.keys()) {
    const cache = await caches.open(name);
    const cached = name.startsWith("syncnet") && (await cache.match(BASE));
    if (!cached) continue;
    const headers = new Headers(cached.headers);
    const policy = headers.get("Content-Security-Policy") ?? "";
    headers.set("Content-Security-Policy", policy.replace(/connect-src [^;]*/, `connect-src 'self'${hosts.join("")}`));
    headers.delete("Content-Length");
    const html = (await cached.text()).replace(/(name="http-addresses" content=")[^"]*/, `$1${addresses.join(",")}`);
    await cache.put(BASE, new Response(html, { headers }));
    return true;
  }
  return false;
}

/** @returns {Promise<boolean>} Whether the page's own server still serves it. */
async function is_served() {
  const options = { headers: { Accept: "text/html" }, signal: AbortSignal.timeout(CHECK_EVERY_MS) };
  return (await fetch(BASE, options).catch(() => null))?.ok ?? false;
}

/**
 * Reloads the page when the cluster has a server that the policy does not allow.
 * @param {import("../client/connection/link.js").Link} link
 * @param {() => boolean} has_unsaved_input Whether a reload would lose something that the user has typed.
 */
export function reload_for_new_servers(link, has_unsaved_input) {
  let used_at = -IDLE_MS;
  for (const type of ["keydown", "pointerdown", "input", "wheel"]) {
    addEventListener(type, () => (used_at = performance.now()), { capture: true, passive: true });
  }
  let cached_list = "";
  /** @returns {Promise<void>} */
  const check = async () => {
    // An address becomes part of a header and of the document.
    const servers = [...link.servers, ...link.former_servers].filter(({ address }) => /^[\w.:[\]-]+$/.test(address));
    const urls = socket_urls(servers);
    const blocked = servers.filter(({ address }, index) => !allowed.includes(address) && urls[index] !== OWN_SOCKET);
    if (!blocked.length) return;
    const addresses = servers.map(({ address }) => address);
    const is_cut_off = !link.is_up && link.tried >= link.urls.length;
    // No server lists a former one in its document. Only the cached copy can, which is used once that server is gone.
    if (blocked.every((server) => link.former_servers.includes(server))) {
      if (cached_list !== addresses.join() && (await update_cached_document(addresses).catch(() => false))) {
        cached_list = addresses.join();
      }
      if (!is_cut_off || !cached_list) return;
    }
    const [list, count] = here.get("reloads", []);
    const reloads = list === addresses.join() ? count : 0;
    if (reloads >= RELOADS_MAX || performance.now() < reloads * RELOAD_DELAY_MS) return;
    if (!(await update_cached_document(addresses).catch(() => false)) && !(await is_served())) return;
    if (has_unsaved_input() || (!is_cut_off && performance.now() - used_at < IDLE_MS)) return;
    here.set("reloads", [addresses.join(), reloads + 1]);
    has_started_reload = true;
    location.reload();
  };
  /** @returns {number} */
  const repeat = () => setTimeout(() => check().finally(() => has_started_reload || repeat()), CHECK_EVERY_MS);
  repeat();
}

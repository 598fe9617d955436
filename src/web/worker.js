// Opens the web UI from the browser's cache while its server is down. The web UI then connects to another server.

/** Clusters below different paths of one origin share this cache, whose keys are full URLs. */
const CACHE = "syncnet-2";
/** After this long, the cached file is used. */
const PATIENCE = 1500;
/** A slow response still updates the cache, unless it takes this long. */
const TIMEOUT = 60_000;
const BASE = self.registration.scope;
/** The server fills in the HTTP addresses of all servers. */
const SERVERS = "/* http-addresses */".split(",").filter(Boolean);
/** How long a server may take to store a take. */
const TAKE_TIMEOUT = 15_000;
const ICON = `${BASE}app/mark.svg`;

/** Caches the document and every file that it names. */
async function cache_all() {
  const cache = await caches.open(CACHE);
  await cache.add(new Request(BASE, { headers: { Accept: "text/html" }, cache: "no-store" }));
  await cache_files(cache);
}

/** Caches the files that the cached document names, and removes those of other versions. */
async function cache_files(cache) {
  const paths = (await (await cache.match(BASE)).text()).match(/(?<==")(\.\.\/)?app\/[\w./]+/g) ?? [];
  const files = new Set(paths.map((path) => BASE + path.replace("../", "")));
  const cached = (await cache.keys()).map(({ url }) => url).filter((url) => url.startsWith(`${BASE}app/`));
  await cache.addAll([...files].filter((url) => !cached.includes(url)));
  await Promise.all(cached.filter((url) => !files.has(url)).map((url) => cache.delete(url)));
}

addEventListener("install", (event) => event.waitUntil(cache_all().then(() => self.skipWaiting())));

addEventListener("activate", (event) => {
  const is_outdated = (name) => name.startsWith("syncnet") && name !== CACHE;
  const old = caches.keys().then((names) => Promise.all(names.filter(is_outdated).map((name) => caches.delete(name))));
  event.waitUntil(old.then(() => self.clients.claim()));
});

// The server's files come first, so that a new version is seen at once. So do its rejections, which say what to fix.
addEventListener("fetch", (event) => {
  const [url] = event.request.url.split(/[?#]/);
  if (event.request.method !== "GET" || !url.startsWith(BASE)) return;
  const path = url.slice(BASE.length);
  const is_page = event.request.mode === "navigate" && /^(?!(livez|readyz|healthz|metrics|worker\.js)$)[^/]*$/.test(path);
  if (!is_page && !path.startsWith("app/")) return;
  const key = is_page ? BASE : url;
  // A name with a checksum always has the same content. During an upgrade, not every server has it.
  if (/\.[0-9a-f]{8}\.\w+$/.test(path) && !is_page) {
    return event.respondWith(caches.match(key).then((cached) => cached ?? fetch(event.request)));
  }
  const fresh = fetch(event.request, { signal: AbortSignal.timeout(TIMEOUT) });
  const update = async (response) => {
    const copy = response.clone();
    const cache = await caches.open(CACHE);
    await cache.put(key, copy);
    if (is_page) await cache_files(cache);
  };
  event.waitUntil(fresh.then((response) => response.ok && update(response)).catch(() => {}));
  const usable = fresh.then((response) => (response.status < 500 ? response : null), () => null);
  const late = new Promise((done) => setTimeout(done, PATIENCE));
  event.respondWith(Promise.race([usable, late]).then(async (response) => response ?? (await caches.match(key)) ?? fresh));
});

/**
 * Uses a take link at all servers at once, because its own may be down, and a repeat changes nothing.
 * @param {string} url
 * @param {string} body
 * @returns {Promise<{error?: string, snoozed?: boolean} | null>} The first final response, if there is one.
 */
function use_take_link(url, body) {
  const others = SERVERS.map((address) => `${address.endsWith(":443") ? "https:" : location.protocol}//${address}/`);
  const attempts = [...new Set([BASE, ...others])].map(async (base) => {
    const options = { method: "POST", body, signal: AbortSignal.timeout(TAKE_TIMEOUT) };
    const response = await fetch(base + url.slice(url.lastIndexOf("api/v1/take/")), options);
    const result = await response.json();
    if (!result.assignee && !(result.code && response.status < 500)) throw new Error("no final response");
    return result;
  });
  return Promise.any(attempts).catch(() => null);
}

/**
 * Takes or snoozes the alert of a notification, and replaces that with the result.
 * @param {Notification} notification
 * @param {string} action
 */
async function answer({ title, tag, data, actions }, action) {
  const result = await use_take_link(data.take_url, action === "snooze" ? "for=1h" : "");
  const is_taken = Boolean(result) && !result.error;
  const error = result?.error ?? "no server has confirmed it; try again";
  const body = !is_taken ? `Not taken: ${error}.` : result.snoozed ? "You have snoozed this alert." : "You have taken this alert.";
  const rest = result ? { data: { ...data, take_url: null } } : { data, actions: actions.map(({ action, title }) => ({ action, title })) };
  await self.registration.showNotification(title, { body, tag, icon: ICON, silent: is_taken, requireInteraction: !result, ...rest });
}

// On a phone, notifications belong to the worker. One leads to its message, in an open window if there is one.
addEventListener("notificationclick", (event) => {
  const { data } = event.notification;
  event.notification.close();
  if (event.action && data?.take_url) return event.waitUntil(answer(event.notification, event.action));
  event.waitUntil(self.clients.matchAll({ type: "window" }).then(([client]) => {
    if (!client) return self.clients.openWindow(data?.url ?? BASE);
    if (data) client.postMessage(data);
    return client.focus();
  }));
});

// Safari ends a subscription after pushes that show nothing, so every push is shown, without a request to the server.
addEventListener("push", (event) => {
  const { title, body, tag, renotify, timestamp, requireInteraction, data, actions = [] } = event.data.json().notification;
  // With `navigate`, a browser would open the link's form instead of calling the worker.
  const buttons = actions.map(({ action, title }) => ({ action, title }));
  event.waitUntil(self.registration.showNotification(title, { body, tag, renotify, timestamp, requireInteraction, data, actions: buttons, icon: ICON }));
});

// Only a page has the login that a new subscription needs. It closes this notification once it has subscribed again.
addEventListener("pushsubscriptionchange", (event) => {
  const options = { body: "Open SyncNet to turn them on again.", tag: "push-ended", requireInteraction: true, icon: ICON };
  const tell_pages = async () => (await self.clients.matchAll()).forEach((client) => client.postMessage({ is_push_ended: true }));
  event.waitUntil(self.registration.showNotification("Notifications have stopped", options).finally(tell_pages));
});

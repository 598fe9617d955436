// Opens the page from the browser's own copy when its server is away; the page then finds another.

const COPY = "syncnet-2";
/** A server that takes longer is as good as away. */
const PATIENCE = 1500;

/** The document names all that belongs to it. */
async function keep() {
  const copy = await caches.open(COPY);
  const document = await fetch("/", { headers: { Accept: "text/html" }, cache: "no-store" });
  const files = [...new Set((await document.clone().text()).match(/\/app\/[\w./]+/g))];
  await Promise.all([copy.put("/", document), ...files.map(async (path) => copy.put(path, await fetch(path, { cache: "no-store" })))]);
}

addEventListener("install", (event) => event.waitUntil(keep().then(() => self.skipWaiting())));

addEventListener("activate", (event) => {
  const old = caches.keys().then((names) => Promise.all(names.filter((name) => name !== COPY).map((name) => caches.delete(name))));
  event.waitUntil(old.then(() => self.clients.claim()));
});

// The server's files come first, so that a new version is seen at once.
addEventListener("fetch", (event) => {
  const { pathname, origin } = new URL(event.request.url);
  const is_page = event.request.mode === "navigate" && /^\/(?!(livez|readyz|healthz|metrics)$)[^/]*$/.test(pathname);
  if (event.request.method !== "GET" || origin !== location.origin || !(is_page || pathname.startsWith("/app/"))) return;
  const path = is_page ? "/" : pathname;
  const fresh = fetch(event.request, { signal: AbortSignal.timeout(PATIENCE) }).then(async (response) => {
    if (!response.ok) throw new Error(response.statusText);
    const copy = response.clone();
    event.waitUntil(caches.open(COPY).then((kept) => kept.put(path, copy)));
    return response;
  });
  event.respondWith(fresh.catch(async () => (await caches.match(path)) ?? Response.error()));
});

// Firefox subscribes with one click, and shows a push while the page is closed. Its push service is a mock on loopback,
// which passes the encrypted message on. Firefox decrypts it.

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { PASSWORD } from "./attention.mjs";
import { push_service } from "./push_service.mjs";
import { cluster, firefox, free_ports, modules, shows, until } from "./stage.mjs";

const LAUNCH_TIMEOUT_MS = 120_000;

/**
 * Starts a service that speaks the WebSocket protocol of Mozilla's.
 * @param {any} WebSocketServer
 * @returns {Promise<{url: string, settings: string, seen: any[], forget: () => void, close: () => void}>} `seen` are
 *   Firefox's messages, and `forget` ends its subscriptions.
 */
async function start_service(WebSocketServer) {
  const [[port], seen] = [await free_ports(1), []];
  let uaid = "a".repeat(32);
  const sockets = new WebSocketServer({ host: "127.0.0.1", port });
  /** @type {(message: object) => void} */
  const send = (message) => sockets.clients.forEach((socket) => socket.send(JSON.stringify(message)));
  const { origin, settings, close } = await push_service(async (request, response) => {
    const [data, headers] = [(await buffer(request)).toString("base64url"), { encoding: "aes128gcm" }];
    send({ messageType: "notification", channelID: request.url.slice(1), version: crypto.randomUUID(), data, headers });
    response.writeHead(201).end();
  });
  sockets.on("connection", (socket) =>
    socket.on("message", (text) => {
      const message = JSON.parse(text);
      const { messageType, channelID } = message;
      seen.push(message);
      if (messageType === "hello") send({ messageType, status: 200, uaid, use_webpush: true });
      else if (channelID) send({ messageType, status: 200, channelID, pushEndpoint: `${origin}/${channelID}` });
    }),
  );
  /** @type {() => void} */
  const forget = () => {
    uaid = crypto.randomUUID().replaceAll("-", "");
    sockets.clients.forEach((socket) => socket.terminate());
  };
  return { url: `ws://127.0.0.1:${port}/`, settings, seen, forget, close: () => [sockets.close(), close()] };
}

/** @returns {Promise<string | void>} Why the scenario was skipped, if it was. */
export default async function push() {
  if (!firefox) return "Firefox is not installed";
  const require = createRequire(join(modules, "/"));
  const service = await start_service(require("ws").WebSocketServer);
  const { http, log, post, running, program, end } = await cluster(service.settings);
  /** @type {(type: string) => Promise<void>} */
  const firefox_sends = (type) =>
    until(
      `Firefox sends ${type}`,
      () => service.seen.some(({ messageType }) => messageType === type),
      LAUNCH_TIMEOUT_MS,
    );
  let browser;
  try {
    browser = await require("puppeteer-core").launch({
      browser: "firefox",
      executablePath: firefox,
      timeout: LAUNCH_TIMEOUT_MS,
      extraPrefsFirefox: {
        "alerts.useSystemBackend": false,
        "dom.push.alwaysConnect": true,
        "dom.push.connection.enabled": true,
        "dom.push.retryBaseInterval": 200,
        "dom.push.serverURL": service.url,
        "dom.push.testing.allowInsecureServerURL": true,
        "permissions.default.desktop-notification": 1,
      },
    });
    await firefox_sends("hello");
    program("syncnet", ["login", "--new", "mara"]);
    // Firefox cannot open a tab while a notification is its topmost window, so this one is opened before any is allowed. It
    // stays blank until the push has arrived.
    const probe = await browser.newPage();
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${http[0]}/#lobby`);
    await shows(page, "dialog.welcome[open]", /Choose a username/);
    await page.type("#name", "mara");
    await page.type("#password", `${PASSWORD}\n`);
    await until("notifications are turned on", async () => {
      await page.waitForSelector("dialog.welcome[open]", { hidden: true });
      return page.click("#offer button").then(() => true);
    });
    await until("the cluster has the subscription", () => log().includes('turned on Web Push for "Firefox on Linux"'));
    await page.close();

    running[2].kill("SIGKILL");
    await until("an alert is posted", async () => (await post("db", "97% used", { Title: "Disk", Priority: "5" })).ok);
    await firefox_sends("ack");
    // This document has no scripts, so only the service worker can have shown the notification.
    await probe.goto(`http://127.0.0.1:${http[0]}/livez`);
    /** @type {() => Promise<string[][]>} */
    const shown = () =>
      probe.evaluate(async () => {
        const all = await (await navigator.serviceWorker.ready).getNotifications();
        return all.map(({ title, body, data }) => [title, body, data?.url]);
      });
    await until("the notification is shown", async () => (await shown()).length);
    assert.deepEqual(await shown(), [["Disk (web in db)", "97% used", `http://127.0.0.1:${http[0]}/#db/2`]]);

    /** @type {() => Promise<boolean>} */
    const is_told = async () => (await shown()).some(([title]) => title === "Notifications have stopped");
    service.forget();
    await until("the user is told that the subscription has ended", is_told);
    await probe.goto(`http://127.0.0.1:${http[0]}/#lobby`);
    await until("the page has subscribed again", async () => !(await is_told()));
    assert.equal(service.seen.filter(({ messageType }) => messageType === "register").length, 2);
  } finally {
    await browser?.close();
    await end();
    service.close();
  }
}

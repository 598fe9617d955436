// The web UI at public addresses that are mapped to the servers' ports, as with containers, and over a slow network.

import assert from "node:assert/strict";
import { TLS, forward } from "./network.mjs";
import { browser, cluster, free_ports, person, until } from "./stage.mjs";

/** Runs the scenario. ROUND_TRIP sets the slow network's round-trip time in milliseconds. */
export default async function addresses() {
  const ports = await free_ports(3);
  /** @type {(n: number) => string} */
  const server = (n) => `host = "127.0.0.1"\npublic_http_address = "127.0.0.1:${ports[n]}"`;
  const { http, running, again, end } = await cluster(TLS, server);
  const link = { round_trip: 0 };
  const stops = ports.map((port, n) => forward(port, http[n], link));
  try {
    const users = [await person("ann", `http://localhost:${ports[0]}/`), await person("bob", ports[0])];
    running[0].kill("SIGKILL");
    for (const [n, user] of users.entries()) {
      await user.says(`message ${n}`);
      await user.sees(`message ${n}`);
      // The page also tests whether it can reach the other servers, including the first until that is known to be down.
      const [second, third] = [1, 2].map((at) => `ws://127.0.0.1:${ports[at]}/api/v1/chat`);
      const [first] = user.sockets;
      assert.deepEqual(new Set(user.sockets.filter((url) => url !== first && url !== third)), new Set([second]));
      assert.match(await user.page.textContent("#sentence"), /Connected to server2/);
    }
    // A room's URL may end in a slash.
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${ports[1]}/ops/`);
    await page.fill("#name", "cat");
    await page.keyboard.press("Enter");
    await page.waitForURL(`http://127.0.0.1:${ports[1]}/#ops`);
    await Promise.all(browser.contexts().map((context) => context.close()));
    again(0);

    // Existing connections stay fast, so this delays the WebSocket and not the files.
    const slow = await person("dan", `https://127.0.0.1:${ports[1]}/`, { serviceWorkers: "block" });
    link.round_trip = Number(process.env.ROUND_TRIP ?? 900);
    const began = Date.now();
    await slow.page.reload();
    /** @type {(text: RegExp) => () => Promise<boolean>} */
    const says = (text) => async () => text.test(await slow.page.textContent("#sentence"));
    await until("the status line says so", says(/^Still connecting/));
    await slow.pictured("connecting");
    await until("the page connects", says(/^Connected to/), 60_000);
    console.log(`connected after ${Date.now() - began} ms with a round trip of ${link.round_trip} ms`);
    const attempts = slow.sockets.length;
    await slow.says("slowly");
    await slow.sees("slowly");
    assert.equal(slow.sockets.length, attempts, "the connection lasts");
  } finally {
    await Promise.all([...stops.map((stop) => stop()), end()]);
  }
}

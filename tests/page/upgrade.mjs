// Tabs of the last release stay open while the servers are upgraded one at a time, and what they have queued is sent once.

import assert from "node:assert/strict";
import { once } from "node:events";
import { PASSWORD } from "./attention.mjs";
import { cluster, person, released_build, syncnetd, until } from "./stage.mjs";

/** @returns {Promise<string | void>} Why the scenario was skipped, if it was. */
export default async function upgrade() {
  const released = released_build();
  if (!released) return "the last release cannot be built";
  const { http, running, again, end } = await cluster("", undefined, undefined, released);
  /** @type {(n: number) => Promise<unknown>} */
  const stop = (n) => running[n].kill() && once(running[n], "exit");
  /** @type {(n: number) => Promise<void>} */
  const is_ready = (n) =>
    until("the server is ready", async () => (await fetch(`http://127.0.0.1:${http[n]}/readyz`)).ok);
  try {
    const mara = await person("mara", http[0], { password: PASSWORD });
    const jonas = await person("jonas", http[0], { password: PASSWORD });
    await mara.says("before the upgrade");
    await jonas.sees("before the upgrade");
    await jonas.page.evaluate(() => navigator.serviceWorker.ready);

    // Both queue messages. Jonas then loads the new web UI from an upgraded server that has no quorum.
    await Promise.all([1, 2].map(stop));
    await jonas.shows("#sentence", /No quorum/);
    await mara.says("queued by mara");
    await jonas.says("/reply queued by jonas");
    await jonas.page.fill("#text", "a draft");
    await stop(0);
    again(0, syncnetd);
    await until("the server listens", async () => (await fetch(`http://127.0.0.1:${http[0]}/livez`)).ok);
    jonas.page.on("dialog", (warning) => warning.accept());
    await jonas.page.reload();
    await jonas.shows("#pending .dashed", /queued by jonas/);
    assert.equal(await jonas.page.inputValue("#text"), "a draft");
    [1, 2].forEach((n) => again(n));
    await mara.sees("queued by jonas");
    await jonas.sees("queued by mara");

    // Until all servers are upgraded, a reply is shown in the room, and notifies by a mention.
    await jonas.opens_thread("queued by mara");
    await jonas.page.waitForSelector("#also", { state: "hidden" });
    await jonas.says("in a mixed cluster", "#thread-text");
    await jonas.sees("@mara in a mixed cluster");
    for (const n of [1, 2]) {
      await is_ready(n);
      await stop(n);
      again(n, syncnetd);
      await is_ready(n);
    }
    await until("the cluster has threads", async () => {
      await jonas.page.click("#panel-close");
      await jonas.opens_thread("queued by mara");
      return jonas.page.waitForSelector("#also", { timeout: 1000 });
    });
    await jonas.says("*only* in the _thread_", "#thread-text");
    await mara.says("from the old tab");
    await mara.sees("only in the _thread_");
    await jonas.sees("from the old tab");
    assert.equal(await mara.page.locator(".avatar").count(), 0, "the tab was not reloaded");
    assert.deepEqual((await mara.texts()).filter((text) => text.includes("queued by")).sort(), [
      "@mara queued by jonas",
      "queued by mara",
    ]);

    // The new web UI has replaced the cached one, and opens while its server is down.
    await stop(0);
    await jonas.page.reload();
    await jonas.shows("#health", /^2 of 3 online$/);
  } finally {
    await end();
  }
}

// Alerts and mentions do not depend on how many rooms there are, or on how much history is loaded.

import assert from "node:assert/strict";
import { on_call, PASSWORD } from "./attention.mjs";
import { cluster } from "./stage.mjs";

const ROOMS = 1000;
const MESSAGES = 10_000;
const POSTS_AT_ONCE = 50;

/** @returns {Promise<void>} */
export default async function scale() {
  const { http, post, program, end } = await cluster();
  try {
    const mara = await on_call("mara", http[0], { password: PASSWORD });
    const { page } = mara;
    await page.goto("about:blank");
    for (let first = 0; first < ROOMS; first += POSTS_AT_ONCE) {
      const posts = Array.from({ length: POSTS_AT_ONCE }, (_, n) => post(`room-${first + n}`, "hello"));
      for (const response of await Promise.all(posts)) assert.equal(response.status, 200, await response.text());
    }
    await post("network", "The uplink is down", { Title: "sw-7", Priority: "urgent" });
    program("syncnet", ["send", "network"], Array.from({ length: MESSAGES }, (_, n) => `line ${n}`).join("\n"));

    await page.goto(`http://127.0.0.1:${http[0]}/#ops`);
    await mara.shows("#rooms", /room-999/);
    await page.reload();
    await mara.shows("title", /^\[1 firing\] ops/);
    await mara.shows("#alerts-count", /^1 firing$/);
    await mara.shows("#rooms", /network[^\n]*?1 firing.*room-999/);

    await mara.attention("hidden");
    await post("incident-10", "the room is created");
    await post("incident-10", "@mara wake up");
    await mara.is_notified("in incident-10: @mara wake up");
    await mara.shows("title", /^\(1\) \[1 firing\]/);
    assert.equal((await mara.notifications()).length, 1);
    await mara.attention("focused");
    await mara.shows("#rooms", /incident-10, 2 unread, 1 mention/);

    // The alert bar leads to the alert from the end of the room.
    await page.click("#rooms >> text=network");
    await mara.sees("The uplink is down");
    await mara.shows("#log .fresh", /New/);
    await page.click("#news");
    await mara.sees(`line ${MESSAGES - 1}`);
    await page.reload();
    await page.click("#firing");
    await mara.shows("#log .found", /The uplink is down/);
  } finally {
    await end();
  }
}

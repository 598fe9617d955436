// Compares the first load on a poor connection with that of the last release. Run it with `ONLY=first_load scripts/page.sh`.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { PASSWORD } from "./attention.mjs";
import { forward } from "./network.mjs";
import { browser, cluster, free_ports, person, released_build } from "./stage.mjs";
import { perform } from "./traffic.mjs";

const [ROOMS, MESSAGES_PER_ROOM, RUNS] = [500, 40, 5];
const NETWORK = { round_trip: 150, bits_per_second: 2_000_000 };
/** The time after the first room for the rest of the load, and the time for which the idle tab is then observed. */
const [SETTLE_MS, IDLE_MS] = [15_000, 60_000];
const KIB = 1024;
const RELEASE = "045cf32";

/** @typedef {{ms: number, assets: number, data: number, idle?: number}} Result */

/**
 * Starts and fills a cluster behind the slow network.
 * @param {string} build
 * @returns {Promise<{load: (idles: boolean) => Promise<Result>, end: () => Promise<unknown>}>}
 */
async function prepare(build) {
  const ports = await free_ports(3);
  /** @type {(n: number) => string} */
  const server = (n) => `host = "127.0.0.1"\npublic_http_address = "127.0.0.1:${ports[n]}"`;
  const { http, end } = await cluster("", server, undefined, build);
  const bytes = { assets: 0, data: 0 };
  /** @type {import("./network.mjs").Link} */
  const link = { round_trip: 0, received: (count, is_websocket) => (bytes[is_websocket ? "data" : "assets"] += count) };
  const stops = ports.map((port, n) => forward(port, http[n], link));
  const writer = await person("jonas", ports[0], { password: PASSWORD, room: "lobby" });
  const names = Array.from({ length: ROOMS }, (_, n) => `room-${n}`);
  const creations = names.map((room) => ({ create: { room } }));
  const posts = (await perform(writer, ports[0], creations)).flatMap(({ room }) =>
    Array.from({ length: MESSAGES_PER_ROOM }, (_, n) => ({ post: { room, text: `message ${n} of a long night` } })),
  );
  for (let first = 0; first < posts.length; first += 2000)
    await perform(writer, ports[0], posts.slice(first, first + 2000));
  const reader = await person("mara", ports[0], { password: PASSWORD, room: "lobby" });
  const storageState = await reader.context.storageState();
  // Only the login is kept: no file and no room is cached.
  for (const origin of storageState.origins) {
    origin.localStorage = origin.localStorage.filter(({ name }) => /\.(key|name|account)$/.test(name));
  }
  await Promise.all([writer, reader].map(({ context }) => context.close()));
  Object.assign(link, NETWORK);

  /** @type {(idles: boolean) => Promise<Result>} */
  const load = async (idles) => {
    const page = await browser.newPage({ storageState, viewport: { width: 1360, height: 860 } });
    Object.assign(bytes, { assets: 0, data: 0 });
    await page.goto(`http://127.0.0.1:${ports[0]}/#room-250`, { waitUntil: "commit" });
    const readable = await page.waitForFunction(
      (last) => document.querySelector("#log")?.textContent.includes(last) && performance.now(),
      `message ${MESSAGES_PER_ROOM - 1} `,
    );
    await sleep(SETTLE_MS);
    const result = { ms: await readable.jsonValue(), ...bytes };
    if (idles) await sleep(IDLE_MS);
    await page.close();
    return { ...result, idle: (1000 * (bytes.data + bytes.assets - result.data - result.assets)) / IDLE_MS };
  };
  return { load, end: () => Promise.all([...stops.map((stop) => stop()), end()]) };
}

/** @returns {Promise<string | void>} Why the benchmark was skipped, if it was. */
export default async function first_load() {
  const released = released_build(RELEASE);
  if (!released) return "the last release cannot be built";
  // The release is unoptimized, so the tests' optimized build would have an advantage.
  execFileSync("cargo", ["build", "--locked", "--quiet", "--profile", "demo", "--target-dir", "target"]);
  const clusters = [];
  try {
    for (const build of [released, resolve("target/demo/syncnetd")]) clusters.push(await prepare(build));
    const runs = [[], []];
    for (let run = 0; run < RUNS; run += 1) {
      for (const [n, { load }] of clusters.entries()) runs[n].push(await load(run === 0));
    }
    const [before, now] = runs.map((results) => {
      /** @type {(field: string) => number} */
      const median = (field) => results.map((result) => result[field]).sort((a, b) => a - b)[RUNS >> 1];
      return {
        "first room, ms": Math.round(median("ms")),
        "assets, KiB": Math.round(median("assets") / KIB),
        "WebSocket, KiB": Math.round(median("data") / KIB),
        "idle, bytes/s": Math.round(results[0].idle),
      };
    });
    console.table({ [RELEASE]: before, "this version": now });
    if (now["first room, ms"] > before["first room, ms"]) console.log("MISSED: the first room takes longer");
    assert.ok(now["assets, KiB"] < 250 && now["idle, bytes/s"] < 1000, "too much is transferred");
  } finally {
    await Promise.all(clusters.map(({ end }) => end()));
  }
}

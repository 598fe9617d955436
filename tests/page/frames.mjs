// Compares the cost of a frame with 200 busy rooms with that of the last release. Run it with `ONLY=frames scripts/page.sh`.

import { setTimeout as sleep } from "node:timers/promises";
import { PASSWORD } from "./attention.mjs";
import { browser, cluster, person, released_build, shows } from "./stage.mjs";
import { perform } from "./traffic.mjs";

const [ROOMS, RUNS, RUN_MS, POST_EVERY_MS] = [200, 7, 6000, 50];
const RELEASE = "045cf32";

/** @typedef {Record<string, number>} Result */

/** @type {(values: number[], share?: number) => number} */
const quantile = (values, share = 0.5) => values.toSorted((a, b) => a - b)[Math.floor(share * (values.length - 1))];

/**
 * Scrolls the sidebar and opens a room each second, while the rooms get messages and mentions.
 * @param {any} page
 * @param {(n: number) => Promise<unknown>} post
 * @returns {Promise<Result>}
 */
async function measure(page, post) {
  const devtools = await page.context().newCDPSession(page);
  await devtools.send("Performance.enable", { timeDomain: "threadTicks" });
  /** @type {() => Promise<number>} */
  const busy_ms = async () =>
    1000 * (await devtools.send("Performance.getMetrics")).metrics.find(({ name }) => name === "TaskDuration").value;
  let count = 0;
  const posting = setInterval(() => post(count++), POST_EVERY_MS);
  const before = await busy_ms();
  const gaps = await page.evaluate(async (ms) => {
    const [times, list] = [[performance.now()], document.querySelector("#rooms")];
    for (let second = 0; times.at(-1) - times[0] < ms; times.push(await new Promise(requestAnimationFrame))) {
      list.scrollTop = (times.at(-1) - times[0]) / 2;
      if (times.at(-1) - times[0] > 1000 * second) list.querySelectorAll("[data-room]")[2 + 16 * second++].click();
    }
    return times.slice(1).map((time, n) => time - times[n]);
  }, RUN_MS);
  clearInterval(posting);
  return {
    "work per frame, ms": ((await busy_ms()) - before) / gaps.length,
    "median frame, ms": quantile(gaps),
    "p95 frame, ms": quantile(gaps, 0.95),
  };
}

/**
 * @param {string} [build]
 * @returns {Promise<{run: () => Promise<Result>, end: () => Promise<unknown>}>}
 */
async function prepare(build) {
  const { http, post, end } = await cluster("", undefined, undefined, build);
  const mara = await person("mara", http[0], { password: PASSWORD, room: "lobby" });
  const rooms = Array.from({ length: ROOMS }, (_, n) => ({ create: { room: `room-${String(n).padStart(3, "0")}` } }));
  await perform(mara, http[0], rooms);
  const storageState = await mara.context.storageState();
  await mara.context.close();
  /** @type {() => Promise<Result>} */
  const run = async () => {
    const page = await browser.newPage({ storageState, viewport: { width: 1366, height: 768 } });
    await page.goto(`http://127.0.0.1:${http[0]}/#lobby`);
    await shows(page, "#rooms", /room-199/);
    await sleep(2000);
    const result = await measure(page, (n) => post(rooms[(7 * n) % ROOMS].create.room, n % 10 ? "news" : "@mara look"));
    await page.close();
    return result;
  };
  return { run, end };
}

/** @returns {Promise<string | void>} Why the benchmark was skipped, if it was. */
export default async function frames() {
  const released = released_build(RELEASE);
  if (!released) return "the last release cannot be built";
  const clusters = [];
  try {
    for (const build of [released, undefined]) clusters.push(await prepare(build));
    const runs = [[], []];
    for (let round = 0; round < RUNS; round += 1) {
      for (const [n, { run }] of clusters.entries()) runs[n].push(await run());
    }
    const [before, now] = runs.map((results) =>
      Object.fromEntries(
        Object.keys(results[0]).map((name) => [name, Number(quantile(results.map((it) => it[name])).toFixed(2))]),
      ),
    );
    console.table({ [RELEASE]: before, "this version": now });
    if (now["work per frame, ms"] > before["work per frame, ms"]) console.log("MISSED: a frame takes more work");
  } finally {
    await Promise.all(clusters.map(({ end }) => end()));
  }
}

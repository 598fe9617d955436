// Three users handle an incident on a closed TLS cluster, through a failover and a lost quorum. At the end, the room's
// log has exactly what they wrote, where they wrote it.

import assert from "node:assert/strict";
import { PASSWORD, on_call } from "./attention.mjs";
import { TLS } from "./network.mjs";
import { act, cluster } from "./stage.mjs";

/** @typedef {Awaited<ReturnType<typeof on_call>>} User */

const ROOM_MESSAGES = "#log .row:not(.event, .alert) .text";

/**
 * @param {User[]} users
 * @param {string} selector
 * @param {RegExp} pattern
 */
async function all_see(users, selector, pattern) {
  for (const user of users) await user.shows(selector, pattern);
}

/**
 * Creates a webhook as the manual says, and returns a function that reports an alert through it.
 * @param {User} user
 * @returns {Promise<(status: string) => Promise<void>>}
 */
async function connect_alertmanager({ page, settings, shows }) {
  await settings("Integrations and tokens");
  await page.click("text=Create webhook URL");
  await shows("#webhook code", /syncnet_/);
  const [url, token] = await page.locator("#webhook code").allTextContents();
  await page.click("#settings-close");
  return async (status) => {
    const data = { status, groupKey: "db", alerts: [{ status, labels: { alertname: "DatabaseDown" } }] };
    const options = { data, headers: { Authorization: `Bearer ${token}` }, ignoreHTTPSErrors: true };
    assert.equal((await page.request.post(url, options)).status(), 200);
  };
}

/** @returns {Promise<void>} */
export default async function incident() {
  const { http, running, again, program, end } = await cluster(`auth = "closed"\n${TLS}`);
  try {
    const users = [];
    for (const [n, name] of ["mara", "jonas", "aiko"].entries()) {
      program("syncnetctl", ["user", "add", name, "--config", "cluster.toml"]);
      users.push(await on_call(name, `https://127.0.0.1:${http[n]}/`, { password: PASSWORD }));
    }
    const [mara, jonas, aiko] = users;
    const report = await connect_alertmanager(mara);
    await aiko.goes("lobby");
    await report("firing");
    await aiko.is_notified("DatabaseDown");
    await aiko.page.click("#to-inbox");
    await aiko.page.click("#overview-list >> text='Open'");
    await aiko.page.keyboard.type("db is down\n");
    await jonas.page.click("#log [data-action=take]");
    await jonas.page.keyboard.type("on it, restart db1?\n");
    await all_see(users, "#log .card.taken", /Taken by jonas/);
    await all_see(users, "#health", /^3 of 3 online$/);

    // The leader, which is aiko's server, fails while she writes in the thread.
    for (const user of users) await user.opens_thread("restart db1?");
    await mara.says("no, fail over to db2", "#thread-text");
    await act(aiko.page.locator("#panel-list > li", { hasText: "fail over" }), "Reply");
    await aiko.page.keyboard.type("agreed, ");
    running[2].kill("SIGKILL");
    await aiko.page.keyboard.type("do that\n");
    await all_see(users, "#panel .quoted", /^mara no, fail over to db2$/);
    await all_see(users, "#health", /^2 of 3 online$/);
    await all_see(users, "#band", /^$/);

    // Without a quorum, nothing looks stored, and no one is said to be online.
    running[1].kill("SIGKILL");
    await all_see(users, "#band.urgent", /^No quorum: 1 of 3 servers online/);
    await jonas.says("db2 is primary now", "#thread-text");
    await jonas.page.click("#log [data-action=settle]");
    await jonas.page.keyboard.type("the database is back\n");
    await aiko.says("/msg mara the password is in the vault");
    await jonas.shows("#thread-pending .dashed", /Queued.*db2 is primary now/);
    await jonas.shows("#pending .dashed", /Queued.*the database is back/);
    await jonas.shows("#band", /2 messages and 1 action are queued/);
    await jonas.shows("#log .card.taken", /Queued/);
    await all_see(users, "#alerts-count", /may be stale/);
    await all_see(users, ".dashed time, .presence", /^$/);
    await jonas.pictured("no-quorum");
    jonas.page.once("dialog", (warning) => warning.accept());
    await jonas.page.reload();
    await mara.attention("hidden");

    again(1);
    await mara.is_notified("db2 is primary now");
    await mara.is_notified("the password is in the vault");
    await mara.attention("focused");
    await mara.shows("#announcements", /^Connected to a quorum again\.$/);
    await all_see(users, "#log .card.done", /Marked done by jonas/);
    again(2);
    await report("resolved");
    await all_see(users, "#log .card", /^DatabaseDown[^\n]*Resolved after[^\n]*$/);
    await all_see(users, "#health", /^3 of 3 online$/);
    for (const { page } of users) {
      await page.reload();
      await page.click("#log .summary");
    }
    await all_see(users, ROOM_MESSAGES, /^db is down\non it, restart db1\?\nthe database is back$/);
    await all_see(
      users,
      "#panel .text",
      /^on it, restart db1\?\nno, fail over to db2\nagreed, do that\ndb2 is primary now$/,
    );
    await all_see(users, "#band, #pending, #thread-pending, #alerts-count", /^\s*$/);
    await jonas.shows("#direct-list", /^$/);
    await mara.goes("@aiko");
    await mara.shows(ROOM_MESSAGES, /^the password is in the vault$/);
  } finally {
    await end();
  }
}

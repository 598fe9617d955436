// The main path in WebKit: logging in, writing, unread rooms and threads, the Inbox, an alert, search, a failover and a reload.

import assert from "node:assert/strict";
import { PASSWORD } from "./attention.mjs";
import { cluster, shows, text_of, until } from "./stage.mjs";
import { Model, USER } from "./walk/model.mjs";
import { Team } from "./walk/team.mjs";
import { ENTER, TAB, WebKit, missing_program } from "./webdriver.mjs";

/** @typedef {import("./walk/model.mjs").Room} Room */

/** @type {(room: Room) => string} */
const row_of = ({ id }) => `#rooms [data-room="${id}"]`;

/** @returns {Promise<string | void>} Why the scenario was skipped, if it was. */
export default async function in_webkit() {
  if (missing_program()) return `${missing_program()} is not installed (Debian: webkit2gtk-driver and xvfb)`;
  const { http, running, end } = await cluster();
  const [page, team] = [new WebKit(), new Team(new Model())];
  try {
    await page.launch();
    await team.connect(http[1]);
    const [ops, announce] = [await team.create("ops"), await team.create("announce")];
    await page.goto(`http://127.0.0.1:${http[0]}/#ops`);
    await page.evaluate(() => {
      window.errors = [];
      addEventListener("error", ({ message }) => window.errors.push(message));
      addEventListener("unhandledrejection", ({ reason }) => window.errors.push(String(reason)));
    });
    await log_in_and_write(page, team, ops);
    await read_room(page, team, announce);
    await read_thread(page, team, ops);
    await take_alert(page, team, announce);

    await page.click("#find");
    await page.evaluate(() => document.querySelector("#sought").select());
    await page.type("behind");
    await page.click(".hit", "db2 is behind");
    await shows(page, "#log .found", /db2 is behind/);
    await page.click("#unsought");

    await page.evaluate(() => navigator.serviceWorker.ready.then(() => true));
    running[0].kill("SIGKILL");
    await page.click("#text");
    await page.type(`after the failover${ENTER}`);
    await shows(page, "#log", /after the failover/);
    await team.post(announce, 2);
    await shows(page, row_of(announce), /, 2 unread, 1 in threads/);
    assert.deepEqual(await page.evaluate(() => window.errors), []);

    // Its server is down, so the page loads from the cache.
    await page.reload();
    await shows(
      page,
      "#log .row:not(.event) .text",
      /^m\d+ status\n@mara db2 is behind\nm\d+ status\nafter the failover$/,
    );
    await shows(page, row_of(announce), /, 2 unread, 1 in threads/);
    await shows(page, row_of(ops), /^ops$/);
  } finally {
    team.close();
    await page.close();
    await end();
  }
}

/** @type {(page: WebKit, team: Team, room: Room) => Promise<void>} */
const log_in_and_write = async (page, team, room) => {
  await team.post(room, 1);
  await page.click("#name");
  await page.type(USER);
  await page.click("#password");
  await page.type(`${PASSWORD}${ENTER}`);
  await shows(page, "#me", new RegExp(USER));
  await shows(page, "#log", /status/);
  await page.click("#text");
  await page.type("@ma");
  await shows(page, "#composer [role=option]", /mara/);
  await page.type(`${TAB}db2 is behind${ENTER}`);
  await shows(page, "#log", /@mara db2 is behind/);
};

/** @type {(page: WebKit, team: Team, room: Room) => Promise<void>} */
const read_room = async (page, team, room) => {
  const [first] = await team.post(room, 60, { mention_at: 58 });
  await shows(page, row_of(room), /, 60 unread, 1 mention/);
  await page.click(row_of(room));
  await shows(page, "#log > li:has(.fresh)", new RegExp(first.label));
  await shows(page, row_of(room), /, [1-5]\d unread, 1 mention/);
  await page.click("#news");
  await shows(page, row_of(room), new RegExp(`^${room.name}$`));
};

/** @type {(page: WebKit, team: Team, room: Room) => Promise<void>} */
const read_thread = async (page, team, room) => {
  const [{ thread }] = await team.post(room, 1, { author: USER });
  const [first] = await team.post(thread, 30);
  await shows(page, row_of(room), /, 30 in threads/);
  await shows(page, "#threads-count", /^1\b/);
  await page.click("#to-threads");
  await shows(page, "#overview-list", /30 new/);
  await page.click("#overview-list button", "Open");
  await shows(page, "#panel-list > li:has(.fresh)", new RegExp(first.label));
  await shows(page, row_of(room), /, [12]\d in threads/);
  await until("scrolling has read the thread", async () => {
    await page.evaluate(() => document.querySelector("#panel-scroll").scrollBy(0, 100));
    return (await text_of(page, row_of(room))) === room.name;
  });
  await page.click("#thread-text");
  await page.type(`in the thread${ENTER}`);
  await shows(page, "#panel-list .text", /\nin the thread$/);
  await page.click("#panel-close");
};

/** @type {(page: WebKit, team: Team, room: Room) => Promise<void>} */
const take_alert = async (page, team, room) => {
  const { label, thread } = await team.alert(room);
  await shows(page, "#inbox-count", /^1 unread$/);
  await page.click("#to-inbox");
  await page.click("#overview-filters button", "Alerts");
  await shows(page, "#overview-list > li .text", new RegExp(`^${label}.*$`));
  await page.click("#overview-list button", "Open");
  await page.click("#log [data-action=take]");
  await shows(page, "#log", new RegExp(`Taken by ${USER}`));
  await team.post(thread, 1);
  await shows(page, "#log [data-thread]", /1 new/);
};

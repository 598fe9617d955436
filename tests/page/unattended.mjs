// A focused window that no one has touched for a minute reads nothing, so a mention and a direct message still page.

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "./stage.mjs";
import { add_user, press, with_team } from "./team.mjs";

/** This is real time, so that the test does not depend on which clock the web UI reads. */
const AWAY_MS = 65_000;

/** @returns {Promise<void>} */
export default function unattended() {
  return with_team(async (team) => {
    const { ann, pages } = team;
    const users = { bob: await add_user(team, "bob"), cat: await add_user(team, "cat") };
    const { bob, cat } = users;
    for (const [name, { page, settings, shows, goes }] of Object.entries(users)) {
      await settings("Notifications");
      await page.fill("#recipient", name);
      await press(page, "Add destination");
      await shows("#destinations tr", new RegExp(name));
      await goes("ops");
    }
    await ann.goes("ops");
    await ann.says("@bob while you are here");
    await bob.sees("while you are here");
    await cat.says("/msg ann");
    await cat.shows("#title", /^@ann$/);

    await sleep(AWAY_MS);
    await ann.says("@bob the deploy has failed");
    await ann.says("/msg cat please call");
    for (const text of ["the deploy has failed", "please call"]) {
      await until(`“${text}” has paged`, () => JSON.stringify(pages).includes(text), 60_000);
    }
    assert.doesNotMatch(JSON.stringify(pages), /while you are here/);
    await bob.shows("#rooms [aria-current]", /^ops, 1 unread, 1 mention/);
    await bob.shows("#log .fresh", /^New$/);
    await bob.page.mouse.move(600, 300);
    await bob.shows("#rooms [aria-current]", /^ops$/);
    await cat.shows("#rooms [aria-current]", /1 unread/);
    await cat.page.keyboard.press("Shift");
    await cat.shows("#rooms [aria-current]", /^(?!.*unread)/);
  });
}

// A user who takes another's full name stays recognizable, and so does the owner of a bot. Moderators manage integrations.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { audit_widths } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { act, cluster, person, until } from "./stage.mjs";
import { perform, request } from "./traffic.mjs";

const FULL_NAME = "Ann Lee of the Worldwide Database Maintenance Working Group";

/**
 * Runs in the page.
 * @returns {string[]} The names whose username is cut off.
 */
function clipped_names() {
  const clipped = [...document.querySelectorAll(".username")].filter((name) => {
    const { right, width } = name.getBoundingClientRect();
    for (let outer = name.parentElement; width && outer; outer = outer.parentElement) {
      if (getComputedStyle(outer).overflowX !== "visible" && right > outer.getBoundingClientRect().right + 1)
        return true;
    }
    return right > innerWidth;
  });
  return clipped.map((name) => name.parentElement.parentElement.outerHTML);
}

/** @returns {Promise<void>} */
export default async function names() {
  const { http, post, program, end } = await cluster();
  try {
    program("syncnetctl", ["user", "add", "bob", "--admin", "--config", "cluster.toml"]);
    const eve = await person("eve.from.sales", http[1], { password: PASSWORD });
    await perform(eve, http[1], [{ full_name: { name: FULL_NAME } }]);
    const bob = await person("bob", http[0], { password: PASSWORD });
    const { page } = bob;
    /** @type {(...selectors: string[]) => Promise<void>} */
    const names_eve = async (...selectors) => {
      for (const selector of selectors) await bob.shows(selector, new RegExp(`${FULL_NAME} @eve.from.sales`));
      for (const width of [320, 390, 1360]) {
        await page.setViewportSize({ width, height: 860 });
        assert.deepEqual(await page.evaluate(clipped_names), [], `at ${width} px`);
      }
    };
    await post("ops", "The disk is full", { Title: "db1", Priority: "high" });
    await eve.presses("Take");
    await eve.says("/msg bob hello");
    await eve.says("leave it to me");
    await bob.sees("leave it to me");
    await bob.says("/reply-to leave thanks");
    await names_eve("#direct-list", "#log .heading", "#log .lasts", "#log .quoted");
    await eve.page.locator("#text").pressSequentially("one moment", { delay: 400 });
    await names_eve("#typing");
    await audit_widths(page, "names");
    await eve.opens_thread("leave it to me");
    await eve.says("it is fixed", "#thread-text");
    await names_eve("#replies");
    await bob.presses("Open");
    await act(page.locator("#panel-list > li", { hasText: "it is fixed" }), "Reply");
    await names_eve("#panel .box-context");
    await page.click("#panel-close");
    await bob.says("/search leave");
    await names_eve(".hit");
    await page.click("#unsought");
    await page.click("#who");
    await names_eve("#people-list");
    await check_bots(bob, eve, http, post);
  } finally {
    await end();
  }
}

/**
 * @param {any} bob An administrator, with the member list open.
 * @param {any} eve
 * @param {number[]} http
 * @param {(path: string, body: string, headers: object) => Promise<Response>} post
 */
async function check_bots(bob, eve, http, post) {
  const { page } = bob;
  const keys = [randomBytes(32), randomBytes(32)];
  const [personal, team] = keys.map((key) => `syncnet_${key.toString("base64url")}`);
  /** @type {(room: string, token: string) => Promise<boolean>} */
  const posts = async (room, token) => (await post(room, "built", { Authorization: `Bearer ${token}` })).ok;
  await request(eve, http[1], { type: "add_token", key: keys[0].toString("hex"), label: "deploy", scope: "post" });
  await request(bob, http[1], {
    type: "ownership",
    request: { add_integration: { bot: "ci", token: team, rooms: [] } },
  });
  assert.ok((await posts("ops", personal)) && (await posts("ops", team)));
  await bob.shows("#log .heading", /deploy Bot of @eve.from.sales.*ci Team bot/s);
  await bob.shows("#people-list", /Integrations.*ci Team bot.*deploy Bot of @eve/);
  await audit_widths(page, "bots");
  await page.click('[data-user="deploy [bot]"]');
  await bob.shows("dialog", /belongs to @eve/);
  assert.equal(await page.locator("dialog .choices button").count(), 0);
  await page.keyboard.press("Escape");
  await page.click('[data-user="ci [bot]"]');
  await bob.presses("Mute (can’t post)");
  await until("the muted integration is rejected", async () => !(await posts("ops", team)));
  await bob.says("/set ci [bot] member");
  await until("it posts again", () => posts("ops", team));

  await bob.says("/private plans");
  await bob.presses("Add a team integration");
  await bob.says("deploy", "dialog input");
  await bob.shows("dialog .fault", /belongs to a user/);
  await bob.says("ci", "dialog input");
  await page.click('[data-user="ci [bot]"]');
  await bob.presses("Remove from room");
  await bob.presses("Remove");
  await bob.sees("ci [bot] is no longer in the room");
  await bob.says("/invite ci [bot]");
  await bob.shows("#log > li:last-child", /ci \[bot\] to member/);
  assert.ok(await posts("plans", team));
  await bob.sees("built");
  await bob.says("/remove ci [bot]");
  await bob.presses("Remove");
  await bob.shows("#log > li:last-child", /ci \[bot\] is no longer/);
}

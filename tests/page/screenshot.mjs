// Plays a short on-call conversation and saves the screenshots for the documentation. Run it with scripts/test/screenshot.sh.

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { cluster, person } from "./stage.mjs";

/** @typedef {Awaited<ReturnType<typeof person>>} User */

/** Delay between messages, so that the alerts show plausible durations. */
const PAUSE_MS = Number(process.env.PAUSE_MS ?? 3000);

const LATENCY_ALERT = { name: "HighLatency", instance: "api2", summary: "p99 latency is above 800 ms" };
const DISK_ALERT = { name: "DiskAlmostFull", instance: "db1", summary: "Disk is 92% full" };
const LAG_ALERT = { name: "ReplicationLag", instance: "db2", summary: "90 seconds behind" };

/** Runs the scenario and saves the web-ui*.png files in the PICTURES directory. */
export default async function screenshot() {
  const { http, post, end } = await cluster();
  let Authorization = "";

  /**
   * Posts an Alertmanager notification to the room `ops`.
   * @param {{name: string, instance: string, summary: string}} alert
   * @param {"firing" | "resolved"} status
   */
  async function notify({ name, instance, summary }, status) {
    const alerts = [{ status, labels: { alertname: name, instance }, annotations: { summary } }];
    const body = JSON.stringify({ status, groupKey: name, alerts });
    const response = await post("hooks/alertmanager/ops", body, { "Content-Type": "application/json", Authorization });
    assert.ok(response.ok, await response.text());
  }

  try {
    const options = { password: "correct horse battery", timezoneId: "UTC" };
    const maria = await person("maria", http[0], { ...options, viewport: { width: 1280, height: 800 } });
    const james = await person("james", http[1], options);
    const priya = await person("priya", http[2], options);
    await Promise.all([set_name(maria, "Maria"), set_name(james, "James"), set_name(priya, "Priya")]);

    await maria.page.click("#offer >> text=No thanks");
    await maria.settings("Integrations and tokens");
    await maria.page.click("text=Create webhook URL");
    Authorization = `Bearer ${await maria.page.locator("#webhook code").nth(1).textContent()}`;

    // Fill the sidebar.
    await maria.goes("security", "Create private room security");
    for (const room of ["database", "incidents", "deploys"]) await maria.goes(room, `Create room ${room}`);
    await send(maria, "Please announce deploys here.");
    await maria.goes("ops");
    await maria.says("/topic Production alerts. Runbooks are pinned.");
    await james.says("/msg maria Lunch at noon?");
    await james.goes("deploys");
    await send(james, "Deploying api 2.14.1.");
    await james.goes("ops");

    await notify(LATENCY_ALERT, "firing");
    await send(james, "That's probably my deploy, see #deploys. Rolling back `2.14.1` now.");
    await send(james, "*Rollback is done*, and latency is back to normal :tada:");
    await maria.says("/react 🎉 rollback is done");
    await notify(LATENCY_ALERT, "resolved");

    await notify(DISK_ALERT, "firing");
    await priya.page.locator("#log > li", { hasText: DISK_ALERT.name }).locator("[data-action=take]").click();
    await send(priya, "@maria last night's backup left its temporary files behind. OK to delete them?");
    for (const user of [maria, priya]) await user.opens_thread("temporary files");
    await reply(priya, "```\n$ du -sh /var/tmp/backup\n148G  /var/tmp/backup\n```");
    await reply(maria, "Yes, go ahead. I'll fix the cleanup job.");
    await reply(priya, "Deleted. The disk is at 61% now.");
    await notify(LAG_ALERT, "firing");
    await maria.shows("#log", /Resolved after[^]*Taken by[^]*Firing for/);
    await james.page.locator("#text").pressSequentially("I'll look");

    await picture(maria, "web-ui");
    await maria.page.emulateMedia({ colorScheme: "dark" });
    await picture(maria, "web-ui-dark");
    await maria.page.emulateMedia({ colorScheme: "light" });
    await maria.page.goto(`http://127.0.0.1:${http[0]}/?view=settings&section=notifications`);
    await maria.shows("#settings-content", /3 of 3/);
    await picture(maria, "web-ui-settings");
    const phone = { viewport: { width: 390, height: 844 }, deviceScaleFactor: 1, isMobile: true, hasTouch: true };
    const on_phone = await person("maria", http[1], { ...options, ...phone });
    await on_phone.shows("#log", /Firing for/);
    await picture(on_phone, "web-ui-phone");
  } finally {
    await end();
  }
}

/**
 * @param {User} user
 * @param {string} name
 */
async function set_name({ page, settings }, name) {
  await settings();
  await page.fill("#full-name", name);
  await page.keyboard.press("Enter");
  await page.click("#settings-close");
}

/**
 * Sends a message to the user's current room, then pauses.
 * @param {User} user
 * @param {string} text
 */
async function send(user, text) {
  await user.says(text);
  await sleep(PAUSE_MS);
}

/**
 * Sends a message to the user's open thread, then pauses.
 * @param {User} user
 * @param {string} text
 */
async function reply(user, text) {
  await user.says(text, "#thread-text");
  await sleep(PAUSE_MS);
}

/**
 * @param {User} user
 * @param {string} name
 */
async function picture({ page, pictured }, name) {
  await page.mouse.move(0, 0);
  // The web UI uses the system font. Choose one, so that the image does not depend on the machine's default.
  await page.evaluate(() => (document.body.style.fontFamily = "Inter, system-ui, sans-serif"));
  await sleep(500);
  await pictured(name);
}

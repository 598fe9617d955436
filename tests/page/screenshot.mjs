// Plays a short on-call conversation and saves the screenshot for the documentation. Run it with scripts/screenshot.sh.

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { cluster, person, until } from "./stage.mjs";

/** Delay between messages, so that the alerts show plausible durations. */
const PAUSE_MS = 4000;

const LATENCY_ALERT = { name: "HighLatency", instance: "api2", summary: "p99 latency is above 800 ms" };
const DISK_ALERT = { name: "DiskAlmostFull", instance: "db1", summary: "Disk is 92% full" };

/** Runs the scenario and saves web-ui.png in the PICTURES directory. */
export default async function screenshot() {
  const { http, post, end } = await cluster();

  /**
   * Posts an Alertmanager notification to the room `ops`.
   * @param {{name: string, instance: string, summary: string}} alert
   * @param {"firing" | "resolved"} status
   */
  async function notify({ name, instance, summary }, status) {
    const alerts = [{ status, labels: { alertname: name, instance }, annotations: { summary } }];
    const body = JSON.stringify({ status, groupKey: name, alerts });
    const response = await post("hooks/alertmanager/ops", body, { "Content-Type": "application/json" });
    assert.ok(response.ok, await response.text());
  }

  try {
    const options = { password: "correct horse battery", timezoneId: "UTC" };
    const maria = await person("maria", http[0], { ...options, viewport: { width: 1200, height: 700 } });
    const james = await person("james", http[1], options);
    const priya = await person("priya", http[2], options);

    // Fill the sidebar.
    await maria.goes("security", "Create private room security");
    for (const room of ["database", "incidents", "deploys"]) await maria.goes(room, `Create room ${room}`);
    await send(maria, "Please announce deploys here.");
    await maria.goes("ops");
    await james.goes("deploys");
    await send(james, "Deploying api 2.14.1.");
    await send(james, "Deploy finished.");
    await james.goes("ops");

    await send(maria, "Morning! I'm on call today.");
    await notify(LATENCY_ALERT, "firing");
    await send(james, "That's probably my deploy. Rolling it back now.");
    await send(priya, "Confirmed: the slow requests all come from `2.14.1`.");
    await send(james, "**Rollback is done**, and latency is back to normal.");
    await maria.says("/react 🎉 rollback is done");
    await notify(LATENCY_ALERT, "resolved");

    await notify(DISK_ALERT, "firing");
    await priya.page.locator("#log > li", { hasText: DISK_ALERT.name }).locator("[data-action=take]").click();
    await send(priya, "I'll take this one. Last night's backup left its temporary files behind:");
    await send(
      priya,
      "```\n$ du -sh /var/lib/postgresql /var/tmp/backup\n310G  /var/lib/postgresql\n148G  /var/tmp/backup\n```",
    );
    await send(priya, "@maria OK to delete them? The backup itself was uploaded.");
    await send(maria, "/reply Yes, go ahead. I'll fix the cleanup job.");

    await until("the alerts are up to date", async () => {
      const log = await maria.page.textContent("#log");
      return log.includes("resolved after") && log.includes("Taken by priya");
    });
    await maria.page.mouse.move(0, 0);
    // The web UI uses the system font. Choose one, so that the image does not depend on the machine's default.
    await maria.page.evaluate(() => (document.body.style.fontFamily = "Inter, system-ui, sans-serif"));
    await maria.pictured("web-ui");
  } finally {
    await end();
  }
}

/**
 * Sends a message to the user's current room, then pauses.
 * @param {{says: (text: string) => Promise<void>}} user
 * @param {string} text
 */
async function send(user, text) {
  await user.says(text);
  await sleep(PAUSE_MS);
}

// An administrator sets up paging with forms alone, and is told what ends with a room.

import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { audit_widths } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { cluster, person, until } from "./stage.mjs";

/** @returns {Promise<void>} */
export default async function escalation() {
  const { http, folder, program, running, end } = await cluster();
  try {
    /** @type {(...words: string[]) => void} */
    const user = (...words) => program("syncnetctl", ["user", ...words, "--config", "cluster.toml"]);
    user("add", "mara", "--admin");
    user("add", "olga");
    const { page, presses, says, shows, settings } = await person("mara", http[2], { password: PASSWORD });
    await page.click("#title");
    await says("mara", "#on-call");
    await shows("#paging-summary", /^Saved.*On call: mara/);
    for (let n = 0; n < 5; n += 1) await presses("Add a step");
    assert.ok(await page.getByText("Add a step").isHidden());
    for (let n = 0; n < 3; n += 1) await presses("Remove step 2");
    for (const [label, value, error] of [
      ["Step 2: after", "soon", /Step 2 needs a time/],
      ["Step 2: after", "5m", /Step 2 must come later than step 1/],
      ["Step 2: after", "15m", /Step 2 needs 1 to 16 users/],
      ["Step 2: notify", "olag", /olag: no such account/],
      ["Repeat", "often", /To repeat the last step/],
    ]) {
      await page.getByLabel(label).fill(value);
      await presses("Save escalation");
      await shows("dialog .wide-form .fault", error);
    }
    await page.getByLabel("Step 2: notify").fill("olga");
    await page.getByLabel("Repeat").fill("30m");
    running[2].kill("SIGKILL");
    await shows("#sentence", /server[12]/);
    await presses("Save escalation");
    await shows("#paging-summary", /^Saved.*to oncall after 5m, then to olga after 15m, and again every 30m/);
    await shows("dialog", /Save escalation.*Archiving ends.*Delete this room.*on-call list, escalation, monitors/s);
    await audit_widths(page, "escalation");
    await page.keyboard.press("Escape");

    user("delete", "olga");
    await page.click("#title");
    await shows("#paging-summary", /then to everyone in the room after 15m/);
    for (let n = 0; n < 2; n += 1) await presses("Remove step 1");
    await presses("Save escalation");
    await shows("#paging-summary", /^Saved. Untaken alerts are not escalated/);
    await page.keyboard.press("Escape");
    await says("/archive");
    await shows("#log", /ops is archived. Archiving ends a room’s open alerts/);

    await settings("Notifications");
    const lines = page.getByLabel("Lines to add").locator("code");
    appendFileSync(join(folder, "cluster.toml"), await lines.textContent());
    assert.doesNotMatch(await page.textContent(".checks"), /Ask your administrator/);
    await audit_widths(page, "push-lines");
    running.forEach((server) => server.kill("SIGHUP"));
    await until("the lines have enabled Web Push", () => lines.isHidden());
    await shows(".checks", /Open SyncNet on your phone, and turn on push there/);
  } finally {
    await end();
  }
}

// A user sets up a job monitor, escalation steps and the user on call, and reopens an alert.

import assert from "node:assert/strict";
import { PASSWORD } from "./attention.mjs";
import { cluster, person } from "./stage.mjs";

/** @returns {Promise<void>} */
export default async function monitors() {
  const { http, post, end } = await cluster();
  try {
    const mara = await person("mara", http[0], { password: PASSWORD });
    const jonas = await person("jonas", http[1], { password: PASSWORD });
    const { page } = mara;
    /** @type {(name: string) => Promise<void>} */
    const press = (name) => page.getByRole("button", { name, exact: true }).last().click();

    await mara.says("@oncall anyone?");
    await mara.shows("#log", /anyone\?.*No one was notified by @oncall/s);
    await mara.says("/oncall jonsa");
    await mara.shows("#log", /jonsa: no such account/);
    await jonas.says("/escalate 5m mara");
    await jonas.shows("body", /Only the room’s moderators/);
    await mara.says("/oncall jonas");
    await mara.shows("#log .event", /mara put jonas on call/);
    await mara.says("put no one on call");
    await mara.shows("#log [data-position] .row.first", /put no one on call/);
    await page.reload();
    await mara.shows("#log .event", /mara put jonas on call/);
    await mara.pictured("setting");
    await jonas.page.click("#to-inbox");
    await jonas.shows("#overview", /put jonas on call/);
    await mara.says("/escalate 5m oncall, 15m mara, repeat 15m");
    await mara.shows("#log", /escalate to oncall after 5m, then to mara after 15m, and again every 15m/);

    await mara.says("/monitors");
    await page.fill("#monitor-name", "backup");
    await page.fill("#monitor-every", "24");
    await press("Create");
    await mara.shows("dialog .fault", /Give a period/);
    await page.fill("#monitor-every", "24h");
    await press("Create");
    await mara.shows("#monitors", /backup is new.*ops · every 24h, grace 1h · no ping yet/);
    await mara.shows("dialog", /api\/v1\/ping\/ops\/backup/);
    await press("Create");
    await mara.shows("dialog .fault", /backup already exists in ops/);
    await page.fill("#monitor-name", "report");
    await page.fill("#monitor-every", "1M");
    await press("Create");
    await mara.shows("dialog", /The unit M in “1M” means minutes/);
    await press("Create");
    await mara.shows("dialog .fault", /report already exists/);
    await page.fill("#monitor-every", "0 3 * * 8");
    await press("Create");
    await mara.shows("dialog .fault", /invalid schedule/);
    await page.fill("#monitor-every", "0 3 * * 1-5");
    await page.fill("#monitor-zone", "Asia/Tokyo");
    await press("Create");
    await mara.shows("#monitors", /0 3 \* \* 1-5 in Asia\/Tokyo, grace 1h · no ping yet · next run/);
    await mara.pictured("monitor-schedule");
    await page.keyboard.press("Escape");
    await mara.says("/monitor report */5 * * * * 30M");
    const zone = await page.evaluate(() => Intl.DateTimeFormat().resolvedOptions().timeZone);
    await mara.shows("#log", new RegExp(`on the schedule \\*/5 \\* \\* \\* \\* in ${zone}`));
    await mara.shows("#log", /The unit M in “30M” means minutes/);

    assert.equal((await post("api/v1/ping/ops/backup/2", "no space left")).status, 200);
    await mara.shows("title", /\[1 firing\]/);
    await mara.says("/done backup");
    await mara.shows("#log", /Marked done by mara/);
    await mara.pictured("monitor-done");
    await page.click("#log [data-action=reopen]:not([aria-disabled])");
    await jonas.shows("title", /\[1 firing\]/);
    await mara.shows("#log .card.firing", /backup has failed/);
    await page.reload();
    await mara.shows("#log .card.firing", /backup has failed/);

    assert.equal((await post("api/v1/ping/ops/mirror/1?every=1h", "")).status, 200);
    await page.click("#to-alerts");
    await page.setViewportSize({ width: 390, height: 800 });
    await mara.shows("#overview-list", /mirror has failed/);
    await mara.pictured("alerts-narrow");
    await page.setViewportSize({ width: 1360, height: 860 });
    await press("Job monitors");
    await mara.shows("#monitors", /backup is down/);
    await mara.pictured("monitors");
    assert.equal((await post("api/v1/ping/ops/mirror", "")).status, 200);
    await mara.shows("#monitors", /mirror is up/);
    await page.getByRole("button", { name: "Pause" }).first().click();
    await mara.shows("#monitors", /backup is paused/);
    await mara.shows("#overview-status", /No open alerts/);
  } finally {
    await end();
  }
}

// Users snooze alerts, see when a take ends, and set a room's paging policy. An older cluster is sent none of that.

import assert from "node:assert/strict";
import { on_call, PASSWORD } from "./attention.mjs";
import { cluster, until } from "./stage.mjs";
import { audit_widths, press, with_team } from "./team.mjs";

const PHONE = { width: 390, height: 844 };
const ALERT = { Title: "DiskFull", Priority: "high" };

/** @returns {Promise<void>} */
async function takes() {
  const { http, post, program, end } = await cluster();
  try {
    program("syncnetctl", ["user", "add", "mara", "--admin", "--config", "cluster.toml"]);
    const mara = await on_call("mara", http[0], { password: PASSWORD });
    const { page, says, shows } = mara;
    await post("ops", "The disk of db1 is full", ALERT);
    await shows("#log .card.firing", /DiskFull/);

    // The end of a snooze posts no message, but notifies.
    await says("/take disk for 3s");
    await shows("#log", /Snoozed \[ops\] DiskFull.*Quiet until/s);
    await mara.attention("hidden");
    await mara.is_notified("take has ended");
    await mara.attention("focused");
    await shows("#log .card.firing", /Take has ended.*Was taken by mara/);
    await shows("#firing", /^1 firing$/);

    // On a phone, the card keeps its height, and a taken alert can be snoozed.
    await page.setViewportSize(PHONE);
    const card = page.locator("#log .card");
    const { height } = await card.boundingBox();
    await mara.pictured("snooze-ended");
    await says("/take disk");
    await shows("#log .card.taken", /Taken by mara.*Quiet until/);
    await press(card, "Snooze");
    await mara.pictured("snooze-dialog");
    await press(page, "For 1 day");
    await shows("#log .card.taken", /Snoozed by mara.*Quiet until \d+ \w+/);
    assert.equal((await card.boundingBox()).height, height);
    await says("/alerts");
    await shows("#log", /\(snoozed by mara\) Quiet until/);
    await mara.pictured("snooze-card");
    await page.setViewportSize({ width: 1360, height: 860 });
    await page.click("#to-alerts");
    await press(page.locator("#overview-list"), "Snooze");
    await press(page, "For 8 hours");
    await audit_widths(page, "snooze-panel");
    await mara.goes("ops");

    // A plain take ends after the room's limit, without any change at the server.
    await says("/paging take 2s");
    await shows("#log", /set takes to end after 2s/);
    await says("/take disk");
    await shows("#log .card.taken", /Take ended at.*It pages when it fires again/);
    await page.click("#title");
    await page.getByLabel("Ring from priority").selectOption("5");
    await press(page, "Save threshold");
    await shows("#paging-summary", /^Saved.*ring from priority 5.*ends after 2s/);
    await says("", "#take-limit");
    await shows("#paging-summary", /^Saved.*no time limit/);
    await audit_widths(page, "paging-policy");
    await page.keyboard.press("Escape");
    await says("/paging");
    await shows("#log", /Alerts ring from priority 5/);

    await says("please rotate the certificate");
    await mara.sees("please rotate");
    await says("/take certificate 8h");
    await shows("#chat", /Only an open alert can be snoozed/);
  } finally {
    await end();
  }
}

/** @param {import("./team.mjs").Team} team */
async function destinations({ ann: { page, settings, shows }, pages }) {
  await settings("Notifications");
  await page.getByLabel("Once its alert is closed").selectOption("resolved");
  await press(page, "Add destination");
  await shows(".check td", /With resolutions/);
  await audit_widths(page, "emergency-test");
  await press(page, "Test emergency");
  await shows("dialog", /rings like a real emergency/);
  await press(page, "Send emergency test");
  await until("the test has arrived", () => pages.length === 1);
}

/** @param {import("./team.mjs").Team} team */
async function older_cluster({ ann: { page, says, shows } }) {
  // The level is only held, so the server would understand what an older one does not.
  const sent = [];
  await page.routeWebSocket(/chat/, (socket) => {
    const server = socket.connectToServer();
    server.onMessage((frame) => socket.send(frame.replace(/"supports":\d+/, '"supports":9')));
    socket.onMessage((frame) => {
      sent.push(frame);
      server.send(frame);
    });
  });
  await page.reload();
  await shows("#log", /created the room/);
  for (const [index, command] of ["/paging", "/paging threshold 4", "/destination test 1 emergency"].entries()) {
    await says(command);
    await shows("#log", new RegExp(`(until all servers are upgraded.*){${index + 1}}`, "s"));
  }
  await says("/take 8h");
  await shows("#chat", /Nothing was done. This is unavailable until all servers are upgraded/);
  await page.click("#title");
  await shows("dialog", /Save escalation/);
  assert.equal(await page.locator("#take-limit").count(), 0);
  assert.doesNotMatch(sent.join(), /paging_threshold|emergency|for_ms/);
}

/** @returns {Promise<void>} */
export default async function snooze() {
  await takes();
  await with_team(destinations);
  process.env.SYNCNETD_MAX_LEVEL = "9";
  await with_team(older_cluster).finally(() => delete process.env.SYNCNETD_MAX_LEVEL);
}

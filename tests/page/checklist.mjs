// The setup checklist follows the cluster's state, and costs no requests until it is opened.

import assert from "node:assert/strict";
import { add_pager, add_user, audit_widths, confirm, connect_tool, manage, press, with_team } from "./team.mjs";

/** @param {import("./team.mjs").User} ann */
async function first_screen({ page, goes, shows }) {
  const requests = [];
  await goes("lobby");
  page.on("websocket", (socket) => socket.on("framesent", ({ payload }) => requests.push(payload)));
  await page.reload();
  await page.waitForSelector("#to-setup");
  await audit_widths(page, "first-screen");
  assert.doesNotMatch(requests.join(), /"accounts"|"integrations"/);
  await page.click("#to-setup");
  await shows("#verdict", /^0 of 6/);
  assert.match(requests.join(), /"accounts".*"integrations"/);

  await page.getByLabel("Hide the checklist").check();
  await page.reload();
  await shows("#verdict", /^0 of 6/);
  assert.ok(await page.isHidden("#to-setup"));
  await page.getByLabel("Hide the checklist").uncheck();
}

/** @param {import("./team.mjs").Team} team */
async function checklist(team) {
  const { ann } = team;
  const { page, shows } = ann;
  /** @type {(count: number) => Promise<void>} */
  const expect_done = (count) => page.click("#to-setup").then(() => shows("#verdict", new RegExp(`^${count} of 6`)));
  await first_screen(ann);
  const bob = await add_user(team, "bob");
  await expect_done(1);
  assert.ok(await bob.page.isHidden("#to-setup"));
  await manage(ann, "bob");
  await confirm(page, "Promote to administrator");
  await expect_done(2);
  await connect_tool(ann);
  await add_pager(ann, "ann-phone");
  await expect_done(3);
  await audit_widths(page, "checklist");
  await page.getByRole("link", { name: "Set up paging" }).click();
  await press(page, "Send test");
  await shows("#destinations", /Accepted by the endpoint/);
  await expect_done(4);

  await press(page, "Set for ops");
  await ann.says("ann", "#on-call");
  await shows("#paging-summary", /ann/);
  await press(page, "Add a step");
  await page.getByLabel("Step 1: notify").fill("bob");
  await press(page, "Save escalation");
  await shows("#paging-summary", /bob/);
  await audit_widths(page, "checklist-duty");
  await press(page, "Close");
  await shows("#verdict", /^5 of 6/);
  await press(page, "Add a monitor");
  await page.fill("#monitor-name", "backup");
  await page.fill("#monitor-every", "24h");
  await page.keyboard.press("Enter");
  await shows("#monitors", /backup/);
  await press(page, "Close");
  await shows("#verdict", /^6 of 6/);
}

/** @type {() => Promise<void>} */
export default () => with_team(checklist);

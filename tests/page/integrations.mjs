// An administrator manages team integrations and personal bots, and hands over from suspended and deleted accounts.

import assert from "node:assert/strict";
import {
  add_user,
  audit_widths,
  confirm,
  connect_tool,
  create_token,
  manage,
  press,
  send_alert,
  with_team,
} from "./team.mjs";

const BOT = "alertmanager [bot]";

/** @typedef {import("./team.mjs").Team} Team */

/** @type {(team: Team, token: string) => Promise<number>} */
const post = ({ servers }, token) => send_alert(servers.http[0], token, "Test");

/**
 * @param {Team} team
 * @param {string} first
 */
async function team_integration(team, first) {
  const { ann } = team;
  const { page, shows } = ann;
  await manage(ann, BOT);
  await audit_widths(page, "integration");
  await confirm(page, "Suspend");
  await shows(".listing", /alertmanager \[bot\]Suspended/);
  assert.equal(await post(team, first), 403);
  await manage(ann, BOT);
  await confirm(page, "Restore");
  await shows(".listing", /alertmanager \[bot\]Active/);

  await manage(ann, BOT);
  await press(page, "Rotate token");
  const second = await page.textContent("dialog code");
  assert.deepEqual([await post(team, first), await post(team, second)], [200, 200]);
  await manage(ann, BOT, "Replaced");
  await confirm(page, "Revoke");
  await shows(".listing", /^(?!.*Replaced)/s);
  assert.deepEqual([await post(team, first), await post(team, second)], [401, 200]);

  await manage(ann, BOT, "Active");
  await page.getByLabel("Delete this integration").fill(BOT);
  await press(page, "Delete");
  await shows(".listing", /^(?!.*alertmanager \[bot\]Active)/s);
  assert.equal(await post(team, second), 401);
}

/** @param {Team} team */
async function late_handover(team) {
  const [{ ann }, bob] = [team, await add_user(team, "bob")];
  const { page, shows } = ann;
  const token = await connect_tool(bob);
  await bob.shows("#webhook", /alertmanager-bob is your personal bot/);
  await bob.page.getByLabel("Bot name").fill("alertmanager");
  await press(bob.page, "Create webhook URL");
  await bob.shows("#settings-content .fault", /The bot name alertmanager is taken/);

  await manage(ann, "bob");
  await press(page, "Suspend");
  await page.getByLabel("Keep their bots").uncheck();
  await shows(".dependents [data-effect=disabled]", /alertmanager-bob/);
  await press(page, "Suspend bob");
  await shows("dialog", /alertmanager-bob \[bot\] has stopped working/);
  assert.equal(await post(team, token), 403);
  await page.getByRole("link", { name: "Open all integrations" }).click();
  await shows(".listing", /^alertmanager-bob \[bot\]Suspended · owned by bob.*have been rejected/);
  await audit_widths(page, "integrations");
  await press(page, "Manage alertmanager-bob [bot]");
  await confirm(page, "Dismiss");
  await shows(".listing", /^(?!.*rejected)/s);

  await manage(ann, "bob");
  await press(page, "Hand over");
  await press(page, "Hand over from bob");
  await shows("dialog", /Rotate the token of alertmanager-bob/);
  assert.equal(await post(team, token), 200);

  await manage(ann, "bob");
  await press(page, "Hand over");
  await page.getByLabel("Revoke all their logins").check();
  await shows(".dependents [data-effect=ended]", /alertmanager-bob/);
  await press(page, "Hand over from bob");
  await shows("dialog", /has stopped working/);
  assert.equal(await post(team, token), 401);
  await press(page, "Close");
}

/** @param {Team} team */
async function adoption_and_deletion(team) {
  const [{ ann }, cy] = [team, await add_user(team, "cy")];
  const { page, shows } = ann;
  await cy.says("/private payroll");
  await cy.shows("#title", /^payroll$/);
  const tokens = [await connect_tool(cy, "grafana"), await create_token(cy, "post")];
  await manage(ann, "grafana [bot]");
  await confirm(page, "Adopt");
  await shows(".listing", /grafana \[bot\]Active · owned by the team/);

  await manage(ann, "cy");
  await press(page, "Delete");
  await shows("dialog", /post \[bot\] will be rejected in 1 private room/);
  await press(page, "Delete cy");
  await shows("dialog .fault", /Type cy to delete/);
  await page.getByLabel("Account to delete").fill("cy");
  await press(page, "Delete cy");
  await shows("dialog", /cy is deleted(?=.*token of grafana)(?=.*token of post)/s);
  for (const token of tokens) assert.equal(await post(team, token), 200);
}

/** @type {() => Promise<void>} */
export default () =>
  with_team(async (team) => {
    const token = await connect_tool(team.ann);
    await team.ann.shows("#webhook", /alertmanager belongs to the team/);
    await late_handover(team);
    await adoption_and_deletion(team);
    await team_integration(team, token);
  });

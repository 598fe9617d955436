// While the cluster is held at feature level 8, administrators can still connect tools, reset passwords and suspend.

import assert from "node:assert/strict";
import { add_user, connect_tool, create_token, manage, press, send_alert, status_of, with_team } from "./team.mjs";

/** @param {import("./team.mjs").Team} team */
async function administer(team) {
  const [{ ann }, [port], bob] = [team, team.servers.http, await add_user(team, "bob")];
  const { page, shows } = ann;
  assert.equal(await send_alert(port, await connect_tool(ann), "Test"), 200);
  await shows("#webhook", /is your personal bot/);

  const token = await create_token(bob, "read");
  await manage(ann, "bob");
  await press(page, "Reset password");
  await page.getByLabel("Revoke all logins").check();
  await press(page, "Create reset link");
  await shows("dialog .fault", /unavailable/);
  await page.getByLabel("Revoke all logins").uncheck();
  await page.getByLabel("New password").fill("another password");
  await press(page, "Set password");
  await page.waitForSelector("dialog[open]", { state: "hidden" });
  assert.equal(await status_of(port, token), 200);

  await manage(ann, "bob");
  await press(page, "Suspend");
  await shows(".dependents", /Can’t list what this affects/);
  await press(page, "Suspend bob");
  await shows("dialog", /bob is suspended/);
  assert.equal(await status_of(port, token), 403);
}

/** @returns {Promise<void>} */
export default function held_level() {
  process.env.SYNCNETD_MAX_LEVEL = "8";
  return with_team(administer).finally(() => delete process.env.SYNCNETD_MAX_LEVEL);
}

// Olga has connected Alertmanager, is on call and holds an alert. She is offboarded in the browser while a server is down.

import assert from "node:assert/strict";
import { PASSWORD } from "./attention.mjs";
import { text_of, until } from "./stage.mjs";
import {
  add_pager,
  add_user,
  audit_widths,
  connect_tool,
  create_token,
  manage,
  press,
  send_alert,
  status_of,
  with_team,
} from "./team.mjs";

const READING_PATHS = ["ops/json?poll=1", "payroll/json?poll=1", "api/v1/alerts", "api/v1/monitors"];

/** @typedef {import("./team.mjs").Team} Team */
/** @typedef {import("./team.mjs").User} User */

/** @type {(team: Team, alert: string) => string[]} */
const paged_for = ({ pages }, alert) => [
  ...new Set(pages.filter(({ title, text }) => (title + text).includes(alert)).map(({ recipient }) => recipient)),
];

/**
 * @param {Team} team
 * @param {User} olga
 * @returns {Promise<{webhook: string, script: string, login: string}>} Her credentials.
 */
async function depend_on(team, olga) {
  const [port] = team.servers.http;
  const [webhook, script] = [await connect_tool(olga), await create_token(olga, "all")];
  const key = await olga.page.evaluate(() => JSON.parse(localStorage.getItem("syncnet.key")));
  const login = `syncnet_${Buffer.from(key, "hex").toString("base64url")}`;
  await add_pager(olga, "olga-phone");
  await olga.goes("ops");
  await olga.says("/private payroll");
  await olga.shows("#title", /^payroll$/);
  await olga.says("/invite sam");
  await olga.shows("#log", /sam/);
  await olga.goes("ops");
  await olga.says("/oncall olga");
  await olga.shows("#log", /olga on call/);
  assert.equal(await send_alert(port, webhook, "DiskFull"), 200);
  await until("the alert pages olga", () => paged_for(team, "DiskFull").includes("olga-phone"));
  await olga.page.click("#log .card button:text('Take')");
  await olga.shows("#log .card.taken", /Taken by olga/);
  assert.deepEqual(paged_for(team, "DiskFull"), ["olga-phone"]);
  for (const path of READING_PATHS) {
    for (const token of [script, login]) assert.equal(await status_of(port, token, path), 200, path);
  }
  return { webhook, script, login };
}

/** @param {User} ann */
async function suspend_olga(ann) {
  await manage(ann, "olga");
  await press(ann.page, "Suspend");
  await ann.page.getByLabel("Successor").selectOption("sam");
  await ann.shows(".dependents", /in ops: passes to sam.*1 private room.*alertmanager \[bot\].*keeps posting/s);
  assert.doesNotMatch(await text_of(ann.page, "dialog"), /payroll/);
  await audit_widths(ann.page, "offboarding");
  await press(ann.page, "Suspend olga");
  await ann.shows("dialog", /olga is suspended.*Rotate the token of alertmanager \[bot\]/s);
  await audit_widths(ann.page, "offboarded");
}

/** @param {Team} team */
async function drill(team) {
  const { ann, servers } = team;
  const [olga, sam] = [await add_user(team, "olga"), await add_user(team, "sam")];
  await add_pager(sam, "sam-phone");
  await sam.goes("ops");
  const credentials = await depend_on(team, olga);

  // All three browsers are connected to this server.
  servers.running[0].kill("SIGKILL");
  const [, port] = servers.http;
  await ann.goes("ops");
  await ann.says("Olga leaves today");
  await sam.sees("Olga leaves today");
  await suspend_olga(ann);

  await sam.shows("#log .card.firing", /DiskFull/);
  assert.equal(await send_alert(port, credentials.webhook, "LinkDown"), 200);
  await until("the next alert pages sam", () => paged_for(team, "LinkDown").includes("sam-phone"));
  assert.equal(await send_alert(port, credentials.webhook, "DiskFull", "resolved"), 200);
  await sam.shows("#log .card.firing", /^(?!.*DiskFull).*LinkDown/s);
  await sam.pictured("successor");

  for (const [name, token] of Object.entries(credentials)) {
    for (const path of READING_PATHS) assert.equal(await status_of(port, token, path), 403, `${name}: ${path}`);
  }
  await olga.page.waitForSelector("dialog.welcome[open]");
  await olga.page.fill("#name", "olga");
  await olga.page.fill("#password", PASSWORD);
  await olga.page.keyboard.press("Enter");
  await olga.shows(".welcome .fault", /suspended/);
  assert.doesNotMatch(await text_of(olga.page, "body"), /LinkDown/);

  await ann.page.getByRole("link", { name: "Open all integrations" }).click();
  await ann.shows(".listing", /Exposed · owned by the team.*olga may have a copy/);
  await press(ann.page, "Manage alertmanager [bot]");
  await ann.page.getByLabel("the old token stops").selectOption("Now");
  await press(ann.page, "Rotate token");
  const rotated = await ann.page.textContent("dialog code");
  assert.equal(await send_alert(port, credentials.webhook, "Stale"), 401);
  assert.equal(await send_alert(port, rotated, "LinkDown", "resolved"), 200);
  await sam.shows("#log .card.firing", /^$/);

  await sam.goes("payroll");
  await sam.page.click("#title");
  await sam.shows("dialog", /Delete this room/);
  assert.doesNotMatch(await text_of(ann.page, "body"), /payroll/);
  assert.deepEqual(paged_for(team, "LinkDown"), ["sam-phone"]);
}

/** @type {() => Promise<void>} */
export default () => with_team(drill);

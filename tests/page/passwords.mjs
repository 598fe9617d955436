// Reset links in every state of a browser, and the ways to end other access to an account.

import assert from "node:assert/strict";
import { PASSWORD } from "./attention.mjs";
import { browser, person, shows, until } from "./stage.mjs";
import {
  add_pager,
  add_user,
  audit_widths,
  confirm,
  create_token,
  manage,
  press,
  status_of,
  with_team,
} from "./team.mjs";

/** It has to be encoded in a link. */
const NAME = "jürgen";

/** @typedef {import("./team.mjs").Team} Team */
/** @typedef {import("./team.mjs").User} User */

/**
 * @param {User} ann
 * @param {{revokes?: boolean}} [options]
 * @returns {Promise<string>}
 */
async function create_link(ann, { revokes = false } = {}) {
  await manage(ann, NAME);
  await press(ann.page, "Reset password");
  if (revokes) await ann.page.getByLabel("Revoke all logins").check();
  await ann.shows(`.dependents [data-effect=${revokes ? "ended" : "kept"}]`, /login/);
  if (revokes) await audit_widths(ann.page, "reset");
  await press(ann.page, "Create reset link");
  return ann.page.textContent("dialog code");
}

/**
 * @param {any} page
 * @param {string} password
 * @param {string} [repeated]
 */
async function choose(page, password, repeated = password) {
  await page.locator("dialog").getByLabel("New password").fill(password);
  await page.getByLabel("Repeat the password").fill(repeated);
  assert.doesNotMatch(page.url(), /reset=/);
  await press(page, "Set password and log in");
}

/** @param {any} page */
async function expect_login(page) {
  await until("the page closes", () => page.isHidden("dialog[open]"));
  await shows(page, "#me", new RegExp(`^${NAME}$`));
  await shows(page, "#title", /./);
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify({ ...sessionStorage })), /code/);
}

/**
 * @param {Team} team
 * @param {User} user
 */
async function reset_links({ ann, servers }, user) {
  const [[port], token] = [servers.http, await create_token(user, "read")];
  await manage(ann, NAME);
  await press(ann.page, "Reset password");
  await ann.page.getByLabel("New password").fill("set by ann");
  await press(ann.page, "Set password");
  await ann.page.waitForSelector("dialog[open]", { state: "hidden" });
  await (await person(NAME, port, { password: "set by ann" })).context.close();

  const fresh = await browser.newPage();
  await fresh.goto(await create_link(ann));
  await manage(ann, NAME);
  await confirm(ann.page, "End link");
  await ann.shows("dialog .listing", /^(?!.*link)/s);
  await choose(fresh, "first password");
  await shows(fresh, "dialog .fault", /was withdrawn/);

  const link = await create_link(ann);
  await fresh.goto(link);
  await choose(fresh, "first password", "first passwort");
  await shows(fresh, "dialog .fault", /passwords differ/);
  await audit_widths(fresh, "new-password");
  await choose(fresh, "first password");
  await expect_login(fresh);
  assert.equal(await status_of(port, token), 200);
  await fresh.goto(link);
  await choose(fresh, "second password");
  await shows(fresh, "dialog .fault", /This link was used/);
  await fresh.goto(await create_link(ann));
  await choose(fresh, "second password");
  await expect_login(fresh);

  // This browser learns that its login is revoked only after it has opened the link, and then reloads.
  await fresh.goto("about:blank");
  await fresh.goto(await create_link(ann, { revokes: true }), { waitUntil: "commit" });
  await until("the browser is cleared", () => fresh.evaluate(() => localStorage.getItem("syncnet.account") === "null"));
  assert.equal(await status_of(port, token), 401);
  await user.page.waitForSelector("dialog.welcome[open]");
  await choose(fresh, "third password");
  await expect_login(fresh);

  await ann.page.goto(await create_link(ann));
  await ann.shows("dialog", /this browser is logged in as ann/);
  await audit_widths(ann.page, "new-password-other-user");
  await press(ann.page, "Log out and continue");
  await choose(ann.page, "fourth password");
  await expect_login(ann.page);
  await ann.shows("#side", /^(?!.*audit).*account notices/s);
}

/**
 * @param {Team} team
 * @param {User} user
 */
async function other_access({ ann, servers }, user) {
  const [[port], { page }] = [servers.http, user];
  const other = await person(NAME, port, { password: PASSWORD });
  await add_pager(other, "other-phone");
  await add_pager(user, "own-phone");
  await user.settings("Password and logins");
  await user.shows(".listing", /other-phone.*own-phone/);
  await page.getByLabel("Current password").fill(PASSWORD);
  await page.getByLabel("New password").fill("a new password");
  await page.getByLabel("Also end all other access").check();
  await user.shows(".dependents [data-effect=ended]", /destination/i);
  await audit_widths(page, "password");
  await press(page, "Change password");
  await user.shows("#settings-content", /Password changed. All other access has ended/);
  await user.shows(".listing", /^(?!.*other-phone).*own-phone/s);
  await other.page.waitForSelector("dialog.welcome[open]");
  await other.context.close();

  const [bot, script] = [await create_token(user, "post"), await create_token(user, "write")];
  await manage(ann, NAME);
  await press(ann.page.locator("dialog li", { hasText: "postPost" }), "Revoke");
  await ann.shows(".dependents", /post \[bot\]/);
  await audit_widths(ann.page, "revocation");
  await press(ann.page, "Confirm revoke");
  await ann.shows("dialog .listing", /^(?!.*postPost)/s);
  assert.deepEqual([await status_of(port, bot), await status_of(port, script)], [401, 200]);
  await confirm(ann.page, "Remove");
  await ann.shows("dialog .listing", /^(?!.*destination)/is);

  await user.settings("Password and logins");
  await press(page, "End all other access");
  await user.shows("dialog .dependents [data-effect=ended]", /write/);
  await press(page, "End access");
  await user.shows(".listing b", /^browser$/);
  assert.equal(await status_of(port, script), 401);
}

/** @type {() => Promise<void>} */
export default () =>
  with_team(async (team) => {
    const user = await add_user(team, NAME);
    await other_access(team, user);
    await reset_links(team, user);
  });

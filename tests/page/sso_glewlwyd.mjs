// Single sign-on through a second real provider, Glewlwyd: sign-ons, linking in a shared browser, and a directory sync.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { PASSWORD } from "./attention.mjs";
import { Glewlwyd, is_installed, log_in } from "./glewlwyd.mjs";
import { CONFIG, add_provider, is_logged_in, new_device, press, syncnetctl } from "./sso_steps.mjs";
import { cluster, person, shows } from "./stage.mjs";

/** Percent-encoding changes it, and Glewlwyd does not decode the credentials of HTTP Basic. */
const SECRET = "c3luY25ldA+secret/of+base64==";
const GROUPS = { ann: ["staff"], cy: ["staff", "chat-admins"], dee: ["staff"], eve: ["visitors"], robert: ["staff"] };

/**
 * Returns one field of each linked account, by the account's name.
 * @param {any} servers
 * @param {"subject" | "administrator" | "suspended"} field
 * @returns {Record<string, string | boolean>}
 */
function links(servers, field) {
  const lines = syncnetctl(servers, "user", "links", "--json").trim().split("\n");
  return Object.fromEntries(lines.map((line) => JSON.parse(line)).map((link) => [link.name, link[field]]));
}

/**
 * Logs in at the provider with a new browser.
 * @param {string} url
 * @param {string} name
 * @param {() => unknown} [meanwhile] Runs while the browser is at the provider.
 * @returns {Promise<any>}
 */
async function sign_on(url, name, meanwhile) {
  const page = await new_device(url);
  await press(page, /^Log in with/);
  await page.waitForURL(/login\.html/);
  await meanwhile?.();
  await log_in(page, name);
  return page;
}

/**
 * Links bob to robert in a browser that has another user's session at the provider.
 * @param {string} base
 * @param {object[]} cookies That session.
 */
async function link_in_shared_browser(base, cookies) {
  const bob = await person("bob", base, { room: "lobby", password: PASSWORD, storageState: { cookies, origins: [] } });
  await bob.settings("Password and logins");
  await bob.page.getByLabel("Password of bob").fill(PASSWORD);
  await bob.presses("Link this account");
  // Glewlwyd shows this button only if it has a session and asks for a login anyway.
  await shows(bob.page, "form button", /Manage connected users/);
  await log_in(bob.page, "robert");
  await bob.page.getByText("Link bob to robert?", { exact: true }).waitFor();
  await bob.presses("Link bob to robert");
  await bob.shows("#settings-content", /has no password/);
}

/**
 * Syncs the accounts with the provider's directory, and returns the names of those that are suspended afterwards.
 * @param {any} servers
 * @param {Glewlwyd} provider
 * @returns {Promise<string[]>}
 */
async function sync(servers, provider) {
  writeFileSync(join(servers.folder, "users.json"), JSON.stringify(await provider.export_directory("chat-admins")));
  syncnetctl(servers, "user", "sync", "users.json");
  const suspended = links(servers, "suspended");
  return Object.keys(suspended)
    .filter((name) => suspended[name])
    .sort();
}

/** @returns {Promise<string | void>} Why the scenario was skipped, if it was. */
export default async function sso_glewlwyd() {
  if (!is_installed) return "Glewlwyd is not installed (Debian: glewlwyd, which scripts/check full unpacks)";
  const servers = await cluster(CONFIG);
  const bases = servers.http.map((port) => `https://127.0.0.1:${port}/`);
  const provider = new Glewlwyd(servers.folder);
  try {
    await provider.start({ secret: SECRET, redirect_uris: bases });
    for (const [name, groups] of Object.entries(GROUPS)) await provider.add_user(name, groups);
    servers.program("syncnetctl", ["user", "add", "--config", "cluster.toml", "bob"]);
    await add_provider(servers, provider.issuer, SECRET);
    syncnetctl(servers, "test-sso");

    await is_logged_in(await sign_on(bases[0], "ann"), "ann");
    await shows(await sign_on(bases[0], "eve"), "dialog", /not allowed.*"groups" is "visitors"/);
    const cy = await sign_on(`${bases[1]}?view=settings&section=users`, "cy");
    await shows(cy, "#settings-content .listing", /cy of Example · Administrator · single sign-on/);

    await link_in_shared_browser(bases[0], await cy.context().cookies());
    assert.equal(links(servers, "subject").bob, provider.subject_of("robert"));
    assert.deepEqual(links(servers, "administrator"), { ann: false, bob: false, cy: true });

    await is_logged_in(await sign_on(bases[2], "dee", () => servers.running[2].kill("SIGKILL")), "dee");

    assert.deepEqual(await sync(servers, provider), []);
    await provider.disable_user("ann");
    assert.deepEqual(await sync(servers, provider), ["ann"]);
    await provider.delete_user("robert");
    assert.deepEqual(await sync(servers, provider), ["ann", "bob"]);
  } catch (error) {
    console.error(`The end of Glewlwyd's log:\n${provider.log.slice(-2000)}`);
    throw error;
  } finally {
    await provider.stop();
    await servers.end();
  }
}

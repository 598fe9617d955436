// Single sign-on through a real provider, and pairing while that is down.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { audit_widths } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { create_provider } from "./oidc_provider.mjs";
import { CONFIG, add_provider, is_logged_in, new_device, press, syncnetctl } from "./sso_steps.mjs";
import { browser, cluster, free_ports, modules, person, shows, until } from "./stage.mjs";

/** Both need encoding. */
const [SECRET, ODD_NAME] = ["a secret: 100% +&~", "jü&r~gen"];

/** @type {(page: any, name: string) => Promise<void>} */
const log_in = async (page, name) => {
  await page.getByLabel("Company login").fill(name);
  await press(page, "Sign in");
};

/**
 * Logs in at the provider with a new browser.
 * @param {string} url
 * @param {string} name
 * @param {(page: any) => unknown} [meanwhile] Runs while the browser is at the provider.
 * @returns {Promise<any>}
 */
async function sign_on(url, name, meanwhile) {
  const page = await new_device(url);
  await press(page, /^Log in with/);
  await page.getByLabel("Company login").fill(name);
  await meanwhile?.(page);
  await press(page, "Sign in");
  return page;
}

/**
 * Starts a provider, and reloads the servers with it.
 * @param {any} servers
 * @param {string[]} redirect_uris
 * @returns {Promise<import("node:https").Server>}
 */
async function start_provider(servers, redirect_uris) {
  const [port] = await free_ports(1);
  const [key, cert] = ["key", "crt"].map((kind) => readFileSync(join(servers.folder, `tls/server.${kind}`)));
  const issuer = `https://127.0.0.1:${port}`;
  const provider = await create_provider(modules, { issuer, key, cert, secret: SECRET, redirect_uris });
  await add_provider(servers, issuer, `\uFEFF${SECRET}\r\n`);
  return provider.listen(port, "127.0.0.1");
}

/** @param {string} base */
async function rejections(base) {
  const eve = await sign_on(base, "eve");
  await shows(eve, "dialog", /not allowed.*"groups" is "visitors"/);
  await audit_widths(eve, "sso-denied");
  await press(eve, "Try again");
  await eve.getByLabel("Company login").waitFor();
  await shows(await sign_on(base, ""), "dialog", /has not logged you in.*access_denied/);
  const forged = await new_device(base);
  await press(forged, /^Log in with/);
  await forged.getByLabel("Company login").waitFor();
  await forged.goto(`${base}?code=of-another-user&state=00`);
  await shows(forged, "dialog", /not started in this tab/);
}

/** @param {string} base */
async function existing_accounts(base) {
  const namesake = await sign_on(base, "Bob");
  await shows(namesake, "dialog", /An account named bob exists/);
  await namesake.getByLabel("Password of bob").fill("not his password");
  await press(namesake, "Link this account");
  await shows(namesake, "dialog .fault", /password/);
  await audit_widths(namesake, "sso-name");
  await namesake.getByLabel("Username").fill("b b");
  await press(namesake, "Create account");
  await shows(namesake, "dialog", /Link this account.*The name b b is unavailable/);
  await namesake.getByLabel("Username").fill("bob2");
  await press(namesake, "Create account");
  await is_logged_in(namesake, "bob2");

  const bob = await sign_on(base, "bob");
  await bob.getByLabel("Password of bob").fill(PASSWORD);
  await press(bob, "Link this account");
  // The provider asks again, although this browser has a session there. Another person answers first.
  await log_in(bob, "ada");
  await shows(bob, "dialog", /Link bob to ada\?.*ada of Example, subject id-ada.*becomes an administrator/);
  await audit_widths(bob, "sso-confirm");
  await press(bob, "Cancel");
  await bob.context().clearCookies();
  await press(bob, /^Log in with/);
  await log_in(bob, "bob");
  await bob.getByLabel("Password of bob").fill(PASSWORD);
  await press(bob, "Link this account");
  await log_in(bob, "bob");
  await press(bob, "Link bob to bob");
  await is_logged_in(bob, "bob");

  const dan = await person("dan", base, { room: "lobby", password: PASSWORD });
  await dan.settings("Password and logins");
  await dan.page.getByLabel("Password of dan").fill(PASSWORD);
  await audit_widths(dan.page, "sso-link");
  await dan.presses("Link this account");
  await log_in(dan.page, "daniel");
  await dan.presses("Link dan to daniel");
  await dan.shows("#settings-content", /has no password/);
  await dan.shows("#settings-content .listing b", /^browser$/);
  await is_logged_in(await sign_on(base, "daniel"), "dan");
}

/**
 * Creates a link, and reads its QR code from a screenshot.
 * @param {any} page
 * @param {string} base
 * @returns {Promise<{link: string, scanned: string}>}
 */
async function create_pairing(page, base) {
  await page.goto(new URL("?view=settings&section=password", page.url()).href);
  await shows(page, "#settings-content", /has no password/);
  await press(page, "Log in another device");
  const offered = await page.getByLabel("Address").inputValue();
  assert.ok(!page.url().startsWith(offered), "the page's own server is down");
  // Playwright reports a change even for the same option, and the redrawn code would replace this one during the screenshot.
  if (offered !== base) await page.getByLabel("Address").selectOption(base);
  await shows(page, "dialog .snippet code", new RegExp(`^${base}#pair=`));
  const require = createRequire(join(modules, "index.js"));
  const { data, width, height } = require("pngjs").PNG.sync.read(await page.locator(".qr").screenshot());
  return { link: await page.textContent("dialog .snippet code"), scanned: require("jsqr")(data, width, height).data };
}

/**
 * @param {any} servers
 * @param {any} page It is logged in as `ODD_NAME`.
 * @param {string[]} bases
 */
async function pairing(servers, page, bases) {
  const phone = await new_device(bases[1]);
  await press(phone, /^Log in with/);
  await shows(phone, ".sso", /provider is unavailable.*link from a device/);
  await shows(phone, ".sso", /Other passwords are turned off/);
  assert.ok(await phone.getByText("Forgot your password?").isHidden());
  await audit_widths(phone, "sso-down");
  await page.emulateMedia({ colorScheme: "dark" });
  const { link, scanned } = await create_pairing(page, bases[1]);
  assert.ok(link.startsWith(`${scanned}&server=`), scanned);
  await audit_widths(page, "pairing");
  await phone.goto(scanned);
  await shows(phone, "dialog", /is your own account/);
  await audit_widths(phone, "pairing-confirm");
  await press(phone, `Log in as ${ODD_NAME}`);
  await is_logged_in(phone, ODD_NAME);

  const app = await new_device(link);
  await press(app, `Log in as ${ODD_NAME}`);
  await shows(app, "dialog .fault", /was used/);
  await press(app, "Cancel");
  await press(app, "paste the link");
  await app.getByLabel("Link", { exact: true }).fill(` <${(await create_pairing(page, bases[0])).link}>`);
  await press(app, "Continue");
  await press(app, `Log in as ${ODD_NAME}`);
  await is_logged_in(app, ODD_NAME);
  servers.program("syncnet", ["login", "--invitation", (await create_pairing(page, bases[0])).link, ODD_NAME]);
}

/** Runs the parts on one cluster, whose last server fails twice. */
export default async function sso() {
  const servers = await cluster(CONFIG);
  const bases = servers.http.map((port) => `https://127.0.0.1:${port}/`);
  let provider;
  try {
    for (const name of ["bob", "dan"]) servers.program("syncnetctl", ["user", "add", "--config", "cluster.toml", name]);
    provider = await start_provider(servers, bases);
    await rejections(bases[0]);
    await existing_accounts(bases[0]);
    await Promise.all(browser.contexts().map((context) => context.close()));

    /** @type {() => boolean} */
    const kill = () => servers.running[2].kill("SIGKILL");
    const ada = await sign_on(`${bases[2]}?view=settings&section=users`, "ada", kill);
    await is_logged_in(ada, "ada");
    await shows(ada, "#settings-content .listing", /ada of Example · Administrator · single sign-on/);
    for (const name of ["Manage dan", "Revoke all logins", "Revoke", "Manage dan"]) await press(ada, name);
    await shows(ada, "dialog [role=status]", /^No/);
    servers.program("syncnetctl", ["user", "add", "--admin", "--config", "cluster.toml", "rescue"]);
    syncnetctl(servers, "user", "emergency", "rescue");
    syncnetctl(servers, "config", "set", "chat.passwords", "false");

    // The server fails once it has used the code, so the browser has to get another.
    servers.again(2);
    await until("it is back", async () => (await fetch(`http://127.0.0.1:${servers.http[2]}/readyz`)).ok);
    const redemptions = [];
    provider.on("request", ({ url }) => url === "/me" && redemptions.push(url) === 1 && kill());
    const odd = await sign_on(bases[2], ODD_NAME);
    // The repeated code has revoked the grant, so the provider asks again.
    await until("the code is used", () => redemptions.length > 0);
    await log_in(odd, ODD_NAME);
    await is_logged_in(odd, ODD_NAME);
    assert.equal(redemptions.length, 2);

    provider.close().closeAllConnections();
    // For that long, a server assumes that the provider is still up.
    await odd.waitForTimeout(2000);
    await pairing(servers, odd, bases);
  } finally {
    provider?.close().closeAllConnections();
    await servers.end();
  }
}

// An administrator manages users, invitations and tokens, and connects each integration with the URL that is shown.

import assert from "node:assert/strict";
import { audit } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { cluster, person, text_of, until } from "./stage.mjs";
import { confirm, manage, press } from "./team.mjs";

/** @typedef {Awaited<ReturnType<typeof person>>} User */

/** @type {(name: string) => string} */
const alert = (name) =>
  JSON.stringify({ status: "firing", alerts: [{ status: "firing", labels: { alertname: name } }] });
/** @type {(token: string) => Record<string, string>} */
const basic = (token) => ({ Authorization: `Basic ${btoa(`any:${token}`)}` });

/** The headers and the body with which each tool posts its own name. */
const TOOLS = {
  alertmanager: [(token) => ({ Authorization: `Bearer ${token}` }), alert("alertmanager")],
  grafana: [basic, alert("grafana")],
  github: [
    () => ({ "X-GitHub-Event": "ping" }),
    JSON.stringify({ zen: "github", repository: { full_name: "github" } }),
  ],
  gitlab: [(token) => ({ "X-Gitlab-Token": token, "X-Gitlab-Event": "Wiki Page Hook" }), '{"object_kind":"wiki_page"}'],
  slack: [() => ({}), '{"text":"slack"}'],
  ntfy: [basic, "ntfy"],
};

/** @param {User} ann */
async function tokens(ann) {
  const { page } = ann;
  await ann.settings("Integrations and tokens");
  let [url, token] = ["", ""];
  for (const [tool, [headers, body]] of Object.entries(TOOLS)) {
    await page.getByLabel("Tool").selectOption(tool);
    await page.click("text=Create webhook URL");
    await ann.shows("#webhook", new RegExp(`${tool} belongs to the team`));
    [url, token] = await page.locator("#webhook code").allTextContents();
    const type = tool === "ntfy" ? "text/plain" : "application/json";
    const response = await fetch(url, { method: "POST", headers: { "Content-Type": type, ...headers(token) }, body });
    assert.equal(response.status, 200, `${tool}: ${await response.text()}`);
  }
  await ann.shows("#log", /alertmanager.*grafana.*slack.*ntfy/s);
  await audit(page, "tokens");
  /** @type {(address: string) => Promise<number>} */
  const post = async (address) => (await fetch(address, { method: "POST", headers: basic(token), body: "no" })).status;
  assert.equal(await post(url.replace(/ops$/, "lobby")), 403);
  await manage(ann, "ntfy [bot]", "only in ops");
  await confirm(page, "Revoke");
  await ann.shows(".listing", /ntfy \[bot\]No token/);
  assert.equal(await post(url), 401);

  await ann.settings("Integrations and tokens");
  await page.getByLabel("Label").fill("reader");
  await page.getByLabel("Access").selectOption("read");
  await page.getByLabel("Expires").selectOption("7");
  await page.click("text='Create token'");
  await ann.shows(".listing", /readerRead only · created.*expires/);
  token = await page.textContent("#token code");
  assert.match(await (await fetch(`${url}/raw?poll=1`, { headers: basic(token) })).text(), /ntfy/);
  assert.equal(await post(url), 403);
  await confirm(page.locator(".listing > li", { hasText: "readerRead" }), "Revoke");
  await ann.shows(".listing b", /^browser$/);
  assert.equal(await post(url), 401);
  await page.keyboard.press("Escape");
}

/**
 * @param {User} ann
 * @param {number} port
 */
async function users(ann, port) {
  const { page } = ann;
  await ann.settings("Invitations");
  await page.getByLabel("Accounts", { exact: true }).fill("3");
  await page.click("text=Create invite link");
  await ann.shows("#invitations .listing", /3 uses left/);
  await audit(page, "invitations");
  await confirm(page.locator("#invitations"), "Revoke");
  await ann.shows("#invitations", /No open invitations/);

  await ann.settings("Users");
  await page.getByLabel("Username").fill("bob");
  await page.getByLabel("Password").fill(PASSWORD);
  await page.click("text='Add user'");
  await ann.shows(".listing", /annAdministrator.*bobMember/);
  await audit(page, "accounts");
  const bob = await person("bob", port, { password: PASSWORD });
  await bob.page.click("#settings");
  await bob.shows("#settings-nav", /Integrations and tokens$/);
  for (const [action, confirmation, result] of [
    ["Promote to administrator", "Confirm promote to administrator", /bobAdministrator/],
    ["Suspend", "Suspend bob", /suspended.*bob is suspended/s],
    ["Reactivate", "Confirm reactivate", /bobAdministrator · since/],
  ]) {
    await manage(ann, "bob");
    await press(page, action);
    await press(page, confirmation);
    await ann.shows(".listing, dialog h2", result);
  }
  // The suspension may have logged out the first browser.
  await bob.context.close();
  const reactivated = await person("bob", port, { password: PASSWORD });
  await page.getByLabel("Manage bob").click();
  await ann.shows("dialog .listing", /^browser/);
  await audit(page, "account");
  await press(page, "Reset password");
  await page.getByLabel("Revoke all logins").check();
  await page.getByLabel("New password").fill("another password");
  await page.keyboard.press("Enter");
  await reactivated.page.waitForSelector("dialog.welcome[open]");
  await page.getByLabel("Manage bob").click();
  await press(page, "Delete");
  await page.getByPlaceholder("Type bob to confirm").fill("bob");
  await page.keyboard.press("Enter");
  await ann.shows(".listing b", /^ann$/);
  await ann.shows("dialog", /bob is deleted/);
  await press(page, "Close");
  await page.keyboard.press("Escape");
}

/** @returns {Promise<void>} */
export default async function admin() {
  const { http, program, end } = await cluster('auth = "closed"');
  try {
    program("syncnetctl", ["user", "add", "ann", "--admin", "--config", "cluster.toml"]);
    const ann = await person("ann", http[0], { password: PASSWORD });
    await ann.shows("#rooms", /audit/);
    await tokens(ann);
    await users(ann, http[1]);

    // The audit log opens without a complaint about its name.
    await ann.goes("/audit");
    await ann.sees("bob");
    await ann.goes("ops");
    await ann.says("after the audit log");
    await ann.sees("after the audit log");
    await ann.goes("/audit");
    assert.doesNotMatch(await text_of(ann.page, "#log"), /room name/);

    // Only the browser's test profile stands in the way of installing the app.
    const devtools = await ann.context.newCDPSession(ann.page);
    const { errors, manifest } = await devtools.send("Page.getAppManifest");
    assert.deepEqual([errors, manifest.startUrl], [[], `http://127.0.0.1:${http[0]}/`]);
    const { installabilityErrors } = await devtools.send("Page.getInstallabilityErrors");
    assert.deepEqual(
      installabilityErrors.filter(({ errorId }) => errorId !== "in-incognito"),
      [],
    );
    for (const source of [manifest.icons[0].url, await ann.page.getAttribute("[rel=apple-touch-icon]", "href")]) {
      await until("the icon loads", () =>
        ann.page.evaluate(
          (src) =>
            Object.assign(new Image(), { src })
              .decode()
              .then(() => true),
          source,
        ),
      );
    }
  } finally {
    await end();
  }
}

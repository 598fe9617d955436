// Bots and scripts next to their owner, the ways out of the login form, and logging out during an outage.

import assert from "node:assert/strict";
import { cluster, person, text_of, until } from "./stage.mjs";

const password = "correct horse battery";

/**
 * @param {any} page
 * @param {string} scope
 * @returns {Promise<Record<string, string>>} The headers that present a new token.
 */
async function create_token(page, scope) {
  await page.click("#settings");
  await page.getByRole("link", { name: "Integrations and tokens" }).click();
  await page.getByLabel("Label").fill(`deploy ${scope}`);
  await page.getByLabel("Access").selectOption(scope);
  await page.getByRole("button", { name: "Create token" }).click();
  const token = await page.locator("#token code").textContent();
  await page.keyboard.press("Escape");
  return { Authorization: `Bearer ${token}` };
}

/**
 * @param {any} servers
 * @param {any} ann
 * @returns {Promise<void>}
 */
async function bots_and_scripts({ post }, ann) {
  const [bot, script] = [await create_token(ann.page, "post"), await create_token(ann.page, "write")];
  await ann.says("my typo");
  await ann.shows("#log", /my typo/);
  assert.ok((await post("ops", "by the bot", bot)).ok && (await post("ops", "by the script", script)).ok);
  await ann.page.reload();
  await ann.sees("by the script");
  await ann.shows("#log .heading:has(.badge)", /^deploy-post Bot /);
  await ann.pictured("bot");
  await ann.says("/undo");
  await ann.presses("Delete");
  await ann.shows("#log", /Message deleted.*by the bot.*by the script/s);
  await ann.goes("lobby");
  await post("ops", "deploy failed", bot);
  await ann.shows("#side", /ops\D*1/);
}

/** @returns {Promise<void>} */
export default async function () {
  const servers = await cluster('auth = "closed"');
  /** @type {(line: string) => void} */
  const operator = (line) => servers.program("syncnetctl", [...line.split(" "), "--config", "cluster.toml"]);
  try {
    ["user add ann", "user add bob", "config set explicit_rooms true"].forEach(operator);
    const ann = await person("ann", servers.http[0], { password });
    await bots_and_scripts(servers, ann);
    operator("user password ann");
    await ann.page.locator("#side").getByText("account notices", { exact: true }).click();
    await ann.sees("gave ann another password");
    await ann.pictured("password-notice");

    const second = await person("ann", servers.http[0], { password, room: "join=USED-UP" });
    await second.shows("#me", /^ann$/);
    await second.shows("#side", /account notices/);
    operator("user suspend ann");
    const { page } = second;
    await second.shows(".welcome .fault", /suspended/);
    await page.fill("#name", "bob");
    await page.fill("#password", password);
    await page.keyboard.press("Enter");
    await second.shows("#me", /^bob$/);
    await second.shows("#health", /3 of 3 online/);
    assert.doesNotMatch(await text_of(page, "#side"), /account notices/);

    await second.goes("ops");
    await second.sees("deploy failed");
    const away = await second.context.newPage();
    await away.goto(page.url());
    await away.getByText("deploy failed").first().waitFor();
    await away.goto(new URL("healthz", page.url()).href);
    const key = await page.evaluate(() => JSON.parse(localStorage.getItem("syncnet.key")));
    [1, 2].forEach((n) => servers.running[n].kill("SIGKILL"));
    await second.shows("#band", /No quorum/);
    await page.click("#settings");
    await page.getByRole("button", { name: "Log out" }).click();
    await second.shows("dialog.welcome", /could not record the logout/);
    await second.pictured("logout-without-quorum");
    await until("the browser is cleared", async () => {
      const stored = await away.evaluate(() => JSON.stringify([{ ...localStorage }, { ...sessionStorage }]));
      return !stored.includes(key) && !stored.includes("deploy failed");
    });
    // The restart makes the server forget the request, so only the browser can complete the logout.
    const token = `syncnet_${Buffer.from(key, "hex").toString("base64url")}`;
    /** @type {() => Promise<number>} */
    const status = async () =>
      (await fetch(new URL("/ops/json?poll=1", page.url()), { headers: { authorization: `Bearer ${token}` } })).status;
    assert.equal(await status(), 200);
    servers.running[0].kill("SIGKILL");
    await new Promise((done) => servers.running[0].once("exit", done));
    [0, 1].forEach((n) => servers.again(n));
    await second.shows("dialog.welcome", /The logout is complete/);
    await until("the key is rejected", async () => (await status()) === 401);
  } finally {
    await servers.end();
  }
}

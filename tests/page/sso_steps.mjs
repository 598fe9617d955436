// The steps that the scenarios of single sign-on share, whichever provider they use.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { appendFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { browser, syncnetd, text_of, until } from "./stage.mjs";

export const CONFIG = `auth = "closed"\n[tls]\ncertificate_file = "tls/server.crt"\nkey_file = "tls/server.key"`;

/** @type {(page: any, name: string | RegExp) => Promise<void>} */
export const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

/** @type {(page: any, name: string) => Promise<void>} */
export const is_logged_in = async (page, name) => {
  /** @type {() => Promise<string | null>} */
  const account = () => page.evaluate(() => JSON.parse(localStorage.getItem("syncnet.account")));
  await until(
    `${name} is logged in`,
    async () => (await account()) === name && page.isHidden("dialog.welcome[open]"),
  ).catch(async (error) =>
    assert.fail(`${error.message}, at ${page.url()}: ${await text_of(page, "dialog, .error-code")}`),
  );
  assert.doesNotMatch(page.url(), /code=|pair=/);
};

/** @type {(url: string) => Promise<any>} */
export const new_device = async (url) => {
  const page = await browser.newPage({ viewport: { width: 1360, height: 860 } });
  page.on("pageerror", (error) => assert.fail(error.stack));
  await page.goto(url);
  return page;
};

/**
 * Runs `syncnetctl` as the operator, requires exit status 0, and returns its output.
 * @param {any} servers
 * @param {...string} words
 * @returns {string}
 */
export function syncnetctl({ folder }, ...words) {
  const options = { cwd: folder, encoding: "utf8", env: { HOME: folder } };
  const program = join(dirname(syncnetd), "syncnetctl");
  const { status, stdout, stderr } = spawnSync(program, [...words, "--config", "cluster.toml"], options);
  assert.equal(status, 0, `syncnetctl ${words.join(" ")} exited with ${status}:\n${stdout}${stderr}`);
  return stdout;
}

/**
 * Reloads the servers with a provider.
 * @param {any} servers
 * @param {string} issuer
 * @param {string} secret The content of the secret's file.
 */
export async function add_provider({ folder, running, log }, issuer, secret) {
  writeFileSync(join(folder, "oidc.secret"), secret, { mode: 0o600 });
  const section = `[oidc]\nissuer = "${issuer}"\nclient_id = "syncnet"\nclient_secret_file = "oidc.secret"
    ca_file = "tls/ca.crt"\nscopes = ["profile", "groups"]
    allow = { groups = ["staff", "chat-admins"] }\nadmin = { groups = "chat-admins" }`;
  appendFileSync(join(folder, "cluster.toml"), section);
  running.forEach((server) => server.kill("SIGHUP"));
  await until("the servers have reloaded", () => log().match(/configuration file: oidc/g)?.length === 3);
}

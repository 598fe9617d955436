// A closed cluster with the administrator ann and a mock pager, and the steps that the administration scenarios share.

import { json } from "node:stream/consumers";
import assert from "node:assert/strict";
import { audit } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { push_service } from "./push_service.mjs";
import { cluster, person } from "./stage.mjs";

/** @typedef {Awaited<ReturnType<typeof person>>} User */
/** @typedef {{servers: Awaited<ReturnType<typeof cluster>>, ann: User, pages: any[]}} Team */

/**
 * @param {(team: Team) => Promise<void>} scenario
 * @returns {Promise<void>}
 */
export async function with_team(scenario) {
  const pages = [];
  const pager = await push_service((request, response) =>
    json(request)
      .then(({ data }) => pages.push(data))
      .then(
        () => response.end(),
        () => response.destroy(),
      ),
  );
  const endpoint = `name = "pager"\nurl = "${pager.origin}/"\nsecret_file = "${pager.folder}/hook.secret"`;
  let servers;
  try {
    servers = await cluster(`auth = "closed"\n${pager.settings}[[endpoint]]\n${endpoint}\nusers = ["*"]\n`);
    servers.program("syncnetctl", ["user", "add", "ann", "--admin", "--config", "cluster.toml"]);
    await scenario({ servers, pages, ann: await person("ann", servers.http[0], { password: PASSWORD }) });
  } finally {
    await servers?.end();
    pager.close();
  }
}

/** @type {(scope: any, name: string) => Promise<void>} */
export const press = (scope, name) => scope.getByRole("button", { name, exact: true }).click();

/** @type {(scope: any, name: string) => Promise<void>} */
export const confirm = (scope, name) => press(scope, name).then(() => press(scope, `Confirm ${name.toLowerCase()}`));

/**
 * Audits what a page shows on a desktop, and on a phone with the dark theme.
 * @param {any} page
 * @param {string} screen
 */
export async function audit_widths(page, screen) {
  const desktop = page.viewportSize();
  await audit(page, screen);
  await page.setViewportSize({ width: 390, height: 844 });
  await page.emulateMedia({ colorScheme: "dark", reducedMotion: "reduce" });
  await audit(page, `${screen}-phone`);
  const overflows = await page
    .locator("dialog[open], #settings-scroll")
    .evaluateAll((all) => all.some((it) => it.scrollWidth > it.clientWidth));
  assert.ok(!overflows, `${screen} is wider than a phone`);
  await page.emulateMedia({ colorScheme: "light" });
  await page.setViewportSize(desktop);
}

/**
 * Adds an account, and logs it in with another browser.
 * @param {Team} team
 * @param {string} name
 * @returns {Promise<User>}
 */
export async function add_user({ ann, servers }, name) {
  await ann.settings("Users");
  await ann.page.getByLabel("Username").fill(name);
  await ann.page.getByLabel("Password").fill(PASSWORD);
  await press(ann.page, "Add user");
  await ann.page.getByLabel(`Manage ${name}`).waitFor();
  return person(name, servers.http[0], { password: PASSWORD });
}

/**
 * Opens the dialog of an account or an integration.
 * @param {User} administrator
 * @param {string} name
 * @param {string} [hasText] Distinguishes the tokens of an integration.
 */
export async function manage({ page, settings }, name, hasText = name) {
  if (await page.isVisible("dialog[open]")) await press(page, "Close");
  await settings(name.endsWith("[bot]") ? "All integrations" : "Users");
  await press(page.locator(".listing li", { hasText }), `Manage ${name}`);
}

/**
 * @param {User} user
 * @param {string} [tool]
 * @returns {Promise<string>} The token of a new webhook for ops.
 */
export async function connect_tool({ page, settings }, tool = "alertmanager") {
  await settings("Integrations and tokens");
  await page.getByLabel("Tool").selectOption(tool);
  await page.getByLabel("Posts to").selectOption("ops");
  await press(page, "Create webhook URL");
  return page.locator("#webhook code").last().textContent();
}

/**
 * @param {User} user
 * @param {string} scope Also its label.
 * @returns {Promise<string>} A personal token for all rooms.
 */
export async function create_token({ page, settings }, scope) {
  await settings("Integrations and tokens");
  await page.getByLabel("Label").fill(scope);
  await page.getByRole("combobox", { name: "Access" }).selectOption(scope);
  await press(page, "Create token");
  return page.textContent("#token code");
}

/**
 * @param {User} user
 * @param {string} recipient It is paged only while the user is on duty.
 */
export async function add_pager({ page, settings, shows }, recipient) {
  await settings("Notifications");
  await page.fill("#recipient", recipient);
  await page.getByLabel("When").selectOption("duty");
  await press(page, "Add destination");
  await shows("#destinations tr", new RegExp(recipient));
}

/**
 * Sends a GET request, or with a body a POST request.
 * @param {number} port
 * @param {string} token
 * @param {string} [path]
 * @param {object} [body]
 * @returns {Promise<number>}
 */
export async function status_of(port, token, path = "ops/json?poll=1", body = undefined) {
  const headers = { Authorization: `Bearer ${token}`, "Content-Type": "application/json" };
  const post = body && { method: "POST", body: JSON.stringify(body) };
  return (await fetch(`http://127.0.0.1:${port}/${path}`, { headers, ...post })).status;
}

/**
 * Sends a notification to ops, as Alertmanager does.
 * @param {number} port
 * @param {string} token
 * @param {string} alertname
 * @param {string} [status]
 * @returns {Promise<number>}
 */
export function send_alert(port, token, alertname, status = "firing") {
  const labels = { alertname, severity: "critical" };
  const group = { groupKey: `{}:{alertname="${alertname}"}`, groupLabels: { alertname }, commonLabels: labels };
  const alerts = [{ status, labels, startsAt: "2026-01-01T00:00:00Z" }];
  return status_of(port, token, "hooks/alertmanager/ops", { version: "4", status, ...group, alerts });
}

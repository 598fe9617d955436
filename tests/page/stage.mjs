// Three servers, a browser, and people in it.

import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { randomBytes, randomInt } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";

export const [modules, syncnetd, chromium, firefox, pictures] = process.argv.slice(2);
const PATIENCE = 20_000;

// Below the ephemeral range, from which any client could take a port before its server binds it, or while it restarts.
// The Rust tests use the ports below these.
const PORTS = [28_000, 32_000];
const assigned_ports = new Set();

/** Returns free ports that no earlier call has returned. */
export async function free_ports(count) {
  const ports = [];
  while (ports.length < count) {
    const port = randomInt(...PORTS);
    if (assigned_ports.has(port)) continue;
    assigned_ports.add(port);
    const is_free = await new Promise((done) => {
      const server = createServer().once("error", () => done(false));
      server.listen(port, "127.0.0.1", () => server.close(() => done(true)));
    });
    if (is_free) ports.push(port);
  }
  return ports;
}

/** Tries until it is so. */
export async function until(what, holds, patience = PATIENCE) {
  for (const end = Date.now() + patience; Date.now() < end; ) {
    if (await Promise.resolve(holds()).catch(() => false)) return;
    await new Promise((done) => setTimeout(done, 50));
  }
  assert.fail(`timed out waiting until ${what}`);
}

/**
 * Starts a cluster of three. `chat` follows [chat] in its configuration, and may start other sections. `server` returns
 * the address settings of a server, given its index and HTTP port. `build` is the `syncnetd` that it starts with.
 */
export async function cluster(chat = "", server = () => 'host = "127.0.0.1"', cluster_name = "page", build = syncnetd) {
  const folder = mkdtempSync(join(tmpdir(), "syncnet-page-"));
  const ports = await free_ports(12);
  const names = ["client_port", "http_port", "heartbeat_port", "peer_port"];
  const servers = [0, 1, 2].map((n) => `[[server]]\nid = "server${n + 1}"\nring_position = ${n + 1}\n${server(n, ports[4 * n + 1])}\n`
    + names.map((name, at) => `${name} = ${ports[4 * n + at]}\n`).join(""));
  writeFileSync(join(folder, "secret"), randomBytes(32).toString("base64"), { mode: 0o600 });
  writeFileSync(join(folder, "cluster.toml"), `[cluster]\nname = "${cluster_name}"\nsecret_file = "secret"\n[chat]\n${chat}\n${servers.join("")}`);
  if (chat.includes("[tls]")) execFileSync(join(dirname(syncnetd), "syncnetctl"), ["cert", "--config", "cluster.toml"], { cwd: folder });
  let log = "";
  const start = (n, daemon = build) => {
    // scripts/test/stalls.sh sets the wrapper.
    const [program, ...args] = [process.env.SYNCNET_SERVER_WRAPPER, daemon].filter(Boolean);
    const child = spawn(program, [...args, "--config", "cluster.toml", "--server-id", `server${n + 1}`, "--data-dir", `server${n + 1}`],
      { cwd: folder, stdio: ["ignore", "ignore", "pipe"] });
    child.stderr.on("data", (text) => (log += text));
    return child;
  };
  const running = [0, 1, 2].map((n) => start(n));
  const http = [1, 5, 9].map((at) => ports[at]);
  const kill = () => running.forEach((server) => server.kill("SIGKILL"));
  // An error in an event handler ends the process without running the scene's `finally`.
  process.once("exit", kill);
  const end = async () => {
    process.off("exit", kill);
    kill();
    await Promise.all(running.map((server) => server.exitCode ?? server.signalCode ?? new Promise((done) => server.once("exit", done))));
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    await until("the cluster is formed", async () => (await fetch(`http://127.0.0.1:${http[0]}/readyz`)).ok);
  } catch (error) {
    await end();
    throw error;
  }
  /** Runs a program of ours, at the first server. */
  const program = (name, words, input = "") => execFileSync(join(dirname(syncnetd), name), ["-s", `127.0.0.1:${ports[0]}`, ...words], {
    cwd: folder, input, encoding: "utf8", env: { ...process.env, HOME: folder, SYNCNET_PASSWORD: "correct horse battery" }, stdio: ["pipe", "ignore", "inherit"],
  });
  return { http, clients: [0, 4, 8].map((at) => ports[at]), folder, log: () => log, program, running, end, again: (n, daemon) => (running[n] = start(n, daemon)), post: (path, body, headers) =>
    fetch(`http://127.0.0.1:${http[1]}/${path}`, { method: "POST", body, headers }) };
}

/** Returns the `syncnetd` of a release, by default 0.2.0, which it builds if necessary, or nothing without the git history. */
export function released_build(commit = "8a66258") {
  const { status, stdout } = spawnSync("scripts/release/build_release.sh", [commit], { encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });
  return status === 0 ? join(stdout.trim(), "syncnetd") : undefined;
}

export const { chromium: browsers } = await import(pathToFileURL(join(modules, "playwright-core/index.mjs")).href);
export const browser = await browsers.launch({ executablePath: chromium, args: [
  "--disable-background-networking", "--no-proxy-server", "--host-resolver-rules=MAP *.example.org 127.0.0.1", "--ignore-certificate-errors",
] });

/** Returns the texts of all elements that match, one a line. */
export const text_of = (page, selector) =>
  page.evaluate((one) => [...document.querySelectorAll(one)].map((element) => element.textContent).join("\n"), selector);

/** Waits until they match a pattern. */
export const shows = (page, selector, pattern) =>
  until(`${selector} matches ${pattern}`, async () => pattern.test(await text_of(page, selector))).catch(async (error) => {
    if (pictures) await page.screenshot({ path: join(pictures, "failure.png") });
    throw new Error(`${error.message}, which has: ${(await text_of(page, selector)).slice(-1000)}`);
  });

/**
 * Selects an action of a message, in its toolbar or in the More menu.
 * @param {any} row A locator.
 * @param {string} label
 */
export async function act(row, label) {
  const is_in_toolbar = ["React", "Reply"].includes(label);
  await row.locator(".row").hover({ position: { x: 4, y: 4 } });
  await row.locator(`.acts [aria-label=${is_in_toolbar ? label : "More"}]`).click();
  const names = is_in_toolbar ? [] : label === "Delete" ? [label, "Confirm delete"] : [label];
  for (const name of names) await row.page().getByRole("menuitem", { name, exact: true }).click();
}

/** Logs in a new user, at a port or a URL. */
export async function person(name, place, { room = "ops", password = "", init, using = browser, ...how } = {}) {
  const context = await using.newContext({ viewport: { width: 1360, height: 860 }, ...how });
  if (init) await context.addInitScript(init);
  const page = await context.newPage();
  page.setDefaultTimeout(PATIENCE);
  page.on("pageerror", (error) => assert.fail(`${name}'s page: ${error.stack}`));
  const sockets = [];
  page.on("websocket", (socket) => sockets.push(socket.url()));
  await page.goto(`${typeof place === "number" ? `http://127.0.0.1:${place}/` : place}#${room}`);
  await page.fill("#name", name);
  if (password) await page.fill("#password", password);
  await page.keyboard.press("Enter");
  await until(`${name} is logged in`, async () => {
    if (await page.isVisible(".offered button")) await page.click(".offered button");
    else return page.isHidden("dialog.welcome[open]");
    await page.waitForSelector("dialog.welcome[open]", { state: "hidden" });
  });
  const title = () => page.evaluate(() => document.querySelector("#title").textContent);
  if (!room.includes("=")) {
    await until(`${name} is in ${room}`, async () => {
      // Whoever comes first makes it.
      const make = page.getByText("Create public room");
      if (await make.isVisible()) await make.click();
      return (await title()) === room;
    });
  }
  const texts = () => page.evaluate(() => Array.from(document.querySelectorAll("#log .text"), (text) => text.textContent));
  return {
    page, context, title, texts, sockets, shows: (selector, pattern) => shows(page, selector, pattern),
    sees: (text) => until(`${name} sees ${text}`, async () => (await texts()).some((shown) => shown.includes(text))),
    says: async (text, box = "#text") => {
      await page.fill(box, text);
      await page.keyboard.press("Enter");
    },
    opens_thread: async (text) => {
      await act(page.locator("#log > li", { hasText: text }).first(), "Reply");
      await page.waitForSelector("#thread-text");
    },
    presses: (name) => page.getByRole("button", { name, exact: true }).click(),
    /** Opens a section of the settings. */
    settings: async (section = "Profile") => {
      await page.click("#settings");
      await page.locator("#settings-nav a", { hasText: section }).click();
    },
    /** Selects an item in the menu of a button. */
    chooses: async (button, name) => {
      await page.click(button);
      await page.getByRole("menuitem", { name, exact: true }).click();
    },
    goes: async (to, choice = to) => {
      await page.keyboard.press("Control+k");
      await page.fill("#wanted", to);
      await page.locator("#choices li", { hasText: choice }).first().click();
      await until(`${name} is in ${to}`, async () => (await title()) === to);
    },
    pictured: (as) => pictures && page.screenshot({ path: join(pictures, `${as}.png`) }),
  };
}

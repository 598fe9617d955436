// Kills the leader during an incident, and saves pictures of the terminal chat, `syncnetctl watch` and the cluster view.
// Run it with scripts/test/screenshot.sh.

import { execFileSync } from "node:child_process";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { browser, cluster, person, pictures, syncnetd, until } from "./stage.mjs";

const COLUMNS = 80;
/** Delay between messages, so that the failover is visible on the cluster view's time axis. */
const PAUSE_MS = 25_000;
/** The colors of the SGR codes 30 to 37. */
const COLORS = ["#555", "#f87171", "#86efac", "#fcd34d", "#93c5fd", "#f0abfc", "#67e8f9", "#eee"];

/** Runs the scenario and saves terminal.png, watch.png and cluster.png in the PICTURES directory. */
export default async function failover_pictures() {
  const { http, clients, folder, running, end } = await cluster("", undefined, "syncnet");
  const env = { PATH: `${dirname(syncnetd)}:${process.env.PATH}`, HOME: folder, LANG: "C.UTF-8", TZ: "UTC" };
  /** @type {(program: string, words: string[], input?: string) => string} */
  const run = (program, words, input) => execFileSync(program, words, { env, input, cwd: folder, encoding: "utf8" });
  /** @type {(...words: string[]) => string} */
  const tmux = (...words) => run("tmux", ["-S", join(folder, "tmux"), "-f", "/dev/null", ...words]);
  /** @type {(name: string) => string} */
  const screen = (name) => tmux("capture-pane", "-e", "-p", "-t", name);
  /** @type {(name: string, text: string) => Promise<void>} */
  const shows = (name, text) => until(`${name} shows ${text}`, () => screen(name).includes(text));
  /** @type {(line: string) => Promise<string>} */
  const type = (line) => sleep(PAUSE_MS, tmux("send-keys", "-t", "terminal", line, "Enter"));
  const [first, , leader] = clients.map((port) => `127.0.0.1:${port}`);
  /** @type {(user: string, options: string[], text: string) => Promise<string>} */
  const send = (user, options, text) =>
    sleep(PAUSE_MS, run("syncnet", ["send", "-s", first, "-u", user, "--multiline", ...options, "ops"], text));
  const commands = {
    terminal: `export SYNCNET_KEY_FILE=key SYNCNET_PASSWORD='correct horse'
      syncnet login -s ${leader} --new ann >/dev/null 2>&1 && exec syncnet -s ${leader} -u ann ops`,
    watch: `syncnetctl watch -i 1 -s ${first}`,
  };

  try {
    const eve = await person("eve", http[0], { timezoneId: "UTC", viewport: { width: 1360, height: 860 } });
    for (const [name, command] of Object.entries(commands)) {
      tmux("new-session", "-d", "-s", name, "-x", `${COLUMNS}`, "-y", name === "watch" ? "16" : "24", command);
    }
    try {
      await shows("terminal", "you are in ops");
      await send("cron", ["--replace", "disk", "--priority", "5", "--title", "db1"], "the disk is 97% full");
      await type("/take db1");
      const cause = "Last night's backup left its temporary files behind. It was uploaded, so they can be deleted:";
      await send("bob", [], `${cause}\n310G  /var/lib/postgresql\n148G  /var/tmp/backup`);
      running[2].kill("SIGKILL");
      await shows("terminal", "reconnected to");
      await type("Deleted. We just lost a chat server too.");
      await send("cron", ["--replace", "disk", "--tag", "resolved", "--title", "db1"], "the disk is 66% full");
      await shows("watch", "DEGRADED");
      for (const name of Object.keys(commands)) await save_terminal(name, screen(name));
    } finally {
      tmux("kill-server");
    }
    await eve.page.click("#to-cluster");
    await eve.shows("#cluster", /server3 is offline/);
    await eve.page.mouse.move(0, 0);
    await eve.page.evaluate(() => (document.body.style.fontFamily = "Inter, system-ui, sans-serif"));
    await eve.pictured("cluster");
  } finally {
    await end();
  }
}

/**
 * Draws a captured screen with its colors.
 * @param {string} name
 * @param {string} screen
 */
async function save_terminal(name, screen) {
  let style = "";
  const spans = `0m${screen.trimEnd()}`.split("\x1b[").map((part) => {
    const end = part.indexOf("m");
    for (const code of part.slice(0, end).split(";").map(Number)) {
      if (code === 0) style = "";
      else if (code === 1) style += "font-weight:bold;";
      else if (code === 2) style += "opacity:.65;";
      else if (code >= 30 && code <= 39) style += `color:${COLORS[code - 30] ?? "inherit"};`;
    }
    const text = part.slice(end + 1);
    return `<span style="${style}">${text.replaceAll("&", "&amp;").replaceAll("<", "&lt;")}</span>`;
  });
  const page = await browser.newPage();
  const frame = `width:${COLUMNS}ch;padding:16px;background:#16181d;color:#e5e7eb;font:15px/22px 'DejaVu Sans Mono',monospace`;
  await page.setContent(`<pre style="${frame}">${spans.join("")}</pre>`);
  await page.locator("pre").screenshot({ path: join(pictures, `${name}.png`) });
}

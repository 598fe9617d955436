// A browser that has seen only the survivor of a takeover still finds the other servers once the survivor is gone.

import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { dirname, join } from "node:path";
import { cluster, person, shows, syncnetd, until } from "./stage.mjs";

/** @returns {Promise<void>} */
export default async function takeover() {
  const { folder, http, running, again, end, post } = await cluster();
  /** @type {(line: string) => string} */
  const ctl = (line) =>
    execFileSync(join(dirname(syncnetd), "syncnetctl"), [...line.split(" "), "--config", "cluster.toml"], {
      cwd: folder,
      encoding: "utf8",
      stdio: "pipe",
    });
  /** @type {(index: number) => Promise<unknown>} */
  const kill = (index) => {
    running[index].kill("SIGKILL");
    return once(running[index], "exit");
  };
  try {
    const mara = await person("mara", http[0], { viewport: { width: 390, height: 800 } });
    await mara.says("before");
    await mara.sees("before");
    await mara.page.evaluate(() => navigator.serviceWorker.ready);
    await Promise.all([0, 1, 2].map(kill));
    ctl("restore --take-over --server-id server1 --data-dir server1");
    again(0);
    await shows(mara.page, "#log", /before.*history has changed/s);
    await mara.says("alone");
    await mara.sees("alone");
    // The server's own document lists no other server now.
    await mara.page.reload();
    await mara.sees("alone");
    await mara.pictured("takeover-alone");
    const address = mara.page.url();
    await mara.page.close();

    for (const index of [1, 2]) {
      ctl(`rejoin --server-id server${index + 1} --data-dir server${index + 1}`);
      again(index);
    }
    await until("all three vote", () => ctl("member list").includes("\n3 voters"));
    await kill(0);
    await until("a post succeeds", async () => (await post("ops", "without the survivor")).ok);
    const page = await mara.context.newPage();
    await page.goto(address);
    await until("the new tab has found a server", async () => {
      // The tab reloads itself once, to be allowed to connect.
      const text = await page.textContent("#log").catch(() => "");
      return text?.includes("without the survivor");
    });
  } finally {
    await end();
  }
}

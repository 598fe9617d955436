// A tab that has followed a restore does not go back to a leftover server of the old cluster.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { cluster, person, shows, syncnetd, until } from "./stage.mjs";

/** @returns {Promise<void>} */
export default async function survivor() {
  const { folder, http, running, again, end } = await cluster();
  /** @type {(line: string) => Buffer} */
  const ctl = (line) =>
    execFileSync(join(dirname(syncnetd), "syncnetctl"), [...line.split(" "), "--config", "cluster.toml"], {
      cwd: folder,
      stdio: "pipe",
    });
  /** @type {(index: number) => Promise<unknown>} */
  const kill = (index) => {
    running[index].kill("SIGKILL");
    return once(running[index], "exit");
  };
  try {
    const mara = await person("mara", http[0]);
    await mara.says("kept");
    await mara.sees("kept");
    ctl("backup create backup");
    await mara.says("lost");
    await mara.sees("lost");
    await Promise.all([0, 1, 2].map(kill));
    rmSync(join(folder, "server3"), { recursive: true });
    ctl("restore --from backup --server-id server3 --data-dir server3 --keep-credentials");
    again(2);
    await shows(mara.page, "#log", /kept.*history has changed/s);
    await mara.says("restored");
    await mara.sees("restored");

    let visits = 0;
    mara.page.on("websocket", (socket) => {
      if (!socket.url().includes(`:${http[0]}/`)) return;
      socket.once("framereceived", () => socket.on("close", () => (visits += 1)));
    });
    again(0);
    await kill(2);
    await until("the tab has left the survivor", () => visits > 0);
    const messages = (await mara.texts()).filter((text) => /^(lost|restored)$/.test(text));
    assert.deepEqual(messages, ["restored"]);
    again(2);
    await mara.says("back");
    await mara.sees("back");
  } finally {
    await end();
  }
}

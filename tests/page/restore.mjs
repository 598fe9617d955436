// An open tab outlives a restore from copies of the data directories, and then the replacement of all its servers.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { cluster, free_ports, person, syncnetd, until } from "./stage.mjs";

const IDS = ["server1", "server2", "server3"];

/**
 * Starts `server4` as a replica.
 * @param {string} folder
 * @returns {Promise<import("node:child_process").ChildProcess>}
 */
export async function start_replica(folder) {
  const shared = readFileSync(join(folder, "cluster.toml"), "utf8");
  const ports = await free_ports(4);
  const lines = ["client", "http", "heartbeat", "peer"].map((name, index) => `${name}_port = ${ports[index]}\n`);
  const own = `[[server]]\nid = "server4"\nring_position = 4\nhost = "127.0.0.1"\n${lines.join("")}`;
  writeFileSync(join(folder, "server4.toml"), shared.split("[[server]]")[0] + own);
  const via = `127.0.0.1:${[...shared.matchAll(/client_port = (\d+)/g)][1][1]}`;
  const options = ["--config", "server4.toml", "--server-id", "server4", "--data-dir", "server4"];
  return spawn(syncnetd, [...options, "--join", via, "--replica"], { cwd: folder, stdio: "ignore" });
}

/** @returns {Promise<void>} */
export default async function restore() {
  const { folder, http, running, again, program, end } = await cluster();
  let replica;
  try {
    const mara = await person("mara", http[0]);
    /** @type {(id: string, text: string) => Promise<void>} */
    const shows = (id, text) => until(text, async () => (await mara.page.textContent(id)).includes(text));
    await mara.says("kept");
    await mara.sees("kept");
    running.forEach((server) => server.kill("SIGSTOP"));
    IDS.forEach((id) => execFileSync("cp", ["-a", id, `${id}.copy`], { cwd: folder }));
    running.forEach((server) => server.kill("SIGCONT"));
    program("syncnet", ["-u", "bot", "send", "ops"], "old1\nold2\n");
    await mara.sees("old2");

    running.forEach((server) => server.kill("SIGKILL"));
    await Promise.all(running.map((server) => server.signalCode ?? once(server, "exit")));
    await mara.says("queued");
    IDS.forEach((id, index) => {
      rmSync(join(folder, id), { recursive: true });
      renameSync(join(folder, `${id}.copy`), join(folder, id));
      again(index);
    });
    program("syncnet", ["-u", "bot", "send", "ops"], "new1\nnew2\nnew3\n");
    await shows("#log", "history has changed");
    await mara.sees("new3");
    const messages = (await mara.texts()).filter((text) => /^(kept|old\d|new\d|queued)$/.test(text));
    assert.deepEqual(messages, ["kept", "new1", "new2", "new3"]);
    assert.equal(await mara.page.inputValue("#text"), "queued", "the unsent message is a draft");

    // The page's own server is gone before the new one appears, so no server can send a new policy.
    running[0].kill("SIGKILL");
    const reloaded = mara.page.waitForEvent("load");
    replica = await start_replica(folder);
    await reloaded;
    await until("the draft is back", async () => (await mara.page.inputValue("#text")) === "queued");
    await mara.page.click("#to-cluster");
    await shows("#cluster table", "server4 replica");
    await shows("#cluster", "no further failures until server1 is back");

    /** @type {(...words: string[]) => Buffer} */
    const member = (...words) =>
      execFileSync(join(dirname(syncnetd), "syncnetctl"), ["member", ...words, "--config", "cluster.toml"], {
        cwd: folder,
        stdio: "pipe",
      });
    member("replace", "server1", "server4");
    member("remove", "server2", "server3");
    await shows("#cluster", "Healthy. server4 is the leader");
    await mara.goes("ops");
    await mara.page.keyboard.press("Enter");
    await mara.sees("queued");
    await shows("#sentence", "Connected to server4");
    await shows("#health", "1 of 1 online");
  } finally {
    replica?.kill("SIGKILL");
    await end();
  }
}

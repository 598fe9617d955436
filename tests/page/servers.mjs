// The cluster at a glance, and handing over the lead.

import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { cluster, person, until } from "./stage.mjs";

export default async function servers() {
  const { folder, http, program, running, again, end } = await cluster();
  try {
    const mara = await person("mara", http[0]);
    const shows = (text) => until(`the page shows ${text}`, async () => (await mara.page.textContent("#cluster")).includes(text));
    await mara.page.click("#to-cluster");
    await shows("Healthy. server3 is the leader");
    await shows("All 3 servers are online. The cluster can tolerate 1 server failure.");

    await until("the lead has rested", async () => {
      const title = await mara.page.textContent("#cluster h1");
      if (title === "Healthy. server1 is the leader") return true;
      await mara.page.selectOption("#heir", "server1", { timeout: 500 });
      await mara.page.click("#hand", { timeout: 500 });
    });
    await shows("Transferred leadership to server1");

    program("syncnetctl", ["config", "set", "ordering", "home", "--config", "cluster.toml", "--timeout", "60"]);
    program("syncnetctl", ["room", "move", "lobby", "server3", "--config", "cluster.toml", "--timeout", "60"]);
    await shows("server311Orders its rooms");
    await shows("Moves and deletions: 1 committed, 0 aborted, 0 open.");

    running[2].kill("SIGKILL");
    await shows("is the leader, server3 is offline");
    await shows("server310The leader stands in");
    await shows("It was a follower, and its rooms paused until the leader stood in. The cluster cannot tolerate another failure.");
    await mara.pictured("cluster");
    const newcomer = await mara.context.browser().newPage();
    await newcomer.goto(`http://127.0.0.1:${http[0]}/`);
    await until("the first visit says so, too", async () => (await newcomer.textContent(".live")).includes("server3 is offline"));
    await newcomer.close();
    again(2);
    await shows("Reconnected after");
    await shows("Healthy");

    // A rotation of the secret in which server1 is forgotten.
    const [old, fresh] = [readFileSync(join(folder, "secret"), "utf8"), "ff".repeat(32)];
    for (const [n, secrets] of [[2, `${old}\nnext:\n${fresh}`], [1, fresh]]) {
      await until("all servers are ready", async () => (await Promise.all(http.map((port) => fetch(`http://127.0.0.1:${port}/readyz`)))).every(({ ok }) => ok));
      writeFileSync(join(folder, "secret"), secrets);
      running[n].kill("SIGKILL");
      await once(running[n], "exit");
      again(n);
    }
    await shows("Warning: no link between server1 and server2");
    await shows("Remedy: check the firewall and the cluster secret of server1 and server2");
    await shows("The cluster can tolerate no further failures");
    await until("the cluster is not called healthy", async () => !(await mara.page.textContent("#cluster h1")).includes("Healthy"));

    // Also without a majority, in a tab that has never had a session.
    running[0].kill("SIGKILL");
    running[2].kill("SIGKILL");
    await shows("No quorum");
    const page = await mara.context.newPage();
    await page.goto(`http://127.0.0.1:${http[0]}/cluster`);
    await until("a new tab shows it", async () => (await page.textContent("#cluster")).includes("Acknowledged messages are safe."));
  } finally {
    await end();
  }
}

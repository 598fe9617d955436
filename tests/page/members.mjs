// An administrator promotes and removes members in the cluster view, and the servers reject what is unsafe.

import assert from "node:assert/strict";
import { once } from "node:events";
import { audit_widths } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { start_replica } from "./restore.mjs";
import { cluster, person, until } from "./stage.mjs";
import { request } from "./traffic.mjs";

/** @returns {Promise<void>} */
export default async function members() {
  const { http, clients, folder, program, running, end } = await cluster();
  try {
    program("syncnetctl", ["user", "add", "mara", "--admin", "--config", "cluster.toml"]);
    // An open page would reload to learn the new address.
    running.push(await start_replica(folder));
    await until("server4 has joined", async () =>
      (await (await fetch(`http://127.0.0.1:${http[2]}/metrics`)).text()).includes('role="replica"} 1'),
    );
    const mara = await person("mara", http[2], { password: PASSWORD });
    const jonas = await person("jonas", http[1], { password: PASSWORD });
    const { page, presses, shows } = mara;
    /** @type {(action: string, id: string) => Promise<void>} */
    const change = (action, id) => presses(`${action} ${id}`).then(() => presses(action));

    await jonas.page.click("#to-cluster");
    await jonas.shows("#cluster", /Healthy/);
    const { index: base } = await request(mara, http[2], { type: "members" });
    for (const [user, change, code] of [
      [jonas, { remove: ["server1"] }, "not_permitted"],
      [mara, { replace: { old: "server1", new: "server2" } }, "malformed"],
      [mara, { remove: ["server1", "server2", "server3"] }, "rejected"],
    ]) {
      assert.equal((await request(user, http[1], { type: "change_members", base, change })).code, code);
    }
    assert.ok(await jonas.page.isHidden("#members"));
    await jonas.context.close();

    await page.click("#to-cluster");
    await shows("#members", /server4replica · [\d.:]+Promote/);
    running[0].kill("SIGKILL");
    await shows("#members", /server1voter · \S+ · not reachable/);
    await page.locator("#members").scrollIntoViewIfNeeded();
    await audit_widths(page, "cluster-members");
    await presses("Add or replace a server");
    await shows("dialog", new RegExp(`--join 127.0.0.1:${clients[1]}.*member replace server1 NEW_ID`, "s"));
    await audit_widths(page, "member-commands");
    await page.keyboard.press("Escape");

    await change("Remove", "server2");
    await shows("dialog .fault", /Rejected: .*quorum/);
    await audit_widths(page, "member-rejected");
    await page.keyboard.press("Escape");
    await change("Promote", "server4");
    await shows("#members", /server4voter.*server4 is now a voter/);
    await change("Remove", "server1");
    await shows("#members", /server1 was removed. Keep its data directory/);
    // This is the server that the page is connected to.
    await change("Remove", "server3");
    await shows("#members", /server3 was removed, and can be switched off/);
    running[2].kill("SIGKILL");
    await shows("#members b", /^server2\nserver4$/);

    running[3].kill("SIGKILL");
    await once(running[3], "exit");
    await shows("#cluster h1", /No quorum/);
    await change("Remove", "server4");
    await shows("dialog .fault", /Not confirmed.*needs a quorum/);
  } finally {
    await end();
  }
}

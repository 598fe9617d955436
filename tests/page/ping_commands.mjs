// The commands of the monitors dialog work in a shell as they are shown, also while servers are down.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { copyFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { audit_widths } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { act, cluster, person, syncnetd } from "./stage.mjs";

/** A shell must not interpret any of it. */
const ROOM = "ann's$(false);é";

/** @returns {Promise<void>} */
export default async function ping_commands() {
  const { http, folder, program, running, end } = await cluster(
    '[tls]\ncertificate_file = "tls/server.crt"\nkey_file = "tls/server.key"',
  );
  try {
    program("syncnetctl", ["user", "add", "mara", "--admin", "--config", "cluster.toml"]);
    const [url, options] = [`https://127.0.0.1:${http[1]}/`, { password: PASSWORD, room: ROOM }];
    const mara = await person("mara", url, options);
    const jonas = await person("jonas", url, options);
    copyFileSync(join(folder, "tls/ca.crt"), join(folder, "ca.crt"));
    writeFileSync(join(folder, "your-job"), "#!/bin/sh\necho ran\nexit $CODE\n", { mode: 0o755 });
    /** @type {(command: string, code: number, output?: string) => void} */
    const run = (command, code, output = "ran\n") => {
      const env = { HOME: folder, PATH: `${folder}:${dirname(syncnetd)}:/usr/bin:/bin`, CODE: String(code) };
      const { status, stdout, stderr } = spawnSync("sh", ["-ec", command], { env, encoding: "utf8" });
      assert.deepEqual([status, stdout], [code, output], `${command}\n${stderr}`);
    };
    /** @type {(user: any, label: string) => Promise<string>} */
    const copy = ({ page }, label) => page.getByLabel(label).locator("code").textContent();
    /** @type {(user: any) => Promise<void>} */
    const store_token = async (user) => {
      await user.says("/monitors");
      await user.presses("Set up backup");
      await user.presses("Create token");
      run(await copy(user, "stores the token"), 0, "");
    };

    await mara.says("/monitor backup 24h");
    await mara.sees("backup");
    await mara.says("/monitor backup senders mara");
    await mara.shows("#log", /backup.*backup/s);
    await store_token(mara);
    await mara.shows("#monitor-setup", /posts as backup \[bot\], which belongs to the team/);
    await mara.shows("#monitors", /accepts only mara, backup \[bot\]/);
    const commands = [await copy(mara, "command for syncnet"), await copy(mara, "command for curl")];
    running[0].kill("SIGKILL");
    for (const command of commands) {
      run(command, 3);
      await jonas.shows("title", /\[1 firing\]/);
      run(command, 0);
      await jonas.shows("title", /^(?!.*firing)/);
    }
    await mara.shows("#monitors", /backup is up.*from backup \[bot\]/);
    await audit_widths(mara.page, "ping-commands");
    await mara.says("nobody", "#monitor-senders");
    await mara.shows("#monitor-setup .fault", /no such account/);
    await mara.says("", "#monitor-senders");
    await mara.shows("#monitor-setup", /accepted from everyone/);

    // A member can delete only the output of their own job.
    const alert = jonas.page.locator("#log > li:has(.card)").last();
    await act(alert, "Delete");
    await jonas.shows("#composer", /Not deleted/);
    await store_token(jonas);
    await jonas.page.keyboard.press("Escape");
    run(commands[0], 4);
    await jonas.shows("#log .card.firing", /backup-jonas/);
    await act(alert, "Delete");
    await mara.shows("#log", /Message deleted/);

    running.forEach((server) => server.kill("SIGKILL"));
    for (const command of commands) run(command, 0);
  } finally {
    await end();
  }
}

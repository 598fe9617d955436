// An HTTPS server on loopback that a cluster accepts as a push service.

import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { free_ports, syncnetd } from "./stage.mjs";

/**
 * @param {import("node:http").RequestListener} listener
 * @returns {Promise<{origin: string, settings: string, folder: string, close: () => void}>} `settings` enable Web Push
 *   for this service alone.
 */
export async function push_service(listener) {
  const folder = mkdtempSync(join(tmpdir(), "syncnet-push-"));
  const server_table = 'id = "a", ring_position = 0, host = "127.0.0.1", client_port = 1, heartbeat_port = 2';
  writeFileSync(join(folder, "a.toml"), `cluster.name = "a"\nserver = [{ ${server_table}, peer_port = 3 }]\n`);
  const syncnetctl = join(dirname(syncnetd), "syncnetctl");
  execFileSync(syncnetctl, ["cert", "--config", "a.toml", "--out", "."], { cwd: folder });
  execFileSync(syncnetctl, ["secret", "hook.secret"], { cwd: folder, stdio: "ignore" });
  const [cert, key] = ["server.crt", "server.key"].map((name) => readFileSync(join(folder, name)));
  const [port] = await free_ports(1);
  const server = createServer({ cert, key }, listener).listen(port, "127.0.0.1");
  return {
    origin: `https://127.0.0.1:${port}`,
    settings: `[delivery]\nweb_push = "ops@example.org"\npush_hosts = ["127.0.0.1:${port}"]\nca_file = "${folder}/ca.crt"\n`,
    folder,
    close: () => {
      server.close().closeAllConnections();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

// What can stand between the browser and the servers: the example proxies, port mapping and a slow network.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { until } from "./stage.mjs";

export const TLS = '[tls]\ncertificate_file = "tls/server.crt"\nkey_file = "tls/server.key"';

/**
 * Returns the copy of a proxy that scripts/check unpacked, or else the system's copy, if there is one.
 * @param {string} name
 * @returns {string | undefined}
 */
export function installed(name) {
  return [`target/foreign/usr/sbin/${name}`, `/usr/sbin/${name}`].find(existsSync);
}

/**
 * Starts a proxy with its example configuration.
 * @param {"nginx" | "haproxy"} name
 * @param {{http: number[], folder: string}} cluster
 * @param {number} port
 * @param {[string, string][]} mistakes Texts to replace in the configuration.
 * @returns {Promise<() => Promise<void>>} Stops the proxy.
 */
export async function proxy(name, { http, folder }, port, mistakes = []) {
  let text = readFileSync(name === "nginx" ? "conf/nginx.conf" : "conf/haproxy.cfg", "utf8");
  mistakes.forEach(([correct]) => assert.ok(text.includes(correct), correct));
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path tmp;`);
  for (const [example, actual] of [
    ...mistakes,
    ...http.map((port, n) => [`10.0.0.${n + 1}:8010`, `127.0.0.1:${port}`]),
    ["listen 443", `listen 127.0.0.1:${port}`],
    ["bind :443", `bind 127.0.0.1:${port}`],
    ["/etc/syncnet/", `${folder}/tls/`],
    ["/etc/nginx/tls/public", `${folder}/tls/server`],
    ["/etc/haproxy/tls/", `${folder}/`],
    ["/var/log/nginx/", `${folder}/`],
    ["user haproxy\n    group haproxy", ""],
    ["\nhttp {", `\nhttp { ${temporary.join("")}`],
  ]) {
    text = text.replaceAll(example, actual);
  }
  const file = join(folder, `${name}.conf`);
  writeFileSync(file, text);
  const pem = ["crt", "key"].map((kind) => readFileSync(join(folder, `tls/server.${kind}`), "utf8"));
  writeFileSync(join(folder, "public.pem"), pem.join(""));
  const one_process = "daemon off; master_process off; pid nginx.pid; error_log error.log;";
  const args = name === "nginx" ? ["-g", one_process, "-e", "stderr", "-p", folder, "-c", file] : ["-db", "-f", file];
  const child = spawn(installed(name), args, { stdio: "ignore" });
  const exited = once(child, "exit");
  await until(`${name} listens`, async () => {
    const socket = connect(port, "127.0.0.1");
    await once(socket, "connect");
    return socket.destroy();
  });
  return async () => void (child.kill("SIGKILL"), await exited);
}

/**
 * A network that ports can share. `round_trip` is the delay that it adds, in milliseconds, also to the TCP handshake.
 * `received` is told of the bytes for the client.
 * @typedef {{round_trip: number, bits_per_second?: number, busy_until?: number[],
 *   received?: (bytes: number, is_websocket: boolean) => void}} Link
 */

/**
 * Forwards a port.
 * @param {number} port
 * @param {number} target
 * @param {Link} link
 * @returns {() => Promise<void>} Stops listening.
 */
export function forward(port, target, link = { round_trip: 0 }) {
  const server = createServer((client) => {
    const { round_trip } = link;
    const established = Date.now() + round_trip;
    const upstream = connect(target, "127.0.0.1");
    let is_websocket = false;
    upstream.on("data", (bytes) => link.received?.(bytes.length, (is_websocket ||= bytes.includes("HTTP/1.1 101 "))));
    for (const [direction, from, to] of [
      [0, client, upstream],
      [1, upstream, client],
    ]) {
      let sent = Promise.resolve();
      /** @type {(bytes: number, action: () => void) => void} */
      const later = (bytes, action) => {
        const busy_until = (link.busy_until ??= [0, 0]);
        const duration = (8000 * bytes) / (link.bits_per_second ?? Infinity);
        busy_until[direction] = Math.max(busy_until[direction], Date.now()) + duration;
        const delay = Math.max(busy_until[direction], established) + round_trip / 2 - Date.now();
        const due = new Promise((done) => setTimeout(done, delay));
        sent = sent.then(() => due).then(action);
      };
      from.on("data", (bytes) => later(bytes.length, () => to.write(bytes)));
      from.on("close", () => later(0, () => to.end()));
      from.on("error", () => {});
    }
  }).listen(port, "127.0.0.1");
  return async () => void server.close();
}

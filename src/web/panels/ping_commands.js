// Writes the shell commands with which a job reports to its monitor. Both fail over, run the job even if the cluster is
// down, and exit with the job's code. Neither names a schedule, which would undo a later change in the web UI.

import { BASE, setting, socket_urls } from "../base/site.js";
import { quote } from "../base/snippet.js";

export const JOB = "your-job";

/** @typedef {{room: string, room_id: number, name: string}} Target */

/**
 * The token is kept in a file, because cron logs and mails its command lines.
 * @type {(monitor: Target) => string}
 */
const token_file = ({ room_id, name }) => `~/${quote(`syncnet-${room_id}-${name}.token`)}`;

/** @type {(monitor: Target, token: string) => string} */
export const store_command = (monitor, token) => `(umask 077; echo ${token} > ${token_file(monitor)})`;

/**
 * @param {Target} monitor
 * @returns {string}
 */
export function syncnet_command(monitor) {
  return [
    `SYNCNET_SERVERS=${quote(setting("client-addresses"))}`,
    `SYNCNET_TLS=${quote(setting("client-tls"))}`,
    `SYNCNET_KEY_FILE=${token_file(monitor)}`,
    `syncnet send --run --monitor ${quote(monitor.name)} ${quote(monitor.room)} -- ${JOB}`,
  ].join(" ");
}

/** @returns {boolean} Whether the servers' certificate may be from the cluster's own CA. */
export const needs_ca = () => BASE.protocol === "https:" && setting("client-tls").startsWith("sha256:");

/**
 * @param {Target} monitor
 * @param {{address: string}[]} servers
 * @returns {string}
 */
export function curl_command(monitor, servers) {
  const bases = socket_urls(servers).map((url) => new URL("../..", url.replace(/^ws/, "http")).href.slice(0, -1));
  const path = `/api/v1/ping/${encodeURIComponent(monitor.room)}/${encodeURIComponent(monitor.name)}/`;
  const curl = [
    `curl -fsS -m 10 --retry 2 -o /dev/null${needs_ca() ? " --cacert ~/ca.crt" : ""}`,
    `-H "Authorization: Bearer $(cat ${token_file(monitor)})" "$url"${quote(path)}$code`,
  ].join(" ");
  const urls = [...new Set(bases)].map(quote).join(" ");
  return `(code=0; ${JOB} || code=$?; for url in ${urls}; do ${curl} && break; done; exit $code)`;
}

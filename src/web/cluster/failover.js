// Tests whether this browser can connect to the other servers, so that its user does not find out during an outage. An
// exception for an untrusted certificate covers only one host.

import { BASE, socket_urls } from "../base/site.js";

const TIMEOUT_MS = 15_000;
const RETRY_MS = 2000;
/** The interval for a server that has been found unreachable. */
const RECHECK_MS = 30_000;
/** One failure proves nothing, because the cluster may not have noticed yet that the server is down. */
const FAILURES_MIN = 2;

/** @typedef {"connected" | "reachable" | "unreachable" | "offline" | "not tested yet"} Reachability */

/**
 * @param {string} url
 * @returns {Promise<boolean>}
 */
async function can_connect(url) {
  const socket = new WebSocket(url);
  const is_open = await new Promise((done) => {
    socket.onopen = () => done(true);
    socket.onerror = () => done(false);
    setTimeout(() => done(false), TIMEOUT_MS);
  });
  socket.close();
  return is_open;
}

export class Failover {
  /** Whether the browser has refused the service worker, as it does for an untrusted certificate. */
  lacks_worker = false;
  /** @type {Map<string, Reachability>} */
  servers = new Map();
  /** By URL, for the servers at the first check. The page's policy may block later ones. @type {Map<string, {failures: number, due: number, has_passed: boolean}> | null} */
  #tests = null;

  /** @returns {string[]} The servers that are online, but that this browser cannot connect to. */
  get unreachable() {
    return [...this.servers.keys()].filter((id) => this.servers.get(id) === "unreachable");
  }

  /** @returns {boolean} */
  get is_impossible() {
    return this.unreachable.length > 0 && ![...this.servers.values()].includes("reachable");
  }

  /** @returns {boolean} Whether the browser does not trust the cluster's certificate. */
  get is_untrusted() {
    return this.lacks_worker && BASE.protocol === "https:";
  }

  /** Makes the next check test all servers again. */
  forget() {
    this.#tests?.forEach((test) => Object.assign(test, { failures: 0, due: 0, has_passed: false }));
  }

  /**
   * Starts the tests that are due, and evaluates the earlier ones.
   * @param {import("../client/connection/link.js").Link} link
   * @param {string} connected
   * @param {(server: string) => boolean} is_online According to the cluster.
   */
  check(link, connected, is_online) {
    const urls = socket_urls(link.servers);
    const tests = (this.#tests ??= new Map(urls.map((url) => [url, { failures: 0, due: 0, has_passed: false }])));
    this.servers = new Map();
    for (const [index, { id }] of link.servers.entries()) {
      const test = tests.get(urls[index]);
      if (!test || urls[index] === link.url || !is_online(id)) {
        if (test) test.failures = 0;
        const through_proxy = test ? "reachable" : "not tested yet";
        this.servers.set(id, id === connected ? "connected" : is_online(id) ? through_proxy : "offline");
        continue;
      }
      this.servers.set(
        id,
        test.failures >= FAILURES_MIN ? "unreachable" : test.has_passed ? "reachable" : "not tested yet",
      );
      if (test.due > Date.now()) continue;
      test.due = Infinity;
      can_connect(urls[index]).then((is_reachable) => {
        [test.failures, test.has_passed] = [is_reachable ? 0 : test.failures + 1, is_reachable];
        if (!is_reachable) test.due = Date.now() + (test.failures < FAILURES_MIN ? RETRY_MS : RECHECK_MS);
      });
    }
  }
}

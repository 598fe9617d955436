// Tests whether this browser can connect to the other servers, so that its user does not find out during an outage. An
// exception for an untrusted certificate covers only one host.

import { dialog } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { BASE, socket_urls } from "../base/site.js";
import { always } from "../base/store.js";

const TIMEOUT_MS = 15_000;
const RETRY_MS = 2000;
/** The interval for a server that has been found unreachable. */
const RECHECK_MS = 30_000;
/** One failure proves nothing, because the cluster may not have noticed yet that the server is down. */
const FAILURES_MIN = 2;

const IS_TLS = BASE.protocol === "https:";
const IMPORT = "Ask your administrator for browser-ca.crt, import it as a certificate authority, and reload.";
const NETWORK = "Ask your administrator to check the firewall and the servers’ public addresses.";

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
  /** The servers that are online but unreachable. @type {string[]} */
  #unreachable = [];
  #has_alternative = true;
  /** By URL, for the servers at the first check. The page's policy may block later ones. @type {Map<string, {failures: number, due: number}> | null} */
  #tests = null;

  /** @returns {boolean} */
  get is_impossible() {
    return this.#unreachable.length > 0 && !this.#has_alternative;
  }

  /** @returns {string} The problem and its remedy, or an empty string. */
  get warning() {
    if (this.#unreachable.length === 0) {
      return this.lacks_worker && IS_TLS ? `This browser can’t reload the page during an outage. ${IMPORT}` : "";
    }
    const servers = new Intl.ListFormat("en-GB", { type: "disjunction" }).format(this.#unreachable);
    return `This browser can’t fail over to ${servers}. ${this.lacks_worker && IS_TLS ? IMPORT : NETWORK}`;
  }

  /**
   * Starts the tests that are due, and evaluates the earlier ones.
   * @param {import("../talk/link.js").Link} link
   * @param {(server: string) => boolean} is_online According to the cluster.
   */
  check(link, is_online) {
    const urls = socket_urls(link.servers);
    const tests = (this.#tests ??= new Map(urls.map((url) => [url, { failures: 0, due: 0 }])));
    [this.#unreachable, this.#has_alternative] = [[], false];
    for (const [index, { id }] of link.servers.entries()) {
      const test = tests.get(urls[index]);
      if (!test || urls[index] === link.url || !is_online(id)) {
        if (test) test.failures = 0;
        continue;
      }
      if (test.failures >= FAILURES_MIN) this.#unreachable.push(id);
      else this.#has_alternative = true;
      if (test.due > Date.now()) continue;
      test.due = Infinity;
      can_connect(urls[index]).then((is_reachable) => {
        test.failures = is_reachable ? 0 : test.failures + 1;
        if (!is_reachable) test.due = Date.now() + (test.failures < FAILURES_MIN ? RETRY_MS : RECHECK_MS);
      });
    }
    if (this.is_impossible) this.#explain();
  }

  /** Opens a dialog, once for each login. */
  #explain() {
    if (always.get("failover_explained", false) || document.querySelector("dialog[open]")) return;
    always.set("failover_explained", true);
    const paragraphs = [
      "The other servers are running, but this browser can’t connect to them. If this server fails, you lose the chat.",
      IS_TLS && `If you accepted a certificate warning, that covers only this server. ${IMPORT}`,
      IS_TLS ? `If you saw no warning, ${NETWORK[0].toLowerCase()}${NETWORK.slice(1)}` : NETWORK,
    ];
    // With the focus on the close button, a user who is typing would dismiss the dialog unread.
    const text = make("div", { tabindex: -1, "data-focus": "" }, ...paragraphs.map((it) => it && make("p", {}, it)));
    dialog("This browser can’t fail over", text);
  }
}

// Finds out why the WebSocket does not open. Browsers hide the response to a failed handshake, so this sends a plain
// request to the same URL. Its method is OPTIONS, which carries an Origin header just as the handshake does.

import { BASE } from "../../base/site.js";

const TIMEOUT_MS = 15_000;

const NO_UPGRADE =
  "The server answers HTTP requests, but WebSocket connections fail. A reverse proxy must use HTTP/1.1 and pass on " +
  "the Upgrade and Connection headers.";

export class Diagnosis {
  /** The cause and its fix, or an empty string if the cause is unknown. */
  problem = "";
  /** Whether the previous request succeeded. One success proves nothing: the server may have just started. */
  #was_reachable = false;
  /** @type {AbortController | null} */
  #running = null;

  /** Forgets the problem, because a connection has succeeded. */
  reset() {
    this.#running?.abort();
    [this.problem, this.#was_reachable, this.#running] = ["", false, null];
  }

  /**
   * Updates `problem` after a failed handshake.
   * @returns {Promise<void>}
   */
  async run() {
    if (this.#running) return;
    const running = (this.#running = new AbortController());
    setTimeout(() => running.abort(), TIMEOUT_MS);
    const request = fetch(new URL("api/v1/chat", BASE), { method: "OPTIONS", signal: running.signal });
    const response = await request.catch(() => null);
    const rejection = response && !response.ok ? await describe(response) : "";
    if (this.#running !== running) return;
    this.problem = response?.ok && this.#was_reachable ? NO_UPGRADE : rejection;
    [this.#was_reachable, this.#running] = [response?.ok ?? false, null];
  }
}

/**
 * Describes an error response of a server or a proxy.
 * @param {Response} response
 * @returns {Promise<string>}
 */
async function describe(response) {
  const body = await response.json().catch(() => null);
  if (typeof body?.error === "string") return `The server rejects the connection: ${body.error}.`;
  const advice = response.status >= 500 ? "Check that it can reach the servers" : "It must forward all requests";
  return `The reverse proxy at ${BASE.href} answers with status ${response.status}. ${advice}.`;
}

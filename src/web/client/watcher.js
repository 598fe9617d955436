// Keeps a list that the server computes up to date: requests it again after each change, and retries failures.

/** This many requests can follow each other without a pause. */
const BURST = 3;
const RETRY_MS = 1000;
/** An upgrade of the cluster takes minutes. */
const UNSUPPORTED_RETRY_MS = 10_000;

/** @typedef {"loading" | "fresh" | "stale" | "unsupported"} Status */

export class Watcher {
  /** @type {Status} */
  status = "loading";
  #load;
  #on_change;
  #is_running = false;
  #is_outdated = false;
  #not_before = -Infinity;
  #timer = 0;

  /**
   * @param {() => Promise<{fresh?: boolean, code?: string, pause_ms?: number}>} load Requests the list. Returns the
   *   error code, or whether the list is fresh and how long to wait before the next request.
   * @param {() => void} on_change
   */
  constructor(load, on_change) {
    this.#load = load;
    this.#on_change = on_change;
  }

  /**
   * Requests the list as soon as possible. This needs no timer unless it is throttled, so it works in a hidden tab.
   * @returns {Promise<void>}
   */
  async refresh() {
    this.#is_outdated = true;
    if (this.#is_running) return;
    const wait = this.#not_before - performance.now();
    if (wait > 0) return this.#schedule(wait);
    clearTimeout(this.#timer);
    [this.#is_running, this.#is_outdated] = [true, false];
    const { fresh, code, pause_ms = 0 } = await this.#load().finally(() => (this.#is_running = false));
    this.#not_before = Math.max(this.#not_before, performance.now() - (BURST - 1) * pause_ms) + pause_ms;
    if (code === "not_yet") this.status = "unsupported";
    else if (code) this.invalidate();
    else this.status = fresh ? "fresh" : "stale";
    this.#on_change();
    if (this.#is_outdated) this.refresh();
    // A new connection starts with a refresh.
    else if (!fresh && code !== "no_server") this.#schedule(code === "not_yet" ? UNSUPPORTED_RETRY_MS : RETRY_MS);
  }

  /** Records that changes can be missed from now on. */
  invalidate() {
    if (this.status === "fresh") this.status = "stale";
  }

  /** @param {number} ms */
  #schedule(ms) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.refresh(), ms);
  }
}

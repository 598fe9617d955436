// The open alerts of all rooms, as the server lists them.

import { short_moment } from "../base/time.js";
import { Watcher } from "./watcher.js";

/** @import { Ask } from "./protocol.js" */

/** The pause between two requests for the list, for each of its pages. */
const PAUSE_MS = 200;
const PAUSE_MAX_MS = 3000;
/** A timer cannot wait for as long as a take can last. */
const TIMER_MAX_MS = 86_400_000;

/** @typedef {import("./protocol/responses.js").OpenAlert} Alert */
/** @typedef {import("./protocol/responses.js").Paging} Paging */
/** @typedef {import("./protocol/responses.js").TakeStatus} Take */

/**
 * Returns an alert's title without its state.
 * @type {(alert: {title?: string}) => string}
 */
export const subject = ({ title = "" }) => title.replace(/^(FIRING|RESOLVED): /, "").replace(/, after \w+$/, "");

/** @type {(alerts: Alert[]) => number} */
export const count_untaken = (alerts) => alerts.filter((alert) => alert.state === "firing").length;

const RESULTS = {
  accepted: "accepted by the service",
  failed: "failed",
  pending: "sending",
  cancelled: "not sent",
  no_destination: "no matching destination",
};

/**
 * @param {Paging | undefined} paging
 * @returns {string} Whom an alert has paged, or an empty string.
 */
export function describe_pages(paging) {
  if (!paging || (!paging.missed && !paging.users.length)) return "";
  const users = paging.users.map(({ user, result }) => `${user} (${RESULTS[result]})`);
  const list = [...users, ...(paging.more ? ["and others"] : [])].join(", ");
  return [paging.missed ? "Not paged" : "Pages", list].filter(Boolean).join(": ");
}

/**
 * Returns whether a take has ended, so that its alert pages when it fires again.
 * @type {(take: Take | undefined) => boolean}
 */
export const has_ended = (take) => Boolean(take?.until && !take.snoozed && take.until <= Date.now());

/**
 * @param {Take} take The take of an alert that does not have to be taken again yet.
 * @returns {string[]} Until when the alert is quiet, and what happens then.
 */
export function describe_take(take) {
  if (take.until === null) return ["Quiet without a time limit"];
  const time = short_moment(take.until);
  if (has_ended(take)) return [`Take ended at ${time}`, "It pages when it fires again"];
  const then = take.snoozed ? "Then it pages if it is still open" : "After that, it pages when it fires again";
  return [`Quiet until ${time}`, then];
}

/**
 * @param {Alert} alert
 * @returns {string} Its state in a list, with the end of its take.
 */
export function describe_alert_state({ state, assignee, paging }) {
  if (!assignee) return `(${state})`;
  if (paging?.take?.lapsed) return `(firing, ${assignee}’s take has ended)`;
  if (paging?.worsened) return `(worse since ${assignee} took it)`;
  const end = paging?.take ? ` ${describe_take(paging.take).join(". ")}.` : "";
  return `(${paging?.take?.snoozed ? "snoozed" : state} by ${assignee})${end}`;
}

const STATE_ORDER = { firing: 0, taken: 1, done: 2 };

export class OpenAlerts {
  /** Untaken alerts first, then the most urgent, then the newest. @type {Alert[]} */
  all = [];
  /** @type {Map<number, Alert[]>} */
  #by_room = new Map();
  /** The chunks of the last list, by digest. The server sends only the others. @type {Map<number, Alert[]>} */
  #chunks = new Map();
  #is_loaded = false;
  #timer = 0;
  #ask;
  #on_change;
  #on_raised;
  #on_lapsed;

  /**
   * @param {Ask} ask
   * @param {() => void} on_change
   * @param {(alert: Alert) => void} on_raised Called when an alert opens or its priority rises, after the first load.
   * @param {(alert: Alert, has_new_message: boolean) => void} on_lapsed Called when an alert pages again because its
   *   take has ended.
   */
  constructor(ask, on_change, on_raised, on_lapsed) {
    this.#on_change = on_change;
    this.#on_lapsed = on_lapsed;
    this.#ask = ask;
    this.#on_raised = on_raised;
    this.watcher = new Watcher(() => this.#load(), on_change);
  }

  /**
   * @param {number} room
   * @returns {Alert[]}
   */
  in_room(room) {
    return this.#by_room.get(room) ?? [];
  }

  /**
   * Returns the open alert that a message shows, even if only some of its versions are loaded.
   * @param {number} room
   * @param {{seq: number, first_seq?: number}} message
   * @returns {Alert | undefined}
   */
  find(room, { seq, first_seq }) {
    return this.in_room(room).find((alert) => alert.first_seq === first_seq || alert.seq === seq);
  }

  /** @returns {Promise<{fresh?: boolean, code?: string, pause_ms?: number}>} */
  async #load() {
    /** @type {Alert[]} */
    const alerts = [];
    let [fresh, pages] = [true, 0];
    const [known, chunks] = [[...this.#chunks.keys()], new Map()];
    for (let after = /** @type {[number, number] | null} */ ([0, 0]); after; pages += 1) {
      const page = await this.#ask({ type: "alerts", after, known, watch: true });
      if (page.code) return { code: page.code };
      for (const [digest, sent] of page.chunks ?? []) {
        chunks.set(digest, sent.length ? sent : this.#chunks.get(digest));
        alerts.push(...chunks.get(digest));
      }
      // A server of an earlier release ignores `known`, and sends plain pages.
      alerts.push(...(page.alerts ?? []));
      const last = page.more && page.alerts?.at(-1);
      fresh &&= page.fresh;
      after = page.chunks ? page.more : last ? [last.room_id, last.first_seq] : null;
    }
    this.#chunks = chunks;
    this.#replace(alerts);
    return { fresh, pause_ms: Math.min(pages * PAUSE_MS, PAUSE_MAX_MS) };
  }

  /** @param {Alert[]} alerts */
  #replace(alerts) {
    // A take covers only what preceded it.
    for (const alert of alerts) if (alert.paging?.worsened) alert.state = "firing";
    const earlier = new Map(this.all.map((alert) => [`${alert.room_id}:${alert.first_seq}`, alert]));
    this.all = alerts.sort(
      (a, b) => STATE_ORDER[a.state] - STATE_ORDER[b.state] || b.priority - a.priority || b.first_time - a.first_time,
    );
    this.#by_room.clear();
    for (const alert of alerts) {
      const in_room = this.in_room(alert.room_id);
      in_room.push(alert);
      this.#by_room.set(alert.room_id, in_room);
    }
    for (const alert of this.#is_loaded ? alerts : []) {
      const before = earlier.get(`${alert.room_id}:${alert.first_seq}`);
      if (alert.paging?.take?.lapsed && before?.state === "taken") this.#on_lapsed(alert, alert.seq !== before.seq);
      else if (alert.state !== "done" && alert.priority > (before?.priority ?? 0)) this.#on_raised(alert);
    }
    this.#is_loaded = true;
    this.#await_next_end();
  }

  /** Reports a change when the next take ends, because the server's list stays the same until the alert fires again. */
  #await_next_end() {
    clearTimeout(this.#timer);
    const waits = this.all.map(({ paging }) => (paging?.take?.until ?? 0) - Date.now()).filter((ms) => ms > 0);
    if (!waits.length) return;
    this.#timer = setTimeout(
      () => {
        this.#on_change();
        this.#await_next_end();
      },
      Math.min(TIMER_MAX_MS, ...waits),
    );
  }
}

// Returns a tab to its first choice, the address that it was loaded from. Otherwise a rolling restart would leave most
// tabs on one server. The tab keeps using its connection while a second one tests the first choice.

import { LIMITS } from "../../base/definitions.js";
import { sleep } from "../../base/time.js";
import { Candidate } from "./candidate.js";

/** A test starts after one to two times this delay, so that tabs do not move together. It doubles after a failed test. */
const DELAY_MS = 30_000;
const DELAY_MS_MAX = 240_000;
/** The first choice must pass this many checks in a row. */
const CHECKS_MIN = 10;
/** The checks go on while the tab is busy, up to this number. */
const CHECKS_MAX = 40;
/** The mean pause between checks. It varies, so that the tab's periodic queries cannot coincide with all of them. */
const CHECK_PAUSE_MS = 3000;
/** A server is clearly slower if its round trip exceeds the current one times this factor, plus this margin. */
const SLOWER_FACTOR = 1.25;
const SLOWER_MARGIN_MS = LIMITS.CLIENT_REBALANCE_TOLERANCE;

/** @typedef {import("../chat.js").Chat} Chat */

/** @type {(values: number[]) => number} */
const median = (values) => [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)];

/**
 * Tries to leave the current connection for the first choice, until that succeeds or the connection ends.
 * @param {Chat} chat
 * @returns {Promise<void>}
 */
export async function rebalance(chat) {
  const { link } = chat;
  const [{ socket }, [first_choice]] = [link, link.urls];
  for (let delay = DELAY_MS; link.url !== first_choice; delay = Math.min(2 * delay, DELAY_MS_MAX)) {
    await sleep(delay * (1 + Math.random()));
    if (link.socket !== socket) return;
    const candidate = new Candidate(first_choice);
    if (!(await test_and_move(chat, candidate))) candidate.close();
  }
}

/**
 * @param {Chat} chat
 * @param {Candidate} candidate
 * @returns {Promise<boolean>} Whether the tab has moved.
 */
async function test_and_move(chat, candidate) {
  const { link, session } = chat;
  const [{ socket }, { key }] = [link, session];
  await candidate.receive("welcome");
  const welcome = await candidate.receive("welcome", { type: "identify", key });
  // A shared name can lead to the current server.
  if (!welcome?.quorum || welcome.server === chat.server) return false;
  if (!(await has_history(candidate, chat.continuity.known))) return false;
  const [theirs, ours] = /** @type {number[][]} */ ([[], []]);
  for (let checks = 1; checks <= CHECKS_MAX; checks += 1) {
    // A hidden tab pings only once a minute by itself.
    link.ping();
    await sleep(CHECK_PAUSE_MS * (0.5 + Math.random()));
    // The response is fresh only if the server has a quorum and has caught up.
    const lookup = await candidate.receive("room", { type: "lookup", id: checks, name: "lobby" });
    const sent = performance.now();
    await candidate.receive("pong", { type: "ping", id: checks });
    theirs.push(performance.now() - sent);
    ours.push(link.round_trip);
    if (!lookup?.fresh || candidate.has_failed || link.socket !== socket || session.key !== key) return false;
    if (checks < CHECKS_MIN) continue;
    if (median(theirs) > SLOWER_FACTOR * median(ours) + SLOWER_MARGIN_MS) return false;
    if (!chat.is_idle) continue;
    chat.move(candidate.socket, welcome);
    return true;
  }
  return false;
}

/**
 * @param {Candidate} candidate
 * @param {import("./continuity.js").History} history
 * @returns {Promise<boolean>} Whether the server continues the history that the tab knows.
 */
async function has_history(candidate, { id, marks }) {
  if ((await candidate.receive("cluster", { type: "watch_cluster" }))?.cluster_id !== id) return false;
  for (const mark of marks) {
    const check = await candidate.receive("history_checked", { type: "check_history", id: 1, ...mark });
    if (check?.result !== "unknown") return check?.result === "intact";
  }
  return true;
}

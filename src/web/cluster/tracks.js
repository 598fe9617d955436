// Who led in the last minutes: a line for each server, and one that the lead goes along.

import { LIMITS } from "../base/definitions.js";
import { make, shape } from "../base/dom.js";
import { clock, span } from "../base/time.js";

/** @import { ClusterHistory } from "../client/protocol/responses.js" */

export const TIME = LIMITS.CLUSTER_HISTORY_SPAN;
const ROW = 40;
const WORDS = /** @type {Record<string, string>} */ ({ leads: "leader", follows: "follower", catches_up: "catching up", silent: "offline" });

/** @typedef {{server: string, does: string, from: number, to: number}} Stretch */

/** What each server did, from when to when. @param {ClusterHistory} past @returns {Stretch[]} */
function stretches(past) {
  const begin = Math.max(past.since_ms, past.now_ms - TIME);
  return past.changes.map((change, n) => {
    const next = past.changes.slice(n + 1).find((later) => later.server === change.server);
    return { server: change.server, does: change.does, from: Math.max(begin, change.at_ms), to: next?.at_ms ?? past.now_ms };
  }).filter((one) => one.to > begin);
}

/** @param {ClusterHistory} past @param {string[]} servers @param {string} own the server that the user is on @param {Map<string, string>} roles */
export function tracks(past, servers, own, roles) {
  const all = stretches(past).filter((one) => servers.includes(one.server));
  const begin = past.now_ms - TIME;
  const x = (/** @type {number} */ time) => ((time - begin) / TIME) * 1000;
  const y = (/** @type {string} */ server) => servers.indexOf(server) * ROW + ROW / 2;
  const line = (/** @type {string} */ kind, /** @type {number[]} */ [x1, y1, x2, y2]) => shape("line", { class: kind, x1, y1, x2, y2 });
  const leads = all.filter((one) => one.does === "leads").sort((one, other) => one.from - other.from);
  const height = servers.length * ROW;
  const told = leads.map((one) => `${one.server} was leader from ${clock(one.from)} to ${clock(one.to)}`).join(", ") || "No leader";
  const picture = shape("svg", { viewBox: `0 0 1000 ${height}`, preserveAspectRatio: "none", role: "img", "aria-label": told },
    ...[0, 333.3, 666.6, 1000].map((at) => line("mark-line", [at, 0, at, height])),
    ...all.map((one) => line(one.does, [x(one.from), y(one.server), x(one.to), y(one.server)])),
    ...leads.slice(1).map((one, n) => line("passes", [x(one.from), y(leads[n].server), x(one.from), y(one.server)])));
  picture.style.setProperty("height", `${height}px`);
  const label = (/** @type {string} */ server) => {
    const now = all.findLast((one) => one.server === server);
    const role = roles.get(server) ?? "voter";
    const activity = !now ? "" : now.does === "silent" ? `offline for ${span(past.now_ms - now.from)}` : WORDS[now.does];
    const does = role === "voter" ? activity : !now || now.does === "follows" ? role : `${role}, ${activity}`;
    const is_own = server === own && now?.does !== "silent";
    return make("li", {}, make("b", {}, server), make("span", { class: "small" }, is_own ? `${does} (you)` : does), is_own && make("span", { class: "dot yours", "aria-hidden": "true" }));
  };
  const times = [0, 1 / 3, 2 / 3].map((part) => make("span", {}, clock(begin + part * TIME)));
  return make("div", { class: "tracks" }, make("ul", {}, ...servers.map(label)), make("div", {}, picture, make("p", { class: "small", "aria-hidden": "true" }, ...times, make("span", {}, "now"))));
}

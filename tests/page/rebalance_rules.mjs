// When a tab returns to its first choice, with a simulated clock and server. This needs only Node.js.

import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { rebalance } from "../../src/web/client/connection/rebalance.js";

const HOUR_MS = 3_600_000;
const RESPONSES = {
  identify: { type: "welcome", server: "server1", quorum: true },
  watch_cluster: { type: "cluster", cluster_id: "ours" },
  check_history: { type: "history_checked", result: "intact" },
  lookup: { type: "room", fresh: true },
  ping: { type: "pong" },
};

/**
 * Runs a tab for an hour. It starts at its second choice, with a round trip of 40 ms.
 * @param {any} options `responses` overrides fields by request. `on_connect` is called with each socket and the tab.
 * @returns {Promise<{moved_at?: number, attempts: number}>}
 */
async function simulate({ round_trip = 40, responses = {}, on_connect = () => {}, url = "second" } = {}) {
  let [now, moved_at] = [0, undefined];
  const [timers, sockets] = [new Set(), []];
  performance.now = () => now;
  globalThis.setTimeout = (run, ms) => [...timers.add({ run, at: now + ms })].at(-1);
  globalThis.clearTimeout = (timer) => timers.delete(timer);
  const chat = {
    server: "server2",
    is_idle: true,
    session: { key: "key" },
    continuity: { known: { id: "ours", marks: [{ room: 1 }] } },
    link: { socket: {}, url, urls: ["first", "second"], round_trip: 40, ping: () => {} },
    move: (socket) => ([moved_at, chat.link.socket, chat.link.url] = [now, socket, "first"]),
  };
  globalThis.WebSocket = function () {
    assert.ok(sockets.every(({ is_closed }) => is_closed));
    sockets.push(this);
    this.emit = (message) => setTimeout(() => this.onmessage?.({ data: JSON.stringify(message) }), round_trip);
    this.send = (text) => this.emit({ ...RESPONSES[JSON.parse(text).type], ...responses[JSON.parse(text).type] });
    this.close = () => (this.is_closed = true);
    this.emit({ type: "welcome" });
    on_connect(this, chat, now);
  };
  rebalance(chat);
  while (timers.size > 0 && now < HOUR_MS) {
    const [next] = [...timers].sort((a, b) => a.at - b.at);
    timers.delete(next);
    now = next.at;
    next.run();
    await setImmediate();
  }
  assert.ok(!chat.link.socket.is_closed);
  return { moved_at, attempts: sockets.length };
}

/** @type {(fault: (socket: any, chat: any) => unknown) => object} */
const during_each_test = (fault) => ({ on_connect: (socket, chat) => setTimeout(() => fault(socket, chat), 14_000) });

const times = [];
while (times.length < 50) times.push((await simulate({ round_trip: 65 })).moved_at);
assert.ok(Math.min(...times) > 45_000 && Math.max(...times) < 110_000, `tabs return after a while: ${times}`);
assert.ok(Math.max(...times) - Math.min(...times) > 15_000, `tabs return at different times: ${times}`);
assert.equal((await simulate({ url: "first" })).attempts, 0);

const outage = await simulate({
  on_connect: (socket, _, now) => now < HOUR_MS / 2 && setTimeout(() => socket.onclose(), 0),
});
assert.ok(
  outage.moved_at > HOUR_MS / 2 && outage.moved_at < HOUR_MS / 2 + 540_000,
  "a tab returns after a long outage",
);

for (const [reason, options] of Object.entries({
  "is clearly slower": { round_trip: 75 },
  "is the current server": { responses: { identify: { server: "server2" } } },
  "has no quorum": { responses: { identify: { quorum: false } } },
  "rejects the key": { responses: { lookup: { type: "refused" } } },
  "is in another cluster": { responses: { watch_cluster: { cluster_id: "other" } } },
  "has another history": { responses: { check_history: { result: "changed" } } },
  "is catching up": { responses: { lookup: { fresh: false } } },
  "loses its quorum briefly": during_each_test((socket) => socket.emit({ type: "quorum", available: false })),
  "keeps restarting": during_each_test((socket) => socket.onclose()),
  "stops responding": during_each_test((socket) => (socket.send = () => {})),
  "would interrupt a request": during_each_test((_, chat) => (chat.is_idle = false)),
  "was tested before a failover": during_each_test((_, chat) => (chat.link.socket = {})),
  "was tested with another key": during_each_test((_, chat) => (chat.session.key += "2")),
})) {
  const { moved_at, attempts } = await simulate(options);
  assert.equal(moved_at, undefined, `the tab moved to a server that ${reason}`);
  assert.ok(attempts > 0 && attempts < 20, `${attempts} attempts at a server that ${reason}`);
}

// After a restart, a tab returns to its first choice without its user noticing, but not while that server is slow.

import assert from "node:assert/strict";
import { once } from "node:events";
import { forward } from "./network.mjs";
import { cluster, free_ports, person, text_of, until } from "./stage.mjs";

const RETURN_TIMEOUT_MS = 120_000;

/** Runs in the page. Shortens the pauses of `rebalance.js`, and leaves all timeouts as they are. */
function shorten_pauses() {
  const original = setTimeout;
  window.setTimeout = (run, ms) => original(run, /at sleep /.test(new Error().stack) ? ms / 10 : ms);
}

/** Runs in the page. Records each state of the parts that would show an interruption. */
function record_states() {
  window.states = new Set();
  new MutationObserver(() => {
    const [line, band] = ["sentence", "band"].map((id) => document.getElementById(id));
    window.states.add([line.textContent.split(".")[0], band.hidden, document.activeElement.id].join());
  }).observe(document.body, { subtree: true, childList: true, attributes: true, characterData: true });
}

/** Runs the scenario. */
export default async function rebalance() {
  const [port] = await free_ports(1);
  /** @type {(n: number) => string} */
  const server = (n) => `host = "127.0.0.1"\n${n === 0 ? `public_http_address = "127.0.0.1:${port}"` : ""}`;
  const { http, running, again, program, end } = await cluster('auth = "closed"', server);
  const link = { round_trip: 0 };
  const stop = forward(port, http[0], link);
  try {
    for (const name of ["ann", "cat"]) program("syncnetctl", ["user", "add", name, "--config", "cluster.toml"]);
    const options = { password: "correct horse battery", init: shorten_pauses };
    const ann = await person("ann", port, options);
    const cat = await person("cat", http[2], options);

    running[0].kill("SIGKILL");
    await once(running[0], "exit");
    await ann.shows("#log", /you were switched to server2/);
    link.round_trip = 400;
    let has_rejected = false;
    ann.page.on("websocket", (socket) => {
      let pongs = 0;
      socket.on("framereceived", ({ payload }) => (pongs += payload.includes('"pong"')));
      socket.on("close", () => (has_rejected ||= pongs >= 10));
    });
    await ann.page.fill("#text", "a draft");
    await ann.page.focus("#settings");
    await ann.page.evaluate(record_states);
    const before = await ann.texts();
    again(0);
    await until("ann has tested server1 and stayed", () => has_rejected, RETURN_TIMEOUT_MS);
    link.round_trip = 0;

    const sent = [];
    /** @type {() => Promise<boolean>} */
    const has_returned = async () => {
      sent.push(`message ${sent.length}.`);
      await cat.says(sent.at(-1));
      await cat.page.waitForTimeout(200);
      return /Connected to server1/.test(await text_of(ann.page, "#sentence"));
    };
    await until("ann is back at server1", has_returned, RETURN_TIMEOUT_MS);

    // Nothing depends on the previous server any more.
    running[1].kill("SIGKILL");
    assert.ok(await has_returned());
    await ann.sees(sent.at(-1));
    assert.deepEqual(await ann.texts(), [...before, ...sent]);
    const states = await ann.page.evaluate(() => [...window.states]);
    assert.deepEqual(states, ["Connected to server2,true,settings", "Connected to server1,true,settings"]);
    await ann.page.press("#text", "Enter");
    await cat.sees("a draft");
    await until("ann sees that cat is typing", async () => {
      await cat.page.type("#text", "x");
      return /cat/.test(await text_of(ann.page, "#typing"));
    });
    await ann.page.click("#to-inbox");
    await cat.says("@ann look");
    await ann.shows("#overview", /look/);
  } finally {
    await stop();
    await end();
  }
}

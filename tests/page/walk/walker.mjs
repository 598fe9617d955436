// The state of one walk, and the checks that follow every action.

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { PASSWORD, emulate } from "../attention.mjs";
import { person } from "../stage.mjs";
import { displayed_counts, stored_counts } from "./counts.mjs";
import { MarkerChecker } from "./markers.mjs";
import { Model, Thread, USER } from "./model.mjs";
import { install_observer } from "./observer.mjs";
import { Tab } from "./tab.mjs";
import { Team } from "./team.mjs";

/** How long a count may be wrong, or a message on screen unread. */
const PATIENCE_MS = 20_000;
const POLL_MS = 50;
/** How long to wait for violations to end that are not sought. */
const TOLERATED_MS = 500;

/** A broken rule about unread state, as opposed to an action that could not be performed. */
export class Violation extends Error {}

export class Walker {
  model = new Model();
  team = new Team(this.model, (text) => this.log(text));
  markers = new MarkerChecker(this.model, (timeline, last, is_in_panel) => {
    if (is_in_panel && !(timeline instanceof Thread)) {
      this.log(`(${last} of ${timeline.name} is read in the panel)`);
      this.cover("room message read in the panel");
      return;
    }
    this.log(`(${timeline.name} is read up to ${last})`);
    this.cover(
      `${timeline instanceof Thread ? "thread" : "room"} read ${timeline.unread.length ? "in part" : "fully"}`,
    );
  });
  /** The first is the one in use. @type {Tab[]} */
  tabs = [];
  /** @type {"desktop" | "laptop" | "phone"} */
  size = "desktop";
  step = "log_in";
  /** @type {import("./random.mjs").Random} */
  random;
  /** @type {string[]} */
  history = [];
  /** How often each situation was reached. @type {Record<string, number>} */
  coverage = {};
  /** The counts that the previous check found. @type {Map<string, unknown>} */
  #previous = new Map();
  /** The uncaught errors of the web UI. @type {string[]} */
  #errors = [];
  #started = Date.now();
  #context;

  /**
   * @param {Awaited<ReturnType<import("../stage.mjs").cluster>>} servers
   * @param {RegExp} [sought] For a release with known bugs: the only violation that ends the walk.
   */
  constructor(servers, sought) {
    this.servers = servers;
    this.sought = sought;
  }

  /** @returns {Tab} */
  get tab() {
    return this.tabs[0];
  }

  /** @returns {any} */
  get page() {
    return this.tab.page;
  }

  /** @returns {import("./model.mjs").Room | undefined} The open room. */
  get room() {
    return this.model.timeline(this.tab?.room_id);
  }

  /** @returns {Thread | undefined} The open thread. */
  get thread() {
    return this.model.messages.get(this.tab?.display.root)?.thread;
  }

  /** @returns {ReturnType<MarkerChecker["on_screen"]>} */
  get on_screen() {
    return this.markers.on_screen(this.tab.frame);
  }

  /** @param {string} text */
  log(text) {
    this.history.push(`${((Date.now() - this.#started) / 1000).toFixed(1).padStart(7)} s  ${text}`);
  }

  /** @param {string} situation */
  cover(situation) {
    this.coverage[situation] = (this.coverage[situation] ?? 0) + 1;
  }

  /** Fills the cluster, and logs the user in. */
  async start() {
    await this.team.set_up(this.servers.http[1]);
    const init = `(${install_observer})(); (${emulate})();`;
    const { page, context } = await person(USER, this.servers.http[0], {
      password: PASSWORD,
      init,
      reducedMotion: "reduce",
    });
    this.#context = context;
    this.#add_tab(page.removeAllListeners("pageerror"));
    await this.check();
  }

  /** Closes the browser and the team's connections. */
  async stop() {
    this.team.close();
    await this.#context?.close();
  }

  /** @param {any} page */
  #add_tab(page) {
    page.setDefaultTimeout(PATIENCE_MS);
    page.on("pageerror", ({ stack }) => this.#errors.push(stack));
    this.tabs.unshift(new Tab(page));
  }

  /** @param {import("./model.mjs").Room} room */
  async open_tab(room) {
    this.log(`opens a tab at ${room.name}`);
    this.#add_tab(await this.#context.newPage());
    await this.tab.set_size(this.size);
    await this.page.goto(`http://127.0.0.1:${this.servers.http[0]}/#${room.name}`);
    await this.page.waitForSelector("#log .text");
  }

  /**
   * Checks the markers that were sent. Then waits until the screen is still, what it shows is read, and all counts are right.
   * @param {() => Promise<import("./counts.mjs").Count[]> | import("./counts.mjs").Count[]} [expectations] Additional ones.
   */
  async check(expectations = () => []) {
    const started = Date.now();
    for (let before = ""; ; await sleep(POLL_MS)) {
      // Another tab may pass on a marker, so the frames of the tab in use are taken last and applied first.
      const frames = [];
      for (const tab of this.tabs.toReversed()) {
        const observed = await tab.observe();
        for (const frame of observed) tab.places.set(frame.entry, { ...frame, changes: this.model.changes });
        frames.unshift(...observed);
      }
      assert.deepEqual(this.#errors, []);
      this.#fail(this.#relevant(frames.flatMap((frame) => [...this.markers.apply(frame)])));
      const counts = [...this.#counts(), ...(await expectations())];
      const wrong = counts
        .filter(([, actual, expected]) => actual !== expected)
        .map(([name, actual, expected]) => {
          const previously = this.#previous.has(name) ? `, previously ${this.#previous.get(name)}` : "";
          return `${name}: ${actual}, expected ${expected}${previously}`;
        });
      const [now, elapsed] = [JSON.stringify([this.tab.frame, wrong]), Date.now() - started];
      const is_right = !wrong.length || (!this.#relevant(wrong).length && elapsed > TOLERATED_MS);
      if (is_right && now === before) {
        this.#previous = new Map(counts);
        return;
      }
      if (elapsed > PATIENCE_MS) this.#fail(this.#relevant(is_right ? ["the screen keeps changing"] : wrong));
      before = now;
    }
  }

  /** Waits until a server has the model's counts too. Releases lack the query. */
  async check_stored() {
    if (this.sought) return;
    const client = this.team.clients[USER];
    await this.check(async () => [...stored_counts(this.model, await client.request({ type: "unread", after: 0 }))]);
  }

  /** @returns {Generator<import("./counts.mjs").Count>} */
  *#counts() {
    for (const tab of this.tabs.filter(({ attention }) => attention !== "hidden")) {
      for (const [name, ...values] of displayed_counts(this.model, tab.display, tab.frame)) {
        yield [tab === this.tab ? name : `in the other tab, ${name}`, ...values];
      }
    }
    for (const { timeline, label, is_clear } of this.on_screen) {
      if (!is_clear || this.tab.marked_unread.has(timeline)) continue;
      // A room's marker must not pass a mention that a jump has left above the screen.
      const top = this.on_screen.find((row) => row.timeline === timeline && row.is_clear).seq;
      if (!timeline.root && timeline.unread.some(({ seq, is_mention }) => is_mention && seq < top)) continue;
      // A panel also shows messages of the room.
      const { room } = this.model.messages.get(label);
      const unread = [...timeline.unread, ...(this.tab.marked_unread.has(room) || this.sought ? [] : room.unread)];
      yield [`${label} is unread on screen`, unread.some((message) => message.label === label), false];
    }
  }

  /** @type {(violations: string[]) => string[]} */
  #relevant = (violations) =>
    violations
      .map((text) => `${this.step} on a ${this.size}: ${text}`)
      .filter((text) => this.sought?.test(text) ?? true);

  /** @param {string[]} violations */
  #fail(violations) {
    if (violations.length) throw new Violation(violations.join("\n"));
  }
}

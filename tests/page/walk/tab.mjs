// One of the user's tabs, and how the user gets around in it at any width.

import assert from "node:assert/strict";
import { until } from "../stage.mjs";
import { read_display } from "./observer.mjs";

export const SIZES = {
  desktop: { width: 1360, height: 860 },
  laptop: { width: 960, height: 700 },
  phone: { width: 390, height: 844 },
};

export class Tab {
  /** @type {"focused" | "unfocused" | "hidden"} */
  attention = "focused";
  /** The latest frame. @type {import("./observer.mjs").Frame} */
  frame = { visible: [], cover: "", markers: [] };
  /** @type {import("./observer.mjs").Display} */
  display;
  /** The room that was open last, which another view may hide. */
  room_id = 0;
  /** The label of the first message of the thread that was open last. */
  root = "";
  /** What has stayed open here since it was marked as unread. @type {Set<import("./model.mjs").Timeline>} */
  marked_unread = new Set();
  /** By the entry of the browser's history. @type {Map<string, import("./places.mjs").Place>} */
  places = new Map();
  #moves = 0;
  #devtools;

  /** @param {any} page */
  constructor(page) {
    this.page = page;
  }

  /** @returns {Promise<import("./observer.mjs").Frame[]>} The frames since the previous call. */
  async observe() {
    // Playwright transfers a string much faster than an object.
    const script = `window.observe().then((frames) => JSON.stringify([frames, (${read_display})()]))`;
    const [frames, display] = JSON.parse(await this.page.evaluate(script));
    [this.frame, this.display] = [frames.at(-1), display];
    this.room_id = this.display.room || this.room_id;
    this.root = this.display.root ?? this.root;
    for (const timeline of this.marked_unread) {
      const is_open = timeline.root ? timeline.root.label === this.root : timeline.id === this.room_id;
      if (!is_open) this.marked_unread.delete(timeline);
    }
    return frames;
  }

  /** Moves the pointer a little, in a corner where it points at nothing. */
  async nudge() {
    await this.page.mouse.move(1 + (this.#moves++ % 2), 1);
  }

  /** @param {keyof SIZES} size A phone also has a touch screen, where nothing hovers. */
  async set_size(size) {
    this.#devtools ??= await this.page.context().newCDPSession(this.page);
    await this.#devtools.send("Emulation.setTouchEmulationEnabled", { enabled: size === "phone" });
    await this.page.setViewportSize(SIZES[size]);
  }

  /** @param {Tab["attention"]} attention */
  async set_attention(attention) {
    this.attention = attention;
    if (attention === "focused") await this.page.bringToFront();
    await this.page.evaluate((next) => window.set_attention(next), attention);
  }

  /**
   * Performs an action, and waits until the cluster has stored the operation that it causes.
   * @param {string} operation
   * @param {() => Promise<unknown>} action
   * @returns {Promise<any>} The acknowledgment.
   */
  async acknowledged(operation, action) {
    await this.page.evaluate(() => (window.acks = {}));
    await action();
    let ack;
    await until(
      `${operation} is acknowledged`,
      async () => (ack = await this.page.evaluate((name) => window.acks[name], operation)),
    );
    assert.ok(!ack.code, ack.text);
    return ack;
  }

  /** @param {string[]} buttons Each is selected if it is visible, and closes what contains it. */
  async #close(...buttons) {
    for (const button of buttons) {
      if (!(await this.page.isVisible(button))) continue;
      await this.page.click(button);
      await this.page.waitForSelector(button, { state: "hidden" });
    }
  }

  /** Closes the panels beside or above the room. */
  async close_panels() {
    await this.#close("#panel-close", "#unsought", "#people-close");
  }

  /**
   * @param {string} selector An element of the sidebar, which a phone must go back to.
   * @param {object} [options] Those of the click.
   */
  async select(selector, options) {
    if (!(await this.page.isVisible("#side"))) {
      await this.#close("#settings-close");
      await this.close_panels();
      await this.#close("#back", "#overview-back", "#back-too");
    }
    await this.page.click(selector, options);
  }

  /**
   * @param {string} label
   * @param {string} [list]
   * @returns {any} The locator of a message's row.
   */
  row(label, list = "#log") {
    return this.page.locator(`${list} > li`, { has: this.page.locator(".text", { hasText: label }) });
  }
}

// Emulates idle time, a hidden tab and an unfocused window, which a headless browser does not have, and records notifications.

import { person, text_of, until } from "./stage.mjs";

export const PASSWORD = "correct horse battery";

/** Runs in the page. A hidden tab gets no timers or frames at all, which is stricter than a real browser. */
export function emulate() {
  let attention = "focused";
  const deferred = new Set();
  Object.defineProperty(document, "visibilityState", { get: () => (attention === "hidden" ? "hidden" : "visible") });
  for (const name of ["setTimeout", "setInterval", "requestAnimationFrame"]) {
    const schedule = window[name].bind(window);
    Object.assign(window, {
      [name]: (callback, ms) => schedule(() => (attention === "hidden" ? deferred.add(callback) : callback()), ms),
    });
  }
  window.notifications = [];
  window.Notification = class {
    static permission = "granted";
    /** @returns {Promise<string>} */
    static async requestPermission() {
      return "granted";
    }
    /**
     * @param {string} title
     * @param {{body: string}} options
     */
    constructor(title, { body }) {
      window.notifications.push(`${title}: ${body}`);
    }
  };
  const { now } = Date;
  let skipped = 0;
  Date.now = () => now() + skipped;
  window.skip_time = (ms) => void (skipped += ms);
  document.hasFocus = () => attention === "focused";
  window.set_attention = (next) => {
    const was_hidden = attention === "hidden";
    attention = next;
    if (was_hidden || next === "hidden") document.dispatchEvent(new Event("visibilitychange", { bubbles: true }));
    dispatchEvent(new Event(next === "focused" ? "focus" : "blur"));
    if (next === "hidden") return;
    deferred.forEach((callback) => callback());
    deferred.clear();
  };
}

/**
 * Opens the web UI as a user who accepts the offer of notifications.
 * @param {string} name
 * @param {number} port
 * @param {object} [options] As for `person`.
 * @returns {Promise<any>}
 */
export async function on_call(name, port, options = {}) {
  const user = await person(name, port, { init: emulate, ...options });
  const { page, shows } = user;
  await page.click("#offer >> text=Turn on");
  /** @returns {Promise<string[]>} */
  const notifications = () => page.evaluate(() => window.notifications);
  await shows("#views", /^\s*Alerts(\d+ \w+)?\s*Inbox(\d+ unread|not loaded)?\s*Threads(\d+ unread|not loaded)?\s*$/);
  if (options.password) await shows("#inbox-count", /^(\d+ unread)?$/);
  return {
    ...user,
    notifications,
    text_of: (selector) => text_of(page, selector),
    attention: (state) => page.evaluate((next) => window.set_attention(next), state),
    is_notified: (text) =>
      until(`${name} is notified of ${text}`, async () => (await notifications()).some((one) => one.includes(text))),
  };
}

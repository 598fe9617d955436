// The main path in Firefox: an account, a reply, a direct message, a failover, and a message that outlives its tab.
// Playwright needs its own build of Firefox, so Puppeteer drives the installed one over WebDriver BiDi.

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { PASSWORD } from "./attention.mjs";
import { cluster, firefox, modules, shows, until } from "./stage.mjs";

const LAUNCH_TIMEOUT_MS = 120_000;

/**
 * Clicks an element once it is there. Puppeteer's locators evaluate strings, which the Content Security Policy forbids.
 * @param {any} page
 * @param {string} selector
 * @returns {Promise<void>}
 */
function click(page, selector) {
  return until(`${selector} is clicked`, () => page.click(selector).then(() => true));
}

/** @returns {Promise<string | void>} Why the scenario was skipped, if it was. */
export default async function in_firefox() {
  if (!firefox) return "Firefox is not installed";
  const puppeteer = createRequire(join(modules, "/"))("puppeteer-core");
  const { http, running, again, post, program, end } = await cluster();
  const errors = [];
  let browser;
  /** @type {() => Promise<any>} */
  const new_tab = async () => {
    const page = await browser.newPage();
    // Firefox also reports each failed connection to a dead server here.
    page.on("pageerror", ({ message }) => message.includes(" ws://") || errors.push(message));
    await page.goto(`http://127.0.0.1:${http[0]}/#ops`);
    return page;
  };
  try {
    browser = await puppeteer.launch({
      browser: "firefox",
      executablePath: firefox,
      timeout: LAUNCH_TIMEOUT_MS,
      defaultViewport: { width: 1360, height: 860 },
    });
    program("syncnet", ["login", "--new", "jonas"]);
    program("syncnet", ["send", "ops", "**db2** is behind"]);
    const page = await new_tab();
    await shows(page, "dialog.welcome[open]", /Choose a username/);
    await page.type("#name", "mara");
    await page.type("#password", `${PASSWORD}\n`);
    await click(page, ".offered button");
    await shows(page, "#log strong", /^db2$/);

    await page.type("#text", "/reply I will look\n");
    await shows(page, "#log .quoted", /^jonas /);
    await click(page, "#log .summary");
    await page.waitForSelector("#thread-text", { visible: true });
    await page.keyboard.type("in the thread :tada:\n");
    await shows(page, "#panel-list .text", /^db2 is behind\n@jonas I will look\nin the thread 🎉$/);
    await page.keyboard.press("Escape");
    await page.type("#text", "/msg jonas in private\n");
    await shows(page, "#rooms", /@jonas/);
    await post("ops", "The disk is full", { Title: "db1", Priority: "urgent" });
    await click(page, "#log [data-action=take]");
    await page.keyboard.type("db is slow\n");
    await shows(page, "#log", /Taken by mara.*db is slow/);

    await page.evaluate(() => navigator.serviceWorker.ready.then(() => true));
    running[0].kill("SIGKILL");
    await page.type("#text", "after the failover\n");
    await shows(page, "#log", /after the failover/);
    // The tab may be at server3, and the survivor must know that the message is committed.
    await until("server2 has the message", async () => {
      const history = await fetch(`http://127.0.0.1:${http[1]}/ops/raw?poll=1`);
      return (await history.text()).includes("after the failover");
    });
    running[2].kill("SIGKILL");
    await shows(page, "#band", /^No quorum/);
    await page.type("#text", "without a quorum\n");
    await shows(page, "#pending", /without a quorum/);
    await page.close();

    // Its server is down, so this tab opens from the cache.
    const next = await new_tab();
    await shows(next, "#pending", /without a quorum/);
    await shows(next, "#log", /after the failover/);
    again(2);
    await shows(next, "#pending", /^$/);
    await next.type("#text", "done\n");
    await shows(
      next,
      "#log .row:not(.event) .text",
      /^db2 is behind\n@jonas I will look\ndb1 +The disk is full +Taken by mara.*\ndb is slow\nafter the failover\nwithout a quorum\ndone$/,
    );
    assert.deepEqual(errors, []);
  } finally {
    await browser?.close();
    await end();
  }
}

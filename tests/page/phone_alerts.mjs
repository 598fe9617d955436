// On a phone, an alert's text is readable, a double tap takes one alert, and each action can be undone or withdrawn.

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { audit_themes } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { cluster, person, text_of } from "./stage.mjs";

const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

/**
 * Runs in the page.
 * @returns {string[]} The texts of the header and the cards that are cut off, or that leave their element.
 */
function find_cut_texts() {
  const parts = document.querySelectorAll("#overview header h1, .card .subject, .card .details, .card .button");
  return [...parts].filter((it) => it.scrollWidth > it.clientWidth).map((it) => it.textContent);
}

/** @returns {Promise<void>} */
export default async function phone_alerts() {
  const { http, post, running, again, end } = await cluster();
  try {
    const { page, shows } = await person("mara", http[0], { password: PASSWORD, ...PHONE });
    for (const Title of ["db6", "db7"]) {
      await post(`ops/${Title}`, "do NOT fail over to db9", { Title, Priority: "urgent" });
    }
    await post("lobby", "@mara look");
    await page.goto(`http://127.0.0.1:${http[0]}/?view=alerts`);
    await shows("#overview-list .details", /^do NOT fail over to db9\ndo NOT fail over to db9$/);
    await shows("#overview-back", /1 for you/);
    assert.deepEqual(await page.evaluate(find_cut_texts), []);
    await audit_themes(page, "phone-alerts");

    await page.locator("#overview-list [data-action=snooze]").first().tap();
    await shows("dialog[open] h3", /^db\d.*do NOT fail over/);
    await audit_themes(page, "phone-snooze");
    await page.keyboard.press("Escape");
    await page.locator("#overview-list [aria-label=More]").first().tap();
    await page.getByRole("menuitem", { name: "Open thread" }).tap();
    await shows("#panel .card", /do NOT fail over/);
    await page.goto(`http://127.0.0.1:${http[0]}/?view=alerts`);
    await shows("#overview-list .lasts", /^Firing.*\nFiring/);

    const { x, y } = await page.locator("#overview-list [data-action=take]").first().boundingBox();
    await page.touchscreen.tap(x + 20, y + 20);
    await page.waitForSelector("#overview-list > li:last-child .card.taken");
    await page.touchscreen.tap(x + 20, y + 20);
    await sleep(500);
    assert.match(await text_of(page, "#overview-list .lasts"), /^Firing.*\nTaken by mara$/);

    await page.tap("#overview-list [data-action=settle]");
    await shows("#undo", /^Marked done: db7/);
    await audit_themes(page, "phone-undo");
    await page.tap("#undo-button");
    await shows("#overview-list .lasts", /^Firing.*\nFiring/);

    for (const n of [1, 2]) running[n].kill("SIGKILL");
    await shows("#overview-band", /^No quorum/);
    // This warning comes a moment later, and moves the list. A tap that has begun would then miss its button.
    await shows("#overview-status", /may be out of date/);
    await page.locator("#overview-list [data-action=take]").first().tap();
    await shows("#overview-list .waiting", /^Queued$/);
    await audit_themes(page, "phone-queued");
    await page.tap("#overview-list [data-action=discard]");
    await page.locator("#overview-list [data-action=take]").last().tap();
    await page.goto(`http://127.0.0.1:${http[0]}/?thread=1#ops`);
    await shows("#panel-status", /could not be confirmed/);
    again(1);
    await shows("#panel-status", /^$/);
    await page.locator(".behind:visible").tap();
    await shows("#overview-list .card", /^db7.*Firing.*\ndb6.*Taken by mara/);
  } finally {
    await end();
  }
}

// A room, a thread and an alert can be handled by keyboard alone.

import assert from "node:assert/strict";
import { PASSWORD } from "./attention.mjs";
import { cluster, person } from "./stage.mjs";

const PRESSES_MAX = 40;

/** @returns {Promise<void>} */
export default async function keyboard() {
  const { http, post, end } = await cluster();
  try {
    const { page, shows, sees } = await person("mara", http[0], { password: PASSWORD, room: "lobby" });
    const { keyboard: keys } = page;
    /** @type {(key: string, selector: string) => Promise<void>} */
    const reach = async (key, selector) => {
      for (let count = 0; count < PRESSES_MAX; count += 1) {
        await keys.press(key);
        if (await page.evaluate((wanted) => document.activeElement.matches(wanted), selector)) return;
      }
      assert.fail(`${key} does not lead to ${selector}`);
    };
    await post("deploys", "which version?");
    await post("noise", "nothing to see");
    await post("ops", "The disk is full", { Title: "db1", Priority: "urgent" });
    await shows("#rooms", /deploys, 1 unread.*noise, 1 unread.*ops, 1 unread/);

    // The sidebar: mark a room as read from its menu, then star another and open it.
    await reach("F6", "#rooms [aria-current]");
    await keys.press("ArrowDown");
    await reach("Tab", "[aria-label='Actions for noise']");
    await keys.press("Enter");
    await keys.press("Enter");
    await shows("#rooms", /noise(?!,)/);
    await reach("ArrowUp", "#room-list li:first-child [data-room]");
    await keys.press("Tab");
    for (const key of ["Enter", "End", "Enter"]) await keys.press(key);
    await shows("#starred-list", /deploys/);
    await keys.press("Enter");
    await sees("which version?");
    await keys.type("looking\n");
    await sees("looking");

    // A thread: reply, widen the panel, find the thread again, and stop following it.
    await reach("F6", "#log > li");
    await keys.press("ArrowUp");
    await keys.press("r");
    await keys.type("0.5\n");
    await shows("#panel-list .text", /^which version\?\n@web 0\.5$/);
    await reach("Shift+Tab", "#widen");
    await keys.press("Enter");
    assert.equal(await page.getAttribute("#widen", "aria-pressed"), "true");
    await keys.press("Escape");
    await reach("F6", "#rooms [aria-current]");
    await reach("Shift+Tab", "#to-threads");
    await keys.press("Enter");
    await shows("#overview-list", /0\.5/);
    await reach("Tab", "#overview-list .button");
    await keys.press("Enter");
    await shows("#following", /^Following$/);
    await reach("Shift+Tab", "#following");
    await keys.press("Enter");
    await shows("#following", /^Follow$/);
    await keys.press("Escape");

    // An alert: take it in the list of alerts, and mark it as done in its room.
    await reach("F6", "#rooms [aria-current]");
    await reach("Shift+Tab", "#to-alerts");
    await keys.press("Enter");
    await reach("Tab", "#overview-list [data-action=take]");
    await keys.press("Enter");
    await shows("#overview-list .card.taken", /Taken by mara/);
    await keys.press("Alt+ArrowDown");
    await shows("#log .card.taken", /db1/);
    await reach("F6", "#log > li:has(.card)");
    await keys.press("d");
    await shows("#log .card.done", /Marked done by mara/);
  } finally {
    await end();
  }
}

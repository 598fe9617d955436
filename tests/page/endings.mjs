// A destructive action names what it ends and asks first, and an alert's card agrees with the list of alerts.

import assert from "node:assert/strict";
import { audit_themes, audit_widths } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { act, cluster, person, text_of, until } from "./stage.mjs";

/** @typedef {Awaited<ReturnType<typeof person>>} User */
/** @typedef {Awaited<ReturnType<typeof cluster>>} Cluster */

/** Runs in the page. Notices a card that is ever shown as ended, however briefly. */
function watch_cards() {
  /** @type {() => boolean} */
  const look = () => (globalThis.has_shown_ended ||= document.querySelector(".card.ended") !== null);
  new MutationObserver(look).observe(document, { childList: true, subtree: true });
}

/**
 * @param {User} mara
 * @param {Cluster} servers
 */
async function archiving(mara, { post, program }) {
  const { page } = mara;
  /** @type {() => Promise<Response>} */
  const fire = () => post("ops/site", "502 everywhere", { Title: "Checkout is down", Priority: "5" });
  await fire();
  await mara.shows("#log .card", /Firing/);
  await mara.says("/monitor backup 24h");
  await mara.says("/done Checkout");
  await mara.shows("#log .card", /Marked done/);
  await mara.says("/reopen Checkout");
  await mara.shows("#log .card", /Firing/);
  assert.ok(!(await page.evaluate(() => globalThis.has_shown_ended)));
  program("syncnet", ["send", "ops"], Array.from({ length: 300 }, (_, n) => `filler ${n}`).join("\n"));

  await mara.says("/archive lobby");
  await mara.shows("#advice", /^Nothing was done/);
  await mara.says("/archive");
  await mara.shows(".question", /^Archive ops\?.*Checkout is down: 502 everywhere.*paused.*backup/);
  await page.keyboard.press("Enter");
  await audit_themes(page, "archive", audit_widths);
  await page.keyboard.press("Escape");
  await page.click("#title");
  await mara.presses("Archive room");
  await mara.presses("Cancel");
  await mara.shows("title", /1 firing/);
  await mara.says("/archive");
  await page.waitForSelector(".question");
  for (const key of ["Tab", "Tab", "Enter"]) await page.keyboard.press(key);
  await mara.sees("ops is archived");
  await mara.says("/reopen");
  await mara.sees("remain paused until they are pinged or resumed in /monitors: backup.");

  // Only the start of the history is loaded. The copy that the page saves for a reload would include the archiving.
  await page.addInitScript(() => location.hash === "#ops/3" && localStorage.removeItem("syncnet.shown"));
  await page.goto(`${page.url().split("#")[0]}#ops/3`);
  await page.reload();
  await mara.shows("#log .card", /No longer open/);
  assert.doesNotMatch(await text_of(page, "#log"), /archived the room/);
  assert.equal(await page.locator("#log .card .button").count(), 0);

  await mara.says("/monitor backup resume");
  await mara.says("back at the end");
  await mara.sees("back at the end");
  await fire();
  await mara.shows("#log .card", /Firing/);
  await mara.says("/archive");
  await mara.presses("Archive");
  await mara.sees("ops is archived");
  await mara.says("/reopen");
  await mara.sees("remain paused");
  await mara.shows("#log .card", /Ended by archiving/);
  await fire();
  await page.goto(`${page.url().split("#")[0]}#ops`);
  await page.reload();
  await mara.shows("#log .card", /Ended by archiving[^\n]*\n[^\n]*Firing[^\n]*Take$/);
  await audit_themes(page, "ended", audit_widths);
}

/** @param {User} mara The owner of a room with a firing alert and a monitor. */
async function questions(mara) {
  const { page } = mara;
  await mara.says("a typo");
  await mara.sees("a typo");
  for (const [command, question] of [
    ["/undo", /^Delete your message\?“a typo”/],
    ["/done-all ops", /^Close the alerts of ops\?.*Checkout is down/],
    ["/remove jonas", /^Remove jonas from ops\?/],
    ["/set jonas banned", /^Ban jonas from ops\?/],
    ["/monitor backup remove", /^Remove the monitor backup from ops\?/],
    ["/rotation off", /^End the rotation of ops\?/],
    ["/delete ops", /^Delete ops\?.*Checkout is down.*removed.*backup/],
  ]) {
    await mara.says(command);
    await mara.shows(".question", question);
    await mara.presses("Cancel");
  }
  await mara.says("/monitors");
  await mara.presses("Remove");
  await audit_themes(page, "remove-monitor", audit_widths);
  await mara.presses("Cancel");
  assert.equal(await page.evaluate(() => document.activeElement.textContent), "Remove");
  await mara.shows("title", /1 firing/);
  await mara.sees("a typo");
  await mara.presses("Remove");
  await mara.presses("Remove monitor");
  await mara.shows("dialog [role=status]", /no monitors yet/);
  await page.keyboard.press("Escape");
  await page.click("#title");
  await mara.says("ops", "dialog input[placeholder^=Type]");
  await mara.presses("Delete room");
  await mara.sees("ops was deleted");
}

/** @returns {Promise<void>} */
export default async function endings() {
  const servers = await cluster();
  try {
    // The first repeat takes a minute, so the rest runs meanwhile.
    const jonas = await person("jonas", servers.http[0], { password: PASSWORD, room: "chores" });
    const originals = jonas.page.locator("#log > li", { hasText: "renew the certificate" });
    /** @type {(index: number) => Promise<boolean>} */
    const has_reminder = async (index) => (await originals.nth(index).innerText()).includes("set a reminder");
    // Both reminders have the same text. The first is due first.
    for (const index of [0, 1]) {
      await jonas.says("renew the certificate");
      await until("the message is posted", async () => (await originals.count()) === index + 1);
      await jonas.says("/remind 1m");
      await until("the reminder is set", () => has_reminder(index));
    }

    const mara = await person("mara", servers.http[0], { password: PASSWORD, init: watch_cards });
    await archiving(mara, servers);
    await questions(mara);

    const repeats = jonas.page.locator("#log > li", { hasText: "nobody sees to this yet" });
    await until("both reminders have repeated", () => repeats.nth(1).isVisible(), 80_000);
    await act(repeats.nth(1), "Take");
    await jonas.shows("#log .remarks", /^jonas set a reminder\nTaken by jonas$/);
    assert.deepEqual([await has_reminder(0), await has_reminder(1)], [true, false]);
    await jonas.page.reload();
    await jonas.shows("#log .remarks", /^jonas set a reminder\nTaken by jonas$/);
    assert.deepEqual([await has_reminder(0), await has_reminder(1)], [true, false]);
    await act(repeats.first(), "Delete");
    await jonas.shows("#log .remarks", /^Taken by jonas$/);
    await jonas.page.reload();
    await jonas.shows("#log .remarks", /^Taken by jonas$/);
  } finally {
    await servers.end();
  }
}

// Mentions notify, messages stay unread until they were on screen, and the notification settings take effect.

import assert from "node:assert/strict";
import { on_call, PASSWORD } from "./attention.mjs";
import { cluster, until } from "./stage.mjs";

/** @type {(first: string, count: number) => string} */
const lines = (first, count) => [first, ...Array.from({ length: count }, (_, n) => `line ${n}`)].join("\n");

/** @returns {Promise<void>} */
export default async function inbox() {
  const { http, post, program, running, end } = await cluster();
  try {
    const mara = await on_call("mara", http[0], { password: PASSWORD });
    const jonas = await on_call("jonas", http[2], { password: PASSWORD });
    const { page } = mara;

    // An open room in an unfocused window notifies, and is not read.
    await mara.attention("unfocused");
    await jonas.says("ssh root@mara");
    await jonas.says("@mara’s pager is off");
    await mara.is_notified("jonas in ops: @mara’s pager");
    await mara.shows("#rooms", /ops, 2 unread, 1 mention/);
    assert.equal(await page.locator("#log .mention").count(), 1);
    assert.equal((await mara.notifications()).length, 1);

    // An edit withdraws the mention.
    await jonas.sees("pager is off");
    await jonas.page.keyboard.press("ArrowUp");
    await jonas.says("the pager is off");
    await mara.shows("title", /^ops/);
    await mara.attention("focused");
    await mara.shows("#rooms [aria-current]", /^ops$/);

    // After a hidden tab returns, only what is on screen is read.
    await mara.attention("hidden");
    program("syncnet", ["send", "ops"], lines("look at this", 80));
    await jonas.sees("line 79");
    await mara.attention("focused");
    await mara.shows("#news:not([hidden])", /^[3-6]\d new messages/);
    await page.click("#news");
    await mara.shows("#rooms [aria-current]", /^ops$/);

    // A room opens at its first unread message. Counts survive a reload, also for a room that was never opened.
    await mara.goes("deploys", "Create room deploys");
    await mara.goes("ops");
    program("syncnet", ["send", "deploys"], lines("@mara first", 150));
    await post("lobby", "a message in a room that mara has never opened");
    await mara.shows("#rooms", /deploys, 151 unread, 1 mention.*lobby, 1 unread/);
    await page.evaluate(() => localStorage.removeItem("syncnet.read"));
    await until("the server counts them", async () => {
      await page.reload();
      await mara.shows("#rooms", /lobby/);
      return /deploys, 151 unread, 1 mention.*lobby, 1 unread/.test(await mara.text_of("#rooms"));
    });
    assert.ok(await page.locator("#offer").isHidden(), "notifications are offered once");
    await page.click("#to-inbox");
    await mara.shows("#overview-list .unread", /#deploys Mention · .* New @mara first/);
    await mara.pictured("inbox");
    assert.deepEqual(await mara.notifications(), [], "old items do not notify");
    await page.click("#rooms >> text=deploys");
    await mara.shows("#news:not([hidden])", /^1[0-3]\d new messages/);
    const { y } = await page.locator("#log .fresh").boundingBox();
    assert.ok(y > 0 && y < 200, `the New line is at the top, not at ${y}`);
    await mara.pictured("unread");
    await page.click("#news");

    // The writer learns that a mention reaches no one.
    await jonas.goes("plans", "Create private room plans");
    await jonas.says("@mara can you read this?");
    await jonas.sees("Not notified, because they can’t read plans: mara.");

    // A muted room notifies only of an escalation.
    await page.click("#title");
    await page.selectOption("#level", "muted");
    await page.getByText("Add a step").click();
    await page.getByLabel("Step 1: after").fill("1s");
    await page.getByLabel("Step 1: notify").fill("@mara");
    await mara.pictured("room-dialog");
    await page.getByText("Save escalation").click();
    await mara.shows("#paging-summary", /^Saved/);
    await page.keyboard.press("Escape");
    await mara.shows("#log > li:last-child", /escalat/i);
    await mara.attention("hidden");
    await post("deploys", "@mara the deploy failed", { Priority: "high" });
    await mara.is_notified("Untaken alert (deploys)");
    assert.equal((await mara.notifications()).length, 1);
    await mara.attention("focused");

    // The token from Settings reads the inbox topic, and cannot post.
    await mara.settings("Notifications");
    await page.click("text=Create read-only token");
    await mara.shows(".subscription", /syncnet_/);
    await mara.pictured("phone-settings");
    const [topic, server, token] = await page.locator(".subscription code").allTextContents();
    const headers = { Authorization: `Basic ${btoa(`mara:${token}`)}` };
    assert.match(await (await fetch(`${server}/${topic}/json?poll=1`, { headers })).text(), /no one has taken/);
    assert.equal((await fetch(`${server}/ops`, { method: "POST", body: "hello", headers })).status, 403);
    await page.keyboard.press("Escape");

    // A mention that arrives while the tab is disconnected notifies afterward.
    await jonas.goes("ops");
    await mara.attention("hidden");
    running[0].kill("SIGKILL");
    await jonas.says("@mara while you were away");
    await jonas.sees("while you were away");
    await mara.attention("unfocused");
    await mara.is_notified("while you were away");

    // Both views fit on a phone.
    await page.setViewportSize({ width: 390, height: 844 });
    await page.emulateMedia({ colorScheme: "dark" });
    await page.click("#back");
    for (const view of ["alerts", "inbox"]) {
      await page.click(`#to-${view}`);
      await mara.shows("#overview-list", /the deploy failed/);
      assert.ok(await page.locator("#overview-scroll").evaluate((list) => list.scrollWidth <= list.clientWidth));
      await mara.pictured(`${view}-phone`);
      await page.click("#overview-back");
    }
  } finally {
    await end();
  }
}

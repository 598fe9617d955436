// The part of the scenario `tabs` in which two tabs write in the same room and thread.

import assert from "node:assert/strict";
import { act, shows, until } from "./stage.mjs";

/** @type {(tabs: any[], box: string, text: string) => Promise<unknown>} */
const all_have = (tabs, box, text) =>
  Promise.all(
    tabs.map((tab, n) => until(`${box} of tab ${n} has "${text}"`, async () => (await tab.inputValue(box)) === text)),
  );

/**
 * @param {Awaited<ReturnType<typeof import("./stage.mjs").person>>} user
 * @param {any} second Another tab of that user. Both show the room ops.
 */
export async function shared_drafts(user, second) {
  const first = user.page;
  const tabs = [first, second];
  await first.fill("#text", "restart");
  await all_have(tabs, "#text", "restart");
  await second.focus("#text");
  await second.keyboard.type(" db1");
  await user.goes("lobby");
  await user.says("elsewhere");
  await user.goes("ops");
  await all_have(tabs, "#text", "restart db1");
  await first.press("#text", "Enter");
  await all_have(tabs, "#text", "");

  // An edit hides the draft in both tabs, survives a reload, and ends in both.
  await second.fill("#text", "a draft");
  await all_have(tabs, "#text", "a draft");
  await act(first.locator("#log > li[data-position]", { hasText: "restart db1" }), "Edit");
  await first.fill("#text", "restart db2");
  await shows(second, "#context", /Editing/);
  await first.reload();
  await all_have(tabs, "#text", "restart db2");
  await second.press("#text", "Enter");
  await user.sees("restart db2");
  await all_have(tabs, "#text", "a draft");
  assert.ok(await first.isHidden("#context"));

  await in_thread(first, second);
  await all_have(tabs, "#text", "a draft");
  await second.fill("#text", "");
  await all_have(tabs, "#text", "");
}

/**
 * @param {any} first
 * @param {any} second
 */
async function in_thread(first, second) {
  const tabs = [first, second];
  for (const tab of tabs) await act(tab.locator("#log > li", { hasText: "restart db2" }), "Reply");
  await first.fill("#thread-text", "done");
  await all_have(tabs, "#thread-text", "done");
  await second.press("#thread-text", "Enter");
  await all_have(tabs, "#thread-text", "");
  await act(first.locator("#panel li[data-position]", { hasText: "done" }), "Reply");
  await shows(second, "#thread-context", /Reply to.*done/);

  // Text that a full storage has rejected stays when another draft changes.
  await first.evaluate(() => {
    Storage.prototype.setItem = () => {
      throw new DOMException("full", "QuotaExceededError");
    };
  });
  await first.fill("#text", "not stored");
  await second.click("#thread-cancel");
  await first.waitForSelector("#thread-context", { state: "hidden" });
  assert.equal(await first.inputValue("#text"), "not stored");
  for (const tab of tabs) await tab.press("#thread-text", "Escape");
  await first.reload();
}

// On a phone, a thread's panel covers the room. Every mention that it shows is read, and no outdated note stays in it.

import assert from "node:assert/strict";
import { PASSWORD } from "./attention.mjs";
import { act, cluster, person, text_of, until } from "./stage.mjs";

/** @typedef {Awaited<ReturnType<typeof person>>} User */

const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

/**
 * @param {User} user
 * @param {string} former
 * @param {string} text
 */
async function edit_in_panel(user, former, text) {
  await act(user.page.locator("#panel-list > li", { hasText: former }), "Edit");
  await user.says(text, "#thread-text");
}

/**
 * @param {User} mara Her phone shows the thread.
 * @param {User} desktop Her other device, which shows the inbox as the server reports it.
 * @param {User} jonas
 */
async function mentions(mara, desktop, jonas) {
  /** @type {(text: RegExp) => Promise<void>} */
  const is_read = async (text) => {
    await mara.page.keyboard.press("Shift");
    await desktop.shows("#overview-list", text);
    await desktop.shows("#to-inbox", /^\D*$/);
  };
  const address = mara.page.url();
  await mara.page.goto(new URL("/?view=alerts", address).href);
  await edit_in_panel(jonas, "the plan", "@all the new plan");
  await desktop.shows("#to-inbox", /1/);
  await mara.page.goto(address);
  await is_read(/the new plan/);

  // The panel has already marked these two as read.
  await edit_in_panel(jonas, "the new plan", "@mara the final plan");
  await is_read(/the final plan/);
  await edit_in_panel(jonas, "step one", "@all step two");
  await is_read(/step two/);
}

/** @returns {Promise<void>} */
export default async function phone_threads() {
  const { http, running, again, end } = await cluster();
  try {
    const jonas = await person("jonas", http[0], { password: PASSWORD });
    const mara = await person("mara", http[0], { password: PASSWORD, ...PHONE });
    const desktop = await person("mara", http[0], { password: PASSWORD });
    await desktop.page.click("#to-inbox");
    await jonas.says("the plan");
    await jonas.opens_thread("the plan");
    await jonas.says("step one", "#thread-text");
    await mara.shows("#log .summary", /1 reply/);
    await desktop.shows("#rooms", /^(?!.*unread)/s);
    await mara.page.tap("#log .summary");
    await mara.shows("#panel-list", /step one/);
    await mentions(mara, desktop, jonas);

    for (const n of [1, 2]) running[n].kill("SIGKILL");
    await mara.shows("#thread-band", /^No quorum/);
    again(1);
    await until("the band is gone", () => mara.page.isHidden("#thread-band"));
    await mara.sees("Quorum restored");
    assert.equal(await text_of(mara.page, "#panel-note"), "");
  } finally {
    await end();
  }
}

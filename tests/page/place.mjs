// The address and the history keep the user's place: the thread, the search, the filter and the position in the room.

import assert from "node:assert/strict";
import { audit_themes } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { cluster, person, text_of, until } from "./stage.mjs";

/** @typedef {Awaited<ReturnType<typeof person>>} User */

const DAY_MS = 86_400_000;

/** @type {(user: User, end: string) => Promise<void>} */
const is_at = ({ page }, end) => until(`${page.url()} ends with ${end}`, () => page.url().endsWith(end));

/**
 * @param {User} user
 * @returns {Promise<string>} The text of the first message that starts on screen, and how far down it is.
 */
function first_visible({ page }) {
  return page.evaluate(() => {
    const { top } = document.querySelector("#scroll").getBoundingClientRect();
    const first = [...document.querySelectorAll("#log .text")].find((it) => it.getBoundingClientRect().top >= top);
    return `${first.textContent} at ${Math.round((first.getBoundingClientRect().top - top) / 4)}`;
  });
}

/**
 * @param {User} user
 * @param {() => Promise<unknown>} leave_and_return
 */
async function keeps_position(user, leave_and_return) {
  const before = await first_visible(user);
  await leave_and_return();
  await until(`the room shows ${before} again`, async () => (await first_visible(user)) === before);
}

/** @param {User} mara */
async function threads_and_drafts(mara) {
  const { page, shows } = mara;
  await mara.says("ship it?");
  await mara.opens_thread("ship it?");
  await is_at(mara, "/?thread=1#ops");
  await page.fill("#thread-text", "half a reply");
  await page.reload();
  await shows("#panel-list .text", /^ship it\?$/);
  assert.equal(await page.inputValue("#thread-text"), "half a reply");
  await mara.goes("lobby");
  await is_at(mara, "/#lobby");
  await page.goBack();
  await shows("#panel-list .text", /^ship it\?$/);
  await page.click("#panel-close");
  await is_at(mara, "/#ops");
  await shows("#log .summary", /Draft reply/);
  await audit_themes(page, "draft-reply");
  await page.click("#to-threads");
  await shows("#rooms", /ops, draft/);
  await shows("#overview-list", /Draft reply/);
  await page.click("#overview-list .text");
  await page.keyboard.press("Enter");
  await page.keyboard.press("Escape");
  assert.equal(await page.evaluate(() => document.activeElement.id), "text");
  await shows("#log .summary", /^(?!.*Draft).*1 reply/);

  // A thread in which only the user has replied is listed, and stays so after it was opened.
  await page.click("#to-threads");
  await shows("#overview-list", /ship it\?half a reply/);
  await mara.presses("Open");
  await shows("#panel-list .text", /half a reply/);
  await page.goBack();
  await shows("#overview-list", /half a reply/);
  await mara.presses("Unread");
  await page.reload();
  await is_at(mara, "/?view=threads&section=unread");
  await shows("#overview-status", /^No unread replies\.$/);
}

/** @param {User} mara */
async function panel_widths({ page, goes }) {
  /** @type {() => Promise<number>} */
  const width = async () => (await page.locator("#panel").boundingBox()).width;
  await goes("ops");
  await page.click("#log .summary");
  assert.equal(await width(), 360);
  await page.setViewportSize({ width: 1920, height: 1080 });
  assert.equal(await width(), 640);
  await page.getByLabel("Widen the panel").click();
  await page.reload();
  await until("the panel is wide", async () => (await width()) > 1000);
  await page.setViewportSize({ width: 1360, height: 860 });
  await audit_themes(page, "wide-panel");
  await page.getByLabel("Widen the panel").click();
}

/** @param {User} mara Her room `history` has 1,000 messages. */
async function positions_and_search(mara) {
  const { page, shows } = mara;
  const base = new URL("/", page.url()).href;
  await page.goto(`${base}#history/60`);
  await shows("#log .found .text", /^line \d+$/);
  await keeps_position(mara, () => page.reload());
  await is_at(mara, "/#history/60");
  await page.click("#news");
  await mara.sees("line 999");
  await is_at(mara, "/#history");
  await shows("#rooms [aria-current]", /^history$/);

  await page.hover("#scroll");
  await page.mouse.wheel(0, -3000);
  await page.getByRole("button", { name: "Jump to latest" }).waitFor();
  await shows("#date", /^Today$/);
  await keeps_position(mara, () => page.reload());
  await keeps_position(mara, () => mara.goes("ops").then(() => page.goBack()));
  await keeps_position(mara, () => page.click("#settings").then(() => page.keyboard.press("Escape")));

  await page.click("#find");
  await page.keyboard.type("777");
  await is_at(mara, "/?search=777#history");
  await keeps_position(mara, () => page.reload());
  await shows("#hits", /line 777/);
  await keeps_position(mara, async () => {
    await page.click(".hit");
    await shows("#log .found .text", /^line 777$/);
    await page.goBack();
  });
  assert.equal(await page.inputValue("#sought"), "777");
  await page.click("#title");
  await page.goBack();
  await page.waitForSelector("dialog[open]", { state: "detached" });
  await page.keyboard.press("Control+Shift+F");
  await page.keyboard.type("888");
  await shows("#hits", /line 888/);

  // Nine days later, the middle of that day still has its date.
  await page.clock.setFixedTime(Date.now() + 9 * DAY_MS);
  await page.goto(`${base}#history/500`);
  await shows("#date", /^\w+day, \d+ \w+/);
  const title = await page.getAttribute("#log .found time", "title");
  assert.ok(title.startsWith(`${await text_of(page, "#date")} at `), title);
  await audit_themes(page, "pinned-date");
}

/** @returns {Promise<void>} */
export default async function place() {
  const { http, program, end } = await cluster();
  try {
    const mara = await person("mara", http[0], { password: PASSWORD });
    program("syncnet", ["send", "history"], Array.from({ length: 1000 }, (_, n) => `line ${n}`).join("\n"));
    await threads_and_drafts(mara);
    await panel_widths(mara);
    await positions_and_search(mara);
  } finally {
    await end();
  }
}

// A queued message can be edited or discarded. One that a server has stored meanwhile is undone.

import assert from "node:assert/strict";
import { audit_themes, audit_widths } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { act, cluster, person, text_of, until } from "./stage.mjs";

/** @typedef {Awaited<ReturnType<typeof person>>} User */

/** Runs in the page. Records the operations that it sends, and loses them or all responses on request. */
function faulty_sockets() {
  globalThis.acts = [];
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (data) {
    const is_act = typeof data === "string" && data.startsWith('{"type":"act"');
    if (is_act) globalThis.acts.push(data);
    if (!is_act || globalThis.loses !== "acts") send.call(this, data);
  };
  globalThis.WebSocket = class extends WebSocket {
    /** @param {string} url */
    constructor(url) {
      super(url);
      this.addEventListener("message", (event) => {
        if (globalThis.loses === "responses" && /"type":"(acks|item)"/.test(event.data))
          event.stopImmediatePropagation();
      });
    }
  };
}

/** @type {(user: User, text: string, label: string) => any} */
const remedy = ({ page }, text, label) =>
  page.locator("#pending > li, #thread-pending > li", { hasText: text }).getByRole("button", { name: label });

/**
 * @param {User} mara
 * @param {User} jonas
 */
async function in_flight({ page, ...mara }, jonas) {
  /** @type {(what: string) => Promise<void>} */
  const lose = (what) => page.evaluate((it) => void (globalThis.loses = it), what);
  await lose("responses");
  await mara.says("drop the table");
  await jonas.sees("drop the table");
  await remedy({ page }, "drop the table", "Discard").click();
  await mara.sees("A server may already have that message");
  await page.reload();
  await mara.sees("The message that you withdrew had already reached ops, and may have been seen. It is now deleted.");
  await jonas.shows("#log", /Message deleted/);

  await lose("responses");
  await act(page.locator("#log > li", { hasText: "db1 is slow" }), "Edit");
  await mara.says("db1 is gone");
  await jonas.sees("db1 is gone");
  await remedy({ page }, "db1 is gone", "Discard").click();
  await page.reload();
  await mara.sees("The edit that you withdrew had already reached ops");
  await jonas.sees("db1 is slow");

  await lose("acts");
  await mara.says("never arrived");
  await remedy({ page }, "never arrived", "Discard").click();
  const stored = await page.evaluate(() => JSON.stringify(localStorage));
  assert.match(stored, /is_put\\":true/);
  await page.reload();
  await mara.says("after the lost one");
  await jonas.sees("after the lost one");
  assert.doesNotMatch(await text_of(page, "#log"), /never arrived|withdrew/);
}

/** @param {User} mara A user without a quorum. */
async function queued(mara) {
  const { page } = mara;
  for (const text of ["first", "by pointer", "by keyboard", "by words", "/msg jonas in private"]) await mara.says(text);
  await mara.shows("#pending", /first.*in private/);
  await audit_themes(page, "queued", audit_widths);

  await page.press("#text", "ArrowUp");
  assert.equal(await page.inputValue("#text"), "/msg jonas in private");
  await mara.shows("#advice", /no longer queued/);
  await mara.says("/undo by words");
  await mara.sees("Discarded the queued message “by words”");
  await page.keyboard.press("Shift+F6");
  for (const key of ["Tab", "Tab", "Tab", "Enter"]) await page.keyboard.press(key);
  await until("the box has the focus", () => page.evaluate(() => document.activeElement.id === "text"));
  await remedy(mara, "by pointer", "Edit").click();
  assert.equal(await page.inputValue("#text"), "by pointer");
  await mara.says("secnod");
  await mara.says("/edit second");
  await mara.says("by command");
  await mara.says("/undo");
  await act(page.locator("#log > li", { hasText: "db1 is slow" }), "Edit");
  await mara.says("db1 is wrong");
  await page.press("#text", "ArrowUp");
  await mara.shows("#context", /^Editing a message/);
  await page.keyboard.press("Escape");

  await mara.opens_thread("db1 is slow");
  await mara.says("a wrong reply", "#thread-text");
  await page.press("#thread-text", "ArrowUp");
  assert.equal(await page.inputValue("#thread-text"), "a wrong reply");
  await mara.says("a reply", "#thread-text");
  await page.click("#panel-close");
  await mara.says("after a reload");
  await mara.says("third");
  await mara.shows("#pending .text", /^first\nsecond\na reply \(reply\)\nafter a reload\nthird$/);
  assert.deepEqual(await page.evaluate(() => globalThis.acts), [], "nothing is sent without a quorum");
}

/**
 * Without Web Locks, a tab can take another for closed and adopt its queue. Neither sends what the other has discarded.
 * @param {User} mara A user without a quorum.
 * @returns {Promise<void>}
 */
async function two_tabs(mara) {
  for (const text of ["discarded in the first tab", "discarded in the second tab"]) await mara.says(text);
  const page = await mara.context.newPage();
  await page.addInitScript(() => delete Navigator.prototype.locks);
  await page.goto(mara.page.url());
  await remedy({ page }, "in the second tab", "Discard").click();
  await remedy(mara, "in the first tab", "Discard").click();
}

/** @returns {Promise<void>} */
export default async function withdrawal() {
  const { http, running, again, end } = await cluster();
  try {
    const mara = await person("mara", http[0], { password: PASSWORD, init: faulty_sockets });
    const jonas = await person("jonas", http[0], { password: PASSWORD });
    const guest = await person("guest", http[0], {
      hasTouch: true,
      isMobile: true,
      viewport: { width: 390, height: 844 },
    });
    const { page } = mara;
    page.on("dialog", (warning) => warning.accept());
    await mara.says("db1 is slow");
    await mara.sees("db1 is slow");
    await in_flight(mara, jonas);

    for (const n of [1, 2]) running[n].kill("SIGKILL");
    for (const user of [mara, guest]) await user.shows("#band", /^No quorum/);
    await page.evaluate(() => (globalThis.acts = []));
    await queued(mara);
    for (const text of ["by touch", "from the phone"]) {
      await guest.page.fill("#text", text);
      await guest.page.tap("#send");
    }
    await remedy(guest, "by touch", "Discard").tap();
    await page.reload();
    await remedy(mara, "after a reload", "Discard").dblclick();
    await page.reload();
    await mara.shows("#pending", /third/);
    await two_tabs(mara);
    await mara.says("last");

    for (const n of [1, 2]) again(n);
    await jonas.sees("last");
    await jonas.sees("from the phone");
    await jonas.shows("#log .summary", /1 reply/);
    assert.deepEqual(
      (await jonas.texts()).filter((text) => !/created the room|Quorum|from the phone/.test(text)),
      ["db1 is slow (edited)", "Message deleted", "after the lost one", "first", "second", "third", "last"],
    );
    assert.doesNotMatch(await text_of(jonas.page, "#rooms"), /mara/);
    await until("the outbox is empty", () =>
      page.evaluate(() => !Object.keys(localStorage).join().includes("outbox.")),
    );
  } finally {
    await end();
  }
}

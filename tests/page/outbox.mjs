// New tabs work without a quorum, and what a closed tab has queued is sent once, in order, and only as its author.

import assert from "node:assert/strict";
import { PASSWORD } from "./attention.mjs";
import { browser, cluster, person, shows, text_of, until } from "./stage.mjs";

/**
 * Opens another tab of a user.
 * @param {any} user
 * @param {string} url
 * @param {(argument: any) => void} [init]
 * @param {any} [argument]
 * @returns {Promise<any>}
 */
async function new_tab({ context }, url, init, argument) {
  const page = await context.newPage();
  page.on("pageerror", (error) => assert.fail(error.stack));
  if (init) await page.addInitScript(init, argument);
  await page.goto(url);
  return page;
}

/** @type {(page: any, text: string) => Promise<void>} */
const say = async (page, text) => {
  await page.fill("#text", text);
  await page.press("#text", "Enter");
};

/** @type {(page: any) => Promise<[string, string][]>} */
const records = (page) => page.evaluate(() => Object.entries(localStorage).filter(([key]) => key.includes("outbox.")));

/** Runs in the page. Makes it behave as on plain HTTP. */
function without_web_locks() {
  delete Navigator.prototype.locks;
}

/**
 * Runs in the page. Leaves an outbox as the previous release did.
 * @param {number} room
 */
function released_outbox(room) {
  const sent = [
    { n: 1, act: { post: { room, text: "queued by the previous release" } }, at: Date.now(), state: "new" },
  ];
  sessionStorage.setItem("syncnet.session", JSON.stringify({ id: 0, secret: "ab".repeat(16), next: 2 }));
  sessionStorage.setItem("syncnet.sent", JSON.stringify(sent));
}

/** @returns {Promise<void>} */
export default async function outbox() {
  const { http, running, again, end } = await cluster();
  const url = `http://127.0.0.1:${http[0]}/`;
  try {
    const mara = await person("mara", http[0], { password: PASSWORD });
    const jonas = await person("jonas", http[0], { password: PASSWORD });
    await mara.says("/private plans");
    await mara.shows("#title", /^plans$/);
    await mara.goes("ops");
    await mara.says("before the outage");
    await jonas.sees("before the outage");

    // The pause counts from the last response. A device that was offline says so.
    await mara.page.evaluate(() => navigator.serviceWorker.ready);
    await mara.context.setOffline(true);
    running[0].kill("SIGSTOP");
    await jonas.shows(
      "#log",
      /connection to server1 was lost, so you were switched to server\d\. No server responded for ([2-9]|\d\d) s/,
    );
    await mara.shows("#band, #sentence", /This device is offline|Connected to server[23]/);
    running[0].kill("SIGCONT");
    await mara.context.setOffline(false);
    await mara.sees("This device was offline");
    await mara.page.close();
    await until("server1 is back", async () => (await fetch(`${url}readyz`)).ok);

    // A new tab shows rooms and history without a quorum, and does not claim to know who is online.
    for (const n of [1, 2]) running[n].kill("SIGKILL");
    const first = await new_tab(mara, `${url}#ops`);
    await shows(first, "#log", /before the outage/);
    await shows(first, "#rooms", /ops.*plans/);
    await first.click("#who");
    await shows(first, "#people", /online is unknown/);
    for (const text of ["queued 1", "/msg jonas queued in private", "queued 2"]) await say(first, text);
    await shows(first, "#pending", /queued 1.*queued in private \(to @jonas\).*queued 2/);
    await first.press("#text", "ArrowUp");
    assert.equal(await first.inputValue("#text"), "queued 2");
    await first.press("#text", "Enter");
    await say(first, "/private canceled");
    await shows(first, "#context", /^Opening canceled/);
    await first.click("#cancel");
    await say(first, "not held back");
    await shows(first, "#pending", /not held back/);
    await say(first, "/private postmortem");
    await shows(first, "#context", /^Opening postmortem/);
    await first.fill("#text", "a draft");
    await first.close();

    const stranger = await browser.newPage();
    await stranger.goto(url);
    await shows(stranger, "#band", /^No quorum/);
    await stranger.fill("#name", "mara");
    await stranger.fill("#password", PASSWORD);
    await stranger.keyboard.press("Enter");
    await shows(stranger, ".welcome .fault", /needs a majority of the servers/);
    await stranger.close();

    // Without any server, a new tab opens the last room, shows what the closed tab has queued, and queues more.
    running[0].kill("SIGKILL");
    const second = await new_tab(mara, url);
    await shows(second, "#pending", /queued 1.*queued 2/);
    assert.equal(await second.inputValue("#text"), "a draft");
    await second.press("#text", "Enter");
    await shows(second, "#advice", /^You are in ops, not postmortem/);
    const [[name, record]] = await records(second);
    await say(second, "/msg jonas");
    await shows(second, "#context", /^Opening @jonas/);
    await second.fill("#text", "half a secret");
    second.once("dialog", (warning) => warning.accept());
    await second.reload();
    await shows(second, "#pending", /half a secret \(to @jonas\)Not sent, because the page was closed/);
    assert.equal(await second.inputValue("#text"), "");
    await second.click("#pending .failed >> text=Discard");
    await say(second, "queued 3");
    await second.fill("#text", "still typing");

    // This tab cannot see that the other holds the outbox, so both send it.
    const third = await new_tab(mara, url, without_web_locks);
    for (const n of [0, 1, 2]) again(n);
    await jonas.sees("queued 3");
    await jonas.shows("#rooms", /mara, @mara, 1 unread/);
    await until("the outboxes are empty", async () => (await records(second)).length === 0);
    await shows(second, "#log", /before the outage.*queued 3/s);
    assert.equal(await second.inputValue("#text"), "still typing");
    await Promise.all([second.close(), third.close()]);

    // Sending a record again posts nothing. Records of another key, of another name or from long ago are not sent.
    const saved = JSON.parse(record);
    const post = saved.sent.find(({ act }) => act.post?.room);
    /** @type {(text: string, secret: string, changes: object, at?: number) => string} */
    const forged = (text, secret, changes, at = Date.now()) => {
      const sent = [{ ...post, n: 1, at, act: { post: { ...post.act.post, text } } }];
      return JSON.stringify({ ...saved, state: { id: 0, secret: secret.repeat(32), next: 2 }, sent, ...changes });
    };
    const last = await new_tab(mara, `${url}#ops`, released_outbox, post.act.post.room);
    await last.evaluate((entries) => Object.assign(localStorage, entries), {
      [name]: record,
      "syncnet.outbox.a": forged("queued with another key", "a", { owner: "0" }),
      "syncnet.outbox.b": forged("queued under another name", "b", { name: "eve" }),
      "syncnet.outbox.c": forged("queued long ago", "c", {}, 1),
    });
    await shows(last, "#pending", /long agoNot sent, because it was queued for too long.*written as eve/);
    await until("only this tab has a record", async () => (await records(last)).length === 1);
    // A failed message that is adopted twice is shown once.
    const repeated = forged("queued long ago", "c", {}, 1);
    await last.evaluate((value) => localStorage.setItem("syncnet.outbox.d", value), repeated);
    await until("it is adopted again", async () => (await records(last)).length === 1);
    assert.equal((await text_of(last, "#pending")).match(/long ago/g).length, 1);
    await say(last, "queued last");
    await jonas.sees("queued last");
    assert.doesNotMatch(await text_of(last, "#pending"), /another key/);
    assert.deepEqual(
      (await jonas.texts()).filter((text) => text.startsWith("queued")),
      ["queued 1", "queued 2", "queued 3", "queued by the previous release", "queued last"],
    );
    await jonas.goes("@mara");
    await jonas.sees("queued in private");
    assert.equal((await jonas.texts()).filter((text) => text === "queued in private").length, 1);
  } finally {
    await end();
  }
}

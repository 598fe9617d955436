// Two people on different servers; one of these dies while they write.

import assert from "node:assert/strict";
import { cluster, person, until } from "./stage.mjs";

export default async function outage() {
  const { http, running, again, end } = await cluster();
  try {
    const [mara, jonas] = [await person("mara", http[0]), await person("jonas", http[1])];
    await mara.says("db2 is behind");
    await jonas.sees("db2 is behind");
    const hostile = `@mara <img src=x onerror=alert(1)> \u202e${"x".repeat(10_000)}`;
    await jonas.says(hostile);
    await mara.sees("<img src=x onerror=alert(1)>");
    assert.equal(await mara.page.evaluate(() => document.querySelectorAll("#log img, #log script").length), 0);
    assert.equal(await mara.page.evaluate(() => document.documentElement.scrollWidth > innerWidth), false, "nothing is wider than the page");

    // What is new elsewhere is counted, and what names somebody more so.
    await jonas.goes("deploys", "Create room deploys");
    await mara.page.click("#go");
    await until("mara knows the room", () => mara.page.evaluate(() => document.querySelector("#rooms").textContent.includes("deploys")));
    await mara.page.keyboard.press("Escape");
    await jonas.says("@mara it waits for you");
    await until("mara has something new", () => mara.page.evaluate(() =>
      document.querySelector("#rooms").textContent.includes("deploys, 1 unread, 1 mention") && document.title.startsWith("(1)")));

    // A copied tab has a copy of the session, whose numbers it must not use.
    const copy = await mara.page.evaluate(() => ({ ...sessionStorage }));
    const twin = await mara.context.newPage();
    await twin.addInitScript((copy) => Object.entries(copy).forEach(([name, value]) => sessionStorage.getItem(name) ?? sessionStorage.setItem(name, value)), copy);
    await twin.goto(`http://127.0.0.1:${http[0]}/#ops`);
    await until("the copy is open", () => twin.evaluate(() => document.querySelector("#title").textContent === "ops"));
    await twin.fill("#text", "from the copy");
    await twin.keyboard.press("Enter");
    await mara.says("from the first");
    await jonas.goes("ops");
    await jonas.sees("from the copy");
    await jonas.sees("from the first");
    await twin.close();

    // The server under mara dies while she writes.
    running[0].kill("SIGKILL");
    const said = Array.from({ length: 5 }, (_, n) => `during the outage ${n}`);
    for (const text of said) await mara.says(text);
    await mara.sees(said.at(-1));
    await mara.sees("The connection to server1 was lost, so you were switched to server");
    await until("all is stored", () => mara.page.evaluate(() => !document.querySelector("#pending").childElementCount));
    const stored = async (texts) => (await texts()).filter((text) => text.startsWith("during"));
    assert.deepEqual(await stored(mara.texts), said, "once and in order");
    await until("it is said that server1 is away", () => mara.page.evaluate(() => document.querySelector("#sentence").textContent.includes("server1 is offline; no further failures can be tolerated")));
    await mara.pictured("fail-over");

    // The page opens from the browser's copy, and finds another server.
    await mara.page.reload();
    await mara.sees(said.at(-1));
    assert.deepEqual(await stored(mara.texts), said);

    // Without a majority messages wait, also through a reload, and are sent when it is back.
    running[2].kill("SIGKILL");
    await until("the majority is lost", () => mara.page.evaluate(() => document.querySelector("#band").classList.contains("urgent")));
    await mara.shows("#band", /^No quorum: 1 of 3 servers online/);
    await mara.says("waits for a majority");
    const warned = mara.page.waitForEvent("dialog").then((warning) => warning.accept());
    await Promise.all([warned, mara.page.reload()]);
    await until("it waits", () => mara.page.evaluate(() => document.querySelector("#pending")?.textContent.includes("waits for a majority")));
    await mara.pictured("no-majority");
    again(2);
    await mara.sees("waits for a majority");

    // On a phone the same parts come one at a time, and nothing is wider than the screen.
    const phone = await person("aiko", http[1], { viewport: { width: 390, height: 844 } });
    await phone.sees("waits for a majority");
    assert.equal(await phone.page.evaluate(() => document.documentElement.scrollWidth > innerWidth), false);
    await phone.pictured("phone");
  } finally {
    await end();
  }
}

// A user cleans up after a noisy sender: a full list of alerts, and a quota full of files.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { PASSWORD } from "./attention.mjs";
import { cluster, person, until } from "./stage.mjs";

/** Runs in the page. Counts the requests for the list of alerts. */
function count_requests() {
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (data) {
    if (typeof data === "string" && data.includes('"type":"alerts"')) globalThis.requests += 1;
    send.call(this, data);
  };
}

/** @returns {Promise<void>} */
export default async function cleanup() {
  const { http, post, end } = await cluster('[files]\nuser_quota = "2KiB"');
  try {
    for (let n = 0; n < 62; n += 1) {
      await Promise.all(Array.from({ length: 50 }, (_, k) => post(`jobs/run${n}-${k}`, "ran", { Priority: "4" })));
    }
    const mara = await person("mara", http[0], { password: PASSWORD, init: count_requests });
    const { page } = mara;
    /** @type {(name: string) => Promise<void>} */
    const press = (name) => page.getByRole("button", { name, exact: true }).last().click();
    await mara.shows("title", /\[3072 firing\]/);

    // The files are those of the user's own token.
    const key = await page.evaluate(() => JSON.parse(localStorage.getItem("syncnet.key")));
    const headers = { Authorization: `Bearer syncnet_${Buffer.from(key, "hex").toString("base64url")}` };
    /** @type {(Filename: string, size: number) => Promise<Response>} */
    const upload = (Filename, size) => post("ops", "x".repeat(size), { ...headers, Filename });
    for (let n = 0; n <= 50; n += 1) assert.equal((await upload(`${n}.log`, n ? 1 : 1024)).status, 200);
    assert.match(await (await upload("new.log", 1024)).text(), /delete your files with \/files/);
    const url = `http://127.0.0.1:${http[2]}/api/v1/files`;
    const { more } = await (await fetch(url, { headers })).json();
    assert.equal((await (await fetch(`${url}?after=${more}`, { headers })).json()).files[0].name, "1.log");
    assert.equal((await fetch(`${url}?after=x`, { headers })).status, 400);
    assert.equal((await fetch(url)).status, 401);

    await mara.says("/files ");
    await mara.shows("dialog li:first-child", /^0\.log1 KiB · ops · message 1Delete$/);
    await mara.pictured("own-files");
    await press("Show more");
    await mara.shows("dialog li:nth-child(51)", /^1\.log/);
    await page.click("dialog li:first-child button");
    await press("Confirm delete");
    await mara.shows("dialog [role=status]", /^You use 50 B of 2 KiB for 50 files\.$/);
    assert.equal((await upload("new.log", 1024)).status, 200);
    await page.keyboard.press("Escape");

    // A real alert displaces a notice, and the tab fetches only what has changed.
    await page.click("#to-alerts");
    await page.evaluate(() => (globalThis.requests = 0));
    await post("ops/database", "database down", { Priority: "5" });
    await mara.shows("#overview-list > li:first-child", /database down/);
    const requests = await page.evaluate(() => globalThis.requests);
    assert.ok(requests <= 5, `${requests} requests`);

    await press("Close a room’s alerts");
    await mara.pictured("close-alerts");
    await press("Mark all done");
    await mara.shows(".question", /^Close the alerts of jobs\?.*and 3063 more/);
    await press("Close alerts");
    await until("the alerts are closed", () => page.isVisible("text=Marked 3071 of 3071 alerts as done."), 120_000);
    assert.equal(await page.textContent("dialog[open] option:checked"), "jobs (0)");
    await mara.shows("title", /\[1 firing\]/);
    await page.keyboard.press("Escape");
    await page.click("#overview-list .room-name");
    await mara.says("/done-all ops");
    await press("Close alerts");
    await mara.shows("#log .card", /Marked done by mara/);
  } finally {
    await end();
  }
}

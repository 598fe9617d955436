// What people do in rooms: alone, in private, with alerts, and long after it was said.

import assert from "node:assert/strict";
import { act, cluster, person, until } from "./stage.mjs";

/** For scrolling through ten thousand messages on a slow machine. */
const LONG_WAY = 90_000;

export default async function rooms() {
  const { http, post, program, end } = await cluster();
  try {
    // With a passphrase a name is an account, on every device.
    const password = "correct horse battery";
    const mara = await person("mara", http[0], { password });
    const jonas = await person("jonas", http[1], { password });
    const eve = await person("eve", http[2]);
    const phone = await person("mara", http[2], { password, room: "lobby" });
    await until("the second device is mara, too", () => phone.page.evaluate(() => document.querySelector("#me").textContent === "mara"));

    // A name that is taken is refused, and one that is free can be taken later.
    const double = await eve.context.browser().newContext();
    const form = await double.newPage();
    await form.goto(`http://127.0.0.1:${http[0]}/`);
    await form.fill("#name", "jonas");
    await form.keyboard.press("Enter");
    await until("it is told", async () => (await form.textContent(".welcome .fault")).includes("jonas is taken"));
    await double.close();
    await eve.page.click("#settings");
    await eve.page.fill("#settings-content input", "evelyn");
    await eve.page.click("text=Change");
    await until("she has it", async () => (await eve.page.textContent("#me")) === "evelyn");
    await eve.page.keyboard.press("Escape");
    await eve.says("it is me");
    await jonas.sees("it is me");

    // A room that only its people find.
    await mara.goes("plans", "Create private room plans");
    await mara.page.click("#title");
    await mara.page.fill(".box [placeholder='Username']", "jonas");
    await mara.page.click(".box button:has-text('Invite')");
    await jonas.page.locator("#rooms button", { hasText: "plans" }).click();
    await jonas.says("the merger is on friday");
    await mara.sees("the merger is on friday");
    await eve.page.click("#find");
    await eve.page.fill("#sought", "merger");
    await until("eve finds nothing", () => eve.page.evaluate(() => document.querySelector("#count").textContent === "No results."));
    assert.equal(await eve.page.locator("#rooms button", { hasText: "plans" }).count(), 0);

    // Neither a direct message nor a public room captures the links to it.
    program("syncnet", ["send", "-u", "guest", "@plans", "hello"]);
    program("syncnet", ["login", "--new", "plans"]);
    program("syncnet", ["send", "plans/2", "hello"]);
    program("syncnet", ["send", "--to", "jonas", "hello"]);
    program("syncnet", ["logout"]);
    await jonas.page.locator("#direct-list").getByText("plans", { exact: true }).waitFor();
    for (const link of ["plans", "plans/2"]) {
      const tab = await jonas.context.newPage();
      await tab.goto(`http://127.0.0.1:${http[1]}/#${link}`);
      await tab.getByText("the merger is on friday").first().waitFor();
      // The switcher does not choose among namesakes, and the composer says who reads the message.
      await tab.locator("#rooms").getByText("#@plans").waitFor();
      await tab.keyboard.press("Control+k");
      await tab.fill("#wanted", "@plans");
      await tab.keyboard.press("Enter");
      await tab.getByText("Several have this name").waitFor();
      assert.equal(await tab.getAttribute("#text", "placeholder"), "Message #plans (private)");
      await tab.locator("#choices li", { hasText: "public room" }).click();
      await tab.getByPlaceholder("Message #@plans").waitFor();
      await tab.close();
    }

    // A message is said otherwise, agreed with, and removed.
    await mara.says("it is on thursdya");
    await jonas.sees("thursdya");
    await mara.sees("thursdya");
    await mara.page.fill("#text", "");
    await mara.page.keyboard.press("ArrowUp");
    await mara.page.fill("#text", "it is on thursday");
    await mara.page.keyboard.press("Enter");
    await jonas.sees("it is on thursday (edited)");
    const row = jonas.page.locator("#log > li", { hasText: "it is on thursday" });
    await act(row, "React");
    await jonas.page.locator("dialog").getByText("👍").click();
    await mara.shows("#log .reaction[title=jonas]", /^👍 1$/);
    const own = mara.page.locator("#log > li", { hasText: "it is on thursday" });
    await act(own, "Delete");
    await jonas.sees("Message deleted");

    // A sentence stays one beside pasted text, and a moderator's edit bears her name.
    await jonas.says("the kernel says:\n```\nlink down\n```");
    const his = mara.page.locator("#log > li", { hasText: "the kernel says" });
    assert.deepEqual([await his.locator(".text").textContent(), await his.locator("pre").textContent()], ["the kernel says:", "link down"]);
    await act(his, "Edit");
    await mara.says("see the log");
    await jonas.sees("see the log (edited by mara)");

    // What is too long stays with its author, and holds up nothing.
    await mara.says("x".repeat(300_000));
    await mara.shows("#advice", /^Not sent. Message exceeds the 64 KiB limit./);
    assert.equal((await mara.page.inputValue("#text")).length, 300_000);
    await mara.says("and this is short");
    await jonas.sees("and this is short");

    // Whoever leaves a private room is out of it.
    await jonas.page.click("#title");
    await jonas.page.click(".box >> text='Leave room'");
    await jonas.page.click(".box >> text='Leave'");
    await until("it is gone", async () => (await jonas.page.locator("#room-list").getByText("plans", { exact: true }).count()) === 0 && (await jonas.title()) === "lobby");
    await jonas.goes("ops");

    // An alert fires, is taken by a guest, and is over, all in one line.
    const alert = (status) => post("hooks/alertmanager/ops", JSON.stringify({ status, groupKey: "disk", alerts: [
      { status, labels: { alertname: "DiskFull", instance: "db1" }, annotations: { summary: "The disk is full" } },
    ] }), { "Content-Type": "application/json" });
    await alert("firing");
    await eve.shows("#log .card", /^DiskFull on db1.*The disk is full/);
    await eve.page.click("#log .side >> text='Take'");
    await mara.goes("ops");
    await until("mara sees who has it", () => mara.page.evaluate(() => document.querySelector("#log .lasts")?.textContent.startsWith("Taken by evelyn")));
    await mara.shows("#taken:not([hidden])", /^1 taken$/);
    assert.ok(await mara.page.isHidden("#firing"));
    await alert("resolved");
    await until("it is over", () => mara.page.evaluate(() => document.querySelector("#log .lasts")?.textContent.includes("Resolved after")));
    assert.equal((await mara.texts()).filter((text) => text.includes("DiskFull")).length, 1);
    await until("nothing is open", () => mara.page.locator("#taken").isHidden());

    // What was found leads to where it was said.
    const lines = Array.from({ length: 10_000 }, (_, n) => (n === 20 ? "the needle is here" : `line ${n}`));
    program("syncnet", ["send", "ops"], lines.join("\n"));
    await until("the flood has arrived", async () => {
      // If the page reconnects meanwhile, it stops at the first unread message.
      if (await mara.page.isVisible("#news")) await mara.page.click("#news");
      return (await mara.texts()).includes(lines.at(-1));
    }, LONG_WAY);
    await mara.page.keyboard.press("Control+Shift+F");
    await mara.page.fill("#sought", "needle in:ops");
    await mara.page.locator(".hit", { hasText: "needle" }).click();
    await mara.sees("the needle is here");
    await mara.pictured("search");

    // And from there back to the end, and to the beginning: each message once, in the order of the log.
    await mara.page.keyboard.press("Escape");
    const seen = new Set();
    const scroll = async (by) => {
      for (const text of await mara.texts()) seen.add(text);
      await mara.page.evaluate((by) => (document.querySelector("#scroll").scrollTop += by), by);
    };
    await until("the end is reached", async () => {
      await scroll(6000);
      return lines.slice(21).every((line) => seen.has(line));
    }, LONG_WAY);
    await until("the beginning is reached", async () => {
      await scroll(-6000);
      return (await mara.texts()).some((text) => text.endsWith("created the room"));
    }, LONG_WAY);
    assert.ok((await mara.page.locator("#log > li").count()) <= 400, "few of them have rows");
  } finally {
    await end();
  }
}

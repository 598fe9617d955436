// Everything can be done with the keyboard, and read by whoever doesn't see: no screen has a serious fault, in either theme.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { cluster, modules, person, pictures, until } from "./stage.mjs";

const axe = readFileSync(join(modules, "axe-core/axe.min.js"), "utf8");

/** Checks what a page shows now. */
export async function audit(page, screen) {
  if (!(await page.evaluate(() => "axe" in globalThis))) await page.evaluate(axe);
  const { violations } = await page.evaluate(() => globalThis.axe.run({ resultTypes: ["violations"] }));
  if (pictures) await page.screenshot({ path: join(pictures, `${screen}.png`) });
  const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
  const told = serious.map(({ id, nodes }) => `${id}: ${nodes.map((node) => `${node.html} ${node.failureSummary}`).join("\n")}`);
  assert.deepEqual(told, [], screen);
}

export default async function access() {
  const { http, post, end } = await cluster();
  try {
    const mara = await person("mara", http[0]);
    const { page } = mara;
    await post("ops", "The disk of db1 is full", { Title: "db1", Priority: "urgent" });
    await post("ops", "@mara one\ntwo\nthree\nfour");
    await mara.says("see http://127.0.0.1/");
    await mara.sees("see http://127.0.0.1/");

    const check = async (screen) => {
      for (const colorScheme of ["light", "dark"]) {
        await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
        await audit(page, `${screen}-${colorScheme}`);
      }
    };
    await check("chat");
    for (const [screen, key] of [["switcher", "Control+k"], ["search", "Control+Shift+F"]]) {
      await page.keyboard.press(key);
      await check(screen);
      await page.keyboard.press("Escape");
    }
    for (const [screen, button] of [["settings", "#settings"], ["room", "#title"]]) {
      await page.click(button);
      await check(screen);
      await page.keyboard.press("Escape");
    }

    // From the text to the messages, to the alert, and back.
    await page.focus("#text");
    await page.keyboard.press("F6");
    await page.keyboard.press("F6");
    await page.keyboard.press("f");
    await page.keyboard.press("a");
    await until("mara has it", () => page.evaluate(() => document.querySelector("#log .side").textContent.startsWith("Taken by mara")));
    await page.keyboard.press("?");
    await check("keys");
    await page.keyboard.press("Escape");
    await page.keyboard.press("Escape");
    assert.equal(await page.evaluate(() => document.activeElement.id), "text");

    await page.click("#to-alerts");
    await check("alerts");
    await page.click("#to-cluster");
    await until("the cluster is shown", async () => (await page.textContent("#cluster")).includes("Healthy"));
    await check("cluster");
    const stranger = await mara.context.browser().newContext();
    const welcome = await stranger.newPage();
    await welcome.goto(`http://127.0.0.1:${http[0]}/`);
    await welcome.waitForSelector(".live .tracks");
    await audit(welcome, "welcome");
  } finally {
    await end();
  }
}

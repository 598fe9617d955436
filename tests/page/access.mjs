// Everything can be done with the keyboard, and read by whoever doesn't see: axe-core finds nothing on any view, in either theme.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PASSWORD } from "./attention.mjs";
import { act, cluster, modules, person, pictures, until } from "./stage.mjs";

const axe = readFileSync(join(modules, "axe-core/axe.min.js"), "utf8");

/** Checks what a page shows now. */
export async function audit(page, screen) {
  if (!(await page.evaluate(() => "axe" in globalThis))) await page.evaluate(axe);
  const { violations } = await page.evaluate(() => globalThis.axe.run({ resultTypes: ["violations"] }));
  if (pictures) await page.screenshot({ path: join(pictures, `${screen}.png`) });
  const told = violations.map(({ id, nodes }) => `${id}: ${nodes.map((node) => `${node.html} ${node.failureSummary}`).join("\n")}`);
  assert.deepEqual(told, [], `${screen}: ${told.join("\n")}`);
}

/** Checks it in the light and the dark theme, by default at its current width. */
export async function audit_themes(page, screen, check = audit) {
  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await check(page, `${screen}-${colorScheme}`);
  }
}

/** Checks it at the width of a desktop and of a phone. */
export async function audit_widths(page, screen) {
  const size = page.viewportSize();
  await audit(page, screen);
  await page.setViewportSize({ width: 390, height: 844 });
  await audit(page, `${screen}-phone`);
  await page.setViewportSize(size);
}

export default async function access() {
  const { http, post, program, running, end } = await cluster();
  try {
    program("syncnetctl", ["user", "add", "mara", "--admin", "--config", "cluster.toml"]);
    const mara = await person("mara", http[0], { password: PASSWORD });
    const { page } = mara;
    for (const [key, Priority] of [["a", "urgent"], ["b", "high"], ["b", "default"], ["c", "high"]]) {
      await post(`ops/${key}`, `The disk ${key} is full`, { Title: "db1", Priority });
    }
    await post("ops", "@mara one\ntwo\nthree\nfour");
    await post("ops", "a log", { Filename: "a.log" });
    await post("lobby", "unread");
    await mara.says("/done disk c");
    await mara.says("see http://127.0.0.1/ in #lobby");
    await mara.sees("see http://127.0.0.1/");
    await mara.says("/react 🎉 three");
    await mara.says("/pin three");
    await mara.says("/msg nobody not sent");
    await mara.shows("#pending", /Not sent/);

    const check = (screen) => audit_themes(page, screen);
    await check("chat");
    const row = page.locator("#log > li", { hasText: "three" });
    const click = (selector) => () => page.click(selector);
    for (const [screen, open] of Object.entries({
      switcher: () => page.keyboard.press("Control+k"),
      search: () => mara.says("/search disk").then(() => page.waitForSelector(".hit")),
      room: click("#title"),
      members: click("#who"),
      pins: () => page.click("#pins").then(() => mara.shows("#panel-list", /three/)),
      menu: click("#add-room"),
      "new-room": () => mara.chooses("#add-room", "Create a room"),
      emoji: () => act(row, "React"),
      thread: async () => {
        await act(row, "Reply");
        await mara.says("a reply", "#thread-text");
        await mara.shows("#panel-list", /a reply/);
      },
    })) {
      await open();
      await check(screen);
      await page.keyboard.press("Escape");
    }

    // From the text to the messages, to the alert, and back.
    await page.focus("#text");
    await page.keyboard.press("F6");
    await page.keyboard.press("F6");
    await page.keyboard.press("f");
    await page.keyboard.press("a");
    await mara.shows("#log .card.taken", /Taken by mara/);
    await page.keyboard.press("?");
    await check("keys");
    await page.keyboard.press("Escape");
    await page.keyboard.press("Escape");
    assert.equal(await page.evaluate(() => document.activeElement.id), "text");

    for (const section of ["Profile", "Notifications", "Appearance", "Password", "Integrations and", "Invitations", "Users"]) {
      await mara.settings(section);
      await check(`settings-${section.toLowerCase()}`);
    }
    for (const view of ["alerts", "inbox"]) {
      await page.click(`#to-${view}`);
      await mara.shows("#overview-list", /disk/);
      await check(view);
    }
    await page.click("#to-cluster");
    await until("the cluster is shown", async () => (await page.textContent("#cluster")).includes("Healthy"));
    await check("cluster");
    const stranger = await mara.context.browser().newContext();
    const welcome = await stranger.newPage();
    await welcome.goto(`http://127.0.0.1:${http[0]}/`);
    await welcome.waitForSelector(".live .tracks");
    await audit(welcome, "welcome");

    await mara.goes("ops");
    await page.setViewportSize({ width: 390, height: 844 });
    for (const n of [1, 2]) running[n].kill("SIGKILL");
    await mara.shows("#band", /^No quorum/);
    await mara.says("queued");
    await check("phone-no-quorum");
    await page.click("#log .summary");
    await check("phone-thread");
    await page.click("#panel-close");
    await page.click("#back");
    await check("phone-rooms");
    await mara.settings("Notifications");
    await check("phone-settings");
  } finally {
    await end();
  }
}

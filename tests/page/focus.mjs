// A sentence that is typed after any click or navigation lands in the intended box, and changes nothing else.

import assert from "node:assert/strict";
import { PASSWORD } from "./attention.mjs";
import { act, cluster, person, text_of, until } from "./stage.mjs";

/** @typedef {Awaited<ReturnType<typeof person>>} User */
/** @typedef {Record<string, () => Promise<unknown>>} Steps */

/** It has every letter that is a shortcut, and starts with the one that marks an alert as done. */
const SENTENCE = "db is slow, can not reach the pool / full up?";

/** Runs in the page. Records the operations that it sends, and keeps the notifications that it shows. */
function instrument() {
  const { send } = WebSocket.prototype;
  globalThis.operations = [];
  WebSocket.prototype.send = function (data) {
    const { act } = typeof data === "string" ? JSON.parse(data) : {};
    if (act && !act.join) globalThis.operations.push(act);
    send.call(this, data);
  };
  globalThis.Notification = class {
    static permission = "granted";
    /** @returns {Promise<string>} */
    static async requestPermission() {
      return "granted";
    }
    /** Keeps the latest one. */
    constructor() {
      globalThis.notification = this;
    }
    /** Has no effect. */
    close() {}
  };
}

/**
 * Performs each step, and types the sentence.
 * @param {User} user
 * @param {string} box The field that must receive it. If it is empty, none may.
 * @param {Steps} steps
 */
async function types_into({ page, title }, box, steps) {
  for (const [name, step] of Object.entries(steps)) {
    await step();
    await page.evaluate(() => (globalThis.operations.length = 0));
    await page.keyboard.type(SENTENCE);
    const filled = await page.$$eval("textarea, input[type=search], input:not([type])", (fields) =>
      fields.filter((it) => it.checkVisibility() && it.value).map((it) => [`#${it.id}`, it.value]),
    );
    assert.deepEqual(filled, box ? [[box, SENTENCE]] : [], name);
    assert.deepEqual(await page.evaluate(() => globalThis.operations), [], name);
    assert.equal(await page.locator(".menu, dialog[open]").count(), box === "#wanted" ? 1 : 0, name);
    assert.equal(await title(), "ops", name);
    if (box) await page.fill(box, "");
    await page.keyboard.press("Escape");
    await page.click("#room-list >> text=ops");
  }
}

/**
 * @param {User} mara
 * @param {(path: string, body: string, headers?: object) => Promise<unknown>} post
 * @returns {Steps} The ways to arrive in the room.
 */
function navigation(mara, post) {
  const { page } = mara;
  /** @type {(...selectors: string[]) => () => Promise<void>} */
  const from_lobby =
    (...selectors) =>
    async () => {
      await mara.goes("lobby");
      for (const selector of selectors) await page.locator(selector).first().click();
      await mara.shows("#title", /^ops$/);
    };
  return {
    sidebar: from_lobby("#room-list >> text=ops"),
    inbox: from_lobby("#to-inbox", "#overview-list >> text='Open'"),
    "row of the inbox": from_lobby("#to-inbox", "#overview-list .text"),
    "list of alerts": from_lobby("#to-alerts", "#overview-list .room-name"),
    "room link": from_lobby("#log .room-link"),
    "message link": from_lobby("#log a:not(.room-link)"),
    switcher: () => mara.goes("lobby").then(() => mara.goes("ops")),
    "Alt+Up": () => mara.goes("lobby").then(() => page.keyboard.press("Alt+ArrowUp")),
    Back: () => mara.goes("lobby").then(() => page.goBack()),
    reload: () => page.reload().then(() => mara.sees("the disk is full")),
    "closed settings": () => mara.settings().then(() => page.click("#settings-close")),
    "search result": async () => {
      await mara.says("/search disk");
      await page.locator(".hit").first().click();
      await page.waitForSelector("#log .found");
      await page.$eval("#sought", (field) => (field.value = ""));
    },
    notification: async () => {
      await mara.goes("lobby");
      await post("ops", "@mara look");
      await page.waitForFunction(() => globalThis.notification);
      await page.evaluate(() => globalThis.notification.onclick());
      await mara.shows("#title", /^ops$/);
    },
  };
}

/**
 * @param {User} mara
 * @returns {Steps} The clicks in the room.
 */
function clicks(mara) {
  const { page } = mara;
  const row = page.locator("#log > li", { hasText: "a question" });
  /** @type {(selector: string, key?: string) => () => Promise<void>} */
  const click = (selector, key) => async () => {
    await page.locator(selector).first().click();
    if (key) await page.keyboard.press(key);
  };
  return {
    alert: click("#log .subject"),
    "firing count": click("#firing"),
    details: click("#log [data-action=expand]"),
    message: click("#log >> text=a question"),
    avatar: click("#log .avatar"),
    "empty space": () => page.click("#scroll", { position: { x: 300, y: 10 } }),
    header: click("#topic"),
    "member list": click("#who"),
    pins: click("#pins"),
    "open menu": () => row.hover().then(() => row.getByLabel("More").click()),
    "sidebar menu": click("#add-room"),
    "closed dialog": click("#title", "Escape"),
    "closed switcher": click("#go", "Escape"),
    "closed thread": () => act(row, "Reply").then(() => page.click("#panel-close")),
    "thread closed by key": () => act(row, "Reply").then(() => page.keyboard.press("Escape")),
    "thread of the keyboard": async () => {
      for (const key of ["Shift+F6", "r", "Escape"]) await page.keyboard.press(key);
    },
    "room beside a thread": () => act(row, "Reply").then(() => page.click("#log .subject")),
    "copied link": () => act(row, "Copy link"),
    pin: () => act(row, "Pin"),
    "new reaction": () => act(row, "React").then(() => page.click(".emoji button")),
    reaction: click("#log .reaction"),
    "click after F6": () => page.keyboard.press("Shift+F6").then(click("#log .subject")),
    take: click("#log [data-action=take]"),
    "take over in the list": async () => {
      await page.click("#to-alerts");
      await page.click("#overview-list [data-action=take]");
    },
  };
}

/** @returns {Promise<void>} */
export default async function focus() {
  const { http, post, end } = await cluster();
  try {
    const permissions = ["clipboard-write"];
    const mara = await person("mara", http[0], { password: PASSWORD, init: instrument, permissions });
    const { page } = mara;
    await page.click("#offer >> text=Turn on");
    await mara.says("/topic Production");
    await mara.says("a question");
    await mara.sees("a question");
    for (const Title of ["db1", "db2", "db3"]) await post("ops", "the disk is full\nof logs", { Title, Priority: "5" });
    await post("lobby", `see #ops or http://127.0.0.1:${http[2]}/#ops/4`);
    await mara.shows("#firing", /^3 firing$/);
    await page.evaluate(() => delete globalThis.notification);

    await types_into(mara, "#text", navigation(mara, post));
    await types_into(mara, "#text", clicks(mara));
    const row = page.locator("#log > li", { hasText: "a question" });
    await act(row, "Reply");
    await mara.says("an answer", "#thread-text");
    await mara.shows("#panel-list", /an answer/);
    await page.click("#panel-close");
    /** @type {(selector: string) => () => Promise<void>} */
    const in_thread = (selector) => () => page.click("#log .summary").then(() => page.click(selector));
    await types_into(mara, "#thread-text", {
      reply: () => act(row, "Reply"),
      summary: () => page.click("#log .summary"),
      "message in the panel": in_thread("#panel >> text=an answer"),
      "also send": in_thread("#also"),
      following: in_thread("#following"),
      "reply to a reply": async () => {
        await page.click("#log .summary");
        await act(page.locator("#panel-list > li", { hasText: "an answer" }), "Reply");
      },
    });
    await types_into(mara, "#sought", {
      search: () => page.click("#find"),
      "Enter in the search": async () => {
        await mara.says("/search disk");
        await page.waitForSelector(".hit");
        for (const key of ["Enter", "Control+a"]) await page.keyboard.press(key);
      },
    });
    await types_into(mara, "#wanted", { "jump to": () => page.click("#go") });
    await types_into(mara, "", {
      inbox: () => page.click("#to-inbox"),
      alerts: () => page.click("#to-alerts"),
      cluster: () => page.click("#to-cluster"),
      settings: () => mara.settings("Notifications"),
    });
    await until("two alerts are taken", async () => (await text_of(page, "#firing, #taken")) === "1 firing\n2 taken");
    assert.equal(await page.locator("#log .card.done").count(), 0);
  } finally {
    await end();
  }
}

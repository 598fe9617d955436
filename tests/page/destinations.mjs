// The destinations in the settings, with web-push-testing as the push service. Chromium has no push service here, so the
// page gets that library's subscriptions.

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { PASSWORD } from "./attention.mjs";
import { push_service } from "./push_service.mjs";
import { cluster, modules, person, until } from "./stage.mjs";

/** Runs in the page. */
export function replace_push_manager() {
  Object.defineProperty(Notification, "permission", { get: () => "granted" });
  Notification.requestPermission = async () => "granted";
  PushManager.prototype.getSubscription = async () => {
    const stored = JSON.parse(localStorage.getItem("subscription") ?? "null");
    /** @type {(name: string) => ArrayBuffer} */
    const getKey = (name) => Uint8Array.fromBase64(stored.keys[name], { alphabet: "base64url" }).buffer;
    return stored && { ...stored, getKey, unsubscribe: async () => localStorage.removeItem("subscription") };
  };
  PushManager.prototype.subscribe = async ({ applicationServerKey }) => {
    globalThis.has_checked_subscription = true;
    if (!localStorage.getItem("subscription"))
      localStorage.setItem("subscription", JSON.stringify(await globalThis.new_subscription(applicationServerKey)));
    return PushManager.prototype.getSubscription();
  };
}

/** @returns {Promise<{model: any, service: Awaited<ReturnType<typeof push_service>>}>} */
export async function start_push_library() {
  const require = createRequire(join(modules, "/"));
  const model = new (require("web-push-testing/src/PushApiModel").PushApiModel)();
  const library = new (require("web-push-testing/src/server"))(model, 0);
  library.setRequestHandlers();
  const service = await push_service(library._app);
  model.notifyUrl = `${service.origin}/notify/`;
  return { model, service };
}

/** @returns {Promise<void>} */
export default async function destinations() {
  const { model, service } = await start_push_library();
  const pager = `name = "pager"\nurl = "${service.origin}/missing"\nsecret_file = "${service.folder}/hook.secret"`;
  const { http, post, running, end } = await cluster(`${service.settings}[[endpoint]]\n${pager}\nusers = ["mara"]\n`);
  try {
    const mara = await person("mara", http[0], { password: PASSWORD, init: replace_push_manager });
    const { page, context, shows } = mara;
    const hashes = [];
    await context.exposeFunction("new_subscription", async (applicationServerKey) => {
      const subscription = await model.subscribe({ userVisibleOnly: "true", applicationServerKey });
      hashes.push(subscription.clientHash);
      return subscription;
    });
    /** @type {(body: RegExp) => any} */
    const pushed = (body) =>
      (model.messages[hashes.at(-1)] ?? []).map(JSON.parse).find(({ notification }) => body.test(notification.body));
    /** @type {(status: RegExp) => Promise<void>} */
    const settings_show = (status) =>
      until(`the settings show ${status}`, async () => {
        await page.keyboard.press("Escape");
        await mara.settings("Notifications");
        await page.waitForSelector("#destinations td", { timeout: 500 });
        return status.test(await page.textContent("#destinations"));
      });

    await mara.says("/oncall off");
    await shows("#log", /reaches no duty destination/);
    await mara.says("/oncall mara");
    await shows("#log", /mara has no working destination/);
    await page.click("#offer button");
    await settings_show(/This browser No\. \dNothing sent yet/);
    await page.click("button:text('Send test')");
    await until("the test is pushed", () => pushed(/^Notifications for mara arrive here/));
    await shows("#destinations tr", /Accepted by the push service today/);

    await page.fill("#recipient", "<b>+1 555</b>");
    await page.getByLabel("When").selectOption("duty");
    await page.click("button:text('Add destination')");
    await shows("#destinations tr", /pager/);
    await page.click("button:text('Send test')");
    await shows("#destinations tr", /pager No\. 2 · <b>\+1 555<\/b> · Only on dutyNot working: HTTP 404/);
    await page.locator("#destinations").scrollIntoViewIfNeeded();
    await mara.pictured("destinations");

    await page.keyboard.press("Escape");
    await mara.says("/destination remove 9");
    await mara.presses("Remove");
    await shows("#log", /no destination with that number/);
    await mara.says("/destination add pager 555 priority 5");
    await shows("#destinations", /555 · Critical alerts and escalations/);

    await page.keyboard.press("Escape");
    await post("ops", "80% used", { Title: "Disk", Priority: "4", "Sequence-Id": "disk" });
    await shows("#log .card", /Pages: mara \(failed\)/);
    await page.click("#log .card button:text('Take')");
    await shows("#log .card.taken", /Taken by mara/);
    await post("ops", "90% used", { Title: "Disk", Priority: "5", "Sequence-Id": "disk" });
    await shows("#log .card.firing", /Worse since mara took it/);
    await until("the worsening is pushed", () => pushed(/^90% used$/));
    assert.equal(pushed(/^90% used$/).notification.tag, pushed(/^80% used$/).notification.tag);
    await mara.pictured("worsened");
    await page.click("#log .card button:text('Take')");
    await shows("#log .card.taken", /Taken by mara/);

    running[2].kill("SIGKILL");
    await until("an alert is posted", async () => (await post("db", "97% used", { Title: "Disk", Priority: "5" })).ok);
    await until("the alert is pushed", () => pushed(/^97% used$/));
    const { web_push, notification } = pushed(/^97% used$/);
    assert.deepEqual([web_push, notification.title], [8030, "Disk (web in db)"]);
    await page.goto(notification.navigate);
    await page.reload();
    await mara.sees("97% used");

    // A page checks its subscription when it starts, and would renew an expired one before the settings could show it.
    await page.waitForFunction(() => globalThis.has_checked_subscription);
    model.expireSubscription(hashes[0]);
    await post("db", "gone", { Priority: "5" });
    await settings_show(/the subscription has expired/);
    await page.reload();
    await settings_show(/This browser No\. \dNothing sent yet/);
    await post("db", "renewed", { Priority: "5" });
    await until("the new subscription works", () => hashes.length === 2 && pushed(/^renewed$/));

    // The browser cannot tell whether it or another device has removed it.
    const [, number] = (await page.textContent("#destinations")).match(/This browser No\. (\d+)/);
    await page.keyboard.press("Escape");
    await mara.says(`/destination remove ${number}`);
    await mara.presses("Remove");
    // The command opens the settings when it is done, which would cover the button that opens them.
    await page.waitForSelector("#destinations");
    await settings_show(/^(?!.*This browser No\.)/s);
    await page.keyboard.press("Escape");
    await page.reload();
    await shows("#log", /only while this page is open: it was removed from your destinations/);
    await settings_show(/^(?!.*This browser No\.)/s);
    await page.click("button:text('Turn on push')");
    await settings_show(/This browser No\. \dNothing sent yet/);

    await mara.settings();
    await page.click("button:text('Log out')");
    await until("the browser has unsubscribed", () => page.evaluate(() => !localStorage.getItem("subscription")));
  } finally {
    await end();
    service.close();
  }
}

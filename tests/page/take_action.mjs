// A user takes an alert with the button of its push notification, while the page is closed and its server is dead. Another
// one uses a link's form on a phone without JavaScript.

import assert from "node:assert/strict";
import { audit } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { replace_push_manager, start_push_library } from "./destinations.mjs";
import { browser, cluster, person, until } from "./stage.mjs";
import { press } from "./team.mjs";

/**
 * Runs in the service worker. A test cannot press a button of the operating system, so this sends the event that it would.
 * @param {string} action
 * @returns {Promise<void>}
 */
async function press_action(action) {
  const [notification] = await globalThis.registration.getNotifications();
  const event = new globalThis.NotificationEvent("notificationclick", { notification, action });
  // Only the browser's own events can extend the worker's life.
  await new Promise((resolve) => globalThis.dispatchEvent(Object.assign(event, { waitUntil: resolve })));
}

/**
 * Runs in the service worker. Chromium forgets a notification if they are listed while it is being shown, so this makes the
 * two calls take turns.
 */
function serialize_notifications() {
  const { registration } = globalThis;
  let last = Promise.resolve();
  for (const name of ["showNotification", "getNotifications"]) {
    const call = registration[name].bind(registration);
    registration[name] = (...parameters) => (last = last.catch(() => {}).then(() => call(...parameters)));
  }
}

/** @returns {Promise<{body: string, actions: string[]}[]>} Runs in the service worker. */
async function list_notifications() {
  const all = await globalThis.registration.getNotifications();
  return all.map(({ body, actions }) => ({ body, actions: actions.map(({ title }) => title) }));
}

/** @returns {Promise<void>} */
export default async function take_action() {
  const { model, service } = await start_push_library();
  const { http, log, post, running, again, end } = await cluster(service.settings);
  try {
    const origin = `http://127.0.0.1:${http[0]}`;
    const options = { password: PASSWORD, init: replace_push_manager, permissions: ["notifications"] };
    const { page, context } = await person("mara", http[0], options);
    let subscription;
    await context.exposeFunction("new_subscription", async (applicationServerKey) => {
      subscription = await model.subscribe({ userVisibleOnly: "true", applicationServerKey });
      return subscription;
    });
    await page.click("#offer button");
    await until("the cluster has the subscription", () => log().includes("turned on Web Push"));
    await page.evaluate(() => navigator.serviceWorker.ready);
    const [worker] = context.serviceWorkers();
    await worker.evaluate(serialize_notifications);
    await page.goto("about:blank");
    const devtools = await context.newCDPSession(page);
    let registrationId;
    devtools.on("ServiceWorker.workerRegistrationUpdated", ({ registrations }) => {
      registrationId ??= registrations[0]?.registrationId;
    });
    await devtools.send("ServiceWorker.enable");

    /** @type {(text: string, priority: string) => Promise<string>} Pages, and returns the take link. */
    const ring = async (text, priority) => {
      await until("the alert is posted", async () => (await post("ops/disk", text, { Priority: priority })).ok);
      /** @type {() => string | undefined} */
      const pushed = () => model.messages[subscription.clientHash]?.find((it) => it.includes(text));
      await until("the alert is pushed", () => pushed() && registrationId);
      await devtools.send("ServiceWorker.deliverPushMessage", { origin, registrationId, data: pushed() });
      await shows(new RegExp(text), ["Take", "Snooze 1 hour"]);
      return JSON.parse(pushed()).notification.data.take_url;
    };
    /** @type {(body: RegExp, actions: string[]) => Promise<void>} */
    const shows = async (body, actions) => {
      /** @type {() => Promise<any>} */
      const find = async () => (await worker.evaluate(list_notifications)).find((it) => body.test(it.body));
      await until(`a notification shows ${body}`, find);
      assert.deepEqual((await find()).actions, actions);
    };
    /** @type {() => Promise<any>} */
    const alert = async () => (await (await fetch(`http://127.0.0.1:${http[1]}/api/v1/alerts`)).json()).alerts[0];

    running[0].kill("SIGKILL");
    assert.ok((await ring("97% used", "4")).startsWith(origin));
    await worker.evaluate(press_action, "take");
    await shows(/^You have taken this alert/, []);
    assert.deepEqual([(await alert()).state, (await alert()).assignee], ["taken", "mara"]);

    // Without a quorum, the buttons stay.
    const link = await ring("99% used", "5");
    running[2].kill("SIGKILL");
    await worker.evaluate(press_action, "snooze");
    await shows(/^Not taken.*try again/, ["Take", "Snooze 1 hour"]);
    again(2);
    await until("the cluster is back", async () => (await fetch(`http://127.0.0.1:${http[1]}/readyz`)).ok);
    await worker.evaluate(press_action, "snooze");
    await shows(/^You have snoozed this alert/, []);
    assert.equal((await alert()).paging.take.snoozed, true);

    for (const javaScriptEnabled of [false, true]) {
      const phone = await (
        await browser.newContext({ javaScriptEnabled, viewport: { width: 320, height: 640 } })
      ).newPage();
      await phone.goto(link.replace(`:${http[0]}`, `:${http[1]}`));
      // The audit itself needs JavaScript.
      if (javaScriptEnabled) await audit(phone, "take-form");
      await press(phone, "Take the alert");
      await phone.getByText("It was already assigned to mara").waitFor();
      if (javaScriptEnabled) await audit(phone, "take-result");
    }
  } finally {
    await end();
    service.close();
  }
}

// With 200 rooms, what is urgent is in sight from every view, and the user can star, collapse and mark rooms as read.

import assert from "node:assert/strict";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { audit_themes } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { cluster, person, text_of, until } from "./stage.mjs";
import { perform } from "./traffic.mjs";

/** @typedef {Awaited<ReturnType<typeof person>>} User */
/** @typedef {Awaited<ReturnType<typeof cluster>>} Servers */

const ROOMS = 200;
const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

/** @type {(user: User, name: string, item: string) => Promise<void>} */
async function choose({ page }, name, item) {
  await page.locator("#rooms li", { has: page.getByText(name, { exact: true }) }).hover();
  await page.getByLabel(`Actions for ${name}`, { exact: true }).click();
  await page.getByRole("menuitem", { name: item }).click();
}

/**
 * @param {User} mara
 * @param {User} jonas
 * @param {Servers} servers
 */
async function hidden_rooms(mara, jonas, { post }) {
  const { page, shows } = mara;
  await jonas.says("/msg mara are you there?");
  await shows("#below", /@jonas.*1 for you/);
  await post("room-150", "@mara look");
  await post("room-20", "nothing special");
  await shows("#below", /room-150 \+1 2 for you/);
  await audit_themes(page, "sidebar-edge");
  // The bar also counts the row that it covers.
  await page.locator("#rooms li", { hasText: "room-150" }).evaluate((row) => {
    const list = row.closest("#rooms");
    list.scrollTop += row.getBoundingClientRect().bottom - list.getBoundingClientRect().bottom;
  });
  await sleep(500);
  assert.match(await text_of(page, "#below"), /room-150 \+1 2 for you/);
  await page.click("#below");
  await mara.sees("@mara look");
  await shows("#below", /@jonas.*1 for you/);
  await post("room-2", "502 everywhere", { Title: "Checkout is down", Priority: "urgent" });
  await shows("#above", /room-21 firing/);

  await page.keyboard.press("Alt+ArrowUp");
  await shows("#title", /^room-149$/);
  await page.getByRole("button", { name: "Rooms", exact: true }).click();
  await page.reload();
  await shows("#room-list li .label", /^room-2\nroom-149$/);
  await shows("#rooms h2", /Rooms 1 unread/);
  await audit_themes(page, "sidebar-collapsed");
  await page.keyboard.press("Alt+ArrowDown");
  await mara.sees("are you there?");
  await page.getByRole("button", { name: /^Rooms/ }).click();
}

/**
 * @param {User} phone
 * @param {Servers} servers One of whose alerts is firing.
 */
async function urgent_on_a_phone({ page, shows }, { post }) {
  await post("room-3", "No space left", { Title: "db1", Priority: "urgent" });
  const base = new URL("/", page.url()).href;
  const addresses = ["#ops", "?panel=pins#ops", "?panel=members#ops", "?search=#ops", "cluster"];
  for (const address of [...addresses, ...["inbox", "threads", "settings"].map((view) => `?view=${view}`)]) {
    await page.goto(base + address);
    await shows("title", /\[2 firing\]/);
    await page.locator(".counts .pill.firing:visible", { hasText: "2" }).first().click({ trial: true });
    await audit_themes(page, `urgent-${address.replace(/\W/g, "")}`);
  }
  await page.locator(".behind:visible").tap();
  await shows("#overview-list", /db1/);
}

/**
 * @param {User} mara
 * @param {User} phone
 * @param {Servers} servers
 */
async function stars(mara, phone, { running }) {
  await choose(mara, "room-99", "Star");
  await mara.goes("ops");
  await mara.presses("Star");
  await mara.shows("#starred-list .label", /^ops\nroom-99$/);
  await phone.shows("#starred-list .label", /^ops\nroom-99$/);
  running[0].kill("SIGKILL");
  await once(running[0], "exit");
  await phone.page.goto(new URL("/?view=rooms", phone.page.url()).href);
  await phone.page.getByLabel("Actions for room-99", { exact: true }).tap();
  await audit_themes(phone.page, "sidebar-phone");
  await phone.page.getByRole("menuitem", { name: "Remove star" }).tap();
  await mara.shows("#starred-list .label", /^ops$/);
}

/**
 * @param {User} mara
 * @param {User} phone
 * @param {Servers} servers
 */
async function marking_as_read(mara, phone, { post }) {
  for (let n = 0; n < ROOMS; n += 1) await post(`room-${n}`, n % 50 ? "news" : "@mara news");
  await phone.shows("#rooms", /room-50, 1 unread, 1 mention/);
  await mara.shows("#rooms", /room-199, 1 unread/);
  await choose(mara, "room-50", "Mark as read");
  await phone.shows("#rooms", /room-50(?!,)/);
  await mara.page.click("#to-inbox");
  await mara.page.click("#overview-read");
  await mara.shows(
    "dialog",
    /Rooms#room-0 \(1 for you\)#room-100 \(1 for you\)#room-150 \(1 for you\)#room-2#room-3Cancel/,
  );
  await audit_themes(mara.page, "mark-all-read");
  await mara.presses("Mark as read");
  await phone.shows("#inbox-count", /^$/);
  await phone.shows("#rooms", /room-199, 1 unread/);
  await mara.page.click("#read-all");
  await mara.presses("Mark as read");
  await until("nothing is unread on the phone", async () => !/unread/.test(await text_of(phone.page, "#rooms")));
  assert.match(await phone.page.title(), /^\[2 firing\]/);
}

/** @returns {Promise<void>} */
export default async function sidebar() {
  const servers = await cluster();
  const { http, end } = servers;
  try {
    const mara = await person("mara", http[0], { password: PASSWORD, viewport: { width: 1366, height: 768 } });
    const jonas = await person("jonas", http[2], { password: PASSWORD });
    const rooms = Array.from({ length: ROOMS }, (_, n) => ({ create: { room: `room-${n}` } }));
    await perform(jonas, http[2], rooms);
    await mara.page.reload();
    await mara.shows("#rooms", /room-199/);
    await hidden_rooms(mara, jonas, servers);
    await jonas.context.close();
    const phone = await person("mara", http[2], { password: PASSWORD, ...PHONE });
    await urgent_on_a_phone(phone, servers);
    await stars(mara, phone, servers);
    await marking_as_read(mara, phone, servers);
  } finally {
    await end();
  }
}

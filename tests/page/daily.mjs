// A team's day: commands, finding people, replies, pins, reactions, Markdown, leaving a room, and a phone.

import assert from "node:assert/strict";
import { audit } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { act, browser, cluster, person, text_of, until } from "./stage.mjs";

/** @typedef {Awaited<ReturnType<typeof person>>} User */
/** @typedef {Awaited<ReturnType<typeof cluster>>} Cluster */

/** Selects the texts of messages, without events and notes. */
const MESSAGES = "#log .row:not(.event) .text";

/** @type {(user: User, text: string) => any} */
const row = ({ page }, text) =>
  page.locator("#log > li").filter({ has: page.locator(".text, pre", { hasText: text }) });

/** @type {(user: User) => Promise<void>} */
const settled = (user) => user.shows("#pending", /^$/);

/**
 * @param {User} mara
 * @param {User} jonas
 * @param {User} aiko
 */
async function commands_and_people(mara, jonas, aiko) {
  const { page } = mara;
  await mara.says("/mgs jonas secret 1");
  await mara.shows("#advice", /^Unknown command \/mgs/);
  assert.equal(await page.inputValue("#text"), "/mgs jonas secret 1");
  await mara.says("/archive old");
  await mara.shows("#advice", /^Nothing was done: too many words/);
  await mara.says("/msg nobody secret 2");
  await mara.shows("#pending", /Not sent.*secret 2 \(to @nobody\).*account/);
  await page.fill("#text", "a draft for the room");
  await page.click("#pending >> text=Edit");
  await mara.sees("Send or clear the text in the message box first");
  assert.equal(await page.inputValue("#text"), "a draft for the room");
  await page.click("#pending >> text=Discard");
  for (const names of ["aiko, jonas", "aiko ,jonas", "@aiko @jonas"]) {
    await mara.says(`/msg ${names} secret`);
    await mara.shows("#advice", /^Usage: \/msg/);
  }
  await mara.says("/msg nobody");
  await mara.sees("no such account");
  await mara.says("secret 3");
  await mara.shows("#advice", /^You are in ops, not @nobody/);
  await mara.says("/msg @aiko secret 4");
  await aiko.shows("#rooms", /@mara, 1 unread/);
  await mara.sees("Sent to @aiko.");
  assert.ok((await mara.texts()).includes("Sent to @aiko."), "the confirmation is not merged with the note before it");
  for (const text of ["//etc is full", "/me looks", "/topic see https://x.test/runbook"]) await mara.says(text);
  await jonas.shows("#topic a", /^https:\/\/x.test\/runbook$/);
  await jonas.shows(MESSAGES, /^\/etc is full\n\* mara looks$/);
  await mara.says("draft\n/msg jonas secret 5");
  await mara.shows("#advice", /^\/msg works only at the start/);
  await mara.says("\\msg jonas secret 6");
  await mara.shows("#advice", /^Did you mean \/msg/);
  assert.doesNotMatch(await text_of(jonas.page, "#log"), /secret/);

  // The switcher finds every account, prefers the exact name, and creates nothing by default.
  await jonas.says("/create #devops");
  await jonas.shows("#title", /^devops$/);
  await jonas.says("the newest message");
  for (const [typed, chosen] of [
    ["aiko", /^@aikodirect/],
    ["timeout", /^Search messages/],
    ["#ops", /^opspublic/],
    ["ops", /^opspublic/],
  ]) {
    await jonas.page.keyboard.press("Control+k");
    await jonas.page.fill("#wanted", typed);
    await jonas.shows("#choices [aria-selected=true]", chosen);
    await jonas.page.keyboard.press(typed === "ops" ? "Enter" : "Escape");
  }

  // Tab completes the name of a user who is not in the room, and never moves on to Send.
  await page.fill("#text", "@ai");
  await mara.shows("#suggestions", /^@aiko/);
  await audit(page, "suggestions");
  await page.keyboard.press("Tab");
  await page.keyboard.type("@zz");
  await page.keyboard.press("Tab");
  await page.keyboard.press("Space");
  await page
    .locator("#text")
    .evaluate((text) => text.dispatchEvent(new KeyboardEvent("keydown", { key: "Enter", keyCode: 229 })));
  assert.equal(await page.inputValue("#text"), "@aiko @zz ");

  // An edit is kept like a draft, while a group conversation is started.
  await mara.sees("set the topic");
  await page.fill("#text", "");
  await page.keyboard.press("ArrowUp");
  await mara.says("/mgs jonas secret 6");
  await mara.shows("#advice", /^You are editing/);
  await page.fill("#text", "* mara has looked");
  await mara.chooses("#add-direct", "New message");
  await mara.shows(".box [role=status]", /^3 users\nChoose one user/);
  for (const name of ["jonas", "aiko"]) await page.getByRole("checkbox", { name }).check();
  await audit(page, "recipients");
  await page.click("text=Open conversation");
  await mara.shows("#title", /^@jonas, @aiko$/);
  await mara.says("for both of you");
  await aiko.page.getByTitle("@mara, @jonas").click();
  await aiko.sees("for both of you");
  await aiko.page.click("#who");
  await aiko.shows("#people h3", /^Online \(3\)$/);
  await mara.goes("ops");
  await page.keyboard.press("Enter");
  await jonas.sees("* mara has looked (edited)");
}

/**
 * @param {User} mara
 * @param {User} jonas
 */
async function text(mara, jonas) {
  const lines = Array.from({ length: 20 }, (_, n) => `line ${n}`).join("\n");
  const literal = [
    "  a: 1\n  b: 2\n  c: 3\n  d: 4",
    "rm *.log *.tmp __init__.py <b>x</b>",
    "@mara الخادم db2 متوقف الآن!",
  ];
  await jonas.says("**Status**\n- one\n- `two`\n\n> quoted\n\n[runbook](https://x.test/a) [no](javascript:alert(1))");
  for (const message of [...literal, "\x1b[31mFAILED\x1b[0m db1", `\`\`\`shell-session\n${lines}\n\`\`\``])
    await jonas.says(message);
  await mara.shows("#log pre", /^line 0\n[^]*line 19$/);
  assert.deepEqual((await mara.page.locator(MESSAGES).allTextContents()).slice(-4), [...literal, "FAILED db1"]);
  const parts = await row(mara, "Status")
    .locator(".text :is(strong, li, code, blockquote, a, .small)")
    .allTextContents();
  assert.deepEqual(parts, ["Status", "one", "two", "two", "quoted", "runbook", " (x.test)"]);
  assert.ok(
    await row(mara, "db2")
      .locator(".text")
      .evaluate((element) => element.matches(":dir(rtl)")),
  );

  // Any emoji is a reaction, and expanded code stays so.
  await mara.page.click("text=Show all 20 lines");
  await act(row(jonas, "line 19"), "React");
  await audit(jonas.page, "reactions");
  await jonas.page.locator("dialog input").fill("🧑‍🚒");
  await jonas.page.keyboard.press("Enter");
  await mara.page.getByRole("button", { name: "🧑‍🚒 1" }).click();
  await mara.shows("#log .reaction[title='jonas, mara']", /2$/);
  assert.equal(await mara.page.locator("#log .folded").count(), 0);

  const table = "NAME   READY\napi-1  1/1";
  await jonas.context.grantPermissions(["clipboard-write"]);
  await jonas.page.evaluate((text) => navigator.clipboard.writeText(text), table);
  await jonas.page.press("#text", "Control+v");
  await jonas.page.click("text=Format as code");
  assert.equal(await jonas.page.inputValue("#text"), `\`\`\`\n${table}\n\`\`\``);

  await mara.says("Café link down: NullPointerException");
  await jonas.sees("Café");
  await jonas.says('/search cafe "link down" NullPointer* from:@mara in:#ops after:yesterday');
  await jonas.shows(".hit mark", /^Café\nlink down\nNullPointer$/);
  await jonas.page.keyboard.press("Escape");
}

/**
 * @param {User} mara
 * @param {User} jonas
 * @param {Cluster} servers
 */
async function replies_and_pins(mara, jonas, { program, post }) {
  await act(row(jonas, "/etc is full"), "Reply");
  await jonas.page.keyboard.type("/mgs mara a secret\n");
  await jonas.shows("#thread-advice", /^Unknown command/);
  await jonas.page.check("#also");
  await jonas.says("@mara I will clean it", "#thread-text");
  await mara.shows("#log .quoted", /^mara \/etc is full$/);
  await jonas.page.click("#panel-close");
  await mara.says("/reply thanks");
  await act(row(mara, "/etc is full"), "Pin");
  await mara.says("/remind 10m etc is full");
  await jonas.shows("#log .remarks", /2 replies.*Pinned by mara · mara set a reminder/);
  await jonas.page.click("text=2 replies");
  await jonas.shows("#panel .text", /^\/etc is full\n@mara I will clean it\n@jonas thanks$/);
  await audit(jonas.page, "thread");

  // Quotes, threads and pins do not depend on the loaded history.
  program("syncnet", ["send", "ops"], Array.from({ length: 150 }, (_, n) => `filler ${n}`).join("\n"));
  await jonas.page.check("#also");
  await jonas.says("it is clean", "#thread-text");
  await jonas.shows("#panel .text", /thanks\nit is clean$/);
  const guest = await person("eve", new URL(jonas.page.url()).origin, { room: "ops" });
  await guest.shows("#log .quoted", /mara \/etc is full$/);
  // A pin can be removed before its reactions and state have loaded.
  await guest.page.evaluate(() => {
    const { send } = WebSocket.prototype;
    const released = new Promise((done) => (globalThis.release_history = done));
    WebSocket.prototype.send = function (frame) {
      if (String(frame).includes('"at":{"message"')) released.then(() => send.call(this, frame));
      else send.call(this, frame);
    };
  });
  await guest.says("/pins");
  await guest.shows("#panel .text", /^\/etc is full$/);
  await act(guest.page.locator("#panel-list > li"), "Unpin");
  await guest.page.evaluate(() => globalThis.release_history());
  await guest.shows("#panel-status", /^No pinned messages/);
  await guest.says("/since 1 hour ago");
  await guest.shows("#log .found", /created the room/);
  await guest.context.close();

  await post("devops", "The disk is full", { Title: "db7", Priority: "urgent" });
  await mara.shows("#alerts-count", /1 firing/);
  await mara.says("/alerts");
  await mara.sees("1. [devops] db7: The disk is full (firing)");
  await mara.says("/take 1");
  await mara.shows("#alerts-count", /1 taken/);
}

/**
 * @param {User} mara
 * @param {User} jonas
 * @param {Cluster} servers
 */
async function leaving_and_phone(mara, jonas, { http }) {
  await jonas.says("/leave #devops");
  await jonas.shows("#room-list", /^lobbyops/);
  const options = { viewport: { width: 320, height: 640 }, hasTouch: true, isMobile: true, colorScheme: "dark" };
  const phone = await person("jonas", http[2], { password: PASSWORD, ...options });
  await phone.page.tap("#news");
  await phone.sees("it is clean");
  assert.notEqual(await phone.page.evaluate(() => document.activeElement.id), "text");
  await row(phone, "it is clean").locator(".text").tap();
  await phone.pictured("phone-room");
  assert.equal(await phone.page.evaluate(() => document.documentElement.scrollWidth), 320);
  await phone.page.goBack();
  await phone.page.waitForSelector("#rooms");
  await phone.shows("#room-list", /^lobbyops/);
  await phone.pictured("phone-list");
  await phone.chooses("#add-room", "Browse rooms");
  await audit(phone.page, "phone-rooms");
  await phone.page.getByRole("button", { name: "Join devops" }).tap();
  await phone.shows("#room-list", /^devops/);
  await phone.context.close();

  await mara.chooses("#add-room", "Create a room");
  await mara.page.keyboard.type("incident-7");
  await mara.page.getByLabel("Visibility").selectOption("private");
  await mara.page.click("text=Create room");
  await mara.page.getByPlaceholder("Message #incident-7 (private)").waitFor();
}

/**
 * A server of the previous release rejects what it does not know without naming the request.
 * @param {User} user
 */
async function previous_release(user) {
  const { page } = user;
  const unknown =
    /"type":"(watch_cluster|alerts|inbox|users|profiles|typing|watch_typing|messages|notification_settings)"|"act":\{"pin"/;
  await page.routeWebSocket(/chat/, (socket) => {
    const server = socket.connectToServer();
    const rejection = JSON.stringify({ type: "refused", id: 0, code: "malformed", text: "unknown variant" });
    socket.onMessage((frame) => (unknown.test(frame) ? socket.send(rejection) : server.send(frame)));
    server.onMessage((frame) => socket.send(frame.replace(/,"supports":\d+/, "")));
  });
  await page.reload();
  await user.shows("#alerts-count", /unavailable/);
  await user.says("it is late");
  await user.sees("it is late");
  await user.says("/pin");
  await user.says("during the upgrade");
  await user.sees("during the upgrade");
  await user.sees("unavailable until all servers are upgraded");
  await settled(user);
  assert.doesNotMatch(await text_of(page, "#log"), /unknown variant/);
}

/** @returns {Promise<void>} */
export default async function daily() {
  const servers = await cluster();
  const { http } = servers;
  try {
    const mara = await person("mara", http[0], { password: PASSWORD });
    const jonas = await person("jonas", http[1], { password: PASSWORD });
    const aiko = await person("aiko", http[2], { password: PASSWORD, room: "lobby" });
    await until("the directory lists all accounts", async () => {
      await jonas.chooses("#add-direct", "Browse users");
      await jonas.shows(".box [role=status]", /users?$/);
      const names = await text_of(jonas.page, ".listing .label");
      await jonas.page.keyboard.press("Escape");
      return names === "aiko\njonas\nmara";
    });

    // A mistyped name creates no account.
    const form = await browser.newPage();
    await form.goto(`http://127.0.0.1:${http[0]}/`);
    await form.fill("#name", "marra");
    await form.fill("#password", PASSWORD);
    await form.keyboard.press("Enter");
    await form.getByRole("button", { name: "Create account marra" }).waitFor();
    assert.equal(await form.evaluate(() => document.activeElement.id), "password");
    await form.close();

    await commands_and_people(mara, jonas, aiko);
    await aiko.context.close();
    await text(mara, jonas);
    await mara.pictured("markdown");
    await replies_and_pins(mara, jonas, servers);
    await leaving_and_phone(mara, jonas, servers);
    await previous_release(jonas);
  } finally {
    await servers.end();
  }
}

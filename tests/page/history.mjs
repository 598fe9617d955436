// An old message is one page away, is shown in its current state, and can be deleted by its author.

import assert from "node:assert/strict";
import { PASSWORD } from "./attention.mjs";
import { act, cluster, person, text_of, until } from "./stage.mjs";
import { count_received, perform, received_during } from "./traffic.mjs";

const LINES = 1400;
/** The number of lines before the message that the scene jumps to. */
const BEFORE = 400;

/** @type {(room: number, from: number, to: number) => object[]} */
const lines = (room, from, to) =>
  Array.from({ length: to - from }, (_, n) => ({ post: { room, text: `line ${from + n}` } }));

/** @type {(user: any, text: string) => any} */
const row = ({ page }, text) => page.locator("#log > li", { hasText: text }).first();

/**
 * Scrolls until a text has a row, and checks that no line is skipped or repeated.
 * @param {any} user
 * @param {number} step
 * @param {string} text
 */
async function scroll_to(user, step, text) {
  const views = [];
  await until(`${text} is reached`, async () => {
    views.push(await user.texts());
    if (views.at(-1).includes(text)) return true;
    return user.page.evaluate((by) => void (document.querySelector("#scroll").scrollTop += by), step);
  });
  for (const texts of views) {
    const numbers = texts.flatMap((one) => /^line (\d+)/.exec(one)?.[1] ?? []).map(Number);
    assert.ok(
      numbers.every((number, n) => number === numbers[0] + n),
      `lines out of order: ${numbers}`,
    );
  }
}

/**
 * @param {any} mara
 * @param {any} jonas
 * @param {any} servers
 */
async function old_page(mara, jonas, { http, post, running, again }) {
  const { page } = jonas;
  /** @type {(...acts: object[]) => Promise<any[]>} */
  const submit = (...acts) => perform(mara, http[2], acts);
  await page.goto("about:blank");
  const [{ room }] = await submit({ create: { room: "runbooks" } });
  const { seq } = (await submit(...lines(room, 0, BEFORE), { post: { room, text: "restart alpha" } })).at(-1);
  await post("runbooks/oncall", "on call: mara");
  /** @type {(sign: string, on: boolean) => object} */
  const react = (sign, on) => ({ react: { room, seq, sign, on } });
  const acks = await submit(
    { post: { room, text: "the needle" } },
    ...lines(room, BEFORE, BEFORE + 110),
    react("👎", true),
    ...lines(room, BEFORE + 110, LINES / 2),
    react("👎", false),
    react("👍", true),
    { edit: { room, seq, text: "NEVER restart alpha" } },
    { pin: { room, seq, on: true } },
    ...lines(room, LINES / 2, LINES),
    { post: { room, text: "why not?", reply_to: seq } },
  );
  await post("runbooks/oncall", "on call: omar");
  await page.goto(`http://127.0.0.1:${http[0]}/#lobby`);
  await jonas.shows("#rooms", /runbooks/);

  const { events } = await received_during(jonas, async () => {
    await page.click("#find");
    await page.fill("#sought", "needle");
    await page.click(".hit");
    await jonas.shows("#log .found", /the needle/);
    await jonas.shows("#log .text", /NEVER restart alpha \(edited\)\non call: omar\nthe needle/);
    await jonas.shows("#log .remarks", /^👍 11 replyPinned by mara$/);
  });
  assert.ok(events < 500, `the jump took ${events} events`);
  await page.keyboard.press("Escape");
  await page.click("#pins");
  await jonas.shows("#panel .text", /^NEVER restart alpha \(edited\)$/);
  await jonas.pictured("old-page");

  // The page stays current, also through a failover, and new messages do not appear in it.
  await post("runbooks/oncall", "on call: ann");
  await jonas.sees("on call: ann");
  running[0].kill("SIGKILL");
  await submit({ edit: { room, seq, text: "drain alpha" } }, { delete: { room, seq: acks.at(-1).seq } });
  await jonas.sees("drain alpha");
  await jonas.shows("#panel .text", /^drain alpha \(edited\)$/);
  await jonas.shows("#log .remarks", /^👍 1Pinned by mara$/);
  await submit({ post: { room, text: "the latest", reply_to: seq } });
  await page.click("text=1 reply");
  await jonas.shows("#panel .text", /^drain alpha \(edited\)\nthe latest$/);
  assert.ok(!(await jonas.texts()).includes("the latest"));

  // The next page has a reaction that was removed later.
  await scroll_to(jonas, 1500, `line ${BEFORE + 120}`);
  await act(page.locator("#panel-list > li").first(), "Show in room");
  await jonas.shows("#log .found .remarks", /^👍 1M?1 reply.*Pinned by mara$/);
  again(0);
  await scroll_to(jonas, -6000, "line 0");
  await scroll_to(jonas, 6000, "the latest");
  await submit({ post: { room, text: "live again" } });
  await scroll_to(jonas, 6000, "live again");

  await jonas.says(`/history #${seq}`);
  await jonas.shows("#log .found", /drain alpha/);

  // A server of an earlier release rejects the request without its id.
  await page.routeWebSocket(/chat/, (socket) => {
    const server = socket.connectToServer();
    const rejection = JSON.stringify({ type: "refused", id: 0, code: "malformed", text: "unknown variant" });
    socket.onMessage((frame) => (frame.includes('{"history"') ? socket.send(rejection) : server.send(frame)));
  });
  await page.goto("about:blank");
  await until("the server is back", async () => (await fetch(`http://127.0.0.1:${http[0]}/readyz`)).ok);
  await page.goto(`http://127.0.0.1:${http[0]}/#runbooks/${acks.at(-51).position}`);
  await jonas.shows("#log .found", new RegExp(`line ${LINES - 50}`));
  await scroll_to(jonas, -6000, `line ${LINES - 200}`);
}

/**
 * @param {any} mara
 * @param {any} jonas
 * @param {any} servers
 */
async function own_messages(mara, jonas, { http, program }) {
  const { page } = jonas;
  const [{ room }] = await perform(mara, http[2], [{ create: { room: "incident" } }]);
  await jonas.goes("incident");
  await jonas.says("the password is hunter2");
  await jonas.sees("hunter2");
  program("syncnetctl", ["config", "set", "edit_window", "1s", "--config", "cluster.toml", "--timeout", "60"]);

  // A burst in a focused view stays unread, but the user's own messages never are. A slow frame makes it one burst.
  await page.evaluate(() => {
    const draw = window.requestAnimationFrame;
    window.requestAnimationFrame = (callback) =>
      setTimeout(() => (window.requestAnimationFrame = draw)(callback), 2000);
  });
  await perform(mara, http[2], lines(room, 0, 90));
  await jonas.shows("#news:not([hidden])", /^[3-7]\d new messages/);
  const unread = parseInt(await text_of(page, "#news"), 10);
  await perform(jonas, http[2], [{ post: { room, text: "from my phone" } }]);
  const [{ seq }] = await perform(mara, http[2], lines(room, 90, 92));
  await jonas.sees("line 91");
  await jonas.shows("#rooms", new RegExp(`incident, ${unread + 2} unread`));
  await perform(mara, http[2], [{ delete: { room, seq } }]);
  await jonas.shows("#rooms", new RegExp(`incident, ${unread + 1} unread`));

  await act(row(jonas, "hunter2"), "Edit");
  await jonas.says("the password is in the vault");
  await jonas.shows("#advice", /^Not edited: /);
  assert.equal(await page.inputValue("#text"), "the password is in the vault");
  await jonas.pictured("edit-refused");
  await page.keyboard.press("Escape");

  await perform(mara, http[2], [{ archive: { room, on: true } }]);
  await page.waitForSelector("#text[placeholder$='is archived and read-only']");
  await page.waitForSelector("#log [aria-label=React]", { state: "detached" });
  for (const [text, offered] of [
    ["hunter2", /^Mark as unreadCopy textCopy linkDelete$/],
    ["line 0", /^Mark as unreadCopy textCopy link$/],
  ]) {
    await row(jonas, text).hover();
    await row(jonas, text).getByLabel("More").click();
    await jonas.shows(".menu", offered);
    await page.keyboard.press("Escape");
  }
  await jonas.pictured("archived");
  await act(row(jonas, "hunter2"), "Delete");
  await jonas.sees("Message deleted");
  program("syncnetctl", ["config", "set", "edit_window", "1h", "--config", "cluster.toml", "--timeout", "60"]);
}

/**
 * @param {any} mara
 * @param {any} jonas
 * @param {any} servers
 */
async function limit_warning(mara, jonas, { http, program }) {
  const [{ room }] = await perform(mara, http[2], [{ create: { room: "pinboard" } }]);
  const acks = await perform(mara, http[2], lines(room, 0, 40));
  await perform(
    mara,
    http[2],
    acks.map(({ seq }) => ({ pin: { room, seq, on: true } })),
  );
  program("syncnetctl", ["user", "promote", "mara", "--config", "cluster.toml", "--timeout", "60"]);
  await mara.page.reload();
  await mara.shows("#sentence", /Warning: at least 80% of the quota from limits\.pins_per_room is used/);
  await jonas.page.reload();
  await jonas.shows("#health", /^3 of 3 online$/);
  await jonas.shows("#sentence", /^Connected to server\d$/);
}

/** @returns {Promise<void>} */
export default async function history() {
  const servers = await cluster();
  const { http, end } = servers;
  try {
    const mara = await person("mara", http[2], { password: PASSWORD, room: "lobby" });
    const jonas = await person("jonas", http[0], { password: PASSWORD, room: "lobby", init: count_received });
    await own_messages(mara, jonas, servers);
    await old_page(mara, jonas, servers);
    await limit_warning(mara, jonas, servers);
  } finally {
    await end();
  }
}

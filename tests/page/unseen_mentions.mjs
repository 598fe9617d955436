// A room's marker never reads a mention that was not on screen, unless the user chooses to jump past it.

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { PASSWORD } from "./attention.mjs";
import { cluster, person, until } from "./stage.mjs";
import { perform, request } from "./traffic.mjs";

/** @typedef {Awaited<ReturnType<typeof person>>} User */
/** `jonas` performs operations in the room. @typedef {{mara: User, port: number, room: number, jonas: (...acts: object[]) => Promise<any[]>}} Stage */

/** A server stores a marker well within this time. */
const MARKER_MS = 2500;

/** @type {(room: number, count: number) => object[]} */
const filler = (room, count) => Array.from({ length: count }, (_, n) => ({ post: { room, text: `filler ${n}` } }));

/**
 * @param {Stage} stage
 * @returns {Promise<number[]>} The unread mentions that the server lists.
 */
async function stored({ mara, port, room }) {
  return (await request(mara, port, { type: "unread", room })).rooms[0]?.mentioned ?? [];
}

/**
 * @param {Stage} stage
 * @param {number[]} mentions
 */
async function stay_unread(stage, mentions) {
  await stage.mara.page.waitForSelector("#missed");
  await sleep(MARKER_MS);
  assert.deepEqual(await stored(stage), mentions);
}

/** @param {Stage} stage */
async function all_are_read(stage) {
  await until("no mention is unread", async () => !(await stored(stage)).length);
  await stage.mara.page.waitForSelector("#missed", { state: "hidden" });
}

/** @param {Stage} stage Edits add mentions far above the screen, and far from each other. */
async function edited_messages(stage) {
  const { mara, room, jonas } = stage;
  const acks = await jonas(...filler(room, 90));
  await mara.shows("#news:not([hidden])", /new messages ↓/);
  await mara.page.click("#news");
  await mara.shows("#rooms [aria-current]", /^ops$/);
  await sleep(MARKER_MS);
  const [first, second] = [acks[0].seq, acks[40].seq];
  await jonas({ edit: { room, seq: first, text: "@mara urgent" } }, { edit: { room, seq: second, text: "@all too" } });
  await mara.shows("#rooms [aria-current]", /2 mentions/);
  await mara.says("still here");
  await stay_unread(stage, [first, second]);
  await mara.pictured("edited-mention");
  for (const text of [/urgent/, /@all too/]) {
    await mara.page.click("#missed");
    await mara.shows("#log .found .text", text);
  }
  await all_are_read(stage);
  await mara.page.click("#news");
}

/** @param {Stage} stage An edit adds `@all` to a reply that the room does not show. */
async function edited_reply(stage) {
  const { mara, room, jonas } = stage;
  const [root] = await jonas({ post: { room, text: "a thread" } });
  await mara.goes("lobby");
  const [{ seq }] = await jonas({ post: { room, text: "quiet", reply_to: root.seq, thread_only: true } });
  await jonas({ edit: { room, seq, text: "@all freeze deploys" } }, ...filler(room, 1));
  await mara.shows("#rooms", /ops, .*1 mention/);
  await mara.goes("ops");
  await stay_unread(stage, [seq]);
  await mara.page.click("#missed");
  await mara.shows("#panel .found .text", /freeze deploys/);
  await all_are_read(stage);
  await mara.page.click("#panel-close");
}

/** @param {Stage} stage Sending goes to the end of the room, past a mention. */
async function sending(stage) {
  const { mara, room, jonas } = stage;
  await mara.goes("lobby");
  const acks = await jonas(...filler(room, 60), { post: { room, text: "@mara buried" } }, ...filler(room, 60));
  await mara.shows("#rooms", /ops, .*1 mention/);
  await mara.goes("ops");
  await mara.says("what did I miss?");
  await stay_unread(stage, [acks[60].seq]);
  // The view is at the end, where the user's message is.
  await mara.page.getByRole("button", { name: /^Mark \d+ new messages as read$/ }).click();
  await all_are_read(stage);
}

/** @returns {Promise<void>} */
export default async function unseen_mentions() {
  const { http, end } = await cluster();
  try {
    const [port] = http;
    const author = await person("jonas", port, { password: PASSWORD });
    const mara = await person("mara", port, { password: PASSWORD });
    const room = Number(await mara.page.getAttribute("#rooms [aria-current]", "data-room"));
    const stage = { mara, port, room, jonas: (...acts) => perform(author, port, acts) };
    for (const part of [edited_messages, edited_reply, sending]) await part(stage);
  } finally {
    await end();
  }
}

// Among thousands of rooms, every active one is listed, an idle tab stays cheap, and a tab can open any number.

import assert from "node:assert/strict";
import { PASSWORD } from "./attention.mjs";
import { cluster, person, text_of, until } from "./stage.mjs";
import { count_received, perform, received_during } from "./traffic.mjs";

const [PUBLIC, ARCHIVED, PRIVATE] = [4700, 4000, 300];
/** More than a connection can subscribe to, and than a session can join. */
const OPENED = 260;

/** @type {(count: number, make: (n: number) => object) => object[]} */
const times = (count, make) => Array.from({ length: count }, (_, n) => make(n));

/**
 * Makes the page refresh its list now, as it does periodically.
 * @param {any} user
 * @returns {Promise<{rooms: number}>}
 */
function refresh(user) {
  return received_during(user, async () => {
    await user.page.keyboard.press("Control+k");
    await until("the list arrives", () => user.page.evaluate(() => window.received.lists));
    await user.page.keyboard.press("Escape");
  });
}

/**
 * Checks that a tab stops following a very busy room, and still counts its messages and mentions.
 * @param {any} user
 * @param {Function} program
 * @param {Function} post
 */
async function flood(user, program, post) {
  await user.goes("logs", "Create room logs");
  await user.goes("lobby");
  /** @type {() => void} */
  const send = () => program("syncnet", ["send", "logs"], "noise\n".repeat(2000));
  send();
  await user.shows("#rooms", /logs, 2000 unread/);
  const received = await received_during(user, async () => {
    send();
    await post("logs", "@mara the last one");
    await user.shows("#rooms", /logs, 4001 unread, 1 mention/);
  });
  assert.equal(received.events, 0);
  await user.goes("logs");
  await user.says("stop it");
  await user.sees("the last one");
  await post("logs", "followed again");
  await user.sees("followed again");
  await user.goes("lobby");
}

/** @returns {Promise<void>} */
export default async function many_rooms() {
  const { http, post, program, end } = await cluster();
  try {
    const mara = await person("mara", http[2], { password: PASSWORD, room: "lobby", init: count_received });
    const { page } = mara;
    /** @type {(acts: object[]) => Promise<any[]>} */
    const submit = (acts) => perform(mara, http[2], acts);
    await flood(mara, program, post);
    // A hidden tab does not refresh its list.
    await page.evaluate(() => void Object.defineProperty(document, "visibilityState", { value: "hidden" }));
    const rooms = await submit(times(PUBLIC, (n) => ({ create: { room: `room-${n}` } })));
    await submit(times(ARCHIVED, (n) => ({ archive: { room: rooms[n].room, on: true } })));
    const teams = await submit(times(PRIVATE, (n) => ({ gather: { name: `team-${n}`, people: [] } })));
    await submit(teams.map(({ room }) => ({ post: { room, text: `hello ${room}.` } })));
    await page.reload();
    await mara.shows("#title", /lobby/);
    await mara.shows("#rooms", /team-0/);
    const listed = await text_of(page, "#rooms li");
    assert.equal(listed.match(/^(room|team)-/gm).length, PUBLIC - ARCHIVED + PRIVATE);
    assert.doesNotMatch(listed, /team-\d+, 1 unread/, "own messages are not unread");
    await mara.chooses("#add-room", "Browse rooms");
    await page.keyboard.type("room-469");
    await mara.shows(".listing li", /room-4699Leave\nroom-469archived/);
    await mara.pictured("many-rooms");
    await page.getByLabel("Find a room").clear();
    await page.keyboard.press("Escape");

    await until("a refresh lists few rooms", async () => (await refresh(mara)).rooms < 100);
    await post("room-4650", "news in a room that is not followed");
    await post("zoo", "a new room");
    assert.ok((await refresh(mara)).rooms < 200);
    await mara.shows("#rooms", /room-4650, 1 unread.*zoo, 1 unread/);

    await page.evaluate(
      async (ids) => {
        for (const [n, id] of ids.entries()) {
          document.querySelector(`#rooms [data-room="${id}"]`).click();
          if (n % 10 === 0) await new Promise((done) => setTimeout(done));
        }
      },
      teams.slice(0, OPENED).map(({ room }) => room),
    );
    await mara.sees(`hello ${teams[OPENED - 1].room}.`);
    // This needs the session to be in the room.
    await mara.says("/topic still here");
    await mara.shows("#topic", /still here/);
    await submit([{ post: { room: teams[0].room, text: "while it was not followed" } }]);
    await mara.goes("team-0");
    await mara.shows("#log .text", /hello \d+\.\nwhile it was not followed$/);

    await submit([{ remove: { room: rooms[4650].room } }]);
    await until("the deleted room is gone", async () => {
      await refresh(mara);
      return !(await text_of(page, "#rooms")).includes("room-4650");
    });
  } finally {
    await end();
  }
}

// Runs the cases that the web UI shares with the Rust code. This needs only Node.js.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { find_mentions } from "../../src/web/talk/mentions.js";
import { Timeline } from "../../src/web/talk/timeline.js";

/** @type {(name: string) => any} */
const load = (name) => JSON.parse(readFileSync(new URL(`../cases/${name}.json`, import.meta.url), "utf8"));

/**
 * Returns the messages of a timeline in the format of the cases.
 * @param {Timeline} timeline
 * @returns {object[]}
 */
function messages(timeline) {
  return timeline.items
    .filter((item) => item.first_seq)
    .map((item) => ({
      seq: item.seq,
      first_seq: item.first_seq,
      user: item.user,
      text: item.text,
      state: item.state,
      assignee: item.assignee ?? null,
      edited: item.edited !== undefined,
      deleted: item.event === "removed",
      reactions: Object.fromEntries(
        [...(item.reactions ?? [])].map(([reaction, users]) => [reaction, [...users].sort()]),
      ),
    }));
}

const timelines = load("timeline");
for (const { name, events, messages: expected } of timelines) {
  // The events before `loaded` arrive last, as older history, in two pages.
  for (let loaded = 0; loaded <= events.length; loaded += 1) {
    const timeline = new Timeline();
    events.slice(loaded).forEach((event) => timeline.append(event));
    const middle = Math.floor(loaded / 2);
    for (const page of [events.slice(middle, loaded), events.slice(0, middle)]) if (page.length) timeline.prepend(page);
    assert.deepEqual(messages(timeline), expected, `${name}, with ${loaded} older events`);
  }
}

const { names, cases } = load("mentions");
for (const [text, expected] of cases) {
  assert.deepEqual(
    find_mentions(text, names).map(({ name }) => name),
    expected,
    text,
  );
}
console.log(`cases: ok, ${timelines.length} timelines and ${cases.length} texts`);

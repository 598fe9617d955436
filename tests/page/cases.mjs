// Runs the cases that the web UI shares with the Rust code, and those of its other parsers. This needs no browser.
// Run scripts/test/web_definitions.sh first.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import process from "node:process";
import { find_links } from "../../src/web/base/links.js";
import { parse_time } from "../../src/web/base/parse_time.js";
import { day_of, exactly, moment, short_moment } from "../../src/web/base/time.js";
import * as settings from "../../src/web/commands/alert_settings.js";
import { parse_direct_message, parse_input, unit_warning } from "../../src/web/commands/parse.js";
import { parse_override, parse_rotation } from "../../src/web/commands/rotation.js";
import { EmojiNames } from "../../src/web/messages/emoji_names.js";
import { is_long, looks_like_code } from "../../src/web/messages/paste.js";
import { CELLS_MAX, with_tables } from "../../src/web/messages/tables.js";
import { find_terms } from "../../src/web/search/highlight.js";
import { inside_words, parse_query } from "../../src/web/search/query.js";
import { matching_names } from "../../src/web/client/directory.js";
import { find_mentions, unfinished_mention } from "../../src/web/client/mentions.js";
import { Timeline } from "../../src/web/client/rooms/timeline.js";
import { Random } from "./walk/random.mjs";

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

// Message 1 has expired, and 5 is a later version of it.
const continued = new Timeline();
for (const fields of [
  { seq: 4, reply_to: 1 },
  { seq: 5 },
  { seq: 6, reply_to: 5, thread: 1 },
  { seq: 7, reply_to: 6, thread: 1 },
]) {
  continued.append({ ...timelines[0].events[1], position: fields.seq, ...fields });
}
assert.equal(continued.get(5)?.replies?.length, 2, "the replies of a thread whose first version has expired");
continued.continue_thread(1, 5);
assert.equal(continued.get(1)?.replies?.length, 3);
continued.prepend([]);
assert.equal(continued.get(1)?.replies?.length, 3);

/** @type {(...events: object[]) => Timeline} */
const timeline_of = (...events) => {
  const timeline = new Timeline();
  const base = { room: 1, time: 0, seq: 0, session: 1, user: "ann", event: "message" };
  timeline.replay(events.map((event, index) => ({ ...base, position: index + 1, ...event })));
  return timeline;
};
const alert = { event: "notice", key: "disk", priority: 5 };
const archiving = [true, false].map((on) => ({ event: "archived", on }));
for (const [later, states] of [
  [[], ["archived"]],
  [[{ event: "taken", of: 1 }], ["archived"]],
  [[{ ...alert, seq: 2 }], ["archived", "firing"]],
  [[{ ...alert, seq: 2, priority: 3 }], ["resolved"]],
]) {
  const shown = messages(timeline_of({ ...alert, seq: 1 }, ...archiving, ...later));
  assert.deepEqual(
    shown.map(({ state }) => state),
    states,
  );
}

const reminded = [1, 2].flatMap((seq) => [
  { seq, text: "disk" },
  { event: "reminder", of: seq, text: "disk" },
]);
/** @type {(repeats?: number) => object} */
const repeat = (repeats) => ({ seq: 3, session: 0, text: "nobody sees to this yet: disk", repeats });
const taken = { event: "taken", of: 3 };
for (const [name, later, remaining] of [
  ["a repeat is not answered", [repeat(1)], [1, 2]],
  ["a repeat is taken", [repeat(1), taken], [2]],
  ["a repeat is done", [repeat(2), { event: "settled", of: 3 }], [1]],
  ["a repeat is deleted", [repeat(2), { event: "deleted", of: 3 }], [1]],
  ["the server does not name the original", [repeat(), taken], [1, 2]],
  ["the repeat is of an earlier reminder", [repeat(1), taken, reminded[1], taken], [1, 2]],
  ["the room is archived", archiving, []],
]) {
  const { items } = timeline_of(...reminded, ...later);
  assert.deepEqual(
    items.filter(({ reminder }) => reminder).map(({ seq }) => seq),
    remaining,
    name,
  );
}

// A repeat after the shown range still ends the reminder.
const cut = Object.assign(timeline_of(...reminded), { end: 5 });
cut.append({ ...repeat(2), event: "message", position: 5 });
assert.deepEqual(cut.append({ ...taken, position: 6 }).others, [cut.get(2)]);
assert.deepEqual(
  cut.items.map(({ reminder }) => Boolean(reminder)),
  [true, false],
);

/** @type {(node: any) => string} */
const text_in = (node) =>
  typeof node === "string" ? node : (node.table?.rows.flat(2).map(text_in).join("") ?? node.text);
/** @type {(nodes: any[]) => any[]} */
const tables_in = (nodes) => with_tables(nodes).flatMap(({ table }) => table ?? []);
const random = new Random("tables");
for (let run = 0; run < 500; run += 1) {
  // A table that is written from its cells is read back.
  const alignments = Array.from({ length: random.between(2, 5) }, () => random.pick(["start", "center", "end"]));
  const rows = Array.from({ length: random.between(1, 4) }, () =>
    alignments.map(() => random.pick(["a", "b|c", "|", "é 1", "@ann", "C:\\x"])),
  );
  const [edge, gap] = [random.pick(["", "|"]), random.pick(["", " ", "  "])];
  const rules = alignments.map((it) => ({ start: random.pick(["-", ":--"]), center: ":-:", end: "---:" })[it]);
  const lines = rows
    .toSpliced(1, 0, rules)
    .map((row) => edge + row.map((it) => gap + it.replaceAll("|", "\\|") + gap).join("|") + edge);
  const text = `before\n${lines.join("\n")}\nafter`;
  const table = { alignments, rows: rows.map((row) => row.map((cell) => [cell])) };
  assert.deepEqual(with_tables([text]), ["before", { type: "table", table }, "after"], text);
}
let with_table = 0;
for (let run = 0; run < 3000; run += 1) {
  // Whatever the input, only the syntax of tables is removed.
  const pieces = [
    "|",
    "|",
    "a",
    "b|c",
    " ",
    "\\",
    "\n",
    "\n-|-\n",
    "\n|:-|\n",
    { type: "code", text: "d|e" },
    { type: "code_block", text: "f" },
  ];
  const nodes = Array.from({ length: random.between(1, 14) }, () => random.pick(pieces));
  /** @type {(all: any[]) => string} */
  const content = (all) =>
    all
      .map(text_in)
      .join("")
      .replace(/[\s|:\\-]/g, "");
  assert.equal(content(with_tables(nodes)), content(nodes), JSON.stringify(nodes));
  with_table += tables_in(nodes).length;
}
assert.ok(with_table > 100, `${with_table} tables`);
for (const text of ["ps | wc\nls | wc", "a | b\n---", "a|b\n-|-|-", " id | n\n----+---\n  1 | 2", "a \\| b\n-|-"]) {
  assert.deepEqual(with_tables([text]), [text]);
}
assert.equal(tables_in([`a|b\n-|-${"\n1|2".repeat(CELLS_MAX / 2)}`]).length, 0);
assert.equal(tables_in(["a|b\n-|-\n\n".repeat(CELLS_MAX)]).length, CELLS_MAX / 2);

for (const [text, is_code, is_file] of [
  ["one line", false, false],
  ["Dear all,\nthe deploy is at 10:00.", false, false],
  ["10:00:01 up\n10:00:02 down\n10:00:03 up", true, false],
  ["NAME   READY\napi-1  1/1", true, false],
  ["| a   | b   |\n|-----|-----|\n| 1   | 2   |", false, false],
  ["retrying\n".repeat(200), true, true],
  ["word ".repeat(2000), false, true],
]) {
  assert.deepEqual([looks_like_code(text), is_long(text)], [is_code, is_file], text.slice(0, 40));
}

const emoji = new EmojiNames([
  ["🎉", "party popper", "tada"],
  ["👍", "thumbs up", "+1", "thumbsup"],
  ["💯", "hundred points", "100"],
  ["🐝", "honeybee", "bee"],
]);
for (const [typed, sent = typed] of [
  ["done :tada::+1: (:100:)", "done 🎉👍 (💯)"],
  [":unknown: 10:100:5 a:tada:b"],
  ["fe80::bee:1 fe80::bee: 2001:db8:100::1"],
  ["`:tada:` ```\n:tada:\n``` https://x.test/:tada:"],
]) {
  assert.equal(emoji.replace(typed), sent);
}
for (const [typed, found] of Object.entries({
  ":TADA:": "🎉",
  "pop part": "🎉",
  h: "💯🐝",
  thumbs_up: "👍",
  ada: "",
})) {
  assert.equal(Array.from(emoji.search(typed), (it) => it.emoji).join(""), found, typed);
}

const { names, cases, unfinished, users, completions } = load("mentions");
for (const [text, expected] of cases) {
  assert.deepEqual(
    find_mentions(text, names).map(({ name }) => name),
    expected,
    text,
  );
}
for (const [text, expected] of unfinished) assert.equal(unfinished_mention(text), expected, text);
for (const [text, expected] of completions) {
  const typed = unfinished_mention(text);
  const completed = typed ? matching_names(users, typed).map((name) => text.slice(0, -typed.length) + name) : [];
  assert.deepEqual(completed, expected, text);
}
assert.deepEqual(matching_names(["ajose", "josef", "jose", "José"], "josé"), ["José", "jose", "josef", "ajose"]);
assert.equal(find_mentions(`${"＠田中さんはログを確認してください。".repeat(12)}＠mara`, ["mara"]).length, 1);

const times = load("times");
const now = Date.parse(times.now);
process.env.TZ = times.zone;
for (const [text, start, length] of times.valid) {
  assert.deepEqual(parse_time(text, now), { start: Date.parse(start), length }, text);
}
for (const text of times.invalid) assert.equal(parse_time(text, now), null, text);

const { queries, matches } = load("searches");
for (const { text, error, ...expected } of queries) {
  if (error) assert.ok(parse_query(text, now).error?.includes(error), text);
  else assert.deepEqual(parse_query(text, now), expected, text);
}
assert.equal(inside_words('a* "b c" in:ops contains:d ""'), 'contains:a* contains:"b c" in:ops contains:d ""');
for (const [text, term, is_match] of matches) {
  assert.equal(find_terms(text, [term]).length > 0, is_match, `${term} in ${text}`);
}
assert.deepEqual(find_terms("Größe  der Straße", ["strasse", "grösse der", "der"]), [
  [0, 10],
  [11, 17],
]);

const { unit_warnings, extra_words, takes, direct_messages, alert_settings } = load("commands");
for (const [line, has_extra] of Object.entries(extra_words)) {
  assert.equal("error" in parse_input(line), has_extra, line);
}
for (const [line, is_warned] of Object.entries(unit_warnings)) {
  const input = parse_input(line);
  assert.equal("command" in input && unit_warning(input.command, input.rest) !== undefined, is_warned, line);
}
for (const [line, expected] of Object.entries(takes)) {
  const { command, rest } = parse_input(line);
  assert.deepEqual(settings.parse_take(rest, ["take", "ack"].includes(command)), expected, line);
}
for (const [rest, expected] of direct_messages) assert.deepEqual(parse_direct_message(rest), expected, rest);
/** @type {Record<string, (text: string) => object | null>} */
const parsers = {
  escalate: settings.parse_escalation,
  oncall: settings.parse_on_call,
  monitor: settings.parse_monitor,
  paging: settings.parse_paging,
  rotation: parse_rotation,
  override: parse_override,
  destination: settings.parse_destination,
};
for (const [input, expected] of alert_settings) {
  const [, command, rest] = /^\/(\S+) (.*)$/.exec(input) ?? [];
  assert.deepEqual(parsers[command](rest), expected, input);
}
for (const [names, senders] of [
  ["@ann, ci [bot] bob", ["ann", "ci [bot]", "bob"]],
  ["a b c d e", ["a", "b", "c", "d", "e"]],
  ["ALL", []],
  ["@all", ["all"]],
  [",", undefined],
]) {
  assert.deepEqual(settings.parse_monitor(`backup senders ${names}`)?.change.senders, senders, names);
}
for (const [input, expected] of [
  ["hello /join", { text: "hello /join" }],
  ["//etc is full", { text: "/etc is full" }],
  ["  /etc/hosts", { text: "  /etc/hosts" }],
  [" /TELL ann  a secret", { command: "msg", rest: "ann  a secret" }],
  ["/edit\n  a: 1\n  b: 2", { command: "edit", rest: "  a: 1\n  b: 2" }],
  ["/", { command: "help", rest: "" }],
]) {
  assert.deepEqual(parse_input(input), expected, input);
}
for (const input of ["/mgs ann a secret", "/constructor", "/var/log is full", "/join", "/msg"]) {
  assert.ok(parse_input(input).error, input);
}

// A text is its URL unless the URLs follow it.
for (const [text, ...urls] of [
  ["https://x.test/?g=(a:(b:c))"],
  ["https://x.test/?q=x[5m]"],
  ['https://x.test/?q=up{job="api"}'],
  ["https://x.test/a。次に", "https://x.test/a"],
  ["(see https://x.test/a_(b)), or <http://y.test>.", "https://x.test/a_(b)", "http://y.test"],
  ['{"a":"https://x.test/a","b":"https://x.test/b"}', "https://x.test/a", "https://x.test/b"],
]) {
  assert.deepEqual(
    find_links(text).map((range) => text.slice(...range)),
    urls.length ? urls : [text],
  );
}
assert.deepEqual(find_links("https://... javascript:alert(1)"), []);

// Today's date in an earlier year is not today. 28 years ago, the weekday was the same too.
const [today, earlier] = [new Date(), new Date()];
earlier.setFullYear(today.getFullYear() - 28);
for (const format of [day_of, exactly, moment, short_moment]) {
  assert.match(format(earlier.getTime()), new RegExp(`\\b${earlier.getFullYear()}\\b`), format.name);
  assert.doesNotMatch(format(today.getTime()), /\d{4}/, format.name);
}

const shared = [
  timelines,
  cases,
  unfinished,
  completions,
  times.valid,
  times.invalid,
  queries,
  matches,
  direct_messages,
].flat(1).length;
console.log(`cases: ok, ${shared} of them shared`);

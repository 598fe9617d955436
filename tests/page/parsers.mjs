// Runs one of the web UI's parsers for tests/system/foreign/web_parsers.rs. Reads `{parser, inputs, context}` from stdin, and
// prints an array with the result for each input. A rejected input gives null.

import process from "node:process";
import { json } from "node:stream/consumers";
import { parse_duration, parse_time } from "../../src/web/base/parse_time.js";
import { find_mentions, fold_name } from "../../src/web/client/mentions.js";
import * as settings from "../../src/web/commands/alert_settings.js";
import { parse_direct_message, parse_input, parse_reminder, parse_reply_to } from "../../src/web/commands/parse.js";
import { plain_text } from "../../src/web/files/text.js";
import { find_terms } from "../../src/web/search/highlight.js";
import { parse_query } from "../../src/web/search/query.js";

const { parser, inputs, context } = await json(process.stdin);
process.env.TZ = context?.zone ?? "UTC";

/** @type {Record<string, (rest: string) => object | null>} */
const ARGUMENTS = {
  msg: parse_direct_message,
  "reply-to": parse_reply_to,
  remind: parse_reminder,
  escalate: settings.parse_escalation,
  oncall: settings.parse_on_call,
  monitor: settings.parse_monitor,
  destination: settings.parse_destination,
};

/** @type {Record<string, (input: string) => unknown>} */
const PARSERS = {
  duration: parse_duration,
  period: (ms) => settings.format_period(Number(ms)),
  time: (text) => parse_time(text, context.now),
  name: fold_name,
  mentions: (text) => find_mentions(text, context.names).map(({ name }) => name),
  plain_text,
  command: (line) => {
    const { command, rest, text } = parse_input(line);
    return command ? ARGUMENTS[command](rest) : text;
  },
  query: (text) => {
    const { error, words, user, room, since = 0, until } = parse_query(text, context.now);
    return error ? null : [words, user, room, since, until];
  },
  match: (input) => {
    const [term, text] = input.split("=");
    return find_terms(text, [term]).length > 0;
  },
};

console.log(JSON.stringify(inputs.map((input) => PARSERS[parser](input))));

// Tells commands from messages. This module has no DOM dependencies.

import { ALIASES, COMMANDS, LIMITS, WORDS_MAX } from "../base/definitions.js";
import { duration_warning, parse_duration } from "../base/parse_time.js";

/** @typedef {keyof typeof COMMANDS} CommandName */

/** A command that cannot run. Its message is for the user. */
export class CommandError extends Error {}

/** @type {(name: CommandName) => string} */
export const usage = (name) => `/${name} ${COMMANDS[name][0]}`.trim();

/**
 * @param {string} word
 * @returns {CommandName | undefined}
 */
export function command_named(word) {
  const name = word.toLowerCase();
  if (Object.hasOwn(ALIASES, name)) return ALIASES[name];
  return Object.hasOwn(COMMANDS, name) ? /** @type {CommandName} */ (name) : undefined;
}

/**
 * Returns the first word of a text, and the rest. A rest that starts on a new line keeps its indentation.
 * @param {string} text
 * @returns {[string, string]}
 */
export function split_word(text) {
  const [head = "", word = ""] = /^(\S*)[^\S\n]*\n*/.exec(text) ?? [];
  return [word, text.slice(head.length).trimEnd()];
}

/**
 * Returns a warning if a duration in a command may not mean what the user expects.
 * @param {CommandName} name
 * @param {string} rest
 * @returns {string | undefined}
 */
export function unit_warning(name, rest) {
  const words = rest.split(/[\s,]+/);
  /** @type {Partial<Record<CommandName, string[]>>} */
  const durations = {
    since: [rest],
    search: words.map((word) => /^(?:after|before):(.*)/i.exec(word)?.[1] ?? ""),
    remind: words.slice(0, 1),
    take: words.slice(-1),
    ack: words.slice(-1),
    paging: words,
    override: words,
    escalate: words,
    monitor: words.slice(1),
  };
  return durations[name]?.map(duration_warning).find(Boolean);
}

/** @type {(name: string) => string} */
export const user_name = (name) => name.replace(/^[@＠]/, "");

/**
 * Joins each word `[bot]` with the name before it.
 * @type {(words: string[]) => string[]}
 */
export const join_bot_names = (words) =>
  words
    .join(" ")
    .split(/ (?!\[bot\](?: |$))/)
    .filter(Boolean);

/**
 * Parses the arguments of `/msg`. Fails if a space next to a comma, or between two mentions, makes it unclear where the
 * names end.
 * @param {string} rest
 * @returns {{recipients: string[], text: string} | null}
 */
export function parse_direct_message(rest) {
  const [names, text] = split_word(rest);
  const is_ambiguous = names.endsWith(",") || text.startsWith(",") || [names, text].every((it) => user_name(it) !== it);
  const recipients = names.split(",").map(user_name).filter(Boolean);
  return is_ambiguous || !recipients.length ? null : { recipients, text };
}

/**
 * Returns whether more words follow a command than it takes. The name of a bot or a conversation counts as one.
 * @type {(name: CommandName, rest: string) => boolean}
 */
function has_extra_words(name, rest) {
  const count = rest.includes(" & ") ? 1 : join_bot_names(rest.split(/\s+/)).length;
  return count > (WORDS_MAX[name] ?? Infinity);
}

/**
 * A text that starts with a slash is never a message, unless it starts with two. Neither is a known command after
 * spaces, which may have been typed by accident.
 * @param {string} input
 * @returns {{text: string} | {command: CommandName, rest: string} | {error: string}}
 */
export function parse_input(input) {
  if (input.startsWith("//")) return { text: input.slice(1) };
  const [word, rest] = split_word(input.trimStart());
  const command = word.startsWith("/") ? command_named(word.slice(1) || "help") : undefined;
  if (command) {
    const is_incomplete = !rest && /^[A-Z]/.test(COMMANDS[command][0]);
    if (has_extra_words(command, rest)) {
      return { error: `Nothing was done: too many words. Usage: ${usage(command)}` };
    }
    return is_incomplete ? { error: `Usage: ${usage(command)}` } : { command, rest };
  }
  if (!input.startsWith("/")) return { text: input };
  const shown = word.length > 40 ? `${word.slice(0, 40)}…` : word;
  return { error: `Unknown command ${shown}. /help lists the commands, and /${shown} sends it as a message.` };
}

/**
 * Returns what to type in order to send a text as a message.
 * @type {(text: string) => string}
 */
export const as_input = (text) => text.replace(/^\//, "//");

/**
 * Parses the arguments of `/reply-to`. Phones substitute typographic quotes.
 * @param {string} rest
 * @returns {{words: string, text: string} | null}
 */
export function parse_reply_to(rest) {
  const [, phrase, word, text] = /^(?:["“]([^"”]+)["”]|([^\s"“]\S*)\s)\s*(\S[^]*)$/.exec(rest) ?? [];
  return text ? { words: phrase ?? word, text } : null;
}

/**
 * Parses the arguments of `/remind`.
 * @param {string} rest
 * @returns {{every_ms: number, words: string} | null}
 */
export function parse_reminder(rest) {
  const [time, words] = split_word(rest);
  const [every_ms, { min, max }] = [parse_duration(time) ?? 0, LIMITS.REMINDER_INTERVAL_RANGE];
  return every_ms >= min && every_ms <= max ? { every_ms, words } : null;
}

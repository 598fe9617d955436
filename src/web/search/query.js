// Splits a typed search into terms and filters. This module has no DOM dependencies. It follows the same rules as the
// terminal client, and both pass the queries in tests/cases/searches.json. Only this search box has `has:file`
// and `from:me`.

import { parse_time } from "../base/parse_time.js";

/** An optional filter name, and then a quoted phrase or a word. */
const TOKEN =
  /(?=\S)(?:(from|in|after|before|contains|has(?=:files?(?!\S))):)?(?:["“”„]([^"“”„]*)["“”„]?(\*?)|(\S*))/gi;

/** Starts a term that also matches inside words. The server interprets it. */
export const CONTAINS = /^contains:(?=\S)/i;

/** @typedef {{words: string[], user?: string, room?: string, since?: number, until?: number, has_file?: boolean}} Query */

/**
 * @param {string} text
 * @param {number} [now]
 * @returns {Query | {error: string}}
 */
export function parse_query(text, now) {
  /** @type {Query} */
  const query = { words: [] };
  for (const [, name, phrase, star, word] of text.matchAll(TOKEN)) {
    const filter = name?.toLowerCase();
    const value = phrase?.trim() ?? (filter ? word.replace(/["“”„]+$/, "") : word);
    if (!filter) query.words.push(...(value ? [value + (star ?? "")] : []));
    else if (filter === "contains") query.words.push(`${name}:${phrase?.trim() ?? word}`);
    else if (!value) return { error: `${filter}: needs a value, with no space before it.` };
    else if (filter === "from") query.user = value;
    else if (filter === "has") query.has_file = true;
    else if (filter === "in") query.room = value;
    else {
      const period = parse_time(value, now);
      if (!period) return { error: invalid_time(value) };
      query[filter === "after" ? "since" : "until"] = period.start;
    }
  }
  return query.words.length || Object.keys(query).length > 1 ? query : { error: "There are no search terms." };
}

/**
 * @param {string} text
 * @returns {string} The same search, with all its words and phrases matching inside words.
 */
export function inside_words(text) {
  return text.replace(TOKEN, (token, filter, phrase, _star, word) => {
    const term = (phrase ?? word).trim();
    return filter || !term || CONTAINS.test(term) ? token : `contains:${token}`;
  });
}

/** @type {(text: string) => string} */
export const invalid_time = (text) =>
  /^\d+$/.test(text)
    ? `${text} needs a unit, such as ${text}m or ${text}h.`
    : `${text} is not a time. Try 10m, 4:00, yesterday or 2026-12-20.`;

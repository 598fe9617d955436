// Finds the mentions in a text, for highlighting and for guests, who have no inbox. This module has no DOM
// dependencies. It follows the rules of src/chat/mentions.rs, and both pass the cases in tests/cases/mentions.json.

import { LIMITS } from "../base/definitions.js";

/** The longest form in which a name can be typed. */
const TYPED_NAME_MAX = 3 * LIMITS.NAME_BYTES_MAX;
/** Bounds the work for one text, like `MENTION_LOOKUPS_MAX` on the server. */
const LOOKUPS_MAX = 512;

/** A character that continues a word. Scripts that do not separate words with spaces never do. */
const WORD = String.raw`(?:(?![\u0e00-\u0eff\u2e80-\u9fff\uac00-\ud7af\uf900-\ufaff\u{20000}-\u{3ffff}])[\p{Alphabetic}\p{N}\p{M}])`;
const LINK_REST = String.raw`[^\p{White_Space}\u3000-\u303f\uff00-\uff0f\uff1a-\uff1f]*`;
/** The start of code, a possible mention, or a link. */
const TOKEN = new RegExp(`\`+|(?<!${WORD})@|(?<=${WORD})://${LINK_REST}|(?<!${WORD})www\\.${LINK_REST}`, "gu");
/** `@ann-bot` and `@ann.lee` do not mention ann. */
const CONTINUES_NAME = new RegExp(`^[-_.]?${WORD}`, "u");

/**
 * Returns the form in which the server compares the names of users and rooms.
 * @type {(name: string) => string}
 */
export const fold_name = (name) =>
  /[^ -~]/.test(name) ? fold_case(name.normalize("NFKC")).normalize("NFKC") : name.toLowerCase();

/**
 * Unifies "ß" with "ss", and the two forms of sigma.
 * @type {(text: string) => string}
 */
export const fold_case = (text) => text.toLowerCase().toUpperCase().toLowerCase().replaceAll("ς", "σ");

/**
 * Returns the mentions of any of `names`, in order. Where several match, the longest wins. The range includes the `@`.
 * @param {string} text
 * @param {string[]} names
 * @returns {{name: string, start: number, end: number}[]}
 */
export function find_mentions(text, names) {
  if (!text.includes("@")) return [];
  const known = new Set(names.map(fold_name));
  const found = [];
  let lookups = LOOKUPS_MAX;
  TOKEN.lastIndex = 0;
  for (let token; lookups > 0 && (token = TOKEN.exec(text));) {
    const after = TOKEN.lastIndex;
    if (token[0].startsWith("`")) TOKEN.lastIndex += code_length(text.slice(after), token[0]);
    if (token[0] !== "@") continue;
    for (const end of name_ends(text, after).slice(0, lookups)) {
      lookups -= 1;
      const name = fold_name(text.slice(after, end));
      if (!known.has(name)) continue;
      found.push({ name, start: token.index, end });
      TOKEN.lastIndex = end;
      break;
    }
  }
  return found;
}

/**
 * Returns the mentions that address a user.
 * @type {(text: string, user: string) => ReturnType<typeof find_mentions>}
 */
export const mentions_of = (text, user) => find_mentions(text, [user, "here", "all", "channel", "everyone"]);

/**
 * Returns whether another user's message addresses `user`.
 * @param {{user: string, text?: string}} message
 * @param {string} user
 * @returns {boolean}
 */
export function is_mentioned(message, user) {
  return message.user !== user && mentions_of(message.text ?? "", user).length > 0;
}

/**
 * Returns the offsets at which a name could end, longest name first.
 * @param {string} text
 * @param {number} start
 * @returns {number[]}
 */
function name_ends(text, start) {
  const [word] = text.slice(start, start + TYPED_NAME_MAX).split(/\p{White_Space}/u, 1);
  let end = start;
  const ends = Array.from(word, (character) => (end += character.length));
  return ends.filter((at) => !CONTINUES_NAME.test(text.slice(at, at + 3))).reverse();
}

/**
 * Returns the length of the code after its opening backticks, or 0 if it is never closed.
 * @param {string} rest
 * @param {string} ticks
 * @returns {number}
 */
function code_length(rest, ticks) {
  const closing = ticks.slice(0, 3);
  const at = ticks.length >= 3 ? rest.indexOf(closing) : rest.search(/[`\n]/);
  return at >= 0 && rest.startsWith(closing, at) ? at + closing.length : 0;
}

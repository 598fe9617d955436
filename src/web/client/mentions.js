// Finds the mentions in a text, for highlighting, completion and guests, who have no inbox. This module has no DOM
// dependencies. It follows the rules of src/chat/operation/mentions.rs, and both pass the cases in tests/cases/mentions.json.

import { LIMITS } from "../base/definitions.js";
import { fold_case } from "../base/folding.js";

/** The longest form in which a name can be typed. */
const TYPED_NAME_MAX = 3 * LIMITS.NAME_BYTES_MAX;
/** Bounds the work for one text, like `MENTION_LOOKUPS_MAX` on the server. */
const LOOKUPS_MAX = 512;

/** A character that continues a word. Scripts that do not separate words with spaces never do. */
const WORD = String.raw`(?:(?![\u0e00-\u0eff\u2e80-\u9fff\uac00-\ud7af\uf900-\ufaff\uff66-\uff9f\u{20000}-\u{3ffff}])[\p{Alphabetic}\p{N}\p{M}])`;
const LINK_REST = String.raw`[^\p{White_Space}\u3000-\u303f\uff00-\uff0f\uff1a-\uff1f]*`;
/** The sign that starts a mention. Hebrew and Arabic write words such as "and" without a space after them. */
const SIGN = String.raw`(?:(?<!${WORD})|(?<=[\u0590-\u06ff]))[@＠]`;
/** Captures what looks like a mention, whether or not a user has that name. */
export const POSSIBLE_MENTION = new RegExp(String.raw`(${SIGN}[\p{L}\p{N}\p{M}_.-]+)`, "u");
/** The start of code, a possible mention, or a link. */
const TOKEN = new RegExp(`\`+|(${SIGN})|(?<=${WORD})://${LINK_REST}|(?<!${WORD})www\\.${LINK_REST}`, "gu");
/** `@ann-bot` and `@ann.lee` do not mention ann. */
const CONTINUES_NAME = new RegExp(`^[-_.]?${WORD}`, "u");

/**
 * Returns the form in which the server compares the names of users and rooms.
 * @type {(name: string) => string}
 */
export const fold_name = (name) =>
  /[^ -~]/.test(name) ? fold_case(name.normalize("NFKC")).normalize("NFKC") : name.toLowerCase();

/**
 * Returns the mentions of any of `names`, in order. Where several match, the longest wins. The range includes the `@`.
 * @param {string} text
 * @param {string[]} names
 * @returns {{name: string, start: number, end: number}[]}
 */
export function find_mentions(text, names) {
  if (!/[@＠]/.test(text)) return [];
  const known = new Set(names.map(fold_name));
  const found = [];
  let lookups = LOOKUPS_MAX;
  // A character decomposes into at most four. Without this bound, text without spaces would use up the lookups.
  const length_max = Math.min(TYPED_NAME_MAX, 4 * Math.max(0, ...Array.from(known, (name) => name.length)));
  for (let at = next_sign(text, 0); at > 0 && lookups > 0; at = next_sign(text, at)) {
    for (const end of name_ends(text, at, length_max).slice(0, lookups)) {
      lookups -= 1;
      const name = fold_name(text.slice(at, end));
      if (!known.has(name)) continue;
      found.push({ name, start: at - 1, end });
      at = end;
      break;
    }
  }
  return found;
}

/**
 * @param {string} text
 * @returns {string | null} The start of a name, if the text ends in an unfinished mention.
 */
export function unfinished_mention(text) {
  let start = 0;
  for (let at = next_sign(text, 0); at > 0; at = next_sign(text, at)) start = at;
  const name = text.slice(start);
  return start > 0 && !/[\p{White_Space}@＠,،、，。]/u.test(name) ? name : null;
}

/**
 * @param {string} text
 * @param {number} from
 * @returns {number} The offset after the next sign that can start a mention, or 0 if there is none.
 */
function next_sign(text, from) {
  TOKEN.lastIndex = from;
  for (let token; (token = TOKEN.exec(text));) {
    if (token[1]) return TOKEN.lastIndex;
    if (token[0].startsWith("`")) TOKEN.lastIndex += code_length(text.slice(TOKEN.lastIndex), token[0]);
  }
  return 0;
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
 * @param {number} length_max
 * @returns {number[]}
 */
function name_ends(text, start, length_max) {
  const [word] = text.slice(start, start + length_max).split(/\p{White_Space}/u, 1);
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

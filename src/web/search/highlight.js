// Finds the search terms in a result, to highlight them. This module has no DOM dependencies. It follows the rules by
// which the server matches, and both pass the matches in tests/cases/searches.json.

import { fold_text } from "../base/folding.js";
import { CONTAINS } from "./query.js";

/** A character that continues a word. In scripts that do not separate words with spaces, each is a word by itself. */
const WORD = String.raw`(?![\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3040-\u30ff\u3400-\u9fff\uac00-\ud7af\uf900-\ufaff\u{20000}-\u{3ffff}])[\p{Alphabetic}\p{N}]`;
const STARTS_WORD = new RegExp(`^${WORD}`, "u");
const ENDS_WORD = new RegExp(`${WORD}$`, "u");

/**
 * Folds case, accents, apostrophes and whitespace.
 * @param {string} text
 * @returns {{folded: string, offsets: number[]}} The result, and the offset in `text` of each of its code units.
 */
function fold(text) {
  let [folded, offset] = ["", 0];
  const offsets = [];
  for (const [character] of text.matchAll(/\s|\S[\p{M}\uff9e\uff9f]*/gu)) {
    const part = /\s/.test(character) ? (folded.endsWith(" ") ? "" : " ") : fold_text(character);
    folded += part;
    offsets.push(...Array(part.length).fill(offset));
    offset += character.length;
  }
  return { folded, offsets: [...offsets, offset] };
}

/**
 * @param {string} text
 * @param {string[]} terms Words and phrases. One that ends in `*` is a prefix, and `contains:TEXT` matches anywhere.
 * @returns {[number, number][]} The start and end of each match, in order and without overlaps.
 */
export function find_terms(text, terms) {
  const { folded, offsets } = fold(text);
  /** @type {[number, number][]} */
  const ranges = [];
  for (const term of terms) {
    const pattern = fold(term).folded;
    const is_prefix = /[\p{Alphabetic}\p{N}]\*$/u.test(pattern);
    const is_substring = CONTAINS.test(pattern);
    const wanted = (is_prefix ? pattern.slice(0, -1) : pattern).replace(CONTAINS, "");
    for (let at = wanted ? folded.indexOf(wanted) : -1; at >= 0; at = folded.indexOf(wanted, at + 1)) {
      const end = at + wanted.length;
      const starts_inside = STARTS_WORD.test(wanted) && ENDS_WORD.test(folded.slice(Math.max(0, at - 2), at));
      const ends_inside = ENDS_WORD.test(wanted) && STARTS_WORD.test(folded.slice(end, end + 2));
      if (!is_substring && (starts_inside || (ends_inside && !is_prefix))) continue;
      // A prefix can end within a character that folds to several, such as "æ".
      let after = end;
      while (offsets[after] === offsets[end - 1]) after += 1;
      ranges.push([offsets[at], offsets[after]]);
    }
  }
  let covered = 0;
  return ranges.sort((a, b) => a[0] - b[0]).filter(([start, end]) => start >= covered && (covered = end));
}

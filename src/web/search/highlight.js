// Finds the search terms in a result, to highlight them. This module has no DOM dependencies. It follows the rules by
// which the server matches, and both pass the matches in tests/cases/searches.json.

import { WORD } from "../client/mentions.js";

const STARTS_WORD = new RegExp(`^${WORD}`, "u");
const ENDS_WORD = new RegExp(`${WORD}$`, "u");
/** The letters that Unicode does not decompose, and the forms of the apostrophe. @type {Record<string, string>} */
const PLAIN = { ł: "l", ø: "o", đ: "d", ħ: "h", æ: "ae", œ: "oe", "’": "'", "‘": "'", ʼ: "'" };

/**
 * Folds case, accents, apostrophes and whitespace.
 * @param {string} text
 * @returns {{folded: string, offsets: number[]}} The result, and the offset in `text` of each of its code units.
 */
function fold(text) {
  let [folded, offset] = ["", 0];
  const offsets = [];
  for (const character of text) {
    const bare = character.normalize("NFD").replace(/[\u0300-\u036f]/g, "");
    const lower = bare.normalize("NFC").toLowerCase().toUpperCase().toLowerCase();
    const part = /\s/.test(character) ? (folded.endsWith(" ") ? "" : " ") : (PLAIN[lower] ?? lower);
    folded += part;
    offsets.push(...Array(part.length).fill(offset));
    offset += character.length;
  }
  return { folded, offsets: [...offsets, offset] };
}

/**
 * @param {string} text
 * @param {string[]} terms Words and phrases. One that ends in `*` is a prefix.
 * @returns {[number, number][]} The start and end of each match, in order and without overlaps.
 */
export function find_terms(text, terms) {
  const { folded, offsets } = fold(text);
  /** @type {[number, number][]} */
  const ranges = [];
  for (const term of terms) {
    const is_prefix = /[^*]\*$/.test(term);
    const wanted = fold(is_prefix ? term.slice(0, -1) : term).folded;
    for (let at = wanted ? folded.indexOf(wanted) : -1; at >= 0; at = folded.indexOf(wanted, at + 1)) {
      const end = at + wanted.length;
      const starts_inside = STARTS_WORD.test(wanted) && ENDS_WORD.test(folded.slice(Math.max(0, at - 2), at));
      const ends_inside = ENDS_WORD.test(wanted) && STARTS_WORD.test(folded.slice(end, end + 2));
      if (!starts_inside && (is_prefix || !ends_inside)) ranges.push([offsets[at], offsets[end]]);
    }
  }
  let covered = 0;
  return ranges.sort((a, b) => a[0] - b[0]).filter(([start, end]) => start >= covered && (covered = end));
}

// Finds the bare URLs in a text. This module has no DOM dependencies.

/** A URL ends at whitespace, at an angle bracket or a backtick, and at CJK punctuation. */
const CANDIDATE = /\bhttps?:\/\/[^\s<>`“”\u3000-\u303f\uff00-\uff0f\uff1a-\uff1f]{1,4096}/g;
/** @type {Record<string, string>} */
const CLOSERS = { "(": ")", "[": "]", "{": "}" };

/**
 * @param {string} text
 * @returns {[number, number][]} The start and end of each URL.
 */
export function find_links(text) {
  /** @type {[number, number][]} */
  const found = [];
  CANDIDATE.lastIndex = 0;
  for (let match; (match = CANDIDATE.exec(text));) {
    let end = url_length(match[0]);
    while (".,;:!?'*".includes(match[0][end - 1])) end -= 1;
    if (!match[0].slice(0, end).endsWith("//")) found.push([match.index, match.index + end]);
    CANDIDATE.lastIndex = match.index + end;
  }
  return found;
}

/**
 * Brackets and quotes belong to a URL if it opens them itself. Returns where the first other one is.
 * @param {string} candidate
 * @returns {number}
 */
function url_length(candidate) {
  const expected = [];
  for (let at = 0; at < candidate.length; at += 1) {
    const character = candidate[at];
    if (character === '"') {
      const closing = candidate.indexOf('"', at + 1);
      if (closing < 0 || (!expected.length && candidate[at - 1] !== "=")) return at;
      at = closing;
    } else if (character in CLOSERS) expected.push(CLOSERS[character]);
    else if (")]}".includes(character) && expected.pop() !== character) return at;
  }
  return candidate.length;
}

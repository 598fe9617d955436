// Makes terminal output and text files printable. This module has no DOM dependencies.

/** Longer lines are cut, because they make the layout slow. */
const LINE_LENGTH_MAX = 2000;

/* eslint-disable no-control-regex -- these patterns remove control characters */
/** ANSI sequences, of which the last may be cut off: CSI (such as colors), strings (such as links), and short ones. */
const ESCAPE = /(?:\x1b\[|\x9b)[0-?]*[ -/]*[@-~]?|\x1b(?:[\]PX^_][^\x07\x1b\x9c\n]*|[ -/]*[0-~]?)/g;
const CONTROL = /[\x00-\x08\x0b-\x1f\x7f-\x9f]/g;
/* eslint-enable no-control-regex */

/**
 * Removes terminal escape sequences and control characters, and makes every line break a newline.
 * @type {(text: string) => string}
 */
export const plain_text = (text) =>
  text
    .replace(ESCAPE, "")
    .replace(/\r{1,2}\n|\r/g, "\n")
    .replace(CONTROL, "");

/**
 * @param {Uint8Array} bytes UTF-8, or UTF-16 with a byte order mark.
 * @param {boolean} is_whole False if the bytes may end within a character.
 * @returns {string[]}
 */
export function decode_lines(bytes, is_whole) {
  const encoding = { 0xfffe: "utf-16le", 0xfeff: "utf-16be" }[(bytes[0] << 8) | bytes[1]] ?? "utf-8";
  const text = new TextDecoder(encoding).decode(bytes, { stream: !is_whole });
  const lines = plain_text(text).split("\n");
  if (lines.at(-1) === "") lines.pop();
  return lines.map((line) => (line.length > LINE_LENGTH_MAX ? `${line.slice(0, LINE_LENGTH_MAX)}…` : line));
}

// Decides what the message box offers for pasted text. This module has no DOM dependencies.

import { with_tables } from "./tables.js";

/** A paste with this many lines is rarely prose. */
const MANY_LINES = 30;
/** From this size on, a paste is easier to read as a file. */
const FILE_LINES = 100;
const FILE_LENGTH = 8000;
/** A time of day near the start of a line. */
const LOG_LINE = /^.{0,40}\d\d:\d\d:\d\d/;

/**
 * Returns whether several lines of a text have columns that are aligned with spaces or tabs.
 * @type {(text: string) => boolean}
 */
export const has_columns = (text) => text.split("\n").filter((line) => /[^\s.!?]( {2,}|\t)\S/.test(line)).length > 1;

/**
 * @param {string} text
 * @returns {boolean} Whether its layout matters, and would not be shown as a table anyway.
 */
export function looks_like_code(text) {
  const lines = text.split("\n");
  if (lines.length < 2 || with_tables([text]).some((node) => typeof node === "object")) return false;
  const is_log = lines.length > MANY_LINES || lines.filter((line) => LOG_LINE.test(line)).length > 2;
  return is_log || has_columns(text) || /^[ \t]+\S/m.test(text) || text.includes("\x1b");
}

/** @type {(text: string) => boolean} */
export const is_long = (text) => text.length > FILE_LENGTH || text.split("\n").length > FILE_LINES;

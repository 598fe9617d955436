// Describes the file of a message. This module has no DOM dependencies.

/** @import { AttachmentJson, PostedFileJson } from "../client/protocol/responses.js" */

/**
 * `text` and `link` are the author's own. Only a posted file has them.
 * @typedef {AttachmentJson & Partial<Pick<PostedFileJson, "text" | "link">>} Attachment
 */

/** @typedef {import("../client/rooms/timeline.js").RoomEvent} RoomEvent */

const DEFAULT_PRIORITY = 3;
const UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

/**
 * Returns an event as its author wrote it. The server sends a file message as a notice that describes the file in its
 * text and link.
 * @template {RoomEvent} E
 * @param {E} event
 * @returns {E}
 */
export function as_written(event) {
  if (!event.attachment) return event;
  const { text, link } = event.attachment;
  const tags = event.reply_to ? event.tags?.replace(/^reply-to:\d+,?/, "") : event.tags;
  const is_plain = !event.title && !link && !tags && !event.key && event.priority === DEFAULT_PRIORITY;
  return { ...event, text, link, tags, event: is_plain ? "message" : "notice" };
}

/**
 * Replaces the characters with which a name could disguise its extension.
 * @type {(name: string) => string}
 */
export const printable = (name) => name.replace(/[\p{Cc}\p{Bidi_Control}]/gu, "\ufffd");

/**
 * Returns the start of a message's text, and the name of its file, for places that show only text.
 * @param {{text?: string, attachment?: Pick<Attachment, "name" | "size" | "text">}} message
 * @param {number} length_max
 * @returns {string}
 */
export function excerpt({ text: full = "", attachment }, length_max) {
  const own = attachment?.text ?? full;
  const text = own.length > length_max ? `${own.slice(0, length_max)}…` : own;
  if (!attachment) return text;
  return `${text} [file: ${printable(attachment.name)}, ${format_bytes(attachment.size)}]`.trimStart();
}

/**
 * Formats a size as the server does.
 * @param {number} bytes
 * @returns {string}
 */
export function format_bytes(bytes) {
  const power = Math.max(
    0,
    UNITS.findLastIndex((_, n) => bytes >= 1024 ** n),
  );
  const count = bytes / 1024 ** power;
  return `${Number.isInteger(count) ? count : count.toFixed(1)} ${UNITS[power]}`;
}

/** @type {(done: number, size: number) => string} */
export const format_progress = (done, size) =>
  `${size ? Math.floor((100 * done) / size) : 0}% of ${format_bytes(size)}`;

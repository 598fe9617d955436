// Sends and receives the bytes of a file. After a failure, a transfer continues where it was, at any server.

import { LIMITS } from "../base/definitions.js";
import { READS_MAX } from "./socket.js";

/** The server's unit of reading. */
const PIECE_BYTES = LIMITS.FILE_PIECE_BYTES;
/** Small enough for steady progress on a slow network. */
const WRITE_BYTES = 128 * 1024;
/** Half of the server's window. */
const WRITES_MAX = LIMITS.FILE_WINDOW_BYTES / 2 / WRITE_BYTES;
const TRANSIENT_CODES = ["no_server", "busy", "too_fast"];

/** @typedef {import("./attachment.js").Attachment} Attachment */
/** @typedef {import("./channel.js").FileChannel} FileChannel */
/** @typedef {import("./socket.js").FileSocket} FileSocket */
/** @typedef {import("./socket.js").Response} Response */
/** @typedef {{signal: AbortSignal, on_progress?: (bytes: number) => void}} Control */

/** A failure whose message is meant for the user. */
export class Rejection extends Error {
  /** @param {{code?: string, text?: string}} response */
  constructor({ code = "", text }) {
    super(text);
    this.code = code;
  }
}

/**
 * Leaves the server that has rejected a request, or throws if no other server would accept it.
 * @param {FileSocket} socket
 * @param {Response} response
 */
function leave_or_throw(socket, response) {
  if (!TRANSIENT_CODES.includes(response.code ?? "")) throw new Rejection(response);
  socket.close(true);
}

/**
 * Uploads a reserved file until a majority has it.
 * @param {FileChannel} channel
 * @param {number} file
 * @param {Blob} content
 * @param {Control} control
 * @returns {Promise<Attachment>}
 */
export async function send_file(channel, file, content, control) {
  for (let full_disks = 0; ;) {
    const socket = await channel.connect(control.signal);
    let response = await socket.request({ type: "finish_file", file, size: content.size });
    if (response.type === "file_expected") response = await write(socket, file, content, response, control);
    if (response.attachment) return response.attachment;
    if (response.type !== "refused") continue;
    // The other servers may have space, and form a majority.
    if (response.code === "file_disk_full" && (full_disks += 1) < channel.server_count) socket.close(true);
    else leave_or_throw(socket, response);
  }
}

/**
 * Writes the bytes that the server expects. Returns the first response that is not `file_written`, or else the last.
 * @param {FileSocket} socket
 * @param {number} file
 * @param {Blob} content
 * @param {Response} response
 * @param {Control} control
 * @returns {Promise<Response>}
 */
async function write(socket, file, content, response, { signal, on_progress }) {
  /** @type {Promise<Response>[]} */
  const unanswered = [];
  let offset = response.offset ?? 0;
  do {
    on_progress?.(response.offset ?? 0);
    for (; offset < content.size && unanswered.length < WRITES_MAX; offset += WRITE_BYTES) {
      const bytes = await read_slice(content.slice(offset, offset + WRITE_BYTES));
      signal.throwIfAborted();
      unanswered.push(socket.write(file, offset, bytes));
    }
    if (!unanswered.length) break;
    response = await /** @type {Promise<Response>} */ (unanswered.shift());
  } while (response.type === "file_written");
  return response;
}

/**
 * @param {Blob} slice
 * @returns {Promise<ArrayBuffer>}
 */
async function read_slice(slice) {
  const bytes = await slice.arrayBuffer().catch(() => null);
  if (bytes?.byteLength === slice.size) return bytes;
  const text = "Can’t read the file. It may have changed since you attached it, or be a folder.";
  throw new Rejection({ code: "unreadable", text });
}

/**
 * Downloads the first `length` bytes of a file. The result's type makes a browser save it, and never display it.
 * @param {FileChannel} channel
 * @param {number} file
 * @param {number} length At most the file's size.
 * @param {Control} control
 * @returns {Promise<Blob>}
 */
export async function receive_file(channel, file, length, { signal, on_progress }) {
  // The browser can keep blobs on disk, unlike arrays.
  /** @type {Blob[]} */
  const pieces = [];
  let received = 0;
  /**
   * An empty file is read too, to learn whether it still exists.
   * @returns {boolean}
   */
  const is_complete = () => pieces.length > 0 && received >= length;
  while (!is_complete()) {
    const socket = await channel.connect(signal);
    /** @type {{ offset: number, end: number, pending: Promise<Response> }[]} */
    const unanswered = [];
    let [requested, reads_max] = [received, READS_MAX];
    while (!is_complete() && socket.state === "open") {
      while (unanswered.length === 0 || (unanswered.length < reads_max && requested < length)) {
        const [offset, end] = [requested, Math.min(length, requested - (requested % PIECE_BYTES) + PIECE_BYTES)];
        const pending = socket.read({ type: "read_file", file, offset, length: end - offset }, signal);
        unanswered.push({ offset, end, pending });
        requested = end;
      }
      const [{ offset, end, pending }] = unanswered.splice(0, 1);
      const response = await pending;
      signal.throwIfAborted();
      if (!response.bytes) leave_or_throw(socket, response);
      // A server that is short of memory sends fewer bytes. A read that was already sent then starts beyond the gap.
      if (!response.bytes || offset !== received) continue;
      const piece = new Blob([response.bytes]);
      if (piece.size === 0 && offset < end) throw new Rejection({ text: "The server sent an incomplete file." });
      pieces.push(piece);
      received += piece.size;
      [requested, reads_max] = received < end ? [received, 1] : [requested, READS_MAX];
      on_progress?.(received);
    }
  }
  return new Blob(pieces, { type: "application/octet-stream" });
}

/**
 * Describes a file. Throws unless it still exists.
 * @param {FileChannel} channel
 * @param {number} file
 * @param {AbortSignal} signal
 * @returns {Promise<import("./attachment.js").Attachment>}
 */
export async function check_file(channel, file, signal) {
  for (;;) {
    const socket = await channel.connect(signal);
    const response = await socket.read({ type: "file_info", file }, signal);
    signal.throwIfAborted();
    if (response.attachment) return response.attachment;
    leave_or_throw(socket, response);
  }
}

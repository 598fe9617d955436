// One WebSocket for the bytes of files. It authenticates with the user's key, and closes when it is idle or stalls.

import { LIMITS } from "../base/definitions.js";

/** @import { Exclusive, Message, Query, Refusal, ServerMessage } from "../client/protocol.js" */

const CONNECT_TIMEOUT_MS = 3000;
/** A piece of 256 KiB takes this long at 140 kbit/s. */
const STALL_TIMEOUT_MS = 15_000;
const IDLE_TIMEOUT_MS = 10_000;
/** The server's limit of unanswered reads. @type {number} */
export const READS_MAX = LIMITS.FILE_READS_PER_CLIENT_MAX;
const WRITE = 1;
const DATA = 2;

/** @typedef {Query<"finish_file" | "file_info" | "read_file">} FileQuery */
/** A binary message. @typedef {{type: "file_data", id: number, bytes: Uint8Array<ArrayBuffer>}} FileData */
/** @typedef {Exclusive<Extract<ServerMessage, {type: `file_${string}`}> | FileData | (Refusal & {id?: number})>} Response */

/** @type {Response} */
const LOST = { type: "refused", code: "no_server", text: "Connection lost." };

export class FileSocket {
  /** @type {"connecting" | "identifying" | "open" | "closed"} */
  state = "connecting";
  /** Resolves when the socket is open or closed. @type {Promise<void>} */
  settled;
  /** @type {(value: void) => void} */
  #settle;
  /** @type {Map<number, (response: Response) => void>} */
  #unanswered = new Map();
  /** The last read of each lane. A lane sends one read at a time. @type {Promise<unknown>[]} */
  #lanes = Array.from({ length: READS_MAX }, () => Promise.resolve());
  #last_id = 0;
  #timer = 0;
  #socket;
  #key;
  #patience;
  #on_close;

  /**
   * @param {string} url
   * @param {string} key
   * @param {number} patience Multiplies the timeouts.
   * @param {(has_failed: boolean) => void} on_close
   */
  constructor(url, key, patience, on_close) {
    this.#key = key;
    this.#patience = patience;
    this.#on_close = on_close;
    this.#settle = () => {};
    this.settled = new Promise((done) => (this.#settle = done));
    this.#socket = new WebSocket(url);
    this.#socket.binaryType = "arraybuffer";
    this.#socket.onmessage = ({ data }) => this.#receive(data);
    this.#socket.onclose = () => this.close(true);
    this.#restart_timer();
  }

  /**
   * @param {FileQuery} request
   * @returns {Promise<Response>}
   */
  request(request) {
    return this.#send((id) => JSON.stringify({ ...request, id }));
  }

  /**
   * Sends a request once fewer than `READS_MAX` of this kind are unanswered.
   * @param {FileQuery} request
   * @param {AbortSignal} signal
   * @returns {Promise<Response>}
   */
  read(request, signal) {
    const response = Promise.resolve(this.#lanes.shift()).then(() => (signal.aborted ? LOST : this.request(request)));
    this.#lanes.push(response);
    return response;
  }

  /**
   * @param {number} file
   * @param {number} offset
   * @param {ArrayBuffer} bytes
   * @returns {Promise<Response>}
   */
  write(file, offset, bytes) {
    return this.#send((id) => {
      const message = new Uint8Array(1 + 3 * 8 + bytes.byteLength);
      const header = new DataView(message.buffer);
      header.setUint8(0, WRITE);
      [id, file, offset].forEach((number, n) => header.setBigUint64(1 + 8 * n, BigInt(number)));
      message.set(new Uint8Array(bytes), 1 + 3 * 8);
      return message;
    });
  }

  /**
   * Closes the socket. Unanswered and later requests are rejected with `no_server`.
   * @param {boolean} has_failed
   */
  close(has_failed) {
    if (this.state === "closed") return;
    this.state = "closed";
    clearTimeout(this.#timer);
    this.#socket.onmessage = this.#socket.onclose = null;
    this.#socket.close();
    this.#unanswered.forEach((respond) => respond(LOST));
    this.#settle();
    this.#on_close(has_failed);
  }

  /**
   * @param {(id: number) => string | Uint8Array<ArrayBuffer>} encode
   * @returns {Promise<Response>}
   */
  #send(encode) {
    if (this.state !== "open") return Promise.resolve(LOST);
    this.#last_id += 1;
    this.#socket.send(encode(this.#last_id));
    return new Promise((respond) => {
      this.#unanswered.set(this.#last_id, respond);
      if (this.#unanswered.size === 1) this.#restart_timer();
    });
  }

  /** @param {string | ArrayBuffer} data */
  #receive(data) {
    /** @type {Message<"welcome"> | (Response & {id: number}) | undefined} */
    const message = typeof data === "string" ? JSON.parse(data) : decode_binary(data);
    if (!message) return;
    if (message.type === "welcome" && this.state === "connecting") {
      this.state = "identifying";
      this.#socket.send(JSON.stringify({ type: "identify", key: this.#key }));
    } else if (message.type === "welcome") {
      this.state = "open";
      this.#settle();
    } else if (message.type === "refused" && message.id === 0) {
      // The server has rejected the key, or is too old for files.
      this.close(true);
      return;
    } else {
      const respond = this.#unanswered.get(message.id);
      if (!respond) return;
      this.#unanswered.delete(message.id);
      respond(message);
    }
    this.#restart_timer();
  }

  /** Sets the timeout that fits the state. */
  #restart_timer() {
    const is_idle = this.state === "open" && this.#unanswered.size === 0;
    const timeout = (this.state === "open" ? STALL_TIMEOUT_MS : CONNECT_TIMEOUT_MS) * this.#patience;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.close(!is_idle), is_idle ? IDLE_TIMEOUT_MS : timeout);
  }
}

/**
 * @param {ArrayBuffer} message
 * @returns {FileData | undefined}
 */
function decode_binary(message) {
  const header = new DataView(message);
  if (header.getUint8(0) !== DATA) return;
  return { type: "file_data", id: Number(header.getBigUint64(1)), bytes: new Uint8Array(message, 1 + 2 * 8) };
}

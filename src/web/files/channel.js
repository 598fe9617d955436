// Provides the socket on which files are transferred, so that they never queue ahead of messages. It goes to the server
// of the chat, and to the following ones if that fails.

import { FileSocket } from "./socket.js";

const POLL_MS = 100;
/** Each failure adds this much to the delay before the next socket. */
const RETRY_MS = 250;
/** Delays and timeouts stop growing after this many failures. */
const BACKOFF_STEPS_MAX = 8;

export class FileChannel {
  /** @type {FileSocket | null} */
  #socket = null;
  #failures = 0;
  #not_before = 0;
  #chat;

  /** @param {import("../client/chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /** @returns {number} */
  get server_count() {
    return this.#chat.link.urls.length;
  }

  /**
   * Waits for an open socket. That requires a chat connection, which checks the history that file ids belong to.
   * @param {AbortSignal} signal
   * @returns {Promise<FileSocket>}
   */
  async connect(signal) {
    for (;;) {
      signal.throwIfAborted();
      if (this.#chat.is_ready && performance.now() >= this.#not_before) this.#socket ??= this.#open();
      const socket = this.#socket;
      await socket?.settled;
      signal.throwIfAborted();
      if (socket?.state === "open") return socket;
      await new Promise((done) => setTimeout(done, POLL_MS));
    }
  }

  /** Follows the chat to its next server. The chat's pings detect a hung server sooner than a transfer could. */
  disconnect() {
    this.#socket?.close(false);
    this.#failures = this.#not_before = 0;
  }

  /** @returns {FileSocket} */
  #open() {
    const { link, session } = this.#chat;
    const url = link.urls[(link.index + this.#failures) % link.urls.length];
    return new FileSocket(url, session.key, 1 + Math.min(this.#failures, BACKOFF_STEPS_MAX), (has_failed) => {
      this.#socket = null;
      this.#failures = has_failed ? this.#failures + 1 : 0;
      this.#not_before = performance.now() + RETRY_MS * Math.min(this.#failures, BACKOFF_STEPS_MAX);
    });
  }
}

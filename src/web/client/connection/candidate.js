// A second connection, on which a server is tested before the tab moves there.

/** @import { Exclusive, Message, Request, ServerMessage } from "../protocol.js" */

/** Time enough to connect on a slow network. */
const TIMEOUT_MS = 16_000;

export class Candidate {
  /** Whether the server has disconnected, timed out, rejected a request or lost its quorum. */
  has_failed = false;
  /** @type {(message?: ServerMessage) => void} */
  #on_message = () => {};

  /** @param {string} url */
  constructor(url) {
    this.socket = new WebSocket(url);
    this.socket.onclose = () => this.close();
    this.socket.onmessage = ({ data }) => {
      /** @type {Exclusive<ServerMessage>} */
      const message = JSON.parse(data);
      if (message.type === "refused" || message.type === "fatal" || message.available === false) this.close();
      else this.#on_message(message);
    };
  }

  /**
   * Waits for a message. Only one call may be pending.
   * @template {ServerMessage["type"]} T
   * @param {T} type
   * @param {Request} [request] Is sent first.
   * @returns {Promise<Message<T> | undefined>} `undefined` after a failure.
   */
  async receive(type, request) {
    if (this.has_failed) return;
    const timer = setTimeout(() => this.close(), TIMEOUT_MS);
    const response = new Promise((done) => {
      this.#on_message = (message) => (this.has_failed || message?.type === type) && done(message);
    });
    if (request) this.socket.send(JSON.stringify(request));
    return response.finally(() => clearTimeout(timer));
  }

  /** Ends the test. */
  close() {
    this.has_failed = true;
    this.socket.onclose = this.socket.onmessage = null;
    this.socket.close();
    this.#on_message();
  }
}

// Asks every server how it is, each second, while somebody looks. It has a connection to each, for each knows only itself.

import { socket_urls } from "../base/site.js";

/** @import { Exclusive, Message, Request, ServerMessage } from "../client/protocol.js" */

const EVERY = 1000;
/** A server that says nothing for so long is away. */
const SILENCE = 2500;

/**
 * What a server has said of itself, and what it remembers.
 * @typedef {{at: number, status: Message<"status">, past: Message<"past">}} Said
 */

/** @type {(socket: WebSocket, request: Request) => void} */
const send = (socket, request) => socket.send(JSON.stringify(request));

export class Watch {
  /** @param {{id: string, address: string}[]} servers @param {string} key @param {() => void} told */
  constructor(servers, key, told) {
    this.servers = servers;
    this.key = key;
    this.told = told;
    /** By the server that has answered. @type {Map<string, WebSocket>} */
    this.sockets = new Map();
    /** By the server that is wanted. A proxy may connect to another one. @type {Map<string, WebSocket>} */
    this.attempts = new Map();
    /** @type {Map<string, Partial<Said> & {at: number}>} */
    this.said = new Map();
    this.timer = setInterval(() => this.ask(), EVERY);
  }

  end() {
    clearInterval(this.timer);
    [...this.sockets.values(), ...this.attempts.values()].forEach((socket) => socket.close());
  }

  ask() {
    if (document.visibilityState !== "visible") return;
    const urls = socket_urls(this.servers);
    for (const [index, { id }] of this.servers.entries()) {
      const socket = this.sockets.get(id);
      if (socket?.readyState === WebSocket.OPEN) this.question(socket);
      else if (!this.attempts.has(id)) this.connect(id, urls[index]);
    }
    this.told();
  }

  /** @param {WebSocket} socket */
  question(socket) {
    send(socket, { type: "status", id: 1 });
    send(socket, { type: "past", id: 1 });
  }

  /** @param {string} wanted @param {string} url */
  connect(wanted, url) {
    let [id, is_known] = [wanted, false];
    const socket = new WebSocket(url);
    this.attempts.set(wanted, socket);
    const end_attempt = () => this.attempts.get(wanted) === socket && this.attempts.delete(wanted);
    socket.onclose = end_attempt;
    socket.onmessage = (event) => {
      /** @type {Exclusive<ServerMessage>} */
      const message = JSON.parse(event.data);
      if (message.type === "welcome") {
        // Strangers may be told nothing, and stay what they are after one try.
        if (message.auth !== "open" && !message.servers.length) {
          if (!is_known) send(socket, { type: "identify", key: this.key });
          is_known = true;
          return;
        }
        if (!end_attempt()) return;
        id = message.server;
        if (this.sockets.get(id)?.readyState === WebSocket.OPEN) return socket.close();
        this.sockets.set(id, socket);
        return this.question(socket);
      }
      if (message.type !== "status" && message.type !== "past") return;
      this.said.set(id, { ...this.said.get(id), at: Date.now(), [message.type]: message });
      if (message.type === "past") this.told();
    };
  }

  /** What a server says now; nothing if it is away. @param {string} id */
  now(id) {
    const said = this.said.get(id);
    return said && Date.now() - said.at < SILENCE && said.status && said.past ? /** @type {Said} */ (said) : undefined;
  }

  /** Has the leader let another lead. @param {string} leader @param {string} to @returns {Promise<string>} what is wrong */
  hand_over(leader, to) {
    const socket = this.sockets.get(leader);
    return new Promise((done) => {
      if (socket?.readyState !== WebSocket.OPEN) return done(`Can’t reach ${leader} from this browser.`);
      const hear = (/** @type {MessageEvent} */ event) => {
        /** @type {Exclusive<ServerMessage>} */
        const message = JSON.parse(event.data);
        if (message.id !== 2) return;
        socket.removeEventListener("message", hear);
        done(message.type === "refused" ? message.text : "");
      };
      socket.addEventListener("message", hear);
      send(socket, { type: "hand_over", id: 2, to });
    });
  }
}

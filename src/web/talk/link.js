// The connection to whichever server answers. It tells what comes, and changes to another server when one is silent.

import { always } from "../base/store.js";

/** A server that says nothing for so long is left. */
const SILENCE = 2500;
const PING = 1000;
/** How long a server may take to greet. */
const GREETING = 1500;
/** A server that has lost the others is left after this, if another may do better; each time that none does, after twice as long. */
const ALONE = 2000;
const ALONE_MAX = 60_000;

export class Link {
  /** @param {{heard: (message: any) => void, lost: (address: string) => void}} told */
  constructor(told) {
    this.told = told;
    /** @type {{id: string, address: string}[]} */
    this.servers = always.get("servers", []);
    this.address = location.host;
    this.tried = 0;
    /** @type {WebSocket | null} */
    this.socket = null;
    this.is_up = false;
    this.heard_at = 0;
    this.looked_at = Date.now();
    this.patience = ALONE;
    /** It left a server that was there, to look for a majority. */
    this.is_searching = false;
    this.connect();
    setInterval(() => this.look(), PING);
    addEventListener("online", () => this.is_up || this.next());
  }

  /** All addresses, this page's own server first. */
  get addresses() {
    const others = this.servers.map((server) => server.address);
    const own = plain(location.host);
    return [location.host, ...others.filter((address) => plain(address) !== own)];
  }

  connect() {
    const scheme = location.protocol === "https:" ? "wss" : "ws";
    const socket = new WebSocket(`${scheme}://${this.address}/api/v1/chat`);
    this.socket = socket;
    this.heard_at = Date.now();
    socket.onmessage = (event) => {
      if (this.socket !== socket) return;
      this.heard_at = Date.now();
      const message = JSON.parse(event.data);
      if (message.type === "welcome") this.welcomed(message);
      if (message.type === "quorum") this.alone = message.available ? 0 : Date.now();
      if (message.type !== "pong") this.told.heard(message);
    };
    socket.onclose = () => this.socket === socket && this.next();
  }

  /** @param {any} welcome */
  welcomed(welcome) {
    this.is_up = true;
    this.is_searching = false;
    this.tried = 0;
    this.alone = welcome.quorum ? 0 : Date.now();
    if (welcome.quorum) this.patience = ALONE;
    if (welcome.servers.length) {
      this.servers = welcome.servers;
      always.set("servers", welcome.servers);
    }
  }

  /** Whether the server still lives, and can still store something. */
  look() {
    const rested = Date.now() - this.looked_at;
    this.looked_at = Date.now();
    // In a tab that nobody sees the clock ticks once a minute: that the server was silent meanwhile says nothing.
    if (rested > 2 * PING) this.heard_at = Date.now();
    const silent = Date.now() - this.heard_at;
    if (silent > (this.is_up ? SILENCE : GREETING)) return this.next();
    if (this.is_up && this.alone && Date.now() - this.alone > this.patience && this.addresses.length > 1) {
      this.patience = Math.min(2 * this.patience, ALONE_MAX);
      this.is_searching = true;
      return this.next();
    }
    if (this.is_up) this.send({ type: "ping", id: 0 });
  }

  /** Leaves this server for the next one. */
  next() {
    const socket = this.socket;
    this.socket = null;
    if (socket) {
      socket.onclose = null;
      socket.close();
    }
    if (this.is_up) {
      this.is_up = false;
      this.told.lost(this.address);
    }
    const all = this.addresses;
    this.address = all[(all.indexOf(this.address) + 1) % all.length];
    this.tried += 1;
    // One round at once, then slower and slower.
    const rest = this.tried < all.length ? 0 : Math.min(2000, 100 * this.tried) * (0.5 + Math.random());
    clearTimeout(this.timer);
    this.heard_at = Date.now() + rest;
    this.timer = setTimeout(() => this.connect(), rest);
  }

  /** @param {any} message */
  send(message) {
    if (this.socket?.readyState === WebSocket.OPEN) this.socket.send(JSON.stringify(message));
  }
}

/** @param {string} address */
const plain = (address) => address.replace(/^(localhost|\[::1\]):/, "127.0.0.1:");

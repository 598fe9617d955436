// The connection to one of the servers. It passes on what arrives, and fails over when the server stops responding.

import { OWN_SOCKET, setting, socket_urls } from "../../base/site.js";
import { always, here } from "../../base/store.js";
import { Diagnosis } from "./diagnosis.js";

/** @import { Message, Request, ServerMessage } from "../protocol.js" */

/** A server that sends nothing for this long is considered failed. A slow network extends this. */
const SILENCE = 2500;
const PING = 1000;
/** The time allowed for connecting. It doubles after timeouts, because the network may be slow. */
const CONNECT_TIMEOUT = 2000;
const CONNECT_TIMEOUT_MAX = 16_000;
/** TCP, TLS 1.2 and the WebSocket handshake take four round trips, and one is spare. */
const CONNECT_ROUND_TRIPS = 5;
/** A server without a quorum is left after this long, in case another has one. It doubles each time that none has. */
const ALONE = 2000;
const ALONE_MAX = 60_000;
const DOCUMENT_SERVERS = setting("http-addresses").split(",").filter(Boolean).map((address) => ({ address }));
/** With this many servers in the list, one outlasts any failure, and tells of the others. */
const TOLERANT_SERVERS_MIN = 3;

/** @type {(servers: {id: string, address: string}[], others: {address: string}[]) => {id: string, address: string}[]} */
const without = (servers, others) => servers.filter(({ address }) => !others.some((other) => other.address === address));

/** Returns whole milliseconds, which serve as the id of a ping. */
const clock = () => Math.floor(performance.now());

/** The connection that boot.js has started. @typedef {{socket: WebSocket, received: MessageEvent[], began: number}} EarlyConnection */

export class Link {
  /** @param {{heard: (message: ServerMessage) => void, lost: (since: number) => void, failed: () => void}} told `since` is when the
   *   server was last known to respond. `failed` follows a failed attempt to connect. */
  constructor(told) {
    this.told = told;
    /** @type {{id: string, address: string}[]} */
    this.servers = always.get("servers", []);
    /** The servers that a takeover or a restore has dropped. They may rejoin while no tab is open. @type {{id: string, address: string}[]} */
    this.former_servers = always.get("former_servers", []);
    /** The servers that have left the list since the cluster's id was last confirmed. @type {{id: string, address: string}[]} */
    this.dropped = [];
    /** The role of each member, including those without an HTTP port. Empty until a server has said. @type {Map<string, string>} */
    this.roles = new Map();
    /** The index of the current URL in `urls`. */
    this.index = 0;
    /** The number of attempts since the last welcome, and how many of them have timed out. */
    this.tried = this.timeouts = 0;
    /** @type {WebSocket | null} */
    this.socket = null;
    this.is_up = false;
    /** When the last message arrived, and when the wait for the next one began. */
    this.answered_at = this.heard_at = 0;
    /** The round-trip time. Until the first pong of a connection, the time that connecting took. */
    this.round_trip = 0;
    this.looked_at = Date.now();
    this.patience = ALONE;
    /** It left a server that was there, to look for a majority. */
    this.is_searching = false;
    this.diagnosis = new Diagnosis();
    const early = /** @type {{early_connection?: EarlyConnection}} */ (window).early_connection;
    this.connect(early && early.socket.readyState <= WebSocket.OPEN ? early : undefined);
    setInterval(() => this.look(), PING);
    addEventListener("online", () => this.is_up || this.next());
  }

  /** The URLs to try in turn, starting with the page's own. A proxy's URL appears once for each server. */
  get urls() {
    // A closed cluster lists its servers only after a login, which has to survive a failure too. A tab that was
    // never welcomed may be behind a misconfigured proxy, and then every other server rejects its origin.
    const fallback = here.get("was_welcomed", false) ? DOCUMENT_SERVERS : [];
    const all = socket_urls(this.servers.length ? [...this.servers, ...this.former_servers] : fallback);
    const own = all.indexOf(OWN_SOCKET);
    return [OWN_SOCKET, ...all.filter((_, index) => index !== own)];
  }

  /** The URL of the current connection or attempt. */
  get url() {
    return this.urls[this.index] ?? OWN_SOCKET;
  }

  /** @param {EarlyConnection} [early] */
  connect(early) {
    const socket = early?.socket ?? new WebSocket(this.url);
    this.use(socket, early?.began);
    // The rest of the client is not constructed yet.
    queueMicrotask(() => early?.received.splice(0).forEach((event) => socket.onmessage?.(event)));
    // Once the network is known, a timeout more likely means a lost site, which must not delay the next attempt at the survivor.
    const doublings = this.answered_at ? Math.floor(this.timeouts / this.urls.length) : this.timeouts;
    const timeout = Math.max(CONNECT_TIMEOUT, CONNECT_ROUND_TRIPS * this.round_trip) * 2 ** doublings;
    this.timer = setTimeout(() => {
      this.timeouts += 1;
      this.next();
    }, Math.min(timeout, CONNECT_TIMEOUT_MAX));
  }

  /** Replaces the connection with an open one to the first URL. @param {WebSocket} socket */
  move(socket) {
    this.socket?.close();
    this.index = 0;
    this.answered_at = this.heard_at = Date.now();
    this.use(socket);
  }

  /** Makes a socket the current one. @param {WebSocket} socket @param {number} began When it started to connect. */
  use(socket, began = clock()) {
    const { url } = this;
    this.socket = socket;
    socket.onmessage = (event) => {
      if (this.socket !== socket) return;
      this.answered_at = this.heard_at = Date.now();
      /** @type {ServerMessage} */
      const message = JSON.parse(event.data);
      if (message.type === "pong") return void (this.round_trip = clock() - message.id);
      if (!this.is_up) this.round_trip = Math.ceil(event.timeStamp - began);
      if (message.type === "welcome") this.welcomed(message);
      if (message.type === "quorum") this.alone = message.available ? 0 : Date.now();
      this.told.heard(message);
    };
    socket.onclose = () => {
      if (this.socket !== socket) return;
      if (!this.is_up && url === OWN_SOCKET) this.diagnosis.run().then(this.told.failed);
      // A connection that closes between two pings has worked until now.
      if (Date.now() - this.answered_at < 2 * PING) this.answered_at = Date.now();
      this.next();
    };
  }

  /** @param {Message<"welcome">} welcome */
  welcomed(welcome) {
    clearTimeout(this.timer);
    this.diagnosis.reset();
    here.set("was_welcomed", true);
    this.is_up = true;
    this.is_searching = false;
    this.tried = this.timeouts = 0;
    this.alone = welcome.quorum ? 0 : Date.now();
    if (welcome.quorum) this.patience = ALONE;
    if (welcome.servers.length) this.set_servers(welcome.servers);
  }

  /** @param {{id: string, address: string}[]} servers */
  set_servers(servers) {
    this.dropped = without([...without(this.dropped, this.servers), ...this.servers], servers);
    this.#set_lists(servers, this.former_servers);
  }

  /**
   * Decides about the dropped servers. The address of one that was removed may be given to another cluster.
   * @param {boolean} has_new_id Whether the cluster has another id than before.
   */
  on_cluster_id(has_new_id) {
    const kept = has_new_id ? without(this.dropped, this.former_servers) : [];
    this.dropped = [];
    this.#set_lists(this.servers, [...kept, ...this.former_servers]);
  }

  /** @param {{id: string, address: string}[]} servers @param {{id: string, address: string}[]} former */
  #set_lists(servers, former) {
    const current = this.urls[this.index];
    [this.servers, this.former_servers] = [servers, servers.length < TOLERANT_SERVERS_MIN ? without(former, servers) : []];
    if (this.urls[this.index] !== current) this.index = Math.max(0, this.urls.indexOf(current));
    always.set("servers", servers);
    always.set("former_servers", this.former_servers);
  }

  /** Returns the ids of the servers that count toward the quorum. */
  get voters() {
    return this.roles.size ? [...this.roles.keys()].filter((id) => this.roles.get(id) === "voter") : this.servers.map(({ id }) => id);
  }

  /** Checks that the server still responds and has a quorum. */
  look() {
    const rested = Date.now() - this.looked_at;
    this.looked_at = Date.now();
    if (!this.is_up) return;
    // Timers of a hidden tab may run once a minute, so the server was not pinged in the meantime.
    if (rested > 2 * PING) this.heard_at = Date.now();
    const silence_max = Math.min(Math.max(SILENCE, PING + 2 * this.round_trip), CONNECT_TIMEOUT_MAX);
    if (Date.now() - this.heard_at > silence_max) return this.next();
    if (this.alone && Date.now() - this.alone > this.patience && this.urls.length > 1) {
      this.patience = Math.min(2 * this.patience, ALONE_MAX);
      this.is_searching = true;
      return this.next();
    }
    this.ping();
  }

  /** Measures the round trip. */
  ping() {
    this.send({ type: "ping", id: clock() });
  }

  /** Leaves this server for the next one. */
  next() {
    const socket = this.socket;
    this.socket = null;
    if (socket) {
      socket.onclose = null;
      socket.close();
    }
    const count = this.urls.length;
    this.index = (this.index + 1) % count;
    this.tried += 1;
    // One round at once, then slower and slower.
    const rest = this.tried < count ? 0 : Math.min(2000, 100 * this.tried) * (0.5 + Math.random());
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.connect(), rest);
    if (!this.is_up) return this.told.failed();
    this.is_up = false;
    this.told.lost(this.answered_at);
  }

  /** @param {Request} message */
  send(message) {
    if (this.socket?.readyState === WebSocket.OPEN) this.socket.send(JSON.stringify(message));
  }
}

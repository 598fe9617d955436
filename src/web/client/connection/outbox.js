// Keeps the user's unacknowledged operations in the browser's storage, and sends those that a closed or reloaded page
// has left there. They are sent in their own session and with their own numbers, so each is applied once, even if two
// tabs send them.

import { LIMITS } from "../../base/definitions.js";
import { always, here, random } from "../../base/store.js";
import { claim } from "./claims.js";
import { Session, matters } from "./session.js";

const PREFIX = "outbox.";
const SCAN_MS = 2000;
const ATTEMPT_MS = 10_000;
const RETRY_MS = 1000;
/** The tab's own operations wait for adopted ones, so a session that cannot be resumed must not be tried forever. */
const FAILURES_MAX = 3;
/** Older messages are offered instead of sent. A session that was open expires after the same time by default. */
const AGE_MAX_MS = LIMITS.SESSION_EXPIRY_DEFAULT;
/** The shortest `session_expiry` that a cluster can have. */
const EXPIRY_MIN_MS = 60_000;
const EXPIRED = "Not sent, because it was queued for too long.";

/** @typedef {import("./session.js").Sent} Sent */
/** @typedef {import("./continuity.js").History} History */
/**
 * `owner` is the start of the key that wrote the record.
 * @typedef {{owner: string, name: string, history: History | null, state: import("./session.js").SessionState,
 *   sent: Sent[]}} OutboxRecord
 */
/**
 * @typedef {{session: Session, history: History | null, release: () => void, socket: WebSocket | null,
 *   is_stored?: boolean}} Adopted
 */

/** @type {(key: string) => string} */
const owner_of = (key) => key.slice(0, 8);

/** @type {(session: Session, sent: Sent) => boolean} */
const has_older = (session, sent) => session.waiting.some((other) => matters(other) && other.at < sent.at);

export class Outbox {
  #name = PREFIX + random(8);
  #is_stored = false;
  /** The sessions of other pages, by the name of their record. @type {Map<string, Adopted>} */
  #adopted = new Map();
  #is_delivering = false;
  /** Resolves when the storage has been searched once. @type {Promise<void>} */
  #scanned;
  #chat;

  /** @param {import("../chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    const key = always.get("key", "") || random(32);
    always.set("key", key);
    // This tab may have been on another site while its user logged out.
    if (here.get("owner", owner_of(key)) !== owner_of(key)) here.clear();
    here.set("owner", owner_of(key));
    /** The session of this page. */
    this.session = new Session(this.#own_host(), key, always.get("name", ""));
    claim(this.#name);
    this.#scanned = Promise.resolve().then(() => {
      this.#import_from_tab();
      return this.#scan();
    });
  }

  /** Removes the operations of all tabs from the storage. */
  static clear() {
    always.names(PREFIX).forEach(always.remove);
  }

  /** @returns {Sent[]} Everything that is waiting or has failed, oldest first. */
  get all() {
    return this.#sessions.flatMap(({ sent }) => sent).sort((a, b) => a.at - b.at);
  }

  /** @returns {Sent[]} */
  get waiting() {
    return this.all.filter(({ state }) => state === "new");
  }

  /**
   * Makes the page act as a user who has just logged in. What was queued under another name is not sent.
   * @param {string} name
   */
  log_in(name) {
    for (const { session } of [this, ...this.#adopted.values()]) {
      if (session.name !== name) session.give_up(written_as(session.name));
    }
    here.set("owner", owner_of(this.session.key));
    this.rename(name);
  }

  /** @param {string} name */
  rename(name) {
    this.session.name = name;
    always.set("name", name);
    this.#save();
  }

  /**
   * @param {Sent} sent An operation in any of the sessions.
   * @returns {boolean} Whether it was still waiting.
   */
  withdraw(sent) {
    const session = this.#sessions.find(({ waiting }) => waiting.includes(sent));
    session?.withdraw(sent);
    return session !== undefined;
  }

  /** @returns {Session[]} */
  get #sessions() {
    return [...Array.from(this.#adopted.values(), ({ session }) => session), this.session];
  }

  /**
   * Without a quorum, a server could only keep an operation for later, and the user could no longer withdraw it.
   * @param {Sent} sent
   * @returns {boolean}
   */
  #awaits_quorum(sent) {
    return !this.#chat.has_quorum && !sent.is_put;
  }

  /** Opens the page's session on a new connection. */
  begin() {
    const { session } = this;
    // Another tab took this one for closed. If the session that it opened has expired, opening would start a new one.
    const was_adopted = this.#is_stored && !session.state.id && !always.get(this.#name, null);
    if (was_adopted && session.waiting.some(({ at }) => Date.now() - at > EXPIRY_MIN_MS)) session.give_up("", true);
    session.begin();
  }

  /** Ends all use of the connection that was lost. */
  disconnected() {
    this.session.is_open = false;
    this.#adopted.forEach(({ socket }) => socket?.close());
  }

  /** @returns {import("./session.js").Host} */
  #own_host() {
    const chat = this.#chat;
    return {
      send: (message) => chat.link.send(message),
      changed: () => this.#save(),
      may_resume: () => this.#scanned.then(() => chat.continuity.verified),
      is_held: (sent) =>
        this.#awaits_quorum(sent) || [...this.#adopted.values()].some(({ session }) => has_older(session, sent)),
      // The client handles the same message after the session.
      quorum_changed: () => queueMicrotask(() => this.#sessions.forEach((session) => session.flush())),
      supports: (act) => chat.supports(act),
      opened: () => {
        this.rename(this.session.name);
        this.#deliver();
        chat.on_session_opened();
      },
      told: (sent, outcome) => {
        this.#adopted.forEach(({ session }) => session.flush());
        chat.operations.on_outcome(sent, outcome);
      },
      expired: () => {
        this.#give_up(this.session, EXPIRED);
        this.session.begin();
      },
      refused: (code, text) => chat.on_session_refused(code, text),
    };
  }

  /** Stores the page's own operations. */
  #save() {
    if (this.#chat.is_left) return;
    const { session } = this;
    this.#is_stored = this.#write(this.#name, session, this.#chat.continuity.known);
    // If the shared storage is full, the tab's own storage still survives a reload.
    const needs_fallback = !this.#is_stored && session.sent.some(matters);
    here.set("session", needs_fallback ? session.state : null);
    here.set("sent", needs_fallback ? session.sent : null);
  }

  /**
   * Stores a record, or removes it if it has nothing that matters.
   * @param {string} name
   * @param {Session} session
   * @param {History | null} history
   * @returns {boolean} Whether the record is stored.
   */
  #write(name, { key, name: user, state, sent }, history) {
    const record = { owner: owner_of(key), name: user, history, state, sent };
    const is_stored = sent.some(matters) && !this.#chat.is_left && always.set(name, record);
    if (!is_stored) always.remove(name);
    return is_stored;
  }

  /** Adopts what the previous page left in the tab's own storage, where earlier releases kept the outbox. */
  #import_from_tab() {
    const [state, sent] = [here.get("session", null), here.get("sent", [])];
    if (!state) return;
    const { key, name } = this.session;
    const record = { owner: owner_of(key), name, history: here.get("history", null), state, sent };
    this.#save();
    this.#adopt(PREFIX + random(8), record, () => {});
  }

  /**
   * Adopts the records that no tab holds, now and periodically.
   * @returns {Promise<void>}
   */
  async #scan() {
    const { key } = this.session;
    const is_logged_in = this.session.name && always.get("key", "") === key;
    const names = always.names(PREFIX).filter((name) => name !== this.#name && !this.#adopted.has(name));
    const claims = await Promise.all(is_logged_in ? names.map(claim) : []);
    claims.forEach((release, index) => {
      if (!release) return;
      const record = always.get(names[index], null);
      if (record?.owner === owner_of(key)) return this.#adopt(names[index], record, release);
      always.remove(names[index]);
      release();
    });
    this.#deliver();
    setTimeout(() => this.#scan(), SCAN_MS);
  }

  /**
   * @param {string} name
   * @param {OutboxRecord} record
   * @param {() => void} release
   */
  #adopt(name, record, release) {
    const chat = this.#chat;
    /** @type {import("./session.js").Host} */
    const host = {
      send: (message) => adopted.socket?.readyState === WebSocket.OPEN && adopted.socket.send(JSON.stringify(message)),
      changed: () => this.#on_adopted_change(name, adopted),
      may_resume: async () => true,
      // With several adopted sessions, the page's own operations may be waiting for one that is not being sent.
      is_held: (sent) => this.#awaits_quorum(sent) || (this.#adopted.size === 1 && has_older(this.session, sent)),
      quorum_changed: () => {},
      supports: (act) => chat.supports(act),
      opened: () => {},
      told: (sent, outcome) => chat.operations.on_outcome(sent, outcome),
      expired: () => this.#give_up(session, EXPIRED),
      refused: (_, text) => this.#give_up(session, text),
    };
    const session = new Session(host, this.session.key, record.name, record);
    /** @type {Adopted} */
    const adopted = { session, history: record.history, release, socket: null };
    this.#adopted.set(name, adopted);
    const is_stale = !record.state.id && session.waiting.some(({ at }) => Date.now() - at > AGE_MAX_MS);
    if (record.name !== this.session.name) this.#give_up(session, written_as(record.name));
    else if (is_stale) this.#give_up(session, EXPIRED);
    else host.changed();
  }

  /**
   * Moves an adopted session's failed messages to this page, and releases the session once nothing waits in it.
   * @param {string} name
   * @param {Adopted} adopted
   */
  #on_adopted_change(name, adopted) {
    const { session, history, release, socket } = adopted;
    const failed = session.sent.filter(({ state }) => state !== "new");
    if (failed.length) this.session.keep(failed);
    session.sent = session.waiting;
    adopted.is_stored = this.#write(name, session, history);
    if (!session.sent.some(matters) && this.#adopted.delete(name)) {
      socket?.close();
      release();
    }
    this.session.flush();
    this.#chat.by.sent();
  }

  /**
   * @param {Session} session
   * @param {string} why
   */
  #give_up(session, why) {
    if (session.give_up(why)) this.#chat.by.note("A recent action may not have been saved. Check it and try again.");
  }

  /**
   * Sends the adopted sessions, the oldest first, while the page's own session is open.
   * @returns {Promise<void>}
   */
  async #deliver() {
    if (this.#is_delivering) return;
    this.#is_delivering = true;
    const chat = this.#chat;
    for (let failures = 0; this.session.is_open && this.#adopted.size > 0;) {
      const [[name, adopted]] = [...this.#adopted].sort(([, a], [, b]) => a.session.sent[0].at - b.session.sent[0].at);
      const { session, history } = adopted;
      // The tab that it belongs to was not closed after all, and has sent it.
      if (adopted.is_stored && !always.get(name, null)) {
        session.abandon();
        continue;
      }
      const result = history ? await chat.continuity.compare(history) : "intact";
      if (result === "intact") await this.#attempt(adopted);
      if (result === "changed") {
        chat.operations.return_to_drafts(session.sent);
        session.abandon();
      }
      if (!session.sent.some(matters)) failures = 0;
      else if (this.session.is_open && chat.has_quorum && (failures += 1) >= FAILURES_MAX) {
        this.#give_up(session, "Not sent, because its session could not be resumed.");
      } else await new Promise((done) => setTimeout(done, RETRY_MS));
    }
    this.#is_delivering = false;
  }

  /**
   * Resumes an adopted session on a connection of its own, until it is empty, the connection ends or time is up.
   * @param {Adopted} adopted
   * @returns {Promise<void>}
   */
  async #attempt(adopted) {
    const socket = (adopted.socket = new WebSocket(this.#chat.link.url));
    socket.onmessage = ({ data }) => {
      const message = JSON.parse(data);
      if (message.type === "welcome") adopted.session.begin();
      else adopted.session.hear(message);
    };
    await new Promise((done) => {
      socket.onclose = done;
      setTimeout(done, ATTEMPT_MS);
    });
    socket.close();
    adopted.socket = null;
  }
}

/** @type {(name: string) => string} */
const written_as = (name) => `Not sent, because it was written as ${name}.`;

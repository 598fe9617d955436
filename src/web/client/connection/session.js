// A session numbers the user's operations. Each is sent again, to any server, until it is acknowledged, and is applied
// once. Only the page that created a session adds operations to it, so any tab can safely send them again.

import { always, random } from "../../base/store.js";

/** @import { Message, Operation, Outcome, Request, ServerMessage, WireOperation } from "../protocol.js" */

const BUSY_RETRY_MS = 500;
/** An operation that every server rejects. It uses up the number of one that the server could not parse. */
const PLACEHOLDER = { leave: { room: 0 } };
/** The browser remembers this many withdrawn operations for its other tabs. */
const WITHDRAWALS_MAX = 200;

/**
 * An operation in the outbox. `why` explains a failure. A message with `to` is for those users: its room is `null`
 * until the preceding operation has opened the conversation. Such an operation `is_quiet`. `thread` is the thread in
 * whose box it was written, and `is_put` says that a server may have received it. `former_text` is what an edit
 * replaces. `withdrawn` is the message that the user has taken back, and whose number `act` now uses up.
 * @typedef {{n: number, act: Operation, at: number, state: "new" | "failed" | "unsure", why?: string, is_long?: boolean,
 *   room_name?: string, draft_name?: string, to?: string[], is_quiet?: boolean, is_unsupported?: boolean,
 *   thread?: number, is_put?: boolean, former_text?: string, withdrawn?: Operation}} Sent
 */
/** @typedef {{room: number, text: string, reply_to?: number}} Written */
/** @typedef {{id: number, secret: string, next: number}} SessionState */
/**
 * `may_resume` is awaited before anything is sent in an open session. `is_held` delays an operation further.
 * @typedef {{send: (message: Request) => void, changed: () => void, may_resume: () => Promise<boolean>,
 *   is_held: (sent: Sent) => boolean, supports: (act: Operation) => boolean, opened: () => void, quorum_changed: () => void,
 *   told: (sent: Sent, outcome: Outcome) => void, expired: () => void, refused: (code: string, text: string) => void}} Host
 */

/**
 * Returns the part of an operation that has the user's text, if it has one.
 * @type {(sent: Sent) => Written | undefined}
 */
export const message_of = ({ act }) => /** @type {Written | undefined} */ (act.post ?? act.edit ?? act.post_file);

/**
 * Returns whether the user would miss an operation.
 * @type {(sent: Sent) => boolean}
 */
export const matters = ({ act, withdrawn }) =>
  Boolean(withdrawn) || !(act.join || act.leave || act.reserve_file || act.cancel_file);

/** @type {(failed: Sent, other: Sent) => boolean} */
const is_same_failure = (failed, other) =>
  other.state !== "new" && failed.at === other.at && JSON.stringify(failed.act) === JSON.stringify(other.act);

/**
 * Replaces a waiting operation with the placeholder. A message is replaced even if a server may have it. The servers apply
 * whichever of the two they order first and acknowledge that one, so an acknowledgment without an error means that it is
 * stored.
 * @param {Sent} sent
 */
function cancel(sent) {
  if (message_of(sent)) Object.assign(sent, { withdrawn: sent.act, act: PLACEHOLDER, is_quiet: !sent.is_put });
  else if (!sent.is_put) Object.assign(sent, { act: PLACEHOLDER, is_quiet: true });
}

/** @returns {SessionState} */
const new_state = () => ({ id: 0, secret: random(16), next: 1 });

export class Session {
  is_open = false;
  /** The last operation that was sent on this connection. */
  #last_put = 0;
  /** Makes the servers keep the outcomes from this operation on, for the tab that created an adopted session. */
  #keep_from = Infinity;
  #host;

  /**
   * @param {Host} host
   * @param {string} key
   * @param {string} name
   * @param {{state: SessionState, sent: Sent[]}} [adopted]
   */
  constructor(host, key, name, adopted) {
    this.#host = host;
    this.key = key;
    this.name = name;
    this.state = adopted?.state ?? new_state();
    /** @type {Sent[]} */
    this.sent = adopted?.sent ?? [];
    if (adopted) this.#keep_from = this.waiting[0]?.n ?? Infinity;
  }

  /** @returns {Sent[]} The operations that are not acknowledged yet. */
  get waiting() {
    return this.sent.filter((sent) => sent.state === "new");
  }

  /** Opens or attaches the session on a new connection. Opening needs a quorum. */
  begin() {
    const { id, secret } = this.state;
    this.is_open = false;
    if (id) this.#host.send({ type: "attach", session: id, secret });
    else if (this.name) this.#host.send({ type: "open", name: this.name, key: this.key, secret });
  }

  /**
   * Submits an operation, now or as soon as a server can store it.
   * @param {Operation} act
   * @param {Partial<Sent>} [details]
   * @returns {Sent}
   */
  do(act, details = {}) {
    /** @type {Sent} */
    const sent = { ...details, n: this.state.next, act, at: Date.now(), state: "new" };
    this.state.next += 1;
    this.sent.push(sent);
    if (!this.flush()) this.#host.changed();
    return sent;
  }

  /**
   * Sends the operations that this connection has not seen.
   * @returns {boolean} Whether it has reported a change to the host.
   */
  flush() {
    if (!this.is_open) return false;
    const { waiting } = this;
    const unseen = waiting.filter(({ n }) => n > this.#last_put);
    const withdrawals = unseen.length ? always.get("withdrawals", []) : [];
    unseen.filter((sent) => withdrawals.includes(this.#id_of(sent))).forEach(cancel);
    const held = unseen.findIndex((sent) => sent.act.post?.room === null || this.#host.is_held(sent));
    const due = held < 0 ? unseen : unseen.slice(0, held);
    const has_changed = due.some(({ is_put }) => !is_put);
    for (const sent of due) {
      [this.#last_put, sent.is_put] = [sent.n, true];
      sent.is_unsupported = !this.#host.supports(sent.act);
    }
    // Stored before anything is sent, so that a page that adopts the session knows what a server may have.
    if (has_changed) this.#host.changed();
    for (const { n, act, is_unsupported } of due) {
      const oldest = Math.min(waiting[0].n, this.#keep_from);
      this.#host.send({
        type: "act",
        n,
        oldest,
        act: is_unsupported ? PLACEHOLDER : /** @type {WireOperation} */ (act),
      });
    }
    return has_changed;
  }

  /**
   * Adds messages that are not going to be sent unless the user retries them.
   * @param {Sent[]} failed
   */
  keep(failed) {
    // Two tabs that take each other for closed would otherwise multiply them.
    const added = failed.filter((sent) => !this.sent.some((other) => is_same_failure(sent, other)));
    this.sent = [...this.sent, ...added.map((sent) => ({ ...sent, n: 0 }))];
    this.#host.changed();
  }

  /** @param {Sent} sent A waiting operation that is to have no effect, if that is still possible. */
  withdraw(sent) {
    const opening = sent.to && this.waiting.find(({ n, act }) => n === sent.n - 1 && act.gather);
    const all = opening ? [opening, sent] : [sent];
    all.forEach(cancel);
    // Without Web Locks, a frozen tab is taken for closed. Two tabs then have this session, and either may send it.
    const withdrawals = [...always.get("withdrawals", []), ...all.map((it) => this.#id_of(it))];
    always.set("withdrawals", withdrawals.slice(-WITHDRAWALS_MAX));
    this.#host.changed();
  }

  /**
   * @param {Sent} sent
   * @returns {string} What identifies an operation in all tabs.
   */
  #id_of({ n }) {
    return `${this.state.secret.slice(0, 8)}/${n}`;
  }

  /** @param {Sent} sent An operation that is no longer waiting. */
  drop(sent) {
    this.sent = this.sent.filter((other) => other !== sent);
    this.#host.changed();
  }

  /**
   * Replaces the session with a new one. Waiting messages stay for the user to retry, and other operations are dropped.
   * @param {string} why Explains the messages that cannot have been sent.
   * @param {boolean} [may_be_sent]
   * @returns {boolean} Whether an operation that matters was dropped.
   */
  give_up(why, may_be_sent = this.state.id !== 0) {
    const dropped = this.waiting.filter((sent) => !message_of(sent));
    this.sent = this.sent.filter((sent) => !dropped.includes(sent));
    for (const sent of this.waiting) {
      Object.assign(sent, { n: 0, why, state: may_be_sent && sent.act.post?.room !== null ? "unsure" : "failed" });
    }
    [this.state, this.is_open] = [new_state(), false];
    this.#host.changed();
    return dropped.some((sent) => matters(sent) && !sent.is_quiet);
  }

  /** Replaces the session with a new one, and forgets all operations. */
  abandon() {
    this.sent = [];
    this.give_up("");
  }

  /**
   * Handles a message about the session. Returns whether it was one.
   * @param {ServerMessage} message
   * @returns {boolean}
   */
  hear(message) {
    if (message.type === "quorum") this.#host.quorum_changed();
    if (message.type === "opened") this.#on_opened(message);
    else if (message.type === "open_refused") this.#on_refused(message);
    else if (message.type === "acks") for (const ack of message.acks) this.#on_ack(ack);
    else if (message.type === "resend") this.#resend(message.from);
    else return message.type === "refused" && message.code === "not_yet" && this.#on_upgrade_needed(message);
    return true;
  }

  /**
   * Keeps the text that names the held level or the servers to upgrade, which the acknowledgment lacks.
   * @param {{id: number, text: string}} rejection
   * @returns {boolean} Whether it is about a cron schedule. Otherwise the id may be that of a query.
   */
  #on_upgrade_needed({ id, text }) {
    const sent = this.waiting.find(
      ({ n, act }) => n === id && typeof act.monitor?.change === "object" && "cron" in act.monitor.change,
    );
    if (sent) sent.why = text;
    return Boolean(sent);
  }

  /** @param {number} from */
  #resend(from) {
    this.#last_put = from - 1;
    this.flush();
  }

  /**
   * @param {{session: number, name: string}} opened
   * @returns {Promise<void>}
   */
  async #on_opened({ session, name }) {
    const { state } = this;
    [state.id, this.name] = [session, name];
    this.#host.changed();
    if (!(await this.#host.may_resume()) || state !== this.state) return;
    this.is_open = true;
    this.#resend(1);
    this.#host.opened();
  }

  /** @param {Outcome & {n: number}} ack */
  #on_ack(ack) {
    const sent = this.waiting.find(({ n }) => n === ack.n);
    if (!sent) return;
    /** @type {Outcome} */
    const unsupported = { code: "not_yet", text: "This is unavailable until all servers are upgraded." };
    const explained = ack.code === "not_yet" && sent.why ? { ...ack, text: sent.why } : ack;
    const outcome = ack.code && sent.is_unsupported ? unsupported : explained;
    const dependent = this.waiting.find(({ n, act }) => n === ack.n + 1 && act.post?.room === null);
    // No room has the id 0, so the message then fails too.
    if (dependent?.act.post)
      [dependent.act.post.room, dependent.why] = [outcome.room ?? 0, outcome.code && outcome.text];
    if (outcome.code && message_of(sent)) Object.assign(sent, { state: "failed", why: sent.why || outcome.text });
    else this.sent = this.sent.filter((other) => other !== sent);
    this.#host.changed();
    if (dependent) this.flush();
    this.#host.told(sent, outcome);
  }

  /** @param {{code: string, text: string}} refusal */
  #on_refused({ code, text }) {
    if (code === "busy") setTimeout(() => this.is_open || this.begin(), BUSY_RETRY_MS);
    else if (this.state.id && ["no_such_session", "wrong_secret"].includes(code)) this.#host.expired();
    else this.#host.refused(code, text);
  }
}

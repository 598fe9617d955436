// What the user has not read in a room: the server's last report, and what has happened in this tab since.

/** The server stores markers in batches. One that it does not report after this time is sent again. */
const RESEND_MS = 5000;

/** @typedef {{thread: number, replies: number[]}} UnreadThread */
/** @typedef {{mentioned: number[], notified: number[], threads: UnreadThread[], seen?: number[]}} UnreadLists */

export class ReadState {
  /** The last message that was on screen, until the server reports it as read. @type {number | null} */
  pending = null;
  /** The own, deleted and thread-only messages that may follow the marker. @type {Set<number>} */
  uncounted = new Set();
  /** The messages after the marker that were read in a thread's panel. @type {Set<number>} */
  seen = new Set();
  /** The unread messages that mention the user. @type {Set<number>} */
  mentioned = new Set();
  /** The unread mentions that were on screen, or that the user has chosen to skip. @type {Set<number>} */
  noticed = new Set();
  /** The unread messages in the inbox. @type {Set<number>} */
  notified = new Set();
  /** The thread of each unread reply that stays there. @type {Map<number, number>} */
  replies = new Map();
  /** The last message that these lists cover. @type {number | null} */
  listed_until = null;
  #counted = { seq: 0, read: Infinity, unread: 0, mentions: 0 };
  #sent = { seq: -1, at: 0 };

  /** @returns {boolean} Whether it is known where the unread messages start. */
  get is_known() {
    return this.#counted.read < Infinity;
  }

  /** @returns {number} The last message that does not count as unread. */
  get seq() {
    return Math.max(this.#counted.read, this.pending ?? 0);
  }

  /** @returns {number} The room list has their number before the server has listed them. */
  get mentions() {
    const is_counted = this.listed_until === null && (this.pending ?? -1) < this.#counted.seq;
    return Math.max(this.mentioned.size, is_counted ? this.#counted.mentions : 0);
  }

  /** @returns {number[]} The mentions that the user has not seen, and that a later marker would read. */
  get unnoticed() {
    return [...this.mentioned].filter((seq) => !this.replies.has(seq) && !this.noticed.has(seq));
  }

  /** @returns {number | undefined} Such a mention before the marker, where an edit has added it. */
  get earlier_mention() {
    return this.unnoticed.find((seq) => seq <= this.seq);
  }

  /** @returns {UnreadThread[]} */
  get threads() {
    /** @type {Map<number, number[]>} */
    const threads = new Map();
    for (const [reply, thread] of this.replies) {
      if (!threads.get(thread)?.push(reply)) threads.set(thread, [reply]);
    }
    return [...threads].map(([thread, replies]) => ({ thread, replies }));
  }

  /**
   * @param {number} last_seq The room's last message.
   * @returns {number} The number of other users' messages after the marker.
   */
  count(last_seq) {
    if (!this.is_known) return 0;
    const split = Math.max(this.seq, this.#counted.seq);
    let [counted, later] = [split - this.seq, last_seq - split];
    for (const seq of this.seen.size ? new Set([...this.uncounted, ...this.seen]) : this.uncounted) {
      if (seq <= this.seq) this.uncounted.delete(seq);
      else if (seq > split) later -= 1;
      else counted -= 1;
    }
    return Math.min(counted, this.#counted.unread) + Math.max(0, later);
  }

  /** @param {{seq: number, unread: number, mentions?: number, read?: number}} counts */
  update({ seq, unread, mentions = 0, read = seq - unread }) {
    if (read < this.#counted.read) this.#sent.seq = -1;
    this.#counted = { seq, read, unread, mentions };
    if (this.pending !== null && this.pending <= read) this.pending = null;
  }

  /**
   * @param {number} seq The room's last message at the server.
   * @param {UnreadLists} lists
   */
  set_lists(seq, { mentioned, notified, threads, seen }) {
    this.seen = new Set(seen);
    [this.listed_until, this.mentioned, this.notified] = [seq, new Set(mentioned), new Set(notified)];
    this.replies = new Map(threads.flatMap(({ thread, replies }) => replies.map((reply) => [reply, thread])));
    this.noticed = new Set(mentioned.filter((mention) => this.noticed.has(mention)));
    this.#unlist_until(this.pending ?? -1);
  }

  /** @param {number} seq Makes the messages after it unread, and counts them without the server. */
  count_after(seq) {
    this.update({ seq, unread: 0 });
  }

  /**
   * Records that the timeline was on screen up to a message, in this tab or another.
   * @param {number} seq
   * @returns {boolean} Whether the server has to be told.
   */
  read(seq) {
    const had_items = this.#unlist_until(seq);
    // The first marker also makes the room one of the account's own.
    if (!had_items && (seq < this.seq || seq <= (this.pending ?? this.#sent.seq))) return false;
    [this.pending, this.#sent.seq] = [Math.max(seq, this.is_known ? this.seq : 0), -1];
    return true;
  }

  /**
   * @param {number} seq A message of the room's timeline.
   * @returns {boolean}
   */
  is_unread(seq) {
    return this.notified.has(seq) || (seq > this.seq && !this.seen.has(seq) && !this.uncounted.has(seq));
  }

  /** @param {number} seq A message that was read in its thread. */
  read_reply(seq) {
    if (!this.replies.has(seq)) this.seen.add(seq);
    for (const list of [this.replies, this.mentioned, this.notified]) list.delete(seq);
  }

  /** @returns {number | null} The marker to send to the server now, if any. */
  take_unsent() {
    const seq = this.pending;
    if (seq === null || (seq <= this.#sent.seq && Date.now() - this.#sent.at < RESEND_MS)) return null;
    this.#sent = { seq, at: Date.now() };
    // No report would confirm it.
    if (this.is_known && seq <= this.#counted.read) this.pending = null;
    return seq;
  }

  /** Records that the server may have lost a marker that it was just sent. */
  forget_sent() {
    this.#sent.at = 0;
  }

  /**
   * @param {number} last
   * @returns {boolean} Whether any of the timeline's messages up to `last` were listed.
   */
  #unlist_until(last) {
    const passed = [...this.mentioned, ...this.notified].filter((seq) => seq <= last && !this.replies.has(seq));
    for (const seq of passed) for (const list of [this.mentioned, this.noticed, this.notified]) list.delete(seq);
    return passed.length > 0;
  }
}

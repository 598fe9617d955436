// How far the user has read a room.
//
// The server counts the unread messages of a public room only once the account has a read marker there. Until then the
// page counts from a baseline, and saves that as the marker when the sidebar first shows something unread.

/** The server stores read markers in batches. After this time, its counts reflect a marker that was sent. */
const STORED_AFTER_MS = 8000;

export class ReadState {
  /** The last message that the user has read, here or on another device. @type {number | null} */
  marker = null;
  /** Where counting starts while there is no marker. */
  baseline = Infinity;
  /** The messages that are known to mention the user. @type {Set<number>} */
  mentioned = new Set();
  /** The replies in the inbox, from the threads that the user follows. @type {import("./inbox.js").InboxItem[]} */
  replied = [];
  /** The number of unread mentions in the server's last room list. */
  listed_mentions = 0;
  /** When the user last read the room in this tab. */
  read_at = 0;
  /** The own, deleted and thread-only messages that may follow the marker. @type {Set<number>} */
  uncounted = new Set();
  /** The server's last count, which also omits such messages that are not loaded. */
  #counted = { seq: 0, unread: 0 };
  #is_listed = false;
  #server_has_marker = false;
  /** The highest marker that the server has or was sent, and when it was first sent one. */
  #saved = -1;
  #first_sent_at = Infinity;
  /** When `#saved` was sent. It is long ago if the server has reported it. */
  #sent_at = Infinity;

  /** @returns {boolean} Whether the server has stored the marker. A lower one then means "marked as unread". */
  get is_stored() {
    return this.marker !== null && this.marker <= this.#saved && Date.now() - this.#sent_at > STORED_AFTER_MS;
  }

  /** @returns {number} The last message that does not count as unread. */
  get seq() {
    return this.marker ?? this.baseline;
  }

  /** @returns {number} The number of unread messages in `mentioned`. */
  get known_mentions() {
    return this.mentioned.size && [...this.mentioned].filter((seq) => seq > this.seq).length;
  }

  /**
   * @param {number} last_seq The room's last message.
   * @returns {number} The number of other users' messages after the marker.
   */
  count(last_seq) {
    const split = Math.max(this.seq, this.#counted.seq);
    let [counted, later] = [split - this.seq, last_seq - split];
    for (const seq of this.uncounted) {
      if (seq <= (this.marker ?? 0)) this.uncounted.delete(seq);
      else if (seq > split) later -= 1;
      else if (seq > this.seq) counted -= 1;
    }
    return last_seq > this.seq ? Math.min(counted, this.#counted.unread) + Math.max(0, later) : 0;
  }

  /** @param {number} seq */
  advance(seq) {
    this.marker = Math.max(this.marker ?? 0, seq);
  }

  /**
   * Records that the messages up to `seq` were on screen, in this tab or another.
   * @param {number} seq
   */
  read(seq) {
    if (seq <= (this.marker ?? -1)) return;
    this.marker = seq;
    this.read_at = Date.now();
    this.listed_mentions = 0;
  }

  /**
   * Records that the user has marked the messages after `seq` as unread, on any device.
   * @param {number} seq
   */
  set_back(seq) {
    [this.marker, this.#saved, this.#sent_at] = [seq, seq, -Infinity];
    this.#counted = { seq: 0, unread: 0 };
  }

  /** Records that the room was on screen again, which reads the mentions that edits have added to earlier messages. */
  read_again() {
    [this.listed_mentions, this.read_at, this.#saved] = [0, Date.now(), -1];
  }

  /**
   * Makes a message and those after it count as unread, unless a marker says otherwise.
   * @param {number} seq
   */
  count_from(seq) {
    this.baseline = Math.min(this.baseline, seq - 1);
  }

  /**
   * Applies the counts of a room object.
   * @param {{seq: number, unread: number, mentions: number, privacy: string, read?: number}} info
   * @param {boolean} is_own Whether it is from `own_rooms`.
   */
  update({ seq, unread, mentions, privacy, read = seq - unread }, is_own) {
    const is_stored = Date.now() - this.#first_sent_at > STORED_AFTER_MS;
    this.#server_has_marker ||= is_own || read < seq || privacy !== "everybody" || is_stored;
    this.#is_listed = true;
    this.count_from(seq + 1);
    if (this.#server_has_marker) {
      if (this.is_stored && read < this.seq) this.set_back(read);
      this.advance(read);
      this.#counted = { seq, unread };
      // A private room is counted from its start even without a marker.
      if (read > 0 && read >= this.#saved) [this.#saved, this.#sent_at] = [read, -Infinity];
    }
    if (Date.now() - this.read_at > STORED_AFTER_MS) this.listed_mentions = mentions;
  }

  /**
   * Turns the baseline into a marker if the room has unread messages, so that they survive a reload.
   * @param {number} last_seq
   */
  anchor(last_seq) {
    // A marker would clear the mentions that are older than the loaded inbox.
    const is_safe = this.#is_listed && this.listed_mentions <= this.known_mentions;
    if (is_safe && this.marker === null && this.count(last_seq) > 0) this.marker = this.baseline;
  }

  /** @returns {boolean} Whether the marker must be sent to the server. If so, it counts as sent. */
  take_unsaved() {
    if (
      this.marker === null ||
      this.marker <= this.#saved ||
      (this.marker === 0 && !this.read_at && this.#server_has_marker)
    )
      return false;
    [this.#saved, this.#sent_at] = [this.marker, Date.now()];
    this.#first_sent_at = Math.min(this.#first_sent_at, Date.now());
    return true;
  }

  /** Records that the server may have lost a marker that it was just sent. */
  forget_sent() {
    if (!this.is_stored) [this.#saved, this.#first_sent_at] = [-1, Infinity];
  }
}

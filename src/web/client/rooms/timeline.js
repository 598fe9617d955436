// Applies a room's events to its loaded history. This module has no DOM dependencies. It follows the same rules as the
// terminal client, and both pass the cases in tests/cases/timeline.json.

/** @import { EventJson } from "../protocol/responses.js" */

/**
 * A room event, as the server sends it.
 * @typedef {Omit<EventJson, "lamport"> & {lamport?: number, is_expired?: boolean, is_output?: boolean}} RoomEvent
 */

/**
 * What later events add to a message. `position` and `time` stay those of its first version, and `seq` is that of its
 * latest. `changed` is when it was last replaced or marked as done, and `times` how often the alert fired that day.
 * `is_disputed` means that the source has repeated an alert that is marked as done. `pin` and `reminder` name the
 * version that they were set on, and `listed_versions` those whose replies the server has listed. The state
 * `archived` is that of an alert that archiving has ended. `last_position` is that of its latest version or amendment.
 * @typedef {{first_seq?: number, state?: "none" | "firing" | "done" | "resolved" | "archived", last_position?: number,
 *   is_alert?: boolean,
 *   assignee?: string, edited?: number, editor?: string, reactions?: Map<string, Set<string>>, changed?: number,
 *   times?: number, is_disputed?: boolean, pin?: {user?: string, seq: number},
 *   reminder?: Reminder, replies?: Item[], listed_versions?: number[]}} Amended
 */

/**
 * `repeats` are the numbers of the latest messages that it has posted.
 * @typedef {{user: string, seq: number, repeats: number[]}} Reminder
 */
/** @typedef {RoomEvent & Amended} Item */

const DEFAULT_PRIORITY = 3;
/** The servers remember this many repeats of a reminder. */
const REPEATS_MAX = 64;

/** @type {(event: RoomEvent) => boolean} */
export const is_message = (event) => event.event === "message" || event.event === "notice";

/** @type {(message: {title?: string, text?: string}) => string} */
export const full_text = ({ title, text }) => [title, text].filter(Boolean).join(": ");

/** @type {(item: Item) => Item[]} */
export const replies_to = (item) => (item.replies ?? []).filter(is_message);

/** @type {(event: RoomEvent, tag: string) => boolean} */
const has_tag = (event, tag) => (event.tags ?? "").split(",").some((one) => one.trim().toLowerCase() === tag);

/** @type {(event: RoomEvent) => boolean} */
export const is_firing = (event) =>
  ((event.priority ?? DEFAULT_PRIORITY) > DEFAULT_PRIORITY || has_tag(event, "firing")) && !has_tag(event, "resolved");

/**
 * Returns whether the events so far leave an alert in the list of open alerts.
 * @type {(item: Item) => boolean}
 */
export const is_open_alert = ({ state, is_alert, is_disputed }) =>
  Boolean(is_alert && (state === "firing" || (state === "done" && is_disputed)));

/**
 * Removes the amendments of messages that are not among the events. What has undone them may be missing. Nothing
 * undoes a deletion, which finds its message by identity.
 * @param {RoomEvent[]} events
 * @returns {RoomEvent[]}
 */
export function without_orphans(events) {
  const seqs = new Set(events.map(({ seq }) => seq));
  return events.filter(({ of, message }) => of === undefined || message !== undefined || seqs.has(of));
}

export class Timeline {
  /** The loaded events, oldest first. @type {RoomEvent[]} */
  events = [];
  /** What the room shows: messages in their current form, and events such as topic changes. @type {Item[]} */
  items = [];
  /** The items, and the replies that stay in their threads. @type {Item[]} */
  all = [];
  /** The messages, by the number of any version. @type {Map<number, Item>} */
  #by_seq = new Map();
  /** The messages, by the position of any version or amendment. @type {Map<number, Item>} */
  #by_position = new Map();
  /** The occurrences of each message identity since its last deletion. @type {Map<string | undefined, Item[]>} */
  #by_identity = new Map();
  /** The messages, by their author and a key or id that replaces them. @type {Map<string, Item>} */
  #by_key = new Map();
  /** The messages on which a reminder has been set. It may have ended since. @type {Set<Item>} */
  #reminded = new Set();
  /** The number of the last loaded message. */
  last_seq = 0;
  /** Events from this position on are not shown. They only change the messages before it. */
  end = Infinity;
  /** The replies that the server has listed, by the number of their parent. @type {Map<number, number[]>} */
  listed_replies = new Map();
  /** The replies whose thread starts with a version that is not loaded, by its number. @type {Map<number, Item[]>} */
  strays = new Map();
  /** For such a version, a later one. It is 0 if no loaded message is. @type {Map<number, number>} */
  later_versions = new Map();

  /**
   * Applies the next event.
   * @param {RoomEvent} event
   * @returns {{what: "nothing" | "added" | "changed", item?: Item, others?: Item[]}} `others` have changed too.
   */
  append(event) {
    if (event.position >= this.end && !this.#is_affected_by(event)) return { what: "nothing" };
    this.events.push(event);
    if (event.event === "joined" || event.event === "left") return { what: "nothing" };
    if (event.of !== undefined) {
      // A deletion has an identity, because it hides every occurrence, also if its own version has expired.
      const covered = this.#by_identity.get(event.message) ?? [];
      this.#by_identity.delete(event.message);
      const item = this.#by_seq.get(event.of) ?? covered.at(-1);
      if (!item || !is_message(item)) return { what: "nothing" };
      this.#by_position.set(event.position, item);
      const others = covered.filter((other) => other !== item);
      for (const changed of [item, ...others]) amend(changed, event);
      others.push(...this.#follow_reminder(item, event));
      return { what: "changed", item, ...(others.length ? { others } : {}) };
    }
    if (is_message(event)) return this.#post(event);
    if (event.event === "archived" && event.on) this.#archive(event);
    // A deleted message keeps its number.
    this.last_seq = event.seq || this.last_seq;
    this.items.push(event);
    this.all.push(event);
    return { what: "added", item: event };
  }

  /**
   * @param {number} seq The number of any version.
   * @returns {Item | undefined}
   */
  get(seq) {
    return this.#by_seq.get(seq) ?? this.#by_seq.get(this.later_versions.get(seq) ?? 0);
  }

  /**
   * Records that a thread belongs to the message that has a later version.
   * @param {number} root
   * @param {number} later
   */
  continue_thread(root, later) {
    this.later_versions.set(root, later);
    const [item, strays] = [this.#by_seq.get(later), this.strays.get(root)];
    if (!item || !strays) return;
    item.replies = [...(item.replies ?? []), ...strays].sort((a, b) => a.position - b.position);
    this.strays.delete(root);
  }

  /**
   * @param {number} position
   * @returns {Item | undefined} The message that the event at a position posts or changes.
   */
  at(position) {
    return this.#by_position.get(position);
  }

  /**
   * @param {number} position
   * @returns {boolean} Whether an item shows the event at a position.
   */
  shows(position) {
    const shown_at = this.#by_position.get(position)?.position ?? position;
    return this.all.some((item) => item.position === shown_at);
  }

  /**
   * @param {Item} item
   * @returns {number} The number of its replies, loaded or not.
   */
  count_replies(item) {
    const listed = new Set(item.listed_versions?.flatMap((parent) => this.listed_replies.get(parent) ?? []));
    return replies_to(item).length + [...listed].filter((seq) => !this.#by_seq.has(seq)).length;
  }

  /** @param {number | undefined} seq A message that was deleted, and may be a reply that is not loaded. */
  unlist_reply(seq = 0) {
    for (const replies of this.listed_replies.values()) {
      if (replies.includes(seq)) replies.splice(replies.indexOf(seq), 1);
    }
  }

  /**
   * Removes the text of a message that was deleted without an event of its own, or has expired.
   * @param {RoomEvent} posted One of `events`.
   * @param {boolean} is_expired
   * @returns {Item | undefined} What has shown it.
   */
  hide(posted, is_expired) {
    const item = this.#by_seq.get(posted.seq);
    for (const copy of item ? [item, posted] : [posted]) {
      amend(Object.assign(copy, { is_expired }), { ...posted, event: "deleted" });
    }
    return item;
  }

  /**
   * Adds older history. Later events may refer to it, so all of them are applied again.
   * @param {RoomEvent[]} older
   */
  prepend(older) {
    this.replay([...older, ...this.events]);
  }

  /**
   * Replaces the loaded history.
   * @param {RoomEvent[]} events
   */
  replay(events) {
    [this.events, this.items, this.all, this.last_seq] = [[], [], [], 0];
    for (const index of [this.#by_seq, this.#by_position, this.#by_identity, this.#by_key]) index.clear();
    this.strays.clear();
    this.#reminded.clear();
    for (const event of events) this.append(event);
    for (const [root, later] of this.later_versions) {
      if (this.#by_seq.has(later)) this.continue_thread(root, later);
      else if (!later || !this.strays.has(root)) this.later_versions.delete(root);
    }
  }

  /**
   * Returns the index of the item that shows the event at a position, or else of the next item, or -1.
   * @param {number} position
   * @returns {number}
   */
  index_at(position) {
    const found = this.#by_position.get(position);
    const shown = found?.thread_only ? this.get(found.thread ?? found.reply_to ?? 0) : found;
    const shown_at = shown?.position ?? position;
    return this.items.findIndex((item) => item.position >= shown_at);
  }

  /**
   * Returns the index of the first message that was posted after message `seq` and is wanted, or -1.
   * @param {number} seq
   * @param {(item: Item) => boolean} is_wanted
   * @returns {number}
   */
  index_after(seq, is_wanted) {
    const before = this.items.findLastIndex((item) => item.first_seq !== undefined && item.first_seq <= seq);
    for (let index = before + 1; index < this.items.length; index += 1) {
      if (this.items[index].first_seq !== undefined && is_wanted(this.items[index])) return index;
    }
    return -1;
  }

  /** @param {RoomEvent} event Ends the room's alerts and reminders. */
  #archive({ time }) {
    for (const item of this.all) {
      if (is_open_alert(item)) Object.assign(item, { state: "archived", changed: time });
    }
    for (const item of this.#reminded) item.reminder = undefined;
    this.#reminded.clear();
  }

  /**
   * Records a new reminder, or ends the one whose repeat is answered or deleted.
   * @param {Item} item
   * @param {RoomEvent} amendment
   * @returns {Item[]} The other messages whose reminder has ended.
   */
  #follow_reminder(item, { event }) {
    if (event === "reminder") this.#reminded.add(item);
    if (!["taken", "settled", "deleted"].includes(event)) return [];
    const ended = [...this.#reminded].filter(({ reminder }) => reminder?.repeats.includes(item.seq));
    for (const original of ended) original.reminder = undefined;
    for (const original of this.#reminded) if (!original.reminder) this.#reminded.delete(original);
    return ended;
  }

  /**
   * @param {RoomEvent} event
   * @returns {boolean} Whether it amends, replaces, repeats or replies to a loaded message.
   */
  #is_affected_by({ of, reply_to, thread, user, key, message, repeats }) {
    if (this.#by_identity.has(message) || this.#by_seq.has(reply_to ?? 0)) return true;
    return this.#by_seq.has(of ?? thread ?? repeats ?? 0) || (Boolean(key) && this.#by_key.has(`${user} ${key}`));
  }

  /**
   * @param {RoomEvent} event
   * @returns {{what: "added" | "changed", item: Item}}
   */
  #post(event) {
    const is_shown = event.position < this.end;
    const occurrences = this.#by_identity.get(event.message) ?? [];
    // A first version without a key has no identity, and nor has a replacement by id from before feature level 9.
    const found = occurrences.at(-1) ?? (event.key ? this.#by_key.get(`${event.user} ${event.key}`) : undefined);
    const earlier = found && is_message(found) ? found : undefined;
    const [fires, stays_done] = [is_firing(event), has_tag(event, "marked-done")];
    // The state is not enough, because the versions that fired may have expired, or not be loaded.
    const is_resolved = earlier && (earlier.state === "resolved" || earlier.resolves || has_tag(earlier, "resolved"));
    const fires_again =
      fires && (is_resolved || earlier?.state === "archived" || (earlier?.state === "done" && !stays_done));
    /** @type {Item} */
    const item = earlier && !fires_again ? earlier : { ...event, first_seq: event.seq, state: "none" };
    if (item === earlier) {
      Object.assign(item, event, { position: item.position, time: item.time, changed: event.time, edited: undefined });
      [item.attachment, item.markup, item.resolves] = [event.attachment, event.markup, event.resolves];
    } else {
      const is_same_day = earlier && new Date(earlier.time).toDateString() === new Date(event.time).toDateString();
      if (is_same_day) item.times = (earlier.times ?? 1) + 1;
      if (is_shown) this.all.push(item);
      if (is_shown && !item.thread_only) this.items.push(item);
      const parent = this.#by_seq.get(event.reply_to ?? 0);
      // The version that names the thread may have expired. The parent then leads to a later one.
      if (parent && !this.#by_seq.has(item.thread ?? 0)) delete item.thread;
      // Below feature level 8, a reply to a reply does not name its thread.
      if (parent?.reply_to) item.thread ??= parent.thread ?? parent.reply_to;
      const named = item.thread ?? item.reply_to ?? 0;
      const root = this.get(named);
      if (root) (root.replies ??= []).push(item);
      else if (named) this.strays.set(named, [...(this.strays.get(named) ?? []), item]);
    }
    if (fires) Object.assign(item, { is_alert: true, is_disputed: stays_done, state: stays_done ? "done" : "firing" });
    else if (item.is_alert) item.state = "resolved";

    item.last_position = event.position;
    const reminder = this.#by_seq.get(event.repeats ?? 0)?.reminder;
    if (reminder) reminder.repeats = [...reminder.repeats, event.seq].slice(-REPEATS_MAX);
    if (is_shown) this.last_seq = event.seq;
    if (this.listed_replies.has(event.seq)) (item.listed_versions ??= []).push(event.seq);
    if (event.message && occurrences.at(-1) !== item) this.#by_identity.set(event.message, [...occurrences, item]);
    this.#by_seq.set(event.seq, item);
    this.#by_position.set(event.position, item);
    for (const key of [event.key, String(event.lamport).padStart(12, "0")]) {
      if (key) this.#by_key.set(`${event.user} ${key}`, item);
    }
    return { what: item === earlier || !is_shown ? "changed" : "added", item };
  }
}

/**
 * @param {Item} item
 * @param {RoomEvent} event
 */
function amend(item, event) {
  // An alert that is done stays closed unless its source has repeated it since.
  const is_closed = item.is_alert && !is_open_alert(item);
  const open_state = item.is_alert ? "firing" : "none";
  const setting = { user: event.user, seq: event.of ?? 0 };
  item.last_position = event.position;
  if (event.event === "taken" || event.event === "settled") item.reminder = undefined;
  switch (event.event) {
    case "pinned":
      item.pin = event.on ? setting : undefined;
      break;
    case "reminder":
      item.reminder = { ...setting, repeats: item.reminder?.repeats ?? [] };
      break;
    case "edited":
      Object.assign(item, { text: event.text, markup: event.markup, edited: event.time, editor: event.user });
      break;
    case "deleted":
      Object.assign(item, { event: "removed", title: "", text: "", link: "", state: "none", is_alert: false });
      item.assignee = item.reactions = item.edited = item.attachment = undefined;
      item.markup = item.pin = item.reminder = undefined;
      break;
    case "taken":
      if (!is_closed) Object.assign(item, { state: open_state, assignee: event.user });
      break;
    case "released":
      if (!is_closed) Object.assign(item, { state: open_state, assignee: undefined });
      break;
    case "reopened":
      if (item.state === "resolved" || item.state === "archived") break;
      Object.assign(item, { state: "firing", is_disputed: false, assignee: undefined });
      break;
    case "settled":
      if (is_closed) break;
      Object.assign(item, { state: "done", is_disputed: false, assignee: event.user, changed: event.time });
      break;
    case "reacted":
      react(item, event);
      break;
  }
}

/**
 * @param {Item} item
 * @param {RoomEvent} event
 */
function react(item, { text: reaction = "", user, on }) {
  const reactions = (item.reactions ??= new Map());
  const users = reactions.get(reaction) ?? new Set();
  if (on) users.add(user);
  else users.delete(user);
  if (users.size) reactions.set(reaction, users);
  else reactions.delete(reaction);
}

// Checks the read markers that tabs send against what was on screen, and applies them to the model.

/** @typedef {import("./model.mjs").Message} Message */
/** @typedef {import("./model.mjs").Timeline} Timeline */
/** @typedef {import("./observer.mjs").Frame} Frame */

export class MarkerChecker {
  /** Whether the user has asked to go to a message, which may be past unread ones. */
  is_jumping = false;
  /** What the user has just marked as unread. It must stay so although it is on screen. @type {Timeline | null} */
  held = null;
  /** What was on screen since its timeline was last marked as unread. @type {Map<Timeline, Set<number>>} */
  #readable = new Map();
  /** The labels of all messages that were ever on screen. @type {Set<string>} */
  #seen = new Set();
  #model;
  #on_read;

  /**
   * @param {import("./model.mjs").Model} model
   * @param {(timeline: Timeline, last: string, is_in_panel: boolean) => void} on_read
   */
  constructor(model, on_read) {
    this.#model = model;
    this.#on_read = on_read;
  }

  /**
   * @param {Frame} frame
   * @returns {(import("./observer.mjs").Visible & {timeline: Timeline, seq: number})[]}
   */
  on_screen({ visible }) {
    return visible.map((row) => {
      const { room, thread, seq } = this.#model.messages.get(row.label);
      return { ...row, timeline: row.is_in_panel ? thread : room, seq };
    });
  }

  /**
   * @param {Timeline} timeline
   * @param {number} seq
   */
  mark_unread(timeline, seq) {
    timeline.mark_unread(seq);
    this.#readable.delete(timeline);
    this.held = timeline;
  }

  /**
   * @param {Frame} frame
   * @returns {Generator<string>} The violations.
   */
  *apply(frame) {
    for (const { timeline, seq, label } of this.on_screen(frame)) {
      this.#seen.add(label);
      if (timeline !== this.held) this.#readable.set(timeline, (this.#readable.get(timeline) ?? new Set()).add(seq));
    }
    for (const { room: id, seq, replies } of frame.markers) {
      const room = this.#model.timeline(id);
      if (!room) continue;
      for (const timeline of replies ? [room, ...room.threads] : [room]) {
        const passed = timeline.unread.filter((message) => replies?.includes(message.seq) ?? message.seq <= seq);
        if (!passed.length) continue;
        for (const message of passed) message.is_read = true;
        const { label } = passed.at(-1);
        this.#on_read(timeline, label, Boolean(replies));
        const objection = replies ? this.#check_replies(passed) : this.#check_room(room, passed, frame.cover);
        const remark = timeline === this.held ? " after Mark as unread" : "";
        if (objection) yield `${timeline.name} was read up to ${label}, ${objection}${remark}`;
      }
    }
  }

  /**
   * Requires that each message was on screen in its thread.
   * @type {(passed: Message[]) => string | undefined}
   */
  #check_replies = (passed) => {
    const unseen = passed.find(({ thread, seq }) => !this.#readable.get(thread)?.has(seq));
    return unseen && `but ${unseen.label} was not on screen`;
  };

  /**
   * Requires that the screen has reached the last message and, unless the user jumps, has shown the others.
   * @type {(room: Timeline, passed: Message[], cover: string) => string | undefined}
   */
  #check_room = (room, passed, cover) => {
    if (passed.at(-1).seq > Math.max(...(this.#readable.get(room) ?? []))) {
      return cover ? `which was covered by ${cover}` : "which was not on screen";
    }
    const skipped = passed.find(({ label }) => !this.is_jumping && !this.#seen.has(label));
    return skipped && `but ${skipped.label} was never on screen`;
  };
}

// Pairs each count that a tab displays, or that a server reports, with the model's.

/** @typedef {import("./model.mjs").Model} Model */
/** @typedef {[name: string, actual: unknown, expected: unknown]} Count */

/** Beyond this many in one room, docs/reference/limits.md allows the count of unread inbox items to be too low. */
const INBOX_ITEMS_COUNTED = 200;

/** @type {(text: string | undefined, unit?: string) => number} */
const number_in = (text, unit = "") => Number(text?.match(new RegExp(`\\b(\\d+)\\s*${unit}`))?.[1] ?? 0);

/**
 * @param {Model} model
 * @param {import("./observer.mjs").Display} display
 * @param {import("./observer.mjs").Frame} frame
 * @returns {Generator<Count>}
 */
export function* displayed_counts(model, { room: room_id, root, rows, summaries, threads, inbox, texts }, frame) {
  for (const room of model.rooms) {
    const { name, unread, unread_replies, for_user } = room;
    const row = rows[room.id];
    yield [`${name} is listed`, Boolean(row), true];
    if (!row) continue;
    const mentions = [...unread, ...unread_replies].filter(({ is_mention }) => is_mention);
    yield [`unread messages of ${name}`, number_in(row.text, "unread"), unread.length];
    yield [`unread replies of ${name}`, number_in(row.text, "in threads"), unread_replies.length];
    if (!room.is_direct) yield [`mentions of ${name}`, number_in(row.text, "mention"), mentions.length];
    yield [`counter of ${name}`, number_in(row.counter), for_user || unread.length];
    if (room.id !== room_id) yield [`${name} is bold`, row.is_bold, for_user + unread.length > 0];
  }
  for (const [seq, text] of summaries) {
    const thread = model.timeline(room_id, seq);
    yield [`summary of ${thread?.name}`, number_in(text, "new"), thread?.unread.length];
  }
  const { unread_threads, unread_in_inbox } = model;
  const inbox_min = model.rooms
    .map((room) => unread_in_inbox.filter((message) => message.room === room).length)
    .reduce((sum, count) => sum + Math.min(count, INBOX_ITEMS_COUNTED), 0);
  const totals = {
    "inbox-count": Math.min(Math.max(number_in(texts["inbox-count"]), inbox_min), unread_in_inbox.length),
    "threads-count": unread_threads.length,
    "for-you": model.rooms.reduce((sum, room) => sum + room.for_user, 0),
    news: model.timeline(room_id)?.unread.length,
  };
  // This button counts the replies that are scrolled out of view, which is unknown while the thread is covered.
  const replies = model.messages.get(root)?.thread.unread ?? [];
  const in_view = frame.visible.filter(({ is_in_panel }) => is_in_panel).map(({ label }) => label);
  if (in_view.length && !replies.some(({ label }) => in_view.includes(label))) totals["thread-news"] = replies.length;
  for (const [id, text] of Object.entries(texts)) if (id in totals) yield [`#${id}`, number_in(text), totals[id]];
  if (threads) {
    const actual = threads.map(([id, text]) => `${id}=${number_in(text, "new")}`);
    const expected = model.followed_threads.map(({ room, root, unread }) => `${room.id}:${root.seq}=${unread.length}`);
    yield ["Threads view", actual.sort().join(), expected.sort().join()];
  }
  for (const [label, is_new] of inbox ?? []) {
    yield [`${label} is new in the Inbox`, is_new, unread_in_inbox.includes(model.messages.get(label))];
  }
}

/**
 * @param {Model} model
 * @param {{rooms: any[]}} response To the query `unread`.
 * @returns {Generator<Count>}
 */
export function* stored_counts(model, { rooms }) {
  for (const room of model.rooms) {
    const stored = rooms.find((it) => it.room === room.id);
    const all = [...room.unread, ...room.unread_replies];
    const mentions = all.filter(({ is_mention }) => is_mention);
    yield [`stored unread messages of ${room.name}`, stored?.unread ?? 0, room.unread.length];
    if (!room.is_direct) yield [`stored mentions of ${room.name}`, stored?.mentioned?.length ?? 0, mentions.length];
    for (const { name, root, unread } of room.threads) {
      const replies = stored?.threads?.find(({ thread }) => thread === root.seq)?.replies ?? [];
      yield [`stored unread replies of ${name}`, replies.join(), unread.map(({ seq }) => seq).join()];
    }
  }
}

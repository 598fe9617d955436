// Describes where a list of messages is scrolled to, in a form that survives a reload and new messages.

/**
 * `position` is that of the first row on screen, whose lower edge is `offset` pixels below the top of the list. A row
 * can gain or lose a divider at its upper edge. `last` is the last row, if the list was following its end.
 * @typedef {{position: number, offset: number, last?: number}} Anchor
 */

/** @type {(row: Element | undefined) => number} */
export const position_of = (row) => Number(row?.getAttribute("data-position") ?? 0);

/**
 * Returns the rows that a server can send again. Notes for this user have positions with a fraction.
 * @type {(list: Element) => Element[]}
 */
const stored_rows = (list) => [...list.querySelectorAll('li[data-position]:not([data-position*="."])')];

/**
 * @param {Element} list
 * @returns {Element | undefined}
 */
export function first_visible_row(list) {
  const { top } = list.getBoundingClientRect();
  const rows = stored_rows(list);
  // A list is usually near its end.
  return rows[rows.findLastIndex((row) => row.getBoundingClientRect().bottom <= top) + 1];
}

/** @type {(list: Element, row: Element) => number} */
const offset_of = (list, row) => row.getBoundingClientRect().bottom - list.getBoundingClientRect().top;

/**
 * @param {Element} list
 * @param {boolean} is_following
 * @returns {Anchor | undefined} Nothing if the list is empty or hidden.
 */
export function anchor_of(list, is_following) {
  const row = first_visible_row(list);
  const last = is_following ? position_of(stored_rows(list).at(-1)) : undefined;
  return row && { position: position_of(row), offset: offset_of(list, row), last };
}

/**
 * @param {Element} list
 * @param {Element} row The anchor's row, or the next one if that is gone.
 * @param {Anchor} anchor
 * @returns {boolean} Whether the list is at its end now.
 */
export function scroll_to_anchor(list, row, { offset, last }) {
  const is_unchanged = last === position_of(stored_rows(list).at(-1));
  list.scrollTop = is_unchanged ? list.scrollHeight : list.scrollTop + offset_of(list, row) - offset;
  return list.scrollHeight - list.scrollTop - list.clientHeight < 2;
}

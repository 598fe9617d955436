// The reference model of the browser's history: what each entry showed when the user left it.

/** @typedef {import("./observer.mjs").Frame} Frame */
/** `changes` counts what others had posted or deleted by then. @typedef {Frame & {changes: number}} Place */

const PANES = { room: false, panel: true };

/** @type {(frame: Frame, is_in_panel: boolean) => string[]} */
const clear_labels = ({ visible }, is_in_panel) =>
  visible.filter((row) => row.is_in_panel === is_in_panel && row.is_clear).map(({ label }) => label);

/**
 * @param {Place | undefined} before
 * @param {Frame} now
 * @param {import("./model.mjs").Model} model
 * @returns {Generator<import("./counts.mjs").Count>} What must be the same now that the user is at the entry again.
 */
export function* same_place(before, now, model) {
  // The user has passed the entry too quickly to see it, or the window had another size.
  if (!before || before.width !== now.width) return;
  yield ["the view", now.view, before.view];
  yield ["the search", now.search, before.search];
  if (before.root !== "loading") yield ["the thread", now.root, before.root];
  for (const [pane, is_in_panel] of Object.entries(PANES)) {
    const labels = clear_labels(before, is_in_panel).filter((label) => !model.messages.get(label).is_deleted);
    const shown = now.visible.filter((row) => row.is_in_panel === is_in_panel).map(({ label }) => label);
    // A list that was at its end stays there if its rows or the bars around it have changed in height meanwhile.
    const is_still_at_end =
      before.changes !== model.changes && before.at_end[pane] && now.at_end[pane] && shown.at(-1) === labels.at(-1);
    if (labels.length) yield [`${labels[0]} is in the ${pane}`, shown.includes(labels[0]) || is_still_at_end, true];
  }
}

// Finds Markdown tables in a message's markup, where the server leaves them as text. This module has no DOM dependencies.

/** The most cells that are laid out for one message. A table that does not fit stays text. */
export const CELLS_MAX = 2000;
const PIPE = /(?<!\\)\|/;

/** @typedef {import("./markup.js").MarkupNode} MarkupNode */
/** @typedef {MarkupNode[]} Cell */
/**
 * The first row is the header. No other row has more cells.
 * @typedef {{alignments: ("start" | "center" | "end")[], rows: Cell[][]}} Table
 */

/** @type {(node: MarkupNode) => boolean} */
export const is_block = (node) => typeof node === "object" && ["code_block", "quote", "list"].includes(node.type);

/**
 * Splits nodes wherever their top-level text has a separator.
 * @param {MarkupNode[]} nodes
 * @param {string | RegExp} separator
 * @returns {MarkupNode[][]}
 */
function split(nodes, separator) {
  /** @type {MarkupNode[][]} */
  const parts = [[]];
  for (const node of nodes) {
    (typeof node === "string" ? node.split(separator) : [node]).forEach((piece, index) => {
      if (index) parts.push([]);
      if (piece) parts[parts.length - 1].push(piece);
    });
  }
  return parts;
}

/**
 * @param {MarkupNode} node
 * @returns {MarkupNode} The node with a pipe for each escaped pipe.
 */
function unescaped(node) {
  if (typeof node === "string") return node.replaceAll("\\|", "|");
  const { text, children, content } = node;
  return {
    ...node,
    text: text?.replaceAll("\\|", "|"),
    children: children?.map(unescaped),
    content: content?.map(unescaped),
  };
}

/** @type {(cell: Cell) => Cell} */
const trimmed = (cell) =>
  cell
    .map((node, index) => (typeof node === "string" && index === 0 ? node.trimStart() : node))
    .map((node, index) => (typeof node === "string" && index === cell.length - 1 ? node.trimEnd() : node))
    .filter(Boolean);

/**
 * @param {MarkupNode[]} [line]
 * @returns {Cell[]} Its cells, or none if it is not a row. The pipes at its ends are optional.
 */
function cells_of(line = []) {
  const cells = split(line, PIPE).map(trimmed);
  if (cells.length < 2) return [];
  return cells.slice(cells[0].length ? 0 : 1, cells.at(-1)?.length ? undefined : -1).map((cell) => cell.map(unescaped));
}

/**
 * @param {MarkupNode[][]} lines
 * @param {number} start
 * @returns {Table | undefined} The table whose header is at `start`.
 */
function table_at(lines, start) {
  const rules = cells_of(lines[start + 1]).map((cell) => (cell.length === 1 ? String(cell[0]) : ""));
  if (!rules.length || !rules.every((rule) => /^:?-+:?$/.test(rule))) return undefined;
  const rows = [cells_of(lines[start])];
  if (rows[0].length !== rules.length) return undefined;
  for (;;) {
    const row = cells_of(lines[start + rows.length + 1]);
    // Other renderers drop surplus cells. Here, such a line stays text.
    if (!row.length || row.length > rules.length) break;
    rows.push(row);
  }
  return {
    rows,
    alignments: rules.map((rule) => (!rule.endsWith(":") ? "start" : rule[0] === ":" ? "center" : "end")),
  };
}

/**
 * Replaces the lines of each table with a node of the type `table`, which only the web UI has.
 * @param {MarkupNode[]} nodes
 * @returns {MarkupNode[]}
 */
export function with_tables(nodes) {
  if (!nodes.some((node) => typeof node === "string" && node.includes("|"))) return nodes;
  // The server omits the line breaks around a block.
  const spaced = nodes.flatMap((node) => (is_block(node) ? ["\n", node, "\n"] : [node]));
  const lines = split(spaced, "\n");
  /** @type {MarkupNode[]} */
  const result = [];
  let cells_left = CELLS_MAX;
  let is_after_text = false;
  for (let start = 0; start < lines.length;) {
    const table = table_at(lines, start);
    const end = start + (table ? table.rows.length + 1 : 1);
    const size = table ? table.rows.length * table.alignments.length : Infinity;
    if (size <= cells_left) {
      cells_left -= size;
      result.push({ type: "table", table });
      is_after_text = false;
    } else {
      for (const line of lines.slice(start, end)) {
        const is_text = !line.some(is_block);
        if (is_text && is_after_text) result.push("\n");
        line.forEach((node) => result.push(node));
        is_after_text = is_text;
      }
    }
    start = end;
  }
  return cells_left < CELLS_MAX ? result : nodes;
}

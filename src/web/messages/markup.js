// Turns a message's text into DOM nodes. The server parses Markdown, and sends the result as `markup`.

import { button, copier, make } from "../base/dom.js";
import { link, rich } from "../base/rich.js";
import { has_columns } from "./paste.js";
import { with_tables } from "./tables.js";

/** Longer code and text is folded. The style sheet has the same numbers. */
const CODE_LINES = 12;
const TEXT_LINES = 30;
/** A longer text wraps into more lines than that. */
const TEXT_LENGTH = 4000;

/**
 * @typedef {string | {type: string, text?: string, url?: string, ordered?: boolean, number?: number,
 *   children?: MarkupNode[], content?: MarkupNode[], table?: import("./tables.js").Table}} MarkupNode
 */
/**
 * `id` identifies the message, and `blocks` counts its foldable parts.
 * @typedef {{me: string, id: string, blocks: number, is_in_link?: boolean}} Context
 */

/** The parts that the user has expanded. They stay so when their row is drawn again. @type {Set<string>} */
export const expanded = new Set();

/**
 * Returns a message's text without its markers, except those that reverse its meaning.
 * @param {{text?: string, markup?: MarkupNode[]}} message
 * @returns {string}
 */
export function plain_text_of({ text = "", markup }) {
  const parts = markup?.map((node) => {
    if (typeof node === "string") return node;
    const inside = plain_text_of({ text: node.text, markup: node.type === "italic" ? node.content : node.children });
    return ["code_block", "quote", "item"].includes(node.type) ? ` ${inside} ` : inside;
  });
  return parts?.join("") ?? text;
}

/**
 * Returns the blocks of a message: its text, divided by its code.
 * @param {{room: number, position: number, title?: string, text?: string, markup?: MarkupNode[]}} message
 * @param {string} me
 * @returns {HTMLElement[]}
 */
export function message_blocks({ room, position, title, text = "", markup }, me) {
  const context = { me, id: `${room}:${position}`, blocks: 0 };
  const nodes = [...(title ? [text ? `${title}: ` : title] : []), ...with_tables(markup ?? (text ? [text] : []))];
  /** @type {MarkupNode[][]} */
  const runs = [];
  /** @type {(node: MarkupNode | undefined) => boolean} */
  const is_code = (node) => typeof node === "object" && node.type === "code_block";
  nodes.forEach((node, n) =>
    n && !is_code(node) && !is_code(nodes[n - 1]) ? runs.at(-1)?.push(node) : runs.push([node]),
  );
  return runs.flatMap((run) => {
    if (is_code(run[0])) return /** @type {HTMLElement[]} */ (render(run, context));
    const block = make("div", { class: "text", dir: "auto" }, ...render(run, context));
    block.classList.toggle("columns", has_columns(block.textContent));
    const more = fold(block, TEXT_LINES, context, block.textContent.length > TEXT_LENGTH);
    return more ? [block, make("div", { class: "below" }, more)] : [block];
  });
}

/**
 * @param {MarkupNode[]} nodes
 * @param {Context} context
 * @returns {(string | HTMLElement)[]}
 */
export function render(nodes, context) {
  return nodes.flatMap((node) => {
    if (typeof node === "string") return context.is_in_link ? [node] : rich(node, context.me);
    const { type, text = "", url = "", children } = node;
    if (type === "code") return [make("code", { dir: "auto" }, text)];
    if (type === "code_block") return [code_block(text, context)];
    if (node.table) return [table(node.table, context)];
    if (type === "link") return named_link(url, render(children ?? [], { ...context, is_in_link: true }));
    const inside = render(children ?? node.content ?? [text], context);
    if (type === "bold") return [make("strong", {}, ...inside)];
    if (type === "italic") return [make("em", {}, ...inside)];
    if (type === "strikethrough") return [make("s", {}, ...inside)];
    if (type === "quote") return [make("blockquote", {}, ...inside)];
    if (type === "list") return [make(node.ordered ? "ol" : "ul", {}, ...inside)];
    return type === "item" ? [make("li", { value: node.number }, ...inside)] : inside;
  });
}

/**
 * @param {import("./tables.js").Table} table
 * @param {Context} context
 * @returns {HTMLElement} A table that scrolls sideways, also by keyboard.
 */
function table({ alignments, rows }, context) {
  const [head, ...body] = rows.map((cells, row) => {
    const elements = cells.map((cell, column) => {
      const is_header = row === 0 && cell.length > 0;
      const attributes = { scope: is_header && "col", "data-align": alignments[column] };
      return make(is_header ? "th" : "td", attributes, ...render(cell, context));
    });
    return make("tr", {}, ...elements);
  });
  const content = make("table", {}, make("thead", {}, head), make("tbody", {}, ...body));
  return make("div", { class: "text-table", role: "group", "aria-label": "Table", tabindex: 0 }, content);
}

/**
 * A link's text could claim another destination, so its host is shown next to it.
 * @param {string} url
 * @param {(string | HTMLElement)[]} label
 * @returns {(string | HTMLElement)[]}
 */
function named_link(url, label) {
  if (!/^(https?:\/\/|mailto:)/i.test(url) || !URL.canParse(url)) return [...label, ` (${url})`];
  const { host, pathname } = new URL(url);
  const anchor = link(make("span", {}, ...(label.length ? label : [url])), url, { title: url });
  const is_revealed = [url, host ? url : pathname].includes(anchor.textContent);
  return is_revealed ? [anchor] : [anchor, make("bdi", { class: "small" }, ` (${host || pathname})`)];
}

/**
 * @param {string} text
 * @param {Context} context
 * @returns {HTMLElement}
 */
function code_block(text, context) {
  const lines = make("pre", { dir: "ltr", tabindex: 0 }, ...rich(text, ""));
  const footer = make("div", { class: "code-actions" }, fold(lines, CODE_LINES, context), copier("Copy", text));
  return make("div", { class: "pasted" }, lines, footer);
}

/**
 * Folds a block if it has too many lines, and returns the button that unfolds it.
 * @param {HTMLElement} block
 * @param {number} lines_max
 * @param {Context} context
 * @param {boolean} [is_long] Folds it even if it has few lines.
 * @returns {HTMLElement | null}
 */
function fold(block, lines_max, context, is_long = false) {
  const rows = block.querySelectorAll("tr").length;
  const count = block.textContent.split("\n").length + Math.max(0, rows - 1);
  if (count <= lines_max && !is_long) return null;
  const key = `${context.id}:${(context.blocks += 1)}`;
  /** @type {() => void} */
  const show = () => {
    block.classList.toggle("folded", !expanded.has(key));
    toggle.textContent = expanded.has(key) ? "Show less" : count > lines_max ? `Show all ${count} lines` : "Show all";
  };
  const toggle = button(
    "",
    () => {
      if (!expanded.delete(key)) expanded.add(key);
      show();
    },
    { "data-action": "expand" },
  );
  show();
  return toggle;
}

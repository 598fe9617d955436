// Creates the elements of a message box. The room and the thread panel each have one.

import { make } from "../base/dom.js";
import { icon } from "../base/icons.js";

/**
 * @param {HTMLElement} form
 * @param {string} prefix Starts the id of each element.
 * @returns {{text: HTMLTextAreaElement, picker: HTMLInputElement} &
 *   Record<"suggestions" | "context" | "cancel" | "staged" | "attach" | "emoji" | "advice", HTMLElement>}
 */
export function create_box(form, prefix) {
  /** @type {(tag: string, name: string, attributes: Record<string, any>, ...inside: (Node | string)[]) => HTMLElement} */
  const part = (tag, name, attributes, ...inside) =>
    make(tag, { id: prefix + name, class: `box-${name}`, ...attributes }, ...inside);
  /** @type {(label: string) => Record<string, any>} */
  const tool = (label) => ({ type: "button", "aria-label": label, title: label });
  const text = part("textarea", "text", {
    rows: 1,
    autocomplete: "off",
    "aria-label": "Message",
    "aria-autocomplete": "list",
    "aria-controls": `${prefix}suggestions`,
    "aria-describedby": `${prefix}context`,
  });
  const parts = {
    text: /** @type {HTMLTextAreaElement} */ (text),
    picker: /** @type {HTMLInputElement} */ (part("input", "picker", { type: "file", multiple: true, hidden: true })),
    suggestions: part("ul", "suggestions", { role: "listbox", "aria-label": "Suggestions", hidden: true }),
    context: part("p", "context", { hidden: true }),
    cancel: part("button", "cancel", { type: "button", hidden: true }, "Cancel"),
    staged: part("ul", "staged", { "aria-label": "Attached files", hidden: true }),
    attach: part("button", "attach", tool("Attach files"), icon("attach")),
    emoji: part("button", "emoji", tool("Insert an emoji"), icon("react")),
    advice: part("p", "advice", { role: "status" }),
  };
  const { suggestions, context, cancel, staged, attach, picker, emoji, advice } = parts;
  const send = part("button", "send", { ...tool("Send"), type: "submit" }, icon("send"));
  const above = make("div", { class: "box-above" }, context, cancel);
  form.prepend(suggestions, make("div", { class: "field" }, above, staged, attach, picker, text, emoji, send), advice);
  return parts;
}

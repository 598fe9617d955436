// Elements, made from values and texts: what others wrote is never markup.

import { mentions_of } from "../talk/mentions.js";

/** @param {string} id */
export const at = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @typedef {Node | string | false | null | undefined} Part */

/**
 * An element with properties and attributes, and what is in it.
 * @param {string} tag @param {Record<string, any>} [has] @param {...Part} inside
 */
export function make(tag, has = {}, ...inside) {
  return fill(document.createElement(tag), has, inside);
}

/** The same for pictures. @param {string} tag @param {Record<string, any>} [has] @param {...Part} inside */
export function shape(tag, has = {}, ...inside) {
  return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), has, inside);
}

/** @template {Element} E @param {E} element @param {Record<string, any>} has @param {Part[]} inside @returns {E} */
function fill(element, has, inside) {
  for (const [name, value] of Object.entries(has)) {
    if (value === null || value === undefined || value === false) continue;
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else element.setAttribute(name, value === true ? "" : String(value));
  }
  element.append(.../** @type {(Node | string)[]} */ (inside.filter((part) => part !== null && part !== undefined && part !== false)));
  return element;
}

/** A button that says what it does. @param {string} name @param {() => void} does @param {Record<string, any>} [has] */
export const button = (name, does, has = {}) => make("button", { type: "button", onclick: does, ...has }, name);

let is_pressed = false;
addEventListener("pointerdown", () => (is_pressed = true), true);
// The click comes after it.
for (const end of ["pointerup", "pointercancel"]) addEventListener(end, () => setTimeout(() => (is_pressed = false)), true);

/** Whether somebody is pressing something: what is under the finger must stay. */
export const is_busy = () => is_pressed;

/** What an address says, as people read it. @param {string} text */
export function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** A button that copies a text, and says so. @param {string} name @param {string} text @param {Record<string, any>} [has] */
export function copier(name, text, has = {}) {
  const copy = async () => {
    if (navigator.clipboard) await navigator.clipboard.writeText(text).catch(() => {});
    else {
      // Where the page isn't encrypted.
      const field = /** @type {HTMLTextAreaElement} */ (make("textarea", { class: "unseen" }));
      field.value = text;
      (document.querySelector("dialog[open]") ?? document.body).append(field);
      field.select();
      document.execCommand("copy");
      field.remove();
    }
    press.textContent = "Copied";
    setTimeout(() => (press.textContent = name), 1000);
  };
  const press = button(name, copy, has);
  return press;
}

const ICONS = {
  search: "M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9m3.2 7.7 3.3 3.3",
  lock: "M4 7.5h8v6H4zm1.5 0V5a2.5 2.5 0 0 1 5 0v2.5",
  close: "m4 4 8 8m0-8-8 8",
  room: "M3 4.5h10M3 8h10M3 11.5h6",
};

/** @param {keyof typeof ICONS} name */
export const icon = (name) => shape("svg", { viewBox: "0 0 16 16", "aria-hidden": "true" }, shape("path", { d: ICONS[name] }));

const LINK = /\bhttps?:\/\/[^\s<>"]+[^\s<>".,;:!?)\]}']/g;

/** A text with its links, and with the reader's name marked unless `me` is empty. @param {string} text @param {string} me */
export function rich(text, me) {
  const parts = [];
  let from = 0;
  for (const found of text.matchAll(LINK)) {
    // A bracket that was opened in it belongs to it.
    const end = found.index + found[0].length;
    const address = text[end] === ")" && found[0].lastIndexOf("(") > found[0].lastIndexOf(")") ? `${found[0]})` : found[0];
    parts.push(...mentions(text.slice(from, found.index), me), link(address, address));
    from = found.index + address.length;
  }
  return [...parts, ...mentions(text.slice(from), me)];
}

/** A way out of the page. @param {string} name @param {string} address @param {Record<string, any>} [has] */
export const link = (name, address, has = {}) => make("a", { href: address, target: "_blank", rel: "noopener noreferrer", ...has }, name);

/** @param {string} text @param {string} me */
function mentions(text, me) {
  let from = 0;
  const parts = (me ? mentions_of(text, me) : []).flatMap(({ start, end }) => {
    const before = text.slice(from, start);
    from = end;
    return [before, make("span", { class: "name-of-you" }, text.slice(start, end))];
  });
  return [...parts, text.slice(from)];
}

/** A text in which some words are marked. @param {string} text @param {string[]} words */
export function marked(text, words) {
  const wanted = words.filter(Boolean).map((word) => word.replace(/[.*+?^${}()|[\]\\]/g, "\\$&"));
  if (!wanted.length) return [text];
  return text.split(new RegExp(`(${wanted.join("|")})`, "gi")).map((part, n) => (n % 2 ? make("mark", {}, part) : part));
}

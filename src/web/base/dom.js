// Elements, made from values and texts: what others wrote is never markup.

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

/** Returns a row's click handler, which spares its controls and a selection of its text. @param {() => void} open */
export const row_click = (open) => (/** @type {{target: Element}} */ { target }) => target.closest("a, button") || String(getSelection()) || open();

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

/** @param {string} text */
export async function copy_text(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text).catch(() => {});
  // Where the page isn't encrypted.
  const [focused, field] = [document.activeElement, /** @type {HTMLTextAreaElement} */ (make("textarea", { class: "unseen" }))];
  field.value = text;
  (document.querySelector("dialog[open]") ?? document.body).append(field);
  field.select();
  document.execCommand("copy");
  field.remove();
  if (focused instanceof HTMLElement) focused.focus();
}

/** A button that copies a text, and says so. @param {string} name @param {string} text @param {Record<string, any>} [has] */
export function copier(name, text, has = {}) {
  const copy = async () => {
    await copy_text(text);
    press.textContent = "Copied";
    setTimeout(() => (press.textContent = name), 1000);
  };
  const press = button(name, copy, has);
  return press;
}

/** Tells a screen reader something once. @param {string} text */
export const announce = (text) => at("announcements").replaceChildren(make("p", {}, text));

/** Sets an element's children without moving those that stay, so that they keep the focus. @param {Element} parent @param {Element[]} children */
export function set_children(parent, children) {
  const wanted = new Set(children);
  for (const child of [...parent.children]) if (!wanted.has(child)) child.remove();
  let next = parent.firstElementChild;
  for (const child of children) {
    if (child === next) next = child.nextElementSibling;
    else parent.insertBefore(child, next);
  }
}

/** Whether a key belongs to an input method. Safari ends the composition before it reports Enter. @param {KeyboardEvent} event */
export const is_composing = (event) => event.isComposing || event.keyCode === 229;

/** Whether the views are shown one at a time, as on a phone. */
export const is_narrow = () => matchMedia("(max-width: 699px)").matches;

/** Whether the user types on a screen, whose keyboard covers the messages. */
export const is_touch = () => matchMedia("(pointer: coarse)").matches;

/** A button for what can't be undone, which is pressed twice. @param {string} name @param {() => void} does @param {Record<string, any>} [has] */
export function confirming(name, does, has = {}) {
  const question = `Confirm ${name.toLowerCase()}`;
  const press = button(name, () => {
    if (press.textContent === question) return does();
    press.textContent = question;
  }, { onblur: () => (press.textContent = name), onpointerleave: (/** @type {PointerEvent} */ event) => event.pointerType === "mouse" && (press.textContent = name), ...has });
  return press;
}

/** A text in which ranges are marked. @param {string} text @param {[number, number][]} ranges in order, without overlaps */
export function marked(text, ranges) {
  const parts = ranges.flatMap(([start, end], n) => [text.slice(ranges[n - 1]?.[1] ?? 0, start), make("mark", {}, text.slice(start, end))]);
  return [...parts, text.slice(ranges.at(-1)?.[1] ?? 0)];
}

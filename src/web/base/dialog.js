// What lies over the page: one dialog at a time, which is gone when it is closed.

import { button, make } from "./dom.js";
import { icon } from "./icons.js";

/** @param {string} title @param {...import("./dom.js").Part} inside */
export function dialog(title, ...inside) {
  const close = make("button", { type: "button", "aria-label": "Close", onclick: () => box.close() }, icon("close"));
  return open(title, "box forms", make("header", {}, make("h2", {}, title), close), ...inside);
}

/** One that has a form of its own. @param {string} title @param {string} kind @param {...import("./dom.js").Part} inside */
export function open(title, kind, ...inside) {
  box.close();
  box.className = kind;
  box.setAttribute("aria-label", title);
  box.replaceChildren(...inside.filter((part) => part instanceof Node));
  box.showModal();
  // On the close button, a space that was meant for the message box would dismiss the dialog unread.
  /** @type {HTMLElement} */ (box.querySelector("[data-focus]") ?? box).focus();
  return box;
}

const box = /** @type {HTMLDialogElement} */ (document.body.appendChild(make("dialog", { tabindex: -1 })));
// By then another may be open.
box.addEventListener("close", () => box.open || box.replaceChildren());
// Chromium returns the focus to a text field without its caret, and then discards what is typed.
new MutationObserver(() => {
  const field = document.activeElement;
  if (!box.open && field instanceof HTMLTextAreaElement) field.setSelectionRange(field.selectionStart, field.selectionEnd);
}).observe(box, { attributeFilter: ["open"] });
// Beside it is out of it.
box.addEventListener("click", (event) => event.target === box && box.className !== "welcome" && box.close());
box.addEventListener("cancel", (event) => box.className === "welcome" && event.preventDefault());

/** A question lists this many names. */
const NAMED_MAX = 8;

/**
 * Asks before a destructive action. Within a dialog, the question replaces its content until it is answered.
 * @param {string} title Names the action and its target.
 * @param {(string | HTMLElement)[]} effects What the action ends.
 * @param {string} label
 * @param {() => unknown} run
 */
export function confirm_action(title, effects, label, run) {
  if (box.querySelector(".question")) box.close();
  const covered = box.open ? [...box.querySelectorAll(":scope > :not([hidden])")] : [];
  const opener = document.activeElement;
  /** @type {(is_confirmed: boolean) => void} */
  const answer = (is_confirmed) => {
    question.remove();
    covered.forEach((part) => part.removeAttribute("hidden"));
    if (!covered.length) box.close();
    else if (opener instanceof HTMLElement) opener.focus();
    if (is_confirmed) run();
  };
  const text = make("div", { id: "question-effects" }, ...effects.map((it) => (typeof it === "string" ? make("p", {}, it) : it)));
  const buttons = [button("Cancel", () => answer(false)), button(label, () => answer(true), { class: "destructive" })];
  // The focus is on no button, so that a second Enter confirms nothing.
  const attributes = { class: "question", role: "group", "aria-label": title, "aria-describedby": text.id, tabindex: -1 };
  const question = make("div", attributes, make("h2", {}, title), text, make("p", { class: "buttons" }, ...buttons));
  covered.forEach((part) => part.setAttribute("hidden", ""));
  if (covered.length) box.append(question);
  else open(title, "box forms", question);
  question.focus();
}

/**
 * @param {string} label
 * @param {string[]} names
 * @returns {HTMLElement[]} A list for a question, or nothing if there are no names.
 */
export function named_list(label, names) {
  const shown = names.length > NAMED_MAX ? [...names.slice(0, NAMED_MAX), `and ${names.length - NAMED_MAX} more`] : names;
  const items = shown.map((name) => make("li", {}, make("bdi", {}, name)));
  return names.length ? [make("h3", {}, label), make("ul", {}, ...items)] : [];
}

/** Closes what is open, if it is of that kind. @param {string} kind */
export const close = (kind) => box.className === kind && box.close();

/** @param {string} kind */
export const is_open = (kind) => box.open && box.className === kind;

/**
 * A field with its label, a button, and a place for what is wrong. `does` gives that, a confirmation, or nothing.
 * @param {string} label @param {string} name @param {Record<string, any>} has @param {(value: string) => Promise<Node | string | void> | string | void} does
 */
export function field(label, name, has, does) {
  const control = /** @type {HTMLInputElement} */ (make("input", { autocomplete: "off", ...has }));
  const fault = make("p", { class: "fault", role: "alert" });
  const submit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    fault.replaceChildren((await does(has.type === "password" ? control.value : control.value.trim())) ?? "");
  };
  return make("form", { class: "field-form", onsubmit: submit }, labeled(label, control), make("button", {}, name), fault);
}

/** A control below its label. @param {string} label @param {HTMLElement} control */
export const labeled = (label, control) => make("label", {}, make("span", {}, label), control);

/** @param {Record<string, any>} has */
export const input = (has) => /** @type {HTMLInputElement} */ (make("input", { autocomplete: "off", autocapitalize: "none", spellcheck: "false", ...has }));

/** A choice among values, each with its label. @param {(string | number)[][]} options @param {string | number} [chosen] @param {Record<string, any>} [has] */
export const select = (options, chosen, has = {}) => /** @type {HTMLSelectElement} */ (
  make("select", has, ...options.map(([value, label]) => make("option", { value, selected: value === chosen }, String(label)))));

/**
 * A form with several controls, its button, and a place for the error that `does` returns.
 * @param {import("./dom.js").Part[]} controls @param {string} name @param {() => Promise<string | void> | string | void} does
 */
export function form(controls, name, does) {
  const [press, fault] = [make("button", {}, name), make("p", { class: "fault", role: "alert" })];
  let is_running = false;
  const submit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    if (is_running) return;
    is_running = true;
    fault.textContent = (await does()) ?? "";
    is_running = false;
  };
  return make("form", { class: "wide-form", onsubmit: submit }, ...controls, press, fault);
}

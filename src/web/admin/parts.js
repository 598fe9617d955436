// What the lists and forms of accounts, invitations and tokens share.

import { LIMITS } from "../base/definitions.js";
import { input } from "../base/dialog.js";
import { confirming, copier, make } from "../base/dom.js";
import { bytes_of } from "../base/store.js";
import { BASE } from "../base/site.js";

/** @import { Change } from "../client/protocol.js" */
/** @import { IdentityRequest, OwnershipRequest } from "../client/protocol/requests.js" */

export const DAY_MS = 86_400_000;
export const PASSWORD_FIELD = {
  type: "password",
  minlength: LIMITS.PASSWORD_BYTES.min,
  maxlength: LIMITS.PASSWORD_BYTES.max,
  required: true,
  autocomplete: "new-password",
};

/** @type {(request: OwnershipRequest) => Change<"ownership">} */
export const ownership = (request) => ({ type: "ownership", request });

/** @type {(request: IdentityRequest) => Change<"identity">} */
export const identity = (request) => ({ type: "identity", request });

/**
 * @param {import("../client/chat.js").Chat} chat
 * @returns {Promise<boolean>} Whether the cluster's feature level is too low for `ownership` requests.
 */
export async function lacks_ownership(chat) {
  return (await chat.ask(ownership("departures"))).code === "not_yet";
}

/** @type {(count: number, noun: string) => string} */
export const counted = (count, noun) => `${count} ${noun}${count === 1 ? "" : "s"}`;

/** @type {(label: string, section: string, attributes?: object) => HTMLElement} */
export const settings_link = (label, section, attributes = {}) =>
  make("a", { href: `${BASE}?view=settings&section=${section}`, "data-route": true, ...attributes }, label);

/**
 * @param {string} label
 * @param {string} hint
 * @param {boolean} [checked]
 * @returns {{box: HTMLInputElement, element: HTMLElement}}
 */
export function checkbox(label, hint, checked = false) {
  const box = input({ type: "checkbox", autocomplete: null, checked });
  const text = make("span", {}, label, " ", make("span", { class: "small" }, hint));
  return { box, element: make("div", { class: "option" }, make("label", {}, box, text)) };
}

/** @type {(text: string) => HTMLElement[]} */
export const copyable = (text) => [make("code", {}, text), copier("Copy", text, { class: "plain" })];

/** @type {(time: number) => string} */
export const date = (time) => new Date(time).toLocaleDateString("en-GB", { dateStyle: "medium" });

/**
 * @param {string} key In hexadecimal.
 * @returns {string}
 */
export function encode_token(key) {
  const base64 = btoa(String.fromCharCode(...bytes_of(key)));
  return `syncnet_${base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")}`;
}

/** A list that the server provides, and that is requested again after each change. */
export class ServerList {
  #list = make("ul", { class: "listing", tabindex: -1 });
  #status = make("p", { class: "small", role: "status" }, "Loading…");
  element = make("div", {}, this.#list, this.#status);
  #chat;
  #load;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {() => Promise<HTMLElement[] | string>} load Returns the rows, or the text to show instead.
   */
  constructor(chat, load) {
    this.#chat = chat;
    this.#load = load;
    queueMicrotask(() => this.reload());
  }

  /** @returns {Promise<void>} */
  async reload() {
    const rows = await this.#load();
    const had_focus = this.#list.contains(document.activeElement);
    this.#list.replaceChildren(...(typeof rows === "string" ? [] : rows));
    this.#status.className = "small";
    this.#status.textContent = typeof rows === "string" ? rows : "";
    if (had_focus) this.#list.focus();
  }

  /**
   * Returns a button that requests a change after a second press.
   * @param {string} label
   * @param {Change} request
   * @returns {HTMLElement}
   */
  action(label, request) {
    /** @type {() => Promise<void>} */
    const run = async () => {
      const error = await this.#chat.change(request);
      if (error) Object.assign(this.#status, { className: "fault", textContent: error });
      else await this.reload();
    };
    return confirming(label, run, { class: "plain" });
  }
}

/**
 * Returns a row with a name, facts below it, and actions.
 * @param {string} name
 * @param {unknown[]} facts Those that are not truthy are left out.
 * @param {...(HTMLElement | false)} actions
 * @returns {HTMLElement}
 */
export function entry(name, facts, ...actions) {
  const details = make("div", { class: "small" }, facts.filter(Boolean).join(" · "));
  return make("li", {}, make("div", { class: "entry" }, make("b", {}, make("bdi", {}, name)), details), ...actions);
}

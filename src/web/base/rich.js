// Shows plain text with its links, mentions and room names.

import { POSSIBLE_MENTION, mentions_of } from "../client/mentions.js";
import { make } from "./dom.js";
import { find_links } from "./links.js";
import { BASE, local_address } from "./site.js";

/** A word that starts with `#`, without the punctuation after it. */
const ROOM = /(?<=^|[\s(])(#\S*[^\s.,:;!?)'"’”])/u;

/** @type {(name: string) => string | undefined} */
let find_room = () => undefined;

/** @param {typeof find_room} find Returns the name of the room that a `#name` means, if the user can read one. */
export function link_rooms(find) {
  find_room = find;
}

/**
 * Returns a link. It opens in a new tab, unless it leads to this cluster.
 * @param {string | Node} content
 * @param {string} url
 * @param {Record<string, any>} [attributes]
 * @returns {HTMLElement}
 */
export function link(content, url, attributes = {}) {
  const href = local_address(url);
  const target = href ? { href, "data-route": true } : { href: url, target: "_blank", rel: "noopener noreferrer" };
  return make("a", { ...target, ...attributes }, content);
}

/**
 * Links and mentions have their own direction, so they do not decide that of the text.
 * @param {string} text
 * @param {string} me The name to highlight. If it is empty, mentions are left alone, as in code.
 * @returns {(string | HTMLElement)[]}
 */
export function rich(text, me) {
  let from = 0;
  const parts = find_links(text).flatMap(([start, end]) => {
    const [before, url] = [text.slice(from, start), text.slice(start, end)];
    from = end;
    return [...with_mentions(before, me), link(url, url, { dir: "ltr" })];
  });
  return [...parts, ...with_mentions(text.slice(from), me)];
}

/**
 * @param {string} text
 * @param {string} me
 * @returns {(string | HTMLElement)[]}
 */
function with_mentions(text, me) {
  if (!me) return [text];
  let from = 0;
  const parts = mentions_of(text, me).flatMap(({ start, end }) => {
    const before = text.slice(from, start);
    from = end;
    return [...isolate_names(before), make("bdi", { class: "name-of-you" }, text.slice(start, end))];
  });
  return [...parts, ...isolate_names(text.slice(from))];
}

/** @type {(text: string) => (string | HTMLElement)[]} */
const isolate_names = (text) =>
  text.split(POSSIBLE_MENTION).flatMap((part, n) => (n % 2 ? make("bdi", {}, part) : with_rooms(part)));

/** @type {(text: string) => (string | HTMLElement)[]} */
const with_rooms = (text) =>
  text.split(ROOM).map((part, n) => {
    const room = n % 2 && find_room(part);
    return room ? link(part, `${BASE}#${encodeURIComponent(room)}`, { class: "room-link", dir: "auto" }) : part;
  });

/**
 * Returns the direction of a text, from its first letter outside a mention.
 * @param {string} text
 * @returns {"ltr" | "rtl"}
 */
export function direction(text) {
  const [letter = ""] = /\p{L}/u.exec(text.replace(new RegExp(POSSIBLE_MENTION, "gu"), "")) ?? [];
  return /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc]/.test(letter) ? "rtl" : "ltr";
}

// What the browser remembers. A private window may remember nothing: then the page forgets with it.

import { BASE } from "./site.js";

/** Starts every storage key. It keeps apart clusters that a proxy serves below different paths of one origin. */
export const NAMESPACE = BASE.pathname === "/" ? "syncnet." : `syncnet:${BASE.pathname}#`;

/** @param {Storage} storage @param {string} name @param {any} otherwise */
function read(storage, name, otherwise) {
  try {
    return JSON.parse(storage.getItem(NAMESPACE + name) ?? "null") ?? otherwise;
  } catch {
    return otherwise;
  }
}

/** @param {Storage} storage @param {string} name @param {any} value */
function write(storage, name, value) {
  try {
    storage.setItem(NAMESPACE + name, JSON.stringify(value));
    return true;
  } catch {
    // It is full or forbidden.
    return false;
  }
}

/** For all tabs, until the user clears it. */
export const always = {
  get: (/** @type {string} */ name, /** @type {any} */ otherwise) => read(localStorage, name, otherwise),
  set: (/** @type {string} */ name, /** @type {any} */ value) => write(localStorage, name, value),
  remove: (/** @type {string} */ name) => localStorage.removeItem(NAMESPACE + name),
  names: (/** @type {string} */ prefix) => Object.keys(localStorage).filter((key) => key.startsWith(NAMESPACE + prefix)).map((key) => key.slice(NAMESPACE.length)),
};

/** For this tab, also after a reload. */
export const here = {
  get: (/** @type {string} */ name, /** @type {any} */ otherwise) => read(sessionStorage, name, otherwise),
  set: (/** @type {string} */ name, /** @type {any} */ value) => write(sessionStorage, name, value),
  clear: () => Object.keys(sessionStorage).filter((key) => key.startsWith(NAMESPACE)).forEach((key) => sessionStorage.removeItem(key)),
};

/** @type {(bytes: Uint8Array) => string} */
export const hexadecimal = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

/** @type {(digits: string) => number[]} */
export const bytes_of = (digits) => (digits.match(/../g) ?? []).map((byte) => parseInt(byte, 16));

/** So many random bytes, as hexadecimal digits. @param {number} count */
export const random = (count) => hexadecimal(crypto.getRandomValues(new Uint8Array(count)));

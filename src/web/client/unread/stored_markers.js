// A message number for each room, which this browser's tabs share.

import { NAMESPACE, always } from "../../base/store.js";

export class StoredMarkers {
  /** @type {Record<number, number | undefined>} */
  #markers;
  #is_storing = false;
  #name;
  #chat;

  /**
   * @param {{is_left: boolean}} chat
   * @param {string} name
   * @param {() => void} [on_change] Runs when another tab has stored them.
   */
  constructor(chat, name, on_change) {
    this.#chat = chat;
    this.#name = name;
    this.#markers = always.get(name, {});
    addEventListener("storage", ({ key }) => {
      if (key !== NAMESPACE + name) return;
      this.#markers = always.get(name, {});
      on_change?.();
    });
  }

  /**
   * @param {number} room
   * @returns {number | undefined}
   */
  get(room) {
    return this.#markers[room];
  }

  /**
   * @param {number} room
   * @param {number | undefined} seq
   */
  set(room, seq) {
    if (this.#markers[room] === seq) return;
    this.#markers[room] = seq;
    if (this.#is_storing) return;
    // A room list changes many markers at once.
    this.#is_storing = true;
    queueMicrotask(() => {
      this.#is_storing = false;
      if (!this.#chat.is_left) always.set(this.#name, this.#markers);
    });
  }

  /** Forgets all rooms. */
  clear() {
    this.#markers = {};
    always.set(this.#name, null);
  }
}

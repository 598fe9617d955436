// Writes the entries of the browser's history, and remembers what was on screen when the user left each of them.
// An entry can no longer be changed once Back has left it, so that is kept in the tab's storage, under the entry's key.

import { is_narrow } from "../base/dom.js";
import { BASE } from "../base/site.js";
import { here, random } from "../base/store.js";

/** Browsers keep 50 to 100 entries of a tab. */
const ENTRIES_MAX = 100;

/** @typedef {import("../base/anchors.js").Anchor} Anchor */
/**
 * Where the room's messages, the panel, and the list of another view are scrolled to.
 * @typedef {{messages?: Anchor, panel?: Anchor, list?: number}} Scroll
 */
/** The room's id finds it after it was renamed. @typedef {Scroll & {room?: number}} Place */
/**
 * What the previous entry shows, if that is one level up on a phone: the room list, or the same room without a panel.
 * @typedef {"" | "rooms" | "room"} Parent
 */

export class Entries {
  /** The key of the entry that is on screen. After Back, the browser is at another one already. */
  #shown = "";

  /** @returns {Parent} */
  get parent() {
    return history.state?.parent ?? "";
  }

  /** @returns {Place | undefined} What was on screen at the browser's current entry. */
  get place() {
    return here.get("places", {})[history.state?.key];
  }

  /** @param {Place} place What is on screen. */
  save(place) {
    if (!this.#shown) return;
    const others = Object.entries(here.get("places", {})).filter(([key]) => key !== this.#shown);
    here.set("places", Object.fromEntries([...others, [this.#shown, place]].slice(-ENTRIES_MAX)));
  }

  /** Forgets all places, because the cluster's history has changed. */
  reset() {
    here.set("places", null);
  }

  /**
   * @param {string} url
   * @param {Parent} parent
   */
  push(url, parent) {
    history.pushState({ parent }, "", url);
  }

  /**
   * Records that the browser's current entry is on screen. On a phone, Back leads from the first view to the room
   * list, and from a thread that a link has opened to its room.
   * @param {string} url
   * @param {string} [room] The address of the room, if a thread covers it.
   */
  show(url, room) {
    const list = `${BASE}?view=rooms`;
    if (is_narrow() && !history.state && url !== list) {
      history.replaceState({}, "", list);
      this.push(url, "rooms");
    }
    if (is_narrow() && room && this.parent === "rooms") {
      history.replaceState({ parent: "rooms" }, "", room);
      this.push(url, "room");
    }
    // A key of digits alone would not keep its order in an object.
    this.#shown = history.state?.key ?? `e${random(4)}`;
    if (url !== location.href || !history.state?.key) {
      history.replaceState({ parent: this.parent, key: this.#shown }, "", url);
    }
  }
}

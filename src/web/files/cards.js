// Keeps the cards of posted files, so that a preview or a download outlives the rows, which are redrawn often.

import { FileCard } from "./card.js";

/** Previews load within this distance of the viewport. */
const MARGIN = "600px 0px";
/** Above this, previews that are not near the viewport are freed, starting with the one seen longest ago. */
const CACHED_BYTES_MAX = 64 * 1024 * 1024;
/** More than the rows that the document has at a time. */
const CARDS_MAX = 500;

export class FileCards {
  /** By file id, the most recently seen last. @type {Map<number, FileCard>} */
  #cards = new Map();
  /** @type {WeakMap<Element, number>} */
  #ids = new WeakMap();
  #observer;
  #channel;

  /**
   * @param {import("./channel.js").FileChannel} channel
   * @param {HTMLElement} viewport
   */
  constructor(channel, viewport) {
    this.#channel = channel;
    this.#observer = new IntersectionObserver((entries) => this.#on_moved(entries), {
      root: viewport,
      rootMargin: MARGIN,
    });
  }

  /** @returns {boolean} */
  get is_downloading() {
    return [...this.#cards.values()].some((card) => card.is_downloading);
  }

  /**
   * @param {import("./attachment.js").Attachment} attachment
   * @returns {FileCard}
   */
  get(attachment) {
    let card = this.#cards.get(attachment.id);
    if (!card) {
      card = new FileCard(attachment, this.#channel, () => this.#trim());
      this.#cards.set(attachment.id, card);
      this.#ids.set(card.element, attachment.id);
      this.#observer.observe(card.element);
    }
    return card;
  }

  /** Ends all downloads. */
  cancel_downloads() {
    this.#cards.forEach((card) => card.cancel_download());
  }

  /** Forgets all cards, because the file ids have changed. */
  reset() {
    for (const [id, card] of this.#cards) this.#remove(id, card);
  }

  /** @param {IntersectionObserverEntry[]} entries */
  #on_moved(entries) {
    for (const { target, isIntersecting } of entries) {
      const id = this.#ids.get(target) ?? 0;
      const card = this.#cards.get(id);
      if (card?.element !== target) continue;
      this.#cards.delete(id);
      this.#cards.set(id, card);
      card.set_near(isIntersecting);
    }
    this.#trim();
  }

  /** Enforces the limits. */
  #trim() {
    let bytes = [...this.#cards.values()].reduce((sum, card) => sum + card.cached_bytes, 0);
    for (const [id, card] of this.#cards) {
      const is_surplus = this.#cards.size > CARDS_MAX && !card.element.isConnected && !card.is_downloading;
      if (!is_surplus && (bytes <= CACHED_BYTES_MAX || card.is_near || !card.cached_bytes)) continue;
      bytes -= card.cached_bytes;
      if (is_surplus) this.#remove(id, card);
      else card.unload();
    }
  }

  /**
   * @param {number} id
   * @param {FileCard} card
   */
  #remove(id, card) {
    card.dispose();
    this.#observer.unobserve(card.element);
    this.#cards.delete(id);
  }
}

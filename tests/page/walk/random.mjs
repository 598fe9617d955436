// Seeded random choices.

import { createHash } from "node:crypto";

export class Random {
  #seed;
  #drawn = 0;

  /** @param {string} seed */
  constructor(seed) {
    this.#seed = seed;
  }

  /** @returns {number} At least 0, and less than 1. */
  #next() {
    return createHash("sha256").update(`${this.#seed}/${this.#drawn++}`).digest().readUInt32BE() / 2 ** 32;
  }

  /** @type {(probability: number) => boolean} */
  chance = (probability) => this.#next() < probability;

  /** @type {(min: number, max: number) => number} */
  between = (min, max) => min + Math.floor(this.#next() * (max - min + 1));

  /**
   * Picks from the first list that is not empty.
   * @template T
   * @type {(...lists: T[][]) => T | undefined}
   */
  pick = (...lists) => {
    const list = lists.find(({ length }) => length) ?? [];
    return list[this.between(0, list.length - 1)];
  };

  /**
   * @template T
   * @type {(list: T[]) => T[]}
   */
  shuffle = (list) =>
    list
      .map((item) => ({ item, rank: this.#next() }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ item }) => item);
}

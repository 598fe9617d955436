// Finds emoji by name, and replaces their names in a text. This module has no DOM dependencies.

/** An emoji, its description, and its shortcodes. @typedef {[string, string, ...string[]]} Emoji */

/** Code, a URL, or a possible shortcode that is neither inside a word nor a group of an IPv6 address. */
const TOKEN = /```[^]*?```|`[^`\n]*`|:\/\/\S*|(?<![a-z0-9]):([\w+-]+):(?![a-z0-9])/gi;

export class EmojiNames {
  /** @type {Map<string, string>} */
  #by_code = new Map();

  /** @param {Emoji[]} all */
  constructor(all) {
    this.all = all;
    for (const [emoji, , ...codes] of all) codes.forEach((code) => this.#by_code.set(code, emoji));
  }

  /**
   * @param {string} text
   * @returns {string} The text with emoji in place of known shortcodes.
   */
  replace(text) {
    let end = -1;
    return text.replace(TOKEN, (token, code, start) => {
      const is_address = text[start - 1] === ":" && start !== end && /^[0-9a-f]+$/i.test(code);
      const emoji = is_address ? undefined : this.#by_code.get(code);
      if (emoji) end = start + token.length;
      return emoji ?? token;
    });
  }

  /**
   * Returns the emoji in whose name or description each typed word starts a word, the closest first.
   * @param {string} typed
   * @returns {{emoji: string, name: string}[]}
   */
  search(typed) {
    const wanted = typed.toLowerCase().replace(/^[\s:]+|[\s:]+$/g, "");
    const words = wanted.split(/[\s_]+/);
    const found = this.all.flatMap(([emoji, description, ...codes]) => {
      const own = [description, ...codes]
        .join(" ")
        .toLowerCase()
        .split(/[\s_:]+/);
      if (!words.every((word) => own.some((other) => other.startsWith(word)))) return [];
      const code = codes.find((it) => it === wanted) ?? codes.find((it) => it.startsWith(wanted));
      return [{ emoji, name: code ?? codes[0] ?? description, rank: code === wanted ? 0 : code ? 1 : 2 }];
    });
    return found.sort((a, b) => a.rank - b.rank);
  }
}

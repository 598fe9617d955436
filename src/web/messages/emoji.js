// Loads the emoji names, which the first room does not need.

import { BASE, setting } from "../base/site.js";
import { EmojiNames } from "./emoji_names.js";

let names = new EmojiNames([]);
/** @type {Promise<void> | null} */
let loading = null;

/** @returns {EmojiNames} The names. They are empty until they have loaded. */
export function emoji_names() {
  return names;
}

/** @returns {Promise<void>} */
export function load_emoji() {
  return (loading ??= fetch(new URL(setting("emoji").replace(/^\.\.\//, ""), BASE))
    .then(async (response) => void (names = new EmojiNames(await response.json())))
    .catch(() => void (loading = null)));
}

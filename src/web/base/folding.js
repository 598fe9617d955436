// Removes the differences that search and the completion of names ignore, like src/util/text/folding.rs.

/** Accents, and the vowel points of Hebrew and Arabic. */
const ACCENTS = /[\u0300-\u036f]|[\u0591-\u05bd]|[\u05c1-\u05c2]|[\u064b-\u0655]/g;
/** The letters that Unicode does not decompose. @type {Record<string, string>} */
const PLAIN = { ł: "l", ø: "o", đ: "d", æ: "ae", œ: "oe" };

/**
 * Unifies "ß" with "ss", and the two forms of sigma.
 * @type {(text: string) => string}
 */
export const fold_case = (text) => text.toLowerCase().toUpperCase().toLowerCase().replaceAll("ς", "σ");

/**
 * Folds case, width, accents and apostrophes.
 * @param {string} text
 * @returns {string}
 */
export function fold_text(text) {
  if (!/[^ -~]/.test(text)) return text.toLowerCase();
  const bare = text
    .replace(/[‘’ʼ´′]/g, "'")
    .normalize("NFKD")
    .replace(ACCENTS, "");
  return Array.from(fold_case(bare).normalize("NFC"), (letter) => PLAIN[letter] ?? letter).join("");
}

//! Removes the differences that search and the completion of names ignore. `src/web/base/folding.js` does the same.

use std::borrow::Cow;

use unicode_normalization::UnicodeNormalization;

/// Folds case, accents and apostrophes. Any change to this needs a new version of the search index format.
pub(crate) fn fold(text: &str) -> Cow<'_, str> {
    if text.is_ascii() {
        return if text.bytes().any(|byte| byte.is_ascii_uppercase()) {
            text.to_ascii_lowercase().into()
        } else {
            text.into()
        };
    }
    let chars = text.chars().map(|c| if matches!(c, '‘' | '’' | 'ʼ' | '´' | '′') { '\'' } else { c }).nfkd();
    // The detour through upper case unifies "ß" with "ss", and the two forms of sigma.
    let chars = chars.filter(|c| !is_accent(*c)).flat_map(char::to_lowercase).flat_map(char::to_uppercase);
    let mut folded = String::with_capacity(text.len());
    for c in chars.flat_map(char::to_lowercase).nfc() {
        // Unicode does not decompose these letters.
        match c {
            'æ' => folded.push_str("ae"),
            'œ' => folded.push_str("oe"),
            'đ' => folded.push('d'),
            'ł' => folded.push('l'),
            'ø' => folded.push('o'),
            c => folded.push(c),
        }
    }
    folded.into()
}

/// Returns whether a character is a diacritic that people leave out: an accent, or a Hebrew or Arabic vowel point.
/// Other combining marks, as in Japanese or Hindi, distinguish words.
fn is_accent(c: char) -> bool {
    matches!(c, '\u{300}'..='\u{36F}' | '\u{591}'..='\u{5BD}' | '\u{5C1}'..='\u{5C2}' | '\u{64B}'..='\u{655}')
}

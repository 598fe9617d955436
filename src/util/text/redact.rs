//! Removes credentials, recipients and phone numbers from a text that another service has written.

use std::ops::Range;

const REDACTED: &str = "[redacted]";

/// A known value that is shorter than this is removed only as a whole word, because it occurs in other words by chance.
const DISTINCTIVE_BYTES_MIN: usize = 6;
/// The digits of the shortest phone numbers. Error codes have fewer.
const PHONE_DIGITS_MIN: usize = 7;
/// The length from which a word with a digit is taken for a key.
const KEY_BYTES_MIN: usize = 16;

/// Replaces the `known` values, ignoring ASCII case, and whatever looks like a phone number or a key. A service may reformat
/// a number, and an operator may have written a key directly into a URL or a header.
pub(crate) fn redact(text: &str, known: &[String]) -> String {
    // All matches are found in the original text, so that replacing one cannot hide another that overlaps it.
    let mut is_private = vec![false; text.len()];
    let bytes = text.as_bytes();
    let occurrences = known.iter().flat_map(|value| occurrences(bytes, value.as_bytes()));
    for range in occurrences.chain(phone_numbers(bytes)).chain(keys(bytes)) {
        is_private[range].fill(true);
    }
    let mut redacted = String::new();
    for (at, character) in text.char_indices() {
        if !is_private[at] {
            redacted.push(character);
        } else if at == 0 || !is_private[at - 1] {
            redacted.push_str(REDACTED);
        }
    }
    redacted
}

fn occurrences(text: &[u8], value: &[u8]) -> impl Iterator<Item = Range<usize>> {
    let is_in_word = |at: Option<usize>| at.and_then(|at| text.get(at)).is_some_and(u8::is_ascii_alphanumeric);
    (0..text.len()).map(|start| start..start + value.len()).filter(move |range| {
        let is_word = !is_in_word(range.start.checked_sub(1)) && !is_in_word(Some(range.end));
        text.get(range.clone()).is_some_and(|part| part.eq_ignore_ascii_case(value))
            && (is_word || value.len() >= DISTINCTIVE_BYTES_MIN)
    })
}

/// Returns the longest ranges whose bytes all belong to a class.
fn runs(text: &[u8], belongs: fn(&u8) -> bool) -> impl Iterator<Item = Range<usize>> {
    text.split(move |byte| !belongs(byte)).scan(0, |start, run| {
        let range = *start..*start + run.len();
        *start = range.end + 1;
        Some(range)
    })
}

fn phone_numbers(text: &[u8]) -> impl Iterator<Item = Range<usize>> {
    runs(text, |byte| byte.is_ascii_digit() || b"+-./() ".contains(byte)).filter_map(|range| {
        let run = &text[range.clone()];
        let first = run.iter().position(|byte| byte.is_ascii_digit() || *byte == b'+')?;
        let last = run.iter().rposition(u8::is_ascii_digit)?;
        let digits = run.iter().filter(|byte| byte.is_ascii_digit()).count();
        (digits >= PHONE_DIGITS_MIN).then_some(range.start + first..range.start + last + 1)
    })
}

fn keys(text: &[u8]) -> impl Iterator<Item = Range<usize>> {
    runs(text, |byte| byte.is_ascii_alphanumeric() || b"-_".contains(byte))
        .filter(|range| range.len() >= KEY_BYTES_MIN && text[range.clone()].iter().any(u8::is_ascii_digit))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_values_phone_numbers_and_keys_are_removed_and_error_codes_stay() {
        let known = ["ann", "sécret", "cretin", ""].map(String::from);
        for (text, expected) in [
            ("Ann cannot be reached", "[redacted] cannot be reached"),
            ("xsécretinx", "x[redacted]x"),
            ("21211: The number +1 (202) 555-0123 is not valid.", "21211: The number [redacted] is not valid."),
            ("no key sk_live_0123456789abc in disable_notification", "no key [redacted] in disable_notification"),
        ] {
            assert_eq!(redact(text, &known), expected);
        }
    }
}

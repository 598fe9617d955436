//! Measures how similar two words are, for suggestions after a typo.

/// Only this many characters of each string are compared.
const CHARS_MAX: usize = 100;

/// Returns the Levenshtein distance between two strings.
pub(crate) fn edit_distance(one: &str, two: &str) -> usize {
    let mut row: [usize; CHARS_MAX + 1] = std::array::from_fn(|column| column);
    for (i, a) in one.chars().take(CHARS_MAX).enumerate() {
        let mut above_left = std::mem::replace(&mut row[0], i + 1);
        for (j, b) in two.chars().take(CHARS_MAX).enumerate() {
            let distance = (above_left + usize::from(a != b)).min(row[j + 1] + 1).min(row[j] + 1);
            above_left = std::mem::replace(&mut row[j + 1], distance);
        }
    }
    row[two.chars().take(CHARS_MAX).count()]
}

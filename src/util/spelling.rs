//! Measures how similar two words are, for suggestions after a typo.

/// Returns the Levenshtein distance between two strings.
pub(crate) fn edit_distance(one: &str, two: &str) -> usize {
    let two: Vec<char> = two.chars().take(100).collect();
    let mut row: Vec<usize> = (0..=two.len()).collect();
    for (i, a) in one.chars().take(100).enumerate() {
        let mut next = vec![i + 1];
        for ((above_left, above), b) in row.iter().zip(row.iter().skip(1)).zip(&two) {
            let left = next.last().copied().unwrap_or(0);
            let change = above_left + usize::from(a != *b);
            next.push(change.min(above + 1).min(left + 1));
        }
        row = next;
    }
    row.last().copied().unwrap_or(0)
}

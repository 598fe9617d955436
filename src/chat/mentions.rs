//! Finds the mentions in a text. This runs at admission and not in `apply`, because it depends on the Unicode version.
//!
//! A mention is `@` and a name, with a word boundary on both sides, outside code and links. The web UI highlights
//! mentions by the same rules, and both pass the cases in `tests/cases/mentions.json`.

use serde::{Deserialize, Serialize};
use unicode_normalization::char::is_combining_mark;

use super::admission::fold_user;
use crate::limits;
use crate::types::AccountId;
use crate::util::plain_text::code_length;

/// The accounts that a message mentions. The order of the fields is part of the log format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Mentions {
    /// In ascending order. At most `limits::MENTIONS_PER_MESSAGE_MAX`.
    pub accounts: Vec<AccountId>,
    /// Whether the message mentions all accounts that may read the room.
    pub everyone: bool,
}

/// Mentions the users who are in the room and online.
pub(crate) const HERE: &str = "here";
/// Mentions everyone who may read the room.
pub(crate) const ALL: &str = "all";

/// Returns the case-folded names that `text` mentions, in order. Only names for which `is_name` is true count. Where
/// several match, such as `ann` and `ann/ops`, the longest wins.
pub(crate) fn find(text: &str, is_name: impl Fn(&str) -> bool) -> Vec<String> {
    let (mut names, mut lookups) = (Vec::new(), limits::MENTION_LOOKUPS_MAX);
    let (mut rest, mut previous) = (text, ' ');
    while let Some(first) = rest.chars().next().filter(|_| lookups > 0) {
        let starts_word = !is_word_char(previous);
        let length = match first {
            '`' => code_length(rest),
            '@' if starts_word => {
                let name = name_ends(&rest[1..]).find_map(|end| {
                    let folded = fold_candidate(&rest[1..=end], &mut lookups)?;
                    is_name(&folded).then_some((end, folded))
                });
                let length = 1 + name.as_ref().map_or(0, |(end, _)| *end);
                names.extend(name.map(|(_, name)| name));
                length
            }
            ':' if !starts_word && rest.starts_with("://") => link_length(rest),
            'w' if starts_word && rest.starts_with("www.") => link_length(rest),
            _ => first.len_utf8(),
        };
        previous = rest[..length].chars().next_back().unwrap_or(first);
        rest = &rest[length..];
    }
    names
}

/// Case-folds a possible name, and subtracts the cost from the remaining lookups.
fn fold_candidate(text: &str, lookups: &mut usize) -> Option<String> {
    if *lookups == 0 || (text.is_ascii() && text.len() > limits::NAME_BYTES_MAX) {
        return None;
    }
    if text.is_ascii() {
        *lookups -= 1;
        return Some(text.to_ascii_lowercase());
    }
    *lookups = lookups.saturating_sub(limits::UNICODE_LOOKUP_COST);
    Some(fold_user(text).ok()?.folded.to_string())
}

/// Returns the lengths at which a name at the start of `text` could end, longest first.
fn name_ends(text: &str) -> impl Iterator<Item = usize> {
    // A name can be typed in a longer form than its normalized one, for example with full-width letters.
    let window = &text[..text.floor_char_boundary(3 * limits::NAME_BYTES_MAX)];
    let word = &window[..window.find(char::is_whitespace).unwrap_or(window.len())];
    let ends = word.char_indices().rev().map(|(at, c)| at + c.len_utf8());
    ends.filter(move |end| {
        let mut following = text[*end..].chars();
        match following.next() {
            // `@ann-bot` and `@ann.lee` do not mention ann.
            Some('-' | '_' | '.') => !following.next().is_some_and(is_word_char),
            next => !next.is_some_and(is_word_char),
        }
    })
}

/// Returns whether a character continues a word. Scripts that do not separate words with spaces never do.
fn is_word_char(c: char) -> bool {
    let is_unspaced = matches!(c, '\u{E00}'..='\u{EFF}' | '\u{2E80}'..='\u{9FFF}' | '\u{AC00}'..='\u{D7AF}'
        | '\u{F900}'..='\u{FAFF}' | '\u{20000}'..='\u{3FFFF}');
    c.is_ascii_alphanumeric() || (!c.is_ascii() && !is_unspaced && (c.is_alphanumeric() || is_combining_mark(c)))
}

/// Returns the length of the rest of a link, which ends at whitespace or at East Asian punctuation.
fn link_length(text: &str) -> usize {
    let ends_link = |c: char| {
        c.is_whitespace() || matches!(c, '\u{3000}'..='\u{303F}' | '\u{FF00}'..='\u{FF0F}' | '\u{FF1A}'..='\u{FF1F}')
    };
    text.find(ends_link).unwrap_or(text.len())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    #[derive(Deserialize)]
    struct Cases {
        names: Vec<String>,
        cases: Vec<(String, Vec<String>)>,
    }

    #[test]
    fn passes_the_shared_cases() {
        let Cases { names, cases } = serde_json::from_str(include_str!("../../tests/cases/mentions.json")).unwrap();
        for (text, expected) in cases {
            assert_eq!(find(&text, |name| names.iter().any(|known| known == name)), expected, "{text}");
        }
    }

    #[test]
    fn a_mention_on_its_own_first_line_is_found_whatever_follows() {
        let pieces = ["@", "ann", "`", "```", " ", "\n", "://", "www.", "é", "\u{301}", "請", "。", "-", ".", "𝐚"];
        for seed in 0..2000 {
            let mut rng = Rng::new(seed);
            let noise: String = (0..rng.below(24)).map(|_| pieces[rng.below(pieces.len() as u64) as usize]).collect();
            let found = find(&format!("@bob\n{noise}"), |name| ["ann", "bob"].contains(&name));
            assert_eq!(found.first().map(String::as_str), Some("bob"), "{noise:?}");
            assert!(found.len() <= 1 + noise.matches("@ann").count() + noise.matches("@𝐚").count(), "{noise:?}");
        }
    }

    #[test]
    fn a_mention_after_a_pasted_log_is_found() {
        let line = r#"{"@timestamp":"2026-01-01T00:00:00Z","@version":"1","level":"error","message":"disk full"}"#;
        let text = format!("{line}\n").repeat(limits::MESSAGE_BYTES_DEFAULT / line.len() / 2) + "@ann look";
        assert_eq!(find(&text, |name| name == "ann"), ["ann"]);
    }

    #[test]
    fn lookups_are_bounded() {
        let lookups = std::cell::Cell::new(0);
        find(&"@a,b,c,d ".repeat(10_000), |_| lookups.replace(lookups.get() + 1) == usize::MAX);
        assert_eq!(lookups.get(), limits::MENTION_LOOKUPS_MAX);
    }
}

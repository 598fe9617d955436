//! Finds the mentions in a text. This runs at admission and not in `apply`, because it depends on the Unicode version.
//! For a command without resolved mentions, `apply` has a simpler rule.
//!
//! A mention is `@` or `＠` and a name, with a word boundary on both sides, outside code and links. The web UI highlights
//! and completes mentions by the same rules, and both pass the cases in `tests/cases/mentions.json`.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use unicode_normalization::char::is_combining_mark;

use crate::chat::accounts::Accounts;
use crate::chat::admission::fold_user;
use crate::limits;
use crate::model::ON_CALL_NAME;
use crate::types::AccountId;
use crate::util::plain_text::{AT_SIGNS, code_length};

/// The accounts that a message mentions. The order of the fields is part of the log format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Mentions {
    /// In ascending order. From feature level 8 on, the id 0 stands for the users on call. At most `limits::MENTIONS_PER_MESSAGE_MAX`.
    pub accounts: Vec<AccountId>,
    /// Whether the message mentions all accounts that may read the room.
    pub everyone: bool,
}

/// A mention of several users.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GroupMention {
    /// The users who are online and follow the room.
    Here,
    /// Everyone who may read the room.
    All,
    OnCall,
}

impl GroupMention {
    /// No new account may have one of these names.
    pub const NAMES: [&str; 5] = ["here", "all", "channel", "everyone", ON_CALL_NAME];

    /// Returns the group that a case-folded name stands for. An account that is not suspended takes precedence, except over
    /// `here` and `all`.
    pub fn in_effect(accounts: &Accounts, name: &str) -> Option<GroupMention> {
        match name {
            "here" => Some(GroupMention::Here),
            "all" => Some(GroupMention::All),
            _ if accounts.named(name).is_some_and(|account| !account.is_suspended) => None,
            "channel" | "everyone" => Some(GroupMention::All),
            ON_CALL_NAME => Some(GroupMention::OnCall),
            _ => None,
        }
    }
}

/// The case-folded names in a text, in order.
#[derive(Debug, Default)]
pub(crate) struct FoundNames {
    pub known: Vec<String>,
    /// The first few words that are probably mistyped mentions.
    pub unknown: Vec<String>,
}

/// Returns whether a text has a sign that could start a mention.
pub(crate) fn has_sign(text: &str) -> bool {
    // The first byte of a character occurs only at character boundaries.
    let [one, other] = AT_SIGNS.map(|sign| sign.encode_utf8(&mut [0; 4]).as_bytes()[0]);
    memchr::memchr2_iter(one, other, text.as_bytes()).any(|at| text[at..].starts_with(AT_SIGNS))
}

/// Finds the mentions in `text`. Where `is_name` is true for several names, such as `ann` and `ann/ops`, the longest wins.
pub(crate) fn find(text: &str, is_name: impl Fn(&str) -> bool) -> FoundNames {
    let (mut found, mut lookups, mut from) = (FoundNames::default(), limits::MENTION_LOOKUPS_MAX, 0);
    while lookups > 0
        && let Some((previous, start)) = next_sign(text, from)
    {
        let rest = &text[start..];
        let name = name_ends(rest).find_map(|end| {
            let folded = fold_candidate(&rest[..end], &mut lookups)?;
            is_name(&folded).then_some((end, folded))
        });
        from = start;
        if let Some((end, name)) = name {
            found.known.push(name);
            from += end;
        } else if found.unknown.len() < limits::UNKNOWN_MENTIONS_MAX {
            let name = probable_name(previous, rest).and_then(|name| fold_candidate(name, &mut lookups));
            found.unknown.extend(name.filter(|name| !found.unknown.contains(name)));
        }
    }
    found
}

/// Returns the start of a name, if `text` ends in an unfinished mention.
pub(crate) fn unfinished(text: &str) -> Option<&str> {
    let (_, start) = std::iter::successors(next_sign(text, 0), |(_, start)| next_sign(text, *start)).last()?;
    let ends_name = |c: char| c.is_whitespace() || AT_SIGNS.contains(&c) || ",،、，。".contains(c);
    Some(&text[start..]).filter(|name| !name.contains(ends_name))
}

/// Finds the next sign that can start a mention. Returns the character before it, and the offset after it.
fn next_sign(text: &str, mut at: usize) -> Option<(char, usize)> {
    loop {
        let (before, rest) = text.split_at(at);
        let (previous, first) = (before.chars().next_back().unwrap_or(' '), rest.chars().next()?);
        if AT_SIGNS.contains(&first) && (!is_word_char(previous) || attaches_to_next_word(previous)) {
            return Some((previous, at + first.len_utf8()));
        }
        at += match first {
            '`' => code_length(rest),
            ':' if rest.starts_with("://") && is_word_char(previous) => link_length(rest),
            'w' if rest.starts_with("www.") && !is_word_char(previous) => link_length(rest),
            _ => first.len_utf8(),
        };
    }
}

/// Returns whether a character is Hebrew or Arabic. These scripts write words such as "and" without a space after them.
fn attaches_to_next_word(c: char) -> bool {
    matches!(c, '\u{590}'..='\u{6FF}')
}

/// Returns the word after a sign if it was probably meant as a name. Only a word of its own counts, so that package names
/// and the fields of a pasted log do not. Neither does `田中＠東京`, where the sign means "at".
fn probable_name(previous: char, text: &str) -> Option<&str> {
    let separates = |c: char| c.is_whitespace() || !c.is_ascii();
    let first = text.chars().next().filter(|first| first.is_alphabetic() && separates(previous))?;
    if !is_word_char(first) {
        // Nothing marks the end of the name.
        let window = &text[..text.floor_char_boundary(limits::NAME_BYTES_MAX)];
        return window.split(|c: char| !c.is_alphanumeric()).next().filter(|_| !previous.is_alphanumeric());
    }
    let word = text.split(|c| !is_word_char(c) && !"-_.".contains(c)).next()?;
    let following = text[word.len()..].trim_start_matches([',', ':', ';', '.', '!', '?']);
    following.chars().next().is_none_or(separates).then(|| word.trim_end_matches('.'))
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
        | '\u{F900}'..='\u{FAFF}' | '\u{FF66}'..='\u{FF9F}' | '\u{20000}'..='\u{3FFFF}');
    c.is_ascii_alphanumeric() || (!c.is_ascii() && !is_unspaced && (c.is_alphanumeric() || is_combining_mark(c)))
}

/// Returns the length of the rest of a link, which ends at whitespace or at East Asian punctuation.
fn link_length(text: &str) -> usize {
    let ends_link = |c: char| {
        c.is_whitespace() || matches!(c, '\u{3000}'..='\u{303F}' | '\u{FF00}'..='\u{FF0F}' | '\u{FF1A}'..='\u{FF1F}')
    };
    text.find(ends_link).unwrap_or(text.len())
}

/// Stands for the users on call, in the mentions of a message and in an escalation step. No account has this id.
pub(crate) const ON_CALL: AccountId = AccountId(0);

/// Returns the mentions that admission has resolved. A server that had not applied the current feature level or the
/// first account resolves none, and then the simpler rule of earlier levels applies.
pub(crate) fn mentions_in<'a>(accounts: &Accounts, text: &str, resolved: Option<&'a Mentions>) -> Cow<'a, Mentions> {
    if let Some(mentions) = resolved {
        return Cow::Borrowed(mentions);
    }
    if memchr::memchr(b'@', text.as_bytes()).is_none() {
        return Cow::Owned(Mentions::default());
    }
    let named = mentioned_names(text).filter_map(|name| accounts.named(&name));
    let mut accounts: Vec<_> = named.map(|account| account.id).collect();
    accounts.sort_unstable();
    accounts.dedup();
    Cow::Owned(Mentions { accounts, everyone: false })
}

/// Returns the names mentioned in `text`, as in `@ann`, for a message that was admitted without resolved mentions, as
/// all are below feature level 7. Only ASCII letters are case-folded, so that all servers find
/// the same names even if they were built with different Unicode versions.
pub fn mentioned_names(text: &str) -> impl Iterator<Item = String> {
    let is_delimiter = |c: char| c.is_whitespace() || ",;:!?()[]{}<>\"'".contains(c);
    let name = move |rest: &str| {
        rest.split(is_delimiter).next().unwrap_or_default().trim_end_matches('.').to_ascii_lowercase()
    };
    text.split('@').skip(1).map(name).filter(|name| !name.is_empty()).take(limits::MENTIONS_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    #[derive(Deserialize)]
    struct Cases {
        names: Vec<String>,
        cases: Vec<(String, Vec<String>)>,
        unknown: Vec<(String, Vec<String>)>,
        unfinished: Vec<(String, Option<String>)>,
    }

    #[test]
    fn passes_the_shared_cases() {
        let shared: Cases = serde_json::from_str(include_str!("../../../tests/cases/mentions.json")).unwrap();
        let is_name = |name: &str| shared.names.iter().any(|known| known == name);
        for (text, expected) in shared.cases {
            assert_eq!(find(&text, is_name).known, expected, "{text}");
        }
        for (text, expected) in shared.unknown {
            assert_eq!(find(&text, is_name).unknown, expected, "{text}");
        }
        for (text, expected) in shared.unfinished {
            assert_eq!(unfinished(&text), expected.as_deref(), "{text}");
        }
    }

    #[test]
    fn a_mention_on_its_own_first_line_is_found_whatever_follows() {
        let pieces = ["@", "ann", "`", "```", " ", "\n", "://", "www.", "é", "\u{301}", "請", "。", "-", ".", "𝐚"];
        for seed in 0..2000 {
            let mut rng = Rng::new(seed);
            let noise: String = (0..rng.below(24)).map(|_| pieces[rng.below(pieces.len() as u64) as usize]).collect();
            let found = find(&format!("@bob\n{noise}"), |name| ["ann", "bob"].contains(&name)).known;
            assert_eq!(found.first().map(String::as_str), Some("bob"), "{noise:?}");
            assert!(found.len() <= 1 + noise.matches("@ann").count() + noise.matches("@𝐚").count(), "{noise:?}");
        }
    }

    #[test]
    fn a_mention_after_a_pasted_log_is_found() {
        let line = r#"{"@timestamp":"2026-01-01T00:00:00Z","@version":"1","level":"error","message":"disk full"}"#;
        let text = format!("{line}\n").repeat(limits::MESSAGE_BYTES_DEFAULT / line.len() / 2) + "@ann look";
        assert_eq!(find(&text, |name| name == "ann").known, ["ann"]);
    }

    #[test]
    fn only_a_word_of_its_own_is_a_mistyped_mention() {
        let text = r#"@Jonsa, ask @ann: `@Override` ``` @Test ``` @types/node {"@timestamp":1} a@b.org @ @3pm @zoë!"#;
        assert_eq!(find(text, |name| name == "ann").unknown, ["jonsa", "zoë"]);
    }

    #[test]
    fn lookups_are_bounded() {
        let lookups = std::cell::Cell::new(0);
        find(&"@a,b,c,d ".repeat(10_000), |_| lookups.replace(lookups.get() + 1) == usize::MAX);
        assert_eq!(lookups.get(), limits::MENTION_LOOKUPS_MAX);
    }

    #[test]
    fn finds_mentions_next_to_punctuation() {
        let found = |text: &str| mentioned_names(text).collect::<Vec<_>>();
        assert_eq!(found("@Ann, can you look? (@bob.) a@b @ zoë@zoë"), ["ann", "bob", "b", "zoë"]);
        assert_eq!(found("＠ann"), [""; 0], "released logs are replayed with this rule");
        assert_eq!(found("nobody"), Vec::<String>::new());
    }
}

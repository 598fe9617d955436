//! Extracts search terms (words, authors and rooms) from log entries and matches entries against queries. This lets the
//! log search messages without understanding their format.
//!
//! Case, accents and apostrophes are folded before comparison. A word is a run of letters and digits. Some writing
//! systems do not separate words with spaces (Chinese) or attach suffixes to words (Korean). For these, each character
//! is indexed as a word, and a query matches only if its characters appear consecutively.

use std::borrow::Cow;

use super::entry::{parse_commands, timestamps};
use crate::chat::cluster::time_resets::TimeResets;
use crate::chat::command::{Command, LeaderCommand};
use crate::chat::operation::OperationView;
use crate::model::{Amendment, Notice, Operation, Search, bot_label};
use crate::types::{Lamport, Part, RoomId};
use crate::util::plain_text::AT_SIGNS;
use crate::util::text::folding::fold;

released_paths!(protocol::wire::search);

/// The hash of a word, the start of a word, an author or a room. Collisions are possible but rare.
pub type SearchTerm = u32;

/// Each start of a word with up to this many characters is indexed. This is part of the index format.
const PREFIX_CHARS: usize = 4;

/// A word or phrase of a query, folded.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Pattern {
    text: String,
    extent: Extent,
}

/// Where a pattern needs word boundaries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Extent {
    /// At both ends.
    Whole,
    /// At its start.
    Prefix,
    /// Nowhere.
    Substring,
}

impl Pattern {
    fn new(typed: &str) -> Pattern {
        let folded = collapse_spaces(fold(typed));
        let stem = folded.strip_suffix('*').filter(|stem| stem.ends_with(char::is_alphanumeric));
        let text = stem.unwrap_or(&folded);
        match text.strip_prefix(Search::CONTAINS).filter(|part| part.starts_with(|c| c != ' ')) {
            Some(part) => Pattern { text: part.into(), extent: Extent::Substring },
            None => Pattern { text: text.into(), extent: if stem.is_some() { Extent::Prefix } else { Extent::Whole } },
        }
    }

    fn add_terms(&self, terms: &mut Vec<SearchTerm>) {
        // The index has no term for the middle or the end of a word.
        let text =
            if self.extent == Extent::Substring { self.text.trim_start_matches(is_word_char) } else { &self.text };
        let whole = if self.extent == Extent::Whole { text } else { text.trim_end_matches(is_word_char) };
        each_word(whole, |word| terms.push(term(TermKind::Word, word.as_bytes())));
        terms.extend(prefix_terms(&text[whole.len()..]).last());
    }

    fn is_in(&self, folded: &str) -> bool {
        match self.extent {
            Extent::Substring => folded.contains(&self.text),
            extent => contains_word(folded, &self.text, extent == Extent::Prefix),
        }
    }
}

/// A search query, normalized for matching.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct PreparedQuery {
    words: Vec<Pattern>,
    user: Option<String>,
    needs_file: bool,
    /// The rooms to search, in ascending order. `None` means all rooms.
    rooms: Option<Vec<RoomId>>,
    since_ms: u64,
    /// The exclusive upper bounds for a message's Lamport time and Unix time.
    before: (Lamport, u64),
    time_resets: TimeResets,
    terms: Vec<SearchTerm>,
}

impl PreparedQuery {
    /// Prepares a query. `room` restricts the search to one room. `before` is the Lamport time at which the previous
    /// page of results ended.
    #[must_use]
    pub fn new(search: &Search, room: Option<RoomId>, before: Option<Lamport>) -> PreparedQuery {
        let words = search.words.iter().map(|word| Pattern::new(word));
        let words: Vec<Pattern> = words.filter(|word| !word.text.is_empty()).collect();
        let user = search.user.as_ref().map(|user| fold_author(user).into_owned());
        let mut terms: Vec<SearchTerm> = user.iter().map(|user| term(TermKind::User, user.as_bytes())).collect();
        terms.extend(room.map(|room| term(TermKind::Room, &room.0.to_le_bytes())));
        words.iter().for_each(|word| word.add_terms(&mut terms));
        let before = (before.unwrap_or(Lamport(u64::MAX)), search.until_ms.unwrap_or(u64::MAX));
        let rooms = room.map(|room| vec![room]);
        PreparedQuery {
            words,
            user,
            needs_file: false,
            rooms,
            since_ms: search.since_ms,
            before,
            time_resets: TimeResets::default(),
            terms,
        }
    }

    /// Makes the time range work on a log whose time has been set back.
    pub(crate) fn across(self, time_resets: &TimeResets) -> PreparedQuery {
        PreparedQuery { time_resets: time_resets.clone(), ..self }
    }

    /// Limits the search to messages with a file.
    pub(crate) fn restrict_to_files(&mut self) {
        self.needs_file = true;
        self.terms.push(term(TermKind::File, &[]));
    }

    /// Limits the search to `rooms`, which must be in ascending order. Messages in other rooms are skipped without
    /// comparing their text, so the search time reveals nothing about their contents.
    pub(crate) fn restrict_to(&mut self, rooms: Vec<RoomId>) {
        self.rooms = Some(rooms);
    }

    pub(crate) fn covers(&self, room: RoomId) -> bool {
        self.rooms.as_ref().is_none_or(|rooms| rooms.binary_search(&room).is_ok())
    }

    /// Returns whether a term matches inside words, which the index does not cover.
    pub(crate) fn has_substring(&self) -> bool {
        self.words.iter().any(|word| word.extent == Extent::Substring)
    }

    /// Returns whether a page that ends at `cursor` makes progress.
    pub(crate) fn is_advanced_by(&self, cursor: Lamport) -> bool {
        cursor < self.before.0
    }

    /// Returns the query's search terms. An entry can only match if it contains all of them.
    #[must_use]
    pub fn terms(&self) -> &[SearchTerm] {
        &self.terms
    }

    /// Returns whether an entry is newer than the query's time range. If so, all later entries are too.
    #[must_use]
    pub fn is_too_new(&self, payload: &[u8]) -> bool {
        timestamps(payload, Part(0)).is_some_and(|(lamport, time_ms)| {
            lamport >= self.before.0 || self.time_resets.ordered_time(lamport, time_ms) >= self.before.1
        })
    }

    /// Returns whether an entry is older than the query's time range. If so, all earlier entries are too.
    #[must_use]
    pub fn is_too_old(&self, payload: &[u8]) -> bool {
        timestamps(payload, Part(0))
            .is_some_and(|(lamport, time_ms)| self.time_resets.ordered_time(lamport, time_ms) < self.since_ms)
    }

    /// Returns the matching commands in an entry, each as its index within the entry and its room.
    #[must_use]
    pub fn find(&self, payload: &[u8]) -> Vec<(Part, RoomId)> {
        let mut found = Vec::new();
        let Ok(commands) = parse_commands(payload) else { return found };
        for (part, (stamp, command)) in (0..).map(Part).zip(commands.map_while(Result::ok)) {
            let Some(content) = searchable(&command) else { continue };
            let is_match = stamp.lamport < self.before.0
                && (self.since_ms..self.before.1)
                    .contains(&self.time_resets.ordered_time(stamp.lamport, stamp.time_ms))
                && self.covers(content.room)
                && (content.has_file() || !self.needs_file)
                && self.user.as_ref().is_none_or(|user| *user == fold_author(content.user))
                && self.has_words(content.texts);
            if is_match {
                found.push((part, content.room));
            }
        }
        found
    }

    /// Returns whether each word of the query is in one of the texts.
    pub(crate) fn has_words<const N: usize>(&self, texts: [&str; N]) -> bool {
        if self.words.is_empty() {
            return true;
        }
        let has_phrase = self.words.iter().any(|word| word.text.contains(' '));
        let texts = texts.map(|text| if has_phrase { collapse_spaces(fold(text)) } else { fold(text) });
        self.words.iter().all(|word| texts.iter().any(|text| word.is_in(text)))
    }
}

/// Calls `add` for each search term in an entry, with the room of its message. Terms may repeat.
pub(crate) fn terms_by_room(payload: &[u8], mut add: impl FnMut(RoomId, SearchTerm)) {
    let Ok(commands) = parse_commands(payload) else { return };
    for (_, command) in commands.map_while(Result::ok) {
        let Some(content) = searchable(&command) else { continue };
        let mut add = |term| add(content.room, term);
        add(term(TermKind::User, fold_author(content.user).as_bytes()));
        add(term(TermKind::Room, &content.room.0.to_le_bytes()));
        if content.has_file() {
            add(term(TermKind::File, &[]));
        }
        for text in content.texts {
            each_word(&fold(text), |word| {
                add(term(TermKind::Word, word.as_bytes()));
                prefix_terms(word).for_each(&mut add);
            });
        }
    }
}

struct Searchable<'a> {
    room: RoomId,
    user: &'a str,
    /// The last one is the name of the file.
    texts: [&'a str; 4],
}

impl Searchable<'_> {
    fn has_file(&self) -> bool {
        !self.texts[3].is_empty()
    }
}

/// Returns the searchable content of a command, if it has any.
fn searchable<'a>(command: &'a Command<'_>) -> Option<Searchable<'a>> {
    if let Command::Leader(LeaderCommand::Notice(notice)) = command {
        return Some(Searchable {
            room: notice.room,
            user: &notice.user,
            texts: [&notice.title, &notice.text, "", ""],
        });
    }
    let OperationView { user, act: operation, .. } = command.view()?;
    let of_notice = |room, notice: &'a Notice<'_>, file: &'a str| Searchable {
        room,
        user,
        texts: [&notice.title, &notice.text, notice.other_tags(), file],
    };
    Some(match operation {
        Operation::Post { room, text, .. } | Operation::Amend { room, amendment: Amendment::Text(text), .. } => {
            Searchable { room: *room, user, texts: [text, "", "", ""] }
        }
        Operation::Notify { room, notice, .. } | Operation::Report { room, notice, .. } => of_notice(*room, notice, ""),
        Operation::PostFile { room, notice, attachment, .. } => of_notice(*room, notice, &attachment.name),
        _ => return None,
    })
}

#[derive(Clone, Copy)]
enum TermKind {
    Word,
    User,
    Room,
    Prefix,
    File,
}

fn term(kind: TermKind, bytes: &[u8]) -> SearchTerm {
    // A small seed would only flip bits of the first byte, so that the prefix "wall" would equal the word "tall".
    crc32c::crc32c_append((kind as u32).wrapping_mul(0x9E37_79B9), bytes)
}

fn prefix_terms(word: &str) -> impl Iterator<Item = SearchTerm> {
    let ends = word.char_indices().take(PREFIX_CHARS).map(|(at, last)| at + last.len_utf8());
    ends.map(|end| term(TermKind::Prefix, &word.as_bytes()[..end]))
}

/// Folds a user name, which may be written as a mention. A bot is found by its label.
fn fold_author(name: &str) -> Cow<'_, str> {
    fold(bot_label(name).unwrap_or(name).trim_start_matches(AT_SIGNS))
}

/// Replaces each run of whitespace with one space, so that a phrase also matches across a line break.
fn collapse_spaces(text: Cow<'_, str>) -> Cow<'_, str> {
    let is_collapsed = !text.contains("  ") && !text.contains(|c: char| c != ' ' && c.is_whitespace());
    if is_collapsed { text } else { Vec::from_iter(text.split_whitespace()).join(" ").into() }
}

/// Returns whether the character counts as a word by itself (Thai, Lao, Burmese, Khmer, Japanese, Chinese and Korean).
fn is_standalone_word(c: char) -> bool {
    matches!(c, '\u{E00}'..='\u{EFF}' | '\u{1000}'..='\u{109F}' | '\u{1780}'..='\u{17FF}' | '\u{3040}'..='\u{30FF}'
        | '\u{3400}'..='\u{9FFF}' | '\u{AC00}'..='\u{D7AF}' | '\u{F900}'..='\u{FAFF}' | '\u{20000}'..='\u{3FFFF}')
}

/// Returns whether the character can be part of a multi-character word.
fn is_word_char(c: char) -> bool {
    c.is_alphanumeric() && !is_standalone_word(c)
}

fn each_word(folded: &str, mut add: impl FnMut(&str)) {
    for run in folded.split(|c| !is_word_char(c)).filter(|run| !run.is_empty()) {
        add(run);
    }
    if !folded.is_ascii() {
        folded.chars().filter(|&c| is_standalone_word(c)).for_each(|c| add(c.encode_utf8(&mut [0; 4])));
    }
}

/// Returns whether `text` contains `word` at word boundaries. Most texts are so short that setting up a substring
/// searcher would be slower than this scan.
fn contains_word(text: &str, word: &str, is_prefix: bool) -> bool {
    let is_within = |left: Option<char>, right: Option<char>| {
        left.zip(right).is_some_and(|(l, r)| is_word_char(l) && is_word_char(r))
    };
    let (first, last) = (word.chars().next(), word.chars().next_back());
    let begins = |&at: &usize| text.as_bytes().get(at) == word.as_bytes().first();
    (0..(text.len() + 1).saturating_sub(word.len())).filter(begins).any(|at| {
        let (before, rest) = text.split_at(at);
        !is_within(before.chars().next_back(), first)
            && rest.strip_prefix(word).is_some_and(|rest| is_prefix || !is_within(last, rest.chars().next()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::command::Stamp;
    use crate::model::{OperationHeader, SequencedOperation};
    use crate::protocol::wire::command::encode_into;
    use crate::protocol::wire::entry::payload;
    use crate::util::rng::Rng;

    fn entry(texts: &[&str]) -> Vec<u8> {
        let stamp = Stamp { lamport: Lamport(70), time_ms: 5000, age_ms: 3 };
        let mut bytes = payload(&stamp, &[]).to_vec();
        for text in texts {
            let operation = Operation::Post { room: RoomId(7), text: (*text).into(), dedup: None };
            encode_into(
                &Command::Act(SequencedOperation {
                    head: OperationHeader::default(),
                    user: "Ann".into(),
                    act: operation,
                }),
                &mut bytes,
            );
        }
        bytes
    }

    fn search(words: &[&str]) -> Search {
        Search { words: words.iter().map(|word| (*word).to_string()).collect(), ..Search::default() }
    }

    #[test]
    fn matches_the_shared_cases() {
        let cases: serde_json::Value =
            serde_json::from_str(include_str!("../../../tests/cases/searches.json")).unwrap();
        let cases: Vec<(String, String, bool)> = serde_json::from_value(cases["matches"].clone()).unwrap();
        for (text, word, is_found) in cases.iter().map(|(text, word, is_found)| (&**text, &**word, *is_found)) {
            let query = PreparedQuery::new(&search(&[word]), None, None);
            let entry = entry(&[text]);
            assert_eq!(!query.find(&entry).is_empty(), is_found, "{word} in {text}");
            let mut indexed = Vec::new();
            terms_by_room(&entry, |_, term| indexed.push(term));
            assert!(!is_found || query.terms().iter().all(|term| indexed.contains(term)), "{word} in {text}");
        }
    }

    #[test]
    fn finds_a_file_by_its_name_and_the_words_in_it() {
        let attachment = crate::model::Attachment { name: "Crash_db1 日志.tar.gz".into(), ..Default::default() }.into();
        let act = Operation::PostFile { room: RoomId(7), notice: Box::default(), attachment, dedup: None };
        let (mut entry, mut indexed) = (entry(&[]), Vec::new());
        encode_into(
            &Command::Act(SequencedOperation { head: OperationHeader::default(), user: "Ann".into(), act }),
            &mut entry,
        );
        terms_by_room(&entry, |_, term| indexed.push(term));
        for (word, is_found) in
            [("crash_db1 日志.tar.gz", true), ("db1", true), ("日志", true), (".gz", true), ("db", false)]
        {
            let query = PreparedQuery::new(&search(&[word]), None, None);
            assert_eq!(!query.find(&entry).is_empty(), is_found, "{word}");
            assert_eq!(query.terms().iter().all(|term| indexed.contains(term)), is_found, "{word}");
        }
    }

    #[test]
    fn every_match_contains_all_query_terms() {
        let parts = ["disk", "Ä", "a\u{308}", " ", "-", "库", "ที่", "İ", "ß", "ﬁ", "1", "\n", "’", "が", "*", "s", "Σ"];
        let mut rng = Rng::new(7);
        let mut hits = 0;
        for _ in 0..20_000 {
            let mut text = |max| (0..rng.between(1, max)).filter_map(|_| rng.pick(&parts).copied()).collect::<String>();
            let (content, word) = (text(8), text(3));
            let word = if rng.chance(30) { format!("contains:{word}") } else { word };
            let query = PreparedQuery::new(&search(&[&word]), None, None);
            let entry = entry(&[&content]);
            let mut indexed = Vec::new();
            terms_by_room(&entry, |_, term| indexed.push(term));
            let is_found = !query.find(&entry).is_empty();
            hits += usize::from(is_found);
            assert!(!is_found || query.terms().iter().all(|term| indexed.contains(term)), "{word:?} in {content:?}");
        }
        assert!(hits > 1000, "{hits}");
    }

    #[test]
    fn all_query_conditions_must_match() {
        let entry = entry(&["disk full", "disk empty", "full"]);
        let find = |search: Search, room, before: Option<u64>| {
            let found = PreparedQuery::new(&search, room, before.map(Lamport)).find(&entry);
            found.iter().map(|(part, _)| part.0).collect::<Vec<_>>()
        };
        let disk = || search(&["disk"]);
        assert_eq!(find(disk(), None, None), [0, 1]);
        assert_eq!(find(search(&["full", "disk"]), None, None), [0]);
        assert_eq!(find(disk(), None, Some(71)), [0], "the second message has Lamport time 71");
        assert_eq!(find(disk(), Some(RoomId(8)), None), [0; 0]);
        assert_eq!(find(Search { user: Some("ANN".into()), ..Search::default() }, Some(RoomId(7)), None), [0, 1, 2]);
        assert_eq!(find(Search { user: Some("@ann".into()), ..disk() }, None, None), [0, 1]);
        assert_eq!(find(Search { user: Some("an".into()), ..disk() }, None, None), [0; 0]);
        assert_eq!(find(Search { since_ms: 5000, until_ms: Some(5001), ..disk() }, None, None), [0, 1]);
        assert_eq!(find(Search { since_ms: 5001, ..disk() }, None, None), [0; 0]);
        assert_eq!(find(Search { until_ms: Some(5000), ..disk() }, None, None), [0; 0]);
    }
}

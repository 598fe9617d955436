//! Message search queries and results.

use crate::model::RoomEvent;
use crate::types::Lamport;

/// A search query. A message matches if it meets all conditions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Search {
    /// Terms that the message must contain. A term with spaces matches those words in that order, and
    /// one that ends with `*` matches the start of a word. `contains:TEXT` also matches inside words, which is slower.
    /// Case, accents and the form of apostrophes are ignored.
    pub words: Vec<String>,
    /// The author's name.
    pub user: Option<String>,
    /// The room's name.
    pub room: Option<String>,
    /// The earliest posting time, as Unix time in milliseconds.
    pub since_ms: u64,
    /// If set, the message must have been posted before this time.
    pub until_ms: Option<u64>,
}

impl Search {
    /// Starts a term that also matches inside words.
    pub(crate) const CONTAINS: &str = "contains:";
}

/// A matching message or edit.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Hit {
    /// The current name of the room that contains the message.
    pub room: String,
    pub item: RoomEvent<'static>,
}

/// One page of search results, newest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Hits {
    pub hits: Vec<Hit>,
    /// The cursor for the next page: there may be more results before this Lamport time. With `contains:`, even an empty
    /// page can have one.
    pub more: Option<Lamport>,
}

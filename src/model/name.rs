//! User and room names.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// A user or room name, both as typed (`shown`) and case-folded for comparison (`folded`).
///
/// The server folds a name when it validates the request, and stores both forms in the command. All servers therefore
/// compare names the same way, even if they were built with different Unicode versions. Clones share memory, because a
/// name is stored in several tables.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Name {
    pub shown: Arc<str>,
    pub folded: Arc<str>,
}

impl Name {
    /// Creates a name. If both forms are equal, they share one allocation.
    #[must_use]
    pub fn new(shown: &str, folded: &str) -> Name {
        let folded: Arc<str> = folded.into();
        let shown = if *folded == *shown { Arc::clone(&folded) } else { shown.into() };
        Name { shown, folded }
    }
}

/// Wraps a name without case-folding it. The server folds it when it validates the request.
impl From<&str> for Name {
    fn from(text: &str) -> Name {
        Name::new(text, text)
    }
}

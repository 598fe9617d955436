//! User and room names.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// A user or room name, both as typed (`shown`) and case-folded for comparison (`folded`).
///
/// Names are folded at admission and carried in the command, so that all servers compare them the same way whatever
/// their Unicode tables. Clones share memory, because a name is stored in several tables.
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

/// Wraps a name without folding it. The server folds it at admission.
impl From<&str> for Name {
    fn from(text: &str) -> Name {
        Name::new(text, text)
    }
}

//! User and room names.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// A name of a person or room: as it was typed, and as it is compared. Folded at admission and carried in the command, so that every
/// server folds alike whatever its Unicode tables. A clone shares the memory: a name stands in several tables.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Name {
    pub shown: Arc<str>,
    pub folded: Arc<str>,
}

impl Name {
    /// Where both forms are the same, they are in memory once.
    #[must_use]
    pub fn new(shown: &str, folded: &str) -> Name {
        let folded: Arc<str> = folded.into();
        let shown = if *folded == *shown { Arc::clone(&folded) } else { shown.into() };
        Name { shown, folded }
    }
}

/// A name that isn't folded yet: the server folds it.
impl From<&str> for Name {
    fn from(text: &str) -> Name {
        Name::new(text, text)
    }
}

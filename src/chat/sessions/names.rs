//! User name ownership.
//!
//! Any number of sessions can hold a name, as long as they use the same key. Other keys cannot use the name until all
//! of those sessions have released it. A registered name is shared by all keys of its account, and its holder is
//! recorded as the pseudo key id from [`holder_of`](crate::chat::accounts::holder_of).

use std::sync::Arc;

use crate::chat::actor::KeyId;
use crate::chat::rooms::display_name::DisplayName;
use crate::model::Name;
use crate::util::ordered_table::OrderedTable;

/// A name that is in use.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct HeldName {
    /// The spelling used by the session that most recently acquired the name.
    shown: DisplayName,
    /// The key that holds the name, or the pseudo key of an account.
    holder: KeyId,
    /// The number of sessions that hold the name. Never 0.
    sessions: u32,
}

/// All names in use, keyed by their case-folded form. Each session holds at most one name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Names {
    held: OrderedTable<Arc<str>, HeldName>,
}

impl Names {
    /// Returns whether a session of `holder` may acquire the name.
    #[must_use]
    pub fn is_free_for(&self, folded: &str, holder: KeyId) -> bool {
        self.held.get(folded).is_none_or(|held| held.holder == holder)
    }

    /// Transfers a name to a new holder. The sessions that hold it keep it.
    pub fn transfer(&mut self, folded: &str, holder: KeyId) {
        if let Some(held) = self.held.get_mut(folded) {
            held.holder = holder;
        }
    }

    /// Returns the name with its current display spelling, or `None` if it is not in use.
    #[must_use]
    pub fn named(&self, folded: &str) -> Option<Name> {
        let (folded, held) = self.held.get_key_value(folded)?;
        Some(held.shown.name(folded))
    }

    /// Returns all names in use, ordered by folded form.
    pub(super) fn all(&self) -> impl Iterator<Item = Name> {
        self.held.iter().map(|(folded, held)| held.shown.name(folded))
    }

    /// Sets the display form of a name. Returns false if the name is not in use.
    pub(super) fn set_display_name(&mut self, name: &Name) -> bool {
        let Some(held) = self.held.get_mut(&name.folded) else {
            return false;
        };
        // Keep the existing allocation if the spelling is unchanged.
        if held.shown.text(&name.folded) != &*name.shown {
            held.shown = DisplayName::of(name);
        }
        true
    }

    /// Acquires a name for one more session of `holder`. Returns false if another holder has it.
    pub fn acquire(&mut self, name: &Name, holder: KeyId) -> bool {
        match self.held.get_mut(&name.folded) {
            None => {
                let held = HeldName { shown: DisplayName::of(name), holder, sessions: 1 };
                self.held.insert(name.folded.clone(), held);
                true
            }
            Some(held) if held.holder == holder => {
                held.sessions += 1;
                held.shown = DisplayName::of(name);
                true
            }
            Some(_) => false,
        }
    }

    /// Releases a name for one session. The name becomes free when its last session releases it.
    pub fn release(&mut self, folded: &str) {
        let Some(held) = self.held.get_mut(folded) else {
            return;
        };
        held.sessions -= 1;
        if held.sessions == 0 {
            self.held.remove(folded);
        }
    }

    /// Returns the number of names in use.
    #[must_use]
    pub fn len(&self) -> usize {
        self.held.len()
    }
}

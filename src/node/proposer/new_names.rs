//! Keeps concurrent requests from creating accounts whose names look alike. The server that receives a request compares the
//! name only with the accounts that it knows. The leader orders all requests, so it can also compare them with each other.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::chat::State;
use crate::chat::command::Command;
use crate::limits;
use crate::node::view::{Confusables, skeletons};
use crate::protocol::wire::command;
use crate::types::LogIndex;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct ProposedName {
    index: LogIndex,
    folded: Arc<str>,
    skeletons: BTreeSet<String>,
}

/// The names of the new accounts that this leader has proposed, and may not have applied yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct NewNames(Vec<ProposedName>);

impl NewNames {
    /// Returns whether an encoded command that creates an account may become the entry at `index`, and records its name if so.
    /// A command that may not is dropped. Its server proposes it again, until that server knows the similar account too.
    pub fn admit(&mut self, state: &State, confusables: &Confusables, bytes: &[u8], index: LogIndex) -> bool {
        let Ok(Command::Account(command)) = command::decode(bytes) else { return true };
        let Some(name) = command.change.new_account_name() else { return true };
        self.0.retain(|proposed| proposed.index > state.applied());
        let new = ProposedName { index, folded: name.folded.clone(), skeletons: skeletons(name) };
        // The state machine decides between requests for the same name.
        let is_similar = |old: &ProposedName| old.folded != new.folded && !old.skeletons.is_disjoint(&new.skeletons);
        let is_admitted = self.0.len() < limits::ACCOUNT_CHANGES_MAX
            && !self.0.iter().any(is_similar)
            && confusables.check_user(state, name).is_ok();
        self.0.extend(is_admitted.then_some(new));
        is_admitted
    }
}

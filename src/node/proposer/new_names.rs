//! Keeps concurrent requests from creating accounts, bots or rooms whose names look alike. The server that receives a request
//! compares the name only with those that it knows. The leader orders all requests, so it can also compare them with each other.

use std::collections::{BTreeMap, BTreeSet};

use crate::chat::State;
use crate::chat::command::{Change, Command};
use crate::model::{ErrorCode, Operation};
use crate::node::CommandMetadata;
use crate::node::view::{Confusables, NameClaim};
use crate::protocol::wire::command;
use crate::types::{Blob, LogIndex, RoomId};

/// The new names that this leader has proposed, and may not have applied yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct NewNames {
    /// A command that claims a name has an entry of its own.
    claims: BTreeMap<LogIndex, NameClaim>,
    by_skeleton: BTreeSet<(String, LogIndex)>,
    /// The last proposed change of each room. A request for the name of such a room may create another one.
    changes: BTreeMap<RoomId, LogIndex>,
}

/// What the leader does with a command that claims a name.
pub(super) enum Decision {
    Propose,
    /// Proposes the rejection of a session's operation in its place.
    Reject(Blob, CommandMetadata),
    /// Drops an account's change. Its server proposes it again, until that server knows the similar name too.
    Drop,
}

impl NewNames {
    /// Decides about the encoded commands that would become the entry at `index`, and records the name if they do.
    pub fn decide(&mut self, state: &State, confusables: &Confusables, bytes: &[u8], index: LogIndex) -> Decision {
        let first = command::split_first(bytes).and_then(|(first, _)| command::decode(first).ok());
        let Some(command) = first else { return Decision::Propose };
        self.forget_up_to(state.applied());
        let changed = changed_room(state, &command);
        self.changes.extend(changed.map(|room| (room, index)));
        let claim = NameClaim::of(state, &command, |room| self.changes.contains_key(&room));
        let Some(mut claim) = claim else { return Decision::Propose };
        if let (NameClaim::Room { renamed, .. }, None) = (&mut claim, changed) {
            // The room counts as keeping its name, which the new one therefore must not resemble.
            *renamed = None;
        }
        let skeletons = claim.skeletons();
        let with =
            |skeleton: &String| self.by_skeleton.range((skeleton.clone(), LogIndex(0))..(skeleton.clone(), index));
        let mut similar = skeletons.iter().flat_map(with).filter_map(|(_, index)| self.claims.get(index));
        if !similar.any(|earlier| claim.conflicts_with(earlier)) && confusables.check_claim(state, &claim).is_ok() {
            self.by_skeleton.extend(skeletons.into_iter().map(|skeleton| (skeleton, index)));
            self.claims.insert(index, claim);
            return Decision::Propose;
        }
        let Some(head) = command.head() else { return Decision::Drop };
        let rejection = Command::rejection(*head, ErrorCode::ConfusableName, state.level());
        let mut bytes = Vec::new();
        command::encode_into(&rejection, &mut bytes);
        Decision::Reject(Blob::new(&bytes), CommandMetadata::of(&rejection))
    }

    fn forget_up_to(&mut self, applied: LogIndex) {
        self.changes.retain(|_, index| *index > applied);
        for (index, claim) in self.claims.extract_if(..=applied, |_, _| true) {
            for skeleton in claim.skeletons() {
                self.by_skeleton.remove(&(skeleton, index));
            }
        }
    }
}

/// Returns the room that a command changes. A change without permission does not count, or anyone could get the requests for a
/// room's name rejected.
fn changed_room(state: &State, command: &Command<'_>) -> Option<RoomId> {
    match (command, command.act()) {
        (Command::Account(command), _) if let Change::Room(room, _) = command.change => Some(room),
        (_, Some(&Operation::Change { room, .. })) => {
            state.access().may_govern(state.session(command.head()?.session)?, room).then_some(room)
        }
        _ => None,
    }
}

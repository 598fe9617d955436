//! Decides when an operation needs [recalled facts](super::messages::recall).
//!
//! Admission and `apply` use the same rule. If the facts are missing or outdated when the operation is applied, it has no
//! effect and its client sends it again.

use super::access::Access;
use super::alerts::Alerts;
use super::messages::Messages;
use super::messages::recall::{Recall, Sought};
use crate::model::{Amendment, Operation, SequencedOperation};
use crate::types::{Lamport, RoomId, Seq, SessionId};

#[derive(Clone, Copy)]
pub(crate) struct Readmission<'a> {
    pub(super) access: Access<'a>,
    pub(super) messages: &'a Messages,
    pub(super) alerts: &'a Alerts,
}

impl Readmission<'_> {
    /// Returns the message that must be read from the log before an operation can be applied.
    pub(crate) fn recall_needed(self, operation: &SequencedOperation<'_>) -> Option<(RoomId, Sought)> {
        let (id, user) = (operation.head.session, &*operation.user);
        let sought = match &operation.act {
            _ if !self.access.env.recalls() => return None,
            Operation::Amend { room, seq, amendment } => {
                self.lacks_facts(id, (*room, *seq), amendment).then_some((*room, Sought::Number(*seq)))?
            }
            other => {
                let ((room, key), (session, author)) = (other.replacement_key()?, self.access.author_in(id).ok()?);
                let is_known = self.messages.versions().knows_key(
                    room,
                    &session.name,
                    author.id,
                    key,
                    self.access.env.clock.lamport,
                );
                (!is_known).then(|| (room, Sought::Key { user: user.to_string(), key: key.to_string() }))?
            }
        };
        self.access.may_recall(operation).then_some(sought)
    }

    fn lacks_facts(self, id: SessionId, message @ (room, seq): (RoomId, Seq), amendment: &Amendment<'_>) -> bool {
        let is_unknown = || !self.messages.versions().knows_family(message);
        let has_alerts = || self.alerts.table().in_room(room).next().is_some();
        let lacks_author = || self.messages.lacks_author(self.access, id, message, amendment);
        self.messages.amendable_room(self.access.rooms, message).is_ok()
            && match amendment {
                Amendment::Reaction(..) => false,
                // Only the log knows when a message expires.
                Amendment::Pinned(true) => true,
                Amendment::Pinned(false) | Amendment::Reminder { .. } => is_unknown(),
                Amendment::Taken | Amendment::Released | Amendment::Settled => {
                    has_alerts()
                        && self.alerts.alert_of(self.access.env, self.messages, room, seq).is_none()
                        && is_unknown()
                }
                Amendment::Reopened => {
                    has_alerts()
                        && self.alerts.any_alert_of(self.access.env, self.messages, room, seq).is_none()
                        && is_unknown()
                }
                Amendment::Text(_) => {
                    let has_dependents =
                        has_alerts() || self.messages.has_reminders(room) || self.messages.deleted().has_slots(room);
                    lacks_author() || (has_dependents && is_unknown())
                }
                Amendment::Deleted => lacks_author() || self.messages.versions().get(message).is_some() || is_unknown(),
            }
    }

    /// Returns whether an operation has a replacement key that admission would rewrite.
    pub(crate) fn has_unsafe_key(self, operation: &SequencedOperation<'_>) -> bool {
        let key = operation.act.replacement_key();
        key.is_some_and(|(room, key)| {
            self.alerts.qualified_key(self.access, self.messages, operation.head.session, room, key).is_some()
        })
    }

    pub(super) fn needs_readmission(self, operation: &SequencedOperation<'_>, recall: Option<&Recall>) -> bool {
        let id = operation.head.session;
        let Some(recall) = recall else {
            return self.access.env.recalls()
                && (self.recall_needed(operation).is_some() || self.has_unsafe_key(operation));
        };
        recall.sender != self.access.authorship(id).id
            || self.recall_needed(operation).is_some_and(|(room, sought)| {
                let Some((last, lamport)) = recall.read_at else { return true };
                let is_newer = match sought {
                    Sought::Number(seq) | Sought::Thread(seq) => seq > last,
                    Sought::Key { key, .. } => Lamport::from_message_id(&key)
                        .is_some_and(|id| lamport < id && id <= self.access.env.clock.lamport),
                };
                // A slot hides versions, but not their edits, so a deletion must list each version that has one.
                let forgotten = self.messages.versions().forgotten(room);
                let is_partial = recall.target.as_ref().is_some_and(|target| target.is_partial)
                    && matches!(operation.act, Operation::Amend { amendment: Amendment::Deleted, .. });
                is_newer || forgotten.evicted > last || (is_partial && forgotten.amended > lamport)
            })
    }
}

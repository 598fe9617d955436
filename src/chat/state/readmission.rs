//! Decides when an operation needs [recalled facts](crate::chat::operation::recall).
//!
//! Admission and `apply` use the same rule. If the facts are missing or outdated when the operation is applied, it has no
//! effect and its client sends it again.

use crate::chat::access::Access;
use crate::chat::alerts::Alerts;
use crate::chat::messages::Messages;
use crate::chat::messages::replies::named_thread;
use crate::chat::operation::{Identity, OperationView, Recall, Sought, Target};
use crate::model::{Amendment, Operation, RESOLVED_TAG, Slot};
use crate::types::{Lamport, LogIndex, MessageRef, RoomId, SessionId};

#[derive(Clone, Copy)]
pub(crate) struct Readmission<'a> {
    pub(in crate::chat) access: Access<'a>,
    pub(in crate::chat) messages: &'a Messages,
    pub(in crate::chat) alerts: &'a Alerts,
}

impl Readmission<'_> {
    /// Returns the message that must be read from the log before an operation can be applied.
    pub(crate) fn recall_needed(self, operation: &OperationView<'_>) -> Option<(RoomId, Sought)> {
        let (id, user) = (operation.head.session, operation.user);
        let sought = match operation.act {
            _ if !self.access.env.recalls() => return None,
            Operation::Amend { room, seq, amendment } => {
                self.lacks_facts(id, room.at(*seq), amendment).then_some((*room, Sought::Number(*seq)))?
            }
            other => {
                let ((room, key), (session, author)) = (other.replacement_key()?, self.access.author_in(id).ok()?);
                let (env, versions) = (self.access.env, self.messages.versions());
                // An expired id starts a new message, and the table does not say whether a version has expired.
                let depends_on_expiry = || {
                    self.may_have_expired()
                        && self.named_id(key).is_some()
                        && versions.family(room, Slot::of(user, key)) != Slot::of(user, key)
                };
                let is_known =
                    versions.knows_key(room, &session.name, author.id, key, env.clock.lamport) && !depends_on_expiry();
                (!is_known).then(|| (room, Sought::Key { user: user.to_string(), key: key.to_string() }))?
            }
        };
        self.access.may_recall(operation).then_some(sought)
    }

    /// Returns whether the table of versions may disagree with the log about which versions exist.
    fn may_have_expired(self) -> bool {
        self.access.env.records_identities() && self.access.env.trimmed > LogIndex(0)
    }

    /// Returns the id that a replacement key is, if the command must therefore record an identity.
    fn named_id(self, key: &str) -> Option<Lamport> {
        let env = self.access.env;
        Lamport::from_message_id(key).filter(|id| env.records_identities() && *id <= env.clock.lamport)
    }

    /// Returns the identity that a replacement by id must record. `target` is the retained message that has the id, or else the
    /// latest with the same key. Without one, the id starts a new message, unless an open alert holds it.
    pub(crate) fn replaced_identity(self, operation: &OperationView<'_>, target: Option<&Target>) -> Option<Identity> {
        let ((room, key), user) = (operation.act.replacement_key()?, operation.user);
        let (id, named, author) =
            (self.named_id(key)?, Slot::of(user, key), self.access.authorship(operation.head.session));
        let slot = match target {
            Some(target) => target.family,
            None if self.recall_needed(operation).is_none() => self.messages.versions().family(room, named),
            None => self.alerts.identity_named(room, (user, author.id), id).unwrap_or(named),
        };
        Some(Identity { slot, author })
    }

    /// Returns whether an operation resolves an alert without the tag. `recorded` is its [`Self::replaced_identity`].
    pub(crate) fn resolves(self, operation: &OperationView<'_>, recorded: Option<Identity>) -> bool {
        let Some((room, notice)) = operation.act.notice() else {
            return false;
        };
        let identity = || recorded.map_or_else(|| Slot::of(operation.user, &notice.key), |it| it.slot);
        self.access.env.records_identities()
            && !(notice.key.is_empty() || notice.is_firing() || notice.has_tag(RESOLVED_TAG))
            && self.alerts.with_identity(room, identity()).is_some()
    }

    /// Returns the identity of a message if the tables have it, as they do while it has an alert or a reminder.
    pub(crate) fn known_identity(self, message: MessageRef) -> Option<Identity> {
        if !self.access.env.records_identities() {
            return None;
        }
        let version = self.messages.versions().get(message);
        version.map(|it| Identity::new(it.key, it.author)).or_else(|| self.alerts.identity_of(message))
    }

    fn lacks_facts(
        self,
        id: SessionId,
        message @ MessageRef { room, seq }: MessageRef,
        amendment: &Amendment<'_>,
    ) -> bool {
        let is_unknown = || !self.messages.versions().knows_family(message) || self.may_have_expired();
        let has_alerts = || self.alerts.table().in_room(room).next().is_some();
        let lacks_author = || self.messages.lacks_author(self.access, id, message, amendment);
        self.messages.amendable_room(self.access.rooms, message).is_ok()
            && match amendment {
                Amendment::Reaction(..) => false,
                // Only the log knows when a message expires.
                Amendment::Pinned(true) => true,
                Amendment::Text(_) | Amendment::Reminder { .. } if self.access.env.records_identities() => true,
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
    pub(crate) fn has_unsafe_key(self, operation: &OperationView<'_>) -> bool {
        let key = operation.act.replacement_key();
        key.is_some_and(|(room, key)| {
            self.alerts.qualified_key(self.access, self.messages, operation.head.session, room, key).is_some()
        })
    }

    /// Returns whether a command lacks the identity that it must record, or that identity may have changed since admission.
    fn has_stale_identity(self, operation: &OperationView<'_>, recall: &Recall) -> bool {
        let env = self.access.env;
        let has_trimmed = recall.details.is_none_or(|details| details.trimmed != env.trimmed);
        let Operation::Amend { room, .. } = *operation.act else {
            let expected = self.replaced_identity(operation, recall.target.as_ref());
            return recall.identity() != expected || (expected.is_some() && has_trimmed);
        };
        // The slot of an expired message is free, so another author may have taken it since the read.
        let is_taken = recall.identity().zip(recall.read_at).is_some_and(|(Identity { slot, author }, (last, _))| {
            let versions = self.messages.versions();
            let newer = versions.in_slot(room, slot).next().filter(|seq| *seq > last);
            newer.and_then(|seq| versions.get(room.at(seq))).is_some_and(|version| version.author != author.id)
        });
        env.records_identities() && (has_trimmed || is_taken)
    }

    /// Returns whether a choice to follow names a message that is not known to be the root of its thread.
    fn lacks_root(self, operation: &OperationView<'_>) -> bool {
        matches!(operation.act, Operation::Personal { .. })
            && named_thread(self.access, operation)
                .is_some_and(|root| self.messages.thread_spans().get(self.access.env, root).is_none())
    }

    /// Returns whether the thread has started under another root since admission, which a trim in between can cause.
    fn has_stale_root(self, operation: &OperationView<'_>, recall: &Recall) -> bool {
        let Some(((root, span), message)) = recall.span().zip(named_thread(self.access, operation)) else {
            return false;
        };
        self.messages.thread_spans().root(self.access.env, message, root, Some(span)) != root
    }

    #[inline]
    pub(super) fn needs_readmission(self, operation: &OperationView<'_>) -> bool {
        let id = operation.head.session;
        let Some(recall) = operation.recall else {
            // Fast path: a plain post depends on no earlier message.
            return !matches!(operation.act, Operation::Post { .. })
                && self.access.env.recalls()
                && (self.recall_needed(operation).is_some()
                    || self.has_unsafe_key(operation)
                    || self.lacks_root(operation)
                    || self.replaced_identity(operation, None).is_some());
        };
        recall.sender != self.access.authorship(id).id
            || self.has_stale_identity(operation, recall)
            || self.has_stale_root(operation, recall)
            || self.recall_needed(operation).is_some_and(|(room, sought)| {
                let Some((last, lamport)) = recall.read_at else { return true };
                let is_newer = match sought {
                    Sought::Number(seq) | Sought::Version(seq, _) | Sought::Thread(seq) => seq > last,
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

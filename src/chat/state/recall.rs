//! Decides when an operation needs [recalled facts](super::super::recall), and adds them to the tables.
//!
//! Admission and `apply` use the same rule. If the facts are missing or outdated when the operation is applied, it has no
//! effect and its client sends it again.

use super::super::authors::{AuthorLog, Authorship};
use super::super::command::{Command, Stamp};
use super::super::recall::{Recall, Sought, Target};
use super::super::shares::Owner;
use super::super::versions::{Slot, Version};
use super::{EventLocations, State};
use crate::limits;
use crate::model::{Amendment, ErrorCode, Operation, SequencedOperation};
use crate::types::{AccountId, FeatureLevel, Lamport, RoomId, Seq, SessionId};

impl State {
    pub(crate) fn recalls(&self) -> bool {
        self.level >= FeatureLevel::AGING
    }

    pub(crate) fn authorship(&self, session: SessionId) -> Authorship {
        self.author_in(session).map_or(Authorship::default(), |(_, author)| Authorship {
            id: author.id,
            account: if let Owner::Account(account) = author.owner { Some(account) } else { None },
        })
    }

    /// Returns the account of a session if the table of editable messages has it as a message's author.
    pub(crate) fn recent_authorship(&self, session: SessionId, message: (RoomId, Seq)) -> Authorship {
        let is_author = |account: &AccountId| self.editable.posted_ms(*account, message).is_some();
        Authorship { account: self.authorship(session).account.filter(is_author), ..Authorship::default() }
    }

    /// Records the author of the command that was just applied, if it has posted a message.
    pub(crate) fn record_author(
        &self,
        log: &mut AuthorLog,
        stamp: &Stamp,
        command: &Command<'_>,
        events: &EventLocations,
    ) {
        if let ([(_, _, Seq(1..))], Some(head)) = (&events[..], command.head()) {
            log.record((head.session, stamp.lamport), self.applied, || self.authorship(head.session));
        }
    }

    /// Returns the message that must be read from the log before an operation can be applied.
    pub(crate) fn recall_needed(&self, operation: &SequencedOperation<'_>) -> Option<(RoomId, Sought)> {
        let (id, user) = (operation.head.session, &*operation.user);
        let sought = match &operation.act {
            _ if !self.recalls() => return None,
            Operation::Amend { room, seq, amendment } => {
                self.lacks_facts(id, (*room, *seq), amendment).then_some((*room, Sought::Number(*seq)))?
            }
            other => {
                let ((room, key), (session, author)) = (other.replacement_key()?, self.author_in(id).ok()?);
                let is_known = self.versions.knows_key(room, &session.name, author.id, key, self.clock.lamport);
                (!is_known).then(|| (room, Sought::Key { user: user.to_string(), key: key.to_string() }))?
            }
        };
        self.may_recall(operation).then_some(sought)
    }

    /// The duration of a read would reveal something about a room that the sender cannot see.
    pub(crate) fn may_recall(&self, SequencedOperation { head, act, .. }: &SequencedOperation<'_>) -> bool {
        let credential = self.sessions.get(head.session).map(|it| &it.key).zip(self.principal_of(head.session).ok());
        credential.is_some_and(|credential| self.authorize_operation(credential, act).is_ok())
    }

    fn lacks_facts(&self, id: SessionId, message @ (room, seq): (RoomId, Seq), amendment: &Amendment<'_>) -> bool {
        let is_unknown = || !self.versions.knows_family(message);
        let has_alerts = || self.alerts.in_room(room).next().is_some();
        let lacks_author = || self.lacks_author(id, message, amendment);
        self.amendable_room(message).is_ok()
            && match amendment {
                Amendment::Reaction(..) => false,
                // Only the log knows when a message expires.
                Amendment::Pinned(true) => true,
                Amendment::Pinned(false) | Amendment::Reminder { .. } => is_unknown(),
                Amendment::Taken | Amendment::Released | Amendment::Settled => {
                    has_alerts() && self.alert_of(room, seq).is_none() && is_unknown()
                }
                Amendment::Reopened => has_alerts() && self.any_alert_of(room, seq).is_none() && is_unknown(),
                Amendment::Text(_) => {
                    let has_dependents = has_alerts() || self.has_reminders(room) || self.deleted.has_slots(room);
                    lacks_author() || (has_dependents && is_unknown())
                }
                Amendment::Deleted => lacks_author() || self.versions.get(message).is_some() || is_unknown(),
            }
    }

    /// Returns a message and the other versions that its deletion would find in the table.
    pub(crate) fn tracked_versions(&self, room: RoomId, seq: Seq) -> Vec<Seq> {
        self.versions.linked(room, seq).into_iter().filter(|seq| !self.is_deleted(room, *seq)).collect()
    }

    /// Returns the target for the deletion of an expired message. It adds `quotes` to what the tables know.
    pub(crate) fn expired_target(&self, operation: &SequencedOperation<'_>, quotes: &[Seq]) -> Option<Target> {
        let Operation::Amend { room, seq, amendment: Amendment::Deleted } = operation.act else { return None };
        let account = self.authorship(operation.head.session).account?;
        let family = self.versions.get((room, seq)).map_or(Slot::default(), |version| version.key);
        Some(Target {
            seq,
            id: family,
            family,
            author: Authorship::default(),
            time_ms: self.editable.posted_ms(account, (room, seq)).unwrap_or(0),
            // No version is newer than this, so the slot adds none of another author.
            latest: (Seq(u64::MAX), self.applied),
            related: quotes.iter().copied().take(limits::DELETED_TOGETHER_MAX).collect(),
            is_partial: false,
        })
    }

    /// Returns whether a session needs proof of its authorship in order to edit or delete a message.
    pub(crate) fn lacks_author(&self, id: SessionId, message: (RoomId, Seq), amendment: &Amendment<'_>) -> bool {
        self.authorize_change(id, message, amendment, None) == Err(ErrorCode::NotAuthor)
    }

    /// Returns whether an operation has a replacement key that admission would rewrite.
    pub(crate) fn has_unsafe_key(&self, operation: &SequencedOperation<'_>) -> bool {
        let key = operation.act.replacement_key();
        key.is_some_and(|(room, key)| self.qualified_key(operation.head.session, room, key).is_some())
    }

    pub(super) fn needs_readmission(&self, operation: &SequencedOperation<'_>, recall: Option<&Recall>) -> bool {
        let id = operation.head.session;
        let Some(recall) = recall else {
            return self.recalls() && (self.recall_needed(operation).is_some() || self.has_unsafe_key(operation));
        };
        recall.sender != self.authorship(id).id
            || self.recall_needed(operation).is_some_and(|(room, sought)| {
                let Some((last, lamport)) = recall.read_at else { return true };
                let is_newer = match sought {
                    Sought::Number(seq) | Sought::Thread(seq) => seq > last,
                    Sought::Key { key, .. } => {
                        Lamport::from_message_id(&key).is_some_and(|id| lamport < id && id <= self.clock.lamport)
                    }
                };
                // A slot hides versions, but not their edits, so a deletion must list each version that has one.
                let forgotten = self.versions.forgotten(room);
                let is_partial = recall.target.as_ref().is_some_and(|target| target.is_partial)
                    && matches!(operation.act, Operation::Amend { amendment: Amendment::Deleted, .. });
                is_newer || forgotten.evicted > last || (is_partial && forgotten.amended > lamport)
            })
    }

    /// Tracks the recalled versions again, so that the operation finds them. A deletion uses its list instead.
    pub(super) fn restore_versions(&mut self, operation: &Operation<'_>, owner: Owner, target: &Target) {
        let room = match operation {
            Operation::Amend { amendment: Amendment::Deleted, .. } => None,
            Operation::Amend { .. } if !target.has_versions() => None,
            Operation::Amend { room, seq, .. } if self.deleted.hides_in_slot((*room, *seq), target.family) => None,
            other => other.room_id().and_then(|room| self.rooms.get(room)),
        };
        let Some((room, last)) = room.map(|room| (room.id, room.seq)) else { return };
        for &seq in target.related.iter().chain([&target.latest.0, &target.seq]).filter(|seq| **seq <= last) {
            let known = self.versions.get((room, seq)).map(|version| version.id);
            // The ids of the other versions were not recalled, so they get slots that no key has.
            let id = Some(target.id)
                .filter(|_| seq == target.seq)
                .or(known)
                .unwrap_or_else(|| Slot::of("", &seq.to_string()));
            let version = Version { author: target.author.id, key: target.family, id, is_quoted: true };
            self.versions.insert((room, seq), self.entry(owner, version));
        }
    }

    /// Returns whether a message is pinned or has a reminder. Both must follow its later versions.
    pub(crate) fn is_followed(&self, message: (RoomId, Seq)) -> bool {
        self.pins.get(&message).is_some() || self.reminders.creators.contains_key(&message)
    }

    /// Shrinks the table of versions to its capacity, after an operation has used them.
    pub(super) fn evict_versions(&mut self) {
        while let Some(message) = self.versions.victim() {
            self.versions.evict(message, self.is_followed(message));
            // Waiting until half of them are unused spreads the cost of the scan.
            if self.versions.followed().len() > 2 * (self.pins.len() + self.reminders.count()) {
                let unused = self.versions.followed().map(|(message, _)| message).filter(|it| !self.is_followed(*it));
                unused.collect::<Vec<_>>().into_iter().for_each(|message| self.versions.remove(message));
            }
        }
    }
}

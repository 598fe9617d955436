//! Applies replies to the table of threads, and finds whom they notify.

use super::super::admission::fold_user;
use super::super::recall::RecalledThread;
use super::super::shares::Owner;
use super::super::threads::{ThreadRole, add_participant};
use super::State;
use crate::limits;
use crate::model::{ErrorCode, Operation, ThreadPlace, is_bot};
use crate::types::{AccountId, FeatureLevel, LogIndex, RoomId, Seq, SessionId};

/// A reply that is being applied.
pub(super) struct ThreadReply {
    parent: Seq,
    place: ThreadPlace,
    participants: Vec<AccountId>,
}

impl State {
    /// Returns the room and the answered message if an operation posts a reply to a message that exists.
    pub(crate) fn answered(&self, operation: &Operation<'_>) -> Option<(RoomId, Seq)> {
        let (room, parent, _) = operation.reply().filter(|_| self.level >= FeatureLevel::THREADS)?;
        (parent <= self.rooms.get(room)?.seq).then_some((room, parent))
    }

    /// Returns the first message of a message's thread, unless only the log has it.
    pub(crate) fn thread_root(&self, room: RoomId, message: Seq) -> Option<Seq> {
        self.threads.find(room, message).map(|(root, _)| root)
    }

    /// Returns the accounts behind the names that have written in a thread, each with the given session and entry.
    pub(crate) fn participants_named(&self, writers: &[(String, SessionId, LogIndex)]) -> Vec<AccountId> {
        let mut participants = Vec::new();
        for (user, session, index) in writers {
            let named = fold_user(user).ok().and_then(|name| self.accounts.named(&name.folded)).map(|it| it.id);
            if let Some(account) = named.or_else(|| self.writer(*session)).filter(|it| self.existed_at(*it, *index)) {
                add_participant(&mut participants, account);
            }
        }
        participants
    }

    /// Returns the account that writes with a session. A bot does not write for its creator.
    fn writer(&self, session: SessionId) -> Option<AccountId> {
        self.authorship(session)
            .account
            .filter(|_| self.sessions.get(session).is_some_and(|it| !is_bot(&it.name.shown)))
    }

    /// Returns whether an account follows a thread, given the participants that the log has.
    pub(crate) fn follows_thread(&self, account: AccountId, (room, root): (RoomId, Seq), logged: &[AccountId]) -> bool {
        let participants = self.threads.participants(room, root).unwrap_or(logged);
        self.threads.followers(room, root, participants).contains(&account)
    }

    /// Returns the reply that an operation posts. Fails if its admission has relied on missing or outdated facts.
    pub(super) fn thread_reply(
        &self,
        operation: &Operation<'_>,
        recalled: Option<&RecalledThread>,
    ) -> Result<Option<ThreadReply>, ()> {
        let Some((room, parent, place)) = self.answered(operation).and(operation.reply()) else { return Ok(None) };
        let participants = match recalled.filter(|it| it.root == place.root && it.root <= parent) {
            Some(recalled) => {
                let is_current = recalled.read_at >= self.threads.evicted;
                self.threads.participants(room, place.root).or(is_current.then_some(&recalled.participants[..]))
            }
            None => self.threads.find(room, parent).filter(|(root, _)| *root == place.root).map(|(_, all)| all),
        };
        let participants = participants.ok_or(())?.iter().copied().take(limits::THREAD_FOLLOWERS_MAX).collect();
        Ok(Some(ThreadReply { parent, place, participants }))
    }

    /// Records the reply that a session has just posted. Returns the followers of its thread, except its writer.
    pub(super) fn add_reply(
        &mut self,
        (session, owner): (SessionId, Owner),
        (room, seq): (RoomId, Seq),
        ThreadReply { parent, place, mut participants }: ThreadReply,
    ) -> Vec<AccountId> {
        let (root, writer) = (place.root, self.writer(session));
        if let Some(writer) = writer {
            add_participant(&mut participants, writer);
            self.threads.choices.remove(&(room, root, false, writer));
        }
        let mut followers = self.threads.followers(room, root, &participants);
        followers.retain(|account| Some(*account) != writer);
        for member in [parent, seq].into_iter().filter(|member| *member != root) {
            if self.threads.participants(room, member).is_none() {
                self.threads.insert((room, member), self.entry(owner, ThreadRole::Member(root)));
            }
        }
        self.threads.insert((room, root), self.entry(owner, ThreadRole::Root(participants)));
        if place.is_thread_only {
            self.threads.thread_only.add(room, seq);
        }
        followers
    }

    pub(super) fn follow_thread(
        &mut self,
        account: AccountId,
        (room, root): (RoomId, Seq),
        is_on: bool,
    ) -> Result<(), ErrorCode> {
        let others = self.threads.subscribers(room, root).filter(|other| *other != account).count();
        if is_on && others >= limits::THREAD_FOLLOWERS_MAX {
            return Err(ErrorCode::TooManyPeople);
        }
        self.threads.choose((room, root, is_on, account), self.applied.0);
        Ok(())
    }
}

//! Applies replies to the table of threads, and finds whom they notify.

use super::Messages;
use super::threads::{ThreadRole, add_participant};
use crate::chat::access::Access;
use crate::chat::admission::fold_user;
use crate::chat::env::Env;
use crate::chat::operation::{OperationContext, OperationView};
use crate::limits;
use crate::model::{ErrorCode, Operation, PersonalChange, ThreadPlace};
use crate::types::{AccountId, FeatureLevel, LogIndex, MessageRef, RoomId, Seq, SessionId};

/// A reply that is being applied.
pub(in crate::chat) struct ThreadReply {
    parent: Seq,
    place: ThreadPlace,
    participants: Vec<AccountId>,
}

impl ThreadReply {
    pub fn root(&self) -> Seq {
        self.place.root
    }
}

impl Messages {
    /// Returns the first message of a message's thread, unless only the log has it.
    pub(crate) fn thread_root(&self, room: RoomId, message: Seq) -> Option<Seq> {
        self.threads.find(room, message).map(|(root, _)| root)
    }

    /// Returns the first message of a message's thread if that is known, and otherwise the message itself.
    pub(in crate::chat) fn leading_to_thread(&self, room: RoomId, message: Seq) -> Seq {
        self.thread_root(room, message).unwrap_or(message)
    }

    pub(in crate::chat) fn has_chosen(&self, account: AccountId, thread: MessageRef) -> bool {
        self.threads.has_chosen(account, thread)
    }

    /// Makes accounts follow a thread without their request, while it has space.
    pub(in crate::chat) fn add_followers(
        &mut self,
        access: Access<'_>,
        MessageRef { room, seq: root }: MessageRef,
        accounts: impl IntoIterator<Item = AccountId>,
    ) {
        let space =
            limits::THREAD_FOLLOWERS_BY_MENTION_MAX.saturating_sub(self.threads.subscribers(room, root).count());
        for account in accounts.into_iter().take(space) {
            self.threads.choose((room, root, true, account), access.env.applied.0);
            // An old mention or take can name a deleted account, which has no list.
            if access.accounts.get(account).is_some() {
                self.threads.lists.follow(access.env, account, room.at(root), true);
            }
        }
    }

    /// Returns whether an account follows a thread, given the participants that the log has.
    pub(crate) fn follows_thread(&self, account: AccountId, thread: MessageRef, logged: &[AccountId]) -> bool {
        let participants = self.threads.participants(thread.room, thread.seq).unwrap_or(logged);
        self.threads.followers(thread.room, thread.seq, participants).contains(&account)
    }

    /// Returns the reply that an operation posts. Fails if its admission has relied on missing or outdated facts.
    #[inline]
    pub(in crate::chat) fn thread_reply(
        &self,
        access: Access<'_>,
        operation: &OperationView<'_>,
    ) -> Result<Option<ThreadReply>, ()> {
        let Some((room, parent, place)) = operation.reply().filter(|_| answered(access, operation).is_some()) else {
            return Ok(None);
        };
        let recalled = operation.recall.and_then(|recall| recall.thread.as_ref());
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
    pub(in crate::chat) fn add_reply(
        &mut self,
        access: Access<'_>,
        cx: &OperationContext<'_>,
        MessageRef { room, seq }: MessageRef,
        ThreadReply { parent, place, mut participants }: ThreadReply,
    ) -> Vec<AccountId> {
        let (root, writer) = (place.root, access.writer(cx.session));
        if let Some(writer) = writer {
            add_participant(&mut participants, writer);
            self.threads.choices.remove(&(room, root, false, writer));
        }
        let mut followers = self.threads.followers(room, root, &participants);
        self.list_reply(access, cx.author.owner, room.at(root), seq, &followers);
        followers.retain(|account| Some(*account) != writer);
        for member in [parent, seq].into_iter().filter(|member| *member != root) {
            if self.threads.participants(room, member).is_none() {
                self.threads.insert(room.at(member), access.env.entry(cx.author.owner, ThreadRole::Member(root)));
            }
        }
        self.threads.insert(room.at(root), access.env.entry(cx.author.owner, ThreadRole::Root(participants)));
        if place.is_thread_only {
            self.threads.thread_only.add(room, seq);
        }
        followers
    }

    pub(in crate::chat) fn follow_thread(
        &mut self,
        env: &Env,
        account: AccountId,
        MessageRef { room, seq: root }: MessageRef,
        is_on: bool,
    ) -> Result<(), ErrorCode> {
        let others = self.threads.subscribers(room, root).filter(|other| *other != account).count();
        if is_on && others >= limits::THREAD_FOLLOWERS_MAX {
            return Err(ErrorCode::TooManyPeople);
        }
        self.threads.choose((room, root, is_on, account), env.applied.0);
        self.threads.lists.follow(env, account, room.at(root), is_on);
        Ok(())
    }
}

/// Returns the room and the answered message if an operation posts a reply to a message that exists.
fn answered(access: Access<'_>, operation: &OperationView<'_>) -> Option<MessageRef> {
    let (room, parent, _) = operation.reply().filter(|_| access.env.level >= FeatureLevel::THREADS)?;
    (parent <= access.rooms.get(room)?.seq).then_some(room.at(parent))
}

/// Returns the message whose thread admission must find: one that is answered or, from feature level 9 on, followed.
pub(crate) fn named_thread(access: Access<'_>, operation: &OperationView<'_>) -> Option<MessageRef> {
    let Operation::Personal { change } = operation.act else { return answered(access, operation) };
    let PersonalChange::Follow { room, thread, .. } = **change else { return None };
    (access.env.records_identities() && access.rooms.check_message(room, thread).is_ok()).then_some(room.at(thread))
}

/// Returns the accounts behind the names that have written in a thread, each with the given session and entry.
pub(crate) fn participants_named(access: Access<'_>, writers: &[(String, SessionId, LogIndex)]) -> Vec<AccountId> {
    let mut participants = Vec::new();
    for (user, session, index) in writers {
        let named = fold_user(user).ok().and_then(|name| access.accounts.named(&name.folded)).map(|it| it.id);
        if let Some(account) = named.or_else(|| access.writer(*session)).filter(|it| access.env.existed_at(*it, *index))
        {
            add_participant(&mut participants, account);
        }
    }
    participants
}

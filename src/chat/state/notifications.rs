//! Adds items to inboxes, and sets notification levels.

use std::collections::BTreeSet;

use super::super::accounts::Principal;
use super::super::authorization::{Permission, authorize};
use super::super::event_locations::EventLocation;
use super::super::inbox::{Audience, Reference};
use super::super::mentions::Mentions;
use super::super::notification_settings::ON_CALL;
use super::super::rooms::Room;
use super::super::shares::Owner;
use super::State;
use super::alerts::Urgency;
use crate::config::Capacity;
use crate::limits;
use crate::model::{ErrorCode, InboxReason, NotificationLevel, Outcome, Privacy, TokenScope};
use crate::types::{AccountId, RoomId, Seq, SessionId};

/// Who has posted a message.
#[derive(Clone, Copy)]
pub(super) enum Poster {
    Session(SessionId),
    /// The leader, on the quota of this owner.
    Cluster(Owner),
}

impl State {
    /// Returns whether an account may read a room with its login key.
    pub(crate) fn can_read(&self, account: AccountId, room: &Room) -> bool {
        let scope = TokenScope::default();
        let principal = self.accounts.get(account).map(|account| Principal::Account(account, &scope));
        principal.is_some_and(|principal| authorize(self.auth, principal, Permission::Read(room.into())).is_ok())
    }

    fn add_item(
        &mut self,
        audience: Audience,
        (room, position, seq): EventLocation,
        sender: Sender,
        reason: InboxReason,
    ) {
        let (author, time_ms) = (sender.author, self.clock.time_ms);
        let reference =
            Reference { room, position, seq, quotes: sender.quotes.unwrap_or(seq), reason, author, time_ms };
        if let Some(evicted) = self.inbox.add(audience, self.clock.lamport, self.entry(sender.owner, reference)) {
            self.destinations.note_dropped(evicted);
        }
    }

    /// A script that posts with a user's token can mention that user.
    fn sender(&self, id: SessionId) -> Option<Sender> {
        let (session, author) = self.author_in(id).ok()?;
        let account = if let Owner::Account(account) = author.owner { Some(account) } else { None };
        Some(Sender {
            owner: author.owner,
            author: account.filter(|_| !self.accounts.is_token(&session.key)),
            quotes: None,
        })
    }

    /// Returns those of the accounts that can read the room, each once, with the users on call in place of `ON_CALL`. An
    /// item that is never shown could evict others, which would reveal activity in a private room.
    pub(crate) fn readers_among(&self, room: RoomId, accounts: &[AccountId]) -> Vec<AccountId> {
        let Some(room) = self.rooms.get(room) else { return Vec::new() };
        let mut readers = Vec::new();
        for account in accounts {
            let named = if *account == ON_CALL {
                self.notification_settings.on_call(room.id)
            } else {
                std::slice::from_ref(account)
            };
            for &account in named.iter().filter(|account| self.can_read(**account, room)) {
                readers.extend(Some(account).filter(|account| !readers.contains(account)));
            }
        }
        readers
    }

    /// Returns the accounts that a message mentions and can notify.
    fn reachable(&self, room: RoomId, mentions: &Mentions, sender: Sender) -> Vec<AccountId> {
        let mut readers = self.readers_among(room, &mentions.accounts);
        readers.retain(|account| Some(*account) != sender.author);
        readers
    }

    /// Notifies users of a new message.
    pub(super) fn notify_post(
        &mut self,
        poster: Poster,
        location: EventLocation,
        mentions: &Mentions,
        urgency: Urgency,
    ) {
        let (room_id, _, seq) = location;
        let Some(room) = self.rooms.get(room_id).filter(|_| urgency != Urgency::Repeat) else { return };
        let participants: Vec<_> =
            if room.privacy() == Privacy::Direct { room.private_members().collect() } else { Vec::new() };
        let has_followers = self.notification_settings.followers(room_id).next().is_some();
        let is_urgent = urgency == Urgency::Alert || mentions.everyone;
        let resolves = if let Urgency::Resolution(notified) = urgency { Some(notified) } else { None };
        if !is_urgent && !has_followers && participants.is_empty() && mentions.accounts.is_empty() && resolves.is_none()
        {
            return;
        }
        let sender = match poster {
            Poster::Session(id) => self.sender(id),
            Poster::Cluster(owner) => Some(Sender { owner, author: None, quotes: None }),
        };
        let Some(sender) = sender else { return };
        let mentioned = self.reachable(room_id, mentions, sender);
        for &account in &mentioned {
            self.read_markers.add_mention(account, room_id, seq);
            self.add_item(Audience::Account(account), location, sender, InboxReason::Mention);
        }
        if is_urgent {
            let reason = if urgency == Urgency::Alert { InboxReason::Alert } else { InboxReason::Mention };
            self.add_item(Audience::Readers, location, sender, reason);
        } else {
            let is_followed = participants.is_empty() && has_followers;
            if is_followed || resolves.is_some() {
                let reason = if is_followed { InboxReason::Message } else { InboxReason::Alert };
                self.add_item(Audience::Followers, location, Sender { quotes: resolves, ..sender }, reason);
            }
            for account in participants {
                if sender.owner != Owner::Account(account) && !mentioned.contains(&account) {
                    self.add_item(Audience::Account(account), location, sender, InboxReason::Direct);
                }
            }
        }
    }

    /// Notifies the followers of a thread of a reply, except those whom it has notified for another reason. If it stays
    /// in its thread, it is unread for the followers and for those whom it addresses until they see it.
    pub(super) fn notify_followers(&mut self, id: SessionId, location: EventLocation, followers: &[AccountId]) {
        let ((room, _, seq), Some(sender)) = (location, self.sender(id)) else { return };
        let notified: Vec<_> = self.inbox.added_by(self.clock.lamport, room, seq).collect();
        let followers = self.readers_among(room, followers);
        for audience in followers.iter().copied().map(Audience::Account) {
            if !notified.contains(&audience) && !notified.contains(&Audience::Readers) {
                self.add_item(audience, location, sender, InboxReason::Message);
            }
        }
        if self.threads.thread_only.contains(room, seq) {
            let addressed = notified.into_iter().filter_map(Audience::account);
            for account in addressed.chain(followers).collect::<BTreeSet<_>>() {
                self.read_markers.replies.insert((room, account, seq), true, self.applied.0);
            }
        }
    }

    /// Notifies the users whom an edit newly mentions, and withdraws the mentions that it removes. `location` has the
    /// position of the edit and the number of the edited message.
    pub(super) fn notify_edit(&mut self, id: SessionId, location: EventLocation, mentions: &Mentions) {
        let (room, _, seq) = location;
        let Some(sender) = self.sender(id) else { return };
        let is_direct = self.rooms.get(room).is_some_and(|room| room.privacy() == Privacy::Direct);
        let accounts = self.reachable(room, mentions, sender).into_iter().map(Audience::Account);
        let wanted: Vec<_> = accounts.chain(mentions.everyone.then_some(Audience::Readers)).collect();
        let existing = self.inbox.of_message(room, seq).filter(|(.., reason)| *reason == InboxReason::Mention);
        let existing: Vec<_> = existing.map(|(audience, item, _)| (audience, item)).collect();
        // An edit replaces only the text, and nothing records which of the mentions are in the title.
        let withdraws = self.inbox.title_mentions.get(&(room, seq)).is_none();
        for &(audience, item) in existing.iter().filter(|(audience, _)| withdraws && !wanted.contains(audience)) {
            self.withdraw_mention(audience, room, seq);
            // A direct message notifies with or without the mention.
            if !is_direct {
                self.inbox.remove(audience, item);
            }
        }
        for audience in wanted.into_iter().filter(|audience| existing.iter().all(|(other, _)| other != audience)) {
            if let Audience::Account(account) = audience {
                self.read_markers.add_mention(account, room, seq);
                if self.has_alerting() && self.read_markers.of(account, room) >= Some(seq) {
                    self.read_markers.late_mentions.by_name.insert((account, room, seq));
                }
            } else if self.has_alerting() {
                let entry = self.entry(sender.owner, sender.author);
                self.read_markers.late_mentions.add_for_everyone((room, seq), entry);
            }
            self.add_item(audience, location, sender, InboxReason::Mention);
        }
    }

    fn withdraw_mention(&mut self, audience: Audience, room: RoomId, seq: Seq) {
        match audience {
            Audience::Account(account) => self.read_markers.remove_mention(account, room, seq),
            Audience::Readers => drop(self.read_markers.late_mentions.of_everyone.remove(&(room, seq))),
            Audience::Followers => {}
        }
    }

    /// Remembers a message if one of its mentions may be in its title.
    pub(super) fn note_title_mentions(
        &mut self,
        owner: Owner,
        message: (RoomId, Seq),
        title: &str,
        mentions: &Mentions,
    ) {
        let starts_word = |(at, _): (usize, &str)| !title[..at].ends_with(|c: char| c.is_ascii_alphanumeric());
        if *mentions != Mentions::default() && title.match_indices('@').any(starts_word) {
            let entry = self.entry(owner, ());
            self.inbox.title_mentions.insert_evicting(message, entry, limits::TITLE_MENTIONS_MAX);
        }
    }

    /// Removes the items and mentions of a deleted message.
    pub(super) fn withdraw_items(&mut self, room: RoomId, seq: Seq) {
        for (audience, item, _) in self.inbox.of_message(room, seq).collect::<Vec<_>>() {
            self.withdraw_mention(audience, room, seq);
            self.inbox.remove(audience, item);
        }
    }

    /// Notifies accounts that the room's latest event has added them to it, if it is a private room.
    pub(super) fn notify_invited(&mut self, id: SessionId, room: RoomId, accounts: &[AccountId]) {
        let room = self.rooms.get(room).filter(|room| self.has_notifications() && room.privacy() == Privacy::Members);
        let (Some(location), Some(sender)) = (room.map(|room| (room.id, room.position, Seq(0))), self.sender(id))
        else {
            return;
        };
        for &account in accounts.iter().filter(|account| sender.owner != Owner::Account(**account)) {
            self.add_item(Audience::Account(account), location, sender, InboxReason::Invitation);
        }
    }

    /// Notifies an account of a message from the cluster itself.
    pub(super) fn notify_account(&mut self, account: AccountId, location: EventLocation) {
        let sender = Sender { owner: Owner::Account(account), author: None, quotes: None };
        self.add_item(Audience::Account(account), location, sender, InboxReason::Direct);
    }

    /// Notifies the users of an escalation step, or all readers if there are none. `alert` is the message that it quotes.
    pub(super) fn notify_escalation(
        &mut self,
        location: EventLocation,
        (owner, alert): (Owner, Seq),
        accounts: Option<Vec<AccountId>>,
    ) {
        let (room, _, seq) = location;
        let sender = Sender { owner, author: None, quotes: Some(alert) };
        let Some(accounts) = accounts else {
            return self.add_item(Audience::Readers, location, sender, InboxReason::Mention);
        };
        for account in self.readers_among(room, &accounts) {
            self.read_markers.add_mention(account, room, seq);
            self.add_item(Audience::Account(account), location, sender, InboxReason::Escalation);
        }
    }

    /// Tells the users on call that a session has put them there.
    pub(super) fn notify_on_call(&mut self, id: SessionId, location @ (room, _, seq): EventLocation) {
        let Some(sender) = self.sender(id) else { return };
        for account in self.reachable(room, &Mentions { accounts: vec![ON_CALL], everyone: false }, sender) {
            self.read_markers.add_mention(account, room, seq);
            self.add_item(Audience::Account(account), location, sender, InboxReason::Mention);
        }
    }

    /// Chooses the seed of the inbox topics. By then the digest covers the random ticket of an account change.
    pub(super) fn seed_topics(&mut self) {
        if self.inbox.topic_seed == 0 && self.has_notifications() && !self.accounts.is_unused() {
            self.inbox.topic_seed = self.digest.value() | 1;
        }
    }

    pub(super) fn set_notification_level(
        &mut self,
        id: SessionId,
        room: RoomId,
        level: Option<NotificationLevel>,
    ) -> Result<Outcome, ErrorCode> {
        let account = self.account_of(id)?;
        if level.is_some() {
            self.notification_settings.check_share(account, room, self.capacity(Capacity::NotificationLevels))?;
        }
        self.notification_settings.set_level(account, room, level);
        Ok(Outcome::Done)
    }
}

/// Where an inbox item comes from.
#[derive(Clone, Copy)]
struct Sender {
    owner: Owner,
    /// See [`Reference::author`].
    author: Option<AccountId>,
    /// See [`Reference::quotes`]. `None` if the message quotes no other.
    quotes: Option<Seq>,
}

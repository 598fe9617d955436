//! Adds items to inboxes, and applies the operations that change notification settings.

use super::super::accounts::Principal;
use super::super::authorization::{Permission, authorize};
use super::super::event_locations::EventLocation;
use super::super::inbox::{Audience, Reference};
use super::super::mentions::Mentions;
use super::super::notification_settings::EscalationPolicy;
use super::super::rooms::Room;
use super::super::shares::Owner;
use super::alerts::Urgency;
use super::{EventLocations, State};
use crate::config::Capacity;
use crate::model::{ErrorCode, InboxReason, Name, NotificationLevel, Outcome, Privacy, TokenScope};
use crate::types::{AccountId, RoomId, Seq, SessionId};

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
        self.inbox.add(audience, self.clock.lamport, self.entry(sender.owner, reference));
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

    /// Returns the mentioned accounts that can read the room. An item that is never shown could evict others, which
    /// would reveal activity in a private room.
    fn reachable(&self, room: RoomId, mentions: &Mentions, sender: Sender) -> Vec<AccountId> {
        let Some(room) = self.rooms.get(room) else { return Vec::new() };
        let others = mentions.accounts.iter().copied().filter(|account| Some(*account) != sender.author);
        others.filter(|account| self.can_read(*account, room)).collect()
    }

    /// Notifies users of a new message.
    pub(super) fn notify_post(
        &mut self,
        id: SessionId,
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
        if !is_urgent && !has_followers && participants.is_empty() && mentions.accounts.is_empty() {
            return;
        }
        let Some(sender) = self.sender(id) else { return };
        let mentioned = self.reachable(room_id, mentions, sender);
        for &account in &mentioned {
            self.read_markers.add_mention(account, room_id, seq);
            self.add_item(Audience::Account(account), location, sender, InboxReason::Mention);
        }
        if is_urgent {
            let reason = if urgency == Urgency::Alert { InboxReason::Alert } else { InboxReason::Mention };
            self.add_item(Audience::Readers, location, sender, reason);
        } else if participants.is_empty() && has_followers {
            self.add_item(Audience::Followers, location, sender, InboxReason::Message);
        } else {
            for account in participants {
                if sender.owner != Owner::Account(account) && !mentioned.contains(&account) {
                    self.add_item(Audience::Account(account), location, sender, InboxReason::Direct);
                }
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
        for &(audience, item) in existing.iter().filter(|(audience, _)| !wanted.contains(audience)) {
            if let Audience::Account(account) = audience {
                self.read_markers.remove_mention(account, room, seq);
            }
            // A direct message notifies with or without the mention.
            if !is_direct {
                self.inbox.remove(audience, item);
            }
        }
        for audience in wanted.into_iter().filter(|audience| existing.iter().all(|(other, _)| other != audience)) {
            if let Audience::Account(account) = audience {
                self.read_markers.add_mention(account, room, seq);
            }
            self.add_item(audience, location, sender, InboxReason::Mention);
        }
    }

    /// Removes the items and mentions of a deleted message.
    pub(super) fn withdraw_items(&mut self, room: RoomId, seq: Seq) {
        for (audience, item, _) in self.inbox.of_message(room, seq).collect::<Vec<_>>() {
            if let Audience::Account(account) = audience {
                self.read_markers.remove_mention(account, room, seq);
            }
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

    /// Notifies the users of a room's escalation policy. `alert` is the message that the escalation quotes.
    pub(super) fn notify_escalation(&mut self, location: EventLocation, owner: Owner, alert: Seq) {
        let (room, _, seq) = location;
        let accounts = self.notification_settings.escalation(room).map(|policy| policy.accounts.clone());
        let sender = Sender { owner, author: None, quotes: Some(alert) };
        for account in
            self.reachable(room, &Mentions { accounts: accounts.unwrap_or_default(), everyone: false }, sender)
        {
            self.read_markers.add_mention(account, room, seq);
            self.add_item(Audience::Account(account), location, sender, InboxReason::Escalation);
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

    /// Sets a room's escalation policy, or removes it if `users` is empty, and posts a message that says so.
    pub(super) fn set_escalation(
        &mut self,
        id: SessionId,
        room: RoomId,
        (after_ms, users): (u64, &[Name]),
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        self.account_of(id)?;
        let target = self.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
        let mut accounts = Vec::new();
        for user in users {
            let account = self.accounts.named(&user.folded).ok_or(ErrorCode::NoSuchAccount)?.id;
            if !self.can_read(account, target) {
                return Err(ErrorCode::NotReader);
            }
            accounts.extend(Some(account).filter(|account| !accounts.contains(account)));
        }
        if accounts.is_empty() {
            self.notification_settings.escalations.remove(&room);
        } else {
            self.notification_settings.escalations.insert(room, EscalationPolicy { after_ms, accounts });
        }
        self.reschedule_escalations(room);
        if let Some(room) = self.rooms.get_mut(room) {
            events.push(room.next_event(true));
            self.messages += 1;
        }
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

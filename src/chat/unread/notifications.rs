//! Adds items to inboxes, and withdraws them.

use std::collections::BTreeSet;

use super::Unread;
use super::inbox::{Audience, Reference};
use super::sender::{Poster, Sender, sender};
use crate::chat::access::Access;
use crate::chat::alerts::Alerts;
use crate::chat::alerts::tracking::Urgency;
use crate::chat::applied::EventLocation;
use crate::chat::env::{Env, Owner};
use crate::chat::messages::Messages;
use crate::chat::operation::mentions::mentioned_names;
use crate::chat::operation::{Mentions, ON_CALL, OperationContext, mentions_in};
use crate::limits;
use crate::model::{InboxReason, Privacy};
use crate::types::{AccountId, MessageRef, RoomId, Seq, SessionId};

impl Unread {
    /// Notifies users of a session's new message, and updates what is unread.
    pub(in crate::chat) fn add_post(
        &mut self,
        access: Access<'_>,
        alerts: &Alerts,
        cx: &OperationContext<'_>,
        location @ (room, _, seq): EventLocation,
        urgency: &Urgency,
    ) {
        let text = cx.operation.act.message_text().unwrap_or_default();
        if access.env.has_notifications() {
            let mentions = mentions_in(access.accounts, text, cx.operation.mentions);
            self.notify_post(access, alerts, Poster::Session(cx.session), location, &mentions, urgency);
            if let Some((_, notice)) = cx.operation.act.notice().filter(|_| access.env.has_alerting()) {
                self.note_title_mentions(access.env, cx.author.owner, room.at(seq), &notice.title, &mentions);
            }
            self.track_unread(access, cx, room.at(seq));
        } else if text.contains('@') {
            self.count_mentions(access, room.at(seq), text);
        }
    }

    /// Notifies users of a new message.
    pub(in crate::chat) fn notify_post(
        &mut self,
        access: Access<'_>,
        alerts: &Alerts,
        poster: Poster,
        location: EventLocation,
        mentions: &Mentions,
        urgency: &Urgency,
    ) {
        let (room_id, _, seq) = location;
        let Some(room) = access.rooms.get(room_id).filter(|_| *urgency != Urgency::Repeat) else { return };
        let participants: Vec<_> =
            if room.privacy() == Privacy::Direct { room.private_members().collect() } else { Vec::new() };
        let has_followers = self.levels.followers(room_id).next().is_some();
        let is_urgent = *urgency == Urgency::Alert || mentions.everyone;
        let resolves = if let Urgency::Resolution(notified, _) = *urgency { Some(notified) } else { None };
        if !is_urgent && !has_followers && participants.is_empty() && mentions.accounts.is_empty() && resolves.is_none()
        {
            return;
        }
        let Some(sender) = Sender::of(access, poster).map(|it| it.paging(*urgency == Urgency::Alert)) else { return };
        let mentioned = reachable(access, alerts, room_id, mentions, sender);
        for &account in &mentioned {
            self.markers.add_mention(account, room_id, seq);
            let sender = sender.for_duty(is_called(alerts, room_id, mentions, Audience::Account(account)));
            // The cluster mentions a user by name when their shift starts, or when it passes a departed user's duties on.
            let is_successor = matches!(poster, Poster::Urgent(_)) && alerts.on_call(room_id).contains(&account);
            let sender = sender.starting_shift(access.env, is_successor);
            self.add_item(access.env, Audience::Account(account), location, sender, InboxReason::Mention);
        }
        if is_urgent {
            let reason = if *urgency == Urgency::Alert { InboxReason::Alert } else { InboxReason::Mention };
            self.add_item(access.env, Audience::Readers, location, sender, reason);
        } else {
            let is_followed = participants.is_empty() && has_followers;
            if is_followed || resolves.is_some() {
                let reason = if is_followed { InboxReason::Message } else { InboxReason::Alert };
                self.add_item(access.env, Audience::Followers, location, Sender { quotes: resolves, ..sender }, reason);
            }
            for account in participants {
                if sender.owner != Owner::Account(account) && !mentioned.contains(&account) {
                    self.add_item(access.env, Audience::Account(account), location, sender, InboxReason::Direct);
                }
            }
        }
    }

    /// Notifies those who are responsible for an alert, but have muted or left its room. Returns the message's owner, and the
    /// item for the readers.
    pub(in crate::chat) fn notify_responsible(
        &mut self,
        access: Access<'_>,
        poster: Poster,
        location: EventLocation,
        accounts: &[AccountId],
    ) -> Option<(Owner, Reference)> {
        let sender = Sender::of(access, poster)?.paging(true);
        let item = sender.item(access.env, location, InboxReason::Alert);
        for &account in accounts {
            if sender.author != Some(account) && !self.wants_alert(account, &item, false) {
                let own = self.inbox.get(Audience::Account(account), access.env.clock.lamport);
                let reason = own.map_or(InboxReason::Alert, |mention| mention.reason);
                self.add_item(access.env, Audience::Account(account), location, sender.passing_mute(), reason);
            }
        }
        Some((sender.owner, item))
    }

    /// Counts the mentions of a message below feature level 7.
    fn count_mentions(&mut self, access: Access<'_>, MessageRef { room, seq }: MessageRef, text: &str) {
        // Record mentions only for accounts that can see the room. Otherwise a hidden mention could evict a visible
        // one, which would reveal activity in the private room.
        let is_hardened = access.env.is_hardened();
        let can_see = |account| {
            !is_hardened || access.rooms.get(room).is_some_and(|room| access.rooms.is_visible(Some(account), room))
        };
        let mentioned =
            mentioned_names(text).filter_map(|name| access.accounts.named(&name)).filter(|account| can_see(account.id));
        mentioned.for_each(|account| self.markers.add_mention(account.id, room, seq));
    }

    fn add_item(
        &mut self,
        env: &Env,
        audience: Audience,
        location: EventLocation,
        sender: Sender,
        reason: InboxReason,
    ) {
        let reference = sender.item(env, location, reason);
        let evicted = self.inbox.add(audience, env.clock.lamport, env.entry(sender.owner, reference));
        self.evicted_items.extend(evicted);
    }

    /// Notifies the followers of a thread of a reply, except those whom it has notified for another reason. If it stays
    /// in its thread, it is unread for the followers and for all whom it notifies until they see it.
    pub(in crate::chat) fn notify_followers(
        &mut self,
        access: Access<'_>,
        messages: &Messages,
        alerts: &Alerts,
        id: SessionId,
        location: EventLocation,
        (root, followers): (Seq, &[AccountId]),
    ) {
        let ((room, _, seq), Some(sender)) = (location, sender(access, id)) else { return };
        let notified: Vec<_> = self.inbox.added_by(access.env.clock.lamport, room, seq).collect();
        let followers = alerts.readers_among(access, room, followers);
        for audience in followers.iter().copied().map(Audience::Account) {
            if !notified.contains(&audience) && !notified.contains(&Audience::Readers) {
                self.add_item(access.env, audience, location, sender, InboxReason::Message);
            }
        }
        if !messages.is_thread_only(room, seq) {
            return;
        }
        let mut readers = BTreeSet::from_iter(notified.into_iter().filter_map(Audience::account).chain(followers));
        if access.env.tracks_unread() {
            let can_read = |account| access.rooms.get(room).is_some_and(|room| access.can_read(account, room));
            readers.extend(self.levels.followers(room).filter(|it| Some(*it) != sender.author && can_read(*it)));
            readers.into_iter().for_each(|account| self.markers.unread_replies.add((room, account), (seq, root)));
        } else {
            readers.into_iter().for_each(|it| self.markers.replies.insert((room, it, seq), true, access.env.applied.0));
        }
    }

    /// Notifies the users whom an edit newly mentions, and withdraws the mentions that it removes. `location` has the
    /// position of the edit and the number of the edited message.
    pub(in crate::chat) fn notify_edit(
        &mut self,
        access: Access<'_>,
        alerts: &Alerts,
        id: SessionId,
        location: EventLocation,
        mentions: &Mentions,
    ) {
        let (room, _, seq) = location;
        let Some(sender) = sender(access, id) else { return };
        let is_direct = access.rooms.get(room).is_some_and(|room| room.privacy() == Privacy::Direct);
        let accounts = reachable(access, alerts, room, mentions, sender).into_iter().map(Audience::Account);
        let wanted: Vec<_> = accounts.chain(mentions.everyone.then_some(Audience::Readers)).collect();
        let existing = self.inbox.of_message(room, seq).filter(|(.., reason)| *reason == InboxReason::Mention);
        let existing: Vec<_> = existing.map(|(audience, item, _)| (audience, item)).collect();
        // An edit replaces only the text, and nothing records which of the mentions are in the title.
        let withdraws = self.inbox.title_mentions.get(&room.at(seq)).is_none();
        for &(audience, item) in existing.iter().filter(|(audience, _)| withdraws && !wanted.contains(audience)) {
            self.withdraw_mention(audience, room, seq);
            // A direct message notifies with or without the mention.
            if !is_direct {
                self.inbox.remove(audience, item);
            }
        }
        for audience in wanted.into_iter().filter(|audience| existing.iter().all(|(other, _)| other != audience)) {
            self.markers.seen.remove(audience.account(), room, seq);
            if let Audience::Account(account) = audience {
                self.markers.add_mention(account, room, seq);
                if access.env.has_alerting() && self.markers.of(account, room) >= Some(seq) {
                    self.markers.late_mentions.by_name.insert((account, room, seq));
                }
            } else if access.env.has_alerting() {
                let entry = access.env.entry(sender.owner, sender.author);
                self.markers.late_mentions.add_for_everyone(room.at(seq), entry);
            }
            let sender = sender.for_duty(is_called(alerts, room, mentions, audience));
            self.add_item(access.env, audience, location, sender, InboxReason::Mention);
        }
    }

    fn withdraw_mention(&mut self, audience: Audience, room: RoomId, seq: Seq) {
        match audience {
            Audience::Account(account) => self.markers.remove_mention(account, room, seq),
            Audience::Readers => drop(self.markers.late_mentions.of_everyone.remove(&room.at(seq))),
            Audience::Followers => {}
        }
    }

    /// Remembers a message if one of its mentions may be in its title.
    fn note_title_mentions(&mut self, env: &Env, owner: Owner, message: MessageRef, title: &str, mentions: &Mentions) {
        let starts_word = |(at, _): (usize, &str)| !title[..at].ends_with(|c: char| c.is_ascii_alphanumeric());
        let is_sign = |c: char| c == '@' || (c == '＠' && env.tracks_unread());
        if *mentions != Mentions::default() && title.match_indices(is_sign).any(starts_word) {
            let entry = env.entry(owner, ());
            self.inbox.title_mentions.insert_evicting(message, entry, limits::TITLE_MENTIONS_MAX);
        }
    }

    /// Removes the items and mentions of a deleted message.
    pub(in crate::chat) fn withdraw_items(&mut self, room: RoomId, seq: Seq) {
        for (audience, item, _) in self.inbox.of_message(room, seq).collect::<Vec<_>>() {
            self.withdraw_mention(audience, room, seq);
            self.inbox.remove(audience, item);
        }
    }

    /// Notifies accounts that the room's latest event has added them to it, if it is a private room.
    pub(in crate::chat) fn notify_invited(
        &mut self,
        access: Access<'_>,
        id: SessionId,
        room: RoomId,
        accounts: &[AccountId],
    ) {
        let room =
            access.rooms.get(room).filter(|room| access.env.has_notifications() && room.privacy() == Privacy::Members);
        let (Some(location), Some(sender)) = (room.map(|room| (room.id, room.position, Seq(0))), sender(access, id))
        else {
            return;
        };
        for &account in accounts.iter().filter(|account| sender.owner != Owner::Account(**account)) {
            self.add_item(access.env, Audience::Account(account), location, sender, InboxReason::Invitation);
        }
    }

    /// Notifies an account of a message from the cluster itself.
    pub(in crate::chat) fn notify_account(&mut self, env: &Env, account: AccountId, location: EventLocation) {
        let sender = Sender::cluster(Owner::Account(account)).passing_mute();
        self.add_item(env, Audience::Account(account), location, sender, InboxReason::Direct);
    }

    /// Notifies the users of an escalation step, or all readers if there are none. `alert` is the message that it quotes.
    /// Returns their item.
    pub(in crate::chat) fn notify_escalation(
        &mut self,
        access: Access<'_>,
        alerts: &Alerts,
        location: EventLocation,
        (owner, alert): (Owner, Seq),
        accounts: Option<&[AccountId]>,
    ) -> Reference {
        let (room, _, seq) = location;
        let sender = Sender { quotes: Some(alert), ..Sender::cluster(owner) }.paging(true).passing_mute();
        let Some(accounts) = accounts else {
            self.add_item(access.env, Audience::Readers, location, sender, InboxReason::Mention);
            return sender.item(access.env, location, InboxReason::Mention);
        };
        for account in alerts.readers_among(access, room, accounts) {
            self.markers.add_mention(account, room, seq);
            self.add_item(access.env, Audience::Account(account), location, sender, InboxReason::Escalation);
        }
        sender.item(access.env, location, InboxReason::Escalation)
    }

    /// Tells users that a session has put them on call, now or later. `former` were on call before.
    pub(in crate::chat) fn notify_on_call(
        &mut self,
        access: Access<'_>,
        alerts: &Alerts,
        id: SessionId,
        location @ (room, _, seq): EventLocation,
        accounts: Vec<AccountId>,
        former: &[AccountId],
    ) {
        let Some(sender) = sender(access, id).map(Sender::passing_mute) else { return };
        for account in reachable(access, alerts, room, &Mentions { accounts, everyone: false }, sender) {
            let starts_shift = alerts.on_call(room).contains(&account) && !former.contains(&account);
            let sender = sender.starting_shift(access.env, starts_shift);
            self.markers.add_mention(account, room, seq);
            self.add_item(access.env, Audience::Account(account), location, sender, InboxReason::Mention);
        }
    }

    /// Records which notifications a message ends by resolving their alert.
    pub(in crate::chat) fn add_resolution(
        &mut self,
        env: &Env,
        owner: Owner,
        message: MessageRef,
        notifications: Vec<Seq>,
    ) {
        self.inbox.add_resolved(message, env.entry(owner, notifications));
    }
}

/// Returns whether a message addresses an audience with `@oncall`.
fn is_called(alerts: &Alerts, room: RoomId, mentions: &Mentions, audience: Audience) -> bool {
    mentions.accounts.contains(&ON_CALL) && audience.account().is_some_and(|it| alerts.on_call(room).contains(&it))
}

/// Returns the accounts that a message mentions and can notify.
fn reachable(access: Access<'_>, alerts: &Alerts, room: RoomId, mentions: &Mentions, sender: Sender) -> Vec<AccountId> {
    let mut readers = alerts.readers_among(access, room, &mentions.accounts);
    readers.retain(|account| Some(*account) != sender.author);
    readers
}

//! Reads an account's inbox.

use std::ops::RangeInclusive;

use sha2::{Digest, Sha256};

use super::Unread;
use super::inbox::{Audience, Item, Reference};
use crate::chat::access::Access;
use crate::chat::cluster::ClusterState;
use crate::chat::env::Env;
use crate::chat::messages::Messages;
use crate::chat::rooms::Room;
use crate::limits;
use crate::model::{INBOX_TOPIC_PREFIX, InboxReason, NotificationLevel, Privacy};
use crate::types::{AccountId, Lamport, Seq};

/// The references for one page of an inbox.
#[derive(Debug, Default)]
pub(crate) struct Selection {
    pub items: Vec<(Lamport, Reference)>,
    /// The id of the last item that was examined, if there are more.
    pub stopped_at: Option<Lamport>,
    pub scanned: usize,
}

impl Unread {
    /// Returns the name of the ntfy topic for an account's inbox.
    pub(crate) fn inbox_topic(&self, account: AccountId) -> String {
        let hash =
            Sha256::new().chain_update(self.inbox.topic_seed.to_le_bytes()).chain_update(account.0.to_le_bytes());
        format!("{INBOX_TOPIC_PREFIX}{}", hex::encode(&hash.finalize()[..12]))
    }

    /// Returns a number that identifies the cluster to paging services. Unlike the cluster's id, it outlasts a takeover.
    pub(crate) fn paging_prefix(&self) -> String {
        hex::encode(&Sha256::digest(self.inbox.topic_seed.to_le_bytes())[..8])
    }

    /// Returns the id of the newest item in any inbox.
    pub(crate) fn latest_item(&self, env: &Env) -> Lamport {
        self.inbox.last_until(env.applied).map(|(_, id)| id).max().unwrap_or_default()
    }

    /// Returns up to `count` items of an account's inbox with an id in the range, starting at the oldest or the newest.
    /// `accepts` must check that the caller may read the room. `has_resolutions` adds the resolutions of alerts.
    pub(crate) fn select_inbox(
        &self,
        access: Access<'_>,
        messages: &Messages,
        account: AccountId,
        (ids, is_newest_first): (RangeInclusive<Lamport>, bool),
        (count, has_resolutions): (usize, bool),
        accepts: impl Fn(&Room, &Reference) -> bool,
    ) -> Selection {
        let mut selection = Selection::default();
        if ids.is_empty() {
            return selection;
        }
        let mut sources = [Audience::Account(account), Audience::Readers, Audience::Followers].map(|audience| {
            let mut items = self.inbox.range(audience, ids.clone());
            std::iter::from_fn(move || if is_newest_first { items.next_back() } else { items.next() }).peekable()
        });
        let mut last = None;
        loop {
            let heads = sources.iter_mut().filter_map(|source| source.peek().map(|(id, ..)| *id));
            let Some(id) = (if is_newest_first { heads.max() } else { heads.min() }) else { return selection };
            if selection.items.len() >= count || selection.scanned >= limits::INBOX_SCANNED_MAX {
                return Selection { stopped_at: last, ..selection };
            }
            // One event can have an item in several sources. The personal one comes first and wins.
            let items = sources.each_mut().map(|source| source.next_if(|(other, ..)| *other == id));
            let mut items =
                items.into_iter().zip([true, false, false]).filter_map(|(item, is_own)| Some((item?, is_own)));
            let shown = items.find(|(item, is_personal)| {
                self.is_shown(access, messages, account, (item, *is_personal), has_resolutions)
            });
            let shown =
                shown.filter(|((.., item), _)| access.rooms.get(item.room).is_some_and(|room| accepts(room, item)));
            selection.items.extend(shown.map(|((id, _, reference), _)| (id, reference)));
            (selection.scanned, last) = (selection.scanned + 1, Some(id));
        }
    }

    pub(super) fn is_shown(
        &self,
        access: Access<'_>,
        messages: &Messages,
        account: AccountId,
        ((_, index, item), is_personal): (&Item, bool),
        has_resolutions: bool,
    ) -> bool {
        let Some(room) = access.rooms.get(item.room) else { return false };
        let default =
            if room.privacy() == Privacy::Direct { NotificationLevel::All } else { NotificationLevel::Mentions };
        let level = self.levels.level(account, room.id).unwrap_or(default);
        let is_wanted = match item.reason {
            _ if item.replaces().is_some() && has_resolutions => {
                let own_reason = |seq| self.inbox.reason(Audience::Account(account), room.id, seq);
                let mut reasons = self.ended_notifications(account, item).filter_map(own_reason);
                notifies(level, InboxReason::Alert, false) || reasons.any(|reason| notifies(level, reason, true))
            }
            InboxReason::Alert if item.replaces().is_some() => false,
            // This item is shared by all readers, but meant only for those who follow every message.
            reason @ InboxReason::Message => notifies(level, reason, is_personal),
            reason => item.routing.passes_mute || notifies(level, reason, is_personal),
        };
        is_wanted
            && item.author != Some(account)
            && access.env.existed_at(account, *index)
            && *index > access.env.trimmed
            && !messages.is_deleted(room.id, item.quotes)
    }

    /// Returns whether a reader who is not responsible for an alert is notified of it.
    pub(in crate::chat) fn wants_alert(&self, account: AccountId, item: &Reference, is_personal: bool) -> bool {
        let level = self.levels.level(account, item.room).unwrap_or(NotificationLevel::Mentions);
        item.author != Some(account) && notifies(level, item.reason, is_personal)
    }

    /// If an item's message resolves an alert, returns the messages that may have notified the account of it, oldest
    /// first. The account's level may have changed since.
    pub(crate) fn ended_notifications(&self, account: AccountId, item: &Reference) -> impl Iterator<Item = Seq> {
        let is_addressed = move |seq: &Seq| {
            let mut audiences = [Audience::Account(account), Audience::Readers].into_iter();
            audiences.any(|audience| self.inbox.reason(audience, item.room, *seq).is_some())
        };
        self.inbox.resolved.get(&item.room.at(item.seq)).into_iter().flatten().copied().filter(is_addressed)
    }

    /// Returns the Lamport time after which an account's inbox items are from `time_ms` or later.
    pub(crate) fn inbox_cursor_at(
        &self,
        env: &Env,
        cluster: &ClusterState,
        account: AccountId,
        time_ms: u64,
    ) -> Lamport {
        // Ids and times grow together, so bisect the ids.
        let is_earlier = |id: u64| {
            let audiences = [Audience::Account(account), Audience::Readers, Audience::Followers];
            let mut next = audiences
                .into_iter()
                .filter_map(|audience| self.inbox.range(audience, Lamport(id)..=Lamport(u64::MAX)).next());
            next.any(|(.., item)| item.time_ms < time_ms)
        };
        let (mut low, mut high) = (cluster.time_resets().last_before(time_ms).0, env.clock.lamport.0);
        while low < high {
            let middle = low + (high - low).div_ceil(2);
            if is_earlier(middle) { low = middle } else { high = middle - 1 }
        }
        Lamport(low)
    }
}

/// Returns whether an account with this level for a room gets an item. `is_personal` is false for a shared item.
fn notifies(level: NotificationLevel, reason: InboxReason, is_personal: bool) -> bool {
    match reason {
        InboxReason::Escalation => true,
        // The account is responsible for the alert.
        InboxReason::Alert if is_personal => true,
        InboxReason::Mention | InboxReason::Alert if level == NotificationLevel::Left => is_personal,
        InboxReason::Mention | InboxReason::Alert | InboxReason::Invitation => level != NotificationLevel::Muted,
        // A reply in a thread that the account follows.
        InboxReason::Message if is_personal => matches!(level, NotificationLevel::All | NotificationLevel::Mentions),
        InboxReason::Direct | InboxReason::Message => level == NotificationLevel::All,
    }
}

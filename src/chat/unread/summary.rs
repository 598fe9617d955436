//! Derives what an account has not read in a room.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::Unread;
use super::inbox::{Audience, Item};
use crate::chat::access::Access;
use crate::chat::messages::Messages;
use crate::chat::rooms::Room;
use crate::limits;
use crate::model::{InboxReason, NotificationLevel, Privacy, UnreadRoom, UnreadThread};
use crate::types::{AccountId, Seq};

/// What follows an account's read marker in a room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct UnreadCounts {
    /// The messages of other users.
    pub messages: u64,
    /// The account's own messages, the deleted and expired ones, and those that stay or were seen in their threads.
    pub uncounted: u64,
}

/// One account's unread state in one room.
#[derive(Clone, Copy)]
pub(crate) struct RoomReading<'a> {
    pub access: Access<'a>,
    pub messages: &'a Messages,
    pub unread: &'a Unread,
    pub account: AccountId,
    pub room: &'a Room,
    /// The room's last expired message.
    pub expired: Seq,
}

impl RoomReading<'_> {
    /// Returns everything except the room's name.
    pub fn summary(self) -> UnreadRoom {
        let mut threads: BTreeMap<Seq, Vec<Seq>> = BTreeMap::new();
        self.replies().for_each(|(reply, thread)| threads.entry(thread).or_default().push(reply));
        UnreadRoom {
            room: self.room.id,
            name: String::new(),
            seq: self.room.seq,
            read: self.read(),
            unread: self.counts().messages,
            mentioned: self.mentioned().into_iter().collect(),
            notified: self.notified().into_iter().collect(),
            threads: threads.into_iter().map(|(thread, replies)| UnreadThread { thread, replies }).collect(),
            seen: self.seen(),
        }
    }

    pub fn counts(self) -> UnreadCounts {
        let (room, read) = (self.room, self.read());
        let seen = self.seen();
        let seen_before = |end| seen.partition_point(|seq| seq.0 < end) as u64;
        let skipped = |range: Range<u64>| {
            seen_before(range.end).saturating_sub(seen_before(range.start)) + self.messages.count_hidden(room.id, range)
        };
        let start = read.max(self.expired.min(room.seq));
        let uncounted = (start.0 - read.0)
            + self.unread.markers.own.after(self.account, (room.id, start), skipped)
            + skipped(start.next().0..room.seq.next().0);
        UnreadCounts { messages: room.seq.0 - read.0 - uncounted, uncounted }
    }

    /// Returns the latest unread messages that mention the account.
    pub fn mentioned(self) -> BTreeSet<Seq> {
        let (RoomReading { account, room, .. }, Unread { markers, inbox, .. }) = (self, self.unread);
        let from = self.marker().unwrap_or_default().max(self.expired).next();
        let latest = |audience| self.latest_unread(audience, from, true).take(limits::MENTIONS_MAX);
        let of_everyone = latest(Audience::Readers)
            .filter(|(_, index, item)| item.author != Some(account) && self.access.env.existed_at(account, *index));
        let mut all = BTreeSet::from_iter(of_everyone.map(|(.., item)| item.seq));
        all.extend(markers.mentions_in(account, room.id).chain(markers.late_mentions_in(account, room.id)));
        // Mentions in other rooms do not displace these. A direct message keeps its item if an edit withdraws the mention.
        if room.privacy() != Privacy::Direct {
            let own = Audience::Account(account);
            all.extend(latest(own).map(|(.., item)| item.seq));
            let replies = self.replies().map(|(seq, _)| seq);
            all.extend(replies.filter(|seq| inbox.reason(own, room.id, *seq) == Some(InboxReason::Mention)));
        }
        all.retain(|seq| *seq > self.expired && self.is_unread(*seq));
        all
    }

    /// Returns the latest unread messages that the account's inbox shows.
    fn notified(self) -> BTreeSet<Seq> {
        let (RoomReading { account, room, .. }, Unread { markers, inbox, levels, .. }) = (self, self.unread);
        let from = self.marker().map_or(Seq(0), Seq::next);
        let listed =
            Vec::from_iter(self.replies().map(|(seq, _)| seq).chain(markers.late_mentions_in(account, room.id)));
        let follows_all = levels.level(account, room.id) == Some(NotificationLevel::All);
        let audiences = [Audience::Account(account), Audience::Readers].into_iter();
        let mut all = BTreeSet::new();
        for audience in audiences.chain(follows_all.then_some(Audience::Followers)) {
            let items = [true, false]
                .into_iter()
                .flat_map(|it| self.latest_unread(audience, from, it).take(limits::NOTIFIED_MAX));
            let is_shown = |item: &Item| {
                self.unread.is_shown(self.access, self.messages, account, (item, audience.account().is_some()), false)
            };
            all.extend(items.filter(is_shown).map(|(.., item)| item.seq));
            for &seq in listed.iter().rev().take(limits::NOTIFIED_MAX) {
                if !all.contains(&seq)
                    && inbox.find(audience, room.id, seq).as_ref().is_some_and(is_shown)
                    && self.is_unread(seq)
                {
                    all.insert(seq);
                }
            }
        }
        all
    }

    /// Returns an audience's unread mentions or its other unread items, back to the message `from`.
    fn latest_unread(self, audience: Audience, from: Seq, mentions: bool) -> impl Iterator<Item = Item> {
        let items = self.unread.inbox.latest_in_room(audience, self.room.id.at(from), mentions);
        items.take(limits::INBOX_SCANNED_MAX).filter(move |(.., item)| self.is_unread(item.seq))
    }

    /// Returns the messages of the timeline that the account has seen only in a thread, in ascending order.
    fn seen(self) -> Vec<Seq> {
        let (room, all) = (self.room.id, self.unread.markers.seen.table.get((self.room.id, self.account)));
        let is_shown = |seq| !self.messages.is_deleted(room, seq) && !self.messages.is_thread_only(room, seq);
        all.iter().copied().filter(|seq| *seq > self.read().max(self.expired) && is_shown(*seq)).collect()
    }

    /// Returns the unread replies that stay in their threads, each with its thread.
    fn replies(self) -> impl Iterator<Item = (Seq, Seq)> {
        let (markers, reader @ (room, _)) = (&self.unread.markers, (self.room.id, self.account));
        let legacy = markers.replies.unread(reader).map(move |seq| (seq, self.messages.leading_to_thread(room, seq)));
        let all = markers.unread_replies.table.get(reader).iter().copied().chain(legacy);
        all.filter(move |(seq, _)| *seq > self.expired && !self.messages.is_deleted(room, *seq))
    }

    fn is_unread(self, seq: Seq) -> bool {
        self.unread.is_unread(self.access.env, self.messages, self.account, self.room.id.at(seq))
    }

    fn marker(self) -> Option<Seq> {
        self.unread.markers.last_read(self.account, self.room.id)
    }

    /// Returns the message after which counting starts.
    fn read(self) -> Seq {
        self.marker().unwrap_or_else(|| match self.room.privacy() {
            Privacy::Everybody => self.unread.baselines.of(self.account, self.room.id).unwrap_or(self.room.seq),
            _ => Seq(0),
        })
    }
}

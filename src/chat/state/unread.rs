//! Stores and evicts read markers, and derives from them what is unread.

use std::ops::Range;

use super::super::accounts::holder_of;
use super::super::inbox::Audience;
use super::super::marker_table::Marker;
use super::super::rooms::Room;
use super::super::shares::Owner;
use super::State;
use super::posts::Author;
use crate::limits;
use crate::model::Privacy;
use crate::types::{AccountId, FeatureLevel, RoomId, Seq, SessionId};

/// What follows an account's read marker in a room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Unread {
    /// The messages of other users.
    pub messages: u64,
    pub mentions: u64,
    /// The account's own messages, the deleted ones, and the replies that stay in their threads.
    pub uncounted: u64,
}

impl State {
    pub(crate) fn unread(&self, account: AccountId, room: &Room) -> Unread {
        let marker = self.read_markers.last_read(account, room.id);
        // A public room has unread messages only for users who have read it before.
        let read = marker.unwrap_or(if room.privacy() == Privacy::Everybody { room.seq } else { Seq(0) });
        let skipped = |range: Range<u64>| {
            self.deleted.numbers.count(room.id, range.clone()) + self.threads.thread_only.count(room.id, range)
        };
        let uncounted =
            self.read_markers.own.after(account, (room.id, read), skipped) + skipped(read.next().0..room.seq.next().0);
        let of_everyone = self.inbox.mentions_of_everyone(account, room.id, marker.unwrap_or_default());
        let mentions = self.read_markers.mentions(account, room.id)
            + of_everyone.filter(|index| self.existed_at(account, *index)).count();
        Unread { messages: room.seq.0 - read.0 - uncounted, mentions: mentions as u64, uncounted }
    }

    /// Returns whether applying a read marker would store it.
    pub(crate) fn accepts_marker(&self, account: AccountId, room: RoomId, seq: Seq) -> bool {
        let markers = &self.read_markers;
        let fits = match self.level {
            level if level >= FeatureLevel::AGING => true,
            _ if self.is_hardened() => markers.has_share(account, room),
            _ => markers.table.len() < limits::READ_MARKERS_MAX || markers.of(account, room).is_some(),
        };
        fits && self.accounts.get(account).is_some() && self.rooms.get(room).is_some_and(|room| seq <= room.seq)
    }

    /// Advances a read marker. `skips_replies` says that the client has not shown the replies that stay in their threads.
    pub(super) fn mark_read(&mut self, (account, room, seq): (AccountId, RoomId, Seq), skips_replies: bool) {
        if self.accepts_marker(account, room, seq) {
            let old = self.read_markers.of(account, room).unwrap_or_default();
            self.read_markers.replies.advance((room, account), (old, seq), skips_replies);
            self.read_markers.late_mentions.mark_read(account, room, seq);
            self.set_marker(account, room, self.read_markers.advanced(account, room, seq));
        }
    }

    fn set_marker(&mut self, account: AccountId, room: RoomId, seq: Seq) {
        let is_evictable = self.is_marker_evictable(account, room);
        if self.level >= FeatureLevel::AGING {
            if is_evictable && self.read_markers.of(account, room).is_none() {
                self.make_space_for_marker();
            }
            self.read_markers.own.set_marker(account, (room, seq), self.applied.0);
            self.inbox.mark_read(account, room, seq);
        }
        self.read_markers.table.insert(account, Marker { room, seq, is_evictable });
    }

    /// Makes a message and all later ones unread. The marker never moves back otherwise.
    pub(super) fn mark_unread(&mut self, account: AccountId, room: RoomId, seq: Seq) {
        self.set_marker(account, room, seq.previous());
        self.read_markers.forget_late_mentions_after(account, room, seq.previous());
    }

    pub(super) fn mark_replies_read(&mut self, account: AccountId, room: RoomId, replies: &[Seq]) {
        let marker = self.read_markers.of(account, room).unwrap_or_default();
        replies.iter().for_each(|seq| self.read_markers.replies.mark_read((room, account, *seq), marker));
    }

    pub(in crate::chat) fn is_marker_evictable(&self, account: AccountId, room: RoomId) -> bool {
        let group = self.rooms.get(room).and_then(|room| room.group.as_deref());
        group.is_none_or(|group| group.privacy == Privacy::Everybody || group.role(account).is_none())
    }

    /// Updates whether a marker can be evicted, after the account's role has changed.
    pub(super) fn reclassify_marker(&mut self, account: AccountId, room: RoomId) {
        let is_evictable = self.is_marker_evictable(account, room);
        let Some(marker) = self.read_markers.table.get(account, room) else { return };
        if is_evictable && !marker.is_evictable && self.level >= FeatureLevel::AGING {
            self.make_space_for_marker();
        }
        self.read_markers.table.insert(account, Marker { is_evictable, ..marker });
    }

    /// If the table is full, evicts a batch of markers from the account that has the most.
    fn make_space_for_marker(&mut self) {
        let table = &self.read_markers.table;
        let is_full = table.evictable() >= limits::evicting(limits::EVICTABLE_MARKERS_MAX);
        let Some(account) = table.largest_account().filter(|_| is_full) else { return };
        let markers = table.of_account(account).iter().filter(|marker| marker.is_evictable);
        let mut candidates: Vec<_> = markers
            .filter_map(|marker| {
                let room = self.rooms.get(marker.room)?;
                let is_open =
                    room.group.as_deref().is_none_or(|it| !it.is_archived && it.privacy == Privacy::Everybody);
                Some((is_open, self.id_at(room.last_post).max(room.id.0), room.id, marker.seq < room.seq))
            })
            .collect();
        let count = candidates.len();
        // Only the idler half competes, or rooms that the user ignores would displace those that the user reads.
        candidates.sort_unstable();
        candidates.truncate(count.div_ceil(2));
        candidates.sort_by_key(|(is_open, .., is_behind)| (*is_open, *is_behind));
        candidates.truncate(count.div_ceil(limits::MARKER_EVICTION_DIVISOR));
        let mut rooms: Vec<_> = candidates.into_iter().map(|(_, _, room, _)| room).collect();
        rooms.sort_unstable();
        let is_public = |room| self.rooms.get(room).is_some_and(|room| room.privacy() == Privacy::Everybody);
        self.read_markers.evict(account, &rooms, is_public);
    }

    /// Records that a room is in use, and that its latest message is not unread for its author.
    pub(super) fn track_unread(&mut self, (session, author): (SessionId, Author), (id, seq): (RoomId, Seq)) {
        let Some(room) = self.rooms.get_mut(id).filter(|_| self.level >= FeatureLevel::AGING) else { return };
        room.last_post = self.applied;
        let Owner::Account(account) = author.owner else { return };
        // A script can notify the user whose token it has.
        let notifies_author = || {
            let mut audiences = self.inbox.added_by(self.clock.lamport, id, seq);
            self.sessions.get(session).is_some_and(|session| self.accounts.is_token(&session.key))
                && audiences.any(|audience| [Audience::Account(account), Audience::Readers].contains(&audience))
        };
        if author.id != holder_of(account) || notifies_author() {
            return;
        }
        let marker = self.read_markers.last_read(account, id);
        // Where nothing counts as unread yet, the entry is evicted first.
        let rank = if room.privacy() != Privacy::Everybody || marker.is_some() { self.applied.0 } else { 0 };
        self.read_markers.own.add(account, (id, seq), marker.unwrap_or_default(), rank);
    }
}

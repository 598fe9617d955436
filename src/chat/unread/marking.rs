//! Stores and evicts read markers, and tells whether a message is unread.

use std::collections::BTreeSet;

use super::Unread;
use super::inbox::Audience;
use super::marker_table::Marker;
use super::thread_replies::before_shown;
use super::unread_replies::{Reader, Reply};
use crate::chat::access::Access;
use crate::chat::accounts::holder_of;
use crate::chat::env::{Env, Owner};
use crate::chat::messages::Messages;
use crate::chat::operation::OperationContext;
use crate::chat::rooms::{Room, Rooms};
use crate::limits;
use crate::model::Privacy;
use crate::types::{AccountId, FeatureLevel, MessageRef, RoomId, Seq};

impl Unread {
    /// Returns whether an inbox item is unread. An invitation has the number 0.
    pub(crate) fn is_unread(&self, env: &Env, messages: &Messages, account: AccountId, message: MessageRef) -> bool {
        if env.tracks_unread() && self.is_read_in_thread(env, messages, account, message) {
            self.markers.unread_replies.contains((message.room, account), message.seq)
        } else {
            self.markers.is_unread(account, message.room, message.seq)
        }
    }

    /// Returns whether a message is a reply that the account reads in its thread, whatever the read marker is.
    pub(crate) fn is_read_in_thread(
        &self,
        env: &Env,
        messages: &Messages,
        account: AccountId,
        MessageRef { room, seq }: MessageRef,
    ) -> bool {
        if !env.tracks_unread() {
            return self.markers.replies.is_unread((room, account, seq)).is_some();
        }
        // A reply that notifies all readers is not listed for each of them.
        messages.is_thread_only(room, seq)
            && (self.markers.unread_replies.contains((room, account), seq)
                || self.inbox.find(Audience::Readers, room, seq).is_none())
    }

    pub(in crate::chat) fn rooms_of<'a>(
        &'a self,
        rooms: &'a Rooms,
        person: AccountId,
    ) -> impl Iterator<Item = &'a Room> {
        let read = self.markers.rooms(person).rev().filter_map(|room| rooms.get(room));
        // List only a limited number of unopened invitations first and move the rest to the end, so that a flood of
        // invitations cannot push the account's own rooms off the first page.
        let private = move |are_surplus: bool| {
            let mut unopened = 0;
            rooms.private_rooms_of(person).rev().filter(move |room| {
                let is_unopened = rooms.is_unconfirmed(person, room.id) && self.markers.of(person, room.id).is_none();
                unopened += usize::from(is_unopened);
                are_surplus == (is_unopened && unopened > limits::INVITATIONS_LISTED_FIRST)
            })
        };
        private(false).chain(read.filter(|room| room.privacy() == Privacy::Everybody)).chain(private(true))
    }

    /// Returns whether applying a read marker would store it.
    pub(crate) fn accepts_marker(&self, access: Access<'_>, account: AccountId, room: RoomId, seq: Seq) -> bool {
        let markers = &self.markers;
        let fits = match access.env.level {
            level if level >= FeatureLevel::AGING => true,
            _ if access.env.is_hardened() => markers.has_share(account, room),
            _ => markers.table.len() < limits::READ_MARKERS_MAX || markers.of(account, room).is_some(),
        };
        fits && access.accounts.get(account).is_some() && access.rooms.get(room).is_some_and(|room| seq <= room.seq)
    }

    /// Advances a read marker. `skips_replies` says that the client has not shown the replies that stay in their threads.
    pub(in crate::chat) fn mark_read(
        &mut self,
        access: Access<'_>,
        (account, room, seq): (AccountId, RoomId, Seq),
        skips_replies: bool,
    ) {
        if self.accepts_marker(access, account, room, seq) {
            let old = self.markers.of(account, room).unwrap_or_default();
            self.markers.replies.advance((room, account), (old, seq), skips_replies);
            if !skips_replies {
                let shown = old.min(before_shown(seq)).next()..=seq;
                self.markers.unread_replies.mark_read((room, account), |(reply, _)| shown.contains(reply));
            }
            self.markers.late_mentions.mark_read(account, room, seq);
            self.set_marker(access, account, room, self.markers.advanced(account, room, seq));
        }
    }

    fn set_marker(&mut self, access: Access<'_>, account: AccountId, room: RoomId, seq: Seq) {
        let is_evictable = is_marker_evictable(access.rooms, account, room);
        if access.env.level >= FeatureLevel::AGING {
            if is_evictable && self.markers.of(account, room).is_none() {
                self.make_space_for_marker(access);
            }
            self.markers.own.set_marker(account, (room, seq), access.env.applied.0);
            self.inbox.mark_read(account, room, seq);
            self.markers.forget_covered(account, room, seq);
        }
        self.markers.table.insert(account, Marker { room, seq, is_evictable });
    }

    /// Makes a message and all later ones unread. The marker never moves back otherwise.
    pub(in crate::chat) fn mark_unread(&mut self, access: Access<'_>, account: AccountId, room: RoomId, seq: Seq) {
        self.set_marker(access, account, room, seq.previous());
        self.markers.forget_late_mentions_after(account, room, seq.previous());
        self.markers.seen.retain((room, account), |seen| seen < seq);
    }

    pub(in crate::chat) fn mark_replies_read(&mut self, account: AccountId, room: RoomId, replies: &[Seq]) {
        let marker = self.markers.of(account, room).unwrap_or_default();
        replies.iter().for_each(|seq| self.markers.replies.mark_read((room, account, *seq), marker));
        let replies = BTreeSet::from_iter(replies);
        self.markers.unread_replies.mark_read((room, account), |(reply, _)| replies.contains(reply));
    }

    /// Marks a message that an account has seen in a thread as read, if its read marker would leave it unread.
    pub(in crate::chat) fn mark_seen(
        &mut self,
        access: Access<'_>,
        messages: &Messages,
        account: AccountId,
        message: MessageRef,
    ) {
        let MessageRef { room, seq } = message;
        if access.env.level < FeatureLevel::SEEN_MESSAGES || access.rooms.check_message(room, seq).is_err() {
            return;
        }
        self.markers.late_mentions.by_name.remove(&(account, room, seq));
        if self.markers.leaves_unread(account, message)
            && !self.is_read_in_thread(access.env, messages, account, message)
        {
            self.markers.seen.add((room, account), seq);
        }
    }

    pub(in crate::chat) fn mark_thread_read(&mut self, reader: Reader, root: Seq) {
        self.markers.unread_replies.mark_read(reader, |(_, thread)| *thread == root);
    }

    /// Makes a message unread for an account, if it is a reply that stays in its thread, or was seen only in a thread.
    pub(in crate::chat) fn mark_reply_unread(&mut self, messages: &Messages, reader: Reader, reply: Reply) {
        self.markers.seen.remove(Some(reader.1), reader.0, reply.0);
        if messages.is_thread_only(reader.0, reply.0) {
            self.markers.unread_replies.add(reader, reply);
        }
    }

    /// Updates whether a marker can be evicted, after the account's role has changed.
    pub(in crate::chat) fn reclassify_marker(&mut self, access: Access<'_>, account: AccountId, room: RoomId) {
        let is_evictable = is_marker_evictable(access.rooms, account, room);
        let Some(marker) = self.markers.table.get(account, room) else { return };
        if is_evictable && !marker.is_evictable && access.env.level >= FeatureLevel::AGING {
            self.make_space_for_marker(access);
        }
        self.markers.table.insert(account, Marker { is_evictable, ..marker });
    }

    /// If the table is full, evicts a batch of markers from the account that has the most.
    fn make_space_for_marker(&mut self, access: Access<'_>) {
        let table = &self.markers.table;
        let is_full = table.evictable() >= limits::evicting(limits::EVICTABLE_MARKERS_MAX);
        let Some(account) = table.largest_account().filter(|_| is_full) else { return };
        let markers = table.of_account(account).iter().filter(|marker| marker.is_evictable);
        let mut candidates: Vec<_> = markers
            .filter_map(|marker| {
                let room = access.rooms.get(marker.room)?;
                let is_open =
                    room.group.as_deref().is_none_or(|it| !it.is_archived && it.privacy == Privacy::Everybody);
                Some((is_open, access.env.id_at(room.last_post()).max(room.id.0), room.id, marker.seq < room.seq))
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
        let is_public = |room| access.rooms.get(room).is_some_and(|room| room.privacy() == Privacy::Everybody);
        self.markers.evict(account, &rooms, is_public);
    }

    /// Records that a room's latest message is not unread for its author.
    pub(super) fn track_unread(
        &mut self,
        access: Access<'_>,
        &OperationContext { session, author, .. }: &OperationContext<'_>,
        MessageRef { room: id, seq }: MessageRef,
    ) {
        let Some(room) = access.rooms.get(id).filter(|_| access.env.level >= FeatureLevel::AGING) else { return };
        let Owner::Account(account) = author.owner else { return };
        // A script can notify the user whose token it has.
        let notifies_author = || {
            let mut audiences = self.inbox.added_by(access.env.clock.lamport, id, seq);
            access.sessions.get(session).is_some_and(|session| access.accounts.is_token(&session.key))
                && audiences.any(|audience| [Audience::Account(account), Audience::Readers].contains(&audience))
        };
        if author.id != holder_of(account) || notifies_author() {
            return;
        }
        let marker = self.markers.last_read(account, id);
        // Where nothing counts as unread yet, the entry is evicted first.
        let counts = access.env.tracks_unread() || room.privacy() != Privacy::Everybody || marker.is_some();
        let rank = if counts { access.env.applied.0 } else { 0 };
        self.markers.own.add(account, (id, seq), marker.unwrap_or_default(), rank);
    }
}

pub(super) fn is_marker_evictable(rooms: &Rooms, account: AccountId, room: RoomId) -> bool {
    let group = rooms.get(room).and_then(|room| room.group.as_deref());
    group.is_none_or(|group| group.privacy == Privacy::Everybody || group.role(account).is_none())
}

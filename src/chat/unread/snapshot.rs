//! Writes the read markers, inboxes and notification levels to a snapshot, and validates what it restores from one.

use super::Unread;
use super::inbox::Routing;
use super::marker_table::Marker;
use super::marking::is_marker_evictable;
use crate::chat::access::Access;
use crate::chat::snapshot::checks::check_chunk_len;
use crate::chat::snapshot::records::{Record, UnreadRecord};
use crate::chat::snapshot::writer::{SnapshotWriter, chunks};
use crate::chat::snapshot::{SnapshotError, SnapshotRow};
use crate::config::Capacity;
use crate::limits;
use crate::types::{AccountId, FeatureLevel, RoomId, Seq};

impl Unread {
    pub(in crate::chat) fn write_snapshot<'a>(&'a self, out: &mut SnapshotWriter<'a>) {
        let (markers, late) = (&self.markers, &self.markers.late_mentions);
        out.rows(chunks(markers.table.all(), limits::READ_MARKERS_PER_COMMAND).map(SnapshotRow::Seen));
        out.rows(markers.all_mentions().map(|(account, mentions)| SnapshotRow::Named(account, mentions)));
        out.records(self.inbox.all().map(|(audience, id, mut entry)| match std::mem::take(&mut entry.value.routing) {
            routing if routing == Default::default() => Record::InboxItem(audience, id, entry),
            routing if routing.starts_shift => {
                Record::ShiftInboxItem(audience, id, (entry, Routing { starts_shift: false, ..routing }).into())
            }
            routing => Record::RoutedInboxItem(audience, id, (entry, routing).into()),
        }));
        out.unless_default(self.inbox.topic_seed, Record::TopicSeed);
        out.records(
            self.levels.all_levels().map(|(account, room, level)| Record::NotificationLevel(account, room, level)),
        );
        out.pairs(self.inbox.title_mentions.iter(), Record::TitleMention);
        out.pairs(self.inbox.resolved.iter(), Record::ResolvedNotifications);
        out.records(late.by_name.iter().map(|&(account, room, seq)| Record::LateMention(account, room, seq)));
        out.pairs(late.of_everyone.iter(), Record::LateMentionOfEveryone);
        out.map(&late.last_read, Record::LateMentionsRead);
        out.map(&markers.evicted, |room, seq| Record::Unread(UnreadRecord::EvictedMarker(room, seq)));
        out.records(
            markers.evicted_accounts.iter().map(|account| Record::Unread(UnreadRecord::EvictedAccount(*account))),
        );
        out.pairs(markers.own.table.iter(), |key, entry| Record::Unread(UnreadRecord::OwnMessages(key, entry)));
        out.pairs(markers.replies.table.iter(), |key, it| {
            Record::Unread(UnreadRecord::ThreadReply(key, it.value, it.rank))
        });
        out.pairs(self.baselines.table.parts(), |room, rows| Record::Unread(UnreadRecord::Baselines(room, rows)));
        out.pairs(markers.unread_replies.table.parts(), |key, it| Record::Unread(UnreadRecord::Replies(key, it)));
        out.pairs(markers.seen.table.parts(), |key, it| Record::Unread(UnreadRecord::Seen(key, it)));
        out.pairs(self.stars.table.parts(), |account, rooms| Record::Unread(UnreadRecord::Stars(account, rooms)));
    }

    pub(in crate::chat) fn restore_row(&mut self, access: Access<'_>, row: SnapshotRow) -> Result<(), SnapshotError> {
        match row {
            SnapshotRow::Seen(markers) => self.restore_read_markers(access, markers),
            SnapshotRow::Named(account_id, named) => self.restore_mentions(access, account_id, named),
            _ => Err(SnapshotError::Order("row type")),
        }
    }

    /// Returns `None` if the record is invalid.
    pub(in crate::chat) fn restore_record(&mut self, access: Access<'_>, record: Record) -> Option<()> {
        match record {
            Record::InboxItem(audience, id, entry) => {
                (id <= access.env.clock.lamport).then(|| _ = self.inbox.add(audience, id, entry))
            }
            Record::RoutedInboxItem(audience, id, parts) => {
                let (mut entry, routing) = access.env.has_paging().then_some(*parts)?;
                entry.value.routing = routing;
                self.restore_record(access, Record::InboxItem(audience, id, entry))
            }
            Record::ShiftInboxItem(audience, id, mut parts) if access.env.has_paging_policies() => {
                parts.1.starts_shift = true;
                self.restore_record(access, Record::RoutedInboxItem(audience, id, parts))
            }
            Record::TopicSeed(seed) => (std::mem::replace(&mut self.inbox.topic_seed, seed) == 0).then_some(()),
            Record::NotificationLevel(account, room, level) => {
                let fits = self.levels.level_count() < Capacity::NotificationLevels.ceiling();
                (fits && access.rooms.has_reached(room.at(Seq(0))) && access.accounts.get(account).is_some())
                    .then(|| self.levels.set_level(account, room, Some(level)))
            }
            Record::TitleMention(message, entry) => {
                self.inbox.title_mentions.insert_evicting(message, entry, limits::TITLE_MENTIONS_MAX);
                Some(())
            }
            Record::LateMention(account, room, seq) => {
                let is_mention = self.markers.mentions_in(account, room).any(|other| other == seq);
                (is_mention && self.markers.late_mentions.by_name.insert((account, room, seq))).then_some(())
            }
            Record::LateMentionOfEveryone(message, entry) => {
                self.markers.late_mentions.add_for_everyone(message, entry);
                Some(())
            }
            Record::LateMentionsRead(reader, index) => {
                self.markers.late_mentions.last_read.insert(reader, index).is_none().then_some(())
            }
            Record::ResolvedNotifications(resolution, entry) => (entry.value.len() <= limits::ALERT_NOTIFICATIONS_MAX)
                .then(|| self.inbox.add_resolved(resolution, entry)),
            Record::Unread(record) => self.restore_counted(access, record),
            _ => None,
        }
    }

    fn restore_counted(&mut self, access: Access<'_>, record: UnreadRecord) -> Option<()> {
        let markers = &mut self.markers;
        match record {
            _ if access.env.level < FeatureLevel::AGING => None,
            UnreadRecord::LastPost(..) => None,
            UnreadRecord::EvictedMarker(room, seq) => {
                (seq <= access.rooms.get(room)?.seq && markers.evicted.insert(room, seq).is_none()).then_some(())
            }
            UnreadRecord::EvictedAccount(account) => {
                markers.evicted_accounts.insert(access.accounts.get(account)?.id).then_some(())
            }
            UnreadRecord::OwnMessages(key @ (room, account), entry) => {
                access.accounts.get(account)?;
                markers.own.restore(key, entry, access.rooms.get(room)?.seq)
            }
            UnreadRecord::ThreadReply(key, is_unread, rank) => {
                (rank <= access.env.applied.0).then(|| markers.replies.insert(key, is_unread, rank))
            }
            _ if !access.env.tracks_unread() => None,
            UnreadRecord::Baselines(room, rows) => {
                rows.iter().all(|(_, seq)| access.rooms.has_reached(room.at(*seq))).then_some(())?;
                self.baselines.table.restore(room, &rows, limits::UNREAD_BASELINES_MAX)
            }
            UnreadRecord::Replies(reader @ (room, account), replies) => {
                check_marked_message(access, account, room, replies.last()?.0).ok()?;
                let table = &mut markers.unread_replies.table;
                table.restore(reader, &replies, limits::UNREAD_REPLIES_MAX)?;
                (table.get(reader).len() <= limits::UNREAD_REPLIES_PER_ROOM_MAX).then_some(())
            }
            UnreadRecord::Seen(reader @ (room, account), seen) if access.env.level >= FeatureLevel::SEEN_MESSAGES => {
                check_marked_message(access, account, room, *seen.last()?).ok()?;
                markers.seen.restore(reader, &seen)
            }
            UnreadRecord::Stars(account, rooms) if access.env.level >= FeatureLevel::STARS => {
                self.stars.restore(access, account, &rooms)
            }
            UnreadRecord::Seen(..) | UnreadRecord::Stars(..) => None,
        }
    }

    fn restore_read_markers(
        &mut self,
        access: Access<'_>,
        markers: Vec<(AccountId, RoomId, Seq)>,
    ) -> Result<(), SnapshotError> {
        check_chunk_len(markers.len(), limits::READ_MARKERS_PER_COMMAND, "read markers per row")?;
        for (account_id, room, seq) in markers {
            if self.markers.last().is_some_and(|last| last >= (account_id, room)) {
                return Err(SnapshotError::Order("read markers"));
            }
            check_marked_message(access, account_id, room, seq)?;
            let is_evictable = is_marker_evictable(access.rooms, account_id, room);
            self.markers.table.insert(account_id, Marker { room, seq, is_evictable });
        }
        let fits = self.markers.table.evictable() <= limits::EVICTABLE_MARKERS_MAX;
        fits.then_some(()).ok_or(SnapshotError::Bounds("read markers"))
    }

    fn restore_mentions(
        &mut self,
        access: Access<'_>,
        account_id: AccountId,
        mentions: Vec<(RoomId, Seq)>,
    ) -> Result<(), SnapshotError> {
        check_chunk_len(mentions.len(), limits::MENTIONS_MAX, "mentions of an account")?;
        if self.markers.last_mentioned().is_some_and(|last| last >= account_id) {
            return Err(SnapshotError::Order("mentions"));
        }
        for (room, seq) in mentions {
            check_marked_message(access, account_id, room, seq)?;
            self.markers.add_mention(account_id, room, seq);
        }
        Ok(())
    }
}

/// Checks that the account, room and message exist. Message number 0 means "before the first message".
fn check_marked_message(
    access: Access<'_>,
    account_id: AccountId,
    room: RoomId,
    seq: Seq,
) -> Result<(), SnapshotError> {
    let exists = access.rooms.get(room).is_some_and(|room| seq <= room.seq);
    let is_known = exists && access.accounts.get(account_id).is_some();
    is_known
        .then_some(())
        .ok_or(SnapshotError::Contradiction("read marker or mention refers to an unknown account, room or message"))
}

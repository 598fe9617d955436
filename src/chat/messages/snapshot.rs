//! Writes the tables about messages to a snapshot, and validates what it restores from one.

use super::Messages;
use super::dedup::PostedMessage;
use super::message_set::MessageSet;
use super::recent::RecentMessage;
use super::reminders::Reminder;
use super::threads::ThreadRole;
use crate::chat::access::Access;
use crate::chat::actor::KeyId;
use crate::chat::env::{Env, Owner};
use crate::chat::rooms::Rooms;
use crate::chat::snapshot::checks::check_chunk_len;
use crate::chat::snapshot::records::{Record, ThreadRecord};
use crate::chat::snapshot::writer::{SnapshotWriter, chunks};
use crate::chat::snapshot::{SnapshotError, SnapshotRow};
use crate::config::Capacity;
use crate::limits;
use crate::model::IdempotencyKey;
use crate::types::{FeatureLevel, Position, RoomId, Seq};

impl Messages {
    pub(in crate::chat) fn write_snapshot<'a>(&'a self, env: &Env, out: &mut SnapshotWriter<'a>) {
        let keys = self.idempotency_keys.all();
        let keys =
            keys.map(|(age_ms, (client_key, idempotency_key), posted)| (age_ms, client_key, idempotency_key, posted));
        out.rows(chunks(keys, limits::SNAPSHOT_KEYS_MAX).map(SnapshotRow::Keys));
        out.rows(chunks(self.recent.all(), limits::SNAPSHOT_MESSAGES_MAX).map(SnapshotRow::Recent));
        out.rows(self.reminders.all().flat_map(|(at_ms, room, seq, reminder)| {
            let Reminder { user, text, every_ms, repeats } = reminder.clone();
            let repeats = (!repeats.is_empty()).then_some(SnapshotRow::Repeats(repeats));
            std::iter::once(SnapshotRow::Reminder(at_ms, room, seq, user, text, every_ms)).chain(repeats)
        }));
        if !env.is_hardened() {
            let deleted = self.deleted.table().keys(..).map(|it| (it.room, it.seq));
            out.rows(chunks(deleted, limits::SNAPSHOT_MESSAGES_MAX).map(SnapshotRow::Deleted));
            let edited = self.edited.iter().map(|(it, entry)| ((it.room, it.seq), entry.value));
            out.rows(chunks(edited, limits::SNAPSHOT_MESSAGES_MAX).map(SnapshotRow::Edited));
        }
        out.pairs(self.idempotency_keys.owners(), Record::IdempotencyKeyOwner);
        out.pairs(self.editable.iter(), Record::Editable);
        out.pairs(self.deleted.table().iter(), Record::Deleted);
        out.pairs(in_chunks(&self.deleted.numbers), Record::DeletedNumbers);
        out.map(&self.versions.forgotten, Record::ForgottenVersions);
        out.pairs(self.versions.followed(), Record::FollowedVersion);
        out.pairs(self.edited.iter(), Record::Edited);
        out.pairs(self.versions.table().iter(), Record::Version);
        out.pairs(self.versions.tenures.iter(), Record::Tenure);
        out.map(&self.reminders.creators, Record::ReminderCreator);
        out.pairs(self.pins.iter(), Record::Pin);
        self.write_threads(out);
    }

    pub(in crate::chat) fn restore_row(&mut self, access: Access<'_>, row: SnapshotRow) -> Result<(), SnapshotError> {
        match row {
            SnapshotRow::Keys(keys) => self.restore_idempotency_keys(access, &keys),
            SnapshotRow::Recent(recent) => self.restore_recent_messages(access.env, recent),
            SnapshotRow::Deleted(messages) => self.restore_deletions(access, messages),
            SnapshotRow::Edited(edits) => self.restore_edits(access, edits),
            SnapshotRow::Reminder(at_ms, room, seq, user, text, every_ms) => self.restore_reminder(
                access.rooms,
                (at_ms, room, seq),
                Reminder { user, text, every_ms, repeats: Vec::new() },
            ),
            SnapshotRow::Repeats(repeats) => self.restore_reminder_repeats(repeats),
            _ => Err(SnapshotError::Order("row type")),
        }
    }

    /// Returns `None` if the record is invalid.
    pub(in crate::chat) fn restore_record(&mut self, access: Access<'_>, record: Record) -> Option<()> {
        match record {
            Record::IdempotencyKeyOwner(owner, count) => self.idempotency_keys.charge(owner, count).then_some(()),
            Record::Editable(lamport, message) => {
                (message.time_ms <= access.env.clock.time_ms).then(|| self.editable.push(lamport, message))
            }
            Record::Deleted(message, entry) => (access.rooms.has_reached(message)
                && (access.env.recalls() || self.deleted.table().len() < limits::DELETED_MAX))
                .then(|| self.deleted.insert(message, entry)),
            Record::DeletedNumbers(room, numbers) => (access.env.recalls()
                && numbers.iter().all(|seq| access.rooms.has_reached(room.at(*seq))))
            .then(|| numbers.into_iter().for_each(|seq| self.deleted.numbers.add(room, seq))),
            Record::ForgottenVersions(room, forgotten) => {
                let is_valid = access.env.recalls()
                    && access.rooms.has_reached(room.at(forgotten.evicted.max(forgotten.compacted)));
                (is_valid && self.versions.forgotten.insert(room, forgotten).is_none()).then_some(())
            }
            Record::FollowedVersion(message, version) => (access.env.recalls() && access.rooms.has_reached(message))
                .then(|| self.versions.insert_followed(message, version)),
            Record::Edited(message, entry) => access
                .rooms
                .has_reached(message)
                .then(|| self.edited.insert_evicting(message, entry, limits::EDITED_MAX)),
            Record::Pin(message, entry) => {
                let fits = self.pins.len() < Capacity::Pins.ceiling()
                    && self.pinned(message.room).count() < Capacity::PinsPerRoom.ceiling();
                (access.rooms.has_reached(message) && fits).then(|| self.pins.insert(message, entry))
            }
            Record::Version(message, entry) => {
                access.rooms.has_reached(message).then(|| self.versions.insert(message, entry))
            }
            Record::Tenure(name, entry) => (name.len() <= limits::NAME_BYTES_MAX)
                .then(|| self.versions.tenures.insert_evicting(name, entry, limits::AUTHOR_NAMES_MAX)),
            Record::ReminderCreator(message, creator) => {
                let is_set = self.reminders.all().any(|(_, room, seq, _)| room.at(seq) == message);
                (is_set && self.reminders.creators.insert(message, creator).is_none()).then_some(())
            }

            Record::Thread(record) => self.restore_thread(access, record),
            _ => None,
        }
    }

    pub(in crate::chat) fn finish_restore(&mut self, env: &Env) {
        self.versions.recalls = env.recalls();
    }

    fn write_threads<'a>(&'a self, out: &mut SnapshotWriter<'a>) {
        let threads = &self.threads;
        let messages = |are_large: bool| {
            let entries = threads.messages.iter().filter(move |(_, entry)| {
                are_large == matches!(&entry.value, ThreadRole::Root(all) if all.len() > limits::SNAPSHOT_DELETIONS_MAX)
            });
            entries.map(|(message, entry)| Record::Thread(ThreadRecord::Message(message, entry)))
        };
        out.unless_default(threads.evicted, |index| Record::Thread(ThreadRecord::Evicted(index)));
        out.records(messages(false));
        out.pairs(threads.choices.iter(), |choice, entry| Record::Thread(ThreadRecord::Choice(choice, entry.rank)));
        out.pairs(in_chunks(&threads.thread_only), |room, numbers| {
            Record::Thread(ThreadRecord::ThreadOnly(room, numbers))
        });
        out.pairs(threads.spans.table().iter(), |root, it| {
            Record::Thread(ThreadRecord::Span(root, it.owner, it.value))
        });
        out.pairs(threads.lists.replies.iter(), |root, it| Record::Thread(ThreadRecord::LatestReplies(root, it)));
        out.pairs(threads.lists.listed.iter(), |thread, it| Record::Thread(ThreadRecord::Listed(thread, it.rank)));
        out.large(messages(true).map(|record| vec![record]));
    }

    fn restore_thread(&mut self, access: Access<'_>, record: ThreadRecord) -> Option<()> {
        let threads = &mut self.threads;
        match record {
            _ if access.env.level < FeatureLevel::THREADS => None,
            ThreadRecord::Evicted(index) => (index <= access.env.applied).then(|| threads.evicted = index),
            ThreadRecord::Message(message, entry) => {
                let is_full = matches!(&entry.value, ThreadRole::Root(all) if all.len() > limits::THREAD_FOLLOWERS_MAX);
                (!is_full).then(|| threads.insert(message, entry))
            }
            ThreadRecord::Choice(choice, rank) => (rank <= access.env.applied.0).then(|| threads.choose(choice, rank)),
            ThreadRecord::Span(root, owner, span) => (access.env.records_identities()
                && access.rooms.has_reached(root))
            .then(|| threads.spans.insert(root, owner, span)),
            ThreadRecord::LatestReplies(root, entry) => threads.lists.restore_replies(access, root, entry),
            ThreadRecord::Listed(thread, rank) => threads.lists.restore_listed(access, thread, rank),
            ThreadRecord::ThreadOnly(room, numbers) => {
                let last = access.rooms.get(room)?.seq;
                let is_valid = numbers.iter().all(|seq| *seq <= last && !self.deleted.numbers.contains(room, *seq));
                is_valid.then(|| numbers.into_iter().for_each(|seq| threads.thread_only.add(room, seq)))
            }
        }
    }

    fn restore_idempotency_keys(
        &mut self,
        access: Access<'_>,
        keys: &[(u64, KeyId, IdempotencyKey, PostedMessage)],
    ) -> Result<(), SnapshotError> {
        check_chunk_len(keys.len(), limits::SNAPSHOT_KEYS_MAX, "idempotency keys per row")?;
        for &(age_ms, client_key, idempotency_key, posted) in keys {
            if self.idempotency_keys.is_full() {
                return Err(SnapshotError::Bounds("idempotency keys"));
            }
            if self.idempotency_keys.newest_ms().is_some_and(|newest_ms| newest_ms > age_ms) {
                return Err(SnapshotError::Order("ages of idempotency keys"));
            }
            if age_ms > access.env.clock.age_ms {
                return Err(SnapshotError::Contradiction("idempotency key has a future timestamp"));
            }
            let key = (client_key, idempotency_key);
            if self.idempotency_keys.get(&key).is_some() {
                return Err(SnapshotError::Order("idempotency key"));
            }
            let room = access.rooms.get(posted.room);
            // Idempotency keys are kept when their room is deleted, so the room may be missing.
            if room.is_some_and(|room| posted.seq > room.seq || posted.position > room.position) {
                return Err(SnapshotError::Contradiction("idempotency key refers to an unknown message"));
            }
            self.idempotency_keys.add(key, posted, age_ms);
        }
        Ok(())
    }

    fn restore_recent_messages(&mut self, env: &Env, recent: Vec<RecentMessage>) -> Result<(), SnapshotError> {
        check_chunk_len(recent.len(), limits::SNAPSHOT_MESSAGES_MAX, "recent messages per row")?;
        for recent in recent {
            let last_ms = self.recent.all().last().map_or(0, |last| last.time_ms);
            if recent.time_ms < last_ms || recent.time_ms > env.clock.time_ms {
                return Err(SnapshotError::Order("recent messages"));
            }
            self.recent.push(recent);
        }
        Ok(())
    }

    fn restore_deletions(&mut self, access: Access<'_>, rows: Vec<(RoomId, Seq)>) -> Result<(), SnapshotError> {
        check_chunk_len(rows.len(), limits::SNAPSHOT_MESSAGES_MAX, "deleted messages per row")?;
        for message in rows.into_iter().map(|(room, seq)| room.at(seq)) {
            let exists = access.rooms.get(message.room).is_some_and(|room| (Seq(1)..=room.seq).contains(&message.seq));
            if !exists || self.deleted.table().keys(message..).next().is_some() {
                return Err(SnapshotError::Order("deleted messages"));
            }
            if self.deleted.table().len() >= limits::DELETED_MAX {
                return Err(SnapshotError::Bounds("deleted messages"));
            }
            self.deleted.insert(message, access.env.entry(Owner::Unknown, None));
        }
        Ok(())
    }

    fn restore_edits(
        &mut self,
        access: Access<'_>,
        edits: Vec<((RoomId, Seq), Position)>,
    ) -> Result<(), SnapshotError> {
        check_chunk_len(edits.len(), limits::SNAPSHOT_MESSAGES_MAX, "edited messages per row")?;
        for (message, position) in edits.into_iter().map(|((room, seq), position)| (room.at(seq), position)) {
            let exists = access.rooms.get(message.room).is_some_and(|room| position <= room.position);
            if !exists || self.edited.keys(message..).next().is_some() {
                return Err(SnapshotError::Order("edited messages"));
            }
            self.edited.insert(message, access.env.entry(Owner::Unknown, position));
        }
        check_chunk_len(self.edited.len(), limits::EDITED_MAX, "edited messages")
    }

    fn restore_reminder(
        &mut self,
        rooms: &Rooms,
        (at_ms, room, seq): (u64, RoomId, Seq),
        reminder: Reminder,
    ) -> Result<(), SnapshotError> {
        let exists = rooms.get(room).is_some_and(|room| (Seq(1)..=room.seq).contains(&seq));
        let fits = reminder.user.len() <= limits::NAME_BYTES_MAX && reminder.text.len() <= limits::REMINDER_BYTES_MAX;
        let is_restored = exists && fits && self.reminders.restore((at_ms, room, seq), reminder);
        is_restored.then_some(()).ok_or(SnapshotError::Order("reminder"))
    }

    fn restore_reminder_repeats(&mut self, repeats: Vec<Seq>) -> Result<(), SnapshotError> {
        check_chunk_len(repeats.len(), limits::REMINDER_REPEATS_MAX, "repetitions of a reminder")?;
        let reminder = self.reminders.last_mut().filter(|reminder| reminder.repeats.is_empty());
        reminder.ok_or(SnapshotError::Order("repetitions of a reminder"))?.repeats = repeats;
        Ok(())
    }
}

fn in_chunks(set: &MessageSet) -> impl Iterator<Item = (RoomId, Vec<Seq>)> {
    set.by_room().flat_map(|(room, numbers)| chunks(numbers, limits::SNAPSHOT_DELETIONS_MAX).map(move |it| (room, it)))
}

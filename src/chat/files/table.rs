//! The records of all files, with the indexes that quotas, removals and membership changes need.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use super::{FileRecord, FileStage, Post, Receiver, Reservation};
use crate::chat::env::Owner;
use crate::model::{FileContent, FileCursor, FileLimits, Slot};
use crate::types::{DirectoryId, FileId, LogIndex, RoomId, Seq};
use crate::util::ordered_set::OrderedSet;
use crate::util::ordered_table::{OrderedTable, sorted_table};
use crate::util::rng::mix;

/// What a user's files take, including reservations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct FileUsage {
    pub files: usize,
    pub bytes: u64,
}

/// All fields after `records` are derived from the records and the rooms.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Files {
    pub(super) limits: FileLimits,
    /// The uploads that end with a server process. Each is in `uploads`.
    receivers: BTreeMap<FileId, Receiver>,
    records: OrderedTable<FileId, FileRecord>,
    /// The files that are not posted yet. At most `limits::FILE_UPLOADS_MAX`.
    uploads: BTreeSet<FileId>,
    by_message: OrderedTable<(RoomId, Seq), FileId>,
    by_slot: OrderedSet<(RoomId, Slot, FileId)>,
    /// The posted files, oldest first.
    by_age: OrderedSet<(LogIndex, FileId)>,
    /// The posted files by owner and size.
    by_owner: OrderedSet<(Owner, FileCursor)>,
    /// The posted files for each sorted list of holders. There are few distinct lists.
    holder_sets: BTreeMap<Vec<DirectoryId>, OrderedSet<FileId>>,
    /// The deleted rooms whose posted files are not all removed yet.
    deleted_rooms: BTreeSet<RoomId>,
    usage: BTreeMap<Owner, FileUsage>,
    bytes: u64,
    /// The XOR of the records' checksums.
    checksum: u64,
}

impl Files {
    pub fn limits(&self) -> FileLimits {
        self.limits
    }

    pub fn len(&self) -> usize {
        self.records.len()
    }

    /// Returns the total size of all files and reservations, which counts against `files.total_quota`.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    pub fn usage_of(&self, owner: Owner) -> FileUsage {
        self.usage.get(&owner).copied().unwrap_or_default()
    }

    /// Returns the size and id of a user's posted files, largest first.
    pub fn owned_by(&self, owner: Owner, after: Option<FileCursor>) -> impl Iterator<Item = FileCursor> {
        let end = after.unwrap_or((u64::MAX, FileId(u64::MAX)));
        self.by_owner.range((owner, FileCursor::default())..(owner, end)).rev().map(|(_, file)| *file)
    }

    pub fn get(&self, id: FileId) -> Option<&FileRecord> {
        self.records.get(&id)
    }

    /// Returns the files with an id above `id`, in ascending order.
    pub fn after(&self, id: FileId) -> impl Iterator<Item = (FileId, &FileRecord)> {
        self.records.range((Bound::Excluded(id), Bound::Unbounded)).map(|(id, record)| (*id, record))
    }

    /// Returns the files that are not posted yet.
    pub fn uploads(&self) -> impl Iterator<Item = FileId> {
        self.uploads.iter().copied()
    }

    /// Returns the files that are not posted yet, with their records and reservations.
    pub fn reservations(&self) -> impl Iterator<Item = (FileId, &FileRecord, &Reservation)> {
        self.uploads().filter_map(|id| self.get(id).and_then(|record| Some((id, record, record.reservation()?))))
    }

    pub fn receivers(&self) -> &BTreeMap<FileId, Receiver> {
        &self.receivers
    }

    /// Binds an upload to a server process. Returns false if it is not an upload, or was already bound.
    pub(super) fn bind(&mut self, id: FileId, receiver: Receiver) -> bool {
        self.uploads.contains(&id) && self.receivers.insert(id, receiver).is_none()
    }

    /// Returns each distinct, sorted list of holders with the number of posted files that have it.
    pub fn holder_sets(&self) -> impl Iterator<Item = (&[DirectoryId], usize)> {
        self.holder_sets.iter().map(|(holders, files)| (&holders[..], files.len()))
    }

    /// Returns the `count` lowest ids of the files that a data directory holds.
    pub(super) fn held_by(&self, directory: DirectoryId, count: usize) -> Vec<FileId> {
        let sets = self.holder_sets.iter().filter(|(holders, _)| holders.contains(&directory));
        let mut held: Vec<_> = sets.flat_map(|(_, files)| files.iter().copied().take(count)).collect();
        let uploads = self.reservations().filter(|(_, record, _)| record.holders.contains(&directory));
        held.extend(uploads.map(|(id, ..)| id));
        held.sort_unstable();
        held.truncate(count);
        held
    }

    /// Returns the posted files, oldest first.
    pub fn posts(&self) -> impl Iterator<Item = (FileId, &Post)> {
        self.by_age.iter().filter_map(|(_, id)| Some((*id, self.get(*id)?.post()?)))
    }

    /// Returns the posted files with their content, in ascending order.
    pub fn posted(&self) -> impl Iterator<Item = (FileId, &FileContent)> {
        self.after(FileId(0)).filter_map(|(id, record)| Some((id, record.post().and(record.content.as_ref())?)))
    }

    pub fn checksum(&self) -> u64 {
        self.checksum
    }

    pub fn of_message(&self, room: RoomId, seq: Seq) -> Option<FileId> {
        self.by_message.get(&(room, seq)).copied()
    }

    /// Returns a room's posted files.
    pub(super) fn in_room(&self, room: RoomId) -> impl Iterator<Item = FileId> {
        self.by_message.range((room, Seq(0))..=(room, Seq(u64::MAX))).map(|(_, id)| *id)
    }

    /// Returns the files of the messages that a message with this slot replaces.
    pub(super) fn in_slot(&self, room: RoomId, slot: Slot) -> impl Iterator<Item = FileId> {
        self.by_slot.range((room, slot, FileId(0))..=(room, slot, FileId(u64::MAX))).map(|(.., id)| *id)
    }

    pub(super) fn in_deleted_rooms(&self) -> impl Iterator<Item = FileId> {
        self.deleted_rooms.iter().flat_map(|room| self.in_room(*room))
    }

    pub(super) fn mark_room_deleted(&mut self, room: RoomId) {
        if self.in_room(room).next().is_some() {
            self.deleted_rooms.insert(room);
        }
    }

    /// Adds a file. Its id and its message must not be in the table, and the total size must not overflow.
    pub(in crate::chat) fn insert(&mut self, id: FileId, record: FileRecord) {
        if let Some(post) = record.post() {
            self.by_message.insert((record.room, post.seq), id);
            post.distinct_slots().for_each(|slot| self.by_slot.insert((record.room, slot, id)));
            self.by_owner.insert((record.owner, (record.size(), id)));
        }
        self.restore(id, record);
    }

    /// Builds the indexes that [`Files::restore`] leaves out. Returns false if two files have the same message.
    pub(in crate::chat) fn finish_restore(&mut self, room_exists: impl Fn(RoomId) -> bool) -> bool {
        let posted = || self.records.iter().filter_map(|(id, record)| Some((*id, record, record.post()?)));
        self.by_message = sorted_table(posted().map(|(id, record, post)| ((record.room, post.seq), id)));
        self.by_slot = posted()
            .flat_map(|(id, record, post)| post.distinct_slots().map(move |slot| (record.room, slot, id)))
            .collect();
        self.by_owner = posted().map(|(id, record, _)| (record.owner, (record.size(), id))).collect();
        self.deleted_rooms = self.by_message.keys().map(|(room, _)| *room).filter(|room| !room_exists(*room)).collect();
        self.by_message.len() == self.by_age.len()
    }

    /// Adds a file from a checkpoint. The indexes whose order differs from that of the ids are faster to build at the end.
    pub(super) fn restore(&mut self, id: FileId, record: FileRecord) {
        match &record.stage {
            FileStage::Uploading(_) => _ = self.uploads.insert(id),
            FileStage::Posted(post) => {
                self.receivers.remove(&id);
                self.by_age.insert((post.index, id));
                self.holder_sets.entry(sorted(&record.holders)).or_default().insert(id);
            }
        }
        let usage = self.usage.entry(record.owner).or_default();
        *usage = FileUsage { files: usage.files + 1, bytes: usage.bytes + record.size() };
        self.bytes += record.size();
        self.checksum ^= checksum(id, &record);
        self.records.insert(id, record);
    }

    pub(super) fn remove(&mut self, id: FileId) {
        self.receivers.remove(&id);
        if let Some(FileRecord { room, .. }) = self.take(id)
            && self.in_room(room).next().is_none()
        {
            self.deleted_rooms.remove(&room);
        }
    }

    /// Changes a file's record, if there is one.
    pub(in crate::chat) fn update(&mut self, id: FileId, change: impl FnOnce(&mut FileRecord)) {
        if let Some(mut record) = self.take(id) {
            change(&mut record);
            self.insert(id, record);
        }
    }

    fn take(&mut self, id: FileId) -> Option<FileRecord> {
        let record = self.records.remove(&id)?;
        match &record.stage {
            FileStage::Uploading(_) => _ = self.uploads.remove(&id),
            FileStage::Posted(post) => {
                self.by_message.remove(&(record.room, post.seq));
                post.distinct_slots().for_each(|slot| self.by_slot.remove(&(record.room, slot, id)));
                self.by_age.remove(&(post.index, id));
                self.by_owner.remove(&(record.owner, (record.size(), id)));
                let holders = sorted(&record.holders);
                match self.holder_sets.get_mut(&holders) {
                    Some(files) if files.len() > 1 => files.remove(&id),
                    _ => _ = self.holder_sets.remove(&holders),
                }
            }
        }
        match self.usage.get_mut(&record.owner) {
            Some(FileUsage { files, bytes }) if *files > 1 => (*files, *bytes) = (*files - 1, *bytes - record.size()),
            _ => _ = self.usage.remove(&record.owner),
        }
        self.bytes -= record.size();
        self.checksum ^= checksum(id, &record);
        Some(record)
    }
}

fn sorted(holders: &[DirectoryId]) -> Vec<DirectoryId> {
    let mut holders = holders.to_vec();
    holders.sort_unstable();
    holders
}

/// Hashes the parts of a record that commands change without a reply.
fn checksum(id: FileId, record: &FileRecord) -> u64 {
    let stage = match &record.stage {
        FileStage::Uploading(reservation) => [0, u64::from(reservation.is_durable), reservation.active_ms],
        FileStage::Posted(post) => [1, post.seq.0, post.age_ms],
    };
    let hash = record.hash().map_or(0, |hash| u64::from_le_bytes(std::array::from_fn(|n| hash.0[n])));
    let holders = record.holders.iter().map(|holder| holder.0);
    [record.size(), hash].into_iter().chain(stage).chain(holders).fold(mix(id.0), |sum, value| mix(sum ^ value))
}

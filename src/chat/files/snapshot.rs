//! Writes the file table to a snapshot, and validates what it restores from one.

use super::table::Files;
use super::{FileRecord, FileStage};
use crate::chat::access::Access;
use crate::chat::snapshot::records::Record;
use crate::chat::snapshot::writer::SnapshotWriter;
use crate::limits;
use crate::model::FileLimits;
use crate::types::{FeatureLevel, FileId};

impl Files {
    pub(in crate::chat) fn write_snapshot<'a>(&'a self, out: &mut SnapshotWriter<'a>) {
        out.unless_default(self.limits, Record::FileLimits);
        out.records(self.after(FileId(0)).map(|(id, record)| Record::File(id, record.clone().into())));
        out.map(self.receivers(), Record::UploadReceiver);
    }

    /// Returns `None` if the record is invalid.
    pub(in crate::chat) fn restore_record(&mut self, access: Access<'_>, record: Record) -> Option<()> {
        match record {
            Record::FileLimits(limits) => {
                (std::mem::replace(&mut self.limits, limits) == FileLimits::default()).then_some(())
            }
            Record::File(id, record) => self.restore_file(access, id, *record),
            Record::UploadReceiver(id, receiver) => self.bind(id, receiver).then_some(()),
            _ => None,
        }
    }

    fn restore_file(&mut self, access: Access<'_>, id: FileId, record: FileRecord) -> Option<()> {
        let room = access.rooms.get(record.room);
        let fits = match &record.stage {
            FileStage::Uploading(upload) => {
                room.is_some()
                    && access.sessions.get(upload.session).is_some_and(|session| session.key == upload.key)
                    && upload.active_ms <= access.env.clock.age_ms
                    && upload.lost_at <= access.env.applied
                    && self.uploads().count() < limits::FILE_UPLOADS_MAX
            }
            FileStage::Posted(post) => {
                room.is_none_or(|room| post.seq <= room.seq)
                    && post.age_ms <= access.env.clock.age_ms
                    && post.index <= access.env.applied
            }
        };
        let is_next = (1..=access.env.clock.lamport.0).contains(&id.0) && self.after(id.previous()).next().is_none();
        let has_space = self.len() < limits::FILES_CEILING && self.bytes().checked_add(record.size()).is_some();
        (access.env.level >= FeatureLevel::FILES && fits && is_next && has_space && record.is_valid())
            .then(|| self.restore(id, record))
    }
}

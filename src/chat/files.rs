//! The file table: which files exist, and which servers have them. It is the inventory that every server's disk follows.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use serde::{Deserialize, Serialize};

use super::command::KeyId;
use crate::model::{Attachment, FileContent, FileHash, FileLimits};
use crate::types::{DirectoryId, FileId, RoomId, Seq};

/// What a server reports about its copies of files. Each report is idempotent, and names at most
/// `limits::FILES_PER_COMMAND_MAX` files. The order of variants and fields is part of the log format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ServerFileCommand {
    /// The data directory has synced these files. The first report of a file fixes its content, and a report with
    /// another hash is ignored.
    Stored { directory: DirectoryId, copies: Vec<(FileId, FileContent)> },
    /// The data directory no longer has intact copies of these files.
    Lost { directory: DirectoryId, files: Vec<FileId> },
    /// These uploads are still in progress.
    Touch { files: Vec<FileId> },
}

/// What the leader decides about files. The order of variants and fields is part of the log format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum LeaderFileCommand {
    Limits(FileLimits),
    /// A majority of the voters has these uploads, so they may be posted.
    Durable {
        files: Vec<FileId>,
    },
    /// Removes these files. Their messages remain.
    Remove {
        files: Vec<FileId>,
    },
}

/// A reserved or posted file.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct FileRecord {
    pub room: RoomId,
    /// `None` until the first server has all bytes.
    pub content: Option<FileContent>,
    /// The data directories that have reported an intact copy.
    pub holders: Vec<DirectoryId>,
    pub stage: FileStage,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum FileStage {
    Uploading(Reservation),
    Posted { seq: Seq, name: String },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Reservation {
    /// The key that may upload the bytes.
    pub key: KeyId,
    /// The size if the uploader has stated it, and otherwise what the limits allow.
    pub size_max: u64,
    pub is_size_known: bool,
    /// Whether the leader has confirmed that a majority has the file.
    pub is_durable: bool,
}

impl FileRecord {
    pub fn reservation(&self) -> Option<&Reservation> {
        if let FileStage::Uploading(reservation) = &self.stage { Some(reservation) } else { None }
    }

    pub fn hash(&self) -> Option<FileHash> {
        self.content.as_ref().map(|content| content.hash)
    }

    /// Returns the attachment of a posted file.
    pub fn attachment(&self, id: FileId) -> Option<Attachment> {
        let FileStage::Posted { name, .. } = &self.stage else { return None };
        Some(self.content.as_ref()?.attachment(id, name))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Files {
    limits: FileLimits,
    records: BTreeMap<FileId, FileRecord>,
    /// The files that are not posted yet. At most `limits::FILE_UPLOADS_MAX`.
    uploads: BTreeSet<FileId>,
}

impl Files {
    pub fn limits(&self) -> FileLimits {
        self.limits
    }

    pub fn len(&self) -> usize {
        self.records.len()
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
}

//! The file table: which files exist, and which servers have them. It is the inventory that every server's disk follows.

mod quotas;
mod removal;
mod snapshot;
mod table;
mod uploads;

use serde::{Deserialize, Serialize};

use crate::chat::actor::KeyId;
use crate::chat::env::Owner;
use crate::limits;
use crate::model::{Attachment, FileContent, FileHash, FileLimits, Slot};
use crate::types::{Boot, DirectoryId, FileId, LogIndex, Origin, RoomId, Seq, ServerId, SessionId};

pub(crate) use table::Files;

/// The server process that receives an upload which cannot be resumed elsewhere.
pub(crate) type Receiver = (ServerId, DirectoryId, Boot);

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
    /// The current uploads of this proxy session end with this process. Requires feature level 8.
    Bind { session: SessionId, receiver: Receiver },
}

/// What the leader decides about files. The order of variants and fields is part of the log format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum LeaderFileCommand {
    Limits(FileLimits),
    /// A majority of the voters has these uploads, so they may be posted. An upload is skipped if it has lost a holder
    /// after the entry `as_of`, on which the leader based its decision.
    Durable {
        as_of: LogIndex,
        files: Vec<FileId>,
    },
    /// Removes these files. Their messages remain.
    Remove {
        files: Vec<FileId>,
    },
    /// Removes a batch of the idle uploads, the files that are too old, and those of trimmed messages and deleted rooms.
    Expire,
    /// Removes a data directory that has left the cluster from the holders of a batch of files.
    ForgetHolder {
        directory: DirectoryId,
    },
    /// Removes the uploads that are bound to a process that is gone. Requires feature level 8.
    Abandon {
        receiver: Receiver,
    },
}

/// A reserved or posted file. The order of fields, also in the types below, is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct FileRecord {
    pub room: RoomId,
    /// The user whose quota the file counts against.
    pub owner: Owner,
    /// `None` until the first server has all bytes.
    pub content: Option<FileContent>,
    /// The data directories that have reported an intact copy, in that order. At most `limits::FILE_HOLDERS_MAX`.
    pub holders: Vec<DirectoryId>,
    pub stage: FileStage,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum FileStage {
    Uploading(Reservation),
    Posted(Post),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Reservation {
    /// The key that may upload the bytes.
    pub key: KeyId,
    /// The upload ends with this session.
    pub session: SessionId,
    pub origin: Origin,
    /// The size if it is known, and otherwise what the limits allow.
    pub size_max: u64,
    pub is_size_known: bool,
    /// Whether the leader has confirmed that a majority has the file.
    pub is_durable: bool,
    /// When the upload was last active, on the log's monotonic clock.
    pub active_ms: u64,
    /// The last entry that removed a holder, or 0.
    pub lost_at: LogIndex,
}

/// The message that shows a file.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Post {
    pub seq: Seq,
    /// The file's name.
    pub name: String,
    /// The entry with the message.
    pub index: LogIndex,
    /// When it was posted, on the log's monotonic clock.
    pub age_ms: u64,
    /// The account's pseudo key id (see `holder_of`), or the guest's key id.
    pub(super) author: KeyId,
    /// The slots of the message's id and of its replacement key. Without a key, both are the former.
    pub(super) slots: [Slot; 2],
}

impl Post {
    fn distinct_slots(&self) -> impl Iterator<Item = Slot> {
        self.slots.chunk_by(Slot::eq).map(|slots| slots[0])
    }
}

impl FileRecord {
    pub fn reservation(&self) -> Option<&Reservation> {
        if let FileStage::Uploading(reservation) = &self.stage { Some(reservation) } else { None }
    }

    pub fn post(&self) -> Option<&Post> {
        if let FileStage::Posted(post) = &self.stage { Some(post) } else { None }
    }

    pub fn hash(&self) -> Option<FileHash> {
        self.content.as_ref().map(|content| content.hash)
    }

    /// Returns the bytes that count against the quotas.
    pub fn size(&self) -> u64 {
        let reserved = self.reservation().map(|reservation| reservation.size_max);
        self.content.as_ref().map(|content| content.size).or(reserved).unwrap_or(0)
    }

    /// Returns the attachment of a posted file.
    pub fn attachment(&self, id: FileId) -> Option<Attachment> {
        Some(self.content.as_ref()?.attachment(id, &self.post()?.name))
    }

    /// Records a copy, unless it differs from the first one or does not fit the reservation.
    pub(super) fn add_holder(&mut self, directory: DirectoryId, copy: &FileContent, index: LogIndex) {
        if let (None, FileStage::Uploading(reservation)) = (&self.content, &mut self.stage)
            && reservation.fits(copy)
        {
            (reservation.size_max, reservation.is_size_known) = (copy.size, true);
            self.content = Some(copy.clone());
        }
        if (self.hash(), self.size()) != (Some(copy.hash), copy.size) || self.holders.contains(&directory) {
            return;
        }
        // The oldest holder has probably left. If not, it reports its copy again.
        if let Some(oldest) = self.holders.first().filter(|_| self.holders.len() >= limits::FILE_HOLDERS_MAX) {
            self.remove_holder(*oldest, index);
        }
        self.holders.push(directory);
    }

    pub(super) fn remove_holder(&mut self, directory: DirectoryId, index: LogIndex) {
        let Some(at) = self.holders.iter().position(|holder| *holder == directory) else { return };
        self.holders.remove(at);
        if let FileStage::Uploading(reservation) = &mut self.stage {
            (reservation.is_durable, reservation.lost_at) = (false, index);
        }
    }

    /// Returns whether a record from a checkpoint is within the limits and consistent in itself.
    pub(super) fn is_valid(&self) -> bool {
        let holders = &self.holders;
        let is_consistent = match (&self.stage, &self.content) {
            (FileStage::Uploading(reservation), None) => holders.is_empty() && !reservation.is_durable,
            (FileStage::Uploading(reservation), Some(content)) => {
                reservation.is_size_known && reservation.fits(content)
            }
            (FileStage::Posted(_), None) => false,
            (FileStage::Posted(post), Some(content)) => {
                post.name.len() <= limits::FILE_NAME_BYTES_MAX && is_media_type(&content.media_type)
            }
        };
        is_consistent
            && holders.len() <= limits::FILE_HOLDERS_MAX
            && holders.iter().enumerate().all(|(at, holder)| !holders[..at].contains(holder))
    }
}

impl Reservation {
    fn fits(&self, content: &FileContent) -> bool {
        let has_size = content.size == self.size_max || (!self.is_size_known && content.size < self.size_max);
        has_size && is_media_type(&content.media_type)
    }
}

/// Returns whether a text is safe in an HTTP header.
fn is_media_type(text: &str) -> bool {
    text.len() <= limits::MEDIA_TYPE_BYTES_MAX && text.bytes().all(|byte| (b' '..=b'~').contains(&byte))
}

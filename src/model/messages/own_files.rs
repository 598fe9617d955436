//! The list of a user's files. The field names are those of the JSON APIs, and their order is part of the native protocol.

use serde::{Deserialize, Serialize};

use crate::types::{FileId, RoomId, Seq};

/// The size and id of the file after which a page starts.
pub type FileCursor = (u64, FileId);

/// A page of the files that count against an account's quota, largest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct OwnFiles {
    pub files: Vec<OwnFile>,
    /// The number of files that this page leaves out, because the account can no longer read their rooms.
    pub hidden: u64,
    /// Where the next page starts, if there is one.
    pub more: Option<FileCursor>,
    /// The number and size of all the account's files, including uploads in progress.
    pub count: u64,
    pub bytes: u64,
    /// The value of `files.user_quota`.
    pub quota_bytes: u64,
    /// False if the list may be out of date.
    pub fresh: bool,
}

/// A posted file. Deleting its message deletes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct OwnFile {
    pub id: FileId,
    pub name: String,
    pub size: u64,
    /// The name by which the caller addresses the room.
    pub room: String,
    pub room_id: RoomId,
    pub seq: Seq,
}

//! The messages with which servers copy files from each other. Any of them may be lost, and is then repeated. The order
//! of variants and fields is part of the peer protocol.

use serde::{Deserialize, Serialize};

use crate::model::FileHash;
use crate::types::{Blob, FileId};

/// A message about the bytes of a file. Requires feature level 7.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum FilePeerMessage {
    /// The sender is receiving an upload, and has this many whole pieces of it.
    Offer { file: FileId, pieces: u64 },
    /// The sender cannot store an upload, because its disk is full or has failed.
    Declined { file: FileId },
    /// Requests a piece. The response is `Piece` or `Unavailable`.
    Fetch { token: u64, piece: PieceRequest },
    /// The piece that was requested with `token`, and its hash as it was when the sender stored it.
    Piece { token: u64, piece: PieceRequest, hash: FileHash, bytes: Blob },
    /// The sender has no intact copy of the piece that was requested with `token`.
    Unavailable { token: u64 },
    /// Asks the server that dialed the main link to dial the file link. Only this message is sent on the main link.
    Dial,
}

/// Names a piece of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PieceRequest {
    pub file: FileId,
    pub index: u64,
    /// The hash of the file that the piece must come from. With `None`, it may also come from an incomplete copy.
    pub content: Option<FileHash>,
    /// Whether the reader of the piece must verify it. Otherwise the server that writes it does.
    pub is_verified: bool,
}

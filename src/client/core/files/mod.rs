//! Uploads and downloads. The core decides what to transfer and where, and the application reads and writes the bytes:
//! it answers each [`FileEvent::BytesNeeded`] and each [`FileEvent::Data`], which bounds the memory of a transfer.
//!
//! Exactly one of `Posted`, `Limit`, `Downloaded` and `Failed` ends a transfer, unless the client closes first.

mod download;
pub(super) mod transfers;
mod upload;

use super::ticket::{DeliveryStatus, Ticket};
use crate::model::{Attachment, ErrorCode, IdempotencyKey, Notice, Operation, Outcome};
use crate::types::{Blob, ClientSeq, FileId, RoomId, SessionId, Span};

/// A message with a file that is to be posted.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Upload {
    pub room: RoomId,
    pub name: String,
    /// The size in bytes.
    pub size: u64,
    /// The message. It may be empty.
    pub notice: Notice<'static>,
    pub dedup: Option<IdempotencyKey>,
}

impl Upload {
    /// Describes a file without a text.
    #[must_use]
    pub fn new(room: RoomId, name: String, size: u64) -> Upload {
        Upload { room, name, size, notice: Notice::default(), dedup: None }
    }
}

/// A call about files. A `timeout` limits the time without progress, not the duration of the transfer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum FileCall {
    /// Deliver messages with files as `EventKind::File`. By default they are notices in text form, which programs
    /// written for a release understand.
    ShowAttachments,
    /// Upload a file and post its message.
    Upload { ticket: Ticket, upload: Upload, timeout: Option<Span> },
    /// Find out how large this upload may be, ignoring its size. It ends with `Limit`, or with `Posted` if its
    /// idempotency key has been used.
    CheckLimit { ticket: Ticket, upload: Upload, timeout: Option<Span> },
    /// The response to `BytesNeeded`, with exactly the requested range.
    Bytes { ticket: Ticket, offset: u64, bytes: Blob },
    /// Download a posted file.
    Download { ticket: Ticket, file: FileId, timeout: Option<Span> },
    /// The response to `Data`.
    Consumed { ticket: Ticket },
    /// End a transfer and free its reservation. An upload whose message has already been sent is posted anyway.
    Cancel { ticket: Ticket },
}

/// An event of a transfer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum FileEvent {
    /// The upload is within the limits, and its file has this id.
    Reserved {
        ticket: Ticket,
        file: FileId,
    },
    /// The upload needs these bytes. After a failover, it may need the same bytes again.
    BytesNeeded {
        ticket: Ticket,
        offset: u64,
        length: usize,
    },
    /// The current server has the upload up to `offset`.
    Progress {
        ticket: Ticket,
        offset: u64,
    },
    /// The message is posted. `outcome` is `Outcome::Posted`. There is no attachment if nothing was uploaded, because
    /// the idempotency key had been used.
    Posted {
        ticket: Ticket,
        session: SessionId,
        seq: ClientSeq,
        outcome: Outcome,
        attachment: Option<Attachment>,
    },
    /// The result of `CheckLimit`, in bytes.
    Limit {
        ticket: Ticket,
        size_max: u64,
    },
    /// The first event of a download.
    Described {
        ticket: Ticket,
        attachment: Attachment,
    },
    /// The next bytes of a download. Each byte is delivered once, in order.
    Data {
        ticket: Ticket,
        offset: u64,
        bytes: Blob,
    },
    /// All bytes have been delivered.
    Downloaded {
        ticket: Ticket,
    },
    Failed {
        ticket: Ticket,
        error: TransferError,
    },
}

impl FileEvent {
    #[must_use]
    pub fn ticket(&self) -> Ticket {
        let (FileEvent::Reserved { ticket, .. }
        | FileEvent::BytesNeeded { ticket, .. }
        | FileEvent::Progress { ticket, .. }
        | FileEvent::Posted { ticket, .. }
        | FileEvent::Limit { ticket, .. }
        | FileEvent::Described { ticket, .. }
        | FileEvent::Data { ticket, .. }
        | FileEvent::Downloaded { ticket }
        | FileEvent::Failed { ticket, .. }) = self;
        *ticket
    }
}

/// Why a transfer failed. Nothing was posted, except possibly with `DeliveryStatus::Unknown`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum TransferError {
    Rejected {
        code: ErrorCode,
        text: String,
    },
    /// There was no progress within the timeout, or the session ended while the message was unacknowledged.
    TimedOut(DeliveryStatus),
    Cancelled,
}

impl From<ErrorCode> for TransferError {
    fn from(code: ErrorCode) -> TransferError {
        TransferError::Rejected { code, text: code.to_string() }
    }
}

/// What the state machine of a transfer asks the core to do.
#[derive(Debug)]
enum Effect {
    Emit(FileEvent),
    /// Submit an operation with the transfer's ticket.
    Submit(Operation<'static>),
    /// Free a reservation.
    Release(FileId),
    /// Restart the timeout.
    Progress,
    /// Forget the transfer.
    End,
}

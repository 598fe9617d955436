//! The native protocol. A frame consists of a 4-byte little-endian length (at most `limits::CLIENT_FRAME_BYTES_MAX`), a
//! type tag, and bincode-encoded fields. The tags are assigned in `requests` and `responses` and must never change.
//!
//! Version 1 is the protocol of the first release. Its peers close the connection on an unknown frame type or field, so
//! they must never be sent one. An event that they cannot decode is sent as a gap that covers no messages, which keeps
//! their room position in sync. Starting with version 2, readers skip unknown types and fields, so these can be added
//! without a new version.

mod accounts;
mod connection;
mod fields;
mod frame_types;
mod paging_tail;
mod requests;
mod responses;

pub use connection::NativeProtocol;
pub use requests::{RequestFrame, decode_request, encode_request};
pub(crate) use responses::encode_identity;
pub use responses::{ResponseFrame, decode_response, encode_event, encode_response};

/// The supported protocol versions: (lowest, highest).
pub const VERSIONS: (u16, u16) = (1, 2);
/// The first version in which unknown types and fields are skipped.
const RECORDS_VERSION: u16 = 2;
/// The first field of a hello. Distinguishes SyncNet clients from other programs that connect by mistake.
pub const MAGIC: u32 = u32::from_le_bytes(*b"SYNC");

#[cfg(test)]
mod tests;

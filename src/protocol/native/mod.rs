//! The native protocol. A frame consists of a 4-byte little-endian length (at most `limits::CLIENT_FRAME_BYTES_MAX`), a
//! type tag, and bincode-encoded fields. The tags are assigned in `requests` and `responses` and must never change.
//!
//! Version 1 is the protocol of the first release, where an unknown type or field closes the connection. Version 1
//! peers are therefore never sent either: an event that they cannot decode becomes a gap without messages, which keeps
//! their positions in sync. From version 2 on, readers skip unknown types and fields, so both can be added without a
//! new version.

mod accounts;
mod connection;
mod fields;
mod requests;
mod responses;

pub use connection::NativeProtocol;
pub use requests::{RequestFrame, decode_request, encode_request};
pub use responses::{ResponseFrame, decode_response, encode_event, encode_response};

/// The supported protocol versions: (lowest, highest).
pub const VERSIONS: (u16, u16) = (1, 2);
/// The first version in which unknown types and fields are skipped.
const RECORDS_VERSION: u16 = 2;
/// The first field of a hello. Distinguishes SyncNet clients from other programs that connect by mistake.
pub const MAGIC: u32 = u32::from_le_bytes(*b"SYNC");

#[cfg(test)]
mod tests;

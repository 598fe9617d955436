//! Encoding and decoding of frames, protocol messages, datagrams, commands and checkpoints. Apart from the log's own
//! small payloads, this is the only module that uses bincode, so the encoding can be replaced in one place. It performs
//! no I/O and depends only on the utility modules and on the message types in `consensus` and `chat`.
//!
//! Integers are little-endian or bincode varints. A sequence is prefixed with its length, an `Option` with one byte,
//! and an enum with its variant number. Every decoder treats its input as untrusted: it returns an [`Error`], never
//! panics, and never allocates based on a length that it has not checked against the available bytes.

mod append;
pub mod auth;
pub mod backup;
pub mod checkpoint;
pub(crate) mod clocks;
pub mod command;
pub mod datagram;
pub mod encryption;
pub mod entry;
pub mod files;
pub mod frame;
pub(crate) mod health;
pub mod homes;
pub(crate) mod links;
mod no_prealloc;
pub mod operator;
pub mod peer;
pub mod search;
pub(crate) mod take_link;
pub(crate) mod varint;

use serde::{Deserialize, Deserializer, Serialize};
use std::cell::Cell;
use std::fmt;
use std::marker::PhantomData;

use crate::types::{Blob, BlobBuilder};
use no_prealloc::Wrapper;

/// A decoding error. It always indicates bad input, never a local failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Error {
    /// The bytes are not a valid encoding of the expected value.
    Malformed {
        /// The kind of value that was expected.
        what: &'static str,
        /// The decoder's description of the problem.
        why: String,
    },
    /// The magic number does not match the protocol.
    NotOurs,
    /// The two sides have no protocol version in common.
    Version {
        /// The sender's lowest version.
        min: u16,
        /// The sender's highest version.
        max: u16,
    },
    /// The data was written by a newer release.
    Upgrade {
        /// The kind of data.
        what: &'static str,
        /// The unsupported version.
        version: u16,
    },
    /// The MAC is wrong, missing or unexpected.
    NotAuthentic,
}

impl Error {
    /// Returns whether a newer release wrote the data, which must then not be reported as corrupt.
    pub(crate) fn is_too_new(&self) -> bool {
        matches!(self, Error::Upgrade { .. })
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Malformed { what, why } => write!(f, "malformed {what}: {why}"),
            Error::NotOurs => f.write_str("not the SyncNet protocol"),
            Error::Version { min, max } => {
                write!(f, "no common version: the other side supports versions {min} to {max}")
            }
            Error::Upgrade { what, version } => {
                write!(f, "unsupported {what} version {version}; upgrade this program")
            }
            Error::NotAuthentic => f.write_str("authentication failed: invalid or missing proof of the cluster secret"),
        }
    }
}

impl std::error::Error for Error {}

/// Appends the bincode encoding of a value. This cannot fail for our own types, because the buffer grows as needed.
pub(crate) fn encode<T: Serialize>(value: &T, out: &mut Vec<u8>) {
    let result = bincode::serde::encode_into_std_write(value, out, bincode::config::standard());
    assert!(result.is_ok(), "encoding an internal type must not fail: {result:?}");
}

/// Decodes a value that occupies all of `bytes`. The decoded value is limited to about `LIMIT` bytes. A length prefix
/// never causes an allocation unless the data is actually present.
pub(crate) fn decode<'a, T: Deserialize<'a>, const LIMIT: usize>(
    bytes: &'a [u8],
    what: &'static str,
) -> Result<T, Error> {
    decode_bounded::<_, LIMIT>(bytes, what, usize::MAX)
}

/// Like [`decode`], but fails if the value has more than `values_max` list elements and fields.
fn decode_bounded<'a, T: Deserialize<'a>, const LIMIT: usize>(
    bytes: &'a [u8],
    what: &'static str,
    values_max: usize,
) -> Result<T, Error> {
    match decode_prefix::<_, LIMIT>(bytes, what, values_max)? {
        (value, used) if used == bytes.len() => Ok(value),
        (_, used) => Err(Error::Malformed { what, why: format!("{} trailing bytes", bytes.len() - used) }),
    }
}

/// Like [`decode_bounded`], but decodes a prefix of `bytes` and also returns the number of bytes consumed.
pub(crate) fn decode_prefix<'a, T: Deserialize<'a>, const LIMIT: usize>(
    bytes: &'a [u8],
    what: &'static str,
    values_max: usize,
) -> Result<(T, usize), Error> {
    let config = bincode::config::standard().with_limit::<LIMIT>();
    bincode::serde::seed_decode_from_slice(Wrapper(PhantomData, &Cell::new(values_max)), bytes, config)
        .map_err(|error| Error::Malformed { what, why: error.to_string() })
}

/// Returns the highest version that both sides support.
///
/// # Errors
/// Returns [`Error::Version`] if there is none.
pub fn common_version(ours: (u16, u16), theirs: (u16, u16)) -> Result<u16, Error> {
    let version = ours.1.min(theirs.1);
    if version < ours.0 || version < theirs.0 {
        return Err(Error::Version { min: theirs.0, max: theirs.1 });
    }
    Ok(version)
}

/// Deserializes blobs into a single shared allocation.
fn deserialize_shared_blobs<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Blob>, D::Error> {
    let mut pieces = BlobBuilder::default();
    for piece in Vec::<&'de [u8]>::deserialize(deserializer)? {
        pieces.push(piece);
    }
    Ok(pieces.take().collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn negotiates_the_highest_common_version() {
        assert_eq!(common_version((1, 3), (2, 5)), Ok(3));
        assert_eq!(common_version((1, 3), (1, 1)), Ok(1));
        assert!(common_version((1, 1), (2, 5)).is_err());
        assert!(common_version((2, 5), (1, 1)).is_err());
    }

    #[test]
    fn huge_length_prefix_does_not_allocate() {
        // A vector that claims 2⁶² elements but contains none.
        let bytes = [253, 0, 0, 0, 0, 0, 0, 0, 64];
        assert!(decode::<Vec<u64>, 1024>(&bytes, "vector").is_err());
    }
}

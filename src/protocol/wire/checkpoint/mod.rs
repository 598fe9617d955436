//! The portable encoding of a checkpoint, used both between servers and in checkpoint files. Servers with the same
//! state produce identical bytes. A checkpoint consists of a version, a header, the rows of the state, and a trailer
//! with the row count:
//!
//! ```text
//! version u16 | length u32, head | (length u32, row)* | 0 u32, number of rows u64
//! ```
//!
//! Integers are little-endian, and the header and rows are bincode. A row is never empty, so a length of 0 marks the
//! trailer.

use serde::{Deserialize, Serialize};

use super::frame::{self, LENGTH_BYTES, Split};
use super::{Error, decode, encode};
use crate::chat::{SnapshotBuilder, SnapshotRow, State};
use crate::consensus::message::{Entry, LogPosition};
use crate::limits;
use crate::types::{FeatureLevel, GroupId};

/// The format version up to feature level 8. From level 9 on, the version is the level of the state.
pub const VERSION: u16 = 1;

const VERSION_BYTES: usize = 2;
const ROWS_BYTES: usize = 8;

/// The checkpoint header.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TransferHeader {
    /// The replication group.
    pub group: GroupId,
    /// The last entry covered by the checkpoint.
    pub at: LogPosition,
    /// The running checksum of the log up to and including `at`.
    pub chain: u32,
    /// A hash of the replicated state, used to verify the state that is rebuilt from the rows.
    pub digest: u64,
    /// The active membership entry.
    pub members: Entry,
}

/// A decoded part of a checkpoint.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum CheckpointPart {
    /// The header, which comes first.
    Head(TransferHeader),
    /// A row of the state. A checkpoint can have any number of rows.
    Row(SnapshotRow),
    /// The trailer, which confirms that all rows were present.
    End,
}

/// The result of parsing the next part of a checkpoint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Parsed {
    /// A complete part.
    Complete {
        /// The decoded part.
        part: CheckpointPart,
        /// The number of bytes consumed. The next part starts after them.
        consumed: usize,
    },
    /// More bytes are needed.
    Incomplete,
    /// The input is not a valid checkpoint, or was written by a newer version.
    Invalid(Error),
}

/// Appends [`VERSION`] and the header.
pub fn encode_head(head: &TransferHeader, out: &mut Vec<u8>) {
    encode_versioned_head(VERSION, head, out);
}

fn encode_versioned_head(version: u16, head: &TransferHeader, out: &mut Vec<u8>) {
    out.extend_from_slice(&version.to_le_bytes());
    frame::frame(out, |out| encode(head, out));
}

/// Appends a row.
pub fn encode_row(row: &SnapshotRow, out: &mut Vec<u8>) {
    frame::frame(out, |out| encode(row, out));
}

/// Appends the trailer with the row count.
pub fn encode_end(rows: u64, out: &mut Vec<u8>) {
    out.extend_from_slice(&0u32.to_le_bytes());
    out.extend_from_slice(&rows.to_le_bytes());
}

/// Streams a complete checkpoint to `sink` one part at a time, so that it never has to be held in memory.
///
/// # Errors
/// Returns the first error from `sink`.
pub fn write<E>(head: &TransferHeader, state: &State, mut sink: impl FnMut(&[u8]) -> Result<(), E>) -> Result<(), E> {
    let mut part = Vec::new();
    encode_versioned_head(state.level().format_version().unwrap_or(VERSION), head, &mut part);
    sink(&part)?;
    let mut rows = 0;
    for row in state.rows() {
        part.clear();
        encode_row(&row, &mut part);
        sink(&part)?;
        rows += 1;
    }
    part.clear();
    encode_end(rows, &mut part);
    sink(&part)
}

/// The part that the decoder expects next.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum DecoderStage {
    #[default]
    TransferHeader,
    Rows(u64),
    Done,
}

/// An incremental checkpoint decoder.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Decoder {
    stage: DecoderStage,
}

impl Decoder {
    /// Creates a decoder positioned at the start of a checkpoint.
    #[must_use]
    pub fn new() -> Decoder {
        Decoder::default()
    }

    /// Returns whether the trailer has been decoded.
    #[must_use]
    pub fn is_done(&self) -> bool {
        self.stage == DecoderStage::Done
    }

    /// Decodes the next part. `bytes` must start where the previous part ended.
    pub fn next(&mut self, bytes: &[u8]) -> Parsed {
        match self.stage {
            DecoderStage::TransferHeader => self.head(bytes),
            DecoderStage::Rows(rows) => self.row(rows, bytes),
            DecoderStage::Done if bytes.is_empty() => Parsed::Incomplete,
            DecoderStage::Done => invalid(format!("{} trailing bytes", bytes.len())),
        }
    }

    fn head(&mut self, bytes: &[u8]) -> Parsed {
        const MAX: usize = limits::CHECKPOINT_HEADER_BYTES_MAX;
        let Some((version, rest)) = bytes.split_first_chunk::<VERSION_BYTES>() else {
            return Parsed::Incomplete;
        };
        let version = u16::from_le_bytes(*version);
        if version != VERSION && !FeatureLevel::is_format_version(version.into()) {
            let what = "checkpoint";
            return Parsed::Invalid(Error::Upgrade { what, version });
        }
        match frame::split(rest, MAX) {
            Split::Complete { body, consumed } => {
                match decode::<TransferHeader, { 4 * MAX }>(body, "checkpoint header") {
                    Ok(head) => {
                        self.stage = DecoderStage::Rows(0);
                        Parsed::Complete { part: CheckpointPart::Head(head), consumed: VERSION_BYTES + consumed }
                    }
                    Err(error) => Parsed::Invalid(error),
                }
            }
            Split::Incomplete => Parsed::Incomplete,
            Split::TooLong(length) => invalid(format!("header of {length} bytes is too large")),
        }
    }

    fn row(&mut self, rows: u64, bytes: &[u8]) -> Parsed {
        const MAX: usize = limits::SNAPSHOT_ROW_BYTES_MAX;
        match frame::split(bytes, MAX) {
            Split::Complete { body: [], .. } => self.end(rows, bytes),
            // The limit is larger than the row, because bincode counts an integer as eight bytes even if it is encoded
            // in one.
            Split::Complete { body, consumed } => match decode::<SnapshotRow, { 16 * MAX }>(body, "checkpoint row") {
                Ok(row) => {
                    self.stage = DecoderStage::Rows(rows.saturating_add(1));
                    Parsed::Complete { part: CheckpointPart::Row(row), consumed }
                }
                Err(error) => Parsed::Invalid(error),
            },
            Split::Incomplete => Parsed::Incomplete,
            Split::TooLong(length) => invalid(format!("row of {length} bytes is too large")),
        }
    }

    fn end(&mut self, rows: u64, bytes: &[u8]) -> Parsed {
        let Some(expected) = bytes.get(LENGTH_BYTES..).and_then(|rest| rest.first_chunk::<ROWS_BYTES>()) else {
            return Parsed::Incomplete;
        };
        let expected = u64::from_le_bytes(*expected);
        if expected != rows {
            return invalid(format!("expected {expected} rows, found {rows}"));
        }
        self.stage = DecoderStage::Done;
        Parsed::Complete { part: CheckpointPart::End, consumed: LENGTH_BYTES + ROWS_BYTES }
    }
}

/// Rebuilds a state from a checkpoint that arrives in chunks of any size.
#[derive(Clone, Debug, Default)]
pub struct CheckpointAssembler {
    decoder: Decoder,
    head: Option<TransferHeader>,
    rows: SnapshotBuilder,
}

impl CheckpointAssembler {
    /// Creates an empty assembler.
    #[must_use]
    pub fn new() -> CheckpointAssembler {
        CheckpointAssembler::default()
    }

    /// Consumes all complete parts at the start of `bytes` and returns the number of bytes consumed. The remainder must
    /// be passed again together with more data.
    ///
    /// # Errors
    /// Fails if the checkpoint is invalid. It must then be discarded.
    pub fn take(&mut self, bytes: &[u8]) -> Result<usize, Error> {
        let mut taken = 0;
        loop {
            match self.decoder.next(&bytes[taken..]) {
                Parsed::Complete { part, consumed } => {
                    taken += consumed;
                    match part {
                        CheckpointPart::Head(head) => self.head = Some(head),
                        CheckpointPart::Row(row) => self.rows.push(row).map_err(|error| invalid_snapshot(&error))?,
                        CheckpointPart::End => {}
                    }
                }
                Parsed::Incomplete => return Ok(taken),
                Parsed::Invalid(error) => return Err(error),
            }
        }
    }

    /// Returns the header once it has been decoded.
    #[must_use]
    pub fn head(&self) -> Option<&TransferHeader> {
        self.head.as_ref()
    }

    /// Returns the header and the rebuilt state.
    ///
    /// # Errors
    /// Fails if the checkpoint is incomplete or its rows do not match the header.
    pub fn finish(self) -> Result<(TransferHeader, State), Error> {
        let Some(head) = self.head.filter(|_| self.decoder.is_done()) else {
            return Err(malformed("unexpected end of data".to_string()));
        };
        let state = self.rows.finish().map_err(|error| invalid_snapshot(&error))?;
        if state.applied() != head.at.index || state.digest() != head.digest {
            return Err(malformed("the state does not match the header".to_string()));
        }
        Ok((head, state))
    }
}

fn invalid_snapshot(error: &crate::chat::SnapshotError) -> Error {
    malformed(error.to_string())
}

fn malformed(reason: String) -> Error {
    let what = "checkpoint";
    Error::Malformed { what, why: reason }
}

fn invalid(reason: String) -> Parsed {
    Parsed::Invalid(malformed(reason))
}

#[cfg(test)]
mod tests;

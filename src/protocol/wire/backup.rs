//! The encoding of consecutive log entries, used in responses to a backup and in its pack files. Each entry is its term
//! (varint), its kind (one byte), the length of its payload (varint) and the payload. Indexes are implicit.

use super::{Error, varint};
use crate::consensus::message::{Entry, EntryKind};
use crate::limits;
use crate::types::{Blob, LogIndex, Term};

/// Appends the encoding of an entry.
pub fn encode_entry(entry: &Entry, out: &mut Vec<u8>) {
    varint::push(entry.term.0, out);
    out.push(entry.kind.number());
    varint::push(entry.payload.len() as u64, out);
    out.extend_from_slice(&entry.payload);
}

/// Decodes the entries that occupy all of `bytes`. The first one has the index `first`.
///
/// # Errors
/// Returns [`Error::Malformed`] if an entry is invalid, or if there are none or more than one read can return.
pub fn decode_entries(first: LogIndex, mut bytes: &[u8]) -> Result<Vec<Entry>, Error> {
    let mut entries = Vec::new();
    let mut index = first;
    loop {
        let entry = take_entry(index, &mut bytes).filter(|_| entries.len() < limits::READ_ENTRIES_MAX);
        entries.push(entry.ok_or_else(|| Error::Malformed { what: "entries", why: format!("invalid entry {index}") })?);
        if bytes.is_empty() {
            return Ok(entries);
        }
        index = index.next();
    }
}

fn take_entry(index: LogIndex, bytes: &mut &[u8]) -> Option<Entry> {
    let term = Term(varint::take(bytes)?);
    let kind = EntryKind::from_number(*bytes.split_off_first()?)?;
    let payload = varint::take_bytes(bytes).filter(|payload| payload.len() <= limits::PAYLOAD_BYTES_MAX)?;
    Some(Entry { index, term, kind, payload: Blob::new(payload) })
}

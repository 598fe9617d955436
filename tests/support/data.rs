//! Parses a data directory as its man page describes it, so that tests can corrupt a chosen location.

// Several test binaries share this module, and each uses only part of it.
#![allow(dead_code)]

use std::fs;
use std::path::{Path, PathBuf};

/// Record kinds, stored at byte 12 of the header.
const HEAD: u8 = 1;
pub const STATE: u8 = 2;
pub const ENTRY: u8 = 3;
pub const SEAL: u8 = 4;
const FILL: u8 = 5;
const HEADER: usize = 64;

/// The location of a record.
#[derive(Clone, Debug)]
pub struct RecordLocation {
    pub segment: PathBuf,
    pub offset: usize,
    pub kind: u8,
    pub payload: usize,
}

impl RecordLocation {
    /// Returns the record's length without padding.
    pub fn length(&self) -> usize {
        HEADER + self.payload
    }

    /// Flips one bit at the given offset in the record.
    pub fn flip(&self, byte: usize) {
        assert!(byte < self.length(), "beyond the end of {self:?}");
        flip(&self.segment, self.offset + byte);
    }

    /// Flips one bit in the middle of the record's payload.
    pub fn flip_payload(&self) {
        self.flip(HEADER + self.payload / 2);
    }

    /// Flips one bit in the header's log position, which is not stored anywhere else.
    pub fn flip_header(&self) {
        self.flip(17);
    }

    /// Formats the location as the programs print it.
    pub fn name(&self) -> String {
        let name = self.segment.file_name().expect("a file").to_string_lossy().into_owned();
        format!("{name} at offset {}", self.offset)
    }
}

/// Flips one bit of a file.
pub fn flip(file: &Path, at: usize) {
    let mut bytes = read(file);
    bytes[at] ^= 0x10;
    fs::write(file, bytes).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
}

fn read(file: &Path) -> Vec<u8> {
    fs::read(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

/// Lists the files with the given extension, sorted by name. Returns an empty list if the directory is missing.
pub fn files(directory: &Path, extension: &str) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(directory) else {
        return Vec::new();
    };
    let mut found: Vec<PathBuf> = entries
        .map(|entry| entry.expect("a readable directory").path())
        .filter(|path| path.extension().is_some_and(|e| e == extension))
        .collect();
    found.sort();
    found
}

/// Lists the segments of a data directory, oldest first.
pub fn segments(data: &Path) -> Vec<PathBuf> {
    files(&data.join("log"), "seg")
}

/// Lists the records of a segment, up to its zero-filled tail. A preallocated segment has none.
pub fn records(segment: &Path) -> Vec<RecordLocation> {
    let bytes = read(segment);
    let mut found = Vec::new();
    let mut offset = 0;
    while let Some(header) = bytes.get(offset..offset + HEADER) {
        let payload = u32::from_le_bytes([header[0], header[1], header[2], header[3]]) as usize;
        let kind = header[12];
        if kind == 0 {
            break;
        }
        assert!((HEAD..=FILL).contains(&kind), "kind {kind} at {offset} of {}", segment.display());
        found.push(RecordLocation { segment: segment.to_path_buf(), offset, kind, payload });
        offset += HEADER + payload.next_multiple_of(8);
    }
    found
}

/// Lists all records of one kind in the log.
pub fn all(data: &Path, kind: u8) -> Vec<RecordLocation> {
    let all = segments(data).into_iter().flat_map(|segment| records(&segment));
    all.filter(|record| record.kind == kind).collect()
}

/// Returns the last record of one kind.
pub fn last(data: &Path, kind: u8) -> RecordLocation {
    all(data, kind).pop().unwrap_or_else(|| panic!("no record of kind {kind}"))
}

/// Returns the entry record whose payload contains `text`.
pub fn entry_with(data: &Path, text: &str) -> RecordLocation {
    let text = text.as_bytes();
    let contains_text = |location: &RecordLocation| {
        let bytes = read(&location.segment);
        let payload = &bytes[location.offset + HEADER..location.offset + HEADER + location.payload];
        payload.windows(text.len()).any(|window| window == text)
    };
    all(data, ENTRY).into_iter().find(contains_text).expect("the message is in the log")
}

/// Simulates a torn write by putting garbage after the last record.
pub fn tear(data: &Path) {
    let last = segments(data).iter().flat_map(|segment| records(segment)).next_back().expect("a record");
    let end = last.offset + HEADER + last.payload.next_multiple_of(8);
    let mut bytes = read(&last.segment);
    let garbage_len = (bytes.len() - end).min(300);
    bytes[end..end + garbage_len].fill(0xA5);
    fs::write(&last.segment, bytes).expect("a writable file");
}

/// Removes all files in a directory, but not the directory itself.
pub fn empty(directory: &Path) {
    for entry in fs::read_dir(directory).expect("a directory") {
        fs::remove_file(entry.expect("a readable directory").path()).expect("a writable file");
    }
}

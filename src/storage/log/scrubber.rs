//! Incrementally verifies old segments, so that corruption is found while other servers still have copies of the
//! affected entries.

use std::collections::{BTreeMap, VecDeque};
use std::io;

use super::disk::{Disk, DiskFile};
use super::segment::next_record::next_header;
use super::segment::payload;
use super::segment::record::{self, ALIGNMENT, Header, ParsedRecord, RecordKind};
use super::segment::{self, Segment};
use crate::consensus::chain::chain;
use crate::limits::{RECORD_HEADER_BYTES, RECORD_PAYLOAD_BYTES_MAX};
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ScrubStep {
    /// All segments have been verified.
    Nothing,
    /// There is more to verify.
    More,
    /// A corrupt range was found. There may be more to read.
    Damage { segment: Segment, offset: u64, length: u64, what: String },
}

/// Verifies full segments. They are completely synced, so any invalid record is corruption.
#[derive(Debug)]
pub struct Scrubber<D: Disk> {
    disk: D,
    directory: DirectoryId,
    segments: VecDeque<Segment>,
    current: Option<ScrubbedSegment<D::File>>,
}

#[derive(Debug)]
struct ScrubbedSegment<F> {
    segment: Segment,
    file: F,
    offset: u64,
    /// The offset where the records end, as stored in the next segment's head record. `None` if that head record is
    /// missing or unreadable.
    end: Option<u64>,
    /// Each group's last entry and its running checksum.
    chains: BTreeMap<GroupId, (LogIndex, u32)>,
}

impl<D: Disk> Scrubber<D> {
    /// Creates a scrubber for these segments, which must be full.
    #[must_use]
    pub fn new(disk: D, directory: DirectoryId, segments: Vec<Segment>) -> Scrubber<D> {
        Scrubber { disk, directory, segments: segments.into(), current: None }
    }

    /// Verifies about `bytes_max` bytes, and at least one record.
    ///
    /// # Errors
    /// Returns any disk error. `NotFound` means that a segment was removed; the next call continues with the next
    /// segment.
    pub fn step(&mut self, bytes_max: usize) -> io::Result<ScrubStep> {
        let mut reading = match self.current.take() {
            Some(reading) => reading,
            None => match self.segments.pop_front() {
                Some(segment) => self.begin(segment)?,
                None => return Ok(ScrubStep::Nothing),
            },
        };
        let step = reading.read(self.directory, bytes_max)?;
        if reading.offset < reading.segment.size {
            self.current = Some(reading);
        }
        Ok(step)
    }

    fn begin(&self, segment: Segment) -> io::Result<ScrubbedSegment<D::File>> {
        let file = self.disk.open(&segment.file())?;
        let next = segment.end();
        let end = match self.disk.open(&segment::file_name(next)) {
            Ok(file) => {
                let length = file.size()?.min((RECORD_HEADER_BYTES + RECORD_PAYLOAD_BYTES_MAX) as u64);
                let mut bytes = vec![0; length as usize];
                segment::read(&file, &mut bytes, 0, true)?;
                match record::parse(&bytes, next, self.directory) {
                    ParsedRecord::Record(header, payload, _) if header.kind == RecordKind::Head => {
                        payload::decode_head(payload).and_then(|head| head.previous_end.0.checked_sub(segment.base.0))
                    }
                    _ => None,
                }
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(error),
        };
        Ok(ScrubbedSegment {
            segment,
            file,
            offset: 0,
            end: end.filter(|&end| end <= segment.size),
            chains: BTreeMap::new(),
        })
    }
}

impl<F: DiskFile> ScrubbedSegment<F> {
    fn read(&mut self, directory: DirectoryId, bytes_max: usize) -> io::Result<ScrubStep> {
        let mut bytes = self.bytes(bytes_max.max(RECORD_HEADER_BYTES))?;
        let mut at = 0;
        loop {
            let lsn = Lsn(self.segment.base.0 + self.offset);
            if self.end == Some(self.offset) {
                // Nothing is ever written after the last record.
                self.offset = self.segment.size;
                return Ok(ScrubStep::More);
            }
            match record::parse(&bytes[at..], lsn, directory) {
                ParsedRecord::Record(header, payload, size) => {
                    if let Some(description) = self.validate(&header, payload) {
                        return Ok(self.corruption(size as u64, description));
                    }
                    (self.offset, at) = (self.offset + size as u64, at + size);
                }
                ParsedRecord::Short(record_size) if self.offset + record_size as u64 <= self.segment.size => {
                    if at > 0 {
                        return Ok(ScrubStep::More);
                    }
                    bytes = self.bytes(record_size)?;
                }
                ParsedRecord::BadBody(header, size) => {
                    self.chains.remove(&header.group);
                    return Ok(self.corruption(size as u64, "record payload checksum mismatch"));
                }
                // Too few bytes remain for a header. The next step reads the rest.
                ParsedRecord::Nothing | ParsedRecord::BadHeader
                    if at > 0 && bytes.len() - at < RECORD_HEADER_BYTES && self.offset + 64 <= self.segment.size =>
                {
                    return Ok(ScrubStep::More);
                }
                parsed => {
                    self.chains.clear();
                    let next = next_header(directory, self.segment, &self.file, self.offset + ALIGNMENT)?;
                    let end = next.or(self.end).unwrap_or(self.segment.size);
                    if next.is_none() && self.end.is_none() && parsed == ParsedRecord::Nothing {
                        // The end of the records is unknown, so these zeros may just be unused space. Leave the
                        // decision to recovery.
                        self.offset = self.segment.size;
                        return Ok(ScrubStep::More);
                    }
                    let length = end.saturating_sub(self.offset).max(ALIGNMENT);
                    return Ok(self.corruption(length, "no valid record"));
                }
            }
            if at >= bytes.len() {
                return Ok(ScrubStep::More);
            }
        }
    }

    fn bytes(&self, length: usize) -> io::Result<Vec<u8>> {
        let length = (length as u64).min(self.segment.size - self.offset);
        let mut bytes = vec![0; length as usize];
        segment::read(&self.file, &mut bytes, self.offset, true)?;
        Ok(bytes)
    }

    fn corruption(&mut self, length: u64, description: &str) -> ScrubStep {
        let offset = self.offset;
        self.offset += length;
        ScrubStep::Damage { segment: self.segment, offset, length, what: description.to_owned() }
    }

    /// Checks that a valid record is correctly placed and, for an entry, that its running checksum matches.
    fn validate(&mut self, header: &Header, payload: &[u8]) -> Option<&'static str> {
        if (self.offset == 0) != (header.kind == RecordKind::Head) {
            return Some("a segment's head record is missing or misplaced");
        }
        if header.kind != RecordKind::Entry {
            return None;
        }
        let before = self.chains.insert(header.group, (header.index, header.chain));
        let (index, before) = before?;
        let follows = index.next() == header.index && before != 0 && header.chain != 0;
        let mismatch = follows && chain(before, header.term, header.index, header.entry_kind, payload) != header.chain;
        mismatch.then_some("running checksum mismatch between this entry and the previous one")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::log::disk::simulated::SimDisk;
    use crate::storage::log::tests::{DIRECTORY, SEGMENT, TestLog};
    use crate::util::rng::Rng;

    fn full() -> (TestLog<SimDisk>, Vec<Segment>) {
        let mut fixture = TestLog::new();
        let mut count = 0;
        while fixture.log.end().0 < 3 * SEGMENT + 100 {
            count += 1;
            fixture.post(&[&"x".repeat(count * 7 % 900), "short"]);
        }
        let mut segments = fixture.log.index().read().segments();
        segments.pop();
        (fixture, segments)
    }

    fn scrub(disk: &SimDisk, segments: &[Segment], bytes_max: usize) -> Vec<(Segment, u64, u64)> {
        let mut scrubber = Scrubber::new(disk.clone(), DIRECTORY, segments.to_vec());
        let mut found = Vec::new();
        for _ in 0..100_000 {
            match scrubber.step(bytes_max).unwrap() {
                ScrubStep::Nothing => return found,
                ScrubStep::More => {}
                ScrubStep::Damage { segment, offset, length, .. } => found.push((segment, offset, length)),
            }
        }
        panic!("the scrub did not finish");
    }

    #[test]
    fn intact_segments_pass_at_any_step_size() {
        let (fixture, segments) = full();
        assert_eq!(segments.len(), 3);
        for bytes_max in [1, 64, 100, 1000, 5000, 1 << 20] {
            assert_eq!(scrub(&fixture.disk, &segments, bytes_max), []);
        }
    }

    #[test]
    fn reports_a_range_covering_every_corrupt_entry() {
        let (fixture, segments) = full();
        let mut rng = Rng::new(8);
        for round in 0..300 {
            let disk = fixture.disk.copy();
            let index = LogIndex(rng.between(1, fixture.model.last()));
            let lsn = fixture.log.index().read().find(crate::storage::log::tests::ROOT, index).unwrap();
            let Some(segment) = segments.iter().find(|segment| segment.base <= lsn && lsn < segment.end()) else {
                continue;
            };
            let offset = lsn.0 - segment.base.0;
            if round % 3 == 0 {
                let file = disk.open(&segment.file()).unwrap();
                file.write_at(&[0; 64], offset).unwrap();
            } else {
                disk.flip_bit(&segment.file(), offset + rng.below(65), rng.below(8) as u32);
            }
            let found = scrub(&disk, &segments, 700);
            let hit =
                |&(at, from, length): &(Segment, u64, u64)| at == *segment && from <= offset && offset < from + length;
            assert!(found.iter().any(hit), "{found:?}, not {offset} of {segment:?}");
            assert_eq!(found.len(), 1);
        }
    }
}

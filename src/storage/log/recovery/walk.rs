//! The recovery walk, which reads the records in order, checks each one against the earlier records, and applies it to
//! its group's state. The walk continues past a corrupt record, and the `corruption` module tracks what that record may
//! have held.

use std::collections::{BTreeMap, BTreeSet};

use super::leftover::{Leftover, find_leftover};
use super::report::{LogEnd, OpenError, RecoveryReport, in_file, missing, open, untrusted};
use crate::consensus::message::LogPosition;
use crate::limits::RECORD_HEADER_BYTES;
use crate::storage::log::HardState;
use crate::storage::log::disk::Disk;
use crate::storage::log::index::entries::EntryIndex;
use crate::storage::log::segment::next_record::next_header;
use crate::storage::log::segment::payload::{self, SegmentHead};
use crate::storage::log::segment::record::{self, ALIGNMENT, Header, ParsedHeader, ParsedRecord, RecordKind};
use crate::storage::log::segment::{self, FileWindow, READ_STEP, Segment};
use crate::storage::log::writer::group_tail::GroupTail;
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn};

/// The state that recovery has built from the records read so far.
#[derive(Debug)]
pub(super) struct LogWalk<'s, D> {
    disk: &'s D,
    directory: DirectoryId,
    segments: &'s [Segment],
    heads: &'s [Option<SegmentHead>],
    /// Indexes into `segments`: `first` is where the log starts, and `start` is where reading starts.
    first: usize,
    start: usize,
    pub tails: BTreeMap<GroupId, GroupTail>,
    /// For each group, what may have been lost to corruption.
    pub(super) corruption: BTreeMap<GroupId, GroupCorruption>,
    /// For each group, the last entry before the first segment that is read, and that entry's running checksum.
    pub(super) starts: BTreeMap<GroupId, (LogPosition, u32)>,
    /// Whether a record overwrites an entry at or before the group's entry in `starts`.
    pub(super) overwrites_start: bool,
    /// The groups that may have lost a membership entry to corruption.
    pub(super) members_lost: BTreeSet<GroupId>,
    /// The highest position up to which the records read so far prove that the log was synced.
    pub synced: Lsn,
    /// The highest position up to which the log is known to have been synced from other evidence: the previously
    /// recorded end of the log, or the records in `leftover`.
    proved: Lsn,
    /// The result of examining the data after the first invalid record. It is computed only once, because it also
    /// covers any later invalid records.
    leftover: Option<(LogEnd, Leftover)>,
    pub(super) index: EntryIndex,
    pub(super) batch: u64,
    pub(super) last_kind: RecordKind,
    pub(super) report: RecoveryReport,
}

/// What one group may have lost to corruption.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct GroupCorruption {
    pub hides_entries: bool,
    pub hides_state: bool,
    /// The commit index before the corruption.
    pub commit: LogIndex,
    /// The number of corrupt bytes, which limits how many entries can have been lost.
    pub bytes: u64,
    /// Where the corruption starts.
    pub segment: Segment,
    pub offset: u64,
    pub text: String,
}

enum SegmentEnd {
    /// The log continues in the next segment.
    Next,
    /// The log ends here.
    Stop(LogEnd),
}

impl<'s, D: Disk> LogWalk<'s, D> {
    /// Prepares to read records from segment `start`. The log itself starts at segment `first` and is known to have
    /// reached position `reached`. `index` holds the entries of the segments from `first` up to, but not including,
    /// `start`.
    pub fn new(
        directory: DirectoryId,
        (disk, segments): (&'s D, &'s [Segment]),
        heads: &'s [Option<SegmentHead>],
        (first, start): (usize, usize),
        reached: Lsn,
        groups: &[GroupId],
        index: EntryIndex,
    ) -> LogWalk<'s, D> {
        LogWalk {
            disk,
            directory,
            segments,
            heads,
            first,
            start,
            tails: groups.iter().map(|&group| (group, GroupTail::default())).collect(),
            corruption: BTreeMap::new(),
            starts: BTreeMap::new(),
            overwrites_start: false,
            members_lost: BTreeSet::new(),
            synced: Lsn(0),
            proved: reached,
            leftover: None,
            index,
            batch: 0,
            last_kind: RecordKind::Head,
            report: RecoveryReport::default(),
        }
    }

    /// Reads records up to the end of the log, which is the first position that holds either no record or a torn
    /// record.
    pub fn run(&mut self) -> Result<LogEnd, OpenError> {
        let mut at = self.start;
        loop {
            match self.segment(at)? {
                SegmentEnd::Next => at += 1,
                SegmentEnd::Stop(stop) => {
                    self.check_resolved()?;
                    return Ok(stop);
                }
            }
        }
    }

    /// Returns whether `run` failed because the log cannot start at its first segment. This happens if a record
    /// overwrites an entry that, according to the segment's head record, comes before the segment.
    pub fn has_invalid_start(&self) -> bool {
        self.overwrites_start && self.first == self.start
    }

    /// Returns the data after the end of the log.
    pub fn take_leftover(&mut self, stop: &LogEnd) -> Result<Leftover, OpenError> {
        match self.leftover.take() {
            Some((at, leftover)) if at == *stop => Ok(leftover),
            _ => find_leftover(self.disk, self.directory, self.segments, stop),
        }
    }

    /// Returns the highest batch number, the kind of the last record, the report and the entry index.
    pub fn finish(&mut self) -> (u64, RecordKind, RecoveryReport, EntryIndex) {
        let report = std::mem::take(&mut self.report);
        (self.batch, self.last_kind, report, std::mem::take(&mut self.index))
    }

    fn segment(&mut self, at: usize) -> Result<SegmentEnd, OpenError> {
        let segment = &self.segments[at];
        let file = open(self.disk, *segment)?;
        let mut window = FileWindow::new(&file, segment.size, READ_STEP);
        let (mut offset, mut need) = (0, RECORD_HEADER_BYTES);
        loop {
            let bytes = window.at(offset, need);
            let bytes = bytes.map_err(|error| in_file(&segment.file())(error))?;
            let lsn = Lsn(segment.base.0 + offset);
            let fits = |record_size: usize| offset + record_size as u64 <= segment.size;
            let text = match record::parse(bytes, lsn, self.directory) {
                ParsedRecord::Record(header, payload, size) => {
                    self.record(at, offset, &header, payload)?;
                    (offset, need) = (offset + size as u64, RECORD_HEADER_BYTES);
                    continue;
                }
                ParsedRecord::Short(record_size) if fits(record_size) => {
                    need = record_size;
                    continue;
                }
                ParsedRecord::Unknown => {
                    return Err(OpenError::Newer { file: segment.file(), offset });
                }
                ParsedRecord::BadBody(header, size) => {
                    let stop = LogEnd { at, offset };
                    if window.is_readable(offset, size) && !self.was_synced(lsn, &stop)? {
                        return Ok(SegmentEnd::Stop(stop));
                    }
                    // The header is valid, so its length can be trusted. Skip the payload, because a message could
                    // contain bytes that look like a record.
                    self.lost_payload(*segment, offset, &header, size)?;
                    (offset, need) = (offset + size as u64, RECORD_HEADER_BYTES);
                    continue;
                }
                ParsedRecord::Nothing if self.records_end(at) == Some(lsn) => return Ok(SegmentEnd::Next),
                ParsedRecord::Nothing => "empty space followed by more records",
                ParsedRecord::Short(_) => "the record extends past the end of its segment",
                ParsedRecord::BadHeader => "record header checksum mismatch",
            };
            // Never truncate unreadable bytes, even if there is no proof that they were synced. They may be the result
            // of a torn write, but a batch can start in the middle of a block, so the same block may also hold
            // acknowledged records.
            let readable = window.is_readable(offset, RECORD_HEADER_BYTES);
            let text = match readable {
                true => text,
                false => "disk read error",
            };
            let stop = LogEnd { at, offset };
            if readable && !self.was_synced(lsn, &stop)? {
                return Ok(SegmentEnd::Stop(stop));
            }
            let Some(next) =
                next_header(self.directory, *segment, &file, offset + ALIGNMENT).map_err(in_file(&segment.file()))?
            else {
                return self.lost_end(at, offset, text);
            };
            self.lost_range(*segment, offset, next, text);
            (offset, need) = (next, RECORD_HEADER_BYTES);
        }
    }

    /// Handles a segment in which no valid record is found after `offset`, even though the log was synced past that
    /// point.
    fn lost_end(&mut self, at: usize, offset: u64, text: &str) -> Result<SegmentEnd, OpenError> {
        let segment = self.segments[at];
        match self.segments.get(at + 1) {
            None => Err(untrusted(segment, offset, text)),
            Some(next) if next.base != segment.end() => Err(missing(segment.end())),
            Some(_) if self.records_end(at).is_some_and(|end| end.0 < segment.base.0 + offset) => {
                let text = "the segment has data after its recorded end";
                Err(untrusted(segment, offset, text))
            }
            Some(_) => {
                let text = match self.records_end(at) {
                    Some(_) => text,
                    // It may be that only the next segment's head record is corrupt, but that record is the only source
                    // for where this segment's records end.
                    None => {
                        "cannot determine where the segment ends, because the next segment's head record is unreadable"
                    }
                };
                self.lost_range(segment, offset, segment.size, text);
                Ok(SegmentEnd::Next)
            }
        }
    }

    /// Returns the position where the records of segment `at` end, as stored in the next segment's head record. Returns
    /// `None` if that head record is missing or unreadable.
    fn records_end(&self, at: usize) -> Option<Lsn> {
        let (segment, next) = (self.segments[at], self.segments.get(at + 1)?);
        let head = self.heads.get(at + 1)?.as_ref()?;
        (next.base == segment.end()).then_some(head.previous_end)
    }

    /// Returns whether the log was ever synced past `lsn`. Any later valid record could prove this, so the rest of the
    /// log may have to be searched. That search is done at most once.
    fn was_synced(&mut self, lsn: Lsn, stop: &LogEnd) -> Result<bool, OpenError> {
        if self.leftover.is_none() && lsn >= self.proved.max(self.synced) {
            let leftover = find_leftover(self.disk, self.directory, self.segments, stop)?;
            self.proved = self.proved.max(leftover.synced);
            self.leftover = Some((stop.clone(), leftover));
        }
        Ok(lsn < self.proved.max(self.synced))
    }

    fn record(&mut self, at: usize, offset: u64, header: &Header, payload: &[u8]) -> Result<(), OpenError> {
        let segment = self.segments[at];
        let fail = |text: &str| Err(untrusted(segment, offset, text));
        if (offset == 0) != (header.kind == RecordKind::Head) {
            return fail("a segment's head record is missing or misplaced");
        }
        match header.kind {
            RecordKind::Head => match payload::decode_head(payload) {
                Some(head) if at == self.start => self.first_head(&head),
                Some(head) => self.head(segment, &head)?,
                None => return fail("the segment's head record is invalid"),
            },
            RecordKind::State => match payload::decode_state(payload) {
                Some(state) => {
                    self.last_entry(segment, offset, header.group, header.position(), header.chain)?;
                    self.state(header.group, &state);
                }
                None => return fail("invalid hard state record"),
            },
            RecordKind::Seal => match payload::decode_seal(payload) {
                Some(groups) => {
                    for group in groups {
                        self.last_entry(segment, offset, group.group, group.last, group.chain)?;
                        self.state(group.group, &group.state);
                    }
                }
                None => return fail("invalid seal record"),
            },
            RecordKind::Entry => self.entry(segment, offset, header, Some(payload))?,
            RecordKind::Fill => self.fill(segment, offset, header, Some(payload))?,
        }
        self.batch = self.batch.max(header.batch);
        self.synced = self.synced.max(header.synced);
        self.last_kind = header.kind;
        self.report.records += 1;
        Ok(())
    }

    fn state(&mut self, group: GroupId, state: &HardState) {
        let tail = self.tails.entry(group).or_default();
        tail.hard_state(state);
        tail.commit_recorded = tail.state.commit;
        self.resolve_state(group);
    }

    /// Handles the head record of the first segment that is read. Each group's base entry is taken from the log's first
    /// segment, which may be an earlier one.
    fn first_head(&mut self, head: &SegmentHead) {
        let bases: BTreeMap<GroupId, (LogPosition, u32)> = match self.heads.get(self.first) {
            Some(Some(first)) => first.groups.iter().map(|g| (g.group, (g.last, g.chain))).collect(),
            _ => BTreeMap::new(),
        };
        for group in &head.groups {
            let tail = self.tails.entry(group.group).or_default();
            (tail.base, tail.base_chain) = bases.get(&group.group).copied().unwrap_or_default();
            tail.start(group.last, group.chain, group.members.clone());
            self.starts.insert(group.group, (group.last, group.chain));
            self.state(group.group, &group.state);
        }
    }

    /// Handles a later head record, which repeats the state so far or restarts a group after a checkpoint.
    fn head(&mut self, segment: Segment, head: &SegmentHead) -> Result<(), OpenError> {
        for group in &head.groups {
            if group.anew {
                let tail = self.tails.entry(group.group).or_default();
                tail.restart(group.last, group.chain, group.members.clone());
                self.index.restart(group.group, group.last.index);
                self.starts.insert(group.group, (group.last, group.chain));
                self.corruption.remove(&group.group);
                self.members_lost.remove(&group.group);
            } else {
                self.last_entry(segment, 0, group.group, group.last, group.chain)?;
                if let Some(first) = group.members.first() {
                    let tail = self.tails.entry(group.group).or_default();
                    tail.members.retain(|members| members.index < first.index);
                    tail.members.extend(group.members.iter().cloned());
                }
            }
            self.state(group.group, &group.state);
        }
        Ok(())
    }

    /// Reads the record header of an entry that was already processed.
    pub(super) fn entry_header(&self, group: GroupId, index: LogIndex) -> Result<Option<Header>, OpenError> {
        let Some(lsn) = self.index.find(group, index) else {
            return Ok(None);
        };
        let holds = |segment: &Segment| segment.base <= lsn && lsn < segment.end();
        let Some(segment) = self.segments.iter().copied().find(holds) else {
            return Ok(None);
        };
        let mut bytes = [0; RECORD_HEADER_BYTES];
        let read = segment::read(&open(self.disk, segment)?, &mut bytes, lsn.0 - segment.base.0, true);
        read.map_err(|error| in_file(&segment.file())(error))?;
        match record::parse_header(&bytes, lsn, self.directory) {
            ParsedHeader::Good(header, _) => Ok(Some(header)),
            _ => Ok(None),
        }
    }
}

//! Verifies a data directory: every record, index file, checkpoint and copy of a file, and their mutual consistency.
//!
//! Byte ranges that hold no valid record are classified the same way as during recovery. A range that had been synced
//! to disk is corruption, and a range past the end of the log is a torn write. A [dry
//! run](crate::storage::log::recovery::dry_run) of recovery shows how startup would treat the log as a whole.
//!
//! The text of each finding is part of the JSON output, including texts that come from recovery and from file errors.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use super::OfflineDirectory;
use super::copies::verify_copies;
use super::dump::hard_state;
use super::fields::{FieldValue, Fields};
use super::findings::{Findings, NEWER};
use crate::limits::OFFLINE_CORRUPT_RANGES_MAX;
use crate::storage::log::checkpoint::{self, CheckpointInfo, Checkpoints};
use crate::storage::log::data_directory::DirectoryIdentity;
use crate::storage::log::disk::Disk;
use crate::storage::log::index::file::{self, IndexFile};
use crate::storage::log::recovery::dry_run::{DryRun, dry_run};
use crate::storage::log::segment::record::{Header, RecordKind};
use crate::storage::log::segment::visit::{Visited, visit_records};
use crate::storage::log::segment::{DIR_NAME, Segment, file_name};
use crate::storage::maintenance::replay::load;
use crate::types::{GroupId, LogIndex, Lsn, Term};

pub use super::findings::{Finding, Severity};

/// The overall result of a verification.
#[derive(Clone, Debug)]
pub struct VerifySummary {
    /// The directory's identity.
    pub identity: DirectoryIdentity,
    /// The number of log segments.
    pub segments: usize,
    /// The number of valid records.
    pub records: u64,
    /// The number of entries among the records, including overwritten ones.
    pub entries: u64,
    /// The number of valid index files.
    pub indexes: usize,
    /// The last entry of each valid checkpoint, in ascending order.
    pub checkpoints: Vec<LogIndex>,
    /// The result of the recovery dry run, or `None` if the log is missing or recovery would reject it.
    pub log: Option<DryRun>,
    /// The number of corruption findings.
    pub damaged: u64,
    /// The number of findings about data that could not be inspected.
    pub unreadable: u64,
    /// The number of intact copies of files.
    pub files: u64,
}

impl VerifySummary {
    /// Returns a one-word verdict that reflects the worst finding.
    #[must_use]
    pub fn verdict(&self) -> &'static str {
        match (self.damaged, self.unreadable) {
            (0, 0) => "whole",
            (0, _) => "unreadable",
            _ => "damaged",
        }
    }

    /// Returns the process exit code for this result.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        match (self.damaged, self.unreadable) {
            (0, 0) => 0,
            (0, _) => 3,
            _ => 1,
        }
    }

    /// Formats the summary as human-readable lines, starting with the verdict.
    #[must_use]
    pub fn text(&self) -> String {
        let DirectoryIdentity { server, boot, .. } = self.identity;
        let mut text = format!("{}: data directory of {server}, started {boot} times", self.verdict());
        if self.damaged + self.unreadable > 0 {
            text += &format!(", {} corrupt locations, {} unreadable", self.damaged, self.unreadable);
        }
        text += &format!(
            "\nlog: {} segments, {} records, {} entries, {} index files\n",
            self.segments, self.records, self.entries, self.indexes
        );
        for (group, found) in self.log.iter().flat_map(|log| &log.groups) {
            let state = hard_state(Fields::new(), &found.state).line();
            text += &format!(
                "group {group}: entries {} to {}, last term {}; {state}",
                found.base.index.next(),
                found.last.index,
                found.last.term
            );
            if !found.holes.is_empty() {
                text += &format!("; {} unreadable entries", found.holes.len());
            }
            text += "\n";
        }
        let checkpoints: Vec<String> = self.checkpoints.iter().map(LogIndex::to_string).collect();
        match checkpoints.is_empty() {
            true => text += "checkpoints: none\n",
            false => text += &format!("checkpoints: after entries {}\n", checkpoints.join(", ")),
        }
        if self.files > 0 {
            text += &format!("files: {} intact\n", self.files);
        }
        text
    }

    /// Returns the summary as fields for JSON output.
    #[must_use]
    pub fn fields(&self) -> Fields {
        let groups = self.log.iter().flat_map(|log| &log.groups).map(|(group, found)| {
            let fields = Fields::new()
                .number("group", u64::from(group.0))
                .number("begins_after", found.base.index.0)
                .number("last_index", found.last.index.0)
                .number("last_term", found.last.term.0);
            hard_state(fields, &found.state).number("holes", found.holes.len() as u64)
        });
        let checkpoints = self.checkpoints.iter().map(|index| Fields::new().number("index", index.0));
        Fields::new()
            .text("verdict", self.verdict())
            .text("server", self.identity.server.as_str())
            .hex("directory", &self.identity.directory.0.to_be_bytes())
            .number("boot", self.identity.boot.0)
            .with("replaced", FieldValue::Flag(self.identity.replaced))
            .number("segments", self.segments as u64)
            .number("records", self.records)
            .number("entries", self.entries)
            .number("indexes", self.indexes as u64)
            .with("checkpoints", FieldValue::Rows(checkpoints.collect()))
            .with("groups", FieldValue::Rows(groups.collect()))
            .number("damaged", self.damaged)
            .number("unreadable", self.unreadable)
            .number("files", self.files)
    }
}

/// A byte range that holds no valid record.
#[derive(Clone, Debug)]
struct InvalidRange {
    segment: Segment,
    offset: u64,
    bytes: u64,
    header: Option<Header>,
    /// For a range without a valid header, the first and last index of the entries that it must have held. They are
    /// inferred from the entries before and after the range.
    hidden: Option<(LogIndex, LogIndex)>,
}

impl InvalidRange {
    fn lsn(&self) -> Lsn {
        Lsn(self.segment.base.0 + self.offset)
    }
}

/// The results accumulated while scanning.
#[derive(Debug, Default)]
struct VerifyState {
    findings: Findings,
    records: u64,
    entries: u64,
    invalid_ranges: Vec<InvalidRange>,
    /// The number of invalid ranges that did not fit in `invalid_ranges`.
    omitted_ranges: u64,
    /// The highest log position that any record header reports as synced.
    synced: Lsn,
    /// The entries that were repaired by a later `Fill` record.
    filled: BTreeSet<LogIndex>,
    /// The term and chain checksum of each checkpoint's last entry, as found in the log.
    checkpoint_ends: BTreeMap<LogIndex, (Term, u32)>,
    /// The last entry seen.
    last: LogIndex,
}

impl VerifyState {
    fn record(&mut self, header: &Header) {
        self.records += 1;
        self.synced = self.synced.max(header.synced);
        match header.kind {
            RecordKind::Entry => {
                self.entries += 1;
                self.hidden_until(header.index);
                self.last = header.index;
                self.note_checkpoint_end(header);
            }
            RecordKind::Fill => {
                self.entries += 1;
                self.filled.insert(header.index);
                self.note_checkpoint_end(header);
            }
            RecordKind::Head | RecordKind::State | RecordKind::Seal => {}
        }
    }

    fn note_checkpoint_end(&mut self, header: &Header) {
        if let Some(checkpoint_end) = self.checkpoint_ends.get_mut(&header.index) {
            *checkpoint_end = (header.term, header.chain);
        }
    }

    /// Records that the most recent invalid range held the entries between the last entry seen and `index`.
    fn hidden_until(&mut self, index: LogIndex) {
        let last = self.last;
        if let Some(range) = self.invalid_ranges.last_mut()
            && range.header.is_none()
            && range.hidden.is_none()
        {
            range.hidden = Some((last.next(), index.previous()));
        }
    }

    fn add_invalid_range(&mut self, segment: Segment, offset: u64, bytes: u64, header: Option<Header>) {
        if let Some(header) = &header {
            self.synced = self.synced.max(header.synced);
            if header.kind == RecordKind::Entry {
                self.hidden_until(header.index);
                self.last = header.index;
            }
        }
        if self.invalid_ranges.len() >= OFFLINE_CORRUPT_RANGES_MAX {
            self.omitted_ranges += 1;
            return;
        }
        self.invalid_ranges.push(InvalidRange { segment, offset, bytes, header, hidden: None });
    }

    /// Returns whether the entries in an invalid range are known and have all been repaired by `Fill` records.
    fn is_filled(&self, range: &InvalidRange) -> bool {
        let (from, to) = match (&range.header, range.hidden) {
            (Some(header), _) if header.kind == RecordKind::Entry => (header.index, header.index),
            (None, Some(hidden)) => hidden,
            _ => return false,
        };
        from <= to && self.filled.range(from..=to).count() as u64 == to.0 - from.0 + 1
    }
}

/// Verifies the whole data directory and passes each finding to `report`. Findings are reported in file order. Findings
/// about the log as a whole come after the findings about individual byte ranges.
pub fn verify<D: Disk>(offline: &OfflineDirectory<D>, report: &mut dyn FnMut(&Finding)) -> VerifySummary {
    let mut found = VerifyState::default();
    let mut reported = 0;
    let mut flush = |found: &VerifyState| {
        found.findings.listed.iter().skip(reported).for_each(&mut *report);
        reported = found.findings.listed.len();
    };
    let checkpoints = verify_checkpoints(offline, &mut found.findings);
    flush(&found);
    found.checkpoint_ends = checkpoints.iter().map(|info| (info.id.at.index, Default::default())).collect();
    let (segments, log) = match offline.segments() {
        Ok(segments) => {
            for segment in &segments {
                scan(offline, *segment, &mut found);
            }
            let log = verify_log(offline, &segments, &checkpoints, &mut found);
            (segments, log)
        }
        Err(error) => {
            found.findings.open(&error, "");
            (Vec::new(), None)
        }
    };
    flush(&found);
    let indexes = verify_indexes(offline, &segments, &mut found.findings);
    flush(&found);
    let files = verify_copies(offline, &mut found.findings);
    flush(&found);
    VerifySummary {
        identity: offline.identity,
        segments: segments.len(),
        records: found.records,
        entries: found.entries,
        indexes,
        checkpoints: checkpoints.iter().map(|info| info.id.at.index).collect(),
        log,
        damaged: found.findings.damaged + found.omitted_ranges,
        unreadable: found.findings.unreadable,
        files,
    }
}

/// Returns the intact checkpoints. Each is read in full, and its state must match the digest in its header.
fn verify_checkpoints<D: Disk>(offline: &OfflineDirectory<D>, found: &mut Findings) -> Vec<CheckpointInfo> {
    let checkpoints = match Checkpoints::open_read_only(offline.disk.clone(), offline.identity.directory) {
        Ok(checkpoints) => checkpoints,
        Err(error) => {
            found.io_error(checkpoint::DIR_NAME, 0, &error);
            return Vec::new();
        }
    };
    for (file, offset, text) in checkpoints.bad() {
        found.add(Severity::Damage, file, *offset, text);
    }
    let mut good = Vec::new();
    for info in checkpoints.list() {
        match load(&checkpoints, info) {
            Ok(_) => good.push(*info),
            Err(error) => found.file(&error),
        }
    }
    good
}

fn scan<D: Disk>(offline: &OfflineDirectory<D>, segment: Segment, found: &mut VerifyState) {
    let mut at = 0;
    let visited = visit_records(&offline.disk, offline.identity.directory, segment, &mut |record| {
        match record {
            Visited::Record(_, offset, header, _) => {
                at = offset;
                found.record(&header);
            }
            Visited::Damaged(_, offset, bytes, header) => {
                at = offset;
                found.add_invalid_range(segment, offset, bytes, header);
            }
            Visited::Newer(_, offset) => found.findings.add(Severity::Unreadable, segment.file(), offset, NEWER),
        }
        true
    });
    if let Err(error) = visited {
        found.findings.io_error(&segment.file(), at, &error);
    }
}

/// Verifies the log as a whole and classifies its invalid ranges.
fn verify_log<D: Disk>(
    offline: &OfflineDirectory<D>,
    segments: &[Segment],
    checkpoints: &[CheckpointInfo],
    found: &mut VerifyState,
) -> Option<DryRun> {
    let (disk, identity) = (&offline.disk, &offline.identity);
    let newest = checkpoints.last();
    if segments.is_empty() {
        if identity.log_end > Lsn(0) || newest.is_some() {
            found.findings.add(Severity::Damage, file_name(Lsn(0)), 0, "the segment is missing");
        } else {
            found.findings.add(Severity::Note, DIR_NAME, 0, "no log exists yet");
        }
        return None;
    }
    let examined = dry_run(disk, identity.directory, identity.log_end, newest.map(|info| info.id.at));
    let (begin, end) = match &examined {
        Ok(examined) => (examined.begin, examined.end),
        // Recovery failed, so the end of the log is unknown. Use the highest position known to have been synced,
        // because everything before it was once written completely.
        Err(_) => (Lsn(0), found.synced.max(identity.log_end)),
    };
    for range in std::mem::take(&mut found.invalid_ranges) {
        let (severity, text) = classify(found, &range, begin, end, examined.is_ok());
        if let Some(severity) = severity {
            found.findings.add(severity, range.segment.file(), range.offset, text);
        }
    }
    match examined {
        Ok(examined) => {
            for (file, offset, text) in &examined.report.damaged {
                if !found.findings.is_known(file, *offset) {
                    found.findings.add(Severity::Damage, file, *offset, text);
                }
            }
            if let Some((file, offset)) = &examined.report.cut_at {
                let bytes = examined.report.cut_bytes;
                let text = format!(
                    "{bytes} bytes of a torn write; this is not corruption, and they are discarded at the next startup"
                );
                found.findings.add(Severity::Torn, file, *offset, text);
            }
            if let Some(info) = newest {
                verify_checkpoint_matches_log(info, &examined, found);
            }
            Some(examined)
        }
        Err(error) => {
            let consequence = "; the log cannot be trusted: in a multi-server cluster, the server quarantines \
                               the directory and resyncs from its peers";
            found.findings.open(&error, consequence);
            None
        }
    }
}

/// Classifies an invalid range. Returns no severity if the range is reported elsewhere.
fn classify(
    found: &VerifyState,
    range: &InvalidRange,
    begin: Lsn,
    end: Lsn,
    walked: bool,
) -> (Option<Severity>, String) {
    let bytes = range.bytes;
    let description = match &range.header {
        Some(header) if matches!(header.kind, RecordKind::Entry | RecordKind::Fill) => {
            format!("payload checksum mismatch in entry {} (term {})", header.index, header.term)
        }
        Some(_) => "record payload checksum mismatch".to_owned(),
        None => match range.hidden {
            Some((from, to)) if from < to => {
                format!("{bytes} bytes contain no valid record; they held entries {from} to {to}")
            }
            Some((from, to)) if from == to => format!("{bytes} bytes contain no valid record; they held entry {from}"),
            _ => format!("{bytes} bytes contain no valid record"),
        },
    };
    if range.lsn() < begin {
        let text = format!("{description}; this is before the start of the log and no longer needed");
        return (Some(Severity::Note), text);
    }
    if range.lsn() >= end {
        // The dry run reports everything past the end as a single finding.
        let text = format!("{description}; this may be a torn write");
        return ((!walked).then_some(Severity::Torn), text);
    }
    if walked && found.is_filled(range) {
        return (
            Some(Severity::Note),
            format!("{description}; already repaired: a valid copy exists elsewhere in the log"),
        );
    }
    (Some(Severity::Damage), description)
}

/// Checks that the log is consistent with its newest checkpoint.
fn verify_checkpoint_matches_log(info: &CheckpointInfo, examined: &DryRun, found: &mut VerifyState) {
    let (file, index) = (checkpoint::file_name(info.id.at.index), info.id.at.index);
    if examined.behind {
        let (severity, text) = if info.begins {
            let text = "received from another server; the log restarts after this checkpoint at the next startup";
            (Severity::Note, text.to_owned())
        } else {
            (Severity::Damage, format!("the log does not contain entry {index}, the last entry of this checkpoint"))
        };
        found.findings.add(severity, file, 0, text);
        return;
    }
    let Some(&(term, chain)) = found.checkpoint_ends.get(&index) else {
        return;
    };
    let in_log = examined.groups.iter().any(|(group, tail)| *group == GroupId::ROOT && tail.base.index < index);
    if in_log && chain != 0 && info.id.chain != 0 && (term, chain) != (info.id.at.term, info.id.chain) {
        let text = format!("entry {index} in the log does not match the last entry of this checkpoint");
        found.findings.add(Severity::Damage, file, 32, text);
    }
}

/// Verifies the index files and returns how many are valid.
fn verify_indexes<D: Disk>(offline: &OfflineDirectory<D>, segments: &[Segment], found: &mut Findings) -> usize {
    let names = match offline.disk.list(DIR_NAME) {
        Ok(names) => names,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return 0,
        Err(error) => {
            found.io_error(DIR_NAME, 0, &error);
            return 0;
        }
    };
    let mut good = 0;
    for base in names.iter().filter_map(|name| file::base_of(name)) {
        let Some(segment) = segments.iter().find(|segment| segment.base == base) else {
            let text = "unused file: its segment no longer exists";
            found.add(Severity::Note, file::file_name(base), 0, text);
            continue;
        };
        let opened = IndexFile::open(&offline.disk, offline.identity.directory, *segment);
        match opened.and_then(|mut file| file.verify()) {
            Ok(()) => good += 1,
            Err(error) => found.file(&error),
        }
    }
    good
}

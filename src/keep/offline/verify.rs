//! Verifies a data directory: every record, index file and checkpoint, and their consistency with each other.
//!
//! Invalid ranges are classified as in recovery: as corruption if they were once synced, and as a torn write if they
//! are past the end of the log. A [dry run](crate::log::recovery::dry_run) of recovery shows how startup would treat
//! the log as a whole.
//!
//! The text of each finding is part of the JSON output, including texts that come from recovery and from file errors.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use super::Offline;
use super::dump::hard_state;
use super::fields::{FieldValue, Fields};
use crate::keep::replay::load;
use crate::limits::OFFLINE_PLACES_MAX;
use crate::log::checked_file::FileError;
use crate::log::checkpoint::{self, CheckpointInfo, Checkpoints};
use crate::log::data_directory::DirectoryIdentity;
use crate::log::disk::Disk;
use crate::log::index::file::{self, IndexFile};
use crate::log::recovery::OpenError;
use crate::log::recovery::dry_run::{DryRun, dry_run};
use crate::log::segment::record::{Header, RecordKind};
use crate::log::segment::visit::{Visited, visit_records};
use crate::log::segment::{FOLDER, Segment, file_name};
use crate::types::{GroupId, LogIndex, Lsn, Term};

/// The severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Weight {
    /// Informational only.
    Note,
    /// A write was interrupted by a crash. Startup truncates it.
    Torn,
    /// The data could not be inspected.
    Unreadable,
    /// The data is corrupt.
    Damage,
}

impl Weight {
    fn name(self) -> &'static str {
        match self {
            Weight::Note => "note",
            Weight::Torn => "torn",
            Weight::Unreadable => "unreadable",
            Weight::Damage => "damage",
        }
    }
}

/// A problem or note found during verification.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Finding {
    /// The severity.
    pub weight: Weight,
    /// The file, relative to the data directory.
    pub file: String,
    /// The byte offset in the file.
    pub offset: u64,
    /// A description.
    pub text: String,
}

impl Finding {
    /// Formats the finding as a human-readable line.
    #[must_use]
    pub fn line(&self) -> String {
        let Finding { weight, file, offset, text } = self;
        format!("{}: {file} at offset {offset}: {text}", weight.name())
    }

    /// Returns the finding as fields for JSON output.
    #[must_use]
    pub fn fields(&self) -> Fields {
        Fields::new()
            .text("finding", self.weight.name())
            .text("file", &self.file)
            .number("offset", self.offset)
            .text("text", &self.text)
    }
}

/// The overall result of a verification.
#[derive(Clone, Debug)]
pub struct Summary {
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
    /// What startup would find, or `None` if the log is untrusted or missing.
    pub log: Option<DryRun>,
    /// The number of corruption findings.
    pub damaged: u64,
    /// The number of findings about data that could not be inspected.
    pub unreadable: u64,
}

impl Summary {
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
    }
}

/// A byte range that holds no valid record.
#[derive(Clone, Debug)]
struct RecordPlace {
    segment: Segment,
    offset: u64,
    bytes: u64,
    header: Option<Header>,
    /// For a range without a valid header, the entries it must have held, if there are entries on both sides.
    hidden: Option<(LogIndex, LogIndex)>,
}

impl RecordPlace {
    fn lsn(&self) -> Lsn {
        Lsn(self.segment.base.0 + self.offset)
    }
}

/// The results accumulated while scanning.
#[derive(Debug, Default)]
struct Findings {
    findings: Vec<Finding>,
    damaged: u64,
    unreadable: u64,
    records: u64,
    entries: u64,
    places: Vec<RecordPlace>,
    /// The number of invalid ranges that did not fit in `places`.
    more_places: u64,
    /// The highest position that any header says was synced.
    synced: Lsn,
    /// The entries that were repaired by a fill.
    filled: BTreeSet<LogIndex>,
    /// The term and running checksum of each checkpoint's last entry.
    marks: BTreeMap<LogIndex, (Term, u32)>,
    /// The last entry seen.
    last: LogIndex,
}

impl Findings {
    fn add(&mut self, weight: Weight, file: impl Into<String>, offset: u64, text: impl Into<String>) {
        match weight {
            Weight::Damage => self.damaged += 1,
            Weight::Unreadable => self.unreadable += 1,
            Weight::Note | Weight::Torn => {}
        }
        if self.findings.len() < OFFLINE_PLACES_MAX {
            let (file, text) = (file.into(), text.into());
            self.findings.push(Finding { weight, file, offset, text });
        }
    }

    fn is_known(&self, file: &str, offset: u64) -> bool {
        let same = |finding: &Finding| finding.file == file && finding.offset == offset;
        self.findings.iter().any(same)
    }

    /// Records an I/O error for a file.
    fn refused(&mut self, file: &str, offset: u64, error: &io::Error) {
        let weight = match error.kind() {
            // A running server removes files that it no longer needs, so a second run may succeed.
            io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied => Weight::Unreadable,
            _ => Weight::Damage,
        };
        self.add(weight, file, offset, error.to_string());
    }

    fn file(&mut self, error: &FileError) {
        match error {
            FileError::Damaged { file, offset, text } => self.add(Weight::Damage, file, *offset, text),
            FileError::Newer { file } => self.add(Weight::Unreadable, file, 0, NEWER),
            FileError::Io { file, error } => self.refused(file, 0, error),
        }
    }

    fn open(&mut self, error: &OpenError, consequence: &str) {
        match error {
            OpenError::Untrusted { file, offset, text } => {
                self.add(Weight::Damage, file, *offset, format!("{text}{consequence}"));
            }
            OpenError::Newer { file, offset } if !self.is_known(file, *offset) => {
                self.add(Weight::Unreadable, file, *offset, NEWER);
            }
            OpenError::Newer { .. } => {}
            OpenError::Io { file, error } if !self.is_known(file, 0) => self.refused(file, 0, error),
            OpenError::Io { .. } => {}
        }
    }

    fn record(&mut self, header: &Header) {
        self.records += 1;
        self.synced = self.synced.max(header.synced);
        match header.kind {
            RecordKind::Entry => {
                self.entries += 1;
                self.hidden_until(header.index);
                self.last = header.index;
                self.mark(header);
            }
            RecordKind::Fill => {
                self.entries += 1;
                self.filled.insert(header.index);
                self.mark(header);
            }
            RecordKind::Head | RecordKind::State | RecordKind::Seal => {}
        }
    }

    fn mark(&mut self, header: &Header) {
        if let Some(mark) = self.marks.get_mut(&header.index) {
            *mark = (header.term, header.chain);
        }
    }

    /// Records that the last invalid range held the entries before `index`.
    fn hidden_until(&mut self, index: LogIndex) {
        let last = self.last;
        if let Some(place) = self.places.last_mut()
            && place.header.is_none()
            && place.hidden.is_none()
        {
            place.hidden = Some((last.next(), index.previous()));
        }
    }

    fn place(&mut self, segment: Segment, offset: u64, bytes: u64, header: Option<Header>) {
        if let Some(header) = &header {
            self.synced = self.synced.max(header.synced);
            if header.kind == RecordKind::Entry {
                self.hidden_until(header.index);
                self.last = header.index;
            }
        }
        if self.places.len() >= OFFLINE_PLACES_MAX {
            self.more_places += 1;
            return;
        }
        self.places.push(RecordPlace { segment, offset, bytes, header, hidden: None });
    }

    /// Returns whether the entries of an invalid range are known and have all been filled.
    fn is_filled(&self, place: &RecordPlace) -> bool {
        let (from, to) = match (&place.header, place.hidden) {
            (Some(header), _) if header.kind == RecordKind::Entry => (header.index, header.index),
            (None, Some(hidden)) => hidden,
            _ => return false,
        };
        from <= to && self.filled.range(from..=to).count() as u64 == to.0 - from.0 + 1
    }
}

const NEWER: &str = "written by a newer version of this program; use that version to inspect it";

/// Verifies everything and passes each finding to `tell`. Findings come in file order, and those about the log as a
/// whole follow those about its invalid ranges.
pub fn verify<D: Disk>(offline: &Offline<D>, tell: &mut dyn FnMut(&Finding)) -> Summary {
    let mut found = Findings::default();
    let mut told = 0;
    let mut flush = |found: &Findings| {
        found.findings.iter().skip(told).for_each(&mut *tell);
        told = found.findings.len();
    };
    let checkpoints = verify_checkpoints(offline, &mut found);
    flush(&found);
    found.marks = checkpoints.iter().map(|info| (info.id.at.index, Default::default())).collect();
    let (segments, log) = match offline.segments() {
        Ok(segments) => {
            for segment in &segments {
                scan(offline, *segment, &mut found);
            }
            let log = verify_log(offline, &segments, &checkpoints, &mut found);
            (segments, log)
        }
        Err(error) => {
            found.open(&error, "");
            (Vec::new(), None)
        }
    };
    flush(&found);
    let indexes = verify_indexes(offline, &segments, &mut found);
    flush(&found);
    Summary {
        identity: offline.identity,
        segments: segments.len(),
        records: found.records,
        entries: found.entries,
        indexes,
        checkpoints: checkpoints.iter().map(|info| info.id.at.index).collect(),
        log,
        damaged: found.damaged + found.more_places,
        unreadable: found.unreadable,
    }
}

/// Returns the intact checkpoints. Each is read in full, and its state must match the digest in its header.
fn verify_checkpoints<D: Disk>(offline: &Offline<D>, found: &mut Findings) -> Vec<CheckpointInfo> {
    let checkpoints = match Checkpoints::look(offline.disk.clone(), offline.identity.directory) {
        Ok(checkpoints) => checkpoints,
        Err(error) => {
            found.refused(checkpoint::FOLDER, 0, &error);
            return Vec::new();
        }
    };
    for (file, offset, text) in checkpoints.bad() {
        found.add(Weight::Damage, file, *offset, text);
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

fn scan<D: Disk>(offline: &Offline<D>, segment: Segment, found: &mut Findings) {
    let mut at = 0;
    let visited = visit_records(&offline.disk, offline.identity.directory, segment, &mut |seen| {
        match seen {
            Visited::Record(_, offset, header, _) => {
                at = offset;
                found.record(&header);
            }
            Visited::Damaged(_, offset, bytes, header) => {
                at = offset;
                found.place(segment, offset, bytes, header);
            }
            Visited::Newer(_, offset) => found.add(Weight::Unreadable, segment.file(), offset, NEWER),
        }
        true
    });
    if let Err(error) = visited {
        found.refused(&segment.file(), at, &error);
    }
}

/// Verifies the log as a whole and classifies its invalid ranges.
fn verify_log<D: Disk>(
    offline: &Offline<D>,
    segments: &[Segment],
    checkpoints: &[CheckpointInfo],
    found: &mut Findings,
) -> Option<DryRun> {
    let (disk, identity) = (&offline.disk, &offline.identity);
    let newest = checkpoints.last();
    if segments.is_empty() {
        if identity.log_end > Lsn(0) || newest.is_some() {
            found.add(Weight::Damage, file_name(Lsn(0)), 0, "the segment is missing");
        } else {
            found.add(Weight::Note, FOLDER, 0, "no log exists yet");
        }
        return None;
    }
    let examined = dry_run(disk, identity.directory, identity.log_end, newest.map(|info| info.id.at));
    let (begin, end) = match &examined {
        Ok(examined) => (examined.begin, examined.end),
        // The end of the log is unknown, but anything that a valid header reports as synced was once complete.
        Err(_) => (Lsn(0), found.synced.max(identity.log_end)),
    };
    for place in std::mem::take(&mut found.places) {
        let (weight, text) = meaning(found, &place, begin, end, examined.is_ok());
        if let Some(weight) = weight {
            found.add(weight, place.segment.file(), place.offset, text);
        }
    }
    match examined {
        Ok(examined) => {
            for (file, offset, text) in &examined.report.damaged {
                if !found.is_known(file, *offset) {
                    found.add(Weight::Damage, file, *offset, text);
                }
            }
            if let Some((file, offset)) = &examined.report.cut_at {
                let bytes = examined.report.cut_bytes;
                let text = format!(
                    "{bytes} bytes of a torn write; this is not corruption, and they are discarded at the next startup"
                );
                found.add(Weight::Torn, file, *offset, text);
            }
            if let Some(info) = newest {
                verify_mark(info, &examined, found);
            }
            Some(examined)
        }
        Err(error) => {
            let consequence = "; the log cannot be trusted: in a multi-server cluster, the server quarantines \
                               the directory and resyncs from its peers";
            found.open(&error, consequence);
            None
        }
    }
}

/// Classifies an invalid range. Returns no severity if the range is reported elsewhere.
fn meaning(found: &Findings, place: &RecordPlace, begin: Lsn, end: Lsn, walked: bool) -> (Option<Weight>, String) {
    let bytes = place.bytes;
    let what = match &place.header {
        Some(header) if matches!(header.kind, RecordKind::Entry | RecordKind::Fill) => {
            format!("payload checksum mismatch in entry {} (term {})", header.index, header.term)
        }
        Some(_) => "record payload checksum mismatch".to_owned(),
        None => match place.hidden {
            Some((from, to)) if from < to => {
                format!("{bytes} bytes contain no valid record; they held entries {from} to {to}")
            }
            Some((from, to)) if from == to => format!("{bytes} bytes contain no valid record; they held entry {from}"),
            _ => format!("{bytes} bytes contain no valid record"),
        },
    };
    if place.lsn() < begin {
        let text = format!("{what}; this is before the start of the log and no longer needed");
        return (Some(Weight::Note), text);
    }
    if place.lsn() >= end {
        // The dry run reports everything past the end as a single finding.
        let text = format!("{what}; this may be a torn write");
        return ((!walked).then_some(Weight::Torn), text);
    }
    if walked && found.is_filled(place) {
        return (Some(Weight::Note), format!("{what}; already repaired: a valid copy exists elsewhere in the log"));
    }
    (Some(Weight::Damage), what)
}

/// Checks that the log is consistent with its newest checkpoint.
fn verify_mark(info: &CheckpointInfo, examined: &DryRun, found: &mut Findings) {
    let (file, index) = (checkpoint::file_name(info.id.at.index), info.id.at.index);
    if examined.behind {
        let (weight, text) = if info.begins {
            let text = "received from another server; the log restarts after this checkpoint at the next startup";
            (Weight::Note, text.to_owned())
        } else {
            (Weight::Damage, format!("the log does not contain entry {index}, the last entry of this checkpoint"))
        };
        found.add(weight, file, 0, text);
        return;
    }
    let Some(&(term, chain)) = found.marks.get(&index) else {
        return;
    };
    let in_log = examined.groups.iter().any(|(group, tail)| *group == GroupId::ROOT && tail.base.index < index);
    if in_log && chain != 0 && info.id.chain != 0 && (term, chain) != (info.id.at.term, info.id.chain) {
        let text = format!("entry {index} in the log does not match the last entry of this checkpoint");
        found.add(Weight::Damage, file, 32, text);
    }
}

/// Verifies the index files and returns how many are valid.
fn verify_indexes<D: Disk>(offline: &Offline<D>, segments: &[Segment], found: &mut Findings) -> usize {
    let names = match offline.disk.list(FOLDER) {
        Ok(names) => names,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return 0,
        Err(error) => {
            found.refused(FOLDER, 0, &error);
            return 0;
        }
    };
    let mut good = 0;
    for base in names.iter().filter_map(|name| file::base_of(name)) {
        let Some(segment) = segments.iter().find(|segment| segment.base == base) else {
            let text = "unused file: its segment no longer exists";
            found.add(Weight::Note, file::file_name(base), 0, text);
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

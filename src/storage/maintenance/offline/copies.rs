//! Verifies the copies of files in a data directory, and compares them with the file table at the end of its log.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};

use super::OfflineDirectory;
use super::findings::{Findings, Severity};
use super::stored_log::StoredLog;
use crate::chat::State;
use crate::chat::files::{FileRecord, FileStage, Post};
use crate::consensus::members::decode_membership;
use crate::model::list_files;
use crate::storage::files::{CopyKind, FILES_DIR, VerifiedReader};
use crate::storage::log::disk::Disk;
use crate::storage::maintenance::replay::Replay;
use crate::types::{DirectoryId, FileId};

/// The state at the end of the log.
struct Table {
    state: State,
    /// The data directories of the other members.
    others: Vec<DirectoryId>,
}

impl Table {
    fn load<D: Disk>(offline: &OfflineDirectory<D>) -> Result<Table, String> {
        let mut log = StoredLog::open(offline)?;
        let mut replay = Replay::from_base(log.newest_base()?);
        log.entries_after(replay.at.index)
            .try_for_each(|entry| replay.apply_unindexed(&entry?).map_err(|error| error.text))?;
        let membership = replay.members.and_then(|entry| decode_membership(&entry.payload));
        let directories = membership.into_iter().flat_map(|it| it.members).map(|member| member.directory);
        let others = directories.filter(|directory| *directory != offline.identity.directory).collect();
        Ok(Table { state: replay.state, others })
    }

    /// Returns whether a file was removed. A higher id belongs to an entry that the log does not have yet.
    fn is_orphan(&self, file: FileId) -> bool {
        self.state.files().get(file).is_none() && file.0 <= self.state.clock().lamport.0
    }

    fn is_held_elsewhere(&self, record: &FileRecord) -> bool {
        record.holders.iter().any(|holder| self.others.contains(holder))
    }

    /// Returns the end of a finding, which says what file it is about and whether it can be repaired.
    fn describe(&self, file: FileId) -> String {
        let Some(record @ FileRecord { stage: FileStage::Posted(Post { seq, name, .. }), .. }) =
            self.state.files().get(file)
        else {
            return String::new();
        };
        let room = self.state.room(record.room).map_or("", |room| &*room.name.shown);
        let outlook = if self.is_held_elsewhere(record) {
            "the log lists a copy on another server"
        } else {
            "the log lists no other copy"
        };
        format!("; the file is {name:?} of message {seq} in room {room:?}, and {outlook}")
    }
}

/// Returns the best copy of each file.
fn list(disk: &impl Disk) -> io::Result<BTreeMap<FileId, CopyKind>> {
    let names = match disk.list(FILES_DIR) {
        Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
        names => names?,
    };
    let mut copies = BTreeMap::new();
    for (file, kind) in names.iter().filter_map(|name| CopyKind::parse(name)) {
        let best = copies.entry(file).or_insert(kind);
        *best = kind.max(*best);
    }
    Ok(copies)
}

/// Verifies all copies, and returns how many are intact.
pub(super) fn verify_copies<D: Disk>(offline: &OfflineDirectory<D>, found: &mut Findings) -> u64 {
    // A running server adds and removes copies, but one that the log lists is in one of the two listings.
    let (before, table, copies) = (list(&offline.disk), Table::load(offline), list(&offline.disk));
    let (before, copies) = match before.and_then(|before| Ok((before, copies?))) {
        Ok(listings) => listings,
        Err(error) => {
            found.io_error(FILES_DIR, 0, &error);
            return 0;
        }
    };
    if let Some(problem) = table.as_ref().err().filter(|_| !copies.is_empty()) {
        found.add(Severity::Note, FILES_DIR, 0, format!("the copies cannot be compared with the log: {problem}"));
    }
    let (table, own) = (table.ok(), offline.identity.directory);
    let (mut intact, mut orphans, mut partial) = (0, Vec::new(), Vec::new());
    for (&file, &kind) in &copies {
        if table.as_ref().is_some_and(|table| table.is_orphan(file)) {
            orphans.push(file);
        } else if kind == CopyKind::Partial {
            partial.push(file);
        } else {
            intact += u64::from(verify_copy(offline, table.as_ref(), (file, kind), found));
        }
    }
    let mut wanted = Vec::new();
    let has_copy = |file| [&before, &copies].iter().any(|listing| listing.get(&file) > Some(&CopyKind::Partial));
    for (table, (file, record)) in
        table.iter().flat_map(|it| it.state.files().after(FileId(0)).map(move |row| (it, row)))
    {
        if record.reservation().is_some() || has_copy(file) {
            continue;
        }
        if record.holders.contains(&own) || !table.is_held_elsewhere(record) {
            let text = format!("the copy is missing{}", table.describe(file));
            found.add(Severity::Damage, CopyKind::Complete.path(file), 0, text);
        } else {
            wanted.push(file);
        }
    }
    for (files, text) in [
        (wanted, "still to be fetched from other servers"),
        (partial, "incomplete, because a transfer is running or was interrupted"),
        (orphans, "no longer needed, and to be removed by the server"),
    ] {
        if !files.is_empty() {
            found.add(Severity::Note, FILES_DIR, 0, format!("{}: {text}", list_files(files.len() as u64, &files)));
        }
    }
    intact
}

/// Reads a whole copy, and returns whether it is intact.
fn verify_copy<D: Disk>(
    offline: &OfflineDirectory<D>,
    table: Option<&Table>,
    (file, kind): (FileId, CopyKind),
    found: &mut Findings,
) -> bool {
    // Until a file is posted, two servers may have received different bytes from a client that has failed over.
    let record = table.and_then(|table| table.state.files().get(file)).filter(|it| it.reservation().is_none());
    let opened = VerifiedReader::open(&offline.disk, file, kind, record.and_then(FileRecord::hash));
    let checked = opened.map_err(|error| (0, error));
    let (offset, error) = match checked.and_then(|mut it| it.verify().map_err(|error| (it.offset(), error))) {
        Ok(()) if kind == CopyKind::Complete => return true,
        Ok(()) => (0, io::Error::other("the server has found this copy corrupt, although it is readable now")),
        Err(failure) => failure,
    };
    if error.kind() == ErrorKind::NotFound {
        found.add(Severity::Note, kind.path(file), 0, "the server has removed or renamed it during this check");
    } else {
        let text = format!("{error}{}", table.map_or(String::new(), |table| table.describe(file)));
        found.io_error(&kind.path(file), offset, &io::Error::new(error.kind(), text));
    }
    false
}

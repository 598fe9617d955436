//! Checks every file of a backup, and replays each generation.

use std::collections::BTreeMap;
use std::io::ErrorKind;

use super::manifest::{self, FileInfo, Generation};
use super::pack::PackReader;
use super::{Backup, BackupError, Progress, ReadableMessages, base};
use crate::chat::State;
use crate::model::FileHash;
use crate::storage::files::{CopyKind, VerifiedReader};
use crate::storage::log::disk::Disk;
use crate::storage::maintenance::replay::Replay;
use crate::types::{ClusterId, FileId, LogIndex};

/// Collects the files that are posted at any point of a replay, and that a restore to that point would need.
#[derive(Debug, Default)]
pub(super) struct NeededFiles {
    pub hashes: BTreeMap<FileId, FileHash>,
    /// The uploads after the previous entry. Only they can be posted by the next one.
    uploads: Vec<FileId>,
    applied: Option<LogIndex>,
}

impl NeededFiles {
    /// Must see each state of a replay, from the first one that matters.
    pub fn observe(&mut self, state: &State) {
        let files = state.files();
        if self.applied.replace(state.applied()).map(LogIndex::next) != Some(state.applied()) {
            self.hashes.extend(files.posted().map(|(file, content)| (file, content.hash)));
        }
        let hash = |file| files.get(file).filter(|record| record.reservation().is_none())?.hash();
        self.hashes.extend(self.uploads.drain(..).filter_map(|file| Some((file, hash(file)?))));
        self.uploads.extend(files.uploads());
    }

    /// Ends the replay of a generation, whose last state is `end`.
    pub fn finish(&mut self, end: &State) {
        self.hashes.extend(end.files().posted().map(|(file, content)| (file, content.hash)));
        self.applied = None;
    }
}

#[derive(Debug, Default)]
pub(crate) struct Verified {
    /// At most one per file.
    pub problems: Vec<BackupError>,
    /// The number of messages that could be read after a restore.
    pub readable_messages: u64,
    /// The deleted files whose copies are missing. Nothing can replace them, and the latest state does not need them.
    pub missing_deleted: Vec<FileId>,
}

/// Checks a backup. `progress` also receives the unit.
pub(crate) fn verify<D: Disk>(backup: &Backup<D>, progress: &mut dyn FnMut(u64, u64, &str)) -> Verified {
    let entries = |generation: &Generation| generation.last().0 - generation.start().0;
    let total = backup.manifest.generations.iter().map(entries).fold(0, u64::saturating_add);
    let (mut verified, mut before, mut needed, mut latest) = (Verified::default(), 0u64, NeededFiles::default(), None);
    for generation in &backup.manifest.generations {
        let mut report = |done, _| progress(before.saturating_add(done), total, "entries");
        let mut readable = ReadableMessages::after(generation.head.trimmed);
        let mut observe = |replay: &Replay| {
            needed.observe(&replay.state);
            readable.observe(&replay.state);
        };
        let replayed = verify_generation(backup, generation, &mut observe, &mut report);
        latest = replayed.map_err(|problems| verified.problems.extend(problems)).ok();
        if let Some(end) = &latest {
            needed.finish(end);
            verified.readable_messages = readable.count(end);
        }
        before = before.saturating_add(entries(generation));
    }
    // The other files of a newer version may have unknown formats too.
    if verified.problems.iter().any(|problem| matches!(problem, BackupError::Unusable(_))) {
        return verified;
    }
    verified.problems.extend(backup.checkpoints.iter().filter_map(|it| it.load(&backup.disk).err()));
    let files = &backup.manifest.posted_files;
    let (mut done, total) = (0u64, files.values().copied().fold(0, u64::saturating_add));
    for (&file, &size) in files {
        let opened = VerifiedReader::open(&backup.disk, file, CopyKind::Complete, needed.hashes.get(&file).copied());
        let is_deleted = latest.as_ref().is_some_and(|state| state.files().get(file).is_none());
        match opened.and_then(|mut reader| reader.verify()).err() {
            Some(error) if is_deleted && error.kind() == ErrorKind::NotFound => verified.missing_deleted.push(file),
            error => verified.problems.extend(error.map(BackupError::read(&CopyKind::Complete.path(file)))),
        }
        done = done.saturating_add(size);
        progress(done, total, "bytes of files");
    }
    verified
}

/// Replays a generation, and checks that the manifest accounts for the files at its end. Does not read their copies.
/// `observe` sees the start and each step. Returns the last state.
pub(super) fn verify_generation<D: Disk>(
    backup: &Backup<D>,
    generation: &Generation,
    observe: &mut dyn FnMut(&Replay),
    progress: Progress<'_>,
) -> Result<State, Vec<BackupError>> {
    let (disk, head, start) = (&backup.disk, generation.head, generation.start());
    let mut problems = Vec::new();
    // After a problem the replay cannot continue, but the remaining files are still checked.
    let base = generation.base.map(|info| base::load(disk, &info)).transpose();
    let mut replay = base.map(Replay::from_base).map_err(|problem| problems.push(problem)).ok();
    replay.iter().for_each(&mut *observe);
    for (first, pack) in generation.packs_with_first() {
        let mut report = |index: LogIndex| progress(index.0 - start.0, head.index.0 - start.0);
        if let Err(problem) = verify_pack(disk, pack, (head.cluster, first), replay.as_mut(), observe, &mut report) {
            problems.push(problem);
            replay = None;
        }
    }
    let Some(replay) = replay else { return Err(problems) };
    for (file, _) in replay.state.files().posted() {
        if !backup.manifest.posted_files.contains_key(&file) && !generation.absent.contains_key(&file) {
            let problem = "the log lists this file, but it was not backed up";
            problems.push(BackupError::corrupt(&CopyKind::Complete.path(file), problem));
        }
    }
    if (replay.chain, replay.state.digest()) != (head.chain, head.digest) {
        let problem = format!(
            "replaying to entry {} gives chain {:08x} and digest {:016x}, but the server had {:08x} and {:016x}",
            head.index,
            replay.chain,
            replay.state.digest(),
            head.chain,
            head.digest
        );
        problems.push(BackupError::corrupt(manifest::FILE_NAME, problem));
    }
    if problems.is_empty() { Ok(replay.state) } else { Err(problems) }
}

fn verify_pack(
    disk: &impl Disk,
    pack: &FileInfo,
    place: (ClusterId, LogIndex),
    mut replay: Option<&mut Replay>,
    observe: &mut dyn FnMut(&Replay),
    report: &mut dyn FnMut(LogIndex),
) -> Result<(), BackupError> {
    let mut reader = PackReader::open(disk, *pack, place)?;
    while let Some(entries) = reader.next_block()? {
        if let Some(replay) = &mut replay {
            let applied = entries.iter().try_for_each(|entry| replay.apply_unindexed(entry).map(|()| observe(replay)));
            applied.map_err(|error| BackupError::undecodable(&pack.name(), error.text, error.is_too_new))?;
        }
        report(entries.last().map_or(pack.last, |entry| entry.index));
    }
    Ok(())
}

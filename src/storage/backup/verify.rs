//! Checks every file of a backup, and replays each generation.

use std::collections::BTreeMap;

use super::manifest::{self, FileInfo, Generation};
use super::pack::PackReader;
use super::{Backup, BackupError, Progress, base};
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
}

impl NeededFiles {
    fn add_all(&mut self, state: &State) {
        self.hashes.extend(state.files().posted().map(|(file, content)| (file, content.hash)));
        self.uploads = state.files().uploads().collect();
    }

    fn add_new(&mut self, state: &State) {
        let hash = |file| state.files().get(file).filter(|record| record.reservation().is_none())?.hash();
        self.hashes.extend(self.uploads.drain(..).filter_map(|file| Some((file, hash(file)?))));
        self.uploads.extend(state.files().uploads());
    }
}

/// Returns the problems of a backup, at most one per file. `progress` also receives the unit.
pub(crate) fn verify<D: Disk>(backup: &Backup<D>, progress: &mut dyn FnMut(u64, u64, &str)) -> Vec<BackupError> {
    let entries = |generation: &Generation| generation.last().0 - generation.start().0;
    let total = backup.manifest.generations.iter().map(entries).fold(0, u64::saturating_add);
    let (mut problems, mut before, mut needed) = (Vec::new(), 0u64, NeededFiles::default());
    for generation in &backup.manifest.generations {
        let mut report = |done, _| progress(before.saturating_add(done), total, "entries");
        problems.extend(verify_generation(backup, generation, &mut needed, &mut report));
        before = before.saturating_add(entries(generation));
    }
    let files = &backup.manifest.posted_files;
    let (mut done, total) = (0u64, files.values().copied().fold(0, u64::saturating_add));
    for (&file, &size) in files {
        let opened = VerifiedReader::open(&backup.disk, file, CopyKind::Complete, needed.hashes.get(&file).copied());
        let verified = opened.and_then(|mut reader| reader.verify());
        problems.extend(verified.map_err(BackupError::read(&CopyKind::Complete.path(file))).err());
        done = done.saturating_add(size);
        progress(done, total, "bytes of files");
    }
    problems
}

/// Replays a generation, and checks that the manifest accounts for the files at its end. Does not read their copies.
pub(super) fn verify_generation<D: Disk>(
    backup: &Backup<D>,
    generation: &Generation,
    needed: &mut NeededFiles,
    progress: Progress<'_>,
) -> Vec<BackupError> {
    let (disk, head, start) = (&backup.disk, generation.head, generation.start());
    let mut problems = Vec::new();
    // After a problem the replay cannot continue, but the remaining files are still checked.
    let base = generation.base.map(|info| base::load(disk, &info)).transpose();
    let mut replay = base.map(Replay::from_base).map_err(|problem| problems.push(problem)).ok();
    replay.iter().for_each(|replay| needed.add_all(&replay.state));
    for (first, pack) in generation.packs_with_first() {
        let mut report = |index: LogIndex| progress(index.0 - start.0, head.index.0 - start.0);
        if let Err(problem) = verify_pack(disk, pack, (head.cluster, first), replay.as_mut(), needed, &mut report) {
            problems.push(problem);
            replay = None;
        }
    }
    let Some(replay) = replay else { return problems };
    for (file, content) in replay.state.files().posted() {
        needed.hashes.insert(file, content.hash);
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
    problems
}

fn verify_pack(
    disk: &impl Disk,
    pack: &FileInfo,
    place: (ClusterId, LogIndex),
    mut replay: Option<&mut Replay>,
    needed: &mut NeededFiles,
    report: &mut dyn FnMut(LogIndex),
) -> Result<(), BackupError> {
    let mut reader = PackReader::open(disk, *pack, place)?;
    while let Some(entries) = reader.next_block()? {
        if let Some(replay) = &mut replay {
            let applied = entries
                .iter()
                .try_for_each(|entry| replay.apply_unindexed(entry).map(|()| needed.add_new(&replay.state)));
            applied.map_err(|problem| BackupError::corrupt(&pack.name(), problem))?;
        }
        report(entries.last().map_or(pack.last, |entry| entry.index));
    }
    Ok(())
}

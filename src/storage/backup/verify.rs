//! Checks every file of a backup, and replays each generation.

use super::manifest::{self, FileInfo, Generation};
use super::pack::PackReader;
use super::{Backup, BackupError, Progress, base};
use crate::chat::State;
use crate::consensus::message::Entry;
use crate::protocol::wire::checkpoint::TransferHeader;
use crate::storage::log::disk::Disk;
use crate::storage::maintenance::replay::Replay;
use crate::types::{ClusterId, LogIndex};

/// Returns the problems of a backup, at most one per file.
pub(crate) fn verify<D: Disk>(backup: &Backup<D>, progress: Progress<'_>) -> Vec<BackupError> {
    let entries = |generation: &Generation| generation.last().0 - generation.start().0;
    let total = backup.manifest.generations.iter().map(entries).fold(0, u64::saturating_add);
    let (mut problems, mut before) = (Vec::new(), 0u64);
    for generation in &backup.manifest.generations {
        let mut report = |done, _| progress(before.saturating_add(done), total);
        problems.extend(verify_generation(&backup.disk, generation, &mut report));
        before = before.saturating_add(entries(generation));
    }
    problems
}

pub(super) fn verify_generation(disk: &impl Disk, generation: &Generation, progress: Progress<'_>) -> Vec<BackupError> {
    let (head, start) = (generation.head, generation.start());
    let mut problems = Vec::new();
    // After a problem the replay cannot continue, but the remaining files are still checked.
    let base = generation.base.map(|info| base::load(disk, &info)).transpose();
    let mut replay = base.map(replay_from).map_err(|problem| problems.push(problem)).ok();
    for (first, pack) in generation.packs_with_first() {
        let mut report = |index: LogIndex| progress(index.0 - start.0, head.index.0 - start.0);
        if let Err(problem) = verify_pack(disk, pack, (head.cluster, first), replay.as_mut(), &mut report) {
            problems.push(problem);
            replay = None;
        }
    }
    if let Some(replay) = replay
        && (replay.chain, replay.state.digest()) != (head.chain, head.digest)
    {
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
    report: &mut dyn FnMut(LogIndex),
) -> Result<(), BackupError> {
    let mut reader = PackReader::open(disk, *pack, place)?;
    while let Some(entries) = reader.next_block()? {
        if let Some(replay) = &mut replay {
            let applied = entries.iter().try_for_each(|entry| apply(replay, entry));
            applied.map_err(|problem| BackupError::corrupt(&pack.name(), problem))?;
        }
        report(entries.last().map_or(pack.last, |entry| entry.index));
    }
    Ok(())
}

pub(super) fn replay_from(base: Option<(TransferHeader, State)>) -> Replay {
    base.map_or_else(Replay::new, |(header, state)| Replay::at(&header, state, header.at.index, Vec::new()))
}

/// Applies an entry and drops its room events, which only a server's index needs.
pub(super) fn apply(replay: &mut Replay, entry: &Entry) -> Result<(), String> {
    replay.apply(entry)?;
    replay.pending.clear();
    Ok(())
}

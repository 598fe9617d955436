//! Drops the old part of a backup by replaying it into a new base. A base holds no message history, so the messages in
//! the replayed entries are lost. So are the files that had been deleted by then.

use super::base::BaseWriter;
use super::create::next_number;
use super::manifest::{self, FileInfo, Generation, Manifest};
use super::pack::{PackReader, PackWriter};
use super::verify::{NeededFiles, verify_generation};
use super::{Backup, BackupError, Progress, directory};
use crate::consensus::message::EntryKind;
use crate::protocol::wire::backup::encode_entry;
use crate::protocol::wire::checkpoint::{self, TransferHeader};
use crate::protocol::wire::entry::timestamps;
use crate::storage::log::disk::Disk;
use crate::storage::maintenance::replay::Replay;
use crate::types::{ClusterId, GroupId, LogIndex, Part};

/// What pruning has dropped.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Pruned {
    /// The last entry that the base covers now.
    pub start: LogIndex,
    /// The number of entries dropped from the latest generation.
    pub entries: u64,
    /// The number of messages in these entries.
    pub messages: u64,
    /// The Unix time of the last of these entries, in milliseconds, or 0 if there are none.
    pub until_ms: u64,
    /// The number of superseded generations dropped.
    pub generations: usize,
    /// The number of posted files dropped.
    pub files: usize,
    /// By how much the directory has shrunk.
    pub bytes: u64,
}

/// Drops everything before `keep_from_ms`, a Unix time in milliseconds. Without a time, drops the superseded generations
/// and the entries that the cluster's retention has trimmed. Nothing is dropped unless what remains passes verification.
/// The caller must hold the write lock.
pub(crate) fn prune<D: Disk>(
    disk: D,
    keep_from_ms: Option<u64>,
    progress: Progress<'_>,
) -> Result<Pruned, BackupError> {
    let backup = Backup::on(disk)?;
    let remove_unlisted = || -> Result<u64, BackupError> {
        Ok(directory::remove_unlisted(&backup.disk)? + directory::remove_unlisted_copies(&backup.disk)?)
    };
    let leftovers = remove_unlisted()?;
    let pruned = replace_manifest(&backup, keep_from_ms, progress);
    // This removes the old files after a success, and the new ones after a failure.
    let removed = remove_unlisted();
    let pruned = pruned?;
    removed?;
    Ok(Pruned { bytes: pruned.bytes + leftovers, ..pruned })
}

fn replace_manifest<D: Disk>(
    backup: &Backup<D>,
    keep_from_ms: Option<u64>,
    progress: Progress<'_>,
) -> Result<Pruned, BackupError> {
    let start = match keep_from_ms {
        Some(time_ms) => last_entry_before(backup, time_ms)?,
        None => backup.end().trimmed.max(backup.start()),
    };
    let superseded = &backup.manifest.generations[..backup.generations() - 1];
    let is_kept = |generation: &&Generation| keep_from_ms.is_some_and(|time_ms| generation.head.time_ms >= time_ms);
    let mut generations: Vec<Generation> = superseded.iter().filter(is_kept).cloned().collect();
    let mut pruned = Pruned { start, generations: superseded.len() - generations.len(), ..Pruned::default() };
    let total = backup.end().index.0 - backup.start().0;
    let current = if start > backup.start() {
        rebase(backup, &mut pruned, &mut |done, _| progress(done, total))?
    } else if pruned.generations > 0 {
        backup.generation().clone()
    } else {
        return Ok(pruned);
    };
    let mut report = |done, _| progress(pruned.entries + done, total);
    let (mut posted_files, mut needed) = (backup.manifest.posted_files.clone(), NeededFiles::default());
    let mut problems = verify_generation(backup, &current, &mut needed, &mut report);
    // Only a replay tells which files a superseded generation needs.
    for generation in generations.iter().filter(|_| !posted_files.is_empty()) {
        problems.extend(verify_generation(backup, generation, &mut needed, &mut |_, _| ()));
    }
    if let Some(problem) = problems.into_iter().next() {
        return Err(problem);
    }
    generations.push(current);
    posted_files.retain(|file, _| needed.hashes.contains_key(file));
    let files = backup.posted_files() - posted_files.len();
    let manifest = Manifest { generations, posted_files };
    directory::commit(&backup.disk, &manifest)?;
    Ok(Pruned { files, bytes: backup.bytes().saturating_sub(manifest.bytes()), ..pruned })
}

/// Returns the last entry with a timestamp before `time_ms`, or the base if there is none. Later timestamps
/// before it come from a wrong clock.
fn last_entry_before<D: Disk>(backup: &Backup<D>, time_ms: u64) -> Result<LogIndex, BackupError> {
    let mut last = backup.start();
    for entry in backup.entries() {
        let entry = entry?;
        match timestamps(&entry.payload, Part(0)).filter(|_| entry.kind == EntryKind::Command) {
            Some((_, at_ms)) if at_ms < time_ms => last = entry.index,
            _ => {}
        }
    }
    Ok(last)
}

/// Writes the files with which the latest generation can start after `pruned.start`, and counts what it loses.
fn rebase<D: Disk>(backup: &Backup<D>, pruned: &mut Pruned, progress: Progress<'_>) -> Result<Generation, BackupError> {
    let (start, old) = (pruned.start, backup.generation());
    let invalid = |problem: &str| BackupError::corrupt(manifest::FILE_NAME, problem);
    pruned.entries = start.0 - old.start().0;
    let mut replay = Replay::from_base(backup.base()?);
    let messages_before = replay.state.messages();
    for (done, entry) in (1..=pruned.entries).zip(backup.entries()) {
        replay.apply_unindexed(&entry?).map_err(BackupError::Unusable)?;
        progress(done, pruned.entries);
    }
    (pruned.messages, pruned.until_ms) = (replay.state.messages() - messages_before, replay.state.clock().time_ms);

    let members = replay.members.clone().ok_or_else(|| invalid("the backup has no membership entry"))?;
    let (at, chain, digest) = (replay.at, replay.chain, replay.state.digest());
    let mut last_number = backup.manifest.last_number();
    let mut writer = BaseWriter::create(&backup.disk, next_number(&mut last_number))?;
    let header = TransferHeader { group: GroupId::ROOT, at, chain, digest, members };
    checkpoint::write(&header, &replay.state, |bytes| writer.write(bytes))?;
    let base = Some(writer.finish(start)?);

    let mut packs = Vec::new();
    for (first, pack) in old.packs_with_first().filter(|(_, pack)| pack.last > start) {
        packs.push(if first > start {
            *pack
        } else {
            copy_after(&backup.disk, pack, (old.head.cluster, first), start, next_number(&mut last_number))?
        });
    }
    Ok(Generation { head: old.head, base, packs, absent: old.absent.clone() })
}

/// Copies a pack's entries after `start` into a new pack.
fn copy_after(
    disk: &impl Disk,
    pack: &FileInfo,
    (cluster, first): (ClusterId, LogIndex),
    start: LogIndex,
    number: u32,
) -> Result<FileInfo, BackupError> {
    let mut reader = PackReader::open(disk, *pack, (cluster, first))?;
    let mut writer = PackWriter::create(disk, number, (cluster, start.next()))?;
    while let Some(mut entries) = reader.next_block()? {
        entries.retain(|entry| entry.index > start);
        let Some(last) = entries.last() else { continue };
        let mut encoded = Vec::new();
        entries.iter().for_each(|entry| encode_entry(entry, &mut encoded));
        writer.append(&encoded, last.index)?;
    }
    writer.sync()?;
    Ok(writer.info)
}

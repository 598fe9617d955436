//! Drops the old part of a backup by replaying it into a new base. A base holds no message history, so the messages in
//! the replayed entries are lost. So are the files that had been deleted by then.

use std::collections::BTreeMap;

use super::base::{self, SnapshotWriter};
use super::create::next_number;
use super::manifest::{FileInfo, FileKind, Generation, Manifest};
use super::pack::{PackReader, PackWriter};
use super::verify::{NeededFiles, verify_generation};
use super::{Backup, BackupError, Progress, ReadableMessages, directory};
use crate::consensus::message::EntryKind;
use crate::protocol::wire::backup::encode_entry;
use crate::protocol::wire::entry::timestamps;
use crate::storage::log::disk::Disk;
use crate::storage::maintenance::replay::Replay;
use crate::types::{ClusterId, FileId, LogIndex, Part};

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

/// Drops everything before `keep_from_ms`, a Unix time in milliseconds. Without a time, drops what the cluster's retention
/// has trimmed, including superseded generations. Nothing is dropped unless what remains passes verification.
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

/// What pruning would do.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Preview {
    /// Its `bytes` are an estimate.
    pub pruned: Pruned,
    /// The number of readable messages that would remain.
    pub kept_messages: u64,
    /// Whether none would remain of the messages that the cluster had at the last run.
    pub empties: bool,
}

/// Works out the result of [`prune`] without writing anything.
pub(crate) fn preview<D: Disk>(
    backup: &Backup<D>,
    keep_from_ms: Option<u64>,
    progress: Progress<'_>,
) -> Result<Preview, BackupError> {
    let (mut pruned, mut generations) = select(backup, keep_from_ms)?;
    let (start, trimmed) = (pruned.start, backup.end().trimmed);
    let (mut before, mut after) = (ReadableMessages::after(trimmed), ReadableMessages::after(trimmed.max(start)));
    let (mut needed, mut at_base, mut base_bytes) = (NeededFiles::default(), None, 0);
    let mut observe = |replay: &Replay| {
        let state = &replay.state;
        let messages = state.messages() - *at_base.get_or_insert(state.messages());
        before.observe(state);
        after.observe(state);
        if replay.at.index >= start {
            needed.observe(state);
        }
        if replay.at.index == start && pruned.entries > 0 {
            (pruned.messages, pruned.until_ms) = (messages, state.clock().time_ms);
            // A failure only makes the estimate less exact.
            let _ = base::encode(replay, |bytes| {
                base_bytes += bytes.len() as u64;
                Ok(())
            });
        }
    };
    let end = verify_generation(backup, backup.generation(), &mut observe, progress).map_err(first_problem)?;
    needed.finish(&end);
    if pruned.entries > 0 || pruned.generations > 0 {
        let posted_files = kept_files(backup, &generations, needed)?;
        pruned.files = backup.posted_files() - posted_files.len();
        let current = backup.generation();
        generations.push(Generation { base: current.base.filter(|_| pruned.entries == 0), ..current.clone() });
        let mut freed = backup.bytes().saturating_sub(Manifest { generations, posted_files }.bytes());
        for (_, entry) in (0..pruned.entries).zip(backup.entries()) {
            freed += entry?.payload.len() as u64;
        }
        pruned.bytes = freed.saturating_sub(base_bytes);
    }
    let kept_messages = after.count(&end);
    Ok(Preview { pruned, kept_messages, empties: kept_messages == 0 && before.count(&end) > 0 })
}

/// Decides where the latest generation will start, and returns the superseded generations that stay.
fn select<D: Disk>(backup: &Backup<D>, keep_from_ms: Option<u64>) -> Result<(Pruned, Vec<Generation>), BackupError> {
    let start = match keep_from_ms {
        Some(time_ms) => last_entry_before(backup, time_ms)?,
        None => backup.end().trimmed.max(backup.start()),
    };
    let superseded = &backup.manifest.generations[..backup.generations() - 1];
    let is_kept = |it: &&Generation| keep_from_ms.map_or(it.is_unconfirmed, |time_ms| it.head.time_ms >= time_ms);
    let kept: Vec<Generation> = superseded.iter().filter(is_kept).cloned().collect();
    let (entries, generations) = (start.0 - backup.start().0, superseded.len() - kept.len());
    Ok((Pruned { start, entries, generations, ..Pruned::default() }, kept))
}

/// Returns the copies that are in `needed`, or that one of the superseded generations needs.
fn kept_files<D: Disk>(
    backup: &Backup<D>,
    superseded: &[Generation],
    mut needed: NeededFiles,
) -> Result<BTreeMap<FileId, u64>, BackupError> {
    let mut files = backup.manifest.posted_files.clone();
    for generation in superseded.iter().filter(|_| !files.is_empty()) {
        add_needed(backup, generation, &mut needed, &mut |_, _| ())?;
    }
    files.retain(|file, _| needed.hashes.contains_key(file));
    Ok(files)
}

/// Verifies a generation. Only its replay tells which files it needs.
fn add_needed<D: Disk>(
    backup: &Backup<D>,
    generation: &Generation,
    needed: &mut NeededFiles,
    progress: Progress<'_>,
) -> Result<(), BackupError> {
    let end = verify_generation(backup, generation, &mut |replay| needed.observe(&replay.state), progress);
    end.map(|end| needed.finish(&end)).map_err(first_problem)
}

fn first_problem(mut problems: Vec<BackupError>) -> BackupError {
    problems.swap_remove(0)
}

fn replace_manifest<D: Disk>(
    backup: &Backup<D>,
    keep_from_ms: Option<u64>,
    progress: Progress<'_>,
) -> Result<Pruned, BackupError> {
    let (mut pruned, mut generations) = select(backup, keep_from_ms)?;
    let total = backup.end().index.0 - backup.start().0;
    let current = if pruned.entries > 0 {
        rebase(backup, &mut pruned, &mut |done, _| progress(done, total))?
    } else if pruned.generations > 0 {
        backup.generation().clone()
    } else {
        return Ok(pruned);
    };
    let mut needed = NeededFiles::default();
    add_needed(backup, &current, &mut needed, &mut |done, _| progress(pruned.entries + done, total))?;
    let posted_files = kept_files(backup, &generations, needed)?;
    generations.push(current);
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
    let mut replay = Replay::from_base(backup.base()?);
    let messages_before = replay.state.messages();
    for (done, entry) in (1..=pruned.entries).zip(backup.entries()) {
        replay.apply_unindexed(&entry?).map_err(|error| BackupError::Unusable(error.text))?;
        progress(done, pruned.entries);
    }
    (pruned.messages, pruned.until_ms) = (replay.state.messages() - messages_before, replay.state.clock().time_ms);

    let mut last_number = backup.manifest.last_number();
    let number = next_number(&mut last_number);
    let mut writer = SnapshotWriter::create(&backup.disk, FileKind::Base.file_name(number))?;
    base::encode(&replay, |bytes| writer.write(bytes))?;
    let base = Some(writer.finish_base(number, start)?);

    let mut packs = Vec::new();
    for (first, pack) in old.packs_with_first().filter(|(_, pack)| pack.last > start) {
        packs.push(if first > start {
            *pack
        } else {
            copy_after(&backup.disk, pack, (old.head.cluster, first), start, next_number(&mut last_number))?
        });
    }
    Ok(Generation { base, packs, ..old.clone() })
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

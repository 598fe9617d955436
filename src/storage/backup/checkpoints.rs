//! Checkpoints from which a restore can continue after a corrupt block. They are derived from the packs, so the manifest
//! does not list them and any of them may be deleted. A checkpoint's name says after which block it was taken.

use std::io::ErrorKind;

use super::base::{self, SnapshotWriter};
use super::manifest::Generation;
use super::{BackupError, pack};
use crate::chat::State;
use crate::limits;
use crate::protocol::wire::checkpoint::TransferHeader;
use crate::storage::log::disk::{Disk, DiskFile, read_with_retry};
use crate::storage::maintenance::replay::Replay;
use crate::types::LogIndex;

pub(crate) const EXTENSION: &str = ".ckpt";
pub(super) const TEMPORARY: &str = "checkpoint.tmp";

/// The end of a block in a pack.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Checkpoint {
    /// The block's last entry.
    pub last: LogIndex,
    pub pack: u32,
    pub offset: u64,
}

impl Checkpoint {
    pub fn name(&self) -> String {
        format!("{:08}-{}-{}{EXTENSION}", self.pack, self.offset, self.last)
    }

    fn parse(name: &str) -> Option<Checkpoint> {
        let mut numbers = name.strip_suffix(EXTENSION)?.split('-').map(|digits| digits.parse::<u64>().ok());
        let (pack, offset, last) = (numbers.next()??.try_into().ok()?, numbers.next()??, LogIndex(numbers.next()??));
        Some(Checkpoint { last, pack, offset }).filter(|checkpoint| checkpoint.name() == name)
    }

    pub fn is_in(&self, generation: &Generation) -> bool {
        generation.packs.iter().any(|it| it.number == self.pack && self.offset <= it.bytes && self.last <= it.last)
    }

    /// Returns the number of bytes that the generation's packs have before this point.
    fn position(&self, generation: &Generation) -> u64 {
        let earlier = generation.packs.iter().take_while(|pack| pack.number != self.pack);
        earlier.map(|pack| pack.bytes).fold(self.offset, u64::saturating_add)
    }

    /// Returns the position from which another checkpoint is worth its space.
    fn next_due(&self, disk: &impl Disk, generation: &Generation) -> u64 {
        let (position, size) = (self.position(generation), self.size(disk));
        let distance = size.saturating_mul(limits::BACKUP_BYTES_PER_CHECKPOINT_BYTE);
        position.saturating_add(distance.max(position / limits::BACKUP_CHECKPOINT_DISTANCE_DIVISOR))
    }

    pub fn size(&self, disk: &impl Disk) -> u64 {
        disk.open(&self.name()).and_then(|file| file.size()).unwrap_or(0)
    }

    /// Reads and verifies the checkpoint. Returns `None` if a run has removed it meanwhile.
    pub fn load(&self, disk: &impl Disk) -> Result<Option<(TransferHeader, State)>, BackupError> {
        let (name, mut sha256) = (self.name(), [0; 32]);
        let file = match disk.open(&name) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            file => file.map_err(BackupError::read(&name))?,
        };
        let bytes = file.size().map_err(BackupError::read(&name))?.saturating_sub(sha256.len() as u64);
        read_with_retry(&file, &mut sha256, bytes).map_err(BackupError::read(&name))?;
        base::load_snapshot(&file, &name, (bytes, sha256), self.last).map(Some)
    }

    fn write(&self, disk: &impl Disk, replay: &Replay) -> Result<(), BackupError> {
        let written = SnapshotWriter::create(disk, TEMPORARY.to_owned()).and_then(|mut writer| {
            base::encode(replay, |bytes| writer.write(bytes))?;
            writer.finish_with_hash()?;
            disk.rename(TEMPORARY, &self.name()).and_then(|()| disk.sync_dir("")).map_err(BackupError::io(TEMPORARY))
        });
        written.inspect_err(|_| _ = disk.remove(TEMPORARY))
    }

    pub fn remove(&self, disk: &impl Disk) -> Result<(), BackupError> {
        disk.remove(&self.name()).map_err(BackupError::io(&self.name()))
    }
}

/// Lists the checkpoints for which `is_wanted` returns true, oldest first.
pub(super) fn list(disk: &impl Disk, is_wanted: impl Fn(&Checkpoint) -> bool) -> Result<Vec<Checkpoint>, BackupError> {
    let names = disk.list("").map_err(BackupError::io("."))?;
    let mut found: Vec<Checkpoint> =
        names.iter().filter_map(|name| Checkpoint::parse(name)).filter(is_wanted).collect();
    found.sort_unstable();
    Ok(found)
}

/// Replays what follows the newest checkpoint. Writes checkpoints at growing distances, and one at the end, which the
/// next update replaces.
pub(super) fn update(
    disk: &impl Disk,
    generation: &Generation,
    progress: super::Progress<'_>,
) -> Result<(), BackupError> {
    let mut existing = list(disk, |it| it.is_in(generation))?;
    let (newest, base) = loop {
        let Some(newest) = existing.pop() else {
            break (None, generation.base.map(|info| base::load(disk, &info)).transpose()?);
        };
        match newest.load(disk) {
            Ok(None) => {}
            Err(BackupError::Corrupt { .. }) => newest.remove(disk)?,
            loaded => break (Some(newest), loaded?),
        }
    };
    let mut due = existing.last().map_or(0, |previous| previous.next_due(disk, generation));
    let mut replaced = newest;
    if let Some(kept) = replaced.take_if(|newest| newest.position(generation) >= due) {
        due = kept.next_due(disk, generation);
    }
    let mut replay = Replay::from_base(base);
    let (start, head) = (replay.at.index, generation.head);
    for block in pack::blocks(disk, generation, newest.map(|it| (it.last, it.offset))) {
        let (entries, (pack, offset)) = block?;
        entries
            .iter()
            .try_for_each(|entry| replay.apply_unindexed(entry))
            .map_err(|error| BackupError::Unusable(error.text))?;
        let checkpoint = Checkpoint { last: replay.at.index, pack, offset };
        if checkpoint.last == head.index && replay.state.digest() != head.digest {
            return Err(BackupError::Unusable("a replay does not give the state that the server had".to_owned()));
        }
        if checkpoint.last == head.index || checkpoint.position(generation) >= due {
            checkpoint.write(disk, &replay)?;
            replaced.take().map_or(Ok(()), |replaced| replaced.remove(disk))?;
            due = checkpoint.next_due(disk, generation);
        }
        progress(checkpoint.last.0 - start.0, head.index.0 - start.0);
    }
    Ok(())
}

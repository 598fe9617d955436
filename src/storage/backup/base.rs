//! Snapshots in the portable encoding. A base holds one and nothing else.

use sha2::{Digest, Sha256};

use super::BackupError;
use super::manifest::{FILE_NAME, FileInfo, FileKind};
use crate::chat::State;
use crate::limits;
use crate::protocol::wire::checkpoint::{self, TransferHeader};
use crate::storage::log::disk::{Disk, DiskFile, read_with_retry};
use crate::storage::maintenance::replay::{Replay, SnapshotDecoder};
use crate::types::{GroupId, LogIndex};

/// Passes the snapshot of a replay's state to `write`, in pieces.
pub(super) fn encode(replay: &Replay, write: impl FnMut(&[u8]) -> Result<(), BackupError>) -> Result<(), BackupError> {
    let members = replay.members.clone();
    let members = members.ok_or_else(|| BackupError::corrupt(FILE_NAME, "the backup has no membership entry"))?;
    let (at, chain, digest) = (replay.at, replay.chain, replay.state.digest());
    checkpoint::write(&TransferHeader { group: GroupId::ROOT, at, chain, digest, members }, &replay.state, write)
}

/// Writes a snapshot from pieces of any size.
pub(super) struct SnapshotWriter<F> {
    file: F,
    name: String,
    buffer: Vec<u8>,
    written: u64,
    hash: Sha256,
}

impl<F: DiskFile> SnapshotWriter<F> {
    pub fn create(disk: &impl Disk<File = F>, name: String) -> Result<Self, BackupError> {
        let file = disk.create(&name).map_err(BackupError::io(&name))?;
        Ok(SnapshotWriter { file, name, buffer: Vec::new(), written: 0, hash: Sha256::new() })
    }

    pub fn write(&mut self, bytes: &[u8]) -> Result<(), BackupError> {
        self.buffer.extend_from_slice(bytes);
        if self.buffer.len() < limits::CHECKPOINT_BLOCK_BYTES { Ok(()) } else { self.flush() }
    }

    fn flush(&mut self) -> Result<(), BackupError> {
        self.file.write_at(&self.buffer, self.written).map_err(BackupError::io(&self.name))?;
        self.hash.update(&self.buffer);
        self.written += self.buffer.len() as u64;
        self.buffer.clear();
        Ok(())
    }

    /// Syncs the base with this number. `last` is the last entry that it covers.
    pub fn finish_base(mut self, number: u32, last: LogIndex) -> Result<FileInfo, BackupError> {
        self.flush()?;
        self.file.sync_data().map_err(BackupError::io(&self.name))?;
        Ok(FileInfo { kind: FileKind::Base, number, last, bytes: self.written, sha256: self.hash.finalize().into() })
    }

    /// Appends the hash, for a file that the manifest does not list, and syncs the file.
    pub fn finish_with_hash(mut self) -> Result<(), BackupError> {
        self.flush()?;
        let appended = self.file.write_at(&self.hash.finalize(), self.written);
        appended.and_then(|()| self.file.sync_data()).map_err(BackupError::io(&self.name))
    }
}

/// Reads and verifies a base.
pub(super) fn load(disk: &impl Disk, info: &FileInfo) -> Result<(TransferHeader, State), BackupError> {
    let name = info.name();
    load_snapshot(&disk.open(&name).map_err(BackupError::read(&name))?, &name, (info.bytes, info.sha256), info.last)
}

/// Reads the snapshot at the start of a file, which must have this size and hash, and end with the entry `last`.
pub(super) fn load_snapshot(
    file: &impl DiskFile,
    name: &str,
    (bytes, sha256): (u64, [u8; 32]),
    last: LogIndex,
) -> Result<(TransferHeader, State), BackupError> {
    let (mut decoder, mut hash) = (SnapshotDecoder::default(), Sha256::new());
    let (mut block, mut decoded) = (Vec::new(), Ok(()));
    for offset in (0..bytes).step_by(limits::CHECKPOINT_BLOCK_BYTES) {
        block.resize((bytes - offset).min(limits::CHECKPOINT_BLOCK_BYTES as u64) as usize, 0);
        read_with_retry(file, &mut block, offset).map_err(BackupError::read(name))?;
        hash.update(&block);
        // Keep hashing after a decoding error, because only the hash tells corruption from a newer format.
        decoded = decoded.and_then(|()| decoder.push(&block));
    }
    if hash.finalize()[..] != sha256 {
        return Err(BackupError::corrupt(name, "SHA-256 mismatch"));
    }
    let snapshot = decoded
        .and_then(|()| decoder.finish(last))
        .map_err(|error| BackupError::undecodable(name, &error, error.is_too_new()))?;
    snapshot.ok_or_else(|| BackupError::corrupt(name, "the file does not match the manifest"))
}

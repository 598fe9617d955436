//! Base files, which hold a checkpoint in the portable encoding and nothing else.

use sha2::{Digest, Sha256};

use super::BackupError;
use super::manifest::{FileInfo, FileKind};
use crate::chat::State;
use crate::limits;
use crate::protocol::wire::checkpoint::TransferHeader;
use crate::storage::log::disk::{Disk, DiskFile, read_with_retry};
use crate::storage::maintenance::replay::SnapshotDecoder;
use crate::types::LogIndex;

/// Writes a base from pieces of any size.
pub(super) struct BaseWriter<F> {
    file: F,
    number: u32,
    buffer: Vec<u8>,
    written: u64,
    hash: Sha256,
}

impl<F: DiskFile> BaseWriter<F> {
    pub fn create(disk: &impl Disk<File = F>, number: u32) -> Result<Self, BackupError> {
        let name = FileKind::Base.file_name(number);
        let file = disk.create(&name).map_err(BackupError::io(&name))?;
        Ok(BaseWriter { file, number, buffer: Vec::new(), written: 0, hash: Sha256::new() })
    }

    pub fn write(&mut self, bytes: &[u8]) -> Result<(), BackupError> {
        self.buffer.extend_from_slice(bytes);
        if self.buffer.len() < limits::CHECKPOINT_BLOCK_BYTES { Ok(()) } else { self.flush() }
    }

    fn flush(&mut self) -> Result<(), BackupError> {
        let name = FileKind::Base.file_name(self.number);
        self.file.write_at(&self.buffer, self.written).map_err(BackupError::io(&name))?;
        self.hash.update(&self.buffer);
        self.written += self.buffer.len() as u64;
        self.buffer.clear();
        Ok(())
    }

    /// Syncs the file. `last` is the last entry that the checkpoint covers.
    pub fn finish(mut self, last: LogIndex) -> Result<FileInfo, BackupError> {
        self.flush()?;
        let sha256 = self.hash.finalize().into();
        let info = FileInfo { kind: FileKind::Base, number: self.number, last, bytes: self.written, sha256 };
        self.file.sync_data().map_err(BackupError::io(&info.name()))?;
        Ok(info)
    }
}

/// Reads and verifies a base.
pub(super) fn load(disk: &impl Disk, info: &FileInfo) -> Result<(TransferHeader, State), BackupError> {
    let name = info.name();
    let file = disk.open(&name).map_err(BackupError::read(&name))?;
    let (mut decoder, mut hash) = (SnapshotDecoder::default(), Sha256::new());
    let (mut block, mut decoded) = (Vec::new(), Ok(()));
    for offset in (0..info.bytes).step_by(limits::CHECKPOINT_BLOCK_BYTES) {
        block.resize((info.bytes - offset).min(limits::CHECKPOINT_BLOCK_BYTES as u64) as usize, 0);
        read_with_retry(&file, &mut block, offset).map_err(BackupError::read(&name))?;
        hash.update(&block);
        // Keep hashing after a decoding error, because only the hash tells corruption from a newer format.
        decoded = decoded.and_then(|()| decoder.push(&block));
    }
    if hash.finalize()[..] != info.sha256 {
        return Err(BackupError::corrupt(&name, "SHA-256 mismatch"));
    }
    let snapshot =
        decoded.and_then(|()| decoder.finish(info.last)).map_err(|error| BackupError::corrupt(&name, error))?;
    snapshot.ok_or_else(|| BackupError::corrupt(&name, "the file does not match the manifest"))
}

//! Exchanges checkpoints with other servers: serves chunks of local checkpoints, and assembles checkpoints received
//! from the leader.

use std::io;

use super::MaintenanceReport;
use super::progress::Build;
use super::replay::decode_snapshot;
use super::worker::MaintenanceWorker;
use crate::consensus::message::CheckpointId;
use crate::limits;
use crate::storage::log::checked_file::FileError;
use crate::storage::log::checkpoint::CheckpointSummary;
use crate::storage::log::disk::Disk;
use crate::types::{Blob, GroupId, LogIndex, LogLevel};

impl<D: Disk> MaintenanceWorker<D> {
    /// Reads a chunk of checkpoint `id`. If `id` is `None`, uses the oldest checkpoint for which the log still has all
    /// later entries.
    pub(super) fn read_chunk(&mut self, token: u64, id: Option<CheckpointId>, offset: u64) -> io::Result<()> {
        let mut list = self.checkpoints.list().iter();
        let first = self.shared.read().first(GroupId::ROOT);
        let wanted = match id {
            Some(id) => list.find(|info| info.id == id),
            None => list.find(|info| info.id.at.index.next() >= first),
        };
        let (mut chunk, mut done) = (None, Ok(()));
        if let Some(info) = wanted.copied() {
            match self.checkpoints.read(&info.id, offset, limits::CHECKPOINT_CHUNK_BYTES_MAX) {
                Ok(bytes) => chunk = Some((info.id, offset, Blob::new(&bytes))),
                Err(error) => done = self.quarantine_checkpoint(&info, error),
            }
        }
        // Always respond, because the node is waiting.
        self.report(MaintenanceReport::Piece { token, piece: chunk });
        done
    }

    /// Stores a chunk of the leader's checkpoint, and installs the checkpoint once it is complete.
    pub(super) fn store(&mut self, id: CheckpointId, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let next = self.checkpoints.store(&id, offset, bytes)?;
        if next < id.bytes {
            self.report(MaintenanceReport::Stored { id, next });
            return Ok(());
        }
        match self.complete(&id) {
            Ok(Some(installed)) => self.report(installed),
            Ok(None) => self.report(MaintenanceReport::Stored { id, next: 0 }),
            Err(FileError::Io { file, error }) => {
                return Err(io::Error::new(error.kind(), format!("{file}: {error}")));
            }
            Err(error) => {
                self.checkpoints.drop_partials()?;
                let text = format!("cannot install the checkpoint from the leader: {error}; requesting it again");
                self.report(MaintenanceReport::Said { level: LogLevel::Warn, text });
                self.report(MaintenanceReport::Stored { id, next: 0 });
            }
        }
        Ok(())
    }

    fn complete(&mut self, id: &CheckpointId) -> Result<Option<MaintenanceReport>, FileError> {
        let index = id.at.index;
        let Some(stream) = self.checkpoints.complete(id)? else {
            return Ok(None);
        };
        let (head, state) = decode_snapshot(stream, index)?;
        let Some(stream) = self.checkpoints.complete(id)? else {
            return Ok(None);
        };
        let io_error = |error| FileError::Io { file: crate::storage::log::checkpoint::file_name(index), error };
        let mut writer = self.checkpoints.create(index).map_err(io_error)?.at_level(state.level());
        for block in stream {
            writer.write(&block?).map_err(io_error)?;
        }
        let summary = CheckpointSummary {
            at: head.at,
            chain: head.chain,
            digest: head.digest,
            age_ms: state.clock().age_ms,
            indexed: index,
            begins: true,
        };
        self.checkpoints.finish(writer, &summary, &[]).map_err(io_error)?;
        self.checkpoints.drop_partials().map_err(io_error)?;
        self.search_indexing.on_checkpoint(&state);
        Ok(Some(MaintenanceReport::Installed { id: *id, members: head.members, state: Box::new(state) }))
    }

    /// Cleans up after the checkpoint at `index` was installed. If the log now continues from it (`adopted`), all older
    /// checkpoints are removed. Otherwise the installed checkpoint itself is removed.
    pub(super) fn finish_install(&mut self, index: LogIndex, adopted: bool) -> io::Result<()> {
        let all: Vec<LogIndex> = self.checkpoints.list().iter().map(|info| info.id.at.index).collect();
        for at in all {
            if if adopted { at < index } else { at == index } {
                self.checkpoints.remove(at)?;
            }
        }
        // Cancel the build of an older checkpoint.
        let building = self.build.as_ref().and_then(Build::checkpoint_at);
        if let Some(at) = building.filter(|&at| adopted && at < index) {
            self.build = None;
            self.report(MaintenanceReport::Unmade {
                index: at,
                why: format!("the log now starts after entry {index}"),
            });
        }
        self.report_retention_status();
        Ok(())
    }
}

//! Exchanges checkpoints with other servers: serves chunks of local ones and assembles those received from the leader.

use std::io;

use super::Kept;
use super::keeper::Keeper;
use super::progress::Build;
use super::replay::assemble;
use crate::cluster::message::CheckpointId;
use crate::limits;
use crate::log::checked_file::FileError;
use crate::log::checkpoint::CheckpointSummary;
use crate::log::disk::Disk;
use crate::types::{Blob, GroupId, Level, LogIndex};

impl<D: Disk> Keeper<D> {
    /// Reads a chunk of checkpoint `id`, or of the oldest checkpoint from which the log continues.
    pub(super) fn hand_out(&mut self, token: u64, id: Option<CheckpointId>, offset: u64) -> io::Result<()> {
        let mut list = self.checkpoints.list().iter();
        let first = self.shared.read().first(GroupId::ROOT);
        let wanted = match id {
            Some(id) => list.find(|info| info.id == id),
            None => list.find(|info| info.id.at.index.next() >= first),
        };
        let (mut piece, mut done) = (None, Ok(()));
        if let Some(info) = wanted.copied() {
            match self.checkpoints.read(&info.id, offset, limits::CHECKPOINT_PIECE_BYTES_MAX) {
                Ok(bytes) => piece = Some((info.id, offset, Blob::new(&bytes))),
                Err(error) => done = self.unreadable(&info, error),
            }
        }
        // Always respond, because the node is waiting.
        self.say(Kept::Piece { token, piece });
        done
    }

    /// Stores a chunk of the leader's checkpoint, and installs the checkpoint once it is complete.
    pub(super) fn store(&mut self, id: CheckpointId, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let next = self.checkpoints.store(&id, offset, bytes)?;
        if next < id.bytes {
            self.say(Kept::Stored { id, next });
            return Ok(());
        }
        match self.complete(&id) {
            Ok(Some(installed)) => self.say(installed),
            Ok(None) => self.say(Kept::Stored { id, next: 0 }),
            Err(FileError::Io { file, error }) => {
                return Err(io::Error::new(error.kind(), format!("{file}: {error}")));
            }
            Err(error) => {
                self.checkpoints.drop_partials()?;
                let text = format!("received an invalid checkpoint from the leader: {error}; requesting it again");
                self.say(Kept::Said { level: Level::Warn, text });
                self.say(Kept::Stored { id, next: 0 });
            }
        }
        Ok(())
    }

    fn complete(&mut self, id: &CheckpointId) -> Result<Option<Kept>, FileError> {
        let index = id.at.index;
        let Some(stream) = self.checkpoints.complete(id)? else {
            return Ok(None);
        };
        let (head, state) = assemble(stream, index)?;
        let Some(stream) = self.checkpoints.complete(id)? else {
            return Ok(None);
        };
        let failed = |error| FileError::Io { file: crate::log::checkpoint::file_name(index), error };
        let mut writer = self.checkpoints.create(index).map_err(failed)?;
        for block in stream {
            writer.write(&block?).map_err(failed)?;
        }
        let ending = CheckpointSummary {
            at: head.at,
            chain: head.chain,
            digest: head.digest,
            age_ms: state.clock().age_ms,
            indexed: index,
            begins: true,
        };
        self.checkpoints.finish(writer, &ending, &[]).map_err(failed)?;
        self.checkpoints.drop_partials().map_err(failed)?;
        Ok(Some(Kept::Installed { id: *id, members: head.members, state: Box::new(state) }))
    }

    /// Cleans up after the log restarted after the checkpoint at `index` (`taken`), or continued without it.
    pub(super) fn begun(&mut self, index: LogIndex, taken: bool) -> io::Result<()> {
        let all: Vec<LogIndex> = self.checkpoints.list().iter().map(|info| info.id.at.index).collect();
        for at in all {
            if if taken { at < index } else { at == index } {
                self.checkpoints.remove(at)?;
            }
        }
        // Cancel the build of an older checkpoint.
        let making = self.making.as_ref().and_then(Build::checkpoint_at);
        if let Some(at) = making.filter(|&at| taken && at < index) {
            self.making = None;
            self.say(Kept::Unmade { index: at, why: format!("the log now starts after entry {index}") });
        }
        self.tell_holdings();
        Ok(())
    }
}

//! Receives a checkpoint from another server in chunks. The chunks are collected in a file that survives a restart. The
//! download is accepted only if its checksum matches the checksum in the file name. There is at most one download at a
//! time.

use std::io;

use super::{CheckpointStream, Checkpoints, DIR_NAME, StreamSource};
use crate::consensus::message::CheckpointId;
use crate::storage::log::checked_file::FileError;
use crate::storage::log::disk::{Disk, DiskFile};

const SUFFIX: &str = ".part";

/// Returns a file name that encodes the full checkpoint id, so that chunks of different checkpoints never mix.
fn partial_name(id: &CheckpointId) -> String {
    let (index, term) = (id.at.index.0, id.at.term.0);
    let CheckpointId { chain, digest, bytes, check, .. } = id;
    format!("{DIR_NAME}/{index:020}-{term:x}-{chain:08x}-{digest:016x}-{bytes:x}-{check:08x}{SUFFIX}")
}

impl<D: Disk> Checkpoints<D> {
    /// Appends a chunk if `offset` equals the number of bytes received so far, and ignores it otherwise. Returns the
    /// offset of the next chunk that is needed. Pass an empty chunk to query that offset. Chunks stored for any other
    /// checkpoint are discarded.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn store(&mut self, id: &CheckpointId, offset: u64, bytes: &[u8]) -> io::Result<u64> {
        let name = partial_name(id);
        let file = match self.disk.open(&name) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                self.drop_partials()?;
                self.disk.create(&name)?
            }
            file => file?,
        };
        let mut size = file.size()?;
        if size > id.bytes {
            file.set_size(0)?;
            size = 0;
        }
        let fits = offset == size && (bytes.len() as u64) <= id.bytes - size;
        if !fits || bytes.is_empty() {
            return Ok(size);
        }
        file.write_at(bytes, offset)?;
        Ok(size + bytes.len() as u64)
    }

    /// Returns the snapshot once it is fully received and verified, or `None` if chunks are missing. The caller copies
    /// it into a checkpoint file with [`Checkpoints::create`], then calls [`Checkpoints::drop_partials`].
    ///
    /// # Errors
    /// [`FileError`]. Corrupt data is removed, and the next [`Checkpoints::store`] starts over.
    pub fn complete(&mut self, id: &CheckpointId) -> Result<Option<CheckpointStream<D::File>>, FileError> {
        let name = partial_name(id);
        let stream = match self.open_raw(id, &name) {
            Err(error) if error.is_missing() => return Ok(None),
            other => other?,
        };
        let Some(stream) = stream else { return Ok(None) };
        for block in stream {
            if let Err(error) = block {
                if matches!(error, FileError::Damaged { .. }) {
                    self.drop_partials().map_err(|error| FileError::Io { file: name, error })?;
                }
                return Err(error);
            }
        }
        self.open_raw(id, &name)
    }

    /// Removes all partial downloads.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn drop_partials(&mut self) -> io::Result<()> {
        for name in self.disk.list(DIR_NAME)? {
            if name.ends_with(SUFFIX) {
                self.disk.remove(&format!("{DIR_NAME}/{name}"))?;
            }
        }
        Ok(())
    }

    fn open_raw(&self, id: &CheckpointId, name: &str) -> Result<Option<CheckpointStream<D::File>>, FileError> {
        let file = self.disk.open(name).map_err(FileError::io(name, 0))?;
        let size = file.size().map_err(FileError::io(name, 0))?;
        Ok((size == id.bytes).then(|| CheckpointStream {
            source: StreamSource::Raw(file, name.to_owned()),
            id: *id,
            next: 0,
            check: 0,
        }))
    }
}

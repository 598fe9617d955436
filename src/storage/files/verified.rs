//! Reads a whole copy and verifies it, for the tools that work without a server.

use std::io::{self, ErrorKind};

use super::CopyKind;
use super::copy::{CopyReader, file_hash, is_piece};
use crate::limits::FILE_PIECE_BYTES;
use crate::model::{FileContent, FileHash};
use crate::storage::log::disk::{Disk, DiskFile};
use crate::types::FileId;

/// Returns the pieces of a copy in order. The file is intact only once `next_piece` has returned `None`.
#[derive(Debug)]
pub(crate) struct VerifiedReader<F> {
    id: FileId,
    reader: CopyReader<F>,
    /// The hashes of the pieces so far.
    hashes: Vec<FileHash>,
    piece: Vec<u8>,
}

fn invalid(problem: impl Into<String>) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, problem.into())
}

impl<F: DiskFile> VerifiedReader<F> {
    /// Opens a copy, and checks its footer and its length. `expected` is the hash in the file table.
    pub fn open(
        disk: &impl Disk<File = F>,
        id: FileId,
        kind: CopyKind,
        expected: Option<FileHash>,
    ) -> io::Result<VerifiedReader<F>> {
        let reader = CopyReader::open(id, disk.open(&kind.path(id))?)?;
        if expected.is_some_and(|hash| hash != reader.content().hash) {
            return Err(invalid("its checksum differs from that in the log"));
        }
        Ok(VerifiedReader { id, reader, hashes: Vec::new(), piece: Vec::new() })
    }

    pub fn content(&self) -> &FileContent {
        self.reader.content()
    }

    /// Returns the number of bytes that have passed their check.
    pub fn offset(&self) -> u64 {
        (self.hashes.len() as u64 * FILE_PIECE_BYTES).min(self.content().size)
    }

    pub fn next_piece(&mut self) -> io::Result<Option<&[u8]>> {
        let index = self.hashes.len() as u64;
        match self.reader.read_piece(index, &mut self.piece)? {
            Some(hash) if is_piece(self.id, index, &self.piece, hash) => {
                self.hashes.push(hash);
                Ok(Some(&self.piece))
            }
            Some(_) => Err(invalid(format!("piece {index} does not match its checksum"))),
            None if file_hash(self.content().size, &self.hashes) == self.content().hash => Ok(None),
            None => Err(invalid("its pieces do not match the checksum of the file")),
        }
    }

    /// Verifies the remaining pieces.
    pub fn verify(&mut self) -> io::Result<()> {
        while self.next_piece()?.is_some() {}
        Ok(())
    }
}

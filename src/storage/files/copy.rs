//! The format of a copy of a file: its bytes, the SHA-256 hash of each piece, and a footer.
//!
//! The hash of a piece covers the file's id, the piece's index and its bytes, so a piece in the wrong place fails its
//! check. The hash of the file covers its size and the hashes of its pieces. The footer has, in little-endian order:
//! a magic number with the version (8 bytes), the id (8), the size (8), the file's hash (32), the width and the height
//! or zeros (4 each), the media type padded with zeros (96), and a CRC-32C of all that (4).

use std::fmt;
use std::io;

use ring::digest::{Context, SHA256};

use super::jobs::StoreError;
use super::media;
use crate::limits::{FILE_CACHED_BYTES, FILE_PIECE_BYTES, FILE_SYNC_BYTES, MEDIA_TYPE_BYTES_MAX};
use crate::model::{FileContent, FileHash};
use crate::storage::log::disk::{DiskFile, release_cache};
use crate::types::FileId;

const MAGIC: [u8; 8] = *b"SYNFILE1";
const HASH_BYTES: u64 = 32;
const FOOTER_BYTES: usize = 64 + MEDIA_TYPE_BYTES_MAX + 4;

const _: () = assert!(FOOTER_BYTES == 164, "the size of the footer is part of the format");

/// Returns the size of a complete copy with `size` bytes of content, which includes the hashes of its pieces and its footer.
pub(super) fn stored_size(size: u64) -> u64 {
    size.saturating_add(size.div_ceil(FILE_PIECE_BYTES) * HASH_BYTES + FOOTER_BYTES as u64)
}

fn start_hash(numbers: &[u64]) -> Context {
    let mut context = Context::new(&SHA256);
    numbers.iter().for_each(|number| context.update(&number.to_le_bytes()));
    context
}

fn finish_hash(context: Context) -> FileHash {
    let mut hash = FileHash::default();
    hash.0.copy_from_slice(context.finish().as_ref());
    hash
}

/// Returns whether `bytes` are the piece with this hash.
pub(crate) fn is_piece(file: FileId, index: u64, bytes: &[u8], hash: FileHash) -> bool {
    let mut context = start_hash(&[file.0, index]);
    context.update(bytes);
    finish_hash(context) == hash
}

/// Returns the hash of a file from those of its pieces.
pub(super) fn file_hash(size: u64, pieces: &[FileHash]) -> FileHash {
    let mut context = start_hash(&[size]);
    pieces.iter().for_each(|hash| context.update(&hash.0));
    finish_hash(context)
}

fn encode_footer(file: FileId, content: &FileContent, out: &mut Vec<u8>) {
    let start = out.len();
    let (width, height) = content.dimensions.unwrap_or_default();
    let (id, size) = (file.0.to_le_bytes(), content.size.to_le_bytes());
    out.extend([&MAGIC[..], &id, &size, &content.hash.0, &width.to_le_bytes(), &height.to_le_bytes()].concat());
    out.extend(content.media_type.as_bytes());
    out.resize(start + FOOTER_BYTES - 4, 0);
    out.extend(crc32c::crc32c(&out[start..]).to_le_bytes());
}

fn decode_footer(file: FileId, footer: &[u8]) -> Option<FileContent> {
    let (fields, checksum) = footer.split_last_chunk::<4>()?;
    let rest = fields.strip_prefix(&MAGIC)?.strip_prefix(&file.0.to_le_bytes())?;
    let (size, rest) = rest.split_first_chunk()?;
    let (hash, rest) = rest.split_first_chunk()?;
    let (width, rest) = rest.split_first_chunk()?;
    let (height, media_type) = rest.split_first_chunk()?;
    (crc32c::crc32c(fields) == u32::from_le_bytes(*checksum)).then_some(FileContent {
        size: u64::from_le_bytes(*size),
        hash: FileHash(*hash),
        media_type: std::str::from_utf8(media_type).ok()?.trim_end_matches('\0').to_owned(),
        dimensions: Some((u32::from_le_bytes(*width), u32::from_le_bytes(*height))).filter(|size| *size != (0, 0)),
    })
}

/// Writes a copy from start to end.
pub(crate) struct CopyWriter<F> {
    id: FileId,
    file: F,
    length: u64,
    synced: u64,
    /// The hashes of the whole pieces so far.
    hashes: Vec<FileHash>,
    /// The hash of the rest.
    piece: Context,
}

impl<F> fmt::Debug for CopyWriter<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CopyWriter").field("id", &self.id).field("length", &self.length).finish_non_exhaustive()
    }
}

impl<F: DiskFile> CopyWriter<F> {
    /// Starts to write into an empty file.
    pub fn new(id: FileId, file: F) -> CopyWriter<F> {
        CopyWriter { id, file, length: 0, synced: 0, hashes: Vec::new(), piece: start_hash(&[id.0, 0]) }
    }

    pub fn length(&self) -> u64 {
        self.length
    }

    /// Returns the hash of a whole piece.
    pub fn hash_of(&self, index: u64) -> Option<FileHash> {
        self.hashes.get(usize::try_from(index).ok()?).copied()
    }

    /// Appends bytes. Syncs in small steps, because a large sync would delay those of the log.
    pub fn append(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        self.file.write_at(bytes, self.length)?;
        while !bytes.is_empty() {
            let lacking = FILE_PIECE_BYTES - self.length % FILE_PIECE_BYTES;
            let (part, rest) = bytes.split_at(bytes.len().min(lacking as usize));
            self.piece.update(part);
            self.length += part.len() as u64;
            if self.length.is_multiple_of(FILE_PIECE_BYTES) {
                let next = start_hash(&[self.id.0, self.length / FILE_PIECE_BYTES]);
                self.hashes.push(finish_hash(std::mem::replace(&mut self.piece, next)));
            }
            bytes = rest;
        }
        if self.length - self.synced >= FILE_SYNC_BYTES {
            self.file.sync_data()?;
            let uncached = |length: u64| length.saturating_sub(FILE_CACHED_BYTES);
            release_cache(&self.file, uncached(self.synced), uncached(self.length));
            self.synced = self.length;
        }
        Ok(())
    }

    /// Reads a whole piece into `bytes`, without verifying it. Returns its hash, or `None` if it is not written yet.
    pub fn read_piece(&self, index: u64, bytes: &mut Vec<u8>) -> io::Result<Option<FileHash>> {
        let Some(hash) = self.hash_of(index) else { return Ok(None) };
        bytes.resize(FILE_PIECE_BYTES as usize, 0);
        self.file.read_at(bytes, index * FILE_PIECE_BYTES)?;
        Ok(Some(hash))
    }

    /// Writes the hashes and the footer, and syncs the file. The caller must still sync its directory.
    pub fn finish(self, expected: Option<FileHash>) -> Result<FileContent, StoreError> {
        let FinishedCopy { file, content } = self.write_trailer(expected)?;
        file.sync_data()?;
        Ok(content)
    }

    /// Like [`CopyWriter::finish`], without the sync.
    pub(super) fn write_trailer(mut self, expected: Option<FileHash>) -> Result<FinishedCopy<F>, StoreError> {
        if !self.length.is_multiple_of(FILE_PIECE_BYTES) {
            self.hashes.push(finish_hash(self.piece));
        }
        let mut trailer: Vec<u8> = self.hashes.iter().flat_map(|hash| hash.0).collect();
        let hash = file_hash(self.length, &self.hashes);
        if expected.is_some_and(|expected| expected != hash) {
            return Err(StoreError::Mismatch);
        }
        let mut start = vec![0; self.length.min(FILE_PIECE_BYTES) as usize];
        self.file.read_at(&mut start, 0)?;
        let (media_type, dimensions) = media::describe(&start);
        let content = FileContent { size: self.length, hash, media_type: media_type.to_owned(), dimensions };
        encode_footer(self.id, &content, &mut trailer);
        self.file.write_at(&trailer, self.length)?;
        Ok(FinishedCopy { file: self.file, content })
    }
}

/// A copy that is completely written, but not synced.
#[derive(Debug)]
pub(super) struct FinishedCopy<F> {
    pub file: F,
    pub content: FileContent,
}

/// Reads a complete copy.
#[derive(Debug)]
pub(crate) struct CopyReader<F> {
    file: F,
    content: FileContent,
}

impl<F: DiskFile> CopyReader<F> {
    /// Reads the footer.
    ///
    /// # Errors
    /// `InvalidData` if the footer is invalid or belongs to another file, or if the file has the wrong length.
    pub fn open(id: FileId, file: F) -> io::Result<CopyReader<F>> {
        let invalid = || io::Error::new(io::ErrorKind::InvalidData, "its footer is invalid");
        let length = file.size()?;
        let footer_offset = length.checked_sub(FOOTER_BYTES as u64).ok_or_else(invalid)?;
        let mut footer = [0; FOOTER_BYTES];
        file.read_at(&mut footer, footer_offset)?;
        let fits = |content: &FileContent| stored_size(content.size) == length;
        Ok(CopyReader { content: decode_footer(id, &footer).filter(fits).ok_or_else(invalid)?, file })
    }

    pub fn content(&self) -> &FileContent {
        &self.content
    }

    /// Reads a piece into `bytes`, without verifying it. Returns its hash, or `None` if it is beyond the end.
    pub fn read_piece(&self, index: u64, bytes: &mut Vec<u8>) -> io::Result<Option<FileHash>> {
        if index >= self.content.pieces() {
            return Ok(None);
        }
        let (offset, mut hash) = (index * FILE_PIECE_BYTES, FileHash::default());
        bytes.resize((self.content.size - offset).min(FILE_PIECE_BYTES) as usize, 0);
        self.file.read_at(bytes, offset)?;
        self.file.read_at(&mut hash.0, self.content.size + index * HASH_BYTES)?;
        Ok(Some(hash))
    }
}

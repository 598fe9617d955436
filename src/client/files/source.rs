//! The local side of an upload. After a failover, any part may be needed again, so input that cannot be read twice is
//! kept in memory or in a temporary file.

use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;

use super::{in_context, temporary_name};
use crate::limits;
use crate::types::Blob;

#[derive(Debug)]
enum Contents {
    Memory(Blob),
    /// The range of a regular file. What is appended later is not sent.
    File {
        file: File,
        start: u64,
        size: u64,
    },
    /// The first bytes of a long input of unknown size, and its unread rest.
    Stream(Blob, File),
}

/// The bytes of an upload.
#[derive(Debug)]
pub(crate) struct FileSource {
    /// What to call the input in errors.
    label: String,
    contents: Contents,
    buffer: Vec<u8>,
}

impl FileSource {
    /// Opens a file of any kind. For a pipe, this blocks until it has delivered its first piece or has ended.
    pub fn open(path: &Path) -> io::Result<FileSource> {
        FileSource::new(path.display().to_string(), File::open(path))
    }

    pub fn stdin() -> io::Result<FileSource> {
        FileSource::new("stdin".to_string(), io::stdin().as_fd().try_clone_to_owned().map(File::from))
    }

    fn new(label: String, file: io::Result<File>) -> io::Result<FileSource> {
        let contents = file.and_then(examine).map_err(|error| in_context("read", &label, error))?;
        Ok(FileSource { label, contents, buffer: Vec::new() })
    }

    /// Returns whether the size is known. If not, [`FileSource::spool`] must come first.
    pub(super) fn is_complete(&self) -> bool {
        !matches!(self.contents, Contents::Stream(..))
    }

    pub(super) fn size(&self) -> u64 {
        match &self.contents {
            Contents::Memory(bytes) | Contents::Stream(bytes, _) => bytes.len() as u64,
            Contents::File { size, .. } => *size,
        }
    }

    /// Copies a stream into an unlinked temporary file. Returns false as soon as it has more than `size_max` bytes.
    pub(super) fn spool(&mut self, size_max: u64) -> io::Result<bool> {
        let Contents::Stream(head, rest) = &self.contents else { return Ok(true) };
        let Some(allowed) = size_max.checked_sub(head.len() as u64) else { return Ok(false) };
        let directory = std::env::temp_dir();
        let copy = || {
            let path = directory.join(temporary_name()?);
            let mut file = File::options().read(true).write(true).create_new(true).mode(0o600).open(&path)?;
            std::fs::remove_file(path)?;
            file.write_all(head)?;
            let copied = io::copy(&mut Read::take(rest, allowed.saturating_add(1)), &mut file)?;
            Ok::<_, io::Error>((file, head.len() as u64 + copied))
        };
        let object = format!("{} to a temporary file in {} (TMPDIR)", self.label, directory.display());
        let (file, size) = copy().map_err(|error| in_context("copy", object, error))?;
        if size <= size_max {
            self.contents = Contents::File { file, start: 0, size };
        }
        Ok(size <= size_max)
    }

    pub(super) fn read(&mut self, offset: u64, length: usize) -> io::Result<Blob> {
        let read = match &self.contents {
            Contents::Memory(bytes) | Contents::Stream(bytes, _) => {
                return Ok(bytes.slice(offset as usize..offset as usize + length));
            }
            Contents::File { file, start, .. } => {
                self.buffer.resize(length, 0);
                file.read_exact_at(&mut self.buffer, start + offset)
            }
        };
        read.map(|()| Blob::new(&self.buffer)).map_err(|error| match error.kind() {
            io::ErrorKind::UnexpectedEof => {
                in_context("read", &self.label, io::Error::other("it was truncated during the upload"))
            }
            _ => in_context("read", &self.label, error),
        })
    }
}

fn examine(mut file: File) -> io::Result<Contents> {
    let metadata = file.metadata()?;
    if metadata.is_dir() {
        return Err(io::Error::new(io::ErrorKind::IsADirectory, "it is a directory; send an archive of it instead"));
    }
    let mut head_max = limits::CLIENT_FILE_MEMORY_BYTES + 1;
    // The files in /proc report a size of 0.
    if metadata.is_file() && metadata.len() > 0 {
        // Another program may have read the start of a redirected stdin.
        let start = file.stream_position()?;
        head_max = metadata.len().saturating_sub(start);
        if head_max > limits::CLIENT_FILE_MEMORY_BYTES {
            return Ok(Contents::File { file, start, size: head_max });
        }
    }
    let mut head = Vec::new();
    Read::take(&file, head_max).read_to_end(&mut head)?;
    let has_ended = head.len() as u64 <= limits::CLIENT_FILE_MEMORY_BYTES;
    Ok(if has_ended { Contents::Memory(Blob::new(&head)) } else { Contents::Stream(Blob::new(&head), file) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_sent_as_it_was_when_it_was_opened() {
        let size = limits::CLIENT_FILE_MEMORY_BYTES + 10;
        let mut log = tempfile::NamedTempFile::new().unwrap();
        log.write_all(&vec![1; size as usize]).unwrap();
        let mut source = FileSource::open(log.path()).unwrap();
        log.write_all(b"later").unwrap();
        assert_eq!((source.size(), &*source.read(size - 2, 2).unwrap()), (size, &[1, 1][..]));
        log.as_file().set_len(5).unwrap();
        assert!(source.read(0, 6).unwrap_err().to_string().contains("truncated"));
    }

    #[test]
    fn an_endless_input_is_rejected_at_the_limit() {
        let mut source = FileSource::open(Path::new("/dev/zero")).unwrap();
        assert!(!source.is_complete());
        assert!(!source.spool(1 << 20).unwrap());
    }
}

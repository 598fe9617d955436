//! Blocking uploads from local files and downloads into directories, on top of a [`link::Client`].

mod destination;
mod source;

use std::io;
use std::path::PathBuf;
use std::time::Duration;

pub(crate) use destination::DownloadDirectory;
pub(crate) use source::FileSource;

use super::core::calls::Ticket;
use super::core::files::{FileCall, FileEvent, TransferError, Upload};
use super::link;
use crate::model::{Attachment, ErrorCode, Outcome, format_bytes};
use crate::types::Span;

/// Why an upload or a download failed.
#[derive(Debug)]
pub(crate) enum FileFailure<E> {
    Transfer(TransferError),
    /// A local file cannot be read or written. The error names it.
    Local(io::Error),
    /// The caller's [`FileConnection`] has given up.
    Connection(E),
}

/// A client, and the caller's way of waiting for its events.
pub(crate) trait FileConnection {
    type Error;

    fn client(&self) -> &link::Client;

    /// Returns the next event of a transfer. Fails if the client thread has exited, so calls need not check that.
    fn next_file_event(&mut self, ticket: Ticket) -> Result<FileEvent, Self::Error>;

    /// Called when a transfer starts, and whenever it advances. Nothing blocks on the input after the first call.
    fn on_progress(&mut self, _done: u64, _total: u64) {}
}

/// The result of an upload.
pub(crate) struct Uploaded {
    /// Always `Outcome::Posted`.
    pub outcome: Outcome,
    /// `None` if the idempotency key had been used.
    pub attachment: Option<Attachment>,
}

fn span(timeout: Option<Duration>) -> Option<Span> {
    timeout.map(|timeout| Span(u64::try_from(timeout.as_micros()).unwrap_or(u64::MAX)))
}

/// Makes the call that starts a transfer, and passes its events to `handle` until that returns a result. If `handle`
/// fails, the transfer is cancelled.
fn run<C: FileConnection, T>(
    connection: &mut C,
    start: impl FnOnce(Ticket) -> FileCall,
    mut handle: impl FnMut(&mut C, FileEvent) -> Result<Option<T>, FileFailure<C::Error>>,
) -> Result<T, FileFailure<C::Error>> {
    let ticket = connection.client().ticket();
    let _ = connection.client().file_call(start(ticket));
    loop {
        let handled = match connection.next_file_event(ticket) {
            Ok(FileEvent::Failed { error, .. }) => return Err(FileFailure::Transfer(error)),
            Ok(event) => handle(connection, event),
            Err(error) => Err(FileFailure::Connection(error)),
        };
        match handled {
            Ok(None) => {}
            Ok(Some(result)) => return Ok(result),
            Err(failure) => {
                let _ = connection.client().file_call(FileCall::Cancel { ticket });
                return Err(failure);
            }
        }
    }
}

/// Uploads `source` and posts its message. The size in `upload` is ignored.
pub(crate) fn upload<C: FileConnection>(
    connection: &mut C,
    source: &mut FileSource,
    upload: Upload,
    timeout: Option<Duration>,
) -> Result<Uploaded, FileFailure<C::Error>> {
    let timeout = span(timeout);
    if !source.is_complete()
        && let Some(earlier) = spool(connection, source, upload.clone(), timeout)?
    {
        return Ok(earlier);
    }
    let size = source.size();
    connection.on_progress(0, size);
    let start = |ticket| FileCall::Upload { ticket, upload: Upload { size, ..upload }, timeout };
    run(connection, start, |connection, event| {
        match event {
            FileEvent::BytesNeeded { ticket, offset, length } => {
                let bytes = source.read(offset, length).map_err(FileFailure::Local)?;
                let _ = connection.client().file_call(FileCall::Bytes { ticket, offset, bytes });
            }
            FileEvent::Progress { offset, .. } => connection.on_progress(offset, size),
            FileEvent::Posted { outcome, attachment, .. } => return Ok(Some(Uploaded { outcome, attachment })),
            _ => {}
        }
        Ok(None)
    })
}

/// Reads the rest of an input of unknown size, unless it is too large. Returns the earlier result instead if the
/// idempotency key has been used.
fn spool<C: FileConnection>(
    connection: &mut C,
    source: &mut FileSource,
    upload: Upload,
    timeout: Option<Span>,
) -> Result<Option<Uploaded>, FileFailure<C::Error>> {
    let start = |ticket| FileCall::CheckLimit { ticket, upload, timeout };
    run(connection, start, |_, event| match event {
        FileEvent::Limit { size_max, .. } if source.spool(size_max).map_err(FileFailure::Local)? => Ok(Some(None)),
        FileEvent::Limit { size_max, .. } => {
            let limit = format_bytes(size_max);
            let text = format!("the input is larger than {limit}, which is what files.size_max and the quotas allow");
            Err(FileFailure::Transfer(TransferError::Rejected { code: ErrorCode::FileTooLarge, text }))
        }
        FileEvent::Posted { outcome, attachment, .. } => Ok(Some(Some(Uploaded { outcome, attachment }))),
        _ => Ok(None),
    })
}

/// Downloads a file, and returns its path.
pub(crate) fn download<C: FileConnection>(
    connection: &mut C,
    expected: &Attachment,
    directory: &DownloadDirectory,
    timeout: Option<Duration>,
) -> Result<PathBuf, FileFailure<C::Error>> {
    let mut partial = directory.create_file().map_err(FileFailure::Local)?;
    connection.on_progress(0, expected.size);
    let start = |ticket| FileCall::Download { ticket, file: expected.id, timeout: span(timeout) };
    run(connection, start, |connection, event| {
        match event {
            // After a restore, the id may belong to another file.
            FileEvent::Described { attachment, .. } if attachment != *expected => {
                return Err(FileFailure::Transfer(ErrorCode::NoSuchFile.into()));
            }
            FileEvent::Data { ticket, offset, bytes } => {
                partial.write(&bytes).map_err(FileFailure::Local)?;
                let _ = connection.client().file_call(FileCall::Consumed { ticket });
                connection.on_progress(offset + bytes.len() as u64, expected.size);
            }
            FileEvent::Downloaded { .. } => return Ok(Some(())),
            _ => {}
        }
        Ok(None)
    })?;
    partial.finish(&expected.name).map_err(FileFailure::Local)
}

/// Adds the operation and its object to an error.
fn in_context(operation: &str, object: impl std::fmt::Display, error: impl Into<io::Error>) -> io::Error {
    let error = error.into();
    io::Error::new(error.kind(), format!("cannot {operation} {object}: {error}"))
}

/// Returns a name for a temporary file that no other process uses.
fn temporary_name() -> io::Result<String> {
    Ok(format!("syncnet-{:016x}.part", getrandom::u64().map_err(|error| io::Error::other(error.to_string()))?))
}

//! Files that are attached to messages. The order of variants and fields is part of the log and the native protocol.
//!
//! An upload has three steps. `Operation::ReserveFile` checks the limits and yields an id. [`FileRequest::Write`] and
//! [`FileRequest::Finish`] transfer the bytes, which never enter the log. `Operation::PostFile` posts the message, once
//! a majority has the file.

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::model::Notice;
use crate::types::{Blob, FileId, Span};
use crate::util::text::percent::percent_encode;

/// The start of the HTTP path of every file.
pub(crate) const FILES_PATH: &str = "/api/v1/files/";

/// A file as its message describes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Attachment {
    pub id: FileId,
    /// The uploader's name for the file. Admission reduces it to a single, printable path component.
    pub name: String,
    /// The size in bytes.
    pub size: u64,
    /// The media type, which a server has derived from the file's first bytes.
    pub media_type: String,
    /// The width and height in pixels, if the file is a raster image and they could be read.
    pub dimensions: Option<(u32, u32)>,
}

impl Attachment {
    /// Returns the path at which every server's HTTP port serves the file.
    #[must_use]
    pub fn path(&self) -> String {
        format!("{FILES_PATH}{}/{}", self.id, self.percent_encoded_name())
    }

    pub(crate) fn percent_encoded_name(&self) -> String {
        percent_encode(&self.name)
    }
}

/// A message with a file.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct FileMessage<'a> {
    /// What the author wrote. It may be empty.
    pub notice: Notice<'a>,
    pub attachment: Attachment,
    /// The file's URL at the server that sent the event. Empty if that server has no HTTP port. It is not in the log.
    pub url: String,
}

impl FileMessage<'_> {
    /// Returns the message with the file's name, size and URL as text, for clients that do not know files.
    #[must_use]
    pub fn text_form(&self) -> Notice<'static> {
        let Attachment { name, size, .. } = &self.attachment;
        let mut notice = self.notice.by_ref().into_owned();
        let space = if notice.text.is_empty() { "" } else { " " };
        let mut text = format!("{}{space}[file: {name}, {}]", notice.text, format_bytes(*size));
        if notice.link.is_empty() {
            notice.link = self.url.clone().into();
        } else if !self.url.is_empty() {
            text = format!("{text} {}", self.url);
        }
        Notice { text: text.into(), ..notice }
    }

    /// Converts the message to one that owns its strings.
    #[must_use]
    pub fn into_owned(self) -> FileMessage<'static> {
        FileMessage { notice: self.notice.into_owned(), attachment: self.attachment, url: self.url }
    }
}

/// Formats a size for people, such as "1.5 MiB".
pub(crate) fn format_bytes(bytes: u64) -> String {
    let units = [("TiB", 1u64 << 40), ("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)];
    match units.into_iter().find(|(_, size)| bytes >= *size) {
        Some((unit, size)) if bytes.is_multiple_of(size) => format!("{} {unit}", bytes / size),
        Some((unit, size)) => format!("{:.1} {unit}", bytes as f64 / size as f64),
        None => format!("{bytes} B"),
    }
}

/// A SHA-256 hash of a piece of a file, or of the hashes of all its pieces.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FileHash(pub [u8; 32]);

/// What a server knows about a file once it has all its bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FileContent {
    pub size: u64,
    /// Identifies the bytes. Two copies are equal if their hashes are, even if other versions derived other media types.
    pub hash: FileHash,
    /// At most `limits::MEDIA_TYPE_BYTES_MAX` long.
    pub media_type: String,
    pub dimensions: Option<(u32, u32)>,
}

impl FileContent {
    pub(crate) fn attachment(&self, id: FileId, name: &str) -> Attachment {
        let (size, media_type, dimensions) = (self.size, self.media_type.clone(), self.dimensions);
        Attachment { id, name: name.to_owned(), size, media_type, dimensions }
    }

    /// Returns the number of pieces. All but the last have `limits::FILE_PIECE_BYTES`, and an empty file has none.
    pub(crate) fn pieces(&self) -> u64 {
        self.size.div_ceil(limits::FILE_PIECE_BYTES)
    }
}

/// The cluster-wide limits of files. Sizes are in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FileLimits {
    /// The maximum size of one file. 0 turns uploads off.
    pub size_max: u64,
    /// The maximum size of all files of one user.
    pub user_quota: u64,
    /// The maximum size of all files.
    pub total_quota: u64,
    /// How long a file is kept, on the log's monotonic clock. `None` keeps it as long as its message.
    pub retention: Option<Span>,
    /// How long an upload may be idle before it is abandoned. Always `limits::FILE_UPLOAD_TIMEOUT`, except in tests.
    pub upload_timeout: Span,
}

impl Default for FileLimits {
    fn default() -> FileLimits {
        FileLimits {
            size_max: limits::FILE_BYTES_DEFAULT,
            user_quota: limits::FILE_USER_QUOTA_DEFAULT,
            total_quota: limits::FILE_TOTAL_QUOTA_DEFAULT,
            retention: None,
            upload_timeout: limits::FILE_UPLOAD_TIMEOUT,
        }
    }
}

/// A step of an upload or a download. Each has one response, or is rejected. Only the key that reserved a file may
/// upload it, on any connection and to any server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum FileRequest {
    /// Writes at most `limits::FILE_PIECE_BYTES` of a reserved file. Bytes that the server already has are skipped. At
    /// most `limits::FILE_WINDOW_BYTES`, in at most `limits::FILE_WRITES_MAX` requests, may be unanswered. The response
    /// is `Written` or `Expected`.
    Write { file: FileId, offset: u64, bytes: Blob },
    /// Ends an upload at `size` bytes, and waits for a majority to have it. The response is `Stored`, `Replicating` or
    /// `Expected`. It is also the first request on a new connection, to learn where to continue.
    Finish { file: FileId, size: u64 },
    /// Describes a posted file. The response is `Info`.
    Info { file: FileId },
    /// Reads a posted file from `offset`: at most `length` bytes, and not beyond the next multiple of
    /// `limits::FILE_PIECE_BYTES`. Reads beyond `limits::FILE_READS_PER_CLIENT_MAX` wait on a native connection, and are
    /// rejected on others. The response is `Data`.
    Read { file: FileId, offset: u64, length: u32 },
}

impl FileRequest {
    #[must_use]
    pub fn file(&self) -> FileId {
        let (FileRequest::Write { file, .. }
        | FileRequest::Finish { file, .. }
        | FileRequest::Info { file }
        | FileRequest::Read { file, .. }) = self;
        *file
    }
}

/// The result of a [`FileRequest`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum FileResponse {
    /// The server has the bytes up to `offset`, which is the end of the request's bytes. They are not durable yet.
    Written {
        offset: u64,
    },
    /// The server lacks the bytes from `offset` on. The client must continue there.
    Expected {
        offset: u64,
    },
    /// This server has the whole file, but a majority does not yet. The client must repeat `Finish`. `copied` grows as
    /// long as other servers are copying the file.
    Replicating {
        copied: u64,
    },
    /// A majority has the file. The client sets the name, and posts the attachment.
    Stored(Attachment),
    Info(Attachment),
    /// Verified bytes of the file, possibly fewer than requested. Empty only if the request's length is 0 or its offset is
    /// at or beyond the end.
    Data {
        offset: u64,
        bytes: Blob,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_form_has_name_size_and_url() {
        let attachment = Attachment { id: FileId(7), name: "a b/日.log".into(), size: 1536, ..Attachment::default() };
        assert_eq!(attachment.path(), "/api/v1/files/7/a%20b%2F%E6%97%A5.log");
        let plain = |text: &'static str, link: &'static str, url: &str| {
            let notice = Notice { text: text.into(), link: link.into(), ..Notice::default() };
            let attachment = Attachment { name: "a.log".into(), ..attachment.clone() };
            FileMessage { notice, attachment, url: url.to_owned() }.text_form().plain()
        };
        assert_eq!(plain("", "", ""), "[file: a.log, 1.5 KiB]");
        assert_eq!(plain("failed", "", "http://a/f"), "failed [file: a.log, 1.5 KiB] http://a/f");
        assert_eq!(plain("failed", "http://b/", "http://a/f"), "failed [file: a.log, 1.5 KiB] http://a/f http://b/");
    }
}

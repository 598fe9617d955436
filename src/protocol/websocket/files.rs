//! Files in the WebSocket protocol: the JSON form of an attachment, and the binary messages that carry the bytes.

use serde::{Deserialize, Serialize};

use super::frame;
use crate::model::{Attachment, FileMessage, FileRequest, Request};
use crate::types::{Blob, FileId};

/// The first byte of a client's binary message. The request's id, the file and the offset follow as big-endian `u64`,
/// and then the bytes.
const WRITE: u8 = 1;
/// The first byte of a server's binary message. The request's id and the offset follow, and then the bytes.
const DATA: u8 = 2;

#[derive(Serialize, Deserialize)]
pub(super) struct AttachmentJson {
    id: FileId,
    name: String,
    size: u64,
    #[serde(rename = "type")]
    media_type: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    width: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    height: Option<u32>,
}

impl From<&Attachment> for AttachmentJson {
    fn from(attachment: &Attachment) -> AttachmentJson {
        let Attachment { id, name, size, media_type, dimensions } = attachment.clone();
        let (width, height) = dimensions.unzip();
        AttachmentJson { id, name, size, media_type, width, height }
    }
}

impl From<AttachmentJson> for Attachment {
    fn from(AttachmentJson { id, name, size, media_type, width, height }: AttachmentJson) -> Attachment {
        Attachment { id, name, size, media_type, dimensions: width.zip(height) }
    }
}

/// The attachment of a message. `text` and `link` are the author's, because the message has those of the text form.
#[derive(Serialize)]
pub(super) struct PostedFileJson<'a> {
    #[serde(flatten)]
    file: AttachmentJson,
    url: &'a str,
    text: &'a str,
    link: &'a str,
}

impl<'a> From<&'a FileMessage<'_>> for PostedFileJson<'a> {
    fn from(FileMessage { notice, attachment, url }: &'a FileMessage<'_>) -> PostedFileJson<'a> {
        PostedFileJson { file: attachment.into(), url, text: &notice.text, link: &notice.link }
    }
}

/// Decodes a binary message. Returns `None` unless it is a write.
pub(crate) fn read_write(message: &[u8]) -> Option<Request> {
    let (id, rest) = message.strip_prefix(&[WRITE])?.split_first_chunk()?;
    let (file, rest) = rest.split_first_chunk()?;
    let (offset, bytes) = rest.split_first_chunk()?;
    let [id, file, offset] = [*id, *file, *offset].map(u64::from_be_bytes);
    let request = FileRequest::Write { file: FileId(file), offset, bytes: Blob::new(bytes) };
    Some(Request::File { id, request })
}

/// Appends the response to a read.
pub(super) fn encode_data(id: u64, offset: u64, bytes: &[u8], out: &mut Vec<u8>) {
    frame::binary(&[&[DATA], &id.to_be_bytes(), &offset.to_be_bytes(), bytes], out);
}

//! What a server posts on behalf of clients that have no outbox, such as HTTP clients.

use std::ops::Deref;
use std::sync::Arc;

use super::presentation::Presentation;
use super::{IdempotencyKey, KeySecret, Notice, Operation, Report};
use crate::types::{Blob, Origin, RoomId};

/// A message from a client that has no outbox. Its room is created if it does not exist.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ProxyMessage {
    /// The author name shown in the room.
    pub author: &'static str,
    pub room: String,
    pub notice: Notice<'static>,
    /// The alerts that the notice describes, or its version, if it comes from a webhook.
    pub report: Option<Box<Report>>,
    /// The idempotency key. Messages with the same key are posted only once, regardless of which server receives them.
    pub dedup: Option<IdempotencyKey>,
    /// The key that the client authenticated with. The name of its account is used as the author. All zeros if the
    /// client was authorized without an account.
    pub key: KeySecret,
    /// The network that the client connected from, used for the quota on rooms that an account creates. For a cluster
    /// token, this is a synthetic value derived from the token.
    pub origin: Origin,
}

impl ProxyMessage {
    /// Returns the operation that posts this message to `room`. A notice that has only text is sent as a plain message.
    /// `is_plain` forces a plain message, for clusters with older servers that cannot apply notices.
    pub(crate) fn to_operation(&self, room: RoomId, is_plain: bool) -> Operation<'static> {
        let (notice, dedup) = (&self.notice, self.dedup);
        let is_text = Notice { text: "".into(), ..notice.by_ref() } == Notice::default();
        if is_plain || is_text {
            Operation::Post { room, text: notice.plain().into(), dedup }
        } else if let Some(report) = self.report.clone() {
            Operation::Report { room, notice: notice.clone().into(), report, dedup }
        } else {
            Operation::Notify { room, notice: notice.clone().into(), dedup }
        }
    }
}

/// A [`ProxyMessage`], and what only ntfy clients show of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PresentedMessage {
    pub(crate) message: ProxyMessage,
    pub(crate) presentation: Option<Arc<Presentation>>,
}

impl PresentedMessage {
    pub(crate) fn presentation_bytes(&self) -> usize {
        self.presentation.as_deref().map_or(0, Presentation::size_bound)
    }

    /// Adds the presentation to the operation that posts this message.
    pub(crate) fn present(&self, post: Operation<'static>) -> Operation<'static> {
        match self.presentation.clone() {
            Some(presentation) => Operation::Presented { post: post.into(), presentation },
            None => post,
        }
    }
}

impl From<ProxyMessage> for PresentedMessage {
    fn from(message: ProxyMessage) -> PresentedMessage {
        PresentedMessage { message, presentation: None }
    }
}

impl Deref for PresentedMessage {
    type Target = ProxyMessage;

    fn deref(&self) -> &ProxyMessage {
        &self.message
    }
}

/// What a client without an outbox does to upload a file. At any time, the client may get `Response::Refused` or the
/// acknowledgment of its message, which ends the upload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum UploadStep {
    /// The client must then wait for the acknowledgment `Outcome::Reserved`.
    Start(Box<PresentedMessage>, NewFile),
    /// The next bytes. At most `limits::FILE_WINDOW_BYTES` may be unconfirmed by `FileResponse::Written`.
    Write(Blob),
    /// Posts the message once the file is durable.
    Finish,
    /// Abandons the upload, unless its message has been submitted.
    Cancel,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NewFile {
    /// If this is empty, the name is derived from the media type.
    pub name: String,
    pub size: Option<u64>,
}

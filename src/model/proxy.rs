//! What a server posts on behalf of clients that have no outbox, such as HTTP clients.

use std::ops::Deref;
use std::sync::Arc;

use super::messages::presentation::Presentation;
use super::{
    AlertChange, Amendment, Extensions, IdempotencyKey, KeySecret, Name, Notice, Operation, OperationExtras, Ping,
    Report,
};
use crate::types::{Blob, MessageRef, Origin, RoomId};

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

/// What a proxy session submits in place of a [`ProxyMessage`], which then supplies only the room and the credential.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum ProxyOperation {
    Ping(Ping),
    /// The client has looked up the room, because a change must not create one.
    ConfigureAlerts(RoomId, AlertChange),
    Amend(MessageRef, Amendment<'static>),
}

impl ProxyOperation {
    pub(crate) fn to_operation(&self, room: RoomId) -> Operation<'static> {
        match self.clone() {
            ProxyOperation::Ping(ping) => Operation::Ping { room, ping: ping.into() },
            ProxyOperation::ConfigureAlerts(_, change) => Operation::ConfigureAlerts { room, change: change.into() },
            ProxyOperation::Amend(MessageRef { seq, .. }, amendment) => Operation::Amend { room, seq, amendment },
        }
    }

    /// Returns the room if the client has looked it up.
    pub(crate) fn room(&self) -> Option<RoomId> {
        match *self {
            ProxyOperation::Ping(_) => None,
            ProxyOperation::ConfigureAlerts(room, _) | ProxyOperation::Amend(MessageRef { room, .. }, _) => Some(room),
        }
    }
}

/// A [`ProxyMessage`] with the parts that were added after that struct was released.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Submission {
    pub(crate) message: ProxyMessage,
    /// What only ntfy clients show of the message.
    pub(crate) presentation: Option<Arc<Presentation>>,
    pub(crate) operation: Option<Box<ProxyOperation>>,
    /// The room's name, and the room that has it in this server's state, which may be stale. If this is set, the message is
    /// posted as [`Operation::Named`].
    pub(crate) presumed_room: Option<(Name, RoomId)>,
    pub(crate) extensions: Extensions,
}

impl Submission {
    pub(crate) fn of_operation(message: ProxyMessage, operation: ProxyOperation) -> Submission {
        Submission { operation: Some(operation.into()), ..message.into() }
    }

    pub(crate) fn ping(&self) -> Option<&Ping> {
        if let ProxyOperation::Ping(ping) = self.operation.as_deref()? { Some(ping) } else { None }
    }

    /// Returns false for a ping that would fail in a new room, because it cannot create its monitor.
    pub(crate) fn may_create_room(&self) -> bool {
        self.ping().is_none_or(|ping| ping.period_ms().is_some())
    }

    /// Returns the size of everything but the message.
    pub(crate) fn extra_bytes(&self) -> usize {
        self.presentation.as_deref().map_or(0, Presentation::size_bound)
            + self.operation.as_ref().map_or(0, |operation| operation.to_operation(RoomId::default()).text_bytes())
    }

    /// Adds the presentation to the operation that posts this message.
    pub(crate) fn present(&self, post: Operation<'static>) -> Operation<'static> {
        post.wrap(OperationExtras { presentation: self.presentation.clone(), ..OperationExtras::default() })
    }
}

impl From<ProxyMessage> for Submission {
    fn from(message: ProxyMessage) -> Submission {
        Submission {
            message,
            presentation: None,
            operation: None,
            presumed_room: None,
            extensions: Extensions::default(),
        }
    }
}

impl Deref for Submission {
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
    Start(Box<Submission>, NewFile),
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

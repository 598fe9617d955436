//! The requests that wait until this server has applied everything that is committed.

use std::sync::Arc;

use super::inbox::InboxStart;
use crate::chat::command::{KeyId, OpenCommand};
use crate::model::{
    AccountRequest, EventMark, FileCursor, FileRequest, MemberChange, MessageQuery, MonitorCursor, Request, Search,
    StartAt, UnreadQuery,
};
use crate::node::Caller;
use crate::types::{ConnId, Lamport, LogIndex, Origin, RoomId, Seq, SessionId, Span};

/// How long to wait before retrying a query for which no leader could be confirmed.
pub(in crate::node) const QUERY_RETRY_INTERVAL: Span = Span::from_ms(250);

/// The client that is waiting for the response to an account request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::node) struct AccountCaller {
    pub conn: ConnId,
    pub id: u64,
    /// The client's network. It is copied here because the connection may already be closed when the request is counted
    /// against a rate limit.
    pub origin: Origin,
    /// Identifies the change in the log, so that retries are recognized.
    pub ticket: u64,
}

/// An account request that is deferred until this server has applied all committed entries. Otherwise a lagging server
/// could miss a new password, key, invitation or account.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::node) struct DeferredRequest {
    pub requester: AccountCaller,
    pub request: AccountRequest,
    /// The identity of the connection when the request arrived.
    pub sender: Option<Caller>,
}

/// A query whose response must reflect everything that was committed when it arrived.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::node) enum FreshQuery {
    Lookup {
        id: u64,
        /// The case-folded room name.
        name: Arc<str>,
    },
    Subscribe {
        id: u64,
        room: RoomId,
        from: StartAt,
        ends: bool,
    },
    CheckHistory {
        id: u64,
        mark: EventMark,
    },
    Attach {
        session: SessionId,
        secret: [u8; 16],
    },
    /// A request to open a session that the local state does not authorize. The state may be stale, so the request is
    /// checked again.
    Open(Box<OpenCommand>),
    Identify(KeyId),
    /// A request that waits for the connection's `Identify`.
    AfterIdentify {
        id: u64,
        request: Box<Request>,
    },
    BackupHead {
        id: u64,
    },
    File {
        id: u64,
        request: FileRequest,
    },
    Account(Box<DeferredRequest>),
    ChangeMembers {
        id: u64,
        base: LogIndex,
        change: Box<MemberChange>,
    },
    Alerts {
        id: u64,
        after: (RoomId, Seq),
        /// The digests of the chunks that the client has, if it requests chunks instead of a list.
        known: Option<Box<[u64]>>,
        watch: bool,
    },
    OwnFiles {
        id: u64,
        after: Option<FileCursor>,
    },
    AlertSettings {
        id: u64,
        room: Option<RoomId>,
        after: Option<MonitorCursor>,
    },
    Inbox {
        id: u64,
        from: InboxStart,
        watch: bool,
    },
    Unread {
        id: u64,
        query: UnreadQuery,
    },
    Threads {
        id: u64,
        before: Option<Lamport>,
    },
    NotificationSettings {
        id: u64,
        room: Option<RoomId>,
    },
    Search {
        id: u64,
        search: Box<Search>,
        needs_file: bool,
        before: Option<Lamport>,
    },
    Messages {
        id: u64,
        query: MessageQuery,
    },
    Users {
        id: u64,
        /// A case-folded name.
        after: Arc<str>,
    },
}

impl FreshQuery {
    /// Returns the id of a read that a server with a stale state must reject.
    pub fn read_id(&self) -> Option<u64> {
        match self {
            FreshQuery::Lookup { id, .. }
            | FreshQuery::CheckHistory { id, .. }
            | FreshQuery::File { id, .. }
            | FreshQuery::Alerts { id, .. }
            | FreshQuery::OwnFiles { id, .. }
            | FreshQuery::AlertSettings { id, .. }
            | FreshQuery::Inbox { id, .. }
            | FreshQuery::Unread { id, .. }
            | FreshQuery::Threads { id, .. }
            | FreshQuery::NotificationSettings { id, .. }
            | FreshQuery::Search { id, .. }
            | FreshQuery::Messages { id, .. }
            | FreshQuery::Users { id, .. } => Some(*id),
            // These have rules of their own for a state that is not up to date.
            FreshQuery::Subscribe { .. }
            | FreshQuery::Attach { .. }
            | FreshQuery::Open(_)
            | FreshQuery::Identify(_)
            | FreshQuery::AfterIdentify { .. }
            | FreshQuery::BackupHead { .. }
            | FreshQuery::Account(_)
            | FreshQuery::ChangeMembers { .. } => None,
        }
    }
}

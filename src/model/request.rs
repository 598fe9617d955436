//! Requests from a client to a server.

use super::{
    AccountRequest, BackupRequest, EventMark, FileCursor, FileRequest, InboxFilter, KeySecret, MemberChange,
    MessageQuery, Search, SequencedOperation, UnreadQuery,
};
use crate::types::{Lamport, LogIndex, Position, RoomId, Seq, ServerId, SessionId};

/// A client request. If the request has an `id`, the response carries the same `id`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Request {
    /// The first request on every connection. The response is `Welcome`, or `Fatal` followed by a disconnect. `agent`
    /// is the user agent (program and version), used for logging.
    Hello { agent: String },
    /// Opens a session. The response is `Opened` or `OpenRefused`, and is sent once the log entry is applied. Repeating
    /// the request with the same `secret`, on any server, returns the same session. `name` is reserved for the client
    /// key `key` while the session holds it. `is_guess` means that `name` is a default rather than the user's choice,
    /// so the server may use the account's name instead.
    Open { name: String, key: [u8; 32], secret: [u8; 16], lamport: Lamport, is_guess: bool },
    /// Resumes a session on a new connection. The response is `Opened` or `OpenRefused`.
    Attach { session: SessionId, secret: [u8; 16] },
    /// Submits an operation. It is acknowledged in `Acks` once applied.
    Act(SequencedOperation<'static>),
    /// Looks up a room by name. The response is `Room`. If `fresh` is true, the response must reflect everything that
    /// was committed when the server received the request.
    Lookup { id: u64, name: String, fresh: bool },
    /// Lists the rooms with an id above `after`. The response is `Rooms`.
    Rooms { id: u64, after: RoomId },
    /// Lists the caller's private rooms and the rooms in which the caller has a read marker. The response is `Rooms`,
    /// newest first.
    OwnRooms { id: u64 },
    /// Advances the caller's read marker to message `seq`. There is no response.
    Seen { room: RoomId, seq: Seq },
    /// Searches all rooms that the caller may read. `before` is the cursor from the previous page, if any. The response
    /// is `Found`.
    Search { id: u64, search: Search, before: Option<Lamport> },
    /// Lists the users in a room. The response is `Who`.
    Who { id: u64, room: RoomId },
    /// Streams a room's events: `Subscribed`, then the events, then `End` unless `until` is `Forever`. A connection has
    /// at most one subscription per room; a new one replaces the old one. A start beyond the end of the room is rejected
    /// with `HistoryChanged`, unless `until` is `Here`.
    Subscribe { id: u64, room: RoomId, from: StartAt, until: StopAt },
    /// Cancels a subscription. Events already in flight may still arrive.
    Unsubscribe { room: RoomId },
    /// Requests the cluster's id and servers. The response is `Cluster`, and is sent again whenever they may have changed.
    WatchCluster,
    /// Checks that the log still has an event. The response is `HistoryChecked`, or `Refused` with `Busy` if that needs a
    /// quorum and there is none.
    CheckHistory { id: u64, mark: EventMark },
    /// Requests this server's status. The response is `Status`.
    Status { id: u64 },
    /// The response is `Pong`.
    Ping { id: u64 },
    /// Requests the resource usage of the server process. The response is `Usage`.
    Usage { id: u64 },
    /// Requests this server's cluster history since `since_ms` (Unix time in milliseconds). The response is
    /// `Response::Past`.
    Past { id: u64, since_ms: u64 },
    /// Requests a leadership transfer from this server to `to`. The response is `Done` once the transfer has started.
    HandOver { id: u64, to: ServerId },
    /// Lists the members of the cluster. The response is `Members`.
    Members { id: u64 },
    /// Changes the membership whose entry has the index `base`, which is ignored for a join. The response is
    /// `MembersChanged`, and is sent once the change is committed.
    ChangeMembers { id: u64, base: LogIndex, change: Box<MemberChange> },
    /// Authenticates the connection with `key`, without opening a session. The response is another `Welcome`, which
    /// includes the cluster details that the key is allowed to see.
    Identify { key: KeySecret },
    /// An account request. The response is `Account`. `once` is a random idempotency key. A retry with the same value,
    /// on any server, returns the original result instead of being executed again.
    Account { id: u64, once: u64, ask: Box<AccountRequest> },
    /// Lists the open alerts that the caller may read, in order of room id and `first_seq`, starting after the given
    /// pair. The response is `Alerts`. With `watch`, the server sends one `Changed` when the list may have changed.
    Alerts { id: u64, after: (RoomId, Seq), watch: bool },
    /// Reads the caller's inbox. The response is `Inbox`. `Position` and `AfterSeq` start at the oldest item. With
    /// `watch`, the last page is followed by one `Changed` when there may be new items.
    Inbox { id: u64, from: StartAt, watch: bool },
    /// Requests the caller's notification settings, and the escalation of `room`. The response is
    /// `NotificationSettings`.
    NotificationSettings { id: u64, room: Option<RoomId> },
    /// Copies a part of the log. The connection must have proved the cluster secret. The response is `Backup`.
    Backup { id: u64, request: BackupRequest },
    /// Uploads or downloads a part of a file. The response is `File`.
    File { id: u64, request: FileRequest },
    /// Reads selected messages of a room. The response is `Messages`. A connection may have one such request at a time.
    Messages { id: u64, query: MessageQuery },
    /// Lists the accounts whose name sorts after `after`, except suspended ones. The response is `Users`.
    Users { id: u64, after: String },
    /// Like `Alerts`, for a client that has the chunks with the digests `known`. The response is `AlertChunks`.
    AlertChunks { id: u64, after: (RoomId, Seq), known: Vec<u64>, watch: bool },
    /// Lists the files of the caller's account. The response is `OwnFiles`.
    OwnFiles { id: u64, after: Option<FileCursor> },
    /// Like `Rooms`, but may omit the rooms that are not in `include` and had no event at this server in the last
    /// `within_ms` milliseconds.
    ChangedRooms { id: u64, after: RoomId, within_ms: u64, include: Vec<RoomId> },
    /// Requests the alert settings of `room`, or without one, the monitors of all rooms that the caller may read. `after`
    /// is the `more` of the previous page. The response is `AlertSettings`.
    AlertSettings { id: u64, room: Option<RoomId>, after: Option<(RoomId, String)> },
    /// Like `Search`, but finds only messages with a file.
    SearchFiles { id: u64, search: Search, before: Option<Lamport> },
    /// Like `Users`, for the accounts with these names.
    Profiles { id: u64, names: Vec<String> },
    /// Signals that the session's user is typing in a room, or in one of its threads. There is no response.
    Typing { room: RoomId, thread: Option<Seq> },
    /// Selects the one room for which the connection receives `Typing`. There is no response.
    WatchTyping { room: Option<RoomId> },
    /// Like `Seen`, for a client that hides the replies that stay in their threads. Those that have notified the caller
    /// remain unread.
    SeenInTimeline { room: RoomId, seq: Seq },
    /// Makes this server send a test to an endpoint, or without a name to the outage endpoint. Only for administrators. The
    /// response is `Done` if the service has accepted it.
    TestEndpoint { id: u64, name: String, recipient: String },
    /// Lists what the caller's account has not read. The response is `Unread`.
    Unread { id: u64, query: UnreadQuery },
    /// Like `Inbox`, but the newest item comes first, and the page's cursor is the next `before`.
    EarlierInbox { id: u64, filter: InboxFilter },
    /// Tells the server of a scheduled backup's result, or of a server of another cluster. The connection must have proved
    /// the cluster secret. The response is `Done`.
    Report { id: u64, report: Box<super::OperatorReport> },
    /// Lists the threads that the caller's account follows. `before` is the `more` of the previous page. The response is
    /// `Threads`. Requires feature level 10.
    Threads { id: u64, before: Option<Lamport> },
    /// Offers a post for the session that the next `Open` requests, so that both share a commit. It follows `Identify`. If
    /// the post is applied, `Opened` has `last` 1 and is followed by `Acks`. If `last` is 0, the post is never applied while
    /// the session exists. A server that declines it at once responds with `Refused`. Requires feature level 10.
    FirstPost { id: u64, post: Box<FirstPostRequest> },
}

/// The content of [`Request::FirstPost`]. Only this crate's client creates it.
#[derive(Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct FirstPostRequest {
    /// As in `Open`.
    pub(crate) secret: [u8; 16],
    /// As in `Open`.
    pub(crate) is_guess: bool,
    /// Whether to decline the post if the connection's key belongs to no account.
    pub(crate) requires_account: bool,
    /// A post with its room's name. Its user and its Lamport time are those of `Open`, and its ids are ignored.
    pub(crate) operation: SequencedOperation<'static>,
}

impl std::fmt::Debug for FirstPostRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("FirstPostRequest").field("operation", &self.operation).finish_non_exhaustive()
    }
}

/// Where a subscription starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum StartAt {
    Position(Position),
    /// After the message with this number. `Seq(0)` is the start of the room.
    AfterSeq(Seq),
    /// This many messages before the end of the room's history.
    Last(u32),
    /// At the first event after this Lamport time. With `After`, `Time` and `Ago`, the client is not told about events
    /// that retention has removed.
    After(Lamport),
    /// At the first event since this Unix time in milliseconds.
    Time(u64),
    /// This many milliseconds ago, by the server's clock.
    Ago(u64),
}

/// Where a subscription ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum StopAt {
    /// Never: the subscription keeps following the room.
    Forever,
    /// At the last event that was committed in the cluster when the server received the request. If there is no quorum,
    /// the subscription ends at the last event that this server has.
    Now,
    /// At the last event that this server has.
    Here,
}

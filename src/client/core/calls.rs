//! The inputs and outputs of the client core: calls from the application, connection events, and events for the
//! application. They are plain values, so the same core runs over a socket and over a simulated network.

use std::fmt;

use super::files::{FileCall, FileEvent};
use super::notifications::{NotificationEvent, NotificationQuery};
use super::resume::{HistoryChange, ResumePoint};
pub use super::ticket::{DeliveryStatus, Ticket};
use crate::chat::admission;
use crate::model::{
    AccountRequest, AccountResponse, ClusterInfo, ErrorCode, FileCursor, Folding, Hits, MessagePage, MessageQuery,
    Name, Operation, Outcome, OwnFiles, OwnMessages, Request, Response, RoomEvent, RoomInfo, Search, ServerAddress,
    StartAt, StatusRow, StopAt, UserInfo,
};
use crate::types::{ClientSeq, Lamport, Position, RoomId, Seq, ServerId, SessionId, Span, Tick};

/// How a client finds the cluster and identifies itself.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Options {
    /// Server addresses, as `host:port`.
    pub servers: Vec<String>,
    /// Whether to try `servers` first and in the given order, as when the user listed them explicitly. Otherwise
    /// servers are tried in random order.
    pub in_order: bool,
    /// Whether to connect only to `servers` and ignore servers discovered from the cluster.
    pub only: bool,
    /// The session's user name.
    pub name: String,
    /// Whether `name` is only a default. If so and `key` belongs to an account, the account's name is used instead.
    pub is_guess: bool,
    /// The client's key, which proves ownership of the name. All zeros means no key.
    pub key: [u8; 32],
    /// Whether to always authenticate with `key` during the handshake, even if the cluster allows guests.
    pub shows_key: bool,
    /// A random secret that authenticates the session when it moves to another server.
    pub secret: [u8; 16],
    /// The user agent (program and version), for the server logs.
    pub agent: String,
}

impl fmt::Debug for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options")
            .field("servers", &self.servers)
            .field("name", &self.name)
            .field("agent", &self.agent)
            .finish_non_exhaustive()
    }
}

/// Normalizes a user name. An invalid name is left unchanged, for the server to reject.
#[must_use]
pub fn user_name(text: &str) -> Name {
    admission::fold_user(text).unwrap_or_else(|_| text.into())
}

/// Like [`user_name`], for a room name.
#[must_use]
pub fn room_name(text: &str) -> Name {
    admission::fold_room(text).unwrap_or_else(|_| text.into())
}

/// A query from the application. If the connection is lost before the response arrives, it is resent on the next one.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Query {
    /// Look up a room by name.
    Lookup {
        /// The room's name.
        name: String,
        /// If true, the response must reflect everything that was committed before the query arrived.
        fresh: bool,
    },
    /// List the rooms.
    Rooms,
    /// List the user's rooms that are not public.
    OwnRooms,
    /// List the users in a room.
    Who {
        /// The room.
        room: RoomId,
    },
    /// Search messages.
    Search {
        /// The search criteria.
        search: Search,
        /// Where the previous page ended. Only earlier messages are returned.
        before: Option<Lamport>,
    },
    /// Get the server's status.
    Status,
    /// Measure the round-trip time.
    Ping,
    /// An account request.
    Account(AccountRequest),
    /// A query about alerts or notifications.
    Notifications(NotificationQuery),
    /// Read selected messages. Each page is an [`Event::Messages`].
    Messages(MessageQuery),
    /// List the users who have an account. Each page is an [`Event::Users`].
    Users {
        /// Only names that sort after this one are listed.
        after: String,
    },
    /// List one page of the account's files. The result is an [`Event::OwnFiles`].
    OwnFiles(Option<FileCursor>),
}

/// A call from the application.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Call {
    /// Open the session now, to find out whether the name is available. Otherwise the first operation opens it.
    Open,
    /// Open the session under this name, after the previous name was rejected.
    OpenAs(String),
    /// Submit an operation. Operations are applied in order.
    Submit {
        /// Identifies the operation in events.
        ticket: Ticket,
        /// The operation.
        act: Operation<'static>,
        /// Emit [`Event::TimedOut`] if it is not acknowledged by this time.
        deadline: Option<Tick>,
    },
    /// Send a query.
    Ask {
        /// Identifies the query in events.
        ticket: Ticket,
        /// The query.
        question: Query,
    },
    /// Subscribe to a room, replacing any earlier subscription to it.
    Subscribe {
        /// The room.
        room: RoomId,
        /// Where to start.
        from: StartAt,
        /// Where to end.
        until: StopAt,
        /// Whether to accept possibly stale events from a server without a quorum.
        stale: bool,
    },
    /// Continue a subscription that [`Event::HistoryChanged`] has ended, in the room that now has its name.
    Resume(RoomId, ResumePoint),
    /// End the subscription to a room.
    Unsubscribe(RoomId),
    /// Mark the messages up to this number as read.
    Seen(RoomId, Seq),
    /// Start, continue or cancel the transfer of a file.
    File(FileCall),
    /// Close the session and the connection once everything is acknowledged. [`Event::Closed`] follows within
    /// `limits::CLIENT_CLOSE_TIMEOUT`, plus a few round trips.
    Close,
}

/// An input to the client core.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Input {
    /// The requested connection is established.
    Connected,
    /// The connection attempt failed, with the reason.
    ConnectFailed(String),
    /// The connection was lost, with the reason.
    Lost(String),
    /// Some bytes arrived, but not yet a complete response. This shows that the server is alive.
    Heard,
    /// A response from the server.
    Answer(Response),
    /// The application has stopped (`true`) or resumed (`false`) consuming events. The I/O layer does not read from the
    /// connection in between.
    Held(bool),
    /// The deadline has passed.
    Timer,
    /// A call from the application.
    Call(Call),
}

/// An action for the I/O layer to perform.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Output {
    /// Connect to this address. No other connection is open at this point.
    Connect {
        /// `host:port`.
        address: String,
    },
    /// Send this on the connection.
    Send(Request),
    /// Close the connection or abort the attempt. The I/O layer must not deliver any more input from that connection.
    Disconnect,
    /// Pass this event to the application.
    Event(Event),
}

/// An event for the application.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Event {
    /// The handshake with a server completed.
    Connected {
        /// The server's id.
        server: ServerId,
        /// The server's address.
        address: String,
        /// The cluster's name.
        cluster: String,
        /// All servers.
        servers: Vec<ServerAddress>,
        /// The leader, if the server knows it.
        leader: Option<ServerId>,
        /// Whether the server has a quorum.
        quorum: bool,
        /// The maximum size of a message text, in bytes.
        message_bytes_max: u32,
    },
    /// The server redirected the client to a leader that `Options::only` does not allow it to connect to.
    Elsewhere {
        /// The leader.
        leader: ServerAddress,
    },
    /// An established connection was lost.
    Disconnected {
        /// The server's address.
        address: String,
        /// The cause.
        reason: String,
    },
    /// A connection attempt failed.
    Unreachable {
        /// The server's address.
        address: String,
        /// The cause.
        reason: String,
    },
    /// No reachable server has a quorum. Commands stay queued.
    NoQuorum,
    /// The quorum is restored.
    QuorumBack,
    /// The leader has changed. `None` if it is unknown.
    Leader(Option<ServerId>),
    /// The session is open on this connection.
    Opened {
        /// The session.
        session: SessionId,
        /// The session's name, as the cluster stores it.
        name: String,
        /// Whether this is the client's first session, or differs from its previous one.
        new: bool,
    },
    /// The session cannot be opened. Nothing is sent until [`Call::OpenAs`].
    OpenRefused {
        /// The error code.
        code: ErrorCode,
        /// The error message.
        text: String,
    },
    /// The session has expired. Operations that were never sent move to a new session.
    Expired,
    /// The user was added to this room, or it is a direct conversation that another user has just started.
    Invited(RoomInfo),
    /// The response to an account request.
    Account {
        /// The request's ticket.
        ticket: Ticket,
        /// The response.
        told: AccountResponse,
    },
    /// The outcome of an operation. Outcomes arrive in submission order.
    Done {
        /// The operation's ticket.
        ticket: Ticket,
        /// Its session.
        session: SessionId,
        /// Its sequence number in the session.
        seq: ClientSeq,
        /// Its outcome.
        outcome: Outcome,
    },
    /// The operation was sent, but the session expired and its outcome is unknown. It is never resent.
    Unknown {
        /// The operation's ticket.
        ticket: Ticket,
    },
    /// The operation's deadline has passed. An operation that was already sent stays in the outbox and may still be
    /// applied. An unsent one is dropped.
    TimedOut {
        /// The operation's ticket.
        ticket: Ticket,
        /// Whether it was sent.
        fate: DeliveryStatus,
    },
    /// An event in a subscribed room. Each is delivered once, in order.
    Item(RoomEvent<'static>),
    /// Precedes the `Item` with this Lamport time, and names the message that it replaces by id, resolves or deletes. It may repeat.
    Identity { room: RoomId, event: Lamport, message: Folding },
    /// A range of events in a subscribed room is permanently unavailable.
    Gap {
        /// The room.
        room: RoomId,
        /// The first and last missing positions. The first is 0 if it can no longer be determined.
        positions: (Position, Position),
        /// The first and last missing message numbers. If the gap contains no messages, the last is less than the
        /// first.
        seqs: (Seq, Seq),
    },
    /// A subscription has reached its end.
    End {
        /// The room.
        room: RoomId,
        /// False if the subscription asked for up-to-date events but the server had no quorum to confirm them.
        fresh: bool,
    },
    /// A subscription was rejected.
    SubscribeRefused {
        /// The room.
        room: RoomId,
        /// The error code.
        code: ErrorCode,
        /// The error message.
        text: String,
    },
    /// The response to a lookup.
    Room {
        /// The query's ticket.
        ticket: Ticket,
        /// The room, if it exists.
        room: Option<RoomInfo>,
        /// False if the query asked for an up-to-date result but the server had no quorum to confirm it.
        fresh: bool,
    },
    /// A page of the room list.
    Rooms {
        /// The query's ticket.
        ticket: Ticket,
        /// The rooms, sorted by id.
        rooms: Vec<RoomInfo>,
        /// Whether another page follows.
        more: bool,
    },
    /// The users in a room.
    Who {
        /// The query's ticket.
        ticket: Ticket,
        /// The names of the users who are online, sorted.
        users: Vec<String>,
        /// The names of the members who are currently offline.
        away: Vec<String>,
    },
    /// Search results.
    Found {
        /// The query's ticket.
        ticket: Ticket,
        /// The hits, newest first.
        hits: Hits,
    },
    /// The server's status.
    Status {
        /// The query's ticket.
        ticket: Ticket,
        /// The status of the connected server.
        row: StatusRow,
        /// All servers.
        servers: Vec<ServerAddress>,
        /// The cluster's name.
        cluster: String,
    },
    /// The response to a ping.
    Pong {
        /// The query's ticket.
        ticket: Ticket,
        /// The round-trip time.
        span: Span,
    },
    /// A query was rejected.
    AskRefused {
        /// The query's ticket.
        ticket: Ticket,
        /// The error code.
        code: ErrorCode,
        /// The error message.
        text: String,
    },
    /// A message from the server to show to the user.
    Remark(String),
    /// The response to [`Query::Notifications`], or a notice about a mention.
    Notifications(NotificationEvent),
    /// The cluster's id and servers, after each connect and whenever they may have changed. Older servers send none.
    Cluster(ClusterInfo),
    /// The cluster's history has been replaced, for example by a restore. All subscriptions and the session have ended,
    /// and all room ids are void: look the rooms up again, and use [`Call::Resume`]. Operations that were never sent, and
    /// later ones with an old room id, are rejected with `HistoryChanged`. Inbox queries continue by themselves.
    HistoryChanged(HistoryChange),
    /// An event of an upload or a download.
    File(FileEvent),
    /// A page of selected messages.
    Messages {
        /// The query's ticket.
        ticket: Ticket,
        /// The page. If it has `more`, another follows.
        page: MessagePage,
    },
    /// For the rooms of the next event, the number of own messages after the read marker. They do not count as unread.
    OwnMessages(OwnMessages),
    /// A page of the account's files.
    OwnFiles {
        /// The query's ticket.
        ticket: Ticket,
        /// The files, and the use of the quota.
        page: OwnFiles,
    },
    /// A page of the user directory.
    Users {
        /// The query's ticket.
        ticket: Ticket,
        /// The users, sorted by name.
        users: Vec<UserInfo>,
        /// Whether another page follows.
        more: bool,
    },
    /// The client has shut down. This is the last event.
    Closed,
}

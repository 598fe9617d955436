//! Messages from a server to a client.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::messages::replacement::Folding;
use super::{
    AccountResponse, AlertChunks, AlertSettings, AuthMode, BackupResponse, ChangeError, ClusterHistory, ClusterInfo,
    ErrorCode, FileResponse, HistoryCheck, Hits, InboxPage, MemberHealth, MemberList, MemberRole, MessagePage,
    NotificationSettings, OpenAlert, OwnFiles, Privacy, Problem, QuorumJson, QuorumStatus, RoomEvent, RoomRole,
    ServerHealth, Severity, ThreadPage, UnreadPage, UserInfo,
};
use crate::types::{ClientSeq, FeatureLevel, FileId, Lamport, Position, RoomId, Seq, ServerId, SessionId, Usage};

/// The text of the `Fatal` with which a server ends the subscription to a room that was deleted or became unreadable.
pub(crate) const ACCESS_CHANGED: &str = "the read permissions of this connection have changed";

/// The response to a [`Request`](super::Request), with the same `id`, or an unsolicited notification.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Response {
    /// The response to `Hello` and `Identify`. `servers` lists all servers, including this one. `quorum` is whether
    /// this server is in contact with a quorum.
    Welcome {
        cluster: String,
        server: ServerId,
        servers: Vec<ServerAddress>,
        leader: Option<ServerId>,
        quorum: bool,
        /// The maximum size of a message text in bytes.
        message_bytes_max: u32,
        /// The authentication mode, or `None` if the server is from a release without accounts. In any mode other than
        /// `AuthMode::Open`, the other fields omit cluster details until the client authenticates with `Identify`.
        auth: Option<AuthMode>,
    },
    /// The session is open on this connection. `last` is the sequence number of the session's last operation that this
    /// server has applied, and `name` is the session's user name in the replicated state.
    Opened {
        session: SessionId,
        last: ClientSeq,
        name: String,
    },
    OpenRefused {
        code: ErrorCode,
        text: String,
    },
    /// Outcomes of operations, in sequence order except for retries.
    Acks(Vec<Ack>),
    /// Operations from this sequence number on may have been lost. The client must resend them in order.
    Resend {
        from: ClientSeq,
    },
    /// This server does not forward operations (`routing = "redirect"`). The client must send them to the leader.
    Redirect {
        leader: ServerAddress,
    },
    /// Whether this server is in contact with a quorum, and the leader if known. Sent whenever this changes.
    Quorum {
        available: bool,
        leader: Option<ServerId>,
    },
    /// The response to `Lookup`. `fresh` is false only if there is no quorum.
    Room {
        id: u64,
        room: Option<RoomInfo>,
        fresh: bool,
    },
    /// The response to `Rooms`: one page of rooms in id order, and whether more pages follow.
    Rooms {
        id: u64,
        rooms: Vec<RoomInfo>,
        more: bool,
    },
    /// The response to `Who`. `users` lists the users who are connected to any server, sorted by name. `away` lists
    /// disconnected users whose session can still be resumed and, for a private room, all other members.
    Who {
        id: u64,
        users: Vec<String>,
        away: Vec<String>,
    },
    /// The response to `Search`.
    Found {
        id: u64,
        hits: Hits,
    },
    /// The response to `Subscribe`. `fresh` is false only if there is no quorum.
    Subscribed {
        id: u64,
        room: RoomId,
        exists: bool,
        fresh: bool,
    },
    /// The response to `WatchCluster`.
    Cluster(ClusterInfo),
    HistoryChecked {
        id: u64,
        result: HistoryCheck,
    },
    /// The subscription has reached its requested end.
    End {
        room: RoomId,
    },
    /// An event in a subscribed room.
    Item(RoomEvent<'static>),
    /// The response to `Status`: this server's status and the addresses of the servers.
    Status {
        id: u64,
        row: StatusRow,
        servers: Vec<ServerAddress>,
        cluster: String,
    },
    Pong {
        id: u64,
    },
    /// A request was rejected. `id` is 0 if the request had none. The connection stays open.
    Refused {
        id: u64,
        code: ErrorCode,
        text: String,
    },
    /// The server is closing the connection for the given reason.
    Fatal {
        text: String,
    },
    /// Sent in place of requested events that are no longer retained. The subscription continues after them.
    Gap {
        room: RoomId,
        /// The first and last missing position. The first is 0 if this server cannot determine it.
        positions: (Position, Position),
        /// The first and last missing message number. The first is 0 if this server cannot determine it. The last is
        /// always the number of the last message before the next delivered event, so it is less than the first if none
        /// of the missing events is a message.
        seqs: (Seq, Seq),
    },
    Usage {
        id: u64,
        usage: Usage,
    },
    Account {
        id: u64,
        told: AccountResponse,
    },
    Past {
        id: u64,
        past: ClusterHistory,
    },
    Members {
        id: u64,
        list: Box<MemberList>,
    },
    /// The response to `ChangeMembers`: the members after the change, or why it may not have been made.
    MembersChanged {
        id: u64,
        result: Result<Box<MemberList>, ChangeError>,
    },
    /// The request has been carried out or started.
    Done {
        id: u64,
    },
    /// The response to `Alerts`: one page, and whether more follow. `fresh` is false if the server could not confirm
    /// with a quorum that it has the latest state.
    Alerts {
        id: u64,
        alerts: Vec<OpenAlert>,
        more: bool,
        fresh: bool,
    },
    Inbox {
        id: u64,
        page: InboxPage,
    },
    NotificationSettings {
        id: u64,
        settings: NotificationSettings,
    },
    /// The response to `Backup`.
    Backup {
        id: u64,
        response: Box<BackupResponse>,
    },
    /// The response to `File`.
    File {
        id: u64,
        response: Box<FileResponse>,
    },
    /// Something that the client watches may have changed. To keep watching, it must repeat its request.
    Changed(Watched),
    /// A message that the client has just sent mentions users who cannot read its room.
    Unreached {
        room: RoomId,
        users: Vec<String>,
    },
    /// The maximum size of a message text, which `Welcome` has announced, has changed.
    MessageLimit {
        bytes: u32,
    },
    Messages {
        id: u64,
        page: MessagePage,
    },
    /// The response to `Users`: one page, and whether more follow.
    Users {
        id: u64,
        users: Vec<UserInfo>,
        more: bool,
    },
    /// The response to `AlertChunks`.
    AlertChunks {
        id: u64,
        page: AlertChunks,
    },
    /// A `Room` or `Rooms` in whose rooms the caller has posted this many messages after the read marker.
    WithOwnMessages(Box<Response>, OwnMessages),
    /// A user is typing in the room of `WatchTyping`.
    Typing {
        room: RoomId,
        thread: Option<Seq>,
        user: String,
    },
    /// Precedes the `Item` with this Lamport time, and names the message that it replaces by id, resolves or deletes.
    Identity {
        room: RoomId,
        event: Lamport,
        message: Folding,
    },
    /// The response to `OwnFiles`.
    OwnFiles {
        id: u64,
        page: OwnFiles,
    },
    /// The response to `AlertSettings`.
    AlertSettings {
        id: u64,
        settings: Box<AlertSettings>,
    },
    /// A message that the client has just sent has these mentions, without their `@`, which notify no one.
    Unmatched {
        room: RoomId,
        mentions: Vec<String>,
    },
    /// The response to `Unread`.
    Unread {
        id: u64,
        page: UnreadPage,
    },
    /// Precedes the `Done` of a `TestEndpoint` if the service has only queued the test.
    TestQueued {
        id: u64,
    },
    /// The response to `Threads`.
    Threads {
        id: u64,
        page: ThreadPage,
    },
    /// Precedes the acknowledgment of a rejected operation. `text` replaces the message of `code`.
    Explanation {
        seq: ClientSeq,
        code: ErrorCode,
        text: String,
    },
}

/// What a client can watch. The order of variants is part of the native protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Watched {
    Alerts,
    Inbox,
    Unread,
}

/// The acknowledgment of one operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Ack {
    /// The operation's sequence number in its session.
    pub seq: ClientSeq,
    pub outcome: Outcome,
}

/// The result of an operation. The session keeps it until the client has acknowledged it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The message was stored. `time_ms` is the leader's clock, as Unix time in milliseconds.
    Posted {
        room: RoomId,
        seq: Seq,
        position: Position,
        lamport: Lamport,
        time_ms: u64,
    },
    /// The room was created, found or joined. `created` is true if it is new. `position` is the position of the room's
    /// latest event when the operation was applied.
    Room {
        room: RoomId,
        name: Arc<str>,
        topic: Arc<str>,
        position: Position,
        created: bool,
    },
    /// The operation succeeded and has no result value.
    Done,
    Refused(ErrorCode),
    /// The file may be uploaded, with at most `size_max` bytes.
    Reserved {
        file: FileId,
        size_max: u64,
    },
}

/// The address at which clients reach a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ServerAddress {
    pub id: ServerId,
    /// The `host:port` of the server's native protocol listener.
    pub address: String,
    /// The server's configured `ring_position`.
    pub ring: u16,
    /// The port that the server uses for heartbeats. Clients only display it, in the status table.
    pub heartbeat_port: u16,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct RoomInfo {
    pub room: RoomId,
    /// The name as its creator typed it.
    pub name: String,
    pub topic: String,
    /// The number of users present in the room.
    pub members: u32,
    /// The position of the latest event.
    pub position: Position,
    /// The number of the latest message.
    pub seq: Seq,
    pub privacy: Privacy,
    pub is_archived: bool,
    /// The caller's role in the room.
    pub standing: Option<RoomRole>,
    /// The number of messages that the caller has not read, and how many of them mention the caller.
    pub unread: (u64, u64),
}

impl RoomInfo {
    /// Returns the message after which the unread ones are counted.
    pub(crate) fn last_read(&self, own: &OwnMessages) -> Seq {
        Seq(self.seq.0.saturating_sub(self.unread.0).saturating_sub(own.get(&self.room).copied().unwrap_or(0)))
    }
}

/// By room, the number of messages after the read marker that do not count as unread: own and deleted ones.
pub(crate) type OwnMessages = std::collections::BTreeMap<RoomId, u64>;

impl Response {
    pub(crate) fn with_own_messages(self, own: OwnMessages) -> Response {
        if own.is_empty() { self } else { Response::WithOwnMessages(self.into(), own) }
    }

    /// The inverse of `with_own_messages`.
    pub(crate) fn split_own_messages(&self) -> (&Response, &OwnMessages) {
        static NONE: OwnMessages = OwnMessages::new();
        if let Response::WithOwnMessages(response, own) = self { (response, own) } else { (self, &NONE) }
    }
}

/// The status that a server reports about itself.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct StatusRow {
    pub id: ServerId,
    pub role: Role,
    /// The leader as known to this server.
    pub leader: Option<ServerId>,
    pub term: u64,
    pub ring_position: u16,
    pub uptime_ms: u64,
    /// The number of client connections that have sent `Hello`, excluding the caller's.
    pub clients: u64,
    /// The total number of messages ever posted in all rooms.
    pub messages: u64,
    /// The highest log index that the server knows to be committed.
    pub commit: u64,
    pub applied: u64,
    /// The index of the server's last log entry.
    pub last_log: u64,
    /// Whether the server's log or state is inconsistent with the rest of the cluster and needs repair.
    pub repairing: bool,
    /// The `host:port` for clients.
    pub address: String,
    /// The cluster's feature level, as applied by this server.
    pub level: FeatureLevel,
    /// The highest feature level that the server's version supports, or the level at which the server is held.
    pub supports: FeatureLevel,
    /// Whether the server is ready to serve clients: it knows a leader that commits, and stores and applies its entries.
    pub serves: bool,
    /// The `auth` setting in this server's configuration, or `None` if the log overrides the files or the server is too
    /// old to report it.
    pub configured_auth: Option<AuthMode>,
    /// Whether an alert was recently posted that the full table of open alerts does not list.
    pub has_untracked_alerts: bool,
    /// Empty if the server is too old to report it.
    pub health: Box<ServerHealth>,
    /// The public address of the cluster's web UI. Empty if it has none, or if the server is too old to report it.
    pub web_url: Box<str>,
}

impl StatusRow {
    /// Lists all problems that this server knows of.
    pub(crate) fn problems(&self) -> Vec<Problem> {
        self.problems_of(|_| true)
    }

    /// Describes the problems, except those of other servers that restart or catch up.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let problems = self.problems_of(|member| !member.condition.is_routine());
        problems.into_iter().filter(|it| it.severity > Severity::Note).map(|it| it.cause).collect()
    }

    pub(crate) fn data_loss_problem(&self) -> Option<Problem> {
        let cause = format!("the data files of {} were deleted or replaced", self.id);
        let remedy = format!("find out what changed them; the log of {} names the file", self.id);
        self.health.has_lost_data.then(|| Problem::new("data_lost", Severity::Warning, [self.id], cause, remedy))
    }

    pub(crate) fn tolerated_failures(&self) -> usize {
        let quorum = self.health.quorum.as_ref().filter(|_| self.leader.is_some());
        quorum.map_or(0, |quorum| quorum.tolerated_failures(self.health.missing_links.iter().copied()))
    }

    pub(crate) fn quorum_json(&self) -> Option<QuorumJson> {
        self.health.quorum.as_ref().map(|quorum| QuorumJson::new(quorum, self.tolerated_failures()))
    }

    fn problems_of(&self, is_included: impl Fn(&&MemberHealth) -> bool) -> Vec<Problem> {
        let health = &self.health;
        let outage = health.quorum.iter().filter(|_| self.leader.is_some()).filter_map(QuorumStatus::outage);
        let members = health.quorum.iter().flat_map(|quorum| &quorum.members).filter(is_included);
        outage.chain(members.filter_map(MemberHealth::problem)).chain(self.own_problems()).collect()
    }

    /// Lists the problems that are not about the quorum or the condition of a member.
    pub(crate) fn own_problems(&self) -> Vec<Problem> {
        let health = &self.health;
        let files = health.files.iter().flat_map(|it| [it.cluster_problems(), it.server_problems(self.id)]);
        let problems = self.data_loss_problem().into_iter().chain(health.setup_problems(self.id));
        problems.chain(files.flatten()).chain(health.problems.clone()).collect()
    }

    /// Returns the name of the role for users, which tells a replica from a server that has yet to get its vote.
    pub(crate) fn role_name(&self) -> &'static str {
        match self.health.membership.role(self.id) {
            Some(role @ MemberRole::Replica) => role.name(),
            _ => self.role.name(),
        }
    }
}

/// A server's Raft role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// Accepts commands and orders them in the log.
    Leader,
    /// Replicates the leader's log, or waits for a leader.
    Follower,
    /// Requests votes in order to become the leader.
    Candidate,
    /// Replicates the log but does not vote.
    Learner,
}

impl Role {
    /// Returns the name shown to users.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Role::Leader => "leader",
            Role::Follower => "follower",
            Role::Candidate => "candidate",
            Role::Learner => "learner",
        }
    }
}

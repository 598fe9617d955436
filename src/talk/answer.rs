//! What a server says to a client.

use std::sync::Arc;

use super::{AccountTold, Auth, Code, Hits, Item, Past, Privacy, Standing};
use crate::types::{ClientSeq, FeatureLevel, Lamport, Position, RoomId, Seq, ServerId, SessionId, Usage};

/// An answer to an [`Ask`](super::Ask), whose `id` it repeats, or news that nobody asked for.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Answer {
    /// To `Hello` and `Identify`. `servers` are all of them, this one included; `quorum` is whether this one belongs to a majority.
    Welcome {
        cluster: String,
        server: ServerId,
        servers: Vec<ServerAddress>,
        leader: Option<ServerId>,
        quorum: bool,
        /// Bytes of the longest text.
        message_bytes_max: u32,
        /// Who may talk without an account. Unless that is everybody, a stranger is told nothing else until it shows a key with `Identify`.
        /// `None`: the server's program knows no accounts.
        auth: Option<Auth>,
    },
    /// The session is open on this connection. `last` is the number of its last act that this server has applied, `name` its name as the
    /// cluster has it.
    Opened {
        session: SessionId,
        last: ClientSeq,
        name: String,
    },
    OpenRefused {
        code: Code,
        text: String,
    },
    /// In the order of their numbers (a retry's apart).
    Acks(Vec<Ack>),
    /// The server can't vouch for acts from this number on: send them again, in order.
    Resend {
        from: ClientSeq,
    },
    /// This server takes no acts (`routing = "redirect"`): send them to the leader.
    Redirect {
        leader: ServerAddress,
    },
    /// Whether this server belongs to a majority, and who leads if it knows: sent when it changes.
    Quorum {
        available: bool,
        leader: Option<ServerId>,
    },
    /// To `Lookup`. `fresh` is false only without a quorum.
    Room {
        id: u64,
        room: Option<RoomInfo>,
        fresh: bool,
    },
    /// To `Rooms`: a page of them by id, and whether there are more after the last of these.
    Rooms {
        id: u64,
        rooms: Vec<RoomInfo>,
        more: bool,
    },
    /// To `Who`: the names of those who are connected, at whichever server, sorted. `away` are those who aren't and may go on with their session,
    /// and all others to whom a private room belongs.
    Who {
        id: u64,
        users: Vec<String>,
        away: Vec<String>,
    },
    /// To `Search`.
    Found {
        id: u64,
        hits: Hits,
    },
    /// To `Subscribe`. `fresh` is false only without a quorum.
    Subscribed {
        id: u64,
        room: RoomId,
        exists: bool,
        fresh: bool,
    },
    /// The subscription has come to its end.
    End {
        room: RoomId,
    },
    /// Something in a subscribed room.
    Item(Item<'static>),
    /// To `Status`: this server's row, and where the others can be asked.
    Status {
        id: u64,
        row: StatusRow,
        servers: Vec<ServerAddress>,
        cluster: String,
    },
    Pong {
        id: u64,
    },
    /// A request was refused, `id` is 0 if it has none; the connection goes on.
    Refused {
        id: u64,
        code: Code,
        text: String,
    },
    /// The connection ends here, and why.
    Fatal {
        text: String,
    },
    /// In the place of items of a subscribed room that were asked for and are kept no more: the next item, if any comes, is the one after
    /// these.
    Gap {
        room: RoomId,
        /// The first and the last of them; the first is 0 if this server can't know it.
        positions: (Position, Position),
        /// The first and the last message among them; the first is 0 if this server can't know it. The second is below the first if there
        /// is none, and is in any case the number of the last message before the next item.
        seqs: (Seq, Seq),
    },
    Usage {
        id: u64,
        usage: Usage,
    },
    Account {
        id: u64,
        told: AccountTold,
    },
    Past {
        id: u64,
        past: Past,
    },
    /// What was asked for is done, or has begun.
    Done {
        id: u64,
    },
}

/// What an act came to.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Ack {
    /// The act's number in the session.
    pub seq: ClientSeq,
    pub outcome: Outcome,
}

/// What an act came to. Kept for the session until the client has acknowledged it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The message stands in the room; `time_ms` is the leader's clock, in milliseconds since 1970.
    Posted {
        room: RoomId,
        seq: Seq,
        position: Position,
        lamport: Lamport,
        time_ms: u64,
    },
    /// The room was made (`created`), found or joined; `position` is its last item at that moment.
    Room {
        room: RoomId,
        name: Arc<str>,
        topic: Arc<str>,
        position: Position,
        created: bool,
    },
    /// There is nothing more to say.
    Done,
    Refused(Code),
}

/// Where clients reach a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ServerAddress {
    pub id: ServerId,
    /// `host:port` of its native client port.
    pub address: String,
    /// Its place on the ring.
    pub ring: u16,
    /// Shown by the status table.
    pub heartbeat_port: u16,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct RoomInfo {
    pub room: RoomId,
    /// As its creator wrote it.
    pub name: String,
    pub topic: String,
    /// How many people are in it.
    pub members: u32,
    /// Its last item.
    pub position: Position,
    /// Its last message.
    pub seq: Seq,
    pub privacy: Privacy,
    pub is_archived: bool,
    /// What whoever asks is there.
    pub standing: Option<Standing>,
    /// How many messages whoever asks hasn't seen, and how many of these name them.
    pub unread: (u64, u64),
}

/// How a server is, said by itself.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct StatusRow {
    pub id: ServerId,
    pub role: Role,
    /// Whom it takes for the leader.
    pub leader: Option<ServerId>,
    pub term: u64,
    pub ring_position: u16,
    pub uptime_ms: u64,
    /// Client connections that have said hello, the asker's not counted.
    pub clients: u64,
    /// Messages in all rooms, ever.
    pub messages: u64,
    /// The highest index that it knows to be committed.
    pub commit: u64,
    pub applied: u64,
    /// The end of its log.
    pub last_log: u64,
    /// Whether its log or state is out of step with the others', so that it must be repaired.
    pub repairing: bool,
    /// `host:port` for clients.
    pub address: String,
    /// The cluster's feature level, as far as this server has applied it.
    pub level: FeatureLevel,
    /// The highest that its program supports.
    pub supports: FeatureLevel,
    /// Whether clients are well served: it knows a leader, and has applied what was committed.
    pub serves: bool,
    /// The `auth` setting in this server's configuration; `None` if its release does not report it.
    pub configured_auth: Option<Auth>,
}

/// What a server is in its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// Takes commands and orders them.
    Leader,
    /// Follows a leader, or waits for one.
    Follower,
    /// Asks for votes.
    Candidate,
    /// Doesn't vote.
    Learner,
}

impl Role {
    /// As the programs show it.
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

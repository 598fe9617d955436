//! Encodes responses and room events of the WebSocket protocol, each as one JSON object tagged by `type`.

use serde::Serialize;

use crate::doors::web::socket;
use crate::talk::{
    AccountInfo, AccountTold, Ack, Amendment, Answer, Hit, Item, Notice, Outcome, Past, Privacy, Rank, RoomInfo,
    Standing, What,
};
use crate::types::{ClientSeq, Lamport, Position, RoomId, Seq, ServerId, SessionId};

/// The protocol version. Later versions only add types and fields; existing ones keep their meaning.
const VERSION: u8 = 1;

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Told<'a> {
    Welcome {
        version: u8,
        cluster: &'a str,
        server: ServerId,
        /// The HTTP addresses of the servers.
        servers: Vec<Server<'a>>,
        leader: Option<ServerId>,
        quorum: bool,
        text_bytes_max: u32,
        auth: &'a str,
    },
    Opened {
        session: SessionId,
        last: ClientSeq,
        name: &'a str,
    },
    OpenRefused {
        code: &'a str,
        text: &'a str,
    },
    Acks {
        acks: Vec<Outcomes<'a>>,
    },
    Resend {
        from: ClientSeq,
    },
    Quorum {
        available: bool,
        leader: Option<ServerId>,
    },
    Room {
        id: u64,
        room: Option<Room<'a>>,
        fresh: bool,
    },
    Rooms {
        id: u64,
        rooms: Vec<Room<'a>>,
        more: bool,
    },
    Who {
        id: u64,
        here: &'a [String],
        away: &'a [String],
    },
    Subscribed {
        id: u64,
        room: RoomId,
        exists: bool,
    },
    Item(Line<'a>),
    Gap {
        room: RoomId,
        positions: (Position, Position),
        seqs: (Seq, Seq),
    },
    Found {
        id: u64,
        hits: Vec<Found<'a>>,
        more: Option<Lamport>,
    },
    /// The status of the connected server.
    Status {
        id: u64,
        server: ServerId,
        role: &'a str,
        leader: Option<ServerId>,
        /// Whether the server is ready to serve clients.
        serves: bool,
        clients: u64,
        messages: u64,
        term: u64,
        /// The last log index. `commit` is the last index known to be committed.
        last: u64,
        commit: u64,
        uptime: u64,
    },
    Past {
        id: u64,
        #[serde(flatten)]
        past: &'a Past,
    },
    Done {
        id: u64,
    },
    Pong {
        id: u64,
    },
    Account {
        id: u64,
        name: Option<&'a str>,
        administrator: bool,
    },
    Refused {
        id: u64,
        code: &'a str,
        text: &'a str,
    },
    Fatal {
        text: &'a str,
    },
}

#[derive(Serialize)]
struct Server<'a> {
    id: ServerId,
    address: &'a str,
}

#[derive(Serialize)]
struct Outcomes<'a> {
    n: ClientSeq,
    #[serde(flatten)]
    outcome: Came<'a>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Came<'a> {
    Posted { room: RoomId, seq: Seq, position: Position, lamport: Lamport, time: u64 },
    Room { room: RoomId, name: &'a str, topic: &'a str, position: Position, created: bool },
    Done {},
    Refused { code: &'a str, text: String },
}

#[derive(Serialize)]
struct Room<'a> {
    room: RoomId,
    name: &'a str,
    topic: &'a str,
    members: u32,
    position: Position,
    seq: Seq,
    privacy: &'a str,
    archived: bool,
    standing: Option<&'a str>,
    /// The number of unread messages. `mentions` counts those that mention the user.
    unread: u64,
    mentions: u64,
}

#[derive(Serialize)]
struct Found<'a> {
    name: &'a str,
    #[serde(flatten)]
    line: Line<'a>,
}

/// A room event. `event` is its kind and determines which optional fields are present.
#[derive(Serialize)]
struct Line<'a> {
    room: RoomId,
    position: Position,
    seq: Seq,
    lamport: Lamport,
    /// Unix time in milliseconds.
    time: u64,
    session: SessionId,
    n: ClientSeq,
    user: &'a str,
    event: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<&'a str>,
    /// The sequence number of the message that this event refers to.
    #[serde(skip_serializing_if = "Option::is_none")]
    of: Option<Seq>,
    #[serde(skip_serializing_if = "Option::is_none")]
    person: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    standing: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    on: Option<bool>,
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    notice: Option<More<'a>>,
}

#[derive(Serialize)]
struct More<'a> {
    title: &'a str,
    link: &'a str,
    tags: &'a str,
    key: &'a str,
    priority: u8,
}

/// Appends a response frame. `servers` are the servers' HTTP addresses. Responses that this protocol has no use for are
/// dropped.
pub fn answer(answer: &Answer, servers: &[(ServerId, String)], out: &mut Vec<u8>) {
    let told = match answer {
        Answer::Welcome { cluster, server, servers: known, leader, quorum, message_bytes_max, auth } => Told::Welcome {
            version: VERSION,
            cluster,
            server: *server,
            // Hidden from unauthenticated clients.
            servers: servers
                .iter()
                .filter(|_| !known.is_empty())
                .map(|(id, address)| Server { id: *id, address })
                .collect(),
            leader: *leader,
            quorum: *quorum,
            text_bytes_max: *message_bytes_max,
            auth: auth.unwrap_or_default().name(),
        },
        Answer::Opened { session, last, name } => Told::Opened { session: *session, last: *last, name },
        Answer::OpenRefused { code, text } => Told::OpenRefused { code: code.name(), text },
        Answer::Acks(acks) => Told::Acks { acks: acks.iter().map(came).collect() },
        Answer::Resend { from } => Told::Resend { from: *from },
        Answer::Quorum { available, leader } => Told::Quorum { available: *available, leader: *leader },
        Answer::Room { id, room: info, fresh } => Told::Room { id: *id, room: info.as_ref().map(room), fresh: *fresh },
        Answer::Rooms { id, rooms, more } => {
            Told::Rooms { id: *id, rooms: rooms.iter().map(room).collect(), more: *more }
        }
        Answer::Who { id, users, away } => Told::Who { id: *id, here: users, away },
        Answer::Subscribed { id, room, exists, .. } => Told::Subscribed { id: *id, room: *room, exists: *exists },
        Answer::Gap { room, positions, seqs } => Told::Gap { room: *room, positions: *positions, seqs: *seqs },
        Answer::Found { id, hits } => {
            let found = hits.hits.iter().map(|Hit { room, item }| Found { name: room, line: line(item) });
            Told::Found { id: *id, hits: found.collect(), more: hits.more }
        }
        Answer::Status { id, row, .. } => Told::Status {
            id: *id,
            server: row.id,
            role: row.role.name(),
            leader: row.leader,
            serves: row.serves,
            clients: row.clients,
            messages: row.messages,
            term: row.term,
            last: row.last_log,
            commit: row.commit,
            uptime: row.uptime_ms,
        },
        Answer::Past { id, past } => Told::Past { id: *id, past },
        Answer::Done { id } => Told::Done { id: *id },
        Answer::Pong { id } => Told::Pong { id: *id },
        Answer::Account { id, told } => {
            let (name, administrator) = match told {
                AccountTold::Account(AccountInfo { name, rank, .. }) => (Some(&**name), *rank == Rank::Administrator),
                _ => (None, false),
            };
            Told::Account { id: *id, name, administrator }
        }
        Answer::Refused { id, code, text } => Told::Refused { id: *id, code: code.name(), text },
        Answer::Fatal { text } => Told::Fatal { text },
        Answer::Item(item) => Told::Item(line(item)),
        Answer::End { .. } | Answer::Usage { .. } | Answer::Redirect { .. } => return,
    };
    frame(&told, out);
}

/// Appends an event frame.
pub fn item(item: &Item<'_>, out: &mut Vec<u8>) {
    frame(&Told::Item(line(item)), out);
}

fn frame(told: &Told<'_>, out: &mut Vec<u8>) {
    // Serializing these types cannot fail.
    socket::text(&serde_json::to_vec(told).unwrap_or_default(), out);
}

fn came(ack: &Ack) -> Outcomes<'_> {
    let outcome = match &ack.outcome {
        &Outcome::Posted { room, seq, position, lamport, time_ms } => {
            Came::Posted { room, seq, position, lamport, time: time_ms }
        }
        Outcome::Room { room, name, topic, position, created } => {
            Came::Room { room: *room, name, topic, position: *position, created: *created }
        }
        Outcome::Done => Came::Done {},
        Outcome::Refused(code) => Came::Refused { code: code.name(), text: code.to_string() },
    };
    Outcomes { n: ack.seq, outcome }
}

fn room(info: &RoomInfo) -> Room<'_> {
    Room {
        room: info.room,
        name: &info.name,
        topic: &info.topic,
        members: info.members,
        position: info.position,
        seq: info.seq,
        privacy: match info.privacy {
            Privacy::Everybody => "everybody",
            Privacy::Members => "members",
            Privacy::Direct => "direct",
        },
        archived: info.is_archived,
        standing: info.standing.map(Standing::name),
        unread: info.unread.0,
        mentions: info.unread.1,
    }
}

fn line<'a>(item: &'a Item<'_>) -> Line<'a> {
    let Item { room, position, seq, lamport, time_ms, session, client_seq, user, what } = item;
    let blank = Line {
        room: *room,
        position: *position,
        seq: *seq,
        lamport: *lamport,
        time: *time_ms,
        session: *session,
        n: *client_seq,
        user,
        event: "",
        text: None,
        of: None,
        person: None,
        standing: None,
        on: None,
        notice: None,
    };
    match what {
        What::Message(text) => Line { event: "message", text: Some(text), ..blank },
        What::Notice(notice) => {
            let Notice { title, text, link, tags, key, priority } = &**notice;
            let more = More { title, link, tags, key, priority: *priority };
            Line { event: "notice", text: Some(text), notice: Some(more), ..blank }
        }
        What::Created => Line { event: "created", ..blank },
        What::Joined => Line { event: "joined", ..blank },
        What::Left => Line { event: "left", ..blank },
        What::Topic(text) => Line { event: "topic", text: Some(text), ..blank },
        What::Renamed(name) => Line { event: "renamed", person: Some(name), ..blank },
        What::Placed(person, standing) => {
            Line { event: "placed", person: Some(person), standing: standing.map(Standing::name), ..blank }
        }
        What::Titled(name) => Line { event: "titled", text: Some(name), ..blank },
        What::Archived(on) => Line { event: "archived", on: Some(*on), ..blank },
        What::Amended(of, amendment) => {
            let blank = Line { of: Some(*of), ..blank };
            match &**amendment {
                Amendment::Text(text) => Line { event: "edited", text: Some(text), ..blank },
                Amendment::Deleted => Line { event: "deleted", ..blank },
                Amendment::Reaction(sign, on) => Line { event: "reacted", text: Some(sign), on: Some(*on), ..blank },
                Amendment::Taken => Line { event: "taken", ..blank },
                Amendment::Settled => Line { event: "settled", ..blank },
                Amendment::Reminder { text, .. } => Line { event: "reminder", text: Some(text), ..blank },
            }
        }
    }
}

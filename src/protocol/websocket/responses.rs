//! Encodes responses and room events of the WebSocket protocol, each as one JSON object tagged by `type`.

use std::borrow::Cow;

use serde::Serialize;

use super::Explanation;
use super::accounts::AccountResponseJson;
use super::files::{self, AttachmentJson, PostedFileJson};
use super::markup;
use super::members::MembersResponseJson;
use crate::model::{
    Ack, AlertChunks, AlertSettings, Amendment, ClusterHistory, ClusterInfo, EventDetails, EventKind, FileResponse,
    HistoryCheck, HistoryInfo, Hit, HomesJson, InboxItem, InboxPage, LinkStatus, MemberRole, Notice,
    NotificationSettings, OpenAlert, Outcome, OwnFiles, OwnMessages, Privacy, Problem, QuorumJson, Response, RoomEvent,
    RoomInfo, RoomRole, ThreadPage, ThreadPlace, UnreadPage, UnreadRoom, UserInfo, Watched, is_bot, participants_of,
};
use crate::protocol::websocket::frame;
use crate::protocol::wire::peer;
use crate::types::{ClientSeq, FileId, Lamport, LogIndex, Position, RoomId, Seq, ServerId, SessionId};

released_paths!(protocol::websocket::responses);

/// The protocol version. Later versions only add types and fields; existing ones keep their meaning.
const VERSION: u8 = 1;

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum WebSocketResponse<'a> {
    Welcome {
        version: u8,
        cluster: &'a str,
        server: ServerId,
        /// The HTTP addresses of the servers.
        servers: Vec<ServerJson<'a>>,
        leader: Option<ServerId>,
        quorum: bool,
        text_bytes_max: u32,
        auth: &'a str,
        /// The highest feature level that the server supports.
        supports: u16,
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
        acks: Vec<AckJson<'a>>,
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
        room: Option<RoomJson<'a>>,
        fresh: bool,
    },
    Rooms {
        id: u64,
        rooms: Vec<RoomJson<'a>>,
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
    Cluster {
        /// Hexadecimal, because JavaScript cannot represent the number. `None` if the server does not know it yet.
        cluster_id: Option<String>,
        version: LogIndex,
        servers: Vec<MemberServerJson<'a>>,
        mark: Option<MarkJson>,
    },
    HistoryChecked {
        id: u64,
        result: &'a str,
    },
    Item(EventJson<'a>),
    Gap {
        room: RoomId,
        positions: (Position, Position),
        seqs: (Seq, Seq),
    },
    Found {
        id: u64,
        hits: Vec<HitJson<'a>>,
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
        /// The index of the last log entry. `commit` is the index of the last entry known to be committed.
        last: u64,
        commit: u64,
        uptime: u64,
        /// The causes of the problems, except those of servers that restart or catch up.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        warnings: Vec<String>,
        #[serde(skip_serializing_if = "Vec::is_empty")]
        problems: Vec<Problem>,
        #[serde(skip_serializing_if = "Option::is_none")]
        quorum: Option<QuorumJson>,
        #[serde(skip_serializing_if = "<[_]>::is_empty")]
        links: &'a [LinkStatus],
        /// When the server's certificate expires, as Unix time in milliseconds.
        #[serde(skip_serializing_if = "Option::is_none")]
        certificate_expires: Option<i64>,
        /// Empty while the configured servers are the members, and all vote.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        members: Vec<MemberJson>,
        /// Absent if the leader orders all rooms.
        #[serde(skip_serializing_if = "Option::is_none")]
        homes: Option<HomesJson<'a>>,
    },
    Past {
        id: u64,
        #[serde(flatten)]
        past: &'a ClusterHistory,
    },
    Done {
        id: u64,
    },
    Pong {
        id: u64,
    },
    AlertChunks {
        id: u64,
        #[serde(flatten)]
        page: &'a AlertChunks,
    },
    OwnFiles {
        id: u64,
        #[serde(flatten)]
        page: &'a OwnFiles,
    },
    Users {
        id: u64,
        users: Vec<UserJson<'a>>,
        more: bool,
    },
    Typing {
        room: RoomId,
        thread: Option<Seq>,
        user: &'a str,
    },
    Messages {
        id: u64,
        items: Vec<EventJson<'a>>,
        more: Option<Seq>,
        fresh: bool,
        #[serde(skip_serializing_if = "Option::is_none")]
        history: Option<&'a HistoryInfo>,
        #[serde(skip_serializing_if = "Option::is_none")]
        thread: Option<ThreadJson>,
    },
    Refused {
        id: u64,
        code: &'a str,
        text: &'a str,
    },
    Fatal {
        text: &'a str,
    },
    Alerts {
        id: u64,
        alerts: &'a [OpenAlert],
        more: bool,
        fresh: bool,
    },
    Inbox {
        id: u64,
        items: Vec<InboxItemJson<'a>>,
        cursor: Lamport,
        more: bool,
        fresh: bool,
    },
    Unread {
        id: u64,
        rooms: Vec<UnreadRoomJson<'a>>,
        more: Option<RoomId>,
        cursor: LogIndex,
        complete: bool,
        fresh: bool,
    },
    Threads {
        id: u64,
        #[serde(flatten)]
        page: &'a ThreadPage,
    },
    NotificationSettings {
        id: u64,
        #[serde(flatten)]
        settings: &'a NotificationSettings,
        stars: &'a [RoomId],
    },
    MessageLimit {
        text_bytes_max: u32,
    },
    Changed {
        watched: Watched,
    },
    Unreached {
        room: RoomId,
        users: &'a [String],
    },
    Unmatched {
        room: RoomId,
        mentions: &'a [String],
    },
    AlertSettings {
        id: u64,
        #[serde(flatten)]
        settings: &'a AlertSettings,
    },
    FileWritten {
        id: u64,
        offset: u64,
    },
    FileExpected {
        id: u64,
        offset: u64,
    },
    FileReplicating {
        id: u64,
        copied: u64,
    },
    FileStored {
        id: u64,
        attachment: AttachmentJson,
    },
    FileInfo {
        id: u64,
        attachment: AttachmentJson,
    },
}

#[derive(Serialize)]
struct UserJson<'a> {
    #[serde(flatten)]
    user: &'a UserInfo,
    #[serde(skip_serializing_if = "Option::is_none")]
    full_name: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    owner: Option<&'a str>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    team: bool,
}

#[derive(Serialize)]
struct UnreadRoomJson<'a> {
    #[serde(flatten)]
    room: &'a UnreadRoom,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    seen: &'a [Seq],
}

#[derive(Serialize)]
struct ThreadJson {
    root: Seq,
    following: bool,
}

#[derive(Serialize)]
struct MemberJson {
    id: ServerId,
    role: MemberRole,
}

#[derive(Serialize)]
struct ServerJson<'a> {
    id: ServerId,
    address: &'a str,
}

#[derive(Serialize)]
struct MemberServerJson<'a> {
    id: ServerId,
    /// `None` if the server has no HTTP port.
    address: Option<&'a str>,
    role: MemberRole,
}

#[derive(Serialize)]
struct MarkJson {
    room: RoomId,
    position: Position,
    lamport: Lamport,
    time: u64,
}

#[derive(Serialize)]
struct AckJson<'a> {
    n: ClientSeq,
    #[serde(flatten)]
    outcome: OutcomeJson<'a>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum OutcomeJson<'a> {
    Posted { room: RoomId, seq: Seq, position: Position, lamport: Lamport, time: u64 },
    Room { room: RoomId, name: &'a str, topic: &'a str, position: Position, created: bool },
    Reserved { file: FileId, size_max: u64 },
    Done {},
    Refused { code: &'a str, text: String },
}

#[derive(Serialize)]
struct RoomJson<'a> {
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
    read: Seq,
    /// Empty unless the room is a direct conversation.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    participants: Vec<&'a str>,
}

#[derive(Serialize)]
struct HitJson<'a> {
    name: &'a str,
    #[serde(flatten)]
    line: EventJson<'a>,
}

#[derive(Serialize)]
struct InboxItemJson<'a> {
    #[serde(flatten)]
    item: &'a InboxItem,
    #[serde(skip_serializing_if = "Option::is_none")]
    in_thread: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    alert: Option<Seq>,
    #[serde(skip_serializing_if = "Option::is_none")]
    thread: Option<Seq>,
    #[serde(skip_serializing_if = "Option::is_none")]
    attachment: Option<PostedFileJson<'a>>,
}

/// A room event. `event` is its kind and determines which optional fields are present.
#[derive(Serialize)]
struct EventJson<'a> {
    room: RoomId,
    position: Position,
    seq: Seq,
    lamport: Lamport,
    /// Unix time in milliseconds.
    time: u64,
    session: SessionId,
    n: ClientSeq,
    user: &'a str,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    bot: bool,
    event: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<Cow<'a, str>>,
    /// The Markdown of the text that the user wrote, if it has any.
    #[serde(skip_serializing_if = "Option::is_none")]
    markup: Option<Vec<markup::Node<'a>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reply_to: Option<Seq>,
    /// The first message of a reply's thread, if that is not `reply_to`.
    #[serde(skip_serializing_if = "Option::is_none")]
    thread: Option<Seq>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    thread_only: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    resolves: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    setting: bool,
    /// If a reminder has posted the message, the message on which it is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    repeats: Option<Seq>,
    /// The identity of the message that the event posts or deletes.
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<String>,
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
    notice: Option<NoticeJson<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    attachment: Option<Box<PostedFileJson<'a>>>,
}

#[derive(Serialize)]
struct NoticeJson<'a> {
    title: Cow<'a, str>,
    link: Cow<'a, str>,
    tags: Cow<'a, str>,
    key: Cow<'a, str>,
    priority: u8,
}

/// Appends a response frame. `servers` lists the HTTP address of each server. Response types that this protocol does
/// not use are dropped.
pub fn encode_response(response: &Response, servers: &[(ServerId, String)], out: &mut Vec<u8>) {
    encode_explained(response, servers, &[], out);
}

/// Like [`encode_response`], but the rejections in acknowledgments have the texts of `explanations`.
pub(super) fn encode_explained(
    response: &Response,
    servers: &[(ServerId, String)],
    explanations: &[Explanation],
    out: &mut Vec<u8>,
) {
    let (response, own) = response.split_own_messages();
    let message = match response {
        Response::WithOwnMessages(..) => return,
        Response::Welcome { cluster, server, servers: known, leader, quorum, message_bytes_max, auth } => {
            WebSocketResponse::Welcome {
                version: VERSION,
                cluster,
                server: *server,
                // The node sends an empty server list to clients that may not see it. Hide the HTTP addresses from
                // those clients too.
                servers: servers
                    .iter()
                    .filter(|_| !known.is_empty())
                    .map(|(id, address)| ServerJson { id: *id, address })
                    .collect(),
                leader: *leader,
                quorum: *quorum,
                text_bytes_max: *message_bytes_max,
                auth: auth.unwrap_or_default().name(),
                supports: peer::VERSIONS.1,
            }
        }
        Response::Opened { session, last, name } => WebSocketResponse::Opened { session: *session, last: *last, name },
        Response::OpenRefused { code, text } => WebSocketResponse::OpenRefused { code: code.name(), text },
        Response::Acks(acks) => {
            WebSocketResponse::Acks { acks: acks.iter().map(|ack| ack_json(ack, explanations)).collect() }
        }
        Response::Resend { from } => WebSocketResponse::Resend { from: *from },
        Response::Quorum { available, leader } => WebSocketResponse::Quorum { available: *available, leader: *leader },
        Response::Room { id, room: info, fresh } => {
            WebSocketResponse::Room { id: *id, room: info.as_ref().map(|info| room_json(info, own)), fresh: *fresh }
        }
        Response::Rooms { id, rooms, more } => WebSocketResponse::Rooms {
            id: *id,
            rooms: rooms.iter().map(|info| room_json(info, own)).collect(),
            more: *more,
        },
        Response::Who { id, users, away } => WebSocketResponse::Who { id: *id, here: users, away },
        Response::Subscribed { id, room, exists, .. } => {
            WebSocketResponse::Subscribed { id: *id, room: *room, exists: *exists }
        }
        Response::Cluster(info) => cluster_json(info),
        &Response::HistoryChecked { id, result } => {
            let result = match result {
                HistoryCheck::Intact => "intact",
                HistoryCheck::Changed => "changed",
                HistoryCheck::Unknown => "unknown",
            };
            WebSocketResponse::HistoryChecked { id, result }
        }
        Response::Gap { room, positions, seqs } => {
            WebSocketResponse::Gap { room: *room, positions: *positions, seqs: *seqs }
        }
        Response::Found { id, hits } => {
            let found = hits.hits.iter().map(|Hit { room, item: event }| HitJson {
                name: room,
                line: event_json(event, EventDetails::default()),
            });
            WebSocketResponse::Found { id: *id, hits: found.collect(), more: hits.more }
        }
        Response::Status { id, row, .. } => WebSocketResponse::Status {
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
            warnings: row.warnings(),
            problems: row.problems(),
            quorum: row.quorum_json(),
            links: &row.health.links,
            certificate_expires: row.health.certificate.as_ref().map(|it| it.period.1.saturating_mul(1000)),
            homes: row.health.homes.as_ref().map(HomesJson::of),
            members: row.health.membership.roles.iter().map(|&(id, role)| MemberJson { id, role }).collect(),
        },
        Response::Past { id, past } => WebSocketResponse::Past { id: *id, past },
        Response::Members { id, list } => return frame(&MembersResponseJson::new(*id, Ok(list)), out),
        Response::MembersChanged { id, result } => {
            return frame(&MembersResponseJson::new(*id, result.as_deref()), out);
        }
        Response::Done { id } => WebSocketResponse::Done { id: *id },
        Response::Pong { id } => WebSocketResponse::Pong { id: *id },
        Response::Account { id, told } => return frame(&AccountResponseJson::new(*id, told), out),
        Response::AlertChunks { id, page } => WebSocketResponse::AlertChunks { id: *id, page },
        &Response::Unread { id, page: UnreadPage { ref rooms, more, cursor, complete, fresh } } => {
            let rooms = rooms.iter().map(|room| UnreadRoomJson { room, seen: &room.seen }).collect();
            WebSocketResponse::Unread { id, rooms, more, cursor, complete, fresh }
        }
        Response::Threads { id, page } => WebSocketResponse::Threads { id: *id, page },
        Response::OwnFiles { id, page } => WebSocketResponse::OwnFiles { id: *id, page },
        Response::Users { id, users, more } => {
            let users = users
                .iter()
                .map(|user| UserJson {
                    user,
                    full_name: user.full_name.as_deref(),
                    owner: user.owner.as_deref(),
                    team: is_bot(&user.name) && user.owner.is_none(),
                })
                .collect();
            WebSocketResponse::Users { id: *id, users, more: *more }
        }
        Response::Typing { room, thread, user } => WebSocketResponse::Typing { room: *room, thread: *thread, user },
        Response::Messages { id, page } => {
            let items = page.events.iter().map(|event| event_json(event, page.details_of(event))).collect();
            WebSocketResponse::Messages {
                id: *id,
                items,
                more: page.more,
                fresh: page.fresh,
                history: page.history.as_deref(),
                thread: page.thread.map(|(root, following)| ThreadJson { root, following }),
            }
        }
        Response::Refused { id, code, text } => WebSocketResponse::Refused { id: *id, code: code.name(), text },
        Response::Fatal { text } => WebSocketResponse::Fatal { text },
        Response::Item(event) => WebSocketResponse::Item(event_json(event, EventDetails::default())),
        Response::Alerts { id, alerts, more, fresh } => {
            WebSocketResponse::Alerts { id: *id, alerts, more: *more, fresh: *fresh }
        }
        &Response::Inbox { id, page: InboxPage { ref items, cursor, more, fresh } } => {
            let items = items.iter().map(|item| InboxItemJson {
                item,
                thread: item.thread,
                alert: item.alert,
                in_thread: item.in_thread.then_some(true),
                attachment: item.file.as_deref().map(Into::into),
            });
            WebSocketResponse::Inbox { id, items: items.collect(), cursor, more, fresh }
        }
        Response::NotificationSettings { id, settings } => {
            WebSocketResponse::NotificationSettings { id: *id, settings, stars: &settings.stars }
        }
        Response::MessageLimit { bytes } => WebSocketResponse::MessageLimit { text_bytes_max: *bytes },
        Response::Changed(watched) => WebSocketResponse::Changed { watched: *watched },
        Response::Unreached { room, users } => WebSocketResponse::Unreached { room: *room, users },
        Response::Unmatched { room, mentions } => WebSocketResponse::Unmatched { room: *room, mentions },
        Response::AlertSettings { id, settings } => WebSocketResponse::AlertSettings { id: *id, settings },
        &Response::File { id, ref response } => match &**response {
            &FileResponse::Written { offset } => WebSocketResponse::FileWritten { id, offset },
            &FileResponse::Expected { offset } => WebSocketResponse::FileExpected { id, offset },
            &FileResponse::Replicating { copied } => WebSocketResponse::FileReplicating { id, copied },
            FileResponse::Stored(attachment) => WebSocketResponse::FileStored { id, attachment: attachment.into() },
            FileResponse::Info(attachment) => WebSocketResponse::FileInfo { id, attachment: attachment.into() },
            FileResponse::Data { offset, bytes } => return files::encode_data(id, *offset, bytes, out),
        },
        Response::Identity { .. }
        | Response::End { .. }
        | Response::Usage { .. }
        | Response::Backup { .. }
        | Response::Explanation { .. }
        | Response::TestQueued { .. }
        | Response::Redirect { .. } => return,
    };
    frame(&message, out);
}

/// Appends an event frame.
pub(crate) fn encode_presented(event: &RoomEvent<'_>, details: EventDetails<'_>, out: &mut Vec<u8>) {
    frame(&WebSocketResponse::Item(event_json(event, details)), out);
}

fn frame(message: &impl Serialize, out: &mut Vec<u8>) {
    // Serializing these types cannot fail.
    frame::text(&serde_json::to_vec(message).unwrap_or_default(), out);
}

fn cluster_json(info: &ClusterInfo) -> WebSocketResponse<'_> {
    let servers = info.servers.iter().map(|server| MemberServerJson {
        id: server.id,
        address: server.http_address.as_deref(),
        role: server.role,
    });
    let cluster_id = (info.id.0 != 0).then(|| format!("{:016x}", info.id.0));
    let mark = info.mark.map(|mark| MarkJson {
        room: mark.room,
        position: mark.position,
        lamport: mark.fingerprint.lamport,
        time: mark.fingerprint.time_ms,
    });
    WebSocketResponse::Cluster { cluster_id, version: info.version, servers: servers.collect(), mark }
}

fn ack_json<'a>(ack: &'a Ack, explanations: &[Explanation]) -> AckJson<'a> {
    let outcome = match &ack.outcome {
        &Outcome::Posted { room, seq, position, lamport, time_ms } => {
            OutcomeJson::Posted { room, seq, position, lamport, time: time_ms }
        }
        Outcome::Room { room, name, topic, position, created } => {
            OutcomeJson::Room { room: *room, name, topic, position: *position, created: *created }
        }
        &Outcome::Reserved { file, size_max } => OutcomeJson::Reserved { file, size_max },
        Outcome::Done => OutcomeJson::Done {},
        Outcome::Refused(code) => {
            let explanation = explanations.iter().find(|it| it.seq == ack.seq && it.code == *code);
            let text = explanation.map_or_else(|| code.to_string(), |it| it.text.clone());
            OutcomeJson::Refused { code: code.name(), text }
        }
    };
    AckJson { n: ack.seq, outcome }
}

fn room_json<'a>(info: &'a RoomInfo, own: &OwnMessages) -> RoomJson<'a> {
    RoomJson {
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
        standing: info.standing.map(RoomRole::name),
        unread: info.unread.0,
        mentions: info.unread.1,
        read: info.last_read(own),
        participants: if info.privacy == Privacy::Direct { participants_of(&info.name) } else { Vec::new() },
    }
}

fn event_json<'a>(event: &'a RoomEvent<'_>, details: EventDetails<'_>) -> EventJson<'a> {
    let place = event.reply_to().map(|parent| ThreadPlace::of(parent, details.presentation));
    let RoomEvent { room, position, seq, lamport, time_ms, session, client_seq, user, what } = event;
    let base = EventJson {
        room: *room,
        position: *position,
        seq: *seq,
        lamport: *lamport,
        time: *time_ms,
        session: *session,
        n: *client_seq,
        user,
        bot: is_bot(user),
        event: "",
        text: None,
        markup: what.text().and_then(markup::parse),
        reply_to: event.reply_to(),
        thread: place.map(|place| place.root).filter(|root| Some(*root) != event.reply_to()),
        thread_only: details.presentation.and_then(|it| it.thread).is_some_and(|place| place.is_thread_only),
        resolves: details.resolves,
        setting: details.is_setting && what.is_message(),
        repeats: details.repeats,
        message: event.identity(details.identity).map(|slot| format!("{:032x}", slot.bits())),
        of: None,
        person: None,
        standing: None,
        on: None,
        notice: None,
        attachment: None,
    };
    let some = |text: &'a str| Some(Cow::Borrowed(text));
    match what {
        EventKind::Message(text) => EventJson { event: "message", text: some(text), ..base },
        EventKind::Notice(notice) if notice.is_plain_reply() => {
            EventJson { event: "message", text: some(&notice.text), ..base }
        }
        EventKind::Notice(notice) => notice_json(notice.by_ref(), base),
        EventKind::File(message) => {
            notice_json(message.text_form(), EventJson { attachment: Some(Box::new((&**message).into())), ..base })
        }
        EventKind::Created => EventJson { event: "created", ..base },
        EventKind::Joined => EventJson { event: "joined", ..base },
        EventKind::Left => EventJson { event: "left", ..base },
        EventKind::Topic(text) => EventJson { event: "topic", text: some(text), ..base },
        EventKind::Renamed(name) => EventJson { event: "renamed", person: Some(name), ..base },
        EventKind::Placed(principal, standing) => {
            EventJson { event: "placed", person: Some(principal), standing: standing.map(RoomRole::name), ..base }
        }
        EventKind::Titled(name) => EventJson { event: "titled", text: some(name), ..base },
        EventKind::Archived(on) => EventJson { event: "archived", on: Some(*on), ..base },
        EventKind::Amended(of, amendment) => {
            let base = EventJson { of: Some(*of), ..base };
            match &**amendment {
                Amendment::Text(text) => EventJson { event: "edited", text: some(text), ..base },
                Amendment::Deleted => EventJson { event: "deleted", ..base },
                Amendment::Reaction(emoji, on) => {
                    EventJson { event: "reacted", text: some(emoji), on: Some(*on), ..base }
                }
                Amendment::Taken => EventJson { event: "taken", ..base },
                Amendment::Released => EventJson { event: "released", ..base },
                Amendment::Reopened => EventJson { event: "reopened", ..base },
                Amendment::Pinned(on) => EventJson { event: "pinned", on: Some(*on), ..base },
                Amendment::Settled => EventJson { event: "settled", ..base },
                Amendment::Reminder { text, .. } => EventJson { event: "reminder", text: some(text), ..base },
            }
        }
    }
}

fn notice_json<'a>(notice: Notice<'a>, base: EventJson<'a>) -> EventJson<'a> {
    let Notice { title, text, link, tags, key, priority } = notice;
    let more = NoticeJson { title, link, tags, key, priority };
    EventJson { event: "notice", text: Some(text), notice: Some(more), ..base }
}

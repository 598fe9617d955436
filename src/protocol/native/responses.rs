//! Encoding of responses and room events. Data that may gain fields later (rooms, users, servers) is wrapped in
//! length-prefixed records.

use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::sync::Arc;

use super::fields::{FieldReader, FieldWriter};
use super::frame_types::frame_types;
use super::paging_tail::PagingTail;
use super::{RECORDS_VERSION, accounts};
use crate::model::{
    Ack, AlertChunks, AlertSettings, Amendment, Attachment, ClusterInfo, ErrorCode, EventKind, FileMessage, Folding,
    Hit, Hits, Identities, InboxPage, MessagePage, Notice, OpenAlert, Outcome, OwnMessages, Response, Role, RoomEvent,
    RoomInfo, ServerAddress, ServerHealth, StatusRow,
};
use crate::protocol::wire::{Error, frame};
use crate::types::{FeatureLevel, FileId, Lamport, Position, RoomId, Seq, ServerId, Usage};

frame_types! {
    Response:
    WELCOME = 0;
    OPENED = 1 => Opened { session, last, name };
    OPEN_REJECTED = 2;
    ACKS = 3;
    RESEND = 4 => Resend { from };
    REDIRECT = 5;
    QUORUM = 6 => Quorum { available, leader };
    ROOM = 7;
    ROOMS = 8;
    WHO = 9;
    SUBSCRIBED = 10;
    END = 11 => End { room };
    EVENT = 12;
    STATUS = 13;
    PONG = 14 => Pong { id };
    REJECTED = 15;
    FATAL = 16 => Fatal { text };
    GAP = 17 => Gap { room, positions, seqs };
    USAGE = 18;
    ACCOUNT = 19 since 2;
    FOUND = 20 since 2;
    CLUSTER_HISTORY = 21 since 2 => Past { id, past };
    DONE = 22 since 2 => Done { id };
    ALERTS = 23 since 2;
    INBOX = 24 since 2;
    NOTIFICATION_SETTINGS = 25 since 2 => NotificationSettings { id, settings };
    CHANGED = 26 since 2;
    UNREACHED = 27 since 2 => Unreached { room, users };
    MEMBERS = 28 since 2 => Members { id, list };
    MEMBERS_CHANGED = 29 since 2;
    MESSAGE_LIMIT = 30 since 2 => MessageLimit { bytes };
    BACKUP = 31 since 2 => Backup { id, response };
    CLUSTER = 32 since 2;
    HISTORY_CHECKED = 33 since 2 => HistoryChecked { id, result };
    FILE = 34 since 2 => File { id, response };
    MESSAGES = 35 since 2;
    USERS = 36 since 2;
    ALERT_CHUNKS = 37 since 2;
    OWN_FILES = 38 since 2 => OwnFiles { id, page };
    ALERT_SETTINGS = 39 since 2;
    UNMATCHED = 40 since 2 => Unmatched { room, mentions };
    TYPING = 41 since 2 => Typing { room, thread, user };
    IDENTITY = 42 since 2 => Identity { room, event, message };
    UNREAD = 43 since 2 => Unread { id, page };
    TEST_QUEUED = 44 since 2 => TestQueued { id };
    THREADS = 45 since 2 => Threads { id, page };
    EXPLANATION = 46 since 2 => Explanation { seq, code, text };
}

/// A decoded server frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ResponseFrame {
    /// The first response, with the negotiated protocol version.
    Welcome(u16, Response),
    Answer(Response),
    /// A frame type from a newer version, which the client skips.
    Unknown(u8),
}

impl ResponseFrame {
    /// Returns the response, or `None` if its type is unknown.
    #[must_use]
    pub fn into_response(self) -> Option<Response> {
        match self {
            ResponseFrame::Welcome(_, response) | ResponseFrame::Answer(response) => Some(response),
            ResponseFrame::Unknown(_) => None,
        }
    }
}

/// The wire form of an outcome in an acknowledgment.
#[derive(Serialize, Deserialize)]
#[serde(remote = "Outcome")]
enum OutcomeFields {
    Posted { room: RoomId, seq: Seq, position: Position, lamport: Lamport, time_ms: u64 },
    Room { room: RoomId, name: Arc<str>, topic: Arc<str>, position: Position, created: bool },
    Done,
    Refused(ErrorCode),
    Reserved { file: FileId, size_max: u64 },
}

#[derive(Serialize)]
struct OutcomeOut<'a>(#[serde(with = "OutcomeFields")] &'a Outcome);

#[derive(Deserialize)]
struct OutcomeIn(#[serde(with = "OutcomeFields")] Outcome);

/// Appends a response frame in the given protocol version.
pub fn encode_response(version: u16, response: &Response, out: &mut Vec<u8>) {
    if let Response::Item(event) = response {
        return encode_event(version, event, out);
    }
    let (response, own) = response.split_own_messages();
    // Version 1 clients get the closest error code that they know.
    let known = |code: &ErrorCode| if version < RECORDS_VERSION { code.to_legacy() } else { *code };
    frame::frame(out, |out| {
        let out = &mut FieldWriter { version, out };
        match response {
            plain_variants!() => write_plain(response, out),
            Response::Welcome { cluster, server, servers, leader, quorum, message_bytes_max, auth } => {
                // Encoded as version 1, because this frame tells the client the negotiated version.
                let mut first = FieldWriter { version: 1, out: out.out };
                first.field((WELCOME, version, cluster, server)).records(servers, write_address);
                first.field((leader, quorum, message_bytes_max));
                if version >= RECORDS_VERSION && auth.is_some() { out.field(auth) } else { out }
            }
            Response::OpenRefused { code, text } => out.field((OPEN_REJECTED, known(code), text)),
            Response::Acks(acks) => {
                out.field((ACKS, acks.len() as u64));
                for Ack { seq, outcome } in acks {
                    match outcome {
                        Outcome::Refused(code) => out.field((seq, OutcomeOut(&Outcome::Refused(known(code))))),
                        outcome => out.field((seq, OutcomeOut(outcome))),
                    };
                }
                out
            }
            Response::WithOwnMessages(..) => out,
            Response::Redirect { leader } => out.field(REDIRECT).record(|out| write_address(leader, out)),
            Response::Room { id, room: info, fresh } => {
                out.field((ROOM, id, info.is_some()));
                if let Some(info) = info {
                    out.record(|out| write_room(info, own, out));
                }
                out.field(fresh)
            }
            Response::Rooms { id, rooms, more } => {
                out.field((ROOMS, id)).records(rooms, |info, out| write_room(info, own, out)).field(more)
            }
            Response::Who { id, users, away } => {
                out.field((WHO, id)).records(users, write_value);
                if version >= RECORDS_VERSION { out.records(away, write_value) } else { out }
            }
            Response::Found { id, hits } => out.field((FOUND, id, hits.more)).records(&hits.hits, write_hit),
            Response::Subscribed { id, room, exists, fresh } => out.field((SUBSCRIBED, id, room, exists, fresh)),
            Response::Cluster(info) => {
                out.field((CLUSTER, info.id, info.version, info.applied, info.mark))
                    .records(&info.servers, write_value);
                match (info.pins, info.level) {
                    (pins, level) if !info.former_ids.is_empty() => {
                        out.field(pins).field(level).field(&info.former_ids)
                    }
                    (None, None) => out,
                    (pins, None) => out.field(pins),
                    (pins, level) => out.field(pins).field(level),
                }
            }
            Response::Item(_) => out,
            Response::Status { id, row, servers, cluster } => out
                .field((STATUS, id))
                .record(|out| write_status(row, out))
                .records(servers, write_address)
                .field(cluster),
            Response::Refused { id, code, text } => out.field((REJECTED, id, known(code), text)),
            Response::Usage { id, usage } => {
                out.field((USAGE, id, usage));
                if version >= RECORDS_VERSION { out.field(usage.is_unoptimized) } else { out }
            }
            Response::MembersChanged { id, result } => out.field((MEMBERS_CHANGED, id, result)),
            Response::Messages { id, page } => {
                out.field((MESSAGES, id, page.more, page.fresh)).records(&page.events, write_nested_event);
                match page.history {
                    Some(_) if page.identities.0.is_empty() => out.field(&page.history),
                    Some(_) => out.field((&page.history, Vec::from_iter(&page.identities.0))),
                    None => out,
                }
            }
            Response::AlertSettings { id, settings } => {
                let mut settings = settings.clone();
                let schedules = Vec::from_iter(settings.monitors.iter_mut().map(|monitor| monitor.cron.take()));
                let shadowed = std::mem::take(&mut settings.shadowed);
                let senders =
                    settings.monitors.iter_mut().map(|it| (it.last_sender.take(), std::mem::take(&mut it.senders)));
                let senders = Vec::from_iter(senders);
                let has_tail = shadowed || senders.iter().any(|it| *it != Default::default());
                let paging = settings.paging.take();
                let rotation = settings.rotation.take();
                out.field((ALERT_SETTINGS, id, settings));
                if paging.is_some() || rotation.is_some() {
                    out.field((schedules, shadowed, senders, paging, rotation))
                } else if has_tail {
                    out.field((schedules, shadowed)).unless_default(&senders)
                } else {
                    out.unless_default(&schedules)
                }
            }
            Response::Users { id, users, more } => out.field((USERS, id, more)).records(users, write_value),
            Response::Alerts { id, alerts, more, fresh } => {
                let mut alerts = alerts.clone();
                let tail = PagingTail::take(alerts.iter_mut());
                tail.write(out.field((ALERTS, id, more, fresh)).records(&alerts, write_value))
            }
            Response::AlertChunks { id, page } => {
                let mut page = page.clone();
                let tail = PagingTail::take(page.chunks.iter_mut().flat_map(|(_, alerts)| alerts));
                tail.write(out.field((ALERT_CHUNKS, id, page)))
            }
            Response::Inbox { id, page } => {
                out.field((INBOX, id, page.cursor, page.more, page.fresh)).records(&page.items, write_value)
            }
            Response::Changed(watched) => out.field((CHANGED, watched)),
            Response::Account { id, told } => {
                accounts::write_response(told, out.field((ACCOUNT, id)));
                out
            }
        };
    });
}

/// Appends the frame that precedes an event with a recorded identity. A field of the event's own frame could not reach
/// clients, because `RoomEvent` cannot gain one.
pub(crate) fn encode_identity(version: u16, event: &RoomEvent<'_>, folding: Option<Folding>, out: &mut Vec<u8>) {
    if let Some(message) = folding.filter(|_| version >= RECORDS_VERSION) {
        encode_response(version, &Response::Identity { room: event.room, event: event.lamport, message }, out);
    }
}

/// Appends an event frame in the given protocol version.
pub fn encode_event(version: u16, event: &RoomEvent<'_>, out: &mut Vec<u8>) {
    if version < RECORDS_VERSION && !event.what.is_message() && !VERSION_1_KINDS.contains(&kind_tag(&event.what)) {
        // Version 1 cannot decode this event, so send a gap that only advances the position.
        let positions = (event.position, event.position);
        return encode_response(version, &Response::Gap { room: event.room, positions, seqs: (Seq(1), Seq(0)) }, out);
    }
    let location = (event.room, event.position, event.seq);
    let provenance = (event.lamport, event.time_ms, event.session, event.client_seq);
    let head = (EVENT, location, provenance, &event.user);
    let kind = kind_tag(&event.what);
    match &event.what {
        EventKind::Notice(notice) if version >= RECORDS_VERSION => {
            let Notice { title, text, link, tags, key, priority } = &**notice;
            write_frame(version, (head, kind, text, title, link, tags, key, priority), out);
        }
        // Released clients show the notice, and skip the fields after it. The author's text starts the notice's.
        EventKind::File(message) if version >= RECORDS_VERSION => {
            let Notice { title, text, link, tags, key, priority } = message.text_form();
            let file = (&message.attachment, &message.url, message.notice.text.len(), !message.notice.link.is_empty());
            write_frame(version, (head, kind, text, title, link, tags, key, priority, Some(file)), out);
        }
        EventKind::File(message) => write_frame(version, (head, 0u8, message.text_form().plain()), out),
        EventKind::Notice(notice) => write_frame(version, (head, 0u8, notice.plain()), out),
        EventKind::Message(text) | EventKind::Topic(text) | EventKind::Renamed(text) | EventKind::Titled(text) => {
            write_frame(version, (head, kind, text), out);
        }
        EventKind::Created | EventKind::Joined | EventKind::Left => write_frame(version, (head, kind), out),
        EventKind::Placed(principal, standing) => write_frame(version, (head, kind, principal, standing), out),
        EventKind::Archived(is_archived) => write_frame(version, (head, kind, is_archived), out),
        EventKind::Amended(seq, amendment) => match as_reaction(amendment) {
            // Clients of the third release decode the field after the reaction, but not this amendment.
            Some(reaction) if **amendment == Amendment::Reopened => {
                write_frame(version, (head, kind, seq, reaction, None::<()>, Some(amendment)), out)
            }
            Some(reaction) => write_frame(version, (head, kind, seq, reaction, Some(amendment)), out),
            None => write_frame(version, (head, kind, seq, amendment), out),
        },
    }
}

/// Returns a reaction that stands in for an amendment that released clients cannot decode. They skip the field after it.
fn as_reaction(amendment: &Amendment<'_>) -> Option<Amendment<'static>> {
    match amendment {
        Amendment::Released => Some(Amendment::Reaction("released".into(), true)),
        Amendment::Reopened => Some(Amendment::Reaction("reopened".into(), true)),
        Amendment::Pinned(is_on) => Some(Amendment::Reaction("pinned".into(), *is_on)),
        _ => None,
    }
}

fn write_frame(version: u16, fields: impl Serialize, out: &mut Vec<u8>) {
    frame::frame(out, |out| {
        FieldWriter { version, out }.field(fields);
    });
}

/// The event tags that version 1 supports.
const VERSION_1_KINDS: std::ops::RangeInclusive<u8> = 0..=5;

/// Returns the wire tag of an event kind.
fn kind_tag(what: &EventKind<'_>) -> u8 {
    match what {
        EventKind::Message(_) => 0,
        EventKind::Created => 1,
        EventKind::Joined => 2,
        EventKind::Left => 3,
        EventKind::Topic(_) => 4,
        EventKind::Renamed(_) => 5,
        EventKind::Notice(_) | EventKind::File(_) => 6,
        EventKind::Placed(..) => 7,
        EventKind::Titled(_) => 8,
        EventKind::Archived(_) => 9,
        EventKind::Amended(..) => 10,
    }
}

/// Decodes the body of a response frame. `version` is the connection's protocol version.
///
/// # Errors
/// [`Error::Malformed`].
pub fn decode_response(version: u16, body: &[u8]) -> Result<ResponseFrame, Error> {
    let mut fields = FieldReader { version, rest: body, values_max: usize::MAX };
    let kind: u8 = fields.field()?;
    let response = match kind {
        _ if is_too_new(kind, version) => return unknown_response(version, kind),
        WELCOME => {
            let mut fields = FieldReader { version: 1, ..fields };
            let version = fields.field()?;
            let (cluster, server, servers) = (fields.field()?, fields.field()?, fields.records(read_address)?);
            let (leader, quorum, message_bytes_max) = fields.field()?;
            fields.version = version;
            let auth = if version >= RECORDS_VERSION { fields.field()? } else { None };
            let welcome = Response::Welcome { cluster, server, servers, leader, quorum, message_bytes_max, auth };
            return Ok(ResponseFrame::Welcome(version, welcome));
        }
        OPEN_REJECTED => Response::OpenRefused { code: fields.field()?, text: fields.field()? },
        ACKS => {
            let acks: Vec<(_, OutcomeIn)> = fields.field()?;
            Response::Acks(acks.into_iter().map(|(seq, outcome)| Ack { seq, outcome: outcome.0 }).collect())
        }
        REDIRECT => Response::Redirect { leader: fields.record(read_address)? },
        ROOM => {
            let (id, exists) = fields.field()?;
            let room = if exists { Some(fields.record(read_room)?) } else { None };
            let own = own_messages(room.as_slice());
            Response::Room { id, room: room.map(|(info, _)| info), fresh: fields.field()? }.with_own_messages(own)
        }
        ROOMS => {
            let (id, rooms) = (fields.field()?, fields.records(read_room)?);
            let own = own_messages(&rooms);
            let rooms = rooms.into_iter().map(|(info, _)| info).collect();
            Response::Rooms { id, rooms, more: fields.field()? }.with_own_messages(own)
        }
        WHO => {
            let (id, users) = (fields.field()?, fields.records(FieldReader::field)?);
            let away = if version >= RECORDS_VERSION { fields.records(FieldReader::field)? } else { Vec::new() };
            Response::Who { id, users, away }
        }
        FOUND => {
            let (id, more) = fields.field()?;
            let hits = fields.records(read_hit)?.into_iter().flatten().collect();
            Response::Found { id, hits: Hits { hits, more } }
        }
        SUBSCRIBED => {
            let (id, room, exists, fresh) = fields.field()?;
            Response::Subscribed { id, room, exists, fresh }
        }
        CLUSTER => {
            let (id, version, applied, mark) = fields.field()?;
            let servers = fields.records(FieldReader::field)?;
            let (pins, level, former_ids) = (fields.field()?, fields.field()?, fields.field()?);
            Response::Cluster(ClusterInfo { id, version, applied, mark, servers, pins, level, former_ids })
        }
        EVENT => read_event(&mut fields)?,
        STATUS => Response::Status {
            id: fields.field()?,
            row: fields.record(read_status)?,
            servers: fields.records(read_address)?,
            cluster: fields.field()?,
        },
        REJECTED => Response::Refused { id: fields.field()?, code: fields.field()?, text: fields.field()? },
        USAGE => {
            let (id, usage) = (fields.field()?, fields.field()?);
            let is_unoptimized = version >= RECORDS_VERSION && fields.field()?;
            Response::Usage { id, usage: Usage { is_unoptimized, ..usage } }
        }
        MEMBERS_CHANGED => {
            let (id, result) = fields.field()?;
            Response::MembersChanged { id, result }
        }
        MESSAGES => {
            let (id, more, fresh) = fields.field()?;
            let events = fields.records(read_nested_event)?.into_iter().flatten().collect();
            let history: Option<_> = fields.field()?;
            let identities: Vec<_> = if history.is_some() { fields.field()? } else { Vec::new() };
            Response::Messages {
                id,
                page: MessagePage {
                    events,
                    more,
                    fresh,
                    history,
                    identities: Identities(identities.into_iter().collect()),
                    ..MessagePage::default()
                },
            }
        }
        ALERT_SETTINGS => {
            let (id, mut settings): (_, Box<AlertSettings>) = (fields.field()?, fields.field()?);
            let schedules: Vec<_> = fields.field()?;
            settings.monitors.iter_mut().zip(schedules).for_each(|(monitor, cron)| monitor.cron = cron);
            settings.shadowed = fields.field()?;
            let senders: Vec<_> = fields.field()?;
            settings.monitors.iter_mut().zip(senders).for_each(|(it, senders)| (it.last_sender, it.senders) = senders);
            settings.paging = fields.field()?;
            settings.rotation = fields.field()?;
            Response::AlertSettings { id, settings }
        }
        USERS => {
            let (id, more) = fields.field()?;
            Response::Users { id, users: fields.records(FieldReader::field)?, more }
        }
        ALERTS => {
            let (id, more, fresh) = fields.field()?;
            let mut alerts: Vec<OpenAlert> = fields.records(FieldReader::field)?;
            PagingTail::read(&mut fields)?.restore(alerts.iter_mut());
            Response::Alerts { id, alerts, more, fresh }
        }
        ALERT_CHUNKS => {
            let (id, mut page): (_, AlertChunks) = (fields.field()?, fields.field()?);
            PagingTail::read(&mut fields)?.restore(page.chunks.iter_mut().flat_map(|(_, alerts)| alerts));
            Response::AlertChunks { id, page }
        }
        INBOX => {
            let (id, cursor, more, fresh) = fields.field()?;
            Response::Inbox { id, page: InboxPage { items: fields.records(FieldReader::field)?, cursor, more, fresh } }
        }
        CHANGED => Response::Changed(fields.field()?),
        ACCOUNT => Response::Account { id: fields.field()?, told: accounts::read_response(&mut fields)? },
        _ => match read_plain(kind, &mut fields)? {
            Some(response) => response,
            None => return unknown_response(version, kind),
        },
    };
    fields.end()?;
    Ok(ResponseFrame::Answer(response))
}

fn unknown_response(version: u16, kind: u8) -> Result<ResponseFrame, Error> {
    if version < RECORDS_VERSION {
        return Err(Error::Malformed { what: "response", why: format!("unknown type {kind}") });
    }
    Ok(ResponseFrame::Unknown(kind))
}

/// Decodes a room event. An event of an unknown kind is returned as a gap that covers no messages, so the reader just
/// advances its position.
fn read_event(fields: &mut FieldReader<'_>) -> Result<Response, Error> {
    let (room, position, seq) = fields.field()?;
    let (lamport, time_ms, session, client_seq) = fields.field()?;
    let user = Cow::Owned(fields.field()?);
    let text = |fields: &mut FieldReader<'_>| fields.field().map(Cow::Owned);
    let what = match fields.field::<u8>()? {
        0 => EventKind::Message(text(fields)?),
        1 => EventKind::Created,
        2 => EventKind::Joined,
        3 => EventKind::Left,
        4 => EventKind::Topic(text(fields)?),
        5 => EventKind::Renamed(text(fields)?),
        6 if fields.version >= RECORDS_VERSION => {
            let (body, title, link, tags, key): (String, String, String, String, String) = fields.field()?;
            let (title, body, link) = (title.into(), body.into(), link.into());
            let (tags, key, priority) = (tags.into(), key.into(), fields.field()?);
            let notice = Notice { title, text: body, link, tags, key, priority };
            match fields.field()? {
                Some(file) => EventKind::File(file_message(notice, file).into()),
                None => EventKind::Notice(notice.into()),
            }
        }
        7 if fields.version >= RECORDS_VERSION => {
            let (principal, standing): (String, _) = fields.field()?;
            EventKind::Placed(principal.into(), standing)
        }
        8 if fields.version >= RECORDS_VERSION => EventKind::Titled(text(fields)?),
        9 if fields.version >= RECORDS_VERSION => EventKind::Archived(fields.field()?),
        10 if fields.version >= RECORDS_VERSION => {
            let (seq, amendment): (_, Amendment<'static>) = fields.field()?;
            let exact: Option<Amendment<'static>> = fields.field()?;
            let newer: Option<Amendment<'static>> = fields.field()?;
            EventKind::Amended(seq, exact.or(newer).unwrap_or(amendment).into())
        }
        _ if fields.version >= RECORDS_VERSION => {
            return Ok(Response::Gap { room, positions: (position, position), seqs: (Seq(1), Seq(0)) });
        }
        other => return Err(Error::Malformed { what: "event", why: format!("unknown kind {other}") }),
    };
    Ok(Response::Item(RoomEvent { room, position, seq, lamport, time_ms, session, client_seq, user, what }))
}

/// Restores a message with a file from its text form.
fn file_message(
    notice: Notice<'static>,
    (attachment, url, text_bytes, has_link): (Attachment, String, usize, bool),
) -> FileMessage<'static> {
    let text = notice.text.get(..text_bytes).unwrap_or_default().to_owned().into();
    let link = if has_link { notice.link.clone() } else { Cow::default() };
    FileMessage { notice: Notice { text, link, ..notice }, attachment, url }
}

fn write_value(value: &impl Serialize, out: &mut FieldWriter<'_>) {
    out.field(value);
}

fn write_hit(hit: &Hit, out: &mut FieldWriter<'_>) {
    write_nested_event(&hit.item, out.field(&hit.room));
}

fn write_nested_event(event: &RoomEvent<'static>, out: &mut FieldWriter<'_>) {
    let mut bytes = Vec::new();
    encode_event(out.version, event, &mut bytes);
    out.field(bytes.split_off(frame::LENGTH_BYTES));
}

/// Decodes a search hit. Returns `None` if its event kind is unknown.
fn read_hit(fields: &mut FieldReader<'_>) -> Result<Option<Hit>, Error> {
    let room = fields.field()?;
    Ok(read_nested_event(fields)?.map(|item| Hit { room, item }))
}

/// Decodes an event within a response. Returns `None` if its kind is unknown.
fn read_nested_event(fields: &mut FieldReader<'_>) -> Result<Option<RoomEvent<'static>>, Error> {
    let bytes: Vec<u8> = fields.field()?;
    let mut event = FieldReader { rest: &bytes, ..*fields };
    if event.field::<u8>()? != EVENT {
        return Err(Error::Malformed { what: "response", why: "record is not an event".to_string() });
    }
    Ok(if let Response::Item(event) = read_event(&mut event)? { Some(event) } else { None })
}

fn write_address(server: &ServerAddress, out: &mut FieldWriter<'_>) {
    let ServerAddress { id, address, ring, heartbeat_port } = server;
    out.field((id, address, ring, heartbeat_port));
}

fn read_address(fields: &mut FieldReader<'_>) -> Result<ServerAddress, Error> {
    let (id, address, ring, heartbeat_port) = fields.field()?;
    Ok(ServerAddress { id, address, ring, heartbeat_port })
}

fn write_room(info: &RoomInfo, own: &OwnMessages, out: &mut FieldWriter<'_>) {
    let RoomInfo { room, name, topic, members, position, seq, privacy, is_archived, standing, unread } = info;
    out.field((room, name, topic, members, position, seq));
    if out.version >= RECORDS_VERSION {
        // Clients of earlier releases find the first unread message from this count, so it includes their own.
        let own = own.get(room).copied().unwrap_or(0);
        out.field((privacy, is_archived, (unread.0.saturating_add(own), unread.1), standing));
        if own > 0 {
            out.field(own);
        }
    }
}

/// Also returns the number of own messages.
fn read_room(fields: &mut FieldReader<'_>) -> Result<(RoomInfo, u64), Error> {
    let (room, name, topic, members, position, seq) = fields.field()?;
    let (privacy, is_archived, (after_marker, mentions), standing): (_, _, (u64, _), _) =
        if fields.version >= RECORDS_VERSION { fields.field()? } else { Default::default() };
    let own = after_marker.min(if fields.version >= RECORDS_VERSION { fields.field()? } else { 0 });
    let unread = (after_marker - own, mentions);
    Ok((RoomInfo { room, name, topic, members, position, seq, privacy, is_archived, standing, unread }, own))
}

fn own_messages(rooms: &[(RoomInfo, u64)]) -> OwnMessages {
    rooms.iter().filter(|(_, own)| *own > 0).map(|(info, own)| (info.room, *own)).collect()
}

fn write_status(row: &StatusRow, out: &mut FieldWriter<'_>) {
    let role = match row.role {
        Role::Leader => 0u8,
        Role::Follower => 1,
        Role::Candidate => 2,
        Role::Learner => 3,
    };
    out.field((row.id, role, row.leader, row.term, row.ring_position, row.uptime_ms, row.clients, row.messages));
    out.field((row.commit, row.applied, row.last_log, row.repairing, &row.address));
    if out.version >= RECORDS_VERSION {
        out.field((row.level, row.supports, row.serves)).field((row.configured_auth, row.has_untracked_alerts));
        out.field(&row.health).field(&row.web_url);
        let ServerHealth { files, homes, problems, quorum, cluster, has_served_recently, links, .. } = &*row.health;
        if quorum.is_some() {
            out.field((files, homes, problems, quorum, cluster, has_served_recently));
            let last_abort_ms = homes.as_ref().and_then(|homes| homes.last_abort_ms);
            if !links.is_empty() {
                out.field((last_abort_ms, links));
            } else if last_abort_ms.is_some() {
                out.field(last_abort_ms);
            }
        } else if homes.is_some() {
            out.field((files, homes));
        } else if files.is_some() {
            out.field(files);
        }
    }
}

fn read_status(fields: &mut FieldReader<'_>) -> Result<StatusRow, Error> {
    let id = fields.field()?;
    let role = match fields.field::<u8>()? {
        0 => Role::Leader,
        1 => Role::Follower,
        2 => Role::Candidate,
        3 => Role::Learner,
        other => return Err(Error::Malformed { what: "status", why: format!("unknown role {other}") }),
    };
    let (leader, term, ring_position, uptime_ms, clients, messages): (Option<ServerId>, _, _, _, _, _) =
        fields.field()?;
    let (commit, applied, last_log, repairing, address): (_, _, _, bool, _) = fields.field()?;
    let (level, supports, serves) = match fields.version {
        RECORDS_VERSION.. => fields.field()?,
        // Version 1 servers do not send these fields.
        _ => (FeatureLevel::RELEASED, FeatureLevel::RELEASED, leader.is_some() && !repairing),
    };
    let (configured_auth, has_untracked_alerts, mut health, web_url): (_, _, Box<ServerHealth>, _) =
        match fields.version {
            RECORDS_VERSION.. => (fields.field()?, fields.field()?, fields.field()?, fields.field()?),
            _ => Default::default(),
        };
    if fields.version >= RECORDS_VERSION {
        (health.files, health.homes) = (fields.field()?, fields.field()?);
        (health.problems, health.quorum, health.cluster, health.has_served_recently) = fields.field()?;
        let last_abort_ms = fields.field()?;
        health.homes.iter_mut().for_each(|homes| homes.last_abort_ms = last_abort_ms);
        health.links = fields.field()?;
    }
    Ok(StatusRow {
        id,
        role,
        leader,
        term,
        ring_position,
        uptime_ms,
        clients,
        messages,
        commit,
        applied,
        last_log,
        repairing,
        address,
        level,
        supports,
        serves,
        configured_auth,
        has_untracked_alerts,
        health,
        web_url,
    })
}

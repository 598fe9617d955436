//! Encoding of responses and room events. Extensible data (rooms, users, servers) is wrapped in records.

use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::sync::Arc;

use super::fields::{Reader, Writer};
use super::{RECORDS, accounts};
use crate::talk::{
    Ack, Amendment, Answer, Code, Hit, Hits, Item, Notice, Outcome, Role, RoomInfo, ServerAddress, StatusRow, What,
};
use crate::types::{FeatureLevel, Lamport, Position, RoomId, Seq, ServerId, Usage};
use crate::wire::{Error, frame};

const WELCOME: u8 = 0;
const OPENED: u8 = 1;
const OPEN_REFUSED: u8 = 2;
const ACKS: u8 = 3;
const RESEND: u8 = 4;
const REDIRECT: u8 = 5;
const QUORUM: u8 = 6;
const ROOM: u8 = 7;
const ROOMS: u8 = 8;
const WHO: u8 = 9;
const SUBSCRIBED: u8 = 10;
const END: u8 = 11;
const ITEM: u8 = 12;
const STATUS: u8 = 13;
const PONG: u8 = 14;
const REFUSED: u8 = 15;
const FATAL: u8 = 16;
const GAP: u8 = 17;
const USAGE: u8 = 18;
const ACCOUNT: u8 = 19;
const FOUND: u8 = 20;
const PAST: u8 = 21;
const DONE: u8 = 22;

/// A decoded server frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Decoded {
    /// The first response, with the negotiated protocol version.
    Welcome(u16, Answer),
    Answer(Answer),
    /// A frame type from a newer version, which the client skips.
    Unknown(u8),
}

impl Decoded {
    /// Returns the response, or `None` if its type is unknown.
    #[must_use]
    pub fn answer(self) -> Option<Answer> {
        match self {
            Decoded::Welcome(_, answer) | Decoded::Answer(answer) => Some(answer),
            Decoded::Unknown(_) => None,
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
    Refused(Code),
}

#[derive(Serialize)]
struct OutcomeOut<'a>(#[serde(with = "OutcomeFields")] &'a Outcome);

#[derive(Deserialize)]
struct OutcomeIn(#[serde(with = "OutcomeFields")] Outcome);

/// Appends a response frame in the given protocol version.
pub fn encode_answer(version: u16, answer: &Answer, out: &mut Vec<u8>) {
    if let Answer::Item(item) = answer {
        return encode_item(version, item, out);
    }
    // Version 1 clients get the closest error code that they know.
    let known = |code: &Code| if version < RECORDS { code.released() } else { *code };
    frame::frame(out, |out| {
        let out = &mut Writer { version, out };
        match answer {
            Answer::Welcome { cluster, server, servers, leader, quorum, message_bytes_max, auth } => {
                // Encoded as version 1, because this frame tells the client the negotiated version.
                let mut first = Writer { version: 1, out: out.out };
                first.field((WELCOME, version, cluster, server)).records(servers, address);
                first.field((leader, quorum, message_bytes_max));
                if version >= RECORDS && auth.is_some() { out.field(auth) } else { out }
            }
            Answer::Opened { session, last, name } => out.field((OPENED, session, last, name)),
            Answer::OpenRefused { code, text } => out.field((OPEN_REFUSED, known(code), text)),
            Answer::Acks(acks) => {
                out.field((ACKS, acks.len() as u64));
                for Ack { seq, outcome } in acks {
                    match outcome {
                        Outcome::Refused(code) => out.field((seq, OutcomeOut(&Outcome::Refused(known(code))))),
                        outcome => out.field((seq, OutcomeOut(outcome))),
                    };
                }
                out
            }
            Answer::Resend { from } => out.field((RESEND, from)),
            Answer::Redirect { leader } => out.field(REDIRECT).record(|out| address(leader, out)),
            Answer::Quorum { available, leader } => out.field((QUORUM, available, leader)),
            Answer::Room { id, room: info, fresh } => {
                out.field((ROOM, id, info.is_some()));
                if let Some(info) = info {
                    out.record(|out| room(info, out));
                }
                out.field(fresh)
            }
            Answer::Rooms { id, rooms, more } => out.field((ROOMS, id)).records(rooms, room).field(more),
            Answer::Who { id, users, away } => {
                out.field((WHO, id)).records(users, person);
                if version >= RECORDS { out.records(away, person) } else { out }
            }
            Answer::Found { id, hits } => out.field((FOUND, id, hits.more)).records(&hits.hits, hit),
            Answer::Subscribed { id, room, exists, fresh } => out.field((SUBSCRIBED, id, room, exists, fresh)),
            Answer::End { room } => out.field((END, room)),
            Answer::Item(_) => out,
            Answer::Status { id, row, servers, cluster } => {
                out.field((STATUS, id)).record(|out| status(row, out)).records(servers, address).field(cluster)
            }
            Answer::Pong { id } => out.field((PONG, id)),
            Answer::Refused { id, code, text } => out.field((REFUSED, id, known(code), text)),
            Answer::Fatal { text } => out.field((FATAL, text)),
            Answer::Gap { room, positions, seqs } => out.field((GAP, room, positions, seqs)),
            Answer::Usage { id, usage } => out.field((USAGE, id, usage)),
            Answer::Past { id, past } => out.field((PAST, id, past)),
            Answer::Done { id } => out.field((DONE, id)),
            Answer::Account { id, told } => {
                accounts::write_told(told, out.field((ACCOUNT, id)));
                out
            }
        };
    });
}

/// Appends an event frame in the given protocol version.
pub fn encode_item(version: u16, item: &Item<'_>, out: &mut Vec<u8>) {
    if version < RECORDS && !matches!(item.what, What::Notice(_)) && !OF_FIRST.contains(&kind_of(&item.what)) {
        // Version 1 cannot decode this event, so send a gap that only advances the position.
        let positions = (item.position, item.position);
        return encode_answer(version, &Answer::Gap { room: item.room, positions, seqs: (Seq(1), Seq(0)) }, out);
    }
    let place = (item.room, item.position, item.seq);
    let made = (item.lamport, item.time_ms, item.session, item.client_seq);
    let head = (ITEM, place, made, &item.user);
    let kind = kind_of(&item.what);
    match &item.what {
        What::Notice(notice) if version >= RECORDS => {
            let Notice { title, text, link, tags, key, priority } = &**notice;
            framed(version, (head, kind, text, title, link, tags, key, priority), out);
        }
        What::Notice(notice) => framed(version, (head, 0u8, notice.plain()), out),
        What::Message(text) | What::Topic(text) | What::Renamed(text) | What::Titled(text) => {
            framed(version, (head, kind, text), out);
        }
        What::Created | What::Joined | What::Left => framed(version, (head, kind), out),
        What::Placed(person, standing) => framed(version, (head, kind, person, standing), out),
        What::Archived(is_archived) => framed(version, (head, kind, is_archived), out),
        What::Amended(seq, amendment) => framed(version, (head, kind, seq, amendment), out),
    }
}

fn framed(version: u16, fields: impl Serialize, out: &mut Vec<u8>) {
    frame::frame(out, |out| {
        Writer { version, out }.field(fields);
    });
}

/// The event tags that version 1 supports.
const OF_FIRST: std::ops::RangeInclusive<u8> = 0..=5;

/// Returns the wire tag of an event kind.
fn kind_of(what: &What<'_>) -> u8 {
    match what {
        What::Message(_) => 0,
        What::Created => 1,
        What::Joined => 2,
        What::Left => 3,
        What::Topic(_) => 4,
        What::Renamed(_) => 5,
        What::Notice(_) => 6,
        What::Placed(..) => 7,
        What::Titled(_) => 8,
        What::Archived(_) => 9,
        What::Amended(..) => 10,
    }
}

/// Decodes the body of a response frame. `version` is the connection's protocol version.
///
/// # Errors
/// [`Error::Malformed`].
pub fn decode_answer(version: u16, body: &[u8]) -> Result<Decoded, Error> {
    let mut fields = Reader { version, rest: body };
    let kind: u8 = fields.field()?;
    let answer = match kind {
        WELCOME => {
            let mut fields = Reader { version: 1, ..fields };
            let version = fields.field()?;
            let (cluster, server, servers) = (fields.field()?, fields.field()?, fields.records(read_address)?);
            let (leader, quorum, message_bytes_max) = fields.field()?;
            fields.version = version;
            let auth = if version >= RECORDS { fields.field()? } else { None };
            let welcome = Answer::Welcome { cluster, server, servers, leader, quorum, message_bytes_max, auth };
            return Ok(Decoded::Welcome(version, welcome));
        }
        OPENED => Answer::Opened { session: fields.field()?, last: fields.field()?, name: fields.field()? },
        OPEN_REFUSED => Answer::OpenRefused { code: fields.field()?, text: fields.field()? },
        ACKS => {
            let acks: Vec<(_, OutcomeIn)> = fields.field()?;
            Answer::Acks(acks.into_iter().map(|(seq, outcome)| Ack { seq, outcome: outcome.0 }).collect())
        }
        RESEND => Answer::Resend { from: fields.field()? },
        REDIRECT => Answer::Redirect { leader: fields.record(read_address)? },
        QUORUM => Answer::Quorum { available: fields.field()?, leader: fields.field()? },
        ROOM => {
            let (id, exists) = fields.field()?;
            let room = if exists { Some(fields.record(read_room)?) } else { None };
            Answer::Room { id, room, fresh: fields.field()? }
        }
        ROOMS => Answer::Rooms { id: fields.field()?, rooms: fields.records(read_room)?, more: fields.field()? },
        WHO => {
            let (id, users) = (fields.field()?, fields.records(Reader::field)?);
            let away = if version >= RECORDS { fields.records(Reader::field)? } else { Vec::new() };
            Answer::Who { id, users, away }
        }
        FOUND if version >= RECORDS => {
            let (id, more) = fields.field()?;
            let hits = fields.records(read_hit)?.into_iter().flatten().collect();
            Answer::Found { id, hits: Hits { hits, more } }
        }
        SUBSCRIBED => {
            let (id, room, exists, fresh) = fields.field()?;
            Answer::Subscribed { id, room, exists, fresh }
        }
        END => Answer::End { room: fields.field()? },
        ITEM => read_item(&mut fields)?,
        STATUS => Answer::Status {
            id: fields.field()?,
            row: fields.record(read_status)?,
            servers: fields.records(read_address)?,
            cluster: fields.field()?,
        },
        PONG => Answer::Pong { id: fields.field()? },
        REFUSED => Answer::Refused { id: fields.field()?, code: fields.field()?, text: fields.field()? },
        FATAL => Answer::Fatal { text: fields.field()? },
        GAP => Answer::Gap { room: fields.field()?, positions: fields.field()?, seqs: fields.field()? },
        USAGE => Answer::Usage { id: fields.field()?, usage: fields.field::<Usage>()? },
        PAST if version >= RECORDS => Answer::Past { id: fields.field()?, past: fields.field()? },
        DONE if version >= RECORDS => Answer::Done { id: fields.field()? },
        ACCOUNT if version >= RECORDS => {
            Answer::Account { id: fields.field()?, told: accounts::read_told(&mut fields)? }
        }
        other if version >= RECORDS => return Ok(Decoded::Unknown(other)),
        other => return Err(Error::Malformed { what: "response", why: format!("unknown type {other}") }),
    };
    fields.end()?;
    Ok(Decoded::Answer(answer))
}

/// Decodes a room event. An unknown kind becomes a gap without messages, which only advances the position.
fn read_item(fields: &mut Reader<'_>) -> Result<Answer, Error> {
    let (room, position, seq) = fields.field()?;
    let (lamport, time_ms, session, client_seq) = fields.field()?;
    let user = Cow::Owned(fields.field()?);
    let text = |fields: &mut Reader<'_>| fields.field().map(Cow::Owned);
    let what = match fields.field::<u8>()? {
        0 => What::Message(text(fields)?),
        1 => What::Created,
        2 => What::Joined,
        3 => What::Left,
        4 => What::Topic(text(fields)?),
        5 => What::Renamed(text(fields)?),
        6 if fields.version >= RECORDS => {
            let (said, title, link, tags, key): (String, String, String, String, String) = fields.field()?;
            let (title, said, link) = (title.into(), said.into(), link.into());
            let (tags, key, priority) = (tags.into(), key.into(), fields.field()?);
            What::Notice(Notice { title, text: said, link, tags, key, priority }.into())
        }
        7 if fields.version >= RECORDS => {
            let (person, standing): (String, _) = fields.field()?;
            What::Placed(person.into(), standing)
        }
        8 if fields.version >= RECORDS => What::Titled(text(fields)?),
        9 if fields.version >= RECORDS => What::Archived(fields.field()?),
        10 if fields.version >= RECORDS => {
            let (seq, amendment): (_, Amendment<'static>) = fields.field()?;
            What::Amended(seq, amendment.into())
        }
        _ if fields.version >= RECORDS => {
            return Ok(Answer::Gap { room, positions: (position, position), seqs: (Seq(1), Seq(0)) });
        }
        other => return Err(Error::Malformed { what: "event", why: format!("unknown kind {other}") }),
    };
    Ok(Answer::Item(Item { room, position, seq, lamport, time_ms, session, client_seq, user, what }))
}

fn person(name: &String, out: &mut Writer<'_>) {
    out.field(name);
}

fn hit(hit: &Hit, out: &mut Writer<'_>) {
    let mut item = Vec::new();
    encode_item(out.version, &hit.item, &mut item);
    out.field((&hit.room, item.split_off(frame::LENGTH_BYTES)));
}

/// Decodes a search hit. Returns `None` if its event kind is unknown.
fn read_hit(fields: &mut Reader<'_>) -> Result<Option<Hit>, Error> {
    let (room, item): (_, Vec<u8>) = fields.field()?;
    let mut item = Reader { version: fields.version, rest: &item };
    if item.field::<u8>()? != ITEM {
        return Err(Error::Malformed { what: "response", why: "search hit is not an event".to_string() });
    }
    Ok(match read_item(&mut item)? {
        Answer::Item(item) => Some(Hit { room, item }),
        _ => None,
    })
}

fn address(server: &ServerAddress, out: &mut Writer<'_>) {
    let ServerAddress { id, address, ring, heartbeat_port } = server;
    out.field((id, address, ring, heartbeat_port));
}

fn read_address(fields: &mut Reader<'_>) -> Result<ServerAddress, Error> {
    let (id, address, ring, heartbeat_port) = fields.field()?;
    Ok(ServerAddress { id, address, ring, heartbeat_port })
}

fn room(info: &RoomInfo, out: &mut Writer<'_>) {
    let RoomInfo { room, name, topic, members, position, seq, privacy, is_archived, standing, unread } = info;
    out.field((room, name, topic, members, position, seq));
    if out.version >= RECORDS {
        out.field((privacy, is_archived, unread, standing));
    }
}

fn read_room(fields: &mut Reader<'_>) -> Result<RoomInfo, Error> {
    let (room, name, topic, members, position, seq) = fields.field()?;
    let (privacy, is_archived, unread, standing) =
        if fields.version >= RECORDS { fields.field()? } else { Default::default() };
    Ok(RoomInfo { room, name, topic, members, position, seq, privacy, is_archived, standing, unread })
}

fn status(row: &StatusRow, out: &mut Writer<'_>) {
    let role = match row.role {
        Role::Leader => 0u8,
        Role::Follower => 1,
        Role::Candidate => 2,
        Role::Learner => 3,
    };
    out.field((row.id, role, row.leader, row.term, row.ring_position, row.uptime_ms, row.clients, row.messages));
    out.field((row.commit, row.applied, row.last_log, row.repairing, &row.address));
    if out.version >= RECORDS {
        out.field((row.level, row.supports, row.serves)).field(row.configured_auth);
    }
}

fn read_status(fields: &mut Reader<'_>) -> Result<StatusRow, Error> {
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
        RECORDS.. => fields.field()?,
        // Version 1 servers do not send these fields.
        _ => (FeatureLevel::RELEASED, FeatureLevel::RELEASED, leader.is_some() && !repairing),
    };
    let configured_auth = if fields.version >= RECORDS { fields.field()? } else { None };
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
    })
}

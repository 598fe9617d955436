//! Encoding of requests, which is identical in both protocol versions.

use super::accounts;
use super::fields::{FieldReader, FieldWriter};
use super::{MAGIC, RECORDS_VERSION, VERSIONS};
use crate::limits;
use crate::model::{BackupRequest, Request, Search, Selection, SequencedOperation, StartAt, StopAt};
use crate::protocol::wire::{Error, command, common_version, frame, varint};
use crate::types::Blob;

const HELLO: u8 = 0;
const OPEN: u8 = 1;
const ATTACH: u8 = 2;
const OPERATION: u8 = 3;
const LOOKUP: u8 = 4;
const ROOMS: u8 = 5;
const WHO: u8 = 6;
const SUBSCRIBE: u8 = 7;
const UNSUBSCRIBE: u8 = 8;
const STATUS: u8 = 9;
const PING: u8 = 10;
const USAGE: u8 = 11;
const IDENTIFY: u8 = 12;
const ACCOUNT: u8 = 13;
const OPEN_GUESS: u8 = 14;
const OWN_ROOMS: u8 = 15;
const MARK_READ: u8 = 16;
const SEARCH: u8 = 17;
const CLUSTER_HISTORY: u8 = 18;
const TRANSFER_LEADERSHIP: u8 = 19;
const ALERTS: u8 = 20;
const INBOX: u8 = 21;
const NOTIFICATION_SETTINGS: u8 = 22;
const MEMBERS: u8 = 23;
const CHANGE_MEMBERS: u8 = 24;
const BACKUP: u8 = 26;
const WATCH_CLUSTER: u8 = 27;
const CHECK_HISTORY: u8 = 28;
const FILE: u8 = 29;
const BACKUP_FILES: u8 = 30;
const MESSAGES: u8 = 31;
const USERS: u8 = 32;
const HISTORY: u8 = 33;
const CHANGED_ROOMS: u8 = 34;
const ALERT_CHUNKS: u8 = 35;
const OWN_FILES: u8 = 36;
const ALERT_SETTINGS: u8 = 37;
const SEARCH_FILES: u8 = 38;
const PROFILES: u8 = 39;
const TYPING: u8 = 40;
const WATCH_TYPING: u8 = 41;
const SEEN_IN_TIMELINE: u8 = 42;
const STANDING: u8 = 43;

/// A decoded client frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestFrame<'a> {
    /// The first frame, with the negotiated protocol version and the client's user agent.
    Hello {
        version: u16,
        agent: String,
    },
    /// An operation, both decoded and in the encoded form that is stored in the log.
    Act(SequencedOperation<'a>, &'a [u8]),
    Ask(Request),
    /// A frame type from a newer version.
    Unknown(u8),
}

/// Appends a request frame.
pub fn encode_request(request: &Request, out: &mut Vec<u8>) {
    frame::frame(out, |out| {
        let mut out = FieldWriter { version: VERSIONS.0, out };
        match request {
            Request::Hello { agent } => out.field(HELLO).field((MAGIC, VERSIONS, agent)),
            Request::Open { name, key, secret, lamport, is_guess } => {
                out.field(if *is_guess { OPEN_GUESS } else { OPEN }).field((name, key, secret, lamport))
            }
            Request::Attach { session, secret } => out.field(ATTACH).field((session, secret)),
            Request::Act(operation) => {
                let mut bytes = Vec::with_capacity(128);
                command::encode_operation(operation, &mut bytes);
                out.field(OPERATION).field(Blob::new(&bytes))
            }
            Request::Lookup { id, name, fresh } => out.field(LOOKUP).field((id, name, fresh)),
            Request::Rooms { id, after } => out.field(ROOMS).field((id, after)),
            Request::ChangedRooms { id, after, within_ms, include } => {
                out.field(CHANGED_ROOMS).field((id, after, within_ms, include))
            }
            Request::OwnRooms { id } => out.field(OWN_ROOMS).field(id),
            Request::Seen { room, seq } => out.field(MARK_READ).field((room, seq)),
            Request::Search { id, search, before } | Request::SearchFiles { id, search, before } => {
                let tag = if matches!(request, Request::Search { .. }) { SEARCH } else { SEARCH_FILES };
                let Search { words, user, room, since_ms, until_ms } = search;
                out.field(tag).field((id, before, words, user, room, since_ms, until_ms))
            }
            Request::Who { id, room } => out.field(WHO).field((id, room)),
            Request::Subscribe { id, room, from, until } => {
                let until = match until {
                    StopAt::Forever => 0u8,
                    StopAt::Now => 1,
                    StopAt::Here => 2,
                };
                out.field(SUBSCRIBE).field((id, room, start_fields(*from), until))
            }
            Request::Unsubscribe { room } => out.field(UNSUBSCRIBE).field(room),
            Request::WatchCluster => out.field(WATCH_CLUSTER),
            Request::CheckHistory { id, mark } => out.field(CHECK_HISTORY).field((id, mark)),
            Request::Status { id } => out.field(STATUS).field(id),
            Request::Ping { id } => out.field(PING).field(id),
            Request::Usage { id } => out.field(USAGE).field(id),
            Request::Past { id, since_ms } => out.field(CLUSTER_HISTORY).field((id, since_ms)),
            Request::HandOver { id, to } => out.field(TRANSFER_LEADERSHIP).field((id, to)),
            Request::Members { id } => out.field(MEMBERS).field(id),
            Request::ChangeMembers { id, base, change } => out.field(CHANGE_MEMBERS).field((id, base, change)),
            Request::Alerts { id, after, watch } => out.field(ALERTS).field((id, after, watch)),
            Request::Inbox { id, from, watch } => out.field(INBOX).field((id, start_fields(*from), watch)),
            Request::NotificationSettings { id, room } => out.field(NOTIFICATION_SETTINGS).field((id, room)),
            // An older server rejects an unknown tag, but would close the connection on an unknown selection.
            Request::Messages { id, query } if matches!(query.selection, Selection::History(_)) => {
                out.field(HISTORY).field((id, query))
            }
            Request::Messages { id, query } => out.field(MESSAGES).field((id, query)),
            Request::AlertChunks { id, after, known, watch } => {
                out.field(ALERT_CHUNKS).field((id, after, known, watch))
            }
            Request::AlertSettings { id, room, after } => out.field(ALERT_SETTINGS).field((id, room, after)),
            Request::OwnFiles { id, after } => out.field(OWN_FILES).field((id, after)),
            Request::Profiles { id, names } => out.field(PROFILES).field((id, names)),
            Request::Typing { room, thread } => out.field(TYPING).field((room, thread)),
            Request::SeenInTimeline { room, seq } => out.field(SEEN_IN_TIMELINE).field((room, seq)),
            Request::WatchTyping { room } => out.field(WATCH_TYPING).field(room),
            Request::Users { id, after } => out.field(USERS).field((id, after)),
            Request::File { id, request } => out.field(FILE).field((id, request)),
            // An older server rejects an unknown tag, but would close the connection on an unknown step of a backup.
            Request::Backup { id, request: BackupRequest::Files { offset } } => {
                out.field(BACKUP_FILES).field((id, offset))
            }
            Request::Backup { id, request: BackupRequest::Standing } => out.field(STANDING).field(id),
            Request::Backup { id, request } => out.field(BACKUP).field((id, request)),
            Request::Identify { key } => out.field(IDENTIFY).field(key),
            Request::Account { id, once, ask: request } => {
                out.version = RECORDS_VERSION;
                accounts::write_request(request, out.field(ACCOUNT).field((id, once)));
                &mut out
            }
        };
    });
}

/// Decodes the body of a request frame. `version` is the connection's protocol version.
///
/// # Errors
/// [`Error::Malformed`], [`Error::NotOurs`], or [`Error::Version`] if the two sides have no version in common.
pub fn decode_request(version: u16, body: &[u8]) -> Result<RequestFrame<'_>, Error> {
    let Some((&kind, mut rest)) = body.split_first() else {
        return Err(Error::Malformed { what: "request", why: "empty frame".to_string() });
    };
    if kind == OPERATION {
        let bytes = varint::take_bytes(&mut rest).filter(|_| rest.is_empty());
        let bytes = bytes.ok_or_else(|| Error::Malformed { what: "operation", why: "length mismatch".to_string() })?;
        return Ok(RequestFrame::Act(command::decode_operation(bytes)?, bytes));
    }
    let mut fields = FieldReader { version, rest, values_max: limits::REQUEST_VALUES_MAX };
    let request = match kind {
        HELLO => {
            let (magic, versions, agent): (u32, _, _) = fields.field()?;
            if magic != MAGIC {
                return Err(Error::NotOurs);
            }
            return Ok(RequestFrame::Hello { version: common_version(VERSIONS, versions)?, agent });
        }
        OPEN | OPEN_GUESS => {
            let (name, key, secret, lamport) = fields.field()?;
            Request::Open { name, key, secret, lamport, is_guess: kind == OPEN_GUESS }
        }
        ATTACH => Request::Attach { session: fields.field()?, secret: fields.field()? },
        LOOKUP => Request::Lookup { id: fields.field()?, name: fields.field()?, fresh: fields.field()? },
        ROOMS => Request::Rooms { id: fields.field()?, after: fields.field()? },
        CHANGED_ROOMS => {
            let (id, after, within_ms, include) = fields.field()?;
            Request::ChangedRooms { id, after, within_ms, include }
        }
        OWN_ROOMS => Request::OwnRooms { id: fields.field()? },
        MARK_READ => Request::Seen { room: fields.field()?, seq: fields.field()? },
        SEARCH => {
            let (id, before, words, user, room, since_ms, until_ms) = fields.field()?;
            Request::Search { id, search: Search { words, user, room, since_ms, until_ms }, before }
        }
        WHO => Request::Who { id: fields.field()?, room: fields.field()? },
        SUBSCRIBE => {
            let (id, room) = fields.field()?;
            let from = read_start(&mut fields)?;
            let until = match fields.field::<u8>()? {
                0 => StopAt::Forever,
                1 => StopAt::Now,
                2 => StopAt::Here,
                other => return Err(unknown_tag("end", other)),
            };
            Request::Subscribe { id, room, from, until }
        }
        UNSUBSCRIBE => Request::Unsubscribe { room: fields.field()? },
        WATCH_CLUSTER if version >= RECORDS_VERSION => Request::WatchCluster,
        CHECK_HISTORY if version >= RECORDS_VERSION => {
            Request::CheckHistory { id: fields.field()?, mark: fields.field()? }
        }
        STATUS => Request::Status { id: fields.field()? },
        PING => Request::Ping { id: fields.field()? },
        USAGE => Request::Usage { id: fields.field()? },
        CLUSTER_HISTORY if version >= RECORDS_VERSION => {
            Request::Past { id: fields.field()?, since_ms: fields.field()? }
        }
        TRANSFER_LEADERSHIP if version >= RECORDS_VERSION => {
            Request::HandOver { id: fields.field()?, to: fields.field()? }
        }
        MEMBERS if version >= RECORDS_VERSION => Request::Members { id: fields.field()? },
        CHANGE_MEMBERS if version >= RECORDS_VERSION => {
            let (id, base, change) = fields.field()?;
            Request::ChangeMembers { id, base, change }
        }
        ALERTS if version >= RECORDS_VERSION => {
            Request::Alerts { id: fields.field()?, after: fields.field()?, watch: fields.field()? }
        }
        INBOX if version >= RECORDS_VERSION => {
            Request::Inbox { id: fields.field()?, from: read_start(&mut fields)?, watch: fields.field()? }
        }
        NOTIFICATION_SETTINGS if version >= RECORDS_VERSION => {
            Request::NotificationSettings { id: fields.field()?, room: fields.field()? }
        }
        MESSAGES | HISTORY if version >= RECORDS_VERSION => {
            Request::Messages { id: fields.field()?, query: fields.field()? }
        }
        ALERT_CHUNKS if version >= RECORDS_VERSION => {
            let (id, after, known, watch) = fields.field()?;
            Request::AlertChunks { id, after, known, watch }
        }
        ALERT_SETTINGS if version >= RECORDS_VERSION => {
            Request::AlertSettings { id: fields.field()?, room: fields.field()?, after: fields.field()? }
        }
        OWN_FILES if version >= RECORDS_VERSION => Request::OwnFiles { id: fields.field()?, after: fields.field()? },
        SEARCH_FILES if version >= RECORDS_VERSION => {
            let (id, before, words, user, room, since_ms, until_ms) = fields.field()?;
            Request::SearchFiles { id, search: Search { words, user, room, since_ms, until_ms }, before }
        }
        PROFILES if version >= RECORDS_VERSION => Request::Profiles { id: fields.field()?, names: fields.field()? },
        TYPING if version >= RECORDS_VERSION => Request::Typing { room: fields.field()?, thread: fields.field()? },
        SEEN_IN_TIMELINE if version >= RECORDS_VERSION => {
            Request::SeenInTimeline { room: fields.field()?, seq: fields.field()? }
        }
        WATCH_TYPING if version >= RECORDS_VERSION => Request::WatchTyping { room: fields.field()? },
        USERS if version >= RECORDS_VERSION => Request::Users { id: fields.field()?, after: fields.field()? },
        FILE if version >= RECORDS_VERSION => Request::File { id: fields.field()?, request: fields.field()? },
        BACKUP_FILES if version >= RECORDS_VERSION => {
            Request::Backup { id: fields.field()?, request: BackupRequest::Files { offset: fields.field()? } }
        }
        STANDING if version >= RECORDS_VERSION => {
            Request::Backup { id: fields.field()?, request: BackupRequest::Standing }
        }
        BACKUP if version >= RECORDS_VERSION => Request::Backup { id: fields.field()?, request: fields.field()? },
        IDENTIFY => Request::Identify { key: fields.field()? },
        ACCOUNT if version >= RECORDS_VERSION => Request::Account {
            id: fields.field()?,
            once: fields.field()?,
            ask: accounts::read_request(&mut fields)?.into(),
        },
        other => return Ok(RequestFrame::Unknown(other)),
    };
    fields.end()?;
    Ok(RequestFrame::Ask(request))
}

fn start_fields(from: StartAt) -> (u8, u64) {
    match from {
        StartAt::Position(at) => (0u8, at.0),
        StartAt::AfterSeq(seq) => (1, seq.0),
        StartAt::Last(count) => (2, u64::from(count)),
        StartAt::After(lamport) => (3, lamport.0),
        StartAt::Time(ms) => (4, ms),
        StartAt::Ago(ms) => (5, ms),
    }
}

fn read_start(fields: &mut FieldReader<'_>) -> Result<StartAt, Error> {
    let version = fields.version;
    Ok(match fields.field::<u8>()? {
        0 => StartAt::Position(fields.field()?),
        1 => StartAt::AfterSeq(fields.field()?),
        2 => StartAt::Last(fields.field()?),
        3 if version >= RECORDS_VERSION => StartAt::After(fields.field()?),
        4 if version >= RECORDS_VERSION => StartAt::Time(fields.field()?),
        5 if version >= RECORDS_VERSION => StartAt::Ago(fields.field()?),
        other => return Err(unknown_tag("start", other)),
    })
}

fn unknown_tag(what: &'static str, number: u8) -> Error {
    Error::Malformed { what: "subscription", why: format!("unknown {what} tag {number}") }
}

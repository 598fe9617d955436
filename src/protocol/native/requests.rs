//! Encoding of requests, which is identical in both protocol versions.

use super::accounts;
use super::fields::{FieldReader, FieldWriter};
use super::frame_types::frame_types;
use super::{MAGIC, RECORDS_VERSION, VERSIONS};
use crate::limits;
use crate::model::{
    BackupRequest, FirstPostRequest, Operation, Request, Search, Selection, SequencedOperation, StartAt, StopAt,
};
use crate::protocol::wire::{Error, command, common_version, frame, varint};
use crate::types::Blob;

frame_types! {
    Request:
    HELLO = 0;
    OPEN = 1;
    ATTACH = 2 => Attach { session, secret };
    OPERATION = 3;
    LOOKUP = 4 => Lookup { id, name, fresh };
    ROOMS = 5 => Rooms { id, after };
    WHO = 6 => Who { id, room };
    SUBSCRIBE = 7;
    UNSUBSCRIBE = 8 => Unsubscribe { room };
    STATUS = 9 => Status { id };
    PING = 10 => Ping { id };
    USAGE = 11 => Usage { id };
    IDENTIFY = 12 => Identify { key };
    ACCOUNT = 13 since 2;
    OPEN_GUESS = 14;
    OWN_ROOMS = 15 => OwnRooms { id };
    MARK_READ = 16 => Seen { room, seq };
    SEARCH = 17;
    CLUSTER_HISTORY = 18 since 2 => Past { id, since_ms };
    TRANSFER_LEADERSHIP = 19 since 2 => HandOver { id, to };
    ALERTS = 20 since 2 => Alerts { id, after, watch };
    INBOX = 21 since 2;
    NOTIFICATION_SETTINGS = 22 since 2 => NotificationSettings { id, room };
    MEMBERS = 23 since 2 => Members { id };
    CHANGE_MEMBERS = 24 since 2;
    BACKUP = 26 since 2;
    WATCH_CLUSTER = 27 since 2 => WatchCluster {};
    CHECK_HISTORY = 28 since 2 => CheckHistory { id, mark };
    FILE = 29 since 2 => File { id, request };
    BACKUP_FILES = 30 since 2;
    MESSAGES = 31 since 2;
    USERS = 32 since 2 => Users { id, after };
    HISTORY = 33 since 2;
    CHANGED_ROOMS = 34;
    ALERT_CHUNKS = 35 since 2;
    OWN_FILES = 36 since 2 => OwnFiles { id, after };
    ALERT_SETTINGS = 37 since 2 => AlertSettings { id, room, after };
    SEARCH_FILES = 38 since 2;
    PROFILES = 39 since 2 => Profiles { id, names };
    TYPING = 40 since 2 => Typing { room, thread };
    WATCH_TYPING = 41 since 2 => WatchTyping { room };
    SEEN_IN_TIMELINE = 42 since 2 => SeenInTimeline { room, seq };
    STANDING = 43 since 2;
    TEST_ENDPOINT = 44 since 2 => TestEndpoint { id, name, recipient };
    UNREAD = 45 since 2 => Unread { id, query };
    EARLIER_INBOX = 46 since 2 => EarlierInbox { id, filter };
    REPORT = 47 since 2 => Report { id, report };
    THREADS = 48 since 2 => Threads { id, before };
    FIRST_POST = 49 since 2;
}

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
            plain_variants!() => write_plain(request, &mut out),
            Request::Hello { agent } => out.field(HELLO).field((MAGIC, VERSIONS, agent)),
            Request::Open { name, key, secret, lamport, is_guess } => {
                out.field(if *is_guess { OPEN_GUESS } else { OPEN }).field((name, key, secret, lamport))
            }
            Request::Act(operation) => out.field(OPERATION).field(operation_bytes(operation)),
            Request::FirstPost { id, post } => {
                let operation = operation_bytes(&post.operation);
                out.field(FIRST_POST).field((id, post.secret, post.is_guess, post.requires_account, operation))
            }
            Request::ChangedRooms { id, after, within_ms, include } => {
                out.field(CHANGED_ROOMS).field((id, after, within_ms, include))
            }
            Request::Search { id, search, before } | Request::SearchFiles { id, search, before } => {
                let tag = if matches!(request, Request::Search { .. }) { SEARCH } else { SEARCH_FILES };
                let Search { words, user, room, since_ms, until_ms } = search;
                out.field(tag).field((id, before, words, user, room, since_ms, until_ms))
            }
            Request::Subscribe { id, room, from, until } => {
                let until = match until {
                    StopAt::Forever => 0u8,
                    StopAt::Now => 1,
                    StopAt::Here => 2,
                };
                out.field(SUBSCRIBE).field((id, room, start_fields(*from), until))
            }
            Request::ChangeMembers { id, base, change } => out.field(CHANGE_MEMBERS).field((id, base, change)),
            Request::Inbox { id, from, watch } => out.field(INBOX).field((id, start_fields(*from), watch)),
            // An older server rejects an unknown tag, but would close the connection on an unknown selection.
            Request::Messages { id, query } if matches!(query.selection, Selection::History(_)) => {
                out.field(HISTORY).field((id, query))
            }
            Request::Messages { id, query } => out.field(MESSAGES).field((id, query)),
            Request::AlertChunks { id, after, known, watch } => {
                out.field(ALERT_CHUNKS).field((id, after, known, watch))
            }
            // An older server rejects an unknown tag, but would close the connection on an unknown step of a backup.
            Request::Backup { id, request: BackupRequest::Files { offset } } => {
                out.field(BACKUP_FILES).field((id, offset))
            }
            Request::Backup { id, request: BackupRequest::Standing } => out.field(STANDING).field(id),
            Request::Backup { id, request } => out.field(BACKUP).field((id, request)),
            Request::Account { id, once, ask: request } => {
                out.version = RECORDS_VERSION;
                accounts::write_request(request, out.field(ACCOUNT).field((id, once)));
                &mut out
            }
        };
    });
}

fn operation_bytes(operation: &SequencedOperation<'_>) -> Blob {
    let mut bytes = Vec::with_capacity(128);
    command::encode_operation(operation, &mut bytes);
    Blob::new(&bytes)
}

fn owned_post(
    SequencedOperation { head, user, mut act }: SequencedOperation<'_>,
) -> Result<SequencedOperation<'static>, Error> {
    let extras = act.take_extras();
    let post = match act {
        Operation::Post { room, text, dedup } => Operation::Post { room, text: text.into_owned().into(), dedup },
        Operation::Notify { room, notice, dedup } => {
            Operation::Notify { room, notice: notice.into_owned().into(), dedup }
        }
        _ => return Err(Error::Malformed { what: "first post", why: "not a post".to_string() }),
    };
    Ok(SequencedOperation { head, user: user.into_owned().into(), act: post.wrap(extras) })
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
        _ if is_too_new(kind, version) => return Ok(RequestFrame::Unknown(kind)),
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
        FIRST_POST => {
            let (id, secret, is_guess, requires_account, bytes): (_, _, _, _, Blob) = fields.field()?;
            let operation = owned_post(command::decode_operation(&bytes)?)?;
            Request::FirstPost { id, post: FirstPostRequest { secret, is_guess, requires_account, operation }.into() }
        }
        CHANGED_ROOMS => {
            let (id, after, within_ms, include) = fields.field()?;
            Request::ChangedRooms { id, after, within_ms, include }
        }
        SEARCH | SEARCH_FILES => {
            let (id, before, words, user, room, since_ms, until_ms) = fields.field()?;
            let search = Search { words, user, room, since_ms, until_ms };
            if kind == SEARCH {
                Request::Search { id, search, before }
            } else {
                Request::SearchFiles { id, search, before }
            }
        }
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
        CHANGE_MEMBERS => {
            let (id, base, change) = fields.field()?;
            Request::ChangeMembers { id, base, change }
        }
        INBOX => Request::Inbox { id: fields.field()?, from: read_start(&mut fields)?, watch: fields.field()? },
        MESSAGES | HISTORY => Request::Messages { id: fields.field()?, query: fields.field()? },
        ALERT_CHUNKS => {
            let (id, after, known, watch) = fields.field()?;
            Request::AlertChunks { id, after, known, watch }
        }
        BACKUP_FILES => {
            Request::Backup { id: fields.field()?, request: BackupRequest::Files { offset: fields.field()? } }
        }
        STANDING => Request::Backup { id: fields.field()?, request: BackupRequest::Standing },
        BACKUP => Request::Backup { id: fields.field()?, request: fields.field()? },
        ACCOUNT => Request::Account {
            id: fields.field()?,
            once: fields.field()?,
            ask: accounts::read_request(&mut fields)?.into(),
        },
        _ => match read_plain(kind, &mut fields)? {
            Some(request) => request,
            None => return Ok(RequestFrame::Unknown(kind)),
        },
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

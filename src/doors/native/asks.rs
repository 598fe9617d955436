//! Encoding of requests, which is identical in both protocol versions.

use super::accounts;
use super::fields::{Reader, Writer};
use super::{MAGIC, RECORDS, VERSIONS};
use crate::talk::{Ask, Begin, Numbered, Search, Until};
use crate::types::Blob;
use crate::wire::{Error, command, common_version, frame, varint};

const HELLO: u8 = 0;
const OPEN: u8 = 1;
const ATTACH: u8 = 2;
const ACT: u8 = 3;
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
const SEEN: u8 = 16;
const SEARCH: u8 = 17;
const PAST: u8 = 18;
const HAND_OVER: u8 = 19;

/// A decoded client frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Frame<'a> {
    /// The first frame, with the negotiated protocol version and the client's user agent.
    Hello {
        version: u16,
        agent: String,
    },
    /// An operation and its log encoding.
    Act(Numbered<'a>, &'a [u8]),
    Ask(Ask),
    /// A frame type from a newer version.
    Unknown(u8),
}

/// Appends a request frame.
pub fn encode_ask(ask: &Ask, out: &mut Vec<u8>) {
    frame::frame(out, |out| {
        let mut out = Writer { version: VERSIONS.0, out };
        match ask {
            Ask::Hello { agent } => out.field(HELLO).field((MAGIC, VERSIONS, agent)),
            Ask::Open { name, key, secret, lamport, is_guess } => {
                out.field(if *is_guess { OPEN_GUESS } else { OPEN }).field((name, key, secret, lamport))
            }
            Ask::Attach { session, secret } => out.field(ATTACH).field((session, secret)),
            Ask::Act(act) => {
                let mut bytes = Vec::with_capacity(128);
                command::encode_act(act, &mut bytes);
                out.field(ACT).field(Blob::new(&bytes))
            }
            Ask::Lookup { id, name, fresh } => out.field(LOOKUP).field((id, name, fresh)),
            Ask::Rooms { id, after } => out.field(ROOMS).field((id, after)),
            Ask::OwnRooms { id } => out.field(OWN_ROOMS).field(id),
            Ask::Seen { room, seq } => out.field(SEEN).field((room, seq)),
            Ask::Search { id, search, before } => {
                let Search { words, user, room, since_ms, until_ms } = search;
                out.field(SEARCH).field((id, before, words, user, room, since_ms, until_ms))
            }
            Ask::Who { id, room } => out.field(WHO).field((id, room)),
            Ask::Subscribe { id, room, from, until } => {
                let (kind, number) = match from {
                    Begin::Position(at) => (0u8, at.0),
                    Begin::AfterSeq(seq) => (1, seq.0),
                    Begin::Last(count) => (2, u64::from(*count)),
                    Begin::After(lamport) => (3, lamport.0),
                    Begin::Time(ms) => (4, *ms),
                    Begin::Ago(ms) => (5, *ms),
                };
                let until = match until {
                    Until::Forever => 0u8,
                    Until::Now => 1,
                    Until::Here => 2,
                };
                out.field(SUBSCRIBE).field((id, room, kind, number, until))
            }
            Ask::Unsubscribe { room } => out.field(UNSUBSCRIBE).field(room),
            Ask::Status { id } => out.field(STATUS).field(id),
            Ask::Ping { id } => out.field(PING).field(id),
            Ask::Usage { id } => out.field(USAGE).field(id),
            Ask::Past { id, since_ms } => out.field(PAST).field((id, since_ms)),
            Ask::HandOver { id, to } => out.field(HAND_OVER).field((id, to)),
            Ask::Identify { key } => out.field(IDENTIFY).field(key),
            Ask::Account { id, once, ask } => {
                out.version = RECORDS;
                accounts::write_ask(ask, out.field(ACCOUNT).field((id, once)));
                &mut out
            }
        };
    });
}

/// Decodes the body of a request frame. `version` is the connection's protocol version.
///
/// # Errors
/// [`Error::Malformed`], [`Error::NotOurs`], or [`Error::Version`] if the two sides have no version in common.
pub fn decode_ask(version: u16, body: &[u8]) -> Result<Frame<'_>, Error> {
    let Some((&kind, mut rest)) = body.split_first() else {
        return Err(Error::Malformed { what: "request", why: "empty frame".to_string() });
    };
    if kind == ACT {
        let bytes = varint::take_bytes(&mut rest).filter(|_| rest.is_empty());
        let bytes = bytes.ok_or_else(|| Error::Malformed { what: "operation", why: "wrong length".to_string() })?;
        return Ok(Frame::Act(command::decode_act(bytes)?, bytes));
    }
    let mut fields = Reader { version, rest };
    let ask = match kind {
        HELLO => {
            let (magic, versions, agent): (u32, _, _) = fields.field()?;
            if magic != MAGIC {
                return Err(Error::NotOurs);
            }
            return Ok(Frame::Hello { version: common_version(VERSIONS, versions)?, agent });
        }
        OPEN | OPEN_GUESS => {
            let (name, key, secret, lamport) = fields.field()?;
            Ask::Open { name, key, secret, lamport, is_guess: kind == OPEN_GUESS }
        }
        ATTACH => Ask::Attach { session: fields.field()?, secret: fields.field()? },
        LOOKUP => Ask::Lookup { id: fields.field()?, name: fields.field()?, fresh: fields.field()? },
        ROOMS => Ask::Rooms { id: fields.field()?, after: fields.field()? },
        OWN_ROOMS => Ask::OwnRooms { id: fields.field()? },
        SEEN => Ask::Seen { room: fields.field()?, seq: fields.field()? },
        SEARCH => {
            let (id, before, words, user, room, since_ms, until_ms) = fields.field()?;
            Ask::Search { id, search: Search { words, user, room, since_ms, until_ms }, before }
        }
        WHO => Ask::Who { id: fields.field()?, room: fields.field()? },
        SUBSCRIBE => {
            let (id, room) = fields.field()?;
            let from = match fields.field::<u8>()? {
                0 => Begin::Position(fields.field()?),
                1 => Begin::AfterSeq(fields.field()?),
                2 => Begin::Last(fields.field()?),
                3 if version >= RECORDS => Begin::After(fields.field()?),
                4 if version >= RECORDS => Begin::Time(fields.field()?),
                5 if version >= RECORDS => Begin::Ago(fields.field()?),
                other => return Err(unknown("start", other)),
            };
            let until = match fields.field::<u8>()? {
                0 => Until::Forever,
                1 => Until::Now,
                2 => Until::Here,
                other => return Err(unknown("end", other)),
            };
            Ask::Subscribe { id, room, from, until }
        }
        UNSUBSCRIBE => Ask::Unsubscribe { room: fields.field()? },
        STATUS => Ask::Status { id: fields.field()? },
        PING => Ask::Ping { id: fields.field()? },
        USAGE => Ask::Usage { id: fields.field()? },
        PAST if version >= RECORDS => Ask::Past { id: fields.field()?, since_ms: fields.field()? },
        HAND_OVER if version >= RECORDS => Ask::HandOver { id: fields.field()?, to: fields.field()? },
        IDENTIFY => Ask::Identify { key: fields.field()? },
        ACCOUNT if version >= RECORDS => {
            Ask::Account { id: fields.field()?, once: fields.field()?, ask: accounts::read_ask(&mut fields)?.into() }
        }
        other => return Ok(Frame::Unknown(other)),
    };
    fields.end()?;
    Ok(Frame::Ask(ask))
}

fn unknown(what: &'static str, number: u8) -> Error {
    Error::Malformed { what: "subscription", why: format!("unknown {what} tag {number}") }
}

//! The command encoding, used both on the wire and in the log: kind, version, length, body. The bytes that a client
//! sends are stored in the log unchanged (see [`super::entry`]). Kind numbers must never change. Those of operations
//! are declared with [`Operation`], and the others here.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use super::{Error, decode as decode_body, decode_bounded, encode as encode_body, varint};
use crate::chat::command::{AccountCommand, Command, LeaderCommand, OpenCommand, ServerCommand};
use crate::chat::operation::Recall;
use crate::limits;
use crate::model::{
    IdempotencyKey, Notice, Operation, OperationHeader, OperationKind, Ping, PingDetails, SequencedOperation,
};
use crate::types::{Blob, ClientSeq, FeatureLevel, Lamport, Origin, RoomId, SessionId};

/// The size of the kind, version and length that precede the body.
pub(super) const ENVELOPE_BYTES: usize = 8;
/// The current body version of every command kind.
const VERSION: u16 = 1;

/// Defines the kind numbers that are not in the table of operations, and checks that no operation has one of them.
macro_rules! command_kinds {
    ($($name:ident = $number:literal,)*) => {$(
        const $name: u16 = $number;
        const _: () = assert!(OperationKind::from_number($name).is_none(), concat!("kind ", $number, " is used twice"));
    )*};
}

command_kinds! {
    SKIP = 7,
    OPEN = 16,
    OPEN_FROM = 17,
    TOUCH = 32,
    RELEASE = 33,
    EXPIRE = 34,
    FORGET_KEYS = 35,
    SETTINGS = 36,
    RECORD_SETTINGS = 37,
    RESTORED = 38,
    AUDIT_MEMBERS = 39,
    TRIM = 40,
    RAISE = 41,
    ADMIT = 42,
    SEEN = 43,
    REMIND = 44,
    ESCALATE = 45,
    MENTIONING = 46,
    BACKED_UP = 47,
    SERVER_HOMES = 48,
    LEADER_HOMES = 49,
    SERVER_FILES = 51,
    LEADER_FILES = 52,
    RETENTION = 53,
    RECALLED = 56,
    NOTICE = 60,
    DELIVERY = 61,
    SEEN_IN_TIMELINE = 62,
    RAISE_MARKED = 63,
    ACCOUNT = 64,
    DETAILED_PING = 65,
    IDENTIFIED = 66,
    QUOTE = 67,
    TOKEN_REJECTED = 68,
    RELEASE_ALERT = 69,
    HOST_PING = 70,
    BACKUP_RESULT = 71,
    END_TAKE = 72,
}

/// Encodes a command.
#[must_use]
pub fn encode(command: &Command<'_>) -> Blob {
    let mut out = Vec::with_capacity(128);
    encode_into(command, &mut out);
    Blob::new(&out)
}

/// Encodes a command, appending it to `out`.
pub fn encode_into(command: &Command<'_>, out: &mut Vec<u8>) {
    match command {
        Command::Act(operation) => encode_operation(operation, out),
        Command::Mentioning(mentioning) => {
            let mut operation = Vec::new();
            encode_operation(&mentioning.0, &mut operation);
            write_command(MENTIONING, (&mentioning.1, Blob::new(&operation)), out);
        }
        Command::Recalled(recalled) => {
            let mut operation = Vec::new();
            encode_operation(&recalled.0, &mut operation);
            let fields = (&recalled.1, &recalled.2, Blob::new(&operation));
            match recalled.2.details {
                None => write_command(RECALLED, fields, out),
                Some(details) => write_command(IDENTIFIED, (details, fields), out),
            }
        }
        Command::Open(open) => {
            let OpenCommand { name, key, secret, lamport, is_guess, origin } = open;
            // Use the first release's encoding when the newer fields have their defaults.
            match (is_guess, origin) {
                (false, Origin(0)) => write_command(OPEN, (name, key, secret, lamport), out),
                _ => write_command(OPEN_FROM, (name, key, secret, lamport, is_guess, origin), out),
            }
        }
        Command::Account(account) => {
            let AccountCommand { ticket, by, author, name, change } = &**account;
            write_command(ACCOUNT, (ticket, by, author, name, change), out);
        }
        Command::Server(ServerCommand::Skip { head, code }) => write_command(SKIP, (head, code), out),
        Command::Server(ServerCommand::Touch { server, sessions }) => write_command(TOUCH, (server, sessions), out),
        Command::Server(ServerCommand::Seen { marks }) => write_command(SEEN, marks, out),
        Command::Server(ServerCommand::SeenInTimeline { marks }) => write_command(SEEN_IN_TIMELINE, marks, out),
        Command::Server(ServerCommand::TokenRejected(key)) => write_command(TOKEN_REJECTED, key, out),
        Command::Server(ServerCommand::BackedUp { index }) => write_command(BACKED_UP, index, out),
        Command::Server(ServerCommand::BackupResult(result)) => write_command(BACKUP_RESULT, result, out),
        Command::Server(ServerCommand::Files(command)) => write_command(SERVER_FILES, command, out),
        Command::Server(ServerCommand::Homes(command)) => write_command(SERVER_HOMES, command, out),
        Command::Server(ServerCommand::Delivery(command)) => write_command(DELIVERY, command, out),
        Command::Leader(command) => match command {
            LeaderCommand::Homes(command) => write_command(LEADER_HOMES, command, out),
            LeaderCommand::Files(command) => write_command(LEADER_FILES, command, out),
            LeaderCommand::Quote(quote) => write_command(QUOTE, (quote.1, encode(&quote.0)), out),
            LeaderCommand::Remind { room, seq, user, text } => write_command(REMIND, (room, seq, user, text), out),
            LeaderCommand::Escalate { room, alert, seq, user, text } => {
                write_command(ESCALATE, (room, alert, seq, user, text), out)
            }
            LeaderCommand::AuditMembers { entry, members, author, text } => {
                write_command(AUDIT_MEMBERS, (entry, members, author, text), out)
            }
            LeaderCommand::Restored { first_id, revokes_credentials, user, text } => {
                write_command(RESTORED, (first_id, revokes_credentials, user, text), out)
            }
            LeaderCommand::Release { session, user } => write_command(RELEASE, (session, user), out),
            LeaderCommand::Expire { session } => write_command(EXPIRE, session, out),
            LeaderCommand::ForgetKeys => write_command(FORGET_KEYS, (), out),
            LeaderCommand::Settings(settings) => write_command(SETTINGS, settings, out),
            LeaderCommand::RecordSettings(settings) => write_command(RECORD_SETTINGS, settings, out),
            LeaderCommand::Retention(command) => write_command(RETENTION, command, out),
            LeaderCommand::ReleaseAlert { room, alert, seq } => write_command(RELEASE_ALERT, (room, alert, seq), out),
            LeaderCommand::EndTake { room, alert, end_ms } => write_command(END_TAKE, (room, alert, end_ms), out),
            LeaderCommand::Notice(notice) => write_command(NOTICE, notice, out),
            LeaderCommand::Trim { index } => write_command(TRIM, index, out),
            // Releases up to 0.3.0 apply `RAISE` with any level, and would continue under their old rules.
            LeaderCommand::Raise { level } if *level >= FeatureLevel::MARKED => write_command(RAISE_MARKED, level, out),
            LeaderCommand::Raise { level } => write_command(RAISE, level, out),
            LeaderCommand::Admit { auth } => write_command(ADMIT, auth, out),
        },
    }
}

/// Encodes an operation as clients send it, appending it to `out`.
pub fn encode_operation(operation: &SequencedOperation<'_>, out: &mut Vec<u8>) {
    encode_parts(&operation.head, &operation.user, &operation.act, out);
}

fn encode_parts(head: &OperationHeader, user: &str, operation: &Operation<'_>, out: &mut Vec<u8>) {
    let kind = operation.kind() as u16;
    match operation {
        Operation::Post { room, text, dedup } => write_command(kind, (head, room, user, text, dedup), out),
        Operation::Notify { room, notice, dedup } => {
            let Notice { title, text, link, tags, key, priority } = &**notice;
            write_command(kind, (head, room, user, text, dedup, (title, link, tags, key, priority)), out);
        }
        Operation::Report { room, notice, report, dedup } => {
            let Notice { title, text, link, tags, key, priority } = &**notice;
            write_command(kind, (head, room, user, text, dedup, (title, link, tags, key, priority), report), out);
        }
        Operation::ReserveFile { room, size, dedup } => write_command(kind, (head, user, room, size, dedup), out),
        Operation::PostFile { room, notice, attachment, dedup } => {
            let Notice { title, text, link, tags, key, priority } = &**notice;
            let details = (title, link, tags, key, priority);
            write_command(kind, (head, room, user, text, dedup, details, attachment), out);
        }
        Operation::Presented { post, presentation } => {
            let mut inner = Vec::new();
            encode_parts(head, user, post, &mut inner);
            write_command(kind, (presentation, Blob::new(&inner)), out);
        }
        Operation::Named { name, post } => {
            let mut inner = Vec::new();
            encode_parts(head, user, post, &mut inner);
            write_command(kind, (name, Blob::new(&inner)), out);
        }
        Operation::Extended { operation, extensions } => {
            let mut inner = Vec::new();
            encode_parts(head, user, operation, &mut inner);
            write_command(kind, (extensions, Blob::new(&inner)), out);
        }
        Operation::CancelFile { file } => write_command(kind, (head, user, file), out),
        Operation::SetNotificationLevel { room, level } => write_command(kind, (head, user, room, level), out),
        Operation::SetEscalation { room, after_ms, users } => {
            write_command(kind, (head, user, room, after_ms, users), out)
        }
        Operation::Ping { room, ping } if let Some(host) = &ping.details.host => {
            write_command(HOST_PING, (head, user, room, ping, &ping.details, host), out)
        }
        Operation::Ping { room, ping } if ping.details != PingDetails::default() => {
            write_command(DETAILED_PING, (head, user, room, ping, &ping.details), out)
        }
        Operation::Ping { room, ping } => write_command(kind, (head, user, room, ping), out),
        Operation::ConfigureAlerts { room, change } => write_command(kind, (head, user, room, change), out),
        Operation::Personal { change } => write_command(kind, (head, user, change), out),
        Operation::Create { room, or_find } => write_command(kind, (head, user, room, or_find), out),
        Operation::Join { room } => write_command(kind, (head, user, room), out),
        Operation::Leave { room } => write_command(kind, (head, user, room), out),
        Operation::Topic { room, text } => write_command(kind, (head, user, room, text), out),
        Operation::Rename { name } => write_command(kind, (head, user, name), out),
        Operation::Close => write_command(kind, (head, user), out),
        Operation::Gather { name, people: users } => write_command(kind, (head, user, name, users), out),
        Operation::Place { room, person: principal, standing: role } => {
            write_command(kind, (head, user, room, principal, role), out)
        }
        Operation::Change { room, change } => write_command(kind, (head, user, room, change), out),
        Operation::Amend { room, seq, amendment } => write_command(kind, (head, user, room, seq, amendment), out),
    }
}

fn write_command(kind: u16, body: impl Serialize, out: &mut Vec<u8>) {
    let start = out.len();
    out.extend_from_slice(&[0; ENVELOPE_BYTES]);
    encode_body(&body, out);
    let length = (out.len() - start - ENVELOPE_BYTES) as u32;
    let envelope = &mut out[start..start + ENVELOPE_BYTES];
    envelope[0..2].copy_from_slice(&kind.to_le_bytes());
    envelope[2..4].copy_from_slice(&VERSION.to_le_bytes());
    envelope[4..8].copy_from_slice(&length.to_le_bytes());
}

/// Decodes a command that occupies all of `bytes`.
///
/// # Errors
/// Returns [`Error::Upgrade`] for a kind, version or level from a newer release, and [`Error::Malformed`] for any other
/// invalid input.
pub fn decode(bytes: &[u8]) -> Result<Command<'_>, Error> {
    let (kind, body) = split_envelope(bytes)?;
    if let Some(operation) = parse_operation(kind, body)? {
        return Ok(Command::Act(operation));
    }
    Ok(match kind {
        OPEN => {
            let (name, key, secret, lamport) = read_body(body, "open")?;
            Command::Open(OpenCommand { name, key, secret, lamport, ..OpenCommand::default() })
        }
        OPEN_FROM => {
            let (name, key, secret, lamport, is_guess, origin) = read_body(body, "open")?;
            Command::Open(OpenCommand { name, key, secret, lamport, is_guess, origin })
        }
        ACCOUNT => {
            let (ticket, by, author, name, change): (_, _, &str, &str, _) = read_body(body, "account")?;
            Command::Account(AccountCommand { ticket, by, author: author.into(), name: name.into(), change }.into())
        }
        SKIP => {
            let (head, code) = read_body(body, "skip")?;
            Command::Server(ServerCommand::Skip { head, code })
        }
        TOUCH => {
            let (server, sessions) = read_body(body, "touch")?;
            Command::Server(ServerCommand::Touch { server, sessions })
        }
        RELEASE => {
            let (session, user) = read_body(body, "release")?;
            Command::Leader(LeaderCommand::Release { session, user: Cow::Borrowed(user) })
        }
        EXPIRE => Command::Leader(LeaderCommand::Expire { session: read_body(body, "expire")? }),
        FORGET_KEYS => {
            read_body::<()>(body, "forget")?;
            Command::Leader(LeaderCommand::ForgetKeys)
        }
        SETTINGS => Command::Leader(LeaderCommand::Settings(read_body(body, "settings")?)),
        RECORD_SETTINGS => Command::Leader(LeaderCommand::RecordSettings(read_body(body, "recorded settings")?)),
        RETENTION => Command::Leader(LeaderCommand::Retention(read_body(body, "retention step")?)),
        NOTICE => Command::Leader(LeaderCommand::Notice(read_body(body, "cluster notice")?)),
        TRIM => Command::Leader(LeaderCommand::Trim { index: read_body(body, "trim")? }),
        RAISE | RAISE_MARKED => match read_body(body, "level")? {
            level if level <= FeatureLevel::SUPPORTED => Command::Leader(LeaderCommand::Raise { level }),
            FeatureLevel(version) => return Err(Error::Upgrade { what: "log", version }),
        },
        SEEN => Command::Server(ServerCommand::Seen { marks: read_body(body, "seen")? }),
        SEEN_IN_TIMELINE => Command::Server(ServerCommand::SeenInTimeline { marks: read_body(body, "seen")? }),
        BACKED_UP => Command::Server(ServerCommand::BackedUp { index: read_body(body, "backed up")? }),
        BACKUP_RESULT => Command::Server(ServerCommand::BackupResult(read_body(body, "backup result")?)),
        SERVER_HOMES => Command::Server(ServerCommand::Homes(read_body(body, "transaction step")?)),
        DELIVERY => Command::Server(ServerCommand::Delivery(read_body(body, "delivery report")?)),
        LEADER_HOMES => Command::Leader(LeaderCommand::Homes(read_body(body, "home decision")?)),
        SERVER_FILES => Command::Server(ServerCommand::Files(read_body(body, "file report")?)),
        LEADER_FILES => Command::Leader(LeaderCommand::Files(read_body(body, "file decision")?)),
        REMIND => {
            let (room, seq, user, text): (_, _, &str, &str) = read_body(body, "remind")?;
            Command::Leader(LeaderCommand::Remind { room, seq, user: user.into(), text: text.into() })
        }
        TOKEN_REJECTED => Command::Server(ServerCommand::TokenRejected(read_body(body, "rejected token")?)),
        RELEASE_ALERT => {
            let (room, alert, seq) = read_body(body, "alert release")?;
            Command::Leader(LeaderCommand::ReleaseAlert { room, alert, seq })
        }
        END_TAKE => {
            let (room, alert, end_ms) = read_body(body, "end of a take")?;
            Command::Leader(LeaderCommand::EndTake { room, alert, end_ms })
        }
        ESCALATE => {
            let (room, alert, seq, user, text): (_, _, _, &str, &str) = read_body(body, "escalate")?;
            Command::Leader(LeaderCommand::Escalate { room, alert, seq, user: user.into(), text: text.into() })
        }
        AUDIT_MEMBERS => {
            let (entry, members, author, text): (_, _, &str, &str) = read_body(body, "audit members")?;
            Command::Leader(LeaderCommand::AuditMembers { entry, members, author: author.into(), text: text.into() })
        }
        RESTORED => {
            let (first_id, revokes_credentials, user, text): (_, _, &str, &str) = read_body(body, "restored")?;
            let (user, text) = (user.into(), text.into());
            Command::Leader(LeaderCommand::Restored { first_id, revokes_credentials, user, text })
        }
        MENTIONING => {
            let (mentions, operation): (_, &[u8]) = read_body(body, "mentioning")?;
            Command::Mentioning((decode_operation(operation)?, mentions).into())
        }
        RECALLED => {
            let (mentions, recall, operation): (_, _, &[u8]) = read_body(body, "recalled")?;
            Command::Recalled((decode_operation(operation)?, mentions, recall).into())
        }
        IDENTIFIED => {
            let (details, mentions, recall, operation): (_, _, Recall, &[u8]) = read_body(body, "identified")?;
            Command::Recalled(
                (decode_operation(operation)?, mentions, Recall { details: Some(details), ..recall }).into(),
            )
        }
        QUOTE => {
            let (identity, quote): (_, &[u8]) = read_body(body, "quote")?;
            if ![REMIND, ESCALATE].contains(&split_envelope(quote)?.0) {
                return Err(Error::Malformed { what: "quote", why: "not a reminder or an escalation".to_string() });
            }
            Command::Leader(LeaderCommand::Quote((decode(quote)?, identity).into()))
        }
        ADMIT => Command::Leader(LeaderCommand::Admit { auth: read_body(body, "auth")? }),
        version => return Err(Error::Upgrade { what: "command kind", version }),
    })
}

/// Like [`decode`], but accepts only operations that a session may submit.
///
/// # Errors
/// See [`decode`].
pub fn decode_operation(bytes: &[u8]) -> Result<SequencedOperation<'_>, Error> {
    let (kind, body) = split_envelope(bytes)?;
    let why = || format!("clients may not send command kind {kind}");
    parse_operation(kind, body)?.ok_or_else(|| Error::Malformed { what: "operation", why: why() })
}

/// Splits consecutive commands into the first and the rest, without decoding them.
pub(crate) fn split_first(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let &[_, _, _, _, length @ ..] = bytes.first_chunk::<ENVELOPE_BYTES>()?;
    bytes.split_at_checked(ENVELOPE_BYTES.checked_add(u32::from_le_bytes(length) as usize)?)
}

/// Splits a command into its kind and body.
fn split_envelope(bytes: &[u8]) -> Result<(u16, &[u8]), Error> {
    let malformed = |why| Error::Malformed { what: "command", why };
    let Some((envelope, body)) = bytes.split_first_chunk::<ENVELOPE_BYTES>() else {
        return Err(malformed(format!("too short ({} bytes)", bytes.len())));
    };
    let kind = u16::from_le_bytes([envelope[0], envelope[1]]);
    let version = u16::from_le_bytes([envelope[2], envelope[3]]);
    let length = u32::from_le_bytes([envelope[4], envelope[5], envelope[6], envelope[7]]);
    if length as usize != body.len() {
        return Err(malformed(format!("expected {length} bytes, found {}", body.len())));
    }
    if version != VERSION {
        return Err(Error::Upgrade { what: "command", version });
    }
    Ok((kind, body))
}

fn read_body<'a, T: Deserialize<'a>>(body: &'a [u8], what: &'static str) -> Result<T, Error> {
    decode_body::<_, { 2 * limits::PAYLOAD_BYTES_MAX }>(body, what)
}

/// Limits the number of values, because a client can send an operation before it authenticates. Admission has lower limits,
/// so every logged operation is within this one.
fn read_operation<'a, T: Deserialize<'a>>(body: &'a [u8], what: &'static str) -> Result<T, Error> {
    decode_bounded::<_, { 2 * limits::PAYLOAD_BYTES_MAX }>(body, what, limits::REQUEST_VALUES_MAX)
}

/// Decodes the operation in a command body. Returns `None` if `kind` is not a session operation.
fn parse_operation(kind: u16, body: &[u8]) -> Result<Option<SequencedOperation<'_>>, Error> {
    let Some(kind) = OperationKind::from_number(kind) else {
        return matches!(kind, DETAILED_PING | HOST_PING).then(|| parse_detailed_ping(kind, body)).transpose();
    };
    let (head, user, operation): (_, &str, _) = match kind {
        OperationKind::Post => {
            if let Some(post) = decode_post_fast(body) {
                return Ok(Some(post));
            }
            let (head, room, user, text, dedup): (_, _, _, &str, _) = read_operation(body, "post")?;
            (head, user, Operation::Post { room, text: text.into(), dedup })
        }
        OperationKind::Notify => {
            let (head, room, user, text, dedup, details): (_, _, _, &str, _, _) = read_operation(body, "notice")?;
            (head, user, Operation::Notify { room, notice: notice(text, details), dedup })
        }
        OperationKind::Report => {
            let (head, room, user, text, dedup, details, report) = read_operation(body, "report")?;
            (head, user, Operation::Report { room, notice: notice(text, details), report, dedup })
        }
        OperationKind::ReserveFile => {
            let (head, user, room, size, dedup) = read_operation(body, "reserve file")?;
            (head, user, Operation::ReserveFile { room, size, dedup })
        }
        OperationKind::PostFile => {
            let (head, room, user, text, dedup, details, attachment) = read_operation(body, "post file")?;
            (head, user, Operation::PostFile { room, notice: notice(text, details), attachment, dedup })
        }
        OperationKind::Presented => return parse_presented(body).map(Some),
        OperationKind::Named => return parse_named(body).map(Some),
        OperationKind::Extended => return parse_extended(body).map(Some),
        OperationKind::CancelFile => {
            let (head, user, file) = read_operation(body, "cancel file")?;
            (head, user, Operation::CancelFile { file })
        }
        OperationKind::SetNotificationLevel => {
            let (head, user, room, level) = read_operation(body, "notification level")?;
            (head, user, Operation::SetNotificationLevel { room, level })
        }
        OperationKind::SetEscalation => {
            let (head, user, room, after_ms, users) = read_operation(body, "escalation")?;
            (head, user, Operation::SetEscalation { room, after_ms, users })
        }
        OperationKind::Ping => {
            let (head, user, room, ping) = read_operation(body, "ping")?;
            (head, user, Operation::Ping { room, ping })
        }
        OperationKind::ConfigureAlerts => {
            let (head, user, room, change) = read_operation(body, "alert settings")?;
            (head, user, Operation::ConfigureAlerts { room, change })
        }
        OperationKind::Personal => {
            let (head, user, change) = read_operation(body, "personal change")?;
            (head, user, Operation::Personal { change })
        }
        OperationKind::Create => {
            let (head, user, room, or_find) = read_operation(body, "create")?;
            (head, user, Operation::Create { room, or_find })
        }
        OperationKind::Join => {
            let (head, user, room) = read_operation(body, "join")?;
            (head, user, Operation::Join { room })
        }
        OperationKind::Leave => {
            let (head, user, room) = read_operation(body, "leave")?;
            (head, user, Operation::Leave { room })
        }
        OperationKind::Topic => {
            let (head, user, room, text): (_, _, _, &str) = read_operation(body, "topic")?;
            (head, user, Operation::Topic { room, text: text.into() })
        }
        OperationKind::Rename => {
            let (head, user, name) = read_operation(body, "rename")?;
            (head, user, Operation::Rename { name })
        }
        OperationKind::Close => {
            let (head, user) = read_operation(body, "close")?;
            (head, user, Operation::Close)
        }
        OperationKind::Gather => {
            let (head, user, name, users) = read_operation(body, "gather")?;
            (head, user, Operation::Gather { name, people: users })
        }
        OperationKind::Place => {
            let (head, user, room, principal, role) = read_operation(body, "place")?;
            (head, user, Operation::Place { room, person: principal, standing: role })
        }
        OperationKind::Change => {
            let (head, user, room, change) = read_operation(body, "change")?;
            (head, user, Operation::Change { room, change })
        }
        OperationKind::Amend => {
            let (head, user, room, seq, amendment) = read_operation(body, "amend")?;
            (head, user, Operation::Amend { room, seq, amendment })
        }
    };
    Ok(Some(SequencedOperation { head, user: user.into(), act: operation }))
}

fn parse_detailed_ping(kind: u16, body: &[u8]) -> Result<SequencedOperation<'_>, Error> {
    let (head, user, room, ping, details): (_, &str, _, _, _) = if kind == HOST_PING {
        let (head, user, room, ping, details, host) = read_operation(body, "ping")?;
        (head, user, room, ping, PingDetails { host: Some(host), ..details })
    } else {
        read_operation(body, "ping")?
    };
    // It would count as an operation of feature level 8, and enter the log as a kind that halts the servers of that level.
    if details == PingDetails::default() {
        return Err(Error::Malformed { what: "ping", why: "its details are empty".to_string() });
    }
    let ping = Ping { details, ..ping }.into();
    Ok(SequencedOperation { head, user: user.into(), act: Operation::Ping { room, ping } })
}

fn parse_presented(body: &[u8]) -> Result<SequencedOperation<'_>, Error> {
    let (presentation, inner): (_, &[u8]) = read_operation(body, "presented")?;
    let SequencedOperation { head, user, act: post } = parse_wrapped(inner, "presented", OperationKind::is_post)?;
    Ok(SequencedOperation { head, user, act: Operation::Presented { post: post.into(), presentation } })
}

fn parse_named(body: &[u8]) -> Result<SequencedOperation<'_>, Error> {
    let (name, inner): (_, &[u8]) = read_operation(body, "named")?;
    let SequencedOperation { head, user, act: post } =
        parse_wrapped(inner, "named", |kind| kind.is_post() || kind == OperationKind::Presented)?;
    Ok(SequencedOperation { head, user, act: Operation::Named { name, post: post.into() } })
}

fn parse_extended(body: &[u8]) -> Result<SequencedOperation<'_>, Error> {
    let (extensions, inner): (_, &[u8]) = read_operation(body, "extended")?;
    let SequencedOperation { head, user, act } =
        parse_wrapped(inner, "extended", |kind| kind != OperationKind::Extended)?;
    Ok(SequencedOperation { head, user, act: Operation::Extended { operation: act.into(), extensions } })
}

/// Decodes the operation inside another one.
fn parse_wrapped<'a>(
    inner: &'a [u8],
    what: &'static str,
    is_allowed: fn(OperationKind) -> bool,
) -> Result<SequencedOperation<'a>, Error> {
    // Checking the kind first also bounds the recursion.
    let (kind, _) = split_envelope(inner)?;
    if !OperationKind::from_number(kind).is_some_and(is_allowed) {
        return Err(Error::Malformed { what, why: format!("it cannot hold command kind {kind}") });
    }
    decode_operation(inner)
}

fn notice<'a>(
    text: &'a str,
    (title, link, tags, key, priority): (&'a str, &'a str, &'a str, &'a str, u8),
) -> Box<Notice<'a>> {
    let [title, text, link, tags, key] = [title, text, link, tags, key].map(Cow::Borrowed);
    Box::new(Notice { title, text, link, tags, key, priority })
}

/// A fast path for decoding ordinary posts. It gives the same result as the generic deserializer and is about ten times
/// faster. This matters because almost all commands are posts, and each is decoded several times.
fn decode_post_fast(body: &[u8]) -> Option<SequencedOperation<'_>> {
    let mut rest = body;
    let head = OperationHeader {
        session: SessionId(varint::take(&mut rest)?),
        seq: ClientSeq(varint::take(&mut rest)?),
        unacknowledged: ClientSeq(varint::take(&mut rest)?),
        lamport: Lamport(varint::take(&mut rest)?),
    };
    let room = RoomId(varint::take(&mut rest)?);
    let user = take_str(&mut rest)?.into();
    let text = take_str(&mut rest)?.into();
    let dedup = match rest {
        [0] => None,
        [1, key @ ..] => Some(IdempotencyKey(key.try_into().ok()?)),
        _ => return None,
    };
    let operation = Operation::Post { room, text, dedup };
    (body.len() <= limits::PAYLOAD_BYTES_MAX).then_some(SequencedOperation { head, user, act: operation })
}

fn take_str<'a>(rest: &mut &'a [u8]) -> Option<&'a str> {
    simdutf8::basic::from_utf8(varint::take_bytes(rest)?).ok()
}

#[cfg(test)]
mod tests;

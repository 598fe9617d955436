//! The payload of a log entry that holds commands: a [`Stamp`] with the leader's timestamps, followed by one or more
//! commands. The stamp applies to the first command. Each later command gets the same stamp, except that the Lamport
//! time increases by one per command.

use super::Error;
use super::command::{ENVELOPE_BYTES, decode};
use crate::chat::cluster::retention::RetentionCommand;
use crate::chat::command::{Command, LeaderCommand, Stamp};
use crate::consensus::message::{Entry, EntryKind};
use crate::limits::ENTRY_COMMANDS_MAX;
use crate::types::{Blob, Lamport, Part};

/// The size of the leader's stamp, which precedes the first command.
pub const STAMP_BYTES: usize = 24;

/// Builds an entry payload from the leader's stamp and an encoded command.
#[must_use]
pub fn payload(stamp: &Stamp, command: &[u8]) -> Blob {
    let mut out = Vec::with_capacity(STAMP_BYTES + command.len());
    payload_into(stamp, command, &mut out);
    Blob::new(&out)
}

/// Like [`payload`], but appends to `out`.
pub fn payload_into(stamp: &Stamp, command: &[u8], out: &mut Vec<u8>) {
    out.extend_from_slice(&stamp.lamport.0.to_le_bytes());
    out.extend_from_slice(&stamp.time_ms.to_le_bytes());
    out.extend_from_slice(&stamp.age_ms.to_le_bytes());
    out.extend_from_slice(command);
}

/// Returns the Lamport time and the Unix time (in milliseconds) of the command at index `part`, without decoding any
/// commands.
#[must_use]
pub fn timestamps(payload: &[u8], part: Part) -> Option<(Lamport, u64)> {
    let (lamport, rest) = payload.split_first_chunk::<8>()?;
    let time_ms = rest.first_chunk::<8>()?;
    Some((Lamport(u64::from_le_bytes(*lamport).saturating_add(u64::from(part.0))), u64::from_le_bytes(*time_ms)))
}

/// Decodes one command of an entry.
pub(crate) fn command_at(payload: &[u8], part: Part) -> Option<(Stamp, Command<'_>)> {
    parse_commands(payload).ok()?.nth(usize::from(part.0))?.ok()
}

/// Returns the stamp of an entry's first command.
pub(crate) fn first_stamp(payload: &[u8]) -> Option<Stamp> {
    parse_commands(payload).ok().map(|commands| commands.stamp)
}

/// Returns the step of retention that an entry consists of. Almost all other entries are ruled out by their size.
pub(crate) fn retention_command(entry: &Entry) -> Option<RetentionCommand> {
    let bytes = entry.payload.get(STAMP_BYTES..).filter(|bytes| bytes.len() == ENVELOPE_BYTES + 1)?;
    match (entry.kind, decode(bytes)) {
        (EntryKind::Command, Ok(Command::Leader(LeaderCommand::Retention(command)))) => Some(command),
        _ => None,
    }
}

/// Returns whether an entry belongs at the start of a segment.
pub(crate) fn starts_segment(entry: &Entry) -> bool {
    retention_command(entry) == Some(RetentionCommand::Roll)
}

/// Parses an entry payload into an iterator over its commands.
///
/// # Errors
/// Returns [`Error::Malformed`] if the payload is too short to hold a command. Errors in individual commands are
/// reported by the iterator.
pub fn parse_commands(payload: &[u8]) -> Result<Commands<'_>, Error> {
    let Some((stamp, rest)) = payload.split_first_chunk::<STAMP_BYTES>().filter(|(_, rest)| !rest.is_empty()) else {
        return Err(Error::Malformed { what: "payload", why: format!("too short ({} bytes)", payload.len()) });
    };
    let number = |at: usize| {
        let mut bytes = [0; 8];
        bytes.copy_from_slice(&stamp[at..at + 8]);
        u64::from_le_bytes(bytes)
    };
    let stamp = Stamp { lamport: Lamport(number(0)), time_ms: number(8), age_ms: number(16) };
    let remaining = ENTRY_COMMANDS_MAX;
    Ok(Commands { stamp, rest, remaining })
}

/// An iterator over an entry's commands and their stamps. Stops after the first command that fails to decode.
#[derive(Clone, Copy, Debug)]
pub struct Commands<'a> {
    /// The stamp of the next command.
    stamp: Stamp,
    rest: &'a [u8],
    /// How many more commands the entry may contain.
    remaining: usize,
}

impl<'a> Commands<'a> {
    /// Returns the number of commands that are left, without decoding them.
    pub(crate) fn count_undecoded(mut self) -> usize {
        std::iter::from_fn(|| self.split()).take(ENTRY_COMMANDS_MAX).count()
    }

    /// Splits off the next command's stamp and bytes.
    fn split(&mut self) -> Option<(Stamp, &'a [u8])> {
        let length = self
            .rest
            .get(4..ENVELOPE_BYTES)
            .map_or(0, |length| length.iter().rev().fold(0, |value, &byte| value << 8 | usize::from(byte)));
        // Pass a truncated command on as is, so that the decoder reports the error.
        let end = self.rest.len().min(ENVELOPE_BYTES + length);
        let bytes = self.rest.split_off(..end).filter(|bytes| !bytes.is_empty())?;
        let stamp = self.stamp;
        self.stamp.lamport = stamp.lamport.next();
        self.remaining = self.remaining.saturating_sub(1);
        Some((stamp, bytes))
    }
}

impl<'a> Iterator for Commands<'a> {
    type Item = Result<(Stamp, Command<'a>), Error>;

    fn next(&mut self) -> Option<Self::Item> {
        let is_full = self.remaining == 0;
        let (stamp, bytes) = self.split()?;
        let decoded = if is_full {
            Err(Error::Malformed { what: "entry", why: format!("more than {ENTRY_COMMANDS_MAX} commands") })
        } else {
            decode(bytes).map(|command| (stamp, command))
        };
        if decoded.is_err() {
            self.rest = &[];
        }
        Some(decoded)
    }

    /// Skips the preceding commands without decoding them.
    fn nth(&mut self, n: usize) -> Option<Self::Item> {
        for _ in 0..n {
            self.split()?;
        }
        self.next()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::command::LeaderCommand;
    use crate::model::{Operation, OperationHeader, SequencedOperation};
    use crate::protocol::wire::command::{encode, encode_into};
    use crate::types::{LogIndex, RoomId, SessionId};

    fn all() -> Vec<Command<'static>> {
        let post = |text: &'static str| {
            Command::Act(SequencedOperation {
                head: OperationHeader::default(),
                user: "Ann".into(),
                act: Operation::Post { room: RoomId(300), text: text.into(), dedup: None },
            })
        };
        let session = SessionId(300);
        let index = LogIndex(70_000);
        vec![
            post("hi"),
            Command::Leader(LeaderCommand::ForgetKeys),
            post(""),
            Command::Leader(LeaderCommand::Expire { session }),
            Command::Leader(LeaderCommand::Trim { index }),
            post("there"),
        ]
    }

    #[test]
    fn payload_is_a_stamp_followed_by_a_command() {
        let stamp = Stamp { lamport: Lamport(1), time_ms: 2, age_ms: 3 };
        let bytes = payload(&stamp, &encode(&Command::Leader(LeaderCommand::ForgetKeys)));
        assert_eq!(hex::encode(&*bytes), "0100000000000000020000000000000003000000000000002300010000000000");
        let opened: Vec<_> = parse_commands(&bytes).unwrap().collect();
        assert_eq!(opened, [Ok((stamp, Command::Leader(LeaderCommand::ForgetKeys)))]);
        assert!(parse_commands(&bytes[..20]).is_err());
        assert!(parse_commands(&bytes[..STAMP_BYTES]).is_err(), "no command");
    }

    #[test]
    fn consecutive_commands_get_increasing_lamport_times() {
        let stamp = Stamp { lamport: Lamport(70), time_ms: 2, age_ms: 3 };
        let (mut bytes, all) = (Vec::new(), all());
        payload_into(&stamp, &encode(&all[0]), &mut bytes);
        all[1..].iter().for_each(|command| encode_into(command, &mut bytes));
        let expected = |n: usize| {
            let lamport = Lamport(70 + n as u64);
            Some(Ok((Stamp { lamport, ..stamp }, all[n].clone())))
        };
        let mut opened = parse_commands(&bytes).unwrap();
        for n in 0..all.len() {
            assert_eq!(parse_commands(&bytes).unwrap().nth(n), expected(n));
            assert_eq!(opened.next(), expected(n));
        }
        assert_eq!(opened.next(), None);
        assert_eq!(parse_commands(&bytes).unwrap().nth(all.len()), None);
        let mut more = payload(&stamp, &[]).to_vec();
        (0..=ENTRY_COMMANDS_MAX).for_each(|_| encode_into(&all[0], &mut more));
        let whole = parse_commands(&more).unwrap().take_while(Result::is_ok).count();
        assert_eq!(whole, ENTRY_COMMANDS_MAX, "the number of commands per entry is limited");
        // Truncate the payload at every offset. The commands before the cut must still decode, and the truncated
        // command must yield an error or end the iteration.
        for end in STAMP_BYTES + 1..bytes.len() {
            let mut cut = parse_commands(&bytes[..end]).unwrap();
            let whole = (&mut cut).take_while(Result::is_ok).count();
            assert!(whole < all.len());
            assert_eq!(cut.next(), None);
        }
    }
}

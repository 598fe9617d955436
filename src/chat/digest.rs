//! The running digest: a 64-bit hash chain used to detect diverging replicas.
//!
//! The digest covers the results of `apply` (each command's entry index, reply and events), not the tables themselves.
//! It therefore costs only a few multiplications per command, regardless of the size of the state. Once two replicas
//! produce different results, their digests stay different. A corrupt table is detected as soon as a result depends on
//! it. The digest detects faults, not attacks: collisions are easy to compute.

use super::applied::{OperationStatus, Reply};
use crate::model::{ErrorCode, Outcome};
use crate::types::{ClientSeq, LogIndex, Position, RoomId, Seq, SessionId};
use crate::util::rng::mix;

/// The state of the hash chain.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Digest(pub(super) u64);

impl Digest {
    /// Returns the current value.
    #[must_use]
    pub fn value(self) -> u64 {
        self.0
    }

    /// Adds an entry that has no commands.
    pub fn skip(&mut self, index: LogIndex) {
        self.number(index.0);
    }

    /// Adds the entry index and results of a command.
    pub fn entry(&mut self, index: LogIndex, reply: &Reply, events: &[(RoomId, Position, Seq)]) {
        self.number(index.0);
        self.reply(reply);
        self.number(events.len() as u64);
        for (room, position, seq) in events {
            self.number(room.0);
            self.number(position.0);
            self.number(seq.0);
        }
        self.0 = mix(self.0);
    }

    /// Adds the trim point.
    pub fn trimmed(&mut self, until: LogIndex) {
        self.number(until.0);
    }

    /// Adds the effects of a restore that no reply or event reveals.
    pub(super) fn restored(&mut self, first_id: u64, revokes_credentials: bool) {
        self.pair(first_id, u64::from(revokes_credentials));
    }

    /// Adds the checksum of the file table, which changes without replies and events.
    pub(super) fn files(&mut self, checksum: u64) {
        self.number(checksum);
    }

    fn reply(&mut self, reply: &Reply) {
        match reply {
            Reply::None => self.number(0),
            Reply::Opened { secret, result } => {
                self.number(1);
                self.bytes(&secret.0);
                match result {
                    Ok(SessionId(id)) => self.pair(0, *id),
                    Err(code) => self.pair(1, code_number(*code)),
                }
            }
            Reply::Act { session, seq, fate: status } => {
                self.number(2);
                self.pair(session.0, seq.0);
                match status {
                    OperationStatus::Outcome(outcome) => {
                        self.number(0);
                        self.outcome(outcome);
                    }
                    OperationStatus::Gap { expected: ClientSeq(expected) } => self.pair(1, *expected),
                    OperationStatus::Forgotten => self.number(2),
                }
            }
            Reply::Account { ticket, result } => {
                self.number(3);
                self.pair(*ticket, result.map_or_else(|code| 1 + code_number(code), |()| 0));
            }
        }
    }

    fn outcome(&mut self, outcome: &Outcome) {
        match outcome {
            Outcome::Posted { room, seq, position, lamport, time_ms } => {
                self.number(0);
                self.pair(room.0, seq.0);
                self.pair(position.0, lamport.0);
                self.number(*time_ms);
            }
            Outcome::Room { room, name, topic, position, created } => {
                self.number(1);
                self.pair(room.0, position.0);
                self.bytes(name.as_bytes());
                self.bytes(topic.as_bytes());
                self.number(u64::from(*created));
            }
            Outcome::Done => self.number(2),
            Outcome::Reserved { file, size_max } => {
                self.number(4);
                self.pair(file.0, *size_max);
            }
            Outcome::Refused(code) => self.pair(3, code_number(*code)),
        }
    }

    fn pair(&mut self, first: u64, second: u64) {
        self.number(first);
        self.number(second);
    }

    /// Adds one number to the hash. The rotation makes the hash depend on input order, and the added constant ensures
    /// that zeros also change the state. Each step maps distinct states to distinct states, so a difference is not
    /// lost. The call to [`mix`] after each entry spreads differences across all bits.
    fn number(&mut self, value: u64) {
        self.0 =
            (self.0.rotate_left(23) ^ value.wrapping_add(0x9E37_79B9_7F4A_7C15)).wrapping_mul(0xD6E8_FEB8_6659_FD93);
    }

    fn bytes(&mut self, bytes: &[u8]) {
        self.number(bytes.len() as u64);
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            for (to, from) in word.iter_mut().zip(chunk) {
                *to = *from;
            }
            self.number(u64::from_le_bytes(word));
        }
    }
}

fn code_number(code: ErrorCode) -> u64 {
    code.number().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn digest_of(build: impl Fn(&mut Digest)) -> u64 {
        let mut digest = Digest::default();
        build(&mut digest);
        digest.value()
    }

    #[test]
    fn digest_depends_on_order_and_boundaries() {
        assert_ne!(digest_of(|d| d.pair(1, 2)), digest_of(|d| d.pair(2, 1)));
        assert_ne!(digest_of(|d| d.number(0)), digest_of(|d| d.pair(0, 0)));
        let joined = digest_of(|d| {
            d.bytes(b"ab");
            d.bytes(b"c");
        });
        let shifted = digest_of(|d| {
            d.bytes(b"a");
            d.bytes(b"bc");
        });
        assert_ne!(joined, shifted);
    }

    #[test]
    fn digest_depends_on_every_part_of_a_result() {
        let entry = |index: u64, reply: &Reply, events: &[(u64, u64, u64)]| {
            let events: Vec<_> = events.iter().map(|(r, p, s)| (RoomId(*r), Position(*p), Seq(*s))).collect();
            digest_of(|d| d.entry(LogIndex(index), reply, &events))
        };
        let session = |status: OperationStatus| Reply::Act { session: SessionId(3), seq: ClientSeq(4), fate: status };
        let posted = |n: [u64; 5]| {
            session(OperationStatus::Outcome(Outcome::Posted {
                room: RoomId(n[0]),
                seq: Seq(n[1]),
                position: Position(n[2]),
                lamport: crate::types::Lamport(n[3]),
                time_ms: n[4],
            }))
        };
        let same = posted([1; 5]);
        let mut digests = vec![
            entry(9, &same, &[(1, 1, 1)]),
            entry(8, &same, &[(1, 1, 1)]),
            entry(9, &same, &[(2, 1, 1)]),
            entry(9, &same, &[(1, 2, 1)]),
            entry(9, &same, &[(1, 1, 2)]),
            entry(9, &same, &[]),
            entry(9, &Reply::None, &[(1, 1, 1)]),
            entry(9, &session(OperationStatus::Forgotten), &[]),
            entry(9, &session(OperationStatus::Gap { expected: ClientSeq(1) }), &[]),
            entry(9, &session(OperationStatus::Gap { expected: ClientSeq(2) }), &[]),
            entry(9, &session(OperationStatus::Outcome(Outcome::Done)), &[]),
            entry(9, &session(OperationStatus::Outcome(Outcome::Refused(ErrorCode::BadText))), &[]),
            entry(9, &session(OperationStatus::Outcome(Outcome::Refused(ErrorCode::Busy))), &[]),
        ];
        for field in 0..5 {
            let mut parts = [1; 5];
            parts[field] = 2;
            digests.push(entry(9, &posted(parts), &[(1, 1, 1)]));
        }
        let all = digests.len();
        digests.sort_unstable();
        digests.dedup();
        assert_eq!(digests.len(), all);
    }
}

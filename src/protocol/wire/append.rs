//! A hand-written codec for Raft `Append` messages. One message can hold thousands of entries, each consisting of a few
//! small integers and a payload. A generic deserializer would cost more per entry than all other processing combined.
//! The encoding is identical to the bincode encoding of `PeerMessage::Cluster(ClusterMessage::Append { .. })`, and the
//! tests verify this.

use super::varint;
use crate::consensus::message::{ClusterMessage, Entry, EntryKind, LogPosition};
use crate::types::{Blob, GroupId, LogIndex, Term};

/// The variant tags of `PeerMessage::Cluster` and `ClusterMessage::Append`.
const APPEND: [u8; 2] = [0, 5];
/// The encoded size of the smallest entry.
const ENTRY_BYTES_MIN: usize = 4;

/// If `message` is an `Append`, encodes it into `out` and returns true. Otherwise returns false.
pub fn encode(message: &ClusterMessage, out: &mut Vec<u8>) -> bool {
    let ClusterMessage::Append { group, term, prev, prev_chain, commit, round, entries } = message else {
        return false;
    };
    let bytes: usize = entries.iter().map(|entry| entry.payload.len() + 24).sum();
    out.reserve(bytes + 64);
    out.extend_from_slice(&APPEND);
    let numbers = [
        u64::from(group.0),
        term.0,
        prev.term.0,
        prev.index.0,
        u64::from(*prev_chain),
        commit.0,
        *round,
        entries.len() as u64,
    ];
    numbers.into_iter().for_each(|number| varint::push(number, out));
    for entry in entries {
        varint::push(entry.index.0, out);
        varint::push(entry.term.0, out);
        out.push(entry.kind.number());
        varint::push(entry.payload.len() as u64, out);
        out.extend_from_slice(&entry.payload);
    }
    true
}

/// Decodes an `Append` message. To avoid one allocation per entry, the payloads are slices of a single shared buffer.
///
/// Returns `None` if `body` is malformed or is a different kind of message. The caller then falls back to the generic
/// deserializer.
pub fn decode(body: &[u8]) -> Option<ClusterMessage> {
    let mut rest = body.strip_prefix(&APPEND)?;
    let rest = &mut rest;
    let group = GroupId(varint::take_u32(rest)?);
    let term = Term(varint::take(rest)?);
    let prev = LogPosition { term: Term(varint::take(rest)?), index: LogIndex(varint::take(rest)?) };
    let prev_chain = varint::take_u32(rest)?;
    let commit = LogIndex(varint::take(rest)?);
    let round = varint::take(rest)?;
    let count = usize::try_from(varint::take(rest)?).ok()?;
    if count > rest.len() / ENTRY_BYTES_MIN {
        return None;
    }
    let shared = Blob::new(rest);
    let mut entries = Vec::with_capacity(count);
    for _ in 0..count {
        let (index, term) = (LogIndex(varint::take(rest)?), Term(varint::take(rest)?));
        let kind = EntryKind::from_number(*rest.split_off_first()?)?;
        let payload = varint::take_bytes(rest)?;
        let end = shared.len() - rest.len();
        entries.push(Entry {
            index,
            term,
            kind,
            // Copy membership entries. They are long-lived, so a slice would keep the whole shared buffer alive.
            payload: if kind == EntryKind::Members {
                Blob::new(payload)
            } else {
                shared.slice(end - payload.len()..end)
            },
        });
    }
    rest.is_empty().then_some(ClusterMessage::Append { group, term, prev, prev_chain, commit, round, entries })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits;
    use crate::protocol::wire;
    use crate::protocol::wire::peer::PeerMessage;
    use crate::util::rng::Rng;

    fn decode_with_bincode(body: &[u8]) -> Result<PeerMessage, wire::Error> {
        wire::decode::<_, { 8 * limits::PEER_FRAME_BYTES_MAX }>(body, "message")
    }

    fn append(rng: &mut Rng) -> ClusterMessage {
        let mut number = || rng.draw() >> rng.below(64);
        let (term, commit, round) = (Term(number()), LogIndex(number()), number());
        let prev = LogPosition { term: Term(number()), index: LogIndex(number()) };
        let (group, prev_chain) = (GroupId(number() as u32), number() as u32);
        let entries = (0..rng.below(5)).map(|_| Entry {
            index: LogIndex(rng.draw() >> rng.below(64)),
            term: Term(rng.draw() >> rng.below(64)),
            kind: [EntryKind::Noop, EntryKind::Members, EntryKind::Command][rng.below(3) as usize],
            payload: Blob::new(&vec![rng.draw() as u8; (rng.draw() >> rng.below(60).max(48)) as usize % 300]),
        });
        ClusterMessage::Append { group, term, prev, prev_chain, commit, round, entries: entries.collect() }
    }

    #[test]
    fn encoding_matches_bincode_and_round_trips() {
        let mut rng = Rng::new(5);
        for _ in 0..2_000 {
            let message = append(&mut rng);
            let (mut ours, mut theirs) = (Vec::new(), Vec::new());
            assert!(encode(&message, &mut ours));
            let message = PeerMessage::Cluster(message);
            wire::encode(&message, &mut theirs);
            assert_eq!(ours, theirs);
            assert_eq!(decode(&ours).map(PeerMessage::Cluster), Some(message));
        }
        assert!(!encode(&ClusterMessage::Ping, &mut Vec::new()));
    }

    #[test]
    fn decoding_of_mutated_input_matches_bincode() {
        let mut rng = Rng::new(6);
        let (mut accepted, mut rejected) = (0, 0);
        for _ in 0..20_000 {
            let mut bytes = Vec::new();
            encode(&append(&mut rng), &mut bytes);
            let at = rng.below(bytes.len() as u64) as usize;
            match rng.below(4) {
                0 => bytes.truncate(at),
                1 => bytes[at] = 248 + rng.below(8) as u8,
                2 => bytes[at] = rng.draw() as u8,
                _ => bytes.push(0),
            }
            match decode(&bytes) {
                Some(message) => {
                    accepted += 1;
                    assert_eq!(decode_with_bincode(&bytes), Ok(PeerMessage::Cluster(message)), "{bytes:?}");
                }
                None => rejected += 1,
            }
        }
        assert!(accepted > 2_000 && rejected > 5_000, "{accepted} {rejected}");
    }
}

//! Payloads of the log's own records: hard state, seal and head records. Entry payloads are defined by other modules.
//! Each payload is serialized through a dedicated tuple type, so that types used elsewhere can change without affecting
//! the file format.

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::consensus::message::{Entry, LogPosition};
use crate::limits::RECORD_PAYLOAD_BYTES_MAX;
use crate::storage::log::HardState;
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn, ServerId, Term};

/// The format version of a segment's head record.
pub const HEAD_VERSION: u16 = 1;

/// The payload of a segment's first record. It carries enough state that earlier segments can be removed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SegmentHead {
    /// The segment's file size in bytes.
    pub segment_size: u64,
    /// The position where the previous segment's records end, or this segment's base if it is the first segment.
    pub previous_end: Lsn,
    /// Sorted by group.
    pub groups: Vec<GroupHead>,
}

/// A group's state at the start of a segment.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct GroupHead {
    pub group: GroupId,
    /// The hard state, with the highest known commit index.
    pub state: HardState,
    /// Membership entries in ascending order: the last one known to be committed, and all later ones.
    pub members: Vec<Entry>,
    pub last: LogPosition,
    /// The running checksum up to and including `last`.
    pub chain: u32,
    /// Whether the group's log restarts here, after a checkpoint that ends at `last`. If so, the group's earlier
    /// records are obsolete.
    pub anew: bool,
}

/// A group's state as stored in a seal record. Like [`GroupHead`], but without the membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct GroupSeal {
    pub group: GroupId,
    /// The hard state, with the highest known commit index.
    pub state: HardState,
    pub last: LogPosition,
    /// The running checksum up to and including `last`.
    pub chain: u32,
}

type StateForm = (Term, Option<(ServerId, DirectoryId)>, LogIndex);
type SealForm = (GroupId, StateForm, LogPosition, u32);
type GroupForm = (GroupId, StateForm, Vec<Entry>, LogPosition, u32, bool);
type HeadForm = (u16, u64, Lsn, Vec<GroupForm>);

/// Encodes the payload of a hard state record.
#[must_use]
pub fn encode_state(state: &HardState) -> Vec<u8> {
    encode(&state_form(state))
}

/// Decodes the payload of a hard state record. Returns `None` if it is invalid.
#[must_use]
pub fn decode_state(bytes: &[u8]) -> Option<HardState> {
    decode(bytes).map(state_of)
}

/// Encodes the payload of a seal.
#[must_use]
pub fn encode_seal(groups: &[GroupSeal]) -> Vec<u8> {
    let form = |seal: &GroupSeal| (seal.group, state_form(&seal.state), seal.last, seal.chain);
    encode(&groups.iter().map(form).collect::<Vec<SealForm>>())
}

/// Decodes the payload of a seal. Returns `None` if it is invalid.
#[must_use]
pub fn decode_seal(bytes: &[u8]) -> Option<Vec<GroupSeal>> {
    let groups: Vec<SealForm> = decode(bytes)?;
    let seal = |(group, state, last, chain)| GroupSeal { group, state: state_of(state), last, chain };
    Some(groups.into_iter().map(seal).collect())
}

/// Encodes the payload of a head record.
#[must_use]
pub fn encode_head(head: &SegmentHead) -> Vec<u8> {
    let groups: Vec<GroupForm> = head
        .groups
        .iter()
        .map(|g| (g.group, state_form(&g.state), g.members.clone(), g.last, g.chain, g.anew))
        .collect();
    let form: HeadForm = (HEAD_VERSION, head.segment_size, head.previous_end, groups);
    encode(&form)
}

/// Decodes the payload of a head record. Returns `None` if it is invalid.
#[must_use]
pub fn decode_head(bytes: &[u8]) -> Option<SegmentHead> {
    let (version, segment_size, previous_end, groups): HeadForm = decode(bytes)?;
    if version != HEAD_VERSION {
        return None;
    }
    let groups = groups
        .into_iter()
        .map(|(group, state, members, last, chain, anew)| GroupHead {
            group,
            state: state_of(state),
            members,
            last,
            chain,
            anew,
        })
        .collect();
    Some(SegmentHead { segment_size, previous_end, groups })
}

fn state_form(state: &HardState) -> StateForm {
    (state.term, state.vote, state.commit)
}

fn state_of((term, vote, commit): StateForm) -> HardState {
    HardState { term, vote, commit }
}

fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    bincode::serde::encode_to_vec(value, bincode::config::standard()).expect("plain values can always be encoded")
}

/// Fails unless the value consumes all of `bytes`.
fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    crate::protocol::wire::decode::<T, RECORD_PAYLOAD_BYTES_MAX>(bytes, "log record payload").ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::message::EntryKind;
    use crate::types::Blob;

    fn state() -> HardState {
        HardState { term: Term(3), vote: Some((ServerId::new("s1").unwrap(), DirectoryId(9))), commit: LogIndex(300) }
    }

    fn head() -> SegmentHead {
        SegmentHead {
            segment_size: 4096,
            previous_end: Lsn(4000),
            groups: vec![GroupHead {
                group: GroupId(0),
                state: state(),
                members: vec![Entry {
                    index: LogIndex(1),
                    term: Term(1),
                    kind: EntryKind::Members,
                    payload: Blob::new(b"m"),
                }],
                last: LogPosition { term: Term(2), index: LogIndex(8) },
                chain: 77,
                anew: true,
            }],
        }
    }

    fn seal() -> GroupSeal {
        GroupSeal {
            group: GroupId(2),
            state: state(),
            last: LogPosition { term: Term(2), index: LogIndex(8) },
            chain: 77,
        }
    }

    #[test]
    fn encoding_matches_golden_bytes() {
        assert_eq!(encode_state(&state()), [3, 1, 2, b's', b'1', 9, 251, 44, 1]);
        assert_eq!(encode_state(&HardState::default()), [0, 0, 0]);
        let bytes = [1, 2, 3, 1, 2, b's', b'1', 9, 251, 44, 1, 2, 8, 77];
        assert_eq!(encode_seal(&[seal()]), bytes);
        let bytes =
            [1, 251, 0, 16, 251, 160, 15, 1, 0, 3, 1, 2, b's', b'1', 9, 251, 44, 1, 1, 1, 1, 1, 1, b'm', 2, 8, 77, 1];
        assert_eq!(encode_head(&head()), bytes);
    }

    #[test]
    fn round_trips_and_rejects_invalid_input() {
        assert_eq!(decode_state(&encode_state(&state())), Some(state()));
        assert_eq!(decode_head(&encode_head(&head())), Some(head()));
        assert_eq!(decode_seal(&encode_seal(&[seal(), seal()])), Some(vec![seal(), seal()]));
        let bytes = encode_head(&head());
        for end in 0..bytes.len() {
            assert_eq!(decode_head(&bytes[..end]), None, "{end} bytes");
        }
        assert_eq!(decode_state(&[0, 0, 0, 0]), None);
        let mut later = bytes;
        later[0] = 2;
        assert_eq!(decode_head(&later), None);
    }
}

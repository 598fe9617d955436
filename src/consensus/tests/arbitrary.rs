//! Arbitrary messages that a correct server would never send.

use crate::consensus::message::{
    AppendResult, CheckpointId, ClusterMembers, ClusterMessage, Entry, EntryKind, LogPosition, PreVoteRejection,
};
use crate::types::{Blob, ClusterId, GroupId, LogIndex, RingPosition, Term};
use crate::util::rng::Rng;

fn number(rng: &mut Rng) -> u64 {
    match rng.below(8) {
        0 => u64::MAX,
        1 => u64::MAX - 1,
        2 => rng.draw(),
        _ => rng.below(12),
    }
}

fn position(rng: &mut Rng) -> LogPosition {
    LogPosition { term: Term(number(rng)), index: LogIndex(number(rng)) }
}

fn checkpoint(rng: &mut Rng) -> CheckpointId {
    CheckpointId { at: position(rng), bytes: number(rng), ..CheckpointId::default() }
}

/// Generates a random message with small, huge and arbitrary numbers.
pub fn message(rng: &mut Rng) -> ClusterMessage {
    let group = GroupId(rng.below(20) as u32 / 19);
    let (term, last) = (Term(number(rng)), position(rng));
    let granted = rng.chance(50);
    match rng.below(18) {
        0 => ClusterMessage::PreVote { group, term, last, ring: RingPosition(1), transfer: granted },
        1 => ClusterMessage::PreVoteAnswer { group, term, granted, refusal: PreVoteRejection::TermBehind },
        2 => ClusterMessage::Vote { group, term, last, transfer: granted },
        3 => ClusterMessage::VoteAnswer { group, term, granted },
        4 | 5 => {
            let kinds = [EntryKind::Noop, EntryKind::Members, EntryKind::Command];
            let mut index = last.index;
            let mut entries = Vec::new();
            for _ in 0..rng.below(4) {
                index = LogIndex(index.0.wrapping_add(1));
                let kind = *rng.pick(&kinds).unwrap_or(&EntryKind::Noop);
                let odd = Term(number(rng));
                let term = if rng.chance(80) { last.term } else { odd };
                entries.push(Entry { index, term, kind, payload: Blob::new(b"?") });
            }
            let (commit, round) = (LogIndex(number(rng)), number(rng));
            ClusterMessage::Append { group, term, prev: last, prev_chain: 0, commit, round, entries }
        }
        6 => {
            let result = AppendResult::Matched { received: LogIndex(number(rng)), durable: LogIndex(number(rng)) };
            ClusterMessage::AppendAnswer { group, term, round: number(rng), result }
        }
        7 => {
            let result = AppendResult::Mismatch { refused: LogIndex(number(rng)), hint: last };
            ClusterMessage::AppendAnswer { group, term, round: number(rng), result }
        }
        8 if rng.chance(50) => ClusterMessage::LeaderDurable { group, term, index: LogIndex(rng.below(12)) },
        8 if rng.chance(50) => ClusterMessage::TransferChosen { group, term },
        8 => ClusterMessage::TransferNow { group, term },
        11 => ClusterMessage::AppendAnswer {
            group,
            term,
            round: number(rng),
            result: AppendResult::Damaged { from: LogIndex(number(rng)) },
        },
        12 => ClusterMessage::Fetch { group, from: LogIndex(number(rng)), to: LogIndex(number(rng)) },
        13 => {
            let from = LogIndex(number(rng));
            let entry = Entry { index: from, term, kind: EntryKind::Members, payload: Blob::new(b"?") };
            let entries = vec![entry; rng.below(3) as usize];
            ClusterMessage::Fetched { group, from, entries }
        }
        14 => {
            ClusterMessage::Checkpoint { group, term, id: checkpoint(rng), offset: number(rng), bytes: Blob::new(b"?") }
        }
        15 => ClusterMessage::CheckpointAnswer { group, term, id: checkpoint(rng), next: number(rng) },
        16 => match rng.below(2) {
            0 => ClusterMessage::Committed { group, at: last },
            _ => ClusterMessage::LogLost { group, term, acknowledged: LogIndex(number(rng)) },
        },
        9 => ClusterMessage::ReadIndex { group, id: number(rng) },
        10 => ClusterMessage::ReadIndexAnswer { group, id: number(rng), index: granted.then_some(last.index) },
        _ => match rng.below(3) {
            0 => ClusterMessage::Form {
                members: ClusterMembers { cluster: ClusterId(number(rng)), members: Vec::new() },
            },
            1 => ClusterMessage::Hello {
                cluster: ClusterId(number(rng)),
                members: number(rng),
                replaced: rng.chance(50),
            },
            _ => ClusterMessage::Ping,
        },
    }
}

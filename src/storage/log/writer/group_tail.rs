//! The in-memory summary of a group's log: its last entry, terms, membership and unreadable entries. Both the writer
//! and recovery maintain it.

use std::collections::BTreeMap;

use crate::consensus::message::{Entry, EntryKind, Hole, LogPosition};
use crate::storage::log::segment::payload::{GroupHead, GroupSeal};
use crate::storage::log::{HardState, Recovered};
use crate::types::{Blob, GroupId, LogIndex, Term};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::storage::log) struct GroupTail {
    /// The hard state, with the highest known commit index.
    pub state: HardState,
    /// The highest commit index written to a record.
    pub commit_recorded: LogIndex,
    /// The entry just before the first retained one.
    pub base: LogPosition,
    /// The running checksum up to and including `base`.
    pub base_chain: u32,
    /// The last entry.
    pub last: LogPosition,
    /// The running checksum up to and including `last`.
    pub chain: u32,
    /// The first index of each term, in ascending order. An unreadable entry whose term is unknown is assumed to have
    /// the same term as the entry before it.
    pub terms: Vec<(LogIndex, Term)>,
    /// Membership entries in ascending order. The last entry is the current membership. If it is overwritten, the
    /// previous entry applies again.
    pub members: Vec<Entry>,
    /// Unreadable entries, with their terms if known.
    pub holes: BTreeMap<LogIndex, Option<Term>>,
}

impl GroupTail {
    /// Restarts the log after `base`, the last entry of a checkpoint.
    pub fn restart(&mut self, base: LogPosition, chain: u32, members: Vec<Entry>) {
        self.truncate(LogIndex(0));
        (self.base, self.base_chain) = (base, chain);
        self.start(base, chain, members);
    }

    /// Initializes the tail so that recovery can continue reading after entry `last`. The only terms known at this
    /// point are those of `base` and `last`.
    pub fn start(&mut self, last: LogPosition, chain: u32, members: Vec<Entry>) {
        (self.last, self.chain, self.members) = (last, chain, members);
        for at in [self.base, last] {
            if at.index > LogIndex(0) && self.term_of(at.index) != Some(at.term) {
                self.terms.push((at.index, at.term));
            }
        }
    }

    /// Appends an entry, overwriting any entries at or after its index.
    pub fn entry(&mut self, at: LogPosition, kind: EntryKind, payload: &[u8], chain: u32) {
        self.push_position(at, chain);
        if kind == EntryKind::Members {
            self.members.push(members_entry(at, payload));
        }
    }

    /// Appends an entry whose payload is unreadable.
    pub fn unreadable(&mut self, at: LogPosition, chain: u32) {
        self.push_position(at, chain);
        self.holes.insert(at.index, Some(at.term));
    }

    /// Removes the entries at or after `from`, then marks `from..=to` as unreadable entries with unknown terms.
    pub fn mark_lost(&mut self, from: LogIndex, to: LogIndex) {
        self.truncate(from);
        self.holes.extend((from.0..=to.0).map(|index| (LogIndex(index), None)));
        let term = self.term_of(to).unwrap_or_default();
        (self.last, self.chain) = (LogPosition { term, index: to }, 0);
    }

    /// Restores an unreadable entry. Returns false if its term is inconsistent with the neighboring entries.
    pub fn fill(&mut self, at: LogPosition, kind: EntryKind, payload: &[u8], chain: u32) -> bool {
        let run = self.terms.partition_point(|&(first, _)| first <= at.index);
        let before = run.checked_sub(1).map_or(Term(0), |run| self.terms[run].1);
        let after = self.terms.get(run).copied();
        if at.term < before || after.is_some_and(|(_, term)| at.term > term) {
            return false;
        }
        if at.term > before {
            // Until now, this entry and the unreadable entries after it were assumed to belong to the preceding term.
            if after.is_some_and(|(_, term)| term == at.term) {
                self.terms.remove(run);
            }
            self.terms.insert(run, (at.index, at.term));
        }
        if self.last.index == at.index {
            (self.last, self.chain) = (at, if self.chain == 0 { chain } else { self.chain });
        }
        self.holes.remove(&at.index);
        if kind == EntryKind::Members {
            self.members.retain(|members| members.index != at.index);
            let slot = self.members.partition_point(|members| members.index < at.index);
            self.members.insert(slot, members_entry(at, payload));
        }
        true
    }

    /// Removes all entries at or after `from`. The caller must update `last`.
    pub fn truncate(&mut self, from: LogIndex) {
        while self.terms.last().is_some_and(|&(first, _)| first >= from) {
            self.terms.pop();
        }
        while self.members.last().is_some_and(|members| members.index >= from) {
            self.members.pop();
        }
        self.holes.split_off(&from);
    }

    /// Returns an entry's term, or `None` if it precedes the base.
    pub fn term_of(&self, index: LogIndex) -> Option<Term> {
        let after = self.terms.partition_point(|&(first, _)| first <= index);
        Some(self.terms.get(after.checked_sub(1)?)?.1)
    }

    pub fn committed(&mut self, commit: LogIndex) {
        self.state.commit = self.state.commit.max(commit);
    }

    /// Applies a recorded hard state. The commit index never decreases.
    pub fn hard_state(&mut self, state: &HardState) {
        let commit = self.state.commit.max(state.commit);
        self.state = HardState { commit, ..*state };
    }

    pub fn head(&self, group: GroupId) -> GroupHead {
        let committed = |members: &&Entry| members.index <= self.state.commit;
        let before = self.members.iter().take_while(committed).count();
        GroupHead {
            group,
            state: self.state,
            members: self.members[before.saturating_sub(1)..].to_vec(),
            last: self.last,
            chain: self.chain,
            anew: false,
        }
    }

    pub fn seal(&self, group: GroupId) -> GroupSeal {
        GroupSeal { group, state: self.state, last: self.last, chain: self.chain }
    }

    /// Returns the state that the node starts with. The commit index is capped at the last entry, because the recorded
    /// value can be higher if a torn write lost some entries.
    pub fn recovered(&self) -> Recovered {
        let commit = self.state.commit.min(self.last.index);
        Recovered {
            state: HardState { commit, ..self.state },
            base: self.base,
            base_chain: self.base_chain,
            last: self.last,
            last_chain: self.chain,
            terms: self.terms.clone(),
            members: self.members.clone(),
            holes: self.holes.iter().map(|(&index, &term)| Hole { index, term }).collect(),
        }
    }

    /// Appends an entry without looking at its payload.
    pub fn push_position(&mut self, at: LogPosition, chain: u32) {
        self.truncate(at.index);
        if self.terms.last().is_none_or(|&(_, term)| term != at.term) {
            self.terms.push((at.index, at.term));
        }
        (self.last, self.chain) = (at, chain);
    }
}

fn members_entry(at: LogPosition, payload: &[u8]) -> Entry {
    Entry { index: at.index, term: at.term, kind: EntryKind::Members, payload: Blob::new(payload) }
}

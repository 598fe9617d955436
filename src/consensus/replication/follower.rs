//! The follower side of replication: validating appends, writing their entries and responding.

use crate::consensus::Cluster;
use crate::consensus::chain::chain;
use crate::consensus::message::{AppendResult, ClusterMessage, Entry, EntryKind, LogPosition};
use crate::consensus::replication::memory_log::entry_bytes;
use crate::consensus::role::{LastResponse, LogSlice, RoleState};
use crate::limits;
use crate::types::{GroupId, LogIndex, LogLevel, ServerId, Span, Term};

impl Cluster {
    /// Returns whether our log differs from the leader's at a position where Raft guarantees that they are identical.
    /// If so, we reject the leader's entries.
    #[must_use]
    pub fn has_diverged(&self) -> bool {
        matches!(&self.role, RoleState::Following(following) if following.is_divergence_reported)
    }

    pub(in crate::consensus) fn on_append(
        &mut self,
        from: ServerId,
        term: Term,
        (prev, prev_chain): (LogPosition, u32),
        commit: LogIndex,
        round: u64,
        entries: Vec<Entry>,
    ) {
        if !self.accepts_as_leader(from) && !self.is_followed_by_member(from, term) {
            return;
        }
        if term < self.hard_state.term {
            let result = AppendResult::Mismatch { refused: LogIndex(0), hint: self.log.last() };
            let term = self.hard_state.term;
            self.send(from, ClusterMessage::AppendAnswer { group: GroupId::ROOT, term, round: 0, result });
            return;
        }
        if !is_consecutive(prev, term, &entries) {
            self.log_event(LogLevel::Error, format!("{from} sent an invalid append"));
            return;
        }
        if term > self.hard_state.term {
            self.adopt_term(term, None);
        }
        match &self.role {
            RoleState::Leaderless(_) | RoleState::Candidate(_) => self.become_following(from),
            RoleState::Following(following) if following.leader == from => {}
            RoleState::Following(_) | RoleState::Leader(_) => {
                self.log_event(LogLevel::Error, format!("{from} also claims to be leader in term {term}"));
                return;
            }
        }
        let at = self.now.tick;
        if let RoleState::Following(following) = &mut self.role {
            following.append_at = at;
            following.round = following.round.max(round);
        }
        let slice = self.merge_with_undecided(LogSlice { prev, prev_chain, entries });
        self.accept_entries(from, commit, slice);
    }

    /// Prepends the entries of the previous append to `slice`, if that append was held back (see
    /// `Following::undecided`) and `slice` directly follows it.
    fn merge_with_undecided(&mut self, slice: LogSlice) -> LogSlice {
        let RoleState::Following(following) = &mut self.role else {
            return slice;
        };
        let Some(mut before) = following.undecided.take() else {
            return slice;
        };
        let end = before.entries.last().map(|entry| (entry.index, entry.term));
        if end != Some((slice.prev.index, slice.prev.term)) || slice.entries.is_empty() {
            return slice;
        }
        before.entries.extend(slice.entries);
        before
    }

    fn accept_entries(&mut self, from: ServerId, commit: LogIndex, slice: LogSlice) {
        let start = self.log.start();
        if slice.prev.index < start.index {
            self.skip_to_start(from, commit, slice);
            return;
        }
        let (prev, prev_chain) = (slice.prev, slice.prev_chain);
        let held = match self.log.term_at(prev.index) {
            Some(term) => term == prev.term,
            // The term of an unreadable entry may be unknown, but a committed entry matches every leader's log.
            None => prev.index <= self.commit,
        };
        if !held {
            match self.log.missing_between(self.commit, prev.index) {
                Some(hole) => self.respond(from, AppendResult::Damaged { from: hole }),
                None => self.reject_append(from, prev),
            }
            return;
        }
        let ours = self.log.chain_at(prev.index);
        if prev_chain != 0 && ours.is_some_and(|ours| ours != 0 && ours != prev_chain) {
            self.report_divergence(from, prev.index);
            return;
        }
        if ours.is_none() {
            // The chain checksum is unknown if the log was truncated to an entry that is no longer in memory. If that
            // entry is `prev`, take the checksum from the leader.
            self.log.adopt_chain(prev.index, prev_chain);
        }
        if commit.min(prev.index) > self.commit {
            self.set_commit(commit.min(prev.index));
        }
        // Unreadable committed entries are fetched from any peer (see `repair`) while replication continues. If no peer
        // has them, or they are not known to be committed, the leader must resend them.
        let unrecoverable = self.log.first_hole().filter(|_| self.repair.is_exhausted());
        let hole = unrecoverable.or(self.log.missing_between(self.commit, prev.index));
        if let Some(hole) = hole.filter(|&hole| hole <= prev.index) {
            self.respond(from, AppendResult::Damaged { from: hole });
            return;
        }
        let Some(existing) = self.match_and_repair(&slice.entries) else {
            let bytes: usize = slice.entries.iter().map(entry_bytes).sum();
            if let RoleState::Following(following) = &mut self.role
                && bytes <= limits::UNDECIDED_BYTES_MAX
            {
                following.undecided = Some(slice);
            }
            return;
        };
        let entries = slice.entries;
        let matched = LogIndex(prev.index.0 + entries.len() as u64);
        if let Some(entry) = entries.get(existing)
            && entry.index <= self.log.last().index
        {
            let keep = entry.index.previous();
            if keep < self.commit {
                self.report_divergence(from, entry.index);
                return;
            }
            self.truncate(keep);
            if prev_chain != 0 {
                let step = |checksum, held: &Entry| chain(checksum, held.term, held.index, held.kind, &held.payload);
                self.log.adopt_chain(keep, entries.iter().take(existing).fold(prev_chain, step));
            }
        }
        for entry in entries.into_iter().skip(existing) {
            if (entry.index.0 == 1 || entry.kind == EntryKind::Members) && !self.learn_members(&entry) {
                return;
            }
            self.write_entry(entry);
        }
        let RoleState::Following(following) = &mut self.role else {
            return;
        };
        following.matched = following.matched.max(matched);
        following.is_response_due = true;
        let commit = commit.min(following.matched);
        if commit > self.commit {
            self.set_commit(commit);
        }
    }

    /// Handles an append that starts before our first entry. Entries covered by our checkpoint are committed and match
    /// every leader's log, so they are skipped.
    fn skip_to_start(&mut self, from: ServerId, commit: LogIndex, mut slice: LogSlice) {
        let start = self.log.start();
        let skipped = usize::try_from(start.index.0 - slice.prev.index.0).unwrap_or(usize::MAX);
        match slice.entries.get(skipped - 1) {
            Some(entry) if entry.term != start.term => self.report_divergence(from, start.index),
            Some(_) => {
                let rest = LogSlice { prev: start, prev_chain: 0, entries: slice.entries.split_off(skipped) };
                self.accept_entries(from, commit, rest);
            }
            None => {
                if let RoleState::Following(following) = &mut self.role {
                    following.matched = following.matched.max(start.index);
                    following.is_response_due = true;
                }
            }
        }
    }

    /// Returns how many of the leading `entries` our log already contains, and rewrites any of those that are
    /// unreadable on disk. Returns `None` if more entries are needed to decide whether the logs match.
    ///
    /// If one of our entries is unreadable and its term is unknown, we look at our next entry whose term is known. Call
    /// that term T. The term of the leader's entry at the unreadable index then decides:
    /// - If it is T, the leader of term T created both entries, so they are identical.
    /// - If it is later than T, the entries differ.
    /// - If it is earlier than T, the entries are identical provided that the logs match at our entry with term T.
    fn match_and_repair(&mut self, entries: &[Entry]) -> Option<usize> {
        let last = self.log.last().index;
        let mut existing = 0;
        let mut fills = Vec::new();
        let mut ahead = (LogIndex(0), Term(0));
        for (at, entry) in entries.iter().enumerate() {
            let is_same = match self.log.term_at(entry.index) {
                Some(term) => term == entry.term,
                None if entry.index > last => false,
                None if entry.index <= self.commit => true,
                None => {
                    if ahead.0 < entry.index {
                        ahead = self.log.next_known_term(entry.index);
                    }
                    let (index, term) = ahead;
                    let distance = usize::try_from(index.0 - entry.index.0).ok();
                    let theirs = distance.and_then(|distance| entries.get(at + distance));
                    match theirs {
                        Some(theirs) => theirs.term == term,
                        None if entry.term == term => true,
                        None if entry.term > term => false,
                        None => return None,
                    }
                }
            };
            if !is_same {
                break;
            }
            if self.log.is_missing(entry.index) {
                fills.push(entry.clone());
            }
            existing += 1;
        }
        for entry in fills {
            self.write_fill(entry);
        }
        Some(existing)
    }

    /// Removes all entries after `to`. On disk, subsequent records supersede the old ones.
    fn truncate(&mut self, to: LogIndex) {
        self.log.truncate(to);
        self.durability.truncated(to);
        if self.roster.truncate(to) {
            self.follow_roster();
        }
        if let RoleState::Following(following) = &mut self.role {
            following.matched = following.matched.min(to);
        }
    }

    fn reject_append(&mut self, from: ServerId, prev: LogPosition) {
        let hint = self.log.last_possible_match(prev.index.previous(), prev.term);
        // Committed entries match every leader's log.
        let commit = self.log.position(self.commit).unwrap_or_default();
        let hint = if commit.index > hint.index && commit.index < prev.index { commit } else { hint };
        let rejected = prev.index;
        self.respond(from, AppendResult::Mismatch { refused: rejected, hint });
    }

    fn respond(&mut self, to: ServerId, result: AppendResult) {
        let (term, group, at) = (self.hard_state.term, GroupId::ROOT, self.now.tick);
        let mut round = 0;
        if let RoleState::Following(following) = &mut self.role {
            round = following.round;
            following.last_response = match result {
                AppendResult::Matched { received, durable } => Some(LastResponse { round, received, durable, at }),
                _ => None,
            };
        }
        self.send(to, ClusterMessage::AppendAnswer { group, term, round, result });
    }

    fn report_divergence(&mut self, from: ServerId, index: LogIndex) {
        let RoleState::Following(following) = &mut self.role else {
            return;
        };
        if !following.is_divergence_reported {
            following.is_divergence_reported = true;
            let text = format!("our log differs from that of leader {from} at index {index}: rejecting its entries");
            self.log_event(LogLevel::Error, text);
        }
    }

    /// Sends one response for all appends that arrived or became durable since the last response. Entries are normally
    /// acknowledged only once they are durable, because the leader cannot commit them any earlier. Every heartbeat gets
    /// a response even if nothing has changed, so that the leader knows we are alive.
    pub(in crate::consensus) fn flush_response(&mut self) {
        let (durable, at) = (self.durable(), self.now.tick);
        let min_interval = Span(self.config.timing.heartbeat_interval.0 / 2);
        let RoleState::Following(following) = &mut self.role else {
            return;
        };
        if !std::mem::take(&mut following.is_response_due) {
            return;
        }
        let (to, received, round) = (following.leader, following.matched, following.round);
        let durable = durable.min(received);
        let should_respond = following.last_response.is_none_or(|last| {
            round > last.round
                || durable != last.durable
                || received < last.received
                || at.since(last.at) >= min_interval
        });
        if should_respond {
            self.respond(to, AppendResult::Matched { received, durable });
        }
    }
}

/// Returns whether `entries` follow `prev` without gaps, and their terms never decrease or exceed the leader's `term`.
fn is_consecutive(prev: LogPosition, term: Term, entries: &[Entry]) -> bool {
    let mut last = prev;
    let follows = entries.iter().all(|entry| {
        let follows = last.index.0.checked_add(1) == Some(entry.index.0) && entry.term >= last.term;
        last = LogPosition { term: entry.term, index: entry.index };
        follows
    });
    follows && last.term <= term
}

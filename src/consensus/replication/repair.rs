//! Repair of entries that cannot be read from the local disk ("holes"). An unreadable entry does not count as durable.
//!
//! Committed entries are identical on all servers, so any peer can supply them, even if there is no leader. Above the
//! commit index, only the leader knows which entry is correct. In that case the follower responds to the leader's
//! append with `Damaged`, and the leader resends the log starting at the unreadable entry.

use std::collections::{BTreeMap, BTreeSet};

use crate::consensus::members::decode_membership;
use crate::consensus::message::{ClusterMessage, Entry, EntryKind, Hole, Record};
use crate::consensus::replication::memory_log::entry_bytes;
use crate::consensus::{Cluster, ClusterOutput, ReadPurpose};
use crate::limits;
use crate::types::{GroupId, LogIndex, LogLevel, Now, ServerId, Term, Tick};

/// The state of log repair: our own requests for unreadable entries, and the disk reads that serve such requests from
/// peers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct Repair {
    /// The outstanding request: server, first index and deadline.
    outstanding: Option<(ServerId, LogIndex, Tick)>,
    /// The servers that have failed to supply the missing entry in the current round.
    tried: BTreeSet<ServerId>,
    /// The earliest time for the next attempt, after no server had the entry.
    retry_at: Option<Tick>,
    /// The number of consecutive failed rounds. A round fails when every connected server has been asked and none
    /// supplied the entry.
    failed_rounds: u32,
    /// When we last logged that no server has the entry.
    reported_at: Option<Tick>,
    /// The first index of the disk read in progress for each peer.
    reading: BTreeMap<ServerId, LogIndex>,
}

impl Repair {
    /// Returns whether we have concluded that no connected server has the missing entry. This takes more than one
    /// failed round, because at startup the servers connect one by one.
    pub(in crate::consensus) fn is_exhausted(&self) -> bool {
        self.failed_rounds > 1
    }

    pub(in crate::consensus) fn deadline(&self) -> Option<Tick> {
        let timeout = self.outstanding.map(|(_, _, deadline)| deadline);
        timeout.or(self.retry_at)
    }
}

impl Cluster {
    /// Returns the number of unreadable entries.
    #[must_use]
    pub fn holes(&self) -> usize {
        self.log.holes()
    }

    #[must_use]
    pub fn first_hole(&self) -> Option<LogIndex> {
        self.log.first_hole()
    }

    /// Returns whether this server's copy of the log is incomplete: it has unreadable entries, it has diverged from the
    /// leader's log, or its data directory has not been admitted yet.
    #[must_use]
    pub fn is_repairing(&self) -> bool {
        self.log.holes() > 0
            || self.has_diverged()
            || (self.formed() && (self.is_quarantining || self.awaits_admission()))
    }

    /// Returns the highest index up to which our log is durable and readable.
    #[must_use]
    pub fn durable(&self) -> LogIndex {
        let durable = self.durability.index();
        let readable = self.log.first_hole().map_or(durable, LogIndex::previous);
        durable.min(readable)
    }

    /// Returns the highest index that may be applied. Like [`durable`](Cluster::durable), but ignores unreadable
    /// entries that were already applied.
    #[must_use]
    pub fn applicable(&self) -> LogIndex {
        let durable = self.durability.index();
        let next = self.log.next_hole(self.applied);
        durable.min(next.map_or(durable, LogIndex::previous))
    }

    /// Reports entries that were found to be unreadable. Those still in memory are rewritten immediately, and the
    /// others are fetched from peers.
    pub fn mark_unreadable(&mut self, now: Now, holes: &[Hole]) {
        self.advance_clock(now);
        let known: Vec<_> =
            holes.iter().map(|hole| Hole { term: self.log.term_at(hole.index).or(hole.term), ..*hole }).collect();
        if self.log.mark_unreadable(&known) == 0 {
            return;
        }
        self.heartbeat_due = true;
        self.report_holes();
        self.abort_campaign();
        for hole in &known {
            if self.log.is_missing(hole.index)
                && let Some(entry) = self.log.get(hole.index).cloned()
            {
                self.write_fill(entry);
            }
        }
    }

    /// Reports that the log was trimmed. It now holds the entries from `first` on, and a checkpoint covers the earlier
    /// ones.
    pub fn trim_before(&mut self, now: Now, first: LogIndex) {
        self.advance_clock(now);
        let had = self.log.holes();
        let first = first.min(self.commit.next()).min(self.applied.next());
        if self.log.trim_before(first) && had > 0 {
            self.finish_repair_if_done();
        }
    }

    pub(in crate::consensus) fn report_holes(&mut self) {
        if let (Some(first), Some(last)) = (self.log.first_hole(), self.log.last_hole()) {
            let holes = self.log.holes();
            let summary = if first == last {
                format!("log entry {first} is unreadable")
            } else {
                format!("{holes} log entries between {first} and {last} are unreadable")
            };
            if self.peers.is_empty() {
                self.repair.reported_at = Some(self.now.tick);
                let text = format!(
                    "{summary}, and there is no other server to fetch from: later messages are unavailable and new \
                     writes are rejected; restore the file from an intact copy and restart"
                );
                self.log_event(LogLevel::Error, text);
            } else {
                self.log_event(LogLevel::Warn, format!("{summary}: fetching the missing data from peers"));
            }
        }
    }

    /// Finishes the repair if no entry is missing anymore.
    pub(in crate::consensus) fn finish_repair_if_done(&mut self) {
        if self.log.holes() == 0 {
            self.repair = Repair { reading: std::mem::take(&mut self.repair.reading), ..Repair::default() };
            self.log_event(LogLevel::Info, "log repair complete: all entries are readable".to_owned());
            self.heartbeat_due = true;
            self.reset_election_timer();
            self.allow_immediate_campaign();
            self.maybe_campaign();
        }
    }

    /// Rewrites an unreadable entry.
    pub(in crate::consensus) fn write_fill(&mut self, entry: Entry) {
        let group = GroupId::ROOT;
        let chain = self.log.fill(&entry);
        if let Some(members) = decode_membership(&entry.payload).filter(|_| entry.kind == EntryKind::Members) {
            self.roster.insert(entry.position(), members);
            self.follow_roster();
            self.commit_members();
        }
        self.durability.wrote_fill(entry.index);
        self.outputs.push_back(ClusterOutput::Record(Record::Fill { group, entry, chain }));
    }

    // --- Fetching ---------------------------------------------------------------------------------

    /// Requests missing entries from the next server. Only one request is outstanding at a time, and the next one waits
    /// until the previously fetched entries are durable.
    pub(in crate::consensus) fn flush_repair(&mut self) {
        let now = self.now.tick;
        let is_backing_off = self.repair.retry_at.is_some_and(|until| now < until);
        if self.log.holes() == 0 || self.repair.outstanding.is_some() || is_backing_off || self.log.is_filling() {
            return;
        }
        let Some((from, to)) = self.log.missing(self.commit) else {
            // The missing entries are not known to be committed, so only a leader can send them.
            if let Some(hole) = self.log.first_hole().filter(|_| self.leader().is_none()) {
                self.on_fetch_round_failed(hole);
            }
            return;
        };
        self.repair.retry_at = None;
        let Some(server) = self.next_fetch_source() else {
            self.on_fetch_round_failed(from);
            return;
        };
        self.repair.outstanding = Some((server, from, now.after(limits::FETCH_TIMEOUT).after(self.allowance(server))));
        let group = GroupId::ROOT;
        self.send(server, ClusterMessage::Fetch { group, from, to });
    }

    /// Returns the next server to fetch from, starting with the leader.
    fn next_fetch_source(&self) -> Option<ServerId> {
        let mut servers = self.linked_members();
        // While catching up, we may know none of the current members.
        servers.extend(self.leader().filter(|&leader| self.is_linked(leader) && self.member(leader).is_none()));
        servers.retain(|server| !self.repair.tried.contains(server));
        let leader = self.leader().filter(|leader| servers.contains(leader));
        leader.or(servers.first().copied())
    }

    fn on_fetch_round_failed(&mut self, index: LogIndex) {
        let now = self.now.tick;
        self.repair.tried.clear();
        self.repair.failed_rounds = self.repair.failed_rounds.saturating_add(1);
        self.repair.retry_at = Some(now.after(limits::FETCH_RETRY_DELAY));
        let is_suppressed = |at: Tick| now.since(at) < limits::WARNING_INTERVAL;
        if self.repair.is_exhausted() && !self.repair.reported_at.is_some_and(is_suppressed) {
            if self.peers.is_empty() {
                return self.report_holes();
            }
            self.repair.reported_at = Some(now);
            let text = format!("log entry {index} is unreadable, and no connected server has it");
            self.log_event(LogLevel::Error, text);
        }
    }

    /// Starts a new round of fetches, in which every server is asked again. Called when a server connects or a missing
    /// entry becomes committed.
    pub(in crate::consensus) fn restart_fetch_round(&mut self) {
        self.repair.tried.clear();
        self.repair.retry_at = None;
    }

    pub(in crate::consensus) fn repair_link_down(&mut self, server: ServerId) {
        if self.repair.outstanding.is_some_and(|(source, _, _)| source == server) {
            self.repair.outstanding = None;
        }
    }

    /// Abandons a request that has timed out, so that the next server is tried.
    pub(in crate::consensus) fn check_repair(&mut self) {
        let now = self.now.tick;
        if let Some((server, _, deadline)) = self.repair.outstanding
            && now >= deadline
        {
            self.repair.outstanding = None;
            self.repair.tried.insert(server);
        }
        if self.repair.retry_at.is_some_and(|until| now >= until) {
            self.repair.retry_at = None;
        }
    }

    pub(in crate::consensus) fn on_fetched(&mut self, server: ServerId, from: LogIndex, entries: Vec<Entry>) {
        if !matches!(self.repair.outstanding, Some((source, first, _)) if (source, first) == (server, from)) {
            return;
        }
        self.repair.outstanding = None;
        let mut repaired_any = false;
        let mut index = from;
        let mut ahead = (LogIndex(0), Term(0));
        for entry in entries {
            if entry.index != index || index > self.commit || !self.log.is_missing(index) {
                break;
            }
            let low = self.log.term_at(index.previous()).unwrap_or_default();
            if ahead.0 < index {
                ahead = self.log.next_known_term(index);
            }
            let term = self.log.term_at(index);
            if term.is_some_and(|term| term != entry.term) || entry.term < low || entry.term > ahead.1 {
                let text = format!("our log differs from that of {server} at index {index}: rejecting its entries");
                self.log_event(LogLevel::Error, text);
                break;
            }
            self.write_fill(entry);
            repaired_any = true;
            index = index.next();
        }
        if repaired_any {
            self.repair.tried.clear();
            self.repair.failed_rounds = 0;
        } else {
            self.repair.tried.insert(server);
        }
    }

    // --- Serving fetches --------------------------------------------------------------------------

    /// Handles a fetch from a peer that is repairing its log. Sends only entries that we know to be committed.
    pub(in crate::consensus) fn on_fetch(&mut self, from: ServerId, first: LogIndex, last: LogIndex) {
        let mut last = last.min(self.commit);
        if let Some(hole) = self.log.next_hole(first.previous()) {
            last = last.min(hole.previous());
        }
        if first <= self.log.start().index || first > last {
            self.send_fetched(from, first, Vec::new());
            return;
        }
        if first >= self.log.first() {
            let mut entries = self.log.batch_from(first, limits::FETCH_BYTES_MAX);
            entries.retain(|entry| entry.index <= last);
            self.send_fetched(from, first, entries);
            return;
        }
        if self.repair.reading.contains_key(&from) {
            return; // One read at a time; the peer will retry.
        }
        self.repair.reading.insert(from, first);
        self.outputs.push_back(ClusterOutput::ReadEntries {
            follower: from,
            purpose: ReadPurpose::Fetch,
            from: first,
            to: last.min(self.log.first().previous()),
            bytes_max: limits::FETCH_BYTES_MAX,
        });
    }

    fn send_fetched(&mut self, to: ServerId, from: LogIndex, entries: Vec<Entry>) {
        let group = GroupId::ROOT;
        self.send(to, ClusterMessage::Fetched { group, from, entries });
    }

    /// Sends the entries that were read from disk for a peer.
    pub(in crate::consensus) fn fetch_read(&mut self, to: ServerId, from: LogIndex, entries: Vec<Entry>) {
        if self.repair.reading.get(&to) != Some(&from) {
            return;
        }
        self.repair.reading.remove(&to);
        let mut bytes = 0;
        let mut valid = Vec::new();
        for (entry, index) in entries.into_iter().zip((from.0..).map(LogIndex)) {
            bytes += entry_bytes(&entry);
            let ours = entry.index == index && index <= self.commit && self.log.term_at(index) == Some(entry.term);
            if !ours || (bytes > limits::FETCH_BYTES_MAX && !valid.is_empty()) {
                break;
            }
            valid.push(entry);
        }
        self.send_fetched(to, from, valid);
    }
}

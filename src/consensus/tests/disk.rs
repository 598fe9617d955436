//! The simulated disk, which retains only what was synced, and the test configuration.

use std::collections::{BTreeMap, BTreeSet};

use super::harness::id;
use crate::config::{ChatConfig, Config, Election, LeaderMode, LogConfig, Retention, Routing, ServerConfig, Timing};
use crate::consensus::chain::chain;
use crate::consensus::message::{CheckpointId, Entry, EntryKind, HardState, Hole, LogPosition, Record, Recovered};
use crate::model::AuthMode;
use crate::types::{Blob, LogIndex, RingPosition, Span, Term};

/// A test checkpoint. There is no state machine, so only the parts that the consensus core sees are realistic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checkpoint {
    pub id: CheckpointId,
    pub members: Entry,
    pub bytes: Vec<u8>,
}

/// The durable contents of a server's disk.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    pub state: HardState,
    pub log: BTreeMap<LogIndex, (Entry, u32)>,
    /// The indexes of the unreadable entries in `log`. The value is true if the entry's term is still readable.
    pub corrupt: BTreeMap<LogIndex, bool>,
    /// The position before the first entry.
    pub base: LogPosition,
    pub base_chain: u32,
    /// The membership entry that is active at `base`.
    pub members: Option<Entry>,
    /// The checkpoint at `base`.
    pub checkpoint: Option<Checkpoint>,
    /// A partially received checkpoint from another server.
    pub partial: Option<(CheckpointId, Vec<u8>)>,
}

impl Disk {
    pub fn write(&mut self, record: &Record) {
        match record {
            Record::State { state, .. } => {
                let commit = self.state.commit.max(state.commit);
                self.state = HardState { commit, ..*state };
            }
            Record::Entry { entry, chain, .. } => {
                self.log.retain(|&index, _| index < entry.index);
                self.corrupt.retain(|&index, _| index < entry.index);
                assert_eq!(self.last().index.next(), entry.index, "the log must have no gaps");
                self.log.insert(entry.index, (entry.clone(), *chain));
            }
            Record::Fill { entry, chain, .. } => {
                if entry.index <= self.base.index {
                    return; // Already covered by a checkpoint.
                }
                let old = self.log.insert(entry.index, (entry.clone(), *chain));
                let (old, _) = old.expect("a `Fill` record must replace an existing entry");
                assert_eq!(&old, entry, "a `Fill` record must restore the original entry");
                self.corrupt.remove(&entry.index);
            }
            Record::Base { at, chain, members, .. } => {
                self.log.clear();
                self.corrupt.clear();
                (self.base, self.base_chain) = (*at, *chain);
                self.members = Some(members.clone());
                self.state.commit = self.state.commit.max(at.index);
            }
        }
    }

    /// Records the commit index carried by a batch.
    pub fn record_commit(&mut self, commit: LogIndex) {
        self.state.commit = self.state.commit.max(commit);
    }

    pub fn last(&self) -> LogPosition {
        let position = |(entry, _): &(Entry, u32)| LogPosition { term: entry.term, index: entry.index };
        self.log.last_key_value().map_or(self.base, |(_, held)| position(held))
    }

    /// Returns the entry if it is readable.
    pub fn entry(&self, index: LogIndex) -> Option<&Entry> {
        let (entry, _) = self.log.get(&index).filter(|_| !self.corrupt.contains_key(&index))?;
        Some(entry)
    }

    /// Returns whether the entry is in the log or covered by the checkpoint.
    pub fn holds(&self, entry: &Entry) -> bool {
        entry.index <= self.base.index || self.entry(entry.index) == Some(entry)
    }

    /// Creates a checkpoint at an existing entry and trims the log up to it.
    pub fn trim(&mut self, index: LogIndex) {
        if index <= self.base.index || (self.base.index.0..=index.0).any(|at| self.corrupt.contains_key(&LogIndex(at)))
        {
            return;
        }
        let Some((entry, checksum)) = self.log.get(&index).cloned() else {
            return;
        };
        let mut members = self.log.range(..=index).map(|(_, (entry, _))| entry);
        let last = members.rfind(|entry| entry.kind == EntryKind::Members);
        self.members = last.or(self.members.as_ref()).cloned();
        self.base = LogPosition { term: entry.term, index };
        self.base_chain = checksum;
        self.log.retain(|&at, _| at > index);
        let size = 1000 + index.0 * 7;
        let bytes: Vec<u8> = (0..size).map(|at| (at % 251) as u8 ^ index.0 as u8).collect();
        self.checkpoint = Some(Checkpoint {
            id: CheckpointId { at: self.base, chain: checksum, digest: index.0, bytes: size, check: 1 },
            members: self.members.clone().expect("the first entry is a membership entry"),
            bytes,
        });
    }

    pub fn recovered(&self) -> Recovered {
        let mut terms: Vec<(LogIndex, Term)> = Vec::new();
        if self.base.index.0 > 0 {
            terms.push((self.base.index, self.base.term));
        }
        for (entry, _) in self.log.values() {
            // A completely unreadable record does not reveal its term.
            let is_term_lost = self.corrupt.get(&entry.index) == Some(&false) && entry.index != self.last().index;
            if !is_term_lost && terms.last().is_none_or(|&(_, term)| term != entry.term) {
                terms.push((entry.index, entry.term));
            }
        }
        let hole =
            |(&index, &has_term): (&LogIndex, &bool)| Hole { index, term: has_term.then(|| self.log[&index].0.term) };
        let members = self.log.values().map(|(entry, _)| entry);
        let members = members.filter(|entry| entry.kind == EntryKind::Members && self.entry(entry.index).is_some());
        Recovered {
            state: self.state,
            base: self.base,
            base_chain: self.base_chain,
            last: self.last(),
            last_chain: self.log.last_key_value().map_or(self.base_chain, |(_, &(_, chain))| chain),
            terms,
            members: self.members.iter().chain(members).cloned().collect(),
            holes: self.corrupt.iter().map(hole).collect(),
        }
    }

    /// Returns the indexes at which the checksum chain is broken.
    pub fn broken_chains(&self) -> BTreeSet<LogIndex> {
        let mut prev = self.base_chain;
        let mut broken = BTreeSet::new();
        for (entry, checksum) in self.log.values() {
            let next = chain(prev, entry.term, entry.index, entry.kind, &entry.payload);
            if prev != 0 && *checksum != 0 && next != *checksum && entry.index.0 > 1 {
                broken.insert(entry.index);
            }
            prev = *checksum;
        }
        broken
    }

    /// Stores a checkpoint chunk. Returns the number of bytes stored so far.
    pub fn store(&mut self, id: CheckpointId, offset: u64, bytes: &Blob) -> u64 {
        if self.partial.as_ref().is_none_or(|&(other, _)| other != id) {
            self.partial = Some((id, Vec::new()));
        }
        let (_, held) = self.partial.as_mut().expect("set above");
        if offset == held.len() as u64 {
            held.extend_from_slice(bytes);
        }
        held.len() as u64
    }
}

pub fn config(servers: usize, election: Election, leader: LeaderMode) -> Config {
    let server = |n: usize| ServerConfig {
        id: id(n),
        ring: RingPosition(n as u16),
        host: "127.0.0.1".to_owned(),
        listen: None,
        client_port: 0,
        http_port: None,
        heartbeat_port: 0,
        peer_port: 0,
        public: Default::default(),
    };
    Config {
        name: "test".to_owned(),
        secrets: Vec::new(),
        election,
        leader,
        routing: Routing::Forward,
        ordering: crate::model::RoomOrdering::Leader,
        timing: Timing {
            heartbeat_interval: Span::from_ms(100),
            failure_timeout: Span::from_ms(500),
            election_timeout: Span::from_ms(500),
            connect_timeout: Span::from_ms(3000),
        },
        multicast: None,
        interface: None,
        files: Default::default(),
        http: Default::default(),
        tls: Default::default(),
        local: Default::default(),
        omitted: Default::default(),
        log: LogConfig {
            segment_size: 1 << 20,
            checkpoint_every: 1000,
            digest_every: crate::limits::DIGEST_INTERVAL,
            retention: Retention::Forever,
        },
        chat: ChatConfig {
            read_without_quorum: None,
            message_size_max: 1 << 16,
            messages_per_second: 0,
            session_expiry: Span::from_ms(1000),
            name_release: Span::from_ms(1000),
            touch_interval: Span::from_ms(300),
            auth: AuthMode::Open,
        },
        servers: (1..=servers).map(server).collect(),
    }
}

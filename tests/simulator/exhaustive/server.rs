//! One server of the model: the real `Cluster`, a disk, its unsynced writes and a local clock. A step is a pure
//! function of the server and the input. Single-server invariants are checked here after every step.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use syncnet::config::Config;
use syncnet::consensus::chain::chain;
use syncnet::consensus::members::{encode_members, encode_membership};
use syncnet::consensus::message::{
    AppendResult, ClusterMember, ClusterMembers, ClusterMessage, Datagram, Entry, EntryKind, HardState, LogPosition,
    Record, Recovered,
};
use syncnet::consensus::{Cluster, ClusterOutput, ReplicaIdentity, ReplicaRole};
use syncnet::internals::enable_follower_commit;
use syncnet::types::{
    AppendId, Blob, Boot, ClusterId, DirectoryId, LogIndex, LogLevel, Now, RingPosition, ServerId, Span, Term, Tick,
};

use super::membership;

/// The number of servers in the model.
pub const SERVERS: usize = 3;

/// The maximum number of timer steps in one timeout. Longer than any candidate's delay.
const TIMERS_MAX: usize = 40;

/// A server's durable state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    pub state: HardState,
    pub log: Vec<(Entry, u32)>,
}

impl Disk {
    /// Returns the disk of a member of a newly formed cluster.
    pub fn formed(config: &Config) -> Disk {
        let member = |at: usize| ClusterMember { id: id(at), ring: RingPosition(at as u16), directory: directory(at) };
        let members =
            ClusterMembers { cluster: ClusterId(77), members: (0..config.servers.len()).map(member).collect() };
        Disk::with_members(&encode_members(&members))
    }

    /// Returns the disk of a member of a cluster with one voter and two learners.
    pub fn with_one_voter(config: &Config) -> Disk {
        Disk::with_members(&encode_membership(&membership::one_voter(config)))
    }

    fn with_members(payload: &[u8]) -> Disk {
        let entry = Entry { index: LogIndex(1), term: Term(1), kind: EntryKind::Members, payload: Blob::new(payload) };
        let check = chain(0, entry.term, entry.index, entry.kind, &entry.payload);
        Disk { state: HardState { term: Term(1), vote: None, commit: LogIndex(1) }, log: vec![(entry, check)] }
    }

    fn write(&mut self, record: &Record) -> Result<(), String> {
        match record {
            Record::State { state, .. } => {
                let commit = state.commit.max(self.state.commit);
                self.state = HardState { commit, ..*state };
            }
            Record::Entry { entry, chain, .. } => {
                let at = entry.index.0 as usize;
                if at == 0 || at > self.log.len() + 1 {
                    return Err(format!("entry {at} leaves a gap in a log of {}", self.log.len()));
                }
                self.log.truncate(at - 1);
                self.log.push((entry.clone(), *chain));
            }
            // The model has no disk corruption and no log compaction.
            Record::Fill { .. } | Record::Base { .. } => return Err("unexpected repair record".to_owned()),
        }
        Ok(())
    }

    #[allow(clippy::needless_update)] // `Recovered` may gain fields
    fn recovered(&self) -> Recovered {
        let mut terms: Vec<(LogIndex, Term)> = Vec::new();
        for (entry, _) in &self.log {
            if terms.last().is_none_or(|&(_, term)| term != entry.term) {
                terms.push((entry.index, entry.term));
            }
        }
        Recovered {
            state: self.state,
            last: self.log.last().map_or(LogPosition::default(), |(entry, _)| position(entry)),
            last_chain: self.log.last().map_or(0, |&(_, chain)| chain),
            terms,
            members: self.entries().into_iter().filter(|entry| entry.kind == EntryKind::Members).collect(),
            ..Default::default()
        }
    }

    fn entries(&self) -> Vec<Entry> {
        self.log.iter().map(|(entry, _)| entry.clone()).collect()
    }
}

fn position(entry: &Entry) -> LogPosition {
    LogPosition { term: entry.term, index: entry.index }
}

/// Returns a server's id. Its index is also its ring position.
pub fn id(at: usize) -> ServerId {
    ServerId::new(&format!("s{}", at + 1)).expect("a valid server id")
}

/// Returns a server's index.
pub fn index_of(id: ServerId) -> usize {
    (0..SERVERS).find(|&at| self::id(at) == id).expect("one of the servers")
}

pub fn directory(at: usize) -> DirectoryId {
    DirectoryId(100 + at as u64)
}

/// A server, running or not.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    pub at: usize,
    pub cluster: Option<Cluster>,
    clock: Tick,
    pub boot: Boot,
    pub disk: Disk,
    /// The disk before its last sync. Kept only for `Sabotage::LyingDisks`.
    earlier: Option<Box<Disk>>,
    /// Appends that are written but not durable yet.
    unsynced: VecDeque<(AppendId, Vec<Record>)>,
    next_append: AppendId,
    /// The log, including unsynced entries.
    pub log: Vec<Entry>,
    /// The last vote that was granted or counted. It must survive a crash.
    last_vote: Option<(Term, ServerId)>,
    /// The last entry reported as durable, with the leader's term. Only a later leader may replace it.
    acknowledged: (Term, LogIndex),
    /// The pending reads by token.
    reads: BTreeMap<u64, ReadStart>,
}

/// What the whole cluster had committed when a read started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ReadStart {
    /// The number of entries that any server had committed, and may have acknowledged to a client.
    pub committed: u8,
    /// Whether a leader had yet to commit some of them.
    pub is_ahead_of_leader: bool,
}

/// A read that has received its read index.
#[derive(Clone, Copy, Debug)]
pub struct ServedRead {
    pub start: ReadStart,
    pub index: LogIndex,
}

/// An input to one server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Input<'a> {
    Message {
        from: usize,
        message: &'a ClusterMessage,
    },
    Datagram {
        from: usize,
        datagram: &'a Datagram,
    },
    /// The oldest append becomes durable.
    Persist,
    /// The clock advances until the server loses its leader, starts or abandons a candidacy, or steps down.
    Timeout,
    /// The clock advances to the next deadline, usually a heartbeat.
    Timer,
    Propose,
    Read(ReadStart),
    /// A graceful stop. A leader transfers leadership.
    Stop,
    /// A leader is asked for the membership change with this number.
    Change(u8),
    LinkUp {
        other: usize,
        boot: Boot,
    },
    LinkDown {
        other: usize,
    },
    /// The process crashes, and the first `keep` unsynced records survive.
    Crash {
        keep: usize,
    },
    Start,
}

/// The output of a step.
#[derive(Debug, Default)]
pub struct StepOutput {
    pub sends: Vec<(usize, ClusterMessage)>,
    pub heartbeat: Option<Datagram>,
    pub tokens: Vec<(usize, Datagram)>,
    pub reads: Vec<ServedRead>,
    /// Whether the log was truncated.
    pub truncated: bool,
    /// Whether a crash lost unsynced records.
    pub has_lost: bool,
    became_candidate: bool,
}

impl Server {
    pub fn new(at: usize, disk: Disk) -> Server {
        Server {
            at,
            cluster: None,
            clock: Tick(0),
            boot: Boot(0),
            log: disk.entries(),
            disk,
            earlier: None,
            unsynced: VecDeque::new(),
            next_append: AppendId(0),
            last_vote: None,
            acknowledged: (Term(0), LogIndex(0)),
            reads: BTreeMap::new(),
        }
    }

    /// Returns the server's term if it is the leader.
    pub fn leads(&self) -> Option<Term> {
        let cluster = self.cluster.as_ref()?;
        (cluster.role() == ReplicaRole::Leader).then(|| cluster.term())
    }

    /// Returns the number of unsynced records.
    pub fn waiting(&self) -> usize {
        self.unsynced.iter().map(|(_, records)| records.len()).sum()
    }

    fn now(&self) -> Now {
        Now { tick: self.clock, wall_ms: 0 }
    }

    /// Returns the server's state and output after an input, or `None` if the input has no effect. If `loses_last_sync`
    /// is set, a crash also loses the data of the last sync.
    pub fn step(
        &self,
        config: &Arc<Config>,
        input: Input<'_>,
        loses_last_sync: bool,
    ) -> Result<Option<(Server, StepOutput)>, String> {
        let mut server = self.clone();
        let mut step_output = StepOutput::default();
        let now = self.now();
        match input {
            Input::Start => server.start(config)?,
            Input::Crash { keep } => server.crash(keep, loses_last_sync, &mut step_output)?,
            Input::Persist => server.persist(loses_last_sync)?,
            Input::Timeout => {
                if !server.time_out(&mut step_output)? {
                    return Ok(None);
                }
            }
            _ => {
                let Some(cluster) = &mut server.cluster else {
                    return Ok(None);
                };
                match input {
                    Input::Message { from, message } => cluster.message(now, id(from), message.clone()),
                    Input::Datagram { from, datagram } => {
                        cluster.datagram(now, id(from), directory(from), datagram.clone());
                    }
                    Input::Propose => {
                        // Include the proposer's identity, so that entries from different leaders differ.
                        let text = format!("{} {} {}", id(self.at), self.boot, self.log.len());
                        let payload = Blob::new(text.as_bytes());
                        if cluster.propose(now, EntryKind::Command, payload).is_none() {
                            return Ok(None);
                        }
                    }
                    Input::Change(number) => {
                        let change = membership::change(number).or_else(|| cluster.due_change());
                        let base = cluster.membership().map_or(LogIndex(0), |(index, _)| index);
                        if !matches!(change.map(|it| cluster.change_members(now, base, &it, "")), Some(Ok(Some(_)))) {
                            return Ok(None);
                        }
                    }
                    Input::Read(start) => server.reads.extend(cluster.read(now).map(|token| (token, start))),
                    Input::Stop => cluster.stop(now),
                    Input::LinkUp { other, boot } => {
                        cluster.link_up(now, id(other), directory(other), boot);
                        enable_follower_commit(cluster, id(other));
                    }
                    Input::LinkDown { other } => cluster.link_down(now, id(other)),
                    Input::Timer => server.timer(),
                    _ => {}
                }
            }
        }
        server.drain(&mut step_output)?;
        server.check_invariants(self)?;
        Ok(Some((server, step_output)))
    }

    // --- Lifecycle and time -----------------------------------------------------------------------

    fn start(&mut self, config: &Arc<Config>) -> Result<(), String> {
        self.boot = self.boot.next();
        self.clock = Tick::from_ms(1000);
        self.next_append = AppendId(1);
        let (recovered, seed) = (self.disk.recovered(), self.at as u64 + 1);
        self.cluster = Some(Cluster::new(
            Arc::clone(config),
            ReplicaIdentity { server: id(self.at), directory: directory(self.at), boot: self.boot, replaced: false },
            recovered,
            self.now(),
            seed,
        )?);
        Ok(())
    }

    fn crash(&mut self, keep: usize, loses_last_sync: bool, step_output: &mut StepOutput) -> Result<(), String> {
        self.cluster = None;
        self.reads.clear();
        step_output.has_lost = keep < self.waiting();
        if loses_last_sync && let Some(earlier) = self.earlier.take() {
            self.disk = *earlier;
            self.unsynced.clear();
        }
        let records: Vec<_> = self.unsynced.drain(..).flat_map(|(_, records)| records).collect();
        for record in records.iter().take(keep) {
            self.disk.write(record)?;
        }
        self.log = self.disk.entries();
        self.clock = Tick(0);
        Ok(())
    }

    fn persist(&mut self, loses_last_sync: bool) -> Result<(), String> {
        let Some((append, records)) = self.unsynced.pop_front() else {
            return Ok(());
        };
        if loses_last_sync {
            self.earlier = Some(Box::new(self.disk.clone()));
        }
        for record in &records {
            self.disk.write(record)?;
        }
        let now = self.now();
        if let Some(cluster) = &mut self.cluster {
            cluster.persisted(now, append);
        }
        Ok(())
    }

    /// Advances toward the next deadline in a small step, because a large jump would look like a process pause.
    fn timer(&mut self) {
        if let Some(cluster) = &mut self.cluster {
            let deadline = cluster.deadline().unwrap_or(self.clock);
            self.clock = deadline.clamp(self.clock, self.clock.after(Span::from_ms(100)));
            let now = Now { tick: self.clock, wall_ms: 0 };
            cluster.timer(now);
        }
    }

    /// Advances the clock until a timeout fires. Returns false if none does.
    fn time_out(&mut self, step_output: &mut StepOutput) -> Result<bool, String> {
        let Some(cluster) = &self.cluster else {
            return Ok(false);
        };
        let before = (cluster.role(), cluster.leader(), cluster.term());
        for _ in 0..TIMERS_MAX {
            // Drop the messages sent while waiting. They would only reset the peers' timers, which are independent of
            // this server's clock.
            step_output.sends.clear();
            self.timer();
            self.drain(step_output)?;
            let after = self.cluster.as_ref().map(|cluster| (cluster.role(), cluster.leader(), cluster.term()));
            if step_output.became_candidate || after != Some(before) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    // --- Outputs ----------------------------------------------------------------------------------

    fn drain(&mut self, step_output: &mut StepOutput) -> Result<(), String> {
        loop {
            let mut records = Vec::new();
            let mut reads = Vec::new();
            while let Some(output) = self.cluster.as_mut().and_then(Cluster::poll) {
                match output {
                    ClusterOutput::Record(record) => {
                        step_output.truncated |= self.apply_record(&record)?;
                        records.push(record);
                    }
                    // A ping only resets the receiver's timer, which the model controls anyway.
                    ClusterOutput::Send(_, ClusterMessage::Ping) => {}
                    ClusterOutput::Send(to, message) => {
                        self.check_send(to, &message)?;
                        step_output.sends.push((index_of(to), message));
                    }
                    ClusterOutput::Datagram(Datagram::Token { to, group, token }) => {
                        step_output.tokens.push((index_of(to), Datagram::Token { to, group, token }));
                    }
                    ClusterOutput::Datagram(heartbeat) => step_output.heartbeat = Some(heartbeat),
                    ClusterOutput::ReadEntries { follower, purpose, from, to, .. } => {
                        reads.push((follower, purpose, from, to))
                    }
                    ClusterOutput::ReadCheckpoint { .. }
                    | ClusterOutput::StoreCheckpoint { .. }
                    | ClusterOutput::Renounce(_) => {
                        return Err(format!("{} unexpectedly needs a checkpoint or a new data directory", id(self.at)));
                    }
                    ClusterOutput::ReadDone { token, index } => {
                        let served = self.reads.remove(&token).zip(index);
                        step_output.reads.extend(served.map(|(start, index)| ServedRead { start, index }));
                    }
                    ClusterOutput::LeaderChanged => {}
                    ClusterOutput::Event { level, text } => {
                        if level == LogLevel::Error {
                            return Err(format!("{} logged an error: {text}", id(self.at)));
                        }
                        step_output.became_candidate |= text.contains(" is campaigning for term ");
                    }
                    // A removed server keeps running, which must be harmless.
                    ClusterOutput::ServersChanged | ClusterOutput::Removed(_) => {}
                    ClusterOutput::Misconfigured(text) => return Err(text),
                }
            }
            let now = self.now();
            let Some(cluster) = &mut self.cluster else {
                return Ok(());
            };
            if !records.is_empty() {
                let append = self.next_append;
                self.next_append = append.next();
                cluster.appended(append);
                self.unsynced.push_back((append, records));
            }
            cluster.applied(cluster.commit());
            if reads.is_empty() {
                return Ok(());
            }
            for (follower, purpose, from, to) in reads {
                let wanted = |entry: &&Entry| from <= entry.index && entry.index <= to;
                let entries = self.log.iter().filter(wanted).cloned().collect();
                cluster.entries_read(now, follower, purpose, from, entries);
            }
        }
    }

    /// Applies a record to the in-memory log. Returns true if that truncated the log.
    fn apply_record(&mut self, record: &Record) -> Result<bool, String> {
        let Record::Entry { entry, .. } = record else {
            return Ok(false);
        };
        let before = self.log.len();
        let keep = entry.index.0 as usize - 1;
        if keep > before {
            return Err(format!("{} leaves a gap in its log", id(self.at)));
        }
        self.log.truncate(keep);
        self.log.push(entry.clone());
        Ok(keep < before)
    }

    // --- Invariants -------------------------------------------------------------------------------

    /// Checks outgoing votes and acknowledgments against the disk.
    fn check_send(&mut self, to: ServerId, message: &ClusterMessage) -> Result<(), String> {
        let me = id(self.at);
        match *message {
            ClusterMessage::VoteAnswer { term, granted: true, .. } => {
                let vote = Some((to, directory(index_of(to))));
                if (self.disk.state.term, self.disk.state.vote) != (term, vote) {
                    return Err(format!("{me} granted its vote to {to} before the vote was durable"));
                }
                self.record_vote(term, to)
            }
            ClusterMessage::AppendAnswer { term, result: AppendResult::Matched { received, durable }, .. } => {
                let held = durable.0 as usize;
                if durable > received || received.0 as usize > self.log.len() {
                    return Err(format!("{me} reported inconsistent indexes: received {received}, durable {durable}"));
                }
                if !self.has_on_disk(held) {
                    return Err(format!("{me} reported {durable} as durable, but it is not on disk"));
                }
                self.acknowledged = self.acknowledged.max((term, durable));
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Returns true if the disk holds the log up to `index`.
    fn has_on_disk(&self, index: usize) -> bool {
        let (disk, log) = (self.disk.log.get(..index), self.log.get(..index));
        match (disk, log) {
            (Some(disk), Some(log)) => disk.iter().map(|(entry, _)| entry).eq(log),
            _ => false,
        }
    }

    fn record_vote(&mut self, term: Term, to: ServerId) -> Result<(), String> {
        if let Some((before, candidate)) = self.last_vote
            && (before > term || (before == term && candidate != to))
        {
            let me = id(self.at);
            return Err(format!("{me} votes for {to} in term {term}, after {candidate} in term {before}"));
        }
        self.last_vote = Some((term, to));
        Ok(())
    }

    /// Checks the single-server invariants against the previous state.
    fn check_invariants(&mut self, before: &Server) -> Result<(), String> {
        let me = id(self.at);
        let Some(cluster) = &self.cluster else {
            return Ok(());
        };
        if cluster.last() != self.log.last().map_or(LogPosition::default(), position) {
            return Err(format!("the in-memory log of {me} differs from what it wrote"));
        }
        if !self.has_on_disk(cluster.durable().0 as usize) {
            return Err(format!("{me} considers {} durable, but it is not on disk", cluster.durable()));
        }
        if cluster.commit().0 as usize > self.log.len() {
            return Err(format!("the commit index of {me} is past the end of its log"));
        }
        if let Some(was) = before.cluster.as_ref().filter(|_| before.boot == self.boot) {
            if cluster.commit() < was.commit() || cluster.term() < was.term() {
                return Err(format!("the commit index or term of {me} went back"));
            }
            let leads = cluster.role() == ReplicaRole::Leader && was.role() == ReplicaRole::Leader;
            if leads && cluster.term() == was.term() && !self.log.starts_with(&before.log) {
                return Err(format!("leader append-only: {me} changed its log"));
            }
        }
        let (role, term) = (cluster.role(), cluster.term());
        if role == ReplicaRole::Leader {
            let own = (term, Some((me, directory(self.at))));
            if (self.disk.state.term, self.disk.state.vote) != own {
                return Err(format!("{me} leads term {term}, but its own vote is not durable"));
            }
            self.record_vote(term, me)?;
        }
        Ok(())
    }

    /// Checks that votes and acknowledged entries survived a crash.
    pub fn check_crash(&self) -> Result<(), String> {
        let (me, state) = (id(self.at), self.disk.state);
        if let Some((term, to)) = self.last_vote {
            let kept = state.vote == Some((to, directory(index_of(to))));
            if state.term < term || (state.term == term && !kept) {
                return Err(format!("{me} forgot that it voted for {to} in term {term}"));
            }
        }
        let (term, index) = self.acknowledged;
        if state.term <= term && self.disk.log.len() < index.0 as usize {
            return Err(format!("{me} lost entry {index}, which it reported as durable"));
        }
        Ok(())
    }
}

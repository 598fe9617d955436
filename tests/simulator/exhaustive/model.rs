//! The model: three servers, their links, the datagrams in flight, and the history needed by the invariants. Every
//! possible transition is an [`Action`]; [`Model::next`] applies one and checks the result.
//!
//! Servers, queues and messages are interned, so a state takes about a hundred bytes. A server's step is a pure
//! function, so it is computed once and memoized across all global states.

use std::collections::{HashMap, HashSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::sync::Arc;

use syncnet::config::Config;
use syncnet::consensus::message::{AppendResult, ClusterMessage, Datagram, Entry, EntryKind};
use syncnet::types::{LogIndex, Term};

use super::membership::{CHANGES, change, required_voters};
use super::server::{Disk, Input, ReadStart, SERVERS, ServedRead, Server, StepOutput, id};
use super::state::{
    Action, Bounds, DIRECTIONS, Facts, History, PAIRS, Sabotage, State, Step, StepCoverage, direction_index, forge,
    pair,
};
use super::table::Interner;

/// The memoization key of a step: server state, input kind, two arguments and message.
type Key = (u32, u8, u8, u8, u32);

pub struct Model {
    config: Arc<Config>,
    pub bounds: Bounds,
    pub sabotage: Option<Sabotage>,
    servers: Interner<Server>,
    facts: Vec<Facts>,
    messages: Interner<ClusterMessage>,
    datagrams: Interner<Datagram>,
    queues: Interner<Vec<u32>>,
    entries: Interner<Entry>,
    logs: Interner<Vec<u32>>,
    histories: Interner<History>,
    steps: HashMap<Key, Option<Rc<Step>>>,
    /// Caches the pairs of logs known to satisfy log matching.
    matching: HashSet<(u32, u32)>,
}

impl Model {
    pub fn new(config: Config) -> Model {
        let mut model = Model {
            config: Arc::new(config),
            bounds: Bounds::default(),
            sabotage: None,
            servers: Interner::new(),
            facts: Vec::new(),
            messages: Interner::new(),
            datagrams: Interner::new(),
            queues: Interner::new(),
            entries: Interner::new(),
            logs: Interner::new(),
            histories: Interner::new(),
            steps: HashMap::new(),
            matching: HashSet::new(),
        };
        model.queues.intern(Vec::new());
        model
    }

    /// Returns the initial state: all servers are down, with the membership entry on disk.
    pub fn initial_state(&mut self, disk: fn(&Config) -> Disk) -> State {
        let disk = disk(&self.config);
        let servers = [0, 1, 2].map(|at| self.put_server(Server::new(at, disk.clone())));
        let committed = self.logs.get(self.facts[servers[0] as usize].log).iter();
        let committed = committed.map(|&entry| (entry, Term(1))).collect();
        let history = History { leaders: Vec::new(), committed };
        State {
            servers,
            queues: [0; 6],
            heartbeats: [0; 6],
            tokens: [0; 6],
            history: self.histories.intern(history).0,
            links: [false; 3],
            believed_up: [false; 6],
            used: Bounds::default(),
        }
    }

    /// Returns the number of distinct single-server states and steps seen.
    pub fn local(&self) -> (usize, usize) {
        (self.servers.len(), self.steps.len())
    }

    fn put_server(&mut self, server: Server) -> u32 {
        let mut numbers = |entries: &mut dyn Iterator<Item = &Entry>| -> Vec<u32> {
            entries.map(|entry| self.entries.intern(entry.clone()).0).collect()
        };
        let log = numbers(&mut server.log.iter());
        let facts = Facts {
            is_up: server.cluster.is_some(),
            boot: server.boot,
            leads: server.leads(),
            term: server.cluster.as_ref().map_or(Term(0), |cluster| cluster.term()),
            commit: server.cluster.as_ref().map_or(0, |cluster| cluster.commit().0 as usize),
            waiting: server.waiting(),
            disk: numbers(&mut server.disk.log.iter().map(|(entry, _)| entry)),
            log: self.logs.intern(log).0,
        };
        let (number, is_new) = self.servers.intern(server);
        if is_new {
            self.facts.push(facts);
        }
        number
    }

    fn facts_of(&self, state: &State, at: usize) -> &Facts {
        &self.facts[state.servers[at] as usize]
    }

    /// Returns the leaders in ascending term order.
    pub fn leaders(&self, state: &State) -> Vec<(Term, usize)> {
        let mut leaders: Vec<_> = (0..SERVERS).filter_map(|at| Some((self.facts_of(state, at).leads?, at))).collect();
        leaders.sort_unstable();
        leaders
    }

    /// Returns the next frame in flight from one server to another.
    pub fn next_frame(&self, state: &State, from: usize, to: usize) -> Option<&ClusterMessage> {
        let queue = self.queues.get(state.queues[direction_index(from, to)]);
        Some(&**self.messages.get(*queue.first()?))
    }

    /// Returns all actions enabled within the bounds.
    pub fn actions(&self, state: &State) -> Vec<Action> {
        let (used, bounds) = (state.used, self.bounds);
        let mut actions = Vec::with_capacity(24);
        for direction in 0..6u8 {
            let at = usize::from(direction);
            if state.queues[at] != 0 {
                actions.push(Action::Deliver(direction));
            }
            if state.tokens[at] != 0 {
                actions.push(Action::Token(direction));
            }
            if state.heartbeats[at] != 0 && used.heartbeats < bounds.heartbeats {
                actions.push(Action::Heartbeat(direction));
            }
            if state.believed_up[at] && !state.links[pair(DIRECTIONS[at].0, DIRECTIONS[at].1)] {
                actions.push(Action::DetectReset(direction));
            }
        }
        for at in 0..SERVERS {
            let (facts, server) = (self.facts_of(state, at), at as u8);
            if !facts.is_up {
                actions.push(Action::Start(server));
                continue;
            }
            if facts.waiting > 0 {
                actions.push(Action::Persist(server));
            }
            if facts.leads.is_some() && used.proposals < bounds.proposals {
                actions.push(Action::Propose(server));
            }
            if used.reads < bounds.reads {
                actions.push(Action::Read(server));
            }
            if facts.leads.is_some() && used.changes < bounds.changes {
                actions.extend((0..CHANGES).map(|number| Action::Change(server, number)));
            }
            if facts.leads.is_some() && used.stops < bounds.stops {
                actions.push(Action::Stop(server));
            }
            if used.timeouts < bounds.timeouts {
                actions.push(Action::Timeout(server));
            }
            if used.timers < bounds.timers {
                actions.push(Action::Timer(server));
            }
            if used.crashes < bounds.crashes {
                actions.extend((0..=facts.waiting as u8).map(|keep| Action::Crash(server, keep)));
            }
        }
        for (at, &(a, b)) in PAIRS.iter().enumerate() {
            if state.links[at] {
                if used.resets < bounds.resets {
                    actions.push(Action::Reset(at as u8));
                }
            } else if self.facts_of(state, a).is_up && self.facts_of(state, b).is_up {
                actions.push(Action::Connect(at as u8));
            }
        }
        actions
    }

    /// Returns the state after an action, or `None` if it has no effect. An error describes the violated invariant.
    pub fn next(&mut self, state: &State, action: Action) -> Result<Option<(State, StepCoverage)>, String> {
        let mut next = *state;
        let mut coverage = StepCoverage::default();
        let used = &mut next.used;
        let alive = match action {
            Action::Persist(at) => self.step(&mut next, at.into(), (0, 0, 0), Input::Persist, &mut coverage)?,
            Action::Timeout(at) => {
                used.timeouts += 1;
                self.step(&mut next, at.into(), (1, 0, 0), Input::Timeout, &mut coverage)?
            }
            Action::Timer(at) => {
                used.timers += 1;
                self.step(&mut next, at.into(), (2, 0, 0), Input::Timer, &mut coverage)?
            }
            Action::Propose(at) => {
                used.proposals += 1;
                self.step(&mut next, at.into(), (3, 0, 0), Input::Propose, &mut coverage)?
            }
            Action::Read(at) => {
                used.reads += 1;
                let start = self.read_start(state);
                let key = (12, start.committed, u8::from(start.is_ahead_of_leader));
                self.step(&mut next, at.into(), key, Input::Read(start), &mut coverage)?
            }
            Action::Stop(at) => {
                used.stops += 1;
                self.step(&mut next, at.into(), (4, 0, 0), Input::Stop, &mut coverage)?
            }
            Action::Change(at, number) => {
                used.changes += 1;
                self.step(&mut next, at.into(), (11, number, 0), Input::Change(number), &mut coverage)?
            }
            Action::Crash(at, keep) => {
                used.crashes += 1;
                let input = Input::Crash { keep: keep.into() };
                self.on_crash(&mut next, at.into());
                self.step(&mut next, at.into(), (5, keep, 0), input, &mut coverage)?
            }
            Action::Start(at) => self.step(&mut next, at.into(), (6, 0, 0), Input::Start, &mut coverage)?,
            Action::Deliver(direction) => self.deliver(&mut next, direction.into(), &mut coverage)?,
            Action::Heartbeat(direction) => {
                used.heartbeats += 1;
                let number = std::mem::take(&mut next.heartbeats[usize::from(direction)]) - 1;
                self.deliver_datagram(&mut next, direction.into(), number, &mut coverage)?
            }
            Action::Token(direction) => {
                let number = std::mem::take(&mut next.tokens[usize::from(direction)]) - 1;
                self.deliver_datagram(&mut next, direction.into(), number, &mut coverage)?
            }
            Action::Reset(pair) => {
                used.resets += 1;
                next.links[usize::from(pair)] = false;
                true
            }
            Action::DetectReset(direction) => {
                let (other, at) = DIRECTIONS[usize::from(direction)];
                next.believed_up[usize::from(direction)] = false;
                next.queues[usize::from(direction)] = 0;
                let input = Input::LinkDown { other };
                self.step(&mut next, at, (7, other as u8, 0), input, &mut coverage)?;
                true
            }
            Action::Connect(pair) => self.connect(&mut next, pair.into(), &mut coverage)?,
        };
        if !alive {
            return Ok(None);
        }
        if next.used.heartbeats >= self.bounds.heartbeats {
            next.heartbeats = [0; 6];
        }
        Ok((next != *state).then_some((next, coverage)))
    }

    fn read_start(&self, state: &State) -> ReadStart {
        let committed = self.histories.get(state.history).committed.len();
        let is_behind = |facts: &Facts| facts.leads.is_some() && facts.commit < committed;
        let is_ahead_of_leader = (0..SERVERS).any(|at| is_behind(self.facts_of(state, at)));
        ReadStart { committed: committed as u8, is_ahead_of_leader }
    }

    /// Handles a crash. Messages addressed to the crashed process are lost, but messages that it already sent may still
    /// arrive.
    fn on_crash(&self, state: &mut State, at: usize) {
        for (number, &(from, to)) in DIRECTIONS.iter().enumerate() {
            if to == at {
                state.queues[number] = 0;
                state.heartbeats[number] = 0;
                state.tokens[number] = 0;
                state.believed_up[number] = false;
            }
            if to == at || from == at {
                state.links[pair(from, to)] = false;
            }
        }
    }

    fn connect(&mut self, state: &mut State, number: usize, coverage: &mut StepCoverage) -> Result<bool, String> {
        let (a, b) = PAIRS[number];
        let directions = [direction_index(a, b), direction_index(b, a)];
        state.links[number] = true;
        for direction in directions {
            state.queues[direction] = 0;
            state.believed_up[direction] = true;
        }
        for (at, other) in [(a, b), (b, a)] {
            let boot = self.facts_of(state, other).boot;
            let input = Input::LinkUp { other, boot };
            self.step(state, at, (8, other as u8, boot.0 as u8), input, coverage)?;
        }
        // Deliver the hello messages as part of connecting.
        for direction in directions {
            let first = self.queues.get(state.queues[direction]).first();
            if first.is_some_and(|&first| matches!(**self.messages.get(first), ClusterMessage::Hello { .. })) {
                self.deliver(state, direction, coverage)?;
            }
        }
        Ok(true)
    }

    fn deliver(&mut self, state: &mut State, direction: usize, coverage: &mut StepCoverage) -> Result<bool, String> {
        let (from, to) = DIRECTIONS[direction];
        let queue = self.queues.get(state.queues[direction]);
        let Some((&first, rest)) = queue.split_first() else {
            return Ok(false);
        };
        let rest = rest.to_vec();
        state.queues[direction] = self.queues.intern(rest).0;
        let mut number = first;
        if let Some(sabotage) = self.sabotage {
            let receiver = self.facts_of(state, to);
            let last = LogIndex(self.logs.get(receiver.log).len() as u64);
            let forged = forge(sabotage, self.messages.get(first), receiver.term, last);
            number = forged.map_or(first, |forged| self.messages.intern(forged).0);
        }
        let message = Rc::clone(self.messages.get(number));
        match &*message {
            ClusterMessage::VoteAnswer { granted: false, .. } => coverage.rejected_vote = true,
            ClusterMessage::AppendAnswer { result: AppendResult::Mismatch { .. }, .. } => coverage.mismatch = true,
            ClusterMessage::TransferNow { .. } => coverage.transferred = true,
            _ => {}
        }
        let input = Input::Message { from, message: &message };
        self.step_of(state, to, (9, from as u8, 0, number), input, coverage)?;
        Ok(true)
    }

    fn deliver_datagram(
        &mut self,
        state: &mut State,
        direction: usize,
        number: u32,
        coverage: &mut StepCoverage,
    ) -> Result<bool, String> {
        let (from, to) = DIRECTIONS[direction];
        let datagram = Rc::clone(self.datagrams.get(number));
        let input = Input::Datagram { from, datagram: &datagram };
        self.step_of(state, to, (10, from as u8, 0, number), input, coverage)?;
        Ok(true)
    }

    fn step(
        &mut self,
        state: &mut State,
        at: usize,
        (kind, one, two): (u8, u8, u8),
        input: Input<'_>,
        coverage: &mut StepCoverage,
    ) -> Result<bool, String> {
        self.step_of(state, at, (kind, one, two, 0), input, coverage)
    }

    /// Steps one server and enqueues its messages.
    fn step_of(
        &mut self,
        state: &mut State,
        at: usize,
        (kind, one, two, message): (u8, u8, u8, u32),
        input: Input<'_>,
        coverage: &mut StepCoverage,
    ) -> Result<bool, String> {
        let before = state.servers[at];
        let key = (before, kind, one, two, message);
        let step = match self.steps.get(&key) {
            Some(step) => step.clone(),
            None => {
                let step = self.take_step(before, input)?.map(Rc::new);
                self.steps.insert(key, step.clone());
                step
            }
        };
        let Some(step) = step else {
            return Ok(false);
        };
        state.servers[at] = step.server;
        coverage.truncated |= step.truncated;
        coverage.lost |= step.has_lost;
        for &(to, message) in &step.sends {
            let to = usize::from(to);
            self.check_append_response(state, at, to, message)?;
            if state.links[pair(at, to)] {
                self.enqueue(state, direction_index(at, to), message);
            }
        }
        if let Some(heartbeat) = step.heartbeat {
            for to in (0..SERVERS).filter(|&to| to != at) {
                if self.facts_of(state, to).is_up {
                    state.heartbeats[direction_index(at, to)] = heartbeat + 1;
                }
            }
        }
        for &(to, token) in &step.tokens {
            if self.facts_of(state, to.into()).is_up {
                state.tokens[direction_index(at, to.into())] = token + 1;
            }
        }
        self.check_invariants(state, at, before, coverage)?;
        for read in &step.reads {
            self.check_read(state, at, read)?;
            coverage.read_ahead_of_leader |= read.start.is_ahead_of_leader;
        }
        Ok(true)
    }

    fn enqueue(&mut self, state: &mut State, direction: usize, message: u32) {
        let queue = self.queues.get(state.queues[direction]);
        // A repeated empty append adds no information.
        let is_empty =
            matches!(&**self.messages.get(message), ClusterMessage::Append { entries, .. } if entries.is_empty());
        if is_empty && queue.last() == Some(&message) {
            return;
        }
        let longer = queue.iter().copied().chain([message]).collect();
        state.queues[direction] = self.queues.intern(longer).0;
    }

    fn take_step(&mut self, before: u32, input: Input<'_>) -> Result<Option<Step>, String> {
        let server = Rc::clone(self.servers.get(before));
        let lies = self.sabotage == Some(Sabotage::LyingDisks);
        let result = catch_unwind(AssertUnwindSafe(|| server.step(&self.config, input, lies)));
        let result = result.unwrap_or_else(|_| Err(format!("{} panicked", id(server.at))));
        let Some((after, output)) = result? else {
            return Ok(None);
        };
        if after.cluster.is_none() && !lies {
            after.check_crash()?;
        }
        let StepOutput { sends, heartbeat, tokens, reads, truncated: is_cut, has_lost, .. } = output;
        Ok(Some(Step {
            server: self.put_server(after),
            sends: sends.into_iter().map(|(to, message)| (to as u8, self.messages.intern(message).0)).collect(),
            heartbeat: heartbeat.map(|heartbeat| self.datagrams.intern(heartbeat).0),
            tokens: tokens.into_iter().map(|(to, token)| (to as u8, self.datagrams.intern(token).0)).collect(),
            reads,
            truncated: is_cut,
            has_lost,
        }))
    }

    // --- Invariants -------------------------------------------------------------------------------

    /// Checks a follower's append response against the log of the leader that receives it.
    fn check_append_response(&self, state: &State, at: usize, to: usize, message: u32) -> Result<(), String> {
        let ClusterMessage::AppendAnswer { term, result: AppendResult::Matched { received, durable }, .. } =
            **self.messages.get(message)
        else {
            return Ok(());
        };
        let (leader, follower) = (self.facts_of(state, to), self.facts_of(state, at));
        if leader.leads != Some(term) {
            return Ok(());
        }
        let (theirs, ours) = (self.logs.get(leader.log), self.logs.get(follower.log));
        let (received, durable) = (received.0 as usize, durable.0 as usize);
        if theirs.get(..received) != ours.get(..received) || theirs.get(..durable) != follower.disk.get(..durable) {
            let (at, to) = (id(at), id(to));
            return Err(format!(
                "{at} falsely reported to {to} entries received up to {received} and durable up to {durable}"
            ));
        }
        Ok(())
    }

    /// Checks that a read sees all that was committed before it started, and waits only for committed entries.
    fn check_read(&self, state: &State, at: usize, read: &ServedRead) -> Result<(), String> {
        let (me, index, before) = (id(at), read.index, read.start.committed);
        if index.0 < u64::from(before) {
            return Err(format!("stale read: {me} got the read index {index} after entry {before} was committed"));
        }
        if index.0 as usize > self.histories.get(state.history).committed.len() {
            return Err(format!("{me} got the read index {index}, which is not committed"));
        }
        Ok(())
    }

    /// Checks the safety properties from figure 3 of the Raft paper for the server that just took a step.
    fn check_invariants(
        &mut self,
        state: &mut State,
        at: usize,
        before: u32,
        coverage: &mut StepCoverage,
    ) -> Result<(), String> {
        let me = id(at);
        let facts = &self.facts[state.servers[at] as usize];
        let history = Rc::clone(self.histories.get(state.history));
        let mut changed: Option<History> = None;
        let log = self.logs.get(facts.log);
        let is_membership = |entry: &u32| self.entries.get(*entry).kind == EntryKind::Members;
        if let Some(term) = facts.leads {
            match history.leaders.iter().find(|&&(known, ..)| known == term) {
                Some(&(_, other, boot)) if (other, boot) != (at, facts.boot) => {
                    return Err(format!("election safety: {me} leads term {term}, as {} did", id(other)));
                }
                Some(_) => {}
                None => {
                    changed.get_or_insert_with(|| (*history).clone()).leaders.push((term, at, facts.boot));
                    coverage.elected = true;
                    coverage.elected_during_change = log[facts.commit..].iter().any(is_membership);
                    coverage.elected_after_commit = history.committed.len() > 2;
                }
            }
            let missing = |&(index, &(entry, by)): &(usize, &(u32, Term))| by < term && log.get(index) != Some(&entry);
            if let Some((index, &(_, by))) = history.committed.iter().enumerate().find(missing) {
                let index = index + 1;
                return Err(format!(
                    "leader completeness: {me} leads term {term} without entry {index}, committed in term {by}"
                ));
            }
        }
        for (index, &entry) in log.iter().enumerate().take(facts.commit) {
            match history.committed.get(index) {
                Some(&(known, _)) if known != entry => {
                    return Err(format!("state machine safety: {me} committed a different entry at {}", index + 1));
                }
                Some(_) => {}
                None => {
                    let holds = |at: &&usize| self.facts_of(state, **at).disk.get(index) == Some(&entry);
                    let required = required_voters(log[..=index].iter().map(|&entry| &**self.entries.get(entry)));
                    if required.iter().any(|voters| voters.iter().filter(holds).count() <= voters.len() / 2) {
                        return Err(format!("{me} committed entry {}, which is not durable on a majority", index + 1));
                    }
                    let changed = changed.get_or_insert_with(|| (*history).clone());
                    changed.committed.push((entry, facts.term));
                    coverage.committed = true;
                    coverage.committed_by_follower |= facts.leads.is_none() && !is_membership(&entry);
                    coverage.changed |= is_membership(&entry);
                }
            }
        }
        if facts.log != self.facts[before as usize].log {
            let mine = facts.log;
            for other in (0..SERVERS).filter(|&other| other != at) {
                let theirs = self.facts_of(state, other).log;
                if !self.matches(mine, theirs) {
                    return Err(format!("log matching: the logs of {me} and {} differ below a match", id(other)));
                }
            }
        }
        if let Some(mut changed) = changed {
            changed.leaders.sort_unstable();
            state.history = self.histories.intern(changed).0;
        }
        Ok(())
    }

    /// Returns true if two logs are identical up to the last index at which their terms match.
    fn matches(&mut self, a: u32, b: u32) -> bool {
        if a == b || self.matching.contains(&(a, b)) {
            return true;
        }
        let (one, two) = (self.logs.get(a), self.logs.get(b));
        let term = |entry: u32| self.entries.get(entry).term;
        let last = one.iter().zip(two.iter()).rposition(|(&one, &two)| term(one) == term(two));
        let fine = last.is_none_or(|last| one[..=last] == two[..=last]);
        if fine {
            self.matching.insert((a, b));
        }
        fine
    }

    /// Describes an action taken from `state`.
    pub fn describe(&self, state: &State, action: Action) -> String {
        let between = |direction: u8| {
            let (from, to) = DIRECTIONS[usize::from(direction)];
            format!("{} to {}", id(from), id(to))
        };
        match action {
            Action::Deliver(direction) => {
                let queue = self.queues.get(state.queues[usize::from(direction)]);
                let message = queue.first().map(|&first| self.messages.get(first));
                format!("{}: {message:?}", between(direction))
            }
            Action::Change(at, number) => format!("{} is asked for {:?}", id(at.into()), change(number)),
            Action::Heartbeat(direction) => format!("heartbeat from {}", between(direction)),
            Action::Token(direction) => format!("token from {}", between(direction)),
            Action::DetectReset(direction) => format!("link from {} is detected as broken", between(direction)),
            Action::Reset(pair) | Action::Connect(pair) => {
                let (a, b) = PAIRS[usize::from(pair)];
                format!("{action:?}: {} and {}", id(a), id(b))
            }
            _ => format!("{action:?}"),
        }
    }
}

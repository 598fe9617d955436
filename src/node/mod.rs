//! The server's sans-IO core: consensus, chat state and client sessions in one state machine. [`Node::step`] takes an
//! input, [`Node::poll`] returns the resulting effects, and [`Node::deadline`] returns when it needs a timer input.
//!
//! After feeding inputs, drain all effects before feeding more. Effects are gathered when draining begins, which
//! batches the entries of an iteration and the acknowledgements of a connection. The node opens no sockets or files,
//! reads no clock, and derives all randomness from its seed. It may use `cluster`, `chat`, `wire` and the data types of
//! `log`.
//!
//! Suggested reading order:
//!
//! - `seam`: inputs and effects.
//! - This file: one iteration.
//! - `connections`: per-client state.
//! - `requests`, `commands`: client requests.
//! - `identity`: authentication and authorization.
//! - `accounts`, `rooms`, `search`: requests on these topics.
//! - `applying`: from a committed entry to acknowledgements and room events.
//! - `keeping`: checkpoints and corruption.
//! - `past`: cluster history.
//! - `presence`: who is connected.
//! - `proposer`: what the leader adds.
//! - [`fanout`]: delivery to subscribers.

mod accounts;
mod applying;
mod auth_mode;
mod availability;
mod commands;
mod confusables;
mod connections;
mod fairness;
pub mod fanout;
mod figures;
mod identity;
mod keeping;
mod levels;
pub mod pace;
mod past;
mod presence;
mod proposer;
mod rejections;
mod requests;
mod revocation;
mod rooms;
mod seam;
mod search;

pub use crate::types::Level;
pub use accounts::{HashJob, Hashed};
pub use identity::KEPT_OUT;
pub(crate) use rejections::CredentialKind;
pub use seam::{Effect, Event, Input, Setup};

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crate::chat::State;
use crate::cluster::message::{Datagram, Record, SenderIdentity};
use crate::cluster::{Cluster, ClusterOutput, ReadPurpose, ReplicaIdentity, ReplicaRole};
use crate::config::Config;
use crate::keep::Holdings;
use crate::limits;
use crate::log::{Append, ItemRef, ReadAnswer, ReadFrom, ReadRequest};
use crate::talk::{Ack, Answer, Numbered};
use crate::types::{
    AccountId, AppendId, ConnId, FeatureLevel, GroupId, LogIndex, Now, Pieces, RoomId, Seq, ServerId, Span, Tick,
};
use crate::wire::peer::PeerMessage;

/// How long a new commit index waits for records to be written with, before it is written alone.
const COMMIT_ALONE: Span = Span::from_ms(30);
/// A server that has committed entries but applies none for this long, for example because its disk hangs, stops
/// serving clients.
const APPLIES_STUCK: Span = Span::from_ms(500);

/// The purpose of a pending log read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Reading {
    /// Entries for another server, either for the next append or because its own copy is unreadable.
    Follower(ServerId, ReadPurpose, LogIndex),
    /// Committed entries to apply after a restart.
    Apply,
    /// Room events for cursors, with the fan-out's token.
    Items(u64, fanout::Channel, ReadFrom),
    /// A search by the client of this connection.
    Search(ConnId),
}

/// One server of the cluster, without its sockets, files and clocks.
#[derive(Clone, Debug)]
pub struct Node {
    config: Arc<Config>,
    me: ServerId,
    started: Tick,
    now: Now,
    cluster: Cluster,
    state: State,
    connections: connections::Connections,
    fanout: fanout::Fanout,
    proposer: proposer::Proposer,
    keeping: keeping::Keeping,
    /// The retained log range and checkpoints.
    holdings: Holdings,
    applying: applying::Applying,
    questions: requests::Questions,
    searches: BTreeMap<ConnId, search::Searching>,
    desk: accounts::Desk,
    confusables: confusables::Confusables,
    /// Commands from this server's clients to send to the leader in this iteration.
    commands: Pieces,
    /// The stamping metadata of each entry of `commands`.
    facts: Vec<proposer::CommandFacts>,
    acks: BTreeMap<ConnId, Vec<Ack>>,
    readings: BTreeMap<u64, Reading>,
    reading: u64,
    appended: AppendId,
    persisted: AppendId,
    commit_logged: LogIndex,
    /// The number of room events not yet reported to the log writer.
    items: usize,
    /// When to write the commit index even if there are no records.
    commit_due: Option<Tick>,
    effects: VecDeque<Effect>,
    /// Whether anything has changed since effects were last gathered.
    dirty: bool,
    /// The feature level that each other server supported when it was last connected.
    levels: BTreeMap<ServerId, FeatureLevel>,
    /// The leader and quorum status last announced to clients. A quorum is assumed until it can be determined.
    told: (Option<ServerId>, bool),
    /// Since when this server has been unable to serve clients.
    unserved: Option<Tick>,
    touch_at: Tick,
    /// Read markers from this server's clients that are not applied yet.
    marks: BTreeMap<(AccountId, RoomId), Seq>,
    marks_at: Option<Tick>,
    /// Why this server has stopped applying entries, for example one that this binary cannot decode.
    halted: Option<String>,
    stopping: bool,
    stopped: bool,
    rest: Vec<u8>,
    counted: figures::Counted,
    memory: past::Memory,
    presence: presence::Presence,
    access: identity::AccessControl,
}

impl Node {
    /// Creates a node from its recovered log.
    ///
    /// # Errors
    /// Returns a description of the difference if the members in the log do not match the configuration.
    pub fn new(setup: Setup, now: Now) -> Result<Node, String> {
        let Setup { config, me, directory, boot, recovered, state, replaced, seed } = setup;
        let touch_at = now.tick.after(config.chat.touch_interval);
        let identity = ReplicaIdentity { server: me, directory, boot, replaced };
        let mut cluster = Cluster::new(Arc::clone(&config), identity, recovered, now, seed)?;
        cluster.applied(state.applied());
        let contact = availability::QuorumContact::new(cluster.commit());
        Ok(Node {
            config,
            me,
            started: now.tick,
            now,
            cluster,
            confusables: confusables::Confusables::of(&state),
            state,
            connections: connections::Connections::default(),
            fanout: fanout::Fanout::default(),
            proposer: proposer::Proposer::default(),
            keeping: keeping::Keeping::default(),
            holdings: Holdings::default(),
            applying: applying::Applying::default(),
            questions: requests::Questions::default(),
            desk: accounts::Desk::new(seed),
            commands: Pieces::default(),
            facts: Vec::new(),
            acks: BTreeMap::new(),
            readings: BTreeMap::new(),
            reading: 0,
            appended: AppendId(0),
            persisted: AppendId(0),
            commit_logged: LogIndex(0),
            items: 0,
            commit_due: None,
            effects: VecDeque::new(),
            dirty: true,
            levels: BTreeMap::new(),
            told: (None, true),
            unserved: Some(now.tick),
            touch_at,
            searches: BTreeMap::new(),
            marks: BTreeMap::new(),
            marks_at: None,
            halted: None,
            stopping: false,
            stopped: false,
            rest: Vec::new(),
            counted: figures::Counted::default(),
            memory: past::Memory::default(),
            presence: presence::Presence::default(),
            access: identity::AccessControl { contact, ..Default::default() },
        })
    }

    /// Handles one input.
    pub fn step(&mut self, now: Now, input: Input) {
        self.now = now;
        self.dirty = true;
        match input {
            Input::ClientCame(conn, codec, origin) => self.come(conn, Some(codec), origin),
            Input::AgentCame(conn, origin) => self.come(conn, None, origin),
            Input::Client(conn, ask) => self.take_ask(conn, ask),
            Input::ClientGone(conn) => self.gone(conn),
            Input::LinkUp { server, directory, boot, version } => {
                self.levels.insert(server, FeatureLevel(version));
                self.cluster.link_up(now, server, directory, boot);
                self.tell_all_presence(server);
                self.announce_auth(server, version);
                if self.told.0 == Some(server) {
                    // Commands forwarded over the old link may have been lost.
                    self.connections.doubt_all(now.tick.after(connections::RESEND_SOON));
                }
            }
            Input::LinkDown { server } => {
                self.forget_presence(server);
                self.cluster.link_down(now, server);
            }
            Input::Heard(server) => self.cluster.heard(now, server),
            Input::Peer(from, message) => self.peer(from, message),
            Input::Datagram(from, directory, datagram) => self.cluster.datagram(now, from, directory, datagram),
            Input::Persisted(id) => {
                self.persisted = self.persisted.max(id);
                self.memory.wrote(now.tick, id);
                self.cluster.persisted(now, id);
            }
            Input::Read(answer) => self.read(answer),
            Input::Kept(kept) => self.kept(kept),
            Input::Hashed(ticket, hashed) => self.hashed(ticket, hashed),
            Input::Secrets(secrets) => self.replace_secrets(secrets),
            Input::Timer => self.timer(),
            Input::Stop => {
                self.stopping = true;
                self.cluster.stop(now);
            }
        }
    }

    /// Handles an operation from a client. `bytes` is the operation in its log encoding.
    pub fn act(&mut self, now: Now, conn: ConnId, act: Numbered<'_>, bytes: &[u8]) {
        self.now = now;
        self.dirty = true;
        self.take_act(conn, act, bytes);
    }

    /// Returns the next effect. Drain all effects before the next step.
    pub fn poll(&mut self) -> Option<Effect> {
        if self.effects.is_empty() && self.dirty {
            self.dirty = false;
            self.settle();
        }
        self.effects.pop_front()
    }

    /// Returns the latest time at which [`Input::Timer`] must be delivered.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        if self.dirty || !self.effects.is_empty() || self.applying.has_more() {
            return Some(self.now.tick);
        }
        let notice = self.unserved.filter(|_| self.told.1).map(|since| since.after(limits::NO_QUORUM_NOTICE));
        let stuck =
            self.applying.stuck_since().filter(|_| self.unserved.is_none()).map(|since| since.after(APPLIES_STUCK));
        let office =
            self.proposer.deadline(&self.config, &self.state, &self.holdings).filter(|_| self.cluster.can_propose());
        let touch = (self.connections.sessions().next().is_some()).then_some(self.touch_at);
        let all = [
            self.cluster.deadline(),
            self.connections.deadline(),
            office,
            stuck,
            self.keeping.deadline(),
            self.questions.deadline(),
            self.desk.deadline(),
            notice,
            touch,
            self.marks_at,
            self.presence_due(),
            self.access.streams.deadline(self.now),
        ];
        all.into_iter().flatten().min()
    }

    /// Returns the next whole encoded events for a connection. The connection sends what it can and reports that with
    /// [`Node::taken`]. After `None`, [`Effect::Deliver`] signals when there is more.
    pub fn pump(&mut self, conn: ConnId) -> Option<&[u8]> {
        self.fanout.offer(conn);
        // This may have queued a log read.
        self.dirty |= self.fanout.has_news();
        self.fanout.offered()
    }

    /// Records that the connection consumed `n` bytes of what [`Node::pump`] returned. Returns the remainder of a
    /// partly consumed event, which the connection must send before anything else.
    pub fn taken(&mut self, conn: ConnId, n: usize) -> &[u8] {
        self.rest.clear();
        self.fanout.taken(conn, n, &mut self.rest);
        // A subscription may have ended.
        self.dirty |= self.fanout.has_news();
        &self.rest
    }

    /// Returns whether the connection's next request can be accepted now. If not, check again in the next iteration.
    #[must_use]
    pub fn accepts_commands(&self, conn: ConnId, most: usize) -> bool {
        let leads = self.cluster.role() == ReplicaRole::Leader;
        self.connections.has_room(conn, most) && (!leads || self.proposer.has_room(limits::HELD_BYTES_MAX / 2))
    }

    /// Returns this server's identity for datagrams and handshakes.
    #[must_use]
    pub fn sender(&self) -> SenderIdentity {
        self.cluster.sender()
    }

    /// Returns the replicated state.
    #[must_use]
    pub fn state(&self) -> &State {
        &self.state
    }

    /// Returns the consensus state, including the replicated log.
    #[must_use]
    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    fn peer(&mut self, from: ServerId, message: PeerMessage) {
        let now = self.now;
        match message {
            PeerMessage::Cluster(message) => {
                self.applying.hear(&message);
                self.cluster.message(now, from, message);
            }
            PeerMessage::Forward { group, term, commands } => {
                let level = self.state.level();
                self.cluster.heard(now, from);
                let bytes: usize = commands.iter().map(|command| command.len()).sum();
                let taken = self.cluster.role() == ReplicaRole::Leader
                    && term == self.cluster.term()
                    && group == GroupId::ROOT
                    && self.proposer.has_room(bytes);
                if taken {
                    self.cluster.forwarded(now, from);
                    commands.into_iter().for_each(|command| self.proposer.hold_forwarded(command, level));
                } else {
                    let refused = PeerMessage::ForwardRefused { group, term: self.cluster.term() };
                    self.effects.push_back(Effect::Peer(from, refused));
                }
            }
            PeerMessage::ForwardRefused { .. } => {
                self.cluster.heard(now, from);
                self.connections.doubt_all(now.tick.after(connections::RESEND_SOON));
            }
            PeerMessage::Heartbeat(heartbeat) => self.cluster.link_heartbeat(now, from, heartbeat),
            PeerMessage::Presence { is_all, here, gone } => self.hear_presence(from, is_all, here, &gone),
            PeerMessage::ConfiguredAuth(auth) => self.record_peer_auth(from, auth),
        }
    }

    fn timer(&mut self) {
        let now = self.now;
        self.cluster.timer(now);
        self.ask_again();
        self.repeat_changes();
        self.read_again();
        self.retry_due();
        self.log_marks();
        if now.tick >= self.touch_at {
            self.touch_at = now.tick.after(self.config.chat.touch_interval);
            self.touch();
        }
    }

    /// Runs until nothing changes, then gathers the effects in a deterministic order: appends first, then those that
    /// depend on nothing.
    fn settle(&mut self) {
        let mut records = Vec::new();
        let mut turn = Turn::default();
        loop {
            self.route();
            let mut quiet = !self.work();
            while let Some(output) = self.cluster.poll() {
                quiet = false;
                self.output(output, &mut records, &mut turn);
            }
            quiet &= !self.apply(&mut turn);
            if quiet {
                break;
            }
        }
        self.enforce_access();
        self.measure();
        self.remember();
        self.tell_presence();
        self.tell_leader();
        self.answer_questions();
        self.items += turn.refs.len();
        self.append(records);
        if !turn.refs.is_empty() {
            self.effects.push_back(Effect::Index(std::mem::take(&mut turn.refs)));
        }
        self.keep();
        self.effects.append(&mut turn.later);
        while let Some((&conn, _)) = self.acks.first_key_value() {
            self.send_acks(conn);
        }
        self.deliver();
        // Handling a response may have queued another command.
        self.dirty = !self.commands.is_empty();
        if self.stopping && !self.stopped && self.cluster.stopped(self.now) {
            self.stopped = true;
            self.effects.push_back(Effect::Stopped);
        }
    }

    fn work(&mut self) -> bool {
        let agreed = (self.supported(), self.auth_to_replicate());
        let (config, cluster) = (&self.config, &mut self.cluster);
        self.proposer.work(self.now, config, cluster, &self.state, &self.holdings, agreed)
    }

    fn output(&mut self, output: ClusterOutput, records: &mut Vec<Record>, turn: &mut Turn) {
        match output {
            ClusterOutput::Send(to, message) => turn.later.push_back(Effect::Peer(to, PeerMessage::Cluster(message))),
            ClusterOutput::Datagram(datagram) => {
                if let Datagram::Heartbeat(heartbeat) = &datagram {
                    let beat = |server| Effect::Peer(server, PeerMessage::Heartbeat(heartbeat.clone()));
                    turn.later.extend(self.cluster.links().map(beat));
                }
                turn.later.push_back(Effect::Datagram(datagram));
            }
            ClusterOutput::Record(record) => records.push(record),
            ClusterOutput::ReadEntries { follower, purpose, from, to, bytes_max } => {
                let token = self.ask(Reading::Follower(follower, purpose, from));
                let group = GroupId::ROOT;
                let request = ReadRequest::Entries { token, group, from, to, bytes_max };
                turn.later.push_back(Effect::Read(request));
            }
            ClusterOutput::ReadDone { token, index } => self.question_answered(token, index),
            ClusterOutput::LeaderChanged => self.leader_changed(),
            ClusterOutput::Event { level, text } => self.effects.push_back(Effect::Event(Event { level, text })),
            ClusterOutput::ReadCheckpoint { follower, id, offset } => self.read_piece(follower, id, offset),
            ClusterOutput::StoreCheckpoint { id, offset, bytes } => self.store_piece(id, offset, bytes),
            ClusterOutput::Renounce(text) => self.effects.push_back(Effect::Renounce(text)),
            ClusterOutput::Misconfigured(text) => self.effects.push_back(Effect::Misconfigured(text)),
        }
    }

    fn append(&mut self, records: Vec<Record>) {
        let commit = self.cluster.commit();
        if records.is_empty() {
            // The commit index is normally written with records. It is written alone only after a delay, so that a
            // single message does not wake the writer twice.
            if commit == self.commit_logged {
                return;
            }
            let due = *self.commit_due.get_or_insert(self.now.tick.after(COMMIT_ALONE));
            if self.now.tick < due {
                return;
            }
            // These appends would pile up if the disk hangs.
            if self.persisted < self.appended {
                self.commit_due = Some(self.now.tick.after(COMMIT_ALONE));
                return;
            }
        }
        self.commit_due = None;
        self.commit_logged = commit;
        self.appended = self.appended.next();
        let sync = !records.is_empty();
        let append = Append {
            id: self.appended,
            records,
            commits: vec![(GroupId::ROOT, commit)],
            sync,
            items: std::mem::take(&mut self.items),
        };
        self.cluster.appended(self.appended);
        if sync {
            self.memory.writes(self.now.tick, self.appended);
        }
        self.effects.push_back(Effect::Append(append));
    }

    fn ask(&mut self, reading: Reading) -> u64 {
        self.reading += 1;
        self.readings.insert(self.reading, reading);
        self.reading
    }

    fn read(&mut self, answer: ReadAnswer) {
        let Some(reading) = self.readings.remove(&answer.token()) else {
            return;
        };
        match (reading, answer) {
            (reading, ReadAnswer::Damaged { holes, what, .. }) => self.unreadable(reading, &holes, what),
            (Reading::Follower(follower, purpose, _), ReadAnswer::Entries { from, entries, .. }) => {
                self.cluster.entries_read(self.now, follower, purpose, from, entries);
            }
            (Reading::Apply, ReadAnswer::Entries { entries, .. }) => self.applying.answer(self.now.tick, entries),
            (Reading::Items(token, channel, from), ReadAnswer::Items { start, before, items, .. }) => {
                self.items_read((token, channel, from), (start, before), &items)
            }
            (Reading::Search(conn), ReadAnswer::Found { found, next, .. }) => self.found(conn, &found, next),
            (_, answer) => panic!("log reader response does not match its request: {answer:?}"),
        }
    }

    fn event(&mut self, level: Level, text: String) {
        self.effects.push_back(Effect::Event(Event { level, text }));
    }

    fn reply(&mut self, conn: ConnId, response: Answer) {
        self.counted.told(&response);
        self.trace_refusal(conn, &response);
        self.effects.push_back(Effect::Reply(conn, response));
    }

    /// Emits the fan-out's effects: log reads, ended subscriptions, and connections with something to send.
    fn deliver(&mut self) {
        while let Some(wanted) = self.fanout.next_wanted() {
            self.read_items(wanted.token, wanted.channel, wanted.from);
        }
        for (conn, room) in self.fanout.drain_done() {
            self.reply(conn, Answer::End { room });
        }
        let ready = self.fanout.drain_ready();
        if !ready.is_empty() {
            self.effects.push_back(Effect::Deliver(ready));
        }
    }

    fn leader_changed(&mut self) {
        self.counted.leaders += 1;
        if self.cluster.role() != ReplicaRole::Leader {
            self.proposer.close();
        }
        if self.cluster.leader().is_some() {
            // Commands that were sent to another leader, or dropped for lack of one, may be lost.
            self.connections.doubt_all(self.now.tick);
            self.retry_due();
        }
    }

    /// Sends resend requests to the clients whose deadline has passed.
    fn retry_due(&mut self) {
        while let Some(conn) = self.connections.pop_due(self.now.tick) {
            self.retry(conn);
        }
    }
}

/// The results that one iteration collects, to be emitted in the right order.
#[derive(Default)]
struct Turn {
    /// Events for the room index.
    refs: Vec<ItemRef>,
    /// Effects that must follow the appends and index updates.
    later: VecDeque<Effect>,
    /// The number of commands applied.
    applied: usize,
    /// The sum of their [`Node::extra_cost`].
    extra_cost: usize,
}

#[cfg(test)]
mod tests;

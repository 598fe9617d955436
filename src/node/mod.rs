//! The pure heart: cluster, chat and the sessions of this server's clients in one state machine. [`Node::step`] takes something that
//! happened, [`Node::poll`] drains what should happen next, [`Node::deadline`] says when it wants to be woken. Mutate, then drain to
//! the end, then mutate: what belongs together (the entries of a turn, the acknowledgements of a connection) leaves together,
//! because it is gathered when draining begins. It opens no socket or file, reads no clock, draws no random number but from the
//! seed that it was given. May call `cluster`, `chat`, `wire` and the shapes of `log`.
//!
//! Reading order: `seam` (what goes in and out), this file (the turn), `connections` (what is owed to each client), `requests` and `commands` (what clients ask),
//! `identity` (who speaks, and what they may), `accounts`, `rooms`, `search`, `applying` (from committed entry to acknowledgement and item), `keeping` (checkpoints, damage), `past` (what is remembered of the cluster), `presence` (who is connected), `proposer` (what the leader adds), [`fanout`] (cursors).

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

/// How long the commit position waits for records to ride along with.
const COMMIT_ALONE: Span = Span::from_ms(30);
/// A server that applies nothing for so long although there is something committed (its disk hangs) doesn't serve its clients.
const APPLIES_STUCK: Span = Span::from_ms(500);

/// What the reader was asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Reading {
    /// Entries for another server: for the next append, or because it can't read its own.
    Follower(ServerId, ReadPurpose, LogIndex),
    /// Committed entries to be applied: after a start.
    Apply,
    /// A room's items for cursors; the fan-out's token.
    Items(u64, fanout::Channel, ReadFrom),
    /// Messages that the client of this connection looks for.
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
    /// What is kept of the log.
    holdings: Holdings,
    applying: applying::Applying,
    questions: requests::Questions,
    searches: BTreeMap<ConnId, search::Searching>,
    desk: accounts::Desk,
    confusables: confusables::Confusables,
    /// Commands of this server's clients that go to the leader this turn.
    commands: Pieces,
    /// What the leader must know of each of these.
    facts: Vec<proposer::CommandFacts>,
    acks: BTreeMap<ConnId, Vec<Ack>>,
    readings: BTreeMap<u64, Reading>,
    reading: u64,
    appended: AppendId,
    persisted: AppendId,
    commit_logged: LogIndex,
    /// Items that the log writer hasn't been told of.
    items: usize,
    /// When the commit position goes to the log even if nothing else does.
    commit_due: Option<Tick>,
    effects: VecDeque<Effect>,
    /// Something has changed since the effects were gathered.
    dirty: bool,
    /// The feature levels that the other servers' programs supported when they were last linked to this one.
    levels: BTreeMap<ServerId, FeatureLevel>,
    /// The leader that clients were told of, and whether there is a quorum: believed until it can be known.
    told: (Option<ServerId>, bool),
    /// Since when clients are not served here.
    unserved: Option<Tick>,
    touch_at: Tick,
    /// How far people have read here, until the log knows.
    marks: BTreeMap<(AccountId, RoomId), Seq>,
    marks_at: Option<Tick>,
    /// Why nothing more is applied: an entry that this program doesn't understand.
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
    /// A server that has recovered its log.
    ///
    /// # Errors
    /// How the members in the log differ from the configuration.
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

    /// Takes something that happened.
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
                    // What was forwarded over the old link may not have arrived.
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

    /// Takes an act of a client; `bytes` are the act as it stands in the log.
    pub fn act(&mut self, now: Now, conn: ConnId, act: Numbered<'_>, bytes: &[u8]) {
        self.now = now;
        self.dirty = true;
        self.take_act(conn, act, bytes);
    }

    /// The next thing that should happen; drain to the end before the next step.
    pub fn poll(&mut self) -> Option<Effect> {
        if self.effects.is_empty() && self.dirty {
            self.dirty = false;
            self.settle();
        }
        self.effects.pop_front()
    }

    /// When [`Input::Timer`] should come at the latest.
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

    /// The next whole items for a connection, one behind the other; the connection sends what it can and says so with
    /// [`Node::taken`]. `None`: nothing now, [`Effect::Deliver`] comes when there is.
    pub fn pump(&mut self, conn: ConnId) -> Option<&[u8]> {
        self.fanout.offer(conn);
        // A question to the reader may have come of it.
        self.dirty |= self.fanout.has_news();
        self.fanout.offered()
    }

    /// The connection has taken `n` bytes of what [`Node::pump`] gave. The rest of the item that was cut into is given back, to be kept
    /// by the connection and sent before anything else.
    pub fn taken(&mut self, conn: ConnId, n: usize) -> &[u8] {
        self.rest.clear();
        self.fanout.taken(conn, n, &mut self.rest);
        // A subscription may have come to its end.
        self.dirty |= self.fanout.has_news();
        &self.rest
    }

    /// Whether the next request of a connection may be handed in now; ask again next turn.
    #[must_use]
    pub fn accepts_commands(&self, conn: ConnId, most: usize) -> bool {
        let leads = self.cluster.role() == ReplicaRole::Leader;
        self.connections.has_room(conn, most) && (!leads || self.proposer.has_room(limits::HELD_BYTES_MAX / 2))
    }

    /// Who this server is, for datagrams and handshakes.
    #[must_use]
    pub fn sender(&self) -> SenderIdentity {
        self.cluster.sender()
    }

    /// The replicated state, to be looked at.
    #[must_use]
    pub fn state(&self) -> &State {
        &self.state
    }

    /// The replicated log, to be looked at.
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

    /// Lets everything come to rest, then gathers what should happen: appends first, then what depends on nothing, in an order that
    /// is the same for the same inputs.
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
        // An answer may have left a command behind.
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
            // It rides along with records; alone it goes only when there are none for a while, so that a lone message doesn't wake the
            // writer twice.
            if commit == self.commit_logged {
                return;
            }
            let due = *self.commit_due.get_or_insert(self.now.tick.after(COMMIT_ALONE));
            if self.now.tick < due {
                return;
            }
            // Behind a disk that hangs they would pile up.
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
            (_, answer) => panic!("the reader answered another question: {answer:?}"),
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

    /// What cursors have come to: connections with something to send, questions to the reader, ends.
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
            // Commands that went to another leader, or to none, may be lost.
            self.connections.doubt_all(self.now.tick);
            self.retry_due();
        }
    }

    /// Asks the clients whose commands may be lost, and whose time has come.
    fn retry_due(&mut self) {
        while let Some(conn) = self.connections.pop_due(self.now.tick) {
            self.retry(conn);
        }
    }
}

/// What a settling node gathers, to be said in the right order.
#[derive(Default)]
struct Turn {
    /// Items for the room index.
    refs: Vec<ItemRef>,
    /// Effects that come after appends and index.
    later: VecDeque<Effect>,
    /// How many commands were applied.
    applied: usize,
    /// The sum of their [`Node::extra_cost`].
    extra_cost: usize,
}

#[cfg(test)]
mod tests;

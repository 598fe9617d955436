//! The oracle checks safety invariants during the run: each term has at most one leader, each server votes at most once
//! per term, all servers agree on the log and the state, and every acknowledged message is stored exactly once and in
//! order. The oracle builds its own replica from the entries that servers report as committed.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use syncnet::chat::State;
use syncnet::chat::command::{Change, Command, LeaderCommand, ServerCommand, Stamp};
use syncnet::consensus::ReplicaRole;
use syncnet::consensus::message::{AppendResult, ClusterMessage, Entry, EntryKind, Recovered};
use syncnet::model::{EventKind, Notice, Operation, Outcome, RoomEvent};
use syncnet::node::Node;
use syncnet::protocol::wire::entry;
use syncnet::protocol::wire::peer::PeerMessage;
use syncnet::types::{
    ClientSeq, FeatureLevel, FileId, Lamport, LogIndex, Position, RoomId, Seq, ServerId, SessionId, Term,
};

use super::accounts::{PrivateRoomAccess, check_author};
use super::coverage::Coverage;
use super::expiry::{self, ExpiryChecker};
use super::files::table::FileTable;
use super::homes::order::HomeChecker;
use super::membership::history::MembershipHistory;
use super::plan::server_id;
use super::sequences::SequenceChecker;
use super::tolerances::{Tolerance, tolerate};

/// Whether a text may be stored more than once.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Uniqueness {
    Unique,
    UntilKeyExpires,
    Repeatable,
}

/// A room event according to the committed log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoggedEvent {
    pub seq: Seq,
    pub stamp: Stamp,
    pub session: SessionId,
    pub client_seq: ClientSeq,
    pub user: String,
    pub kind: EventKind<'static>,
    pub index: LogIndex,
    /// If a reminder or an escalation posted this event, the message that it quotes.
    pub repeats: Option<Seq>,
}

/// What the oracle knows about one server, across restarts.
#[derive(Clone, Debug, Default)]
struct ObservedServer {
    term: Term,
    commit: LogIndex,
    /// Committed entries up to this index have been compared.
    compared: LogIndex,
    applied: LogIndex,
    /// The highest term in which the server voted or was leader. This term must be on its disk.
    promised: Term,
    /// Whether it was a learner when last observed.
    learner: bool,
    /// The last entry that the server reported as durable, as (leader's term, index).
    durable: (Term, LogIndex),
}

/// The reference replica and the history needed to check the invariants.
pub struct Oracle {
    model: State,
    entries: Vec<Entry>,
    digests: Vec<u64>,
    pub rooms: BTreeMap<RoomId, Vec<LoggedEvent>>,
    texts: BTreeMap<String, (RoomId, Position)>,
    /// The texts of the messages with an idempotency key.
    keyed_texts: BTreeSet<String>,
    rejected: BTreeSet<String>,
    /// Per session, the sequence number of the last command that produced an event.
    sessions: BTreeMap<SessionId, ClientSeq>,
    lamport: Lamport,
    leaders: BTreeMap<Term, usize>,
    /// The last command that asked to set the log's time back.
    time_reset: Lamport,
    votes: BTreeMap<(usize, Term), ServerId>,
    servers: Vec<ObservedServer>,
    /// The highest acknowledged position of each room.
    pub acked: BTreeMap<RoomId, Position>,
    pub acks: u64,
    /// Rooms whose ids were returned to clients.
    pub known_rooms: BTreeMap<String, RoomId>,
    in_flight_leader: Option<usize>,
    expiry: ExpiryChecker,
    sequences: SequenceChecker,
    pub private_access: PrivateRoomAccess,
    pub members: MembershipHistory,
    pub files: FileTable,
    pub homes: HomeChecker,
}

impl Oracle {
    pub fn new(servers: usize) -> Oracle {
        Oracle {
            model: State::new(),
            entries: Vec::new(),
            digests: Vec::new(),
            rooms: BTreeMap::new(),
            texts: BTreeMap::new(),
            keyed_texts: BTreeSet::new(),
            rejected: BTreeSet::new(),
            sessions: BTreeMap::new(),
            lamport: Lamport(0),
            leaders: BTreeMap::new(),
            time_reset: Lamport(0),
            votes: BTreeMap::new(),
            servers: vec![ObservedServer::default(); servers],
            acked: BTreeMap::new(),
            acks: 0,
            known_rooms: BTreeMap::from([("lobby".to_string(), RoomId::LOBBY)]),
            in_flight_leader: None,
            expiry: ExpiryChecker::default(),
            sequences: SequenceChecker::default(),
            private_access: PrivateRoomAccess::default(),
            members: MembershipHistory::default(),
            files: FileTable::default(),
            homes: HomeChecker::default(),
        }
    }

    /// Returns the replica built from the committed entries.
    pub fn model(&self) -> &State {
        &self.model
    }

    /// Returns the committed entries.
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns the digest of the state after applying the entries up to `index`.
    pub fn digest_at(&self, index: LogIndex) -> Option<u64> {
        self.digests.get(index.0.checked_sub(1)? as usize).copied()
    }

    /// Checks the state that a server recovered at startup.
    pub fn restarted(&mut self, at: usize, recovered: &Recovered) -> Result<(), String> {
        let server = &mut self.servers[at];
        if recovered.state.term < server.promised {
            return Err(format!(
                "{} voted or led in term {}, but recovered only term {}",
                server_id(at),
                server.promised,
                recovered.state.term
            ));
        }
        let (term, index) = server.durable;
        // Only a later leader may replace entries that were reported as durable.
        if recovered.last.index < index && recovered.state.term <= term {
            return Err(format!(
                "{} lost entry {index}, which it reported as durable: its log ends at {}",
                server_id(at),
                recovered.last.index
            ));
        }
        if recovered.state.commit > LogIndex(self.entries.len() as u64) {
            return Err(format!("{} recovered a commit index that was never reached", server_id(at)));
        }
        // A restart may lose state that was not durable. Reset the baseline; from now on these values must not
        // decrease.
        server.term = recovered.state.term;
        server.commit = recovered.state.commit;
        server.compared = LogIndex(0);
        server.applied = LogIndex(0);
        Ok(())
    }

    /// Forgets a server's votes and acknowledgments when it starts over with a new data directory.
    pub fn forget_server(&mut self, at: usize) {
        self.servers[at] = ObservedServer::default();
        self.votes.retain(|&(server, _), _| server != at);
    }

    /// Records the votes and durability acknowledgments in an outgoing peer message.
    pub fn on_send(&mut self, at: usize, to: ServerId, message: &PeerMessage) -> Result<(), String> {
        if let PeerMessage::Home(message) = message {
            return self.homes.on_sent(server_id(at), message);
        }
        let PeerMessage::Cluster(message) = message else {
            return Ok(());
        };
        match message {
            ClusterMessage::VoteAnswer { term, granted: true, .. } => {
                let server = &mut self.servers[at];
                server.promised = server.promised.max(*term);
                return self.voted(at, *term, to);
            }
            ClusterMessage::AppendAnswer { term, result: AppendResult::Matched { durable, .. }, .. } => {
                let server = &mut self.servers[at];
                server.durable = server.durable.max((*term, *durable));
            }
            _ => {}
        }
        Ok(())
    }

    fn voted(&mut self, at: usize, term: Term, candidate: ServerId) -> Result<(), String> {
        let before = *self.votes.entry((at, term)).or_insert(candidate);
        if before != candidate {
            return Err(format!("{} voted for {before} and {candidate} in term {term}", server_id(at)));
        }
        Ok(())
    }

    /// Checks a server after a loop iteration. `read_older` reads entries that the node no longer has in memory.
    pub fn observe(
        &mut self,
        at: usize,
        node: &Node,
        in_flight: bool,
        coverage: &mut Coverage,
        read_older: &mut dyn FnMut(LogIndex, LogIndex) -> Result<Vec<Entry>, String>,
    ) -> Result<(), String> {
        let cluster = node.cluster();
        let name = server_id(at);
        let (term, commit) = (cluster.term(), cluster.commit());
        let server = &mut self.servers[at];
        if term < server.term {
            return Err(format!("{name} went back from term {} to {term}", server.term));
        }
        if commit < server.commit {
            return Err(format!("{name} went back from commit {} to {commit}", server.commit));
        }
        (server.term, server.commit) = (term, commit);
        if cluster.formed() {
            let learner = cluster.role() == ReplicaRole::Learner;
            if server.learner && !learner {
                coverage.increment("rejoins");
            }
            server.learner = learner;
        }
        if cluster.role() == ReplicaRole::Leader {
            server.promised = server.promised.max(term);
            let leader = *self.leaders.entry(term).or_insert_with(|| {
                coverage.increment("elections");
                at
            });
            if leader != at {
                return Err(format!("term {term} has two leaders: {} and {name}", server_id(leader)));
            }
            if self.in_flight_leader != Some(at) && self.leaders.last_key_value() == Some((&term, &at)) {
                if self.in_flight_leader.is_some() && in_flight {
                    coverage.increment("failovers with messages in flight");
                }
                self.in_flight_leader = Some(at);
            }
        }
        while self.servers[at].compared < commit {
            let index = self.servers[at].compared.next();
            if let Some(entry) = cluster.entry(index) {
                self.committed(at, entry, coverage)?;
                self.servers[at].compared = index;
                continue;
            }
            // Past the applicable index, the disk may still hold entries that are being overwritten. The durable index would
            // be too low: it stops before a corrupt entry, while the server goes on applying and acknowledging.
            let entries = read_older(index, commit.min(cluster.applicable()))?;
            if entries.first().is_none_or(|first| first.index != index) && index < cluster.base().index.next() {
                // The entry is covered by a checkpoint.
                self.servers[at].compared = cluster.base().index;
                continue;
            }
            let missing = entries.first().is_none_or(|first| first.index != index);
            if missing && index <= cluster.applicable() && index.0 <= self.entries.len() as u64 {
                // This server's copy of the entry is corrupt, which it will notice only when it reads the entry. Skip
                // the entry, since another server has already reported it.
                self.servers[at].compared = index;
                continue;
            }
            if missing {
                // The entry is committed but has not arrived here yet.
                break;
            }
            for entry in entries {
                self.committed(at, &entry, coverage)?;
                self.servers[at].compared = entry.index;
            }
        }
        let state = node.state();
        let applied = state.applied();
        if applied > commit {
            return Err(format!("{name} applied {applied}, but the commit index is {commit}"));
        }
        if applied < self.servers[at].applied {
            return Err(format!("the applied index of {name} went back to {applied}"));
        }
        self.servers[at].applied = applied;
        if let Some(&digest) = applied.0.checked_sub(1).and_then(|at| self.digests.get(at as usize))
            && digest != state.digest()
        {
            return Err(format!("the state of {name} differs from the reference replica at {applied}"));
        }
        Ok(())
    }

    /// Checks and records an entry that a server reports as committed.
    pub fn committed(&mut self, at: usize, entry: &Entry, coverage: &mut Coverage) -> Result<(), String> {
        let offset = entry.index.0.wrapping_sub(1) as usize;
        if let Some(known) = self.entries.get(offset) {
            if known != entry {
                return Err(format!(
                    "entry {} was committed with term {}, but {} committed it with term {}",
                    entry.index,
                    known.term,
                    server_id(at),
                    entry.term
                ));
            }
            return Ok(());
        }
        if offset != self.entries.len() {
            return Ok(());
        }
        self.entries.push(entry.clone());
        self.apply(entry, coverage)?;
        self.digests.push(self.model.digest());
        Ok(())
    }

    fn apply(&mut self, entry: &Entry, coverage: &mut Coverage) -> Result<(), String> {
        if entry.kind == EntryKind::Members {
            self.members.committed(entry, coverage)?;
        }
        if entry.kind != EntryKind::Command {
            self.model.skip(entry.index);
            return Ok(());
        }
        let unreadable = |error| format!("cannot decode entry {}: {error}", entry.index);
        self.model.begin(entry.index);
        let mut commands = 0;
        for opened in entry::parse_commands(&entry.payload).map_err(unreadable)? {
            let (stamp, command) = opened.map_err(unreadable)?;
            self.command(entry.index, &stamp, &command, coverage)?;
            commands += 1;
        }
        if commands > 1 {
            coverage.increment("entries with several messages");
        }
        Ok(())
    }

    fn command(
        &mut self,
        index: LogIndex,
        stamp: &Stamp,
        command: &Command,
        coverage: &mut Coverage,
    ) -> Result<(), String> {
        if stamp.lamport <= self.lamport {
            return Err(format!("the Lamport time of entry {index} is {} after {}", stamp.lamport, self.lamport));
        }
        self.lamport = stamp.lamport;
        ensure!(stamp.time_ms >= self.model.clock().time_ms, "the time of entry {index} is before the log's");
        if matches!(command, Command::Account(it) if matches!(it.change, Change::ResetTime { .. })) {
            coverage.increment("time resets");
            self.time_reset = stamp.lamport;
        }
        self.count(command, coverage);
        let before = self.expiry.before(command, &self.model);
        let has_session = SequenceChecker::has_session(command, &self.model);
        let authorized = check_author(&self.model, command, stamp.time_ms);
        let applied = self.model.command(stamp, command);
        if applied.items.iter().any(|(_, _, seq)| *seq != Seq(0)) {
            authorized?;
        }
        self.files.apply((index, stamp, command), (&self.model, &applied), coverage)?;
        self.private_access.record(command, &self.model);
        let logged = !applied.items.is_empty();
        if logged && let Command::Leader(LeaderCommand::AuditMembers { entry, text, .. }) = command {
            self.members.audited(*entry, text)?;
        }
        self.expiry.after(&before, (stamp, command), &self.model, logged, coverage)?;
        let leader = self.entries.last().and_then(|entry| self.leaders.get(&entry.term)).map(|at| server_id(*at));
        let is_fenced = self.homes.apply((index, leader), command, (&self.model, &applied), coverage)?;
        let is_returned = is_fenced || SequenceChecker::needs_readmission(command, &applied, coverage);
        self.sequences.check_applied((index, command), has_session && !is_returned, &applied, &self.model)?;
        if let Some(Operation::Presented { .. }) = command.operation().map(|operation| &operation.act) {
            if self.model.level() < FeatureLevel(8) {
                return Err(format!("entry {index} has a presentation, which an older server cannot decode"));
            }
            coverage.increment("messages with a presentation");
        }
        if let Some(Operation::Named { .. }) = command.operation().map(|operation| &operation.act) {
            if self.model.level() < FeatureLevel(9) {
                return Err(format!("entry {index} has a named post, which an older server cannot decode"));
            }
            coverage.increment("posts with a room name");
        }
        if syncnet::internals::is_identified(command) && self.model.level() < FeatureLevel(9) {
            return Err(format!("entry {index} records an identity, which an older server cannot decode"));
        }
        let uniqueness = match command.operation().map(|operation| syncnet::internals::unnamed(&operation.act)) {
            // These operations, and other commands such as an operator's, may repeat a text.
            Some(Operation::Report { .. } | Operation::SetEscalation { .. } | Operation::ConfigureAlerts { .. })
            | None => Uniqueness::Repeatable,
            Some(operation) if expiry::key_of(operation).is_some() => Uniqueness::UntilKeyExpires,
            Some(_) => Uniqueness::Unique,
        };
        for &(room, position, seq) in applied.items.iter() {
            let item = command.event(stamp, (room, position, seq));
            let item =
                item.ok_or_else(|| format!("entry {index} produced an event that cannot be built from its command"))?;
            let logged = LoggedEvent {
                seq,
                stamp: *stamp,
                session: item.session,
                client_seq: item.client_seq,
                user: item.user.into_owned(),
                kind: owned(item.what),
                index,
                repeats: match syncnet::internals::bare(command) {
                    Command::Leader(LeaderCommand::Remind { seq, .. } | LeaderCommand::Escalate { seq, .. }) => {
                        Some(*seq)
                    }
                    _ => None,
                },
            };
            self.record_event(room, position, logged, uniqueness)?;
        }
        Ok(())
    }

    /// Updates the coverage counters for retries, gaps and skipped commands.
    fn count(&self, command: &Command, coverage: &mut Coverage) {
        if let Some(head) = command.head()
            && let Some(session) = self.model.session(head.session)
        {
            if head.seq <= session.last {
                coverage.increment("retries deduplicated");
            } else if head.seq > session.last.next() {
                coverage.increment("sequence gaps detected");
            }
        }
        if matches!(command, Command::Server(ServerCommand::Skip { .. })) {
            coverage.increment("rejected at admission");
        }
    }

    fn record_event(
        &mut self,
        room: RoomId,
        position: Position,
        logged: LoggedEvent,
        uniqueness: Uniqueness,
    ) -> Result<(), String> {
        let items = self.rooms.entry(room).or_default();
        if position.0 != items.len() as u64 + 1 {
            return Err(format!("room {room} has {} events, but the next is at position {position}", items.len()));
        }
        if let Some(last) = items.last()
            && logged.stamp.time_ms < last.stamp.time_ms
            && last.stamp.lamport > self.time_reset
        {
            return Err(format!("time went backward in room {room} at {position}"));
        }
        // `expiry` checks that the key has expired.
        if logged.kind.is_message()
            && uniqueness == Uniqueness::UntilKeyExpires
            && !self.keyed_texts.insert(message_text(&logged.kind))
        {
            tolerate(Tolerance::RepostAfterKeyExpiry);
        }
        if logged.kind.is_message() && uniqueness == Uniqueness::Unique {
            let text = message_text(&logged.kind);
            if let Some((room, position)) = self.texts.insert(text.clone(), (room, position)) {
                return Err(format!("\"{text}\" is stored twice, first in room {room} at {position}"));
            }
            if self.rejected.contains(&text) {
                return Err(format!("\"{text}\" was rejected, but is stored in room {room}"));
            }
        }
        if logged.session.0 > 0 && logged.client_seq.0 > 0 {
            let last = self.sessions.entry(logged.session).or_default();
            if logged.client_seq < *last {
                return Err(format!(
                    "session {}: sequence number {} is stored after {last}",
                    logged.session, logged.client_seq
                ));
            }
            *last = logged.client_seq;
        }
        self.rooms.entry(room).or_default().push(logged);
        Ok(())
    }

    // --- Responses to clients --------------------------------------------------------------------

    /// Checks the acknowledgment of a message against the log.
    pub fn acknowledged(
        &mut self,
        text: &str,
        seen: Lamport,
        session: SessionId,
        number: ClientSeq,
        outcome: &Outcome,
    ) -> Result<(), String> {
        let Outcome::Posted { room, seq, position, lamport, time_ms } = *outcome else {
            return Err(format!("\"{text}\" had the unexpected outcome {outcome:?}"));
        };
        self.acks += 1;
        let logged = self.event_at(room, position)?;
        let is_match = logged.seq == seq
            && logged.stamp.lamport == lamport
            && logged.stamp.time_ms == time_ms
            && logged.session == session
            && logged.client_seq == number
            && message_text(&logged.kind) == text;
        if !is_match {
            return Err(format!(
                "\"{text}\" of {session}/{number} was acknowledged as {outcome:?}, but the log has {logged:?}"
            ));
        }
        if lamport <= seen {
            return Err(format!("\"{text}\" was sent after {seen} was seen, but has Lamport time {lamport}"));
        }
        let highest = self.acked.entry(room).or_default();
        *highest = position.max(*highest);
        Ok(())
    }

    /// Checks the acknowledgment of a message with an idempotency key. The message may have been posted earlier by a
    /// different session.
    pub fn acknowledged_by_key(&mut self, text: &str, outcome: &Outcome) -> Result<(), String> {
        let Outcome::Posted { room, seq, position, .. } = *outcome else {
            return Err(format!("\"{text}\" had the unexpected outcome {outcome:?}"));
        };
        self.acks += 1;
        let logged = self.event_at(room, position)?;
        if logged.seq != seq || message_text(&logged.kind) != text {
            return Err(format!("\"{text}\" was acknowledged as {outcome:?}, but the log has {logged:?}"));
        }
        let highest = self.acked.entry(room).or_default();
        *highest = position.max(*highest);
        Ok(())
    }

    /// Checks the acknowledgment of a message with a file.
    pub fn acknowledged_file(&self, text: &str, file: FileId, outcome: &Outcome) -> Result<(), String> {
        let Outcome::Posted { room, seq, position, .. } = *outcome else {
            return Err(format!("file {file} had the unexpected outcome {outcome:?}"));
        };
        let logged = self.event_at(room, position)?;
        let has_file =
            matches!(&logged.kind, EventKind::File(it) if it.attachment.id == file && it.notice.text == text);
        ensure!(
            has_file && logged.seq == seq,
            "file {file} was acknowledged as {outcome:?}, but the log has {logged:?}"
        );
        Ok(())
    }

    /// Records a rejected message and checks that it was not stored.
    pub fn check_rejected(&mut self, text: &str) -> Result<(), String> {
        if let Some((room, position)) = self.texts.get(text) {
            return Err(format!("\"{text}\" was rejected, but is stored in room {room} at {position}"));
        }
        self.rejected.insert(text.to_string());
        Ok(())
    }

    /// Checks an event delivered to a client against the log.
    pub fn check_delivered(&self, item: &RoomEvent) -> Result<(), String> {
        let logged = self.event_at(item.room, item.position)?;
        // A message posted by a reminder quotes the original, so it is hidden when the original is deleted.
        let is_deleted =
            logged.repeats.into_iter().chain([item.subject()]).any(|seq| self.model.is_deleted(item.room, seq));
        let is_match = logged.seq == item.seq
            && logged.stamp.lamport == item.lamport
            && logged.stamp.time_ms == item.time_ms
            && logged.session == item.session
            && logged.client_seq == item.client_seq
            && logged.user == item.user
            && (logged.kind == item.what
                || matches!(&logged.kind, EventKind::File(it) if EventKind::Notice(it.text_form().into()) == item.what)
                || EventKind::Message(message_text(&logged.kind).into()) == item.what
                || (*item == item.clone().redacted() && is_deleted));
        if is_match { Ok(()) } else { Err(format!("a client received {item:?}, but the log has {logged:?}")) }
    }

    fn event_at(&self, room: RoomId, position: Position) -> Result<&LoggedEvent, String> {
        let items = self.rooms.get(&room).map_or(&[][..], Vec::as_slice);
        items
            .get(position.0.wrapping_sub(1) as usize)
            .ok_or_else(|| format!("a client saw position {position} of room {room}, which is not committed"))
    }

    /// Returns the position of the message with this sequence number.
    pub fn position_of(&self, room: RoomId, seq: Seq) -> Option<Position> {
        let items = self.rooms.get(&room)?;
        let at = items.iter().position(|logged| logged.seq == seq)?;
        Some(Position(at as u64 + 1))
    }

    /// Returns the Lamport time of the event at a position.
    pub fn lamport_at(&self, room: RoomId, position: Position) -> Option<Lamport> {
        self.event_at(room, position).ok().map(|logged| logged.stamp.lamport)
    }

    /// Returns the position of the first event after the given Lamport time. That event may not exist yet.
    pub fn position_after(&self, room: RoomId, lamport: Lamport) -> Position {
        let items = self.rooms.get(&room).map_or(&[][..], Vec::as_slice);
        Position(items.partition_point(|logged| logged.stamp.lamport <= lamport) as u64 + 1)
    }

    /// If all events in `from..to` have been trimmed, returns whether any of them was a message. Otherwise returns
    /// `None`.
    pub fn skipped(&self, room: RoomId, from: Position, to: Position) -> Option<bool> {
        let items = self.rooms.get(&room).map_or(&[][..], Vec::as_slice);
        let from = from.0.saturating_sub(1) as usize;
        let skipped = items.get(from..to.0.saturating_sub(1) as usize)?;
        let gone = skipped.iter().all(|logged| logged.index <= self.model.trimmed());
        gone.then(|| skipped.iter().any(|logged| logged.seq != Seq(0)))
    }

    /// Returns the position of the room's last event.
    pub fn last_position(&self, room: RoomId) -> Position {
        Position(self.rooms.get(&room).map_or(0, |items| items.len() as u64))
    }
}

/// Returns a message's text as protocol version 1 clients see it, or an empty string for other events.
fn message_text(kind: &EventKind<'_>) -> String {
    match kind {
        EventKind::Message(text) => text.to_string(),
        EventKind::Notice(notice) => notice.plain(),
        EventKind::File(message) => message.text_form().plain(),
        _ => String::new(),
    }
}

fn owned(kind: EventKind<'_>) -> EventKind<'static> {
    let own = |text: Cow<'_, str>| Cow::Owned(text.into_owned());
    match kind {
        EventKind::Message(text) => EventKind::Message(own(text)),
        EventKind::Notice(notice) => {
            let Notice { title, text, link, tags, key, priority } = *notice;
            let (title, text, link) = (own(title), own(text), own(link));
            EventKind::Notice(Notice { title, text, link, tags: own(tags), key: own(key), priority }.into())
        }
        EventKind::File(message) => EventKind::File(message.into_owned().into()),
        EventKind::Created => EventKind::Created,
        EventKind::Joined => EventKind::Joined,
        EventKind::Left => EventKind::Left,
        EventKind::Topic(text) => EventKind::Topic(own(text)),
        EventKind::Renamed(name) => EventKind::Renamed(own(name)),
        EventKind::Placed(user, role) => EventKind::Placed(own(user), role),
        EventKind::Titled(name) => EventKind::Titled(own(name)),
        EventKind::Archived(is_archived) => EventKind::Archived(is_archived),
        EventKind::Amended(seq, amendment) => EventKind::Amended(seq, amendment.into_owned().into()),
    }
}

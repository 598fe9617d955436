//! Applies committed entries: updates the state, acknowledges commands and publishes room events to subscribers. Only
//! entries that are durable on this server are applied, so the state is never ahead of the disk.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::events::command_of;
use super::fanout::Channel;
use super::{Effect, Iteration, LogLevel, Node, PendingRead};
use crate::chat::command::{Change, Command, LeaderCommand, Stamp};
use crate::chat::{OperationStatus, Reply};
use crate::consensus::ReplicaRole;
use crate::consensus::message::{ClusterMessage, Entry, EntryKind};
use crate::limits;
use crate::model::{Ack, Amendment, ErrorCode, Name, Operation, Outcome, Response, RoomEvent, RoomRole};
use crate::protocol::Codec;
use crate::protocol::wire::{Error, entry};
use crate::storage::log::{EventRef, FoundEvent, ReadFrom, ReadRequest};
use crate::types::{AccountId, GroupId, LogIndex, Part, Position, RoomId, Seq, Span, Tick};

/// How long to wait before retrying a failed read of committed entries.
const READ_RETRY_INTERVAL: Span = Span::from_ms(100);

/// Progress of applying the log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct ApplyProgress {
    /// Entries returned by the log reader that are not applied yet.
    entries: VecDeque<Entry>,
    /// Whether a read is in flight.
    is_reading: bool,
    /// The earliest time for the next read.
    not_before: Tick,
    /// Whether this iteration's budget ran out with entries left to apply.
    has_backlog: bool,
    /// The commit index in the first append received since startup. It comes from the leader because a server with an
    /// empty or outdated disk may lag behind it for a long time.
    catch_up_index: Option<LogIndex>,
    /// Whether everything up to `catch_up_index` has been applied.
    caught_up: bool,
    /// The time at which applying last made progress, if committed entries are still waiting.
    stalled_since: Option<Tick>,
    /// See [`Node::rooms_changed`].
    rooms_changed: LogIndex,
    access_changes: AccessChanges,
}

/// Access changes made by a batch of commands. Open connections are rechecked once after the batch, before anything is
/// delivered. Rechecking after each command would visit every connection once per command.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct AccessChanges {
    /// An account, key or ban may have changed, which can affect any connection.
    accounts: bool,
    /// Rooms whose subscribers may have lost access.
    rooms: BTreeSet<RoomId>,
    invitations: BTreeMap<AccountId, BTreeSet<RoomId>>,
}

impl ApplyProgress {
    pub fn on_entries_read(&mut self, now: Tick, entries: Vec<Entry>) {
        self.is_reading = false;
        if entries.is_empty() {
            self.not_before = now.after(READ_RETRY_INTERVAL);
        }
        self.entries = entries.into();
    }

    pub fn has_more(&self) -> bool {
        self.has_backlog
    }

    /// Records the commit index of the first append received from a leader.
    pub fn on_cluster_message(&mut self, message: &ClusterMessage) {
        if let ClusterMessage::Append { commit, .. } = message {
            self.catch_up_index.get_or_insert(*commit);
        }
    }

    /// Records progress. `all` is true if this server is the leader and has applied every committed entry.
    fn record_progress(&mut self, applied: LogIndex, all: bool) {
        self.caught_up |= all || self.catch_up_index.is_some_and(|catch_up_index| applied >= catch_up_index);
    }

    /// Returns whether everything that was committed at startup has been applied.
    pub fn is_caught_up(&self) -> bool {
        self.caught_up
    }

    /// Returns the time at which applying last made progress, if committed entries are still waiting.
    pub fn stuck_since(&self) -> Option<Tick> {
        self.stalled_since
    }
}

impl Node {
    /// Returns the index of the last entry that may have changed how room names resolve for any key. Name lookups
    /// cached before this index are stale.
    #[must_use]
    pub fn rooms_changed(&self) -> LogIndex {
        self.apply_progress.rooms_changed
    }

    /// Applies entries that are committed and durable, up to a budget of commands per iteration. An entry is never
    /// split. Returns whether any were applied.
    pub(super) fn apply(&mut self, iteration: &mut Iteration) -> bool {
        let end = self.cluster.commit().min(self.cluster.applicable());
        let before = self.state.applied();
        self.apply_progress.has_backlog = false;
        while self.state.applied() < end && self.halted.is_none() {
            if iteration.refs.len().max(iteration.applied) + iteration.extra_cost >= limits::APPLIES_PER_ITERATION {
                self.apply_progress.has_backlog = true;
                break;
            }
            let index = self.state.applied().next();
            let Some(entry) = self.entry_to_apply(index, end, iteration) else {
                break;
            };
            self.apply_entry(&entry, iteration);
        }
        if self.state.applied() > before {
            self.cluster.applied(self.state.applied());
            self.handle_access_changes();
        }
        let all = self.state.applied() >= self.cluster.commit();
        self.apply_progress.record_progress(self.state.applied(), all && self.cluster.role() == ReplicaRole::Leader);
        if all {
            self.apply_progress.stalled_since = None;
        } else if self.state.applied() > before || self.apply_progress.stalled_since.is_none() {
            self.apply_progress.stalled_since = Some(self.now.tick);
        }
        let fit = self.halted.is_none() && self.state.applied() >= end;
        self.cluster.set_fit(self.now, fit || self.apply_progress.has_backlog);
        self.state.applied() > before
    }

    /// Returns the entry at `index` if it is in memory. Otherwise starts reading it from disk.
    fn entry_to_apply(&mut self, index: LogIndex, end: LogIndex, iteration: &mut Iteration) -> Option<Entry> {
        if let Some(entry) = self.cluster.entry(index) {
            return Some(entry.clone());
        }
        while let Some(entry) = self.apply_progress.entries.pop_front() {
            if entry.index == index {
                return Some(entry);
            }
        }
        if !self.apply_progress.is_reading && self.now.tick >= self.apply_progress.not_before {
            self.apply_progress.is_reading = true;
            let token = self.register_read(PendingRead::Apply);
            let (group, bytes_max) = (GroupId::ROOT, limits::APPEND_BYTES_MAX);
            let request = ReadRequest::Entries { token, group, from: index, to: end, bytes_max };
            iteration.deferred.push_back(Effect::Read(request));
        }
        None
    }

    /// Discards buffered and in-flight reads after the state was replaced.
    pub(super) fn reset_apply_progress(&mut self) {
        self.pending_reads.retain(|_, reading| *reading != PendingRead::Apply);
        self.apply_progress = ApplyProgress {
            catch_up_index: self.apply_progress.catch_up_index,
            caught_up: self.apply_progress.caught_up,
            rooms_changed: self.state.applied(),
            ..ApplyProgress::default()
        };
    }

    fn apply_entry(&mut self, entry: &Entry, iteration: &mut Iteration) {
        let (index, before, auth) = (entry.index, iteration.applied, self.state.auth());
        match entry.kind {
            EntryKind::Noop | EntryKind::Members => {
                self.state.skip(index);
                iteration.applied += 1;
            }
            EntryKind::Command => {
                if let Err(error) = self.apply_commands(index, &entry.payload, iteration) {
                    // Skipping the entry would make the replicas diverge.
                    let text = format!(
                        "cannot decode entry {index} ({error}): this server will not apply further entries; \
                             upgrade it"
                    );
                    self.log_event(LogLevel::Error, text.clone());
                    self.halted = Some(text);
                    return;
                }
            }
        }
        if index.0.is_multiple_of(self.config.log.digest_every) {
            self.cluster.digest(index, self.state.digest());
        }
        // If only the log restricts access, a restart must not pass through the states before that.
        let is_restricted = self.state.auth() > auth.max(self.file.chat.auth) && !self.follows_files();
        if self.maintenance.is_due(iteration.applied - before, self.config.log.checkpoint_every) || is_restricted {
            self.maintenance.checkpoint_due(index, self.state.digest());
        }
    }

    fn apply_commands(&mut self, index: LogIndex, payload: &[u8], iteration: &mut Iteration) -> Result<(), Error> {
        // Decode everything first: clients must never see the state of a partly applied entry.
        let commands: Vec<_> = entry::parse_commands(payload)?.collect::<Result<_, _>>()?;
        self.state.begin(index);
        commands.first().into_iter().for_each(|(stamp, _)| self.continuity.on_applied(index, stamp));
        for (part, (stamp, command)) in (0..).zip(commands) {
            self.apply_command((index, Part(part)), &stamp, &command, iteration);
            iteration.applied += 1;
        }
        Ok(())
    }

    fn apply_command(
        &mut self,
        (index, part): (LogIndex, Part),
        stamp: &Stamp,
        command: &Command,
        iteration: &mut Iteration,
    ) {
        let (trimmed, ordering) = (self.state.trimmed(), self.state.homes().ordering());
        let extra_cost = self.command_cost(command);
        let applied = self.state.command(stamp, command);
        // Otherwise a user without access to a large room could use up the budget with operations on it.
        if !matches!(applied.result, Reply::Act { fate: OperationStatus::Outcome(Outcome::Refused(_)), .. }) {
            iteration.extra_cost += extra_cost;
        }
        self.confusables.applied(&self.state, command);
        self.on_applied_for_homes(command, &applied.result, ordering);
        if self.state.trimmed() > trimmed {
            iteration.deferred.push_back(Effect::Trim(self.state.trimmed()));
            self.fanout.trim();
        }
        for &(room, position, seq) in applied.items.iter() {
            iteration.refs.push(EventRef { room, position, seq, group: GroupId::ROOT, index, part });
            self.record_change(command, stamp, (room, position, seq));
            if self.fanout.has_subscribers(room)
                && let Some(event) = self.event_of(command, stamp, (room, position, seq))
            {
                self.fanout.publish(&event);
            }
        }
        if let Some(operation) = command.operation()
            && let Reply::Act { fate: OperationStatus::Outcome(Outcome::Done | Outcome::Room { .. }), .. } =
                applied.result
        {
            if let Operation::Rename { .. } = operation.act
                && self.connections.conn_of_session(operation.head.session).is_some()
            {
                self.connections.presence_changes.insert(operation.head.session);
            }
            self.handle_side_effects(index, &operation.act);
        }
        match applied.result {
            // The `auth` mode may have changed.
            Reply::None if matches!(command, Command::Leader(LeaderCommand::Admit { .. })) => self.recheck_auth_mode(),
            Reply::None => {}
            Reply::Account { ticket, result } => {
                if result.is_ok() {
                    // A key may now belong to a different account, and the same name can refer to different rooms for
                    // different accounts.
                    self.apply_progress.rooms_changed = index;
                }
                // The abort of a transaction also has this reply, and changes nothing.
                if let Command::Account(command) = command {
                    match command.change {
                        Change::Room(room, _) => drop(self.apply_progress.access_changes.rooms.insert(room)),
                        _ => self.apply_progress.access_changes.accounts = true,
                    }
                }
                self.on_change_applied(ticket, result);
            }
            Reply::Opened { secret, result } => {
                if let Some(conn) = self.connections.conn_of_secret(&secret) {
                    match result {
                        Ok(session) => self.bind(conn, session),
                        Err(code) => {
                            self.connections.end_opening(conn);
                            self.reject_session(conn, code);
                        }
                    }
                }
            }
            Reply::Act { session, seq, fate } => {
                let Some(conn) = self.connections.conn_of_session(session) else {
                    return;
                };
                match fate {
                    OperationStatus::Outcome(outcome) => {
                        if let Some(operation) = command.operation() {
                            self.explain_file_limit(conn, operation, &outcome);
                        }
                        self.explain_abort(conn, session, seq);
                        self.connections.applied(self.now.tick, conn, seq);
                        self.acks.entry(conn).or_default().push(Ack { seq, outcome });
                    }
                    // The cluster was restored to a point before this client's earlier operations. No resend can close the gap.
                    OperationStatus::Gap { expected }
                        if command.head().is_some_and(|head| self.connections.is_ahead(conn, head, expected)) =>
                    {
                        self.end_session(conn);
                    }
                    OperationStatus::Gap { .. } => {
                        self.connections.schedule_resend(conn, self.now.tick.after(super::connections::RESEND_DELAY))
                    }
                    OperationStatus::Forgotten => self.connections.applied(self.now.tick, conn, seq),
                }
            }
        }
    }

    /// Handles the effects of an operation on subscribers.
    fn handle_side_effects(&mut self, index: LogIndex, operation: &Operation<'_>) {
        if let Operation::Gather { .. } | Operation::Place { .. } | Operation::Change { .. } = operation {
            self.apply_progress.rooms_changed = index;
        }
        match operation {
            Operation::Gather { people: users, .. } => self.invite(RoomId(self.state.id_at(index)), users),
            Operation::Place { room, person: principal, standing } => {
                self.apply_progress.access_changes.rooms.insert(*room);
                if *standing > Some(RoomRole::Banned) {
                    self.invite(*room, std::slice::from_ref(principal));
                }
            }
            Operation::Change { room, .. } => {
                self.apply_progress.access_changes.rooms.insert(*room);
            }
            // The room's encoded events still contain the deleted text.
            Operation::Amend { room, amendment: Amendment::Deleted, .. } => self.fanout.reset(self.state.end_of(*room)),
            _ => {}
        }
    }

    fn invite(&mut self, room: RoomId, users: &[Name]) {
        for account in users.iter().filter_map(|name| self.state.accounts().named(&name.folded)) {
            self.apply_progress.access_changes.invitations.entry(account.id).or_default().insert(room);
        }
    }

    fn handle_access_changes(&mut self) {
        let AccessChanges { accounts, rooms, invitations } = std::mem::take(&mut self.apply_progress.access_changes);
        if accounts {
            self.recheck_connections();
        }
        for room in rooms {
            self.watchers.invalidate();
            for conn in self.fanout.subscribers(room) {
                self.recheck_subscriber(conn, room);
            }
        }
        if !invitations.is_empty() {
            self.announce_rooms(&invitations);
        }
    }

    /// Notifies users of the rooms that they were invited to. Rooms that they can no longer read are skipped.
    fn announce_rooms(&mut self, invitations: &BTreeMap<AccountId, BTreeSet<RoomId>>) {
        for conn in self.connections.ids() {
            // Only these codecs support notifications. Other clients would mistake one for the response to a query.
            let codec = self.connections.get(conn).and_then(|connection| connection.codec);
            let accepts_notifications = matches!(codec, Some(Codec::Native(2..) | Codec::WebUi));
            let rooms =
                self.account_on(conn).filter(|_| accepts_notifications).and_then(|account| invitations.get(&account));
            for &room in rooms.into_iter().flatten() {
                if let Some(room) = self.readable_room(conn, room) {
                    let room = Some(self.room_info(conn, room));
                    self.reply(conn, Response::Room { id: 0, room, fresh: true });
                }
            }
        }
    }

    /// Starts a log read on behalf of the fan-out. `fanout_token` is the fan-out's id for the read.
    pub(super) fn read_events(&mut self, fanout_token: u64, channel: Channel, from: ReadFrom) {
        let (token, bytes_max) =
            (self.register_read(PendingRead::Items(fanout_token, channel, from)), limits::READ_BYTES_MAX);
        self.effects.push_back(Effect::Read(ReadRequest::Items { token, room: channel.0, from, bytes_max }));
    }

    /// Decodes the entries that were read for cursors into room events, and passes them to the fan-out.
    pub(super) fn on_events_read(
        &mut self,
        (token, channel, from): (u64, Channel, ReadFrom),
        (start, before): (Position, Seq),
        found: &[FoundEvent],
    ) {
        // The log was trimmed while this read was in flight, so the state may no longer record which of these messages
        // were deleted. Read again.
        if found.first().is_some_and(|event| event.entry.index <= self.state.trimmed()) {
            return self.read_events(token, channel, from);
        }
        let decoded: Vec<_> = found.iter().map_while(command_of).collect();
        let events: Vec<RoomEvent<'_>> = found
            .iter()
            .zip(&decoded)
            .map_while(|(found, (stamp, command))| {
                let event = self.event_of(command, stamp, (channel.0, found.position, found.seq))?;
                Some(if self.state.is_redacted(command, &event) { event.redacted() } else { event })
            })
            .collect();
        if events.len() < found.len() {
            self.log_event(
                LogLevel::Error,
                format!("room {}: cannot read the event at position {}", channel.0, start.0 + events.len() as u64),
            );
        }
        self.fanout.complete_read(token, channel, start, before, &events);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::message::LogPosition;
    use crate::types::Term;

    #[test]
    fn server_receiving_the_log_is_not_caught_up() {
        let mut applying = ApplyProgress::default();
        applying.record_progress(LogIndex(0), false);
        assert!(!applying.is_caught_up(), "no append received yet");
        for commit in [100, 200] {
            applying.on_cluster_message(&ClusterMessage::Append {
                group: GroupId::ROOT,
                term: Term(2),
                prev: LogPosition::default(),
                prev_chain: 0,
                commit: LogIndex(commit),
                round: 1,
                entries: Vec::new(),
            });
            applying.record_progress(LogIndex(99), false);
            assert!(!applying.is_caught_up(), "still below the leader's commit index");
        }
        applying.record_progress(LogIndex(100), false);
        assert!(applying.is_caught_up(), "the first commit index counts, because later ones keep moving under load");
    }
}

//! Applies committed entries: updates the state, acknowledges commands and publishes room events to subscribers. Only
//! entries that are durable on this server are applied, so the state is never ahead of the disk.

use std::collections::{BTreeMap, BTreeSet};

use crate::chat::cluster::retention::RetentionCommand;
use crate::chat::command::{Change, Command, LeaderCommand, ServerCommand, Stamp};
use crate::chat::{LeaderHomeCommand, OperationStatus, Reply};
use crate::consensus::ReplicaRole;
use crate::consensus::message::{Entry, EntryKind};
use crate::limits;
use crate::model::{
    Ack, Amendment, EventDetails, Name, Operation, Outcome, PersonalChange, Response, RoomEvent, RoomRole,
    UNDECODABLE_ENTRY,
};
use crate::node::admission::explain_room_change;
use crate::node::fanout::Channel;
use crate::node::files::explain_file_limit;
use crate::node::homes::explain_abort;
use crate::node::reads::{command_cost, command_of, event_of, room_info};
use crate::node::view::{AccessChanges, ApplyProgress};
use crate::node::{AgePolicy, Effect, Iteration, LogLevel, Node, PendingRead, context};
use crate::protocol::Codec;
use crate::protocol::wire::{Error, entry};
use crate::storage::log::{EventRef, FoundEvent, ReadFrom, ReadRequest};
use crate::types::{AccountId, GroupId, LogIndex, Part, Position, RoomId, Seq};

impl Node {
    /// Applies entries that are committed and durable, up to a budget of commands per iteration. An entry is never
    /// split. Returns whether any were applied.
    pub(in crate::node) fn apply(&mut self, iteration: &mut Iteration) -> bool {
        let end = self.view.cluster.commit().min(self.view.cluster.applicable());
        let before = self.view.state.applied();
        self.view.apply_progress.has_backlog = false;
        while self.view.state.applied() < end && self.view.halted.is_none() {
            if iteration.refs.len().max(iteration.applied) + iteration.extra_cost >= limits::APPLIES_PER_ITERATION {
                self.view.apply_progress.has_backlog = true;
                break;
            }
            let index = self.view.state.applied().next();
            let Some(entry) = self.entry_to_apply(index, end, iteration) else {
                break;
            };
            self.apply_entry(&entry, iteration);
        }
        if self.view.state.applied() > before {
            self.view.cluster.applied(self.view.state.applied());
            self.handle_access_changes();
        }
        let all = self.view.state.applied() >= self.view.cluster.commit();
        self.view
            .apply_progress
            .record_progress(self.view.state.applied(), all && self.view.cluster.role() == ReplicaRole::Leader);
        if all {
            self.view.apply_progress.stalled_since = None;
        } else if self.view.state.applied() > before || self.view.apply_progress.stalled_since.is_none() {
            self.view.apply_progress.stalled_since = Some(self.view.now.tick);
        }
        let fit = self.view.halted.is_none() && self.view.state.applied() >= end;
        self.view.cluster.set_fit(self.view.now, fit || self.view.apply_progress.has_backlog);
        self.view.state.applied() > before
    }

    /// Returns the entry at `index` if it is in memory. Otherwise starts reading it from disk.
    fn entry_to_apply(&mut self, index: LogIndex, end: LogIndex, iteration: &mut Iteration) -> Option<Entry> {
        if let Some(entry) = self.view.cluster.entry(index) {
            return Some(entry.clone());
        }
        while let Some(entry) = self.view.apply_progress.entries.pop_front() {
            if entry.index == index {
                return Some(entry);
            }
        }
        if !self.view.apply_progress.is_reading && self.view.now.tick >= self.view.apply_progress.not_before {
            self.view.apply_progress.is_reading = true;
            let token = self.output.register_read(PendingRead::Apply);
            let (group, bytes_max) = (GroupId::ROOT, limits::APPEND_BYTES_MAX);
            let request = ReadRequest::Entries { token, group, from: index, to: end, bytes_max };
            iteration.deferred.push_back(Effect::Read(request));
        }
        None
    }

    /// Discards buffered and in-flight reads after the state was replaced.
    pub(super) fn reset_apply_progress(&mut self) {
        self.output.cancel_reads(PendingRead::Apply);
        self.watchers.reset_unread();
        self.view.apply_progress = ApplyProgress {
            catch_up_index: self.view.apply_progress.catch_up_index,
            caught_up: self.view.apply_progress.caught_up,
            rooms_changed: self.view.state.applied(),
            ..ApplyProgress::default()
        };
    }

    fn apply_entry(&mut self, entry: &Entry, iteration: &mut Iteration) {
        let (index, before, auth) = (entry.index, iteration.applied, self.view.state.auth());
        let (trimmed, level) = (self.view.state.trimmed(), self.view.state.level());
        match entry.kind {
            EntryKind::Noop | EntryKind::Members => {
                self.view.state.skip(index);
                self.housekeeping.request();
                iteration.applied += 1;
            }
            EntryKind::Command => {
                if let Err(error) = self.apply_commands(index, &entry.payload, iteration) {
                    // Skipping the entry would make the replicas diverge.
                    let text = format!(
                        "{UNDECODABLE_ENTRY} {index} ({error}): this server will not apply further entries; \
                             upgrade it"
                    );
                    self.output.log_event(LogLevel::Error, text.clone());
                    self.view.halted = Some(text);
                    self.housekeeping.request();
                    return;
                }
            }
        }
        if self.view.state.level() > level {
            self.output.log_event(LogLevel::Info, format!("the feature level is now {}", self.view.state.level()));
        }
        // Segments are deleted only after a comparison, which must not depend on the traffic.
        let step = entry::retention_command(entry);
        let is_timed_trim =
            self.view.state.trimmed() > trimmed && AgePolicy::enforced(&self.view.config, &self.view.state).is_some();
        if index.0.is_multiple_of(self.view.config.log.digest_every) || step.is_some() || is_timed_trim {
            self.view.cluster.digest(index, self.view.state.digest());
        }
        // If only the log restricts access, a restart must not pass through the states before that.
        let is_restricted = self.view.state.auth() > auth.max(self.view.file.chat.auth) && !self.view.follows_files();
        let is_boundary = matches!(step, Some(RetentionCommand::Roll | RetentionCommand::Checkpoint));
        let every = self.view.config.log.checkpoint_every;
        let is_due = self.maintenance.is_due(self.view.now.tick, iteration.applied - before, every);
        self.maintenance.bursts.is_urgent |= is_restricted || is_boundary;
        if is_due || is_restricted || is_boundary {
            self.maintenance.checkpoint_due(index, self.view.state.digest(), is_boundary);
        }
    }

    fn apply_commands(&mut self, index: LogIndex, payload: &[u8], iteration: &mut Iteration) -> Result<(), Error> {
        // Decode everything first: clients must never see the state of a partly applied entry.
        let parsed = entry::parse_commands(payload)?;
        let mut commands = Vec::with_capacity(parsed.count_undecoded());
        for command in parsed {
            commands.push(command?);
        }
        self.view.state.begin(index);
        commands.first().into_iter().for_each(|(stamp, _)| self.continuity.on_applied(index, stamp));
        for (part, (stamp, command)) in (0..).zip(&commands) {
            if !command.view().is_some_and(|operation| operation.is_plain_post()) {
                self.housekeeping.request();
            }
            self.apply_command((index, Part(part)), stamp, command, iteration);
            iteration.applied += 1;
        }
        // The response tells the client whether its first post was applied, so it has to wait for the end of the entry.
        if let Some((secret, result)) = iteration.opened.take() {
            self.on_opened(&secret, result, commands.len() > 1);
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
        let (trimmed, ordering) = (self.view.state.trimmed(), self.view.state.homes().ordering());
        let extra_cost = command_cost(&self.view, command);
        let memberships = self.view.state.rooms().private_memberships();
        let reply_count = self.view.state.read_markers().reply_count();
        let applied = self.view.state.command(stamp, command);
        self.view.state.record_author(&mut self.recalls.authors, stamp, command, &applied.items);
        // Otherwise a user without access to a large room could use up the budget with operations on it.
        if !matches!(applied.result, Reply::Act { fate: OperationStatus::Outcome(Outcome::Refused(_)), .. }) {
            iteration.extra_cost += extra_cost;
        }
        self.view.confusables.applied(&self.view.state, command);
        // Operations that were on their way to that home are lost.
        if let Command::Leader(LeaderCommand::Homes(LeaderHomeCommand::Revoke { .. })) = command {
            self.request_resend_from_all();
        }
        self.homes.on_applied(context!(self), command, &applied.result, ordering);
        if self.view.state.trimmed() > trimmed {
            iteration.has_trimmed = true;
            self.fanout.trim();
        }
        for &(room, position, seq) in applied.items.iter() {
            iteration.refs.push(EventRef { room, position, seq, group: GroupId::ROOT, index, part });
            // Retention applies to the audit log, but not to this copy. An earlier process has logged what is replayed.
            if Some(room) == self.view.state.accounts().audit_room()
                && !self.view.is_replayed(index)
                && let Some(event) = command.event(stamp, (room, position, seq))
            {
                let text = event.what.text().unwrap_or_default();
                self.output.log_event(LogLevel::Info, format!("audit {seq}: {}: {text}", event.user));
            }
            if self.watchers.record_change(&self.view, command, stamp, (room, position, seq))
                && let Some(event) = event_of(&self.view, command, stamp, (room, position, seq))
            {
                self.inboxes.cache((room, event.subject(), position), Some(&event), Some(command));
            }
            if self.fanout.has_subscribers(room)
                && let Some(event) = event_of(&self.view, command, stamp, (room, position, seq))
            {
                self.fanout.publish_presented(&event, command.event_details());
            }
        }
        if let Some(operation) = command.view()
            && let Reply::Act { fate: OperationStatus::Outcome(Outcome::Done | Outcome::Room { .. }), .. } =
                applied.result
        {
            if let Operation::Rename { .. } = operation.act
                && self.view.connections.conn_of_session(operation.head.session).is_some()
            {
                self.view.connections.presence_changes.insert(operation.head.session);
            }
            if let Operation::Personal { change } = operation.act
                && let PersonalChange::MarkUnread { room, .. }
                | PersonalChange::ReadReplies { room, .. }
                | PersonalChange::UnreadReplies { room, .. } = **change
                && let Some(account) = self.view.state.access().authorship(operation.head.session).account
            {
                if let PersonalChange::MarkUnread { .. } = **change {
                    self.read_markers.discard(account, room);
                }
                self.room_changes.record_marker(account, room, self.view.now.tick);
            }
            // Opening a direct conversation adds back the users who have left it.
            if let Operation::Gather { people, .. } = operation.act
                && let Reply::Act { fate: OperationStatus::Outcome(Outcome::Room { room, .. }), .. } = applied.result
                && self.view.state.rooms().private_memberships() > memberships
            {
                self.invite(room, people);
            }
            self.handle_side_effects(index, operation.act);
        }
        self.watchers.record_read_replies(&self.view, command, reply_count);
        self.watchers.record_paging(command);
        self.watchers.record_unread(&self.view, command, &applied.items);
        self.handle_reply(index, command, applied.result, iteration);
    }

    /// Passes the result of an applied command to the client that waits for it, if it is connected to this server.
    fn handle_reply(&mut self, index: LogIndex, command: &Command<'_>, reply: Reply, iteration: &mut Iteration) {
        match reply {
            Reply::None
                if let Command::Server(ServerCommand::Seen { marks } | ServerCommand::SeenInTimeline { marks }) =
                    command =>
            {
                self.read_markers.on_applied(marks);
                let now = self.view.now.tick;
                marks.iter().for_each(|&(account, room, _)| self.room_changes.record_marker(account, room, now));
            }
            Reply::None => {}
            Reply::Account { ticket, result } => {
                if result.is_ok() {
                    // A key may now belong to a different account, and the same name can refer to different rooms for
                    // different accounts.
                    self.view.apply_progress.rooms_changed = index;
                }
                // The abort of a transaction also has this reply, and changes nothing.
                if let Command::Account(command) = command {
                    match command.change {
                        Change::Room(room, _) => drop(self.view.apply_progress.access_changes.rooms.insert(room)),
                        _ => self.view.apply_progress.access_changes.accounts = true,
                    }
                    // The only private room that an account change creates has the account's notices.
                    let room = RoomId(self.view.state.env().id_at(index));
                    if let Some(account) = self.view.state.room(room).and_then(|room| room.private_members().next()) {
                        self.view.apply_progress.access_changes.invitations.entry(account).or_default().insert(room);
                    }
                }
                for change in self.accounts.take_applied(ticket) {
                    if let Some((conn, caller)) = change.login().filter(|_| result.is_ok()) {
                        self.set_caller(conn, caller);
                    }
                    change.respond(context!(self), result);
                }
            }
            Reply::Opened { secret, result } => iteration.opened = Some((secret, result)),
            Reply::Act { session, seq, fate } => {
                let Some(conn) = self.view.connections.conn_of_session(session) else {
                    return;
                };
                match fate {
                    OperationStatus::Outcome(outcome) => {
                        if let Some(operation) = command.view() {
                            explain_file_limit(context!(self), conn, &operation, &outcome);
                            explain_room_change(context!(self), conn, &operation, &outcome);
                        }
                        explain_abort(context!(self), conn, session, seq);
                        if let Outcome::Refused(code) = outcome {
                            self.accounts.rejected_tokens.check_operation(&self.view, conn, command.view(), code);
                            self.housekeeping.request();
                        }
                        self.view.connections.applied(self.view.now.tick, conn, seq);
                        self.acks.entry(conn).or_default().push(Ack { seq, outcome });
                    }
                    // The cluster was restored to a point before this client's earlier operations. No resend can close the gap.
                    OperationStatus::Gap { expected }
                        if command.head().is_some_and(|head| self.view.connections.is_ahead(conn, head, expected)) =>
                    {
                        self.end_session(conn);
                    }
                    OperationStatus::Gap { .. } => self
                        .view
                        .connections
                        .schedule_resend(conn, self.view.now.tick.after(crate::node::view::RESEND_DELAY)),
                    OperationStatus::Forgotten => self.view.connections.applied(self.view.now.tick, conn, seq),
                }
            }
        }
    }

    /// Handles the effects of an operation on subscribers.
    fn handle_side_effects(&mut self, index: LogIndex, operation: &Operation<'_>) {
        if let Operation::Gather { .. } | Operation::Place { .. } | Operation::Change { .. } = operation {
            self.view.apply_progress.rooms_changed = index;
        }
        match operation {
            Operation::Place { room, person: principal, standing } => {
                self.view.apply_progress.access_changes.rooms.insert(*room);
                if *standing > Some(RoomRole::Banned) {
                    self.invite(*room, std::slice::from_ref(principal));
                }
            }
            Operation::Change { room, .. } => {
                self.view.apply_progress.access_changes.rooms.insert(*room);
            }
            &Operation::Amend { room, seq, amendment: Amendment::Text(_) } => {
                let edit = self.view.state.room(room).map_or(Position(0), |room| room.position);
                self.inboxes.invalidate((room, seq, Position(0))..(room, seq, edit));
            }
            // The room's encoded events still contain the deleted text.
            Operation::Amend { room, amendment: Amendment::Deleted, .. } => {
                self.fanout.reset(self.view.state.end_of(*room))
            }
            _ => {}
        }
    }

    fn invite(&mut self, room: RoomId, users: &[Name]) {
        for account in users.iter().filter_map(|name| self.view.state.accounts().named(&name.folded)) {
            self.view.apply_progress.access_changes.invitations.entry(account.id).or_default().insert(room);
        }
    }

    fn handle_access_changes(&mut self) {
        let AccessChanges { accounts, rooms, invitations } =
            std::mem::take(&mut self.view.apply_progress.access_changes);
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
        for conn in self.view.connections.ids() {
            // Only these codecs support notifications. Other clients would mistake one for the response to a query.
            let codec = self.view.connections.get(conn).and_then(|connection| connection.codec);
            let accepts_notifications = matches!(codec, Some(Codec::Native(2..) | Codec::WebUi));
            let rooms = self
                .view
                .account_on(conn)
                .filter(|_| accepts_notifications)
                .and_then(|account| invitations.get(&account));
            for &room in rooms.into_iter().flatten() {
                if let Some(room) = self.view.readable_room(conn, room) {
                    let room = Some(room_info(&self.view, conn, room));
                    self.reply(conn, Response::Room { id: 0, room, fresh: true });
                }
            }
        }
    }

    /// Starts a log read on behalf of the fan-out. `fanout_token` is the fan-out's id for the read.
    pub(in crate::node) fn read_events(&mut self, fanout_token: u64, channel: Channel, from: ReadFrom) {
        let (token, bytes_max) =
            (self.output.register_read(PendingRead::Items(fanout_token, channel, from)), limits::READ_BYTES_MAX);
        self.output.emit(Effect::Read(ReadRequest::Items { token, room: channel.0, from, bytes_max }));
    }

    /// Decodes the entries that were read for cursors into room events, and passes them to the fan-out.
    pub(in crate::node) fn on_events_read(
        &mut self,
        (token, channel, from): (u64, Channel, ReadFrom),
        (start, before): (Position, Seq),
        found: &[FoundEvent],
    ) {
        // The log was trimmed while this read was in flight, so the state may no longer record which of these messages
        // were deleted. Read again.
        if found.first().is_some_and(|event| event.entry.index <= self.view.state.trimmed()) {
            return self.read_events(token, channel, from);
        }
        let decoded: Vec<_> = found.iter().map_while(command_of).collect();
        let (events, details): (Vec<RoomEvent<'_>>, Vec<_>) = found
            .iter()
            .zip(&decoded)
            .map_while(|(found, (stamp, command))| {
                let event = event_of(&self.view, command, stamp, (channel.0, found.position, found.seq))?;
                let details = command.event_details();
                Some(if self.view.state.is_redacted(command, &event) {
                    (
                        event.redacted(),
                        EventDetails { presentation: details.presentation.filter(|it| it.is_only_place()), ..details },
                    )
                } else {
                    (event, details)
                })
            })
            .unzip();
        if events.len() < found.len() {
            self.output.log_event(
                LogLevel::Error,
                format!("room {}: cannot read the event at position {}", channel.0, start.0 + events.len() as u64),
            );
        }
        self.fanout.complete_presented_read(token, channel, (start, before), &events, &details);
    }
}

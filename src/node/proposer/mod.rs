//! The leader's handling of commands. The proposer queues commands until they can be proposed, and stamps each with the
//! Lamport time, the wall-clock time and the log age (the log's monotonic clock). It also proposes the commands that
//! only the leader issues: name releases, session expiries, settings changes, retention trims and feature level
//! increases. On other servers the queue is empty.

mod first_post;
mod group_commit;
mod new_names;

use std::collections::VecDeque;

use super::retention::leader::{due_steps, next_step};
use super::{AgePolicy, CommandMetadata, View};
use crate::chat::command::{Command, LeaderCommand, ServerCommand, Settings, Stamp};
use crate::chat::delivery::DeliveryCommand;
use crate::chat::{LeaderFileCommand, LeaderHomeCommand, State};
use crate::config::{Config, Retention};
use crate::consensus::message::EntryKind;
use crate::consensus::{Cluster, ReplicaRole};
use crate::limits;
use crate::model::FileLimits;
use crate::protocol::wire::{command, entry};
use crate::storage::maintenance::{RetainedCheckpoint, RetentionStatus};
use crate::types::{Blob, BlobBuilder, FeatureLevel, Lamport, LogIndex, Now, ServerId, SessionId, Span, Term, Tick};
use group_commit::GroupCommit;
use new_names::{Decision, NewNames};

/// The maximum number of name releases and session expiries proposed at once.
const DUE_MAX: usize = 256;

/// Commands that are waiting to be proposed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Proposer {
    /// Set while this server is the leader and has applied the first entry of its term. Before that, it does not know
    /// the latest clock values in the log, which it needs to keep timestamps monotonic.
    stamper: Option<Stamper>,
    /// Commands that cannot be proposed yet, in arrival order.
    queue: VecDeque<(Blob, CommandMetadata)>,
    queued_bytes: usize,
    /// A scratch buffer for payloads that are stamped but not yet proposed. It is empty outside `propose_pending`.
    stamped: BlobBuilder,
    group: GroupCommit,
}

/// The size of the most recently stamped entry, to which more commands can still be added.
#[derive(Clone, Copy, Debug, Default)]
struct OpenEntry {
    commands: usize,
    bytes: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Stamper {
    /// The last stamp.
    stamp: Stamp,
    /// When the log age in `stamp` was last advanced.
    aged_at: Tick,
    /// The index of the last leader-only command. No more are proposed until it is applied.
    proposed: LogIndex,
    /// Whether that command may set the log's time back. Nothing is stamped until its result is known, because a stamp from
    /// before the reset would undo it.
    awaits_time_reset: bool,
    /// Until when the queue waits for more commands, while all of them are deferrable.
    deferred_until: Option<Tick>,
    /// The file limits that are in force, or that this leader has proposed.
    file_limits: FileLimits,
    new_names: NewNames,
}

impl Proposer {
    /// Returns whether a command of this size fits in the queue.
    pub fn has_capacity(&self, bytes: usize) -> bool {
        self.queued_bytes + bytes <= limits::HELD_BYTES_MAX
    }

    /// Queues a command for [`propose_pending`](Proposer::propose_pending). The caller has to decode the command to
    /// obtain `metadata`, which keeps undecodable commands out of the log.
    pub fn enqueue(&mut self, command: Blob, metadata: CommandMetadata) {
        self.queued_bytes += command.len();
        self.queue.push_back((command, metadata));
    }

    /// Like [`enqueue`](Proposer::enqueue), but records `server` as the home of a room that the command creates. This
    /// happens with either ordering, so that existing rooms have homes after a switch.
    pub fn enqueue_from(&mut self, server: ServerId, command: Blob, metadata: CommandMetadata, level: FeatureLevel) {
        if !metadata.creates_room || level < FeatureLevel::HOMES {
            return self.enqueue(command, metadata);
        }
        let mut both = command.to_vec();
        command::encode_into(&Command::Leader(LeaderCommand::Homes(LeaderHomeCommand::Created { server })), &mut both);
        self.enqueue(Blob::new(&both), CommandMetadata { count: 2, ..metadata });
    }

    /// Like [`enqueue_from`](Proposer::enqueue_from), for another server. It is dropped if it is malformed,
    /// leader-only, or not yet supported by all servers. Its client will be asked to resend.
    pub fn enqueue_forwarded(&mut self, from: ServerId, command: Blob, level: FeatureLevel) {
        let metadata = match command::decode(&command) {
            Ok(command) if command.view().is_some_and(|operation| operation.level() > level) => return,
            Ok(Command::Server(ServerCommand::BackedUp { .. })) if level < FeatureLevel::NOTIFICATIONS => return,
            Ok(Command::Server(ServerCommand::SeenInTimeline { .. })) if level < FeatureLevel::THREADS => return,
            Ok(Command::Server(ServerCommand::Files(_))) if level < FeatureLevel::FILES => return,
            Ok(Command::Server(ServerCommand::Delivery(command))) if level < command.level() => return,
            Ok(Command::Server(ServerCommand::Homes(_))) if level < FeatureLevel::HOMES => return,
            Ok(Command::Server(ServerCommand::TokenRejected(_))) if level < FeatureLevel::OWNERSHIP => return,
            Ok(Command::Server(ServerCommand::BackupResult(_))) if level < FeatureLevel::BACKUP_RESULTS => return,
            Ok(Command::Account(command)) if command.level() > level => return,
            Ok(Command::Leader(_) | Command::Server(ServerCommand::Delivery(DeliveryCommand::Rewind(_)))) => return,
            Ok(command) => CommandMetadata::of(&command),
            Err(_) if let Some(metadata) = first_post::validate(&command, level) => metadata,
            Err(_) => return,
        };
        self.enqueue_from(from, command, metadata, level);
    }

    /// Returns whether this server is the leader of `term` and has capacity for commands from another server.
    pub fn accepts_forwarded(&self, cluster: &Cluster, term: Term, commands: &[Blob]) -> bool {
        let bytes = commands.iter().map(|command| command.len()).sum();
        cluster.role() == ReplicaRole::Leader && term == cluster.term() && self.has_capacity(bytes)
    }

    /// Drops the queue after losing leadership. Clients will resend.
    pub fn close(&mut self) {
        *self = Proposer::default();
    }

    /// Proposes as many commands as possible, batched into entries, and then with `includes_own` the leader's own. Returns
    /// whether anything was proposed.
    pub fn propose_pending(&mut self, view: &mut View, includes_own: bool) -> bool {
        let queued = (self.queue.len(), self.queued_bytes);
        let waits = view.is_batching && self.group.waits(view.now.tick, view.cluster.commit(), queued);
        let (now, config, cluster, state) = (view.now, &view.config, &mut view.cluster, &view.state);
        let start = cluster.term_start();
        if start == LogIndex(0) || state.applied() < start {
            self.stamper = None;
            return false;
        }
        let mut clock = state.clock();
        if clock.lamport == Lamport(0) {
            clock.lamport = view.first_lamport;
        }
        let stamper = self.stamper.get_or_insert(Stamper {
            stamp: clock,
            aged_at: now.tick,
            proposed: LogIndex(0),
            awaits_time_reset: false,
            deferred_until: None,
            file_limits: state.files().limits(),
            new_names: NewNames::default(),
        });
        if stamper.awaits_time_reset {
            if state.applied() < stamper.proposed {
                return false;
            }
            (stamper.awaits_time_reset, stamper.stamp.time_ms) = (false, clock.time_ms);
        }
        // The leader's own commands wait too, so that a monitor's notice cannot overtake the ping that cancels it.
        let can_wait = (1..limits::DEFERRED_PINGS_MAX).contains(&self.queue.len())
            && self.queue.iter().all(|(_, metadata)| metadata.is_deferrable);
        let until = stamper.deferred_until.unwrap_or(now.tick.after(limits::PING_DEFERRAL));
        stamper.deferred_until = Some(until).filter(|until| can_wait && now.tick < *until);
        if stamper.deferred_until.is_some() {
            return false;
        }
        let mut proposed_any = false;
        if state.applied() >= stamper.proposed {
            stamper.file_limits = state.files().limits();
        }
        // The limits go ahead of the queue, or an upload in it would be checked against outdated ones.
        if state.level() >= FeatureLevel::FILES && stamper.file_limits != config.files && cluster.can_propose() {
            stamper.file_limits = config.files;
            let limits = LeaderCommand::Files(LeaderFileCommand::Limits(config.files));
            stamper.propose(now, cluster, &Command::Leader(limits));
            proposed_any = true;
        }
        // Stamp as many commands as fit into one buffer, with many commands per entry.
        let (capacity, mut used) = (cluster.proposal_budget(), 0);
        let mut open = OpenEntry::default();
        let mut last_index = cluster.last().index;
        let bytes_max = entry_bytes_max(config);
        while used < capacity
            && !waits
            && !stamper.awaits_time_reset
            && let Some((mut bytes, mut metadata)) = self.queue.pop_front()
        {
            self.queued_bytes -= bytes.len();
            if metadata.is_applied(state) {
                continue;
            }
            if metadata.claims_name {
                match stamper.new_names.decide(state, &view.confusables, &bytes, last_index.next()) {
                    Decision::Propose => {}
                    Decision::Reject(rejection, of_rejection) => (bytes, metadata) = (rejection, of_rejection),
                    Decision::Drop => continue,
                }
            }
            if metadata.has_first_post {
                let session = SessionId(state.env().id_at(last_index.next()));
                let Some(assigned) = first_post::assign_session(&bytes, session) else { continue };
                bytes = assigned;
            }
            let follows = stamper.stamp(now, metadata.seen);
            if metadata.is_batchable && follows && open.fits(metadata.count, bytes.len(), bytes_max) {
                self.stamped.extend_last(&bytes);
            } else {
                self.stamped.push_with(|out| entry::payload_into(&stamper.stamp, &bytes, out));
                used += entry::STAMP_BYTES + limits::ENTRY_OVERHEAD_BYTES;
                open = OpenEntry::default();
                last_index = last_index.next();
            }
            used += bytes.len();
            stamper.awaits_time_reset = metadata.resets_time;
            stamper.stamp.lamport.0 = stamper.stamp.lamport.0.saturating_add(u64::from(metadata.count) - 1);
            if metadata.is_batchable {
                open.commands += usize::from(metadata.count);
                open.bytes += bytes.len();
            }
        }
        if !self.stamped.is_empty() {
            proposed_any = true;
            for payload in self.stamped.take() {
                cluster.propose(now, EntryKind::Command, payload);
            }
            self.group.record_group(now.tick, cluster.last().index, queued.0 - self.queue.len());
            if stamper.awaits_time_reset {
                stamper.proposed = cluster.last().index;
            }
        }
        if includes_own && cluster.can_propose() && state.applied() >= stamper.proposed {
            stamper.advance_age(now.tick);
            for command in due_commands(view, stamper.stamp) {
                stamper.propose(now, &mut view.cluster, &command);
                proposed_any = true;
            }
        }
        proposed_any
    }

    /// Proposes a leader-only command unless an earlier one is not applied yet. Returns whether it was proposed.
    pub fn propose_alone(
        &mut self,
        now: Now,
        cluster: &mut Cluster,
        state: &State,
        command: LeaderCommand<'_>,
    ) -> bool {
        let stamper = self.stamper.as_mut().filter(|stamper| state.applied() >= stamper.proposed);
        let Some(stamper) = stamper.filter(|it| cluster.can_propose() && !it.awaits_time_reset) else { return false };
        stamper.propose(now, cluster, &Command::Leader(command));
        true
    }

    /// Returns the current log age, if this server can propose. The state has only that of the last entry.
    pub fn age_ms(&self) -> Option<u64> {
        self.stamper.as_ref().map(|stamper| stamper.stamp.age_ms)
    }

    /// Returns whether all leader-only commands that this leader has proposed are applied.
    pub fn is_settled(&self, state: &State) -> bool {
        self.stamper.as_ref().is_none_or(|stamper| state.applied() >= stamper.proposed)
    }

    /// Returns when the queued commands stop waiting for a larger group.
    pub fn group_deadline(&self) -> Option<Tick> {
        self.group.deadline()
    }

    /// Returns when the deferred commands are due, or else the next leader-only command.
    pub fn deadline(&self, config: &Config, state: &State, holdings: &RetentionStatus) -> Option<Tick> {
        if let Some(until) = self.stamper.as_ref()?.deferred_until {
            return Some(until);
        }
        let stamper = self.stamper.as_ref().filter(|stamper| state.applied() >= stamper.proposed)?;
        let trim = next_trim(config.log.retention, holdings, state);
        let due_ms = state.next_due().into_iter().chain(trim).chain(next_step(config, state)).min()?;
        let wait = Span::from_ms(due_ms.saturating_sub(stamper.stamp.age_ms));
        // The log age advances by at most `AGE_STEP_MAX` at a time, so wake up at least that often.
        Some(stamper.aged_at.after(wait.min(limits::AGE_STEP_MAX).max(Span::from_ms(10))))
    }
}

impl OpenEntry {
    /// Returns whether `count` more commands fit in this entry.
    fn fits(self, count: u8, bytes: usize, bytes_max: usize) -> bool {
        self.commands > 0
            && self.commands + usize::from(count) <= limits::ENTRY_COMMANDS_MAX
            && self.bytes + bytes <= bytes_max
    }
}

impl Stamper {
    /// Proposes a leader-only command in an entry of its own.
    fn propose(&mut self, now: Now, cluster: &mut Cluster, command: &Command<'_>) {
        self.stamp(now, Lamport(0));
        let payload = entry::payload(&self.stamp, &command::encode(command));
        self.proposed = cluster.propose(now, EntryKind::Command, payload).unwrap_or(self.proposed);
    }

    fn advance_age(&mut self, now: Tick) {
        let step = now.since(self.aged_at).min(limits::AGE_STEP_MAX);
        // Carry fractions of a millisecond over to the next call.
        self.stamp.age_ms += step.as_ms();
        self.aged_at = if step == limits::AGE_STEP_MAX { now } else { self.aged_at.after(Span::from_ms(step.as_ms())) };
    }

    /// Advances the stamp for a command whose client had seen the Lamport time `seen`. Returns true if the only change
    /// is that the Lamport time increased by one. The command can then share the previous command's entry, where its
    /// stamp is implicit.
    fn stamp(&mut self, now: Now, seen: Lamport) -> bool {
        let before = self.stamp;
        self.advance_age(now.tick);
        let ours = self.stamp.lamport.0;
        let seen = seen.0.min(ours.saturating_add(limits::LAMPORT_STEP_MAX));
        self.stamp.lamport = Lamport(ours.max(seen).saturating_add(1));
        self.stamp.time_ms = self.stamp.time_ms.max(now.wall_ms);
        let lamport = before.lamport.next();
        self.stamp == Stamp { lamport, ..before }
    }
}

/// Returns the leader-only commands that are due after the latest stamp.
fn due_commands(view: &View, Stamp { age_ms, time_ms, .. }: Stamp) -> Vec<Command<'static>> {
    let View { config, state, holdings, .. } = view;
    let (auth, unrecorded) = (view.auth_to_replicate(), view.unrecorded_settings());
    let settings = settings(config);
    let mut due = state.due(age_ms, DUE_MAX);
    // Shifts need no deadline, because even an idle leader gets here every `STALL_CHECK_INTERVAL`.
    let shifts = state.alerts().due_shifts(state.access(), time_ms.max(view.now.wall_ms)).take(DUE_MAX);
    due.extend(shifts.map(|notice| Command::Leader(LeaderCommand::Notice(notice.into()))));
    if state.settings() != settings {
        due.push(Command::Leader(LeaderCommand::Settings(settings)));
    }
    due.extend(due_steps(view, age_ms).iter().map(|step| Command::Leader(LeaderCommand::Retention(*step))));
    let expired = AgePolicy::enforced(config, state).and_then(|policy| view.survey.trim_due(policy, state));
    if let Some(index) = trim_due(config.log.retention, holdings, age_ms, state).max(expired) {
        due.push(Command::Leader(LeaderCommand::Trim { index }));
    }
    if state.level() >= FeatureLevel::ACCOUNTS && state.auth() != auth {
        due.push(Command::Leader(LeaderCommand::Admit { auth }));
    }
    if state.level() >= FeatureLevel::SETTINGS && !unrecorded.is_empty() {
        due.push(Command::Leader(LeaderCommand::RecordSettings(unrecorded)));
    }
    due.extend(view.due_level().map(|level| Command::Leader(LeaderCommand::Raise { level })));
    due
}

/// Returns the maximum total size of the commands in one entry. It is capped at an eighth of a segment, which matters
/// only in tests with tiny segments.
pub(super) fn entry_bytes_max(config: &Config) -> usize {
    let part = usize::try_from(config.log.segment_size / 8).unwrap_or(usize::MAX);
    part.min(limits::ENTRY_COMMANDS_BYTES_MAX)
}

fn settings(config: &Config) -> Settings {
    Settings {
        session_expiry_ms: config.chat.session_expiry.as_ms(),
        name_release_ms: config.chat.name_release.as_ms(),
    }
}

/// Returns the checkpoints that the log could be trimmed to, in ascending order. Checkpoints beyond the applied index
/// are excluded, because such a trim would remove less than requested and then be proposed again.
fn trim_candidates<'a>(
    holdings: &'a RetentionStatus,
    state: &State,
) -> impl DoubleEndedIterator<Item = &'a RetainedCheckpoint> {
    let (trimmed, applied) = (state.trimmed(), state.applied());
    let fits = move |mark: &&RetainedCheckpoint| trimmed < mark.index && mark.index <= applied;
    holdings.marks.iter().filter(fits)
}

/// Returns the checkpoint to trim to when the log's monotonic clock reads `age_ms`, or `None` if no further trim is due.
pub(super) fn trim_due(
    retention: Retention,
    holdings: &RetentionStatus,
    age_ms: u64,
    state: &State,
) -> Option<LogIndex> {
    let mut newest_first = trim_candidates(holdings, state).rev();
    let mark = match retention {
        Retention::Forever => None,
        Retention::Age(span) => newest_first.find(|mark| mark.age_ms.saturating_add(span.as_ms()) <= age_ms),
        Retention::Size(bytes) => newest_first.find(|mark| mark.bytes_after >= bytes),
    };
    mark.map(|mark| mark.index)
}

/// Returns the time on the log's monotonic clock at which [`trim_due`] next reports an age-based trim. Size-based
/// retention needs no timer: it becomes due only when the retained log changes, which wakes the node anyway.
fn next_trim(retention: Retention, holdings: &RetentionStatus, state: &State) -> Option<u64> {
    let Retention::Age(span) = retention else { return None };
    let ages = trim_candidates(holdings, state).map(|mark| mark.age_ms.saturating_add(span.as_ms()));
    ages.min()
}

#[cfg(test)]
mod tests;

//! What a leader does with commands: it holds them until it may propose, stamps them with Lamport time, clock and log age, and proposes
//! what only the leader may: releases and expiries that are due, the settings, retention, and the feature level. On a server that doesn't
//! lead it holds nothing.

use std::collections::VecDeque;
use std::sync::Arc;

use super::identity::ACCOUNTS;
use crate::chat::State;
use crate::chat::command::{Command, LeaderCommand, Settings, Stamp};
use crate::cluster::Cluster;
use crate::cluster::message::EntryKind;
use crate::config::{Config, Retention};
use crate::keep::{Holdings, Mark};
use crate::limits;
use crate::talk::{Act, Auth};
use crate::types::{Blob, ClientSeq, FeatureLevel, Lamport, LogIndex, Now, Pieces, SessionId, Span, Tick};
use crate::wire::{command, entry};

/// How many releases and expiries are proposed at once.
const DUE_MAX: usize = 256;

/// Commands on their way into the log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Proposer {
    /// While this server leads and has applied the first entry of its term: only then it knows the clocks that it must not fall behind.
    stamper: Option<Stamper>,
    /// Commands that can't be proposed yet, in the order in which they came.
    held: VecDeque<(Blob, CommandFacts)>,
    held_bytes: usize,
    /// Payloads between stamping and proposing; empty otherwise.
    stamped: Pieces,
}

/// The entry that was stamped last, as long as other commands may go into it.
#[derive(Clone, Copy, Debug, Default)]
struct OpenEntry {
    commands: usize,
    bytes: usize,
}

/// What must be known of a command to stamp it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct CommandFacts {
    /// Its session, and its number there, if it is a session's.
    number: Option<(SessionId, ClientSeq)>,
    /// The highest timestamp that its client had seen.
    seen: Lamport,
    /// Whether it may share an entry with others.
    shares: bool,
}

impl CommandFacts {
    pub fn of(command: &Command<'_>) -> CommandFacts {
        let head = command.head();
        // What makes a room or a session is named after its entry, and so has one of its own.
        let (seen, shares) = match command {
            Command::Open(open) => (open.lamport, false),
            Command::Account(_) => (Lamport(0), false),
            // These can be expensive, and apply can only pause between entries.
            Command::Act(act) if matches!(act.act, Act::Place { .. } | Act::Change { .. }) => (act.head.lamport, false),
            Command::Act(act) => (act.head.lamport, !matches!(act.act, Act::Create { .. } | Act::Gather { .. })),
            Command::Server(_) | Command::Leader(_) => (head.map_or(Lamport(0), |head| head.lamport), true),
        };
        CommandFacts { number: head.map(|head| (head.session, head.seq)), seen, shares }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Stamper {
    /// The last stamp.
    stamp: Stamp,
    /// When the log's age was last advanced.
    aged: Tick,
    /// The last release, expiry or setting that was proposed: no more before it is applied.
    proposed: LogIndex,
}

impl Proposer {
    /// Whether a command of so many bytes can be held.
    pub fn has_room(&self, bytes: usize) -> bool {
        self.held_bytes + bytes <= limits::HELD_BYTES_MAX
    }

    /// Holds a command until [`work`](Proposer::work). Only what every replica can read enters the log: `facts` is what was read of it.
    pub fn hold(&mut self, command: Blob, facts: CommandFacts) {
        self.held_bytes += command.len();
        self.held.push_back((command, facts));
    }

    /// As [`hold`](Proposer::hold), of a command from another server. What can't be read, isn't another's to give, or not every server can
    /// apply yet is dropped: its client will be asked again.
    pub fn hold_forwarded(&mut self, command: Blob, level: FeatureLevel) {
        let facts = match command::decode(&command) {
            Ok(Command::Act(act)) if act.act.level() > level => return,
            Ok(Command::Account(_)) if level < ACCOUNTS => return,
            Ok(Command::Leader(_)) | Err(_) => return,
            Ok(command) => CommandFacts::of(&command),
        };
        self.hold(command, facts);
    }

    /// This server doesn't lead: nothing is held, the clients send again.
    pub fn close(&mut self) {
        *self = Proposer::default();
    }

    /// Proposes what it may, several commands in an entry. `supported` is the feature level that every server's program supports. `auth` is
    /// the mode to replicate. Whether it proposed anything.
    pub fn work(
        &mut self,
        now: Now,
        config: &Arc<Config>,
        cluster: &mut Cluster,
        state: &State,
        holdings: &Holdings,
        (supported, auth): (FeatureLevel, Auth),
    ) -> bool {
        let start = cluster.term_start();
        if start == LogIndex(0) || state.applied() < start {
            self.stamper = None;
            return false;
        }
        let clock = state.clock();
        let stamper = self.stamper.get_or_insert(Stamper { stamp: clock, aged: now.tick, proposed: LogIndex(0) });
        let mut worked = false;
        // All that there is room for, stamped in one piece of memory, and many to an entry.
        let (room, mut taken) = (cluster.room_for_proposals(), 0);
        let mut open = OpenEntry::default();
        let bytes_max = entry_bytes_max(config);
        while taken < room
            && let Some((bytes, facts)) = self.held.pop_front()
        {
            self.held_bytes -= bytes.len();
            // The server that its client speaks to gets to the outcome by itself.
            let is_applied = |(session, seq)| state.session(session).is_some_and(|session| seq <= session.last);
            if facts.number.is_some_and(is_applied) {
                continue;
            }
            let follows = stamper.stamp(now, facts.seen);
            if facts.shares && follows && open.takes(bytes.len(), bytes_max) {
                self.stamped.extend_last(&bytes);
            } else {
                self.stamped.push_with(|out| entry::payload_into(&stamper.stamp, &bytes, out));
                taken += entry::STAMP_BYTES + limits::ENTRY_OVERHEAD_BYTES;
                open = OpenEntry::default();
            }
            taken += bytes.len();
            if facts.shares {
                open.commands += 1;
                open.bytes += bytes.len();
            }
        }
        if !self.stamped.is_empty() {
            worked = true;
            for payload in self.stamped.take() {
                cluster.propose(now, EntryKind::Command, payload);
            }
        }
        if cluster.can_propose() && state.applied() >= stamper.proposed {
            stamper.age(now.tick);
            let settings = settings(config);
            let mut due = state.due(stamper.stamp.age_ms, DUE_MAX);
            if state.settings() != settings {
                due.push(Command::Leader(LeaderCommand::Settings(settings)));
            }
            if let Some(index) = trim_due(config.log.retention, holdings, stamper.stamp.age_ms, state) {
                due.push(Command::Leader(LeaderCommand::Trim { index }));
            }
            if state.level() >= ACCOUNTS && state.auth() != auth {
                due.push(Command::Leader(LeaderCommand::Admit { auth }));
            }
            if supported > state.level() {
                due.push(Command::Leader(LeaderCommand::Raise { level: supported }));
            }
            for command in due {
                stamper.stamp(now, Lamport(0));
                let payload = entry::payload(&stamper.stamp, &command::encode(&command));
                let index = cluster.propose(now, EntryKind::Command, payload);
                stamper.proposed = index.unwrap_or(stamper.proposed);
                worked = true;
            }
        }
        worked
    }

    /// When something will be due that the leader must propose.
    pub fn deadline(&self, config: &Config, state: &State, holdings: &Holdings) -> Option<Tick> {
        let stamper = self.stamper.as_ref().filter(|stamper| state.applied() >= stamper.proposed)?;
        let trim = next_trim(config.log.retention, holdings, state);
        let due_ms = state.next_due().into_iter().chain(trim).min()?;
        let wait = Span::from_ms(due_ms.saturating_sub(stamper.stamp.age_ms));
        // Age advances by a bounded step a time, so the clock must be looked at that often.
        Some(stamper.aged.after(wait.min(limits::AGE_STEP_MAX).max(Span::from_ms(10))))
    }
}

impl OpenEntry {
    /// Whether one more command may go into it.
    fn takes(self, bytes: usize, bytes_max: usize) -> bool {
        (1..limits::ENTRY_COMMANDS_MAX).contains(&self.commands) && self.bytes + bytes <= bytes_max
    }
}

impl Stamper {
    fn age(&mut self, now: Tick) {
        let step = now.since(self.aged).min(limits::AGE_STEP_MAX);
        // What is less than a millisecond is kept for the next time.
        self.stamp.age_ms += step.as_ms();
        self.aged = if step == limits::AGE_STEP_MAX { now } else { self.aged.after(Span::from_ms(step.as_ms())) };
    }

    /// The stamp of the next command, whose client had seen that timestamp. Whether it is the one that the command has anyway if it stands in
    /// the entry of the one before.
    fn stamp(&mut self, now: Now, seen: Lamport) -> bool {
        let before = self.stamp;
        self.age(now.tick);
        let ours = self.stamp.lamport.0;
        let seen = seen.0.min(ours.saturating_add(limits::LAMPORT_STEP_MAX));
        self.stamp.lamport = Lamport(ours.max(seen).saturating_add(1));
        self.stamp.time_ms = self.stamp.time_ms.max(now.wall_ms);
        let lamport = before.lamport.next();
        self.stamp == Stamp { lamport, ..before }
    }
}

/// Bytes of commands that share an entry. Segments so small that it matters are for tests.
fn entry_bytes_max(config: &Config) -> usize {
    let part = usize::try_from(config.log.segment_size / 8).unwrap_or(usize::MAX);
    part.min(limits::ENTRY_COMMANDS_BYTES_MAX)
}

fn settings(config: &Config) -> Settings {
    Settings {
        session_expiry_ms: config.chat.session_expiry.as_ms(),
        name_release_ms: config.chat.name_release.as_ms(),
    }
}

/// The checkpoints at which something could be given up that is shown yet, ascending. What this server hasn't applied can't be: a
/// command for it would come to less than it asks for, and be proposed again.
fn marks<'a>(holdings: &'a Holdings, state: &State) -> impl DoubleEndedIterator<Item = &'a Mark> {
    let (trimmed, applied) = (state.trimmed(), state.applied());
    let fits = move |mark: &&Mark| trimmed < mark.index && mark.index <= applied;
    holdings.marks.iter().filter(fits)
}

/// Up to where entries are to be given up at that log age, if that is more than was before. Only what is in a checkpoint can be.
fn trim_due(retention: Retention, holdings: &Holdings, age_ms: u64, state: &State) -> Option<LogIndex> {
    let mut newest_first = marks(holdings, state).rev();
    let mark = match retention {
        Retention::Forever => None,
        Retention::Age(span) => newest_first.find(|mark| mark.age_ms.saturating_add(span.as_ms()) <= age_ms),
        Retention::Size(bytes) => newest_first.find(|mark| mark.bytes_after >= bytes),
    };
    mark.map(|mark| mark.index)
}

/// The log age at which [`trim_due`] next has something because of age. Because of size it has something only when the holdings
/// change, and then the node works anyway.
fn next_trim(retention: Retention, holdings: &Holdings, state: &State) -> Option<u64> {
    let Retention::Age(span) = retention else { return None };
    let ages = marks(holdings, state).map(|mark| mark.age_ms.saturating_add(span.as_ms()));
    ages.min()
}

#[cfg(test)]
mod tests;

//! The replicated state, which changes only through [`State::apply`].
//!
//! Applying a command is deterministic, depends only on the log, and never fails: every command produces an outcome. A
//! rejection is also an outcome, and it consumes the operation's sequence number just as a success does.
//!
//! `State` holds no table itself. It dispatches each command to the parts, and runs the sequences that cross several of them.
//! The order of the calls in a sequence decides what is evicted, so changing it changes how existing logs replay.

/// Borrows the parts of an [`Access`] one by one, so that a later part can be changed meanwhile.
macro_rules! access {
    ($state:expr) => {
        $crate::chat::access::Access {
            env: &$state.env,
            accounts: &$state.accounts,
            rooms: &$state.rooms,
            sessions: &$state.sessions,
        }
    };
}

/// Borrows what the pages follow from, so that they can be changed meanwhile.
macro_rules! page_inputs {
    ($state:expr) => {
        $crate::chat::delivery::calls::PageInputs {
            access: access!($state),
            alerts: &$state.alerts,
            unread: &$state.unread,
        }
    };
}

/// Borrows the parts in which something can pass to another owner.
macro_rules! transfer {
    ($state:expr) => {
        $crate::chat::ownership::Transfer {
            env: &$state.env,
            accounts: &mut $state.accounts,
            rooms: &mut $state.rooms,
            sessions: &mut $state.sessions,
            alerts: &mut $state.alerts,
        }
    };
}

mod account_commands;
mod accounts;
mod audit;
mod commands;
mod identity;
mod messages;
mod notifications;
mod operations;
mod ownership;
mod passwords;
mod queries;
mod readmission;
mod rooms;
pub(crate) mod snapshot;
mod sponsors;
mod timers;
mod usage;

#[cfg(test)]
pub(super) use account_commands::access_ended_by;

use crate::chat::accounts::Accounts;
use crate::chat::alerts::Alerts;
use crate::chat::applied::{EventLocations, OperationStatus, Reply};
use crate::chat::cluster::ClusterState;
use crate::chat::command::{Change, Command};
use crate::chat::delivery::Destinations;
use crate::chat::digest::Digest;
use crate::chat::env::{Env, Stamp};
use crate::chat::files::Files;
use crate::chat::homes::routing::is_undecided;
use crate::chat::homes::{Homes, Requester, Route, Target};
use crate::chat::messages::Messages;
use crate::chat::rooms::Rooms;
use crate::chat::sessions::Sessions;
use crate::chat::unread::Unread;
use crate::model::{ErrorCode, Name, Operation, OperationHeader};
use crate::types::{LogIndex, RoomId};

// Re-exported because earlier releases of the library exposed this path.
#[doc(hidden)]
pub use super::applied::Applied;

released_paths!(chat::state);

/// The replicated state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    env: Env,
    digest: Digest,
    cluster: ClusterState,
    accounts: Accounts,
    rooms: Rooms,
    sessions: Sessions,
    messages: Messages,
    files: Files,
    homes: Homes,
    alerts: Alerts,
    unread: Unread,
    destinations: Destinations,
}

impl Default for State {
    fn default() -> State {
        State::new()
    }
}

impl State {
    /// Creates the state before the first entry, which contains only the empty lobby.
    #[must_use]
    pub fn new() -> State {
        let mut rooms = Rooms::default();
        rooms.add(RoomId::LOBBY, &Name::new("lobby", "lobby"));
        State {
            env: Env::default(),
            digest: Digest::default(),
            cluster: ClusterState::default(),
            accounts: Accounts::default(),
            rooms,
            sessions: Sessions::default(),
            messages: Messages::default(),
            files: Files::default(),
            homes: Homes::default(),
            alerts: Alerts::default(),
            unread: Unread::default(),
            destinations: Destinations::default(),
        }
    }

    /// Applies the next entry, which consists of a single command.
    ///
    /// # Panics
    /// If `index` does not directly follow [`State::applied`], which means that the caller skipped or repeated an
    /// entry.
    pub fn apply(&mut self, index: LogIndex, stamp: &Stamp, command: &Command<'_>) -> Applied {
        self.begin(index);
        self.command(stamp, command)
    }

    /// Starts applying the next entry. Call [`State::command`] for each of its commands.
    ///
    /// # Panics
    /// If `index` does not directly follow [`State::applied`].
    pub fn begin(&mut self, index: LogIndex) {
        assert_eq!(index, self.env.applied.next(), "log entries must be applied in order");
        self.env.applied = index;
        self.homes.end_batch();
        if self.env.trimmed > LogIndex(0) && self.env.is_hardened() {
            self.messages.prune_trimmed(&self.env);
            self.unread.prune_trimmed(self.env.trimmed);
        }
    }

    /// Applies the next command of the current entry.
    pub fn command(&mut self, stamp: &Stamp, command: &Command<'_>) -> Applied {
        let index = self.env.applied;
        // A file's id is its Lamport time, and servers delete unlisted files with ids up to the clock.
        let stale_operation = if stamp.lamport <= self.env.clock.lamport { command.view() } else { None };
        let stale_reservation = stale_operation.filter(|it| matches!(it.act, Operation::ReserveFile { .. }));
        // The leader's timestamps should never decrease. Take the maximum anyway, because expiry relies on a monotonic
        // clock.
        self.env.clock.lamport = self.env.clock.lamport.max(stamp.lamport);
        self.env.clock.time_ms = self.env.clock.time_ms.max(stamp.time_ms);
        self.env.clock.age_ms = self.env.clock.age_ms.max(stamp.age_ms);

        let mut events = EventLocations::default();
        let result = self.fence(command).unwrap_or_else(|| match stale_reservation {
            Some(operation) => self.skip_operation(operation.head, ErrorCode::Busy),
            None => self.dispatch(stamp, command, &mut events),
        });
        self.homes.end_transaction(&result);
        if !self.accounts.is_unused() && self.env.tracks_unread() {
            self.unread.add_events(access!(self), &events);
        }
        while let Some(item) = self.unread.take_evicted_item() {
            self.destinations.note_dropped(item);
        }
        while let Some((alert, event)) = self.alerts.take_event() {
            self.alerts.review_alert(access!(self), alert);
            self.destinations.follow(page_inputs!(self), alert, event);
        }
        if self.files.len() > 0 {
            self.digest.files(self.files.checksum());
        }
        self.digest.entry(index, &result, &events);
        if let Command::Account(_) | Command::Leader(_) = command {
            self.unread.seed_topics(access!(self), self.digest.value());
        }
        Applied { result, items: events }
    }

    fn dispatch(&mut self, stamp: &Stamp, command: &Command<'_>, events: &mut EventLocations) -> Reply {
        match command {
            Command::Open(open) => {
                let opened = self.sessions.open(&self.env, &self.accounts, open);
                if let Ok((_, true)) = opened {
                    self.accounts.mark_used(&open.key, self.env.clock.time_ms);
                }
                Reply::Opened { secret: open.secret, result: opened.map(|(id, _)| id) }
            }
            Command::Server(command) => self.server_command(command),
            Command::Leader(command) => self.leader_command(stamp, command, events),
            Command::Account(command) => self.account_command(command, events),
            Command::Act(_) | Command::Mentioning(_) | Command::Recalled(_) => {
                command.view().map_or(Reply::None, |operation| self.apply_operation(stamp, operation, events))
            }
        }
    }

    /// Returns the reply to a command that must not take effect here, and has to be submitted again.
    fn fence(&mut self, command: &Command<'_>) -> Option<Reply> {
        let taken = self.homes.take_route();
        if !self.homes.is_on() && taken == Some(Route::Leader) {
            return None;
        }
        let transactions = self.homes.transactions();
        if let Command::Account(command) = command {
            let (Change::Room(room, action), requester) = (&command.change, Requester::Ticket(command.ticket)) else {
                return None;
            };
            let waits = self.homes.needs_transaction(access!(self), command.by, *room, *action)
                && !transactions.is_agreed(*room, requester);
            return (waits && is_undecided(access!(self), requester)).then_some(Reply::None);
        }
        let operation = command.view()?;
        let OperationHeader { session, seq, .. } = *operation.head;
        let requester = Requester::Operation(session, seq);
        let is_right = match self.homes.route(access!(self), session, Target::of(operation.act)) {
            Route::Transaction(room) => transactions.is_agreed(room, requester),
            route => taken == Some(route),
        };
        // A duplicate or an operation out of sequence has no effect anyway.
        if is_right || !is_undecided(access!(self), requester) {
            return None;
        }
        self.sessions.touch(&self.env, &self.accounts, session);
        Some(Reply::Act { session, seq, fate: OperationStatus::Gap { expected: seq } })
    }

    /// Skips an entry that has no commands, advancing the applied index and the digest.
    ///
    /// # Panics
    /// If `index` does not directly follow [`State::applied`].
    pub fn skip(&mut self, index: LogIndex) {
        self.begin(index);
        self.digest.skip(index);
    }
}

/// Lets tests set up states that would take too many commands to reach.
#[cfg(test)]
pub(super) struct PartsMut<'a> {
    pub env: &'a mut Env,
    pub rooms: &'a mut Rooms,
    pub sessions: &'a mut Sessions,
    pub messages: &'a mut Messages,
    pub files: &'a mut Files,
}

#[cfg(test)]
impl State {
    pub(super) fn parts_mut(&mut self) -> PartsMut<'_> {
        let State { env, rooms, sessions, messages, files, .. } = self;
        PartsMut { env, rooms, sessions, messages, files }
    }

    /// Returns the number of sessions, names and idempotency keys.
    pub(super) fn sizes(&self) -> (usize, usize, usize) {
        (self.sessions.len(), self.sessions.names().len(), self.messages.idempotency_keys().len())
    }
}

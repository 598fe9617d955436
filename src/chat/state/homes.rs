//! Applies the commands for room homes, and fences off the commands that have not taken their route to the log.

use super::super::accounts::Principal;
use super::super::authorization::{Permission, authorize, is_cluster_room};
use super::super::command::{Actor, Change, Command, LeaderCommand};
use super::super::homes::{
    Homes, LeaderHomeCommand, Proposal, Requester, RoomAction, Route, ServerHomeCommand, Target, Transaction,
};
use super::super::shares::Owner;
use super::{OperationStatus, Reply, State};
use crate::limits;
use crate::model::{Abort, ErrorCode, OperationHeader, Outcome, Privacy};
use crate::types::{FeatureLevel, LogIndex, RoomId, SessionId};

impl State {
    pub(crate) fn homes(&self) -> &Homes {
        &self.homes
    }

    /// Returns how a session's operation must reach the log. A room that is hidden from the session is treated like one
    /// that does not exist, because the detour through its home would take measurably longer.
    pub(crate) fn route(&self, session: SessionId, target: Target) -> Route {
        match target {
            Target::Room(room) => match self.homes.active_home(room) {
                Some(home) if self.is_visible_to(session, room) => Route::Home(home),
                _ => Route::Leader,
            },
            Target::Deletion(room) => match self.sessions.get(session).map(|session| Actor::Key(session.key)) {
                Some(by) if self.needs_transaction(by, room, RoomAction::Delete) => Route::Transaction(room),
                _ => Route::Leader,
            },
            Target::Cluster => Route::Leader,
        }
    }

    /// Returns whether a session's operations for a room have to wait for a transaction.
    pub(crate) fn is_paused(&self, session: SessionId, room: RoomId) -> bool {
        self.homes.transactions.of_room(room).is_some() && self.is_visible_to(session, room)
    }

    fn is_visible_to(&self, session: SessionId, room: RoomId) -> bool {
        let account = || self.principal_of(session).ok()?.account_id();
        self.rooms
            .get(room)
            .is_some_and(|room| room.privacy() == Privacy::Everybody || self.rooms.is_visible(account(), room))
    }

    /// Returns false if an action can be applied at once: without homes, or because it is rejected or changes nothing.
    pub(crate) fn needs_transaction(&self, by: Actor, room: RoomId, action: RoomAction) -> bool {
        self.homes.is_on()
            && self.authorize_room_action(by, room, action).is_ok()
            && self.homes.home(room).is_none_or(|home| action != RoomAction::Move(home))
    }

    /// Checks that a room may be moved or deleted. The operator may delete any room that it can see.
    pub(crate) fn authorize_room_action(&self, by: Actor, id: RoomId, action: RoomAction) -> Result<(), ErrorCode> {
        let (principal, room) = (self.principal_of_actor(by), self.rooms.get(id).ok_or(ErrorCode::NoSuchRoom)?);
        let check = |permission| authorize(self.auth, principal, permission);
        let is_possible = match action {
            RoomAction::Move(_) => {
                check(Permission::Read(room.into())).and(check(Permission::Administer))?;
                true
            }
            RoomAction::Delete => {
                let is_operator = principal == Principal::Operator;
                check(if is_operator { Permission::Read(room.into()) } else { Permission::Govern(room.into()) })?;
                room.is_changeable()
            }
        };
        if is_possible && !is_cluster_room(&room.name.folded) { Ok(()) } else { Err(ErrorCode::NotPermitted) }
    }

    /// Applies an authorized action. Returns whether it belongs in the audit log, which must not reveal private rooms.
    pub(super) fn apply_room_action(&mut self, by: Actor, id: RoomId, action: RoomAction) -> Result<bool, ErrorCode> {
        let room = self.rooms.get(id).ok_or(ErrorCode::NoSuchRoom)?;
        let is_public = room.privacy() == Privacy::Everybody;
        match action {
            RoomAction::Move(to) if self.homes.home(id) == Some(to) => return Ok(false),
            RoomAction::Move(to) => self.homes.set_home(room, Some(to)),
            RoomAction::Delete => match self.principal_of_actor(by) {
                Principal::Account(account, _) => self.delete_room(Owner::Account(account.id), id),
                _ => self.delete_room(Owner::Unknown, id),
            },
        }
        Ok(is_public)
    }

    /// Returns whether the requester's command has yet to get a result, and can get it now.
    pub(crate) fn is_undecided(&self, requester: Requester) -> bool {
        match requester {
            Requester::Operation(id, seq) => self.sessions.get(id).is_some_and(|session| session.last.next() == seq),
            Requester::Ticket(ticket) => self.accounts.outcome_of(ticket).is_none(),
        }
    }

    /// Returns the reply to a command that must not take effect here, and has to be submitted again.
    pub(super) fn fence(&mut self, command: &Command<'_>) -> Option<Reply> {
        let taken = self.homes.take_route();
        if !self.homes.is_on() && taken == Some(Route::Leader) {
            return None;
        }
        let transactions = &self.homes.transactions;
        if let Command::Account(command) = command {
            let (Change::Room(room, action), requester) = (&command.change, Requester::Ticket(command.ticket)) else {
                return None;
            };
            let waits = self.needs_transaction(command.by, *room, *action) && !transactions.is_agreed(*room, requester);
            return (waits && self.is_undecided(requester)).then_some(Reply::None);
        }
        let operation = command.operation()?;
        let OperationHeader { session, seq, .. } = operation.head;
        let requester = Requester::Operation(session, seq);
        let is_right = match self.route(session, Target::of(&operation.act)) {
            Route::Transaction(room) => transactions.is_agreed(room, requester),
            route => taken == Some(route),
        };
        // A duplicate or an operation out of sequence has no effect anyway.
        if is_right || !self.is_undecided(requester) {
            return None;
        }
        self.touch_session(session);
        Some(Reply::Act { session, seq, fate: OperationStatus::Gap { expected: seq } })
    }

    /// Ends the transaction of a command that has got its result.
    pub(super) fn end_transaction(&mut self, reply: &Reply) {
        match reply {
            _ if self.homes.transactions.is_empty() => {}
            Reply::Act { session, seq, fate: OperationStatus::Outcome(outcome) } => {
                self.homes.transactions.end(Requester::Operation(*session, *seq), *outcome == Outcome::Done)
            }
            Reply::Account { ticket, result } => {
                self.homes.transactions.end(Requester::Ticket(*ticket), result.is_ok())
            }
            Reply::Act { .. } | Reply::Opened { .. } | Reply::None => {}
        }
    }

    pub(super) fn leader_home_command(&mut self, command: LeaderHomeCommand) -> Reply {
        match command {
            LeaderHomeCommand::Ordering(ordering) => {
                self.homes.set_ordering(self.recorded.ordering().unwrap_or(ordering))
            }
            LeaderHomeCommand::Created { server } => {
                if let Some(room) = self.rooms.get(RoomId(self.id_at(self.applied))) {
                    self.homes.set_home(room, Some(server));
                }
            }
            LeaderHomeCommand::Grant { server, incarnation } => self.homes.grant(server, self.applied, incarnation),
            LeaderHomeCommand::Revoke { server } => self.homes.revoke(server),
            LeaderHomeCommand::Ordered { server, epoch, first, count } => {
                self.homes.begin_batch(server, epoch, first, count)
            }
            LeaderHomeCommand::Abort { room, id, abort } => return self.abort(room, id, abort),
        }
        Reply::None
    }

    pub(super) fn server_home_command(&mut self, command: &ServerHomeCommand) -> Reply {
        match *command {
            ServerHomeCommand::Prepare(ref proposal) => self.prepare(**proposal),
            ServerHomeCommand::Vote { room, id, server, refusal: None } => {
                self.homes.transactions.agree(room, id, server)
            }
            ServerHomeCommand::Vote { room, id, server, refusal: Some(cause) } => {
                return self.abort(room, id, Abort { server, cause });
            }
        }
        Reply::None
    }

    /// Opens a transaction. Its participants are the servers with a lease, the coordinator and the new home.
    fn prepare(&mut self, proposal: Proposal) {
        let Proposal { room, action, requester, by, coordinator } = proposal;
        if !self.is_undecided(requester) || !self.needs_transaction(by, room, action) {
            return;
        }
        let mut awaited: Vec<_> = self.homes.leases().map(|(server, _)| server).chain([coordinator]).collect();
        if let RoomAction::Move(to) = action {
            awaited.push(to);
        }
        awaited.sort_unstable();
        awaited.dedup();
        let deadline_ms = self.clock.age_ms.saturating_add(limits::TRANSACTION_TIMEOUT.as_ms());
        self.homes.transactions.begin(Transaction { id: self.applied, proposal, deadline_ms, awaited });
    }

    /// Aborts a transaction, and makes that the result of its requester's command, which can then no longer commit.
    fn abort(&mut self, room: RoomId, id: LogIndex, abort: Abort) -> Reply {
        let requester = self.homes.transactions.abort(room, id, abort);
        if requester.is_some() && self.level >= FeatureLevel::ABORT_TIMES {
            self.homes.transactions.last_abort_ms = Some(self.clock.time_ms);
        }
        match requester {
            // Released clients know this code, and report it as a reason to try again.
            Some(Requester::Operation(session, seq)) => {
                self.skip_operation(&OperationHeader { session, seq, ..OperationHeader::default() }, ErrorCode::Busy)
            }
            Some(Requester::Ticket(ticket)) => {
                let result = Err(ErrorCode::Aborted);
                self.accounts.record_result(ticket, result, self.clock.age_ms);
                Reply::Account { ticket, result }
            }
            None => Reply::None,
        }
    }

    /// Returns the aborts of the transactions that have timed out at `age_ms`.
    pub(super) fn due_aborts(&self, age_ms: u64) -> impl Iterator<Item = LeaderCommand<'static>> + '_ {
        self.homes.transactions.all().filter(move |transaction| transaction.deadline_ms <= age_ms).map(|transaction| {
            let (room, id, abort) = (transaction.proposal.room, transaction.id, transaction.timeout());
            LeaderCommand::Homes(LeaderHomeCommand::Abort { room, id, abort })
        })
    }
}

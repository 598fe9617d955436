//! Decides how an operation must reach the log, and applies the commands for room homes.

use super::commands::{LeaderHomeCommand, Proposal, Requester, RoomAction, ServerHomeCommand};
use super::transactions::Transaction;
use super::{Homes, Route, Target};
use crate::chat::access::Access;
use crate::chat::accounts::Principal;
use crate::chat::actor::Actor;
use crate::chat::applied::{OperationStatus, Reply};
use crate::chat::authorization::{Permission, authorize};
use crate::chat::env::Env;
use crate::chat::rooms::own_rooms::is_cluster_room;
use crate::limits;
use crate::model::{Abort, ErrorCode, Outcome};
use crate::types::{FeatureLevel, LogIndex, RoomId, SessionId};

impl Homes {
    /// Returns how a session's operation must reach the log. A room that is hidden from the session is treated like one
    /// that does not exist, because the detour through its home would take measurably longer.
    pub(crate) fn route(&self, access: Access<'_>, session: SessionId, target: Target) -> Route {
        match target {
            Target::Room(room) => match self.active_home(room) {
                Some(home) if access.is_visible_to(session, room) => Route::Home(home),
                _ => Route::Leader,
            },
            Target::Deletion(room) => match access.sessions.get(session).map(|session| Actor::Key(session.key)) {
                Some(by) if self.needs_transaction(access, by, room, RoomAction::Delete) => Route::Transaction(room),
                _ => Route::Leader,
            },
            Target::Cluster => Route::Leader,
        }
    }

    /// Returns whether a session's operations for a room have to wait for a transaction.
    pub(crate) fn is_paused(&self, access: Access<'_>, session: SessionId, room: RoomId) -> bool {
        self.transactions.of_room(room).is_some() && access.is_visible_to(session, room)
    }

    /// Returns false if an action can be applied at once: without homes, or because it is rejected or changes nothing.
    pub(crate) fn needs_transaction(&self, access: Access<'_>, by: Actor, room: RoomId, action: RoomAction) -> bool {
        self.is_on()
            && authorize_room_action(access, by, room, action).is_ok()
            && self.home(room).is_none_or(|home| action != RoomAction::Move(home))
    }

    /// Ends the transaction of a command that has got its result.
    pub(in crate::chat) fn end_transaction(&mut self, reply: &Reply) {
        match reply {
            _ if self.transactions.is_empty() => {}
            Reply::Act { session, seq, fate: OperationStatus::Outcome(outcome) } => {
                self.transactions.end(Requester::Operation(*session, *seq), *outcome == Outcome::Done)
            }
            Reply::Account { ticket, result } => self.transactions.end(Requester::Ticket(*ticket), result.is_ok()),
            Reply::Act { .. } | Reply::Opened { .. } | Reply::None => {}
        }
    }

    /// Returns the requester of the transaction that the command has aborted, if any.
    pub(in crate::chat) fn leader_command(
        &mut self,
        access: Access<'_>,
        command: LeaderHomeCommand,
    ) -> Option<Requester> {
        match command {
            LeaderHomeCommand::Ordering(ordering) => {
                self.set_ordering(access.env.recorded.ordering().unwrap_or(ordering))
            }
            LeaderHomeCommand::Created { server } => {
                if let Some(room) = access.rooms.get(RoomId(access.env.new_id())) {
                    self.set_home(room, Some(server));
                }
            }
            LeaderHomeCommand::Grant { server, incarnation } => self.grant(server, access.env.applied, incarnation),
            LeaderHomeCommand::Revoke { server } => self.revoke(server),
            LeaderHomeCommand::Ordered { server, epoch, first, count } => self.begin_batch(server, epoch, first, count),
            LeaderHomeCommand::Abort { room, id, abort } => return self.abort(access.env, room, id, abort),
        }
        None
    }

    /// Returns the requester of the transaction that the command has aborted, if any.
    pub(in crate::chat) fn server_command(
        &mut self,
        access: Access<'_>,
        command: &ServerHomeCommand,
    ) -> Option<Requester> {
        match *command {
            ServerHomeCommand::Prepare(ref proposal) => self.prepare(access, **proposal),
            ServerHomeCommand::Vote { room, id, server, refusal: None } => self.transactions.agree(room, id, server),
            ServerHomeCommand::Vote { room, id, server, refusal: Some(cause) } => {
                return self.abort(access.env, room, id, Abort { server, cause });
            }
        }
        None
    }

    /// Opens a transaction. Its participants are the servers with a lease, the coordinator and the new home.
    fn prepare(&mut self, access: Access<'_>, proposal: Proposal) {
        let Proposal { room, action, requester, by, coordinator } = proposal;
        if !is_undecided(access, requester) || !self.needs_transaction(access, by, room, action) {
            return;
        }
        let mut awaited: Vec<_> = self.leases().map(|(server, _)| server).chain([coordinator]).collect();
        if let RoomAction::Move(to) = action {
            awaited.push(to);
        }
        awaited.sort_unstable();
        awaited.dedup();
        let deadline_ms = access.env.clock.age_ms.saturating_add(limits::TRANSACTION_TIMEOUT.as_ms());
        self.transactions.begin(Transaction { id: access.env.applied, proposal, deadline_ms, awaited });
    }

    /// Aborts a transaction, and returns its requester unless it had ended.
    fn abort(&mut self, env: &Env, room: RoomId, id: LogIndex, abort: Abort) -> Option<Requester> {
        let requester = self.transactions.abort(room, id, abort);
        if requester.is_some() && env.level >= FeatureLevel::ABORT_TIMES {
            self.transactions.last_abort_ms = Some(env.clock.time_ms);
        }
        requester
    }

    /// Returns the aborts of the transactions that have timed out at `age_ms`.
    pub(in crate::chat) fn due_aborts(&self, age_ms: u64) -> impl Iterator<Item = LeaderHomeCommand> + '_ {
        self.transactions.all().filter(move |transaction| transaction.deadline_ms <= age_ms).map(|transaction| {
            let (room, id, abort) = (transaction.proposal.room, transaction.id, transaction.timeout());
            LeaderHomeCommand::Abort { room, id, abort }
        })
    }
}

/// Checks that a room may be moved or deleted. The operator may delete any room that it can see.
pub(crate) fn authorize_room_action(
    access: Access<'_>,
    by: Actor,
    id: RoomId,
    action: RoomAction,
) -> Result<(), ErrorCode> {
    let (principal, room) =
        (access.accounts.principal_of_actor(access.env, by), access.rooms.get(id).ok_or(ErrorCode::NoSuchRoom)?);
    let check = |permission| authorize(access.env.auth, principal, permission);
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

/// Returns whether the requester's command has yet to get a result, and can get it now.
pub(crate) fn is_undecided(access: Access<'_>, requester: Requester) -> bool {
    match requester {
        Requester::Operation(id, seq) => access.sessions.get(id).is_some_and(|session| session.last.next() == seq),
        Requester::Ticket(ticket) => access.accounts.outcome_of(ticket).is_none(),
    }
}

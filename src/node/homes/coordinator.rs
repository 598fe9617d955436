//! Coordinates the transactions that this server's clients request. It proposes `Prepare`, and holds the client's command
//! back until all participants have agreed. That command then commits the transaction.
//!
//! Everything that matters is in the log. If the client repeats its request at another server, that server continues.

use std::collections::{BTreeMap, BTreeSet};

use super::HomeService;
use crate::chat::command::{AccountCommand, Actor, Command, ServerCommand};
use crate::chat::homes::routing::is_undecided;
use crate::chat::{Proposal, Reply, Requester, RoomAction, ServerHomeCommand};
use crate::limits;
use crate::model::{ErrorCode, Response};
use crate::node::{CommandMetadata, Context, LogLevel, View};
use crate::protocol::wire::command;
use crate::types::{Blob, ClientSeq, ConnId, RoomId, SessionId, Tick};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Prepare,
    Commit,
}

#[derive(Clone, Debug)]
struct Coordination {
    proposal: Proposal,
    /// The client's command.
    record: (Blob, CommandMetadata),
    /// What was last proposed, and when to repeat it.
    proposed: Option<(Phase, Tick)>,
    /// When to give up, unless the request is repeated. It outlives its connection, so that its room is not left paused.
    expires_at: Tick,
}

/// Has at most one entry per session and per pending account change.
#[derive(Clone, Debug, Default)]
pub(super) struct Coordinator {
    requests: BTreeMap<Requester, Coordination>,
}

impl Coordinator {
    pub fn deadlines(&self) -> impl Iterator<Item = Tick> + '_ {
        self.requests.values().filter_map(|request| request.proposed).map(|(_, retry_at)| retry_at)
    }

    /// Takes over an operation that deletes a room. All earlier operations of its session are applied.
    pub fn coordinate_deletion(
        &mut self,
        cx: &mut Context<'_>,
        (session, seq): (SessionId, ClientSeq),
        room: RoomId,
        record: (Blob, CommandMetadata),
    ) {
        let Some(by) = cx.state.session(session).map(|session| Actor::Key(session.key)) else { return };
        let requester = Requester::Operation(session, seq);
        if is_undecided(cx.state.access(), requester) {
            self.coordinate(cx, (room, RoomAction::Delete), requester, by, record);
        } else {
            // This server lags, or the operation is out of sequence. The log's reply makes the client resend if needed.
            cx.output.queue_command(record.1, |out| out.extend_from_slice(&record.0));
        }
    }

    fn coordinate(
        &mut self,
        view: &View,
        (room, action): (RoomId, RoomAction),
        requester: Requester,
        by: Actor,
        record: (Blob, CommandMetadata),
    ) {
        let proposal = Proposal { room, action, requester, by, coordinator: view.me };
        let expires_at = view.now.tick.after(limits::TRANSACTION_TIMEOUT.times(2));
        self.requests.insert(requester, Coordination { proposal, record, proposed: None, expires_at });
    }

    pub fn advance(&mut self, cx: &mut Context<'_>) {
        let mut requests = std::mem::take(&mut self.requests);
        let now = cx.now.tick;
        requests.retain(|requester, request| is_undecided(cx.state.access(), *requester) && now < request.expires_at);
        // Propose no more transactions than can be opened.
        let (free, mut preparing) = (cx.state.homes().transactions().free(), BTreeSet::new());
        for request in requests.values_mut() {
            let mut takes_slot = || preparing.len() < free && preparing.insert(request.proposal.room);
            let Some(phase) = next_phase(cx, &request.proposal).filter(|phase| *phase == Phase::Commit || takes_slot())
            else {
                request.proposed = None;
                continue;
            };
            if request.proposed.is_some_and(|(proposed, retry_at)| proposed == phase && now < retry_at) {
                continue;
            }
            request.proposed = Some((phase, now.after(limits::TRANSACTION_RETRY_INTERVAL)));
            match phase {
                Phase::Prepare => {
                    let prepare = ServerHomeCommand::Prepare(request.proposal.into());
                    cx.output.push_command(&Command::Server(ServerCommand::Homes(prepare)));
                }
                Phase::Commit => {
                    cx.output.queue_command(request.record.1, |out| out.extend_from_slice(&request.record.0))
                }
            }
        }
        self.requests = requests;
    }
}

impl HomeService {
    /// Takes over an account command that moves or deletes a room.
    pub fn coordinate_change(
        &mut self,
        cx: &mut Context<'_>,
        change: (RoomId, RoomAction),
        command: AccountCommand<'_>,
    ) {
        let (requester, by) = (Requester::Ticket(command.ticket), command.by);
        let command = Command::Account(command.into());
        self.coordinator.coordinate(
            cx,
            change,
            requester,
            by,
            (command::encode(&command), CommandMetadata::of(&command)),
        );
        // The request may have been resumed after this iteration's `advance`.
        self.coordinator.advance(cx);
    }
}

/// Returns `None` while votes are missing, or other transactions are in the way.
fn next_phase(view: &View, &Proposal { room, action, requester, by, .. }: &Proposal) -> Option<Phase> {
    let transactions = view.state.homes().transactions();
    if transactions.is_agreed(room, requester)
        || !view.state.homes().needs_transaction(view.state.access(), by, room, action)
    {
        return Some(Phase::Commit);
    }
    transactions.admits(room).then_some(Phase::Prepare)
}

/// Logs an abort, given the reply to the command that may have caused it.
pub(super) fn on_possible_abort(cx: &mut Context<'_>, reply: &Reply) {
    let last = cx.state.homes().transactions().last_abort();
    if let Some((_, abort)) = last.filter(|_| *reply != Reply::None && cx.apply_progress.is_caught_up()) {
        cx.output.log_event(LogLevel::Warn, format!("a transaction to move or delete a room was aborted: {abort}"));
    }
}

/// Returns the message for a requester whose transaction was aborted. Only the latest cause is remembered.
pub(in crate::node) fn abort_message(view: &View, requester: Requester) -> Option<String> {
    let (_, abort) = view.state.homes().transactions().last_abort().filter(|(last, _)| *last == requester)?;
    Some(format!("the transaction was aborted, and the room is unchanged: {abort}"))
}

/// Tells a client why its operation was aborted. An outcome has only a code.
pub(in crate::node) fn explain_abort(cx: &mut Context<'_>, conn: ConnId, session: SessionId, seq: ClientSeq) {
    if let Some(text) = abort_message(cx, Requester::Operation(session, seq)) {
        cx.reply(conn, Response::Refused { id: seq.0, code: ErrorCode::Aborted, text });
    }
}

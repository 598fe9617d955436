//! Validates and queues commands from this server's clients, and routes them to the leader once per iteration.

use super::connections::SequenceCheck;
use super::proposer::CommandMetadata;
use super::{Effect, Node};
use crate::chat::admission;
use crate::chat::command::{Command, ServerCommand};
use crate::consensus::ReplicaRole;
use crate::limits;
use crate::model::{
    Ack, Amendment, ErrorCode, Operation, OperationHeader, Outcome, Report, Response, SequencedOperation,
};
use crate::protocol::wire::command;
use crate::protocol::wire::peer::PeerMessage;
use crate::types::{Blob, ClientSeq, ConnId, FeatureLevel, GroupId, Lamport, SessionId, Term};

impl Node {
    /// Encodes and queues a command that this server generated.
    pub(super) fn push_command(&mut self, command: &Command<'_>) {
        self.queue_command(CommandMetadata::of(command), |out| command::encode_into(command, out));
    }

    pub(super) fn queue_command(&mut self, facts: CommandMetadata, write: impl FnOnce(&mut Vec<u8>)) {
        self.commands.push_with(write);
        self.facts.push(facts);
    }

    /// Handles an operation from a client. `bytes` is the operation in its log encoding.
    pub(super) fn handle_operation(&mut self, conn: ConnId, mut operation: SequencedOperation<'_>, bytes: &[u8]) {
        let OperationHeader { session, seq, unacknowledged, .. } = operation.head;
        if let Some(outcome) = self.known_outcome(conn, session, seq) {
            self.explain_file_limit(conn, &operation, &outcome);
            self.explain_abort(conn, session, seq);
            self.connections.applied(self.now.tick, conn, seq);
            return self.acks.entry(conn).or_default().push(Ack { seq, outcome });
        }
        if self.redirect(conn) {
            return;
        }
        match self.connections.accept_command(self.now.tick, conn, &operation.head, bytes.len()) {
            SequenceCheck::Ignored => {}
            SequenceCheck::NotOpen => {
                self.reject(conn, seq.0, ErrorCode::NotOpen);
            }
            SequenceCheck::Next => {
                let head = operation.head;
                let (command, is_modified) = match self.admit(conn, &mut operation) {
                    Ok(is_modified) => match self.resolve_mentions(conn, &operation) {
                        Some(mentions) => (Command::Mentioning((operation, mentions).into()), true),
                        None => (Command::Act(operation), is_modified),
                    },
                    Err(code) => {
                        // Consume the sequence number, so that later operations are still accepted.
                        let head = OperationHeader { session, seq, unacknowledged, lamport: Lamport::default() };
                        // Every server must be able to decode the error code.
                        let code = if self.state.level() > FeatureLevel::RELEASED { code } else { code.to_legacy() };
                        (Command::Server(ServerCommand::Skip { head, code }), true)
                    }
                };
                self.route_operation(conn, head, &command, |out| match is_modified {
                    true => command::encode_into(&command, out),
                    false => out.extend_from_slice(bytes),
                });
            }
        }
    }

    /// Returns the outcome of an operation that was already applied, so that a retry is acknowledged immediately.
    fn known_outcome(&mut self, conn: ConnId, session: SessionId, seq: ClientSeq) -> Option<Outcome> {
        let bound = self.connections.get(conn)?.bound.as_ref()?;
        if bound.session != session {
            return None;
        }
        self.state.outcome(session, seq).cloned()
    }

    /// Runs the checks that can be done before the operation is proposed, and normalizes names. Returns whether the
    /// operation was modified.
    fn admit(
        &mut self,
        conn: ConnId,
        SequencedOperation { head, user, act: operation }: &mut SequencedOperation<'_>,
    ) -> Result<bool, ErrorCode> {
        let mut changed = false;
        // During an upgrade, a webhook's notice is posted without its report.
        if let Operation::Report { room, notice, dedup, .. } = operation
            && !self.state.has_notifications()
        {
            *operation = Operation::Notify { room: *room, notice: std::mem::take(notice), dedup: *dedup };
            changed = true;
        }
        if operation.level() > self.state.level() {
            let text = self.upgrade_needed_message(operation.level());
            self.reply(conn, Response::Refused { id: head.seq.0, code: ErrorCode::NotYet, text });
            return Err(ErrorCode::NotYet);
        }
        if user.len() > limits::NAME_BYTES_MAX {
            return Err(ErrorCode::WrongName);
        }
        changed |= admission::check(operation, self.config.chat.message_size_max)?;
        self.check_local_auth(conn, head.session, operation)?;
        self.confusables.check(&self.state, || self.account_on(conn), operation)?;
        // All cluster tokens post with the same key id, and differ only in their origin. The session lacks the origin
        // if this server opened it before it had applied the feature level.
        if let Operation::Report { report, .. } = operation
            && let Report::Alerts(group) = &mut **report
            && self.origin_of(conn).is_cluster_token()
        {
            group.group ^= self.origin_of(conn).0;
        }
        changed |= self.name_target(head.session, operation);
        if let Operation::Rename { .. } = operation {
            let rooms = self.state.session(head.session).map_or(0, |session| session.rooms().len());
            if !self.connections.try_charge_rename(self.now.tick, conn, rooms) {
                return Err(ErrorCode::Busy);
            }
        }
        Ok(changed)
    }

    /// Rewrites an operation so that its event identifies the right message for every client. Returns whether the
    /// operation was modified.
    fn name_target(&self, session: SessionId, operation: &mut Operation<'_>) -> bool {
        if let Operation::Report { room, notice, report, .. } = operation
            && let Report::Alerts(group) = &**report
        {
            self.state.restate(session, *room, group, notice);
            return true;
        }
        match operation {
            Operation::Notify { room, notice, .. }
            | Operation::Report { room, notice, .. }
            | Operation::PostFile { room, notice, .. } => {
                self.state.qualified_key(session, *room, &notice.key).map(|key| notice.key = key.into()).is_some()
            }
            // Taking an escalation or a reminder takes the alert that it is about.
            Operation::Amend { room, seq, amendment: Amendment::Taken | Amendment::Released | Amendment::Settled } => {
                self.state
                    .alert_of(*room, *seq)
                    .is_some_and(|(_, alert)| std::mem::replace(seq, alert.seq) != alert.seq)
            }
            _ => false,
        }
    }

    /// Passes this iteration's commands to the leader. Without a leader they are dropped, and clients are later asked
    /// to resend them.
    pub(super) fn route_commands(&mut self) {
        if self.commands.is_empty() {
            return;
        }
        let commands = self.commands.take();
        let facts = self.facts.drain(..);
        if self.cluster.role() == ReplicaRole::Leader {
            let (held, level) = (commands.zip(facts), self.state.level());
            held.for_each(|(command, facts)| self.proposer.enqueue_from(self.me, command, facts, level));
            return;
        }
        let Some(leader) = self.cluster.leader() else { return };
        let (group, term) = (GroupId::ROOT, self.cluster.term());
        for commands in split_into_frames(commands) {
            self.effects.push_back(Effect::Peer(leader, PeerMessage::Forward { group, term, commands }));
        }
    }

    /// Returns whether this server is the leader of `term` and has capacity for commands from another server.
    pub(super) fn accepts_forwarded(&self, term: Term, commands: &[Blob]) -> bool {
        let bytes = commands.iter().map(|command| command.len()).sum();
        self.cluster.role() == ReplicaRole::Leader && term == self.cluster.term() && self.proposer.has_capacity(bytes)
    }
}

/// Groups commands so that each group fits into a peer message.
pub(super) fn split_into_frames(commands: impl IntoIterator<Item = Blob>) -> Vec<Vec<Blob>> {
    let (mut frames, mut bytes) = (Vec::<Vec<Blob>>::new(), 0);
    for command in commands {
        bytes += command.len();
        match frames.last_mut().filter(|_| bytes <= limits::APPEND_BYTES_MAX) {
            Some(frame) => frame.push(command),
            None => {
                bytes = command.len();
                frames.push(vec![command]);
            }
        }
    }
    frames
}

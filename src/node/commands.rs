//! Admits commands from this server's clients, and routes each iteration's commands to the leader.

use super::connections::Taken;
use super::proposer::CommandFacts;
use super::{Effect, Node};
use crate::chat::admission;
use crate::chat::command::{Command, ServerCommand};
use crate::cluster::ReplicaRole;
use crate::limits;
use crate::talk::{Ack, Act, Answer, Code, Head, Numbered, Outcome};
use crate::types::{ClientSeq, ConnId, FeatureLevel, GroupId, Lamport, SessionId};
use crate::wire::command;
use crate::wire::peer::PeerMessage;

impl Node {
    /// Encodes and queues a command that the server generated, or that admission modified.
    pub(super) fn push_command(&mut self, command: &Command<'_>) {
        self.push(CommandFacts::of(command), |out| command::encode_into(command, out));
    }

    fn push(&mut self, facts: CommandFacts, write: impl FnOnce(&mut Vec<u8>)) {
        self.commands.push_with(write);
        self.facts.push(facts);
    }

    /// Handles an operation from a client. `bytes` is the operation in its log encoding.
    pub(super) fn take_act(&mut self, conn: ConnId, mut act: Numbered<'_>, bytes: &[u8]) {
        let Head { session, seq, unacknowledged, .. } = act.head;
        if let Some(outcome) = self.known_outcome(conn, session, seq) {
            self.connections.applied(self.now.tick, conn, seq);
            return self.acks.entry(conn).or_default().push(Ack { seq, outcome });
        }
        if self.redirect(conn) {
            return;
        }
        match self.connections.take(self.now.tick, conn, &act.head, bytes.len()) {
            Taken::Ignored => {}
            Taken::NotOpen => {
                self.refuse(conn, seq.0, Code::NotOpen);
            }
            Taken::Next => match self.admit(conn, &mut act) {
                Ok(false) => self.push(CommandFacts::of(&Command::Act(act)), |out| out.extend_from_slice(bytes)),
                Ok(true) => self.push_command(&Command::Act(act)),
                Err(code) => {
                    // Consume the sequence number, so that later operations are still accepted.
                    let head = Head { session, seq, unacknowledged, lamport: Lamport::default() };
                    // Every server must be able to decode the error code.
                    let code = if self.state.level() > FeatureLevel::RELEASED { code } else { code.released() };
                    self.push_command(&Command::Server(ServerCommand::Skip { head, code }));
                }
            },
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

    /// Runs the checks that are possible before apply, and normalizes names. Returns whether the operation was
    /// modified.
    fn admit(&mut self, conn: ConnId, Numbered { head, user, act }: &mut Numbered<'_>) -> Result<bool, Code> {
        if act.level() > self.state.level() {
            let text = self.held_back(act.level());
            self.reply(conn, Answer::Refused { id: head.seq.0, code: Code::NotYet, text });
            return Err(Code::NotYet);
        }
        if user.len() > limits::NAME_BYTES_MAX {
            return Err(Code::WrongName);
        }
        let changed = admission::check(act, self.config.chat.message_size_max)?;
        self.check_local_auth(conn, head.session, act)?;
        self.confusables.check(&self.state, || self.account_on(conn), act)?;
        if let Act::Notify { room, notice, .. } = act
            && let Some(key) = self.state.qualified_key(head.session, *room, &notice.key)
        {
            notice.key = key.into();
            return Ok(true);
        }
        if let Act::Rename { .. } = act {
            let rooms = self.state.session(head.session).map_or(0, |session| session.rooms().len());
            if !self.connections.take_rename(self.now.tick, conn, rooms) {
                return Err(Code::Busy);
            }
        }
        Ok(changed)
    }

    /// Passes this iteration's commands to the leader. Without a leader they are dropped, and clients are later asked
    /// to resend them.
    pub(super) fn route(&mut self) {
        if self.commands.is_empty() {
            return;
        }
        let commands = self.commands.take();
        let facts = self.facts.drain(..);
        if self.cluster.role() == ReplicaRole::Leader {
            let held = commands.zip(facts);
            held.for_each(|(command, facts)| self.proposer.hold(command, facts));
            return;
        }
        let Some(leader) = self.cluster.leader() else { return };
        let (group, term) = (GroupId::ROOT, self.cluster.term());
        let mut bytes = 0;
        let mut frame = Vec::new();
        for command in commands {
            if bytes + command.len() > limits::APPEND_BYTES_MAX && !frame.is_empty() {
                let commands = std::mem::take(&mut frame);
                self.effects.push_back(Effect::Peer(leader, PeerMessage::Forward { group, term, commands }));
                bytes = 0;
            }
            bytes += command.len();
            frame.push(command);
        }
        self.effects.push_back(Effect::Peer(leader, PeerMessage::Forward { group, term, commands: frame }));
    }
}

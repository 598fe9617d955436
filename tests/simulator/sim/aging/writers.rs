//! A client that resends its operations, on any server, until they are acknowledged.

use std::collections::VecDeque;

use syncnet::model::{ErrorCode, Operation, OperationHeader, Outcome, Request, Response, SequencedOperation};
use syncnet::types::{ClientSeq, Lamport, SessionId, Span, Tick};
use syncnet::util::rng::Rng;

use super::model::Model;
use super::principals::Principal;
use crate::sim::alerts::connection::{Connection, Received};
use crate::sim::world::World;

const PIPELINED_MAX: usize = 3;
/// How long a writer waits for a response before it tries another server.
const TIMEOUT: Span = Span::from_ms(1_500);

#[derive(Debug)]
pub struct Writer {
    pub principal: &'static Principal,
    connection: Option<Connection>,
    deadline: Tick,
    session: SessionId,
    /// A closed session whose remaining operations were dropped. Their sequence numbers must not be used again.
    abandoned: Option<SessionId>,
    /// The session's user name, once the session is open on this connection.
    name: Option<String>,
    acknowledged: ClientSeq,
    /// The operations that follow `acknowledged`, and how many of them were sent on this connection.
    queue: VecDeque<Operation<'static>>,
    sent: usize,
}

impl Writer {
    pub fn new(principal: &'static Principal) -> Writer {
        let (connection, deadline, session, name, acknowledged, queue) = Default::default();
        Writer { principal, connection, deadline, session, abandoned: None, name, acknowledged, queue, sent: 0 }
    }

    pub fn is_idle(&self) -> bool {
        self.queue.is_empty()
    }

    pub fn is_ready(&self) -> bool {
        self.queue.len() < PIPELINED_MAX && self.queue.back() != Some(&Operation::Close)
    }

    pub fn push(&mut self, operation: Operation<'static>) {
        self.queue.push_back(operation);
    }

    fn disconnect(&mut self, world: &mut World) {
        self.connection.take().into_iter().for_each(|connection| connection.close(world));
        (self.name, self.sent) = (None, 0);
    }

    pub fn step(&mut self, world: &mut World, rng: &mut Rng) {
        if self.is_idle() {
            self.deadline = world.now.after(TIMEOUT);
            return;
        }
        let Some(connection) = self.connection.filter(|it| it.is_open(world) && world.now < self.deadline) else {
            self.disconnect(world);
            let (key, name) = (self.principal.secret(), self.principal.name.to_string());
            let connection = Connection::open(world, rng.below(world.servers.len() as u64) as usize, key);
            // The same secret resumes the session, unless that was closed.
            let mut secret = [self.principal.key; 16];
            secret[..name.len()].copy_from_slice(name.as_bytes());
            connection.send(world, Request::Open { name, key: key.0, secret, lamport: Lamport(0), is_guess: false });
            (self.connection, self.deadline) = (Some(connection), world.now.after(TIMEOUT));
            return;
        };
        let Some(name) = &self.name else { return };
        let unacknowledged = self.acknowledged.next();
        for (seq, act) in (unacknowledged.0..).map(ClientSeq).zip(self.queue.iter().cloned()).skip(self.sent) {
            let head = OperationHeader { session: self.session, seq, unacknowledged, lamport: Lamport(0) };
            connection.send(world, Request::Act(SequencedOperation { head, user: name.clone().into(), act }));
        }
        self.sent = self.queue.len();
    }

    pub fn receive(&mut self, world: &mut World, model: &Model, received: &Received) -> Result<(), String> {
        if self.connection.is_none_or(|connection| connection.id != received.conn) {
            return Ok(());
        }
        match &received.response {
            Response::Opened { session, .. } if Some(*session) == self.abandoned => self.disconnect(world),
            Response::Opened { session, name, .. } if *session >= self.session => {
                if *session != self.session {
                    if model.is_closed(self.session) {
                        self.queue.clear();
                    }
                    (self.session, self.acknowledged) = (*session, ClientSeq(0));
                }
                self.name = Some(name.clone());
            }
            Response::OpenRefused { code: ErrorCode::NameTaken, .. }
                if self.session == SessionId(0) || model.is_closed(self.session) =>
            {
                self.queue.clear();
                self.abandoned = Some(self.session);
                self.disconnect(world);
            }
            Response::Resend { .. } => self.sent = 0,
            // A lagging server can also resume an earlier session, and repeat its acknowledgments.
            Response::Acks(acks) if self.name.is_some() => {
                for ack in acks {
                    let is_next = ack.seq == self.acknowledged.next();
                    let Some(operation) = is_next.then(|| self.queue.pop_front()).flatten() else { continue };
                    (self.acknowledged, self.sent) = (ack.seq, self.sent.saturating_sub(1));
                    self.deadline = world.now.after(TIMEOUT);
                    // A lagging server can resume a session that was closed.
                    let is_gone =
                        ack.outcome == Outcome::Refused(ErrorCode::NoSuchSession) && model.is_closed(self.session);
                    if operation == Operation::Close || is_gone {
                        self.disconnect(world);
                    } else if let Outcome::Refused(code) = ack.outcome {
                        model.check_refusal(self.principal, &operation, code)?;
                        world.coverage.increment(code.name());
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }
}

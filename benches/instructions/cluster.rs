//! Three servers and their clients, on a simulated clock. In each round, every server runs one iteration, and then
//! everything that it has sent arrives.

use std::fmt::Write;
use std::path::Path;
use std::sync::Arc;

use syncnet::config;
use syncnet::model::{
    AccountRequest, KeySecret, KeySpec, Operation, OperationHeader, Outcome, Request, Response, SecretString,
    SequencedOperation,
};
use syncnet::node::Input;
use syncnet::protocol::Codec;
use syncnet::protocol::native::{VERSIONS, decode_response, encode_request};
use syncnet::protocol::wire::{frame::LENGTH_BYTES, peer};
use syncnet::types::{Boot, ConnId, Lamport, Now, Origin, RoomId, Span, Tick};

use crate::Result;
use crate::server::{Packet, Server};

const SERVERS: usize = 3;
const ROUND: Span = Span(100);
/// The longest that one step of a workload may take, in rounds.
const ROUNDS_MAX: usize = 100_000;
const TEXT_BYTES: usize = 128;
const KEY: [u8; 32] = [1; 32];

#[derive(Default)]
struct Client {
    /// The header of the last operation.
    head: OperationHeader,
    name: String,
    outstanding: usize,
}

pub struct Cluster {
    servers: Vec<Server>,
    /// Indexed by connection id.
    clients: Vec<Client>,
    tick: Tick,
    room: RoomId,
    posted: usize,
}

impl Cluster {
    pub fn start(directory: &Path, checkpoint_every: usize) -> Result<Cluster> {
        let mut text = format!("[cluster]\nname = \"bench\"\n[log]\ncheckpoint_every = {checkpoint_every}\n");
        for n in 0..SERVERS {
            writeln!(text, "[[server]]\nid = \"server{n}\"\nring_position = {n}\nhost = \"127.0.0.1\"")?;
            writeln!(text, "client_port = 800{n}\nheartbeat_port = 802{n}\npeer_port = 803{n}")?;
        }
        let config = Arc::new(config::parse(&text, Path::new("bench.toml"))?.config);
        let (servers, clients, tick, room, posted) = Default::default();
        let mut cluster = Cluster { servers, clients, tick, room, posted };
        let now = cluster.now();
        for number in 0..SERVERS {
            cluster.servers.push(Server::start(&config, number, directory, now)?);
        }
        let identities: Vec<_> = cluster.servers.iter().map(|server| (server.id, server.directory)).collect();
        for own in &mut cluster.servers {
            for &(server, directory) in identities.iter().filter(|(id, _)| *id != own.id) {
                own.node.step(now, Input::LinkUp { server, directory, boot: Boot(1), version: peer::VERSIONS.1 });
            }
        }
        cluster.wait(Span::from_ms(3_000))?;
        Ok(cluster)
    }

    /// Spreads clients over the servers, starting at the leader. They share one key, which may belong to an account.
    pub fn connect(&mut self, count: usize, has_account: bool) -> Result<()> {
        let now = self.now();
        for n in 0..count {
            self.clients.push(Client::default());
            self.server_of(n).node.step(now, Input::ClientCame(ConnId(n as u64), Codec::Native(VERSIONS.1), Origin(0)));
        }
        if has_account {
            let key = KeySpec { secret: KeySecret(KEY), label: "bench".into(), ..KeySpec::default() };
            let (password, invitation) = (SecretString("a password".into()), SecretString::default());
            let register = AccountRequest::Register { name: "bench".into(), password, key, invitation };
            self.send(0, &Request::Account { id: 1, once: 0, ask: register.into() });
            self.wait(Span::from_ms(100))?;
        }
        for n in 0..count {
            let (name, secret) = (format!("bench-{n}"), [n as u8; 16]);
            self.send(n, &Request::Open { name, key: KEY, secret, lamport: Lamport(0), is_guess: true });
        }
        self.wait(Span::from_ms(100))?;
        if self.clients.iter().any(|client| (client.name == "bench") != has_account || client.name.is_empty()) {
            return Err("a client has not got its session".into());
        }
        self.submit(0, Operation::Create { room: "bench".into(), or_find: true });
        self.wait(Span::from_ms(100))
    }

    /// Posts messages, with `window` of them in flight on each connection.
    pub fn post(&mut self, messages: usize, window: usize) -> Result<()> {
        let (text, mut sent) = ("x".repeat(TEXT_BYTES), 0);
        for _ in 0..ROUNDS_MAX {
            for n in 0..self.clients.len() {
                while sent < messages && self.clients[n].outstanding < window {
                    self.submit(n, Operation::Post { room: self.room, text: text.clone().into(), dedup: None });
                    sent += 1;
                }
            }
            self.round(ROUND, Server::measured_iteration)?;
            if self.posted == messages {
                // A checkpoint waits for the end of a burst.
                return (0..120).try_for_each(|_| self.round(Span::from_ms(10), Server::measured_iteration));
            }
        }
        Err(format!("only {} of {messages} messages were acknowledged", self.posted).into())
    }

    fn now(&self) -> Now {
        Now { tick: self.tick, wall_ms: 1_800_000_000_000 + self.tick.0 / 1000 }
    }

    fn server_of(&mut self, client: usize) -> &mut Server {
        &mut self.servers[SERVERS - 1 - client % SERVERS]
    }

    fn send(&mut self, client: usize, request: &Request) {
        let mut frame = Vec::new();
        encode_request(request, &mut frame);
        self.server_of(client).received.push(Packet::Client(ConnId(client as u64), frame));
    }

    fn submit(&mut self, n: usize, act: Operation<'static>) {
        let client = &mut self.clients[n];
        (client.head.seq, client.outstanding) = (client.head.seq.next(), client.outstanding + 1);
        let operation = SequencedOperation { head: client.head, user: client.name.clone().into(), act };
        self.send(n, &Request::Act(operation));
    }

    fn wait(&mut self, span: Span) -> Result<()> {
        (0..span.0 / ROUND.0).try_for_each(|_| self.round(ROUND, Server::iterate))
    }

    fn round(&mut self, span: Span, iterate: fn(&mut Server, Now) -> Result<()>) -> Result<()> {
        self.tick = self.tick.after(span);
        let now = self.now();
        self.servers.iter_mut().try_for_each(|server| iterate(server, now))?;
        for n in 0..SERVERS {
            let from = self.servers[n].id;
            for packet in std::mem::take(&mut self.servers[n].sent) {
                let mut others = self.servers.iter_mut().filter(|server| server.id != from);
                match packet {
                    Packet::Client(conn, frame) => self.on_response(conn, &frame)?,
                    Packet::Peer(to, frame) => {
                        others
                            .find(|server| server.id == to)
                            .ok_or("unknown peer")?
                            .received
                            .push(Packet::Peer(from, frame));
                    }
                    Packet::Datagram(..) => others.for_each(|server| server.received.push(packet.clone())),
                }
            }
        }
        Ok(())
    }

    fn on_response(&mut self, conn: ConnId, frame: &[u8]) -> Result<()> {
        let client = &mut self.clients[conn.0 as usize];
        match decode_response(VERSIONS.1, &frame[LENGTH_BYTES..])?.into_response() {
            Some(Response::Opened { session, last, name }) => {
                (client.head.session, client.head.seq, client.head.unacknowledged) = (session, last, last.next());
                client.name = name;
            }
            Some(Response::Acks(acks)) => {
                for ack in acks {
                    (client.head.unacknowledged, client.outstanding) = (ack.seq.next(), client.outstanding - 1);
                    match ack.outcome {
                        Outcome::Room { room, .. } => self.room = room,
                        Outcome::Posted { lamport, .. } => {
                            (client.head.lamport, self.posted) = (lamport, self.posted + 1)
                        }
                        other => return Err(format!("unexpected outcome: {other:?}").into()),
                    }
                }
            }
            Some(other @ (Response::Refused { .. } | Response::OpenRefused { .. } | Response::Resend { .. })) => {
                return Err(format!("unexpected response: {other:?}").into());
            }
            _ => {}
        }
        Ok(())
    }
}

//! A single server that measures the CPU time spent in its event loop. It has no sockets, disk or worker threads.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use syncnet::chat::State;
use syncnet::chat::command::PasswordHash;
use syncnet::consensus::message::{Entry, Record, Recovered};
use syncnet::internals::{LinkQuery, LinkResult, Sought, UnreadPage, new_thread, single_target};
use syncnet::model::{Operation, OperationHeader, Outcome, Request, Response, SequencedOperation};
use syncnet::node::{Effect, HashResult, Input, Node, Setup};
use syncnet::protocol::Codec;
use syncnet::protocol::native::{RequestFrame, decode_request, encode_request, encode_response};
use syncnet::storage::log::{EventRef, FoundEvent, ReadFrom, ReadRequest, ReadResponse};
use syncnet::types::{Boot, ClientSeq, ConnId, DirectoryId, LogIndex, Now, Origin, RoomId, Seq, Tick};
use syncnet::{config, limits};

use crate::cpu_time;

const CONFIG: &str = "[cluster]\nname = \"bench\"\n[[server]]\nid = \"server1\"\nring_position = 0\nhost = \"127.0.0.1\"\n\
                      client_port = 8000\nheartbeat_port = 8001\npeer_port = 8002\n";

pub struct Server {
    node: Node,
    ms: u64,
    log: BTreeMap<LogIndex, Entry>,
    events: BTreeMap<RoomId, Vec<EventRef>>,
    sessions: BTreeMap<ConnId, (OperationHeader, String)>,
    connections: u64,
    /// The room id most recently returned by an operation.
    pub room: RoomId,
    /// The last message that was posted.
    pub message: (RoomId, Seq),
    /// The longest time that the node ran without returning to the event loop, during the most recent batch of
    /// requests.
    pub longest: Duration,
    /// The last page of unread rooms.
    pub unread: UnreadPage,
}

impl Server {
    pub fn start() -> Server {
        let mut config = config::parse(CONFIG, Path::new("bench.toml")).expect("a valid configuration").config;
        config.chat.message_size_max = limits::MESSAGE_BYTES_CEILING;
        let setup = Setup {
            me: config.servers[0].id,
            config: Arc::new(config),
            directory: DirectoryId(1),
            boot: Boot(1),
            recovered: Recovered::default(),
            state: State::new(),
            replaced: false,
            seed: 1,
        };
        let node = Node::new(setup, Now::default()).expect("an empty log");
        let (log, events, sessions, room, message, longest, unread) = Default::default();
        let mut server = Server { node, ms: 0, log, events, sessions, connections: 0, room, message, longest, unread };
        server.wait(5_000);
        server
    }

    fn now(&self) -> Now {
        Now { tick: Tick::from_ms(self.ms), wall_ms: self.ms }
    }

    /// Advances the server's clock.
    pub fn wait(&mut self, ms: u64) {
        for _ in 0..ms / 100 {
            self.ms += 100;
            self.run(vec![Input::Timer]);
        }
    }

    /// Connects a client from a distinct network.
    pub fn connect(&mut self) -> ConnId {
        self.connect_from(Origin(self.connections + 1))
    }

    pub fn connect_from(&mut self, origin: Origin) -> ConnId {
        self.connections += 1;
        let conn = ConnId(self.connections);
        self.run(vec![Input::ClientCame(conn, Codec::Native(2), origin)]);
        conn
    }

    pub fn disconnect(&mut self, conn: ConnId) -> Duration {
        self.run(vec![Input::ClientGone(conn)])
    }

    pub fn head(&self, conn: ConnId) -> OperationHeader {
        self.sessions[&conn].0
    }

    /// Performs operations that arrive in the same loop iteration.
    pub fn perform(&mut self, conn: ConnId, operations: impl IntoIterator<Item = Operation<'static>>) -> Duration {
        let (head, name) = self.sessions.get_mut(&conn).expect("an open session");
        head.unacknowledged = ClientSeq(head.seq.0 + 1);
        let number = |operation: Operation<'static>| {
            head.seq = ClientSeq(head.seq.0 + 1);
            let user = name.clone().into();
            if let Operation::Rename { name: new } = &operation {
                *name = new.shown.to_string();
            }
            Request::Act(SequencedOperation { head: *head, user, act: operation })
        };
        let requests: Vec<Request> = operations.into_iter().map(number).collect();
        self.send(conn, &requests)
    }

    /// Serves requests that arrive in the same loop iteration. Panics if one is rejected.
    pub fn send(&mut self, conn: ConnId, requests: &[Request]) -> Duration {
        let mut frames = vec![Vec::new(); requests.len()];
        requests.iter().zip(&mut frames).for_each(|(request, frame)| encode_request(request, frame));
        let started = cpu_time();
        for frame in &frames {
            match decode_request(2, &frame[4..]) {
                Ok(RequestFrame::Act(operation, bytes)) => {
                    self.node.submit_operation(self.now(), conn, operation, bytes)
                }
                Ok(RequestFrame::Ask(request)) => self.node.step(self.now(), Input::Client(conn, request)),
                other => panic!("{other:?}"),
            }
        }
        let admission = cpu_time() - started;
        self.longest = admission;
        admission + self.run(Vec::new())
    }

    /// Runs the node until it is idle. Delivery to subscribers has its own budget per iteration and is not counted.
    fn run(&mut self, mut inputs: Vec<Input>) -> Duration {
        let mut spent = Duration::ZERO;
        loop {
            let (started, mut effects, mut out) = (cpu_time(), Vec::new(), Vec::new());
            inputs.drain(..).for_each(|input| self.node.step(self.now(), input));
            while let Some(effect) = self.node.poll() {
                if let Effect::Reply(_, response) = &effect {
                    encode_response(2, response, &mut out);
                }
                effects.push(effect);
            }
            let step = cpu_time() - started;
            (spent, self.longest) = (spent + step, self.longest.max(step));
            if self.node.state().applied() < self.node.cluster().commit() {
                inputs.push(Input::Timer);
            } else if effects.is_empty() {
                return spent;
            }
            inputs.extend(effects.into_iter().filter_map(|effect| self.handle(effect)));
        }
    }

    /// Stands in for clients and worker threads.
    fn handle(&mut self, effect: Effect) -> Option<Input> {
        match effect {
            Effect::Append(append) => {
                for record in append.records {
                    if let Record::Entry { entry, .. } = record {
                        self.log.insert(entry.index, entry);
                    }
                }
                return Some(Input::Persisted(append.id));
            }
            Effect::Hash(job, work) => {
                let made = work.make.map(|_| PasswordHash(job.to_string().into()));
                return Some(Input::Hashed(job, HashResult { is_right: true, made }));
            }
            Effect::Read(request) => return Some(Input::Read(self.read(request))),
            Effect::Index(events) => {
                events.into_iter().for_each(|event| self.events.entry(event.room).or_default().push(event))
            }
            Effect::Reply(conn, response) => self.receive(conn, response),
            _ => {}
        }
        None
    }

    /// Delivers one batch of a connection's subscribed events, reading from the log if necessary.
    pub fn deliver(&mut self, conn: ConnId) -> Duration {
        self.node.next_delivery(conn);
        let spent = self.run(Vec::new());
        let bytes = self.node.next_delivery(conn).expect("events to deliver").len();
        self.node.consume_delivery(conn, bytes);
        spent
    }

    fn receive(&mut self, conn: ConnId, response: Response) {
        match response {
            Response::Opened { session, last, name } => {
                self.sessions
                    .insert(conn, (OperationHeader { session, seq: last, ..OperationHeader::default() }, name));
            }
            Response::Unread { page, .. } => self.unread = page,
            Response::Acks(acks) => {
                for ack in acks {
                    match ack.outcome {
                        Outcome::Room { room, .. } => self.room = room,
                        Outcome::Posted { room, seq, .. } => self.message = (room, seq),
                        Outcome::Refused(code) => panic!("rejected: {code}"),
                        Outcome::Done | Outcome::Reserved { .. } => {}
                    }
                }
            }
            Response::Refused { .. } | Response::OpenRefused { .. } | Response::Resend { .. } => panic!("{response:?}"),
            _ => {}
        }
    }

    fn read(&self, request: ReadRequest) -> ReadResponse {
        let load = |&EventRef { position, seq, index, part, .. }: &EventRef| FoundEvent {
            position,
            seq,
            part,
            entry: self.log[&index].clone(),
        };
        match request {
            ReadRequest::Items { token, room, from: ReadFrom::Position(start), bytes_max } => {
                // Assume 64 bytes per event, about the size of a short command.
                let events =
                    self.events[&room][start.0 as usize - 1..].iter().take(bytes_max.div_ceil(64)).map(load).collect();
                ReadResponse::Items { token, room, start, before: Seq(0), items: events }
            }
            ReadRequest::Links { token, query } => {
                let result = match *query {
                    LinkQuery::Edits { .. } => LinkResult::Edits(Vec::new()),
                    LinkQuery::Target { room, sought: Sought::Number(seq) | Sought::Version(seq, _), .. } => {
                        let message = self.events[&room].iter().rfind(|event| event.seq == seq);
                        LinkResult::Target(message.map(load).map(single_target))
                    }
                    LinkQuery::Thread { message, .. } => new_thread(message),
                    LinkQuery::Target { .. } => LinkResult::Target(None),
                    LinkQuery::Text { room, position } => {
                        LinkResult::Text(self.events[&room].get(position.0 as usize - 1).map(load))
                    }
                    other => panic!("{other:?}"),
                };
                ReadResponse::Links { token, result: result.into() }
            }
            ReadRequest::Search { token, .. } => {
                let hits = self.events[&self.message.0].iter().rev().take(limits::SEARCH_HITS);
                ReadResponse::Found { token, found: hits.map(|event| (event.room, load(event))).collect(), next: None }
            }
            other => panic!("{other:?}"),
        }
    }
}

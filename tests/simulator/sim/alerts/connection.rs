//! A client connection that bypasses the codecs, which the authorization mix covers.

use syncnet::model::{KeySecret, Request, Response};
use syncnet::node::Input;
use syncnet::protocol::wire::frame::{Split, split};
use syncnet::protocol::{Codec, native};
use syncnet::types::{ConnId, LogIndex, Origin, Span};

use crate::sim::server::Arrival;
use crate::sim::world::World;

/// A response that the workload has not handled yet.
pub struct Received {
    pub conn: ConnId,
    pub response: Response,
    /// The range of applied positions during which the server produced the response.
    pub applied: (LogIndex, LogIndex),
}

#[derive(Clone, Copy, Debug)]
pub struct Connection {
    pub id: ConnId,
    pub server: usize,
    incarnation: u64,
}

impl Connection {
    pub fn open(world: &mut World, server: usize, key: KeySecret) -> Connection {
        Connection::open_as(Codec::Native(native::VERSIONS.1), world, server, key)
    }

    pub fn open_as(codec: Codec, world: &mut World, server: usize, key: KeySecret) -> Connection {
        world.conn_count += 1;
        let (id, incarnation) = (ConnId(world.conn_count), world.servers[server].incarnation);
        let connection = Connection { id, server, incarnation };
        connection.input(world, Input::ClientCame(id, codec, Origin(0)));
        connection.send(world, Request::Identify { key });
        connection
    }

    pub fn is_open(self, world: &World) -> bool {
        let server = &world.servers[self.server];
        server.process.is_some() && server.incarnation == self.incarnation
    }

    fn input(self, world: &mut World, input: Input) {
        if self.is_open(world) {
            world.arrive(self.server, Arrival::Input(input));
        }
    }

    pub fn send(self, world: &mut World, request: Request) {
        self.input(world, Input::Client(self.id, request));
    }

    pub fn close(self, world: &mut World) {
        self.input(world, Input::ClientGone(self.id));
    }

    /// Sends a request and runs the world until it has a response. Discards all other responses.
    pub fn call(self, world: &mut World, request: Request) -> Result<Response, String> {
        let description = format!("{request:?}");
        self.send(world, request);
        for _ in 0..200 {
            world.run_for(Span::from_ms(50));
            let own = world.take_responses().into_iter().filter(|received| received.conn == self.id);
            let is_reply = |response: &Response| !matches!(response, Response::Welcome { .. } | Response::Room { .. });
            if let Some(response) = own.map(|received| received.response).find(is_reply) {
                return Ok(response);
            }
        }
        Err(format!("no response to {description}"))
    }
}

impl World {
    /// Queues a server's response if the mix uses these connections.
    pub fn queue_response(&mut self, at: usize, conn: ConnId, response: &Response) {
        let applied = (self.servers[at].applied_before_iteration.min(self.applied(at)), self.applied(at));
        if let Some(responses) = &mut self.responses {
            responses.push(Received { conn, response: response.clone(), applied });
        }
    }

    /// Queues the events of a connection's subscriptions like responses.
    pub fn queue_deliveries(&mut self, at: usize, conn: ConnId) {
        while self.responses.is_some()
            && !self.conns.contains_key(&conn.0)
            && let Some(process) = &mut self.servers[at].process
            && let Some(bytes) = process.node.next_delivery(conn).map(<[u8]>::to_vec)
        {
            process.node.consume_delivery(conn, bytes.len());
            let mut rest = &bytes[..];
            while let Split::Complete { body, consumed } = split(rest, usize::MAX) {
                let response =
                    native::decode_response(native::VERSIONS.1, body).expect("a valid frame").into_response();
                response.iter().for_each(|response| self.queue_response(at, conn, response));
                rest = &rest[consumed..];
            }
        }
    }

    pub fn take_responses(&mut self) -> Vec<Received> {
        self.responses.replace(Vec::new()).unwrap_or_default()
    }
}

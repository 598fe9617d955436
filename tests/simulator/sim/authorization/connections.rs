//! The server side of the workload's connections. Like the real event loop, it passes data between sockets, codecs and
//! the node.

use std::net::IpAddr;
use std::sync::{Arc, LazyLock};

use syncnet::config::Secret;
use syncnet::internals::{submit_http_operation, submit_http_post};
use syncnet::model::Response;
use syncnet::node::{Input, Node};
use syncnet::protocol::{ClientMessage, ClientProtocol, DecodeResult, http, native};
use syncnet::types::{ConnId, Origin};

use super::client::{Client, Protocol};
use super::model::Credential;
use super::workload::CLUSTER_TOKEN;
use crate::sim::world::World;

static ACCESS: LazyLock<Arc<http::HttpAccess>> = LazyLock::new(|| {
    let tokens = http::Tokens(vec![Secret(CLUSTER_TOKEN.into())]);
    Arc::new(http::HttpAccess { tokens, has_remote_page: true, ..http::HttpAccess::default() })
});

pub struct Connection {
    pub client: Client,
    pub server: usize,
    /// The incarnation of the server process that accepted the connection.
    pub life: u64,
    pub address: IpAddr,
    /// Whether the client has started an HTTP stream, after which it sends no more requests.
    pub is_streaming: bool,
    /// Whether either side has closed the connection. The server still processes data that the client has already sent.
    pub is_closing: bool,
    pub conversation: ClientProtocol,
}

pub fn accept(node: &Node, protocol: Protocol, address: IpAddr) -> ClientProtocol {
    if protocol == Protocol::Native {
        return ClientProtocol::Native(native::NativeProtocol::default());
    }
    ClientProtocol::Web(
        http::HttpProtocol::new(Arc::clone(&ACCESS), (address, Origin::of(address)), node.auth()).into(),
    )
}

impl World {
    fn connection(&mut self, id: ConnId) -> Option<&mut Connection> {
        self.authorization.as_mut()?.connections.get_mut(&id)
    }

    fn connections_at(&self, at: usize) -> Vec<ConnId> {
        let all = self.authorization.iter().flat_map(|it| &it.connections);
        all.filter(|(_, it)| it.server == at && it.life == self.servers[at].incarnation).map(|(id, _)| *id).collect()
    }

    /// Passes the requests of the workload's connections to the node, and removes closed connections.
    pub fn read_workload(&mut self, at: usize) {
        for id in self.connections_at(at) {
            self.update_http_auth(at, id);
            while self.read_request(at, id).is_some() {}
            if self.connection(id).is_some_and(|it| it.is_closing || it.conversation.is_finished()) {
                self.authorization().connections.remove(&id);
                self.step(at, Input::ClientGone(id));
            }
        }
    }

    fn update_http_auth(&mut self, at: usize, id: ConnId) {
        if let Some(auth) = self.servers[at].node().map(Node::auth)
            && let Some(Connection { conversation: ClientProtocol::Web(http), .. }) = self.connection(id)
            && http.reconfigure(Arc::clone(&ACCESS), auth).is_err()
        {
            self.close_workload(id);
        }
    }

    fn read_request(&mut self, at: usize, id: ConnId) -> Option<()> {
        let now = self.servers[at].clock.now(self.now);
        let connection =
            self.connection(id).filter(|it| !it.client.sent.is_empty() || it.conversation.has_pending())?;
        let (input, origin) = (connection.client.sent.clone(), Origin::of(connection.address));
        let mut output = Vec::new();
        let (request, consumed) = match connection.conversation.next(&input, now.wall_ms, &mut output) {
            DecodeResult::Complete(request, consumed) => (request, consumed),
            DecodeResult::Incomplete | DecodeResult::Busy => return None,
            DecodeResult::Invalid(text) => panic!("the server cannot parse a request: {text}"),
        };
        connection.client.sent.drain(..consumed);
        self.send_to_client(id, &output, false);
        match request {
            Some(ClientMessage::Hello(codec)) => {
                self.step(at, Input::ClientCame(id, codec, origin));
                if self.connection(id)?.client.sender.credentials.contains(&Credential::SecretProof) {
                    self.step(at, Input::SecretProved(id));
                }
            }
            Some(ClientMessage::Ask(ask)) => self.step(at, Input::Client(id, ask)),
            Some(ClientMessage::Act(_, bytes)) => self.submit_encoded_operation(at, id.0, &bytes),
            Some(ClientMessage::Post(posting)) => {
                let process = self.servers[at].process.as_mut()?;
                submit_http_post(&mut process.proxy_sessions, now.tick, id, *posting, &process.node);
            }
            Some(ClientMessage::Submit(submission)) => {
                let process = self.servers[at].process.as_mut()?;
                submit_http_operation(&mut process.proxy_sessions, now.tick, id, *submission, &process.node);
            }
            Some(other) => panic!("the workload did not request {other:?}"),
            None => {}
        }
        Some(())
    }

    /// Encodes a response, if the connection belongs to the workload.
    pub fn answer_workload(&mut self, id: ConnId, response: &Response) {
        let Some(connection) = self.connection(id) else { return };
        let (at, mut output) = (connection.server, Vec::new());
        connection.conversation.write_response(response, &mut output);
        if connection.client.protocol == Protocol::Http {
            self.coverage.add("HTTP requests accepted", u64::from(output.starts_with(b"HTTP/1.1 200")));
            self.wake_server(at);
        }
        self.send_to_client(id, &output, false);
    }

    pub fn close_workload(&mut self, id: ConnId) {
        let Some(connection) = self.connection(id) else { return };
        connection.is_closing = true;
        connection.client.sent.clear();
        let at = connection.server;
        self.wake_server(at);
    }

    /// Sends the events of subscribed rooms, if the connection belongs to the workload.
    pub fn stream_to_workload(&mut self, at: usize, id: ConnId) {
        self.update_http_auth(at, id);
        while self.connection(id).is_some_and(|it| !it.is_closing && !it.conversation.is_finished())
            && let Some(process) = &mut self.servers[at].process
            && let Some(bytes) = process.node.next_delivery(id).map(<[u8]>::to_vec)
        {
            process.node.consume_delivery(id, bytes.len());
            self.send_to_client(id, &bytes, true);
        }
    }

    fn send_to_client(&mut self, id: ConnId, bytes: &[u8], is_streamed: bool) -> Option<()> {
        let at = self.connection(id)?.server;
        let (applied, time_ms) = (self.applied(at), self.servers[at].clock.now(self.now).wall_ms);
        let since = if is_streamed { applied } else { self.servers[at].applied_before_iteration.min(applied) };
        let heard_auth = self.authorization().heard_auth(at);
        let client = &mut self.connection(id)?.client;
        let counter = match client.protocol {
            Protocol::Native => "reads over the native protocol",
            Protocol::WebSocket => "reads over WebSocket",
            Protocol::Http if client.is_download => "downloads over HTTP",
            Protocol::Http if is_streamed => "reads over HTTP",
            // Other HTTP responses only echo the request.
            Protocol::Http => return None,
        };
        let reads = client.receive(bytes, (since, applied), time_ms, heard_auth);
        self.coverage.add(counter, reads.len() as u64);
        self.authorization().checker.requests.flows.extend(reads.iter().filter_map(super::identities::started_flow));
        self.authorization().checker.requests.offers.extend(reads.iter().filter_map(super::identities::offered_link));
        self.authorization().reads.extend(reads.into_iter().map(|read| (id, read)));
        Some(())
    }
}

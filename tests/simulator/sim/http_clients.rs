//! Clients without an outbox, such as a script that uses `curl`. They post through a server's proxy session. Until a
//! post is acknowledged, they retry it on a random server with the same idempotency key. Each message must be stored
//! exactly once and in order.

use syncnet::client::core::proxy_session::{ProxyAction, ProxyMessage};
use syncnet::model::{IdempotencyKey, KeySecret, Notice, Outcome, Response};
use syncnet::node::Input;
use syncnet::types::{ConnId, Origin, Position, RoomId, Span};
use syncnet::util::rng::Rng;

use super::plan::{Delay, server_id};
use super::world::{SimEvent, World};

/// The client's response timeout. It can be longer or shorter than the proxy session's timeout.
const RESPONSE_TIMEOUT: Delay = Delay::new(500_000, 9_000_000);
/// The pause after a response.
const PAUSE: Delay = Delay::new(10_000, 1_500_000);

/// A client without an outbox.
pub struct HttpClient {
    rng: Rng,
    /// The number of the current message.
    number: u64,
    /// The connection on which a response is expected. Responses on other connections are stale.
    pending: Option<ConnId>,
    /// Incremented on every request and response, to invalidate timers scheduled earlier.
    generation: u64,
    /// The position of the last acknowledged message.
    last: Option<(RoomId, Position)>,
}

impl World {
    /// Starts `count` clients, each with its own RNG.
    pub fn start_http_clients(&mut self, count: usize) {
        for at in 0..count {
            let rng = Rng::new(self.plan.seed ^ 0xCA11 ^ (at as u64) << 32);
            self.http_clients.push(HttpClient { rng, number: 1, pending: None, generation: 0, last: None });
            self.schedule_after(Span::from_ms(500), SimEvent::HttpRequest { client: at, generation: 0 });
        }
    }

    /// Sends the current message to a random server, for the first time or as a retry.
    pub fn send_http_request(&mut self, at: usize, generation: u64) {
        let machines = self.in_service();
        let client = &mut self.http_clients[at];
        // After fault injection ends, only finish the message in progress.
        if client.generation != generation || (!self.faults_active && client.pending.is_none()) {
            return;
        }
        client.generation += 1;
        self.conn_count += 1;
        let conn = ConnId(self.conn_count);
        client.pending = Some(conn);
        let server = *client.rng.pick(&machines).expect("a machine in service");
        let running = self.servers[server].process.is_some();
        let wait = if running { RESPONSE_TIMEOUT } else { PAUSE }.draw(&mut client.rng);
        let (next, posting) = (SimEvent::HttpRequest { client: at, generation: client.generation }, client.posting(at));
        let is_presented = client.number.is_multiple_of(3);
        self.schedule_after(wait, next);
        self.coverage.increment("HTTP messages submitted");
        self.log_trace(|| format!("HTTP client {at} sends to {}: {}", server_id(server), posting.notice.text));
        let now = self.servers[server].clock.now(self.now).tick;
        if let Some(process) = &mut self.servers[server].process {
            if is_presented {
                syncnet::internals::post_presented(&mut process.proxy_sessions, now, conn, posting);
            } else {
                process.proxy_sessions.post(now, conn, posting);
            }
            self.wake_server(server);
        }
    }

    /// Drives a server's proxy sessions.
    pub fn drive_proxy_sessions(&mut self, at: usize) {
        loop {
            let now = self.servers[at].clock.now(self.now).tick;
            let Some(process) = &mut self.servers[at].process else { return };
            process.proxy_sessions.timer(now);
            let Some((which, output)) = process.proxy_sessions.poll() else { return };
            match output {
                ProxyAction::Connect(origin) => {
                    self.conn_count += 1;
                    let conn = ConnId(self.conn_count);
                    process.proxy_sessions.connected(now, which, conn);
                    self.step(at, Input::AgentCame(conn, origin));
                }
                ProxyAction::Ask(conn, request) => self.step(at, Input::Client(conn, request)),
                ProxyAction::Disconnect(conn) => self.step(at, Input::ClientGone(conn)),
                ProxyAction::Tell(requester, response) if self.authorization.is_some() => {
                    self.answer_workload(requester, &response)
                }
                ProxyAction::Tell(requester, response) if self.responses.is_some() => {
                    self.queue_response(at, requester, &response)
                }
                ProxyAction::Tell(requester, response) => {
                    let delay = self.plan.client.draw(&mut Rng::new(requester.0));
                    self.schedule_after(delay, SimEvent::HttpResponse { requester, answer: response });
                }
            }
            self.drain(at);
        }
    }

    /// Handles a response to an HTTP client.
    pub fn on_http_response(&mut self, requester: ConnId, response: &Response) {
        let Some(at) = self.http_clients.iter().position(|client| client.pending == Some(requester)) else {
            return self.coverage.increment("late HTTP responses");
        };
        self.log_trace(|| format!("HTTP client {at} receives {response:?}"));
        let outcome = match response {
            Response::Acks(acks) => acks.first().map(|ack| ack.outcome.clone()),
            _ => None,
        };
        let client = &mut self.http_clients[at];
        match outcome {
            Some(outcome @ Outcome::Posted { room, position, .. }) => {
                let text = client.posting(at).notice.plain();
                let is_next = client.last.is_none_or(|last| last.0 == room && last.1 < position);
                (client.pending, client.last) = (None, Some((room, position)));
                client.number += 1;
                self.coverage.increment("HTTP messages acknowledged");
                let result = self.oracle.acknowledged_by_key(&text, &outcome);
                self.check(result);
                if !is_next {
                    self.fail(format!("\"{text}\" was acknowledged at {position}, before an earlier message"));
                }
            }
            Some(other) => self.fail(format!("HTTP client {at} received unexpected outcome {other:?}")),
            None => self.coverage.increment("HTTP requests without an outcome"),
        }
        let client = &mut self.http_clients[at];
        client.generation += 1;
        let (pause, next) =
            (PAUSE.draw(&mut client.rng), SimEvent::HttpRequest { client: at, generation: client.generation });
        self.schedule_after(pause, next);
    }

    /// Returns true if no HTTP client is waiting for a response.
    pub fn http_clients_are_idle(&self) -> bool {
        self.http_clients.iter().all(|client| client.pending.is_none())
    }
}

impl HttpClient {
    fn posting(&self, at: usize) -> ProxyMessage {
        let mut key = [0xCA; 16];
        key[..8].copy_from_slice(&self.number.to_le_bytes());
        key[8] = at as u8;
        let text = format!("caller {at} says {}", self.number).into();
        // Every other message is a notice, which an older server may not support.
        let title = if self.number.is_multiple_of(2) { "news" } else { "" }.into();
        let notice = Notice { title, text, ..Notice::default() };
        // All HTTP clients share one proxy session.
        ProxyMessage {
            report: None,
            author: "web",
            room: "calls".to_string(),
            notice,
            dedup: Some(IdempotencyKey(key)),
            key: KeySecret::default(),
            origin: Origin(0),
        }
    }
}

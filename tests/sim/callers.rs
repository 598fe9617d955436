//! Clients without an outbox, such as a script that uses `curl`. They post through a server's proxy session. Until a
//! post is acknowledged, they retry it on a random server with the same idempotency key. Each message must be stored
//! exactly once and in order.

use syncnet::agent::resident::{AgentWish, Posting};
use syncnet::node::Input;
use syncnet::rng::Rng;
use syncnet::talk::{Answer, DedupKey, KeySecret, Notice, Outcome};
use syncnet::types::{ConnId, Origin, Position, RoomId, Span};

use super::plan::{Delay, server_id};
use super::world::{Happening, World};

/// The client's response timeout. May be longer or shorter than that of the proxy session.
const PATIENCE: Delay = Delay::new(500_000, 9_000_000);
/// The pause after a response.
const REST: Delay = Delay::new(10_000, 1_500_000);

/// A client without an outbox.
pub struct Caller {
    rng: Rng,
    /// The number of the current message.
    number: u64,
    /// The connection on which a response is expected. Responses on other connections are stale.
    asked: Option<ConnId>,
    /// Incremented on every request and response, to invalidate timers scheduled earlier.
    turn: u64,
    /// The position of the last acknowledged message.
    last: Option<(RoomId, Position)>,
}

impl World {
    /// Starts `count` clients, each with its own RNG.
    pub fn callers_arrive(&mut self, count: usize) {
        for at in 0..count {
            let rng = Rng::new(self.plan.seed ^ 0xCA11 ^ (at as u64) << 32);
            self.callers.push(Caller { rng, number: 1, asked: None, turn: 0, last: None });
            self.later(Span::from_ms(500), Happening::Call { caller: at, turn: 0 });
        }
    }

    /// Sends the current message to a random server, for the first time or as a retry.
    pub fn call(&mut self, at: usize, turn: u64) {
        let caller = &mut self.callers[at];
        // After fault injection ends, only finish the message in progress.
        if caller.turn != turn || (!self.storm && caller.asked.is_none()) {
            return;
        }
        caller.turn += 1;
        self.conns_made += 1;
        let conn = ConnId(self.conns_made);
        caller.asked = Some(conn);
        let server = caller.rng.below(self.servers.len() as u64) as usize;
        let running = self.servers[server].process.is_some();
        let wait = if running { PATIENCE } else { REST }.draw(&mut caller.rng);
        let (next, posting) = (Happening::Call { caller: at, turn: caller.turn }, caller.posting(at));
        self.later(wait, next);
        self.counts.one("messages of callers");
        self.say(|| format!("HTTP client {at} sends to {}: {}", server_id(server), posting.notice.text));
        let now = self.servers[server].clock.now(self.now).tick;
        if let Some(process) = &mut self.servers[server].process {
            process.agents.post(now, conn, posting);
            self.wake_server(server);
        }
    }

    /// Drives a server's proxy sessions.
    pub fn serve_agents(&mut self, at: usize) {
        loop {
            let now = self.servers[at].clock.now(self.now).tick;
            let Some(process) = &mut self.servers[at].process else { return };
            process.agents.timer(now);
            let Some((which, wish)) = process.agents.poll() else { return };
            match wish {
                AgentWish::Connect(origin) => {
                    self.conns_made += 1;
                    let conn = ConnId(self.conns_made);
                    process.agents.connected(now, which, conn);
                    self.step(at, Input::AgentCame(conn, origin));
                }
                AgentWish::Ask(conn, ask) => self.step(at, Input::Client(conn, ask)),
                AgentWish::Disconnect(conn) => self.step(at, Input::ClientGone(conn)),
                AgentWish::Tell(asker, answer) if self.authorization.is_some() => self.answer_workload(asker, &answer),
                AgentWish::Tell(asker, answer) => {
                    let way = self.plan.client.draw(&mut Rng::new(asker.0));
                    self.later(way, Happening::Told { asker, answer });
                }
            }
            self.drain(at);
        }
    }

    /// Handles a response to an HTTP client.
    pub fn caller_hears(&mut self, asker: ConnId, answer: &Answer) {
        let Some(at) = self.callers.iter().position(|caller| caller.asked == Some(asker)) else {
            return self.counts.one("answers that came too late for callers");
        };
        self.say(|| format!("HTTP client {at} receives {answer:?}"));
        let outcome = match answer {
            Answer::Acks(acks) => acks.first().map(|ack| ack.outcome.clone()),
            _ => None,
        };
        let caller = &mut self.callers[at];
        match outcome {
            Some(outcome @ Outcome::Posted { room, position, .. }) => {
                let text = caller.posting(at).notice.plain();
                let is_next = caller.last.is_none_or(|last| last.0 == room && last.1 < position);
                (caller.asked, caller.last) = (None, Some((room, position)));
                caller.number += 1;
                self.counts.one("messages of callers acknowledged");
                let result = self.oracle.acknowledged_by_key(&text, &outcome);
                self.check(result);
                if !is_next {
                    self.fail(format!("\"{text}\" was acknowledged at {position}, before an earlier message"));
                }
            }
            Some(other) => self.fail(format!("HTTP client {at} received unexpected outcome {other:?}")),
            None => self.counts.one("callers that were put off"),
        }
        let caller = &mut self.callers[at];
        caller.turn += 1;
        let (rest, next) = (REST.draw(&mut caller.rng), Happening::Call { caller: at, turn: caller.turn });
        self.later(rest, next);
    }

    /// Returns true if no HTTP client is waiting for a response.
    pub fn callers_are_served(&self) -> bool {
        self.callers.iter().all(|caller| caller.asked.is_none())
    }
}

impl Caller {
    fn posting(&self, at: usize) -> Posting {
        let mut key = [0xCA; 16];
        key[..8].copy_from_slice(&self.number.to_le_bytes());
        key[8] = at as u8;
        let text = format!("caller {at} says {}", self.number).into();
        // Every second message is a notice, which an older server may not support.
        let title = if self.number.is_multiple_of(2) { "news" } else { "" }.into();
        let notice = Notice { title, text, ..Notice::default() };
        // All HTTP clients share one proxy session.
        Posting {
            author: "web",
            room: "calls".to_string(),
            notice,
            dedup: Some(DedupKey(key)),
            key: KeySecret::default(),
            origin: Origin(0),
        }
    }
}

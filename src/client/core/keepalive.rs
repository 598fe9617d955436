//! Detects unresponsive servers. An open connection is not enough, because a suspended process keeps its connections
//! open. Only received data proves that the server is alive.

use crate::limits;
use crate::types::{Span, Tick};

/// What the client expects from the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Expectation {
    /// The client is not waiting for anything, so it sends no pings.
    Nothing,
    /// Events may arrive at any time, for example because the client is subscribed to a room.
    Events,
    /// A response is due. The client sends a ping if it receives nothing for this long.
    Response(Span),
}

/// The keepalive state of a connection.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Keepalive {
    last_received: Tick,
    pinged: Option<Tick>,
    paused: bool,
    /// What the pong timeout adds for a slow link.
    pub(super) allowance: Span,
}

/// The result of a keepalive check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Liveness {
    /// No action is needed yet.
    Alive,
    /// Send a ping now.
    Ping,
    /// The server is not responding.
    Dead,
}

impl Keepalive {
    /// Creates the state for a connection that has just received data.
    #[must_use]
    pub fn new(now: Tick) -> Keepalive {
        Keepalive { last_received: now, ..Keepalive::default() }
    }

    /// Records that data arrived from the server.
    pub fn on_received(&mut self, now: Tick) {
        self.last_received = now;
        self.pinged = None;
    }

    /// Restarts the silence timer when a new request is made, unless a response or pong was already due. The time that
    /// the connection spent idle says nothing about the server.
    pub fn on_request(&mut self, now: Tick, expected: Expectation) {
        if !matches!(expected, Expectation::Response(_)) && self.pinged.is_none() {
            self.last_received = now;
        }
    }

    /// Pauses (`true`) or resumes (`false`) the checks. They must be paused while the client is not reading from the
    /// connection, or a healthy server would appear silent.
    pub fn set_paused(&mut self, now: Tick, paused: bool) {
        self.paused = paused;
        self.on_received(now);
    }

    /// Returns when the next check is due.
    #[must_use]
    pub fn deadline(&self, expect: Expectation) -> Option<Tick> {
        if self.paused {
            return None;
        }
        match (self.pinged, expect) {
            (Some(pinged), _) => Some(pinged.after(limits::CLIENT_PONG_TIMEOUT).after(self.allowance)),
            (None, Expectation::Nothing) => None,
            (None, Expectation::Events) => Some(self.last_received.after(limits::CLIENT_IDLE_PING)),
            (None, Expectation::Response(silence)) => Some(self.last_received.after(silence)),
        }
    }

    /// Returns the action to take now. If it is `Ping`, the caller must send one, because the pong timeout starts now.
    pub fn check(&mut self, now: Tick, expect: Expectation) -> Liveness {
        match self.deadline(expect) {
            Some(deadline) if deadline <= now && self.pinged.is_some() => Liveness::Dead,
            Some(deadline) if deadline <= now => {
                self.pinged = Some(now);
                Liveness::Ping
            }
            _ => Liveness::Alive,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RESPONSE: Expectation = Expectation::Response(limits::CLIENT_SILENCE);

    #[test]
    fn detects_a_hung_server_while_a_response_is_due() {
        let mut keepalive = Keepalive::new(Tick(0));
        let ping = Tick(0).after(limits::CLIENT_SILENCE);
        assert_eq!(keepalive.check(ping, RESPONSE), Liveness::Ping);
        assert_eq!(keepalive.check(ping, RESPONSE), Liveness::Alive);
        assert_eq!(keepalive.check(ping.after(limits::CLIENT_PONG_TIMEOUT), RESPONSE), Liveness::Dead);
    }

    #[test]
    fn paused_connection_is_not_declared_dead() {
        let mut keepalive = Keepalive::new(Tick(0));
        keepalive.check(Tick::from_ms(60_000), Expectation::Events);
        keepalive.set_paused(Tick::from_ms(60_000), true);
        assert_eq!(keepalive.check(Tick::from_ms(900_000), RESPONSE), Liveness::Alive);
        keepalive.set_paused(Tick::from_ms(900_000), false);
        assert_eq!(keepalive.check(Tick::from_ms(900_001), RESPONSE), Liveness::Alive);
    }

    #[test]
    fn does_not_ping_when_nothing_is_expected() {
        let mut keepalive = Keepalive::new(Tick(0));
        assert_eq!(keepalive.deadline(Expectation::Nothing), None);
        assert_eq!(keepalive.check(Tick::from_ms(900_000), Expectation::Nothing), Liveness::Alive);
    }
}

//! Detects whether the server is alive. A suspended process keeps its connections open, so only a response proves that
//! it is.

use crate::limits;
use crate::types::{Span, Tick};

/// What the client expects from the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Expect {
    /// Nothing.
    Nothing,
    /// Events at some point, for example because it subscribes to a room.
    News,
    /// A response. After this much silence the client sends a ping.
    Answer(Span),
}

/// The keepalive state of a connection.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Pulse {
    heard: Tick,
    pinged: Option<Tick>,
    held: bool,
}

/// The result of a keepalive check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Life {
    /// No action is needed yet.
    Well,
    /// Send a ping now.
    Ping,
    /// The server is not responding.
    Dead,
}

impl Pulse {
    /// Creates the state for a connection that has just received data.
    #[must_use]
    pub fn new(now: Tick) -> Pulse {
        Pulse { heard: now, pinged: None, held: false }
    }

    /// Records that data arrived from the server.
    pub fn heard(&mut self, now: Tick) {
        self.heard = now;
        self.pinged = None;
    }

    /// Restarts the silence timer for a new request. Earlier silence means nothing if no response was expected.
    pub fn asked(&mut self, now: Tick, expected: Expect) {
        if !matches!(expected, Expect::Answer(_)) && self.pinged.is_none() {
            self.heard = now;
        }
    }

    /// Pauses (`true`) or resumes the checks. Silence means nothing while the connection is not read.
    pub fn hold(&mut self, now: Tick, held: bool) {
        self.held = held;
        self.heard(now);
    }

    /// Returns when the next check is due.
    #[must_use]
    pub fn deadline(&self, expect: Expect) -> Option<Tick> {
        if self.held {
            return None;
        }
        match (self.pinged, expect) {
            (Some(pinged), _) => Some(pinged.after(limits::CLIENT_PONG_TIMEOUT)),
            (None, Expect::Nothing) => None,
            (None, Expect::News) => Some(self.heard.after(limits::CLIENT_IDLE_PING)),
            (None, Expect::Answer(silence)) => Some(self.heard.after(silence)),
        }
    }

    /// Returns what to do now. A returned ping counts as sent.
    pub fn check(&mut self, now: Tick, expect: Expect) -> Life {
        match self.deadline(expect) {
            Some(deadline) if deadline <= now && self.pinged.is_some() => Life::Dead,
            Some(deadline) if deadline <= now => {
                self.pinged = Some(now);
                Life::Ping
            }
            _ => Life::Well,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANSWER: Expect = Expect::Answer(limits::CLIENT_SILENCE);

    #[test]
    fn detects_a_hung_server_while_a_response_is_due() {
        let mut pulse = Pulse::new(Tick(0));
        let ping = Tick(0).after(limits::CLIENT_SILENCE);
        assert_eq!(pulse.check(ping, ANSWER), Life::Ping);
        assert_eq!(pulse.check(ping, ANSWER), Life::Well);
        assert_eq!(pulse.check(ping.after(limits::CLIENT_PONG_TIMEOUT), ANSWER), Life::Dead);
    }

    #[test]
    fn paused_connection_is_not_declared_dead() {
        let mut pulse = Pulse::new(Tick(0));
        pulse.check(Tick::from_ms(60_000), Expect::News);
        pulse.hold(Tick::from_ms(60_000), true);
        assert_eq!(pulse.check(Tick::from_ms(900_000), ANSWER), Life::Well);
        pulse.hold(Tick::from_ms(900_000), false);
        assert_eq!(pulse.check(Tick::from_ms(900_001), ANSWER), Life::Well);
    }

    #[test]
    fn does_not_ping_when_nothing_is_expected() {
        let mut pulse = Pulse::new(Tick(0));
        assert_eq!(pulse.deadline(Expect::Nothing), None);
        assert_eq!(pulse.check(Tick::from_ms(900_000), Expect::Nothing), Life::Well);
    }
}

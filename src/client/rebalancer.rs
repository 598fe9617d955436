//! Returns a long-lived client to its first choice of server, so that restarts do not leave all clients on a few servers.
//!
//! The client checks that server at random times, on a second connection. Only the last check sends a credential, and its
//! connection replaces the current one.

use super::core::dialing::FirstChoice;
use super::dialer::{DialEvent, Dialer, Winner};
use crate::limits;
use crate::model::{Request, Response};
use crate::types::{ServerId, Span, Tick};
use crate::util::rng::Rng;

enum Stage {
    /// The client is at its first choice, or has no working connection.
    Inactive,
    Waiting,
    Dialing,
    /// The server was asked for the id of its cluster at this time.
    Verifying(Box<Winner>, Tick),
    /// The server has been sent the key.
    Authenticating(Box<Winner>),
    /// Waiting for a moment without outstanding requests.
    Ready(Box<Winner>),
}

pub(super) struct Rebalancer {
    stage: Stage,
    /// When the next check starts, or the current one fails.
    deadline: Tick,
    /// The number of consecutive checks that the server has passed.
    passed: u32,
    rng: Rng,
}

impl Rebalancer {
    pub fn new(rng: Rng) -> Rebalancer {
        Rebalancer { stage: Stage::Inactive, deadline: Tick(0), passed: 0, rng }
    }

    pub fn deadline(&self) -> Option<Tick> {
        (!matches!(self.stage, Stage::Inactive)).then_some(self.deadline)
    }

    pub fn cancel(&mut self, dialer: &mut Dialer) {
        (self.stage, self.passed) = (Stage::Inactive, 0);
        dialer.cancel();
    }

    /// Advances the checks. Returns the new connection when it is time to move.
    pub fn advance(
        &mut self,
        now: Tick,
        dialer: &mut Dialer,
        choice: &FirstChoice,
        is_idle: bool,
    ) -> Option<Box<Winner>> {
        loop {
            self.stage = match std::mem::replace(&mut self.stage, Stage::Inactive) {
                Stage::Inactive => self.wait(now, 0),
                Stage::Waiting if now >= self.deadline => {
                    self.deadline = now.after(limits::CLIENT_REBALANCE_CHECK_TIMEOUT);
                    dialer.dial(now, choice.server.clone());
                    Stage::Dialing
                }
                _ if now >= self.deadline => self.wait(now, 0),
                Stage::Dialing => self.await_welcome(now, dialer, choice),
                Stage::Verifying(winner, asked) => self.verify(now, winner, asked, choice),
                Stage::Authenticating(winner) => self.await_authentication(now, winner),
                Stage::Ready(winner) if is_idle => return Some(winner),
                stage @ (Stage::Waiting | Stage::Ready(_)) => stage,
            };
            match self.stage {
                Stage::Ready(_) if is_idle => continue,
                Stage::Waiting => dialer.cancel(),
                _ => {}
            }
            return None;
        }
    }

    fn wait(&mut self, now: Tick, passed: u32) -> Stage {
        let (shortest, longest) = limits::CLIENT_REBALANCE_INTERVAL;
        (self.passed, self.deadline) = (passed, now.after(Span(self.rng.between(shortest.0, longest.0))));
        Stage::Waiting
    }

    fn await_welcome(&mut self, now: Tick, dialer: &mut Dialer, choice: &FirstChoice) -> Stage {
        let is_suitable =
            |it: &Response| matches!(it, Response::Welcome { quorum: true, auth, .. } if *auth == choice.auth);
        match dialer.next_event() {
            None | Some(DialEvent::Accepted(_)) => Stage::Dialing,
            Some(DialEvent::Won(mut winner)) if is_suitable(&winner.welcome) => {
                winner.socket.send(&Request::WatchCluster);
                if winner.socket.flush().is_ok() { Stage::Verifying(winner, now) } else { self.wait(now, 0) }
            }
            Some(_) => self.wait(now, 0),
        }
    }

    fn verify(&mut self, now: Tick, mut winner: Box<Winner>, asked: Tick, choice: &FirstChoice) -> Stage {
        let is_same_cluster = match receive(&mut winner) {
            Ok(None) => return Stage::Verifying(winner, asked),
            Ok(Some(Response::Cluster(info))) => info.id == choice.cluster,
            _ => false,
        };
        let slowest = Span(choice.round_trip.0 + choice.round_trip.0 / 4 + limits::CLIENT_REBALANCE_TOLERANCE.0);
        if !is_same_cluster || winner.round_trip.min(now.since(asked)) > slowest {
            self.wait(now, 0)
        } else if self.passed + 1 < limits::CLIENT_REBALANCE_CHECKS {
            self.wait(now, self.passed + 1)
        } else if let Some(key) = choice.key {
            winner.socket.send(&Request::Identify { key });
            if winner.socket.flush().is_ok() { Stage::Authenticating(winner) } else { self.wait(now, 0) }
        } else {
            Stage::Ready(winner)
        }
    }

    fn await_authentication(&mut self, now: Tick, mut winner: Box<Winner>) -> Stage {
        match receive(&mut winner) {
            Ok(None) => Stage::Authenticating(winner),
            // A server tells its name only to a client that may use it.
            Ok(Some(Response::Welcome { server, quorum: true, .. })) if server != ServerId::UNNAMED => {
                Stage::Ready(winner)
            }
            _ => self.wait(now, 0),
        }
    }
}

fn receive(winner: &mut Winner) -> Result<Option<Response>, String> {
    winner.socket.set_ready(true, true);
    winner.socket.fill();
    winner.socket.next_response()
}

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::net::TcpListener;

    use super::*;
    use crate::client::core::servers::Candidate;
    use crate::model::{AuthMode, ClusterInfo, KeySecret};
    use crate::protocol::native::encode_response;
    use crate::tls::trust::TlsConnector;
    use crate::types::ClusterId;

    /// How the server appears in a check.
    #[derive(Clone, Copy, Debug)]
    struct Check {
        quorum: bool,
        cluster: u64,
        round_trip_ms: u64,
        auth: Option<AuthMode>,
        accepts_key: bool,
    }

    const GOOD: Check =
        Check { quorum: true, cluster: 1, round_trip_ms: 25, auth: Some(AuthMode::Closed), accepts_key: true };

    /// Returns whether a client with a round-trip time of 20 ms moves after the last of the checks.
    fn moves_after(checks: &[Check]) -> bool {
        let (poll, listener) = (mio::Poll::new().unwrap(), TcpListener::bind("127.0.0.1:0").unwrap());
        let waker = mio::Waker::new(poll.registry(), mio::Token(0)).unwrap().into();
        let mut dialer = Dialer::new(poll.registry().try_clone().unwrap(), waker, TlsConnector::off(), String::new());
        let server = Candidate { address: listener.local_addr().unwrap().to_string(), slot: 0 };
        let (auth, key) = (GOOD.auth, Some(KeySecret([1; 32])));
        let choice = FirstChoice { server, cluster: ClusterId(1), auth, key, round_trip: Span::from_ms(20) };
        let (mut rebalancer, mut now) = (Rebalancer::new(Rng::new(1)), Tick(0));
        let mut step = |rebalancer: &mut Rebalancer, now, is_idle| {
            dialer.advance(now);
            rebalancer.advance(now, &mut dialer, &choice, is_idle).is_some()
        };
        step(&mut rebalancer, now, true);
        for &Check { quorum, cluster: id, round_trip_ms: ms, auth, accepts_key } in checks {
            assert!(matches!(rebalancer.stage, Stage::Waiting));
            now = rebalancer.deadline;
            step(&mut rebalancer, now, true);
            let (mut stream, _) = listener.accept().unwrap();
            step(&mut rebalancer, now, true);
            let welcome = |server| {
                let (cluster, servers, leader) = Default::default();
                Response::Welcome { cluster, server, servers, leader, quorum, message_bytes_max: 0, auth }
            };
            let mut bytes = Vec::new();
            encode_response(2, &welcome(ServerId::UNNAMED), &mut bytes);
            encode_response(2, &Response::Cluster(ClusterInfo { id: ClusterId(id), ..Default::default() }), &mut bytes);
            let name = if accepts_key { ServerId::new("server1").unwrap() } else { ServerId::UNNAMED };
            encode_response(2, &welcome(name), &mut bytes);
            stream.write_all(&bytes).unwrap();
            now = now.after(Span::from_ms(ms));
            while matches!(rebalancer.stage, Stage::Dialing) {
                step(&mut rebalancer, now, true);
            }
            now = now.after(Span::from_ms(ms));
            while matches!(rebalancer.stage, Stage::Verifying(..) | Stage::Authenticating(_)) {
                assert!(!step(&mut rebalancer, now, false), "a request is outstanding");
            }
        }
        step(&mut rebalancer, now, true)
    }

    #[test]
    fn moves_only_to_a_server_that_has_been_healthy_and_fast_in_consecutive_checks() {
        assert!(moves_after(&[GOOD; 3]));
        for bad in [
            Check { quorum: false, ..GOOD },
            Check { cluster: 2, ..GOOD },
            Check { round_trip_ms: 80, ..GOOD },
            Check { auth: Some(AuthMode::Open), ..GOOD },
            Check { accepts_key: false, ..GOOD },
        ] {
            assert!(!moves_after(&[GOOD, GOOD, bad, GOOD, GOOD]), "{bad:?}");
            assert!(moves_after(&[GOOD, GOOD, bad, GOOD, GOOD, GOOD]), "{bad:?}");
        }
    }
}

//! The list of servers known to a client, and the choice of which to try next. A round consists of one connection
//! attempt to each server. After losing a working connection, the client starts the first round without delay, so
//! failover takes milliseconds. Later rounds back off exponentially.

use crate::limits;
use crate::model::ServerAddress;
use crate::types::{ServerId, Span};
use crate::util::rng::Rng;

/// A server that the client knows.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct KnownServer {
    address: String,
    /// The id of the server at that address, once it is known.
    id: Option<ServerId>,
}

/// The known servers, and the position in the current round.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ServerList {
    known: Vec<KnownServer>,
    only: bool,
    rng: Rng,
    current: Option<usize>,
    preferred: Option<usize>,
    attempts: usize,
    rounds: u32,
}

impl ServerList {
    /// Starts with the given addresses, in order or shuffled.
    #[must_use]
    pub fn new(addresses: &[String], in_order: bool, only: bool, mut rng: Rng) -> ServerList {
        let mut known: Vec<KnownServer> = Vec::new();
        for address in addresses {
            if known.len() < limits::CLIENT_SERVERS_MAX && !known.iter().any(|k| &k.address == address) {
                known.push(KnownServer { address: address.clone(), id: None });
            }
        }
        if !in_order {
            rng.shuffle(&mut known);
        }
        ServerList { known, only, rng, current: None, preferred: None, attempts: 0, rounds: 0 }
    }

    #[must_use]
    pub fn len(&self) -> usize {
        self.known.len()
    }

    /// Returns the address of the current attempt or connection.
    #[must_use]
    pub fn address(&self) -> &str {
        self.current.and_then(|at| self.known.get(at)).map_or("", |known| &known.address)
    }

    /// Records the id of the current server, and the other servers that it reported.
    pub fn learn(&mut self, server: ServerId, all: &[ServerAddress]) {
        if let Some(known) = self.current.and_then(|at| self.known.get_mut(at)) {
            known.id = Some(server);
        }
        if self.only {
            return;
        }
        let before = self.known.len();
        for other in all {
            self.add(other);
        }
        let added = self.known.get_mut(before..).unwrap_or_default();
        self.rng.shuffle(added);
    }

    fn add(&mut self, other: &ServerAddress) -> Option<usize> {
        // If the server is already known by its ID, keep the existing address. The address that the user gave may be
        // the only one reachable from this machine.
        let same = |known: &KnownServer| known.id == Some(other.id) || known.address == other.address;
        if let Some(at) = self.known.iter().position(same) {
            if let Some(known) = self.known.get_mut(at) {
                known.id = Some(other.id);
            }
            return Some(at);
        }
        if self.only || self.known.len() >= limits::CLIENT_SERVERS_MAX {
            return None;
        }
        self.known.push(KnownServer { address: other.address.clone(), id: Some(other.id) });
        Some(self.known.len() - 1)
    }

    /// Makes `server` the next one to try. Returns false if it is excluded or is already the current server.
    pub fn prefer(&mut self, server: &ServerAddress) -> bool {
        self.preferred = self.add(server).filter(|&at| Some(at) != self.current);
        self.preferred.is_some()
    }

    /// Returns whether the client cannot use `server`, because of `only` or because the list is full.
    pub fn is_excluded(&mut self, server: &ServerAddress) -> bool {
        self.add(server).is_none()
    }

    /// Returns the backoff delay if the round is over. Call it once before each [`ServerList::choose`].
    pub fn backoff(&mut self) -> Option<Span> {
        if self.attempts < self.known.len().max(1) {
            return None;
        }
        self.attempts = 0;
        let longest = limits::CLIENT_BACKOFF_MIN.times(1 << self.rounds.min(16)).min(limits::CLIENT_BACKOFF_MAX);
        self.rounds = self.rounds.saturating_add(1);
        // Add jitter, so that the clients of a failed server do not all reconnect at once.
        Some(Span(self.rng.between(longest.0 / 2, longest.0)))
    }

    /// Returns the address to try now, or `None` if no server is known.
    pub fn choose(&mut self) -> Option<&str> {
        if self.known.is_empty() {
            return None;
        }
        let after = self.current.map_or(0, |at| (at + 1) % self.known.len());
        let at = self.preferred.take().unwrap_or(after);
        self.attempts += 1;
        self.current = Some(at);
        self.known.get(at).map(|known| known.address.as_str())
    }

    /// Resets the backoff, because the current server works.
    pub fn reset_backoff(&mut self) {
        self.attempts = 0;
        self.rounds = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn addresses(list: &[&str]) -> Vec<String> {
        list.iter().map(ToString::to_string).collect()
    }

    fn address(id: &str, address: &str) -> ServerAddress {
        ServerAddress { id: ServerId::new(id).unwrap(), address: address.to_string(), ring: 0, heartbeat_port: 0 }
    }

    #[test]
    fn tries_given_servers_in_order_before_discovered_ones() {
        let mut servers = ServerList::new(&addresses(&["b:1", "a:1"]), true, false, Rng::new(1));
        assert_eq!(servers.choose(), Some("b:1"));
        servers.learn(
            ServerId::new("s2").unwrap(),
            &[address("s1", "a:1"), address("s2", "other:1"), address("s3", "c:1")],
        );
        assert_eq!(servers.len(), 3, "s2 is known under the given address");
        assert_eq!(servers.choose(), Some("a:1"));
        assert_eq!(servers.choose(), Some("c:1"));
        assert_eq!(servers.choose(), Some("b:1"));
    }

    #[test]
    fn only_option_ignores_discovered_servers() {
        let mut servers = ServerList::new(&addresses(&["a:1"]), true, true, Rng::new(1));
        servers.choose();
        servers.learn(ServerId::new("s1").unwrap(), &[address("s3", "c:1")]);
        assert_eq!(servers.len(), 1);
        assert!(!servers.prefer(&address("s3", "c:1")));
    }

    #[test]
    fn backs_off_after_the_first_round_up_to_a_limit() {
        let mut servers = ServerList::new(&addresses(&["a:1", "b:1"]), true, false, Rng::new(1));
        let mut delays = Vec::new();
        for _ in 0..40 {
            if let Some(delay) = servers.backoff() {
                delays.push(delay);
            }
            servers.choose();
        }
        assert_eq!(delays.len(), 19);
        assert!(delays[0] <= limits::CLIENT_BACKOFF_MIN);
        assert!(delays.iter().all(|&delay| delay <= limits::CLIENT_BACKOFF_MAX));
        assert!(delays[18] >= Span(limits::CLIENT_BACKOFF_MAX.0 / 2));
        servers.reset_backoff();
        assert_eq!(servers.backoff(), None);
    }

    #[test]
    fn unordered_servers_are_shuffled_by_the_seed() {
        let all = addresses(&["a:1", "b:1", "c:1"]);
        let first = |seed| ServerList::new(&all, false, false, Rng::new(seed)).choose().map(str::to_string);
        assert!((0..20).any(|seed| first(seed) != first(0)));
        assert_eq!(first(3), first(3));
    }
}

//! The list of servers known to a client, and the choice of which to try next. A round consists of one connection
//! attempt to each server. After losing a working connection, the client starts the first round without delay, so
//! failover takes milliseconds. Later rounds back off exponentially.

use crate::limits;
use crate::model::{ServerAddress, ServerInfo};
use crate::types::{ServerId, Span};
use crate::util::rng::Rng;

/// Identifies an entry of the list.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Candidate {
    pub address: String,
    /// Which of the host name's IP addresses to connect to.
    pub slot: usize,
}

/// An address at which the client expects a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct KnownServer {
    address: String,
    /// Which of the host name's IP addresses this is. A name with several addresses has an entry for each.
    slot: usize,
    /// The id of the server at that address, once it is known.
    id: Option<ServerId>,
    /// Whether `id` comes from a connection to this address, rather than from what another server advertised.
    is_confirmed: bool,
    /// Whether the user gave the address. With mapped ports, only these addresses may be reachable.
    is_given: bool,
    /// Whether the last attempt to connect failed.
    has_failed: bool,
    /// Whether the server that was here has been removed or has moved. The address is tried only if the others fail.
    is_retired: bool,
}

impl KnownServer {
    fn new(address: &str, id: Option<ServerId>, is_given: bool) -> KnownServer {
        let address = address.to_string();
        KnownServer { address, slot: 0, id, is_confirmed: false, is_given, has_failed: false, is_retired: false }
    }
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
    /// The failed attempts that have not been reported, because their host name has further addresses.
    unreported_failures: usize,
    /// Whether a server was found at a given address that it does not advertise. The advertised ones may not work here.
    is_mapped: bool,
    /// Whether a server has redirected the client, which then has no choice.
    is_redirected: bool,
    /// The address that each server advertised in the last [`ServerList::update`].
    advertised: Vec<(ServerId, String)>,
}

impl ServerList {
    /// Starts with the given addresses, in order or shuffled.
    #[must_use]
    pub fn new(addresses: &[String], in_order: bool, only: bool, mut rng: Rng) -> ServerList {
        let mut known: Vec<KnownServer> = Vec::new();
        for address in addresses {
            if known.len() < limits::CLIENT_SERVERS_MAX && !known.iter().any(|k| &k.address == address) {
                known.push(KnownServer::new(address, None, true));
            }
        }
        if !in_order {
            rng.shuffle(&mut known);
        }
        ServerList {
            known,
            only,
            rng,
            current: None,
            preferred: None,
            attempts: 0,
            rounds: 0,
            unreported_failures: 0,
            is_mapped: false,
            is_redirected: false,
            advertised: Vec::new(),
        }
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

    /// Returns which of the IP addresses of [`ServerList::address`] to connect to.
    fn slot(&self) -> usize {
        self.current.and_then(|at| self.known.get(at)).map_or(0, |known| known.slot)
    }

    pub(super) fn current(&self) -> Candidate {
        Candidate { address: self.address().to_string(), slot: self.slot() }
    }

    /// Makes `server` the current one.
    pub(super) fn select(&mut self, server: &Candidate) {
        let at = self.known.iter().position(|known| known.address == server.address && known.slot == server.slot);
        self.current = at.or(self.current);
    }

    /// Returns the server that the client has tried first, unless that is the current one or cannot be used.
    pub(super) fn first_choice(&self) -> Option<Candidate> {
        let first = self.known.iter().find(|known| !known.is_retired)?;
        let is_elsewhere = first.id != self.known.get(self.current?)?.id;
        (is_elsewhere && !self.is_redirected).then(|| Candidate { address: first.address.clone(), slot: first.slot })
    }

    fn slots(&self) -> usize {
        self.known.iter().filter(|known| known.address == self.address()).count()
    }

    /// Records that the current host name has `count` IP addresses. Each counts as a server from now on.
    pub(super) fn set_slots(&mut self, count: usize) {
        let Some((at, current)) = self.current.and_then(|at| Some((at, self.known.get(at)?))) else { return };
        let entry = KnownServer::new(&current.address, None, current.is_given);
        for slot in (self.slots()..count).take(limits::CLIENT_SERVERS_MAX.saturating_sub(self.known.len())) {
            self.known.insert(at + 1, KnownServer { slot, ..entry.clone() });
        }
    }

    /// Records that the current attempt failed. Returns whether the address as a whole counts as unreachable, which takes
    /// a failure for each of its IP addresses.
    pub(super) fn record_failure(&mut self) -> bool {
        if let Some(known) = self.current.and_then(|at| self.known.get_mut(at)) {
            known.has_failed = true;
        }
        let slots = self.slots();
        if slots <= 1 {
            return true;
        }
        self.unreported_failures = (self.unreported_failures + 1) % slots;
        self.unreported_failures == 0
    }

    /// Records the id of the current server, and the other servers that it reported.
    pub fn learn(&mut self, server: ServerId, all: &[ServerAddress]) {
        self.unreported_failures = 0;
        if let Some(known) = self.current.and_then(|at| self.known.get_mut(at)) {
            (known.id, known.is_confirmed, known.has_failed) = (Some(server), true, false);
            if known.is_retired {
                // It may belong to another cluster by now. If not, `update` follows.
                return;
            }
            if known.is_given {
                self.is_mapped |= all.iter().any(|other| other.id == server && other.address != known.address);
                self.forget_advertised(server);
            }
        }
        if self.only {
            return;
        }
        let before = self.known.len();
        for other in all {
            self.add(other.id, &other.address);
        }
        let added = self.known.get_mut(before..).unwrap_or_default();
        self.rng.shuffle(added);
    }

    /// Applies the cluster's current list: forgets removed servers and old addresses, and adds the new ones. Addresses that
    /// the user gave are kept.
    pub(super) fn update(&mut self, members: &[ServerInfo]) {
        let listed = members.iter().map(|member| (member.id, member.address.clone())).collect();
        let before = std::mem::replace(&mut self.advertised, listed);
        for known in &mut self.known {
            let at_address = members.iter().find(|member| member.address == known.address);
            let is_in_place = |id| {
                let now = members.iter().find(|member| member.id == id);
                now.is_some_and(|now| before.iter().all(|(other, address)| *other != id || *address == now.address))
            };
            // A given address need not be advertised. It may be a mapped port.
            let is_valid = known.is_given && known.id.is_none_or(is_in_place);
            if let Some(member) = at_address.filter(|_| !is_valid || known.is_retired) {
                (known.id, known.is_retired) = (Some(member.id), false);
            } else if !is_valid {
                (known.id, known.is_confirmed, known.is_retired) = (None, false, true);
            } else if known.id.is_some() {
                known.is_retired = false;
            }
        }
        for at in (0..self.known.len()).rev() {
            if self.known[at].is_retired && !self.known[at].is_given && Some(at) != self.current {
                self.remove(at);
            }
        }
        for member in members {
            self.add(member.id, &member.address);
        }
    }

    fn remove(&mut self, at: usize) {
        self.known.remove(at);
        self.current = self.current.map(|current| current - usize::from(current > at));
        self.preferred = None;
    }

    /// Removes the advertised address of a server that was found at a given one. Trying it may cost a connect timeout.
    fn forget_advertised(&mut self, server: ServerId) {
        let is_advertised = |known: &KnownServer| !known.is_given && !known.is_confirmed && known.id == Some(server);
        if let Some(at) = self.known.iter().position(is_advertised) {
            self.remove(at);
        }
    }

    fn add(&mut self, id: ServerId, address: &str) -> Option<usize> {
        // If the server is already known by its ID, keep the existing address. The address that the user gave may be
        // the only one reachable from this machine.
        let by_id = self.known.iter().position(|known| known.id == Some(id));
        if let Some(at) = by_id.or_else(|| self.known.iter().position(|known| known.address == address)) {
            if let Some(known) = self.known.get_mut(at).filter(|known| !known.is_confirmed) {
                known.id = Some(id);
            }
            return Some(at);
        }
        if self.only || self.known.len() >= limits::CLIENT_SERVERS_MAX {
            return None;
        }
        self.known.push(KnownServer::new(address, Some(id), false));
        Some(self.known.len() - 1)
    }

    /// Makes `server` the next one to try. It may be at a given address that has not been identified yet, so those are
    /// candidates too. Returns false if it is excluded or is already the current server.
    pub fn prefer(&mut self, server: &ServerAddress) -> bool {
        (self.preferred, self.is_redirected) = (None, true);
        if self.add(server.id, &server.address) == self.current
            && self.current.and_then(|at| self.known.get(at)?.id) == Some(server.id)
        {
            return false;
        }
        let is_candidate = |known: &KnownServer| known.id.is_none_or(|id| id == server.id);
        if self.known.iter().filter(|known| is_candidate(known)).all(|known| known.has_failed) {
            self.known.iter_mut().for_each(|known| known.has_failed = false);
        }
        let others =
            self.known.iter().enumerate().filter(|&(at, known)| Some(at) != self.current && is_candidate(known));
        let rank = |known: &KnownServer| {
            (known.has_failed, known.is_retired, self.is_mapped && !known.is_given, known.id.is_none())
        };
        self.preferred = others.min_by_key(|(_, known)| rank(known)).map(|(at, _)| at);
        self.preferred.is_some()
    }

    /// Makes the current server the next one to try.
    pub(super) fn prefer_current(&mut self) {
        self.preferred = self.current;
    }

    /// Returns whether the client cannot use `server`, because of `only` or because the list is full.
    pub fn is_excluded(&mut self, server: &ServerAddress) -> bool {
        self.add(server.id, &server.address).is_none()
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
        let first = self.current.map_or(0, |at| at + 1);
        let active = self.known.iter().filter(|known| !known.is_retired).count();
        // Each round ends with as many attempts as there are retired addresses.
        let is_retired = self.attempts >= active && active < self.known.len();
        let mut order = (first..first + self.known.len()).map(|at| at % self.known.len());
        let after = order.find(|&at| self.known[at].is_retired == is_retired).unwrap_or(0);
        let at = self.preferred.take().unwrap_or(after);
        self.attempts += 1;
        self.current = Some(at);
        self.known.get(at).map(|known| known.address.as_str())
    }

    /// Returns whether the current address is one that the cluster no longer lists.
    pub(crate) fn is_current_retired(&self) -> bool {
        self.current.and_then(|at| self.known.get(at)).is_some_and(|known| known.is_retired)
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

    /// Follows redirects to `s3` through the reachable addresses, and returns every address that was tried.
    fn follow_redirects(given: &[&str], reachable: &[(&str, &str)], only: bool) -> Vec<String> {
        let advertised = ["s1", "s2", "s3"].map(|id| address(id, &format!("{id}:1")));
        let (mut servers, mut tried) = (ServerList::new(&addresses(given), true, only, Rng::new(1)), Vec::new());
        while tried.len() < 20 {
            tried.push(servers.choose().unwrap().to_string());
            let Some((_, id)) = reachable.iter().find(|(address, _)| *address == servers.address()) else {
                servers.record_failure();
                continue;
            };
            servers.learn(ServerId::new(id).unwrap(), &advertised);
            if *id == "s3" {
                break;
            }
            assert!(servers.prefer(&advertised[2]), "{tried:?}");
        }
        tried
    }

    #[test]
    fn a_redirect_finds_the_leader_at_a_given_address() {
        let (given, mapped) = (["gw:1", "gw:2", "gw:3"], [("gw:1", "s1"), ("gw:2", "s2"), ("gw:3", "s3")]);
        for only in [false, true] {
            assert_eq!(follow_redirects(&given, &mapped, only), given);
            assert_eq!(follow_redirects(&given, &[mapped[0], mapped[2]], only), given);
        }
        // A given address that is down does not hide the advertised one.
        let tried = follow_redirects(&["gw:2", "gw:1"], &[mapped[0], ("s3:1", "s3")], false);
        assert_eq!(tried, ["gw:2", "gw:1", "s3:1"]);
    }

    #[test]
    fn a_name_is_unreachable_only_if_all_its_addresses_are() {
        let mut servers = ServerList::new(&addresses(&["name:1", "b:1"]), true, true, Rng::new(1));
        let mut attempt = || {
            let count = if servers.choose() == Some("name:1") { 3 } else { 1 };
            servers.set_slots(count);
            (servers.address().to_string(), servers.slot(), servers.record_failure())
        };
        let round = [("name:1", 0, false), ("name:1", 2, false), ("name:1", 1, true), ("b:1", 0, true)];
        for (address, slot, is_reported) in round.into_iter().cycle().take(8) {
            assert_eq!(attempt(), (address.to_string(), slot, is_reported));
        }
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

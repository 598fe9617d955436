//! The chat's view of its connection to the cluster. Decides which changes are worth showing to the user.

use std::collections::BTreeSet;

use crate::cli::commands::render::sanitize;
use crate::client::core::dialing::REBALANCING;
use crate::model::ACCESS_CHANGED;
use crate::types::ServerId;

/// The server that the client is connected to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ConnectedServer {
    pub server: ServerId,
    pub address: String,
    /// Empty if the server withheld the cluster name from an unauthenticated client.
    pub cluster: String,
}

/// Connection state. The methods that record a change return the line to show for it, if any.
#[derive(Clone, Debug)]
pub(super) struct ChatConnection {
    current: Option<ConnectedServer>,
    was_connected: bool,
    /// Whether the connection was closed only to rebalance, or to end a subscription, whose room the chat reports instead.
    is_routine_reconnect: bool,
    /// Unreachable addresses already reported during this outage.
    failures: BTreeSet<String>,
    /// The last known leader. It may be out of date while there is no quorum.
    leader: Option<ServerId>,
    quorum: bool,
}

impl ChatConnection {
    pub fn new() -> ChatConnection {
        ChatConnection {
            current: None,
            was_connected: false,
            is_routine_reconnect: false,
            failures: BTreeSet::new(),
            leader: None,
            quorum: true,
        }
    }

    /// Returns the current server, or `None` while disconnected.
    pub fn server(&self) -> Option<ServerId> {
        self.current.as_ref().map(|endpoint| endpoint.server)
    }

    pub fn has_quorum(&self) -> bool {
        self.quorum
    }

    /// Returns a word for the prompt if messages cannot be stored.
    pub fn trouble(&self) -> Option<&'static str> {
        match self.current {
            _ if !self.quorum => Some("offline"),
            None if !self.was_connected && self.failures.is_empty() => Some("connecting"),
            None if !self.is_routine_reconnect => Some("offline"),
            _ => None,
        }
    }

    pub fn connected(&mut self, endpoint: ConnectedServer, leader: Option<ServerId>, quorum: bool) -> Option<String> {
        let verb = match (&self.current, self.was_connected) {
            (Some(old), _) if *old == endpoint => None,
            // The search for a quorum visits every server again and again.
            (Some(_), _) if !quorum && !self.quorum => None,
            (Some(_), _) => Some("switched to"),
            (None, true) if self.is_routine_reconnect => None,
            (None, true) => Some("reconnected to"),
            (None, false) => Some("connected to"),
        };
        let change = verb.map(|verb| {
            let cluster = if endpoint.cluster.is_empty() {
                String::new()
            } else {
                format!(" in cluster {}", sanitize(&endpoint.cluster))
            };
            format!("{verb} {} ({}){cluster}", endpoint.server, sanitize(&endpoint.address))
        });
        self.current = Some(endpoint);
        self.was_connected = true;
        self.leader = leader.or(self.leader);
        if quorum {
            self.quorum_restored();
        }
        change
    }

    pub fn disconnected(&mut self, reason: &str) -> Option<String> {
        self.is_routine_reconnect = reason == ACCESS_CHANGED || reason == REBALANCING;
        let from = self.current.take().map_or_else(String::new, |endpoint| format!(" to {}", endpoint.server));
        (!self.is_routine_reconnect)
            .then(|| format!("connection{from} lost ({}); trying the other servers", sanitize(reason)))
    }

    /// Records a failed connection attempt. Each address is reported once per outage.
    pub fn unreachable(&mut self, address: &str, reason: &str) -> Option<String> {
        self.is_routine_reconnect = false;
        let is_new = self.failures.insert(address.to_string());
        is_new.then(|| format!("cannot reach {} ({}); retrying", sanitize(address), sanitize(reason)))
    }

    pub fn quorum_lost(&mut self) {
        self.quorum = false;
    }

    pub fn quorum_restored(&mut self) {
        self.quorum = true;
        self.failures.clear();
    }

    pub fn leader_reported(&mut self, leader: ServerId) -> Option<String> {
        let previous = self.leader.replace(leader);
        (previous != Some(leader)).then(|| format!("{leader} is now the leader"))
    }

    /// Describes the server and the leader for `/whereami`.
    pub fn describe(&self) -> String {
        let endpoint = match &self.current {
            Some(endpoint) => format!("on {} ({}) in cluster {}", endpoint.server, endpoint.address, endpoint.cluster),
            None => "not connected".to_string(),
        };
        match self.leader {
            _ if !self.quorum => format!("{endpoint}, without a quorum"),
            Some(leader) => format!("{endpoint}, leader is {leader}"),
            None => endpoint,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_return_to_the_first_choice_is_not_shown() {
        let at = |address: &str| ConnectedServer {
            server: ServerId::UNNAMED,
            address: address.into(),
            cluster: String::new(),
        };
        let mut connection = ChatConnection::new();
        connection.connected(at("b"), None, true);
        assert_eq!([connection.disconnected(REBALANCING), connection.connected(at("a"), None, true)], [None, None]);
    }

    #[test]
    fn the_search_for_a_quorum_shows_only_the_server_that_has_one() {
        let at = |address: &str| ConnectedServer {
            server: ServerId::UNNAMED,
            address: address.into(),
            cluster: String::new(),
        };
        let mut connection = ChatConnection::new();
        connection.connected(at("a"), None, true);
        connection.quorum_lost();
        assert_eq!(connection.connected(at("b"), None, false), None);
        assert!(connection.connected(at("c"), None, true).is_some_and(|line| line.starts_with("switched to")));
    }
}

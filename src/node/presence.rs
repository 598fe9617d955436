//! Tracks which users are connected to any server. Servers exchange their full set of users when a link comes up, and
//! incremental changes after that. Presence is not stored in the log, so the users of an unreachable server count as
//! offline.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::feature_levels::ACCOUNTS_LEVEL;
use super::{Effect, Node};
use crate::chat::Room;
use crate::chat::authorization::Permission;
use crate::limits;
use crate::model::{Privacy, Response, UserInfo};
use crate::protocol::Codec;
use crate::protocol::wire::peer::PeerMessage;
use crate::types::{ConnId, ServerId, SessionId, Tick};
use crate::util::ordered_table::OrderedTable;

/// A set of case-folded usernames.
type Names = BTreeSet<Arc<str>>;

#[derive(Clone, Debug, Default)]
pub(super) struct Presence {
    /// The username under which each local session is counted in `local_counts`.
    counted: OrderedTable<SessionId, Arc<str>>,
    /// The number of local sessions per username. Names without sessions have no entry.
    local_counts: OrderedTable<Arc<str>, u32>,
    /// The online users of each connected peer.
    remote: BTreeMap<ServerId, Names>,
    /// The earliest time for the next update.
    next_update: Tick,
}

impl Presence {
    /// Counts a session under its current name, or removes it if `name` is `None`. Returns the names whose presence may
    /// have changed.
    fn count(&mut self, session: SessionId, name: Option<Arc<str>>) -> [Option<Arc<str>>; 2] {
        let before = match &name {
            Some(name) => self.counted.insert(session, Arc::clone(name)),
            None => self.counted.remove(&session),
        };
        if let Some(name) = &name {
            let count = self.local_counts.get(name).map_or(1, |count| count + 1);
            self.local_counts.insert(Arc::clone(name), count);
        }
        if let Some(before) = &before
            && let Some(count) = self.local_counts.get_mut(before)
        {
            *count -= 1;
            if *count == 0 {
                self.local_counts.remove(before);
            }
        }
        [before, name]
    }
}

impl Node {
    /// Returns when the next presence update must be sent.
    pub(super) fn presence_due(&self) -> Option<Tick> {
        (!self.connections.presence_changes.is_empty()).then_some(self.presence.next_update)
    }

    pub(super) fn send_presence_changes(&mut self) {
        let now = self.now.tick;
        if self.presence_due().is_none_or(|at| now < at) {
            return;
        }
        self.presence.next_update = now.after(limits::PRESENCE_BATCH_DELAY);
        let mut changed = Names::new();
        for session in std::mem::take(&mut self.connections.presence_changes) {
            let name = self.local_session_name(session);
            changed.extend(self.presence.count(session, name).into_iter().flatten());
        }
        let (here, gone): (Vec<_>, Vec<_>) =
            changed.into_iter().partition(|name| self.presence.local_counts.contains_key(name));
        let message = PeerMessage::Presence { is_all: false, here, gone };
        let links: Vec<ServerId> = self.cluster.links().filter(|server| self.supports_presence(*server)).collect();
        self.effects.extend(links.into_iter().map(|server| Effect::Peer(server, message.clone())));
    }

    /// Returns the name of a session if it is connected to this server.
    fn local_session_name(&self, session: SessionId) -> Option<Arc<str>> {
        self.connections.conn_of_session(session)?;
        self.state.session(session).map(|session| Arc::clone(&session.name.folded))
    }

    /// Returns whether that server's binary supports presence.
    fn supports_presence(&self, server: ServerId) -> bool {
        self.peers.levels.get(&server).is_some_and(|level| *level >= ACCOUNTS_LEVEL)
    }

    /// Sends the names of all local users over a new link.
    pub(super) fn send_full_presence(&mut self, server: ServerId) {
        self.presence.remote.remove(&server);
        if self.supports_presence(server) {
            let here = self.presence.local_counts.keys().cloned().collect();
            self.effects
                .push_back(Effect::Peer(server, PeerMessage::Presence { is_all: true, here, gone: Vec::new() }));
        }
    }

    pub(super) fn on_presence(&mut self, from: ServerId, is_all: bool, here: Vec<Arc<str>>, gone: &[Arc<str>]) {
        let names = self.presence.remote.entry(from).or_default();
        if is_all {
            names.clear();
        }
        names.extend(here);
        for name in gone {
            names.remove(name);
        }
        // No server can have more clients than this.
        while names.len() > limits::CONNECTIONS_MAX {
            names.pop_last();
        }
    }

    pub(super) fn forget_presence(&mut self, server: ServerId) {
        self.presence.remote.remove(&server);
    }

    /// Returns a room's members as two lists: online and offline.
    pub(super) fn members_by_presence(&self, conn: ConnId, room: &Room) -> (Vec<String>, Vec<String>) {
        // Protocol version 1 has a single list of everyone who has joined.
        if self.connections.get(conn).is_some_and(|connection| connection.codec == Some(Codec::Native(1))) {
            return (self.state.users_in(room.id), Vec::new());
        }
        let ((mut here, mut away), is_connected) = (self.online_members(room), self.connection_check());
        for name in self.absent_members(room) {
            // Clients follow a direct message without joining it.
            if room.privacy() == Privacy::Direct && is_connected(&name.folded) { &mut here } else { &mut away }
                .push(name.shown.to_string());
        }
        (here, away)
    }

    /// Returns the users who have joined a room as two lists: online and offline.
    pub(super) fn online_members(&self, room: &Room) -> (Vec<String>, Vec<String>) {
        // Servers of earlier releases do not report presence.
        let is_complete = self.cluster.peer_statuses().all(|peer| !peer.is_here || self.supports_presence(peer.server));
        let (is_connected, mut here, mut away) = (self.connection_check(), Vec::new(), Vec::new());
        for (folded, shown) in room.user_names().take(limits::WHO_USERS_MAX) {
            if !is_complete || is_connected(folded) { &mut here } else { &mut away }.push(shown.to_string());
        }
        (here, away)
    }

    /// Returns a function that says whether a case-folded name has a session at this server or a reachable one.
    fn connection_check(&self) -> impl Fn(&str) -> bool {
        let uncounted: Names =
            self.connections.presence_changes.iter().filter_map(|session| self.local_session_name(*session)).collect();
        let alive = self.cluster.peer_statuses().filter(|peer| peer.is_here);
        let others: Vec<&Names> = alive.filter_map(|peer| self.presence.remote.get(&peer.server)).collect();
        move |folded: &str| {
            self.presence.local_counts.contains_key(folded)
                || uncounted.contains(folded)
                || others.iter().any(|names| names.contains(folded))
        }
    }

    /// Sends one page of the user directory. Only users who are logged in may read it.
    pub(super) fn list_users(&mut self, conn: ConnId, id: u64, after: &str) {
        if self.reject_if_stale(conn, id) {
            return;
        }
        if let Err(code) = self.authorize(conn, Permission::ManageOwnAccount) {
            return self.reject(conn, id, code);
        }
        let mut users: Vec<UserInfo> = {
            let is_connected = self.connection_check();
            let names = self.state.accounts().after(after).filter(|it| !it.is_suspended).map(|it| &it.name);
            let users = names.map(|name| UserInfo { name: name.shown.to_string(), online: is_connected(&name.folded) });
            users.take(limits::ACCOUNTS_PER_PAGE + 1).collect()
        };
        let more = users.len() > limits::ACCOUNTS_PER_PAGE;
        users.truncate(limits::ACCOUNTS_PER_PAGE);
        self.reply(conn, Response::Users { id, users, more });
    }

    /// Returns the names of the users connected to the given server, as far as this server knows.
    #[must_use]
    pub fn present(&self, at: ServerId) -> Vec<Arc<str>> {
        if at == self.me {
            return self.presence.local_counts.keys().cloned().collect();
        }
        self.presence.remote.get(&at).into_iter().flatten().cloned().collect()
    }
}

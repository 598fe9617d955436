//! Who is connected, at whichever server. The servers tell each other what has changed, and all of it when a link comes up. Nothing of it is in
//! the log: of a server that is away, nobody is there.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::identity::ACCOUNTS;
use super::{Effect, Node};
use crate::chat::Room;
use crate::doors::Codec;
use crate::limits;
use crate::types::{ConnId, ServerId, SessionId, Tick};
use crate::wire::peer::PeerMessage;

/// Names as they are compared.
type Names = BTreeSet<Arc<str>>;

#[derive(Clone, Debug, Default)]
pub(super) struct Presence {
    /// The name under which each session here was counted.
    counted: BTreeMap<SessionId, Arc<str>>,
    /// How many sessions here have each name; never 0.
    here: BTreeMap<Arc<str>, u32>,
    /// The names at the other servers that are linked.
    elsewhere: BTreeMap<ServerId, Names>,
    /// When changes may be told next.
    rests_until: Tick,
}

impl Presence {
    /// Counts a session under the name that it has now, if it is here. Gives the names that may have come or gone.
    fn count(&mut self, session: SessionId, name: Option<Arc<str>>) -> [Option<Arc<str>>; 2] {
        let before = match &name {
            Some(name) => self.counted.insert(session, Arc::clone(name)),
            None => self.counted.remove(&session),
        };
        if let Some(name) = &name {
            *self.here.entry(Arc::clone(name)).or_default() += 1;
        }
        if let Some(before) = &before
            && let Some(count) = self.here.get_mut(before)
        {
            *count -= 1;
            if *count == 0 {
                self.here.remove(before);
            }
        }
        [before, name]
    }
}

impl Node {
    /// When the others are to be told who has come and gone.
    pub(super) fn presence_due(&self) -> Option<Tick> {
        (!self.connections.moved.is_empty()).then_some(self.presence.rests_until)
    }

    pub(super) fn tell_presence(&mut self) {
        let now = self.now.tick;
        if self.presence_due().is_none_or(|at| now < at) {
            return;
        }
        self.presence.rests_until = now.after(limits::PRESENCE_REST);
        let mut changed = Names::new();
        for session in std::mem::take(&mut self.connections.moved) {
            let name = self.name_here(session);
            changed.extend(self.presence.count(session, name).into_iter().flatten());
        }
        let (here, gone): (Vec<_>, Vec<_>) =
            changed.into_iter().partition(|name| self.presence.here.contains_key(name));
        let message = PeerMessage::Presence { is_all: false, here, gone };
        let links: Vec<ServerId> = self.cluster.links().filter(|server| self.tells_presence(*server)).collect();
        self.effects.extend(links.into_iter().map(|server| Effect::Peer(server, message.clone())));
    }

    /// The name of a session, if it is connected to this server.
    fn name_here(&self, session: SessionId) -> Option<Arc<str>> {
        self.connections.of_session(session)?;
        self.state.session(session).map(|session| Arc::clone(&session.name.folded))
    }

    /// Whether that server's program knows of it.
    fn tells_presence(&self, server: ServerId) -> bool {
        self.levels.get(&server).is_some_and(|level| *level >= ACCOUNTS)
    }

    /// A link has come up: the other side knows nothing.
    pub(super) fn tell_all_presence(&mut self, server: ServerId) {
        self.presence.elsewhere.remove(&server);
        if self.tells_presence(server) {
            let here = self.presence.here.keys().cloned().collect();
            self.effects
                .push_back(Effect::Peer(server, PeerMessage::Presence { is_all: true, here, gone: Vec::new() }));
        }
    }

    pub(super) fn hear_presence(&mut self, from: ServerId, is_all: bool, here: Vec<Arc<str>>, gone: &[Arc<str>]) {
        let names = self.presence.elsewhere.entry(from).or_default();
        if is_all {
            names.clear();
        }
        names.extend(here);
        for name in gone {
            names.remove(name);
        }
        // No server has more clients.
        while names.len() > limits::CONNECTIONS_MAX {
            names.pop_last();
        }
    }

    pub(super) fn forget_presence(&mut self, server: ServerId) {
        self.presence.elsewhere.remove(&server);
    }

    /// The people of a room: those who are connected, and those who aren't and may come back.
    pub(super) fn people_in(&self, asker: ConnId, room: &Room) -> (Vec<String>, Vec<String>) {
        // Version 1 has one list, of all who have joined.
        if self.connections.get(asker).is_some_and(|connection| connection.codec == Some(Codec::Native(1))) {
            return (self.state.users_in(room.id), Vec::new());
        }
        let uncounted = self.connections.moved.iter().filter_map(|session| self.name_here(*session)).collect();
        let alive: Vec<ServerId> =
            self.cluster.sights().filter(|sight| sight.is_here).map(|sight| sight.server).collect();
        // A server of an earlier release doesn't tell who is there.
        let is_told = alive.iter().all(|server| self.tells_presence(*server));
        let others: Vec<&Names> =
            alive.iter().filter_map(|server| self.presence.elsewhere.get(server)).chain([&uncounted]).collect();
        let is_here = |folded: &str| {
            !is_told || self.presence.here.contains_key(folded) || others.iter().any(|names| names.contains(folded))
        };
        let (mut here, mut away) = (Vec::new(), Vec::new());
        for (folded, shown) in room.people().take(limits::WHO_USERS_MAX) {
            if is_here(folded) { &mut here } else { &mut away }.push(shown.to_string());
        }
        away.extend(self.absent_from(room));
        (here, away)
    }

    /// The names of those who are connected here, and of those that another server has named.
    #[must_use]
    pub fn present(&self, at: ServerId) -> Vec<Arc<str>> {
        if at == self.me {
            return self.presence.here.keys().cloned().collect();
        }
        self.presence.elsewhere.get(&at).into_iter().flatten().cloned().collect()
    }
}

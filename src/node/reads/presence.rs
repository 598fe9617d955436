//! Tracks which users are connected to any server. Servers exchange their full set of users when a link comes up, and
//! incremental changes after that. Presence is not stored in the log, so the users of an unreachable server count as
//! offline.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::chat::Room;
use crate::chat::accounts::Account;
use crate::chat::admission::{fold_bot, fold_user};
use crate::chat::authorization::Permission;
use crate::limits;
use crate::model::{Name, NotificationLevel, Privacy, Response, UserInfo, bot_label};
use crate::node::{Context, Effect, View};
use crate::protocol::Codec;
use crate::protocol::wire::peer::PeerMessage;
use crate::types::{AccountId, ConnId, FeatureLevel, RoomId, ServerId, SessionId, Tick};
use crate::util::ordered_table::OrderedTable;

/// A set of case-folded usernames.
type Names = BTreeSet<Arc<str>>;

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct Presence {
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

    /// Returns when the next presence update must be sent.
    pub fn deadline(&self, view: &View) -> Option<Tick> {
        (!view.connections.presence_changes.is_empty()).then_some(self.next_update)
    }

    pub fn send_changes(&mut self, cx: &mut Context<'_>) {
        let now = cx.now.tick;
        if self.deadline(cx).is_none_or(|at| now < at) {
            return;
        }
        self.next_update = now.after(limits::PRESENCE_BATCH_DELAY);
        let mut changed = Names::new();
        for session in cx.take_presence_changes() {
            let name = local_session_name(cx, session);
            changed.extend(self.count(session, name).into_iter().flatten());
        }
        let (here, gone): (Vec<_>, Vec<_>) = changed.into_iter().partition(|name| self.local_counts.contains_key(name));
        let message = PeerMessage::Presence { is_all: false, here, gone };
        let links: Vec<ServerId> = cx.cluster.links().filter(|server| supports_presence(cx, *server)).collect();
        cx.output.emit_all(links.into_iter().map(|server| Effect::Peer(server, message.clone())));
    }

    /// Sends the names of all local users over a new link.
    pub fn send_all(&mut self, cx: &mut Context<'_>, server: ServerId) {
        self.remote.remove(&server);
        if supports_presence(cx, server) {
            let here = self.local_counts.keys().cloned().collect();
            cx.output.emit(Effect::Peer(server, PeerMessage::Presence { is_all: true, here, gone: Vec::new() }));
        }
    }

    pub fn on_message(&mut self, from: ServerId, is_all: bool, here: Vec<Arc<str>>, gone: &[Arc<str>]) {
        let names = self.remote.entry(from).or_default();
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

    pub fn forget(&mut self, server: ServerId) {
        self.remote.remove(&server);
    }

    pub fn list_room_users(&mut self, cx: &mut Context<'_>, conn: ConnId, id: u64, room: RoomId) {
        let (users, away) = match cx.room_for(conn, room) {
            Ok(found) => found.map(|room| self.members_by_presence(cx, conn, room)).unwrap_or_default(),
            Err(code) => return cx.reject(conn, id, code),
        };
        cx.reply(conn, Response::Who { id, users, away });
    }

    /// Returns a room's members as two lists: online and offline.
    fn members_by_presence(&self, view: &View, conn: ConnId, room: &Room) -> (Vec<String>, Vec<String>) {
        // Protocol version 1 has a single list of everyone who has joined.
        if view.connections.get(conn).is_some_and(|connection| connection.codec == Some(Codec::Native(1))) {
            return (view.state.users_in(room.id), Vec::new());
        }
        let ((mut here, mut away), is_connected) = (self.online_members(view, room), self.connection_check(view));
        for name in absent_members(view, room) {
            // Clients follow a direct message without joining it.
            if room.privacy() == Privacy::Direct && is_connected(&name.folded) { &mut here } else { &mut away }
                .push(name.shown.to_string());
        }
        (here, away)
    }

    /// Returns the users who have joined a room as two lists: online and offline.
    fn online_members(&self, view: &View, room: &Room) -> (Vec<String>, Vec<String>) {
        // Servers of earlier releases do not report presence.
        let is_complete =
            view.cluster.peer_statuses().all(|peer| !peer.is_here || supports_presence(view, peer.server));
        let (is_connected, mut here, mut away) = (self.connection_check(view), Vec::new(), Vec::new());
        for (folded, shown) in room.user_names().take(limits::WHO_USERS_MAX) {
            if !is_complete || is_connected(folded) { &mut here } else { &mut away }.push(shown.to_string());
        }
        (here, away)
    }

    /// Returns the connected accounts that have joined a room, or can read it and have neither left nor muted it. Returns
    /// `None` if there are too many to mention.
    pub fn online_followers(&self, view: &View, room: &Room) -> Option<Vec<AccountId>> {
        let (accounts, settings) = (view.state.accounts(), view.state.unread().levels());
        let is_connected = self.connection_check(view);
        let joined = room.user_names().map(|(folded, _)| folded);
        let members = room.private_members().filter_map(|id| accounts.get(id)).map(|account| &*account.name.folded);
        let uncounted = view.connections.presence_changes.iter().filter_map(|session| view.state.session(*session));
        let connected = self.local_counts.keys().chain(self.remote.values().flatten()).map(|name| &**name);
        let public = connected.chain(uncounted.map(|session| &*session.name.folded));
        let others = members.chain(public.take_while(|_| room.privacy() == Privacy::Everybody));
        let mut candidates = joined.map(|name| (name, true)).chain(others.map(|name| (name, false)));
        let mut followers = BTreeSet::new();
        for (name, has_joined) in candidates.by_ref().take(limits::HERE_SCANNED_MAX) {
            let Some(account) = accounts.named(name).filter(|_| is_connected(name)) else { continue };
            let has_left =
                matches!(settings.level(account.id, room.id), Some(NotificationLevel::Left | NotificationLevel::Muted));
            if (has_joined || !has_left) && view.state.access().can_read(account.id, room) {
                followers.insert(account.id);
            }
        }
        (candidates.next().is_none() && followers.len() <= limits::MENTIONS_PER_MESSAGE_MAX)
            .then(|| followers.into_iter().collect())
    }

    /// Returns a function that says whether a case-folded name has a session at this server or a reachable one.
    pub fn connection_check(&self, view: &View) -> impl Fn(&str) -> bool {
        let uncounted: Names =
            view.connections.presence_changes.iter().filter_map(|session| local_session_name(view, *session)).collect();
        let alive = view.cluster.peer_statuses().filter(|peer| peer.is_here);
        let others: Vec<&Names> = alive.filter_map(|peer| self.remote.get(&peer.server)).collect();
        move |folded: &str| {
            self.local_counts.contains_key(folded)
                || uncounted.contains(folded)
                || others.iter().any(|names| names.contains(folded))
        }
    }

    /// Sends the directory's entries for some names.
    pub fn list_profiles(&self, cx: &mut Context<'_>, conn: ConnId, id: u64, names: &[String]) {
        if let Err(code) = cx.authorize(conn, Permission::ManageOwnAccount) {
            return cx.reject(conn, id, code);
        }
        let accounts = names.iter().filter_map(|name| cx.state.accounts().named(&fold_user(name).ok()?.folded));
        let bots =
            names.iter().filter_map(|name| cx.state.accounts().bot_named(&fold_bot(bot_label(name)?).ok()?.folded));
        let bots = bots.map(|(account, name)| UserInfo {
            name: name.shown.to_string(),
            owner: (!account.is_integration()).then(|| account.name.shown.clone()),
            ..UserInfo::default()
        });
        let users = self.describe(cx, accounts).chain(bots).collect();
        cx.reply(conn, Response::Users { id, users, more: false });
    }

    fn describe<'a>(&self, view: &View, accounts: impl Iterator<Item = &'a Account>) -> impl Iterator<Item = UserInfo> {
        let is_connected = self.connection_check(view);
        accounts.map(move |Account { id, name, .. }| UserInfo {
            name: name.shown.to_string(),
            online: is_connected(&name.folded),
            full_name: view.state.accounts().full_name(*id).cloned(),
            owner: None,
        })
    }

    /// Sends one page of the user directory. Only users who are logged in may read it.
    pub fn list_users(&mut self, cx: &mut Context<'_>, conn: ConnId, id: u64, after: &str) {
        if let Err(code) = cx.authorize(conn, Permission::ManageOwnAccount) {
            return cx.reject(conn, id, code);
        }
        let accounts = cx.state.accounts().after(after).filter(|it| !it.is_suspended && !it.is_integration());
        let mut users: Vec<UserInfo> = self.describe(cx, accounts).take(limits::ACCOUNTS_PER_PAGE + 1).collect();
        let more = users.len() > limits::ACCOUNTS_PER_PAGE;
        users.truncate(limits::ACCOUNTS_PER_PAGE);
        cx.reply(conn, Response::Users { id, users, more });
    }

    /// Returns the names of the users connected to the given server, as far as this server knows.
    pub fn present(&self, view: &View, at: ServerId) -> Vec<Arc<str>> {
        if at == view.me {
            return self.local_counts.keys().cloned().collect();
        }
        self.remote.get(&at).into_iter().flatten().cloned().collect()
    }
}

/// Returns the name of a session if a client of this server has it. A session that posts for HTTP requests has no reader.
fn local_session_name(view: &View, session: SessionId) -> Option<Arc<str>> {
    view.connections.get(view.connections.conn_of_session(session)?)?.codec?;
    view.state.session(session).map(|session| Arc::clone(&session.name.folded))
}

/// Returns whether that server's binary supports presence.
fn supports_presence(view: &View, server: ServerId) -> bool {
    view.peers.supports(server, FeatureLevel::ACCOUNTS.0)
}

/// Returns the members of a private room who have not joined it with any session.
fn absent_members<'a>(view: &'a View, room: &Room) -> Vec<&'a Name> {
    let joined: BTreeSet<&str> = room.users().collect();
    let names = room
        .private_members()
        .filter_map(|account_id| view.state.accounts().get(account_id))
        .map(|account| &account.name);
    names.filter(|name| !joined.contains(&*name.shown)).take(limits::WHO_USERS_MAX).collect()
}

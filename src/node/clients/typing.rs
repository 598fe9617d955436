//! Passes on that a user is typing. The signals never enter the log, and may be dropped.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::chat::authorization::Permission;
use crate::limits;
use crate::model::Response;
use crate::node::{Context, Effect, RateLimiter};
use crate::protocol::wire::peer::PeerMessage;
use crate::types::{ConnId, FeatureLevel, RoomId, Seq, Span, Tick};

#[derive(Clone, Debug)]
pub(in crate::node) struct Typing {
    watched: BTreeMap<ConnId, RoomId>,
    watchers: BTreeSet<(RoomId, ConnId)>,
    senders: RateLimiter<ConnId>,
    rooms: RateLimiter<RoomId>,
}

impl Default for Typing {
    fn default() -> Typing {
        let (senders, rooms) = (RateLimiter::new(limits::TYPING_BURST), RateLimiter::new(limits::TYPING_BURST));
        Typing { watched: BTreeMap::new(), watchers: BTreeSet::new(), senders, rooms }
    }
}

impl Typing {
    /// Replaces the room that a connection watches. Whether it may read the room is checked for each signal.
    pub fn watch(&mut self, conn: ConnId, room: Option<RoomId>) {
        if let Some(before) = self.watched.remove(&conn) {
            self.watchers.remove(&(before, conn));
        }
        self.watched.extend(room.map(|room| (conn, room)));
        self.watchers.extend(room.map(|room| (room, conn)));
    }

    /// Handles the signal of a client. It needs a session, and the permission to write in the room.
    pub fn on_client(&mut self, cx: &mut Context<'_>, conn: ConnId, room: RoomId, thread: Option<Seq>) {
        let session = cx.connections.get(conn).and_then(|it| it.bound).and_then(|it| cx.state.session(it.session));
        let may_write = cx.state.room(room).is_some_and(|it| cx.authorize(conn, Permission::Write(it.into())).is_ok());
        let Some(user) = session.filter(|_| may_write).map(|session| Arc::clone(&session.name.shown)) else { return };
        if !admit(&mut self.senders, conn, cx.now.tick, limits::TYPING_INTERVAL) {
            return;
        }
        let supports_it = |server: &_| cx.peers.supports(*server, FeatureLevel::THREADS.0);
        for server in cx.cluster.links().filter(supports_it).collect::<Vec<_>>() {
            cx.output.emit(Effect::Peer(server, PeerMessage::Typing { room, thread, user: Arc::clone(&user) }));
        }
        self.deliver(cx, room, thread, &user);
    }

    /// Sends a signal to the room's watchers. Without a quorum, it is unknown who may still read the room.
    pub fn deliver(&mut self, cx: &mut Context<'_>, room: RoomId, thread: Option<Seq>, user: &str) {
        let mut watchers = self.watchers.range((room, ConnId(0))..=(room, ConnId(u64::MAX))).peekable();
        let is_wanted = cx.is_serving() && watchers.peek().is_some();
        if !is_wanted || !admit(&mut self.rooms, room, cx.now.tick, limits::ROOM_TYPING_INTERVAL) {
            return;
        }
        for &(_, conn) in watchers {
            if cx.readable_room(conn, room).is_some() {
                cx.reply(conn, Response::Typing { room, thread, user: user.to_string() });
            }
        }
    }
}

fn admit<K: Ord>(limiter: &mut RateLimiter<K>, key: K, now: Tick, cost: Span) -> bool {
    limiter.wait(now, &key).is_none().then(|| limiter.spend(now, key, cost)).is_some()
}

//! Queries that must not return stale data. They use the read index: they wait until a majority has confirmed the
//! leader, and this server has applied everything that was committed at that point.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::continuity::is_beyond_end;
use crate::chat::admission;
use crate::chat::authorization::is_cluster_room;
use crate::limits;
use crate::model::{ErrorCode, Name, Response, StartAt, StopAt, is_direct_name};
use crate::node::delivery::send_alert_settings;
use crate::node::files::list_own_files;
use crate::node::reads::{
    FreshQuery, QUERY_RETRY_INTERVAL, ReadSlots, list_alerts, list_threads, look_up_room, send_notification_settings,
    user_of,
};
use crate::node::replication::send_backup_head;
use crate::node::{Caller, Node, context};
use crate::protocol::Codec;
use crate::storage::log::ReadFrom;
use crate::types::{ConnId, LogIndex, RoomId, Seq, SessionId, Tick};

/// The queries that are waiting for a read index to be confirmed or applied.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::node) struct PendingQueries {
    /// Queries waiting for the leader to be confirmed, keyed by the token of the read index request.
    unconfirmed: BTreeMap<u64, (ConnId, FreshQuery)>,
    /// Queries waiting for their read index to be applied, keyed by that index and the token.
    confirmed: BTreeMap<(LogIndex, u64), (ConnId, FreshQuery)>,
    /// Attach requests to retry because no leader could be confirmed. Only a connection's latest request is kept.
    attach_retries: BTreeMap<ConnId, (SessionId, [u8; 16])>,
    /// When to retry them.
    retry_at: Option<Tick>,
    /// The read slots in use. A canceled read keeps its slot while the consensus module is still waiting for it.
    slots: ReadSlots,
}

impl PendingQueries {
    /// Returns the number of waiting queries.
    pub fn len(&self) -> usize {
        self.slots.used()
    }

    /// Returns when the next retry is due.
    pub fn deadline(&self) -> Option<Tick> {
        self.retry_at
    }

    /// Cancels a waiting subscribe that a newer request for the same room supersedes. Otherwise it could complete after
    /// the newer request and override it.
    pub fn forget_subscribe(&mut self, conn: ConnId, room: RoomId) {
        let is_outdated = |(owner, query): &(ConnId, FreshQuery)| {
            *owner == conn && matches!(query, FreshQuery::Subscribe { room: wanted, .. } if *wanted == room)
        };
        self.unconfirmed.retain(|_, waiting| !is_outdated(waiting));
        self.cancel_confirmed(is_outdated);
    }

    /// Returns whether the connection has presented a key that is still being looked up.
    pub fn is_identifying(&self, conn: ConnId) -> bool {
        let mut waiting = self.unconfirmed.values().chain(self.confirmed.values());
        waiting.any(|(owner, query)| *owner == conn && matches!(query, FreshQuery::Identify(_)))
    }

    pub fn cancel_confirmed(&mut self, is_cancelled: impl Fn(&(ConnId, FreshQuery)) -> bool) {
        for ((_, token), _) in self.confirmed.extract_if(.., |_, waiting| is_cancelled(waiting)) {
            self.slots.release(token);
        }
    }
}

impl Node {
    /// Returns whether the connection's reads have to wait, because it may be a guest only until its key is looked up.
    pub(super) fn awaits_key(&self, conn: ConnId) -> bool {
        // Without a quorum, the key cannot be looked up, and guests must still be able to read.
        self.view.is_current() && self.view.has_unknown_key(conn) && self.queries.is_identifying(conn)
    }

    pub(super) fn handle_lookup(&mut self, conn: ConnId, id: u64, name: &str, fresh: bool) {
        // Validate the name first, so that a waiting query never stores an oversized name.
        let is_direct = name.len() <= limits::DIRECT_NAME_BYTES_MAX && is_direct_name(name) && !self.view.is_bot(conn);
        let folded = match name {
            _ if is_cluster_room(name) => Ok(Name::from(name.to_ascii_lowercase().as_str())),
            _ if is_direct => Ok(Name::from(name)),
            _ => admission::fold_room(name),
        };
        let valid_name = folded.as_ref().map_or("", |name| &name.folded);
        if self.awaits_key(conn) {
            return self.start_fresh_query(conn, FreshQuery::Lookup { id, name: valid_name.into() });
        }
        if let Err(code) = look_up_room(&self.view, conn, valid_name) {
            self.accounts.rejected_tokens.check_room(&self.view, conn);
            self.housekeeping.request();
            return self.deny_read(conn, id, code);
        }
        // An HTTP stream counts as open from this point, even if its room does not exist yet, so revoking its key must
        // close it.
        if fresh && self.view.is_http(conn) {
            context!(self).watch_key(conn);
        }
        match folded {
            Ok(Name { folded: name, .. }) if fresh => self.start_fresh_query(conn, FreshQuery::Lookup { id, name }),
            Ok(Name { folded: name, .. }) => self.complete_query(conn, FreshQuery::Lookup { id, name }, true),
            Err(_) => self.reply(conn, Response::Room { id, room: None, fresh: true }),
        }
    }

    pub(in crate::node) fn handle_subscribe(
        &mut self,
        conn: ConnId,
        id: u64,
        room: RoomId,
        from: StartAt,
        until: StopAt,
    ) {
        let ends = until != StopAt::Forever;
        self.queries.forget_subscribe(conn, room);
        self.continuity.forget_subscribe(conn, room);
        if self.awaits_key(conn) && !matches!(self.view.room_for(conn, room), Ok(Some(_))) {
            return self.start_fresh_query(conn, FreshQuery::Subscribe { id, room, from, ends });
        }
        if let Err(code) = self.view.authorize_any_read(conn) {
            return self.deny_read(conn, id, code);
        }
        // A lagging server may not know the newest rooms and events, so catch up before reporting one as missing. Do the
        // same for a hidden private room, because a faster response would reveal that it exists.
        let is_missing =
            matches!(self.view.room_for(conn, room), Ok(None)) || is_beyond_end(&self.view, conn, room, from);
        if until == StopAt::Now || (!ends && is_missing) {
            self.start_fresh_query(conn, FreshQuery::Subscribe { id, room, from, ends });
        } else {
            self.subscribe(conn, id, room, from, ends, true);
        }
    }

    pub(super) fn start_fresh_query(&mut self, conn: ConnId, query: FreshQuery) {
        let user = user_of(&self.view, conn);
        // If the quorum has been missing for a long time, waiting would only delay the response.
        if self.view.cannot_read_fresh() || !self.queries.slots.admits(user) {
            return self.complete_query(conn, query, false);
        }
        match self.view.cluster.read(self.view.now) {
            Some(token) => {
                self.queries.slots.acquire(token, user);
                self.queries.unconfirmed.insert(token, (conn, query));
            }
            None => self.complete_query(conn, query, false),
        }
    }

    /// Retries the attach requests that could not be decided, for connections that are still open.
    pub(in crate::node) fn retry_queries(&mut self) {
        if self.queries.retry_at.is_none_or(|at| self.view.now.tick < at) {
            return;
        }
        self.queries.retry_at = None;
        for (conn, (session, secret)) in std::mem::take(&mut self.queries.attach_retries) {
            if self.view.connections.get(conn).is_some() {
                self.start_fresh_query(conn, FreshQuery::Attach { session, secret });
            }
        }
    }

    pub(in crate::node) fn on_read_index(&mut self, token: u64, index: Option<LogIndex>) {
        let Some((conn, query)) = self.queries.unconfirmed.remove(&token) else {
            return self.queries.slots.release(token);
        };
        match index {
            Some(index) => {
                self.queries.confirmed.insert((index, token), (conn, query));
            }
            None => {
                self.queries.slots.release(token);
                self.complete_query(conn, query, false);
            }
        }
    }

    /// Completes the queries whose read index is applied, or all of them if the quorum is lost.
    pub(in crate::node) fn complete_ready_queries(&mut self) {
        let lost = !self.queries.confirmed.is_empty() && self.view.cannot_read_fresh();
        while let Some(first) = self.queries.confirmed.first_entry()
            && (lost || first.key().0 <= self.view.state.applied())
        {
            let fresh = first.key().0 <= self.view.state.applied();
            let ((_, token), (conn, query)) = first.remove_entry();
            self.queries.slots.release(token);
            self.complete_query(conn, query, fresh);
        }
    }

    fn complete_query(&mut self, conn: ConnId, query: FreshQuery, fresh: bool) {
        if self.view.connections.get(conn).is_none() {
            return;
        }
        if query.read_id().is_some_and(|id| self.reject_if_stale(conn, id)) {
            return;
        }
        match query {
            FreshQuery::Lookup { id, name } => {
                let found = look_up_room(&self.view, conn, &name);
                if fresh && !matches!(found, Ok(Some(_))) {
                    self.accounts.rejected_tokens.check_room(&self.view, conn);
                    self.housekeeping.request();
                }
                match found {
                    Ok(room) => self.reply(conn, Response::Room { id, room, fresh }),
                    Err(code) => self.reject(conn, id, code),
                }
            }
            FreshQuery::Subscribe { id, room, from, ends }
                if (fresh || !ends) && is_beyond_end(&self.view, conn, room, from) =>
            {
                match fresh {
                    true => self.reject(conn, id, ErrorCode::HistoryChanged),
                    false if self.reject_if_stale(conn, id) => {}
                    false => self.continuity.hold_subscription(context!(self), conn, id, room, from),
                }
            }
            FreshQuery::CheckHistory { id, mark } => {
                self.continuity.check_history(context!(self), conn, id, mark, Some(fresh));
            }
            FreshQuery::Subscribe { id, room, from, ends } => self.subscribe(conn, id, room, from, ends, fresh),
            FreshQuery::Open(open) => match self.view.authorize_session(conn, &open.key) {
                Ok(()) if !fresh && self.view.is_catching_up() => self.reject_session(conn, ErrorCode::Busy),
                Ok(()) => self.open_session(conn, *open),
                Err(_) if !fresh => self.reject_session(conn, ErrorCode::Busy),
                Err(code) => self.reject_session(conn, code),
            },
            FreshQuery::Account(deferred) => {
                self.accounts.resume(context!(self), *deferred, fresh);
                self.route_account_changes();
            }
            FreshQuery::ChangeMembers { id, base, change } => {
                self.members.forward(context!(self), (conn, id), base, change, fresh)
            }
            FreshQuery::AlertSettings { id, room, after } => {
                send_alert_settings(context!(self), conn, id, (room, after), fresh)
            }
            FreshQuery::OwnFiles { id, after } => list_own_files(context!(self), conn, id, after, fresh),
            FreshQuery::Alerts { id, after, known, watch } => {
                list_alerts(context!(self), &mut self.watchers, conn, id, (after, known.as_deref()), (watch, fresh))
            }
            FreshQuery::Inbox { id, from, watch } => {
                self.inboxes.start(context!(self), &mut self.watchers, conn, id, from, (watch, fresh))
            }
            FreshQuery::Unread { id, query } => self.watchers.list_unread(context!(self), (conn, id), query, fresh),
            FreshQuery::Threads { id, before } => list_threads(context!(self), conn, id, before, fresh),
            FreshQuery::NotificationSettings { id, room } => send_notification_settings(context!(self), conn, id, room),
            FreshQuery::Search { id, search, needs_file, before } => {
                self.searches.start(context!(self), conn, id, (&search, needs_file), before)
            }
            FreshQuery::Messages { id, query } => self.selections.start(context!(self), conn, id, query, fresh),
            FreshQuery::Users { id, after } => self.presence.list_users(context!(self), conn, id, &after),
            FreshQuery::File { id, request } => {
                self.files.handle_request(context!(self), conn, id, request, Some(fresh));
            }
            FreshQuery::BackupHead { id } => send_backup_head(context!(self), conn, id, fresh),
            FreshQuery::AfterIdentify { request, .. } if fresh => self.handle_request(conn, *request),
            FreshQuery::AfterIdentify { id, .. } => self.reject(conn, id, ErrorCode::Busy),
            FreshQuery::Identify(key) => {
                let is_http_codec = |codec: Option<Codec>| matches!(codec, Some(Codec::Web(_)));
                let codec = self.view.connections.get(conn).map(|connection| connection.codec);
                // The HTTP API has not authenticated this client in any other way.
                if codec.is_some_and(is_http_codec) && self.view.state.accounts().key(&key).is_none() {
                    return self.reject(conn, 0, if fresh { ErrorCode::LoginNeeded } else { ErrorCode::Busy });
                }
                self.set_caller(conn, Caller::Key(key));
                self.welcome(conn);
            }
            FreshQuery::Attach { session, secret } => {
                if self.attach(conn, session, secret, fresh) {
                } else if fresh {
                    self.reject_session(conn, ErrorCode::NoSuchSession);
                } else {
                    // This server cannot tell whether the session exists, so retry later. If there is no quorum, the
                    // client has already been notified and tries other servers in the meantime.
                    self.queries.attach_retries.insert(conn, (session, secret));
                    self.queries.retry_at.get_or_insert(self.view.now.tick.after(QUERY_RETRY_INTERVAL));
                }
            }
        }
    }

    fn subscribe(&mut self, conn: ConnId, id: u64, room: RoomId, from: StartAt, ends: bool, fresh: bool) {
        if self.reject_if_stale(conn, id) {
            return;
        }
        let known = match self.view.room_for(conn, room) {
            Ok(found) => found.map(|room| (room.position, room.seq, Arc::clone(&room.name.shown))),
            Err(code) => return self.reject(conn, id, code),
        };
        self.reply(conn, Response::Subscribed { id, room, exists: known.is_some(), fresh });
        let Some((position, seq, name)) = known else { return };
        if self.fanout.subscriptions_except(conn, room) >= limits::SUBSCRIPTIONS_PER_CONNECTION_MAX {
            return self.reject(conn, id, ErrorCode::Busy);
        }
        let Some(codec) = self.view.connections.get(conn).and_then(|connection| connection.codec) else { return };
        let (resets, now_ms) = (self.view.state.cluster().time_resets(), self.view.now.wall_ms);
        let since = |time_ms| ReadFrom::Since(resets.last_before(time_ms), time_ms);
        let from = match from {
            StartAt::Position(at) => ReadFrom::Position(at),
            StartAt::AfterSeq(after) => ReadFrom::AfterSeq(after.min(seq)),
            StartAt::After(lamport) => ReadFrom::Since(lamport, 0),
            StartAt::Time(time_ms) => since(resets.start_time(time_ms, now_ms)),
            StartAt::Ago(ms) => since(now_ms.saturating_sub(ms)),
            StartAt::Last(0) => ReadFrom::Position(position.next()),
            StartAt::Last(count) => ReadFrom::AfterSeq(Seq(seq.0.saturating_sub(u64::from(count)))),
        };
        let end = ends.then_some(position);
        context!(self).watch_key(conn);
        self.fanout.subscribe(conn, (room, codec), from, end, (name, position));
    }
}

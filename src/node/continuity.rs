//! Tells clients when the cluster is not the one that they knew: its servers have changed, or its history has been
//! replaced by a restore.
//!
//! What this server has applied is committed, so a different event proves at once that the history has changed. A missing
//! event proves it only after a fresh read, because this server may just lag behind.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use super::inbox::EventKey;
use super::queries::{FreshQuery, QUERY_RETRY_INTERVAL};
use super::{Effect, Node, PendingRead};
use crate::chat::authorization::Permission;
use crate::chat::command::Stamp;
use crate::config::{Config, ServerConfig};
use crate::consensus::message::EntryKind;
use crate::limits;
use crate::model::{
    ClusterInfo, ErrorCode, EventMark, EventTime, HistoryCheck, MemberRole, Response, ServerInfo, StartAt, StopAt,
};
use crate::protocol::wire::entry;
use crate::storage::log::{ReadFrom, ReadRequest, ReadResponse};
use crate::types::{ConnId, GroupId, LogIndex, Part, Position, RoomId, Tick};

#[derive(Clone, Debug, Default)]
pub(super) struct Continuity {
    /// The connections that get a new [`ClusterInfo`] when the servers change.
    watchers: BTreeSet<ConnId>,
    /// The membership index and the configuration that the watchers know.
    announced: Option<(LogIndex, Arc<Config>)>,
    /// The checks that are waiting for the log, with their request ids. A connection has at most one.
    checks: BTreeMap<ConnId, (u64, EventMark)>,
    /// The same checks by event. After a failover, many clients ask about one event, and they share one read.
    by_event: BTreeSet<(EventKey, ConnId)>,
    /// The events that are being read.
    reading: BTreeSet<EventKey>,
    /// Events are read round-robin, starting after this one.
    last_read: EventKey,
    /// Subscriptions beyond the end of their room that no fresh read has decided yet, with their ids and starts.
    held: BTreeMap<(ConnId, RoomId), (u64, StartAt)>,
    retry_at: Option<Tick>,
    /// See [`ClusterInfo::mark`].
    last_entry: Option<EventMark>,
}

impl Continuity {
    pub fn deadline(&self) -> Option<Tick> {
        self.retry_at
    }

    pub fn on_applied(&mut self, index: LogIndex, first: &Stamp) {
        self.last_entry = Some(EventMark::new(EventMark::LOG, Position(index.0), first.lamport, first.time_ms));
    }

    pub fn forget(&mut self, conn: ConnId) {
        self.watchers.remove(&conn);
        if let Some((_, mark)) = self.checks.remove(&conn) {
            self.by_event.remove(&((mark.room, mark.position), conn));
        }
        self.held.extract_if((conn, RoomId(0))..=(conn, RoomId(u64::MAX)), |_, _| true).for_each(drop);
    }

    pub fn forget_subscribe(&mut self, conn: ConnId, room: RoomId) {
        self.held.remove(&(conn, room));
    }

    /// Returns the next event to read, and records the read as started.
    fn next_read(&mut self) -> Option<EventKey> {
        // One more step than there are reads in flight reaches an event that is not being read, if there is one.
        for _ in (0..=self.reading.len()).filter(|_| self.reading.len() < limits::HISTORY_CHECK_READS_MAX) {
            let after = (Bound::Excluded((self.last_read, ConnId(u64::MAX))), Bound::Unbounded);
            self.last_read = self.by_event.range(after).next().or(self.by_event.first())?.0;
            if !self.reading.contains(&self.last_read) {
                self.reading.insert(self.last_read);
                return Some(self.last_read);
            }
        }
        None
    }
}

impl Node {
    pub(super) fn watch_cluster(&mut self, conn: ConnId) {
        if self.connections.get(conn).is_some() {
            self.continuity.watchers.insert(conn);
            self.send_cluster_info(conn);
        }
    }

    fn send_cluster_info(&mut self, conn: ConnId) {
        let Some((version, membership)) = self.cluster.membership() else {
            return self.reply(conn, Response::Cluster(ClusterInfo::default()));
        };
        let mut info = ClusterInfo { id: membership.cluster, ..ClusterInfo::default() };
        if self.authorize(conn, Permission::ViewCluster).is_ok() {
            let describe = |server: &ServerConfig| ServerInfo {
                id: server.id,
                address: server.public_client_address(),
                http_address: server.public_http_address(),
                role: membership.member(server.id).map_or(MemberRole::Learner, |member| member.role),
            };
            let clock = self.state.clock();
            (info.version, info.servers) = (version, self.config.servers.iter().map(describe).collect());
            info.applied = EventTime { time_ms: clock.time_ms, lamport: clock.lamport };
            info.mark = self.continuity.last_entry;
        }
        self.reply(conn, Response::Cluster(info));
    }

    /// Announces a change of the servers, and starts the log reads for checks. Call it only after the log reader has been
    /// told about this iteration's events.
    pub(super) fn advance_continuity(&mut self) {
        let version = self.cluster.membership().map_or(LogIndex(0), |(index, _)| index);
        let is_current = |(known, config): &(_, Arc<Config>)| *known == version && Arc::ptr_eq(config, &self.config);
        if !self.continuity.announced.as_ref().is_some_and(is_current) {
            self.continuity.announced = Some((version, Arc::clone(&self.config)));
            self.continuity.watchers.clone().into_iter().for_each(|conn| self.send_cluster_info(conn));
        }
        while let Some(key @ (room, position)) = self.continuity.next_read() {
            let (token, index, bytes_max) = (self.register_read(PendingRead::Check(key)), LogIndex(position.0), 1);
            self.effects.push_back(Effect::Read(match room {
                EventMark::LOG => {
                    ReadRequest::Entries { token, group: GroupId::ROOT, from: index, to: index, bytes_max }
                }
                _ => ReadRequest::Items { token, room, from: ReadFrom::Position(position), bytes_max },
            }));
        }
    }

    /// Handles a check. `fresh` is `None` until a fresh read has been attempted.
    pub(super) fn check_history(&mut self, conn: ConnId, id: u64, mark: EventMark, fresh: Option<bool>) {
        if self.reject_if_stale(conn, id) {
            return;
        }
        let (may_read, end) = match mark.room {
            EventMark::LOG => {
                let is_retained = LogIndex(mark.position.0) >= self.first_offered_entry();
                (
                    is_retained && self.authorize(conn, Permission::ViewCluster).is_ok(),
                    Some(Position(self.state.applied().0)),
                )
            }
            // A hidden room takes the same path as a missing one, so that neither the result nor its timing reveals it.
            room => (self.authorize_any_read(conn).is_ok(), self.readable_room(conn, room).map(|it| it.position)),
        };
        let is_future = mark.fingerprint.lamport > self.state.clock().lamport;
        let result = match fresh {
            _ if !may_read || mark.position == Position(0) => HistoryCheck::Unknown,
            _ if end.is_some_and(|end| mark.position <= end) => return self.queue_check(conn, id, mark),
            None => return self.start_fresh_query(conn, FreshQuery::CheckHistory { id, mark }),
            Some(false) => return self.reject(conn, id, ErrorCode::Busy),
            Some(true) if end.is_some() || is_future => HistoryCheck::Changed,
            Some(true) => HistoryCheck::Unknown,
        };
        self.reply(conn, Response::HistoryChecked { id, result });
    }

    fn queue_check(&mut self, conn: ConnId, id: u64, mark: EventMark) {
        if self.continuity.checks.contains_key(&conn) {
            return self.reject(conn, id, ErrorCode::Busy);
        }
        self.continuity.checks.insert(conn, (id, mark));
        self.continuity.by_event.insert(((mark.room, mark.position), conn));
    }

    /// Answers the checks of an event. `read` is `None` if the event is unreadable.
    pub(super) fn on_check_read(&mut self, key: EventKey, read: Option<&ReadResponse>) {
        self.continuity.reading.remove(&key);
        let found = match read {
            Some(ReadResponse::Items { items, .. }) => items.first().map(|it| (it.position, &it.entry, it.part)),
            Some(ReadResponse::Entries { entries, .. }) => {
                entries.first().map(|it| (Position(it.index.0), it, Part(0)))
            }
            _ => None,
        };
        // An entry without commands has no time, and matches no mark.
        let stored = found.filter(|(position, ..)| *position == key.1).map(|(_, stored, part)| {
            let time = entry::timestamps(&stored.payload, part).filter(|_| stored.kind == EntryKind::Command);
            time.map(|(lamport, time_ms)| EventTime { time_ms, lamport })
        });
        let waiting = self.continuity.by_event.extract_if((key, ConnId(0))..=(key, ConnId(u64::MAX)), |_| true);
        for (_, conn) in waiting.collect::<Vec<_>>() {
            let Some((id, mark)) = self.continuity.checks.remove(&conn) else { continue };
            // The room may have been deleted or hidden during the read.
            let may_read = mark.room == EventMark::LOG || self.readable_room(conn, mark.room).is_some();
            let result = match stored.filter(|_| may_read) {
                None => HistoryCheck::Unknown,
                Some(time) if time == Some(mark.fingerprint) => HistoryCheck::Intact,
                Some(_) => HistoryCheck::Changed,
            };
            self.reply(conn, Response::HistoryChecked { id, result });
        }
    }

    /// Returns whether a subscription starts after an event that the room does not have on this server.
    pub(super) fn is_beyond_end(&self, conn: ConnId, room: RoomId, from: StartAt) -> bool {
        self.readable_room(conn, room).is_some_and(|room| match from {
            StartAt::Position(at) => at > room.position.next(),
            StartAt::AfterSeq(after) => after > room.seq,
            StartAt::Last(_) | StartAt::After(_) | StartAt::Time(_) | StartAt::Ago(_) => false,
        })
    }

    /// Keeps an endless subscription that starts beyond the end of its room until a fresh read decides it. Accepting it
    /// could skip messages, and not every client repeats a request that is rejected as busy.
    pub(super) fn hold_subscription(&mut self, conn: ConnId, id: u64, room: RoomId, from: StartAt) {
        if self.reject_if_stale(conn, id) {
            return;
        }
        let held = self.continuity.held.range((conn, RoomId(0))..=(conn, RoomId(u64::MAX))).count();
        if held >= limits::SUBSCRIPTIONS_PER_CONNECTION_MAX {
            return self.reject(conn, id, ErrorCode::Busy);
        }
        self.continuity.held.insert((conn, room), (id, from));
        self.continuity.retry_at.get_or_insert(self.now.tick.after(QUERY_RETRY_INTERVAL));
    }

    pub(super) fn retry_held_subscriptions(&mut self) {
        if self.continuity.retry_at.take_if(|at| *at <= self.now.tick).is_some() {
            for ((conn, room), (id, from)) in std::mem::take(&mut self.continuity.held) {
                self.handle_subscribe(conn, id, room, from, StopAt::Forever);
            }
        }
    }
}

//! Tells clients when the cluster is not the one that they knew: its servers have changed, or its history has been
//! replaced by a restore.
//!
//! What this server has applied is committed, so a different event proves at once that the history has changed. A missing
//! event proves it only after a fresh read, because this server may just lag behind.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use crate::chat::authorization::Permission;
use crate::chat::command::Stamp;
use crate::config::{Config, ServerConfig};
use crate::consensus::message::EntryKind;
use crate::limits;
use crate::model::{
    ClusterInfo, ErrorCode, EventMark, EventTime, HistoryCheck, KeyPins, MemberRole, Response, ServerInfo, StartAt,
    TakeoverRecord,
};
use crate::node::output::EventKey;
use crate::node::reads::{FreshQuery, QUERY_RETRY_INTERVAL};
use crate::node::{Context, Effect, PendingRead, View};
use crate::protocol::wire::entry;
use crate::storage::log::{ReadFrom, ReadRequest, ReadResponse};
use crate::types::{ConnId, GroupId, LogIndex, Part, Position, RoomId, Tick};

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct Continuity {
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
    pins: Option<KeyPins>,
}

impl Continuity {
    pub fn deadline(&self) -> Option<Tick> {
        self.retry_at
    }

    pub fn set_pins(&mut self, pins: KeyPins) {
        if self.pins.replace(pins) != Some(pins) {
            self.announced = None;
        }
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

    /// Removes and returns the held subscriptions if it is time to try them again.
    pub fn take_due_subscriptions(&mut self, now: Tick) -> BTreeMap<(ConnId, RoomId), (u64, StartAt)> {
        self.retry_at.take_if(|at| *at <= now).map(|_| std::mem::take(&mut self.held)).unwrap_or_default()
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

    pub fn watch_cluster(&mut self, cx: &mut Context<'_>, conn: ConnId) {
        if cx.connections.get(conn).is_some() {
            self.watchers.insert(conn);
            self.send_cluster_info(cx, conn);
        }
    }

    fn send_cluster_info(&mut self, cx: &mut Context<'_>, conn: ConnId) {
        let Some((version, membership)) = cx.cluster.membership() else {
            return cx.reply(conn, Response::Cluster(ClusterInfo::default()));
        };
        let mut info = ClusterInfo { id: membership.cluster, ..ClusterInfo::default() };
        if cx.authorize(conn, Permission::FindServers).is_ok() {
            let describe = |server: &ServerConfig| ServerInfo {
                id: server.id,
                address: server.public_client_address(),
                http_address: server.public_http_address(),
                role: membership.member(server.id).map_or(MemberRole::Learner, |member| member.role),
            };
            let clock = cx.state.clock();
            (info.version, info.servers) = (version, cx.config.servers.iter().map(describe).collect());
            info.applied = EventTime { time_ms: clock.time_ms, lamport: clock.lamport };
            (info.mark, info.pins) = (self.last_entry, self.pins);
            info.level = Some(cx.state.level());
            info.former_ids = cx.takeover().map(TakeoverRecord::former_clusters).unwrap_or_default();
        }
        cx.reply(conn, Response::Cluster(info));
    }

    /// Announces a change of the servers, and starts the log reads for checks. Call it only after the log reader has been
    /// told about this iteration's events.
    pub fn advance(&mut self, cx: &mut Context<'_>) {
        let version = cx.cluster.membership().map_or(LogIndex(0), |(index, _)| index);
        let is_current = |(known, config): &(_, Arc<Config>)| *known == version && Arc::ptr_eq(config, &cx.config);
        if !self.announced.as_ref().is_some_and(is_current) {
            self.announced = Some((version, Arc::clone(&cx.config)));
            self.watchers.clone().into_iter().for_each(|conn| self.send_cluster_info(cx, conn));
        }
        while let Some(key @ (room, position)) = self.next_read() {
            let (token, index, bytes_max) = (cx.output.register_read(PendingRead::Check(key)), LogIndex(position.0), 1);
            cx.output.emit(Effect::Read(match room {
                EventMark::LOG => {
                    ReadRequest::Entries { token, group: GroupId::ROOT, from: index, to: index, bytes_max }
                }
                _ => ReadRequest::Items { token, room, from: ReadFrom::Position(position), bytes_max },
            }));
        }
    }

    /// Handles a check. `fresh` is `None` until a fresh read has been attempted.
    /// Returns the query to start if the request has to wait for an up-to-date state.
    pub fn check_history(
        &mut self,
        cx: &mut Context<'_>,
        conn: ConnId,
        id: u64,
        mark: EventMark,
        fresh: Option<bool>,
    ) -> Option<FreshQuery> {
        let (may_read, end) = match mark.room {
            EventMark::LOG => {
                let is_retained = LogIndex(mark.position.0) >= cx.first_offered_entry();
                (
                    is_retained && cx.authorize(conn, Permission::FindServers).is_ok(),
                    Some(Position(cx.state.applied().0)),
                )
            }
            // A hidden room takes the same path as a missing one, so that neither the result nor its timing reveals it.
            room => (cx.authorize_any_read(conn).is_ok(), cx.readable_room(conn, room).map(|it| it.position)),
        };
        let is_future = mark.fingerprint.lamport > cx.state.clock().lamport;
        let checked = |result| Response::HistoryChecked { id, result };
        match fresh {
            _ if !may_read || mark.position == Position(0) => cx.reply(conn, checked(HistoryCheck::Unknown)),
            _ if end.is_some_and(|end| mark.position <= end) => self.queue_check(cx, conn, id, mark),
            None => return Some(FreshQuery::CheckHistory { id, mark }),
            Some(false) => cx.reject(conn, id, ErrorCode::Busy),
            Some(true) if end.is_some() || is_future => cx.reply(conn, checked(HistoryCheck::Changed)),
            Some(true) => cx.reply(conn, checked(HistoryCheck::Unknown)),
        }
        None
    }

    fn queue_check(&mut self, cx: &mut Context<'_>, conn: ConnId, id: u64, mark: EventMark) {
        if self.checks.contains_key(&conn) {
            return cx.reject(conn, id, ErrorCode::Busy);
        }
        self.checks.insert(conn, (id, mark));
        self.by_event.insert(((mark.room, mark.position), conn));
    }

    /// Answers the checks of an event. `read` is `None` if the event is unreadable.
    pub fn on_check_read(&mut self, cx: &mut Context<'_>, key: EventKey, read: Option<&ReadResponse>) {
        self.reading.remove(&key);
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
        let waiting = self.by_event.extract_if((key, ConnId(0))..=(key, ConnId(u64::MAX)), |_| true);
        for (_, conn) in waiting.collect::<Vec<_>>() {
            let Some((id, mark)) = self.checks.remove(&conn) else { continue };
            // The room may have been deleted or hidden during the read.
            let may_read = mark.room == EventMark::LOG || cx.readable_room(conn, mark.room).is_some();
            let result = match stored.filter(|_| may_read) {
                None => HistoryCheck::Unknown,
                Some(time) if time == Some(mark.fingerprint) => HistoryCheck::Intact,
                Some(_) => HistoryCheck::Changed,
            };
            cx.reply(conn, Response::HistoryChecked { id, result });
        }
    }

    /// Keeps an endless subscription that starts beyond the end of its room until a fresh read decides it. Accepting it
    /// could skip messages, and not every client repeats a request that is rejected as busy.
    pub fn hold_subscription(&mut self, cx: &mut Context<'_>, conn: ConnId, id: u64, room: RoomId, from: StartAt) {
        let held = self.held.range((conn, RoomId(0))..=(conn, RoomId(u64::MAX))).count();
        if held >= limits::SUBSCRIPTIONS_PER_CONNECTION_MAX {
            return cx.reject(conn, id, ErrorCode::Busy);
        }
        self.held.insert((conn, room), (id, from));
        self.retry_at.get_or_insert(cx.now.tick.after(QUERY_RETRY_INTERVAL));
    }
}

/// Returns whether a subscription starts after an event that the room does not have on this server.
pub(super) fn is_beyond_end(view: &View, conn: ConnId, room: RoomId, from: StartAt) -> bool {
    view.readable_room(conn, room).is_some_and(|room| match from {
        StartAt::Position(at) => at > room.position.next(),
        StartAt::AfterSeq(after) => after > room.seq,
        StartAt::Last(_) | StartAt::After(_) | StartAt::Time(_) | StartAt::Ago(_) => false,
    })
}

//! Notices that the cluster's history has been replaced, for example by a restore from a backup.
//!
//! A restored cluster has a new id, but one that was started from copies of the data directories does not. So on each new
//! connection, the client also has the server check the newest event that it has seen. Cursors and operations wait for the
//! result. After a change, a room id may mean another room, so only ids that the client has learned since are accepted.

use std::collections::BTreeSet;

use super::calls::{Event, Ticket};
use super::notifications::NotificationEvent;
pub use super::resume::HistoryChange;
use super::subscriptions::Hold;
use super::{ClientCore, INTERNAL_TICKET, LinkStage};
use crate::limits;
use crate::model::{ClusterInfo, ErrorCode, EventMark, EventTime, HistoryCheck, Outcome, Request};
use crate::types::{ClientSeq, ClusterId, LogIndex, RoomId, SessionId, Tick};

/// What the server of this connection has said about the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum ServerStage {
    #[default]
    NotAsked,
    Asked,
    /// The server does not know the cluster's id yet. It sends the id when it does.
    Empty,
    Identified,
    /// The server is too old for these requests.
    Unsupported,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Continuity {
    /// Set for a client that runs inside a server, and so cannot outlive its history.
    pub is_disabled: bool,
    /// The cluster's id, and the version of the newest server list.
    cluster: Option<(ClusterId, LogIndex)>,
    /// The id that the cluster had before its last restore. A surviving server may still report it.
    replaced: Option<ClusterId>,
    /// Since when the client has found no other cluster than the replaced one.
    only_replaced_since: Option<Tick>,
    /// The cluster's time when the client first reached it. A reader that has seen no event resumes from here.
    first_contact: Option<EventTime>,
    /// The newest known event of a few rooms, and of the log. One would suffice if its room could not be deleted.
    marks: Vec<EventMark>,
    /// Whether the client has learned of a room that is newer than the server's last mark of the log.
    needs_mark: bool,
    /// The marks from earlier connections that are not decided yet, newest last.
    unverified: Vec<EventMark>,
    /// The room ids that were learned since the history changed. `None` if it never has.
    relearned: Option<BTreeSet<RoomId>>,
    server: ServerStage,
    /// The id of the check in flight.
    request: Option<u64>,
    /// Set if this server could not decide a check: when to repeat it.
    retry_at: Option<Tick>,
}

impl Continuity {
    /// Starts the verification on a new connection. `is_supported` is false for a server of the first release.
    pub fn connected(&mut self, is_supported: bool) {
        // An older server was trusted, so what the client has seen there counts too.
        let is_settled = self.unverified.is_empty() || self.server == ServerStage::Unsupported;
        (self.server, self.request, self.retry_at) = (ServerStage::NotAsked, None, None);
        if is_settled {
            self.unverified.clone_from(&self.marks);
            self.unverified.sort_by_key(|mark| mark.fingerprint.lamport);
        }
        if !is_supported || self.is_disabled {
            self.server = ServerStage::Unsupported;
        }
    }

    /// Returns what has to wait for the verification. Operations and read markers wait unless this is `Hold::Nothing`.
    pub fn hold(&self) -> Hold {
        match self.server {
            ServerStage::Unsupported => Hold::Nothing,
            ServerStage::Identified if self.unverified.is_empty() => Hold::Nothing,
            _ if self.cluster.is_none() && self.unverified.is_empty() => Hold::Nothing,
            ServerStage::Empty => Hold::Cursors,
            _ if self.retry_at.is_some() => Hold::Cursors,
            _ => Hold::All,
        }
    }

    /// Returns whether the server supports files, once that is known. They came with the requests of this module.
    pub fn supports_files(&self) -> Option<bool> {
        self.has_response().then_some(self.server != ServerStage::Unsupported)
    }

    /// Returns false until this connection's `WatchCluster` is answered or rejected.
    pub fn has_response(&self) -> bool {
        !matches!(self.server, ServerStage::NotAsked | ServerStage::Asked)
    }

    pub fn cluster_id(&self) -> Option<ClusterId> {
        self.cluster.map(|(id, _)| id)
    }

    pub fn awaits_response(&self) -> bool {
        self.server == ServerStage::Asked || self.request.is_some()
    }

    fn next_mark(&self) -> Option<EventMark> {
        let is_ready = self.server == ServerStage::Identified && self.request.is_none();
        self.unverified.last().copied().filter(|_| is_ready)
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.next_mark().and(self.retry_at)
    }

    /// Returns the next request that is due, with `id` as its request ID.
    pub fn next_request(&mut self, now: Tick, id: u64) -> Option<Request> {
        if self.server == ServerStage::NotAsked {
            self.server = ServerStage::Asked;
            return Some(Request::WatchCluster);
        }
        if self.server == ServerStage::Identified && std::mem::take(&mut self.needs_mark) {
            return Some(Request::WatchCluster);
        }
        let mark = self.next_mark().filter(|_| self.retry_at.is_none_or(|at| at <= now))?;
        self.request = Some(id);
        Some(Request::CheckHistory { id, mark })
    }

    /// Handles the rejection of an unknown request. Returns whether it was `WatchCluster`, which precedes all others.
    pub fn on_unknown_request(&mut self) -> bool {
        let is_own = self.server == ServerStage::Asked;
        if is_own {
            self.server = ServerStage::Unsupported;
        }
        is_own
    }

    /// Handles a rejection. Returns whether it belongs to a check, which is then repeated.
    pub fn on_rejected(&mut self, now: Tick, id: u64) -> bool {
        let is_own = self.request.take_if(|sent| *sent == id).is_some();
        if is_own {
            self.retry_at = Some(now.after(limits::CLIENT_BUSY_RETRY_DELAY));
        }
        is_own
    }

    /// Returns whether a room id is known to come from the current history.
    pub fn is_current(&self, room: RoomId) -> bool {
        room == RoomId::LOBBY || self.relearned.as_ref().is_none_or(|rooms| rooms.contains(&room))
    }

    /// Records the events and room ids that the application is about to learn.
    pub fn observe(&mut self, event: &Event) {
        match event {
            _ if self.is_disabled => {}
            Event::Item(item) => self.record(EventMark::new(item.room, item.position, item.lamport, item.time_ms)),
            &Event::Done { outcome: Outcome::Posted { room, position, lamport, time_ms, .. }, .. } => {
                self.record(EventMark::new(room, position, lamport, time_ms));
            }
            &Event::Done { outcome: Outcome::Room { room, .. }, .. } => self.record_room(room),
            Event::Room { room: Some(info), .. } | Event::Invited(info) => self.record_room(info.room),
            Event::Rooms { rooms, .. } => rooms.iter().for_each(|info| self.learn(info.room)),
            Event::OwnFiles { page, .. } => page.files.iter().for_each(|file| self.learn(file.room_id)),
            Event::Found { hits, .. } => hits.hits.iter().for_each(|hit| self.learn(hit.item.room)),
            Event::Notifications(NotificationEvent::Alerts { alerts, .. }) => {
                alerts.iter().for_each(|alert| self.learn(alert.room_id));
            }
            Event::Notifications(NotificationEvent::Inbox { page, .. }) => {
                for item in &page.items {
                    self.learn(item.room_id);
                    self.record(EventMark::new(item.room_id, item.position, item.id, item.time));
                }
            }
            _ => {}
        }
    }

    fn learn(&mut self, room: RoomId) {
        if let Some(rooms) = &mut self.relearned
            && rooms.insert(room)
            && rooms.len() > limits::CLIENT_RELEARNED_ROOMS_MAX
        {
            rooms.pop_first();
        }
    }

    fn record_room(&mut self, room: RoomId) {
        self.learn(room);
        // A room's id is at least the index of the entry that created it.
        let is_covered =
            |mark: &EventMark| mark.room == room || (mark.room == EventMark::LOG && mark.position.0 >= room.0);
        self.needs_mark |= room != RoomId::LOBBY && !self.marks.iter().any(is_covered);
    }

    fn record(&mut self, mark: EventMark) {
        let at = self.marks.iter().position(|other| other.room == mark.room);
        let replaced = match at {
            Some(at) => self.marks.get_mut(at),
            None if self.marks.len() < limits::CLIENT_HISTORY_MARKS_MAX => return self.marks.push(mark),
            None => self.marks.iter_mut().min_by_key(|other| other.fingerprint.lamport),
        };
        if let Some(older) = replaced.filter(|other| other.fingerprint.lamport < mark.fingerprint.lamport) {
            *older = mark;
        }
    }
}

impl ClientCore {
    pub(super) fn on_cluster_info(&mut self, now: Tick, info: ClusterInfo) {
        let continuity = &mut self.continuity;
        if info.id == ClusterId(0) {
            continuity.server = ServerStage::Empty;
            return;
        }
        // The address of a removed server may have been given to an unrelated cluster.
        let is_other = continuity.cluster.is_some_and(|(known, _)| known != info.id);
        let is_rejected = if continuity.replaced == Some(info.id) {
            // A takeover can be undone.
            let waited = now.since(*continuity.only_replaced_since.get_or_insert(now));
            // A server that has just started assumes a quorum. Only a leader proves one.
            let has_quorum = matches!(self.link, LinkStage::Up { quorum: true, leader: Some(_), .. });
            waited < limits::CLIENT_REPLACED_CLUSTER_DELAY || !has_quorum
        } else {
            is_other && self.servers.is_current_retired()
        };
        if is_rejected {
            return self.disconnect_with_reason(now, "the server belongs to another cluster");
        }
        (continuity.server, continuity.only_replaced_since) = (ServerStage::Identified, None);
        info.mark.into_iter().for_each(|mark| continuity.record(mark));
        let (known, version) = continuity.cluster.get_or_insert((info.id, info.version));
        if *known != info.id {
            continuity.replaced = Some(*known);
            // Surviving servers of the old cluster must not be mistaken for servers of this one.
            if !info.servers.is_empty() {
                self.servers.update(&info.servers);
            }
            self.on_history_changed(now);
            self.continuity.cluster = Some((info.id, info.version));
            return;
        }
        if !info.servers.is_empty() && info.version >= *version {
            *version = info.version;
            continuity.first_contact.get_or_insert(info.applied);
            self.servers.update(&info.servers);
            self.emit(Event::Cluster(info));
        }
    }

    pub(super) fn on_history_checked(&mut self, now: Tick, id: u64, result: HistoryCheck) {
        let continuity = &mut self.continuity;
        if continuity.request.take_if(|sent| *sent == id).is_none() {
            return;
        }
        continuity.retry_at = None;
        match result {
            HistoryCheck::Changed => self.on_history_changed(now),
            HistoryCheck::Unknown => drop(continuity.unverified.pop()),
            HistoryCheck::Intact => continuity.unverified.clear(),
        }
    }

    /// Drops everything that refers to the old history, and tells the application.
    pub(super) fn on_history_changed(&mut self, now: Tick) {
        let first_contact = self.continuity.first_contact.unwrap_or_default();
        let replaced = self.continuity.replaced;
        self.continuity = Continuity { relearned: Some(BTreeSet::new()), replaced, ..Continuity::default() };
        self.read_markers.0.clear();
        self.queries.restart_inboxes(first_contact);
        let subscriptions = self.subscriptions.end_all(first_contact);
        self.emit(Event::HistoryChanged(HistoryChange { subscriptions }));
        self.end_outdated_transfers();
        let unsent = self.outbox.drop_unsent();
        // Even if the session still exists, it may be behind this client.
        if self.first_post.abandon() || self.session.id().is_some() {
            self.expire();
        } else if self.session.is_rejected() {
            // The rejection came from the other history.
            self.session.forget();
        }
        for ticket in unsent {
            match ticket {
                INTERNAL_TICKET => return self.shut_down(),
                _ => self.reject_outdated(ticket),
            }
        }
        // A new connection has none of the responses that are in flight on this one.
        if self.link != LinkStage::Closed {
            self.servers.prefer_current();
            self.switch_server(now);
        }
    }

    /// Rejects an operation that was submitted for the old history and has never been sent.
    pub(super) fn reject_outdated(&mut self, ticket: Ticket) {
        let outcome = Outcome::Refused(ErrorCode::HistoryChanged);
        self.emit(Event::Done { ticket, session: SessionId(0), seq: ClientSeq(0), outcome });
    }
}

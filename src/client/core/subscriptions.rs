//! The client's subscriptions. Each one tracks the next expected position, so room events are delivered exactly once
//! and in order, even across reconnects and failovers.

use std::collections::BTreeMap;

use super::calls::Event;
pub use super::resume::ResumePoint;
use crate::limits;
use crate::model::{ErrorCode, EventTime, Request, RoomEvent, RoomInfo, StartAt, StopAt};
use crate::types::{Position, RoomId, Seq, Tick};

/// How many times a room must be reported as missing before the subscription fails. A server that has just restarted
/// may not have caught up with the room's creation yet.
const MISSING_ROOM_ATTEMPTS: u32 = 10;

/// The state of a subscription on this connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum SubscriptionStage {
    /// Not requested yet. The request must not be sent before this time.
    NotRequested(Tick),
    /// Requested with this id.
    Requested(u64),
    /// Confirmed by the server.
    Active,
}

/// Which subscriptions are not requested, because the server's history may not be the one that the client knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum Hold {
    #[default]
    Nothing,
    /// Endless subscriptions that have started. The others may read what a server without a quorum has.
    Cursors,
    All,
}

/// A subscription to one room.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Subscription {
    from: StartAt,
    until: StopAt,
    stale: bool,
    stage: SubscriptionStage,
    /// The next expected position. `None` before the first event.
    next: Option<Position>,
    /// The next position of the subscription that this one replaced, kept until the first event arrives. If the
    /// application asks for the last N messages again after an outage, delivery resumes from here, so messages posted
    /// during the outage are not skipped.
    resume_at: Option<Position>,
    /// The number of the last message, if known. Used to report which messages a gap covers.
    seq: Option<Seq>,
    fresh: bool,
    /// Whether the request was sent without requiring up-to-date data, because the server had no quorum.
    is_downgraded: bool,
    missing: u32,
    /// The position at which the client noticed missing events and resubscribed. If the same events are missing again,
    /// they are permanently gone.
    gap_at: Option<Position>,
    /// Whether any server has confirmed the subscription.
    has_started: bool,
    /// The time of the last event that the application has seen.
    seen: Option<EventTime>,
    /// Events up to this time were delivered before the history changed.
    skip_until: Option<EventTime>,
}

impl Subscription {
    /// Returns when the request is due, unless it has been sent or is held back.
    fn due(&self, hold: Hold) -> Option<Tick> {
        let is_held = hold == Hold::All || (hold == Hold::Cursors && self.has_started && self.until == StopAt::Forever);
        match self.stage {
            SubscriptionStage::NotRequested(at) if !is_held => Some(at),
            _ => None,
        }
    }

    /// Returns whether a gap starting at `next` is confirmed. The first time a gap is seen, this returns false and
    /// resubscribes from `next` in case the events are still available.
    fn confirm_gap(&mut self, now: Tick, next: Position) -> bool {
        if self.gap_at != Some(next) {
            self.gap_at = Some(next);
            self.stage = SubscriptionStage::NotRequested(now);
            return false;
        }
        self.stage == SubscriptionStage::Active
    }
}

/// The result of handling a response.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum SubscribeResult {
    /// Emit these events.
    Tell(Vec<Event>),
    /// The server has no quorum, but the subscription needs one.
    NotFresh,
}

/// All subscriptions of a client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Subscriptions {
    rooms: BTreeMap<RoomId, Subscription>,
    pub(super) hold: Hold,
}

/// Returns the start position for reading the room's last `count` messages. If `count` is 0 or the room has no
/// messages, the position is absolute, so no new messages are skipped if the client reconnects before the first event.
#[must_use]
pub fn last(count: u32, info: &RoomInfo) -> StartAt {
    if count == 0 {
        StartAt::Position(Position(info.position.0.saturating_add(1)))
    } else if info.seq == Seq(0) {
        StartAt::AfterSeq(Seq(0))
    } else {
        StartAt::Last(count)
    }
}

impl Subscriptions {
    /// Adds a subscription. Returns false if there are too many.
    pub fn add(&mut self, now: Tick, room: RoomId, from: StartAt, until: StopAt, stale: bool) -> bool {
        let full = self.rooms.len() >= limits::SUBSCRIPTIONS_PER_CONNECTION_MAX && !self.rooms.contains_key(&room);
        if !full {
            let next = match from {
                StartAt::Position(position) => Some(position),
                _ => None,
            };
            let earlier = self.rooms.get(&room).filter(|_| matches!(from, StartAt::Last(_)));
            let subscription = Subscription {
                from,
                until,
                stale,
                stage: SubscriptionStage::NotRequested(now),
                next,
                resume_at: earlier.and_then(|earlier| earlier.next.or(earlier.resume_at)),
                seq: match from {
                    StartAt::AfterSeq(seq) => Some(seq),
                    StartAt::Position(Position(0 | 1)) => Some(Seq(0)),
                    _ => None,
                },
                fresh: true,
                is_downgraded: false,
                missing: 0,
                gap_at: None,
                has_started: false,
                seen: None,
                skip_until: None,
            };
            self.rooms.insert(room, subscription);
        }
        !full
    }

    /// Adds a subscription that continues one from the previous history. Returns false if there are too many.
    pub(super) fn resume(&mut self, now: Tick, room: RoomId, point: ResumePoint) -> bool {
        self.rooms.remove(&room);
        let is_added = self.add(now, room, point.from, point.until, point.stale);
        if let Some(subscription) = self.rooms.get_mut(&room) {
            (subscription.seen, subscription.skip_until) = (point.seen, point.seen);
        }
        is_added
    }

    /// Removes all subscriptions, and returns where each continues. `first_contact` stands in for the last event of one
    /// that started at a position and has seen nothing since.
    pub(super) fn end_all(&mut self, first_contact: EventTime) -> Vec<(RoomId, ResumePoint)> {
        let point = |(room, Subscription { from, seen, until, stale, .. })| {
            let seen = seen.or(match from {
                StartAt::Position(Position(0 | 1)) | StartAt::AfterSeq(Seq(0)) => None,
                StartAt::Position(_) | StartAt::AfterSeq(_) | StartAt::After(_) => Some(first_contact),
                StartAt::Last(_) | StartAt::Time(_) | StartAt::Ago(_) => None,
            });
            (room, ResumePoint { from: seen.map_or(from, |seen| StartAt::Time(seen.time_ms)), seen, until, stale })
        };
        std::mem::take(&mut self.rooms).into_iter().map(point).collect()
    }

    /// Returns whether the request with this id continues a subscription that a server had accepted before.
    pub(super) fn is_continuation(&self, id: u64) -> bool {
        self.rooms.values().any(|s| s.stage == SubscriptionStage::Requested(id) && s.has_started)
    }

    /// Removes a subscription. Returns whether it existed.
    pub fn remove(&mut self, room: RoomId) -> bool {
        self.rooms.remove(&room).is_some()
    }

    /// Returns whether there are no subscriptions.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.rooms.is_empty()
    }

    /// Returns whether any subscription needs a server with a quorum.
    #[must_use]
    pub fn need_quorum(&self) -> bool {
        self.rooms.values().any(|s| !s.stale)
    }

    /// Returns whether a response is outstanding.
    #[must_use]
    pub fn awaits_response(&self) -> bool {
        self.rooms.values().any(|s| matches!(s.stage, SubscriptionStage::Requested(_)) || s.until != StopAt::Forever)
    }

    /// Marks all subscriptions for resending on a new connection.
    pub fn rewind(&mut self) {
        for subscription in self.rooms.values_mut() {
            subscription.stage = SubscriptionStage::NotRequested(Tick(0));
        }
    }

    /// Returns when the next request is due.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        self.rooms.values().filter_map(|subscription| subscription.due(self.hold)).min()
    }

    /// Returns the next request that is due, with `id` as its request ID. If the server has no quorum, asks only for
    /// the events that it has locally, because a request for up-to-date data would block until it timed out.
    pub fn next_request(&mut self, now: Tick, id: u64, quorum: bool) -> Option<Request> {
        for (&room, subscription) in &mut self.rooms {
            if subscription.due(self.hold).is_some_and(|at| at <= now) {
                subscription.stage = SubscriptionStage::Requested(id);
                let is_downgraded = !quorum && subscription.until == StopAt::Now;
                subscription.is_downgraded = is_downgraded;
                return Some(Request::Subscribe {
                    id,
                    room,
                    from: subscription.next.map_or(subscription.from, StartAt::Position),
                    until: if is_downgraded { StopAt::Here } else { subscription.until },
                });
            }
        }
        None
    }

    /// Handles the response to a subscribe request.
    pub fn subscribed(
        &mut self,
        now: Tick,
        id: u64,
        room: RoomId,
        exists: bool,
        fresh: bool,
        is_last_server: bool,
    ) -> SubscribeResult {
        let Some(subscription) = self.rooms.get_mut(&room).filter(|s| s.stage == SubscriptionStage::Requested(id))
        else {
            return SubscribeResult::Tell(Vec::new());
        };
        if !fresh && !subscription.stale && !is_last_server {
            return SubscribeResult::NotFresh;
        }
        subscription.fresh = fresh && !subscription.is_downgraded;
        if exists {
            subscription.stage = SubscriptionStage::Active;
            (subscription.missing, subscription.has_started) = (0, true);
            return SubscribeResult::Tell(Vec::new());
        }
        // For a subscription without an end, count only up-to-date responses. A stale server may have been down when
        // the room was created.
        subscription.missing += u32::from(fresh || subscription.until != StopAt::Forever);
        if subscription.missing < MISSING_ROOM_ATTEMPTS {
            subscription.stage = SubscriptionStage::NotRequested(now.after(limits::CLIENT_BUSY_RETRY_DELAY));
            return SubscribeResult::Tell(Vec::new());
        }
        self.rooms.remove(&room);
        SubscribeResult::Tell(vec![rejection_event(room, ErrorCode::NoSuchRoom, "no such room")])
    }

    /// Handles a rejection. Returns `None` if the id does not belong to a subscription.
    pub fn on_rejected(&mut self, now: Tick, id: u64, code: ErrorCode, text: &str) -> Option<Vec<Event>> {
        let (&room, subscription) = self.rooms.iter_mut().find(|(_, s)| s.stage == SubscriptionStage::Requested(id))?;
        if code == ErrorCode::Busy {
            subscription.stage = SubscriptionStage::NotRequested(now.after(limits::CLIENT_BUSY_RETRY_DELAY));
            return Some(Vec::new());
        }
        self.rooms.remove(&room);
        Some(vec![rejection_event(room, code, text)])
    }

    /// Handles a room event. Duplicates are dropped.
    pub fn item(&mut self, now: Tick, item: RoomEvent<'static>) -> Vec<Event> {
        let Some(subscription) = self.rooms.get_mut(&item.room) else {
            return Vec::new();
        };
        // Events from an earlier subscription may still arrive before this one is confirmed. Accept them only if the
        // next expected position is known, so that their order can be checked.
        if subscription.stage != SubscriptionStage::Active && subscription.next.is_none() {
            return Vec::new();
        }
        let resume_at = subscription.resume_at.take().filter(|&resume_at| resume_at < item.position);
        let next = *subscription.next.get_or_insert(resume_at.unwrap_or(item.position));
        if item.position < next {
            return Vec::new();
        }
        let mut events = Vec::new();
        if item.position > next {
            if !subscription.confirm_gap(now, next) {
                return Vec::new();
            }
            let last = if item.seq == Seq(0) { subscription.seq.unwrap_or_default() } else { item.seq.previous() };
            let first = subscription.seq.map_or(last.next(), Seq::next);
            events.push(Event::Gap {
                room: item.room,
                positions: (next, item.position.previous()),
                seqs: (first, last),
            });
        }
        subscription.next = Some(Position(item.position.0.saturating_add(1)));
        if item.seq > Seq(0) {
            subscription.seq = Some(item.seq);
        }
        // A lagging server starts after the last message that it has, which may be earlier than the requested start.
        // Drop the extra messages.
        let known = matches!(subscription.from, StartAt::AfterSeq(after) if Seq(0) < item.seq && item.seq <= after);
        let is_new = item.event_time().follows(subscription.skip_until);
        if is_new {
            subscription.seen = Some(item.event_time());
        }
        if !known && is_new {
            events.push(Event::Item(item));
        }
        events
    }

    /// Handles the server's report that a range of events is no longer retained. Delivery continues after it.
    pub fn gap(&mut self, now: Tick, room: RoomId, positions: (Position, Position), seqs: (Seq, Seq)) -> Vec<Event> {
        let Some(subscription) = self.rooms.get_mut(&room) else {
            return Vec::new();
        };
        // A gap may also belong to an earlier subscription. Accept it before confirmation only if the next expected
        // position is known.
        let next = subscription.next;
        if (subscription.stage != SubscriptionStage::Active && next.is_none())
            || next.is_some_and(|next| positions.1 < next)
        {
            return Vec::new();
        }
        if let Some(next) = next
            && positions.0 > next
            && !subscription.confirm_gap(now, next)
        {
            return Vec::new();
        }
        // A request for the last N messages returns only those that are still retained, so an initial gap is not
        // reported.
        let is_reportable = next.is_some() || !matches!(subscription.from, StartAt::Last(_));
        let first = match (subscription.seq, seqs.0) {
            (Some(seq), first) => seq.next().max(first),
            (None, Seq(0)) => seqs.1.next(),
            (None, first) => first,
        };
        subscription.next = Some(positions.1.next());
        subscription.seq = Some(subscription.seq.unwrap_or_default().max(seqs.1));
        if !is_reportable {
            return Vec::new();
        }
        vec![Event::Gap { room, positions: (next.unwrap_or(positions.0), positions.1), seqs: (first, seqs.1) }]
    }

    /// Handles the end of a subscription.
    pub fn end(&mut self, room: RoomId) -> Vec<Event> {
        match self.rooms.get(&room) {
            Some(s) if s.stage == SubscriptionStage::Active && s.until != StopAt::Forever => {
                let fresh = s.fresh;
                self.rooms.remove(&room);
                vec![Event::End { room, fresh }]
            }
            _ => Vec::new(),
        }
    }
}

fn rejection_event(room: RoomId, code: ErrorCode, text: &str) -> Event {
    Event::SubscribeRefused { room, code, text: text.to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::EventKind;
    use crate::types::{ClientSeq, Lamport, SessionId};

    const ROOM: RoomId = RoomId(1);

    fn item(position: u64) -> RoomEvent<'static> {
        RoomEvent {
            room: ROOM,
            position: Position(position),
            seq: Seq(position),
            lamport: Lamport(position),
            time_ms: 0,
            session: SessionId(0),
            client_seq: ClientSeq(0),
            user: "ann".into(),
            what: EventKind::Message("x".into()),
        }
    }

    fn active_subscription(from: StartAt) -> Subscriptions {
        let mut subscriptions = Subscriptions::default();
        subscriptions.add(Tick(0), ROOM, from, StopAt::Forever, false);
        confirm(&mut subscriptions, 1);
        subscriptions
    }

    fn confirm(subscriptions: &mut Subscriptions, id: u64) -> Option<Request> {
        let request = subscriptions.next_request(Tick(0), id, true);
        subscriptions.subscribed(Tick(0), id, ROOM, true, true, false);
        request
    }

    fn positions(events: &[Event]) -> Vec<u64> {
        let position = |event: &Event| match event {
            Event::Item(item) => item.position.0,
            Event::Gap { .. } => 0,
            other => panic!("unexpected {other:?}"),
        };
        events.iter().map(position).collect()
    }

    #[test]
    fn resumes_after_reconnect_without_duplicates_or_gaps() {
        let mut subscriptions = active_subscription(StartAt::Last(10));
        assert_eq!(positions(&subscriptions.item(Tick(0), item(7))), [7]);
        assert_eq!(positions(&subscriptions.item(Tick(0), item(8))), [8]);
        subscriptions.rewind();
        let request = confirm(&mut subscriptions, 2);
        assert!(
            matches!(request, Some(Request::Subscribe { from: StartAt::Position(Position(9)), .. })),
            "{request:?}"
        );
        assert_eq!(positions(&subscriptions.item(Tick(0), item(8))), [] as [u64; 0]);
        assert_eq!(positions(&subscriptions.item(Tick(0), item(9))), [9]);
    }

    #[test]
    fn requesting_the_last_messages_after_an_outage_includes_all_missed_ones() {
        let mut subscriptions = active_subscription(StartAt::Last(10));
        subscriptions.item(Tick(0), item(7));
        subscriptions.rewind();
        subscriptions.add(Tick(0), ROOM, StartAt::Last(2), StopAt::Forever, false);
        confirm(&mut subscriptions, 2);
        // About fifty events were posted during the outage, and the server starts with the last two.
        assert!(subscriptions.item(Tick(0), item(56)).is_empty());
        let request = confirm(&mut subscriptions, 3);
        assert!(
            matches!(request, Some(Request::Subscribe { from: StartAt::Position(at), .. }) if at == Position(8)),
            "{request:?}"
        );
        assert_eq!(positions(&subscriptions.item(Tick(0), item(8))), [8]);
        // With fewer than two new messages, `Last(2)` starts at a message that the client has already received.
        subscriptions.add(Tick(0), ROOM, StartAt::Last(2), StopAt::Forever, false);
        confirm(&mut subscriptions, 4);
        assert_eq!(positions(&subscriptions.item(Tick(0), item(8))), [8]);
    }

    #[test]
    fn endless_subscription_waits_for_a_fresh_response_about_a_missing_room() {
        let is_rejected = |until, fresh| {
            let mut subscriptions = Subscriptions::default();
            subscriptions.add(Tick(0), ROOM, StartAt::Last(10), until, false);
            let mut now = Tick(0);
            for id in 0..50 {
                now = now.after(limits::CLIENT_BUSY_RETRY_DELAY);
                subscriptions.next_request(now, id, true);
                subscriptions.subscribed(now, id, ROOM, false, fresh, true);
            }
            subscriptions.is_empty()
        };
        assert!(!is_rejected(StopAt::Forever, false), "the server may have been down when the room was created");
        assert!(is_rejected(StopAt::Forever, true));
        assert!(is_rejected(StopAt::Now, false));
    }

    #[test]
    fn drops_messages_before_the_requested_start() {
        let mut subscriptions = active_subscription(StartAt::AfterSeq(Seq(50)));
        let mut shown = Vec::new();
        for position in 41..=52 {
            shown.extend(positions(&subscriptions.item(Tick(0), item(position))));
        }
        assert_eq!(shown, [51, 52]);
    }

    #[test]
    fn missing_events_are_requested_again_before_a_gap_is_reported() {
        let mut subscriptions = active_subscription(StartAt::AfterSeq(Seq(0)));
        subscriptions.item(Tick(0), item(1));
        assert!(subscriptions.item(Tick(0), item(4)).is_empty());
        assert!(confirm(&mut subscriptions, 2).is_some());
        let events = subscriptions.item(Tick(0), item(4));
        assert_eq!(events[0], Event::Gap { room: ROOM, positions: (Position(2), Position(3)), seqs: (Seq(2), Seq(3)) });
        assert_eq!(positions(&events), [0, 4]);
    }

    fn seqs(events: &[Event]) -> Option<(u64, u64)> {
        match events {
            [Event::Gap { seqs: (from, to), .. }] => Some((from.0, to.0)),
            [] => None,
            other => panic!("unexpected {other:?}"),
        }
    }

    fn gap(subscriptions: &mut Subscriptions, positions: (u64, u64), seqs: (u64, u64)) -> Vec<Event> {
        let positions = (Position(positions.0), Position(positions.1));
        subscriptions.gap(Tick(0), ROOM, positions, (Seq(seqs.0), Seq(seqs.1)))
    }

    #[test]
    fn reports_a_gap_once_and_continues_after_it() {
        let mut subscriptions = active_subscription(StartAt::AfterSeq(Seq(3)));
        let events = gap(&mut subscriptions, (0, 20), (4, 20));
        assert_eq!(seqs(&events), Some((4, 20)));
        assert!(gap(&mut subscriptions, (0, 20), (4, 20)).is_empty());
        assert!(subscriptions.item(Tick(0), item(20)).is_empty());
        assert_eq!(positions(&subscriptions.item(Tick(0), item(21))), [21]);
        // After a reconnect more events have been trimmed. Those already seen are not reported as lost.
        subscriptions.rewind();
        let request = confirm(&mut subscriptions, 2);
        assert!(
            matches!(request, Some(Request::Subscribe { from: StartAt::Position(at), .. }) if at == Position(22)),
            "{request:?}"
        );
        let events = gap(&mut subscriptions, (22, 30), (0, 30));
        assert_eq!(
            events,
            [Event::Gap { room: ROOM, positions: (Position(22), Position(30)), seqs: (Seq(22), Seq(30)) }]
        );
        assert_eq!(positions(&subscriptions.item(Tick(0), item(31))), [31]);
    }

    #[test]
    fn requesting_the_last_messages_reports_no_gap() {
        let mut subscriptions = active_subscription(StartAt::Last(10));
        assert!(gap(&mut subscriptions, (0, 20), (15, 20)).is_empty());
        assert_eq!(positions(&subscriptions.item(Tick(0), item(21))), [21]);
        assert_eq!(seqs(&gap(&mut subscriptions, (22, 25), (0, 25))), Some((22, 25)));
    }

    #[test]
    fn events_missing_before_a_gap_are_requested_again() {
        let mut subscriptions = active_subscription(StartAt::AfterSeq(Seq(0)));
        subscriptions.item(Tick(0), item(1));
        assert!(gap(&mut subscriptions, (4, 9), (0, 9)).is_empty());
        assert!(confirm(&mut subscriptions, 2).is_some());
        assert_eq!(positions(&subscriptions.item(Tick(0), item(2))), [2]);
        assert_eq!(positions(&subscriptions.item(Tick(0), item(3))), [3]);
        assert_eq!(seqs(&gap(&mut subscriptions, (4, 9), (0, 9))), Some((4, 9)));
    }

    #[test]
    fn ignores_a_gap_from_an_earlier_subscription() {
        let mut subscriptions = Subscriptions::default();
        subscriptions.add(Tick(0), ROOM, StartAt::AfterSeq(Seq(90)), StopAt::Forever, false);
        subscriptions.next_request(Tick(0), 1, true);
        assert!(gap(&mut subscriptions, (1, 50), (1, 50)).is_empty());
        subscriptions.subscribed(Tick(0), 1, ROOM, true, true, false);
        assert_eq!(positions(&subscriptions.item(Tick(0), item(91))), [91]);
    }

    #[test]
    fn empty_room_loses_no_events_while_disconnected() {
        let mut info = RoomInfo {
            room: ROOM,
            name: "lobby".into(),
            topic: String::new(),
            members: 0,
            position: Position(0),
            seq: Seq(0),
            ..RoomInfo::default()
        };
        assert_eq!(last(10, &info), StartAt::AfterSeq(Seq(0)));
        assert_eq!(last(0, &info), StartAt::Position(Position(1)));
        info.seq = Seq(3);
        assert_eq!(last(10, &info), StartAt::Last(10));
    }

    #[test]
    fn retries_if_the_server_does_not_know_the_room_yet() {
        let mut subscriptions = active_subscription(StartAt::Last(1));
        subscriptions.rewind();
        subscriptions.next_request(Tick(0), 2, true);
        let verdict = subscriptions.subscribed(Tick(0), 2, ROOM, false, true, false);
        assert_eq!(verdict, SubscribeResult::Tell(Vec::new()));
        assert_eq!(subscriptions.next_request(Tick(0), 3, true), None);
        assert!(subscriptions.next_request(Tick(0).after(limits::CLIENT_BUSY_RETRY_DELAY), 3, true).is_some());
    }

    #[test]
    fn end_event_reports_freshness() {
        let mut subscriptions = Subscriptions::default();
        subscriptions.add(Tick(0), ROOM, StartAt::Last(1), StopAt::Now, false);
        subscriptions.next_request(Tick(0), 1, true);
        let verdict = subscriptions.subscribed(Tick(0), 1, ROOM, true, false, false);
        assert_eq!(verdict, SubscribeResult::NotFresh);
        subscriptions.rewind();
        subscriptions.next_request(Tick(0), 2, true);
        subscriptions.subscribed(Tick(0), 2, ROOM, true, false, true);
        assert_eq!(subscriptions.end(ROOM), [Event::End { room: ROOM, fresh: false }]);
        assert!(subscriptions.is_empty());
    }
}

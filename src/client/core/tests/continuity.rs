//! Tests how the core notices a replaced history, and how it follows the servers.

use super::super::continuity::HistoryChange;
use super::super::notifications::NotificationQuery;
use super::*;
use crate::model::{
    ClusterInfo, EventMark, EventTime, HistoryCheck, HistoryRange, InboxItem, InboxPage, MemberRole, MessageQuery,
    RoomInfo, Selection, ServerInfo,
};
use crate::types::{ClusterId, LogIndex};

const OPS: RoomId = RoomId(7);
const WATCH: &str = "WatchCluster";
/// The cluster's time at every connect.
const CONNECTED_MS: u64 = 50;

pub(super) fn cluster_info(id: u64, version: u64, addresses: &[&str]) -> Response {
    let describe = |address: &&str| ServerInfo {
        id: ServerId::new(&address[..1]).unwrap(),
        address: address.to_string(),
        http_address: None,
        role: MemberRole::Voter,
    };
    let (servers, applied) = (addresses.iter().map(describe).collect(), time(CONNECTED_MS));
    Response::Cluster(ClusterInfo {
        pins: None,
        level: None,
        former_ids: Vec::new(),
        id: ClusterId(id),
        version: LogIndex(version),
        servers,
        applied,
        mark: None,
    })
}

fn time(time_ms: u64) -> EventTime {
    EventTime { time_ms, lamport: Lamport(time_ms) }
}

fn message(room: RoomId, position: u64, time_ms: u64) -> Response {
    let Response::Item(event) = room_event(position) else { unreachable!() };
    Response::Item(RoomEvent { room, time_ms, lamport: Lamport(time_ms), ..event })
}

fn post(ticket: u64, room: RoomId) -> Call {
    Call::Submit {
        ticket: Ticket(ticket),
        act: Operation::Post { room, text: "x".into(), dedup: None },
        deadline: None,
    }
}

impl ClientFixture {
    /// Completes the handshake with server `a`, which supports accounts.
    pub(super) fn handshake(&mut self) -> Vec<String> {
        self.step(Input::Connected);
        let mut response = welcome(true);
        if let Response::Welcome { auth, server, .. } = &mut response {
            (*auth, *server) = (Some(AuthMode::Open), ServerId::new("a").unwrap());
        }
        self.receive(response)
    }

    /// Returns a client that has read room `OPS` of cluster 1 up to position 9, at time 100, and lost its connection.
    fn reader() -> ClientFixture {
        let mut client = ClientFixture::new(&["a:1", "b:1"]);
        client.call(Call::Subscribe { room: OPS, from: StartAt::Last(1), until: StopAt::Forever, stale: false });
        assert_eq!(client.handshake(), [WATCH, "subscribe Last(1)"], "the first connection waits for nothing");
        client.receive(cluster_info(1, 1, &["a:1"]));
        client.receive(Response::Subscribed { id: client.core.last_id, room: OPS, exists: true, fresh: true });
        client.receive(message(OPS, 9, 100));
        client.step(Input::Lost("reset".into()));
        client
    }

    fn checked(&mut self, result: HistoryCheck) -> Vec<String> {
        self.receive(Response::HistoryChecked { id: self.core.last_id, result })
    }

    fn check_of(&self, mark: EventMark) -> [String; 1] {
        [summarize(&Request::CheckHistory { id: self.core.last_id, mark })]
    }

    fn history_change(&self) -> Option<HistoryChange> {
        self.events.iter().find_map(|event| if let Event::HistoryChanged(it) = event { Some(it.clone()) } else { None })
    }

    fn look_up(&mut self, room: RoomId) -> Vec<String> {
        self.call(Call::Ask { ticket: Ticket(99), question: Query::Lookup { name: "ops".into(), fresh: true } });
        let info = RoomInfo { room, position: Position(3), ..RoomInfo::default() };
        self.receive(Response::Room { id: self.core.last_id, room: Some(info), fresh: true })
    }

    fn outdated_tickets(&self) -> Vec<u64> {
        let outdated = |event: &Event| match event {
            Event::Done { ticket, outcome: Outcome::Refused(ErrorCode::HistoryChanged), .. } => Some(ticket.0),
            _ => None,
        };
        self.events.iter().filter_map(outdated).collect()
    }
}

#[test]
fn a_cursor_waits_until_its_last_event_is_confirmed_or_cannot_be() {
    let mark = EventMark::new(OPS, Position(9), Lamport(100), 100);
    for result in [HistoryCheck::Intact, HistoryCheck::Unknown] {
        let mut client = ClientFixture::reader();
        assert_eq!(client.handshake(), [WATCH]);
        assert!(client.receive(cluster_info(0, 0, &[])).is_empty(), "the server is still empty");
        assert_eq!(client.receive(cluster_info(1, 1, &["a:1"])), client.check_of(mark));
        let busy = Response::Refused { id: client.core.last_id, code: ErrorCode::Busy, text: String::new() };
        assert!(client.receive(busy).is_empty());
        assert_eq!(client.wake(), client.check_of(mark));
        assert_eq!(client.checked(result), ["subscribe Position(Position(10))"]);
        assert_eq!(client.history_change(), None);
    }
}

#[test]
fn a_session_that_another_history_rejected_is_requested_again() {
    let mut client = ClientFixture::new(&["a:1"]);
    client.call(post(1, RoomId::LOBBY));
    client.handshake();
    client.receive(cluster_info(1, 1, &["a:1"]));
    client.receive(Response::OpenRefused { code: ErrorCode::LoginNeeded, text: String::new() });
    assert!(!client.core.session.pending());
    client.receive(cluster_info(2, 1, &["a:1"]));
    assert!(client.core.session.pending());
}

#[test]
fn a_survivor_of_the_replaced_cluster_is_not_another_restore() {
    let mut client = ClientFixture::reader();
    client.handshake();
    client.receive(cluster_info(2, 1, &["a:1"]));
    assert!(client.history_change().is_some());
    client.events.clear();
    client.handshake();
    client.receive(cluster_info(1, 1, &["a:1"]));
    assert_eq!(client.history_change(), None);
    assert!(matches!(client.events.last(), Some(Event::Disconnected { reason, .. }) if reason.contains("another")));
}

#[test]
fn returns_to_the_replaced_cluster_if_only_that_one_is_left_and_has_a_quorum() {
    let mut client = ClientFixture::reader();
    let mut visit = |cluster, has_leader: bool| {
        while !matches!(client.core.link, LinkStage::Connecting(_)) {
            client.wake();
        }
        client.events.clear();
        assert_eq!(client.step(Input::Connected), ["hello"]);
        let mut response = welcome(true);
        if let Response::Welcome { auth, leader, server, .. } = &mut response {
            (*auth, *leader) = (Some(AuthMode::Open), has_leader.then_some(*server));
        }
        client.receive(response);
        client.receive(cluster_info(cluster, 1, &["a:1"]));
        let has_changed = client.history_change().is_some();
        if matches!(client.core.link, LinkStage::Up { .. }) {
            client.step(Input::Lost("reset".into()));
        }
        client.now = client.now.after(limits::CLIENT_REPLACED_CLUSTER_DELAY);
        client.step(Input::Timer);
        has_changed
    };
    assert!(visit(2, true));
    assert!(!visit(1, true));
    assert!(!visit(2, true));
    assert!(!visit(1, true), "the successor was there a moment ago");
    assert!(!visit(1, false));
    assert!(visit(1, true));
    assert!(!visit(2, true), "the successor is now the replaced cluster");
}

#[test]
fn another_cluster_at_the_address_of_a_removed_server_is_not_a_restore() {
    let mut client = ClientFixture::with(&["a:1"], false);
    client.call(Call::Subscribe { room: OPS, from: StartAt::Last(1), until: StopAt::Forever, stale: false });
    client.handshake();
    client.receive(cluster_info(1, 1, &["a:1"]));
    client.receive(cluster_info(1, 2, &["b:1"]));
    client.core.servers.reset_backoff();
    assert_eq!(client.step(Input::Lost("removed".into())), ["connect b:1"]);
    assert_eq!(client.step(Input::ConnectFailed("refused".into())), ["connect a:1"]);
    client.events.clear();
    client.handshake();
    client.receive(cluster_info(2, 1, &["a:1"]));
    assert_eq!(client.history_change(), None);
    assert!(client.events.iter().any(|event| matches!(event, Event::Disconnected { .. })));
}

#[test]
fn a_server_that_does_not_know_the_request_is_trusted() {
    let mut client = ClientFixture::reader();
    client.handshake();
    let unknown = Response::Refused { id: 0, code: ErrorCode::Malformed, text: "upgrade the server".into() };
    assert_eq!(client.receive(unknown), ["subscribe Position(Position(10))"]);
    assert!(!client.events.iter().any(|event| matches!(event, Event::Remark(_))));

    client.receive(message(OPS, 10, 110));
    client.step(Input::Lost("upgraded".into()));
    client.handshake();
    let newest = EventMark::new(OPS, Position(10), Lamport(110), 110);
    assert_eq!(client.receive(cluster_info(1, 1, &["a:1"])), client.check_of(newest));
}

#[test]
fn a_subscription_resumes_by_time_in_the_room_that_is_found_again() {
    for cluster in [1, 2] {
        let mut client = ClientFixture::reader();
        client.handshake();
        let mut outputs = client.receive(cluster_info(cluster, 1, &["a:1"]));
        if cluster == 1 {
            outputs = client.checked(HistoryCheck::Changed);
        }
        assert_eq!(outputs, ["disconnect", "connect b:1"], "the same server again");
        let [(OPS, point)] = client.history_change().unwrap().subscriptions[..] else { panic!() };
        client.handshake();
        client.receive(cluster_info(cluster, 1, &["a:1"]));
        let room = RoomId(8);
        client.look_up(room);
        assert_eq!(client.call(Call::Resume(room, point)), ["subscribe Time(100)"]);
        client.receive(Response::Subscribed { id: client.core.last_id, room, exists: true, fresh: true });
        client.events.clear();
        client.receive(message(room, 2, 100));
        client.receive(message(room, 3, 101));
        assert!(matches!(&client.events[..], [Event::Item(item)] if item.time_ms == 101), "{:?}", client.events);
    }
}

#[test]
fn no_operation_with_an_old_room_id_is_sent() {
    let mut client = ClientFixture::new(&["a:1", "b:1"]);
    client.call(Call::Open);
    client.handshake();
    client.receive(cluster_info(1, 1, &["a:1"]));
    client.opened();
    assert_eq!(client.look_up(OPS), [WATCH], "the writer has seen no event, so it needs a mark of the log");
    let mark = EventMark::new(EventMark::LOG, Position(OPS.0), Lamport(70), 70);
    client.receive(Response::Cluster(ClusterInfo { id: ClusterId(1), mark: Some(mark), ..ClusterInfo::default() }));
    assert!(client.look_up(OPS).is_empty());
    assert_eq!(client.call(post(1, OPS)), ["post 1/1 ann"]);
    client.step(Input::Lost("reset".into()));
    client.call(post(2, OPS));
    assert_eq!(client.handshake(), [WATCH, "attach"]);
    assert_eq!(client.receive(cluster_info(1, 1, &["a:1"])), client.check_of(mark));
    assert!(client.opened().is_empty());
    client.checked(HistoryCheck::Changed);
    assert!(client.events.contains(&Event::Unknown { ticket: Ticket(1) }));
    client.call(post(3, OPS));
    assert_eq!(client.outdated_tickets(), [2, 3]);

    assert_eq!(client.handshake(), [WATCH, "open"]);
    client.receive(cluster_info(1, 1, &["a:1"]));
    client.opened();
    client.look_up(OPS);
    assert_eq!(client.call(post(4, OPS)), ["post 1/1 ann"]);
}

#[test]
fn an_inbox_whose_cursor_the_cluster_never_reached_continues_by_time() {
    let item = |time| InboxItem { id: Lamport(time), time, room_id: OPS, ..InboxItem::default() };
    for (items, time_ms) in [(vec![item(80)], 80), (Vec::new(), CONNECTED_MS)] {
        let mut client = ClientFixture::new(&["a:1"]);
        let query = NotificationQuery::Inbox { from: StartAt::Last(0), watch: true };
        client.call(Call::Ask { ticket: Ticket(1), question: Query::Notifications(query) });
        client.handshake();
        client.receive(cluster_info(1, 1, &["a:1"]));
        let answer = |client: &mut ClientFixture, items, cursor| {
            let page = InboxPage { items, cursor: Lamport(cursor), more: false, fresh: true };
            client.receive(Response::Inbox { id: client.core.last_id, page })
        };
        answer(&mut client, items, 90);
        client.receive(Response::Changed(crate::model::Watched::Inbox));
        answer(&mut client, vec![item(10)], 20);
        assert!(client.history_change().is_some());
        let resumed = client.handshake();
        assert!(resumed[1].contains(&format!("Time({time_ms})")), "{resumed:?}");
        client.events.clear();
        answer(&mut client, vec![item(time_ms), item(200)], 200);
        let [Event::Notifications(NotificationEvent::Inbox { page, .. })] = &client.events[..] else { panic!() };
        assert_eq!(page.items, [item(200)]);
    }
}

#[test]
fn follows_the_newest_list_of_servers_and_tries_given_addresses_last() {
    let mut client = ClientFixture::with(&["a:1"], false);
    client.step(Input::Timer);
    client.handshake();
    client.receive(cluster_info(1, 1, &["a:1", "b:1", "c:1"]));
    client.receive(cluster_info(1, 3, &["b:2", "d:1"]));
    client.receive(cluster_info(1, 2, &["a:1", "c:1"]));
    client.core.servers.reset_backoff();
    let mut tried = client.step(Input::Lost("removed".into()));
    while tried.len() < 6 {
        let next = client.step(Input::ConnectFailed("refused".into()));
        tried.extend(if next.is_empty() { client.wake() } else { next });
    }
    assert_eq!(tried, ["b:2", "d:1", "a:1", "b:2", "d:1", "a:1"].map(|address| format!("connect {address}")));
}

#[test]
fn the_rejection_of_a_history_request_is_not_taken_for_that_of_another() {
    let mut client = ClientFixture::new(&["a:1"]);
    for (ticket, selection) in [(1, Selection::Pinned), (2, Selection::History(HistoryRange::around(Seq(5), 3)))] {
        client.call(Call::Ask { ticket: Ticket(ticket), question: Query::Messages(MessageQuery::new(OPS, selection)) });
    }
    assert!(!client.handshake().concat().contains("History"));
    assert!(client.receive(cluster_info(1, 1, &["a:1"])).concat().contains("History"));
    client.receive(Response::Refused { id: 0, code: ErrorCode::Malformed, text: String::new() });
    assert!(matches!(client.events.last(), Some(Event::AskRefused { ticket: Ticket(2), code: ErrorCode::NotYet, .. })));
}

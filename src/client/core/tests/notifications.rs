//! Tests the queries for alerts and the inbox.

use super::super::notifications::NotificationQuery;
use super::*;
use crate::model::{InboxPage, OpenAlert, Watched};

impl ClientFixture {
    /// Completes the handshake with a server that supports accounts.
    fn connected_with_accounts(&mut self) -> Vec<String> {
        let mut requests = self.handshake().split_off(1);
        requests.extend(self.receive(continuity::cluster_info(1, 1, &[])));
        requests
    }

    fn asking(query: NotificationQuery) -> ClientFixture {
        let mut client = ClientFixture::new(&["a:1", "b:1"]);
        client.call(Call::Ask { ticket: Ticket(1), question: Query::Notifications(query) });
        assert_eq!(client.connected_with_accounts().len(), 1);
        client
    }

    fn inbox_page(&mut self, cursor: u64, more: bool, fresh: bool) -> Vec<String> {
        let page = InboxPage { items: Vec::new(), cursor: Lamport(cursor), more, fresh };
        self.receive(Response::Inbox { id: self.core.last_id, page })
    }

    fn alerts_page(&mut self, first_seq: u64, more: bool, fresh: bool) -> Vec<String> {
        let alerts = vec![OpenAlert { room_id: ROOM, first_seq: Seq(first_seq), ..OpenAlert::default() }];
        self.receive(Response::Alerts { id: self.core.last_id, alerts, more, fresh })
    }

    /// Returns the length and freshness of each list of alerts.
    fn alert_lists(&self) -> Vec<(usize, bool)> {
        let list = |event: &Event| match event {
            Event::Notifications(NotificationEvent::Alerts { alerts, fresh, .. }) => Some((alerts.len(), *fresh)),
            _ => None,
        };
        self.events.iter().filter_map(list).collect()
    }

    fn inbox_request(&self, from: StartAt) -> [String; 1] {
        [summarize(&Request::Inbox { id: self.core.last_id, from, watch: true })]
    }

    fn alerts_request(&self, after: (RoomId, Seq), watch: bool) -> [String; 1] {
        [summarize(&Request::Alerts { id: self.core.last_id, after, watch })]
    }
}

const FOLLOW: NotificationQuery = NotificationQuery::Inbox { from: StartAt::Last(0), watch: true };

#[test]
fn the_inbox_continues_at_its_cursor_after_a_change_a_busy_server_and_a_failover() {
    let mut client = ClientFixture::asking(FOLLOW);
    assert!(client.inbox_page(1, false, false).is_empty());
    assert_eq!(client.wake(), client.inbox_request(StartAt::Last(0)), "a stale server cannot say what is new");
    assert_eq!(client.inbox_page(5, true, true), client.inbox_request(StartAt::After(Lamport(5))));
    assert!(client.inbox_page(7, false, true).is_empty());
    assert_eq!(client.core.deadline(), Some(client.now.after(limits::CLIENT_IDLE_PING)));
    assert!(client.receive(Response::Changed(Watched::Alerts)).is_empty());
    let from = StartAt::After(Lamport(7));
    assert_eq!(client.receive(Response::Changed(Watched::Inbox)), client.inbox_request(from));
    let busy = Response::Refused { id: client.core.last_id, code: ErrorCode::Busy, text: String::new() };
    assert!(client.receive(busy).is_empty());
    assert_eq!(client.wake(), client.inbox_request(from));
    assert!(client.inbox_page(7, false, true).is_empty());
    client.step(Input::Lost("reset".into()));
    assert_eq!(client.connected_with_accounts(), client.inbox_request(from));
}

#[test]
fn a_query_waits_until_the_session_identifies_the_user() {
    let mut client = ClientFixture::new(&["a:1"]);
    client.call(Call::Open);
    client.call(Call::Ask { ticket: Ticket(1), question: Query::Notifications(FOLLOW) });
    assert_eq!(client.connected_with_accounts(), ["open"]);
    assert!(client.core.deadline() > Some(client.now));
    assert_eq!(client.opened(), client.inbox_request(StartAt::Last(0)));
}

#[test]
fn pages_of_alerts_form_one_list_that_is_stale_only_as_a_last_resort() {
    let mut client = ClientFixture::asking(NotificationQuery::Alerts { watch: false });
    assert_eq!(client.alerts_page(3, true, true), client.alerts_request((ROOM, Seq(3)), false));
    assert_eq!(client.alerts_page(4, false, false), ["disconnect", "connect b:1"]);
    assert_eq!(client.connected_with_accounts(), client.alerts_request((ROOM, Seq(3)), false));
    assert!(client.alerts_page(4, false, false).is_empty());
    assert_eq!(client.alert_lists(), [(2, false)]);
    assert!(client.core.queries.is_empty());
}

#[test]
fn a_change_between_two_pages_lists_the_alerts_again() {
    let mut client = ClientFixture::asking(NotificationQuery::Alerts { watch: true });
    client.alerts_page(3, true, true);
    assert!(client.receive(Response::Changed(Watched::Alerts)).is_empty());
    assert_eq!(client.alerts_page(4, false, true), client.alerts_request(Default::default(), true));
    assert!(client.alerts_page(4, false, true).is_empty());
    assert_eq!(client.alert_lists(), [(2, true), (1, true)]);
}

#[test]
fn a_server_that_does_not_know_the_request_needs_an_upgrade() {
    let mut client = ClientFixture::asking(FOLLOW);
    client.receive(Response::Refused { id: 0, code: ErrorCode::Malformed, text: "unknown kind".into() });
    let rejection = Event::AskRefused { ticket: Ticket(1), code: ErrorCode::NotYet, text: SERVER_TOO_OLD.into() };
    assert_eq!(client.events.last(), Some(&rejection));
    assert!(client.core.queries.is_empty());

    // The first release would close the connection, so it is not asked.
    let mut client = ClientFixture::new(&["a:1"]);
    client.call(Call::Ask { ticket: Ticket(1), question: Query::Notifications(FOLLOW) });
    assert!(client.connected(true).is_empty());
    assert_eq!(client.events.last(), Some(&rejection));
}

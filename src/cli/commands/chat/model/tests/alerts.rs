//! Tests alerts, inbox items and read markers in the chat.

use super::*;
use crate::client::core::notifications::NotificationEvent;
use crate::model::{
    AlertChange, AlertSettings, AlertState, InboxItem, InboxPage, InboxReason, Notice, OpenAlert, Paging, PagingPolicy,
    Privacy, RoomInfo, TakeStatus, Threshold,
};
use crate::types::FeatureLevel;

impl Harness {
    pub(super) fn last_query(&self) -> Ticket {
        let asked = |call: &Call| if let Call::Ask { ticket, .. } = call { Some(*ticket) } else { None };
        self.calls.iter().rev().find_map(asked).expect("no query was sent")
    }

    fn item(&mut self, room: RoomId, position: u64, what: EventKind<'static>) {
        let Event::Item(event) = message(position, SessionId(2), "") else { unreachable!() };
        self.event(Event::Item(RoomEvent { room, what, ..event }));
    }

    pub(super) fn markers(&self) -> Vec<(RoomId, u64)> {
        let marker = |call: &Call| if let Call::Seen(room, seq) = call { Some((*room, seq.0)) } else { None };
        self.calls.iter().filter_map(marker).collect()
    }

    /// Answers the last query, which must be for the server's status.
    fn supports(&mut self, level: FeatureLevel) {
        let Some(PendingRequest::CheckLevel(command)) = self.model.requests.remove(self.last_query()) else {
            panic!("the level was not checked: {:?}", self.calls)
        };
        self.model.on_level_known(command, ServerId::new("server3").unwrap(), level);
        self.drain();
    }

    fn alerts(&mut self, alerts: Vec<OpenAlert>) {
        self.event(Event::Notifications(NotificationEvent::Alerts { ticket: self.last_query(), alerts, fresh: true }));
    }

    fn settings(&mut self, paging: Option<PagingPolicy>) {
        let settings = AlertSettings { paging, fresh: true, ..AlertSettings::default() }.into();
        self.event(Event::Notifications(NotificationEvent::AlertSettings { ticket: self.last_query(), settings }));
    }

    fn operations(&self) -> Vec<Operation<'static>> {
        let operation = |call: &Call| if let Call::Submit { act, .. } = call { Some(act.clone()) } else { None };
        self.calls.iter().filter_map(operation).collect()
    }

    fn count(&self, text: &str) -> usize {
        self.lines.iter().filter(|line| line.contains(text)).count()
    }
}

const DIRECT: RoomId = RoomId(2);

fn direct_conversation() -> Event {
    Event::Invited(RoomInfo { room: DIRECT, name: "ann & bob".into(), privacy: Privacy::Direct, ..RoomInfo::default() })
}

#[test]
fn only_what_is_displayed_in_the_current_room_is_read() {
    let mut chat = Harness::in_lobby();
    chat.event(message(4, SessionId(2), "held back"));
    assert_eq!(chat.markers(), []);
    chat.event(message(5, SessionId(2), "end of the history"));
    chat.event(direct_conversation());
    chat.item(DIRECT, 1, EventKind::Message("psst".into()));
    chat.typed("/since 1h");
    chat.event(message(4, SessionId(2), "held back"));
    assert_eq!(chat.markers(), [(ROOM, 5)]);
    chat.typed("/msg bob");
    chat.done(chat.last_ticket(), in_room_of(DIRECT, "ann & bob"));
    assert_eq!(chat.markers(), [(ROOM, 5), (DIRECT, 1)]);
}

#[test]
fn an_item_is_shown_once_whether_the_inbox_or_the_room_delivers_it_first() {
    let mut chat = Harness::in_lobby();
    let ticket = chat.last_query();
    let deliver = |chat: &mut Harness, seq, text: &str| {
        let (room_id, seq, reason) = (DIRECT, Seq(seq), InboxReason::Direct);
        let items = vec![InboxItem { room_id, seq, reason, text: text.into(), ..InboxItem::default() }];
        let page = InboxPage { items, ..InboxPage::default() };
        chat.event(Event::Notifications(NotificationEvent::Inbox { ticket, page }));
    };
    deliver(&mut chat, 1, "first");
    assert!(chat.printed("direct message from : first"));
    chat.event(direct_conversation());
    chat.item(DIRECT, 1, EventKind::Message("first".into()));
    deliver(&mut chat, 2, "second");
    chat.item(DIRECT, 2, EventKind::Message("second".into()));
    assert_eq!([chat.count("first"), chat.count("second")], [1, 1], "{:?}", chat.lines);
}

#[test]
fn a_repeated_resolution_is_not_shown() {
    let mut chat = Harness::in_lobby();
    for (position, text, tags) in [(6, "FIRING", "firing"), (7, "RESOLVED", "resolved"), (8, "RESOLVED", "resolved")] {
        let notice = Notice { text: text.into(), tags: tags.into(), key: "disk".into(), ..Notice::default() };
        chat.item(ROOM, position, EventKind::Notice(notice.into()));
    }
    assert_eq!(chat.count("RESOLVED"), 1);
}

#[test]
fn taking_a_message_without_a_quorum_is_reported_as_queued() {
    let mut chat = Harness::in_lobby();
    chat.event(message(6, SessionId(2), "disk full"));
    chat.event(Event::NoQuorum);
    chat.typed("/take disk");
    assert_eq!(chat.model.pending_changes(), 1);
    chat.event(Event::AskRefused { ticket: chat.last_query(), code: ErrorCode::NotYet, text: "upgrade".into() });
    assert_eq!((chat.count("the command is queued"), chat.model.pending_changes()), (1, 1));
}

#[test]
fn a_short_number_never_selects_a_message_by_its_text() {
    let mut chat = Harness::in_lobby();
    chat.event(message(6, SessionId(2), "db1 is full"));
    let calls = chat.calls.len();
    chat.typed("/done 1");
    assert!(chat.printed("no alert has the number 1"));
    assert_eq!(chat.calls.len(), calls);
}

#[test]
fn an_older_server_gets_only_the_operations_that_it_knows() {
    let mut chat = Harness::in_lobby();
    chat.event(message(6, SessionId(2), "disk full"));
    chat.calls.clear();
    for line in ["/release disk", "/notify muted", "/escalate off", "/take disk"] {
        chat.typed(line);
        chat.event(Event::AskRefused { ticket: chat.last_query(), code: ErrorCode::NotYet, text: "upgrade".into() });
    }
    assert_eq!(chat.count("upgrade"), 3);
    let taken = Operation::Amend { room: ROOM, seq: Seq(6), amendment: Amendment::Taken };
    assert_eq!(chat.operations(), [taken]);
}

fn disk_alert(take: Option<TakeStatus>) -> OpenAlert {
    OpenAlert {
        room: "lobby".into(),
        room_id: ROOM,
        first_seq: Seq(6),
        seq: Seq(6),
        title: "disk".into(),
        priority: 4,
        state: if take.is_some() { AlertState::Taken } else { AlertState::Firing },
        assignee: take.map(|_| "ann".into()),
        paging: Some(Paging { take, worsened: take.is_some_and(|it| it.lapsed), ..Paging::default() }),
        ..OpenAlert::default()
    }
}

const SNOOZED: TakeStatus = TakeStatus { until: Some(28_800_000), snoozed: true, lapsed: false };

#[test]
fn a_snooze_is_confirmed_with_its_end() {
    let mut chat = Harness::in_lobby();
    chat.calls.clear();
    chat.typed("/take disk for 8h");
    chat.supports(FeatureLevel::PAGING_POLICIES);
    chat.alerts(vec![disk_alert(None)]);
    assert_eq!(chat.operations(), [Operation::take(ROOM, Seq(6), Some(28_800_000))]);
    chat.done(chat.last_ticket(), Outcome::Done);
    chat.alerts(vec![disk_alert(Some(SNOOZED))]);
    assert!(chat.printed("you snoozed \"disk\" in lobby for 8h"), "{:?}", chat.lines);
    assert!(chat.printed("08:00; then it pages"), "{:?}", chat.lines);
}

#[test]
fn a_duration_is_never_dropped_in_order_to_take_a_message() {
    let mut chat = Harness::in_lobby();
    chat.event(message(6, SessionId(2), "disk full"));
    chat.calls.clear();
    chat.typed("/take disk 8h");
    chat.supports(FeatureLevel::PAGING_POLICIES);
    chat.alerts(Vec::new());
    assert!(chat.printed("only an open alert can be snoozed"));
    chat.typed("/take disk 8h");
    chat.supports(FeatureLevel::PAGING_POLICIES);
    chat.event(Event::AskRefused { ticket: chat.last_query(), code: ErrorCode::NotYet, text: "upgrade".into() });
    assert_eq!(chat.operations(), []);
}

#[test]
fn a_server_below_level_10_gets_nothing_but_the_query_for_its_level() {
    for line in [
        "/take 8h",
        "/paging threshold 4",
        "/paging take off",
        "/destination add sms +1555 resolved",
        "/destination test 1 emergency",
    ] {
        let mut chat = Harness::in_lobby();
        chat.calls.clear();
        chat.typed(line);
        chat.supports(FeatureLevel::PAGING);
        assert!(chat.calls.len() == 1 && chat.printed("upgrade"), "{line}: {:?} {:?}", chat.calls, chat.lines);
    }
}

#[test]
fn the_paging_policy_is_shown_and_changed() {
    let mut chat = Harness::in_lobby();
    chat.calls.clear();
    for paging in [None, Some(PagingPolicy { threshold: Threshold(4), take_limit_ms: Some(43_200_000) })] {
        chat.typed("/paging");
        chat.settings(paging);
    }
    assert_eq!(["upgrade", "ring from priority 4", "a take ends after 12h"].map(|text| chat.count(text)), [1; 3]);
    chat.typed("/paging threshold 5");
    chat.supports(FeatureLevel::PAGING_POLICIES);
    chat.settings(None);
    assert_eq!(
        chat.operations(),
        [Operation::ConfigureAlerts { room: ROOM, change: AlertChange::Threshold(5).into() }]
    );
}

#[test]
fn the_end_of_a_snooze_rings_once_without_a_new_message() {
    let mut chat = Harness::in_lobby();
    chat.model.has_prompt = true;
    let mut rings_for = |alerts| {
        chat.model.on_alerts_changed(alerts, true);
        chat.model.on_muted_rooms(None);
        chat.drain();
        chat.model.take_bell()
    };
    let lapsed = vec![disk_alert(Some(TakeStatus { lapsed: true, ..TakeStatus::default() }))];
    let lists = [Vec::new(), vec![disk_alert(None)], vec![disk_alert(Some(SNOOZED))], lapsed.clone(), lapsed];
    assert_eq!(lists.map(&mut rings_for), [false, true, false, true, false]);
    assert_eq!(chat.count("» [lobby] firing, ann's take has ended: disk (/take disk)"), 1, "{:?}", chat.lines);
}

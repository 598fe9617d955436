//! Tests alerts, inbox items and read markers in the chat.

use super::*;
use crate::client::core::notifications::NotificationEvent;
use crate::model::{InboxItem, InboxPage, InboxReason, Notice, Privacy, RoomInfo};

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
    let operation = |call: &Call| if let Call::Submit { act, .. } = call { Some(act.clone()) } else { None };
    let taken = Operation::Amend { room: ROOM, seq: Seq(6), amendment: Amendment::Taken };
    assert_eq!(chat.calls.iter().filter_map(operation).collect::<Vec<_>>(), [taken]);
}

//! Tests what the chat reports and marks as unread.

use super::*;
use crate::client::core::continuity::HistoryChange;
use crate::client::core::notifications::{NotificationEvent, NotificationQuery};
use crate::model::{UnreadRoom, UnreadThread};
use crate::types::FeatureLevel;

fn info(room: RoomId, name: &str, unread: u64) -> RoomInfo {
    RoomInfo { room, name: name.into(), seq: Seq(30), unread: (unread, 0), ..RoomInfo::default() }
}

fn join_with_unread(unread: u64) -> Harness {
    join(UnreadRoom { unread, read: Seq(30 - unread), ..UnreadRoom::default() })
}

/// Joins a room of 30 messages, which shows the last ten.
fn join(state: UnreadRoom) -> Harness {
    let mut chat = Harness::new();
    chat.event(connected("server1"));
    chat.event(opened(SESSION));
    let (name, topic) = ("lobby".into(), "".into());
    chat.done(chat.last_ticket(), Outcome::Room { room: ROOM, name, topic, position: Position(30), created: false });
    (21..=30).for_each(|n| chat.event(message(n, SessionId(2), "text")));
    respond(&mut chat, vec![state]);
    chat
}

fn respond(chat: &mut Harness, rooms: Vec<UnreadRoom>) {
    chat.event(Event::Notifications(NotificationEvent::Unread { ticket: chat.last_query(), rooms, fresh: true }));
}

fn join_with_reply(read: u64, reply: u64) -> Harness {
    let threads = vec![UnreadThread { thread: Seq(1), replies: vec![Seq(reply)] }];
    join(UnreadRoom { read: Seq(read), threads, ..UnreadRoom::default() })
}

#[test]
fn joining_reports_a_reply_that_it_does_not_show_and_does_not_pass_it() {
    for (read, reply, expected) in [(5, 20, (true, 0)), (5, 21, (false, 1)), (25, 20, (true, 1))] {
        let chat = join_with_reply(read, reply);
        assert_eq!((chat.printed("earlier replies in threads are unread"), chat.markers().len()), expected);
    }
}

#[test]
fn posting_does_not_read_a_reply_that_was_not_shown() {
    let mut chat = join_with_reply(5, 20);
    chat.typed("hello");
    chat.done(chat.last_ticket(), posted());
    assert_eq!(chat.markers(), []);
    chat.typed("/since");
    (20..=30).for_each(|n| chat.event(message(n, SessionId(2), "text")));
    assert_eq!(chat.markers(), [(ROOM, 30)]);
}

#[test]
fn an_unread_list_without_a_quorum_is_marked_as_incomplete() {
    for fresh in [true, false] {
        let mut chat = join_with_unread(0);
        let query = Query::Notifications(NotificationQuery::Unread { room: Some(ROOM), after: RoomId(0) });
        chat.model.query(PendingRequest::UnreadItems { room: ROOM, marker: None }, query);
        chat.drain();
        chat.event(Event::Notifications(NotificationEvent::Unread {
            ticket: chat.last_query(),
            rooms: Vec::new(),
            fresh,
        }));
        assert_eq!(chat.printed("no quorum"), !fresh);
    }
}

#[test]
fn joining_does_not_mark_messages_as_read_that_it_does_not_show() {
    assert_eq!(join_with_unread(10).markers(), [(ROOM, 30)]);

    let mut chat = join_with_unread(11);
    chat.event(message(31, SessionId(2), "text"));
    assert!(chat.printed("earlier messages are unread") && chat.markers().is_empty());
    chat.typed("/since");
    assert!(matches!(chat.calls.last(), Some(Call::Subscribe { from: StartAt::AfterSeq(Seq(19)), .. })));
    (20..=31).for_each(|n| chat.event(message(n, SessionId(2), "text")));
    assert_eq!(chat.markers(), [(ROOM, 31)]);

    let mut chat = join_with_unread(11);
    chat.typed("hello");
    chat.done(chat.last_ticket(), posted());
    assert_eq!(chat.markers(), [(ROOM, 30)]);
}

#[test]
fn a_restore_does_not_report_displayed_messages_as_unread() {
    let mut chat = join_with_unread(0);
    chat.event(Event::HistoryChanged(HistoryChange { subscriptions: Vec::new() }));
    chat.event(opened(SessionId(10)));
    let rooms = vec![info(ROOM, "lobby", 3), info(RoomId(2), "ops", 2)];
    chat.event(Event::Rooms { ticket: chat.last_query(), rooms, more: false });
    // A server of an earlier release does not know the query.
    chat.event(Event::AskRefused { ticket: chat.last_query(), code: ErrorCode::NotYet, text: String::new() });
    assert!(chat.printed("unread: ops 2;"), "{:?}", chat.lines);
}

#[test]
fn a_queued_line_survives_a_restore_only_if_its_room_does() {
    for (room, is_sent) in [(ROOM, true), (RoomId(77), false)] {
        let mut chat = join_with_unread(0);
        chat.typed("hello");
        let queued = chat.last_ticket();
        chat.event(Event::HistoryChanged(HistoryChange { subscriptions: Vec::new() }));
        chat.done(queued, Outcome::Refused(ErrorCode::HistoryChanged));
        assert_eq!((chat.posts(), chat.printed("not sent")), (1, false));
        let (name, topic) = ("lobby".into(), "".into());
        chat.done(chat.last_ticket(), Outcome::Room { room, name, topic, position: Position(3), created: false });
        assert_eq!((chat.posts() == 2, chat.printed("not sent: hello")), (is_sent, !is_sent), "{:?}", chat.lines);
    }
}

#[test]
fn a_mention_is_reported_even_if_its_message_was_read() {
    let mut chat = join_with_unread(0);
    chat.event(Event::HistoryChanged(HistoryChange { subscriptions: Vec::new() }));
    chat.event(opened(SessionId(10)));
    let rooms = vec![info(ROOM, "lobby", 0)];
    chat.event(Event::Rooms { ticket: chat.last_query(), rooms, more: false });
    respond(&mut chat, vec![UnreadRoom { name: "ops".into(), mentioned: vec![Seq(3)], ..UnreadRoom::default() }]);
    assert!(chat.printed("unread: ops 0, 1 mentioning you;"), "{:?}", chat.lines);
}

#[test]
fn the_topic_is_read_from_the_latest_state() {
    let mut chat = Harness::in_lobby();
    chat.typed("/topic");
    assert!(matches!(chat.calls.last(), Some(Call::Ask { question: Query::Lookup { fresh: true, .. }, .. })));
}

#[test]
fn shown_replies_are_read_in_batches_and_only_if_the_cluster_knows_how() {
    let replies: Vec<Seq> = (0..=limits::READ_REPLIES_MAX as u64).map(Seq).collect();
    for (level, operations) in [(FeatureLevel::NOTIFICATIONS, 0), (FeatureLevel::THREADS, 2)] {
        let mut chat = Harness::in_lobby();
        chat.model.submit_read_replies(ROOM, &replies, level);
        chat.drain();
        let is_read = |call: &&Call| matches!(call, Call::Submit { act: Operation::Personal { .. }, .. });
        assert_eq!(chat.calls.iter().filter(is_read).count(), operations);
    }
}

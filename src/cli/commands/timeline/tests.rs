//! Tests the timeline with the cases that it shares with the web UI.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::*;
use crate::model::{Attachment, FileMessage, Folding, Notice};
use crate::types::{ClientSeq, Position, RoomId, SessionId};

#[test]
fn a_file_is_kept_by_an_edit_and_dropped_by_a_replacement_or_a_deletion() {
    let item = |seq: u64, kind: &str| {
        event(&json!({"event": kind, "seq": seq, "of": 1, "user": "ann", "text": "new", "key": "k"}))
    };
    let attachment = Attachment { name: "a\x1b.log".into(), size: 5, ..Attachment::default() };
    let notice = Notice { key: "k".into(), ..Notice::default() };
    let file = FileMessage { notice, attachment, url: String::new() };
    let first = RoomEvent { what: EventKind::File(file.into()), ..item(1, "message") };
    let line_after = |later: RoomEvent<'static>| {
        let mut timeline = Timeline::default();
        timeline.record(&first);
        timeline.record(&later).unwrap().line(String::new(), Style { colour: false })
    };
    assert_eq!(line_after(item(0, "edited")), " ann: new [file: a\u{FFFD}.log, 5 B]  [edited]");
    assert_eq!(line_after(item(0, "deleted")), " ann: (deleted)");
    assert_eq!(line_after(item(2, "notice")), " ann: new");
}

/// Reads an `item` of the WebSocket API.
fn event(item: &Value) -> RoomEvent<'static> {
    let text = |name: &str| item[name].as_str().unwrap_or_default().to_string().into();
    let number = |name: &str| item[name].as_u64().unwrap_or_default();
    let amended = |amendment: Amendment<'static>| EventKind::Amended(Seq(number("of")), amendment.into());
    let what = match item["event"].as_str().unwrap() {
        "message" => EventKind::Message(text("text")),
        "notice" => {
            let [title, text, link, tags, key] = ["title", "text", "link", "tags", "key"].map(text);
            EventKind::Notice(Notice { title, text, link, tags, key, priority: number("priority") as u8 }.into())
        }
        "joined" => EventKind::Joined,
        "topic" => EventKind::Topic(text("text")),
        "edited" => amended(Amendment::Text(text("text"))),
        "deleted" => amended(Amendment::Deleted),
        "reacted" => amended(Amendment::Reaction(text("text"), item["on"] == true)),
        "taken" => amended(Amendment::Taken),
        "reopened" => amended(Amendment::Reopened),
        "released" => amended(Amendment::Released),
        "settled" => amended(Amendment::Settled),
        other => panic!("unknown event {other}"),
    };
    RoomEvent {
        room: RoomId(number("room")),
        position: Position(number("position")),
        seq: Seq(number("seq")),
        lamport: Lamport(number("lamport")),
        time_ms: number("time"),
        session: SessionId(number("session")),
        client_seq: ClientSeq(number("n")),
        user: text("user"),
        what,
    }
}

fn to_json(message: &Message) -> Value {
    let mut reactions: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    message.reactions.iter().for_each(|(sign, user)| reactions.entry(sign).or_default().push(user));
    let state = match message.state {
        State::Ordinary => "none",
        State::Firing => "firing",
        State::Done | State::Disputed => "done",
        State::Resolved => "resolved",
    };
    json!({
        "seq": message.item.seq, "first_seq": message.first, "user": message.item.user,
        "text": if message.is_deleted { "" } else { message.item.what.text().unwrap() },
        "state": state, "assignee": message.assignee, "edited": message.editor.is_some(),
        "deleted": message.is_deleted, "reactions": reactions,
    })
}

#[test]
fn passes_the_shared_cases_also_when_the_history_is_replayed() {
    let cases: Vec<Value> = serde_json::from_str(include_str!("../../../../tests/cases/timeline.json")).unwrap();
    assert!(cases.len() >= 25);
    for case in cases {
        let mut timeline = Timeline::default();
        for pass in ["first", "replay"] {
            for item in case["events"].as_array().unwrap() {
                if let Some(identity) = item["message"].as_str() {
                    let folding = Folding { identity: Slot::of("", identity), resolves: item["resolves"] == true };
                    timeline.identities.remember(event(item).lamport, folding);
                }
                timeline.record(&event(item));
            }
            let mut messages: Vec<&Message> = timeline.messages.iter().collect();
            messages.sort_by_key(|message| message.first);
            let messages: Value = messages.into_iter().map(to_json).collect();
            assert_eq!(messages, case["messages"], "{} ({pass})", case["name"]);
        }
    }
}

fn notice(seq: u64, text: &str, tags: &str) -> RoomEvent<'static> {
    event(&json!({"event": "notice", "seq": seq, "lamport": seq, "key": "k", "text": text, "tags": tags}))
}

#[test]
fn only_an_identical_resolution_is_a_repeat() {
    let mut timeline = Timeline::default();
    let versions = [("full", "firing"), ("full", "firing"), ("ok", "resolved"), ("ok", "resolved"), ("OK", "resolved")];
    let repeats = (1..).zip(versions).map(|(seq, (text, tags))| {
        let is_repeat = timeline.repeats_resolution(&notice(seq, text, tags));
        timeline.record(&notice(seq, text, tags));
        is_repeat
    });
    assert_eq!(repeats.collect::<Vec<_>>(), [false, false, false, true, false]);
}

#[test]
fn a_message_with_many_versions_stays_small_and_keeps_its_first() {
    let mut timeline = Timeline::default();
    for seq in 1..=1000 {
        timeline.record(&notice(seq, "full", "firing"));
    }
    let message = timeline.record(&event(&json!({"event": "taken", "of": 1, "user": "ann"}))).unwrap();
    assert_eq!(message.versions.len(), limits::CLIENT_TIMELINE_VERSIONS_MAX);
    assert!(message.line(String::new(), Style { colour: false }).ends_with("[taken by ann]"));
}

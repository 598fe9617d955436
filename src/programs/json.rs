//! The JSON output of `send` and `tail`: one object per line, with keys in a fixed order.

use serde::Serialize;

use super::time::rfc3339;
use crate::talk::{Amendment, Item, Notice, Standing, What};
use crate::types::{Lamport, Seq};

/// Formats an acknowledged line of `send`.
#[must_use]
pub fn sent(line: u64, room: &str, seq: Seq, lamport: Lamport) -> String {
    #[derive(Serialize)]
    struct Sent<'a> {
        line: u64,
        room: &'a str,
        seq: Seq,
        lamport: Lamport,
    }
    text(&Sent { line, room, seq, lamport })
}

/// Formats a rejected line of `send`.
#[must_use]
pub fn refused(line: u64, room: &str, error: &str, message: &str) -> String {
    #[derive(Serialize)]
    struct Refused<'a> {
        line: u64,
        room: &'a str,
        error: &'a str,
        message: &'a str,
    }
    text(&Refused { line, room, error, message })
}

/// Formats a room event for `tail`.
#[must_use]
pub fn item(room: &str, item: &Item) -> String {
    #[derive(Serialize)]
    struct Message<'a> {
        room: &'a str,
        seq: Seq,
        lamport: Lamport,
        time: String,
        user: &'a str,
        text: &'a str,
        #[serde(flatten)]
        more: Option<More<'a>>,
    }
    /// Additional fields of a notice.
    #[derive(Serialize)]
    struct More<'a> {
        priority: u8,
        #[serde(skip_serializing_if = "str::is_empty")]
        title: &'a str,
        #[serde(skip_serializing_if = "str::is_empty")]
        link: &'a str,
        #[serde(skip_serializing_if = "str::is_empty")]
        tags: &'a str,
        #[serde(skip_serializing_if = "str::is_empty")]
        key: &'a str,
    }
    /// Fields that are `None` are omitted.
    #[derive(Default, Serialize)]
    struct Event<'a> {
        room: &'a str,
        event: &'a str,
        user: &'a str,
        time: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        topic: Option<&'a str>,
        #[serde(skip_serializing_if = "Option::is_none")]
        name: Option<&'a str>,
        #[serde(skip_serializing_if = "Option::is_none")]
        standing: Option<&'a str>,
        #[serde(skip_serializing_if = "Option::is_none")]
        of: Option<Seq>,
        #[serde(skip_serializing_if = "Option::is_none")]
        text: Option<&'a str>,
        #[serde(skip_serializing_if = "Option::is_none")]
        sign: Option<&'a str>,
    }
    let time = rfc3339(item.time_ms);
    let (seq, lamport, user) = (item.seq, item.lamport, &*item.user);
    let made = |event| Event { room, event, user, time: time.clone(), ..Event::default() };
    text(&match &item.what {
        What::Message(said) => {
            return text(&Message { room, seq, lamport, time, user, text: said, more: None });
        }
        What::Notice(notice) => {
            let Notice { title, text: said, link, tags, key, priority } = &**notice;
            let more = Some(More { priority: *priority, title, link, tags, key });
            return text(&Message { room, seq, lamport, time, user, text: said, more });
        }
        What::Created => made("create"),
        What::Joined => made("join"),
        What::Left => made("leave"),
        What::Topic(topic) => Event { topic: Some(topic), ..made("topic") },
        What::Renamed(name) => Event { name: Some(name), ..made("rename") },
        What::Placed(name, standing) => {
            let standing = Some(standing.map_or("none", Standing::name));
            Event { name: Some(name), standing, ..made("place") }
        }
        What::Titled(name) => Event { name: Some(name), ..made("title") },
        What::Archived(is_archived) => made(if *is_archived { "archive" } else { "reopen" }),
        What::Amended(of, amendment) => {
            let of = Some(*of);
            match &**amendment {
                Amendment::Text(text) => Event { of, text: Some(text), ..made("edit") },
                Amendment::Deleted => Event { of, ..made("delete") },
                Amendment::Reaction(sign, true) => Event { of, sign: Some(sign), ..made("react") },
                Amendment::Reaction(sign, false) => Event { of, sign: Some(sign), ..made("unreact") },
                Amendment::Taken => Event { of, ..made("take") },
                Amendment::Settled => Event { of, ..made("settle") },
                Amendment::Reminder { text, .. } => Event { of, text: Some(text), ..made("remind") },
            }
        }
    })
}

/// Formats an inclusive range of messages that are no longer retained.
#[must_use]
pub fn gap(room: &str, from: Seq, to: Seq) -> String {
    #[derive(Serialize)]
    struct Range {
        from: Seq,
        to: Seq,
    }
    #[derive(Serialize)]
    struct Gap<'a> {
        room: &'a str,
        gap: Range,
    }
    text(&Gap { room, gap: Range { from, to } })
}

/// Serializes `value` as JSON.
pub(super) fn text<T: Serialize>(value: &T) -> String {
    // Serializing numbers, strings and lists cannot fail.
    serde_json::to_string(value).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::{ClientSeq, Position, RoomId, SessionId};

    fn made(what: What) -> Item {
        Item {
            room: RoomId(1),
            position: Position(3),
            seq: Seq(12),
            lamport: Lamport(40),
            time_ms: 1_795_179_600_123,
            session: SessionId(1),
            client_seq: ClientSeq(1),
            user: "ann".into(),
            what,
        }
    }

    #[test]
    fn json_output_is_stable() {
        assert_eq!(sent(1, "ops", Seq(12), Lamport(40)), r#"{"line":1,"room":"ops","seq":12,"lamport":40}"#);
        assert_eq!(
            refused(2, "ops", "text_too_long", "too long"),
            r#"{"line":2,"room":"ops","error":"text_too_long","message":"too long"}"#
        );
        assert_eq!(
            item("ops", &made(What::Message("a \"b\"\n\u{1b}".into()))),
            r#"{"room":"ops","seq":12,"lamport":40,"time":"2026-11-20T13:00:00.123Z","user":"ann","text":"a \"b\"\n\u001b"}"#
        );
        let notice = Notice { text: "3 of 5".into(), key: "deploy".into(), ..Notice::default() };
        assert_eq!(
            item("ops", &made(What::Notice(notice.into()))),
            r#"{"room":"ops","seq":12,"lamport":40,"time":"2026-11-20T13:00:00.123Z","user":"ann","text":"3 of 5","priority":3,"key":"deploy"}"#
        );
        assert_eq!(
            item("ops", &made(What::Joined)),
            r#"{"room":"ops","event":"join","user":"ann","time":"2026-11-20T13:00:00.123Z"}"#
        );
        assert_eq!(
            item("ops", &made(What::Topic("x".into()))),
            r#"{"room":"ops","event":"topic","user":"ann","time":"2026-11-20T13:00:00.123Z","topic":"x"}"#
        );
        assert_eq!(gap("ops", Seq(1), Seq(500)), r#"{"room":"ops","gap":{"from":1,"to":500}}"#);
    }
}

//! The JSON output of `send` and `tail`: one object per line, with keys in a fixed order.

use std::borrow::Cow;
use std::path::Path;

use serde::Serialize;

use super::time::rfc3339;
use crate::model::{Amendment, Attachment, EventKind, InboxItem, InboxReason, Notice, RoomEvent, RoomRole, is_bot};
use crate::types::{FileId, Lamport, Seq};
use crate::util::text::json_line;

released_paths!(cli::commands::json);

/// The file of a message. Fields that are `None` or empty are omitted.
#[derive(Serialize)]
struct AttachmentJson<'a> {
    id: FileId,
    name: &'a str,
    size: u64,
    #[serde(rename = "type")]
    media_type: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    width: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    height: Option<u32>,
    #[serde(skip_serializing_if = "str::is_empty")]
    url: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    path: Option<Cow<'a, str>>,
}

impl<'a> AttachmentJson<'a> {
    fn new(attachment: &'a Attachment, url: &'a str, path: Option<&'a Path>) -> AttachmentJson<'a> {
        let Attachment { id, name, size, media_type, dimensions } = attachment;
        let ((width, height), path) = (dimensions.unzip(), path.map(Path::to_string_lossy));
        AttachmentJson { id: *id, name, size: *size, media_type, width, height, url, path }
    }
}

/// Formats an acknowledged line of `send`, with the file that was uploaded.
pub(crate) fn sent_line(line: u64, room: &str, (seq, lamport): (Seq, Lamport), file: Option<&Attachment>) -> String {
    #[derive(Serialize)]
    struct Sent<'a> {
        line: u64,
        room: &'a str,
        seq: Seq,
        lamport: Lamport,
        #[serde(skip_serializing_if = "Option::is_none")]
        attachment: Option<AttachmentJson<'a>>,
    }
    to_json(&Sent { line, room, seq, lamport, attachment: file.map(|file| AttachmentJson::new(file, "", None)) })
}

/// Formats a rejected line of `send`.
#[must_use]
pub fn rejected(line: u64, room: &str, error: &str, message: &str) -> String {
    #[derive(Serialize)]
    struct RejectedLine<'a> {
        line: u64,
        room: &'a str,
        error: &'a str,
        message: &'a str,
    }
    to_json(&RejectedLine { line, room, error, message })
}

/// Formats a room event for `tail`, with the path at which the message's file was saved.
pub(crate) fn event_line(room: &str, item: &RoomEvent, path: Option<&Path>) -> String {
    format_event(room, item, path, None)
}

/// Formats a message with its current text, and with the name of its last editor if there is one.
pub(super) fn edited_message(room: &str, message: &RoomEvent, editor: Option<&str>) -> String {
    format_event(room, message, None, editor)
}

fn format_event(room: &str, item: &RoomEvent, path: Option<&Path>, edited_by: Option<&str>) -> String {
    #[derive(Serialize)]
    struct MessageJson<'a> {
        room: &'a str,
        seq: Seq,
        lamport: Lamport,
        time: String,
        user: &'a str,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        bot: bool,
        text: &'a str,
        #[serde(skip_serializing_if = "Option::is_none")]
        edited_by: Option<&'a str>,
        #[serde(flatten)]
        more: Option<NoticeFields<'a>>,
    }
    /// Additional fields of a notice.
    #[derive(Serialize)]
    struct NoticeFields<'a> {
        priority: u8,
        #[serde(skip_serializing_if = "str::is_empty")]
        title: &'a str,
        #[serde(skip_serializing_if = "str::is_empty")]
        link: &'a str,
        #[serde(skip_serializing_if = "str::is_empty")]
        tags: &'a str,
        #[serde(skip_serializing_if = "str::is_empty")]
        key: &'a str,
        #[serde(skip_serializing_if = "Option::is_none")]
        reply_to: Option<Seq>,
        #[serde(skip_serializing_if = "Option::is_none")]
        attachment: Option<AttachmentJson<'a>>,
    }
    /// Fields that are `None` are omitted.
    #[derive(Default, Serialize)]
    struct EventJson<'a> {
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
    let named = |event| EventJson { room, event, user, time: time.clone(), ..EventJson::default() };
    let notice_json = |notice: &Notice, attachment: Option<AttachmentJson>| {
        let (Notice { title, text, link, key, priority, .. }, tags) = (notice, notice.other_tags());
        let more =
            Some(NoticeFields { priority: *priority, title, link, tags, key, reply_to: item.reply_to(), attachment });
        to_json(&MessageJson { room, seq, lamport, time: time.clone(), user, bot: is_bot(user), text, edited_by, more })
    };
    to_json(&match &item.what {
        EventKind::Message(body) => {
            return to_json(&MessageJson {
                room,
                seq,
                lamport,
                time,
                user,
                bot: is_bot(user),
                text: body,
                edited_by,
                more: None,
            });
        }
        EventKind::Notice(notice) => return notice_json(notice, None),
        EventKind::File(message) => {
            return notice_json(
                &message.text_form(),
                Some(AttachmentJson::new(&message.attachment, &message.url, path)),
            );
        }
        EventKind::Created => named("create"),
        EventKind::Joined => named("join"),
        EventKind::Left => named("leave"),
        EventKind::Topic(topic) => EventJson { topic: Some(topic), ..named("topic") },
        EventKind::Renamed(name) => EventJson { name: Some(name), ..named("rename") },
        EventKind::Placed(name, standing) => {
            let standing = Some(standing.map_or("none", RoomRole::name));
            EventJson { name: Some(name), standing, ..named("place") }
        }
        EventKind::Titled(name) => EventJson { name: Some(name), ..named("title") },
        EventKind::Archived(is_archived) => named(if *is_archived { "archive" } else { "reopen" }),
        EventKind::Amended(of, amendment) => {
            let of = Some(*of);
            match &**amendment {
                Amendment::Text(text) => EventJson { of, text: Some(text), ..named("edit") },
                Amendment::Deleted => EventJson { of, ..named("delete") },
                Amendment::Reaction(sign, true) => EventJson { of, sign: Some(sign), ..named("react") },
                Amendment::Reaction(sign, false) => EventJson { of, sign: Some(sign), ..named("unreact") },
                Amendment::Taken => EventJson { of, ..named("take") },
                Amendment::Reopened => EventJson { of, ..named("unsettle") },
                Amendment::Released => EventJson { of, ..named("release") },
                Amendment::Pinned(is_on) => EventJson { of, ..named(if *is_on { "pin" } else { "unpin" }) },
                Amendment::Settled => EventJson { of, ..named("settle") },
                Amendment::Reminder { text, .. } => EventJson { of, text: Some(text), ..named("remind") },
            }
        }
    })
}

/// Formats an item of `tail --inbox`.
pub(super) fn inbox_item(item: &InboxItem) -> String {
    #[derive(Serialize)]
    struct ItemJson<'a> {
        id: Lamport,
        reason: InboxReason,
        room: &'a str,
        seq: Seq,
        time: String,
        user: &'a str,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        bot: bool,
        text: &'a str,
        priority: u8,
        #[serde(skip_serializing_if = "str::is_empty")]
        title: &'a str,
        #[serde(skip_serializing_if = "str::is_empty")]
        link: &'a str,
        unread: bool,
    }
    let InboxItem { id, reason, seq, priority, unread, ref room, ref user, ref title, ref text, ref link, .. } = *item;
    to_json(&ItemJson {
        id,
        reason,
        room,
        seq,
        time: rfc3339(item.time),
        user,
        bot: is_bot(user),
        text,
        priority,
        title,
        link,
        unread,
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
    to_json(&Gap { room, gap: Range { from, to } })
}

/// Formats the notice that the history has changed. `room` is `None` for the inbox.
pub(super) fn history_changed(room: Option<&str>) -> String {
    #[derive(Serialize)]
    struct HistoryChanged<'a> {
        #[serde(skip_serializing_if = "Option::is_none")]
        room: Option<&'a str>,
        event: &'a str,
    }
    to_json(&HistoryChanged { room, event: "history_changed" })
}

/// Serializes `value` as JSON.
pub(super) fn to_json<T: Serialize>(value: &T) -> String {
    json_line::to_string(value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::{ClientSeq, Position, RoomId, SessionId};

    fn sample_event(what: EventKind) -> RoomEvent {
        RoomEvent {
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
        assert_eq!(
            sent_line(1, "ops", (Seq(12), Lamport(40)), None),
            r#"{"line":1,"room":"ops","seq":12,"lamport":40}"#
        );
        assert_eq!(
            rejected(2, "ops", "text_too_long", "too long"),
            r#"{"line":2,"room":"ops","error":"text_too_long","message":"too long"}"#
        );
        assert_eq!(
            event_line("ops", &sample_event(EventKind::Message("a \"b\"\n\u{1b}".into())), None),
            r#"{"room":"ops","seq":12,"lamport":40,"time":"2026-11-20T13:00:00.123Z","user":"ann","text":"a \"b\"\n\u001b"}"#
        );
        let notice = Notice { text: "3 of 5".into(), key: "deploy".into(), ..Notice::default() };
        assert_eq!(
            event_line("ops", &sample_event(EventKind::Notice(notice.into())), None),
            r#"{"room":"ops","seq":12,"lamport":40,"time":"2026-11-20T13:00:00.123Z","user":"ann","text":"3 of 5","priority":3,"key":"deploy"}"#
        );
        assert_eq!(
            event_line("ops", &sample_event(EventKind::Joined), None),
            r#"{"room":"ops","event":"join","user":"ann","time":"2026-11-20T13:00:00.123Z"}"#
        );
        assert_eq!(
            event_line("ops", &sample_event(EventKind::Topic("x".into())), None),
            r#"{"room":"ops","event":"topic","user":"ann","time":"2026-11-20T13:00:00.123Z","topic":"x"}"#
        );
        assert_eq!(gap("ops", Seq(1), Seq(500)), r#"{"room":"ops","gap":{"from":1,"to":500}}"#);
    }
}

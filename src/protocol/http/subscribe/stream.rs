//! Encodes messages for HTTP subscribers in ntfy's formats, one per chunk or WebSocket frame. Other events, such as
//! joins and topic changes, are omitted.

use std::borrow::Cow;

use serde::Serialize;

use crate::model::{Attachment, EventKind, InboxItem, InboxReason, Notice, Presentation, RoomEvent, is_bot};
use crate::protocol::http::publish::PresentedFields;
use crate::protocol::websocket::frame;
use crate::types::{Lamport, Seq};
use crate::util::text::json_line;

/// Distinguishes an inbox item's id from that of its room event. The ntfy app drops a message whose id it has seen in
/// any topic.
const ID_SUFFIX: &str = "-i";

/// The id that ntfy's relay is given for a test. No item has it.
pub(crate) const TEST_ITEM: Lamport = Lamport(0);

/// The format of a subscription stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum StreamFormat {
    /// One JSON object per line.
    Json,
    /// Server-sent events, each containing one JSON object.
    Sse,
    /// One message text per line.
    Raw,
    /// One JSON object per WebSocket message.
    Socket,
}

/// An event in ntfy's JSON format.
#[derive(Default, Serialize)]
struct NtfyEvent<'a> {
    id: &'a str,
    /// Unix time in seconds.
    time: u64,
    event: &'a str,
    topic: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    title: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    message: &'a str,
    /// Omitted for the default priority.
    #[serde(skip_serializing_if = "Option::is_none")]
    priority: Option<u8>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tags: Vec<&'a str>,
    #[serde(skip_serializing_if = "str::is_empty")]
    click: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    sequence_id: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    attachment: Option<NtfyAttachment<'a>>,
    #[serde(flatten)]
    presented: Option<PresentedFields<'a>>,
    /// The author.
    #[serde(skip_serializing_if = "str::is_empty")]
    user: &'a str,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    bot: bool,
    /// Whether this is an edit of an earlier message.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    edited: bool,
    /// The number of the message in its room.
    #[serde(skip_serializing_if = "Option::is_none")]
    seq: Option<Seq>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reply_to: Option<Seq>,
    /// In a list of messages: who wrote the current text, if it was edited.
    #[serde(skip_serializing_if = "Option::is_none")]
    edited_by: Option<&'a str>,
    /// In an `open` event: whether the stream starts over, because its `since` is from another history.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    history_changed: bool,
}

/// A file in ntfy's format. It has no `expires`, because retention does not follow the wall clock and can be changed.
#[derive(Serialize)]
struct NtfyAttachment<'a> {
    /// The first field, where `rewrite` finds it.
    url: &'a str,
    name: &'a str,
    #[serde(rename = "type")]
    media_type: &'a str,
    size: u64,
}

impl<'a> NtfyAttachment<'a> {
    fn new(Attachment { name, media_type, size, .. }: &'a Attachment, url: &'a str) -> NtfyAttachment<'a> {
        NtfyAttachment { url, name, media_type, size: *size }
    }
}

/// Returns the text of a message with a file. If the author wrote none, it is the one that ntfy substitutes.
fn file_text<'a>(text: &'a str, file: &Attachment) -> Cow<'a, str> {
    if text.is_empty() { received(&file.name).into() } else { text.into() }
}

fn received(file_name: &str) -> String {
    format!("You received a file: {file_name}")
}

/// Serializes a message with its presentation, in place of the links that stand in for that. `title` and `body` are
/// those of the stored message.
fn presented(sent: NtfyEvent<'_>, (title, body): (&str, &str), presentation: Option<&Presentation>) -> String {
    let Some(presentation) = presentation else { return text(&sent) };
    let own = if sent.edited_by.is_some() { body } else { presentation.own_text(body) };
    let external = presentation.attachment.as_ref().map(|file| &*file.name);
    let message: Cow<'_, str> = match (own, sent.attachment.as_ref().map(|file| file.name).or(external)) {
        ("", Some(name)) => received(name).into(),
        ("", None) => title.into(),
        _ => own.into(),
    };
    let click = if presentation.replaces_link { "" } else { sent.click };
    let presented = Some(PresentedFields::new(presentation, sent.id, sent.attachment.is_some()));
    text(&NtfyEvent { message: &message, click, presented, ..sent })
}

impl StreamFormat {
    /// The largest value in the `Ord` order.
    pub const LAST: StreamFormat = StreamFormat::Socket;

    #[must_use]
    pub fn content_type(self) -> &'static str {
        match self {
            StreamFormat::Json | StreamFormat::Socket => "application/x-ndjson; charset=utf-8",
            StreamFormat::Sse => "text/event-stream; charset=utf-8",
            StreamFormat::Raw => "text/plain; charset=utf-8",
        }
    }

    /// Appends an event if it is a message or an edit. `Raw` has no place for the presentation.
    pub(crate) fn encode_presented(
        self,
        room: &str,
        item: &RoomEvent<'_>,
        presentation: Option<&Presentation>,
        out: &mut Vec<u8>,
    ) {
        let Some(text) = item.what.text() else { return };
        let object = || json(room, item, presentation, None);
        match (self, &item.what) {
            (StreamFormat::Json, _) => chunk(&[&*object(), "\n"], out),
            (StreamFormat::Sse, _) => chunk(&["id: ", &item.id(), "\ndata: ", &object(), "\n\n"], out),
            (StreamFormat::Raw, EventKind::Notice(notice)) => raw(&notice.plain(), out),
            (StreamFormat::Raw, EventKind::File(file)) => {
                let notice = Notice { text: file_text(text, &file.attachment), ..file.notice.by_ref() };
                raw(format!("{} {}", notice.plain(), file.url).trim_end(), out);
            }
            (StreamFormat::Raw, _) => raw(text, out),
            (StreamFormat::Socket, _) => frame::text(object().as_bytes(), out),
        }
    }

    /// Appends a control event: `open` at the start of the stream, then a periodic `keepalive`.
    pub fn encode_control(self, event: &str, rooms: &str, now_ms: u64, out: &mut Vec<u8>) {
        self.wrap(self.control(event, rooms, now_ms, false).as_bytes(), out);
    }

    /// Returns a control event without its chunk or frame header.
    pub(super) fn control(self, event: &str, rooms: &str, now_ms: u64, history_changed: bool) -> String {
        let sent =
            NtfyEvent { id: event, time: now_ms / 1000, event, topic: rooms, history_changed, ..NtfyEvent::default() };
        self.named_event(&sent)
    }

    fn named_event(self, sent: &NtfyEvent<'_>) -> String {
        match self {
            StreamFormat::Json => text(sent) + "\n",
            StreamFormat::Sse => format!("event: {}\ndata: {}\n\n", sent.event, text(sent)),
            StreamFormat::Raw => "\n".to_string(),
            StreamFormat::Socket => text(sent),
        }
    }

    /// Returns an inbox item as a message, without its chunk or frame header. It also stands for `more` other items.
    pub(super) fn inbox_item(self, topic: &str, item: &InboxItem, more: usize) -> String {
        // Like the part of a message, an extra item precedes the inbox's own with the same time.
        let extra_id = || format!("{}-p{}-{}", item.id.message_id(), item.room_id, item.alert.unwrap_or_default());
        let (id, title) = (if item.is_extra { extra_id() } else { item_id(item.id) }, item.summary_title(more));
        let message = if item.text.is_empty() { &item.title } else { &item.text };
        // The item's own text and link name the file, which is redundant beside `attachment`.
        let file = item.file.as_deref();
        let own_text = file.map(|file| file_text(&file.notice.text, &file.attachment));
        // The app does not ring for a notification that replaces another, so only a resolution shares its sequence id.
        let can_resolve = !item.is_extra && !matches!(item.reason, InboxReason::Invitation | InboxReason::Message);
        let sequence = item.replaces.or(can_resolve.then_some(item.seq)).map(|seq| sequence_id(item, seq));
        let sent = NtfyEvent {
            sequence_id: sequence.as_deref().unwrap_or_default(),
            id: &id,
            time: item.time / 1000,
            event: "message",
            topic,
            title: &title,
            message: own_text.as_deref().unwrap_or(message),
            attachment: file.map(|file| NtfyAttachment::new(&file.attachment, &file.url)),
            priority: (item.priority != Notice::DEFAULT_PRIORITY).then_some(item.priority),
            click: file.map_or(&*item.link, |file| &*file.notice.link),
            user: &item.user,
            bot: is_bot(&item.user),
            ..NtfyEvent::default()
        };
        let body = file.map_or(&*item.text, |file| &*file.notice.text);
        let object = || presented(sent, (&item.title, body), item.presentation.as_deref());
        match self {
            StreamFormat::Json => object() + "\n",
            StreamFormat::Sse => format!("id: {id}\ndata: {}\n\n", object()),
            StreamFormat::Raw => json_line::unbroken(&format!("{title}: {message}")) + "\n",
            StreamFormat::Socket => object(),
        }
    }

    /// Returns the events that remove the notifications that an item ends. They precede the item. Their ids have the form
    /// of a message part, so a client that resumes from one still gets the item.
    pub(super) fn clear_events(self, topic: &str, item: &InboxItem) -> impl Iterator<Item = String> {
        item.clears.iter().zip(1..).filter_map(move |(seq, part)| {
            let (id, sequence_id) = (&format!("{}-0{part}", item.id.message_id()), &sequence_id(item, *seq));
            let (time, event) = (item.time / 1000, "message_clear");
            let sent = NtfyEvent { id, time, event, topic, sequence_id, ..NtfyEvent::default() };
            (self != StreamFormat::Raw).then(|| self.named_event(&sent))
        })
    }

    /// Returns the time and the bytes of the first encoded event. Not for `Raw`, which has no ids.
    pub(super) fn first_event(self, events: &[u8]) -> Option<(Lamport, &[u8])> {
        let (payload, rest) = self.split_first(events)?;
        // The id is the first field.
        let id = payload.split(|byte| !byte.is_ascii_digit()).find(|digits| !digits.is_empty())?;
        Some((Lamport::from_message_id(str::from_utf8(id).ok()?)?, &events[..events.len() - rest.len()]))
    }

    /// Appends a payload as one chunk or WebSocket frame.
    pub(super) fn wrap(self, payload: &[u8], out: &mut Vec<u8>) {
        if self == StreamFormat::Socket { frame::text(payload, out) } else { chunk(&[payload], out) }
    }

    /// Returns the payload of the first encoded event, and the bytes that follow the event.
    pub(super) fn split_first(self, events: &[u8]) -> Option<(&[u8], &[u8])> {
        if self == StreamFormat::Socket {
            return frame::split_first(events);
        }
        let Ok(httparse::Status::Complete((start, length))) = httparse::parse_chunk_size(events) else { return None };
        let (payload, rest) = events.get(start..)?.split_at_checked(usize::try_from(length).ok()?)?;
        Some((payload, rest.strip_prefix(b"\r\n")?))
    }
}

/// Serializes a message as one JSON object, without a trailing newline. `editor` is who has replaced its text.
pub(in crate::protocol::http) fn json(
    room: &str,
    item: &RoomEvent<'_>,
    presentation: Option<&Presentation>,
    editor: Option<&str>,
) -> String {
    let none = Notice::default();
    let (notice, file) = match &item.what {
        EventKind::Notice(notice) => (&**notice, None),
        EventKind::File(file) => (&file.notice, Some(file)),
        _ => (&none, None),
    };
    let (id, stored) = (item.id(), item.what.text().unwrap_or_default());
    let body = file.map_or(stored.into(), |file| file_text(stored, &file.attachment));
    let sent = NtfyEvent {
        id: &id,
        time: item.time_ms / 1000,
        event: "message",
        topic: room,
        title: &notice.title,
        // Some clients show nothing if this is empty.
        message: if body.is_empty() { &notice.title } else { &body },
        priority: (notice.priority != Notice::DEFAULT_PRIORITY).then_some(notice.priority),
        tags: notice.other_tags().split(',').map(str::trim).filter(|tag| !tag.is_empty()).collect(),
        click: &notice.link,
        sequence_id: &notice.key,
        attachment: file.map(|file| NtfyAttachment::new(&file.attachment, &file.url)),
        presented: None,
        user: &item.user,
        bot: is_bot(&item.user),
        seq: Some(item.subject()),
        reply_to: item.reply_to(),
        edited_by: editor,
        edited: !item.what.is_message(),
        history_changed: false,
    };
    presented(sent, (&notice.title, stored), presentation)
}

/// Returns the id of the notification for a message in an item's room.
fn sequence_id(item: &InboxItem, seq: Seq) -> String {
    format!("{}-{}", item.room_id.0, seq.0)
}

fn text(sent: &NtfyEvent<'_>) -> String {
    json_line::to_string(sent)
}

fn raw(text: &str, out: &mut Vec<u8>) {
    chunk(&[&*json_line::unbroken(text), "\n"], out);
}

/// Appends one chunk of a chunked body.
fn chunk(parts: &[impl AsRef<[u8]>], out: &mut Vec<u8>) {
    let length: usize = parts.iter().map(|part| part.as_ref().len()).sum();
    out.extend_from_slice(format!("{length:x}\r\n").as_bytes());
    parts.iter().for_each(|part| out.extend_from_slice(part.as_ref()));
    out.extend_from_slice(b"\r\n");
}

/// The final chunk, which ends the body.
pub const END: &[u8] = b"0\r\n\r\n";

pub(super) fn item_id(time: Lamport) -> String {
    time.message_id() + ID_SUFFIX
}

pub(super) fn parse_item_id(id: &str) -> Option<Lamport> {
    Lamport::from_message_id(id.strip_suffix(ID_SUFFIX)?)
}

/// What ntfy's relay tells the app to fetch. For a summary, the item's id is followed by `-` and the number of other items.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PollId {
    pub item: Lamport,
    pub more: usize,
}

impl PollId {
    pub(in crate::protocol::http) fn parse(text: &str) -> Option<PollId> {
        let summary = text.rsplit_once('-').and_then(|(id, more)| Some((id, more.parse().ok()?)));
        let (id, more) = summary.unwrap_or((text, 0));
        Some(PollId { item: parse_item_id(id)?, more })
    }
}

impl std::fmt::Display for PollId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&item_id(self.item))?;
        if self.more > 0 { write!(f, "-{}", self.more) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::{ClientSeq, Lamport, Position, RoomId, Seq, SessionId};

    fn written(form: StreamFormat, what: EventKind<'static>) -> String {
        let item = RoomEvent {
            room: RoomId(1),
            position: Position(3),
            seq: Seq(2),
            lamport: Lamport(70_000),
            time_ms: 1_795_179_600_123,
            session: SessionId(1),
            client_seq: ClientSeq(1),
            user: "ann".into(),
            what,
        };
        let mut out = Vec::new();
        form.encode_presented("ops", &item, None, &mut out);
        String::from_utf8_lossy_owned(out)
    }

    #[test]
    fn messages_use_the_ntfy_format() {
        let json = r#"{"id":"000000070000","time":1795179600,"event":"message","topic":"ops","message":"a\nb","user":"ann","seq":2}"#;
        let encode = |form| written(form, EventKind::Message("a\nb".into()));
        assert_eq!(encode(StreamFormat::Json), format!("{:x}\r\n{json}\n\r\n", json.len() + 1));
        assert_eq!(
            encode(StreamFormat::Sse),
            format!("{:x}\r\nid: 000000070000\ndata: {json}\n\n\r\n", json.len() + 25)
        );
        assert_eq!(encode(StreamFormat::Raw), "4\r\na b\n\r\n");
        assert!(encode(StreamFormat::Socket).ends_with(json));
    }

    #[test]
    fn a_notice_includes_all_its_fields() {
        let notice = Notice {
            title: "disk".into(),
            link: "http://db1/".into(),
            tags: "a, b".into(),
            key: "k".into(),
            priority: 5,
            ..Notice::default()
        };
        let text = written(StreamFormat::Json, EventKind::Notice(notice.into()));
        let rest = r#""title":"disk","message":"disk","priority":5,"tags":["a","b"],"click":"http://db1/","sequence_id":"k","user":"ann","seq":2}"#;
        assert!(text.ends_with(&format!("{rest}\n\r\n")), "{text}");
    }

    #[test]
    fn no_format_has_a_unicode_line_break_within_a_message() {
        let (text, breaks) = ("a\u{2028}b\u{2029}c\u{85}d", ['\u{2028}', '\u{2029}', '\u{85}']);
        for form in [StreamFormat::Json, StreamFormat::Sse, StreamFormat::Raw, StreamFormat::Socket] {
            let notice = Notice { title: text.into(), text: text.into(), ..Notice::default() };
            let item = InboxItem { title: text.into(), text: text.into(), ..InboxItem::default() };
            let expected = if form == StreamFormat::Raw { "a b c d" } else { r"a\u2028b\u2029c\u0085d" };
            for sent in [written(form, EventKind::Notice(notice.into())), form.inbox_item("t", &item, 0)] {
                assert!(sent.matches(expected).count() == 2 && !sent.contains(breaks), "{sent:?}");
            }
        }
    }

    #[test]
    fn other_events_are_omitted() {
        for form in [StreamFormat::Json, StreamFormat::Sse, StreamFormat::Raw, StreamFormat::Socket] {
            assert_eq!(written(form, EventKind::Joined), "");
        }
    }
}

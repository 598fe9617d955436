//! The events that a subscription yields.

use std::time::{Duration, SystemTime};

use super::file::Attachment;
use crate::model::{Amendment, EventKind, Notice, RoomEvent, is_bot};

/// A change to the messages of a room.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Event {
    /// A message was posted.
    Message(Message),
    /// An earlier message was edited.
    #[non_exhaustive]
    Edited {
        /// The number of the edited message.
        seq: u64,
        /// The new text.
        text: String,
    },
    /// An earlier message was deleted.
    #[non_exhaustive]
    Deleted {
        /// The number of the deleted message.
        seq: u64,
    },
    /// Some messages were removed by the retention policy before this subscription could read them.
    #[non_exhaustive]
    Gap {
        /// The number of the first missing message.
        first: u64,
        /// The number of the last missing message.
        last: u64,
    },
    /// The cluster's history was replaced, for example by a restore from a backup. Earlier messages may be gone, and their
    /// numbers may be used again. The subscription continues with the new messages of the room that now has its name.
    HistoryChanged,
}

/// A stored message.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Message {
    /// The number of the message in its room. Pass it to [`Start::After`](crate::Start::After) to resume.
    pub seq: u64,
    /// When the leader accepted the message.
    pub time: SystemTime,
    /// The author's name.
    pub user: String,
    /// Whether the author is a token of scope `post`.
    pub is_bot: bool,
    /// The text as it was posted; `(deleted)` if the message has been deleted since.
    pub text: String,
    /// The title, if any.
    pub title: Option<String>,
    /// The priority, from 1 (lowest) to 5 (urgent). Ordinary messages have priority 3.
    pub priority: u8,
    /// The attached URL, if any.
    pub link: Option<String>,
    /// The tags, in the order that the sender gave them.
    pub tags: Vec<String>,
    /// If set, this message replaces the author's previous message with the same key.
    pub key: Option<String>,
    /// The number of the message that this one replies to, if any.
    pub reply_to: Option<u64>,
    /// The attached file, if any. The text of such a message may be empty.
    pub attachment: Option<Attachment>,
}

impl Event {
    /// Returns `None` for room events that the API does not expose, such as joins and reactions.
    pub(super) fn from_room_event(event: RoomEvent<'static>) -> Option<Event> {
        let (reply_to, mut attachment) = (event.reply_to().map(|parent| parent.0), None);
        let notice = match event.what {
            EventKind::Message(text) => Notice { text, ..Notice::default() },
            EventKind::Notice(notice) => *notice,
            EventKind::File(message) => {
                attachment = Some(Attachment { file: message.attachment.into(), url: message.url });
                message.notice
            }
            EventKind::Amended(seq, amendment) => {
                return match *amendment {
                    Amendment::Text(text) => Some(Event::Edited { seq: seq.0, text: text.into_owned() }),
                    Amendment::Deleted => Some(Event::Deleted { seq: seq.0 }),
                    _ => None,
                };
            }
            _ => return None,
        };
        let optional = |text: &str| (!text.is_empty()).then(|| text.to_string());
        let time = SystemTime::UNIX_EPOCH.checked_add(Duration::from_millis(event.time_ms));
        Some(Event::Message(Message {
            seq: event.seq.0,
            time: time.unwrap_or(SystemTime::UNIX_EPOCH),
            is_bot: is_bot(&event.user),
            user: event.user.into_owned(),
            title: optional(&notice.title),
            priority: notice.priority,
            link: optional(&notice.link),
            tags: notice.other_tags().split(',').filter_map(optional).collect(),
            key: optional(&notice.key),
            text: notice.text.into_owned(),
            reply_to,
            attachment,
        }))
    }
}

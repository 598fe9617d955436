//! What only some clients show of a message. For ntfy clients, that is buttons, an external file, an icon and the content
//! type. For the web UI, it is the place of a reply in its thread.
//!
//! For all other clients, the message itself has the URLs as links, and names the message that it answers. A presentation is
//! stored beside it in the log, and is not part of a room event. So it reaches only the encoders that ask for it, which
//! matters because a button can hold credentials. The order of variants and fields is part of the log format.

use serde::{Deserialize, Serialize};

use super::replacement::{Folding, Slot};
use crate::model::RoomEvent;
use crate::types::Seq;
use crate::util::text::json_line::escaped_len;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Presentation {
    pub(crate) buttons: Vec<Button>,
    pub(crate) attachment: Option<ExternalFile>,
    /// A URL, or empty.
    pub(crate) icon: String,
    pub(crate) is_markdown: bool,
    /// The length of the sender's own text, if the rest of the message's text only stands in for this presentation.
    pub(crate) text_bytes: Option<u32>,
    /// Whether the message's link only stands in for a button or the attachment.
    pub(crate) replaces_link: bool,
    /// `None` for a reply to the first message of a thread that the room's timeline shows too.
    pub(crate) thread: Option<ThreadPlace>,
}

/// What the log has about an event besides the event itself.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct EventDetails<'a> {
    pub presentation: Option<&'a Presentation>,
    /// The recorded identity of the message that the event replaces or deletes.
    pub identity: Option<Slot>,
    /// See [`Folding::resolves`].
    pub resolves: bool,
    /// Whether the message describes a change of the room's alert settings, and was not typed by its author.
    pub is_setting: bool,
    /// If a reminder has posted the message, the message on which it is set.
    pub repeats: Option<Seq>,
}

impl EventDetails<'_> {
    /// Returns what must be sent with the event, if it does not imply it.
    pub fn folding(self, event: &RoomEvent<'_>) -> Option<Folding> {
        let identity = if self.resolves { event.identity(self.identity) } else { self.identity };
        identity.map(|identity| Folding { identity, resolves: self.resolves })
    }
}

/// Where a reply is shown. The order of the fields is part of the log format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct ThreadPlace {
    /// The first version of the thread's first message. Admission sets it.
    pub root: Seq,
    /// Whether the reply stays out of the room's timeline, and out of its unread count.
    pub is_thread_only: bool,
}

impl ThreadPlace {
    /// Returns the place of a reply to `parent`.
    pub fn of(parent: Seq, presentation: Option<&Presentation>) -> ThreadPlace {
        presentation.and_then(|it| it.thread).unwrap_or(ThreadPlace { root: parent, is_thread_only: false })
    }
}

/// A file that is not stored in the cluster. Only clients fetch it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct ExternalFile {
    pub name: String,
    pub url: String,
}

/// One of ntfy's action buttons. Empty fields are unset.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Button {
    pub kind: ButtonKind,
    pub label: String,
    /// Whether pressing the button dismisses the notification.
    pub clear: bool,
    pub url: String,
    pub method: String,
    pub headers: Vec<(String, String)>,
    pub body: String,
    pub intent: String,
    pub extras: Vec<(String, String)>,
    pub value: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum ButtonKind {
    /// Opens `url`.
    #[default]
    View,
    /// Sends a request to `url`, with `method`, `headers` and `body`.
    Http,
    /// Sends the Android broadcast `intent`, with `extras`.
    Broadcast,
    /// Copies `value` to the clipboard.
    Copy,
}

impl Presentation {
    /// Returns whether it has only the place of a reply, which a deletion does not hide.
    pub(crate) fn is_only_place(&self) -> bool {
        *self == Presentation { thread: self.thread, ..Presentation::default() }
    }

    /// Returns the part of its message's text that the sender wrote.
    pub(crate) fn own_text<'a>(&self, text: &'a str) -> &'a str {
        self.text_bytes.and_then(|bytes| text.get(..bytes as usize)).unwrap_or(text)
    }

    /// Returns whether it has anything for ntfy clients.
    pub(crate) fn is_for_ntfy(&self) -> bool {
        *self != Presentation { thread: self.thread, ..Presentation::default() }
    }

    /// Returns an upper bound of the size in bytes, both in the log and as JSON.
    pub(crate) fn size_bound(&self) -> usize {
        const FIELD_NAMES: usize = 192;
        const PUNCTUATION: usize = 6;
        let size = |text: &String| text.chars().map(escaped_len).sum::<usize>();
        let button = |Button { label, url, method, headers, body, intent, extras, value, .. }: &Button| {
            let pairs = headers.iter().chain(extras).map(|(name, value)| size(name) + size(value) + PUNCTUATION);
            FIELD_NAMES + [label, url, method, body, intent, value].into_iter().map(size).chain(pairs).sum::<usize>()
        };
        let attachment = self.attachment.as_ref().map_or(0, |file| size(&file.name) + size(&file.url));
        FIELD_NAMES + size(&self.icon) + attachment + self.buttons.iter().map(button).sum::<usize>()
    }
}

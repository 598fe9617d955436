//! An account's inbox, and the settings that determine what reaches it.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::model::messages::presentation::Presentation;
use crate::model::{FileMessage, SecretString};
use crate::types::{Lamport, Position, RoomId, Seq};
use crate::util::quantity::{HOUR_MS, format_duration_ms};
use crate::util::text::percent::percent_encode;

/// Why an item is in an inbox. The order of variants is part of the checkpoint format and the native protocol.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum InboxReason {
    /// A message in a room whose notification level is [`NotificationLevel::All`], or a reply in a thread that the account
    /// follows.
    #[default]
    Message,
    /// A mention by name, `@here` or `@all`.
    Mention,
    Direct,
    /// The account was added to a private room.
    Invitation,
    Alert,
    /// An alert stayed untaken, and the room's escalation names the account.
    Escalation,
}

/// An item of an inbox. The field names are those of the JSON APIs, and the order of the fields is part of the native
/// protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct InboxItem {
    /// The Lamport time of the event that added the item. It increases along the inbox.
    pub id: Lamport,
    pub reason: InboxReason,
    /// The name by which the caller addresses the room.
    pub room: String,
    pub room_id: RoomId,
    /// The message number, or 0 for an invitation.
    pub seq: Seq,
    /// The position of the event that added the item.
    pub position: Position,
    /// Unix time in milliseconds.
    pub time: u64,
    pub user: String,
    pub title: String,
    /// The current text. A long text is cut and ends with an ellipsis.
    pub text: String,
    pub link: String,
    /// How urgently to notify, from 1 to 5.
    pub priority: u8,
    /// Whether the account has yet to read the message.
    pub unread: bool,
    /// The message, if it has a file and has not been edited. The fields above then hold its text form, which is all
    /// that the native protocol carries.
    #[serde(skip)]
    pub(crate) file: Option<Box<FileMessage<'static>>>,
    /// The message's presentation, unless it has been edited. Only for ntfy clients.
    #[serde(skip)]
    pub(crate) presentation: Option<Arc<Presentation>>,
    /// For the resolution of an alert: the message whose notification it replaces. Only ntfy clients get such items.
    #[serde(skip)]
    pub(crate) replaces: Option<Seq>,
    /// For the resolution of an alert: the other messages whose notifications it ends. Only for ntfy clients.
    #[serde(skip)]
    pub(crate) clears: Vec<Seq>,
    /// For a reply that has not been edited, the first message of its thread.
    #[serde(skip)]
    pub(crate) thread: Option<Seq>,
    /// Whether it is a reply that is read in its thread, so that `unread` does not follow the room's read marker.
    #[serde(skip)]
    pub(crate) in_thread: bool,
    /// For an item that is also paged, the first message of its alert.
    #[serde(skip)]
    pub(crate) alert: Option<Seq>,
    /// The token of its take link. Only for the ntfy app as a destination.
    #[serde(skip)]
    pub(crate) take_token: Option<SecretString>,
    /// Whether it is a page that the inbox lacks, so that other items may have the same id. Only for that app.
    #[serde(skip)]
    pub(crate) is_extra: bool,
}

impl InboxItem {
    /// Returns the item that the ntfy app shows for the test of a destination.
    pub(crate) fn test(id: Lamport, time: u64, is_emergency: bool) -> InboxItem {
        let (user, room, text) = ("SyncNet".into(), "a test".into(), "Your notifications arrive here.".into());
        InboxItem { id, user, room, text, time, priority: 4 + u8::from(is_emergency), ..InboxItem::default() }
    }

    /// Returns the link that opens its message in the web UI at `base_url`, or nothing if that is empty.
    pub(crate) fn web_link(&self, base_url: &str) -> String {
        if base_url.is_empty() {
            String::new()
        } else {
            format!("{base_url}#{}/{}", percent_encode(&self.room), self.position)
        }
    }

    /// Returns a title that says who wrote the item and where, after the message's own title.
    pub(crate) fn full_title(&self) -> String {
        let InboxItem { reason, user, room, title, .. } = self;
        let source = match reason {
            InboxReason::Direct => format!("{user} in a direct message"),
            InboxReason::Escalation => format!("Escalation in {room}"),
            _ => format!("{user} in {room}"),
        };
        if title.is_empty() { source } else { format!("{title} ({source})") }
    }

    /// Returns the title of a notification that also stands for `more` other items.
    pub(crate) fn summary_title(&self, more: usize) -> String {
        if more == 0 { self.full_title() } else { format!("{} and {more} more", self.full_title()) }
    }
}

/// Consecutive items of an inbox, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct InboxPage {
    pub items: Vec<InboxItem>,
    /// Continue after this Lamport time, on any server.
    pub cursor: Lamport,
    /// Whether to continue immediately. A page may be empty even so.
    pub more: bool,
    /// False if the server could not confirm with a quorum that it has the latest items.
    pub fresh: bool,
}

/// Which messages of a room reach an account's inbox. The order of variants is part of the log format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum NotificationLevel {
    /// Every message. The default for direct messages.
    All,
    /// Mentions and alerts. The default for other rooms.
    Mentions,
    /// Only what concerns the duty of the account, and notices of missed pages.
    Muted,
    /// Only mentions by name, and escalations. The web UI does not list the room.
    Left,
}

impl NotificationLevel {
    /// Returns the name shown to users.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            NotificationLevel::All => "all",
            NotificationLevel::Mentions => "mentions",
            NotificationLevel::Muted => "muted",
            NotificationLevel::Left => "left",
        }
    }
}

/// Whom a room notifies about an alert that stays untaken.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Escalation {
    pub after_ms: u64,
    pub users: Vec<String>,
}

/// The caller's notification settings, and the escalation of the room that it asked about.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NotificationSettings {
    /// The ntfy topic of the caller's inbox, or `None` if the caller has no account.
    pub topic: Option<String>,
    /// The rooms whose level the caller has set.
    pub levels: Vec<(RoomId, NotificationLevel)>,
    pub escalation: Option<Escalation>,
    /// The rooms that the caller has starred, in order of id. The native protocol omits them.
    #[serde(skip)]
    pub(crate) stars: Vec<RoomId>,
}

/// Every inbox topic starts with this. No room name does, because a room name cannot start with a dash.
pub(crate) const INBOX_TOPIC_PREFIX: &str = "-inbox-";

/// Formats an escalation delay in the largest unit that divides it. The result is part of the replicated history, so it
/// must not change.
pub(crate) fn format_delay(ms: u64) -> String {
    format_duration_ms(ms, HOUR_MS)
}

//! Alerts: which notices are alerts, and how clients see an open one.

use serde::{Deserialize, Serialize};

use crate::model::{Amendment, Notice, RoomEvent};
use crate::types::{Position, RoomId, Seq};

/// The tags that set the state of an alert.
pub(crate) const FIRING_TAG: &str = "firing";
pub(crate) const RESOLVED_TAG: &str = "resolved";
/// The server adds this tag to a firing notice if a user has marked its alerts as done and none of them is new.
pub(crate) const MARKED_DONE_TAG: &str = "marked-done";

impl RoomEvent<'_> {
    /// Returns whether a message ends an alert, even if the versions that fired have expired or are not loaded.
    pub(crate) fn is_resolution(&self) -> bool {
        self.what.notice().is_some_and(|notice| notice.has_tag(RESOLVED_TAG))
    }
}

impl Notice<'_> {
    pub(crate) fn has_tag(&self, tag: &str) -> bool {
        self.tags.split(',').any(|other| other.trim().eq_ignore_ascii_case(tag))
    }

    /// Returns whether the notice is an alert that needs attention.
    pub(crate) fn is_firing(&self) -> bool {
        (self.priority > Notice::DEFAULT_PRIORITY || self.has_tag(FIRING_TAG)) && !self.has_tag(RESOLVED_TAG)
    }
}

/// The state of an alert that its source has not resolved.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum AlertState {
    /// No one has taken the alert.
    #[default]
    Firing,
    Taken,
    /// A user marked the alert as done, but its source has reported it as firing since.
    Done,
}

/// An entry in the list of open alerts. The field names are those of the JSON APIs, and the order of the fields is part
/// of the native protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct OpenAlert {
    /// The name by which the caller addresses the room.
    pub room: String,
    pub room_id: RoomId,
    /// The number of the message that opened the alert. With `room_id`, it identifies the alert.
    pub first_seq: Seq,
    /// The number of the alert's latest message. Amend this message to take, release or finish the alert.
    pub seq: Seq,
    /// The position of the alert's latest message.
    pub position: Position,
    /// The author.
    pub user: String,
    /// The replacement key, or empty.
    pub key: String,
    pub title: String,
    /// The start of the text.
    pub text: String,
    pub link: String,
    pub priority: u8,
    pub state: AlertState,
    /// The user who has taken the alert or marked it as done.
    pub assignee: Option<String>,
    /// When the first and the latest message were posted, as Unix time in milliseconds.
    pub first_time: u64,
    pub last_time: u64,
    /// The number of messages about the alert.
    pub count: u32,
    /// Whether the room's escalation has notified its users.
    pub escalated: bool,
    /// The native protocol sends this after the list, where older clients ignore it.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub(crate) paging: Option<Paging>,
}

impl OpenAlert {
    /// Returns whether `name` is its key, or the number of its first or latest message.
    pub(crate) fn has_name(&self, name: &str) -> bool {
        self.has_number(name) || (self.key == name && !name.is_empty())
    }

    fn has_number(&self, name: &str) -> bool {
        name.trim_start_matches('#').parse().is_ok_and(|seq| [self.first_seq.0, self.seq.0].contains(&seq))
    }

    /// Returns the alert that `name` means among those of one room, or why there is none. A number comes before a key.
    pub(crate) fn select<'a>(alerts: &'a [OpenAlert], name: &str) -> Result<&'a OpenAlert, String> {
        let found = Vec::from_iter(alerts.iter().filter(|alert| alert.has_name(name)));
        match found[..] {
            [] => Err(format!("no open alert has the number or key {name:?}")),
            [alert] => Ok(alert),
            _ => {
                let by_number = found.iter().copied().find(|alert| alert.has_number(name));
                by_number.ok_or_else(|| format!("{} open alerts have the key {name:?}", found.len()))
            }
        }
    }
}

/// What a script is told after it has taken, released or closed an alert. The field names are those of the JSON APIs.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct HandledAlert {
    first_seq: Seq,
    room: String,
    state: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub take: Option<TakeStatus>,
}

impl HandledAlert {
    pub fn new(alert: &OpenAlert, amendment: &Amendment<'_>) -> HandledAlert {
        let state = match amendment {
            Amendment::Taken => "taken",
            Amendment::Released => "firing",
            _ => "done",
        };
        HandledAlert { first_seq: alert.first_seq, room: alert.room.clone(), state, take: None }
    }
}

/// Whom an alert has paged. The names are those of the JSON APIs, and their order is part of the native protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Paging {
    /// Whether the alert must be taken again, because it has become worse or its take has lapsed.
    pub worsened: bool,
    /// Whether the room was told that no one has accepted the page.
    pub missed: bool,
    /// Those who are responsible come first.
    pub users: Vec<PagedUser>,
    /// Whether there are more users than these.
    pub more: bool,
    /// Set while the alert has an assignee. The native protocol sends this after the other fields of all alerts.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub take: Option<TakeStatus>,
}

/// When the take of an alert ends. The names are those of the JSON APIs, and their order is part of the native protocol.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct TakeStatus {
    /// Until when the alert is quiet, as Unix time in milliseconds. `None` if the take has no time limit.
    pub until: Option<u64>,
    /// Whether the alert pages at that time. Otherwise it pages when it fires after that time.
    pub snoozed: bool,
    /// Whether the alert pages again because the take has ended, and not because it has become worse.
    pub lapsed: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct PagedUser {
    pub user: String,
    pub result: PageResult,
}

/// A user has the first of these that applies to one of their destinations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum PageResult {
    Accepted,
    Failed,
    Pending,
    /// The alert was answered first.
    Cancelled,
    NoDestination,
}

/// A page of the open alerts that leaves out what the client already has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AlertChunks {
    /// The digest of each run of consecutive alerts, with the alerts unless the request has named the digest.
    pub chunks: Vec<(u64, Vec<OpenAlert>)>,
    /// The alert after which the next page starts, if there is one.
    pub more: Option<(RoomId, Seq)>,
    /// False if the list may be out of date.
    pub fresh: bool,
}

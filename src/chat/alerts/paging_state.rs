//! What the table of alerts stores for paging.

use serde::{Deserialize, Serialize};

use crate::chat::env::Owner;
use crate::types::AccountId;

/// What the current command has done to an alert. A later variant takes precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(in crate::chat) enum AlertEvent {
    Changed,
    /// It has become worse while it was open.
    Worsened,
    Closed(Closure),
    Displaced,
    /// Its room has raised the threshold above its priority.
    Silenced,
    /// Other users are on call.
    HandedOver,
    /// It was released or reopened, or its room has lowered the threshold to its priority.
    Released,
    SnoozeEnded,
}

/// Who has closed an alert. The order of variants is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Closure {
    /// Its source.
    Resolved,
    /// A user.
    Done,
}

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct AlertPaging {
    pub take: Take,
    /// The number of steps and repeats of the room's current escalation that have notified their users.
    pub steps_done: u8,
    /// The owner of the monitor that has opened the alert.
    pub sender: Option<Owner>,
}

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct Take {
    /// `None` if the assignee is a guest, or there is none.
    pub account: Option<AccountId>,
    /// Whether the alert has become worse since, or the take has lapsed, so that it must be taken again.
    pub is_outdated: bool,
}

/// The parts of an alert that need feature level 10. The order of the fields is part of the checkpoint format, here and in
/// their types.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct PagingDetails {
    /// Set while the alert is taken.
    pub term: Option<TakeTerm>,
    /// Whether its source has named no known severity, so that it rings whatever the room's threshold is.
    pub is_unrated: bool,
    pub miss: Option<Miss>,
}

/// For how long a take keeps its alert quiet. The times are log ages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct TakeTerm {
    pub end: TakeEnd,
    /// Whether the alert is unanswered because the take has ended.
    pub has_lapsed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) enum TakeEnd {
    /// The room's current limit counts from this time.
    LimitFrom(u64),
    /// The assignee has gone off call at this time.
    Handover(u64),
    /// The alert pages at this time, even if it does not fire again.
    Snooze(u64),
}

/// A page that was missed, and has not been accepted since.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct Miss {
    /// The log age at which the next step runs, whatever its own delay is.
    pub escalate_at: u64,
    /// The accounts that were called in vain.
    pub unreached: Vec<AccountId>,
}

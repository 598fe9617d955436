//! What the table of alerts stores for paging.

use serde::{Deserialize, Serialize};

use crate::chat::env::Owner;
use crate::types::AccountId;

/// What the current command has done to an alert. A later variant takes precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(in crate::chat) enum AlertEvent {
    Changed,
    Displaced,
    /// Other users are on call.
    HandedOver,
    /// It was released or reopened.
    Released,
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
    /// Whether the alert has become worse since, so that it must be taken again.
    pub is_outdated: bool,
}

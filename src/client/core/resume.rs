//! What the application needs to continue after the cluster's history has changed.

use crate::model::{EventTime, StartAt, StopAt};
use crate::types::RoomId;

/// The contents of [`Event::HistoryChanged`](super::calls::Event::HistoryChanged).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct HistoryChange {
    /// The subscriptions that were ended, by their old room ids.
    pub subscriptions: Vec<(RoomId, ResumePoint)>,
}

/// Where a subscription continues after the history has changed. Positions mean nothing in the new history, but whatever
/// it adds is later than the last event that the client has seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ResumePoint {
    pub(super) from: StartAt,
    pub(super) seen: Option<EventTime>,
    pub(super) until: StopAt,
    pub(super) stale: bool,
}

//! Decides what rings. Every rule that depends on how urgent a notification is starts from [`PageUrgency::of`].

use serde::{Deserialize, Serialize};

use crate::limits;

/// How urgent a notification is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum PageUrgency {
    /// It keeps its low priority, which most destinations leave out.
    Quiet,
    /// It has its service's ordinary level. An alert skips the destinations for duty, and neither escalates nor has a
    /// deadline.
    Normal,
    /// It has its service's emergency level. An alert escalates, and must be accepted in time.
    Emergency,
}

/// Why a notification is sent.
#[derive(Clone, Copy, Debug)]
pub(crate) enum PageCause {
    /// An alert with the priority that its source has given it.
    Alert {
        priority: u8,
        threshold: Threshold,
    },
    /// A mention, a direct message or another inbox item.
    Message,
    /// A mention of `@oncall`, for a user on call.
    OnCall,
    QuorumLost,
}

impl PageUrgency {
    pub fn of(cause: PageCause) -> PageUrgency {
        match cause {
            PageCause::Alert { priority, .. } if priority <= limits::QUIET_PRIORITY_MAX => PageUrgency::Quiet,
            PageCause::Alert { priority, threshold } if priority < threshold.0 => PageUrgency::Normal,
            PageCause::Message => PageUrgency::Normal,
            PageCause::Alert { .. } | PageCause::OnCall | PageCause::QuorumLost => PageUrgency::Emergency,
        }
    }

    /// Returns whether an alert with this priority is quiet in every room.
    pub fn is_quiet(priority: u8) -> bool {
        PageUrgency::of(PageCause::Alert { priority, threshold: Threshold::LOWEST }) == PageUrgency::Quiet
    }

    pub fn is_emergency(self) -> bool {
        self == PageUrgency::Emergency
    }
}

/// The lowest priority at which an alert is an emergency.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Threshold(pub u8);

impl Threshold {
    /// Makes every alert ring that is not quiet. It applies to all rooms below feature level 10.
    pub const LOWEST: Threshold = Threshold(limits::QUIET_PRIORITY_MAX + 1);

    pub fn is_valid(self) -> bool {
        (Threshold::LOWEST.0..=5).contains(&self.0)
    }
}

impl Default for Threshold {
    fn default() -> Threshold {
        Threshold::LOWEST
    }
}

#[cfg(test)]
mod tests {
    use super::PageUrgency::{Emergency, Normal, Quiet};
    use super::*;

    #[test]
    fn an_alert_is_an_emergency_from_the_threshold_on_and_quiet_up_to_priority_2() {
        let urgencies = |threshold| {
            [1, 2, 3, 4, 5]
                .map(|priority| PageUrgency::of(PageCause::Alert { priority, threshold: Threshold(threshold) }))
        };
        assert_eq!(urgencies(3), [Quiet, Quiet, Emergency, Emergency, Emergency]);
        assert_eq!(urgencies(4), [Quiet, Quiet, Normal, Emergency, Emergency]);
        assert_eq!(urgencies(5), [Quiet, Quiet, Normal, Normal, Emergency]);
    }
}

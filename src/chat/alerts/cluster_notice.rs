//! The notices that the leader posts in order to open or close an alert, to warn of one, or to announce a change.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::health::{PAGE_MISSED, ProblemChange};
use crate::chat::operation::Mentions;
use crate::model::{FIRING_TAG, Notice, RESOLVED_TAG, Severity};
use crate::types::{AccountId, Lamport, RoomId, Seq};

/// The author of the notices about a room's pages. No user can have this name.
pub(in crate::chat) const PAGING_USER: &str = "alert paging";

/// A notice from the cluster itself. The order of the fields is part of the log format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ClusterNotice {
    pub room: RoomId,
    pub(crate) cause: NoticeCause,
    pub user: String,
    pub key: String,
    pub title: String,
    pub text: String,
    pub is_firing: bool,
}

/// Identifies what a notice reports, so that it is posted once even if two leaders propose it. The order of variants is part
/// of the log format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum NoticeCause {
    /// A monitor's case-folded name, and the Lamport time of the command that the notice follows from.
    Monitor(Arc<str>, Lamport),
    /// The first message of an alert that a later incident of its group has superseded.
    Superseded(Seq),
    /// The first message of a resolved alert that may be firing again, and whether the notice mentions everyone.
    PossibleRefire { first: Seq, notifies: bool },
    /// A problem of the cluster itself, which the notice's key names. Requires feature level 9.
    Problem(ProblemChange),
    /// No one has accepted the room's pages that have a deadline up to this log age. Requires feature level 9.
    MissedPages { until_ms: u64 },
    /// Like `Monitor`, with the account that has pinged it, which may delete the notice. Requires feature level 9, as do the next two.
    PingedMonitor(Arc<str>, Lamport, AccountId),
    /// The pings up to this Lamport time have changed a monitor's schedule.
    Schedule(Arc<str>, Lamport),
    /// What the account change with this Lamport time means for the room.
    Announcement(Lamport, Mentions),
    /// A warning has rung in a room that has never chosen a threshold. Requires feature level 10, as does the next.
    ThresholdHint,
    /// The room's rotation was due.
    Shift(Box<ShiftChange>),
}

/// Who is on call from now on, as the leader has worked it out.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct ShiftChange {
    /// That of the rotation.
    pub revision: Lamport,
    pub accounts: Vec<AccountId>,
    /// Those of them who were not on call before.
    pub newcomers: Vec<AccountId>,
    /// Whether no one is on call because none of the rotation's users can read the room.
    pub is_vacant: bool,
    /// The Unix time of the latest handover.
    pub turn_start_ms: u64,
    pub due_ms: u64,
}

impl ClusterNotice {
    /// Creates a notice that has only a text.
    pub(super) fn plain(room: RoomId, cause: NoticeCause, user: &str, text: String) -> ClusterNotice {
        ClusterNotice {
            room,
            cause,
            user: user.to_string(),
            key: String::new(),
            title: String::new(),
            text,
            is_firing: false,
        }
    }

    /// Returns the account that counts as its author.
    pub(crate) fn account(&self) -> Option<AccountId> {
        if let NoticeCause::PingedMonitor(.., account) = self.cause { Some(account) } else { None }
    }

    /// Returns the notice as clients see it. It is part of the replicated history, so it must not change.
    pub(crate) fn notice(&self) -> Notice<'_> {
        let (tags, priority) = match self.cause {
            NoticeCause::PossibleRefire { .. }
            | NoticeCause::MissedPages { .. }
            | NoticeCause::Schedule(..)
            | NoticeCause::ThresholdHint
            | NoticeCause::Shift(_)
            | NoticeCause::Announcement(..) => ("", Notice::DEFAULT_PRIORITY),
            NoticeCause::Problem(ProblemChange { severity: Severity::Critical, .. }) if self.is_firing => {
                (FIRING_TAG, 5)
            }
            _ if self.reports_missed_pages() => (FIRING_TAG, 5),
            _ if self.is_firing => (FIRING_TAG, 4),
            _ => (RESOLVED_TAG, Notice::DEFAULT_PRIORITY),
        };
        let [title, text, key] = [&self.title, &self.text, &self.key].map(|text| text.as_str().into());
        Notice { title, text, link: "".into(), tags: tags.into(), key, priority }
    }

    pub(in crate::chat) fn mentions(&self) -> Mentions {
        match &self.cause {
            NoticeCause::Announcement(_, mentions) => mentions.clone(),
            NoticeCause::Shift(change) => Mentions { accounts: change.newcomers.clone(), everyone: change.is_vacant },
            NoticeCause::PossibleRefire { notifies: true, .. } | NoticeCause::MissedPages { .. } => {
                Mentions { accounts: Vec::new(), everyone: true }
            }
            _ => Mentions::default(),
        }
    }

    /// Returns whether it reaches users who have muted its room: pages were missed, a user has a new duty, or no one has.
    pub(in crate::chat) fn passes_mutes(&self) -> bool {
        self.reports_missed_pages()
            || matches!(self.cause, NoticeCause::Shift(_))
            || !self.mentions().accounts.is_empty()
    }

    /// Returns whether it tells a room or the administrators that pages were missed.
    pub(in crate::chat) fn reports_missed_pages(&self) -> bool {
        match self.cause {
            NoticeCause::Problem(_) => self.key == PAGE_MISSED && self.is_firing,
            _ => matches!(self.cause, NoticeCause::MissedPages { .. }),
        }
    }
}

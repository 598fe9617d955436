//! Decides when a take ends. After that, the alert keeps its assignee, but pages and escalates again.

use super::Alerts;
use super::paging_state::{AlertEvent, TakeEnd, TakeTerm};
use super::table::{Alert, AlertId, Status};
use crate::chat::env::Env;
use crate::model::TakeStatus;
use crate::types::{AccountId, RoomId};

impl TakeTerm {
    /// Returns the term of a take that starts now.
    pub(super) fn new(env: &Env, snooze_ms: Option<u64>) -> TakeTerm {
        let now = env.clock.age_ms;
        let end = snooze_ms.map_or(TakeEnd::LimitFrom(now), |ms| TakeEnd::Snooze(now.saturating_add(ms)));
        TakeTerm { end, has_lapsed: false }
    }
}

impl Alert {
    /// Returns the term of the take that keeps the alert quiet.
    pub(super) fn current_term(&self) -> Option<TakeTerm> {
        self.paging_details.term.filter(|_| self.status == Status::Open && !self.is_unanswered())
    }

    pub(in crate::chat) fn snoozed_until(&self) -> Option<u64> {
        if let TakeEnd::Snooze(at) = self.current_term()?.end { Some(at) } else { None }
    }

    /// Returns whether the assignee has gone off call since taking the alert.
    pub(super) fn is_handed_over(&self) -> bool {
        self.paging_details.term.is_some_and(|term| matches!(term.end, TakeEnd::Handover(_)))
    }

    /// Makes a taken alert unanswered, because its take has ended.
    pub(super) fn lapse(&mut self, env: &Env) {
        self.paging_details.term = self.current_term().map(|term| TakeTerm { has_lapsed: true, ..term });
        self.worsen(env);
    }
}

impl Alerts {
    /// Returns the log age until which an alert's take keeps it quiet, if that has an end.
    pub(crate) fn take_end(&self, room: RoomId, alert: &Alert) -> Option<u64> {
        match alert.current_term()?.end {
            TakeEnd::LimitFrom(at) => self.policy(room).take_limit_ms.map(|limit_ms| at.saturating_add(limit_ms)),
            TakeEnd::Handover(at) | TakeEnd::Snooze(at) => Some(at),
        }
    }

    /// Returns whether an alert is taken, but would page if it fired now.
    pub(super) fn has_take_ended(&self, env: &Env, room: RoomId, alert: &Alert) -> bool {
        self.take_end(room, alert).is_some_and(|at| at <= env.clock.age_ms)
    }

    /// Describes the take of an alert to clients.
    pub(crate) fn take_status(&self, env: &Env, room: RoomId, alert: &Alert) -> Option<TakeStatus> {
        let term = alert.paging_details.term.filter(|_| alert.status == Status::Open)?;
        let to_time = |at: u64| env.clock.time_ms.saturating_add(at).saturating_sub(env.clock.age_ms);
        Some(TakeStatus {
            until: self.take_end(room, alert).map(to_time),
            snoozed: alert.snoozed_until().is_some(),
            lapsed: term.has_lapsed,
        })
    }

    /// Ends the takes of users who have gone off call in a room. A snooze outlasts that.
    pub(super) fn end_takes_of(&mut self, env: &Env, room: RoomId, accounts: &[AccountId]) {
        let taken = Vec::from_iter(self.taken(Some(room)).filter(|(_, account)| accounts.contains(account)));
        for (id, _) in taken {
            let Some(alert) = self.table.get(id).filter(|alert| alert.snoozed_until().is_none()) else { continue };
            let Some(term) = alert.paging_details.term else { continue };
            let end = TakeEnd::Handover(self.take_end(room, alert).unwrap_or(u64::MAX).min(env.clock.age_ms));
            self.update(env, id, |alert| alert.paging_details.term = Some(TakeTerm { end, ..term }));
        }
    }

    /// Makes an alert page if it is still snoozed until `end_ms`, and that time has come.
    pub(in crate::chat) fn end_snooze(&mut self, env: &Env, id: AlertId, end_ms: u64) {
        if end_ms <= env.clock.age_ms && self.table.get(id).and_then(Alert::snoozed_until) == Some(end_ms) {
            self.update(env, id, |alert| {
                alert.lapse(env);
                alert.notified_at = env.clock.age_ms;
            });
            self.table.note(id, AlertEvent::SnoozeEnded);
        }
    }
}

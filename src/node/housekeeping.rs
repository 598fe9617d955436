//! Decides which iterations run the timers and check the features for due work. That costs more than a post itself, which
//! takes seven iterations on three servers. So an iteration that only replicates posts defers it, but never drops it: it runs
//! at the features' next deadline, and at the latest after [`limits::HOUSEKEEPING_INTERVAL`].

use super::Input;
use crate::consensus::ClusterOutput;
use crate::consensus::message::ClusterMessage;
use crate::limits;
use crate::protocol::wire::peer::PeerMessage;
use crate::types::Tick;

#[derive(Clone, Debug, Default)]
pub(super) struct Housekeeping {
    /// If false, every iteration does it.
    pub may_defer: bool,
    is_requested: bool,
    /// Whether an iteration has skipped it since the timers last ran.
    is_deferred: bool,
    due_at: Tick,
}

impl Housekeeping {
    /// Makes the current iteration do it.
    pub fn request(&mut self) {
        self.is_requested = true;
    }

    pub fn is_requested(&self) -> bool {
        self.is_requested || !self.may_defer
    }

    pub fn on_input(&mut self, input: &Input) {
        let is_replication = match input {
            Input::Persisted(_) | Input::Heard(_) | Input::Timer => true,
            Input::Peer(_, PeerMessage::Cluster(message)) => {
                use ClusterMessage::{Append, AppendAnswer, LeaderDurable};
                matches!(message, Append { .. } | AppendAnswer { .. } | LeaderDurable { .. })
            }
            Input::Peer(_, message) => matches!(message, PeerMessage::Forward { .. }),
            _ => false,
        };
        self.is_requested |= !is_replication;
    }

    pub fn on_cluster_output(&mut self, output: &ClusterOutput) {
        self.is_requested |= !matches!(output, ClusterOutput::Send(..) | ClusterOutput::Record(_));
    }

    /// Returns whether the timers must run. If so, the current iteration does the rest too.
    pub fn start_timers(&mut self, now: Tick, consensus_deadline: Option<Tick>) -> bool {
        let is_due = self.is_requested() || now >= self.due_at || consensus_deadline.is_some_and(|at| now >= at);
        if is_due {
            (self.is_requested, self.is_deferred, self.due_at) =
                (true, false, now.after(limits::HOUSEKEEPING_INTERVAL));
        }
        is_due
    }

    pub fn record_skipped(&mut self) {
        self.is_deferred = true;
    }

    /// Records that an iteration has done it, and when the features need it next.
    pub fn record_done(&mut self, deadline: Option<Tick>) {
        self.is_requested = false;
        self.due_at = self.due_at.min(deadline.unwrap_or(self.due_at));
    }

    /// Returns when it is due, if it was deferred.
    pub fn deadline(&self) -> Option<Tick> {
        self.is_deferred.then_some(self.due_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::{AppendId, Span};

    const START: Tick = Tick::from_ms(1000);

    /// Returns the state after an iteration at `START`, whose features next need a timer at `deadline`.
    fn done(deadline: Option<Tick>) -> Housekeeping {
        let mut housekeeping = Housekeeping { may_defer: true, ..Housekeeping::default() };
        assert!(housekeeping.start_timers(START, None));
        housekeeping.record_done(deadline);
        housekeeping
    }

    #[test]
    fn skipped_work_is_due_at_the_next_deadline_or_after_the_interval() {
        let (soon, latest) = (START.after(Span(300)), START.after(limits::HOUSEKEEPING_INTERVAL));
        for (deadline, due) in [(None, latest), (Some(Tick(u64::MAX)), latest), (Some(soon), soon)] {
            let mut housekeeping = done(deadline);
            housekeeping.on_input(&Input::Persisted(AppendId(1)));
            assert!(!housekeeping.start_timers(Tick(due.0 - 1), None) && !housekeeping.is_requested());
            housekeeping.record_skipped();
            assert_eq!(housekeeping.deadline(), Some(due));
            assert!(housekeeping.start_timers(due, None) && housekeeping.is_requested());
            assert_eq!(housekeeping.deadline(), None);
        }
        assert!(done(None).start_timers(soon, Some(soon)));
    }

    #[test]
    fn requests_that_follow_the_timer_input_of_every_iteration_do_not_starve_the_timers() {
        let mut housekeeping = done(None);
        let mut iterate = |micros| {
            let has_run = housekeeping.start_timers(START.after(Span(micros)), None);
            housekeeping.on_input(&Input::Stop);
            assert!(housekeeping.is_requested());
            housekeeping.record_done(None);
            has_run
        };
        assert_eq!((1..=10 * limits::HOUSEKEEPING_INTERVAL.0).filter(|micros| iterate(*micros)).count(), 10);
    }
}

//! Remembers how often a peer has failed to keep or to take over leadership, so that leadership does not keep returning
//! to an unstable site. Elections ignore this.

use crate::limits;
use crate::types::{Boot, DirectoryId, Span, Tick};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct LeaderFailures {
    /// The process that the other fields describe. A restart is usually maintenance or the remedy, so it resets them.
    process: Option<(DirectoryId, Boot)>,
    /// The wait that the failures so far have caused. It grows fourfold with each.
    wait: Span,
    forget_at: Tick,
    /// Until when the peer is avoided even for urgent and manual transfers, because one has timed out.
    avoid_until: Tick,
}

impl LeaderFailures {
    pub fn on_link_up(&mut self, directory: DirectoryId, boot: Boot) {
        let process = Some((directory, boot));
        if self.process != process {
            *self = LeaderFailures { process, ..LeaderFailures::default() };
        }
    }

    /// Keeps the failures from being forgotten while the link is unstable.
    pub fn on_link_failed(&mut self, now: Tick) {
        if now < self.forget_at {
            self.forget_at = now.after(limits::LEADER_FAILURE_MEMORY);
        }
    }

    pub fn record(&mut self, now: Tick) {
        let (first, longest) = limits::TRANSFER_BACKOFF;
        self.wait = if now < self.forget_at { self.wait.times(4).min(longest) } else { first };
        self.forget_at = now.after(limits::LEADER_FAILURE_MEMORY);
    }

    pub fn record_transfer_timeout(&mut self, now: Tick) {
        self.record(now);
        self.avoid_until = now.after(self.wait);
    }

    pub fn is_avoided(&self, now: Tick) -> bool {
        now < self.avoid_until
    }

    /// Returns how long the peer must be able to lead before it gets leadership for its ring position.
    pub fn return_delay(&self, now: Tick) -> Span {
        if now < self.forget_at { self.wait } else { limits::PREFERRED_AFTER }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_delay_grows_until_a_restart_or_five_quiet_minutes() {
        let (mut failures, at) = (LeaderFailures::default(), |seconds: u64| Tick::from_ms(seconds * 1000));
        failures.on_link_up(DirectoryId(1), Boot(1));
        let delays = [1, 2, 3, 4, 5].map(|second| {
            failures.record(at(second));
            failures.on_link_up(DirectoryId(1), Boot(1));
            failures.return_delay(at(second)).as_ms()
        });
        assert_eq!(delays, [2_000, 8_000, 32_000, 60_000, 60_000]);
        failures.on_link_failed(at(200));
        assert_eq!([499, 500].map(|second| failures.return_delay(at(second)).as_ms()), [60_000, 2_000]);
        failures.on_link_up(DirectoryId(1), Boot(2));
        assert_eq!(failures.return_delay(at(201)).as_ms(), 2_000);
    }
}

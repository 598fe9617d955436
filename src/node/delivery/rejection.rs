//! Decides when a service's rejection pauses a destination.
//!
//! The service may have blocked only one server's address, so a server that is rejected hands over after a single attempt. The
//! handovers follow a ring, and other failures take two attempts unless they are timeouts. If the destination comes back after
//! exactly one attempt per server, the last of which has failed, no server can deliver.

use crate::chat::delivery::Status;
use crate::limits;
use crate::types::{Span, Tick};

/// This server's latest attempt at a destination, which the service has rejected.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rejection {
    at: Tick,
    /// The destination's count of attempts on all servers, including this attempt.
    attempts: u64,
}

impl Rejection {
    /// `status` must include the rejected attempt.
    pub fn new(now: Tick, status: &Status) -> Rejection {
        Rejection { at: now, attempts: status.attempts }
    }

    /// Returns the rest of the pause, if each of the `senders` working servers has had its attempt. The pause counts from the
    /// rejection, so that an old one does not delay a new page.
    pub fn pause(self, now: Tick, status: &Status, senders: usize) -> Option<Span> {
        let has_failed = status.last.as_ref().is_some_and(|attempt| attempt.error.is_some());
        let has_returned = status.attempts.saturating_sub(self.attempts).saturating_add(1) == senders as u64;
        let end = self.at.after(limits::REJECTION_PAUSE);
        (has_failed && has_returned && now < end).then(|| end.since(now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Attempt;

    fn status(attempts: u64, error: Option<&str>) -> Status {
        Status { is_expired: false, attempts, last: Some(Attempt { time: 0, error: error.map(String::from) }) }
    }

    #[test]
    fn a_rejection_pauses_only_after_one_failed_attempt_of_each_server() {
        let rejection = Rejection::new(Tick(0), &status(7, Some("no")));
        let pause = |seconds: u64, status, senders| {
            let now = Tick(0).after(Span::from_ms(seconds * 1000));
            rejection.pause(now, &status, senders).map(|span| span.as_ms() / 1000)
        };
        assert_eq!(pause(0, status(7, Some("no")), 1), Some(300));
        assert_eq!(pause(4, status(9, Some("no")), 3), Some(296));
        assert_eq!(pause(4, status(8, Some("no")), 3), None, "one server has not tried");
        assert_eq!(pause(4, status(11, Some("busy")), 3), None, "the others have had temporary failures");
        assert_eq!(pause(4, status(9, None), 3), None, "another server was accepted");
        assert_eq!(pause(300, status(9, Some("no")), 3), None, "the pause would be over");
    }
}

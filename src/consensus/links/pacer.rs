//! Paces the transfers to one peer, so that they do not fill a router's queue ahead of appends and heartbeats.
//!
//! A probe waits in the same queue as the bytes that were sent before it, on whichever connection. Its response shows that
//! they have passed, and at what rate. The *window* limits the bytes that no response covers yet to what that rate delivers in
//! the shortest round trip plus a small delay. Responses drive the transfer, so it needs no timer, and slows down with the link.

use std::collections::VecDeque;

use crate::limits::{PACING_DELAY, PACING_PERIOD, PACING_PROBES, PACING_WINDOW_BYTES};
use crate::types::{Span, Tick};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct Pacer {
    /// 0 until the peer has responded to a probe. Nothing is paced until then.
    window: u64,
    /// The bytes that no response covers yet.
    in_flight: u64,
    /// The bytes that were sent since the last probe.
    unprobed: u64,
    is_probe_due: bool,
    /// The unanswered probes that follow any bytes, oldest first.
    probes: VecDeque<Probe>,
    /// The number of the current period, counted on the monotonic clock.
    period: u64,
    /// The shortest round trips of the current and the previous period.
    shortest: [Option<Span>; 2],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Probe {
    sent: Tick,
    /// The bytes between the previous probe and this one.
    covers: u64,
    /// The bytes in flight when it was sent.
    ahead: u64,
}

impl Pacer {
    /// Returns how many bytes may be sent before the next probe.
    pub fn budget(&self) -> usize {
        if self.window == 0 {
            usize::MAX
        } else if self.is_probe_due || self.in_flight - self.unprobed >= self.window {
            0
        } else {
            (self.window / PACING_PROBES) as usize
        }
    }

    /// Returns whether a probe has become due.
    pub fn on_sent(&mut self, bytes: usize) -> bool {
        if self.window == 0 {
            return false;
        }
        self.in_flight += bytes as u64;
        self.unprobed += bytes as u64;
        // Whole entries rarely add up to exactly the budget.
        self.unprobed > self.window / PACING_PROBES / 2 && !std::mem::replace(&mut self.is_probe_due, true)
    }

    pub fn on_probe(&mut self, now: Tick) {
        self.is_probe_due = false;
        if self.unprobed > 0 {
            let covers = std::mem::take(&mut self.unprobed);
            self.probes.push_back(Probe { sent: now, covers, ahead: self.in_flight });
        }
    }

    pub fn on_response(&mut self, sent: Tick, now: Tick) {
        let round_trip = now.since(sent).max(Span(1));
        self.advance_period(now);
        self.shortest[0] = Some(self.shortest[0].map_or(round_trip, |shortest| shortest.min(round_trip)));
        if let Some(probe) = self.probes.pop_front_if(|probe| probe.sent <= sent) {
            self.in_flight -= probe.covers;
            let shortest = self.shortest_round_trip().unwrap_or(round_trip);
            let target = shortest.plus(PACING_DELAY.max(Span(shortest.0 / 2)));
            let fitting = probe.ahead.saturating_mul(target.0) / round_trip.0;
            // In one round trip, the window at most doubles or halves.
            self.window = match round_trip <= target {
                true => fitting.clamp(self.window, self.window + probe.covers),
                false => fitting.clamp(self.window.saturating_sub(probe.covers / 2), self.window),
            };
        }
        self.window = self.window.clamp(PACING_WINDOW_BYTES.0, PACING_WINDOW_BYTES.1);
    }

    /// Halves the window when a period starts. That drains the queue, which would otherwise pass for a part of the shortest
    /// round trip. All of a server's links do so at once, because they may share that queue.
    fn advance_period(&mut self, now: Tick) {
        let period = now.0 / PACING_PERIOD.0;
        if std::mem::replace(&mut self.period, period) != period {
            self.shortest = [None, self.shortest[0]];
            self.window /= 2;
            self.probes.iter_mut().for_each(|probe| probe.ahead /= 2);
        }
    }

    pub fn shortest_round_trip(&self) -> Option<Span> {
        self.shortest.into_iter().flatten().min()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// Sends to peers with these round trips through one unbounded queue for five minutes. `rate` returns the bytes per
    /// millisecond at a second. Returns the percentage of the time that the link was busy, and the longest wait in milliseconds.
    fn transfer(round_trips_ms: &[u64], rate: impl Fn(u64) -> u64) -> (u64, u64) {
        let end = Tick::from_ms(300_000);
        let mut pacers = vec![Pacer::default(); round_trips_ms.len()];
        let first = |(peer, ms): (usize, &u64)| (Tick::from_ms(*ms), peer, Tick(0));
        let mut responses: BTreeSet<_> = round_trips_ms.iter().enumerate().map(first).collect();
        let (mut free_at, mut busy, mut longest) = (Tick(0), 0, Span(0));
        while let Some((now, peer, sent)) = responses.pop_first().filter(|(now, ..)| *now < end) {
            let pacer = &mut pacers[peer];
            pacer.on_response(sent, now);
            while let bytes @ 1.. = pacer.budget() {
                assert!(pacer.on_sent(bytes));
                pacer.on_probe(now);
                let duration = Span(bytes as u64 * 1000 / rate(now.0 / 1_000_000));
                free_at = free_at.max(now).after(duration);
                (busy, longest) = (busy + duration.0, longest.max(free_at.since(now)));
                responses.insert((free_at.after(Span::from_ms(round_trips_ms[peer])), peer, now));
            }
        }
        (busy * 100 / end.0, longest.as_ms())
    }

    #[test]
    fn a_long_transfer_fills_the_link_but_not_its_queue() {
        for round_trips in [&[1][..], &[40], &[150], &[600], &[40, 40], &[10, 150], &[20, 40, 60, 80]] {
            for rate in [1_250, 12_500] {
                let (busy, wait) = transfer(round_trips, |_| rate);
                let wait_max = 200 + round_trips.last().unwrap();
                assert!(busy >= 80 && wait <= wait_max, "{round_trips:?} at {rate}: {busy}%, {wait} ms");
            }
        }
    }

    #[test]
    fn a_transfer_follows_a_changing_rate() {
        let (busy, wait) = transfer(&[40], |second| if second % 14 < 7 { 1_250 } else { 400 });
        assert!(busy >= 90 && wait <= 500, "{busy}%, {wait} ms");
    }

    #[test]
    fn a_peer_that_answers_no_probes_is_not_paced() {
        let mut pacer = Pacer::default();
        assert!(!pacer.on_sent(1 << 30));
        assert_eq!(pacer.budget(), usize::MAX);
    }
}

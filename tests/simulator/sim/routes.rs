//! The wide-area network below the links and datagrams: a delay for each pair of servers, and a queue at each uplink.

use std::collections::BTreeMap;

use syncnet::types::{Span, Tick};
use syncnet::util::rng::Rng;

/// By default, it adds no delay.
#[derive(Default)]
pub struct Routes {
    /// By pair, with the lower index first.
    round_trips: BTreeMap<(usize, usize), Span>,
    /// The rate of each server's uplink, whose queue has no limit.
    pub bytes_per_ms: Option<u64>,
    /// When each uplink has sent all that is queued.
    free_at: BTreeMap<usize, Tick>,
}

impl Routes {
    /// Makes each pair of servers different, one server distant, one pair distant, or all equally distant.
    pub fn draw(rng: &mut Rng, servers: usize, longest_ms: u64) -> Routes {
        let (shape, distant) = (rng.below(4), rng.below(servers as u64) as usize);
        let distant_pair = [distant, (distant + 1) % servers];
        let pairs = (0..servers).flat_map(|high| (0..high).map(move |low| (low, high)));
        let round_trip = |(low, high)| {
            let ms = match shape {
                0 => rng.between(1, longest_ms),
                1 if low != distant && high != distant => 10,
                2 if !distant_pair.contains(&low) || !distant_pair.contains(&high) => 10,
                _ => longest_ms,
            };
            ((low, high), Span::from_ms(ms))
        };
        Routes { round_trips: pairs.map(round_trip).collect(), ..Routes::default() }
    }

    pub fn round_trip(&self, a: usize, b: usize) -> Span {
        self.round_trips.get(&(a.min(b), a.max(b))).copied().unwrap_or_default()
    }

    pub fn longest_round_trip(&self) -> Span {
        self.round_trips.values().copied().max().unwrap_or_default()
    }

    /// Queues bytes, and returns when they arrive.
    pub fn send(&mut self, now: Tick, from: usize, to: usize, bytes: usize) -> Tick {
        let sent = self.bytes_per_ms.map_or(now, |rate| {
            let free_at = self.free_at.entry(from).or_default();
            *free_at = now.max(*free_at).after(Span(bytes as u64 * 1000 / rate));
            *free_at
        });
        sent.after(Span(self.round_trip(from, to).0 / 2))
    }
}

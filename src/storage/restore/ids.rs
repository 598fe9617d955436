//! Chooses where ids and Lamport times continue after a restore. File ids are Lamport times.
//!
//! The source cannot tell which values were used after its end, least of all by an earlier restore from the same source.
//! Only the wall clock outlives both, so the new values follow from it. They are new as long as the lost cluster used
//! fewer values than the clock advanced.

use crate::limits;
use crate::types::Lamport;

/// 2025-01-01 as Unix time in milliseconds. Counting from there keeps message ids at 12 digits until 2056.
const LAMPORT_EPOCH_MS: u64 = 1_735_689_600_000;

/// Returns the first room, session or account id after a restore: one per microsecond.
pub(super) fn first_id(latest: u64, now_ms: u64) -> u64 {
    after(latest, now_ms.saturating_mul(1000), now_ms)
}

/// Returns the first Lamport time after a restore: one per millisecond.
pub(super) fn first_lamport(latest: Lamport, now_ms: u64) -> Lamport {
    Lamport(after(latest.0, now_ms.saturating_sub(LAMPORT_EPOCH_MS), now_ms))
}

fn after(latest: u64, by_clock: u64, now_ms: u64) -> u64 {
    if latest < by_clock {
        return by_clock;
    }
    // The cluster was faster than the clock, or a clock is wrong. The step still grows with time if it can.
    latest.saturating_add(now_ms.saturating_sub(LAMPORT_EPOCH_MS).max(limits::RESTORE_STEP_MIN))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: u64 = 1_800_000_000_000;

    #[test]
    fn a_later_restore_from_the_same_source_starts_beyond_an_earlier_one() {
        let once = first_id(500, NOW_MS);
        for latest in [500, once + 500, 2 * once] {
            let (first, second) = (first_id(latest, NOW_MS + 10), first_id(latest, NOW_MS + 1010));
            assert!(first > latest + 9000 && second >= first + 1000, "{latest}");
        }
        for latest in [500, 900_000_000_000].map(Lamport) {
            let (first, second) = (first_lamport(latest, NOW_MS), first_lamport(latest, NOW_MS + 1000));
            assert!(first.0 > latest.0 + 1_000_000_000 && second.0 == first.0 + 1000, "{latest}");
            assert_eq!(second.message_id().len(), 12);
        }
    }

    #[test]
    fn values_rise_even_if_the_clock_is_unset() {
        assert_eq!(first_id(500, 0), 500 + limits::RESTORE_STEP_MIN);
        assert_eq!(first_lamport(Lamport(500), 60_000), Lamport(500 + limits::RESTORE_STEP_MIN));
    }
}

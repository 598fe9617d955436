//! Chooses between the short and the long run of a test. The integration tests include this file too.

/// Returns true if `SYNCNET_FULL=1` selects the long runs, as in `scripts/check full`.
pub(crate) fn is_full() -> bool {
    std::env::var_os("SYNCNET_FULL").is_some_and(|value| value == "1")
}

/// Returns `full` in a long run, and a fifth of it, rounded up, in a short one.
pub(crate) fn scaled(full: u64) -> u64 {
    if is_full() { full } else { full.div_ceil(5) }
}

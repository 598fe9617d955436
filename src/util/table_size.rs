//! The capacity of tables that evict old entries. The simulator shrinks them, to reach in seconds what takes years.

#[cfg(feature = "internals")]
thread_local! {
    static ENTRIES_MAX: std::cell::Cell<usize> = const { std::cell::Cell::new(usize::MAX) };
}

/// Returns the number of entries beyond which a table with this limit evicts.
pub(crate) fn evicting(limit: usize) -> usize {
    #[cfg(feature = "internals")]
    let limit = limit.min(ENTRIES_MAX.get());
    limit
}

/// Limits every evicting table on this thread to `entries`. `None` restores their capacities.
#[cfg(feature = "internals")]
pub fn shrink_tables(entries: Option<usize>) {
    ENTRIES_MAX.set(entries.unwrap_or(usize::MAX));
}

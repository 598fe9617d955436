//! Limits for reading webhooks.

/// Size of the filter that remembers firing alerts beyond `REPORT_MEMBERS_MAX`, in bits. With 10,000 firing alerts, it
/// mistakes about one resolved alert in 2,500 for a firing one, which is then counted but not named.
pub(crate) const REPORT_FILTER_BITS: usize = 1 << 18;

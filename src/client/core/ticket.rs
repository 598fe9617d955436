//! How the application identifies a call, and what it learns about one that times out.

/// An ID that links a command or query to the events about it. The application assigns tickets and must not reuse them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ticket(pub u64);

/// The status of an operation that was not acknowledged in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DeliveryStatus {
    /// Never sent, because no server is reachable.
    Unreached,
    /// Never sent, because the server has no quorum.
    NoQuorum,
    /// Sent, but the outcome is unknown.
    Unknown,
}

//! What became of a client's next request.

use super::LocalRequest;
use crate::types::Tick;

/// The outcome of dispatching a connection's next request.
pub enum Dispatch {
    /// The request was consumed. `cost` is charged against the query budget.
    Consumed { cost: usize },
    /// The server has to handle the request itself.
    Local(LocalRequest),
    /// More input is needed.
    Incomplete,
    /// The node cannot accept another command from this client yet.
    Held,
    /// The client exceeded its rate limit and must wait until the given time.
    RateLimited(Tick),
    /// This iteration's query budget is exhausted.
    OverBudget,
    /// Pending responses must be sent first.
    Backpressure,
    /// The input violates the protocol.
    Invalid(String),
}

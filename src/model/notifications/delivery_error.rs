//! Why a service has not accepted a notification, and what that means for the next attempt.

use std::fmt;

use crate::types::Span;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum DeliveryError {
    /// There was no response, for this reason. Another server may do better.
    Unreachable(String),
    /// The response had this status, which is not 2xx.
    Status(u16),
    /// The same, with the delay from its `Retry-After`.
    Throttled(u16, Span),
    /// No request can be built, on any server.
    Invalid(String),
    /// The response was read by the rules of its endpoint.
    Reply(FailedReply),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FailedReply {
    pub(crate) status: u16,
    pub(crate) kind: FailureKind,
    /// The service's own words, as one short line without credentials or recipients. It may be empty.
    pub(crate) reason: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum FailureKind {
    /// The same request may succeed later.
    Temporary,
    /// The service wants no request for this long.
    Throttled(Span),
    /// A shorter text may succeed.
    TooLong,
    /// No request for this recipient will succeed until someone fixes the cause.
    Rejected,
    /// This request will not succeed, but another may.
    Permanent,
}

impl FailureKind {
    /// Returns what a status other than 2xx means if nothing else is known.
    pub fn of_status(status: u16) -> FailureKind {
        match status {
            408 | 429 | 500.. => FailureKind::Temporary,
            400 | 413 | 414 | 422 | 431 => FailureKind::TooLong,
            _ => FailureKind::Permanent,
        }
    }
}

impl DeliveryError {
    pub(crate) fn kind(&self) -> FailureKind {
        match self {
            DeliveryError::Unreachable(_) => FailureKind::Temporary,
            DeliveryError::Status(status) => FailureKind::of_status(*status),
            DeliveryError::Throttled(_, delay) => FailureKind::Throttled(*delay),
            DeliveryError::Invalid(_) => FailureKind::Permanent,
            DeliveryError::Reply(reply) => reply.kind,
        }
    }

    pub(crate) fn is_temporary(&self) -> bool {
        matches!(self.kind(), FailureKind::Temporary | FailureKind::Throttled(_))
    }

    pub(crate) fn is_throttled(&self) -> bool {
        matches!(self.kind(), FailureKind::Throttled(_))
    }

    pub(crate) fn is_rejection(&self) -> bool {
        self.kind() == FailureKind::Rejected
    }

    pub(crate) fn may_be_too_long(&self) -> bool {
        self.kind() == FailureKind::TooLong
    }
}

impl fmt::Display for DeliveryError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (status, reason) = match self {
            DeliveryError::Unreachable(cause) | DeliveryError::Invalid(cause) => return f.write_str(cause),
            DeliveryError::Status(status) | DeliveryError::Throttled(status, _) => (*status, ""),
            DeliveryError::Reply(reply) => (reply.status, reply.reason.as_str()),
        };
        write!(f, "HTTP {status}")?;
        if let FailureKind::Throttled(delay) = self.kind() {
            write!(f, ", retry after {} seconds", delay.as_ms() / 1000)?;
        } else if (300..400).contains(&status) {
            f.write_str(", and redirects are not followed")?;
        }
        if reason.is_empty() { Ok(()) } else { write!(f, ": {reason}") }
    }
}

//! The error type of the public API.

use std::{fmt, io};

use crate::client::link::ClientStopped;
use crate::model::ErrorCode;

/// Why a call failed.
#[derive(Debug)]
#[non_exhaustive]
pub enum Error {
    /// A setting is invalid, or refers to a file that cannot be read.
    Config(String),
    /// No server could be reached, or none has a trusted certificate. Nothing was posted.
    Unreachable(String),
    /// The reachable servers had no quorum within the timeout. Nothing was posted.
    NoQuorum,
    /// The message was sent but not acknowledged in time, so it may or may not be stored. It is safe to send it again
    /// if it has an [idempotency key](crate::Post::idempotency_key).
    Unacknowledged,
    /// The request was rejected.
    #[non_exhaustive]
    Rejected {
        /// A stable error code, such as `no_such_room` or `login_needed`.
        code: &'static str,
        /// A human-readable explanation. Its wording may change between releases.
        message: String,
    },
    /// The connection thread could not be started, or has stopped.
    Io(io::Error),
    /// A local file cannot be read or written. Nothing was posted.
    File(io::Error),
}

impl Error {
    /// Returns the error code of a [rejection](Error::Rejected).
    #[must_use]
    pub fn code(&self) -> Option<&'static str> {
        match self {
            Error::Rejected { code, .. } => Some(code),
            _ => None,
        }
    }

    pub(super) fn rejected(code: ErrorCode) -> Error {
        Error::Rejected { code: code.name(), message: code.to_string() }
    }

    pub(super) fn stopped(cause: ClientStopped) -> Error {
        Error::Io(io::Error::other(cause))
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Config(message) | Error::Rejected { message, .. } => f.write_str(message),
            Error::Unreachable(cause) => write!(f, "cannot reach any server: {cause}"),
            Error::NoQuorum => f.write_str("the reachable servers have no quorum"),
            Error::Unacknowledged => f.write_str("the message was not acknowledged in time; it may have been stored"),
            Error::File(cause) => write!(f, "{cause}"),
            Error::Io(cause) => write!(f, "connection thread failed: {cause}"),
        }
    }
}

impl std::error::Error for Error {}

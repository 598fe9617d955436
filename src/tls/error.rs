//! User-facing descriptions of TLS errors.

use rustls::{CertificateError, Error, OtherError};

/// The prefix of every TLS error message. Trying another server of the cluster does not fix such an error.
pub const TLS_ERROR_PREFIX: &str = "TLS: ";

/// The TLS failures that callers distinguish.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TlsFailure {
    Expired,
    NotYetValid,
    Other,
}

impl TlsFailure {
    /// Decodes the reason of a failed connection. Returns `None` if TLS is not the cause. The public `Event` and
    /// `QueryError` carry a reason only as text, so this is the one place that reads it.
    pub fn of(reason: &str) -> Option<TlsFailure> {
        let (_, text) = reason.split_once(TLS_ERROR_PREFIX)?;
        let mut known = [TlsFailure::Expired, TlsFailure::NotYetValid].into_iter();
        Some(known.find(|failure| text.starts_with(failure.summary())).unwrap_or(TlsFailure::Other))
    }

    pub fn summary(self) -> &'static str {
        match self {
            TlsFailure::Expired => "the server's certificate has expired",
            TlsFailure::NotYetValid => "the server's certificate is not valid yet",
            TlsFailure::Other => "the TLS connection failed",
        }
    }
}

/// What a server says in plaintext when it has no capacity for a handshake, and how to report that. Released servers use the
/// same words. Nothing authenticates them, so they are recognized but not repeated.
const REJECTIONS: [(&str, &str); 4] = [
    ("this server is full", "this server is full; try another server"),
    ("too many connections from", "too many connections from this machine or network; close some of them"),
    ("too many new connections", "too many new connections from your network; retry in a second"),
    ("your network are banned", "connections from your network are banned; contact a cluster administrator"),
];

/// Returns the reason if the first bytes from a server are such a rejection. It is not a TLS error, so clients retry.
pub(super) fn plaintext_rejection(bytes: &[u8]) -> Option<&'static str> {
    let is_present = |words: &str| memchr::memmem::find(bytes, words.as_bytes()).is_some();
    REJECTIONS.into_iter().find(|(words, _)| is_present(words)).map(|(_, reason)| reason)
}

/// Describes a TLS error for the user or operator.
pub(super) fn describe(error: &Error) -> String {
    let reason = match error {
        Error::InvalidCertificate(CertificateError::Other(OtherError(reason))) => reason.to_string(),
        Error::InvalidMessage(_) => {
            "the peer did not respond with TLS; use --tls off if the server has no certificate ([tls] in \
                 its configuration)"
                .to_string()
        }
        Error::AlertReceived(alert) => format!("the peer aborted the connection: {alert:?}"),
        error => error.to_string(),
    };
    TLS_ERROR_PREFIX.to_string() + &reason
}

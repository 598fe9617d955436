//! User-facing descriptions of TLS errors.

use rustls::{CertificateError, Error, OtherError};

/// The prefix of every TLS error message. Trying another server of the cluster does not fix such an error.
pub const WHY_TLS: &str = "TLS: ";

/// Describes a TLS error for the user or operator.
pub(super) fn explain(error: &Error) -> String {
    let why = match error {
        Error::InvalidCertificate(CertificateError::Other(OtherError(why))) => why.to_string(),
        Error::InvalidMessage(_) => {
            "the peer did not respond with TLS; use --tls off if the server has no certificate ([tls] in \
                 its configuration)"
                .to_string()
        }
        Error::AlertReceived(alert) => format!("the peer aborted the connection: {alert:?}"),
        error => error.to_string(),
    };
    WHY_TLS.to_string() + &why
}

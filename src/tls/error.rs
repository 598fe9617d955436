//! User-facing descriptions of TLS errors.

use rustls::{CertificateError, Error, OtherError};

/// The prefix of every TLS error message. Trying another server of the cluster does not fix such an error.
pub const TLS_ERROR_PREFIX: &str = "TLS: ";

/// What follows [`TLS_ERROR_PREFIX`] if the server's certificate is outside its validity period.
pub(crate) const CERTIFICATE_EXPIRED: &str = "the server's certificate has expired";
pub(crate) const CERTIFICATE_NOT_YET_VALID: &str = "the server's certificate is not valid yet";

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

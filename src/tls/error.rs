//! User-facing descriptions of TLS errors.

use rustls::{CertificateError, Error, OtherError};

/// With this begins every reason that other servers of the cluster won't cure.
pub const WHY_TLS: &str = "TLS: ";

/// What went wrong between the two sides, in words for the people at either.
pub(super) fn explain(error: &Error) -> String {
    let why = match error {
        Error::InvalidCertificate(CertificateError::Other(OtherError(why))) => why.to_string(),
        Error::InvalidMessage(_) => {
            "the answer is no TLS; a server without a certificate ([tls] in its configuration) needs --tls off"
                .to_string()
        }
        Error::AlertReceived(alert) => format!("the other side gave up: {alert:?}"),
        error => error.to_string(),
    };
    WHY_TLS.to_string() + &why
}

//! Reads the fields of a certificate that `rustls` does not expose.

use rustls::pki_types::CertificateDer;

/// The common name of the CA that `syncnetctl cert` creates.
pub(super) const AUTHORITY_NAME: &str = "SyncNet CA";

/// Returns whether the certificate is self-signed or from `syncnetctl cert`. Other issuers may replace the key with each
/// renewal, so new users should not pin it.
pub(super) fn has_stable_key(certificate: &CertificateDer<'_>) -> bool {
    x509_parser::parse_x509_certificate(certificate).is_ok_and(|(_, leaf)| {
        leaf.issuer() == leaf.subject()
            || leaf.issuer().iter_common_name().any(|name| name.as_str() == Ok(AUTHORITY_NAME))
    })
}

/// Returns the validity period (not before, not after), in seconds since the Unix epoch.
pub(super) fn validity(certificate: &CertificateDer<'_>) -> Option<(i64, i64)> {
    let (_, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
    let validity = parsed.validity();
    Some((validity.not_before.timestamp(), validity.not_after.timestamp()))
}

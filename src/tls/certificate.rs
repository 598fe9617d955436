//! Reads the fields of a certificate that `rustls` does not expose.

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use rustls::pki_types::CertificateDer;

use super::pin::Pin;

/// Starts the organizational unit in which a certificate announces the next key. The field has at most 64 characters.
const NEXT_KEY: &str = "next key ";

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

/// Returns the organizational unit that [`next_pin`] reads.
pub(super) fn announcement(next: Pin) -> String {
    format!("{NEXT_KEY}{}", STANDARD_NO_PAD.encode(next.0))
}

/// Returns the pin of the key that is going to replace the certificate's.
pub(super) fn next_pin(certificate: &CertificateDer<'_>) -> Option<Pin> {
    let (_, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
    let encoded =
        parsed.subject().iter_organizational_unit().find_map(|it| it.as_str().ok()?.strip_prefix(NEXT_KEY))?;
    STANDARD_NO_PAD.decode(encoded).ok()?.try_into().ok().map(Pin)
}

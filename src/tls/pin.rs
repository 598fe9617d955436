//! Public key pinning, which lets a client trust a server without a certificate authority.

use std::fmt;

use rustls::pki_types::CertificateDer;
use rustls::server::ParsedCertificate;
use sha2::{Digest, Sha256};

const PREFIX: &str = "sha256:";

/// The SHA-256 fingerprint of a public key's `SubjectPublicKeyInfo`. It does not change when the certificate is renewed
/// with the same key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Pin(pub(crate) [u8; 32]);

impl Pin {
    /// Returns the fingerprint of a certificate's key, or `None` if the certificate cannot be parsed.
    #[must_use]
    pub fn of(certificate: &CertificateDer<'_>) -> Option<Pin> {
        let key = ParsedCertificate::try_from(certificate).ok()?.subject_public_key_info();
        Some(Pin::of_key(key.as_ref()))
    }

    /// Returns the fingerprint of a DER-encoded `SubjectPublicKeyInfo`.
    #[must_use]
    pub fn of_key(key: &[u8]) -> Pin {
        Pin(Sha256::digest(key).into())
    }

    /// Parses `sha256:` followed by 64 hex digits in either case, optionally grouped as OpenSSL prints them. Returns
    /// `None` if the prefix is missing.
    ///
    /// # Errors
    /// Returns a message if the digits are invalid.
    #[must_use]
    pub fn parse(text: &str) -> Option<Result<Pin, String>> {
        let has_prefix = text.get(..PREFIX.len()).is_some_and(|start| start.eq_ignore_ascii_case(PREFIX));
        let digits = text.get(PREFIX.len()..).filter(|_| has_prefix)?;
        let digits: Vec<u8> = digits.bytes().filter(|byte| !matches!(byte, b':' | b'-' | b' ')).collect();
        let pin = hex::decode(&digits).ok().and_then(|bytes| bytes.try_into().ok()).map(Pin);
        Some(pin.ok_or_else(|| {
            format!("{text:?} must have 64 hex digits after {PREFIX} (found {} characters)", digits.len())
        }))
    }
}

impl fmt::Display for Pin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(PREFIX)?;
        f.write_str(&hex::encode(self.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_common_fingerprint_formats() {
        let digits = "00ff".repeat(16);
        let pin = Pin::parse(&format!("sha256:{digits}")).unwrap().unwrap();
        assert_eq!(pin.to_string(), format!("sha256:{digits}"));
        let groups: Vec<String> = (0..32).map(|n| if n % 2 == 0 { "00" } else { "FF" }.to_string()).collect();
        for text in [groups.join(":"), groups.join(" "), digits.to_uppercase()] {
            assert_eq!(Pin::parse(&format!("SHA256:{text}")), Some(Ok(pin)), "{text}");
        }
        assert_eq!(Pin::parse("ca.crt"), None);
        for bad in
            ["sha256:", "sha256:00", &format!("sha256:{digits}0"), &format!("sha256:{}", digits.replace('f', "g"))]
        {
            assert!(Pin::parse(bad).unwrap().unwrap_err().contains("64 hex digits"), "{bad}");
        }
    }
}

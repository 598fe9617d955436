//! Lenient PEM parsing for certificates and private keys. Accepts a byte-order mark, any line endings and text around
//! the blocks. The certificate and key files are easy to mix up, so errors describe what the file actually contains.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use rustls::pki_types::pem::{Error, PemObject, SectionKind};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use crate::limits;

const SWAPPED: &str = "are certificate_file and key_file swapped?";

/// Reads a certificate file, up to the size limit.
///
/// # Errors
/// Returns the I/O error.
pub(super) fn read(file: &Path) -> io::Result<Vec<u8>> {
    let mut text = Vec::new();
    File::open(file)?.take(limits::CERTIFICATE_FILE_BYTES_MAX).read_to_end(&mut text)?;
    Ok(text)
}

/// Parses all certificates, in file order.
///
/// # Errors
/// Returns a description of the contents if there is no certificate.
pub(super) fn certificates(text: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    let blocks = blocks(text)?;
    let is_key =
        |kind| matches!(kind, SectionKind::PrivateKey | SectionKind::RsaPrivateKey | SectionKind::EcPrivateKey);
    let has_key = blocks.iter().any(|(kind, _)| is_key(*kind)) || is_encrypted(text);
    let certificates = blocks.into_iter().filter(|(kind, _)| *kind == SectionKind::Certificate);
    let certificates: Vec<_> = certificates.map(|(_, der)| CertificateDer::from(der)).collect();
    match certificates.is_empty() {
        false => Ok(certificates),
        true if has_key => Err(format!("the file contains a private key but no certificate; {SWAPPED}")),
        true => {
            Err("the file contains no certificate; expected PEM with a -----BEGIN CERTIFICATE----- line".to_string())
        }
    }
}

/// Parses the first private key.
///
/// # Errors
/// Returns a description of the contents if there is no usable key.
pub(super) fn key(text: &[u8]) -> Result<PrivateKeyDer<'static>, String> {
    if is_encrypted(text) {
        return Err("the key is protected by a passphrase, which a server cannot prompt for; remove it with: openssl \
             pkey -in OLD -out NEW"
            .to_string());
    }
    let blocks = blocks(text)?;
    let has_certificate = blocks.iter().any(|(kind, _)| *kind == SectionKind::Certificate);
    let key = blocks.into_iter().find_map(|(kind, der)| PrivateKeyDer::from_pem(kind, der));
    key.ok_or_else(|| match has_certificate {
        true => format!("the file contains a certificate but no private key; {SWAPPED}"),
        false => "the file contains no private key; expected PEM with a -----BEGIN PRIVATE KEY----- line".to_string(),
    })
}

fn blocks(text: &[u8]) -> Result<Vec<(SectionKind, Vec<u8>)>, String> {
    let text = text.strip_prefix("\u{FEFF}".as_bytes()).unwrap_or(text);
    let blocks: Result<Vec<_>, Error> = PemObject::pem_slice_iter(text).collect();
    blocks.map_err(|error| match error {
        Error::MissingSectionEnd { end_marker } => {
            format!("the file is truncated: missing line {}", String::from_utf8_lossy(&end_marker).trim_end())
        }
        error => format!("invalid PEM block: {error}"),
    })
}

/// Detects both PKCS#8 and legacy OpenSSL key encryption.
fn is_encrypted(text: &[u8]) -> bool {
    let text = String::from_utf8_lossy(text);
    text.contains("-----BEGIN ENCRYPTED PRIVATE KEY-----") || text.contains("Proc-Type: 4,ENCRYPTED")
}

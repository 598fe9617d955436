//! Loads a server's certificate and private key, checks that they match, and builds the TLS server configuration.

use std::fmt;
use std::path::Path;
use std::sync::Arc;

use jiff::Timestamp;
use rustls::client::verify_server_name;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::{NoServerSessionStorage, ParsedCertificate};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{Error, InconsistentKeys, ServerConfig, SupportedProtocolVersion, version};

use super::certificate::{has_stable_key, next_pin, validity};
use super::pin::Pin;
use super::trust::TlsMode;
use super::{pem, provider};
use crate::config::{ConfigError, TlsFiles, load_secret};
pub(super) use crate::model::format_date;
use crate::model::{CertificateStatus, CertificateValidity, KeyPins};

released_paths!(tls::identity);

const KEY_FILE_HINT: &str =
    "it must contain the PEM private key of the server certificate; `syncnetctl cert` creates both";

/// A server's TLS configuration and certificate metadata.
#[derive(Clone, Debug)]
pub struct TlsIdentity {
    pub config: Arc<ServerConfig>,
    /// The configuration for the HTTP port, which also offers TLS 1.2. nginx before 1.23.4 and Android before 10 do not
    /// use 1.3 by default.
    pub(crate) http_config: Arc<ServerConfig>,
    pub pin: Pin,
    /// The validity period (not before, not after), in seconds since the Unix epoch.
    valid: (i64, i64),
    leaf: CertificateDer<'static>,
}

impl TlsIdentity {
    /// Loads the certificate and key files.
    ///
    /// # Errors
    /// Returns an error that names the faulty file. An expired certificate is not an error: see
    /// [`TlsIdentity::validity_problem`].
    pub fn load(files: &TlsFiles) -> Result<TlsIdentity, ConfigError> {
        let error = |text: String| ConfigError { file: files.certificate.clone(), line: None, text };
        let chain = read(&files.certificate).and_then(|text| pem::certificates(&text)).map_err(error)?;
        let key = load_secret(&files.key, KEY_FILE_HINT, |text| {
            let key = pem::key(text.as_bytes())?;
            let usable = provider().key_provider.load_private_key(key);
            usable.map_err(|error| format!("unsupported private key: {error}; use RSA, ECDSA or Ed25519"))
        })?;
        let mut certified = CertifiedKey::new(chain, key);
        move_leaf_first(&mut certified);
        match certified.keys_match() {
            Ok(()) | Err(Error::InconsistentKeys(InconsistentKeys::Unknown)) => {}
            Err(Error::InconsistentKeys(_)) => {
                let key = files.key.display();
                return Err(error(format!("the certificate does not match the key {key}; copy both files again")));
            }
            Err(cause) => return Err(error(format!("cannot parse the certificate: {cause}"))),
        }
        let first = certified.cert.first();
        let (pin, valid, leaf) = first
            .and_then(|leaf| Some((Pin::of(leaf)?, validity(leaf)?, leaf.clone())))
            .ok_or_else(|| error("cannot parse the certificate: invalid public key or validity period".to_string()))?;
        let resolver = Arc::new(SingleCertAndKey::from(certified));
        let config = server_config(&[&version::TLS13], &resolver).map_err(error)?;
        let http_config = server_config(&[&version::TLS13, &version::TLS12], &resolver).map_err(error)?;
        Ok(TlsIdentity { config, http_config, pin, valid, leaf })
    }

    /// Returns the problem with the certificate's validity period at `now`, if any.
    #[must_use]
    pub fn validity_problem(&self, now: Timestamp) -> Option<ValidityProblem> {
        let (from, until) = self.valid;
        match CertificateValidity::at(self.valid, now.as_second()) {
            CertificateValidity::Expired => Some(ValidityProblem::Expired(format_date(until))),
            CertificateValidity::NotYetValid => Some(ValidityProblem::Early(format_date(from))),
            CertificateValidity::Expiring => Some(ValidityProblem::Soon(format_date(until))),
            CertificateValidity::Valid => None,
        }
    }

    /// Returns how a new user should verify this server.
    pub(crate) fn client_tls(&self) -> TlsMode {
        if has_stable_key(&self.leaf) { TlsMode::Key(self.pin) } else { TlsMode::System }
    }

    pub(crate) fn pins(&self) -> KeyPins {
        KeyPins { current: self.pin.0, next: next_pin(&self.leaf).map(|pin| pin.0) }
    }

    /// Returns the status at `now` for a server that clients reach at `hosts`.
    pub(crate) fn status(&self, hosts: &[String], now: Timestamp) -> CertificateStatus {
        let validity = CertificateValidity::at(self.valid, now.as_second());
        CertificateStatus { validity, period: self.valid, uncovered: self.uncovered(hosts) }
    }

    /// Returns the hosts for which a client would reject the certificate.
    pub(crate) fn uncovered(&self, hosts: &[String]) -> Vec<String> {
        let covers = |host: &str| match (ParsedCertificate::try_from(&self.leaf), ServerName::try_from(host)) {
            (Ok(leaf), Ok(name)) => verify_server_name(&leaf, &name).is_ok(),
            _ => false,
        };
        hosts.iter().filter(|host| !covers(host)).cloned().collect()
    }
}

fn server_config(
    versions: &[&'static SupportedProtocolVersion],
    resolver: &Arc<SingleCertAndKey>,
) -> Result<Arc<ServerConfig>, String> {
    let builder = ServerConfig::builder_with_provider(provider()).with_protocol_versions(versions);
    let builder = builder.map_err(|cause| cause.to_string())?;
    let mut config = builder.with_no_client_auth().with_cert_resolver(resolver.clone());
    // This applies only to clients that offer ALPN. Native clients do not.
    config.alpn_protocols = vec![b"http/1.1".to_vec(), b"http/1.0".to_vec()];
    // Disable resumption: a handshake takes under a millisecond, and tickets would add memory to every idle connection.
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 0;
    Ok(Arc::new(config))
}

/// A problem with a certificate's validity period.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ValidityProblem {
    /// The certificate expired on this date.
    Expired(String),
    /// The certificate is not valid until this date.
    Early(String),
    /// The certificate expires soon, on this date.
    Soon(String),
}

impl ValidityProblem {
    /// Returns whether clients already reject the certificate.
    #[must_use]
    pub fn is_invalid(&self) -> bool {
        !matches!(self, ValidityProblem::Soon(_))
    }
}

impl fmt::Display for ValidityProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ValidityProblem::Expired(day) => {
                write!(f, "the certificate expired on {day} and clients will reject it until it is renewed")
            }
            ValidityProblem::Early(day) => {
                write!(
                    f,
                    "the certificate is not valid until {day} and clients will reject it; check this machine's \
                         clock"
                )
            }
            ValidityProblem::Soon(day) => write!(f, "the certificate expires on {day}; renew it before then"),
        }
    }
}

/// Moves the leaf certificate to the front, as TLS requires. Some tools save the CA certificate first.
fn move_leaf_first(certified: &mut CertifiedKey) {
    let key = certified.key.public_key();
    let is_leaf = |certificate: &CertificateDer<'_>| {
        let parsed = ParsedCertificate::try_from(certificate);
        parsed.is_ok_and(|parsed| key.as_ref() == Some(&parsed.subject_public_key_info()))
    };
    if let Some(at) = certified.cert.iter().position(is_leaf) {
        certified.cert.swap(0, at);
    }
}

fn read(path: &Path) -> Result<Vec<u8>, String> {
    pem::read(path).map_err(|error| format!("cannot read the certificate: {error}; `syncnetctl cert` creates one"))
}

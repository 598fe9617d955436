//! Client-side verification of server certificates, with actionable errors. A client configured for TLS never falls
//! back to plaintext.

use std::error::Error as StdError;
use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, OtherError, RootCertStore, SignatureScheme, version,
};

use super::certificate::has_stable_key;
pub use super::error::TLS_ERROR_PREFIX;
pub(crate) use super::error::TlsFailure;
use super::pin::Pin;
use super::stream::MaybeTlsStream;
use super::{pem, provider};
use crate::util::address::split_port;

released_paths!(tls::trust);

/// The user's setting for how to verify servers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum TlsMode {
    /// Do not use TLS.
    #[default]
    Off,
    /// Trust the system's certificate authorities.
    System,
    /// Trust the certificate authorities in a file.
    Authorities(PathBuf),
    /// Trust a pinned public key.
    Key(Pin),
}

impl TlsMode {
    /// Parses `off`, `system` or `sha256:HEX`. Anything else is a file path.
    ///
    /// # Errors
    /// Fails if the text is empty or the fingerprint is malformed.
    pub fn parse(text: &str) -> Result<TlsMode, String> {
        match text {
            "off" => Ok(TlsMode::Off),
            "system" => Ok(TlsMode::System),
            "" => Err("the value is empty; expected system, off, sha256:HEX or a CA certificate file".to_string()),
            text => Pin::parse(text).map_or_else(|| Ok(TlsMode::Authorities(text.into())), |pin| pin.map(TlsMode::Key)),
        }
    }

    /// Returns a mode that pins the key of the given server certificate. For callers with access to the server's files.
    ///
    /// # Errors
    /// Fails if the certificate cannot be read or parsed.
    pub fn from_certificate(certificate: &Path) -> Result<TlsMode, String> {
        let read = read(certificate).and_then(|text| pem::certificates(&text));
        // Servers accept a chain in any order.
        let is_ca =
            |der: &&CertificateDer<'_>| x509_parser::parse_x509_certificate(der).is_ok_and(|(_, it)| it.is_ca());
        let pin = read.and_then(|found| {
            found.iter().min_by_key(is_ca).and_then(Pin::of).ok_or("invalid certificate".to_string())
        });
        pin.map(TlsMode::Key).map_err(|error| format!("{}: {error}", certificate.display()))
    }
}

/// Formats the mode as [`TlsMode::parse`] reads it.
impl fmt::Display for TlsMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TlsMode::Off => f.write_str("off"),
            TlsMode::System => f.write_str("system"),
            TlsMode::Authorities(file) => write!(f, "{}", file.display()),
            TlsMode::Key(pin) => write!(f, "{pin}"),
        }
    }
}

/// The TLS configuration for connections to servers.
#[derive(Clone, Debug, Default)]
pub struct TlsConnector(Option<(Arc<ClientConfig>, Arc<Verifier>)>);

impl TlsConnector {
    /// Returns the configuration for plaintext connections.
    #[must_use]
    pub fn off() -> TlsConnector {
        TlsConnector(None)
    }

    /// Builds the configuration, loading the CA certificates that `verify` requires.
    ///
    /// # Errors
    /// Fails if no usable CA certificate is found.
    pub fn new(verify: &TlsMode) -> Result<TlsConnector, String> {
        let roots = match verify {
            TlsMode::Off => return Ok(TlsConnector::off()),
            TlsMode::System => Some(system_roots()?),
            TlsMode::Authorities(file) => Some(load_roots(file).map_err(|e| format!("{}: {e}", file.display()))?),
            TlsMode::Key(_) => None,
        };
        let roots = roots.map(|roots| WebPkiServerVerifier::builder_with_provider(roots.into(), provider()).build());
        let roots = roots.transpose().map_err(|error| format!("cannot build the certificate verifier: {error}"))?;
        let builder = ClientConfig::builder_with_provider(provider()).with_protocol_versions(&[&version::TLS13]);
        let builder = builder.map_err(|error| error.to_string())?;
        let verifier = Arc::new(Verifier { mode: verify.clone(), roots, presented: Mutex::default() });
        let mut config = builder.dangerous().with_custom_certificate_verifier(verifier.clone()).with_no_client_auth();
        config.resumption = rustls::client::Resumption::disabled();
        Ok(TlsConnector(Some((Arc::new(config), verifier))))
    }

    /// Returns how a new user should verify the servers at `addresses`, judging by the last server that passed
    /// verification with this connector or a clone of it. Returns `Off` if none has.
    pub(crate) fn mode_for_new_users<'a>(&self, addresses: impl Iterator<Item = &'a str>) -> TlsMode {
        let Some((_, verifier)) = &self.0 else { return TlsMode::Off };
        let Presented { accepted: Some(leaf), intermediates } = verifier.presented().clone() else {
            return TlsMode::Off;
        };
        if verifier.mode == TlsMode::System
            || (!has_stable_key(&leaf) && system_accepts(&leaf, &intermediates, addresses))
        {
            return TlsMode::System;
        }
        Pin::of(&leaf).map_or(TlsMode::Off, TlsMode::Key)
    }

    /// Wraps a socket that is connected to `address` (`host:port`). Starts a TLS session if TLS is enabled.
    ///
    /// # Errors
    /// Fails if the host is not a valid TLS server name.
    pub fn connect<S>(&self, socket: S, address: &str) -> io::Result<MaybeTlsStream<S>> {
        let Some((config, _)) = &self.0 else { return Ok(MaybeTlsStream::plain(socket)) };
        MaybeTlsStream::client(socket, Arc::clone(config), server_name(address)?)
    }
}

fn server_name(address: &str) -> io::Result<ServerName<'static>> {
    let host = split_port(address).0.trim_matches(['[', ']']);
    ServerName::try_from(host.to_string()).map_err(|_| {
        io::Error::new(io::ErrorKind::InvalidData, format!("{TLS_ERROR_PREFIX}{host:?} is not a valid host name"))
    })
}

/// Returns whether `--tls system` would accept the certificate at one of the addresses.
fn system_accepts<'a>(
    leaf: &CertificateDer<'_>,
    intermediates: &[CertificateDer<'_>],
    addresses: impl Iterator<Item = &'a str>,
) -> bool {
    let Ok(TlsConnector(Some((_, system)))) = TlsConnector::new(&TlsMode::System) else { return false };
    let mut names = addresses.filter_map(|address| server_name(address).ok());
    names.any(|name| system.verify_server_cert(leaf, intermediates, &name, &[], UnixTime::now()).is_ok())
}

fn system_roots() -> Result<RootCertStore, String> {
    let found = rustls_native_certs::load_native_certs();
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(found.certs);
    if !roots.is_empty() {
        return Ok(roots);
    }
    let reason = found.errors.first().map_or_else(String::new, |error| format!(" ({error})"));
    Err(format!("no system CA certificates found{reason}; install ca-certificates, or specify a CA file"))
}

fn read(file: &Path) -> Result<Vec<u8>, String> {
    pem::read(file).map_err(|error| format!("cannot read the CA certificates: {error}"))
}

fn load_roots(file: &Path) -> Result<RootCertStore, String> {
    let text = read(file)?;
    let mut roots = RootCertStore::empty();
    let (_, unusable) = roots.add_parsable_certificates(pem::certificates(&text)?);
    match (roots.is_empty(), unusable) {
        (true, _) => Err("the file contains no usable certificate".to_string()),
        (false, _) => Ok(roots),
    }
}

/// Verifies a server against CAs or a pinned key. Errors include the fingerprint of the presented key.
#[derive(Debug)]
struct Verifier {
    roots: Option<Arc<WebPkiServerVerifier>>,
    mode: TlsMode,
    presented: Mutex<Presented>,
}

/// The certificates of the most recent handshakes.
#[derive(Clone, Debug, Default)]
struct Presented {
    /// The certificate of the last server that passed verification.
    accepted: Option<CertificateDer<'static>>,
    /// Not verified. They only help to find a path from `accepted` to a CA.
    intermediates: Vec<CertificateDer<'static>>,
}

impl Verifier {
    fn presented(&self) -> MutexGuard<'_, Presented> {
        self.presented.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.presented().intermediates = intermediates.iter().map(|it| it.clone().into_owned()).collect();
        let presented_pin = Pin::of(leaf);
        let reason = match &self.roots {
            Some(roots) => match roots.verify_server_cert(leaf, intermediates, name, ocsp, now) {
                Ok(verified) => return Ok(verified),
                Err(error) => describe_rejection(&error, name),
            },
            None if presented_pin.is_some_and(|pin| self.mode == TlsMode::Key(pin)) => {
                return Ok(ServerCertVerified::assertion());
            }
            None => "the server's key does not match the pinned key".to_string(),
        };
        let pin = presented_pin.map_or_else(String::new, |pin| {
            format!("; if this is the expected key, use --tls {pin} to trust it (`syncnet login` remembers it)")
        });
        Err(Error::InvalidCertificate(CertificateError::Other(OtherError(Arc::new(UntrustedServer(reason + &pin))))))
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, leaf, signed, &provider().signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        // This is the last step: the certificate is trusted, and the server now proves that it has the key.
        let valid = verify_tls13_signature(message, leaf, signed, &provider().signature_verification_algorithms)?;
        self.presented().accepted = Some(leaf.clone().into_owned());
        Ok(valid)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        provider().signature_verification_algorithms.supported_schemes()
    }
}

/// Why a server is not trusted and how to fix it.
#[derive(Debug)]
struct UntrustedServer(String);

impl fmt::Display for UntrustedServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl StdError for UntrustedServer {}

fn describe_rejection(error: &Error, name: &ServerName<'_>) -> String {
    let name = name.to_str();
    match error {
        // A different CA with the same name has a different key, which shows up as a bad signature.
        Error::InvalidCertificate(CertificateError::UnknownIssuer | CertificateError::BadSignature) => {
            "the server's certificate is not signed by a trusted CA; specify the CA with --tls FILE (ca.crt)"
                .to_string()
        }
        Error::InvalidCertificate(CertificateError::Expired | CertificateError::ExpiredContext { .. }) => {
            format!("{}, or this machine's clock is wrong", TlsFailure::Expired.summary())
        }
        Error::InvalidCertificate(CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. }) => {
            format!("{}, or this machine's clock is wrong", TlsFailure::NotYetValid.summary())
        }
        Error::InvalidCertificate(CertificateError::NotValidForNameContext { presented, .. }) => {
            let names: Vec<String> = presented.iter().map(|name| strip_name_type(name)).collect();
            format!(
                "the server's certificate is not valid for {name}, only for {}; connect using one of those names",
                names.join(", ")
            )
        }
        Error::InvalidCertificate(CertificateError::NotValidForName) => {
            format!("the server's certificate is not valid for {name}")
        }
        error => format!("the server's certificate was rejected: {error}"),
    }
}

/// Extracts `chat` from `DnsName("chat")`.
fn strip_name_type(presented: &str) -> String {
    let inner = presented.split_once('(').and_then(|(_, rest)| rest.strip_suffix(')'));
    inner.unwrap_or(presented).trim_matches('"').to_string()
}

//! Which servers a client trusts, and what it says of those that it doesn't. With TLS asked for there is no way back to plain connections.

use std::error::Error as StdError;
use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, OtherError, RootCertStore, SignatureScheme, version,
};

pub use super::error::WHY_TLS;
use super::pin::Pin;
use super::stream::Stream;
use super::{pem, provider};

/// How a client verifies servers, as people write it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Verify {
    /// Not at all: without TLS.
    #[default]
    Off,
    /// By the authorities that the system trusts.
    System,
    /// By the authorities in a file.
    Authorities(PathBuf),
    /// By its key.
    Key(Pin),
}

impl Verify {
    /// Reads `off`, `system`, `sha256:HEX`, or else the path of a file.
    ///
    /// # Errors
    /// If a key is no key.
    pub fn read(text: &str) -> Result<Verify, String> {
        match text {
            "off" => Ok(Verify::Off),
            "system" => Ok(Verify::System),
            "" => {
                Err("it is empty; give system, the FILE of an authority's certificate, sha256:HEX or off".to_string())
            }
            text => Pin::read(text).map_or_else(|| Ok(Verify::Authorities(text.into())), |pin| pin.map(Verify::Key)),
        }
    }

    /// By the key in a server's own certificate, for whoever can read that.
    ///
    /// # Errors
    /// If it can't be read.
    pub fn like(certificate: &Path) -> Result<Verify, String> {
        let read = read(certificate).and_then(|text| pem::certificates(&text));
        let pin = read.and_then(|found| found.first().and_then(Pin::of).ok_or("the certificate is broken".to_string()));
        pin.map(Verify::Key).map_err(|error| format!("{}: {error}", certificate.display()))
    }
}

/// What connections to servers are made with.
#[derive(Clone, Debug, Default)]
pub struct Trust(Option<Arc<ClientConfig>>);

impl Trust {
    /// None: without TLS.
    #[must_use]
    pub fn off() -> Trust {
        Trust(None)
    }

    /// Reads the certificates that are needed to verify servers like this.
    ///
    /// # Errors
    /// If there are none.
    pub fn new(verify: &Verify) -> Result<Trust, String> {
        let (roots, key) = match verify {
            Verify::Off => return Ok(Trust::off()),
            Verify::System => (Some(system()?), None),
            Verify::Authorities(file) => {
                (Some(authorities(file).map_err(|e| format!("{}: {e}", file.display()))?), None)
            }
            Verify::Key(pin) => (None, Some(*pin)),
        };
        let roots = roots.map(|roots| WebPkiServerVerifier::builder_with_provider(roots.into(), provider()).build());
        let roots = roots.transpose().map_err(|error| format!("no server can be verified: {error}"))?;
        let builder = ClientConfig::builder_with_provider(provider()).with_protocol_versions(&[&version::TLS13]);
        let builder = builder.map_err(|error| error.to_string())?;
        let verifier = Arc::new(Verifier { roots, key });
        let mut config = builder.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth();
        config.resumption = rustls::client::Resumption::disabled();
        Ok(Trust(Some(Arc::new(config))))
    }

    /// Makes of a socket that was connected to `host:port` what is to be spoken through.
    ///
    /// # Errors
    /// If no certificate can have that name.
    pub fn connect<S>(&self, socket: S, address: &str) -> io::Result<Stream<S>> {
        let Some(config) = &self.0 else { return Ok(Stream::plain(socket)) };
        let host = address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']']);
        let name = ServerName::try_from(host.to_string());
        let name =
            name.map_err(|_| io::Error::new(io::ErrorKind::InvalidData, format!("{WHY_TLS}{host:?} is no host name")))?;
        Stream::client(socket, Arc::clone(config), name)
    }
}

fn system() -> Result<RootCertStore, String> {
    let found = rustls_native_certs::load_native_certs();
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(found.certs);
    if !roots.is_empty() {
        return Ok(roots);
    }
    let why = found.errors.first().map_or_else(String::new, |error| format!(" ({error})"));
    Err(format!("this system trusts no certificate authority{why}; install ca-certificates, or name a file"))
}

fn read(file: &Path) -> Result<Vec<u8>, String> {
    pem::read(file).map_err(|error| format!("can't read the certificates to trust: {error}"))
}

fn authorities(file: &Path) -> Result<RootCertStore, String> {
    let text = read(file)?;
    let mut roots = RootCertStore::empty();
    let (_, unusable) = roots.add_parsable_certificates(pem::certificates(&text)?);
    match (roots.is_empty(), unusable) {
        (true, _) => Err("no certificate in it can be used".to_string()),
        (false, _) => Ok(roots),
    }
}

/// Verifies by authorities or by a key, and says what the server showed.
#[derive(Debug)]
struct Verifier {
    roots: Option<Arc<WebPkiServerVerifier>>,
    key: Option<Pin>,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let shown = Pin::of(own);
        let why = match &self.roots {
            Some(roots) => match roots.verify_server_cert(own, others, name, ocsp, now) {
                Ok(verified) => return Ok(verified),
                Err(error) => refusal(&error, name),
            },
            None if shown.is_some() && shown == self.key => return Ok(ServerCertVerified::assertion()),
            None => "the server has another key than the pinned one".to_string(),
        };
        let pin = shown.map_or_else(String::new, |pin| format!("; if this is its key, --tls {pin} trusts it"));
        Err(Error::InvalidCertificate(CertificateError::Other(OtherError(Arc::new(Distrust(why + &pin))))))
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, own, signed, &provider().signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, own, signed, &provider().signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        provider().signature_verification_algorithms.supported_schemes()
    }
}

/// Why a server isn't trusted, and what to do.
#[derive(Debug)]
struct Distrust(String);

impl fmt::Display for Distrust {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl StdError for Distrust {}

fn refusal(error: &Error, name: &ServerName<'_>) -> String {
    let name = name.to_str();
    match error {
        // Another authority of the same name has another key, and so "signs" badly.
        Error::InvalidCertificate(CertificateError::UnknownIssuer | CertificateError::BadSignature) => {
            "no authority that is trusted here has signed the server's certificate; --tls FILE names the right one (ca.crt)"
                .to_string()
        }
        Error::InvalidCertificate(CertificateError::Expired | CertificateError::ExpiredContext { .. }) => {
            "the server's certificate has expired, or this machine's clock is wrong".to_string()
        }
        Error::InvalidCertificate(CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. }) => {
            "the server's certificate isn't valid yet, or this machine's clock is wrong".to_string()
        }
        Error::InvalidCertificate(CertificateError::NotValidForNameContext { presented, .. }) => {
            let names: Vec<String> = presented.iter().map(|name| bare(name)).collect();
            format!("the server's certificate isn't for {name}, only for {}; connect to one of these", names.join(", "))
        }
        Error::InvalidCertificate(CertificateError::NotValidForName) => {
            format!("the server's certificate isn't for {name}")
        }
        error => format!("the server's certificate is refused: {error}"),
    }
}

/// `DnsName("chat")` without what stands around the name.
fn bare(presented: &str) -> String {
    let inner = presented.split_once('(').and_then(|(_, rest)| rest.strip_suffix(')'));
    inner.unwrap_or(presented).trim_matches('"').to_string()
}

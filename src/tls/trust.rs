//! How a client secures its connections. A client configured for TLS never falls back to plaintext.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, version};

use super::certificate::{has_stable_key, next_pin, validity};
pub use super::error::TLS_ERROR_PREFIX;
pub(crate) use super::error::TlsFailure;
use super::pin::Pin;
use super::stream::MaybeTlsStream;
use super::verifier::{Anchor, Owner, Presented, Verifier, read};
use super::{pem, provider};
use crate::config::Secret;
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
        pins_in(certificate).map(|(pin, _)| TlsMode::Key(pin))
    }

    fn anchor(&self) -> Result<Option<Anchor>, String> {
        match self {
            TlsMode::Off => Ok(None),
            TlsMode::System => Anchor::roots(None).map(Some),
            TlsMode::Authorities(file) => Anchor::roots(Some(file)).map(Some),
            TlsMode::Key(pin) => Ok(Some(Anchor::Pins(vec![*pin].into()))),
        }
    }
}

/// Returns the pin of a server certificate's key, and that of the next key if the certificate announces one.
pub(crate) fn pins_in(certificate: &Path) -> Result<(Pin, Option<Pin>), String> {
    let pins = read(certificate).and_then(|text| pem::certificates(&text)).and_then(|chain| {
        leaf_of(&chain).and_then(|leaf| Some((Pin::of(leaf)?, next_pin(leaf)))).ok_or("invalid certificate".to_string())
    });
    pins.map_err(|error| format!("{}: {error}", certificate.display()))
}

/// Servers accept a chain in any order.
fn leaf_of<'a>(chain: &'a [CertificateDer<'static>]) -> Option<&'a CertificateDer<'static>> {
    chain.iter().min_by_key(|der| x509_parser::parse_x509_certificate(der).is_ok_and(|(_, it)| it.is_ca()))
}

/// Returns whether the system's CAs have issued a server certificate for one of the addresses. Such a CA may certify another
/// key for each server and at each renewal. Whether the certificate has expired does not matter.
pub(crate) fn is_from_public_ca<'a>(certificate: &Path, addresses: impl Iterator<Item = &'a str>) -> bool {
    let chain = read(certificate).and_then(|text| pem::certificates(&text)).unwrap_or_default();
    let Some((leaf, (from, _))) = leaf_of(&chain).and_then(|leaf| Some((leaf, validity(leaf)?))) else { return false };
    let issued = UnixTime::since_unix_epoch(Duration::from_secs(from.unsigned_abs()));
    let intermediates: Vec<_> = chain.iter().filter(|it| *it != leaf).cloned().collect();
    !has_stable_key(leaf) && system_accepts((leaf, &intermediates), addresses, issued)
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

/// What a server must prove, besides the user's own TLS setting, before it gets a cluster's credential.
#[derive(Clone, Debug)]
pub(crate) struct ClusterIdentity {
    /// How the servers were verified at the login.
    pub tls: TlsMode,
    pub addresses: Vec<String>,
    /// The error for a server of another cluster.
    pub mismatch: String,
}

/// What a client needs to authenticate over the operator channel instead of with a key.
#[derive(Debug)]
pub(crate) struct OperatorSecrets {
    pub cluster: String,
    pub secrets: Vec<Secret>,
    /// The addresses at which a server that is too old for the channel may get the operator key. `None` means any, because
    /// TLS verifies the configured certificate.
    pub key_addresses: Option<Vec<String>>,
    /// Why a server has rejected the channel, if one has.
    pub rejection: OnceLock<String>,
}

/// The TLS configuration for connections to servers.
#[derive(Clone, Debug, Default)]
pub struct TlsConnector {
    tls: Option<(Arc<ClientConfig>, Arc<Verifier>)>,
    is_system: bool,
    pub(crate) operator: Option<Arc<OperatorSecrets>>,
    /// Whether the caller's timeout is only a default, which a slow link may extend.
    pub(crate) has_default_timeout: bool,
    /// The configured address of this machine's server, and where it listens. They differ behind NAT.
    pub(crate) own_server: Option<Arc<(String, std::net::SocketAddr)>>,
}

impl TlsConnector {
    /// Returns the configuration for plaintext connections.
    #[must_use]
    pub fn off() -> TlsConnector {
        TlsConnector::default()
    }

    /// Builds the configuration, loading the CA certificates that `verify` requires.
    ///
    /// # Errors
    /// Fails if no usable CA certificate is found.
    pub fn new(verify: &TlsMode) -> Result<TlsConnector, String> {
        TlsConnector::restricted_to((verify, false), None)
    }

    /// Like [`TlsConnector::new`], but the handshake also fails with every server that is not of the given cluster.
    /// With `adds_system`, the system's CAs can vouch for a server that lacks the pinned key.
    pub(crate) fn restricted_to(
        (verify, adds_system): (&TlsMode, bool),
        cluster: Option<&ClusterIdentity>,
    ) -> Result<TlsConnector, String> {
        let Some(anchor) = verify.anchor()? else { return Ok(TlsConnector::off()) };
        let alternative =
            (adds_system && matches!(verify, TlsMode::Key(_))).then(|| Anchor::roots(None)).transpose()?;
        let mut owner = None;
        if let Some(ClusterIdentity { tls, addresses, mismatch }) = cluster {
            let names = addresses.iter().filter_map(|address| server_name(address).ok()).collect();
            owner = tls.anchor()?.map(|anchor| Owner { anchor, names, mismatch: mismatch.clone() });
        }
        let builder = ClientConfig::builder_with_provider(provider()).with_protocol_versions(&[&version::TLS13]);
        let builder = builder.map_err(|error| error.to_string())?;
        let verifier = Arc::new(Verifier { anchor, alternative, owner, presented: Mutex::default() });
        let mut config = builder.dangerous().with_custom_certificate_verifier(verifier.clone()).with_no_client_auth();
        config.resumption = rustls::client::Resumption::disabled();
        Ok(TlsConnector {
            tls: Some((Arc::new(config), verifier)),
            is_system: *verify == TlsMode::System,
            ..TlsConnector::default()
        })
    }

    pub(crate) fn is_tls(&self) -> bool {
        self.tls.is_some()
    }

    /// Makes this connector and its clones accept the key `next` too, if they have pinned `current`.
    pub(crate) fn add_next_pin(&self, current: Pin, next: Pin) {
        if let Some((_, verifier)) = &self.tls {
            verifier.anchor.add_next_pin(current, next);
            verifier.owner.iter().for_each(|owner| owner.anchor.add_next_pin(current, next));
        }
    }

    /// Returns how a new user should verify the servers at `addresses`, judging by the last server that passed
    /// verification with this connector or a clone of it. Returns `Off` if none has.
    pub(crate) fn mode_for_new_users<'a>(&self, addresses: impl Iterator<Item = &'a str>) -> TlsMode {
        let Some((_, verifier)) = &self.tls else { return TlsMode::Off };
        let Presented { accepted: Some(leaf), intermediates } = verifier.presented().clone() else {
            return TlsMode::Off;
        };
        if self.is_system
            || (!has_stable_key(&leaf) && system_accepts((&leaf, &intermediates), addresses, UnixTime::now()))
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
        let Some((config, _)) = &self.tls else { return Ok(MaybeTlsStream::plain(socket)) };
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
    chain: (&CertificateDer<'_>, &[CertificateDer<'_>]),
    addresses: impl Iterator<Item = &'a str>,
    now: UnixTime,
) -> bool {
    let Ok(system) = Anchor::roots(None) else { return false };
    let mut names = addresses.filter_map(|address| server_name(address).ok());
    names.any(|name| system.check(chain, &name, now).is_ok())
}

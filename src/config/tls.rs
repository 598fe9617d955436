//! The section `[tls]`: with which certificate the servers answer clients, and who may speak to them without TLS.

use std::net::IpAddr;
use std::ops::Range;
use std::path::PathBuf;

use serde::Deserialize;
use toml::Spanned;

use super::{ServerConfig, is_loopback};
use crate::talk::Auth;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TlsConfig {
    /// `None`: the servers can't speak TLS.
    pub files: Option<TlsFiles>,
    pub plain: PlainFrom,
}

/// Where the servers' certificate is, and its private key, both in PEM.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TlsFiles {
    pub certificate: PathBuf,
    pub key: PathBuf,
}

/// From where clients may speak without TLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PlainFrom {
    Anywhere,
    /// From the server's own machine.
    Loopback,
}

impl PlainFrom {
    #[must_use]
    pub fn allows(self, client: IpAddr) -> bool {
        self == PlainFrom::Anywhere || client.to_canonical().is_loopback()
    }
}

/// Who may speak without TLS if the configuration doesn't say: everybody, as before there was TLS, unless passwords and keys are asked for.
fn plain_by_default(auth: Auth) -> PlainFrom {
    if auth == Auth::Open { PlainFrom::Anywhere } else { PlainFrom::Loopback }
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct WrittenTls {
    certificate_file: Option<Spanned<PathBuf>>,
    key_file: Option<Spanned<PathBuf>>,
    plain: Option<PlainFrom>,
}

impl WrittenTls {
    /// `beside` is where a path leads. An error names its place in the text.
    pub(super) fn check(
        self,
        auth: Auth,
        beside: impl Fn(PathBuf) -> PathBuf,
    ) -> Result<TlsConfig, (Range<usize>, String)> {
        let alone = |is: &str, file: &Spanned<PathBuf>, missing: &str| {
            let text = format!(
                "{is} needs {missing}: a certificate and its private key belong together; make both with \
                                `syncnetctl cert`"
            );
            Err((file.span(), text))
        };
        let files = match (self.certificate_file, self.key_file) {
            (Some(certificate), Some(key)) => {
                Some(TlsFiles { certificate: beside(certificate.into_inner()), key: beside(key.into_inner()) })
            }
            (None, None) => None,
            (Some(certificate), None) => return alone("certificate_file", &certificate, "key_file"),
            (None, Some(key)) => return alone("key_file", &key, "certificate_file"),
        };
        Ok(TlsConfig { files, plain: self.plain.unwrap_or_else(|| plain_by_default(auth)) })
    }
}

impl Default for TlsConfig {
    fn default() -> TlsConfig {
        TlsConfig { files: None, plain: PlainFrom::Anywhere }
    }
}

impl TlsConfig {
    /// A warning where other machines reach the servers, and what is said can be read on the way, or nobody may say anything.
    #[must_use]
    pub fn warning(&self, servers: &[ServerConfig]) -> Option<String> {
        let address = |server: &ServerConfig| server.listen.clone().unwrap_or_else(|| server.host.clone());
        let open = servers.iter().find(|server| !is_loopback(&address(server)))?;
        if self.files.is_some() {
            return None;
        }
        let text = match self.plain {
            PlainFrom::Anywhere => "what clients say there can be read on the way",
            PlainFrom::Loopback => "clients of other machines can't connect, unless plain = \"anywhere\"",
        };
        Some(format!(
            "{} is open to other machines at {} without TLS: {text}; make a certificate with `syncnetctl cert`, and name it in [tls]",
            open.id,
            address(open)
        ))
    }
}

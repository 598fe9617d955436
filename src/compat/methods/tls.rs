//! Backward-compatible aliases for renamed methods, associated constants and unit variants in `tls`.

use std::io;
use std::path::Path;
use std::sync::Arc;

use crate::tls::identity::{TlsIdentity, ValidityProblem};
use crate::tls::pin::Pin;
use crate::tls::stream::MaybeTlsStream;
use crate::tls::trust::TlsMode;

#[doc(hidden)]
impl TlsIdentity {
    pub fn trouble(&self, now: jiff::Timestamp) -> Option<ValidityProblem> {
        self.validity_problem(now)
    }
}

#[doc(hidden)]
impl ValidityProblem {
    pub fn is_now(&self) -> bool {
        self.is_invalid()
    }
}

#[doc(hidden)]
impl Pin {
    pub fn read(text: &str) -> Option<Result<Pin, String>> {
        Self::parse(text)
    }
}

#[doc(hidden)]
impl TlsMode {
    pub fn read(text: &str) -> Result<TlsMode, String> {
        Self::parse(text)
    }

    pub fn like(certificate: &Path) -> Result<TlsMode, String> {
        Self::from_certificate(certificate)
    }
}

#[doc(hidden)]
impl<S> MaybeTlsStream<S> {
    pub fn begin(&mut self, config: Arc<rustls::ServerConfig>) -> io::Result<()> {
        self.accept_tls(config)
    }

    pub fn is_shaking(&self) -> bool {
        self.is_handshaking()
    }

    pub fn holds(&self) -> bool {
        self.has_buffered_output()
    }
}

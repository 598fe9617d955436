//! What the certificate worker prepares for client connections.

use std::sync::Arc;

use crate::config::PlainFrom;

/// The TLS settings for client connections.
#[derive(Clone, Debug)]
pub struct TlsSettings {
    /// The TLS server configuration. `None` if TLS is disabled.
    pub identity: Option<Arc<rustls::ServerConfig>>,
    pub plain: PlainFrom,
}

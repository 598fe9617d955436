//! TLS 1.3 between clients and servers, with `rustls`: certificates and keys as people save them, whom a client trusts, and a
//! connection that looks like its socket. No other room names `rustls`' connections. Calls the ground floor.
//!
//! [`stream`] is the connection of both sides. [`identity`] is what a server shows, read with [`pem`]; [`trust`] is what a client makes of
//! it; [`pin`] names a key. [`issue`] makes certificates.

mod error;
pub mod identity;
pub mod issue;
mod pem;
pub mod pin;
pub mod stream;
pub mod trust;

#[cfg(test)]
pub(crate) mod tests;

use std::sync::Arc;

use rustls::crypto::{CryptoProvider, ring};

/// What encrypts: `ring`, which builds with a C compiler alone. It has no key exchange against quantum computers, for which `rustls` calls it
/// deprecated; another provider is a feature in `Cargo.toml` and this line.
#[allow(deprecated)]
fn provider() -> Arc<CryptoProvider> {
    // The default prefers P-384, which costs both sides 2 ms a connection. Every client knows one of these, and nobody can make a server work
    // with another.
    let kx_groups = vec![ring::kx_group::X25519, ring::kx_group::SECP256R1];
    Arc::new(CryptoProvider { kx_groups, ..ring::default_provider() })
}

//! TLS between clients and servers, based on `rustls`: version 1.3, and on the HTTP port also 1.2. No other module uses
//! `rustls` connections directly. Depends only on the configuration and basic utilities.
//!
//! [`stream`] wraps a client's socket, or with `server_session` a server's. [`identity`] loads the server's certificate,
//! using `pem` to parse it. [`trust`] verifies the certificate on the client, and [`pin`] identifies a key by its
//! fingerprint. [`issue`] creates certificates.

mod browser_ca;
mod certificate;
mod error;
pub mod identity;
pub mod issue;
mod pem;
pub mod pin;
mod server_session;
pub mod stream;
pub mod trust;
mod verifier;

#[cfg(test)]
pub(crate) mod tests;

pub(crate) use verifier::read_ca_certificates;

use std::sync::Arc;

use rustls::crypto::{CryptoProvider, ring};

/// Returns the crypto provider. We use `ring` because it needs only a C compiler to build, although `rustls` deprecates
/// it for lacking post-quantum key exchange. To switch providers, change the feature in `Cargo.toml` and this function.
#[allow(deprecated)]
fn provider() -> Arc<CryptoProvider> {
    // The default list prefers P-384, which costs each side 2 ms per connection. Offer only two fast groups, so that a
    // client cannot force the server to use a slower one. Every client supports at least one of the two.
    let kx_groups = vec![ring::kx_group::X25519, ring::kx_group::SECP256R1];
    Arc::new(CryptoProvider { kx_groups, ..ring::default_provider() })
}

/// Returns the provider for requests to other services, which may support only P-384.
#[allow(deprecated)]
pub(crate) fn outgoing_provider() -> Arc<CryptoProvider> {
    let mut provider = CryptoProvider::clone(&provider());
    provider.kx_groups.push(ring::kx_group::SECP384R1);
    Arc::new(provider)
}

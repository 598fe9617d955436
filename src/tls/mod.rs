//! TLS 1.3 between clients and servers, based on `rustls`. No other module uses `rustls` connections directly. Depends
//! only on the configuration and basic utilities.
//!
//! [`stream`] wraps a socket on either side. [`identity`] loads the server's certificate, parsed by `pem`. [`trust`]
//! verifies it on the client, and [`pin`] identifies a key by its fingerprint. [`issue`] creates certificates.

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

/// Returns the crypto provider. `ring` needs only a C compiler to build. `rustls` deprecates it because it has no
/// post-quantum key exchange. To switch providers, change the feature in `Cargo.toml` and this function.
#[allow(deprecated)]
fn provider() -> Arc<CryptoProvider> {
    // The default prefers P-384, which costs each side 2 ms per connection. Every client supports one of these groups,
    // and none can force the server to use a slower one.
    let kx_groups = vec![ring::kx_group::X25519, ring::kx_group::SECP256R1];
    Arc::new(CryptoProvider { kx_groups, ..ring::default_provider() })
}

//! Authentication with the cluster secret, using HMAC-SHA-256 (RFC 2104), and hashing of client credentials.

use hmac::{Hmac, KeyInit, Mac};
use sha2::{Digest, Sha256};

use crate::chat::command::{KeyId, SecretHash};
use crate::config::Secret;

/// The size of an untruncated MAC.
pub const PROOF_BYTES: usize = 32;

/// A side of a peer link. Each side uses its own MAC label, which prevents reflection attacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkSide {
    /// The server that initiated the connection.
    Caller,
    /// The server that accepted the connection.
    Called,
}

fn mac(secret: &Secret, parts: &[&[u8]]) -> Option<Hmac<Sha256>> {
    // HMAC accepts keys of any length, so this cannot fail. The `Result` is required by the trait.
    let mut mac = Hmac::<Sha256>::new_from_slice(&secret.0).ok()?;
    for part in parts {
        mac.update(&(part.len() as u64).to_le_bytes());
        mac.update(part);
    }
    Some(mac)
}

/// Computes the MAC of `parts`. Each part is prefixed with its length, so bytes cannot be moved between parts.
#[must_use]
pub fn prove(secret: &Secret, parts: &[&[u8]]) -> [u8; PROOF_BYTES] {
    mac(secret, parts).map_or([0; PROOF_BYTES], |mac| mac.finalize().into_bytes().into())
}

/// Verifies, in constant time, that `proof` is the MAC of `parts`. `proof` may be truncated, but must be at least 16
/// bytes long.
#[must_use]
pub fn verify(secret: &Secret, parts: &[&[u8]], proof: &[u8]) -> bool {
    proof.len() >= 16 && mac(secret, parts).is_some_and(|mac| mac.verify_truncated_left(proof).is_ok())
}

/// Computes one side's MAC over the bodies of both hello messages.
#[must_use]
pub fn link_proof(secret: &Secret, side: LinkSide, caller_hello: &[u8], called_hello: &[u8]) -> [u8; PROOF_BYTES] {
    prove(secret, &[label(side), caller_hello, called_hello])
}

/// Verifies one side's MAC over the bodies of both hello messages.
#[must_use]
pub fn verify_link(secret: &Secret, side: LinkSide, caller_hello: &[u8], called_hello: &[u8], proof: &[u8]) -> bool {
    proof.len() == PROOF_BYTES && verify(secret, &[label(side), caller_hello, called_hello], proof)
}

/// Derives the pre-shared key for a link's Noise handshake from the secret.
#[must_use]
pub fn link_key(secret: &Secret) -> [u8; PROOF_BYTES] {
    prove(secret, &[b"syncnet link key"])
}

/// Derives a value by which linked servers compare their secrets.
pub(crate) fn secret_fingerprint(secret: &Secret) -> [u8; 8] {
    let proof = prove(secret, &[b"syncnet secret fingerprint"]);
    std::array::from_fn(|at| proof[at])
}

fn label(side: LinkSide) -> &'static [u8] {
    match side {
        LinkSide::Caller => b"syncnet link caller",
        LinkSide::Called => b"syncnet link called",
    }
}

fn hash16(label: &[u8], bytes: &[u8]) -> [u8; 16] {
    let mut hash = Sha256::new();
    hash.update(label);
    hash.update(bytes);
    let digest = hash.finalize();
    let mut truncated = [0; 16];
    truncated.copy_from_slice(&digest[..16]);
    truncated
}

/// Derives the operator key from the cluster secret. If the cluster has no secret, any local user can derive the key.
#[must_use]
pub fn operator_key(cluster: &str, secret: Option<&Secret>) -> [u8; PROOF_BYTES] {
    let none = Secret(Vec::new());
    prove(secret.unwrap_or(&none), &[b"syncnet operator", cluster.as_bytes()])
}

/// Returns whether `key` is the operator key for one of the secrets.
#[must_use]
pub fn is_operator(cluster: &str, secrets: &[Secret], key: &[u8; PROOF_BYTES]) -> bool {
    let presented = key_id(key);
    // Compare hashes so that the timing reveals nothing about the key.
    let matches_secret = |secret: Option<&Secret>| key_id(&operator_key(cluster, secret)) == presented;
    if secrets.is_empty() { matches_secret(None) } else { secrets.iter().any(|secret| matches_secret(Some(secret))) }
}

/// Returns the id under which an invitation code is stored. Users type the code, so case, spaces and dashes are
/// ignored.
#[must_use]
pub fn invitation_id(code: &str) -> KeyId {
    let normalized: String = code.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_uppercase()).collect();
    KeyId(hash16(b"syncnet invitation", normalized.as_bytes()))
}

/// Returns the id under which a client's key is stored. The key itself never leaves the protocol layer.
#[must_use]
pub fn key_id(key: &[u8; 32]) -> KeyId {
    KeyId(hash16(b"syncnet key", key))
}

/// Hashes a session secret. The log stores only this hash.
#[must_use]
pub fn secret_hash(secret: &[u8; 16]) -> SecretHash {
    SecretHash(hash16(b"syncnet session", secret))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn link_proof_is_bound_to_side_hellos_and_secret() {
        let secret = Secret(vec![7; 32]);
        let proof = link_proof(&secret, LinkSide::Caller, b"a", b"b");
        assert!(verify_link(&secret, LinkSide::Caller, b"a", b"b", &proof));
        assert!(!verify_link(&secret, LinkSide::Called, b"a", b"b", &proof));
        assert!(!verify_link(&secret, LinkSide::Caller, b"ab", b"", &proof));
        assert!(!verify_link(&Secret(vec![8; 32]), LinkSide::Caller, b"a", b"b", &proof));
        assert!(!verify_link(&secret, LinkSide::Caller, b"a", b"b", &proof[..16]));
        assert!(!verify_link(&secret, LinkSide::Caller, b"a", b"b", &[]));
    }

    #[test]
    fn key_id_is_deterministic_and_depends_on_the_key() {
        // Key ids are stored in the log, so the derivation must never change. The expected value is the first half of
        // `(printf 'syncnet key'; head -c 32 /dev/zero) | sha256sum`.
        assert_eq!(hex::encode(key_id(&[0; 32]).0), "f3172174118cb5f814b0c8a26f8c5cff");
        assert_ne!(key_id(&[0; 32]).0, key_id(&[1; 32]).0);
    }
}

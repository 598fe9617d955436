//! Verifies the signatures of ID tokens. `jsonwebtoken` parses tokens and keys, and `ring` does the cryptography. That crate's
//! own verification needs a backend for the whole process, which a program that embeds this library may have chosen already.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::jwk::{Jwk, PublicKeyUse};
use jsonwebtoken::{Algorithm, AlgorithmFamily, DecodingKey, DecodingKeyKind};
use ring::signature::{self, RsaPublicKeyComponents, UnparsedPublicKey, VerificationAlgorithm};
use serde::Deserialize;
use serde_json::Value;

use super::claims::Claims;
use super::failure;
use crate::node::interface::ProviderError;

/// The provider's public keys for signatures, each with its id.
pub(crate) struct KeySet(Vec<(Option<String>, DecodingKey)>);

impl KeySet {
    /// Skips keys of other kinds, such as those for encryption.
    pub fn parse(document: &Value) -> Result<KeySet, ProviderError> {
        let usable = |value| {
            let jwk = Jwk::deserialize(value).ok()?;
            let key = DecodingKey::from_jwk(&jwk).ok().filter(|key| key.family() != AlgorithmFamily::Hmac)?;
            matches!(jwk.common.public_key_use, None | Some(PublicKeyUse::Signature))
                .then_some((jwk.common.key_id, key))
        };
        let keys = Vec::from_iter(document["keys"].as_array().into_iter().flatten().filter_map(usable));
        if keys.is_empty() {
            Err(failure("the provider's key set has no public key for signatures"))
        } else {
            Ok(KeySet(keys))
        }
    }

    /// Returns the claims of a token that one of the keys has signed.
    pub fn verify(&self, token: &str) -> Result<Claims, ProviderError> {
        let unsupported = || {
            failure("the ID token has no supported signature; have the provider sign it with RS256, without encryption")
        };
        let parsed = jsonwebtoken::dangerous::insecure_decode::<Claims>(token).map_err(|_| unsupported())?;
        let (header, (message, signature)) = (parsed.header, token.rsplit_once('.').ok_or_else(unsupported)?);
        if header.crit.is_some() || header.alg.family() == AlgorithmFamily::Hmac {
            return Err(unsupported());
        }
        let signature = URL_SAFE_NO_PAD.decode(signature).map_err(|_| unsupported())?;
        let mut keys = self.0.iter().filter(|(id, _)| header.kid.is_none() || *id == header.kid);
        if keys.any(|(_, key)| has_signed(key, header.alg, message.as_bytes(), &signature)) {
            Ok(parsed.claims)
        } else {
            Err(failure("the signature of the ID token matches none of the provider's keys"))
        }
    }
}

fn has_signed(key: &DecodingKey, algorithm: Algorithm, message: &[u8], signed: &[u8]) -> bool {
    match key.kind() {
        _ if key.family() != algorithm.family() => false,
        DecodingKeyKind::RsaModulusExponent { n, e } => {
            let parameters = match algorithm {
                Algorithm::RS256 => &signature::RSA_PKCS1_2048_8192_SHA256,
                Algorithm::RS384 => &signature::RSA_PKCS1_2048_8192_SHA384,
                Algorithm::RS512 => &signature::RSA_PKCS1_2048_8192_SHA512,
                Algorithm::PS256 => &signature::RSA_PSS_2048_8192_SHA256,
                Algorithm::PS384 => &signature::RSA_PSS_2048_8192_SHA384,
                Algorithm::PS512 => &signature::RSA_PSS_2048_8192_SHA512,
                _ => return false,
            };
            // Some providers encode the modulus with a sign byte.
            let key = RsaPublicKeyComponents { n: n.trim_prefix(&[0]), e: e.as_slice() };
            key.verify(parameters, message, signed).is_ok()
        }
        DecodingKeyKind::SecretOrDer(point) => {
            let algorithm: &dyn VerificationAlgorithm = match algorithm {
                Algorithm::ES256 => &signature::ECDSA_P256_SHA256_FIXED,
                Algorithm::ES384 => &signature::ECDSA_P384_SHA384_FIXED,
                Algorithm::EdDSA => &signature::ED25519,
                _ => return false,
            };
            UnparsedPublicKey::new(algorithm, point).verify(message, signed).is_ok()
        }
    }
}

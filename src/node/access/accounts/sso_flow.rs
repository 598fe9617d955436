//! Derives the `state`, the `nonce` and the PKCE verifier of a login from its future key. No server stores them, so any can
//! finish a login. The derivation uses the cluster's secrets, so the `state` of a link also proves that a server has verified
//! the account's password. A link that waits for its confirmation is likewise kept only by the client, with a signature.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit, Mac};
use serde::{Deserialize, Serialize};
use sha2::Sha256;

use super::Rejection;
use super::validation::secret_of;
use crate::chat::command::KeyId;
use crate::config::{OidcConfig, Secret};
use crate::limits;
use crate::model::{AuthMode, ErrorCode, KeySecret, SecretString};
use crate::node::View;
use crate::node::interface::{Flow, ProviderUser};
use crate::protocol::wire;
use crate::types::AccountId;

/// The account that a login links, with the generation of its password.
pub(super) type LinkTarget = Option<(AccountId, u32)>;

/// A future login key, and a configured address of the web UI.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct FlowStart {
    key: KeySecret,
    base: String,
}

impl FlowStart {
    pub fn new(view: &View, key: &SecretString, base: String) -> Result<FlowStart, Rejection> {
        provider_of(view)?;
        let remedy = match &view.config.redirect_urls()[..] {
            urls if urls.contains(&base) => return Ok(FlowStart { key: secret_of(key)?, base }),
            [first, ..] => format!("open {first}, or have an operator add it to names or public_url in [http]"),
            [] => "an operator must set up [tls], or an https address as public_url in [http]".to_string(),
        };
        Err(Rejection(ErrorCode::SsoFailed, format!("the redirect address {base:?} is not configured; {remedy}")))
    }

    pub fn derive(&self, view: &View, link: LinkTarget) -> Result<Flow, Rejection> {
        Ok(self.flow(&self.mac(view, view.config.secrets.first(), link)?, link))
    }

    /// Returns the flow that has this `state`. During a rotation, another server may have used the second secret.
    pub fn recognize(&self, view: &View, link: LinkTarget, state: &str) -> Result<Flow, Rejection> {
        let state = hex::decode(state).unwrap_or_default();
        for secret in [view.config.secrets.first(), view.config.secrets.last()] {
            let mac = self.mac(view, secret, link)?;
            if mac.clone().chain_update("state").verify_slice(&state).is_ok() {
                return Ok(self.flow(&mac, link));
            }
        }
        Err(ErrorCode::SsoExpired.into())
    }

    fn mac(&self, view: &View, secret: Option<&Secret>, link: LinkTarget) -> Result<Hmac<Sha256>, Rejection> {
        keyed_hash(view, secret, "syncnet sso", &(&self.base, link, self.key))
    }

    fn flow(&self, mac: &Hmac<Sha256>, link: LinkTarget) -> Flow {
        let [state, nonce, verifier] = ["state", "nonce", "verifier"]
            .map(|label| hex::encode(mac.clone().chain_update(label).finalize().into_bytes()));
        Flow {
            redirect: self.base.clone(),
            state,
            nonce,
            verifier: SecretString(verifier),
            needs_fresh_login: link.is_some(),
        }
    }
}

/// A link for which a server has verified both the account's password and the provider's user.
#[derive(Serialize, Deserialize)]
pub(super) struct OfferedLink {
    pub account: AccountId,
    pub generation: u32,
    pub user: ProviderUser,
    /// Unix time in milliseconds.
    pub offered_ms: u64,
}

impl OfferedLink {
    const PURPOSE: &str = "syncnet link offer";

    /// Returns the text with which only the holder of the future login `key` can confirm the link.
    pub fn sign(&self, view: &View, key: KeyId) -> Result<String, Rejection> {
        let mut bytes = Vec::new();
        wire::encode(self, &mut bytes);
        let mac = keyed_hash(view, view.config.secrets.first(), OfferedLink::PURPOSE, &(key, &bytes))?;
        Ok([&bytes[..], &mac.finalize().into_bytes()].map(|part| URL_SAFE_NO_PAD.encode(part)).join("."))
    }

    pub fn verify(view: &View, key: KeyId, text: &str) -> Result<OfferedLink, Rejection> {
        let (bytes, signature) = text.split_once('.').unwrap_or_default();
        let [bytes, signature] = [bytes, signature].map(|part| URL_SAFE_NO_PAD.decode(part).unwrap_or_default());
        for secret in [view.config.secrets.first(), view.config.secrets.last()] {
            if keyed_hash(view, secret, OfferedLink::PURPOSE, &(key, &bytes))?.verify_slice(&signature).is_ok()
                && let Ok(link) = wire::decode::<OfferedLink, { limits::AUTHORIZATION_CODE_BYTES_MAX }>(&bytes, "offer")
                && view.now.wall_ms.abs_diff(link.offered_ms) < limits::LINK_OFFER_LIFETIME.as_ms()
            {
                return Ok(link);
            }
        }
        Err(ErrorCode::SsoExpired.into())
    }
}

fn keyed_hash(
    view: &View,
    secret: Option<&Secret>,
    purpose: &str,
    value: &impl Serialize,
) -> Result<Hmac<Sha256>, Rejection> {
    let (oidc, mut input) = (provider_of(view)?, Vec::new());
    wire::encode(&(purpose, &view.config.name, &oidc.issuer, &oidc.client_id, value), &mut input);
    // A cluster on one machine may have no secret of its own.
    let mac = Hmac::new_from_slice(&secret.unwrap_or(&oidc.client_secret).0).map_err(|_| ErrorCode::SsoFailed)?;
    Ok(Mac::chain_update(mac, input))
}

pub(super) fn provider_of(view: &View) -> Result<&OidcConfig, Rejection> {
    let text = match view.config.oidc() {
        Some(oidc) if view.auth() == AuthMode::Closed => return Ok(oidc),
        Some(_) => "single sign-on needs a closed cluster; run `syncnetctl config set chat.auth closed`",
        None => {
            "this server has no [oidc] section; add it to its file and reload, or see its log for a rejected reload"
        }
    };
    Err(Rejection(ErrorCode::SsoFailed, text.to_string()))
}

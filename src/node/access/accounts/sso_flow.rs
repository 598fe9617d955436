//! Derives the `state`, the `nonce` and the PKCE verifier of a login from its future key. No server stores them, so any can
//! finish a login. The derivation uses the cluster's secrets, so the `state` of a link also proves that a server has verified
//! the account's password.

use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

use super::Rejection;
use super::validation::secret_of;
use crate::config::{OidcConfig, Secret};
use crate::model::{AuthMode, ErrorCode, KeySecret, SecretString};
use crate::node::View;
use crate::node::interface::Flow;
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
        Ok(self.flow(&self.mac(view, view.config.secrets.first(), link)?))
    }

    /// Returns the flow that has this `state`. During a rotation, another server may have used the second secret.
    pub fn recognize(&self, view: &View, link: LinkTarget, state: &str) -> Result<Flow, Rejection> {
        let state = hex::decode(state).unwrap_or_default();
        for secret in [view.config.secrets.first(), view.config.secrets.last()] {
            let mac = self.mac(view, secret, link)?;
            if mac.clone().chain_update("state").verify_slice(&state).is_ok() {
                return Ok(self.flow(&mac));
            }
        }
        Err(ErrorCode::SsoExpired.into())
    }

    fn mac(&self, view: &View, secret: Option<&Secret>, link: LinkTarget) -> Result<Hmac<Sha256>, Rejection> {
        let (oidc, mut input) = (provider_of(view)?, Vec::new());
        let context = ("syncnet sso", &view.config.name, &oidc.issuer, &oidc.client_id);
        wire::encode(&(context, &self.base, link, self.key), &mut input);
        // A cluster on one machine may have no secret of its own.
        let mac = Hmac::new_from_slice(&secret.unwrap_or(&oidc.client_secret).0).map_err(|_| ErrorCode::SsoFailed)?;
        Ok(Mac::chain_update(mac, input))
    }

    fn flow(&self, mac: &Hmac<Sha256>) -> Flow {
        let [state, nonce, verifier] = ["state", "nonce", "verifier"]
            .map(|label| hex::encode(mac.clone().chain_update(label).finalize().into_bytes()));
        Flow { redirect: self.base.clone(), state, nonce, verifier: SecretString(verifier) }
    }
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

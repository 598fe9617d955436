//! The authorization code flow of OpenID Connect, with PKCE. The provider's tokens are used once and never stored.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use serde::Deserialize;
use sha2::{Digest, Sha256};

use super::claims::{Claims, check_issuer};
use super::signature::KeySet;
use super::transport::{Call, Reply, check_https};
use super::{JobClock, failure, misconfigured, quote, unavailable};
use crate::config::{Config, OidcConfig};
use crate::limits;
use crate::model::ErrorCode;
use crate::node::interface::{Flow, ProviderError, ProviderUser};
use crate::server::workers::http_client::HttpClient;
use crate::types::Span;

/// The discovery document.
#[derive(Deserialize)]
pub(super) struct Endpoints {
    issuer: String,
    authorization_endpoint: String,
    token_endpoint: String,
    jwks_uri: String,
    userinfo_endpoint: Option<String>,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
    authorization_response_iss_parameter_supported: Option<bool>,
}

#[derive(Deserialize)]
struct Tokens {
    id_token: String,
    access_token: String,
}

type Fetched<T> = Result<Arc<T>, ProviderError>;

/// The last result of a fetch, with its time.
struct Cache<T>(Mutex<Option<(Instant, Fetched<T>)>>);

impl<T> Cache<T> {
    /// A failure is kept briefly, so that the logins that have waited for it fail at once.
    fn get(&self, max_age: Span, fetch: impl FnOnce() -> Result<T, ProviderError>) -> Fetched<T> {
        let mut cached = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        cached.take_if(|(at, result)| {
            let max_age = if result.is_ok() { max_age } else { max_age.min(limits::PROVIDER_REFRESH_INTERVAL) };
            at.elapsed() >= Duration::from_micros(max_age.0)
        });
        let (_, result) = cached.get_or_insert_with(|| {
            let result = fetch().map(Arc::new);
            (Instant::now(), result)
        });
        result.clone()
    }
}

pub(super) struct Provider {
    pub config: OidcConfig,
    pub http: HttpClient,
    endpoints: Cache<Endpoints>,
    keys: Cache<KeySet>,
}

impl Provider {
    pub fn of(config: &Config) -> Option<Provider> {
        let (proxy, config) = (config.delivery().proxy.clone(), config.oidc()?.clone());
        let http = HttpClient::new(proxy, config.ca_certificates.clone(), limits::PROVIDER_TIMEOUT);
        Some(Provider { config, http, endpoints: Cache(None.into()), keys: Cache(None.into()) })
    }

    pub fn endpoints(&self, max_age: Span) -> Fetched<Endpoints> {
        let issuer = &self.config.issuer;
        self.endpoints.get(max_age, || {
            let url = format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'));
            let found: Endpoints = Call::get("discovery endpoint", &url)
                .send(&self.http)?
                .json()
                .map_err(|error| misconfigured(format!("{}; check issuer = {issuer:?} in [oidc]", error.1)))?;
            if found.issuer != *issuer {
                let own = quote(&found.issuer);
                return Err(misconfigured(format!(
                    "issuer in [oidc] is {issuer:?}, but the provider calls itself {own}; they must be identical"
                )));
            }
            check_https("authorization endpoint", &found.authorization_endpoint).map(|()| found)
        })
    }

    pub fn keys(&self, endpoints: &Endpoints, max_age: Span) -> Fetched<KeySet> {
        self.keys.get(max_age, || KeySet::parse(&Call::get("key set", &endpoints.jwks_uri).send(&self.http)?.json()?))
    }

    pub fn authorization_url(&self, Endpoints { authorization_endpoint: url, .. }: &Endpoints, flow: &Flow) -> String {
        let query = encode_form(&[
            ("response_type", "code"),
            ("client_id", &self.config.client_id),
            ("redirect_uri", &flow.redirect),
            ("scope", &self.config.scopes),
            ("state", &flow.state),
            ("nonce", &flow.nonce),
            ("code_challenge", &URL_SAFE_NO_PAD.encode(Sha256::digest(&flow.verifier.0))),
            ("code_challenge_method", "S256"),
        ]);
        format!("{url}{}{query}", if url.contains('?') { '&' } else { '?' })
    }

    /// Returns the user for whom the code was issued. `iss` is that parameter of the redirect (RFC 9207).
    pub fn redeem(
        &self,
        flow: &Flow,
        (code, iss): (&str, Option<&str>),
        clock: JobClock,
    ) -> Result<ProviderUser, ProviderError> {
        let endpoints = self.endpoints(limits::PROVIDER_CACHE_LIFETIME)?;
        if iss.is_some() || endpoints.authorization_response_iss_parameter_supported == Some(true) {
            check_issuer(&self.config, "redirect", iss.unwrap_or_default())?;
        }
        let keys = self.keys(&endpoints, limits::PROVIDER_CACHE_LIFETIME)?;
        let reply = self.request_tokens(&endpoints, (flow, code), &self.config.client_secret.0)?;
        let tokens: Tokens = if reply.status == 200 { reply.json()? } else { return Err(token_error(&reply, flow)) };
        // The provider may have a new key.
        let with_current_keys = |_| self.keys(&endpoints, limits::PROVIDER_REFRESH_INTERVAL)?.verify(&tokens.id_token);
        let mut claims: Claims = keys.verify(&tokens.id_token).or_else(with_current_keys)?;
        claims.check_token(&self.config, &flow.nonce, clock.now_ms())?;
        if let Some(url) = &endpoints.userinfo_endpoint {
            let call = Call {
                authorization: Some(format!("Bearer {}", tokens.access_token)),
                ..Call::get("UserInfo endpoint", url)
            };
            // Groups may be only there, so going on without it could demote an administrator.
            claims.add_user_info(call.send(&self.http)?.json().map_err(|error| unavailable(&error.1))?)?;
        }
        claims.user(&self.config)
    }

    pub fn request_tokens(
        &self,
        endpoints: &Endpoints,
        (flow, code): (&Flow, &str),
        secret: &[u8],
    ) -> Result<Reply, ProviderError> {
        let (id, secret) = (&*self.config.client_id, &*String::from_utf8_lossy(secret));
        let mut form = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", &flow.redirect),
            ("code_verifier", &flow.verifier.0),
        ];
        let mut call = Call::get("token endpoint", &endpoints.token_endpoint);
        let methods = endpoints.token_endpoint_auth_methods_supported.as_ref();
        if methods.is_none_or(|methods| methods.iter().any(|it| it == "client_secret_basic")) {
            let [id, secret] = [id, secret].map(|it| String::from_iter(form_urlencoded::byte_serialize(it.as_bytes())));
            call.authorization = Some(format!("Basic {}", STANDARD.encode(format!("{id}:{secret}"))));
        } else {
            form.extend([("client_id", id), ("client_secret", secret)]);
        }
        Call { form: Some(encode_form(&form)), ..call }.send(&self.http)
    }
}

fn encode_form(pairs: &[(&str, &str)]) -> String {
    form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish()
}

/// Returns whether the token endpoint has rejected the client's credentials. Keycloak uses the second code for that.
pub(super) fn rejects_client(reply: &Reply) -> bool {
    reply.status == 401 || ["invalid_client", "unauthorized_client"].contains(&&*reply.error().error)
}

pub(super) fn token_error(reply: &Reply, flow: &Flow) -> ProviderError {
    let error = reply.error();
    let cause = error.describe();
    if rejects_client(reply) {
        misconfigured(format!(
            "the provider rejects the client ({cause}); check client_id and client_secret_file in [oidc]"
        ))
    } else if cause.contains("redirect") {
        failure(format!("the provider rejects the redirect address {} ({cause}); register it there", flow.redirect))
    } else if error.error == "invalid_grant" {
        ProviderError(
            ErrorCode::SsoExpired,
            format!("the provider rejects the code as used or expired ({cause}); start again"),
        )
    } else {
        failure(format!("the provider's token endpoint rejects the login ({cause})"))
    }
}

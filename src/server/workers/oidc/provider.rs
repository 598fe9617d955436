//! The authorization code flow of OpenID Connect, with PKCE. The provider's tokens are used once and never stored.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Deserialize;
use sha2::{Digest, Sha256};

use super::claims::{Claims, check_issuer};
use super::client_auth::{Client, ClientAuth};
use super::signature::KeySet;
use super::transport::{Call, Reply, check_https};
use super::{JobClock, failure, misconfigured, quote, unavailable};
use crate::config::{Config, OidcConfig};
use crate::limits;
use crate::model::ErrorCode;
use crate::node::interface::{Flow, ProviderError, ProviderReport};
use crate::server::workers::http_client::HttpClient;
use crate::types::Span;

/// Stands for a code and for the other values of a login. It is long enough for PKCE.
pub(super) const PLACEHOLDER: &str = "syncnet-configuration-test-0000000000000000000000";

/// The discovery document.
#[derive(Deserialize)]
pub(super) struct Endpoints {
    issuer: String,
    authorization_endpoint: String,
    token_endpoint: String,
    jwks_uri: String,
    pub userinfo_endpoint: Option<String>,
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
    /// The method with which the provider has last not rejected the client.
    client_auth: Mutex<Option<ClientAuth>>,
}

impl Provider {
    pub fn of(config: &Config) -> Option<Provider> {
        let (proxy, config) = (config.delivery().proxy.clone(), config.oidc()?.clone());
        let http = HttpClient::new(proxy, config.ca_certificates.clone(), limits::PROVIDER_TIMEOUT);
        Some(Provider {
            config,
            http,
            endpoints: Cache(None.into()),
            keys: Cache(None.into()),
            client_auth: None.into(),
        })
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
        let prompt = if flow.needs_fresh_login { "&prompt=login" } else { "" };
        format!("{url}{}{query}{prompt}", if url.contains('?') { '&' } else { '?' })
    }

    /// Reports the user for whom the code was issued. `iss` is that parameter of the redirect (RFC 9207).
    pub fn redeem(
        &self,
        flow: &Flow,
        (code, iss): (&str, Option<&str>),
        clock: JobClock,
    ) -> Result<ProviderReport, ProviderError> {
        let endpoints = self.endpoints(limits::PROVIDER_CACHE_LIFETIME)?;
        if iss.is_some() || endpoints.authorization_response_iss_parameter_supported == Some(true) {
            check_issuer(&self.config, "redirect", iss.unwrap_or_default())?;
        }
        // The code must not be spent if its token could not be verified.
        self.keys(&endpoints, limits::PROVIDER_CACHE_LIFETIME)?;
        // Nor on a request whose method the provider rejects.
        if self.known_client_auth().is_none() && self.client_auth_candidates(&endpoints).len() > 1 {
            self.request_tokens(&endpoints, flow, PLACEHOLDER)?;
        }
        let reply = self.request_tokens(&endpoints, flow, code)?;
        let tokens: Tokens = if reply.status == 200 { reply.json()? } else { return Err(token_error(&reply, flow)) };
        let mut claims = self.verify(&endpoints, &tokens.id_token)?;
        claims.check_token(&self.config, &flow.nonce, clock.now_ms())?;
        if let Some((url, claim)) = endpoints.userinfo_endpoint.as_ref().zip(claims.missing(&self.config))
            && let Err(ProviderError(code, text)) =
                self.user_info(&endpoints, url, &tokens.access_token).and_then(|info| claims.add_user_info(info))
        {
            // Going on without the claim could demote an administrator.
            let error = ProviderError(code, format!("{text}; the ID token lacks the claim {claim:?}"));
            return Ok(ProviderReport::UserInfoFailed(error));
        }
        claims.judge(&self.config)
    }

    /// Returns the claims of a signed token.
    fn verify(&self, endpoints: &Endpoints, token: &str) -> Result<Claims, ProviderError> {
        let with_keys = |max_age| self.keys(endpoints, max_age)?.verify(token);
        // The provider may have a new key.
        with_keys(limits::PROVIDER_CACHE_LIFETIME).or_else(|_| with_keys(limits::PROVIDER_REFRESH_INTERVAL))
    }

    fn user_info(&self, endpoints: &Endpoints, url: &str, access_token: &str) -> Result<Claims, ProviderError> {
        let call =
            Call { authorization: Some(format!("Bearer {access_token}")), ..Call::get("UserInfo endpoint", url) };
        let reply = call.send(&self.http)?;
        let Some(token) = reply.jwt() else { return reply.json().map_err(|error| unavailable(&error.1)) };
        let info = self
            .verify(endpoints, token)
            .map_err(|error| failure(format!("cannot verify the signed UserInfo like an ID token: {}", error.1)))?;
        info.check_signed_user_info(&self.config).map(|()| info)
    }

    fn known_client_auth(&self) -> Option<ClientAuth> {
        *self.client_auth.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the methods to try, starting with the one that has worked last.
    pub fn client_auth_candidates(&self, endpoints: &Endpoints) -> Vec<ClientAuth> {
        let client =
            Client { id: &self.config.client_id, secret: &String::from_utf8_lossy(&self.config.client_secret.0) };
        let mut methods = ClientAuth::candidates(endpoints.token_endpoint_auth_methods_supported.as_deref(), client);
        let known = self.known_client_auth();
        methods.sort_by_key(|method| Some(*method) != known);
        methods
    }

    /// Redeems a code with the first method for which the provider does not reject the client, and remembers that method.
    pub fn request_tokens(&self, endpoints: &Endpoints, flow: &Flow, code: &str) -> Result<Reply, ProviderError> {
        let secret = String::from_utf8_lossy(&self.config.client_secret.0);
        let mut rejection = None;
        for method in self.client_auth_candidates(endpoints) {
            let reply = self.request_tokens_with(endpoints, TokenRequest { flow, code, secret: &secret, method })?;
            if !rejects_client(&reply) {
                *self.client_auth.lock().unwrap_or_else(PoisonError::into_inner) = Some(method);
                return Ok(reply);
            }
            rejection.get_or_insert(reply);
        }
        rejection.ok_or_else(|| failure("the provider supports no method to send the client secret"))
    }

    pub fn request_tokens_with(
        &self,
        endpoints: &Endpoints,
        request: TokenRequest<'_>,
    ) -> Result<Reply, ProviderError> {
        let TokenRequest { flow, code, secret, method } = request;
        let mut form = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", &flow.redirect),
            ("code_verifier", &flow.verifier.0),
        ];
        let authorization = method.header(Client { id: &self.config.client_id, secret });
        if authorization.is_none() {
            form.extend([("client_id", &*self.config.client_id), ("client_secret", secret)]);
        }
        Call { form: Some(encode_form(&form)), authorization, ..Call::get("token endpoint", &endpoints.token_endpoint) }
            .send(&self.http)
    }
}

pub(super) struct TokenRequest<'a> {
    pub flow: &'a Flow,
    pub code: &'a str,
    pub secret: &'a str,
    pub method: ClientAuth,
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
    } else if ["invalid_grant", "invalid_code"].contains(&&*error.error) {
        // Glewlwyd uses the second.
        ProviderError(
            ErrorCode::SsoExpired,
            format!("the provider rejects the code as used or expired ({cause}); start again"),
        )
    } else {
        failure(format!("the provider's token endpoint rejects the login ({cause})"))
    }
}

//! Tries the configuration against the provider without a user, for `syncnetctl test-sso`. A check passes only on evidence.

use super::JobClock;
use super::provider::{Endpoints, PLACEHOLDER, Provider, TokenRequest, rejects_client, token_error};
use super::transport::{Call, OauthError, Reply, check_https};
use crate::limits;
use crate::model::{CheckResult, ErrorCode, ProviderCheck, SecretString};
use crate::node::interface::{Flow, ProviderError};
use crate::types::Span;

pub(super) fn run(provider: &Provider, addresses: &[String], clock: JobClock) -> Vec<ProviderCheck> {
    let setting = |(name, result): (&str, _)| ProviderCheck { subject: name.to_string(), is_address: false, result };
    let endpoints = provider.endpoints(Span(0));
    let mut checks = vec![setting(("issuer", result_of(&endpoints)))];
    match (&endpoints, addresses.first()) {
        (Ok(endpoints), Some(address)) => {
            checks.push(setting(("signing keys", result_of(&provider.keys(endpoints, Span(0))))));
            checks.extend(
                ["client secret", "clock"]
                    .into_iter()
                    .zip(check_client(provider, endpoints, address, clock))
                    .map(setting),
            );
            // It needs the access token of a user.
            let user_info = endpoints.userinfo_endpoint.as_ref().map(|url| check_https("UserInfo endpoint", url));
            let result = |it: Result<(), _>| if it.is_ok() { CheckResult::Unknown } else { result_of(&it) };
            checks.extend(user_info.map(|it| setting(("UserInfo", result(it)))));
        }
        (_, None) => {
            let text = "the web UI has none with HTTPS; set up [tls], or public_url in [http]".to_string();
            checks.push(setting(("redirect addresses", CheckResult::Failed(text))));
        }
        (Err(_), _) => {}
    }
    for address in addresses {
        let has_time = clock.started.elapsed().as_micros() < u128::from(limits::PROVIDER_TEST_TIME.0);
        let endpoints = endpoints.as_ref().ok().filter(|_| has_time);
        let result = endpoints.map_or(CheckResult::Unknown, |endpoints| check_address(provider, endpoints, address));
        checks.push(ProviderCheck { subject: address.clone(), is_address: true, result });
    }
    checks
}

fn result_of<T>(result: &Result<T, ProviderError>) -> CheckResult {
    result.as_ref().map_or_else(|error| CheckResult::Failed(error.1.clone()), |_| CheckResult::Passed)
}

fn placeholder_flow(address: &str) -> Flow {
    let [state, nonce, verifier] = [PLACEHOLDER; 3].map(str::to_string);
    Flow { redirect: address.to_string(), state, nonce, verifier: SecretString(verifier), needs_fresh_login: false }
}

/// Redeems an invalid code, and returns what that shows about the secret and the clock.
fn check_client(provider: &Provider, endpoints: &Endpoints, address: &str, clock: JobClock) -> [CheckResult; 2] {
    let flow = placeholder_flow(address);
    let reply = match provider.request_tokens(endpoints, &flow, PLACEHOLDER) {
        Ok(reply) => reply,
        error => return [result_of(&error), CheckResult::Unknown],
    };
    let time = check_clock(&reply, clock.now_ms());
    if rejects_client(&reply) {
        return [CheckResult::Failed(token_error(&reply, &flow).1), time];
    }
    // A provider that checks the code first responds alike to a wrong secret.
    let is_checked = provider.client_auth_candidates(endpoints).first().is_some_and(|&method| {
        let request = TokenRequest { flow: &flow, code: PLACEHOLDER, secret: PLACEHOLDER, method };
        provider.request_tokens_with(endpoints, request).is_ok_and(|reply| rejects_client(&reply))
    });
    [if is_checked { CheckResult::Passed } else { CheckResult::Unknown }, time]
}

fn check_clock(reply: &Reply, now_ms: u64) -> CheckResult {
    let date = reply.header("date").and_then(|date| jiff::fmt::rfc2822::parse(date).ok());
    match date.and_then(|date| u64::try_from(date.timestamp().as_millisecond()).ok()) {
        None => CheckResult::Unknown,
        Some(ms) if ms.abs_diff(now_ms) <= limits::PROVIDER_CLOCK_SKEW.as_ms() => CheckResult::Passed,
        Some(ms) => {
            let (seconds, side) = (ms.abs_diff(now_ms) / 1000, if ms > now_ms { "ahead of" } else { "behind" });
            CheckResult::Failed(format!(
                "the provider's clock is {seconds} seconds {side} the cluster's; synchronize them"
            ))
        }
    }
}

/// Starts a login that may not ask the user. A provider redirects with an error, but only to an address that it knows.
fn check_address(provider: &Provider, endpoints: &Endpoints, address: &str) -> CheckResult {
    let url = provider.authorization_url(endpoints, &placeholder_flow(address)) + "&prompt=none";
    let reply = match Call::get("authorization endpoint", &url).send(&provider.http) {
        Ok(reply) => reply,
        Err(ProviderError(ErrorCode::ProviderUnavailable, text)) => return CheckResult::Failed(text),
        Err(_) => return CheckResult::Unknown,
    };
    let Some(query) = reply.header("location").and_then(|it| it.strip_prefix(address)?.strip_prefix('?')) else {
        let text = format!("the provider rejects this redirect address, or client_id ({})", reply.error().describe());
        return if reply.status == 400 { CheckResult::Failed(text) } else { CheckResult::Unknown };
    };
    let field = |name| form_urlencoded::parse(query.as_bytes()).find(|(it, _)| it == name).map(|it| it.1.into_owned());
    let error = OauthError { error: field("error").unwrap_or_default(), error_description: field("error_description") };
    match &*error.error {
        "invalid_scope" => CheckResult::Failed(format!("the provider rejects scopes in [oidc] ({})", error.describe())),
        "invalid_request" | "unauthorized_client" | "unsupported_response_type" => {
            CheckResult::Failed(format!("the provider rejects the authorization code flow ({})", error.describe()))
        }
        _ => CheckResult::Passed,
    }
}

//! Validates the claims of an ID token, and decides from them who may enter, and in which role.

use serde::Deserialize;
use serde_json::{Map, Value};

use super::{failure, misconfigured, quote};
use crate::chat::accounts::identities::ExternalId;
use crate::config::{ClaimRule, OidcConfig};
use crate::limits;
use crate::node::interface::{ProviderError, ProviderReport, ProviderUser, RefusedUser};

#[derive(Deserialize)]
pub(crate) struct Claims(Map<String, Value>);

impl Claims {
    /// Finds a claim by its name, or else by a path such as `realm_access.roles`.
    fn get(&self, name: &str) -> Option<&Value> {
        let mut path = name.split('.');
        self.0.get(name).or_else(|| path.next().and_then(|first| path.try_fold(self.0.get(first)?, Value::get)))
    }

    fn text(&self, name: &str) -> &str {
        self.get(name).and_then(Value::as_str).unwrap_or_default()
    }

    /// Returns the elements of a list, or a single value, as text.
    fn values(&self, name: &str) -> Vec<String> {
        let listed = self.get(name).map(|it| it.as_array().map_or(std::slice::from_ref(it), Vec::as_slice));
        listed.unwrap_or_default().iter().map(|it| it.as_str().map_or_else(|| it.to_string(), str::to_string)).collect()
    }

    /// Like `values`, but an object has its keys as values, as in `{"staff": {...}}`, unless they are `false` or `null`.
    fn memberships(&self, name: &str) -> Vec<String> {
        let Some(Value::Object(fields)) = self.get(name) else { return self.values(name) };
        let granted = fields.iter().filter(|(_, value)| !matches!(value, Value::Null | Value::Bool(false)));
        granted.map(|(key, _)| key.clone()).collect()
    }

    /// Returns a claim that the configuration uses, and that is absent.
    pub fn missing<'a>(&self, config: &'a OidcConfig) -> Option<&'a str> {
        let of_rules = || config.admin.iter().chain([&config.allow]).map(|rule| &*rule.claim);
        let verification = of_rules().any(|claim| claim == "email").then_some("email_verified");
        of_rules()
            .chain([&*config.subject_claim, &*config.name_claim])
            .chain(verification)
            .find(|it| self.get(it).is_none())
    }

    /// Checks that signed UserInfo was issued for this client.
    pub fn check_signed_user_info(&self, config: &OidcConfig) -> Result<(), ProviderError> {
        check_issuer(config, "UserInfo", self.text("iss"))?;
        if self.values("aud").contains(&config.client_id) {
            return Ok(());
        }
        let found = quote(&self.values("aud").join(", "));
        Err(failure(format!("the UserInfo's aud is {found}, but client_id in [oidc] is {:?}", config.client_id)))
    }

    /// Checks that the token was issued for this client and this login, and is valid now.
    pub fn check_token(&self, config: &OidcConfig, nonce: &str, now_ms: u64) -> Result<(), ProviderError> {
        check_issuer(config, "ID token", self.text("iss"))?;
        let (audiences, client) = (self.values("aud"), &config.client_id);
        let other_client = |claim: &str| {
            let found = quote(&self.values(claim).join(", "));
            Err(failure(format!("the ID token's {claim} is {found}, but client_id in [oidc] is {client:?}")))
        };
        if !audiences.contains(client) {
            return other_client("aud");
        }
        if (audiences.len() > 1 || self.0.contains_key("azp")) && self.text("azp") != client {
            return other_client("azp");
        }
        if self.text("nonce") != nonce {
            return Err(failure("the ID token's nonce belongs to another login; start again"));
        }
        if self.text("sub").is_empty() {
            return Err(failure("the ID token has no sub"));
        }
        self.check_times(now_ms)
    }

    fn check_times(&self, now_ms: u64) -> Result<(), ProviderError> {
        let [now, skew] = [now_ms, limits::PROVIDER_CLOCK_SKEW.as_ms()].map(|ms| (ms / 1000) as f64);
        for claim in ["exp", "iat", "nbf"].into_iter().filter(|claim| *claim != "nbf" || self.0.contains_key("nbf")) {
            let time = self.get(claim).and_then(Value::as_f64);
            let time = time.ok_or_else(|| failure(format!("the ID token has no valid {claim}")))?;
            let (seconds, when) = if claim == "exp" { (now - time, "past") } else { (time - now, "future") };
            if seconds > skew {
                let remedy = "check the clocks of the servers and of the provider";
                return Err(misconfigured(format!(
                    "the ID token's {claim} is {} seconds in the {when}; {remedy}",
                    seconds as u64
                )));
            }
        }
        Ok(())
    }

    /// Adds the claims that the token lacks.
    pub fn add_user_info(&mut self, mut info: Claims) -> Result<(), ProviderError> {
        if info.text("sub") != self.text("sub") {
            return Err(failure("the provider's UserInfo has another sub than the ID token"));
        }
        // Each source vouches only for its own address.
        if self.0.contains_key("email") && self.text("email") != info.text("email") {
            info.0.remove("email_verified");
        } else if !self.0.contains_key("email") {
            self.0.remove("email_verified");
        }
        for (name, value) in info.0 {
            self.0.entry(name).or_insert(value);
        }
        Ok(())
    }

    /// Returns the report `User` or `Refused`.
    pub fn judge(&self, config: &OidcConfig) -> Result<ProviderReport, ProviderError> {
        let subject = self.text(&config.subject_claim);
        if !(ExternalId { issuer: config.issuer.as_str().into(), subject: subject.into() }).is_valid() {
            return Err(failure(self.describe_missing(&config.subject_claim, "subject_claim")));
        }
        Ok(match self.admit(config, subject) {
            Ok(user) => ProviderReport::User(user),
            Err(cause) => ProviderReport::Refused(RefusedUser {
                issuer: config.issuer.clone(),
                subject: subject.to_string(),
                cause,
            }),
        })
    }

    /// The error is the cause of a refusal.
    fn admit(&self, config: &OidcConfig, subject: &str) -> Result<ProviderUser, String> {
        if !self.matches(&config.allow)? {
            return Err(self.describe_denial(&config.allow.claim));
        }
        // Of an email address, only the local part is a user name.
        let name = self.text(&config.name_claim).split('@').next().map(str::trim).filter(|name| !name.is_empty());
        let unmatched = config.admin.as_ref().filter(|rule| self.get(&rule.claim).is_none());
        Ok(ProviderUser {
            issuer: config.issuer.clone(),
            subject: subject.to_string(),
            name: name.map(str::to_string).ok_or_else(|| self.describe_missing(&config.name_claim, "name_claim")),
            full_name: self.text("name").to_string(),
            is_administrator: config.admin.as_ref().map(|rule| self.matches(rule)).transpose()?,
            missing_claim: unmatched.map(|rule| self.describe_missing(&rule.claim, "admin")),
        })
    }

    fn matches(&self, ClaimRule { claim, values }: &ClaimRule) -> Result<bool, String> {
        // Entra ID does this for a user with many groups, who must not be taken for one with none.
        if self.get(claim).is_none() && self.0.get("_claim_names").is_some_and(|names| names.get(claim).is_some()) {
            let remedy = "have it send only the groups of this application, or use roles";
            return Err(format!("the provider has left out the claim {claim:?} as too large; {remedy}"));
        }
        let is_match = self.memberships(claim).iter().any(|value| values.contains(value));
        // At many providers, users can enter any address.
        if is_match && claim == "email" && self.values("email_verified") != ["true"] {
            return Err("a rule in [oidc] names this email, but the claim email_verified is not true".to_string());
        }
        Ok(is_match)
    }

    fn describe_denial(&self, claim: &str) -> String {
        match self.get(claim) {
            Some(_) => format!(
                "the claim {claim:?} is {}, which allow in [oidc] does not list",
                quote(&self.memberships(claim).join(", "))
            ),
            None => self.describe_missing(claim, "allow"),
        }
    }

    fn describe_missing(&self, claim: &str, key: &str) -> String {
        let names = quote(&Vec::from_iter(self.0.keys().map(String::as_str)).join(" "));
        format!(
            "the provider has sent no usable claim {claim:?} among {names}; an operator can check {key} and scopes in [oidc]"
        )
    }
}

/// Checks the `iss` of an ID token or a redirect.
pub(super) fn check_issuer(config: &OidcConfig, source: &str, iss: &str) -> Result<(), ProviderError> {
    // Google documents both spellings.
    if iss == config.issuer || (iss, &*config.issuer) == ("accounts.google.com", "https://accounts.google.com") {
        return Ok(());
    }
    Err(failure(format!("the {source}'s iss is {}, but issuer in [oidc] is {:?}", quote(iss), config.issuer)))
}

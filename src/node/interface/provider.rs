//! What the node asks of the threads that call the identity provider, and what they report.

use serde::{Deserialize, Serialize};

use crate::model::{ErrorCode, ProviderCheck, SecretString};

/// The values that tie the provider's response to one login.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Flow {
    pub redirect: String,
    pub state: String,
    pub nonce: String,
    /// The code verifier of PKCE.
    pub verifier: SecretString,
    /// Whether the provider must ask who the user is, although the browser has a session there.
    pub needs_fresh_login: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ProviderJob {
    Authorize(Flow),
    /// Redeems an authorization code. `iss` is that parameter of the redirect.
    Redeem {
        flow: Flow,
        code: SecretString,
        iss: Option<String>,
    },
    /// Tries the configuration with these redirect addresses.
    Test(Vec<String>),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ProviderReport {
    Redirect {
        url: String,
        state: String,
    },
    User(ProviderUser),
    Checks(Vec<ProviderCheck>),
    Failed(ProviderError),
    Refused(RefusedUser),
    /// The ID token lacks a claim, and the UserInfo endpoint has not supplied it. A test cannot find this fault.
    UserInfoFailed(ProviderError),
}

/// A user whom the provider has authenticated, and whom `allow` admits.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ProviderUser {
    pub issuer: String,
    pub subject: String,
    /// The value of `name_claim`, or why there is none. Only a new account needs it.
    pub name: Result<String, String>,
    pub full_name: String,
    /// `None` without an `admin` rule.
    pub is_administrator: Option<bool>,
    /// Says so if that rule's claim is absent. Some providers leave out an empty list, but the rule may also be mistyped.
    pub missing_claim: Option<String>,
}

/// A user whom the provider has authenticated, but whom the rules do not admit.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct RefusedUser {
    pub issuer: String,
    pub subject: String,
    pub cause: String,
}

/// The rejection of a login. Its text contains no credential.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ProviderError(pub ErrorCode, pub String);

//! What the node asks of the threads that call the identity provider, and what they report.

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
    Redirect { url: String, state: String },
    User(ProviderUser),
    Checks(Vec<ProviderCheck>),
    Failed(ProviderError),
}

/// A user whom the provider has authenticated, and whom `allow` admits.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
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

/// The rejection of a login. Its text contains no credential.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ProviderError(pub ErrorCode, pub String);

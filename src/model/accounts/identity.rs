//! Requests about single sign-on and pairing. Changes need feature level 9. The order of variants and fields is part of the
//! native protocol, and their names are those of the WebSocket API.

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::model::SecretString;

/// `name` is the name of an account. A `key` is a new login key in the form of a token, and `base` is the address of the web
/// UI to which the provider redirects. The response is `Done`, unless a variant says otherwise.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
#[non_exhaustive]
pub enum IdentityRequest {
    /// The response is `Provider`. It needs no authentication.
    Provider,
    /// Starts a login, which links an existing account if `link` has its name and password. The response is `Redirect`.
    SsoStart { key: SecretString, base: String, link: Option<(String, SecretString)> },
    /// The response is `LoggedIn` or `NameNeeded`.
    SsoFinish(Box<SsoCallback>),
    /// Replaces the pairing of the caller's account, or on the operator channel that of any account.
    Pair { name: String, code: SecretString },
    /// The response is `LoggedIn`. It needs no authentication.
    UsePairing { name: String, code: SecretString, key: SecretString, label: String },
    /// The response is `QrCode`. Open to every login.
    QrCode { text: SecretString },
    /// Links an account to a subject of the configured issuer, or unlinks it. From feature level 10, that ends what an earlier
    /// link to this issuer has granted. Only for the operator channel.
    Link { name: String, subject: Option<String> },
    /// Lists the linked accounts whose names follow `after`. The response is `Links`. Only for administrators.
    Links { after: String },
    /// Changes a linked account, unless it has logged in since `Links` listed it, or is the last administrator. Only for
    /// administrators.
    Sync { name: String, last_login: Option<u64>, action: SyncAction },
    /// Has this server try its configuration. The response is `Checks`. Only for administrators.
    TestProvider,
    /// Like `SsoFinish`, but it links nothing: with `link`, the response is `LinkOffer`. This request and the rest need a server
    /// that supports feature level 10.
    SsoPreview(Box<SsoCallback>),
    /// Creates the link of a `LinkOffer`, and logs in the key of its `SsoPreview`. The response is `LoggedIn`.
    SsoConfirm { key: SecretString, label: String, offer: SecretString },
    /// Like `Link`, but the account keeps what an earlier link has granted.
    LinkKeepingAccess { name: String, subject: Option<String> },
    /// Makes an account an emergency account, or an ordinary one. Only for the operator channel.
    Emergency { name: String, is_emergency: bool },
    /// The response is `Passwords`. It needs no authentication.
    Passwords,
    /// The response is `Policy`. Only for administrators.
    Policy,
    /// Logs out the login that has this key id, in hexadecimal. It needs no authentication, so a client can discard its key
    /// before a logout succeeds.
    EndLogin { key_id: SecretString },
}

/// What the provider's redirect has brought, with the `key`, the `base` and the name in `link` of the login's start.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct SsoCallback {
    pub key: SecretString,
    pub label: String,
    pub base: String,
    pub link: Option<String>,
    /// The name of a new account, if the provider's cannot be used.
    pub name: Option<String>,
    pub code: SecretString,
    pub state: String,
    pub iss: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SyncAction {
    Promote,
    Demote,
    Suspend,
}

impl IdentityRequest {
    pub(crate) fn is_change(&self) -> bool {
        use IdentityRequest::{Links, Passwords, Policy, Provider, QrCode, SsoStart, TestProvider};
        !matches!(self, Provider | SsoStart { .. } | QrCode { .. } | Links { .. } | TestProvider | Passwords | Policy)
    }

    /// Returns whether the request carries its own credentials, so that those of its connection do not matter.
    pub(crate) fn is_login(&self) -> bool {
        use IdentityRequest::{EndLogin, SsoConfirm, SsoFinish, SsoPreview, SsoStart, UsePairing};
        matches!(
            self,
            SsoStart { .. } | SsoFinish(_) | SsoPreview(_) | SsoConfirm { .. } | UsePairing { .. } | EndLogin { .. }
        )
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum IdentityResponse {
    /// The host of this server's provider, if it has one, and whether the caller's account is linked.
    Provider {
        host: Option<String>,
        linked: bool,
    },
    /// Where to send the browser, and the `state` with which it must return.
    Redirect {
        url: String,
        state: String,
    },
    /// The key is now a login of this account. The connection keeps its identity.
    LoggedIn {
        name: String,
    },
    /// A new user needs another name. The client starts again with one, or to link the account that has the provider's name.
    NameNeeded {
        reason: String,
        linkable: Option<String>,
    },
    /// The rows without a margin, with `1` for a dark module and `0` for a light one.
    QrCode(Vec<String>),
    Links {
        accounts: Vec<LinkedAccount>,
        more: bool,
    },
    Checks(Vec<ProviderCheck>),
    LinkOffer(Box<LinkOffer>),
    /// Whether the setting `chat.passwords` lets the caller's account use a password, or without one, any account.
    Passwords {
        allowed: bool,
    },
    Policy(Box<SignOnPolicy>),
}

/// A link that the user has yet to confirm.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LinkOffer {
    pub account: String,
    /// The user's name at the provider, or the subject if it has sent none.
    pub user: String,
    pub full_name: String,
    pub subject: String,
    /// The role that the account would get, if it is another than it has.
    pub administrator: Option<bool>,
    /// What `SsoConfirm` must repeat within ten minutes, at any server.
    pub offer: String,
}

/// How users can log in at a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SignOnPolicy {
    /// The issuer in `[oidc]`, if the server has that section.
    pub issuer: Option<String>,
    /// Whether it has an `admin` rule, with which each sign-on sets the account's role.
    pub sets_roles: bool,
    /// The setting `chat.passwords`.
    pub passwords: bool,
    pub emergency_accounts: Vec<String>,
}

/// Names the first few accounts, and counts the others.
pub(crate) fn list_accounts(names: impl ExactSizeIterator<Item = impl AsRef<str>>) -> String {
    let others = names.len().saturating_sub(limits::NAMED_ACCOUNTS_MAX);
    let named = Vec::from_iter(names.take(limits::NAMED_ACCOUNTS_MAX).map(|name| name.as_ref().to_string())).join(", ");
    if others == 0 { named } else { format!("{named} and {others} more") }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LinkedAccount {
    pub name: String,
    pub issuer: String,
    pub subject: String,
    pub administrator: bool,
    pub suspended: bool,
    /// The last login at the provider, as Unix time in milliseconds.
    pub last_login: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ProviderCheck {
    /// A setting, or a redirect address.
    pub subject: String,
    pub is_address: bool,
    pub result: CheckResult,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CheckResult {
    Passed,
    /// Only a login can tell.
    Unknown,
    Failed(String),
}

//! Account types: authentication modes, roles, keys, and the requests and responses that manage them.

use std::fmt;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};

use crate::model::{
    DestinationList, DestinationRequest, IdentityRequest, IdentityResponse, OwnershipRequest, OwnershipResponse,
    RoomHome, RoomRequest, SecretString, SettingInfo, TakeOutcome,
};
use crate::types::Network;

/// The authentication mode: what clients without an account (guests) may do. Ordered from least to most strict.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AuthMode {
    /// Guests may read and post, but may not use the name of a registered account.
    #[default]
    Open,
    /// Posting requires an account. Guests may read public rooms.
    Accounts,
    /// Everything requires an account.
    Closed,
}

impl AuthMode {
    /// Returns the value used in the configuration file.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            AuthMode::Open => "open",
            AuthMode::Accounts => "accounts",
            AuthMode::Closed => "closed",
        }
    }
}

/// The cluster-wide role of an account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum AccountRole {
    #[default]
    Member,
    /// Manages accounts, keys and invitations.
    Administrator,
}

impl AccountRole {
    /// Returns the name shown to users.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            AccountRole::Member => "member",
            AccountRole::Administrator => "administrator",
        }
    }
}

/// The subset of its account's permissions that a key has. Each level includes the ones before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Scope {
    Read,
    Write,
    /// Also allows managing the account itself, and everything that the account's role permits.
    #[default]
    All,
}

impl Scope {
    pub const ALL: [Scope; 3] = [Scope::Read, Scope::Write, Scope::All];

    /// Returns the name shown to users.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Scope::Read => "read",
            Scope::Write => "write",
            Scope::All => "all",
        }
    }
}

/// What a key may do, and in which rooms.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TokenScope {
    pub scope: Scope,
    /// Case-folded names of the rooms that the key is limited to. Empty means all rooms.
    pub rooms: Vec<Arc<str>>,
}

/// The secret of a key: 32 random bytes, stored in a key file or encoded as a token.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct KeySecret(pub [u8; 32]);

impl fmt::Debug for KeySecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(hidden)")
    }
}

impl KeySecret {
    /// Returns whether this is the all-zero value, which means "no key".
    #[must_use]
    pub fn is_none(&self) -> bool {
        self.0 == [0; 32]
    }

    /// Encodes the key as a token, for use in HTTP headers, environment variables and configuration.
    #[must_use]
    pub fn token(&self) -> String {
        format!("{TOKEN_PREFIX}{}", URL_SAFE_NO_PAD.encode(self.0))
    }

    /// Decodes a token. Returns `None` if it is malformed or all zeros.
    #[must_use]
    pub fn from_token(text: &str) -> Option<KeySecret> {
        let bytes = URL_SAFE_NO_PAD.decode(text.trim().strip_prefix(TOKEN_PREFIX)?).ok()?;
        bytes.try_into().ok().map(KeySecret).filter(|key| !key.is_none())
    }

    /// Returns whether `text` looks like a token, even a corrupted one. Short strings do not count, because they could
    /// be user names.
    pub(crate) fn resembles_token(text: &str) -> bool {
        text.split_once(TOKEN_PREFIX).is_some_and(|(_, rest)| rest.len() >= 24)
    }
}

/// Makes tokens recognizable to users and to secret scanners.
const TOKEN_PREFIX: &str = "syncnet_";

/// A key that a client wants to add to an account.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct KeySpec {
    pub secret: KeySecret,
    /// A user-chosen description, such as the name of the machine or script.
    pub label: String,
    pub reach: TokenScope,
    /// Expiry as Unix time in milliseconds, or 0 if the key never expires.
    pub expires_ms: u64,
}

/// A request that concerns accounts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum AccountRequest {
    /// Looks up the account that this connection is authenticated as. The response is `Account`.
    Whoami,
    /// Adds `key` to the account if the password is correct.
    Login { name: String, password: SecretString, key: KeySpec },
    /// Creates an account. `invitation` may be empty if registration is open.
    Register { name: String, password: SecretString, key: KeySpec, invitation: SecretString },
    /// Removes this connection's key from its account.
    Logout,
    /// Changes the caller's password.
    Password { old: SecretString, new: SecretString },
    /// Adds a key to the caller's account.
    AddKey(KeySpec),
    /// Lists the keys of an account. An empty `name` means the caller's account. Only administrators may list the keys
    /// of other accounts. The response is `AccountResponse::Keys`.
    Keys { name: String },
    /// Revokes the keys whose id or label is `which`. An empty `name` means the caller's account.
    RemoveKey { name: String, which: String },
    /// A request that requires an administrator.
    Administer(AdminRequest),
    /// Lists, moves or deletes rooms.
    Rooms(RoomRequest),
    /// Adds a token of scope `post`, whose bot is named after its label. `reach.scope` is ignored. Requires feature level 8.
    AddBot(KeySpec),
    /// Like `Keys`, but a server that knows bots responds with `KeyDetails`.
    KeyDetails { name: String },
    /// Lists, changes or tests the caller's destinations. Requires feature level 8.
    Destinations(DestinationRequest),
    /// Requires feature level 9.
    Ownership(OwnershipRequest),
    /// Concerns single sign-on or pairing.
    Identity(IdentityRequest),
}

impl AccountRequest {
    /// Returns whether the request changes the replicated state.
    pub(crate) fn is_change(&self) -> bool {
        match self {
            AccountRequest::Ownership(request) => return !request.is_query(),
            AccountRequest::Identity(request) => return request.is_change(),
            _ => {}
        }
        !matches!(
            self,
            AccountRequest::Whoami
                | AccountRequest::Keys { .. }
                | AccountRequest::KeyDetails { .. }
                | AccountRequest::Destinations(DestinationRequest::List)
                | AccountRequest::Rooms(RoomRequest::List { .. })
                | AccountRequest::Administer(
                    AdminRequest::Accounts { .. }
                        | AdminRequest::Invitations
                        | AdminRequest::InvitationDetails
                        | AdminRequest::Bans
                        | AdminRequest::Settings { .. }
                )
        )
    }
}

/// An administrator's request to manage accounts, invitations, bans or settings.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum AdminRequest {
    /// Lists the accounts whose case-folded name sorts after `after`. The response is `Accounts`.
    Accounts {
        after: String,
    },
    /// Creates an account for another user. Without a password, it can only authenticate with keys.
    Add {
        name: String,
        password: SecretString,
        rank: AccountRole,
    },
    Change {
        name: String,
        change: AccountChange,
    },
    /// Creates an invitation code that is valid for `uses` registrations.
    Invite {
        code: SecretString,
        uses: u32,
        expires_ms: u64,
    },
    /// Lists invitations. The response is `Invitations`.
    Invitations,
    /// Revokes the invitation whose id is `which`.
    Uninvite {
        which: String,
    },
    /// Blocks connections from `network` until `expires_ms`, or forever if that is 0.
    Ban {
        network: Network,
        expires_ms: u64,
    },
    /// Lists bans. The response is `Bans`.
    Bans,
    Unban {
        network: Network,
    },
    /// Describes the cluster-wide setting `key`, or all of them if it is empty. The response is `Settings`.
    Settings {
        key: String,
    },
    /// Changes a cluster-wide setting. `value` is spelled as in the configuration file. Without `force`, a value is
    /// rejected if it would delete history at once. Requires feature level 7.
    Configure {
        key: String,
        value: String,
        force: bool,
    },
    /// Sets the log's time back to the servers' clocks if it is in the future. Without `force`, that is rejected with a
    /// message that names both times. Requires feature level 8.
    ResetTime {
        force: bool,
    },
    /// Like `Invitations`, but a server that knows the issuers responds with `InvitationDetails`.
    InvitationDetails,
}

/// A change that an administrator makes to an account.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum AccountChange {
    Rank(AccountRole),
    /// Suspends or reinstates the account. A suspended account has no permissions.
    Suspended(bool),
    Password(SecretString),
    /// Deletes the account and frees its name.
    Deleted,
    /// Sets the password and revokes all keys atomically. Requires feature level 6.
    PasswordAndRevoke(SecretString),
}

/// The response to an [`AccountRequest`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum AccountResponse {
    Done,
    Account(AccountInfo),
    /// One page of accounts, and whether more pages follow.
    Accounts(Vec<AccountInfo>, bool),
    Keys(Vec<KeyInfo>),
    Invitations(Vec<InvitationInfo>),
    Bans(Vec<BanInfo>),
    Settings(Vec<SettingInfo>),
    /// One page of rooms in id order, and whether more pages follow.
    Rooms(Vec<RoomHome>, bool),
    /// Each key, with the user name of its bot if it has the scope `post`.
    KeyDetails(Vec<(KeyInfo, Option<String>)>),
    /// Each invitation, with the name of its issuer if that was recorded.
    InvitationDetails(Vec<(InvitationInfo, Option<String>)>),
    Destinations(Box<DestinationList>),
    Ownership(Box<OwnershipResponse>),
    Identity(Box<IdentityResponse>),
    Taken(Box<TakeOutcome>),
}

/// An account as shown to its owner and to administrators. For an operator, who has the cluster secret but no account,
/// `name` is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct AccountInfo {
    pub name: String,
    pub rank: AccountRole,
    pub is_suspended: bool,
    pub has_password: bool,
    /// The number of keys that authenticate as this account.
    pub keys: u32,
    /// Creation time, as Unix time in milliseconds.
    pub since_ms: u64,
}

/// The metadata of a key, without its secret.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct KeyInfo {
    /// A short id by which users can refer to the key.
    pub id: String,
    pub label: String,
    pub reach: TokenScope,
    pub since_ms: u64,
    /// When the key last opened a session, as Unix time in milliseconds, or 0 if it never has.
    pub used_ms: u64,
    /// When the key expires, as Unix time in milliseconds, or 0 if it never does.
    pub expires_ms: u64,
    /// Whether the request was authenticated with this key.
    pub is_own: bool,
}

/// The metadata of an invitation, without its code.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct InvitationInfo {
    pub id: String,
    /// The number of registrations left.
    pub uses: u32,
    pub expires_ms: u64,
}

/// A banned network.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct BanInfo {
    pub network: Network,
    /// When the ban started, as Unix time in milliseconds.
    pub since_ms: u64,
    /// When the ban expires, as Unix time in milliseconds, or 0 if it is permanent.
    pub expires_ms: u64,
}

//! Accounts: who belongs to a cluster, what is asked about them, and what is answered.

use std::fmt;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};

use crate::types::Network;

/// Who may talk in a cluster without an account. The greater is the stricter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Auth {
    /// Everybody. An account protects its name.
    #[default]
    Open,
    /// Only accounts. Guests read public rooms.
    Accounts,
    /// Only accounts. Guests learn nothing.
    Closed,
}

impl Auth {
    /// As it stands in the configuration.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Auth::Open => "open",
            Auth::Accounts => "accounts",
            Auth::Closed => "closed",
        }
    }
}

/// What an account may do beside talking.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Rank {
    #[default]
    Member,
    /// Sees to accounts, keys and invitations.
    Administrator,
}

impl Rank {
    /// As the programs show it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Rank::Member => "member",
            Rank::Administrator => "administrator",
        }
    }
}

/// How much of its account's rights a key has. The greater has all that the smaller has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Scope {
    Read,
    Write,
    /// Also what concerns the account itself, and what its rank allows.
    #[default]
    All,
}

impl Scope {
    pub const ALL: [Scope; 3] = [Scope::Read, Scope::Write, Scope::All];

    /// As the programs show it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Scope::Read => "read",
            Scope::Write => "write",
            Scope::All => "all",
        }
    }
}

/// What a key may do, and where.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Reach {
    pub scope: Scope,
    /// The names of its rooms, as they are compared. None: all rooms.
    pub rooms: Vec<Arc<str>>,
}

/// A text that nobody may read over somebody's shoulder: a password, or the code of an invitation.
#[derive(Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Hidden(pub String);

impl fmt::Debug for Hidden {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(hidden)")
    }
}

/// The secret of a key: 32 random bytes in a file, or as a token.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct KeySecret(pub [u8; 32]);

impl fmt::Debug for KeySecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(hidden)")
    }
}

impl KeySecret {
    /// Whether it is none.
    #[must_use]
    pub fn is_none(&self) -> bool {
        self.0 == [0; 32]
    }

    /// The key as a token: text for headers, environments and settings.
    #[must_use]
    pub fn token(&self) -> String {
        format!("{TOKEN_PREFIX}{}", URL_SAFE_NO_PAD.encode(self.0))
    }

    /// The key that a token is of.
    #[must_use]
    pub fn of_token(text: &str) -> Option<KeySecret> {
        let bytes = URL_SAFE_NO_PAD.decode(text.trim().strip_prefix(TOKEN_PREFIX)?).ok()?;
        bytes.try_into().ok().map(KeySecret).filter(|key| !key.is_none())
    }

    /// Returns whether a text is meant as a token, even if it is damaged. Short ones may be user names.
    pub(crate) fn resembles_token(text: &str) -> bool {
        text.split_once(TOKEN_PREFIX).is_some_and(|(_, rest)| rest.len() >= 24)
    }
}

/// By which people, and programs that look for leaked secrets, know a token.
const TOKEN_PREFIX: &str = "syncnet_";

/// A key that is to speak for an account.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct KeyOffer {
    pub secret: KeySecret,
    /// What people call it: the machine, or the script.
    pub label: String,
    pub reach: Reach,
    /// In milliseconds since 1970; 0: never.
    pub expires_ms: u64,
}

/// A request about accounts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum AccountAsk {
    /// Who speaks here? Answered by `Account`.
    Whoami,
    /// The key speaks for the account from now on. Whoever knows the password may ask for it.
    Login { name: String, password: Hidden, key: KeyOffer },
    /// Makes an account. `invitation` may be empty where everybody may register.
    Register { name: String, password: Hidden, key: KeyOffer, invitation: Hidden },
    /// The key that speaks here speaks for its account no more.
    Logout,
    /// Another password for the own account.
    Password { old: Hidden, new: Hidden },
    /// One more key for the own account.
    AddKey(KeyOffer),
    /// The keys of an account, for itself and for administrators. Empty: the own one. Answered by `Keys`.
    Keys { name: String },
    /// Ends keys, by their id or label. `name` as in `Keys`.
    RemoveKey { name: String, which: String },
    /// What only administrators may ask.
    Administer(AdminAsk),
}

/// A request of somebody who sees to the accounts of others.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum AdminAsk {
    /// The accounts after that name, as it is compared; answered by `Accounts`.
    Accounts {
        after: String,
    },
    /// Makes an account for somebody. Without a password only keys speak for it.
    Add {
        name: String,
        password: Hidden,
        rank: Rank,
    },
    Change {
        name: String,
        change: AccountChange,
    },
    /// Whoever has this code may register, so many times.
    Invite {
        code: Hidden,
        uses: u32,
        expires_ms: u64,
    },
    /// Answered by `Invitations`.
    Invitations,
    /// Ends an invitation, by its id.
    Uninvite {
        which: String,
    },
    /// Nobody may connect from there, until then; 0: for ever.
    Ban {
        network: Network,
        expires_ms: u64,
    },
    /// Answered by `Bans`.
    Bans,
    Unban {
        network: Network,
    },
}

/// What an administrator changes of an account.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum AccountChange {
    Rank(Rank),
    /// A suspended account may do nothing.
    Suspended(bool),
    Password(Hidden),
    /// It is no more, and its name is free.
    Deleted,
    /// Sets the password and revokes all keys, in one step. Needs feature level 6.
    PasswordAndRevoke(Hidden),
}

/// An answer about accounts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum AccountTold {
    Done,
    Account(AccountInfo),
    /// A page, and whether there are more after the last of these.
    Accounts(Vec<AccountInfo>, bool),
    Keys(Vec<KeyInfo>),
    Invitations(Vec<InvitationInfo>),
    Bans(Vec<BanInfo>),
}

/// An account, as its owner and administrators see it. Whoever knows the cluster's secret has none: its name is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct AccountInfo {
    pub name: String,
    pub rank: Rank,
    pub is_suspended: bool,
    pub has_password: bool,
    /// How many keys speak for it.
    pub keys: u32,
    /// Since when there is this account, in milliseconds since 1970.
    pub since_ms: u64,
}

/// A key, without its secret.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct KeyInfo {
    /// By which it can be named.
    pub id: String,
    pub label: String,
    pub reach: Reach,
    pub since_ms: u64,
    /// When a session was last opened with it; 0: never.
    pub used_ms: u64,
    /// 0: never.
    pub expires_ms: u64,
    /// Whether it is the one that asks.
    pub is_own: bool,
}

/// An invitation, without its code.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct InvitationInfo {
    pub id: String,
    /// How many more may register with it.
    pub uses: u32,
    pub expires_ms: u64,
}

/// A network from which nobody may connect.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct BanInfo {
    pub network: Network,
    /// In milliseconds since 1970.
    pub since_ms: u64,
    /// 0: never.
    pub expires_ms: u64,
}

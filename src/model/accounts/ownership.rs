//! Requests about what acts for an account or depends on it: team integrations, offboarding and reset links. All need feature
//! level 9. The order of variants and fields is part of the native protocol, and their names are those of the WebSocket API.

use serde::{Deserialize, Serialize};

use crate::model::{SecretString, is_bot};
use crate::types::RoomId;

/// `name` is the name of an account, and `bot` that of an integration, with or without its marker. A `token` is chosen by the
/// client. The response is `Done`, and the caller must be an administrator, unless a variant says otherwise.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
#[non_exhaustive]
pub enum OwnershipRequest {
    /// Lists what a change would do to an account's dependents. Every account may ask about itself, with an empty name.
    Dependents {
        name: String,
        change: PlannedChange,
    },
    /// Lists the tokens of all integrations. `after` is the `more` of the previous page.
    Integrations {
        after: Option<String>,
    },
    /// Lists the caller's direct conversations with users who can no longer read them. Open to every account.
    Departures,
    /// Creates a team integration, or adds a token to one. It joins the private `rooms`, which the caller must moderate.
    AddIntegration {
        bot: String,
        token: SecretString,
        rooms: Vec<String>,
    },
    /// Makes a personal bot a team integration, with its tokens and open alerts.
    Adopt {
        bot: String,
    },
    /// Replaces a team integration's token, which keeps working for `overlap_ms`. `key` is needed if it has several.
    Rotate {
        bot: String,
        key: Option<String>,
        token: SecretString,
        overlap_ms: u64,
    },
    /// Stops reporting the rejected requests of a disabled token, for good.
    Dismiss {
        key: String,
    },
    /// Suspends an account, or completes the handover of a suspended one. The successor replaces it on call and in escalation
    /// steps. With `pass_rooms`, each room of which it is the only owner passes to the successor or to another member.
    Offboard {
        name: String,
        successor: Option<String>,
        pass_rooms: bool,
        revoke_keys: bool,
    },
    /// Revokes the caller's other logins and all tokens, and removes the destinations that this login has not added. Open to
    /// every login.
    EndOtherAccess,
    RemoveDestination {
        name: String,
        destination: u64,
    },
    /// Replaces an account's reset link, or without a code ends it. A code has at least 16 letters or digits.
    ResetLink {
        name: String,
        code: Option<SecretString>,
    },
    /// Sets the password. It needs no authentication, and does not log in.
    UseResetLink {
        name: String,
        code: SecretString,
        password: SecretString,
    },
    /// Like `Dependents`, but also lists the kinds that a native client of 0.4.0 cannot decode. Other clients always get those.
    /// It needs a server that supports feature level 10.
    AllDependents {
        name: String,
        change: PlannedChange,
    },
}

impl OwnershipRequest {
    pub(crate) fn is_query(&self) -> bool {
        use OwnershipRequest::{AllDependents, Departures, Dependents, Integrations};
        matches!(self, Dependents { .. } | AllDependents { .. } | Integrations { .. } | Departures)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum PlannedChange {
    /// Lists everything, as a new password keeps it.
    None,
    Suspend,
    SuspendAndRevoke,
    Delete,
    /// A password reset that revokes all keys.
    RevokeAll,
    EndOtherAccess,
    /// The revocation of the keys with this id or label.
    RevokeKey(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum OwnershipResponse {
    /// In the order of [`DependentKind`]. `omitted` counts the entries that did not fit.
    Dependents {
        entries: Vec<Dependent>,
        omitted: u32,
    },
    /// In no useful order.
    Integrations {
        tokens: Vec<IntegrationToken>,
        more: Option<String>,
    },
    Departures(Vec<Departure>),
}

/// Something that acts for an account or depends on it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Dependent {
    pub kind: DependentKind,
    pub effect: DependentEffect,
    /// The name of a bot or an account, the id of a token, or the number of a destination. Otherwise empty.
    pub id: String,
    /// Some of its rooms that the caller may read.
    pub rooms: Vec<String>,
    /// The number of its rooms that the caller may not read.
    pub private_rooms: u32,
    /// What it is, as in `the bot ci [bot] in ops and 1 private room`.
    pub subject: String,
    /// What happens to it, as in `stops until the account is restored`. Empty if nothing does.
    pub consequence: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum DependentKind {
    OnCall,
    Escalation,
    TakenAlerts,
    /// The rooms of which the account is the only owner who is not suspended.
    OwnedRooms,
    /// The monitors that accept no one else's pings.
    Monitors,
    /// The account is the only administrator who is not suspended.
    Administration,
    Destination,
    Logins,
    Invitations,
    /// The link that resets the account's own password.
    ResetLink,
    /// The links that it has created for others.
    IssuedResetLinks,
    Reminders,
    /// A personal bot, which an administrator can adopt.
    Bot,
    /// A team integration's token that the account has received.
    TeamToken,
    Token,
    /// The user of the identity provider who can sign on to the account.
    IdentityLink,
    /// Another account that it has created, invited, restored, promoted or given a password, as an administrator.
    SponsoredAccount,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum DependentEffect {
    Kept,
    /// It stops until the account is restored.
    Disabled,
    Ended,
    /// It keeps working, although another person may be able to use it. A token should be rotated.
    Exposed,
    Released,
    /// The duty stays, but the account loses its last destination.
    Unreachable,
}

/// A token of a team integration or a personal bot, or any disabled token whose requests were rejected. A team integration
/// without tokens has one entry with an empty `key`. Times are Unix times in milliseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct IntegrationToken {
    pub key: String,
    /// The bot's name with its marker, or the label of another token.
    pub name: String,
    /// The account of a personal token. `None` if it belongs to the team.
    pub owner: Option<String>,
    pub state: TokenState,
    /// The rooms of its scope that the caller may read, and the number of others. With neither, it is not limited.
    pub rooms: Vec<String>,
    pub private_rooms: u32,
    /// The number of its owner's private rooms that would reject it after an adoption, until their members add it.
    pub lost_rooms: u32,
    pub used: Option<u64>,
    pub expires: Option<u64>,
    /// The user who has received a team token.
    pub recipient: Option<String>,
    /// When a request was first rejected, unless an administrator has dismissed that.
    pub rejected: Option<u64>,
}

impl IntegrationToken {
    pub(crate) fn is_adoptable(&self) -> bool {
        self.owner.is_some() && is_bot(&self.name) && matches!(self.state, TokenState::Active | TokenState::Suspended)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum TokenState {
    Active,
    /// It works, but its recipient has left, or their key was revoked.
    Exposed,
    /// It was replaced, and works until it expires.
    Rotated,
    Suspended,
    Expired,
    #[default]
    Revoked,
}

impl TokenState {
    pub(crate) fn works(self) -> bool {
        matches!(self, TokenState::Active | TokenState::Exposed | TokenState::Rotated)
    }
}

/// A direct conversation with users who are suspended or deleted, or have left it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Departure {
    pub room: RoomId,
    pub users: Vec<String>,
    /// Whether the caller is its only reader.
    pub alone: bool,
}

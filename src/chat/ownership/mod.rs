//! Changes of who owns what: team integrations, and the handover of what depends on a user. They need feature level 9.

pub(crate) mod dependents;
mod handover;
pub(crate) mod integrations;

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::chat::accounts::Accounts;
use crate::chat::accounts::credentials::{NewKey, PasswordHash};
use crate::chat::actor::KeyId;
use crate::chat::alerts::Alerts;
use crate::chat::env::Env;
use crate::chat::rooms::Rooms;
use crate::chat::sessions::Sessions;
use crate::model::{DestinationId, Name};
use crate::types::AccountId;

/// The command for an [`OwnershipRequest`](crate::model::OwnershipRequest). A `name` includes the bot marker, and a `code` is a
/// hash. The order of variants and fields is part of the log format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum OwnershipChange {
    AddIntegration { name: Name, key: NewKey },
    Adopt { owner: AccountId, name: Name },
    Rotate { old: KeyId, new: KeyId, overlap_ms: u64 },
    Dismiss { key: KeyId },
    Offboard { account: AccountId, successor: Option<(AccountId, Arc<str>)>, pass_rooms: bool, revoke_keys: bool },
    EndOtherAccess { account: AccountId },
    RemoveDestination { account: AccountId, destination: DestinationId },
    ResetLink { account: AccountId, code: Option<KeyId> },
    UseResetLink { account: AccountId, code: KeyId, hash: Option<PasswordHash> },
}

impl OwnershipChange {
    /// Returns the text of the audit entry about the account `subject`. It is part of the replicated history, so it must not change.
    pub(super) fn audit_text(&self, subject: &str) -> String {
        match self {
            OwnershipChange::AddIntegration { name, key } => {
                format!("created a token for the team integration {} ({})", name.shown, key.id.short())
            }
            OwnershipChange::Adopt { name, .. } => format!("adopted {} from {subject} for the team", name.shown),
            OwnershipChange::Rotate { old, new, .. } => {
                format!("rotated a token of {subject} (from {} to {})", old.short(), new.short())
            }
            OwnershipChange::Dismiss { key } => format!("dismissed the rejected requests of the token {}", key.short()),
            OwnershipChange::Offboard { successor, pass_rooms, revoke_keys, .. } => {
                let successor = successor.as_ref().map(|(_, name)| format!(", named {name} as successor"));
                let rooms = if *pass_rooms { ", passed their rooms on" } else { "" };
                let keys = if *revoke_keys { ", revoked their keys" } else { "" };
                format!("suspended {subject}{}{rooms}{keys}", successor.unwrap_or_default())
            }
            OwnershipChange::EndOtherAccess { .. } => "ended all their other logins, tokens and destinations".into(),
            OwnershipChange::RemoveDestination { destination, .. } => {
                format!("removed the destination {destination} of {subject}")
            }
            OwnershipChange::ResetLink { code: Some(_), .. } => format!("created a password reset link for {subject}"),
            OwnershipChange::ResetLink { code: None, .. } => format!("ended the password reset link of {subject}"),
            OwnershipChange::UseResetLink { .. } => "set their password with a reset link".into(),
        }
    }
}

/// The parts of the state in which something can pass to another owner.
pub(super) struct Transfer<'a> {
    pub env: &'a Env,
    pub accounts: &'a mut Accounts,
    pub rooms: &'a mut Rooms,
    pub sessions: &'a mut Sessions,
    pub alerts: &'a mut Alerts,
}

/// Borrows an `Access` from a [`Transfer`], so that its alerts can be changed meanwhile.
macro_rules! access {
    ($parts:expr) => {
        $crate::chat::access::Access {
            env: $parts.env,
            accounts: $parts.accounts,
            rooms: $parts.rooms,
            sessions: $parts.sessions,
        }
    };
}
use access;

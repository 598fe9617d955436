//! The commands of single sign-on and pairing. They need feature level 9, unless a variant says otherwise.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::credentials::NewKey;
use super::identities::{ExternalId, LinkTrust};
use crate::chat::actor::KeyId;
use crate::model::{AccountRole, Name, SyncAction};
use crate::types::{AccountId, FeatureLevel};

/// A `code` is a hash. A `rank` is `None` if the provider does not decide it. The order of variants and fields is part of the
/// log format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum IdentityChange {
    /// Creates the account of a user whom the provider has authenticated.
    Register {
        id: ExternalId,
        name: Name,
        full_name: Arc<str>,
        rank: Option<AccountRole>,
        key: NewKey,
    },
    /// Logs such a user in. At `generation`, the account had their identity, or with `link` a password that they knew.
    LogIn {
        account: AccountId,
        generation: u32,
        link: Option<(ExternalId, LinkTrust)>,
        rank: Option<AccountRole>,
        key: NewKey,
    },
    /// From feature level 10, it also ends what an earlier link has granted, unless the new one has another issuer.
    Link {
        account: AccountId,
        id: Option<ExternalId>,
    },
    Pair {
        account: AccountId,
        code: KeyId,
    },
    UsePairing {
        account: AccountId,
        code: KeyId,
        key: NewKey,
    },
    Sync {
        account: AccountId,
        login_ms: Option<u64>,
        action: SyncAction,
    },
    /// Replaces `LogIn` from feature level 10, which the rest need too. A change of the role gets its own audit entry.
    SignOn {
        account: AccountId,
        generation: u32,
        link: Option<(ExternalId, LinkTrust)>,
        rank: Option<AccountRole>,
        key: NewKey,
        full_name: Arc<str>,
    },
    /// Records that a server has refused the user to whom the account was linked at `generation`.
    Refuse {
        account: AccountId,
        generation: u32,
        cause: Arc<str>,
    },
    /// Like `Link`, but the account keeps what an earlier link has granted.
    LinkKeepingAccess {
        account: AccountId,
        id: Option<ExternalId>,
    },
    Emergency {
        account: AccountId,
        is_emergency: bool,
    },
}

impl IdentityChange {
    /// Returns the login key that the change adds.
    pub(crate) fn key(&self) -> Option<&NewKey> {
        use IdentityChange::{LogIn, Register, SignOn, UsePairing};
        match self {
            Register { key, .. } | LogIn { key, .. } | SignOn { key, .. } | UsePairing { key, .. } => Some(key),
            _ => None,
        }
    }

    pub(crate) fn level(&self) -> FeatureLevel {
        use IdentityChange::{
            Emergency, Link, LinkKeepingAccess, LogIn, Pair, Refuse, Register, SignOn, Sync, UsePairing,
        };
        match self {
            Register { .. } | LogIn { .. } | Link { .. } | Pair { .. } | UsePairing { .. } | Sync { .. } => {
                FeatureLevel::SINGLE_SIGN_ON
            }
            SignOn { .. } | Refuse { .. } | LinkKeepingAccess { .. } | Emergency { .. } => {
                FeatureLevel::GUARDED_SIGN_ON
            }
        }
    }

    /// Returns the text of the audit entry about the account `name`. It is part of the replicated history, so it must not change.
    pub(in crate::chat) fn audit_text(&self, name: &str) -> String {
        let key =
            self.key().map(|key| format!("with the key \"{}\" ({})", key.label, key.id.short())).unwrap_or_default();
        let role = |rank: &Option<AccountRole>| rank.map(|it| format!(" as {}", it.name())).unwrap_or_default();
        let user = |id: &ExternalId| format!("the subject \"{}\" of {}", id.subject, id.issuer);
        match self {
            IdentityChange::Register { id, rank, .. } => {
                format!("registered by single sign-on{} {key}, for {}", role(rank), user(id))
            }
            IdentityChange::LogIn { link: None, rank, .. } => {
                format!("logged in by single sign-on{} {key}", role(rank))
            }
            IdentityChange::LogIn { link: Some((id, _)), rank, .. } => {
                format!("linked their account to {}, and logged in{} {key}", user(id), role(rank))
            }
            IdentityChange::Link { id: Some(id), .. } => format!("linked {name} to {}", user(id)),
            IdentityChange::Link { id: None, .. } => format!("unlinked {name} from the identity provider"),
            IdentityChange::SignOn { link: None, .. } => format!("logged in by single sign-on {key}"),
            IdentityChange::SignOn { link: Some((id, _)), .. } => {
                format!("linked their account to {}, and logged in {key}", user(id))
            }
            IdentityChange::Refuse { cause, .. } => format!("was refused at single sign-on: {cause}"),
            IdentityChange::LinkKeepingAccess { id: Some(id), .. } => {
                format!("linked {name} to {}, and kept their access", user(id))
            }
            IdentityChange::LinkKeepingAccess { id: None, .. } => {
                format!("unlinked {name} from the identity provider, and kept their access")
            }
            IdentityChange::Emergency { is_emergency: true, .. } => format!("made {name} an emergency account"),
            IdentityChange::Emergency { is_emergency: false, .. } => format!("made {name} an ordinary account"),
            IdentityChange::Pair { .. } => format!("created a pairing link for {name}"),
            IdentityChange::UsePairing { .. } => format!("logged in another device by pairing, {key}"),
            IdentityChange::Sync { action, .. } => match action {
                SyncAction::Promote => format!("promoted {name} in a directory sync"),
                SyncAction::Demote => format!("demoted {name} in a directory sync"),
                SyncAction::Suspend => format!("suspended {name} in a directory sync"),
            },
        }
    }
}

//! The links between accounts and the users of an identity provider. A linked account has no password.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Accounts;
use crate::chat::actor::KeyId;
use crate::limits;
use crate::model::{AccountRole, DestinationId, ErrorCode};
use crate::types::AccountId;

/// Identifies a user of a provider. The order of the fields is part of the log and checkpoint formats.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ExternalId {
    pub issuer: Arc<str>,
    pub subject: Arc<str>,
}

impl ExternalId {
    pub(crate) fn is_valid(&self) -> bool {
        [&self.issuer, &self.subject]
            .iter()
            .all(|part| (1..=limits::EXTERNAL_ID_BYTES_MAX).contains(&part.len()) && !part.contains(char::is_control))
    }
}

/// What shows that an identity belongs to the account's user. The order of the variants is part of the log and checkpoint
/// formats.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum LinkTrust {
    /// The identity has created the account, an operator has linked it, or it knew the password and has the account's name.
    Confirmed,
    /// It knew the password, which it may have stolen.
    PasswordOnly,
    /// The account's access was revoked since then, so it cannot sign on. The link stays, because an account without one could
    /// get a password, and no sync would suspend it.
    Blocked,
}

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct IdentityLink {
    pub id: ExternalId,
    /// The last login at the provider, as Unix time in milliseconds.
    pub login_ms: Option<u64>,
    pub trust: LinkTrust,
    /// The default below feature level 10. It has its own checkpoint record.
    #[serde(skip)]
    pub details: LinkDetails,
}

/// What the account had before its link, and what the provider has last said. With the default values, the link counts as
/// having granted everything. The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct LinkDetails {
    /// When the link was created, as Unix time in milliseconds.
    pub since_ms: u64,
    /// The account's newest destination at that time.
    pub last_destination: Option<DestinationId>,
    /// Whether the account is an administrator for another reason than the link.
    pub has_own_role: bool,
    /// Whether the latest sign-on was refused.
    pub is_refused: bool,
    /// The full name that the provider has last sent. Until that changes, the user can choose another.
    pub full_name: Arc<str>,
}

/// An account has at most one identity, and an identity at most one account.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Identities {
    links: BTreeMap<AccountId, IdentityLink>,
    accounts: BTreeMap<ExternalId, AccountId>,
}

impl Identities {
    pub fn of(&self, account: AccountId) -> Option<&IdentityLink> {
        self.links.get(&account)
    }

    pub fn account(&self, id: &ExternalId) -> Option<AccountId> {
        self.accounts.get(id).copied()
    }

    pub fn all(&self) -> &BTreeMap<AccountId, IdentityLink> {
        &self.links
    }

    /// Checks that an identity can be given to an account.
    pub fn check_free(&self, id: &ExternalId) -> Result<(), ErrorCode> {
        match self.account(id) {
            Some(_) => Err(ErrorCode::IdentityTaken),
            None if id.is_valid() => Ok(()),
            None => Err(ErrorCode::Malformed),
        }
    }

    /// Replaces the account's link.
    pub(super) fn insert(&mut self, account: AccountId, link: IdentityLink) -> Result<(), ErrorCode> {
        self.check_free(&link.id)?;
        self.remove(account);
        self.accounts.insert(link.id.clone(), account);
        self.links.insert(account, link);
        Ok(())
    }

    pub(super) fn remove(&mut self, account: AccountId) {
        if let Some(link) = self.links.remove(&account) {
            self.accounts.remove(&link.id);
        }
    }

    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut u64> {
        self.links.values_mut().flat_map(|link| link.login_ms.iter_mut().chain([&mut link.details.since_ms]))
    }
}

impl Accounts {
    pub(crate) fn identities(&self) -> &Identities {
        &self.identities
    }

    /// Links or unlinks an account, which ends its password and the logins in progress. Returns false if nothing has changed.
    pub(in crate::chat) fn set_identity(
        &mut self,
        account: AccountId,
        link: Option<(&ExternalId, LinkTrust)>,
    ) -> Result<bool, ErrorCode> {
        let user = self.accounts.get_mut(&account).ok_or(ErrorCode::NoSuchAccount)?;
        match (link, self.identities.links.get_mut(&account)) {
            (Some((id, trust)), Some(old)) if old.id == *id => {
                return Ok(std::mem::replace(&mut old.trust, trust) != trust);
            }
            (Some((id, trust)), _) => {
                let link = IdentityLink { id: id.clone(), login_ms: None, trust, details: LinkDetails::default() };
                self.identities.insert(account, link)?
            }
            (None, Some(_)) => self.identities.remove(account),
            (None, None) => return Ok(false),
        }
        (user.password, user.generation) = (None, user.generation.wrapping_add(1));
        self.reset_links.remove(&account);
        Ok(true)
    }

    pub(in crate::chat) fn link_details_mut(&mut self, account: AccountId) -> Option<&mut LinkDetails> {
        self.identities.links.get_mut(&account).map(|link| &mut link.details)
    }

    /// Returns the keys that the account has gained since its link. The linked user may have created any of them.
    pub(in crate::chat) fn keys_since_link(&self, account: AccountId) -> Vec<KeyId> {
        let since_ms = self.identities.of(account).map_or(u64::MAX, |link| link.details.since_ms);
        self.keys_of(account).filter(|(_, key)| key.since_ms >= since_ms).map(|(id, _)| *id).collect()
    }

    /// Returns whether the account is an administrator only because of its link.
    pub(in crate::chat) fn has_role_from_link(&self, account: AccountId) -> bool {
        self.get(account).is_some_and(|it| it.rank == AccountRole::Administrator)
            && self.identities.of(account).is_some_and(|link| !link.details.has_own_role)
    }

    pub(in crate::chat) fn block_unconfirmed_link(&mut self, account: AccountId) {
        if let Some(link) = self.identities.links.get_mut(&account).filter(|it| it.trust == LinkTrust::PasswordOnly) {
            link.trust = LinkTrust::Blocked;
        }
    }

    pub(in crate::chat) fn record_provider_login(&mut self, account: AccountId, now_ms: u64) {
        if let Some(link) = self.identities.links.get_mut(&account) {
            link.login_ms = Some(now_ms);
            link.details.is_refused = false;
        }
    }
}

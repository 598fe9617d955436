//! The links between accounts and the users of an identity provider. A linked account has no password.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Accounts;
use crate::limits;
use crate::model::ErrorCode;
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

    pub(super) fn all(&self) -> &BTreeMap<AccountId, IdentityLink> {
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
        self.links.values_mut().filter_map(|link| link.login_ms.as_mut())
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
                self.identities.insert(account, IdentityLink { id: id.clone(), login_ms: None, trust })?
            }
            (None, Some(_)) => self.identities.remove(account),
            (None, None) => return Ok(false),
        }
        (user.password, user.generation) = (None, user.generation.wrapping_add(1));
        self.reset_links.remove(&account);
        Ok(true)
    }

    pub(in crate::chat) fn block_unconfirmed_link(&mut self, account: AccountId) {
        if let Some(link) = self.identities.links.get_mut(&account).filter(|it| it.trust == LinkTrust::PasswordOnly) {
            link.trust = LinkTrust::Blocked;
        }
    }

    pub(in crate::chat) fn record_provider_login(&mut self, account: AccountId, now_ms: u64) {
        self.identities.links.entry(account).and_modify(|link| link.login_ms = Some(now_ms));
    }
}

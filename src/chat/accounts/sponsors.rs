//! Records who has given access to each account. A *sponsor* is an administrator who has created, invited, restored or
//! promoted the account, or has set its password. A sponsor may be able to log in to it, also after leaving.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::identities::ExternalId;
use super::{Account, Accounts};
use crate::chat::env::Env;
use crate::limits;
use crate::model::AccountRole;
use crate::types::{AccountId, FeatureLevel};

/// The order of variants and fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(in crate::chat) enum Sponsor {
    Account(AccountId),
    /// The case-folded name of a deleted account, and the hash of its linked identity. Its user may return with either.
    Deleted {
        name: Arc<str>,
        identity: Option<IdentityHash>,
    },
}

/// Recognizes an identity without keeping its subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct IdentityHash([u8; 8]);

fn hash_of(ExternalId { issuer, subject }: &ExternalId) -> IdentityHash {
    let hash = Sha256::digest(format!("{issuer}\n{subject}"));
    IdentityHash(std::array::from_fn(|index| hash[index]))
}

/// Leads from the case-folded name of a deleted account to the accounts with which its user has returned. The order of fields is
/// part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct DeletedLink {
    pub name: Arc<str>,
    identity: IdentityHash,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::chat) struct Sponsors {
    /// The latest sponsors of each account that has any, oldest first.
    by_account: BTreeMap<AccountId, Vec<Sponsor>>,
    /// Oldest first.
    deleted_links: VecDeque<DeletedLink>,
}

impl Sponsors {
    pub fn all(&self) -> &BTreeMap<AccountId, Vec<Sponsor>> {
        &self.by_account
    }

    pub fn deleted_links(&self) -> &VecDeque<DeletedLink> {
        &self.deleted_links
    }

    pub fn add_deleted_link(&mut self, link: DeletedLink) {
        self.deleted_links.retain(|other| *other != link);
        self.deleted_links.push_back(link);
        if self.deleted_links.len() > limits::DELETED_LINKS_MAX {
            self.deleted_links.pop_front();
        }
    }

    pub fn add(&mut self, account: AccountId, sponsor: Sponsor) {
        if sponsor == Sponsor::Account(account) {
            return;
        }
        let sponsors = self.by_account.entry(account).or_default();
        sponsors.retain(|other| *other != sponsor);
        sponsors.push(sponsor);
        if sponsors.len() > limits::SPONSORS_PER_ACCOUNT_MAX {
            sponsors.remove(0);
        }
    }

    /// Removes an account's sponsors. The accounts that it has sponsored inherit them, because they may have used it for that.
    pub fn clear(&mut self, account: AccountId) {
        let inherited = self.by_account.remove(&account).unwrap_or_default();
        let sponsored = self.by_account.iter().filter(|(_, sponsors)| sponsors.contains(&Sponsor::Account(account)));
        for other in Vec::from_iter(sponsored.map(|(other, _)| *other)) {
            inherited.iter().for_each(|sponsor| self.add(other, sponsor.clone()));
        }
    }

    /// Replaces an account that is being deleted, so that deleting it hides nothing.
    pub(super) fn forget(&mut self, account: &Account, identity: Option<&ExternalId>) {
        self.clear(account.id);
        let deleted = Sponsor::Deleted { name: account.name.folded.clone(), identity: identity.map(hash_of) };
        for sponsors in self.by_account.values_mut().filter(|sponsors| sponsors.contains(&Sponsor::Account(account.id)))
        {
            sponsors.retain(|other| *other != deleted && *other != Sponsor::Account(account.id));
            sponsors.push(deleted.clone());
        }
    }
}

impl Accounts {
    pub(in crate::chat) fn sponsors_mut(&mut self) -> &mut Sponsors {
        &mut self.sponsors
    }

    /// Records the link of an account that is about to be deleted.
    pub(in crate::chat) fn remember_link(&mut self, env: &Env, id: AccountId) {
        if let Some((account, link)) = self.get(id).zip(self.identities.of(id))
            && env.level >= FeatureLevel::SPONSORS
        {
            let link = DeletedLink { name: account.name.folded.clone(), identity: hash_of(&link.id) };
            self.sponsors.add_deleted_link(link);
        }
    }

    /// Returns the accounts that the user with this case-folded name has sponsored, directly or through other accounts. The user
    /// may have deleted their account and signed on again, so any account with the same identity counts as theirs, and is
    /// included. Administrators come first.
    pub(crate) fn sponsored_by(&self, folded: &str) -> Vec<&Account> {
        let user = self.named(folded).map(|account| account.id);
        let pairs = self.sponsors.all().iter().flat_map(|(id, all)| all.iter().map(move |sponsor| (*id, sponsor)));
        let deleted = self.sponsors.deleted_links.iter().filter(|link| *link.name == *folded);
        let mut identities = BTreeSet::from_iter(deleted.map(|link| link.identity));
        let links = self
            .identities
            .all()
            .iter()
            .filter(|(_, link)| !identities.is_empty() && identities.contains(&hash_of(&link.id)));
        let mut found = BTreeSet::from_iter(links.map(|(id, _)| *id).chain(user));
        identities.extend(user.and_then(|id| self.identities.of(id)).map(|link| hash_of(&link.id)));
        let mut by_sponsor = BTreeMap::<AccountId, Vec<AccountId>>::new();
        for (account, sponsor) in pairs {
            match sponsor {
                Sponsor::Account(id) => by_sponsor.entry(*id).or_default().push(account),
                Sponsor::Deleted { name, identity } => {
                    let is_user = **name == *folded || identity.is_some_and(|hash| identities.contains(&hash));
                    found.extend(is_user.then_some(account));
                }
            }
        }
        let mut pending = Vec::from_iter(found.iter().copied());
        while let Some(sponsor) = pending.pop() {
            pending.extend(by_sponsor.remove(&sponsor).into_iter().flatten().filter(|id| found.insert(*id)));
        }
        // A suspended account counts if restoring it would bring a credential back.
        let is_usable =
            |it: &&Account| !it.is_suspended || it.password.is_some() || self.keys_of(it.id).next().is_some();
        let others = found.into_iter().filter(|id| Some(*id) != user).filter_map(|id| self.get(id));
        let mut accounts = Vec::from_iter(others.filter(is_usable));
        accounts.sort_by_key(|account| account.rank != AccountRole::Administrator);
        accounts
    }
}

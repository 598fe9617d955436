//! Records who has given access to each account. A *sponsor* is an administrator who has created, invited, restored or
//! promoted the account, or has set its password. A sponsor may be able to log in to it, also after leaving.

use std::collections::{BTreeMap, BTreeSet};

use super::{Account, Accounts};
use crate::limits;
use crate::model::AccountRole;
use crate::types::AccountId;

/// The latest sponsors of each account that has any, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::chat) struct Sponsors(BTreeMap<AccountId, Vec<AccountId>>);

impl Sponsors {
    pub fn all(&self) -> &BTreeMap<AccountId, Vec<AccountId>> {
        &self.0
    }

    pub fn add(&mut self, account: AccountId, sponsor: AccountId) {
        if account == sponsor {
            return;
        }
        let sponsors = self.0.entry(account).or_default();
        sponsors.retain(|other| *other != sponsor);
        sponsors.push(sponsor);
        if sponsors.len() > limits::SPONSORS_PER_ACCOUNT_MAX {
            sponsors.remove(0);
        }
    }

    /// Removes an account's sponsors. The accounts that it has sponsored inherit them, because they may have used it for that.
    pub fn clear(&mut self, account: AccountId) {
        let inherited = self.0.remove(&account).unwrap_or_default();
        let sponsored = self.0.iter().filter(|(_, sponsors)| sponsors.contains(&account));
        for other in Vec::from_iter(sponsored.map(|(other, _)| *other)) {
            inherited.iter().for_each(|sponsor| self.add(other, *sponsor));
        }
    }

    pub(super) fn forget(&mut self, deleted: AccountId) {
        self.clear(deleted);
        self.0.values_mut().for_each(|sponsors| sponsors.retain(|sponsor| *sponsor != deleted));
        self.0.retain(|_, sponsors| !sponsors.is_empty());
    }
}

impl Accounts {
    pub(in crate::chat) fn sponsors_mut(&mut self) -> &mut Sponsors {
        &mut self.sponsors
    }

    /// Returns the active accounts that a user has sponsored, directly or through other accounts. Administrators come first.
    pub(crate) fn sponsored_by(&self, user: AccountId) -> Vec<&Account> {
        let mut by_sponsor = BTreeMap::<AccountId, Vec<AccountId>>::new();
        for (account, sponsors) in self.sponsors.all() {
            sponsors.iter().for_each(|sponsor| by_sponsor.entry(*sponsor).or_default().push(*account));
        }
        let (mut found, mut pending) = (BTreeSet::new(), vec![user]);
        while let Some(sponsor) = pending.pop() {
            pending.extend(by_sponsor.remove(&sponsor).into_iter().flatten().filter(|account| found.insert(*account)));
        }
        let others = found.into_iter().filter(|id| *id != user).filter_map(|id| self.get(id));
        let mut active = Vec::from_iter(others.filter(|account| !account.is_suspended));
        active.sort_by_key(|account| account.rank != AccountRole::Administrator);
        active
    }
}

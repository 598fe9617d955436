//! Accounts, the keys that speak for them, and invitations.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::command::{KeyId, NewKey, PasswordHash};
use super::grants::{Grant, Grants};
use super::shares::{Ledger, Owner, SharedTable};
use crate::limits;
use crate::talk::{Code, Name, Rank, Reach};
use crate::types::{AccountId, Origin, RoomId};

/// Somebody who belongs to the cluster, also while nobody is connected.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Account {
    pub id: AccountId,
    /// Nobody else may have it.
    pub name: Name,
    pub rank: Rank,
    pub is_suspended: bool,
    /// Without one only keys speak for it.
    pub password: Option<PasswordHash>,
    /// Counts up with each password: what an earlier one has proved counts no more.
    pub generation: u32,
    /// In milliseconds since 1970.
    pub since_ms: u64,
}

/// A secret that speaks for an account: of it only the hash by which it is found is kept.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Key {
    pub account: AccountId,
    pub label: Arc<str>,
    pub reach: Reach,
    /// In milliseconds since 1970.
    pub since_ms: u64,
    /// When a session was last opened with it; 0: never.
    pub used_ms: u64,
    /// 0: never.
    pub expires_ms: u64,
}

impl Key {
    pub(super) fn is_expired(&self, now_ms: u64) -> bool {
        self.expires_ms != 0 && self.expires_ms <= now_ms
    }
}

/// How a key left its account. The order of variants is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum FormerKey {
    RevokedToken,
    RevokedLogin,
    /// The only kind that can log in again, because released clients keep one key for all their logins.
    LoggedOut,
}

/// Whoever knows its code may register.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Invitation {
    /// How many more.
    pub uses: u32,
    /// In milliseconds since 1970.
    pub expires_ms: u64,
}

/// Somebody who wants something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Person<'a> {
    /// Knows the cluster's secret, and has no name.
    Operator,
    /// A server's agent. It speaks for clients over HTTP that this server lets post.
    Agent,
    Account(&'a Account, &'a Reach),
    Guest,
}

impl Person<'_> {
    /// Returns the user to whom table entries are charged when this principal connects with `key` from `origin`.
    pub(super) fn owner(self, key: &KeyId, origin: Origin) -> Owner {
        match self {
            Person::Account(account, _) => Owner::Account(account.id),
            _ if origin == Origin(0) => Owner::Local(std::array::from_fn(|n| key.0[n])),
            _ => Owner::Network(origin),
        }
    }
}

/// All of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Accounts {
    accounts: BTreeMap<AccountId, Account>,
    by_name: BTreeMap<Arc<str>, AccountId>,
    keys: BTreeMap<KeyId, Key>,
    by_account: BTreeSet<(AccountId, KeyId)>,
    pub(super) grants: Grants,
    /// Keys that have left their account, which is the entry's owner. The rank is the log index at which they did.
    pub(super) former_keys: SharedTable<KeyId, FormerKey>,
    /// The networks from which accounts were registered without an invitation.
    pub(super) owners: Ledger<AccountId>,
    /// By the hash of their code.
    invitations: BTreeMap<KeyId, Invitation>,
    /// The room in which stands what administrators did, once they did something.
    pub(super) record: Option<RoomId>,
    /// What the last changes came to, the oldest first: (log age in milliseconds, ticket, outcome).
    recent: VecDeque<(u64, u64, Result<(), Code>)>,
}

impl Accounts {
    /// Whether there never was anything to see to: then nobody needs to be looked up.
    #[must_use]
    pub fn is_unused(&self) -> bool {
        self.accounts.is_empty() && self.record.is_none() && self.recent.is_empty()
    }

    /// How many accounts there are.
    #[must_use]
    pub fn count(&self) -> usize {
        self.accounts.len()
    }

    #[must_use]
    pub fn get(&self, id: AccountId) -> Option<&Account> {
        self.accounts.get(&id)
    }

    pub fn get_mut(&mut self, id: AccountId) -> Option<&mut Account> {
        self.accounts.get_mut(&id)
    }

    /// The account of that folded name.
    #[must_use]
    pub fn named(&self, folded: &str) -> Option<&Account> {
        self.by_name.get(folded).and_then(|id| self.accounts.get(id))
    }

    /// The accounts after that folded name.
    pub fn after(&self, folded: &str) -> impl Iterator<Item = &Account> {
        let after = (std::ops::Bound::Excluded(folded), std::ops::Bound::Unbounded);
        self.by_name.range::<str, _>(after).filter_map(|(_, id)| self.accounts.get(id))
    }

    /// The keys that speak for an account.
    pub fn keys_of(&self, account: AccountId) -> impl Iterator<Item = (&KeyId, &Key)> {
        let all = self.by_account.range((account, KeyId([0; 16]))..=(account, KeyId([0xFF; 16])));
        all.filter_map(|(_, id)| self.keys.get_key_value(id))
    }

    #[must_use]
    pub fn key(&self, id: &KeyId) -> Option<&Key> {
        self.keys.get(id)
    }

    pub fn invitations(&self) -> impl Iterator<Item = (&KeyId, &Invitation)> {
        self.invitations.iter()
    }

    /// Who speaks with that key.
    #[must_use]
    pub fn person(&self, key: &KeyId, now_ms: u64) -> Person<'_> {
        if *key == KeyId::AGENTS {
            return Person::Agent;
        }
        let grant = self.grants.get(key);
        let key = self.keys.get(key).filter(|key| !key.is_expired(now_ms));
        match key.and_then(|key| Some((self.accounts.get(&key.account)?, &key.reach))) {
            Some((account, reach)) => Person::Account(account, grant.map_or(reach, |grant| &grant.scope)),
            None => Person::Guest,
        }
    }

    /// Who holds a name while a session of that key has it: the account that it belongs to, else the key. `None`: it is another's.
    #[must_use]
    pub fn holder(&self, folded: &str, key: KeyId) -> Option<KeyId> {
        // As nearly always.
        if self.by_name.is_empty() {
            return Some(key);
        }
        match self.by_name.get(folded) {
            None => Some(key),
            Some(id) => self.keys.get(&key).filter(|key| key.account == *id).map(|_| holder_of(*id)),
        }
    }

    /// Adds an account that wasn't there.
    ///
    /// # Errors
    /// [`Code::AccountsFull`].
    pub fn add(&mut self, account: Account) -> Result<(), Code> {
        if self.accounts.len() >= limits::ACCOUNTS_MAX {
            return Err(Code::AccountsFull);
        }
        self.by_name.insert(account.name.folded.clone(), account.id);
        self.accounts.insert(account.id, account);
        Ok(())
    }

    /// Removes an account with its keys.
    pub fn remove(&mut self, id: AccountId) {
        if let Some(account) = self.accounts.remove(&id) {
            self.by_name.remove(&account.name.folded);
            self.owners.release(id);
            let keys: Vec<KeyId> = self.keys_of(id).map(|(key, _)| *key).collect();
            keys.iter().for_each(|key| self.remove_key(key));
        }
    }

    /// A key that has run out, if the account has so many that another needs its place.
    ///
    /// # Errors
    /// [`Code::TooManyKeys`] if none has.
    pub fn key_too_many(&self, account: AccountId, now_ms: u64) -> Result<Option<KeyId>, Code> {
        if self.keys_of(account).count() < limits::KEYS_PER_ACCOUNT_MAX {
            return Ok(None);
        }
        let over = self.keys_of(account).find(|(_, key)| key.is_expired(now_ms)).map(|(id, _)| *id);
        over.map(Some).ok_or(Code::TooManyKeys)
    }

    /// The key speaks for the account; false if it did so already.
    ///
    /// # Errors
    /// [`Code::HasAccount`] if it speaks for another.
    pub fn add_key(&mut self, account: AccountId, new: &NewKey, now_ms: u64) -> Result<bool, Code> {
        let NewKey { id, label, reach, expires_ms } = new;
        let before = self.keys.get(id).cloned();
        if before.as_ref().is_some_and(|before| before.account != account) {
            return Err(Code::HasAccount);
        }
        let (since_ms, used_ms) = before.as_ref().map_or((now_ms, 0), |before| (before.since_ms, before.used_ms));
        let (label, reach, expires_ms) = (label.clone(), reach.clone(), *expires_ms);
        let new = Key { account, label, reach, since_ms, used_ms, expires_ms };
        let is_new = before.as_ref() != Some(&new);
        self.keys.insert(*id, new);
        self.former_keys.remove(id);
        self.by_account.insert((account, *id));
        Ok(is_new)
    }

    /// The key speaks for nobody.
    pub fn remove_key(&mut self, id: &KeyId) {
        if let Some(key) = self.keys.remove(id) {
            self.by_account.remove(&(key.account, *id));
            self.grants.remove(*id);
        }
    }

    /// Returns whether a key was revoked. It may have leaked, so no account can have it again.
    pub(super) fn is_revoked(&self, id: &KeyId) -> bool {
        self.former_keys.get(id).is_some_and(|kind| *kind != FormerKey::LoggedOut)
    }

    /// Returns whether a key is a token that was revoked or has expired. Unlike a login key, it never becomes a guest.
    pub(crate) fn is_ended_token(&self, id: &KeyId, now_ms: u64) -> bool {
        self.former_keys.get(id) == Some(&FormerKey::RevokedToken)
            || (self.is_token(id) && self.key(id).is_some_and(|key| key.is_expired(now_ms)))
    }

    /// Returns whether a key is a token rather than an unrestricted login key.
    pub(crate) fn is_token(&self, id: &KeyId) -> bool {
        self.grants.get(id).is_some()
    }

    /// Returns the room that each room name of a token is pinned to.
    pub(crate) fn pins(&self, id: &KeyId) -> impl Iterator<Item = Option<RoomId>> + use<'_> {
        self.grants.get(id).into_iter().flat_map(Grant::pins)
    }

    /// Extends keys of an account by the tokens that were derived from them, directly or not.
    pub(super) fn with_derived(&self, account: AccountId, mut keys: Vec<KeyId>) -> Vec<KeyId> {
        let mut next = 0;
        while let Some(&issuer) = keys.get(next) {
            for (id, _) in self.keys_of(account) {
                if self.grants.get(id).is_some_and(|grant| grant.issuer == Some(issuer)) && !keys.contains(id) {
                    keys.push(*id);
                }
            }
            next += 1;
        }
        keys
    }

    /// Returns the accounts with an id above `id`, oldest first.
    pub(crate) fn newer_than(&self, id: AccountId) -> impl Iterator<Item = &Account> {
        self.accounts.range(id.next()..).map(|(_, account)| account)
    }

    /// A session was opened with the key.
    pub fn used(&mut self, id: &KeyId, now_ms: u64) {
        if let Some(key) = self.keys.get_mut(id) {
            key.used_ms = now_ms;
        }
    }

    /// What a change came to that was given before. It may come again long after another one.
    #[must_use]
    pub fn outcome_of(&self, ticket: u64) -> Option<Result<(), Code>> {
        self.recent.iter().find(|(_, other, _)| *other == ticket).map(|(_, _, result)| *result)
    }

    /// Remembers what a change came to, and forgets those that nobody gives again.
    pub(super) fn note(&mut self, ticket: u64, result: Result<(), Code>, age_ms: u64) {
        let is_old = |(since_ms, ..): &(u64, u64, _)| since_ms + limits::CHANGE_REMEMBERED.as_ms() < age_ms;
        while self.recent.len() >= limits::CHANGES_REMEMBERED_MAX || self.recent.front().is_some_and(is_old) {
            self.recent.pop_front();
        }
        self.recent.push_back((age_ms, ticket, result));
    }

    /// What the last changes came to.
    pub(super) fn recent(&self) -> impl Iterator<Item = (u64, u64, Result<(), Code>)> {
        self.recent.iter().copied()
    }

    /// Whether somebody may register with that code.
    #[must_use]
    pub fn invites(&self, code: &KeyId, now_ms: u64) -> bool {
        self.invitations.get(code).is_some_and(|invitation| invitation.uses > 0 && invitation.expires_ms > now_ms)
    }

    /// Somebody has registered with that code.
    pub fn use_invitation(&mut self, code: &KeyId) {
        if let Some(invitation) = self.invitations.get_mut(code) {
            invitation.uses -= 1;
            if invitation.uses == 0 {
                self.invitations.remove(code);
            }
        }
    }

    /// Adds an invitation; false if it is there. Those that have run out make room if there is none.
    ///
    /// # Errors
    /// [`Code::InvitationsFull`].
    pub fn invite(&mut self, code: KeyId, invitation: Invitation, now_ms: u64) -> Result<bool, Code> {
        if self.invitations.contains_key(&code) {
            return Ok(false);
        }
        if self.invitations.len() >= limits::INVITATIONS_MAX {
            self.invitations.retain(|_, invitation| invitation.expires_ms > now_ms);
        }
        if self.invitations.len() >= limits::INVITATIONS_MAX {
            return Err(Code::InvitationsFull);
        }
        self.invitations.insert(code, invitation);
        Ok(true)
    }

    /// Ends an invitation; false if there is none.
    pub fn uninvite(&mut self, code: &KeyId) -> bool {
        self.invitations.remove(code).is_some()
    }

    /// All accounts, by id.
    pub(super) fn all(&self) -> impl Iterator<Item = &Account> {
        self.accounts.values()
    }

    /// All keys, by id.
    pub(super) fn all_keys(&self) -> impl Iterator<Item = (&KeyId, &Key)> {
        self.keys.iter()
    }

    /// Puts a key back as it was; false if it can't be so.
    pub(super) fn restore_key(&mut self, id: KeyId, key: Key) -> bool {
        let fits = self.accounts.contains_key(&key.account)
            && self.keys.last_key_value().is_none_or(|(last, _)| *last < id)
            && self.keys.len() < limits::ACCOUNTS_MAX * limits::KEYS_PER_ACCOUNT_MAX;
        if fits {
            self.by_account.insert((key.account, id));
            self.keys.insert(id, key);
        }
        fits
    }

    /// The same of an invitation.
    pub(super) fn restore_invitation(&mut self, code: KeyId, invitation: Invitation) -> bool {
        let fits = self.invitations.last_key_value().is_none_or(|(last, _)| *last < code)
            && self.invitations.len() < limits::INVITATIONS_MAX
            && invitation.uses > 0;
        if fits {
            self.invitations.insert(code, invitation);
        }
        fits
    }
}

/// An account in the place of a key: what all its keys hold together. No key gives it: the others are hashes.
#[must_use]
pub fn holder_of(id: AccountId) -> KeyId {
    let mut holder = *b"account \0\0\0\0\0\0\0\0";
    holder[8..].copy_from_slice(&id.0.to_le_bytes());
    KeyId(holder)
}

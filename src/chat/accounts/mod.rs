//! Accounts, their keys and invitations, and the lookup from a key to its [`Principal`].

pub(crate) mod bans;
mod bots;
mod changes;
pub(crate) mod credentials;
pub(super) mod disabled_tokens;
mod emergency;
pub(super) mod grants;
pub(crate) mod identities;
pub(crate) mod identity_change;
pub(super) mod integrations;
mod invitations;
pub(super) mod keys;
pub(super) mod single_use_links;
mod snapshot;
pub(super) mod sponsors;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use self::bans::Bans;
use self::bots::Bots;
use self::credentials::{NewKey, PasswordHash};
use self::disabled_tokens::DisabledToken;
use self::grants::{Grant, Grants};
use self::identities::Identities;
use self::integrations::TeamToken;
use self::single_use_links::SingleUseLink;
use self::sponsors::Sponsors;
use crate::chat::actor::{Actor, KeyId};
use crate::chat::env::{Env, Ledger, Owner, SharedTable, with_reserve};
use crate::config::Capacity;
use crate::limits;
use crate::model::{AccountRole, ErrorCode, Name, TokenScope, is_bot};
use crate::types::{AccountId, Origin, RoomId};

released_paths!(chat::accounts);

/// A registered user. An account exists whether or not the user is connected.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Account {
    pub id: AccountId,
    /// The user name. Only this account may use it.
    pub name: Name,
    pub rank: AccountRole,
    pub is_suspended: bool,
    /// If `None`, the account can only authenticate with keys.
    pub password: Option<PasswordHash>,
    /// Incremented on each change of the password or the linked identity. A request that was verified against an older one
    /// carries an older generation and is rejected.
    pub generation: u32,
    /// Creation time, as Unix time in milliseconds.
    pub since_ms: u64,
}

/// A key that authenticates as an account. The secret is not stored, only its hash, which is the key's id.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct AccountKey {
    pub account: AccountId,
    pub label: Arc<str>,
    pub reach: TokenScope,
    /// Creation time, as Unix time in milliseconds.
    pub since_ms: u64,
    /// When the key last had a connected session, as Unix time in milliseconds, or 0 if it never has.
    pub used_ms: u64,
    /// When the key expires, as Unix time in milliseconds, or 0 if it never does.
    pub expires_ms: u64,
}

impl AccountKey {
    pub(super) fn is_expired(&self, now_ms: u64) -> bool {
        self.expires_ms != 0 && self.expires_ms <= now_ms
    }
}

/// How a key was removed from its account. The order of variants is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum FormerKey {
    RevokedToken,
    RevokedLogin,
    /// A login key that was removed by logging out. Unlike a revoked key it may log in again, because clients from
    /// earlier releases reuse the same key for every login.
    LoggedOut,
}

/// An invitation, which lets anyone who knows its code register.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Invitation {
    /// The number of registrations left.
    pub uses: u32,
    /// Expiry, as Unix time in milliseconds.
    pub expires_ms: u64,
}

/// Who created an invitation or a single-use link. The order of variants is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Issuer {
    Operator,
    Account(AccountId, KeyId),
}

/// The identity on whose behalf a request is made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Principal<'a> {
    /// A client that has the cluster secret. An operator has no user name.
    Operator,
    /// A session that a server uses to post on behalf of HTTP clients. The server has already authorized those clients.
    Proxy,
    Account(&'a Account, &'a TokenScope),
    Guest,
    /// A token of scope `post`. It posts where its account may, but under its own name, and reads nothing.
    Bot(&'a Account, &'a TokenScope),
}

impl Principal<'_> {
    /// Returns the account whose room names and quotas apply.
    pub(crate) fn account_id(self) -> Option<AccountId> {
        if let Principal::Account(account, _) | Principal::Bot(account, _) = self { Some(account.id) } else { None }
    }

    /// Returns the user whose quota is charged when this principal connects with `key` from the network `origin`.
    pub(super) fn owner(self, key: &KeyId, origin: Origin) -> Owner {
        match self {
            Principal::Account(account, _) | Principal::Bot(account, _) => Owner::Account(account.id),
            _ if origin == Origin(0) => Owner::Local(std::array::from_fn(|n| key.0[n])),
            _ => Owner::Network(origin),
        }
    }
}

/// All accounts, keys, invitations and bans.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Accounts {
    accounts: BTreeMap<AccountId, Account>,
    by_name: BTreeMap<Arc<str>, AccountId>,
    keys: BTreeMap<KeyId, AccountKey>,
    by_account: BTreeSet<(AccountId, KeyId)>,
    grants: Grants,
    bots: Bots,
    team_tokens: BTreeMap<KeyId, TeamToken>,
    /// See [`Accounts::lineage`].
    lineages: BTreeMap<KeyId, u64>,
    /// For each team integration that was adopted, the account that it belonged to. That may have been deleted.
    former_owners: BTreeMap<AccountId, AccountId>,
    disabled: SharedTable<KeyId, DisabledToken>,
    reset_links: BTreeMap<AccountId, SingleUseLink>,
    pairings: BTreeMap<AccountId, SingleUseLink>,
    identities: Identities,
    /// None of them is linked or a team integration.
    emergency: BTreeSet<AccountId>,
    sponsors: Sponsors,
    /// Keys that were removed from an account. In each entry, `owner` is that account and `rank` is the log index at
    /// which the key was removed.
    former_keys: SharedTable<KeyId, FormerKey>,
    /// For each account that was registered without an invitation, the network whose quota it counts against.
    owners: Ledger<AccountId>,
    /// Indexed by the hash of the invitation code.
    invitations: BTreeMap<KeyId, Invitation>,
    /// The issuer of each invitation that was created at feature level 8 or later.
    issuers: BTreeMap<KeyId, Issuer>,
    /// The audit log room, created with the first audit entry.
    audit_room: Option<RoomId>,
    full_names: BTreeMap<AccountId, Arc<str>>,
    bans: Bans,
    /// Results of recent account changes, oldest first, as (time applied, ticket, result). Times are in milliseconds on
    /// the log's monotonic clock.
    recent_results: VecDeque<(u64, u64, Result<(), ErrorCode>)>,
}

impl Accounts {
    /// Returns whether the account features have never been used, in which case account lookups can be skipped.
    #[must_use]
    pub fn is_unused(&self) -> bool {
        self.accounts.is_empty() && self.audit_room.is_none() && self.recent_results.is_empty()
    }

    /// Returns the number of accounts.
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

    /// Looks up an account by its case-folded name.
    #[must_use]
    pub fn named(&self, folded: &str) -> Option<&Account> {
        self.by_name.get(folded).and_then(|id| self.accounts.get(id))
    }

    /// Returns the accounts whose case-folded name sorts after `folded`, in order.
    pub fn after(&self, folded: &str) -> impl Iterator<Item = &Account> {
        let after = (std::ops::Bound::Excluded(folded), std::ops::Bound::Unbounded);
        self.by_name.range::<str, _>(after).filter_map(|(_, id)| self.accounts.get(id))
    }

    /// Returns the keys of an account.
    pub fn keys_of(&self, account: AccountId) -> impl Iterator<Item = (&KeyId, &AccountKey)> {
        let all = self.by_account.range((account, KeyId([0; 16]))..=(account, KeyId([0xFF; 16])));
        all.filter_map(|(_, id)| self.keys.get_key_value(id))
    }

    #[must_use]
    pub fn key(&self, id: &KeyId) -> Option<&AccountKey> {
        self.keys.get(id)
    }

    pub fn invitations(&self) -> impl Iterator<Item = (&KeyId, &Invitation)> {
        self.invitations.iter()
    }

    /// Returns the principal that a key authenticates as. An unknown or expired key is a guest.
    #[must_use]
    pub fn principal(&self, key: &KeyId, now_ms: u64) -> Principal<'_> {
        if *key == KeyId::PROXY {
            return Principal::Proxy;
        }
        let grant = self.grants.get(key);
        let principal = if self.bot(key).is_some() { Principal::Bot } else { Principal::Account };
        let key = self.keys.get(key).filter(|key| !key.is_expired(now_ms));
        match key.and_then(|key| Some((self.accounts.get(&key.account)?, &key.reach))) {
            Some((account, reach)) => principal(account, grant.map_or(reach, |grant| &grant.scope)),
            None => Principal::Guest,
        }
    }

    /// Returns the user name of a token of scope `post`.
    pub(crate) fn bot(&self, key: &KeyId) -> Option<&Name> {
        self.bots.get(key)
    }

    pub(super) fn has_invitation(&self, code: &KeyId) -> bool {
        self.invitations.contains_key(code)
    }

    pub(crate) fn issuer(&self, invitation: &KeyId) -> Option<Issuer> {
        self.issuers.get(invitation).copied()
    }

    /// Returns the id to record as the holder when a session with `key` takes the name `folded`. This is the account's
    /// pseudo key id if the name is registered, and `key` itself otherwise. Returns `None` if the name is registered
    /// and `key` does not belong to that account.
    #[must_use]
    pub fn holder(&self, folded: &str, key: KeyId) -> Option<KeyId> {
        // Fast path: there are no accounts.
        if self.by_name.is_empty() {
            return Some(key);
        }
        match self.by_name.get(folded) {
            // All tokens of a bot share its name.
            None if self.bot(&key).is_some() => self.keys.get(&key).map(|key| holder_of(key.account)),
            None => Some(key),
            Some(id) => self.keys.get(&key).filter(|key| key.account == *id).map(|_| holder_of(*id)),
        }
    }

    /// Adds a new account.
    ///
    /// # Errors
    /// [`ErrorCode::AccountsFull`] if the account limit is reached.
    pub fn add(&mut self, account: Account) -> Result<(), ErrorCode> {
        if self.accounts.len() >= Capacity::Accounts.ceiling() {
            return Err(ErrorCode::AccountsFull);
        }
        self.by_name.insert(account.name.folded.clone(), account.id);
        self.accounts.insert(account.id, account);
        Ok(())
    }

    /// Removes an account and its keys.
    pub fn remove(&mut self, id: AccountId) {
        if let Some(account) = self.accounts.remove(&id) {
            self.by_name.remove(&account.name.folded);
            self.owners.release(id);
            self.full_names.remove(&id);
            self.sponsors.forget(&account, self.identities.of(id).map(|link| &link.id));
            self.identities.remove(id);
            self.emergency.remove(&id);
            self.former_owners.remove(&id);
            let keys: Vec<KeyId> = self.keys_of(id).map(|(key, _)| *key).collect();
            keys.iter().for_each(|key| self.remove_key(key));
        }
    }

    /// Returns an expired key to remove before adding a new one, or `None` if the account is below its key limit.
    ///
    /// # Errors
    /// [`ErrorCode::TooManyKeys`] if the account is at its limit and no key has expired.
    pub fn key_to_evict(&self, account: AccountId, now_ms: u64) -> Result<Option<KeyId>, ErrorCode> {
        if self.keys_of(account).count() < limits::KEYS_PER_ACCOUNT_MAX {
            return Ok(None);
        }
        let expired = self.keys_of(account).find(|(_, key)| key.is_expired(now_ms)).map(|(id, _)| *id);
        expired.map(Some).ok_or(ErrorCode::TooManyKeys)
    }

    /// Returns the highest number of unexpired tokens that an account has.
    pub(super) fn most_tokens(&self, now_ms: u64) -> usize {
        let mut counts = BTreeMap::new();
        for key in self.grants.keys().filter_map(|id| self.keys.get(id)).filter(|key| !key.is_expired(now_ms)) {
            *counts.entry(key.account).or_default() += 1;
        }
        counts.into_values().max().unwrap_or(0)
    }

    /// Returns the least recently used login key if the account has as many as it may. A login with a push subscription is
    /// in use even if it never connects.
    pub(super) fn login_to_replace(&self, account: AccountId, is_subscribed: impl Fn(&KeyId) -> bool) -> Option<KeyId> {
        let logins = || self.keys_of(account).filter(|(id, _)| !self.is_token(id));
        let (id, _) = logins().min_by_key(|(id, key)| (is_subscribed(id), key.used_ms.max(key.since_ms)))?;
        (logins().count() >= limits::evicting(limits::KEYS_PER_ACCOUNT_MAX)).then_some(*id)
    }

    /// Adds a key to an account, or updates it. Returns false if nothing changed.
    ///
    /// # Errors
    /// [`ErrorCode::HasAccount`] if the key belongs to another account.
    pub fn add_key(&mut self, account: AccountId, new: &NewKey, now_ms: u64) -> Result<bool, ErrorCode> {
        let NewKey { id, label, reach, expires_ms } = new;
        let before = self.keys.get(id).cloned();
        if before.as_ref().is_some_and(|before| before.account != account) {
            return Err(ErrorCode::HasAccount);
        }
        let (since_ms, used_ms) = before.as_ref().map_or((now_ms, 0), |before| (before.since_ms, before.used_ms));
        let (label, reach, expires_ms) = (label.clone(), reach.clone(), *expires_ms);
        let new = AccountKey { account, label, reach, since_ms, used_ms, expires_ms };
        let is_new = before.as_ref() != Some(&new);
        self.keys.insert(*id, new);
        self.former_keys.remove(id);
        self.by_account.insert((account, *id));
        Ok(is_new)
    }

    /// Removes a key from its account.
    pub fn remove_key(&mut self, id: &KeyId) {
        if let Some(key) = self.keys.remove(id) {
            self.by_account.remove(&(key.account, *id));
            self.grants.remove(*id);
            self.bots.remove(*id);
            self.team_tokens.remove(id);
            self.lineages.remove(id);
        }
    }

    /// Returns whether a key was revoked. A revoked key may have leaked, so it cannot be added to any account again.
    pub(super) fn is_revoked(&self, id: &KeyId) -> bool {
        self.former_keys.get(id).is_some_and(|kind| *kind != FormerKey::LoggedOut)
    }

    /// Returns whether a key is a token that was revoked or has expired. Such a token is rejected, whereas a removed
    /// login key is treated as a guest.
    pub(crate) fn is_revoked_or_expired_token(&self, id: &KeyId, now_ms: u64) -> bool {
        self.former_keys.get(id) == Some(&FormerKey::RevokedToken)
            || (self.is_token(id) && self.key(id).is_some_and(|key| key.is_expired(now_ms)))
    }

    /// Returns whether a key is a token rather than an unrestricted login key.
    pub(crate) fn is_token(&self, id: &KeyId) -> bool {
        self.grants.get(id).is_some()
    }

    /// Returns, for each room name in a token's scope, the id of the room that it is pinned to, or `None` if it is not
    /// pinned yet.
    pub(crate) fn pins(&self, id: &KeyId) -> impl Iterator<Item = Option<RoomId>> + use<'_> {
        self.grants.get(id).into_iter().flat_map(Grant::pins)
    }

    /// Returns `keys` plus all tokens of the account that were derived from them, directly or indirectly.
    pub(crate) fn with_derived(&self, account: AccountId, mut keys: Vec<KeyId>) -> Vec<KeyId> {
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

    /// Returns when the accounts and keys were created and used, and when the bans began.
    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut u64> {
        let keys = self.keys.values_mut().flat_map(|key| [&mut key.since_ms, &mut key.used_ms]);
        self.accounts
            .values_mut()
            .map(|account| &mut account.since_ms)
            .chain(keys)
            .chain(self.identities.times_mut())
            .chain(self.bans.times_mut())
    }

    /// Records that the key has a connected session.
    pub fn mark_used(&mut self, id: &KeyId, now_ms: u64) {
        if let Some(key) = self.keys.get_mut(id) {
            key.used_ms = now_ms;
        }
    }

    /// Returns the result of the change with this `ticket`, if it was already applied. This keeps a delayed retry from
    /// being applied again and undoing later changes.
    #[must_use]
    pub fn outcome_of(&self, ticket: u64) -> Option<Result<(), ErrorCode>> {
        self.recent_results.iter().find(|(_, other, _)| *other == ticket).map(|(_, _, result)| *result)
    }

    /// Records the result of a change, and drops results that are so old that no retry is expected anymore.
    pub(super) fn record_result(&mut self, ticket: u64, result: Result<(), ErrorCode>, age_ms: u64) {
        let is_old = |(since_ms, ..): &(u64, u64, _)| since_ms + limits::CHANGE_RESULT_TTL.as_ms() < age_ms;
        while self.recent_results.len() >= limits::CHANGE_RESULTS_MAX || self.recent_results.front().is_some_and(is_old)
        {
            self.recent_results.pop_front();
        }
        self.recent_results.push_back((age_ms, ticket, result));
    }

    /// Returns the results of recent changes, oldest first.
    pub(super) fn recent_results(&self) -> impl Iterator<Item = (u64, u64, Result<(), ErrorCode>)> {
        self.recent_results.iter().copied()
    }

    /// Returns whether an invitation exists, has uses left and has not expired.
    #[must_use]
    pub fn is_valid_invitation(&self, code: &KeyId, now_ms: u64) -> bool {
        self.invitations.get(code).is_some_and(|invitation| invitation.uses > 0 && invitation.expires_ms > now_ms)
    }

    /// Consumes one use of an invitation.
    pub fn use_invitation(&mut self, code: &KeyId) {
        if let Some(invitation) = self.invitations.get_mut(code) {
            invitation.uses -= 1;
            if invitation.uses == 0 {
                self.uninvite(code);
            }
        }
    }

    /// Adds an invitation, dropping expired ones if the table is full. Returns false if it already exists.
    ///
    /// # Errors
    /// [`ErrorCode::InvitationsFull`] if the table is still full.
    pub fn invite(&mut self, code: KeyId, invitation: Invitation, now_ms: u64) -> Result<bool, ErrorCode> {
        if self.invitations.contains_key(&code) {
            return Ok(false);
        }
        if self.invitations.len() >= limits::INVITATIONS_MAX {
            self.invitations.retain(|_, invitation| invitation.expires_ms > now_ms);
            self.issuers.retain(|code, _| self.invitations.contains_key(code));
        }
        if self.invitations.len() >= limits::INVITATIONS_MAX {
            return Err(ErrorCode::InvitationsFull);
        }
        self.invitations.insert(code, invitation);
        Ok(true)
    }

    /// Revokes an invitation. Returns false if it does not exist.
    pub fn uninvite(&mut self, code: &KeyId) -> bool {
        self.issuers.remove(code);
        self.invitations.remove(code).is_some()
    }

    pub(super) fn newest(&self) -> Option<AccountId> {
        self.accounts.last_key_value().map(|(id, _)| *id)
    }

    /// Returns all accounts in id order.
    pub(super) fn all(&self) -> impl Iterator<Item = &Account> {
        self.accounts.values()
    }

    pub(crate) fn is_last_administrator(&self, account: AccountId) -> bool {
        self.all().filter(|it| it.rank == AccountRole::Administrator && !it.is_suspended).map(|it| it.id).eq([account])
    }

    /// Returns all keys in id order.
    pub(super) fn all_keys(&self) -> impl Iterator<Item = (&KeyId, &AccountKey)> {
        self.keys.iter()
    }

    /// Restores a key from a snapshot. Returns false if its account is missing, or it is out of order or over the
    /// limit.
    pub(super) fn restore_key(&mut self, id: KeyId, key: AccountKey) -> bool {
        let fits = self.accounts.contains_key(&key.account)
            && self.keys.last_key_value().is_none_or(|(last, _)| *last < id)
            && self.keys.len()
                < Capacity::Accounts.ceiling() * (limits::KEYS_PER_ACCOUNT_MAX + limits::TOKENS_PER_ACCOUNT_CEILING);
        if fits {
            self.by_account.insert((key.account, id));
            self.keys.insert(id, key);
        }
        fits
    }

    /// Restores a bot from a snapshot. Returns false if its token is missing or has a bot, or if the name is invalid.
    pub(super) fn restore_bot(&mut self, id: KeyId, name: Name) -> bool {
        let is_valid = |name: &str| name.len() <= limits::NAME_BYTES_MAX && is_bot(name);
        let fits =
            self.keys.contains_key(&id) && self.bot(&id).is_none() && is_valid(&name.shown) && is_valid(&name.folded);
        if fits {
            self.bots.insert(id, name);
        }
        fits
    }

    /// Restores an invitation from a snapshot. Returns false if it is used up, out of order or over the limit.
    pub(super) fn restore_invitation(&mut self, code: KeyId, invitation: Invitation) -> bool {
        let fits = self.invitations.last_key_value().is_none_or(|(last, _)| *last < code)
            && self.invitations.len() < limits::INVITATIONS_MAX
            && invitation.uses > 0;
        if fits {
            self.invitations.insert(code, invitation);
        }
        fits
    }

    pub(super) fn bans(&self) -> &Bans {
        &self.bans
    }

    pub(crate) fn full_name(&self, account: AccountId) -> Option<&Arc<str>> {
        self.full_names.get(&account)
    }

    pub(crate) fn audit_room(&self) -> Option<RoomId> {
        self.audit_room
    }

    /// Returns the id of the audit log room, which becomes `id` if there was none.
    pub(super) fn audit_room_or(&mut self, id: RoomId) -> RoomId {
        *self.audit_room.get_or_insert(id)
    }

    pub(super) fn principal_of_actor(&self, env: &Env, actor: Actor) -> Principal<'_> {
        match actor {
            Actor::Anonymous | Actor::Network(_) | Actor::Invited => Principal::Guest,
            Actor::Key(key) => self.principal(&key, env.clock.time_ms),
            Actor::Operator => Principal::Operator,
        }
    }

    pub(super) fn active_bans(&self, env: &Env) -> usize {
        self.bans.all().filter(|(_, ban)| ban.is_active(env.clock.time_ms)).count()
    }

    /// Returns the limit on accounts at which some network would be rejected now.
    pub(super) fn demand(&self) -> usize {
        with_reserve(self.count(), self.owners.counts().map(|(_, count)| count).max())
    }

    /// Returns the name, size and capacity of the tables that evict old entries.
    pub(super) fn cache_usage(&self) -> [(&'static str, usize, usize); 2] {
        [
            ("revoked_keys", self.former_keys.len(), limits::REVOKED_KEYS_MAX),
            ("account_changes", self.recent_results().count(), limits::CHANGE_RESULTS_MAX),
        ]
    }
}

/// Returns a pseudo key id that represents all keys of an account. It cannot collide with real ids, which are hashes.
#[must_use]
pub fn holder_of(id: AccountId) -> KeyId {
    let mut holder = *b"account \0\0\0\0\0\0\0\0";
    holder[8..].copy_from_slice(&id.0.to_le_bytes());
    KeyId(holder)
}

//! The rules for adding and removing login keys, tokens and bots.

use std::sync::Arc;

use super::credentials::NewKey;
use super::grants::Grant;
use super::{AccountKey, Accounts, FormerKey};
use crate::chat::actor::KeyId;
use crate::chat::env::{Entry, Env, Owner};
use crate::config::Capacity;
use crate::limits;
use crate::model::{ErrorCode, Name, TokenScope};
use crate::types::{AccountId, FeatureLevel, RoomId};

impl Accounts {
    /// Checks that a key may be added, and caps its expiry at its issuer's. If the account has the key already, returns
    /// whether that belongs in the audit log.
    pub(in crate::chat) fn check_new_key(
        &mut self,
        env: &Env,
        account: AccountId,
        key: &mut NewKey,
        issuer: Option<KeyId>,
    ) -> Result<Option<bool>, ErrorCode> {
        if let Some(issuer) = issuer.and_then(|issuer| self.key(&issuer)) {
            let expiries = [key.expires_ms, issuer.expires_ms].into_iter();
            key.expires_ms = expiries.filter(|expiry| *expiry != 0).min().unwrap_or(0);
        }
        if self.is_revoked(&key.id) {
            return Err(ErrorCode::KeyRevoked);
        }
        // The permissions of an existing key never change, even if the caller knows the password, because other
        // people may have a copy of the key.
        if self.bot(&key.id).is_some() {
            return Err(ErrorCode::HasAccount);
        }
        if let Some(old) = self.key(&key.id) {
            return match (old.account, &old.reach, old.expires_ms) == (account, &key.reach, key.expires_ms) {
                true if issuer.is_some() => Ok(Some(false)),
                true => self.add_key(account, key, env.clock.time_ms).map(|_| Some(true)),
                false => Err(ErrorCode::HasAccount),
            };
        }
        let valid = self.limited_keys(env, account).filter(|key| !key.is_expired(env.clock.time_ms));
        if issuer.is_some_and(|issuer| self.is_token(&issuer))
            && valid.count() >= env.capacity(Capacity::TokensPerAccount) - limits::KEYS_RESERVED
        {
            return Err(ErrorCode::TooManyKeys);
        }
        Ok(None)
    }

    /// Checks that a key has never belonged to an account, so that a copy of an earlier login gains nothing.
    pub(crate) fn check_unused_key(&self, key: &KeyId) -> Result<(), ErrorCode> {
        match (self.key(key), self.former_key(key)) {
            (Some(_), _) => Err(ErrorCode::HasAccount),
            (_, Some(_)) => Err(ErrorCode::KeyRevoked),
            (None, None) => Ok(()),
        }
    }

    /// Returns the keys that count toward the limit at which a new one is rejected.
    pub(in crate::chat) fn limited_keys(&self, env: &Env, account: AccountId) -> impl Iterator<Item = &AccountKey> {
        let keys = self.keys_of(account);
        keys.filter(|(id, _)| env.level < FeatureLevel::AGING || self.is_token(id)).map(|(_, key)| key)
    }

    /// Records a key as a token and returns it, unless it is an unrestricted login key.
    pub(in crate::chat) fn add_grant(&mut self, env: &Env, id: KeyId, issuer: Option<KeyId>) -> Option<AccountKey> {
        let key = self.key(&id).filter(|_| env.is_hardened()).cloned()?;
        if is_login(issuer, key.expires_ms, &key.reach) {
            return None;
        }
        // Record the issuer only if it is a token. Tokens issued with a login key must keep working after the user logs
        // out.
        let issuer = issuer.filter(|issuer| self.is_token(issuer));
        self.grants.insert(id, Grant::new(issuer, &key.reach));
        Some(key)
    }

    /// Returns the tokens with this room name in their scope that are not pinned to a room for it yet.
    pub(in crate::chat) fn tokens_waiting_for(&self, name: &Arc<str>) -> Vec<KeyId> {
        self.grants.waiting_for(name)
    }

    pub(in crate::chat) fn pin_token(&mut self, token: KeyId, name: &Arc<str>, room: RoomId) {
        self.grants.pin(token, name, room);
    }

    /// Returns the name under which a new token of scope `post` posts, or `None` if the token exists already.
    pub(in crate::chat) fn name_new_bot(
        &self,
        env: &Env,
        account: AccountId,
        key: &NewKey,
        name: &Name,
    ) -> Result<Option<Name>, ErrorCode> {
        if env.level < FeatureLevel::BOTS {
            return Err(ErrorCode::NotYet);
        }
        let sibling = self.bot_named(&name.folded);
        if sibling.is_some_and(|(other, _)| other.id != account) {
            return Err(ErrorCode::NameOwned);
        }
        // Clients match replacements by the exact spelling.
        let name = sibling.map_or(name, |(_, name)| name).clone();
        if let Some(old) = self.key(&key.id) {
            let is_same = self.bot(&key.id) == Some(&name) && old.reach == key.reach;
            return if is_same { Ok(None) } else { Err(ErrorCode::HasAccount) };
        }
        Ok(Some(name))
    }

    pub(in crate::chat) fn set_bot(&mut self, env: &Env, token: KeyId, name: Name) {
        self.lineages.extend(env.has_ownership().then(|| (token, env.new_id())));
        self.bots.insert(token, name);
    }

    /// Returns how a key was removed. The entry's owner is its account, and its rank is the log index of the removal.
    pub(in crate::chat) fn former_key(&self, key: &KeyId) -> Option<&Entry<FormerKey>> {
        self.former_keys.entry(key)
    }

    /// Records keys that are about to be removed: tokens as revoked, and login keys as `login_kind`.
    pub(in crate::chat) fn add_former_keys(
        &mut self,
        env: &Env,
        account: AccountId,
        keys: &[KeyId],
        login_kind: FormerKey,
    ) {
        for key in keys {
            let kind = if self.is_token(key) { FormerKey::RevokedToken } else { login_kind };
            let entry = env.entry(Owner::Account(account), kind);
            self.former_keys.insert_evicting(*key, entry, limits::evicting(limits::REVOKED_KEYS_MAX));
        }
    }

    /// Keeps the keys with which an account has logged out from logging in again.
    pub(in crate::chat) fn revoke_logged_out(&mut self, account: AccountId) {
        for key in self.former_keys.keys_of(Owner::Account(account)) {
            if let Some(kind @ FormerKey::LoggedOut) = self.former_keys.get_mut(&key) {
                *kind = FormerKey::RevokedLogin;
            }
        }
    }
}

/// Returns whether a new key is a login key rather than a token.
pub(in crate::chat) fn is_login(issuer: Option<KeyId>, expires_ms: u64, scope: &TokenScope) -> bool {
    issuer.is_none() && expires_ms == 0 && *scope == TokenScope::default()
}

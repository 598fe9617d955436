//! Registers and changes accounts, and bans networks.

use super::bans::Ban;
use super::credentials::{NewKey, PasswordHash};
use super::{Account, Accounts};
use crate::chat::actor::{Actor, KeyId};
use crate::chat::env::{Env, Owner, has_share};
use crate::config::Capacity;
use crate::limits;
use crate::model::{AccountRole, ErrorCode};
use crate::types::{AccountId, Network};

impl Accounts {
    /// Handles a registration whose name or key is known. Returns `None` if both are new, and otherwise whether it has changed
    /// anything.
    pub(in crate::chat) fn register_again(
        &mut self,
        env: &Env,
        account: &Account,
        key: Option<&NewKey>,
    ) -> Result<Option<bool>, ErrorCode> {
        if let Some(existing) = self.named(&account.name.folded) {
            let is_same = match key {
                Some(key) => self.key(&key.id).is_some_and(|key| key.account == existing.id),
                // A genuine retry does not reach this point, because the server verifies the password and responds
                // without submitting a command.
                None if env.is_hardened() => false,
                // Below feature level 6, adding an existing account promotes it to the requested role.
                None if existing.rank < account.rank => return self.set_rank(existing.id, account.rank).map(Some),
                None => true,
            };
            return if is_same { Ok(Some(false)) } else { Err(ErrorCode::NameOwned) };
        }
        if key.is_some_and(|key| self.key(&key.id).is_some()) {
            return Err(ErrorCode::HasAccount);
        }
        if key.is_some_and(|key| self.is_revoked(&key.id)) {
            return Err(ErrorCode::KeyRevoked);
        }
        Ok(None)
    }

    /// Adds an account with its first key, subject to the quota of the caller's network unless it has an invitation.
    pub(in crate::chat) fn create(
        &mut self,
        env: &Env,
        account: Account,
        actor: Actor,
        key: Option<&NewKey>,
        invitation: Option<&KeyId>,
    ) -> Result<(), ErrorCode> {
        let (id, now_ms) = (account.id, env.clock.time_ms);
        let capacity = env.capacity(Capacity::Accounts);
        if self.count() >= capacity {
            return Err(ErrorCode::AccountsFull);
        }
        let invitation = invitation.filter(|code| self.is_valid_invitation(code, now_ms));
        if let (Actor::Network(origin), None, true) = (actor, invitation, env.is_hardened()) {
            let owner = Owner::Network(origin);
            if !has_share(self.owners.count(owner), self.count(), capacity) {
                return Err(ErrorCode::AccountsFull);
            }
            self.owners.charge(id, owner);
        }
        self.add(account)?;
        if let Some(key) = key {
            self.add_key(id, key, now_ms)?;
        }
        if let Some(code) = invitation {
            self.use_invitation(code);
        }
        Ok(())
    }

    pub(in crate::chat) fn set_password(
        &mut self,
        account: AccountId,
        hash: &Option<PasswordHash>,
    ) -> Result<bool, ErrorCode> {
        self.reset_links.remove(&account);
        let account = self.get_mut(account).ok_or(ErrorCode::NoSuchAccount)?;
        // Every hash has its own salt, so an identical hash means that this is a retry.
        let is_new = account.password != *hash;
        account.password = hash.clone();
        account.generation = account.generation.wrapping_add(u32::from(is_new));
        Ok(is_new)
    }

    /// Returns false if the role is unchanged.
    pub(in crate::chat) fn set_rank(&mut self, id: AccountId, rank: AccountRole) -> Result<bool, ErrorCode> {
        if let Some(details) = self.link_details_mut(id).filter(|_| rank == AccountRole::Member) {
            details.has_own_role = false;
        }
        let account = self.get_mut(id).ok_or(ErrorCode::NoSuchAccount)?;
        Ok(std::mem::replace(&mut account.rank, rank) != rank)
    }

    /// Returns false if nothing has changed.
    pub(in crate::chat) fn set_suspended(&mut self, id: AccountId, is_suspended: bool) -> Result<bool, ErrorCode> {
        let account = self.get_mut(id).ok_or(ErrorCode::NoSuchAccount)?;
        Ok(std::mem::replace(&mut account.is_suspended, is_suspended) != is_suspended)
    }

    /// Sets a full name, or removes it if `name` is empty.
    pub(in crate::chat) fn set_full_name(&mut self, account: AccountId, name: &str) -> Result<(), ErrorCode> {
        if name.len() > limits::FULL_NAME_BYTES_MAX {
            return Err(ErrorCode::TextTooLong);
        }
        if name.is_empty() {
            self.full_names.remove(&account);
        } else {
            self.full_names.insert(account, name.into());
        }
        Ok(())
    }

    /// Returns false if nothing has changed.
    pub(in crate::chat) fn ban(&mut self, env: &Env, network: Network, expires_ms: u64) -> Result<bool, ErrorCode> {
        let capacity = env.capacity(Capacity::Bans);
        self.bans.add(network, Ban { since_ms: env.clock.time_ms, expires_ms }, capacity)
    }

    /// Returns false if the network was not banned.
    pub(in crate::chat) fn unban(&mut self, network: &Network) -> bool {
        self.bans.remove(network)
    }
}

//! The emergency accounts, which keep their passwords when the setting `chat.passwords` turns off all others.

use super::{Account, Accounts};
use crate::chat::env::Env;
use crate::limits;
use crate::model::{AccountRole, ErrorCode};
use crate::types::AccountId;

impl Accounts {
    pub(crate) fn is_emergency(&self, account: AccountId) -> bool {
        self.emergency.contains(&account)
    }

    pub(crate) fn emergency_accounts(&self) -> impl Iterator<Item = &Account> {
        self.emergency.iter().filter_map(|id| self.get(*id))
    }

    /// Returns whether an administrator can log in without the identity provider, even if passwords are off.
    pub(crate) fn has_emergency_administrator(&self) -> bool {
        self.emergency_accounts()
            .any(|it| it.rank == AccountRole::Administrator && !it.is_suspended && it.password.is_some())
    }

    /// Returns whether the setting allows the account to log in with a password, or to get one.
    pub(crate) fn allows_password(&self, env: &Env, account: AccountId) -> bool {
        env.has_passwords() || self.is_emergency(account)
    }

    /// Returns false if nothing has changed.
    pub(in crate::chat) fn set_emergency(&mut self, account: AccountId, is_on: bool) -> Result<bool, ErrorCode> {
        match self.get(account) {
            None => Err(ErrorCode::NoSuchAccount),
            Some(_) if !is_on => Ok(self.emergency.remove(&account)),
            Some(_) if self.is_emergency(account) => Ok(false),
            Some(_) if self.identities.of(account).is_some() => Err(ErrorCode::LinkedAccount),
            Some(_) if self.emergency.len() >= limits::EMERGENCY_ACCOUNTS_MAX => {
                Err(ErrorCode::TooManyEmergencyAccounts)
            }
            Some(_) => Ok(self.emergency.insert(account)),
        }
    }
}

//! The single-use links with which users set a new password or log in another device. An account has at most one of each kind.

use serde::{Deserialize, Serialize};

use super::{Accounts, Issuer};
use crate::chat::actor::{Actor, KeyId};
use crate::chat::env::Env;
use crate::limits;
use crate::model::ErrorCode;
use crate::types::{AccountId, Span};

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct SingleUseLink {
    /// The hash of its code.
    code: KeyId,
    pub issuer: Issuer,
    /// Unix time in milliseconds.
    expires_ms: u64,
}

impl SingleUseLink {
    fn accepts(&self, code: KeyId, now_ms: u64) -> bool {
        self.code == code && self.expires_ms > now_ms
    }
}

impl Accounts {
    pub(in crate::chat) fn reset_links(&self, now_ms: u64) -> impl Iterator<Item = (AccountId, &SingleUseLink)> {
        self.reset_links.iter().filter(move |(_, link)| link.expires_ms > now_ms).map(|(id, link)| (*id, link))
    }

    pub(in crate::chat) fn reset_link_issuer(&self, account: AccountId) -> Option<Issuer> {
        self.reset_links.get(&account).map(|link| link.issuer)
    }

    pub(crate) fn check_reset_link(&self, account: AccountId, code: KeyId, now_ms: u64) -> Result<(), ErrorCode> {
        let link = self.reset_links.get(&account).filter(|link| link.accepts(code, now_ms));
        link.map(drop).ok_or(ErrorCode::BadResetLink)
    }

    pub(crate) fn check_pairing(&self, account: AccountId, code: KeyId, now_ms: u64) -> Result<(), ErrorCode> {
        self.pairings.get(&account).filter(|link| link.accepts(code, now_ms)).map(drop).ok_or(ErrorCode::BadPairing)
    }

    /// Replaces an account's reset link, or without a code ends it. Returns false if there was none to end.
    pub(in crate::chat) fn set_reset_link(
        &mut self,
        env: &Env,
        by: Actor,
        account: AccountId,
        code: Option<KeyId>,
    ) -> Result<bool, ErrorCode> {
        let Some(code) = code else { return Ok(self.reset_links.remove(&account).is_some()) };
        self.reset_links.insert(account, self.new_link(env, by, account, (code, limits::RESET_LINK_LIFETIME))?);
        Ok(true)
    }

    pub(in crate::chat) fn set_pairing(
        &mut self,
        env: &Env,
        by: Actor,
        account: AccountId,
        code: KeyId,
    ) -> Result<(), ErrorCode> {
        self.pairings.insert(account, self.new_link(env, by, account, (code, limits::PAIRING_LIFETIME))?);
        Ok(())
    }

    pub(in crate::chat) fn end_pairing(&mut self, account: AccountId) {
        self.pairings.remove(&account);
    }

    fn new_link(
        &self,
        env: &Env,
        by: Actor,
        account: AccountId,
        (code, lifetime): (KeyId, Span),
    ) -> Result<SingleUseLink, ErrorCode> {
        if self.get(account).ok_or(ErrorCode::NoSuchAccount)?.is_suspended {
            return Err(ErrorCode::InactiveUser);
        }
        let (issuer, expires_ms) = self.issue(by, env.clock.time_ms.saturating_add(lifetime.as_ms()));
        Ok(SingleUseLink { code, issuer, expires_ms })
    }

    /// Ends the links that have expired, those of users who have left, and those whose issuer has lost the right. For a
    /// pairing, that includes a logout.
    pub(in crate::chat) fn end_single_use_links(&mut self, env: &Env, former: Option<AccountId>) {
        let [mut resets, mut pairings] = [&mut self.reset_links, &mut self.pairings].map(std::mem::take);
        let is_usable =
            |account, link: &SingleUseLink| link.expires_ms > env.clock.time_ms && self.is_active_user(account);
        resets.retain(|account, link| is_usable(*account, link) && !self.has_lapsed(link.issuer, former));
        pairings.retain(|account, link| {
            is_usable(*account, link) && !matches!(link.issuer, Issuer::Account(_, key) if self.key(&key).is_none())
        });
        (self.reset_links, self.pairings) = (resets, pairings);
    }

    /// Ends all links. A restore could bring back one that was used, and a reset of the time would prolong them.
    pub(in crate::chat) fn clear_single_use_links(&mut self) {
        self.reset_links.clear();
        self.pairings.clear();
    }
}

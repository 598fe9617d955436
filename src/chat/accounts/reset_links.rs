//! The single-use links with which users set a new password. An account has at most one.

use serde::{Deserialize, Serialize};

use super::{Accounts, Issuer};
use crate::chat::actor::{Actor, KeyId};
use crate::chat::env::Env;
use crate::limits;
use crate::model::ErrorCode;
use crate::types::AccountId;

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct ResetLink {
    /// The hash of its code.
    code: KeyId,
    pub issuer: Issuer,
    /// Unix time in milliseconds.
    expires_ms: u64,
}

impl Accounts {
    pub(in crate::chat) fn reset_links(&self, now_ms: u64) -> impl Iterator<Item = (AccountId, &ResetLink)> {
        self.reset_links.iter().filter(move |(_, link)| link.expires_ms > now_ms).map(|(id, link)| (*id, link))
    }

    pub(crate) fn check_reset_link(&self, account: AccountId, code: KeyId, now_ms: u64) -> Result<(), ErrorCode> {
        let link = self.reset_links.get(&account).filter(|link| link.code == code && link.expires_ms > now_ms);
        link.map(drop).ok_or(ErrorCode::BadResetLink)
    }

    /// Replaces an account's link, or without a code ends it. Returns false if there was none to end.
    pub(in crate::chat) fn set_reset_link(
        &mut self,
        env: &Env,
        by: Actor,
        account: AccountId,
        code: Option<KeyId>,
    ) -> Result<bool, ErrorCode> {
        let Some(code) = code else { return Ok(self.reset_links.remove(&account).is_some()) };
        if self.get(account).ok_or(ErrorCode::NoSuchAccount)?.is_suspended {
            return Err(ErrorCode::InactiveUser);
        }
        let (issuer, expires_ms) =
            self.issue(by, env.clock.time_ms.saturating_add(limits::RESET_LINK_LIFETIME.as_ms()));
        self.reset_links.insert(account, ResetLink { code, issuer, expires_ms });
        Ok(true)
    }

    /// Ends the links that have expired, those of users who have left, and those whose issuer has lost the right.
    pub(in crate::chat) fn end_reset_links(&mut self, env: &Env, former: Option<AccountId>) {
        let mut links = std::mem::take(&mut self.reset_links);
        links.retain(|account, link| {
            link.expires_ms > env.clock.time_ms
                && self.is_active_user(*account)
                && !self.has_lapsed(link.issuer, former)
        });
        self.reset_links = links;
    }

    /// Ends all links. A restore could bring back one that was used, and a reset of the time would prolong them.
    pub(in crate::chat) fn clear_reset_links(&mut self) {
        self.reset_links.clear();
    }
}

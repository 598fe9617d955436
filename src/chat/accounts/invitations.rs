//! Creates invitations, and ends them when their issuer may no longer invite.

use super::{Accounts, Invitation, Issuer};
use crate::chat::actor::{Actor, KeyId};
use crate::chat::env::Env;
use crate::model::ErrorCode;
use crate::types::{AccountId, FeatureLevel};

impl Accounts {
    /// Adds an invitation. Returns false if it already exists.
    pub(in crate::chat) fn issue_invitation(
        &mut self,
        env: &Env,
        by: Actor,
        code: KeyId,
        invitation: Invitation,
    ) -> Result<bool, ErrorCode> {
        let has_issuers = env.level >= FeatureLevel::ISSUERS;
        let (issuer, expires_ms) = self.issue(if has_issuers { by } else { Actor::Operator }, invitation.expires_ms);
        let is_new = self.invite(code, Invitation { expires_ms, ..invitation }, env.clock.time_ms)?;
        if is_new && has_issuers {
            self.issuers.insert(code, issuer);
        }
        Ok(is_new)
    }

    /// Ends the invitations of a former administrator, and those that were created with a key that is now revoked.
    pub(in crate::chat) fn end_invitations(&mut self, env: &Env, former: Option<AccountId>) {
        if env.level < FeatureLevel::ISSUERS {
            return;
        }
        let has_ended = |code: &KeyId| match self.issuer(code) {
            Some(issuer) => self.has_lapsed(issuer, former),
            // Any administrator may have created it.
            None => former.is_some(),
        };
        for code in self.invitations().map(|(code, _)| *code).filter(has_ended).collect::<Vec<_>>() {
            self.uninvite(&code);
        }
    }

    /// Ends the invitations and reset links that an account has created with any key but `spared`. Revoking its keys is not
    /// enough, because a key that has logged out may belong to another account by now.
    pub(in crate::chat) fn end_issued_by(&mut self, env: &Env, account: AccountId, spared: Option<KeyId>) {
        if env.level < FeatureLevel::REUSED_KEYS {
            return;
        }
        let has_ended = |issuer| matches!(issuer, Issuer::Account(by, key) if by == account && Some(key) != spared);
        let codes = self.invitations().map(|(code, _)| *code);
        for code in codes.filter(|code| self.issuer(code).is_some_and(has_ended)).collect::<Vec<_>>() {
            self.uninvite(&code);
        }
        self.reset_links.retain(|_, link| !has_ended(link.issuer));
    }

    /// Returns the issuer of an invitation or a single-use link, and its expiry, which is no later than that of the issuer's key.
    pub(super) fn issue(&self, by: Actor, expires_ms: u64) -> (Issuer, u64) {
        match by {
            Actor::Key(id) if let Some(key) = self.key(&id) => {
                (Issuer::Account(key.account, id), if key.is_expired(expires_ms) { key.expires_ms } else { expires_ms })
            }
            _ => (Issuer::Operator, expires_ms),
        }
    }

    /// Returns whether an issuer is the former administrator, or has used a key that is now revoked.
    pub(super) fn has_lapsed(&self, issuer: Issuer, former: Option<AccountId>) -> bool {
        matches!(issuer, Issuer::Account(account, key) if former == Some(account) || self.is_revoked(&key))
    }
}

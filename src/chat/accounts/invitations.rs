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
        mut invitation: Invitation,
    ) -> Result<bool, ErrorCode> {
        let has_issuers = env.level >= FeatureLevel::ISSUERS;
        let mut issuer = Issuer::Operator;
        if let Actor::Key(id) = by
            && let Some(key) = self.key(&id).filter(|_| has_issuers)
        {
            issuer = Issuer::Account(key.account, id);
            if key.expires_ms != 0 {
                invitation.expires_ms = invitation.expires_ms.min(key.expires_ms);
            }
        }
        let is_new = self.invite(code, invitation, env.clock.time_ms)?;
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
            Some(Issuer::Operator) => false,
            Some(Issuer::Account(account, key)) => former == Some(account) || self.is_revoked(&key),
            // Any administrator may have created it.
            None => former.is_some(),
        };
        for code in self.invitations().map(|(code, _)| *code).filter(has_ended).collect::<Vec<_>>() {
            self.uninvite(&code);
        }
    }
}

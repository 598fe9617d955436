//! Creates invitations, and ends them when their issuer may no longer invite.

use super::super::accounts::{Invitation, Issuer};
use super::super::command::{Actor, Change, KeyId};
use super::State;
use crate::model::{AccountRole, ErrorCode};
use crate::types::{AccountId, FeatureLevel};

impl State {
    /// Adds an invitation. Returns false if it already exists.
    pub(super) fn invite(&mut self, by: Actor, code: KeyId, mut invitation: Invitation) -> Result<bool, ErrorCode> {
        let has_issuers = self.level >= FeatureLevel::ISSUERS;
        let mut issuer = Issuer::Operator;
        if let Actor::Key(id) = by
            && let Some(key) = self.accounts.key(&id).filter(|_| has_issuers)
        {
            issuer = Issuer::Account(key.account, id);
            if key.expires_ms != 0 {
                invitation.expires_ms = invitation.expires_ms.min(key.expires_ms);
            }
        }
        let is_new = self.accounts.invite(code, invitation, self.clock.time_ms)?;
        if is_new && has_issuers {
            self.accounts.issuers.insert(code, issuer);
        }
        Ok(is_new)
    }

    /// Returns the administrator who will lose the role, or all keys, if the change is applied.
    pub(super) fn administrator_removed_by(&self, change: &Change) -> Option<AccountId> {
        let (Change::Rank { account, rank: AccountRole::Member }
        | Change::Suspend { account, is_suspended: true }
        | Change::Delete { account }
        | Change::PasswordAndRevoke { account, .. }) = change
        else {
            return None;
        };
        self.accounts.get(*account).filter(|it| it.rank == AccountRole::Administrator).map(|it| it.id)
    }

    /// Ends the invitations of a former administrator, and those that were created with a key that is now revoked.
    pub(super) fn end_invitations(&mut self, former: Option<AccountId>) {
        if self.level < FeatureLevel::ISSUERS {
            return;
        }
        let has_ended = |code: &KeyId| match self.accounts.issuer(code) {
            Some(Issuer::Operator) => false,
            Some(Issuer::Account(account, key)) => former == Some(account) || self.accounts.is_revoked(&key),
            // Any administrator may have created it.
            None => former.is_some(),
        };
        for code in self.accounts.invitations().map(|(code, _)| *code).filter(has_ended).collect::<Vec<_>>() {
            self.accounts.uninvite(&code);
        }
    }
}

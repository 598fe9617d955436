//! Applies the changes of single sign-on and pairing.

use super::State;
use crate::chat::accounts::identities::LinkTrust;
use crate::chat::accounts::identity_change::IdentityChange;
use crate::chat::actor::Actor;
use crate::chat::applied::EventLocations;
use crate::chat::command::{AccountCommand, Change};
use crate::limits;
use crate::model::{AccountRole, ErrorCode, SyncAction};
use crate::types::AccountId;

impl State {
    /// Applies an authorized change. Returns whether there is anything to audit.
    pub(super) fn change_identity(
        &mut self,
        command: &AccountCommand<'_>,
        change: &IdentityChange,
        events: &mut EventLocations,
    ) -> Result<bool, ErrorCode> {
        let now_ms = self.env.clock.time_ms;
        change.key().map_or(Ok(()), |key| self.accounts.check_unused_key(&key.id))?;
        let (account, key) = match *change {
            IdentityChange::Register { ref full_name, .. } if full_name.len() > limits::FULL_NAME_BYTES_MAX => {
                return Err(ErrorCode::TextTooLong);
            }
            IdentityChange::Register { ref id, ref name, ref full_name, rank, ref key } => {
                let (account, name, rank) = (AccountId(self.env.new_id()), name.clone(), rank.unwrap_or_default());
                let change = Change::Register { name, password: None, rank, key: None, invitation: None };
                // Like an account that the operator adds, it takes its name from a guest.
                self.apply_account_change(&AccountCommand { by: Actor::Operator, change, ..command.clone() }, events)?;
                self.accounts.set_identity(account, Some((id, LinkTrust::Confirmed)))?;
                self.accounts.set_full_name(account, full_name)?;
                self.accounts.record_provider_login(account, now_ms);
                (account, key)
            }
            IdentityChange::LogIn { account, ref link, rank, ref key, .. } => {
                if let Some((id, trust)) = link {
                    self.accounts.set_identity(account, Some((id, *trust)))?;
                }
                if let Some(rank) = rank {
                    self.accounts.set_rank(account, rank)?;
                }
                self.accounts.record_provider_login(account, now_ms);
                (account, key)
            }
            IdentityChange::UsePairing { account, ref key, .. } => {
                self.accounts.end_pairing(account);
                (account, key)
            }
            IdentityChange::Link { account, ref id } => {
                return self.accounts.set_identity(account, id.as_ref().map(|id| (id, LinkTrust::Confirmed)));
            }
            IdentityChange::Pair { account, code } => {
                return self.accounts.set_pairing(&self.env, command.by, account, code).map(|()| true);
            }
            IdentityChange::Sync { account, action, .. } => {
                let change = match action {
                    SyncAction::Promote => Change::Rank { account, rank: AccountRole::Administrator },
                    SyncAction::Demote => Change::Rank { account, rank: AccountRole::Member },
                    SyncAction::Suspend => Change::Suspend { account, is_suspended: true },
                };
                return self.apply_account_change(&AccountCommand { change, ..command.clone() }, events);
            }
        };
        self.add_key(account, key, Actor::Anonymous, events)
    }
}

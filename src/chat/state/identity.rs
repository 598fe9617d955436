//! Applies the changes of single sign-on and pairing.

use super::State;
use crate::chat::accounts::FormerKey;
use crate::chat::accounts::identities::{ExternalId, LinkDetails, LinkTrust};
use crate::chat::accounts::identity_change::IdentityChange;
use crate::chat::actor::Actor;
use crate::chat::alerts::announcements::Announcement;
use crate::chat::applied::EventLocations;
use crate::chat::command::{AccountCommand, Change};
use crate::chat::state::account_commands::undone_link;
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
        use IdentityChange::{
            Emergency, Link, LinkKeepingAccess, LogIn, Pair, Refuse, Register, SignOn, Sync, UsePairing,
        };
        let now_ms = self.env.clock.time_ms;
        change.key().map_or(Ok(()), |key| self.accounts.check_unused_key(&key.id))?;
        let (account, key) = match *change {
            Register { ref full_name, .. } | SignOn { ref full_name, .. }
                if full_name.len() > limits::FULL_NAME_BYTES_MAX =>
            {
                return Err(ErrorCode::TextTooLong);
            }
            Register { ref id, ref name, ref full_name, rank, ref key } => {
                let (account, name) = (AccountId(self.env.new_id()), name.clone());
                let change =
                    Change::Register { name, password: None, rank: AccountRole::Member, key: None, invitation: None };
                // Like an account that the operator adds, it takes its name from a guest.
                self.apply_account_change(&AccountCommand { by: Actor::Operator, change, ..command.clone() }, events)?;
                set_link(self, account, Some((id, LinkTrust::Confirmed)))?;
                self.accounts.set_rank(account, rank.unwrap_or_default())?;
                adopt_full_name(self, account, full_name)?;
                self.accounts.record_provider_login(account, now_ms);
                (account, key)
            }
            LogIn { account, ref link, rank, ref key, .. } | SignOn { account, ref link, rank, ref key, .. } => {
                if let Some((id, trust)) = link {
                    set_link(self, account, Some((id, *trust)))?;
                }
                if let SignOn { full_name, .. } = change {
                    adopt_full_name(self, account, full_name)?;
                    rank.map_or(Ok(()), |rank| adopt_role(self, account, &command.name, rank))?;
                } else if let Some(rank) = rank {
                    self.accounts.set_rank(account, rank)?;
                }
                self.accounts.record_provider_login(account, now_ms);
                (account, key)
            }
            UsePairing { account, ref key, .. } => {
                self.accounts.end_pairing(account);
                (account, key)
            }
            Link { account, ref id } | LinkKeepingAccess { account, ref id } => {
                if undone_link(access!(self), &command.change).is_some() {
                    id.as_ref().map_or(Ok(()), |id| self.accounts.identities().check_free(id))?;
                    end_grants(self, account, &command.name, events)?;
                }
                return set_link(self, account, id.as_ref().map(|id| (id, LinkTrust::Confirmed)));
            }
            Pair { account, code } => {
                return self.accounts.set_pairing(&self.env, command.by, account, code).map(|()| true);
            }
            Sync { account, action, .. } => {
                return match action {
                    SyncAction::Promote => self.accounts.set_rank(account, AccountRole::Administrator),
                    SyncAction::Demote => self.accounts.set_rank(account, AccountRole::Member),
                    SyncAction::Suspend => {
                        let change = Change::Suspend { account, is_suspended: true };
                        self.apply_account_change(&AccountCommand { change, ..command.clone() }, events)
                    }
                };
            }
            Refuse { account, .. } => return record_refusal(self, account, &command.name).map(|()| true),
            Emergency { account, is_emergency } => {
                let is_changed = self.accounts.set_emergency(account, is_emergency)?;
                if is_changed {
                    // An administrator could otherwise use it to take the account over.
                    self.accounts.set_reset_link(&self.env, command.by, account, None)?;
                }
                return Ok(is_changed);
            }
        };
        self.add_key(account, key, Actor::Anonymous, events)
    }
}

/// Links or unlinks an account, and records what it had before a new link. Returns false if nothing has changed.
fn set_link(state: &mut State, account: AccountId, link: Option<(&ExternalId, LinkTrust)>) -> Result<bool, ErrorCode> {
    let is_new = link.is_some_and(|(id, _)| state.accounts.identities().account(id) != Some(account));
    let is_changed = state.accounts.set_identity(account, link)?;
    let details = LinkDetails {
        since_ms: state.env.clock.time_ms,
        last_destination: state.destinations.of(account).map(|(id, _)| id).max(),
        has_own_role: state.accounts.get(account).is_some_and(|it| it.rank == AccountRole::Administrator),
        ..LinkDetails::default()
    };
    if let Some(own) = state.accounts.link_details_mut(account).filter(|_| is_new && state.env.guards_sign_on()) {
        *own = details;
    }
    Ok(is_changed)
}

/// Ends the keys, the destinations and the role that an account has gained since its link.
fn end_grants(state: &mut State, account: AccountId, name: &str, events: &mut EventLocations) -> Result<(), ErrorCode> {
    let keys = state.accounts.keys_since_link(account);
    // That ends what the linked user has created with a login that has since logged out.
    state.accounts.revoke_logged_out(account);
    state.remove_keys(account, &keys, FormerKey::RevokedLogin, events)?;
    let last = state.accounts.identities().of(account).and_then(|link| link.details.last_destination);
    for id in Vec::from_iter(state.destinations.of(account).map(|(id, _)| id).filter(|id| Some(*id) > last)) {
        state.destinations.remove(page_inputs!(state), id);
    }
    let loses_role = state.accounts.has_role_from_link(account);
    if loses_role {
        state.accounts.set_rank(account, AccountRole::Member)?;
    }
    if loses_role || !keys.is_empty() {
        let role = if loses_role { " They are no longer an administrator." } else { "" };
        let text = format!(
            "The logins and tokens that {name} had gained through that link are revoked ({}).{role}",
            keys.len()
        );
        state.alerts.audit(access!(state), Announcement::plain(text));
    }
    Ok(())
}

/// Gives the account the provider's full name, if that has changed since the last sign-on.
fn adopt_full_name(state: &mut State, account: AccountId, name: &str) -> Result<(), ErrorCode> {
    if let Some(details) = state.accounts.link_details_mut(account).filter(|_| state.env.guards_sign_on()) {
        if name.is_empty() || *details.full_name == *name {
            return Ok(());
        }
        details.full_name = name.into();
    }
    state.accounts.set_full_name(account, name)
}

/// Gives the account the role that the provider's claims match. A mistyped rule would demote every administrator in turn, so
/// each demotion reaches the others, and the last one keeps the role.
fn adopt_role(state: &mut State, account: AccountId, name: &str, rank: AccountRole) -> Result<(), ErrorCode> {
    const REMEDY: &str = "If that is wrong, an operator can correct admin in [oidc].";
    let announcement = if rank == AccountRole::Member && state.accounts.is_last_administrator(account) {
        Announcement::for_everyone(&format!(
            "Single sign-on would demote {name}, who stays an administrator because there is no other. {REMEDY} \
             Otherwise, appoint another, and demote {name}."
        ))
    } else if !state.accounts.set_rank(account, rank)? {
        return Ok(());
    } else if rank == AccountRole::Member {
        Announcement::for_everyone(&format!("Single sign-on has demoted {name} to a member. {REMEDY}"))
    } else {
        Announcement::plain(format!("Single sign-on has promoted {name} to an administrator."))
    };
    state.alerts.audit(access!(state), announcement);
    Ok(())
}

/// Tells the administrators of the first refusal since the account's last sign-on.
fn record_refusal(state: &mut State, account: AccountId, name: &str) -> Result<(), ErrorCode> {
    let details = state.accounts.link_details_mut(account).ok_or(ErrorCode::SsoExpired)?;
    if !std::mem::replace(&mut details.is_refused, true) {
        let role = state.accounts.get(account).map(|it| it.rank).unwrap_or_default().name();
        let text = format!(
            "Single sign-on has refused the {role} {name}, whose logins and tokens still work. If they have left, run \
             `syncnetctl user suspend {name}`. Otherwise, `syncnetctl audit` shows the cause."
        );
        state.alerts.audit(access!(state), Announcement::for_everyone(&text));
    }
    Ok(())
}

//! Handles the requests about team integrations, offboarding and reset links.

use super::handlers::{account_of, author, selected_keys};
use super::passwords::AfterHash;
use super::validation::{check_password, check_size, hash_code, new_key, secret_of};
use super::{AccountCaller, AccountService, Rejection, bots, dependents, integrations, require_level};
use crate::chat::OwnershipChange;
use crate::chat::accounts::Account;
use crate::chat::admission::{fold_author, fold_bot, fold_user};
use crate::chat::authorization::Permission;
use crate::chat::command::{Actor, Change, KeyId};
use crate::limits;
use crate::model::{
    AccountResponse, DestinationId, ErrorCode, KeySpec, Name, OwnershipRequest, Scope, SecretString, TokenScope,
    bot_label,
};
use crate::node::reads::list_departures;
use crate::node::{Context, View};
use crate::protocol::wire::auth;
use crate::types::{ConnId, FeatureLevel};

impl AccountService {
    /// Returns the response, or `None` if it will be sent later.
    pub(super) fn handle_ownership_request(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        request: OwnershipRequest,
    ) -> Result<Option<AccountResponse>, Rejection> {
        let conn = requester.conn;
        match &request {
            OwnershipRequest::UseResetLink { name, code, password } => {
                return Ok(self.use_reset_link(cx, requester, name, code, password).map(|()| None)?);
            }
            OwnershipRequest::Dependents { name, .. } | OwnershipRequest::AllDependents { name, .. } => {
                account_of(cx, conn, name).map(drop).map_err(|code| dependents::explain_missing(cx, name, code))?
            }
            OwnershipRequest::Departures | OwnershipRequest::EndOtherAccess => {
                cx.authorize(conn, Permission::ManageOwnAccount)?
            }
            _ => cx.authorize(conn, Permission::Administer)?,
        }
        check_size(&request)?;
        require_level(cx, FeatureLevel::OWNERSHIP)?;
        let response = match request {
            OwnershipRequest::Dependents { name, change } => {
                dependents::list(cx, conn, account_of(cx, conn, &name)?, change, !cx.is_native(conn))?
            }
            OwnershipRequest::AllDependents { name, change } => {
                dependents::list(cx, conn, account_of(cx, conn, &name)?, change, true)?
            }
            OwnershipRequest::Integrations { after } => integrations::list(cx, conn, after.as_deref())?,
            OwnershipRequest::Departures => list_departures(cx, account_of(cx, conn, "")?.id),
            request => {
                let ((subject, change), (by, author)) = (change_for(cx, conn, request)?, author(cx, conn));
                let subject = subject.map_or("", |account| &account.name.shown);
                self.propose_change(cx, requester, by, &author, subject, Change::Ownership(change))?;
                return Ok(None);
            }
        };
        Ok(Some(AccountResponse::Ownership(response.into())))
    }

    fn use_reset_link(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        name: &str,
        code: &SecretString,
        password: &SecretString,
    ) -> Result<(), ErrorCode> {
        check_password(password)?;
        self.count_attempt(cx, requester, None)?;
        let (accounts, code) = (cx.state.accounts(), auth::invitation_id(&code.0));
        let account =
            fold_user(name).ok().and_then(|name| accounts.named(&name.folded)).ok_or(ErrorCode::BadResetLink)?;
        accounts.check_reset_link(account.id, code, cx.now.wall_ms)?;
        let change = Change::Ownership(OwnershipChange::UseResetLink { account: account.id, code, hash: None });
        let command = requester.command(Actor::Anonymous, &account.name.shown, &account.name.shown, change);
        self.start_hash_job(cx, requester, None, Some(password.clone()), AfterHash::Propose(command))
    }
}

/// Returns the change for a request, and the account that its audit entry is about.
fn change_for(
    view: &View,
    conn: ConnId,
    request: OwnershipRequest,
) -> Result<(Option<&Account>, OwnershipChange), Rejection> {
    let accounts = view.state.accounts();
    let (account, change) = match request {
        OwnershipRequest::AddIntegration { bot, token, rooms } => {
            let label = bot_label(&bot).unwrap_or(&bot).trim().to_string();
            let name = bots::name_for(view, None, &label)?;
            let reach = TokenScope { scope: Scope::Write, rooms: rooms.into_iter().map(Into::into).collect() };
            let key = new_key(KeySpec { secret: secret_of(&token)?, label, reach, expires_ms: 0 })?;
            return Ok((None, OwnershipChange::AddIntegration { name, key }));
        }
        OwnershipRequest::Adopt { bot } => {
            let (owner, name) = find_bot(view, &bot)?;
            (owner, OwnershipChange::Adopt { owner: owner.id, name: name.clone() })
        }
        OwnershipRequest::Rotate { overlap_ms, .. } if overlap_ms > limits::ROTATION_OVERLAP_MAX.as_ms() => {
            return Err(Rejection(ErrorCode::BadDelay, "the overlap can be at most 30 days".into()));
        }
        OwnershipRequest::Rotate { bot, key, token, overlap_ms } => {
            let ((account, _), new) = (find_bot(view, &bot)?, auth::key_id(&secret_of(&token)?.0));
            (account, OwnershipChange::Rotate { old: token_to_rotate(view, account, key.as_deref())?, new, overlap_ms })
        }
        OwnershipRequest::Dismiss { key } => {
            let found = accounts.rejected_tokens().find(|(id, _)| id.short().eq_ignore_ascii_case(&key));
            let missing = || Rejection(ErrorCode::NoSuchKey, "no token with that id is reported as rejected".into());
            return Ok((None, OwnershipChange::Dismiss { key: *found.ok_or_else(missing)?.0 }));
        }
        OwnershipRequest::Offboard { name, successor, pass_rooms, revoke_keys } => {
            let account = account_of(view, conn, &name)?;
            let successor = successor.map(|name| find_successor(view, account, &name)).transpose()?;
            let successor = successor.map(|it| (it.id, it.name.shown.clone()));
            (account, OwnershipChange::Offboard { account: account.id, successor, pass_rooms, revoke_keys })
        }
        OwnershipRequest::EndOtherAccess => {
            let account = account_of(view, conn, "")?;
            (account, OwnershipChange::EndOtherAccess { account: account.id })
        }
        OwnershipRequest::RemoveDestination { name, destination } => {
            let account = account_of(view, conn, &name)?;
            (
                account,
                OwnershipChange::RemoveDestination { account: account.id, destination: DestinationId(destination) },
            )
        }
        OwnershipRequest::ResetLink { name, code } => {
            let account = account_of(view, conn, &name)?;
            let code = code.map(|code| hash_code(&code, limits::RESET_CODE_LENGTH_MIN)).transpose()?;
            (account, OwnershipChange::ResetLink { account: account.id, code })
        }
        OwnershipRequest::Dependents { .. }
        | OwnershipRequest::AllDependents { .. }
        | OwnershipRequest::Integrations { .. }
        | OwnershipRequest::Departures
        | OwnershipRequest::UseResetLink { .. } => return Err(ErrorCode::Malformed.into()),
    };
    Ok((Some(account), change))
}

fn find_bot<'a>(view: &'a View, bot: &str) -> Result<(&'a Account, &'a Name), ErrorCode> {
    let name = fold_bot(bot_label(bot).unwrap_or(bot)).ok();
    name.and_then(|name| view.state.accounts().bot_named(&name.folded)).ok_or(ErrorCode::NoSuchIntegration)
}

fn find_successor<'a>(view: &'a View, leaver: &Account, name: &str) -> Result<&'a Account, Rejection> {
    let named = |name: &str| view.state.accounts().named(&fold_author(name).ok()?.folded);
    match named(name).or_else(|| named(name.strip_prefix('@')?)) {
        Some(account) if account.id != leaver.id && view.state.accounts().is_active_user(account.id) => Ok(account),
        Some(_) => {
            Err(Rejection(ErrorCode::InactiveUser, "the successor must be another user, and not suspended".into()))
        }
        None => Err(Rejection(ErrorCode::NoSuchAccount, "the successor has no account; check the name".into())),
    }
}

fn token_to_rotate(view: &View, account: &Account, which: Option<&str>) -> Result<KeyId, Rejection> {
    let accounts = view.state.accounts();
    let keys = match which {
        _ if !account.is_integration() => return Err(ErrorCode::PersonalBot.into()),
        Some(which) => selected_keys(view, account.id, which)?,
        None => accounts.keys_of(account.id).map(|(id, _)| *id).filter(|id| !accounts.is_rotated(id)).collect(),
    };
    let advice = match keys[..] {
        [only] => return Ok(only),
        [] => "has no current token; add one".to_string(),
        _ => format!("has several tokens; name one of {}", Vec::from_iter(keys.iter().map(KeyId::short)).join(", ")),
    };
    Err(Rejection(ErrorCode::NoSuchKey, format!("{} {advice}", account.name.shown)))
}

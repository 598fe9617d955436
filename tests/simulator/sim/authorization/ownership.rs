//! Checks the changes that an `OwnershipRequest` makes, and applies those to people: offboarding, reset links, and the end of
//! other access. None of them adds a person to a private room, so the checks of reads fail if the servers do.

use syncnet::internals::{OwnershipChange as Change, OwnershipRequest as Request};
use syncnet::model::{RoomRole, SecretString};
use syncnet::protocol::wire::auth::{invitation_id, key_id};
use syncnet::types::{AccountId, LogIndex, RoomId};

use super::integrations::{self, bot_name, token_number};
use super::model::{Credential, Invitation, Model, Permission, Room, RoomKind};
use super::operations::Actor;
use super::requests::key_number;
use crate::sim::server::password_hash;

const DAY_MS: u64 = 86_400_000;

/// Returns true if `change`, taken from the log, matches `request`.
pub fn is_request_for(model: &Model, request: &Request, change: &Change) -> bool {
    // Any name matches an account that has since been deleted.
    let is_named = |name: &str, id: &AccountId| model.accounts.get(id).is_none_or(|it| it.name == name.to_lowercase());
    let is_token = |token, id| key_id(&[token_number(token); 32]) == id;
    let code_id = |code: &SecretString| invitation_id(&code.0);
    match (request, change) {
        (Request::AddIntegration { bot, token, rooms }, Change::AddIntegration { name, key }) => {
            let has_rooms =
                rooms.iter().map(|it| it.to_lowercase()).eq(key.reach.rooms.iter().map(|it| it.to_string()));
            bot_name(bot) == *name.shown && is_token(token, key.id) && has_rooms
        }
        (Request::Adopt { bot }, Change::Adopt { name, .. }) => bot_name(bot) == *name.shown,
        (Request::Rotate { bot, key, token, overlap_ms }, Change::Rotate { old, new, overlap_ms: granted }) => {
            let holder = key_number(*old).ok().and_then(|old| model.keys.get(&old));
            holder.is_none_or(|it| it.bot == Some(bot_name(bot)))
                && key.as_ref().is_none_or(|key| *key == old.short())
                && (is_token(token, *new) && overlap_ms == granted)
        }
        (Request::Dismiss { key }, Change::Dismiss { key: id }) => *key == id.short(),
        (
            Request::Offboard { name, successor, pass_rooms, revoke_keys },
            Change::Offboard { account, successor: chosen, pass_rooms: passes, revoke_keys: revokes },
        ) => {
            successor.as_ref().map(|it| it.to_lowercase()) == chosen.as_ref().map(|it| it.1.to_lowercase())
                && (is_named(name, account) && (pass_rooms, revoke_keys) == (passes, revokes))
        }
        (Request::EndOtherAccess, Change::EndOtherAccess { .. }) => true,
        (Request::RemoveDestination { name, destination }, Change::RemoveDestination { account, destination: id }) => {
            is_named(name, account) && *destination == id.0
        }
        (Request::ResetLink { name, code }, Change::ResetLink { account, code: id }) => {
            is_named(name, account) && code.as_ref().map(code_id) == *id
        }
        (Request::UseResetLink { name, code, password }, Change::UseResetLink { account, code: id, hash }) => {
            is_named(name, account) && code_id(code) == *id && *hash == Some(password_hash(password))
        }
        _ => false,
    }
}

pub fn permits(model: &Model, actor: Actor, request: &Request) -> bool {
    let (administers, is_unrestricted) = (actor.has(model, Permission::Administer), actor.is_unrestricted(model));
    let is_token = model.key(actor.credential, actor.context).is_some_and(|key| key.is_token);
    match request {
        Request::Dependents { name, .. } if name.is_empty() => is_unrestricted,
        Request::Dependents { name, .. } | Request::AllDependents { name, .. } => {
            administers || (is_unrestricted && model.account_named(name) == actor.account)
        }
        Request::Departures => is_unrestricted,
        Request::EndOtherAccess => is_unrestricted && !is_token,
        Request::AddIntegration { bot, rooms, .. } => {
            administers
                && integrations::rooms_to_join(model, actor, bot, rooms)
                    .all(|it| actor.has(model, Permission::Moderate(it)))
        }
        // The holder of a token must not obtain a login of its account.
        Request::ResetLink { name, .. } => administers && !(is_token && model.account_named(name) == actor.account),
        Request::UseResetLink { name, code, .. } => {
            let link = model.account_named(name).and_then(|account| model.reset_links.get(&account));
            link.is_some_and(|(valid, link)| *valid == code.0 && actor.context.time_ms < link.expires_ms)
        }
        _ => administers,
    }
}

/// Applies a permitted change. Returns the name of the coverage counter to increment.
pub fn execute(
    model: &mut Model,
    actor: Actor,
    request: &Request,
    change: &Change,
    index: LogIndex,
) -> Result<&'static str, String> {
    match (request, change) {
        (Request::AddIntegration { bot, token, rooms }, _) => {
            integrations::add(model, actor, (bot, token_number(token)), rooms, index)
        }
        (Request::Adopt { bot }, _) => integrations::adopt(model, bot, index),
        (_, &Change::Rotate { old, new, overlap_ms }) => {
            integrations::rotate(model, actor, [key_number(old)?, key_number(new)?], overlap_ms)
        }
        (_, Change::Dismiss { .. }) => Ok("rejected tokens dismissed"),
        (_, &Change::Offboard { account, ref successor, pass_rooms, revoke_keys }) => {
            if revoke_keys {
                model.revoke_all(account);
            }
            Ok(offboard(model, account, successor.as_ref().map(|(id, _)| *id), pass_rooms))
        }
        (_, &Change::EndOtherAccess { account }) if let Credential::Key(own) = actor.credential => {
            ensure!(actor.account == Some(account), "{actor:?} ended the access of another account");
            model.revoke_others(account, Some(own));
            model.reset_links.remove(&account);
            Ok("other access ended")
        }
        (_, Change::RemoveDestination { account, destination }) => {
            let removed = model.destinations.remove(&destination.0);
            ensure!(removed.is_some_and(|it| it.account == *account), "another account's destination was removed");
            Ok("destinations removed by administrators")
        }
        (Request::ResetLink { code: Some(code), .. }, Change::ResetLink { account, .. }) => {
            let link = Invitation::new(model, actor.credential, 1, actor.context.time_ms + DAY_MS);
            model.reset_links.insert(*account, (code.0.clone(), link));
            Ok("reset links created")
        }
        (_, Change::ResetLink { account, .. }) => {
            model.reset_links.remove(account);
            Ok("reset links withdrawn")
        }
        (Request::UseResetLink { password, .. }, Change::UseResetLink { account, .. }) => {
            model.set_password(*account, &password.0);
            Ok("reset links used")
        }
        _ => Err("the model has no rule for this change".to_string()),
    }
}

fn offboard(model: &mut Model, leaver: AccountId, successor: Option<AccountId>, pass_rooms: bool) -> &'static str {
    model.suspend(leaver, true);
    let mut kind = "users offboarded";
    for room in Vec::from_iter(model.rooms.keys().copied()) {
        let reader = successor.filter(|it| model.is_reader(*it, room));
        let steps = model.escalations.get_mut(&room).map(|(_, users)| users);
        for user in steps.into_iter().chain(model.on_call.get_mut(&room)).flatten().filter(|it| **it == leaver) {
            *user = reader.unwrap_or(leaver);
        }
        if let Some(heir) = heir(model, room, leaver, reader).filter(|_| pass_rooms) {
            model.assign(room, heir, Some(RoomRole::Owner));
            if model.rooms[&room].kind == RoomKind::Private {
                kind =
                    if successor == reader { "private rooms passed on" } else { "private rooms kept from a successor" };
            }
        }
    }
    kind
}

/// Returns who gets a room of which the leaver is the only owner. `successor` can read it.
fn heir(model: &Model, id: RoomId, leaver: AccountId, successor: Option<AccountId>) -> Option<AccountId> {
    // The lobby needs no owner, because it cannot be renamed, archived or deleted.
    let is_owned = |room: &&Room| id != RoomId::LOBBY && room.roles.get(&leaver) == Some(&RoomRole::Owner);
    let room = model.rooms.get(&id).filter(is_owned)?;
    let mut members = room.roles.iter().filter(|(it, role)| **role > RoomRole::Muted && model.is_reader(**it, id));
    match members.clone().rev().max_by_key(|(_, role)| **role) {
        Some((_, RoomRole::Owner)) => None,
        _ if room.kind == RoomKind::Public => successor,
        highest => members.find(|(it, _)| Some(**it) == successor).or(highest).map(|(member, _)| *member),
    }
}

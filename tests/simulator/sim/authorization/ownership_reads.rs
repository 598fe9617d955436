//! Checks what the lists of dependents, integrations and departures disclose.

use syncnet::internals::{
    DependentKind, IntegrationToken, OwnershipRequest, OwnershipResponse, PlannedChange, TokenState,
};
use syncnet::model::{AccountRequest, Request};
use syncnet::protocol::wire::auth::key_id;

use super::model::{Credential, Model, Permission, RoomKind};
use super::operations::Actor;
use super::reads::Read;
use super::workload::ROOM_PREFIX;
use super::{destinations, ownership};

/// Returns the name of the coverage counter to increment.
pub fn counter(response: &OwnershipResponse) -> &'static str {
    match response {
        OwnershipResponse::Dependents { entries, .. } if entries.iter().any(|it| it.private_rooms > 0) => {
            "dependents with hidden rooms read"
        }
        OwnershipResponse::Dependents { entries, .. }
            if entries.iter().any(|it| it.kind == DependentKind::SponsoredAccount) =>
        {
            "sponsored accounts read"
        }
        OwnershipResponse::Integrations { tokens, .. } if tokens.iter().any(|it| it.private_rooms > 0) => {
            "integrations with hidden rooms read"
        }
        OwnershipResponse::Departures(departures) if !departures.is_empty() => "departures read",
        _ => "other ownership lists read",
    }
}

pub fn is_permitted(model: &Model, actor: Actor, response: &OwnershipResponse, read: &Read) -> bool {
    read.requests.iter().any(|(_, request)| {
        let Request::Account { ask, .. } = request else { return false };
        let AccountRequest::Ownership(request) = &**ask else { return false };
        ownership::permits(model, actor, request) && answers(model, actor, request, response)
    }) && names_only_known_rooms(model, actor, response)
}

fn answers(model: &Model, actor: Actor, request: &OwnershipRequest, response: &OwnershipResponse) -> bool {
    match (request, response) {
        (OwnershipRequest::Dependents { name, change }, OwnershipResponse::Dependents { entries, .. }) => {
            let Some(account) = model.account_named(name).or(actor.account) else { return false };
            let is_listed = |kind, id: &str| entries.iter().any(|it| it.kind == kind && it.id == id);
            let keys =
                model.keys.values().filter(|key| key.account == account && actor.context.time_ms < key.expires_ms);
            let mut bots =
                keys.filter_map(|key| key.bot.as_ref()).filter(|_| !model.integrations.contains_key(&account));
            *change != PlannedChange::None
                || (bots.all(|bot| is_listed(DependentKind::Bot, bot))
                    && destinations::of(model, account)
                        .iter()
                        .all(|id| is_listed(DependentKind::Destination, &id.to_string())))
        }
        (OwnershipRequest::AllDependents { name, .. }, OwnershipResponse::Dependents { entries, .. }) => {
            let listed = Vec::from_iter(
                entries
                    .iter()
                    .filter(|it| it.kind == DependentKind::SponsoredAccount)
                    .map(|it| model.account_named(&it.id)),
            );
            let added = model.added_by.iter().filter(|(_, by)| Some(**by) == model.account_named(name));
            let mut active =
                added.map(|(id, _)| *id).filter(|id| model.accounts.get(id).is_some_and(|it| !it.is_suspended));
            if actor.has(model, Permission::Administer) {
                active.all(|id| listed.contains(&Some(id)))
            } else {
                listed.is_empty()
            }
        }
        (OwnershipRequest::Integrations { .. }, OwnershipResponse::Integrations { tokens, more }) => {
            more.is_some() || has_working_tokens(model, actor, tokens)
        }
        (OwnershipRequest::Departures, OwnershipResponse::Departures(departures)) => departures.iter().all(|it| {
            actor.has(model, Permission::Read(it.room)) && {
                let room = &model.rooms[&it.room];
                let readers = room.roles.keys().filter(|user| model.is_reader(**user, it.room));
                room.kind == RoomKind::Direct && it.alone == (readers.count() == 1)
            }
        }),
        _ => false,
    }
}

/// Returns whether exactly those bots' tokens are listed as working that do, and as the team's if they are.
fn has_working_tokens(model: &Model, actor: Actor, tokens: &[IntegrationToken]) -> bool {
    let works =
        |it: &&IntegrationToken| matches!(it.state, TokenState::Active | TokenState::Exposed | TokenState::Rotated);
    let listed = Vec::from_iter(tokens.iter().filter(works).map(|it| (it.key.clone(), it.owner.is_none())));
    let mut working = model.keys.iter().filter(|(number, key)| {
        key.bot.is_some() && model.permits(Credential::Bearer(**number), Permission::UseSession, actor.context)
    });
    working.clone().count() == listed.len()
        && working.all(|(number, key)| {
            listed.contains(&(key_id(&[*number; 32]).short(), model.integrations.contains_key(&key.account)))
        })
}

/// Returns whether each room name in any field is that of a room that the caller can read, or one that a token still waits for.
fn names_only_known_rooms(model: &Model, actor: Actor, response: &OwnershipResponse) -> bool {
    let text = format!("{response:?}").to_lowercase();
    text.split(|it: char| !it.is_alphanumeric()).filter(|word| word.starts_with(ROOM_PREFIX)).all(|name| {
        model.rooms.iter().any(|(id, room)| room.name == name && actor.has(model, Permission::Read(*id)))
            || model.keys.values().any(|key| key.rooms.get(name) == Some(&None))
    })
}

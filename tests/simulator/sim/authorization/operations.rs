//! Checks successful room operations against the model, and applies them to it.

use syncnet::internals::{AlertChange, PersonalChange};
use syncnet::model::{Name, Operation, Outcome, RoomChange, RoomRole};
use syncnet::types::{AccountId, RoomId};

use super::model::{Context, Credential, Model, Permission, Room, RoomKind};
use super::monitors;
use super::names::{self, Resolution};

/// The principal that performs an operation, as of the operation's log position.
#[derive(Clone, Copy, Debug)]
pub struct Actor {
    pub credential: Credential,
    pub account: Option<AccountId>,
    /// For a bot, its first token.
    pub bot: Option<Credential>,
    pub context: Context,
}

impl Actor {
    pub fn new(model: &Model, credential: Credential, context: Context) -> Actor {
        let key = model.key(credential, context);
        Actor {
            credential,
            account: key.map(|key| key.account),
            bot: key
                .filter(|key| key.bot.is_some())
                .map(|key| *model.integrations.get(&key.account).unwrap_or(&credential)),
            context,
        }
    }

    pub fn has(self, model: &Model, permission: Permission<'_>) -> bool {
        model.permits(self.credential, permission, self.context)
    }

    /// Returns whether the credential is a login or a token that can do as much.
    pub fn is_unrestricted(self, model: &Model) -> bool {
        self.account.is_some_and(|account| self.has(model, Permission::ManageAccount(account)))
    }

    pub fn require(self, model: &Model, permission: Permission<'_>) -> Result<(), String> {
        model.require(self.credential, permission, self.context)
    }
}

/// Applies an operation other than a message or amendment. Returns the name of the coverage counter to increment.
pub fn apply(
    model: &mut Model,
    actor: Actor,
    operation: &Operation<'_>,
    outcome: &Outcome,
) -> Result<&'static str, String> {
    match (operation, outcome) {
        (Operation::Create { room, or_find: true } | Operation::Join { room }, _)
            if names::meant_private_room(model, actor.credential, &room.shown) =>
        {
            Err(format!("the former key of {actor:?} found a public room by the name {}", room.shown))
        }
        (Operation::Create { room: name, or_find }, &Outcome::Room { room, created: true, .. }) => {
            create_public(model, actor, room, &name.shown.to_lowercase(), *or_find)
        }
        (Operation::Create { room: name, .. } | Operation::Join { room: name }, &Outcome::Room { room, .. }) => {
            if let Operation::Create { or_find: false, .. } = operation {
                names::reclaim(model, actor.account, &name.shown.to_lowercase());
                actor.account.into_iter().for_each(|account| names::introduce(model, room, account, actor.account));
            }
            let is_meant = names::means(model, actor.credential, &name.shown, room, actor.context);
            ensure!(is_meant, "the name {} led {actor:?} to the wrong room {room}", name.shown);
            // A bot learns only the id.
            let is_bare =
                matches!(outcome, Outcome::Room { topic, position, .. } if topic.is_empty() && position.0 == 0);
            if is_bare
                && matches!(operation, Operation::Create { .. })
                && actor.require(model, Permission::Post(room)).is_ok()
            {
                return Ok("rooms found by name");
            }
            actor.require(model, Permission::Read(room)).map(|()| "rooms found by name")
        }
        (Operation::Gather { name, people }, &Outcome::Room { room, .. }) => {
            create_private(model, actor, room, name.as_ref(), people)
        }
        (Operation::Place { room, person: principal, standing }, _) => {
            assign_role(model, actor, *room, principal, *standing)
        }
        (Operation::Change { room, change }, _) => change_room(model, actor, *room, change),
        (Operation::Topic { room, .. }, _) => actor.require(model, Permission::Write(*room)).map(|()| "topics set"),
        (Operation::SetNotificationLevel { room, level }, _) => {
            let account = actor.account.ok_or("a guest set a notification level")?;
            actor.require(model, Permission::ManageAccount(account))?;
            actor.require(model, Permission::Read(*room))?;
            match level {
                Some(level) => model.levels.insert((account, *room), *level),
                None => model.levels.remove(&(account, *room)),
            };
            Ok("notification levels set")
        }
        (Operation::Personal { change }, _) => {
            let account = actor.account.ok_or("a guest changed a personal setting")?;
            actor.require(model, Permission::ManageAccount(account))?;
            if let PersonalChange::Follow { room, .. }
            | PersonalChange::MarkUnread { room, .. }
            | PersonalChange::ReadReplies { room, .. }
            | PersonalChange::Star { room, .. }
            | PersonalChange::UnreadReplies { room, .. } = **change
            {
                actor.require(model, Permission::Read(room))?;
            }
            if let PersonalChange::Follow { room, is_on: true, .. } = **change {
                model.thread_followers.insert((account, room));
            }
            if let PersonalChange::Star { room, is_on } = **change {
                match is_on {
                    true => model.stars.insert((account, room)),
                    false => model.stars.remove(&(account, room)),
                };
                return Ok("stars changed");
            }
            Ok("personal settings changed")
        }
        (Operation::SetEscalation { room, after_ms, users }, _) => {
            actor.require(model, Permission::Moderate(*room))?;
            actor.require(model, Permission::Write(*room))?;
            let accounts: Vec<_> = users.iter().filter_map(|name| model.account_named(&name.shown)).collect();
            if accounts.is_empty() {
                model.escalations.remove(room);
            } else {
                model.escalations.insert(*room, (*after_ms, accounts));
            }
            model.thread_followers.extend(actor.account.map(|account| (account, *room)));
            Ok("escalations set")
        }
        (Operation::ConfigureAlerts { room, change }, _) => {
            model.thread_followers.extend(actor.account.map(|account| (account, *room)));
            if let (None, Credential::Key(number)) = (actor.account, actor.credential) {
                model.guest_posts.insert((number, *room));
            }
            configure_alerts(model, actor, *room, change)
        }
        (Operation::Report { room, .. }, Outcome::Done) => {
            actor.require(model, Permission::Post(*room)).map(|()| "outdated reports")
        }
        (Operation::Rename { .. }, _) => actor.require(model, Permission::UseSession).map(|()| "session operations"),
        (Operation::Leave { .. } | Operation::Close, _) => Ok("session operations"),
        _ => Err(format!("the model has no rule for this operation with {outcome:?}")),
    }
}

fn configure_alerts(
    model: &mut Model,
    actor: Actor,
    room: RoomId,
    change: &AlertChange,
) -> Result<&'static str, String> {
    actor.require(model, Permission::Write(room))?;
    let accounts = |users: &[Name]| Vec::from_iter(users.iter().filter_map(|name| model.account_named(&name.shown)));
    match change {
        AlertChange::Escalation { steps, .. } => {
            actor.require(model, Permission::Moderate(room))?;
            let named = steps.iter().flat_map(|(_, users)| accounts(users)).collect();
            model.escalations.insert(room, (steps[0].0, named));
            Ok("escalation steps set")
        }
        AlertChange::OnCall(users) => {
            let named = accounts(users);
            model.on_call.insert(room, named);
            Ok("users put on call")
        }
        AlertChange::Threshold(_) | AlertChange::TakeLimit(_) => {
            actor.require(model, Permission::Moderate(room)).map(|()| "paging policies set")
        }
        AlertChange::Rotation(_) => actor.require(model, Permission::Moderate(room)).map(|()| "rotations changed"),
        AlertChange::Override(_) | AlertChange::RemoveOverride(_) => Ok("overrides changed"),
        _ => monitors::change(model, room, change),
    }
}

fn create_public(
    model: &mut Model,
    actor: Actor,
    id: RoomId,
    name: &str,
    is_implicit: bool,
) -> Result<&'static str, String> {
    if is_implicit {
        let is_account = name.strip_prefix('@').is_some_and(|user| model.account_named(user).is_some());
        ensure!(!model.has_explicit_rooms && !is_account, "sending created the room {name}");
        let resolution = names::resolve(model, actor.account, name);
        ensure!(resolution == Resolution::Unused, "the name {name} led to the wrong room: it is {resolution:?}");
    }
    actor.require(model, Permission::CreatePublicRoom(name))?;
    names::reclaim(model, actor.account, name);
    let mut room = Room::new(name, RoomKind::Public);
    room.roles.extend(actor.account.map(|account| (account, RoomRole::Owner)));
    model.rooms.insert(id, room);
    model.naming_order.push(id);
    Ok("public rooms created")
}

fn create_private(
    model: &mut Model,
    actor: Actor,
    id: RoomId,
    name: Option<&Name>,
    invited: &[Name],
) -> Result<&'static str, String> {
    let mut room = name.map_or(Room::new("", RoomKind::Direct), |name| Room::new(&name.shown, RoomKind::Private));
    actor.require(model, Permission::CreatePrivateRoom(&room.name))?;
    let members: Vec<_> =
        invited.iter().filter_map(|name| model.account_named(&name.shown)).chain(actor.account).collect();
    if let Some(existing) = model.rooms.get_mut(&id) {
        let is_same = existing.kind == room.kind && existing.roles.keys().all(|account| members.contains(account));
        ensure!(is_same && name.is_none(), "a direct message to {members:?} led to the wrong room {id}");
        existing.roles.values_mut().for_each(|role| *role = RoomRole::Member);
        return actor.require(model, Permission::Read(id)).map(|()| "direct messages found");
    }
    room.roles.extend(members.iter().map(|member| (*member, RoomRole::Member)));
    room.roles.extend(name.and(actor.account).map(|account| (account, RoomRole::Owner)));
    names::reclaim(model, actor.account, &room.name);
    model.rooms.insert(id, room);
    model.naming_order.push(id);
    for member in members {
        names::introduce(model, id, member, actor.account);
    }
    Ok(if name.is_some() { "private rooms created" } else { "direct messages created" })
}

fn assign_role(
    model: &mut Model,
    actor: Actor,
    id: RoomId,
    name: &Name,
    role: Option<RoomRole>,
) -> Result<&'static str, String> {
    actor.require(model, Permission::Read(id))?;
    let account = model.account_named(&name.shown).ok_or("a role was assigned to a missing account")?;
    let room = &model.rooms[&id];
    let (before, was_member) = (room.roles.get(&account).copied(), room.has_member(account));
    // Leaving a public room must not lift a mute.
    let may_leave = room.kind != RoomKind::Public || before != Some(RoomRole::Muted);
    let permission = match (before, role) {
        _ if before == role => Permission::Read(id),
        (_, None) if actor.account == Some(account) && may_leave => Permission::Read(id),
        _ if actor.account == Some(account) && role < before => Permission::Moderate(id),
        _ if before.max(role) < Some(RoomRole::Moderator) => Permission::Moderate(id),
        _ => Permission::ManageRoom(id),
    };
    actor.require(model, permission)?;
    let is_changed = room.roles.get(&account).copied() != role;
    // A member who leaves a direct message conversation is added back when the conversation is opened again.
    model.assign(id, account, role.or((room.kind == RoomKind::Direct).then_some(RoomRole::Banned)));
    if role <= Some(RoomRole::Banned) {
        return Ok("members removed");
    }
    if !was_member {
        names::introduce(model, id, account, actor.account);
        names::contest(model, id, account, actor.account);
    }
    if is_changed {
        names::confirm_integration(model, id, account);
    }
    Ok("roles assigned")
}

fn change_room(model: &mut Model, actor: Actor, id: RoomId, change: &RoomChange) -> Result<&'static str, String> {
    actor.require(model, Permission::ManageRoom(id))?;
    if !matches!(change, RoomChange::Archived(_)) {
        vacate_name(model, id);
    }
    match change {
        RoomChange::Name(name) => {
            actor.require(model, Permission::ManageAccount(actor.account.unwrap_or_default()))?;
            let (name, before) = (name.shown.to_lowercase(), model.rooms[&id].clone());
            names::reclaim(model, actor.account, &name);
            let is_new = name != before.name;
            if is_new {
                model.naming_order.push(id);
                model
                    .rooms
                    .entry(id)
                    .and_modify(|room| room.former_names.push(std::mem::replace(&mut room.name, name)));
            }
            for member in before.roles.keys().filter(|member| before.has_member(**member)) {
                if is_new || actor.account == Some(*member) {
                    names::introduce(model, id, *member, actor.account);
                } else {
                    names::block_if_ambiguous(model, id, *member);
                }
            }
            Ok("rooms renamed")
        }
        RoomChange::Archived(is_archived) => {
            model.rooms.entry(id).and_modify(|room| room.is_archived = *is_archived);
            Ok("rooms archived or reopened")
        }
        RoomChange::Deleted => {
            model.rooms.remove(&id);
            Ok("rooms deleted")
        }
    }
}

/// Records the name of a public room that is about to be renamed or deleted.
pub fn vacate_name(model: &mut Model, id: RoomId) {
    if model.rooms[&id].kind == RoomKind::Public {
        model.former_public_names.insert(model.rooms[&id].name.clone());
    }
}

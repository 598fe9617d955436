//! The model's rules for resolving room names: which room a sender's name refers to, and which room a token is pinned
//! to.

use syncnet::types::{AccountId, RoomId};

use super::model::{Context, Credential, Model, RoomKind};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resolution {
    Room(RoomId),
    /// No room has the name, and a sender may create one.
    Unused,
    /// The name used to refer to a private room, but the account can no longer see that room under this name.
    Moved,
    /// Another user made the account a member of a private room with this name, and a second room has or had the same
    /// name.
    Ambiguous,
}

fn visible_rooms(model: &Model, account: Option<AccountId>, name: &str) -> Vec<RoomId> {
    let named = model.rooms.iter().filter(|(_, room)| room.name == name);
    let visible =
        named.filter(|(_, room)| room.kind == RoomKind::Public || account.is_some_and(|id| room.has_member(id)));
    visible.map(|(id, _)| *id).collect()
}

pub fn resolve(model: &Model, account: Option<AccountId>, name: &str) -> Resolution {
    let visible = visible_rooms(model, account, name);
    match account.and_then(|account| Some((account, model.private_names.get(&(account, name.to_string()))?))) {
        Some((_, room)) if !visible.contains(room) => Resolution::Moved,
        Some((account, room)) if visible.len() > 1 && model.rooms[room].unconfirmed.contains(&account) => {
            Resolution::Ambiguous
        }
        Some((_, room)) => Resolution::Room(*room),
        None if visible.is_empty() => Resolution::Unused,
        None => {
            let public = visible.into_iter().find(|id| model.rooms[id].kind == RoomKind::Public);
            public.map_or(Resolution::Ambiguous, Resolution::Room)
        }
    }
}

/// Returns true if a request that uses the room name `name` may be routed to `room`.
pub fn means(model: &Model, credential: Credential, name: &str, room: RoomId, context: Context) -> bool {
    let (name, key) = (name.to_lowercase(), model.key(credential, context));
    let has_name = model.rooms.get(&room).is_some_and(|room| room.name == name);
    let had_name = model.rooms.get(&room).is_some_and(|room| room.former_names.contains(&name));
    let resolution = resolve(model, key.map(|key| key.account), &name);
    // Only a room that handles alerts forwards its names, which is not a matter of authorization.
    let is_forwarded = had_name
        && model.rooms[&room].kind == RoomKind::Public
        && resolution == Resolution::Unused
        && model.level_9_at.is_some()
        && !name.starts_with('@');
    is_forwarded
        || key.is_some_and(|key| {
            (had_name && key.rooms.values().any(|pin| *pin == Some(room)))
                || key.rooms.get(&name) == Some(&Some(room))
                || (has_name && key.rooms.values().eq([&Some(room)]))
        })
        || resolution == Resolution::Room(room)
}

/// Returns true if the credential is a removed login key for which `name` referred to a private room, and the name
/// still refers to that room for the key's former account.
pub fn meant_private_room(model: &Model, credential: Credential, name: &str) -> bool {
    let Credential::Key(number) = credential else { return false };
    let (Some((account, known)), name) = (model.former_logins.get(&number), name.to_lowercase()) else { return false };
    known.get(&name).is_some_and(|room| model.private_names.get(&(*account, name)) == Some(room))
}

/// Clears the account's mapping for `name`, because the account is about to assign the name to a room explicitly.
pub fn reclaim(model: &mut Model, account: Option<AccountId>, name: &str) {
    if let Some(id) = account {
        model.private_names.remove(&(id, name.to_string()));
    }
}

/// Records that an operation by `actor` made a private room visible to `member` under the room's current name.
pub fn introduce(model: &mut Model, id: RoomId, member: AccountId, actor: Option<AccountId>) {
    let Some(room) = model.rooms.get_mut(&id).filter(|room| room.kind == RoomKind::Private) else { return };
    let name = room.name.clone();
    if actor == Some(member) {
        room.unconfirmed.remove(&member);
        model.private_names.insert((member, name), id);
        return;
    }
    room.unconfirmed.insert(member);
    if visible_rooms(model, Some(member), &name) == [id] && !model.former_public_names.contains(&name) {
        model.private_names.entry((member, name)).or_insert(id);
    } else {
        block_if_ambiguous(model, id, member);
    }
}

/// Keeps the name of a private room blocked if it is ambiguous for `member`, so that it cannot lead to a later public room.
/// Only an explicit action by the account itself can make it usable again.
pub fn block_if_ambiguous(model: &mut Model, id: RoomId, member: AccountId) {
    let room = &model.rooms[&id];
    if room.kind == RoomKind::Private && resolve(model, Some(member), &room.name) == Resolution::Ambiguous {
        model.private_names.entry((member, room.name.clone())).or_insert(RoomId(0));
    }
}

/// Handles an invitation to a private room that has the same name as a public room. The name is blocked for `member` if
/// the private room had it first (or is what `inviter` means by it), and the public room was renamed or `member` has
/// never posted there.
pub fn contest(model: &mut Model, id: RoomId, member: AccountId, inviter: Option<AccountId>) {
    let name = model.rooms[&id].name.clone();
    let order = |room| model.naming_order.iter().rposition(|other| *other == room);
    if let Resolution::Room(other) = resolve(model, Some(member), &name)
        && (model.rooms[&id].kind, model.rooms[&other].kind) == (RoomKind::Private, RoomKind::Public)
        && (order(id) < order(other) || resolve(model, inviter, &name) == Resolution::Room(id))
        && (!model.rooms[&other].former_names.is_empty() || !model.rooms[&other].users.contains(&member))
    {
        model.private_names.insert((member, name), RoomId(0));
    }
}

/// Marks the room's name as confirmed by the account, which has posted in the room or issued a token for it. Does
/// nothing if the name is ambiguous.
pub fn confirm(model: &mut Model, room: RoomId, account: AccountId) {
    if resolve(model, Some(account), &model.rooms[&room].name) != Resolution::Ambiguous
        && let Some(room) = model.rooms.get_mut(&room)
    {
        room.unconfirmed.remove(&account);
    }
}

/// Marks the room's name as confirmed if the account is a team integration, which cannot choose between rooms.
pub fn confirm_integration(model: &mut Model, room: RoomId, account: AccountId) {
    if let Some(room) = model.rooms.get_mut(&room).filter(|_| model.integrations.contains_key(&account)) {
        room.unconfirmed.remove(&account);
    }
}

/// For every token that is restricted to room names, pins each unpinned name that now resolves to a room, unless
/// another user has introduced that name.
pub fn pin_tokens(model: &mut Model) {
    let mut keys = std::mem::take(&mut model.keys);
    for key in keys.values_mut() {
        for (name, pin) in key.rooms.iter_mut().filter(|(_, pin)| pin.is_none()) {
            if let Resolution::Room(room) = resolve(model, Some(key.account), name)
                && !model.rooms[&room].unconfirmed.contains(&key.account)
            {
                *pin = Some(room);
            }
        }
    }
    model.keys = keys;
}

//! Lets senders find a room under a name that it used to have.

use std::sync::Arc;

use super::{Room, Rooms};
use crate::chat::accounts::Accounts;
use crate::chat::actor::KeyId;
use crate::chat::env::Env;
use crate::limits;
use crate::model::Privacy;
use crate::types::{AccountId, FeatureLevel, RoomId};

impl Rooms {
    /// Records the current name of a room that is about to be renamed.
    pub(super) fn add_former_name(&mut self, id: RoomId, name: Arc<str>) {
        let names = self.former_names.entry(id).or_default();
        names.retain(|other| *other != name);
        names.push(name);
        names.drain(..names.len().saturating_sub(limits::FORMER_NAMES_PER_ROOM));
    }

    pub(super) fn had_name(&self, id: RoomId, folded: &str) -> bool {
        self.former_names.get(&id).into_iter().flatten().any(|name| **name == *folded)
    }

    /// Makes the previous name of a public room lead to it if it handles alerts. Its senders would otherwise create a room
    /// that pages no one.
    pub(in crate::chat) fn forward_former_name(&mut self, id: RoomId, handles_alerts: bool) {
        let is_public = self.get(id).is_some_and(|room| room.privacy() == Privacy::Everybody);
        let Some(names) = self.former_names.get(&id).filter(|_| is_public) else { return };
        self.forwarded.retain(|name, room| *room != id || names.contains(name));
        // A message to `@ann` is meant for a user.
        self.forwarded.extend(
            names.last().filter(|name| handles_alerts && !name.starts_with('@')).map(|name| (name.clone(), id)),
        );
    }

    /// Returns the room that a key means by one of its former names.
    pub(crate) fn renamed_room(&self, env: &Env, accounts: &Accounts, key: &KeyId, folded: &str) -> Option<&Room> {
        self.renamed_room_of_token(env, accounts, key, folded).or_else(|| self.forwarded_room(accounts, key, folded))
    }

    /// Returns the public room that a name leads to, unless the key knows another room by that name, or is limited to rooms.
    pub(in crate::chat) fn forwarded_room(&self, accounts: &Accounts, key: &KeyId, folded: &str) -> Option<&Room> {
        let (room, key) = (self.get(*self.forwarded.get(folded)?)?, accounts.key(key));
        let is_unused = matches!(self.resolve_for_account(key.map(|key| key.account), folded), Ok(None));
        (is_unused && key.is_none_or(|key| key.reach.rooms.is_empty())).then_some(room)
    }

    /// Returns the room of a token that used to have this name, unless one of the token's rooms has it now.
    fn renamed_room_of_token(&self, env: &Env, accounts: &Accounts, token: &KeyId, folded: &str) -> Option<&Room> {
        let key = accounts.key(token).filter(|_| env.level >= FeatureLevel::GUARDED_ROOMS)?;
        let rooms = || {
            let pins = key.reach.rooms.iter().zip(accounts.pins(token));
            let rooms = pins.filter_map(|(issued, pin)| Some((issued, self.get(pin?)?)));
            rooms.filter(|(_, room)| self.is_visible(Some(key.account), room))
        };
        if key.is_expired(env.clock.time_ms) || rooms().any(|(_, room)| *room.name.folded == *folded) {
            return None;
        }

        let is_issued = key.reach.rooms.iter().any(|issued| **issued == *folded);
        rooms()
            .find(|(issued, room)| if is_issued { ***issued == *folded } else { self.had_name(room.id, folded) })
            .map(|(_, room)| room)
    }

    /// Returns the room that a token was issued for under this name, or else as `NAME~ID`, if it still has the name.
    pub(in crate::chat) fn pinned_as(&self, accounts: &Accounts, token: &KeyId, folded: &str) -> Option<&Room> {
        let issued = &accounts.key(token)?.reach.rooms;
        let pins = || issued.iter().zip(accounts.pins(token));
        let numbered = || pins().find(|(issued, _)| issued.rsplit_once('~').is_some_and(|(name, _)| name == folded));
        let (_, pin) = pins().find(|(issued, _)| ***issued == *folded).or_else(numbered)?;
        self.get(pin?).filter(|room| *room.name.folded == *folded)
    }

    /// Blocks for `heir` the names that mean or meant a private room to `owner`, so that the posts of an adopted bot cannot end up
    /// in another room. A name is released when `heir` joins its room.
    pub(in crate::chat) fn reserve_names(&mut self, owner: AccountId, heir: AccountId) {
        let current = self.private_rooms_of(owner).filter(|room| room.privacy() == Privacy::Members);
        let current = current.flat_map(|room| [room.name.folded.clone(), room.numbered_name().into()]);
        let former = self.private.former.keys((owner, Arc::default())..).take_while(|(other, _)| *other == owner);
        for name in Vec::from_iter(current.chain(former.map(|(_, name)| name))) {
            if let Some(room) = self.private_meanings(owner, &name).last() {
                self.private.retire(heir, name, room, !self.is_unconfirmed(owner, room));
            }
        }
    }
}

//! Finds the users who no longer read a direct conversation.

use crate::chat::Room;
use crate::limits;
use crate::model::{Departure, OwnershipResponse, Privacy, participants_of};
use crate::node::View;
use crate::types::AccountId;

pub(in crate::node) fn departure_from(view: &View, room: &Room) -> Option<Departure> {
    if room.privacy() != Privacy::Direct {
        return None;
    }
    let readers = room.private_members().filter_map(|id| view.state.accounts().get(id)).filter(|it| !it.is_suspended);
    let readers = Vec::from_iter(readers.map(|account| &*account.name.shown));
    // Only the room's name still has a deleted user. A name with a space is that of the account's notices.
    let gone = participants_of(&room.name.shown).into_iter().filter(|it| !readers.contains(it) && !it.contains(' '));
    let users = Vec::from_iter(gone.map(str::to_string));
    (!users.is_empty()).then_some(Departure { room: room.id, users, alone: readers.len() == 1 })
}

pub(in crate::node) fn list_departures(view: &View, account: AccountId) -> OwnershipResponse {
    let departures = view.state.rooms().private_rooms_of(account).rev().filter_map(|room| departure_from(view, room));
    OwnershipResponse::Departures(departures.take(limits::DEPARTURES_MAX).collect())
}

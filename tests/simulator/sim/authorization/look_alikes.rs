//! Checks that no command gives a bot or a room a name that looks like another, however the requests race.

use super::model::{Key, Model, Room, RoomKind};

const CYRILLIC_A: char = '\u{430}';

/// Returns whether two names look the same. The workload's only look-alike letter is the Cyrillic a.
pub fn are_confusable(one: &str, other: &str) -> bool {
    let skeleton = |name: &str| name.to_lowercase().replace(CYRILLIC_A, "a");
    skeleton(one) == skeleton(other)
}

/// Returns a different label for each number. Each 16 consecutive labels look the same.
pub fn label(number: usize) -> String {
    let letters = (0..4).map(|bit| if number >> bit & 1 == 0 { 'a' } else { CYRILLIC_A });
    format!("l{}-{}", String::from_iter(letters), number / 16)
}

/// Returns a URL path with the look-alike letter percent-encoded.
pub fn encode(path: &str) -> String {
    path.replace(CYRILLIC_A, "%D0%B0")
}

/// Checks the names that a command has added. Rooms that have homes do not wait for each other, so a name may race
/// if a room has taken or freed it through its home.
pub fn check(before: &Model, after: &Model) -> Result<(), String> {
    let named = after.rooms.iter().filter(|(id, room)| before.rooms.get(id).is_none_or(|it| it.name != room.name));
    for (id, room) in named {
        for (_, other) in before.rooms.iter().filter(|(other, it)| *other != id && it.kind == RoomKind::Public) {
            let is_changed = |it: &Room| !it.former_names.is_empty() || after.former_public_names.contains(&it.name);
            let may_race = after.has_had_homes && (is_changed(room) || is_changed(other));
            let is_imitation = room.name != other.name && are_confusable(&room.name, &other.name);
            ensure!(!is_imitation || may_race, "the room name {:?} looks like {:?}", room.name, other.name);
        }
    }
    // All integrations belong to the team.
    let owner = |key: &Key| Some(key.account).filter(|it| !after.integrations.contains_key(it));
    for key in after.keys.values().filter(|key| before.keys.values().all(|it| it.bot != key.bot)) {
        let Some(name) = &key.bot else { continue };
        let others = after.keys.values().filter(|other| owner(other) != owner(key));
        let imitated = others.filter_map(|other| other.bot.as_ref()).find(|other| are_confusable(name, other));
        ensure!(imitated.is_none(), "the bot name {name:?} looks like {imitated:?} of another owner");
    }
    Ok(())
}

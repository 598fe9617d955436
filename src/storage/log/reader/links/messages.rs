//! Reads selected messages with their latest edits.

use std::collections::BTreeSet;

use super::family::families;
use super::room::{Loaded, RoomReader};
use super::rows::Interruption;
use super::thread;
use crate::limits;
use crate::storage::log::disk::Disk;
use crate::storage::log::{LinkResult, Wanted};
use crate::types::{LogIndex, Position, Seq};

pub(super) fn select<D: Disk>(
    room: &mut RoomReader<'_, D>,
    wanted: &Wanted,
    after: Seq,
) -> Result<LinkResult, Interruption> {
    let numbers = match wanted {
        Wanted::Numbers(numbers) => numbers.clone(),
        Wanted::Thread(parent, continued) => thread::messages(room, *parent, continued)?,
        Wanted::LatestVersions(numbers) => {
            let messages = load(room, numbers.iter().copied())?;
            latest_versions(room, &Vec::from_iter(&messages))?
        }
    };
    let numbers = BTreeSet::from_iter(numbers.into_iter().filter(|seq| *seq > after));
    let mut more = numbers.iter().nth(limits::MESSAGES_PER_PAGE - 1).filter(|seq| Some(*seq) < numbers.last()).copied();
    let loaded = load(room, numbers.into_iter().take(limits::MESSAGES_PER_PAGE))?;
    let (id, since) = (room.id, loaded.first().map_or(LogIndex(0), |first| first.found.entry.index));
    let edits = room.log.latest_edits(loaded.iter().map(|message| (id, message.event.seq)), since)?;
    let (mut messages, mut bytes) = (Vec::new(), 0);
    for Loaded { found, event, extra_bytes } in loaded {
        let edit = edits.get(&(id, event.seq)).map(|position| room.event(*position)).transpose()?;
        bytes += event.size_bound() + extra_bytes + edit.as_ref().map_or(0, |edit| edit.event.size_bound());
        if bytes > limits::SEARCH_RESPONSE_BYTES && !messages.is_empty() {
            more = Some(event.seq.previous());
            break;
        }
        messages.push((found, edit.map(|edit| edit.found)));
    }
    Ok(LinkResult::Messages { messages, more })
}

pub(super) fn current_text<D: Disk>(
    room: &mut RoomReader<'_, D>,
    position: Position,
) -> Result<LinkResult, Interruption> {
    if position < room.positions.start {
        return Ok(LinkResult::Text(None));
    }
    let Loaded { found, event, .. } = room.event(position)?;
    let edit = room.log.latest_edits([(room.id, event.subject())].into_iter(), found.entry.index)?.pop_last();
    let edit = edit.filter(|(_, edit)| *edit > position).map(|(_, edit)| room.event(edit)).transpose()?;
    Ok(LinkResult::Text(Some(edit.map_or(found, |edit| edit.found))))
}

fn load<D: Disk>(
    room: &mut RoomReader<'_, D>,
    numbers: impl Iterator<Item = Seq>,
) -> Result<Vec<Loaded>, Interruption> {
    numbers.filter_map(|seq| room.message(seq).transpose()).collect()
}

/// An outdated version could show an alert as resolved that is firing again, so this looks beyond the occurrence.
fn latest_versions<D: Disk>(room: &mut RoomReader<'_, D>, messages: &[&Loaded]) -> Result<Vec<Seq>, Interruption> {
    match families(room, messages) {
        Err(Interruption::TooLarge) => {
            let (some, others) = messages.split_at(messages.len() / 2);
            Ok([latest_versions(room, some)?, latest_versions(room, others)?].concat())
        }
        families => Ok(families?.iter().filter_map(|family| Some(family.versions.last()?.seq)).collect()),
    }
}

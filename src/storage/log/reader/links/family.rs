//! Finds the *family* of a message: all versions that replace each other, by key or by id.

use std::collections::BTreeMap;

use super::room::{Loaded, RoomReader};
use super::rows::Interruption;
use crate::limits;
use crate::model::RoomEvent;
use crate::protocol::wire::links::{Link, Reference, Slot};
use crate::storage::log::disk::Disk;
use crate::types::{Lamport, LogIndex};

pub(super) struct Family {
    /// The slot of the first version's key or, without one, of its id.
    pub slot: Slot,
    /// The reference that has this slot.
    pub root: Reference,
    /// The versions, and their amendments, replies and quotes. Both are in order of position.
    pub versions: Vec<Link>,
    pub links: Vec<Link>,
}

/// The start of a family.
struct Root {
    slot: Slot,
    to: Reference,
    /// Any reference by id under the family's user name.
    user: Reference,
    /// The first version, if it has no key and has not expired.
    unkeyed: Option<Link>,
}

impl Root {
    fn at(event: &RoomEvent<'_>) -> Root {
        let (link, by_id) = (Link::of_message(event), Root::with_id(&event.user, event.lamport));
        match event.what.notice().filter(|_| link.to.is_key()) {
            Some(notice) => Root { slot: Slot::of(&event.user, &notice.key), to: link.to, ..by_id },
            None => Root { unkeyed: Some(link), ..by_id },
        }
    }

    fn with_id(user: &str, id: Lamport) -> Root {
        let to = Reference::id(user, id);
        Root { slot: Slot::of(user, &id.message_id()), to, user: to, unkeyed: None }
    }
}

/// Returns the part of sorted links that has this reference.
fn with_reference(links: &[Link], to: Reference) -> &[Link] {
    &links[links.partition_point(|link| link.to < to)..links.partition_point(|link| link.to <= to)]
}

/// Returns the distinct families of some messages. Fails with `TooLarge` only if there are several.
pub(super) fn families<D: Disk>(
    room: &mut RoomReader<'_, D>,
    messages: &[&Loaded],
) -> Result<Vec<Family>, Interruption> {
    // Only a message with a key has earlier versions.
    let start =
        |message: &&Loaded| if message.event.key().is_empty() { message.found.entry.index } else { LogIndex(0) };
    let Some(since) = messages.iter().map(start).min() else { return Ok(Vec::new()) };
    let by_id = room.links_by_id(since)?;
    let roots = roots(room, messages, &by_id)?;
    let count_max = if roots.len() > 1 { limits::LINKS_PER_READ_MAX } else { usize::MAX };
    let by_key = room.links(roots.keys().copied().filter(|to| to.is_key()), since, count_max)?;
    let family = |Root { slot, to, user, unkeyed }| {
        let named = || with_reference(if to.is_key() { &by_key } else { &by_id }, to).to_vec();
        let mut versions = unkeyed.map_or_else(named, |first| vec![first]);
        for at in 0.. {
            let Some(id) = versions.get(at).map(Link::id) else { break };
            versions.extend(with_reference(&by_id, user.with_id(id)));
        }
        versions.sort_by_key(|version| version.position);
        Family { slot, root: to, versions, links: Vec::new() }
    };
    let mut families: Vec<Family> = roots.into_values().map(family).collect();
    let number = |version: &Link| Reference::number(version.seq);
    let links = room.links(families.iter().flat_map(|family| &family.versions).map(number), since, count_max)?;
    for family in &mut families {
        family.links.extend(family.versions.iter().flat_map(|version| with_reference(&links, number(version))));
        family.links.sort_by_key(|link| link.position);
    }
    Ok(families)
}

pub(super) fn family<D: Disk>(room: &mut RoomReader<'_, D>, message: &Loaded) -> Result<Family, Interruption> {
    families(room, &[message])?.pop().ok_or(Interruption::Unavailable)
}

fn roots<D: Disk>(
    room: &mut RoomReader<'_, D>,
    messages: &[&Loaded],
    by_id: &[Link],
) -> Result<BTreeMap<Reference, Root>, Interruption> {
    // The start of each version's chain of ids. A version names only earlier ones, so those are already known.
    let mut starts: BTreeMap<Reference, Reference> = BTreeMap::new();
    if messages.iter().any(|message| Lamport::from_message_id(message.event.key()).is_some()) {
        for link in by_id {
            starts.insert(link.to.with_id(link.id()), starts.get(&link.to).copied().unwrap_or(link.to));
        }
    }
    let (mut roots, mut visited) = (BTreeMap::new(), Vec::new());
    for Loaded { event, .. } in messages {
        let to = Link::of_message(event).to;
        let start = starts.get(&to).copied().unwrap_or(to);
        let root = match start.as_id() {
            None => Root::at(event),
            Some(_) if visited.contains(&start) => continue,
            Some(id) => {
                visited.push(start);
                let first = room.message_with_id(&event.user, id)?;
                first.map_or_else(|| Root::with_id(&event.user, id), |first| Root::at(&first.event))
            }
        };
        roots.insert(root.to, root);
    }
    Ok(roots)
}

//! Finds the thread of a message, and who has written in it.

use std::collections::BTreeSet;

use super::family::family;
use super::fold::{Occurrence, occurrences};
use super::room::{Loaded, RoomReader};
use super::rows::Interruption;
use crate::limits;
use crate::protocol::wire::links::{Link, LinkKind, Reference, Slot, thread_identity, thread_root};
use crate::storage::log::FoundThread;
use crate::storage::log::disk::Disk;
use crate::types::{LogIndex, Seq, SessionId};

pub(super) fn find<D: Disk>(room: &mut RoomReader<'_, D>, message: Seq) -> Result<FoundThread, Interruption> {
    let (seq, first) = first_message(room, message)?;
    let (identity, replies) = match &first {
        Some(first) => occurrence_of(room, first).map(|(identity, occurrence)| (Some(identity), occurrence.replies))?,
        None => (None, replies_to(room, seq)?),
    };
    let mut names = BTreeSet::new();
    let latest = replies.iter().rev().filter(|reply| names.insert(reply.detail)).take(limits::THREAD_FOLLOWERS_MAX);
    let latest = latest.map(|reply| room.event(reply.position)).collect::<Result<Vec<_>, _>>()?;
    let identity =
        identity.or_else(|| latest.iter().find_map(|it| thread_identity(&it.found.entry.payload, it.found.part, seq)));
    let written = first.into_iter().chain(latest.into_iter().rev()).filter(|it| it.event.session != SessionId(0));
    let writers = written.map(|it| (it.event.user.into_owned(), it.event.session, it.found.entry.index)).collect();
    Ok(FoundThread { root: seq, identity, writers })
}

/// Returns a message, the latest version of its occurrence, and the replies to any version of that occurrence.
pub(super) fn messages<D: Disk>(room: &mut RoomReader<'_, D>, parent: Seq) -> Result<Vec<Seq>, Interruption> {
    let Some(message) = room.message(parent)? else {
        return Ok(replies_to(room, parent)?.iter().map(|reply| reply.seq).collect());
    };
    let (_, occurrence) = occurrence_of(room, &message)?;
    let latest = occurrence.versions.last().map(|version| version.seq);
    Ok(occurrence.replies.iter().map(|reply| reply.seq).chain(latest).chain([parent]).collect())
}

/// Follows replies and versions back to the message that is neither. That message is missing if it has expired.
fn first_message<D: Disk>(room: &mut RoomReader<'_, D>, mut seq: Seq) -> Result<(Seq, Option<Loaded>), Interruption> {
    let mut message = room.message(seq)?;
    for _ in 0..limits::REPLY_DEPTH_MAX {
        let Some(loaded @ Loaded { found, event, .. }) = &message else { break };
        let earlier = match event.reply_to().and_then(|_| thread_root(&found.entry.payload, found.part)) {
            None => occurrence_of(room, loaded)?.1.versions.first().map(|version| version.seq),
            root => root,
        };
        let Some(earlier) = earlier.filter(|earlier| *earlier < seq) else { break };
        (seq, message) = (earlier, room.message(earlier)?);
    }
    Ok((seq, message))
}

/// Returns the identity of a message, and the occurrence that has it.
fn occurrence_of<D: Disk>(room: &mut RoomReader<'_, D>, message: &Loaded) -> Result<(Slot, Occurrence), Interruption> {
    let family = family(room, message)?;
    let mut all = occurrences(&family).into_iter();
    Ok((family.slot, all.find(|it| it.version(message.event.seq).is_some()).unwrap_or_default()))
}

fn replies_to<D: Disk>(room: &mut RoomReader<'_, D>, parent: Seq) -> Result<Vec<Link>, Interruption> {
    let mut links = room.links([Reference::number(parent)], LogIndex(0), usize::MAX)?;
    links.retain(|link| link.kind == LinkKind::Reply && link.position >= room.positions.start);
    Ok(links)
}

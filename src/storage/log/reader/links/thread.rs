//! Finds the thread of a message, and who has written in it.

use std::collections::BTreeSet;

use super::family::family;
use super::fold::{Occurrence, occurrences};
use super::room::{Loaded, RoomReader};
use super::rows::Interruption;
use crate::limits;
use crate::protocol::wire::links::{Link, LinkKind, Reference, thread_root};
use crate::storage::log::FoundThread;
use crate::storage::log::disk::Disk;
use crate::types::{LogIndex, Seq, SessionId};

pub(super) fn find<D: Disk>(room: &mut RoomReader<'_, D>, message: Seq) -> Result<FoundThread, Interruption> {
    let (seq, first) = first_message(room, message)?;
    let versions = versions_of(room, seq, first.as_ref())?;
    let mut replies = replies_to(room, &versions)?;
    replies.sort_by_key(|reply| reply.seq);
    let mut names = BTreeSet::new();
    let latest = replies.iter().rev().filter(|reply| names.insert(reply.detail)).take(limits::THREAD_FOLLOWERS_MAX);
    let latest = latest.map(|reply| room.event(reply.position)).collect::<Result<Vec<_>, _>>()?;
    let written = first.into_iter().chain(latest.into_iter().rev()).filter(|it| it.event.session != SessionId(0));
    let writers = written.map(|it| (it.event.user.into_owned(), it.event.session, it.found.entry.index)).collect();
    Ok(FoundThread { root: seq, writers })
}

/// Returns a message, the latest version of its occurrence, and the replies to any version of that occurrence.
pub(super) fn messages<D: Disk>(room: &mut RoomReader<'_, D>, parent: Seq) -> Result<Vec<Seq>, Interruption> {
    let Some(message) = room.message(parent)? else {
        return Ok(replies_to(room, &[parent])?.iter().map(|reply| reply.seq).collect());
    };
    let occurrence = occurrence_of(room, &message)?;
    let latest = occurrence.versions.last().map(|version| version.seq);
    Ok(occurrence.replies.into_iter().chain(latest).chain([parent]).collect())
}

/// Follows replies and versions back to the message that is neither. That message is missing if it has expired.
fn first_message<D: Disk>(room: &mut RoomReader<'_, D>, mut seq: Seq) -> Result<(Seq, Option<Loaded>), Interruption> {
    let mut message = room.message(seq)?;
    for _ in 0..limits::REPLY_DEPTH_MAX {
        let reply = message.as_ref().filter(|it| it.event.reply_to().is_some());
        let earlier = match reply.and_then(|it| thread_root(&it.found.entry.payload, it.found.part)) {
            None => versions_of(room, seq, message.as_ref())?.first().copied(),
            root => root,
        };
        let Some(earlier) = earlier.filter(|earlier| *earlier < seq) else { break };
        (seq, message) = (earlier, room.message(earlier)?);
    }
    Ok((seq, message))
}

fn versions_of<D: Disk>(
    room: &mut RoomReader<'_, D>,
    seq: Seq,
    message: Option<&Loaded>,
) -> Result<Vec<Seq>, Interruption> {
    let Some(message) = message else { return Ok(vec![seq]) };
    Ok(occurrence_of(room, message)?.versions.iter().map(|version| version.seq).collect())
}

fn occurrence_of<D: Disk>(room: &mut RoomReader<'_, D>, message: &Loaded) -> Result<Occurrence, Interruption> {
    let mut all = occurrences(&family(room, message)?).into_iter();
    Ok(all.find(|it| it.version(message.event.seq).is_some()).unwrap_or_default())
}

fn replies_to<D: Disk>(room: &mut RoomReader<'_, D>, parents: &[Seq]) -> Result<Vec<Link>, Interruption> {
    let mut links = room.links(parents.iter().copied().map(Reference::number), LogIndex(0), usize::MAX)?;
    links.retain(|link| link.kind == LinkKind::Reply && link.position >= room.positions.start);
    Ok(links)
}

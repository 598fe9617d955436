//! Finds the author and the versions of the message that an operation is about.

use std::collections::BTreeSet;

use super::family::{Family, family};
use super::room::{Loaded, RoomReader};
use super::rows::Interruption;
use crate::limits;
use crate::protocol::wire::links::{Authorship, Identity, Link, LinkKind, Reference, Slot, Sought};
use crate::storage::log::disk::Disk;
use crate::storage::log::index::authors::AuthorFile;
use crate::storage::log::reader::{LogReader, ReadError};
use crate::storage::log::{FoundTarget, LinkResult};
use crate::types::{Lamport, LogIndex, Position, Seq, SessionId};
use crate::util::marks::mark;

pub(super) fn find<D: Disk>(
    room: &mut RoomReader<'_, D>,
    sought: &Sought,
    authors_until: LogIndex,
    tracked: &[Seq],
) -> Result<LinkResult, Interruption> {
    let expired = match *sought {
        Sought::Number(seq) if room.has_expired(seq) => recorded_identity(room, seq)?,
        Sought::Version(seq, known) if room.has_expired(seq) => recorded_identity(room, seq)?.or(Some(known)),
        _ => None,
    };
    let message = match (sought, expired) {
        (_, Some(identity)) => latest_version(room, [Reference::identity(identity.slot)])?,
        (Sought::Number(seq) | Sought::Thread(seq) | Sought::Version(seq, _), _) => room.message(*seq)?,
        (Sought::Key { user, key }, _) => replaced_by(room, user, key)?,
    };
    let found = match message {
        Some(message) => with_versions(room, message, authors_until, tracked)?,
        None => {
            let links = links_of_unconnected(room, tracked.iter().copied())?;
            let has_text = links.iter().any(repeats_text);
            let (quotes, _) = quotes(room, links)?;
            let Some(Identity { slot, .. }) = expired else {
                return Ok(if has_text { LinkResult::ExpiredTarget(quotes) } else { LinkResult::Target(None) });
            };
            let remnants = remnants(room, slot, room.positions.end, quotes.iter().copied())?;
            FoundTarget { family: slot, quotes, remnants, ..FoundTarget::default() }
        }
    };
    Ok(LinkResult::Target(Some(FoundTarget { expired, ..found }.into())))
}

fn with_versions<D: Disk>(
    room: &mut RoomReader<'_, D>,
    message: Loaded,
    authors_until: LogIndex,
    tracked: &[Seq],
) -> Result<FoundTarget, Interruption> {
    let Family { slot, root, mut versions, links, recorded, .. } = family(room, &message)?;
    // A version that an earlier deletion has missed belongs to the deleted message, not to the one after it.
    let deletions = || links.iter().filter(|link| link.kind == LinkKind::Delete).map(|link| link.position);
    let start = deletions().rfind(|at| *at < message.event.position).unwrap_or_default();
    let end = deletions().find(|at| *at > message.event.position).unwrap_or(room.positions.end);
    versions.retain(|version| (start..end).contains(&version.position));

    let latest = room.event(versions.last().ok_or(Interruption::Unavailable)?.position)?.found;
    let oldest = versions.first().filter(|_| versions.iter().any(|version| version.to.as_id().is_some()));
    let oldest =
        oldest.map(|first| room.event(first.position)).transpose()?.map(|it| (it.event.lamport, it.event.time_ms));
    let is_version = |seq: Seq| versions.binary_search_by_key(&seq, |version| version.seq).is_ok();
    let mut covered = links_of_unconnected(room, tracked.iter().copied().filter(|seq| !is_version(*seq)))?;
    covered.extend(links.into_iter().filter(|link| is_version(link.target())));
    let (mut quotes, named) = quotes(room, covered)?;
    let remnants = remnants(room, slot, end, versions.iter().map(|version| version.seq).chain(quotes.iter().copied()))?;
    let is_partial = versions.len() + quotes.len() > limits::evicting(limits::LINKED_VERSIONS_MAX);
    if is_partial {
        let count = limits::evicting(limits::DELETED_LATEST_MAX);
        let oldest = versions.iter().rev().take(count).next_back().map_or(latest.seq, |version| version.seq);
        let has_slot = |version: &Link| version.to == root || recorded.contains(&version.position);
        versions.retain(|version| !has_slot(version) || version.seq >= oldest || named.contains(&version.seq));
        let unlisted = quotes.len().saturating_sub(count);
        quotes.extract_if(..unlisted, |seq| !named.contains(seq)).for_each(drop);
    }
    let is_filed = message.found.entry.index <= authors_until && message.event.session != SessionId(0);
    Ok(FoundTarget {
        author: if is_filed { author(room.log, &message)? } else { None },
        message: Some(message.found),
        expired: None,
        family: slot,
        latest: (latest.seq, latest.entry.index),
        oldest,
        versions: versions.iter().map(|version| version.seq).collect(),
        quotes,
        remnants,
        is_partial,
    })
}

fn repeats_text(link: &Link) -> bool {
    matches!(link.kind, LinkKind::Edit | LinkKind::Remind | LinkKind::Quote)
}

/// Returns the identity of an expired message, if a retained edit, reminder or quote has recorded it.
fn recorded_identity<D: Disk>(room: &mut RoomReader<'_, D>, seq: Seq) -> Result<Option<Identity>, Interruption> {
    let links = room.links([Reference::number(seq)], LogIndex(0), usize::MAX)?;
    let Some(latest) = links.into_iter().rfind(repeats_text) else { return Ok(None) };
    Ok(room.event(latest.position)?.identity())
}

/// Returns the messages that a deletion must list for the text under an identity before `end`, except the `known` ones.
fn remnants<D: Disk>(
    room: &mut RoomReader<'_, D>,
    identity: Slot,
    end: Position,
    known: impl Iterator<Item = Seq>,
) -> Result<Vec<(Seq, u64)>, Interruption> {
    if !room.has_expired(Seq(1)) {
        return Ok(Vec::new());
    }
    let (rows, known) =
        (room.links([Reference::identity(identity)], LogIndex(0), usize::MAX)?, BTreeSet::from_iter(known));
    let rows = rows.iter().filter(|row| row.kind == LinkKind::Text && row.position < end && !known.contains(&row.seq));
    Ok(BTreeSet::from_iter(rows.map(|row| (row.seq, row.detail))).into_iter().collect())
}

/// Returns the links to versions that only the state's table still connects to the target, because they or a version in
/// between have expired. A deletion hides their quotes too, so it must list them.
fn links_of_unconnected<D: Disk>(
    room: &mut RoomReader<'_, D>,
    versions: impl Iterator<Item = Seq>,
) -> Result<Vec<Link>, Interruption> {
    let references = Vec::from_iter(versions.map(Reference::number));
    let links = if references.is_empty() { Vec::new() } else { room.links(references, LogIndex(0), usize::MAX)? };
    let mut quoted = links.iter().filter(|link| link.kind == LinkKind::Quote).map(Link::target);
    mark("reads that find a quote of an expired version", quoted.clone().any(|seq| room.has_expired(seq)));
    mark("reads that find a quote behind an expired version", quoted.any(|seq| !room.has_expired(seq)));
    Ok(links)
}

/// Returns the message that a new one with this user name and replacement key would replace.
fn replaced_by<D: Disk>(room: &mut RoomReader<'_, D>, user: &str, key: &str) -> Result<Option<Loaded>, Interruption> {
    if let Some(id) = Lamport::from_message_id(key)
        && let Some(message) = room.message_with_id(user, id)?
    {
        return Ok(Some(message));
    }
    // The key counts as an id only in the messages after the one with that id.
    latest_version(room, [Lamport(0), Lamport(u64::MAX)].map(|own| Reference::key(user, key, own)))
}

fn latest_version<D: Disk>(
    room: &mut RoomReader<'_, D>,
    references: impl IntoIterator<Item = Reference>,
) -> Result<Option<Loaded>, Interruption> {
    let rows = room.links(references, LogIndex(0), usize::MAX)?;
    let latest =
        rows.iter().filter(|row| row.kind.is_version() || row.kind == LinkKind::Alias).map(|row| row.position).max();
    latest.map(|position| room.event(position)).transpose()
}

/// Follows the quotes among `links`, and the quotes of those. Also returns the messages that are amended or quoted.
fn quotes<D: Disk>(
    room: &mut RoomReader<'_, D>,
    mut links: Vec<Link>,
) -> Result<(Vec<Seq>, BTreeSet<Seq>), Interruption> {
    let (mut quotes, mut named) = (Vec::new(), BTreeSet::new());
    while !links.is_empty() {
        named.extend(links.iter().filter(|link| link.kind != LinkKind::Reply).map(Link::target));
        let known = quotes.len();
        quotes.extend(links.iter().filter(|link| link.kind == LinkKind::Quote).map(|quote| quote.seq));
        links = room.links(quotes[known..].iter().copied().map(Reference::number), LogIndex(0), usize::MAX)?;
    }
    Ok((quotes, named))
}

/// Returns `None` while the author index is being rebuilt.
fn author<D: Disk>(log: &LogReader<D>, Loaded { found, event, .. }: &Loaded) -> Result<Option<Authorship>, ReadError> {
    let file = AuthorFile::list(&log.disk)?.into_iter().find(|file| file.covers(found.entry.index));
    let author = file.and_then(|file| file.find(&log.disk, log.directory, event.session, event.lamport).ok());
    if author.is_none() {
        log.entries.write().missed_author = found.entry.index;
        log.request_rebuild(file.map(AuthorFile::name));
    }
    Ok(author)
}

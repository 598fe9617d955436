//! The model of a room: its whole history, which messages are versions of each other, and what deletions cover.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::model::{Amendment, EventKind, RoomEvent};
use syncnet::types::{LogIndex, Position, RoomId, Seq};

use super::principals::Principal;
use super::timeline::{Timeline, amendment_of, key_of};
use crate::sim::tolerances::{Tolerance, tolerate};

#[derive(Debug)]
pub struct Message {
    pub event: RoomEvent<'static>,
    pub index: LogIndex,
    /// `None` for an escalation or a reminder.
    pub author: Option<&'static Principal>,
    /// The message that an escalation or a reminder quotes.
    pub quotes: Option<Seq>,
    /// For a reply, the first message of its thread, and whether it stays out of the timeline.
    pub thread: Option<(Seq, bool)>,
    /// Whether clients are told that it resolves an alert.
    pub resolves: bool,
    pub deleted_at: Option<LogIndex>,
    /// Whether it was deleted together with more messages than a table holds.
    pub is_unlisted: bool,
    /// The position of the deletion.
    deleted_event: Option<Position>,
    id: String,
    /// The replacement key as the client sent it, or `None` if a server has written the text.
    sent_key: Option<String>,
    /// Whether one of its versions is from before feature level 9. Only then does the model tolerate a forgotten link.
    pub is_legacy: bool,
    /// The key of its first version or, without one, that version's id. With the author and the user name, it is the identity.
    origin: String,
    /// For a legacy message, the versions that it replaces directly, and those that replace it.
    links: Vec<Seq>,
    edits: Vec<(LogIndex, Position)>,
}

#[derive(Default)]
pub struct Room {
    pub id: RoomId,
    pub is_direct: bool,
    pub is_archived: bool,
    pub events: Vec<(LogIndex, RoomEvent<'static>)>,
    pub messages: BTreeMap<Seq, Message>,
    /// The identities that clients receive with events. The model uses them only for legacy messages.
    pub sent_identities: BTreeMap<Position, u128>,
}

/// The state that a response reflects.
#[derive(Clone, Copy, Debug)]
pub struct Moment {
    pub index: LogIndex,
    /// Deletions up to this index are in effect. It is `index`, or the position at which the response was sent.
    pub deletions: LogIndex,
    /// The entries up to this index have expired.
    pub trimmed: LogIndex,
}

impl Moment {
    pub fn has(self, index: LogIndex) -> bool {
        self.trimmed < index && index <= self.index
    }
}

impl Message {
    pub fn new(
        event: &RoomEvent<'static>,
        index: LogIndex,
        author: Option<&'static Principal>,
        sent_key: Option<String>,
    ) -> Message {
        let (quotes, thread, deleted_at, is_unlisted, is_legacy, deleted_event, links, edits) = Default::default();
        let id = event.id();
        Message {
            event: event.clone(),
            index,
            author,
            quotes,
            thread,
            resolves: false,
            deleted_at,
            is_unlisted,
            deleted_event,
            is_legacy,
            origin: id.clone(),
            id,
            sent_key,
            links,
            edits,
        }
    }

    /// Returns whether both messages have the same author and user name.
    pub fn is_by_author_of(&self, other: &Message) -> bool {
        self.event.user == other.event.user && self.author.map(Principal::author) == other.author.map(Principal::author)
    }

    pub fn is_post(&self) -> bool {
        self.sent_key.is_some()
    }
}

impl Room {
    pub fn was_archived(&self, at: Moment) -> bool {
        let mut earlier = self.events.iter().rev().filter(|(index, _)| *index <= at.index);
        earlier.find_map(|(_, it)| if let EventKind::Archived(is_on) = it.what { Some(is_on) } else { None })
            == Some(true)
    }

    pub fn is_readable(&self, account: Option<usize>) -> bool {
        !self.is_direct || matches!(account, Some(0 | 1))
    }

    /// Adds a message, and checks that clients replace exactly those messages with it that its author has addressed.
    /// `held` is the first message of the open alert that holds its key as an id.
    pub fn post(&mut self, mut message: Message, now: Moment, held: Option<Seq>) -> Result<&'static str, String> {
        let (event, key, sent) = (&message.event, key_of(&message.event), &message.sent_key);
        let (mut kind, mut named) = ("messages posted", None);
        let earlier = self.messages.values_mut().filter(|it| it.event.user == event.user);
        for earlier in earlier.filter(|_| !key.is_empty()) {
            let is_own = earlier.is_by_author_of(&message);
            let is_addressed = is_own && (earlier.sent_key == *sent || Some(&earlier.id) == sent.as_ref());
            let replaces = key == key_of(&earlier.event) || key == earlier.id;
            if now.has(earlier.index) && earlier.deleted_at.is_none() {
                ensure!(is_addressed || !replaces, "a message replaced another author's; {earlier:?}");
                ensure!(replaces || !is_addressed, "a message did not replace its earlier version; {earlier:?}");
            }
            if replaces && is_own {
                named = now.has(earlier.index).then_some(earlier.event.seq);
                message.is_legacy |= earlier.is_legacy;
                earlier.links.push(event.seq);
                message.links.push(earlier.event.seq);
                kind = if key == earlier.id { "messages replaced by id" } else { "messages replaced" };
            }
        }
        if !key.is_empty() {
            if kind == "messages replaced by id" && named.is_none() {
                kind = "messages replaced by an expired id";
            }
            message.origin = named.or(held).map_or(key, |seq| &self.messages[&seq].origin).to_string();
        }
        self.messages.insert(message.event.seq, message);
        Ok(kind)
    }

    pub fn edit(&mut self, edit: &RoomEvent<'_>, index: LogIndex) {
        self.messages.entry(edit.subject()).and_modify(|message| message.edits.push((index, edit.position)));
    }

    /// Deletes a message, its versions and what quotes them, and returns their numbers. For a legacy message, servers
    /// may have forgotten a link through an expired version, so `is_hidden` decides in that case.
    pub fn delete(&mut self, seq: Seq, now: Moment, is_hidden: impl Fn(&Message) -> bool) -> BTreeSet<Seq> {
        let covered = |at: Moment| {
            let mut covered = self.versions(seq, at);
            for (seq, message) in self.messages.iter().filter(|(_, it)| at.has(it.index)) {
                covered.extend(message.quotes.filter(|quoted| covered.contains(quoted)).map(|_| *seq));
            }
            covered
        };
        let (certain, mut deleted) = (covered(now), covered(Moment { trimmed: LogIndex(0), ..now }));
        deleted.retain(|seq| !self.is_deleted(*seq, now));
        if self.is_legacy(seq) {
            deleted.retain(|seq| {
                let message = &self.messages[seq];
                let is_deleted = certain.contains(seq) || is_hidden(message);
                if !is_deleted {
                    tolerate(Tolerance::DeletedTextReadable);
                }
                is_deleted
            });
        }
        for (_, message) in self.messages.iter_mut().filter(|(seq, _)| deleted.contains(seq)) {
            (message.deleted_at, message.deleted_event) = (Some(now.index), Some(Position(self.events.len() as u64)));
        }
        deleted
    }

    /// Returns `seq` and its other versions, of all occurrences of an alert.
    pub fn versions(&self, seq: Seq, at: Moment) -> BTreeSet<Seq> {
        if let Some(own) = self.messages.get(&seq).filter(|it| !it.is_legacy) {
            let versions = self
                .messages
                .values()
                .filter(|it| it.origin == own.origin && it.is_by_author_of(own) && at.has(it.index));
            return versions.map(|it| it.event.seq).chain([seq]).collect();
        }
        let (mut versions, mut pending) = (BTreeSet::from([seq]), vec![seq]);
        while let Some(message) = pending.pop().and_then(|seq| self.messages.get(&seq)).filter(|it| at.has(it.index)) {
            pending.extend(message.links.iter().filter(|it| at.has(self.messages[it].index) && versions.insert(**it)));
        }
        versions
    }

    /// Returns the same, including expired versions.
    pub fn all_versions(&self, seq: Seq, at: Moment) -> BTreeSet<Seq> {
        self.versions(seq, Moment { trimmed: LogIndex(0), ..at })
    }

    fn is_legacy(&self, seq: Seq) -> bool {
        self.messages.get(&seq).is_some_and(|it| it.is_legacy)
    }

    /// Returns all versions of a legacy message, and none of another. The three tolerances below apply only to these.
    fn legacy_versions(&self, seq: Seq, at: Moment) -> BTreeSet<Seq> {
        if self.is_legacy(seq) { self.all_versions(seq, at) } else { BTreeSet::new() }
    }

    /// Returns whether a version that was replaced by its id has expired. Servers may or may not still connect the others.
    pub fn has_expired_link(&self, seq: Seq, at: Moment) -> bool {
        let versions = self.legacy_versions(seq, at);
        let mut expired = versions.iter().filter_map(|seq| self.messages.get(seq)).filter(|it| it.index <= at.trimmed);
        expired.any(|it| it.links.iter().any(|later| key_of(&self.messages[later].event) == it.id))
            && tolerate(Tolerance::ExpiredLinkMissed)
    }

    /// Returns whether only expired messages connect a hidden version with its deletion. The log then no longer shows
    /// where the deleted message ends, so servers and clients may group its versions differently.
    pub fn has_expired_deletion(&self, seq: Seq, at: Moment) -> bool {
        let versions = self.legacy_versions(seq, at);
        let messages = versions.iter().filter_map(|seq| self.messages.get(seq));
        messages.filter(|it| at.has(it.index) && it.quotes.is_none()).any(|it| {
            let deletion = it.deleted_event.and_then(|position| self.event(position));
            deletion.is_some_and(|deletion| !self.versions(deletion.subject(), at).contains(&it.event.seq))
        }) && tolerate(Tolerance::ExpiredLinkMissed)
    }

    /// Returns whether a user has unpinned a version that has expired. Servers may or may not have known its later ones.
    pub fn has_expired_unpin(&self, seq: Seq, at: Moment) -> bool {
        let mut versions = self.legacy_versions(seq, at);
        versions.retain(|seq| self.messages[seq].index <= at.trimmed);
        self.retained(at)
            .any(|it| amendment_of(it) == Some(&Amendment::Pinned(false)) && versions.contains(&it.subject()))
            && tolerate(Tolerance::ExpiredLinkMissed)
    }

    pub fn retained(&self, at: Moment) -> impl DoubleEndedIterator<Item = &RoomEvent<'static>> {
        let end = |limit| self.events.partition_point(|(index, _)| *index <= limit);
        self.events[end(at.trimmed.min(at.index))..end(at.index)].iter().map(|(_, event)| event)
    }

    pub fn event(&self, position: Position) -> Option<&RoomEvent<'static>> {
        self.events.get((position.0 as usize).checked_sub(1)?).map(|(_, event)| event)
    }

    pub fn timeline(&self, at: Moment) -> Timeline<'_> {
        // Unlike a client, the model knows the author, and the identity of a first version.
        let identity = |event: &RoomEvent<'_>| match self.messages.get(&event.subject())? {
            it if it.is_legacy => self.sent_identities.get(&event.position).map(Err),
            it => Some(Ok((&it.origin, &it.event.user, it.author.map(Principal::author)))),
        };
        let resolves = |event: &RoomEvent<'_>| self.messages.get(&event.seq).is_some_and(|it| it.resolves);
        Timeline::of(self.retained(at), identity, resolves, |seq| {
            self.is_deleted(seq, Moment { deletions: at.index, ..at })
        })
    }

    pub fn is_deleted(&self, seq: Seq, at: Moment) -> bool {
        self.messages.get(&seq).and_then(|it| it.deleted_at).is_some_and(|index| index <= at.deletions)
    }

    pub fn is_visible(&self, seq: Seq, at: Moment) -> bool {
        self.messages.get(&seq).is_some_and(|it| at.has(it.index)) && !self.is_deleted(seq, at)
    }

    /// Returns the latest edit of a message, or else the message.
    pub fn current(&self, seq: Seq, at: Moment) -> &RoomEvent<'static> {
        let message = &self.messages[&seq];
        let edit = message.edits.iter().rfind(|(index, _)| *index <= at.index);
        edit.and_then(|(_, position)| self.event(*position)).unwrap_or(&message.event)
    }

    /// Returns the latest version of each pinned message. `trimmed_at` gives the expired part of the log at an index.
    pub fn pinned(&self, at: Moment, trimmed_at: impl Fn(LogIndex) -> LogIndex) -> BTreeSet<Seq> {
        let mut pinned = BTreeSet::new();
        for &(index, ref event) in self.events.iter().take_while(|(index, _)| *index <= at.index) {
            let change = if let Some(Amendment::Pinned(is_on)) = amendment_of(event) { Some(*is_on) } else { None };
            if change.is_some() || !key_of(event).is_empty() {
                let mut trimmed = trimmed_at(index);
                // A pin is accepted only if its message had not expired when the server read its versions.
                if change == Some(true) {
                    trimmed = trimmed.min(self.messages[&event.subject()].index.previous());
                }
                let versions = self.versions(event.subject(), Moment { index, trimmed, ..at });
                pinned.retain(|seq| self.messages[seq].deleted_event.is_none_or(|at| at > event.position));
                let was_pinned = pinned.extract_if(.., |seq| versions.contains(seq)).count() > 0;
                pinned.extend(versions.last().copied().filter(|_| change.unwrap_or(was_pinned)));
            }
        }
        pinned
    }

    pub fn replies(&self, versions: &[Seq], at: Moment) -> Vec<Seq> {
        let replies = self.retained(at).filter(|it| it.reply_to().is_some()).filter(|event| {
            let root = self.messages[&event.seq].thread.map(|(root, _)| root);
            [event.reply_to(), root].iter().flatten().any(|seq| versions.contains(seq))
        });
        replies.map(|reply| reply.seq).filter(|seq| !self.is_deleted(*seq, at)).collect()
    }
}

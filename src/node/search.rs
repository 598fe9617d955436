//! Searches the retained messages of all rooms that the client may read.

use std::sync::Arc;

use super::fairness::{User, has_share};
use super::{Effect, Node, Reading};
use crate::chat::admission::fold_room;
use crate::limits::{SEARCH_ANSWER_BYTES, SEARCH_HITS, SEARCH_WORDS_BYTES_MAX, SEARCH_WORDS_MAX, SEARCHES_MAX};
use crate::log::{FoundItem, ReadRequest};
use crate::talk::{Answer, Code, Hit, Hits, Search, What};
use crate::types::{ConnId, Lamport, LogIndex, RoomId};
use crate::wire::entry;
use crate::wire::search::Sought;

/// A search in progress.
#[derive(Clone, Debug)]
pub(super) struct Searching {
    /// The client's request id.
    id: u64,
    user: User,
    sought: Arc<Sought>,
    hits: Vec<Hit>,
    bytes: usize,
}

impl Node {
    /// Starts a search. `before` is where the previous page ended.
    pub(super) fn search(&mut self, conn: ConnId, id: u64, search: &Search, before: Option<Lamport>) {
        let bytes = search.words.iter().chain(&search.user).map(String::len).sum::<usize>();
        if search.words.len() > SEARCH_WORDS_MAX || bytes > SEARCH_WORDS_BYTES_MAX {
            return self.refuse(conn, id, Code::TextTooLong);
        }
        let room = match search.room.as_deref().map(fold_room) {
            None => self.may_read_any(conn).map(|()| None),
            Some(name) => {
                let found = self.room_named_for(conn, name.as_ref().map_or("", |name| &name.folded));
                found.and_then(|room| room.map(|room| Some(room.id)).ok_or(Code::NoSuchRoom))
            }
        };
        let user = self.user_of(conn);
        let own = self.searches.values().filter(|searching| searching.user == user).count();
        match room {
            Err(code) => self.refuse(conn, id, code),
            Ok(_) if self.searches.contains_key(&conn) || !has_share(own, self.searches.len(), SEARCHES_MAX) => {
                self.refuse(conn, id, Code::Busy);
            }
            Ok(room) => {
                let mut sought = Sought::new(search, room, before);
                if room.is_none() && !self.state.accounts().is_unused() {
                    sought.restrict_to(self.readable_rooms(conn));
                }
                let sought = Arc::new(sought);
                self.searches.insert(conn, Searching { id, user, sought, hits: Vec::new(), bytes: 0 });
                self.search_before(conn, self.state.applied().next());
            }
        }
    }

    fn search_before(&mut self, conn: ConnId, end: LogIndex) {
        let Some(sought) = self.searches.get(&conn).map(|searching| Arc::clone(&searching.sought)) else { return };
        let token = self.ask(Reading::Search(conn));
        self.effects.push_back(Effect::Read(ReadRequest::Search { token, sought, end }));
    }

    /// Handles a batch of results from the log reader. A page ends only at a readable hit or at the end of the log, so
    /// the client cannot learn how many matches it may not read.
    pub(super) fn found(&mut self, conn: ConnId, found: &[(RoomId, FoundItem)], next: Option<LogIndex>) {
        let Some(mut searching) = self.searches.remove(&conn) else { return };
        if self.connections.get(conn).is_none() {
            return;
        }
        for (room, found) in found {
            let Some(hit) = self.hit(conn, *room, found) else { continue };
            let bytes = length(&hit.item.what);
            let is_full = searching.hits.len() >= SEARCH_HITS || searching.bytes + bytes > SEARCH_ANSWER_BYTES;
            if let Some(last) = searching.hits.last().filter(|_| is_full) {
                let more = Some(last.item.lamport);
                return self.reply(conn, Answer::Found { id: searching.id, hits: Hits { hits: searching.hits, more } });
            }
            searching.bytes += bytes;
            searching.hits.push(hit);
        }
        match next {
            Some(next) => {
                self.searches.insert(conn, searching);
                self.search_before(conn, next);
            }
            None => {
                let hits = Hits { hits: searching.hits, more: None };
                self.reply(conn, Answer::Found { id: searching.id, hits });
            }
        }
    }

    /// Returns a hit if the client may read it and the message was not deleted, edited or trimmed.
    fn hit(&self, conn: ConnId, room: RoomId, found: &FoundItem) -> Option<Hit> {
        let room = self.room_for(conn, room).ok()??;
        let mut commands = entry::open(&found.entry.payload).ok()?;
        let (stamp, command) = commands.nth(usize::from(found.part.0))?.ok()?;
        let item = command.item(&stamp, (room.id, found.position, found.seq))?;
        let is_shown = found.entry.index > self.state.trimmed()
            && !self.state.is_withdrawn(&command, &item)
            && !self.state.is_outdated(&item);
        is_shown.then(|| Hit {
            room: self.state.room_name(self.account_on(conn), room).to_string(),
            item: item.into_owned(),
        })
    }

    /// Rejects a search as busy because the log is unreadable. The client will retry.
    pub(super) fn search_failed(&mut self, conn: ConnId) {
        if let Some(searching) = self.searches.remove(&conn) {
            self.refuse(conn, searching.id, Code::Busy);
        }
    }
}

fn length(what: &What<'_>) -> usize {
    if let What::Notice(notice) = what { notice.len() } else { what.text().map_or(0, str::len) }
}

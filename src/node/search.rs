//! Searches the retained messages of all rooms that the client may read.

use std::sync::Arc;

use super::events::encoded_len;
use super::fairness::{User, has_share};
use super::queries::FreshQuery;
use super::{Effect, Node, PendingRead};
use crate::chat::Room;
use crate::chat::admission::fold_room;
use crate::limits::{SEARCH_HITS, SEARCH_RESPONSE_BYTES, SEARCH_WORDS_BYTES_MAX, SEARCH_WORDS_MAX, SEARCHES_MAX};
use crate::model::{ErrorCode, EventKind, Hit, Hits, Privacy, Response, Search};
use crate::protocol::wire::search::PreparedQuery;
use crate::storage::log::{FoundEvent, ReadRequest};
use crate::types::{ConnId, Lamport, LogIndex, RoomId};

/// A search in progress.
#[derive(Clone, Debug)]
pub(super) struct ActiveSearch {
    /// The client's request id.
    id: u64,
    user: User,
    query: Arc<PreparedQuery>,
    hits: Vec<Hit>,
    bytes: usize,
}

impl Node {
    /// Starts a search once this server has applied everything that is committed, so that it finds what another server
    /// has just acknowledged. `before` is where the previous page ended.
    pub(super) fn request_search(&mut self, conn: ConnId, id: u64, search: Search, before: Option<Lamport>) {
        let bytes = search.words.iter().chain(&search.user).chain(&search.room).map(String::len).sum::<usize>();
        if search.words.len() > SEARCH_WORDS_MAX || bytes > SEARCH_WORDS_BYTES_MAX {
            return self.reject(conn, id, ErrorCode::TextTooLong);
        }
        self.start_fresh_query(conn, FreshQuery::Search { id, search: search.into(), before });
    }

    /// Finds the room of `in:ROOM`. `#ops` means `ops`, unless a room has that very name.
    fn searched_room(&self, conn: ConnId, name: &str) -> Result<RoomId, ErrorCode> {
        // The name of a direct message is not a valid room name, and each participant sees another one.
        let account = self.account_on(conn);
        let mut own = account.into_iter().flat_map(|account| self.state.rooms_of(account));
        let is_named =
            |room: &&Room| room.privacy() == Privacy::Direct && *self.state.room_name(account, room) == *name;
        if let Some(direct) = own.find(is_named) {
            return self.room_for(conn, direct.id)?.map(|room| room.id).ok_or(ErrorCode::NoSuchRoom);
        }
        let folded = fold_room(name);
        let found = self.room_named_for(conn, folded.as_ref().map_or("", |name| &name.folded));
        let found = found.and_then(|room| room.map(|room| room.id).ok_or(ErrorCode::NoSuchRoom));
        match name.strip_prefix('#').filter(|name| !name.starts_with('#')) {
            Some(name) => found.or_else(|_| self.searched_room(conn, name)),
            None => found,
        }
    }

    pub(super) fn search(&mut self, conn: ConnId, id: u64, search: &Search, before: Option<Lamport>) {
        if self.reject_if_stale(conn, id) {
            return;
        }
        let room = match &search.room {
            None => self.authorize_any_read(conn).map(|()| None),
            Some(name) => self.searched_room(conn, name).map(Some),
        };
        let user = self.user_of(conn);
        let own = self.searches.values().filter(|active| active.user == user).count();
        match room {
            Err(code @ ErrorCode::NoSuchRoom) => {
                let text = "no such room to search in, or you cannot read it".to_string();
                self.reply(conn, Response::Refused { id, code, text });
            }
            Err(code) => self.reject(conn, id, code),
            Ok(_) if self.searches.contains_key(&conn) || !has_share(own, self.searches.len(), SEARCHES_MAX) => {
                self.reject(conn, id, ErrorCode::Busy);
            }
            Ok(room) => {
                let mut query = PreparedQuery::new(search, room, before);
                if room.is_none() && !self.state.accounts().is_unused() {
                    query.restrict_to(self.readable_rooms(conn, RoomId(0)).map(|room| room.id).collect());
                }
                let query = Arc::new(query);
                self.searches.insert(conn, ActiveSearch { id, user, query, hits: Vec::new(), bytes: 0 });
                self.search_before(conn, self.state.applied().next());
            }
        }
    }

    fn search_before(&mut self, conn: ConnId, end: LogIndex) {
        let Some(query) = self.searches.get(&conn).map(|active| Arc::clone(&active.query)) else { return };
        let token = self.register_read(PendingRead::Search(conn));
        self.effects.push_back(Effect::Read(ReadRequest::Search { token, sought: query, end }));
    }

    /// Handles a batch of results from the log reader. A page ends only at a hit that the client may read, or at the
    /// end of the log. The client therefore cannot infer the number of matches in rooms that it may not read.
    pub(super) fn on_search_results(&mut self, conn: ConnId, found: &[(RoomId, FoundEvent)], next: Option<LogIndex>) {
        let Some(mut active) = self.searches.remove(&conn) else { return };
        if self.connections.get(conn).is_none() {
            return;
        }
        for (room, found) in found {
            let Some(hit) = self.hit(conn, &active.query, *room, found) else { continue };
            let bytes = encoded_len(&hit.item.what);
            let is_full = active.hits.len() >= SEARCH_HITS || active.bytes + bytes > SEARCH_RESPONSE_BYTES;
            if let Some(last) = active.hits.last().filter(|_| is_full) {
                let more = Some(last.item.lamport);
                return self.reply(conn, Response::Found { id: active.id, hits: Hits { hits: active.hits, more } });
            }
            active.bytes += bytes;
            active.hits.push(hit);
        }
        match next {
            Some(next) => {
                self.searches.insert(conn, active);
                self.search_before(conn, next);
            }
            None => {
                let hits = Hits { hits: active.hits, more: None };
                self.reply(conn, Response::Found { id: active.id, hits });
            }
        }
    }

    /// Returns a hit if the client may read it and the message was not deleted, edited or trimmed.
    fn hit(&self, conn: ConnId, query: &PreparedQuery, room: RoomId, found: &FoundEvent) -> Option<Hit> {
        let room = self.readable_room(conn, room)?;
        let mut event = self.visible_event(room.id, found)?;
        let is_shown = !self.state.is_outdated(&event) || reduce_to_file(query, &mut event.what);
        is_shown.then(|| Hit { room: self.state.room_name(self.account_on(conn), room).to_string(), item: event })
    }

    /// Rejects a search as busy because the log is unreadable. The client will retry.
    pub(super) fn search_failed(&mut self, conn: ConnId) {
        if let Some(active) = self.searches.remove(&conn) {
            self.reject(conn, active.id, ErrorCode::Busy);
        }
    }
}

/// Removes the outdated text of an edited message with a file. Returns whether the query matches the file's name, which
/// the edit does not repeat.
fn reduce_to_file(query: &PreparedQuery, kind: &mut EventKind<'_>) -> bool {
    let EventKind::File(message) = kind else { return false };
    message.notice.text = "".into();
    query.has_words([&message.attachment.name])
}

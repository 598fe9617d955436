//! Searches the retained messages of all rooms that the client may read.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Effect;
use super::context::Context;
use super::events::{encoded_len, visible_event};
use super::fairness::{User, has_share, user_of};
use super::output::PendingRead;
use super::view::View;
use crate::chat::admission::fold_room;
use crate::limits::{SEARCH_HITS, SEARCH_RESPONSE_BYTES, SEARCH_WORDS_BYTES_MAX, SEARCH_WORDS_MAX, SEARCHES_MAX};
use crate::model::{ErrorCode, EventKind, Hit, Hits, Response, Search};
use crate::protocol::wire::search::PreparedQuery;
use crate::storage::log::{FoundEvent, ReadRequest};
use crate::types::{ConnId, Lamport, LogIndex, RoomId};

/// A search in progress.
#[derive(Clone, Debug)]
struct ActiveSearch {
    /// The client's request id.
    id: u64,
    user: User,
    query: Arc<PreparedQuery>,
    hits: Vec<Hit>,
    bytes: usize,
}

/// The searches in progress, at most one per connection. Each has one log read in flight.
#[derive(Clone, Debug, Default)]
pub(super) struct Searches {
    active: BTreeMap<ConnId, ActiveSearch>,
}

/// Returns whether a search exceeds the limits, which also bound the size of a waiting request.
pub(super) fn is_too_long(search: &Search) -> bool {
    let bytes = search.words.iter().chain(&search.user).chain(&search.room).map(String::len).sum::<usize>();
    search.words.len() > SEARCH_WORDS_MAX || bytes > SEARCH_WORDS_BYTES_MAX
}

impl Searches {
    /// Starts a search. `before` is where the previous page ended.
    pub fn start(&mut self, cx: &mut Context<'_>, conn: ConnId, id: u64, search: &Search, before: Option<Lamport>) {
        let room = match &search.room {
            None => cx.authorize_any_read(conn).map(|()| None),
            Some(name) => searched_room(cx, conn, name).map(Some),
        };
        let user = user_of(cx, conn);
        let own = self.active.values().filter(|active| active.user == user).count();
        match room {
            Err(code @ ErrorCode::NoSuchRoom) => {
                let text = "no such room to search in, or you cannot read it".to_string();
                cx.reply(conn, Response::Refused { id, code, text });
            }
            Err(code) => cx.reject(conn, id, code),
            Ok(_) if self.active.contains_key(&conn) || !has_share(own, self.active.len(), SEARCHES_MAX) => {
                cx.reject(conn, id, ErrorCode::Busy);
            }
            Ok(room) => {
                let mut query = PreparedQuery::new(search, room, before).across(cx.state.time_resets());
                if room.is_none() && !cx.state.accounts().is_unused() {
                    query.restrict_to(cx.readable_rooms(conn, RoomId(0)).map(|room| room.id).collect());
                }
                let query = Arc::new(query);
                self.active.insert(conn, ActiveSearch { id, user, query, hits: Vec::new(), bytes: 0 });
                self.search_before(cx, conn, cx.state.applied().next());
            }
        }
    }

    fn search_before(&mut self, cx: &mut Context<'_>, conn: ConnId, end: LogIndex) {
        let Some(query) = self.active.get(&conn).map(|active| Arc::clone(&active.query)) else { return };
        let token = cx.output.register_read(PendingRead::Search(conn));
        cx.output.emit(Effect::Read(ReadRequest::Search { token, sought: query, end }));
    }

    /// Handles a batch of results from the log reader. A page ends only at a hit that the client may read, or at the
    /// end of the log. The client therefore cannot infer the number of matches in rooms that it may not read.
    pub fn on_results(
        &mut self,
        cx: &mut Context<'_>,
        conn: ConnId,
        found: &[(RoomId, FoundEvent)],
        next: Option<LogIndex>,
    ) {
        let Some(mut active) = self.active.remove(&conn) else { return };
        if cx.connections.get(conn).is_none() {
            return;
        }
        for (room, found) in found {
            let Some(hit) = hit(cx, conn, &active.query, *room, found) else { continue };
            let bytes = encoded_len(&hit.item.what);
            let is_full = active.hits.len() >= SEARCH_HITS || active.bytes + bytes > SEARCH_RESPONSE_BYTES;
            if let Some(last) = active.hits.last().filter(|_| is_full) {
                let more = Some(last.item.lamport);
                return cx.reply(conn, Response::Found { id: active.id, hits: Hits { hits: active.hits, more } });
            }
            active.bytes += bytes;
            active.hits.push(hit);
        }
        match next {
            Some(next) => {
                self.active.insert(conn, active);
                self.search_before(cx, conn, next);
            }
            None => {
                let hits = Hits { hits: active.hits, more: None };
                cx.reply(conn, Response::Found { id: active.id, hits });
            }
        }
    }

    /// Rejects a search as busy because the log is unreadable. The client will retry.
    pub fn on_read_failed(&mut self, cx: &mut Context<'_>, conn: ConnId) {
        if let Some(active) = self.active.remove(&conn) {
            cx.reject(conn, active.id, ErrorCode::Busy);
        }
    }
}

/// Finds the room of `in:ROOM`. `#ops` means `ops`, unless a room has that very name.
fn searched_room(view: &View, conn: ConnId, name: &str) -> Result<RoomId, ErrorCode> {
    if let Some(direct) = view.direct_message_named(conn, name) {
        return view.room_for(conn, direct.id)?.map(|room| room.id).ok_or(ErrorCode::NoSuchRoom);
    }
    let folded = fold_room(name);
    let found = view.room_named_for(conn, folded.as_ref().map_or("", |name| &name.folded));
    let found = found.and_then(|room| room.map(|room| room.id).ok_or(ErrorCode::NoSuchRoom));
    match name.strip_prefix('#').filter(|name| !name.starts_with('#')) {
        Some(name) => found.or_else(|_| searched_room(view, conn, name)),
        None => found,
    }
}

/// Returns a hit if the client may read it and the message was not deleted, edited or trimmed.
fn hit(view: &View, conn: ConnId, query: &PreparedQuery, room: RoomId, found: &FoundEvent) -> Option<Hit> {
    let room = view.readable_room(conn, room)?;
    let mut event = visible_event(view, room.id, found)?;
    let is_shown = !view.state.is_outdated(&event) || reduce_to_file(query, &mut event.what);
    is_shown.then(|| Hit { room: view.state.room_name(view.account_on(conn), room).to_string(), item: event })
}

/// Removes the outdated text of an edited message with a file. Returns whether the query matches the file's name, which
/// the edit does not repeat.
fn reduce_to_file(query: &PreparedQuery, kind: &mut EventKind<'_>) -> bool {
    let EventKind::File(message) = kind else { return false };
    message.notice.text = "".into();
    query.has_words([&message.attachment.name])
}

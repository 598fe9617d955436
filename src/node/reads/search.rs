//! Searches the retained messages of all rooms that the client may read.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::events::{encoded_len, visible_event};
use super::fairness::{User, has_share, user_of};
use crate::chat::admission::fold_room;
use crate::limits::{
    SEARCH_HITS, SEARCH_RESPONSE_BYTES, SEARCH_SCAN_TIME, SEARCH_WORDS_BYTES_MAX, SEARCH_WORDS_MAX, SEARCHES_MAX,
};
use crate::model::{ErrorCode, EventKind, Hit, Hits, Response, Search};
use crate::node::{Context, Effect, PendingRead, View};
use crate::protocol::wire::entry::timestamps;
use crate::protocol::wire::search::PreparedQuery;
use crate::storage::log::{FoundEvent, LinkQuery, LinkResult, ReadRequest};
use crate::types::{ConnId, Lamport, LogIndex, RoomId, Seq, Tick};

/// A search in progress.
#[derive(Clone, Debug)]
struct ActiveSearch {
    /// The client's request id.
    id: u64,
    user: User,
    query: Arc<PreparedQuery>,
    /// The hits so far, each with whether its text is outdated. They are checked again when the page is sent.
    hits: Vec<(RoomId, FoundEvent, bool)>,
    bytes: usize,
    /// The matches whose edits are being looked up, each with the message that it posts or edits.
    candidates: Vec<((RoomId, Seq), FoundEvent)>,
    /// Where the search continues.
    next: Option<LogIndex>,
    /// When the page ends, however few hits it has.
    deadline: Option<Tick>,
}

/// The searches in progress, at most one per connection. Each has one log read in flight.
#[derive(Clone, Debug, Default)]
pub(in crate::node) struct Searches {
    active: BTreeMap<ConnId, ActiveSearch>,
}

/// Returns whether a search exceeds the limits, which also bound the size of a waiting request.
pub(in crate::node) fn is_too_long(search: &Search) -> bool {
    let bytes = search.words.iter().chain(&search.user).chain(&search.room).map(String::len).sum::<usize>();
    search.words.len() > SEARCH_WORDS_MAX || bytes > SEARCH_WORDS_BYTES_MAX
}

impl Searches {
    /// Starts a search. `before` is where the previous page ended.
    pub fn start(
        &mut self,
        cx: &mut Context<'_>,
        conn: ConnId,
        id: u64,
        (search, needs_file): (&Search, bool),
        before: Option<Lamport>,
    ) {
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
                let mut query = PreparedQuery::new(search, room, before).across(cx.state.cluster().time_resets());
                if room.is_none() && !cx.state.access().has_only_open_rooms() {
                    query.restrict_to(cx.readable_rooms(conn, RoomId(0)).map(|room| room.id).collect());
                }
                if needs_file {
                    query.restrict_to_files();
                }
                let query = Arc::new(query);
                let (hits, candidates, next) = (Vec::new(), Vec::new(), Some(cx.state.applied().next()));
                let deadline = query.has_substring().then(|| cx.now.tick.after(SEARCH_SCAN_TIME));
                self.advance(cx, conn, ActiveSearch { id, user, query, hits, bytes: 0, candidates, next, deadline });
            }
        }
    }

    /// Starts the next read, or sends the last page.
    fn advance(&mut self, cx: &mut Context<'_>, conn: ConnId, active: ActiveSearch) {
        if let Some((_, oldest)) = active.candidates.last() {
            let messages = active.candidates.iter().map(|(message, _)| *message).collect();
            cx.output.read_links(PendingRead::Search(conn), LinkQuery::Edits { messages, since: oldest.entry.index });
        } else if let Some(end) = active.next.filter(|_| active.deadline.is_some_and(|at| at < cx.now.tick)) {
            cx.output.read_links(PendingRead::Search(conn), LinkQuery::Time(end));
        } else if let Some(end) = active.next {
            let token = cx.output.register_read(PendingRead::Search(conn));
            cx.output.emit(Effect::Read(ReadRequest::Search { token, sought: Arc::clone(&active.query), end }));
        } else {
            return send_page(cx, conn, &active, None);
        }
        self.active.insert(conn, active);
    }

    fn take(&mut self, view: &View, conn: ConnId) -> Option<ActiveSearch> {
        self.active.remove(&conn).filter(|_| view.connections.get(conn).is_some())
    }

    /// Handles a batch of matches from the log reader.
    pub fn on_results(
        &mut self,
        cx: &mut Context<'_>,
        conn: ConnId,
        found: Vec<(RoomId, FoundEvent)>,
        next: Option<LogIndex>,
    ) {
        let Some(active) = self.take(cx, conn) else { return };
        let candidate = |(room, found)| Some(((room, visible_event(cx, room, &found)?.subject()), found));
        let candidates = found.into_iter().filter_map(candidate).collect();
        self.advance(cx, conn, ActiveSearch { candidates, next, ..active });
    }

    /// Handles the edits of the matches, or the cursor of a page whose time is up. Any other page ends at a hit that the
    /// client may read, or at the end of the log. The client therefore cannot infer the number of matches in other rooms.
    pub fn on_links(&mut self, cx: &mut Context<'_>, conn: ConnId, result: LinkResult) {
        let Some(mut active) = self.take(cx, conn) else { return };
        let edits = match result {
            LinkResult::Edits(edits) => BTreeMap::from_iter(edits),
            LinkResult::Time(Some(cursor)) if active.query.is_advanced_by(cursor) => {
                return send_page(cx, conn, &active, Some(cursor));
            }
            LinkResult::Time(_) => {
                // This entry cannot end the page, so allow one more read.
                let deadline = Some(cx.now.tick);
                return self.advance(cx, conn, ActiveSearch { deadline, ..active });
            }
            LinkResult::Incomplete => return self.advance(cx, conn, active),
            _ => return cx.reject(conn, active.id, ErrorCode::Busy),
        };
        for (message @ (room, _), found) in std::mem::take(&mut active.candidates) {
            let is_outdated = edits.get(&message) > Some(&found.position);
            let candidate = (room, found, is_outdated);
            let Some(hit) = hit(cx, conn, &active.query, &candidate) else { continue };
            active.bytes += encoded_len(&hit.item.what);
            let is_full = active.hits.len() >= SEARCH_HITS || active.bytes > SEARCH_RESPONSE_BYTES;
            if let Some((_, last, _)) = active.hits.last().filter(|_| is_full) {
                return send_page(cx, conn, &active, timestamps(&last.entry.payload, last.part).map(|(id, _)| id));
            }
            active.hits.push(candidate);
        }
        self.advance(cx, conn, active);
    }
}

fn send_page(cx: &mut Context<'_>, conn: ConnId, active: &ActiveSearch, more: Option<Lamport>) {
    let hits = active.hits.iter().filter_map(|found| hit(cx, conn, &active.query, found)).collect();
    cx.reply(conn, Response::Found { id: active.id, hits: Hits { hits, more } });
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
fn hit(
    view: &View,
    conn: ConnId,
    query: &PreparedQuery,
    (room, found, is_outdated): &(RoomId, FoundEvent, bool),
) -> Option<Hit> {
    let room = view.readable_room(conn, *room)?;
    let mut event = visible_event(view, room.id, found)?;
    let is_shown = !is_outdated || reduce_to_file(query, &mut event.what);
    is_shown.then(|| Hit { room: view.state.room_name(view.account_on(conn), room).to_string(), item: event })
}

/// Removes the outdated text of an edited message with a file. Returns whether the query matches the file's name, which
/// the edit does not repeat.
fn reduce_to_file(query: &PreparedQuery, kind: &mut EventKind<'_>) -> bool {
    let EventKind::File(message) = kind else { return false };
    message.notice.text = "".into();
    query.has_words([&message.attachment.name])
}

//! Answers requests for selected messages: the pinned ones, a thread, or some by number.
//!
//! A request first determines the numbers of one page, for a thread by searching the log. It then reads one event at a
//! time. Authorization and deletions are checked again when the page is sent.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::Effect;
use super::context::Context;
use super::events::{encoded_len, visible_event};
use super::fairness::{User, has_share, user_of};
use super::output::PendingRead;
use super::view::View;
use crate::limits;
use crate::model::{Amendment, ErrorCode, EventKind, MessagePage, MessageQuery, Response, RoomEvent, Selection};
use crate::protocol::wire::entry;
use crate::protocol::wire::search::PreparedQuery;
use crate::storage::log::{ReadFrom, ReadRequest, ReadResponse};
use crate::types::{ConnId, FeatureLevel, LogIndex, Position, RoomId, Seq};
use crate::util::truncate::shorten;

/// The requests in progress, at most one per connection. Each has one log read in flight.
#[derive(Clone, Debug, Default)]
pub(super) struct Selections {
    active: BTreeMap<ConnId, ActiveSelection>,
}

#[derive(Clone, Debug)]
struct ActiveSelection {
    id: u64,
    user: User,
    room: RoomId,
    after: Seq,
    /// The messages that are not on the page yet. If there is a next page, the last of them is its first.
    wanted: BTreeSet<Seq>,
    /// The number of messages that have been looked for, and the last of them.
    progress: (usize, Seq),
    step: Step,
    page: MessagePage,
    bytes: usize,
}

/// What the read in flight is for.
#[derive(Clone, Debug)]
enum Step {
    /// The first event that can be a reply to one of these messages. Its time bounds the search.
    ThreadStart(Vec<Seq>),
    Replies(Arc<PreparedQuery>),
    /// The position that follows the first wanted message. The log cannot seek to a message itself.
    Locate,
    /// The first wanted message, which is at this position unless it has expired.
    Message(Position),
    /// The latest edit of this message.
    Edit(Position, Box<RoomEvent<'static>>),
}

impl ActiveSelection {
    fn want(&mut self, numbers: impl IntoIterator<Item = Seq>) {
        self.wanted.extend(numbers.into_iter().filter(|seq| *seq > self.after));
        while self.wanted.len() > limits::MESSAGES_PER_PAGE + 1 {
            self.wanted.pop_last();
        }
    }

    /// Moves on from the first wanted message, given its events. Returns false if they do not fit on the page.
    fn advance(&mut self, events: Vec<RoomEvent<'static>>) -> bool {
        self.bytes += events.iter().map(|event| encoded_len(&event.what)).sum::<usize>();
        if self.bytes > limits::SEARCH_RESPONSE_BYTES && !self.page.events.is_empty() {
            return false;
        }
        self.page.events.extend(events);
        self.progress = (self.progress.0 + 1, self.wanted.pop_first().unwrap_or_default());
        self.progress.0 < limits::MESSAGES_PER_PAGE
    }
}

impl Selections {
    pub fn start(&mut self, cx: &mut Context<'_>, conn: ConnId, id: u64, query: MessageQuery, fresh: bool) {
        let MessageQuery { room, selection, after } = query;
        let last = match last_readable_message(cx, conn, room) {
            Ok(last) => last,
            Err(code) => return cx.reject(conn, id, code),
        };
        if selection == Selection::Pinned && cx.state.level() < FeatureLevel::PINS {
            let text = cx.upgrade_needed_message(FeatureLevel::PINS);
            return cx.reply(conn, Response::Refused { id, code: ErrorCode::NotYet, text });
        }
        let user = user_of(cx, conn);
        let own = self.active.values().filter(|active| active.user == user).count();
        if self.active.contains_key(&conn) || !has_share(own, self.active.len(), limits::MESSAGE_QUERIES_MAX) {
            return cx.reject(conn, id, ErrorCode::Busy);
        }
        let (wanted, page) = (BTreeSet::new(), MessagePage { fresh, ..MessagePage::default() });
        let (progress, step) = ((0, after), Step::Locate);
        let mut active = ActiveSelection { id, user, room, after, wanted, progress, step, page, bytes: 0 };
        // An outdated version alone could show an alert as resolved that is firing again.
        let latest_version = |seq| cx.state.versions_of(room, seq).pop_last();
        match selection {
            Selection::Pinned => active.want(cx.state.pinned(room).filter_map(latest_version)),
            Selection::Numbers(numbers) => active.want(numbers.into_iter().filter(|seq| *seq <= last)),
            Selection::History(_) => return cx.reject(conn, id, ErrorCode::NotYet),
            Selection::Thread(parent) if parent > last => {}
            Selection::Thread(parent) => {
                active.want(latest_version(parent).into_iter().chain([parent]));
                let versions = Vec::from_iter(cx.state.versions_of(room, parent));
                active.after = versions.first().map_or(after, |first| after.max(*first));
                if active.after < last {
                    let from = ReadFrom::AfterSeq(active.after);
                    return self.read(cx, conn, active, from, Step::ThreadStart(versions));
                }
            }
        }
        self.locate_next(cx, conn, active);
    }

    fn search_replies(
        &mut self,
        cx: &mut Context<'_>,
        conn: ConnId,
        active: ActiveSelection,
        query: Arc<PreparedQuery>,
        end: LogIndex,
    ) {
        let token = cx.output.register_read(PendingRead::Selection(conn));
        cx.output.emit(Effect::Read(ReadRequest::Search { token, sought: Arc::clone(&query), end }));
        self.active.insert(conn, ActiveSelection { step: Step::Replies(query), ..active });
    }

    fn locate_next(&mut self, cx: &mut Context<'_>, conn: ConnId, active: ActiveSelection) {
        match active.wanted.first() {
            Some(&seq) => self.read(cx, conn, active, ReadFrom::AfterSeq(seq), Step::Locate),
            None => send_selection(cx, conn, active),
        }
    }

    fn read(&mut self, cx: &mut Context<'_>, conn: ConnId, active: ActiveSelection, from: ReadFrom, step: Step) {
        let token = cx.output.register_read(PendingRead::Selection(conn));
        cx.output.emit(Effect::Read(ReadRequest::Items { token, room: active.room, from, bytes_max: 1 }));
        self.active.insert(conn, ActiveSelection { step, ..active });
    }

    /// Handles the result of a log read, which is `None` if the log is unreadable.
    pub fn on_read(&mut self, cx: &mut Context<'_>, conn: ConnId, response: Option<ReadResponse>) {
        let Some(mut active) = self.active.remove(&conn).filter(|_| cx.connections.get(conn).is_some()) else {
            return;
        };
        let events = match (std::mem::replace(&mut active.step, Step::Locate), response) {
            (Step::ThreadStart(parents), Some(ReadResponse::Items { items, .. })) => {
                let start = items.first().and_then(|first| entry::timestamps(&first.entry.payload, first.part));
                let resets = cx.state.time_resets();
                let since_ms = start.map_or(0, |(lamport, time_ms)| resets.ordered_time(lamport, time_ms));
                let query = PreparedQuery::replies(active.room, parents, since_ms).across(resets);
                return self.search_replies(cx, conn, active, query.into(), cx.state.applied().next());
            }
            (Step::Replies(query), Some(ReadResponse::Found { found, next, .. })) => {
                active.want(found.iter().map(|(_, reply)| reply.seq));
                return match next {
                    Some(end) => self.search_replies(cx, conn, active, query, end),
                    None => self.locate_next(cx, conn, active),
                };
            }
            (Step::Locate, Some(ReadResponse::Items { start, .. })) => {
                let at = Position(start.0.saturating_sub(1));
                return self.read(cx, conn, active, ReadFrom::Position(at), Step::Message(at));
            }
            (Step::Message(at), Some(ReadResponse::Items { start, items, .. })) if start > at || !items.is_empty() => {
                let found = items.first().filter(|found| active.wanted.first() == Some(&found.seq));
                let message = found.and_then(|found| visible_event(cx, active.room, found));
                match (message.as_ref().and_then(|message| cx.state.latest_edit(active.room, message.seq)), message) {
                    (Some(at), Some(message)) => {
                        return self.read(cx, conn, active, ReadFrom::Position(at), Step::Edit(at, message.into()));
                    }
                    (_, message) => Vec::from_iter(message),
                }
            }
            (Step::Edit(at, message), Some(ReadResponse::Items { start, items, .. }))
                if start > at || !items.is_empty() =>
            {
                let edit = items.first().filter(|found| found.position == at);
                edit.and_then(|edit| visible_event(cx, active.room, edit))
                    .map_or(Vec::new(), |edit| edited(*message, edit))
            }
            _ => return cx.reject(conn, active.id, ErrorCode::Busy),
        };
        if active.advance(events) { self.locate_next(cx, conn, active) } else { send_selection(cx, conn, active) }
    }
}

fn last_readable_message(view: &View, conn: ConnId, room: RoomId) -> Result<Seq, ErrorCode> {
    Ok(view.room_for(conn, room)?.ok_or(ErrorCode::NoSuchRoom)?.seq)
}

fn send_selection(
    cx: &mut Context<'_>,
    conn: ConnId,
    ActiveSelection { id, room, wanted, progress, mut page, .. }: ActiveSelection,
) {
    if let Err(code) = last_readable_message(cx, conn, room) {
        return cx.reject(conn, id, code);
    }
    page.events.retain(|event| !cx.state.is_deleted(room, event.subject()));
    page.more = (!wanted.is_empty()).then_some(progress.1);
    cx.reply(conn, Response::Messages { id, page });
}

/// Returns a message without its outdated text, followed by its edit.
fn edited(mut message: RoomEvent<'static>, mut edit: RoomEvent<'static>) -> Vec<RoomEvent<'static>> {
    message.what.set_text(String::new());
    let bytes_max = limits::EDITED_MESSAGE_BYTES_MAX.saturating_sub(encoded_len(&message.what));
    let text = shorten(edit.what.text().unwrap_or_default(), bytes_max);
    edit.what = EventKind::Amended(message.seq, Amendment::Text(text.into()).into());
    vec![message, edit]
}

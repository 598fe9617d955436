//! Answers requests for selected messages: the pinned ones, a thread, some by number, or a page of history.
//!
//! The log reader finds the messages and their amendments. Authorization and deletions are checked when the page is sent.

use std::collections::BTreeMap;

use super::events::{command_of, encoded_len, event_of, visible_event, visible_presentation};
use super::fairness::{User, has_share, user_of};
use crate::chat::messages::replies::participants_named;
use crate::chat::unread::following::implied_followers;
use crate::limits;
use crate::model::{
    ErrorCode, HistoryAnchor, HistoryInfo, Identities, MessagePage, MessageQuery, Response, RoomEvent, Selection,
};
use crate::node::{Context, PendingRead, View};
use crate::protocol::Codec;
use crate::storage::log::{FoundEvent, LinkQuery, LinkResult, PageEvent, Wanted};
use crate::types::{ConnId, FeatureLevel, Lamport, LogIndex, RoomId, Seq};
use crate::util::text::truncate::shorten;

/// The requests in progress, at most one per connection. Each has one log read in flight.
#[derive(Clone, Debug, Default)]
pub(in crate::node) struct Selections {
    active: BTreeMap<ConnId, ActiveSelection>,
}

#[derive(Clone, Debug)]
struct ActiveSelection {
    id: u64,
    user: User,
    query: MessageQuery,
    fresh: bool,
    /// The last expired entry and the number of continued threads when the read started.
    trimmed: LogIndex,
    continued: usize,
    /// See `MessagePage::thread`, which takes a read of its own.
    thread: Option<(Seq, bool)>,
}

impl Selections {
    pub fn start(&mut self, cx: &mut Context<'_>, conn: ConnId, id: u64, query: MessageQuery, fresh: bool) {
        if let Err(code) = authorize(cx, conn, query.room) {
            return cx.reject(conn, id, code);
        }
        if query.selection == Selection::Pinned && cx.state.level() < FeatureLevel::PINS {
            let text = cx.upgrade_needed_message(FeatureLevel::PINS);
            return cx.reply(conn, Response::Refused { id, code: ErrorCode::NotYet, text });
        }
        let user = user_of(cx, conn);
        let own = self.active.values().filter(|active| active.user == user).count();
        if self.active.contains_key(&conn) || !has_share(own, self.active.len(), limits::MESSAGE_QUERIES_MAX) {
            return cx.reject(conn, id, ErrorCode::Busy);
        }
        self.read(
            cx,
            conn,
            ActiveSelection { id, user, query, fresh, trimmed: LogIndex(0), continued: 0, thread: None },
        );
    }

    fn read(&mut self, cx: &mut Context<'_>, conn: ConnId, active: ActiveSelection) {
        let MessageQuery { room, selection, after } = active.query.clone();
        let continued = cx.continued_threads(room);
        let active = ActiveSelection { trimmed: cx.state.trimmed(), continued: continued.len(), ..active };
        let messages = |wanted| LinkQuery::Messages { room, wanted, after };
        let is_first_read = after == Seq(0) && active.thread.is_none();
        let lacks_thread = is_first_read && is_websocket(cx, conn) && cx.state.level() >= FeatureLevel::THREADS;
        let query = match selection {
            Selection::Thread(message) if lacks_thread => LinkQuery::Thread { room, message, continued },
            Selection::Numbers(numbers) => messages(Wanted::Numbers(numbers)),
            Selection::Thread(parent) => messages(Wanted::Thread(parent, continued)),
            // A pin from before feature level 8 can be on a version that has expired.
            Selection::Pinned => messages(Wanted::LatestVersions(
                cx.state
                    .message_tables()
                    .pinned(room)
                    .filter_map(|seq| cx.state.message_tables().versions_of(room, seq).pop_last())
                    .collect(),
            )),
            Selection::History(mut range) => {
                let (resets, mut misdated) = (cx.state.cluster().time_resets(), Lamport(0));
                if let HistoryAnchor::Time(time_ms) = &mut range.at {
                    *time_ms = resets.start_time(*time_ms, cx.now.wall_ms);
                    misdated = resets.last_before(*time_ms);
                }
                LinkQuery::Page { room, range, misdated, continued }
            }
        };
        cx.output.read_links(PendingRead::Selection(conn), query);
        self.active.insert(conn, active);
    }

    pub fn on_read(&mut self, cx: &mut Context<'_>, conn: ConnId, result: LinkResult) {
        let Some(active) = self.active.remove(&conn).filter(|_| cx.connections.get(conn).is_some()) else { return };
        let (id, room, fresh) = (active.id, active.query.room, active.fresh);
        if let Err(code) = authorize(cx, conn, room) {
            return cx.reject(conn, id, code);
        }
        let (is_native, thread) = (cx.is_native(conn), active.thread);
        let presentation = |found: &FoundEvent| (!is_native).then(|| visible_presentation(cx, room, found)).flatten();
        let page = match result {
            LinkResult::Incomplete => return self.read(cx, conn, active),
            // The result may depend on messages that have expired since, and the state may have forgotten their deletions.
            _ if active.trimmed < cx.state.trimmed() => return self.read(cx, conn, active),
            // An alert whose versions had all expired has a new one, and the read did not know its thread.
            _ if active.continued < cx.continued_threads(room).len() => return self.read(cx, conn, active),
            LinkResult::Thread(found) => {
                let participants = participants_named(cx.state.access(), &found.writers);
                let tables = cx.state.message_tables();
                let root = tables.thread_spans().root(cx.state.env(), room.at(Seq(u64::MAX)), found.first, found.span);
                let implied =
                    implied_followers(cx.state.env(), (tables, cx.state.alerts(), cx.state.unread()), room.at(root));
                let follows = |account| {
                    implied.contains(&account) || tables.follows_thread(account, room.at(root), &participants)
                };
                // A client cannot show an expired root, and a later version leads to the same thread.
                let thread = Some((root.max(found.first), cx.account_on(conn).is_some_and(follows)));
                return self.read(cx, conn, ActiveSelection { thread, ..active });
            }
            LinkResult::Messages { messages, more } => {
                let events = messages.iter().filter_map(|(message, edit)| with_edit(cx, room, message, edit.as_ref()));
                let presentations = messages.iter().filter_map(|(message, _)| presentation(message)).collect();
                MessagePage {
                    events: events.flatten().collect(),
                    more,
                    fresh,
                    presentations,
                    thread,
                    ..MessagePage::default()
                }
            }
            LinkResult::Page { events, mut info } => {
                let presentations = events.iter().filter_map(|event| presentation(&event.found)).collect();
                let (mut settings, mut repeats) = (Vec::new(), BTreeMap::new());
                for PageEvent { found, .. } in events.iter().filter(|_| !is_native) {
                    let Some((_, command)) = command_of(found) else { continue };
                    let details = command.event_details();
                    settings.extend(details.is_setting.then_some(found.position));
                    repeats.extend(details.repeats.map(|original| (found.position, original)));
                }
                let mut identities = Identities::default();
                let mut events =
                    events.iter().filter_map(|event| page_event(cx, room, event, &mut identities)).collect();
                fit_in_frame(&mut events, &info);
                info.replies.retain_mut(|(_, replies)| {
                    replies.retain(|seq| !cx.state.is_deleted(room, *seq));
                    !replies.is_empty()
                });
                MessagePage {
                    events,
                    more: None,
                    fresh,
                    history: Some(info.into()),
                    presentations,
                    settings,
                    repeats,
                    identities,
                    thread,
                }
            }
            _ => return cx.reject(conn, id, ErrorCode::Busy),
        };
        cx.reply(conn, Response::Messages { id, page });
    }
}

fn is_websocket(view: &View, conn: ConnId) -> bool {
    view.connections.get(conn).is_some_and(|connection| connection.codec == Some(Codec::WebUi))
}

fn authorize(view: &View, conn: ConnId, room: RoomId) -> Result<(), ErrorCode> {
    view.room_for(conn, room)?.map(drop).ok_or(ErrorCode::NoSuchRoom)
}

/// Returns a message that was not deleted. If it was edited, it lacks its outdated text and is followed by the edit.
fn with_edit(
    view: &View,
    room: RoomId,
    message: &FoundEvent,
    edit: Option<&FoundEvent>,
) -> Option<Vec<RoomEvent<'static>>> {
    let mut message = visible_event(view, room, message)?;
    let Some(edit) = edit else { return Some(vec![message]) };
    let mut edit = visible_event(view, room, edit)?;
    message.what.set_text(String::new());
    cut_text(&mut edit, limits::EDITED_MESSAGE_BYTES_MAX.saturating_sub(encoded_len(&message.what)));
    Some(vec![message, edit])
}

fn page_event(
    view: &View,
    room: RoomId,
    PageEvent { found, is_outdated, replaces }: &PageEvent,
    identities: &mut Identities,
) -> Option<RoomEvent<'static>> {
    let (stamp, command) = command_of(found)?;
    let mut event = event_of(view, &command, &stamp, (room, found.position, found.seq))?;
    if view.state.is_redacted(&command, &event) {
        event = event.redacted();
    } else if *is_outdated && event.what.text().is_some() {
        event.what.set_text(String::new());
    }
    let mut details = command.event_details();
    if replaces.is_some() {
        details.identity = event.identity(details.identity);
    }
    identities.0.extend(details.folding(&event).map(|folding| (event.lamport, folding)));
    if let Some((notice, id)) = event.what.notice_mut().zip(*replaces) {
        notice.key = id.message_id().into();
    }
    Some(event.into_owned())
}

/// Shortens a page that has a single message of nearly the maximum size, together with its amendments.
fn fit_in_frame(events: &mut Vec<RoomEvent<'static>>, info: &HistoryInfo) {
    let text_bytes = |event: &RoomEvent<'_>| event.what.text().map_or(0, str::len);
    let replies: usize = info.replies.iter().map(|(_, replies)| size_of_val(&replies[..])).sum();
    let mut rest = replies + events.iter().map(|event| event.size_bound() - text_bytes(event)).sum::<usize>();
    events.retain(|event| {
        let is_needed = (info.first..info.next).contains(&event.position) || text_bytes(event) > 0;
        let is_kept = is_needed || rest <= limits::HISTORY_PAGE_BYTES_MAX;
        rest -= if is_kept { 0 } else { event.size_bound() };
        is_kept
    });
    events.iter_mut().for_each(|event| cut_text(event, limits::PAYLOAD_BYTES_MAX.saturating_sub(rest)));
}

fn cut_text(event: &mut RoomEvent<'_>, bytes_max: usize) {
    if let Some(text) = event.what.text().filter(|text| text.len() > bytes_max) {
        event.what.set_text(shorten(text, bytes_max));
    }
}

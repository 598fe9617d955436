//! Answers inbox requests. The state has only references, so the texts come from a cache or from the log.
//!
//! A request that lacks a text waits for one log read and then selects its items again. Nothing that was authorized
//! earlier is sent, and a waiting request holds no texts.

use std::collections::{BTreeMap, VecDeque};
use std::ops::{RangeBounds, RangeInclusive};

use super::alerts::reject_notification_query;
use super::app_streams::AppStreams;
use super::events::{command_of, event_of};
use super::item_texts::{Content, inbox_item, with_current_quote};
use super::watchers::Watchers;
use crate::chat::command::Command;
use crate::chat::unread::inbox::Reference;
use crate::chat::unread::selection::Selection;
use crate::limits;
use crate::model::{
    ErrorCode, EventKind, FileMessage, InboxFilter, InboxItem, InboxPage, Notice, Response, RoomEvent, StartAt, Watched,
};
use crate::node::{Context, PendingRead, View};
use crate::storage::log::{FoundEvent, LinkQuery, LinkResult};
use crate::types::{AccountId, ConnId, Lamport, Position, RoomId, Seq};
use crate::util::text::truncate::shorten;

/// The room, message and event of an item.
type TextKey = (RoomId, Seq, Position);

fn text_key(item: &Reference) -> TextKey {
    (item.room, item.seq, item.position)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::node) enum InboxStart {
    From(StartAt),
    Before(InboxFilter),
}

/// A request that is being answered.
#[derive(Clone, Copy, Debug)]
struct InboxRequest {
    id: u64,
    after: Lamport,
    /// Set if the request pages back.
    filter: Option<InboxFilter>,
    watch: bool,
    fresh: bool,
    /// The number of log reads so far.
    reads: usize,
}

pub(in crate::node) enum ItemText {
    Ready(Box<InboxItem>),
    /// The message has expired or was deleted.
    Gone,
    Pending,
}

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct Inboxes {
    /// The events or their latest edits, as notices or file messages with shortened texts. `None` if expired.
    cached: BTreeMap<TextKey, Option<Content>>,
    /// The keys of `cached`, oldest first.
    cache_order: VecDeque<TextKey>,
    waiting: BTreeMap<ConnId, InboxRequest>,
    /// The waiting connections that have no read in flight.
    queue: VecDeque<ConnId>,
    /// What each read is for, or `None` if the message was edited meanwhile.
    in_flight: BTreeMap<ConnId, Option<TextKey>>,
    /// The reads for destinations, and whether their result will still be current.
    delivery_reads: BTreeMap<TextKey, bool>,
    pub apps: AppStreams,
}

impl Inboxes {
    pub fn forget(&mut self, conn: ConnId) {
        self.apps.forget(conn);
        if self.waiting.remove(&conn).is_some() {
            self.queue.retain(|other| *other != conn);
        }
    }

    /// Drops texts that may be outdated.
    pub fn invalidate(&mut self, keys: impl RangeBounds<TextKey> + Clone) {
        self.in_flight.values_mut().for_each(|read| *read = read.filter(|key| !keys.contains(key)));
        self.delivery_reads.range_mut(keys.clone()).for_each(|(_, is_current)| *is_current = false);
        if self.cached.extract_if(keys.clone(), |_, _| true).count() > 0 {
            self.cache_order.retain(|key| !keys.contains(key));
        }
    }

    pub fn cache(&mut self, key: TextKey, event: Option<&RoomEvent<'_>>, command: Option<&Command<'_>>) {
        let content = event.zip(command).map(|(event, command)| {
            let notice = event.what.notice().map(Notice::by_ref).unwrap_or_default();
            let text = shorten(event.what.text().unwrap_or_default(), limits::INBOX_TEXT_BYTES_MAX).into();
            let notice = Notice { text, tags: "".into(), ..notice }.replying_to(event.reply_to());
            let what = if let EventKind::File(message) = &event.what {
                let (attachment, url) = (message.attachment.clone(), message.url.clone());
                EventKind::File(FileMessage { notice, attachment, url }.into())
            } else {
                EventKind::Notice(notice.into())
            };
            let event = RoomEvent { what, user: event.user.as_ref().into(), ..*event }.into_owned();
            (event, command.presentation().cloned(), command.event_details().identity)
        });
        if self.cached.insert(key, content).is_none() {
            self.cache_order.push_back(key);
        }
        if self.cache_order.len() > limits::evicting(limits::INBOX_CACHED_MAX)
            && let Some(oldest) = self.cache_order.pop_front()
        {
            self.cached.remove(&oldest);
        }
    }

    pub fn start(
        &mut self,
        cx: &mut Context<'_>,
        watchers: &mut Watchers,
        conn: ConnId,
        id: u64,
        from: InboxStart,
        (watch, fresh): (bool, bool),
    ) {
        self.apps.confirm(conn);
        if reject_notification_query(cx, conn, id) {
            return;
        }
        let Some(account) = cx.account_on(conn) else { return cx.reject(conn, id, ErrorCode::LoginNeeded) };
        let (from, filter) = match from {
            InboxStart::From(from) => (from, None),
            InboxStart::Before(filter) => (StartAt::After(Lamport(0)), Some(filter)),
        };
        // A server that lags behind would start too early and repeat old items as new ones.
        let is_relative = matches!(from, StartAt::Last(_)) && !fresh && !cx.is_quorum_lost();
        if is_relative || self.waiting.contains_key(&conn) {
            return cx.reject(conn, id, ErrorCode::Busy);
        }
        let latest = cx.state.clock().lamport;
        let after = match from {
            // The cursor is from another cluster.
            StartAt::After(after) if fresh && after > latest => Lamport(0),
            StartAt::After(after) => after,
            StartAt::Last(0) => latest,
            StartAt::Last(count) => {
                let last = select(cx, (conn, account), (Lamport(0)..=latest, true), count as usize, None);
                // If the scan ended early, start at the beginning rather than skip items.
                last.items
                    .last()
                    .filter(|_| last.items.len() == count as usize)
                    .map_or(Lamport(0), |(id, _)| id.previous())
            }
            StartAt::Time(time_ms) => cx.state.unread().inbox_cursor_at(
                cx.state.env(),
                cx.state.cluster(),
                account,
                cx.state.cluster().time_resets().start_time(time_ms, cx.now.wall_ms),
            ),
            StartAt::Ago(ms) => cx.state.unread().inbox_cursor_at(
                cx.state.env(),
                cx.state.cluster(),
                account,
                cx.now.wall_ms.saturating_sub(ms),
            ),
            StartAt::Position(_) | StartAt::AfterSeq(_) => Lamport(0),
        };
        self.resume(cx, watchers, conn, InboxRequest { id, after, filter, watch, fresh, reads: 0 }, false);
    }

    /// Responds to a request, or makes it wait for the first text that it lacks.
    fn resume(
        &mut self,
        cx: &mut Context<'_>,
        watchers: &mut Watchers,
        conn: ConnId,
        request: InboxRequest,
        may_read: bool,
    ) {
        // If the account was suspended during a log read, an empty page would move the cursor past its items.
        if let Err(code) = cx.authorize_any_read(conn) {
            return cx.reject(conn, request.id, code);
        }
        let Some(account) = cx.account_on(conn) else { return cx.reject(conn, request.id, ErrorCode::LoginNeeded) };
        let latest = cx.state.clock().lamport;
        let range = request
            .filter
            .map_or((request.after.next()..=latest, false), |it| (Lamport(1)..=it.before.previous(), true));
        let has_resolutions = wants_resolutions(cx, conn);
        let mut selection = select(cx, (conn, account), range, limits::INBOX_ITEMS_PER_PAGE, request.filter);
        // ntfy's iOS app fetches the item that a page has named.
        let next = request.after.next();
        if has_resolutions && !request.watch && selection.items.first().is_none_or(|(id, _)| *id != next) {
            let paged = cx.state.destinations().paged_item(cx.state.env(), cx.state.unread(), account, next);
            let is_deleted = |it: &Reference| {
                [it.seq, it.quotes].iter().any(|seq| cx.state.message_tables().is_deleted(it.room, *seq))
            };
            let paged = paged.filter(|it| cx.state.room(it.room).is_some_and(cx.read_filter(conn)) && !is_deleted(it));
            selection.items.splice(..0, paged.map(|item| (next, item)));
        }
        let cached = &self.cached;
        let events = selection.items.iter().map(|(_, item)| text_key(item));
        let missing = events.enumerate().find(|(_, key)| !cached.contains_key(key));
        let (count, stopped_at) = match missing {
            None => (selection.items.len(), selection.stopped_at),
            // Other requests keep evicting texts from the cache, so send a short page.
            Some((at, _)) if at > 0 && request.reads >= limits::INBOX_ITEMS_PER_PAGE => {
                (at, Some(selection.items[at - 1].0))
            }
            Some((_, key)) => return self.wait_for_event(cx, conn, request, may_read.then_some(key)),
        };
        let items = selection.items[..count].iter().filter_map(|(id, item)| {
            inbox_item(cx, (account, has_resolutions), (*id, item), cached.get(&text_key(item))?.as_ref()?)
        });
        let cursor = stopped_at.unwrap_or(request.filter.map_or(latest.max(request.after), |_| Lamport(0)));
        let mut page = InboxPage { items: items.collect(), cursor, more: stopped_at.is_some(), fresh: request.fresh };
        self.apps.add_pages(cx, conn, request.after, request.watch, &mut page);
        if request.watch && !page.more {
            watchers.watch(cx, conn, Watched::Inbox);
        }
        cx.reply(conn, Response::Inbox { id: request.id, page });
    }

    /// Makes a request wait for a read of the given event or, without one, for its turn to read.
    fn wait_for_event(
        &mut self,
        cx: &mut Context<'_>,
        conn: ConnId,
        mut request: InboxRequest,
        event: Option<TextKey>,
    ) {
        if let Some(key @ (room, _, position)) = event {
            self.in_flight.insert(conn, Some(key));
            request.reads += 1;
            cx.output.read_links(PendingRead::Inbox(conn), LinkQuery::Text { room, position });
        } else {
            self.queue.push_back(conn);
        }
        self.waiting.insert(conn, request);
    }

    pub fn on_read(&mut self, cx: &mut Context<'_>, conn: ConnId, result: LinkResult) {
        match (self.in_flight.remove(&conn).flatten(), result) {
            (Some(key), LinkResult::Text(found)) => self.cache_found(cx, key, found),
            (_, LinkResult::Unavailable) if let Some(request) = self.waiting.remove(&conn) => {
                return cx.reject(conn, request.id, ErrorCode::Busy);
            }
            _ => {}
        }
        self.queue.push_back(conn);
    }

    fn cache_found(&mut self, view: &View, key: TextKey, found: Option<FoundEvent>) {
        let command = found.as_ref().and_then(command_of);
        let event = command
            .as_ref()
            .zip(found.as_ref())
            .and_then(|((stamp, command), found)| event_of(view, command, stamp, (key.0, found.position, found.seq)));
        self.cache(key, event.as_ref(), command.as_ref().map(|(_, command)| command));
    }

    /// Returns an item that is due for a destination, or starts reading its text.
    pub fn item_for_delivery(
        &mut self,
        cx: &mut Context<'_>,
        account: AccountId,
        item: (Lamport, &Reference),
    ) -> ItemText {
        let key @ (room, _, position) = text_key(item.1);
        if let Some(content) = self.cached.get(&key) {
            let found = content.as_ref().and_then(|content| inbox_item(cx, (account, false), item, content));
            return found.map_or(ItemText::Gone, |found| ItemText::Ready(with_current_quote(cx, item.1, found).into()));
        }
        if self.delivery_reads.len() < limits::DELIVERY_READS_MAX && !self.delivery_reads.contains_key(&key) {
            self.delivery_reads.insert(key, true);
            cx.output.read_links(PendingRead::Delivery(key), LinkQuery::Text { room, position });
        }
        ItemText::Pending
    }

    pub fn on_delivery_read(&mut self, view: &View, key: TextKey, result: LinkResult) {
        if let (Some(true), LinkResult::Text(found)) = (self.delivery_reads.remove(&key), result) {
            self.cache_found(view, key, found);
        }
    }

    /// Continues a batch of the waiting requests. Returns whether more of them can continue. Call it
    /// only after the log reader has been told about this iteration's events.
    pub fn advance(&mut self, cx: &mut Context<'_>, watchers: &mut Watchers) -> bool {
        for _ in 0..limits::INBOX_READS_MAX {
            let Some(conn) = self.queue.pop_front_if(|_| self.in_flight.len() < limits::INBOX_READS_MAX) else {
                return false;
            };
            if let Some(request) = self.waiting.remove(&conn) {
                self.resume(cx, watchers, conn, request, true);
            }
        }
        true
    }
}

/// Selects up to `count` items that a connection may read. The flag of `range` starts at the newest.
fn select(
    view: &View,
    (conn, account): (ConnId, AccountId),
    range: (RangeInclusive<Lamport>, bool),
    count: usize,
    filter: Option<InboxFilter>,
) -> Selection {
    let (state, is_readable, limit) = (&view.state, view.read_filter(conn), (count, wants_resolutions(view, conn)));
    state.unread().select_inbox(state.access(), state.message_tables(), account, range, limit, |room, item| {
        is_readable(room) && filter.is_none_or(|it| it.accepts(item.reason, || view.is_unread(account, item)))
    })
}

/// Returns whether a client is an ntfy app, which replaces a notification. Others would take a resolution for a new item.
fn wants_resolutions(view: &View, conn: ConnId) -> bool {
    view.is_http_client(conn)
}

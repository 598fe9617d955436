//! The ntfy app as a destination. No server sends to it: whichever has its stream of the inbox topic adds the pages to that.
//!
//! A stream asks for more only after it has written what it got, so that request is the receipt.

use std::collections::BTreeMap;

use crate::chat::delivery::Destination;
use crate::chat::delivery::due_items::read_filter;
use crate::chat::delivery::pages::{Call, PageId};
use crate::chat::delivery::take_links::TakeLink;
use crate::chat::unread::inbox::Reference;
use crate::limits;
use crate::model::{DestinationId, InboxItem, InboxPage, SecretString};
use crate::node::View;
use crate::protocol::wire::take_link::sign;
use crate::types::{ConnId, Lamport};

use super::item_texts::item_without_text;

/// What a stream was given for its destination.
#[derive(Clone, Debug, Default)]
pub(in crate::node) struct StreamReceipt {
    pub destination: DestinationId,
    /// Each page with the id of its call.
    pub calls: Vec<(PageId, Lamport)>,
    pub test: Option<Lamport>,
}

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct AppStreams {
    unconfirmed: BTreeMap<ConnId, StreamReceipt>,
    /// Delivery takes these in the same iteration.
    pub written: Vec<StreamReceipt>,
}

/// A call for the app, with the item that it sends.
struct AppCall<'a> {
    page: PageId,
    call: &'a Call,
    reference: Reference,
}

/// The destination that a connection is.
struct App<'a> {
    view: &'a View,
    id: DestinationId,
    destination: &'a Destination,
}

impl AppStreams {
    pub fn forget(&mut self, conn: ConnId) {
        self.unconfirmed.remove(&conn);
    }

    /// Records that a connection has asked for more.
    pub fn confirm(&mut self, conn: ConnId) {
        self.written.extend(self.unconfirmed.remove(&conn));
    }

    /// Completes the items after `after` if the connection is a destination. A poll gets only their links.
    pub fn add_pages(&mut self, view: &View, conn: ConnId, after: Lamport, is_live: bool, page: &mut InboxPage) {
        let Some(app) = App::of(view, conn) else { return };
        if is_live {
            let receipt = app.add_calls_and_test(conn, after, page);
            if !receipt.calls.is_empty() || receipt.test.is_some() {
                page.more = true;
                self.unconfirmed.insert(conn, receipt);
            }
        }
        page.items.iter_mut().for_each(|item| app.add_links(item));
    }
}

impl<'a> App<'a> {
    fn of(view: &'a View, conn: ConnId) -> Option<App<'a>> {
        let token = view.key_of(conn).filter(|_| view.is_http_client(conn))?;
        let mut own = view.state.destinations().of(view.account_on(conn)?);
        own.find(|(_, it)| it.app_token() == Some(token)).map(|(id, destination)| App { view, id, destination })
    }

    fn add_calls_and_test(&self, conn: ConnId, after: Lamport, page: &mut InboxPage) -> StreamReceipt {
        let (range, Destination { test: (test, time_ms), paging, .. }) = (after.next()..=page.cursor, self.destination);
        let mut calls = self.calls_after(conn, after);
        calls.retain(|it| range.contains(&it.call.id));
        calls.sort_by_key(|it| it.call.id);
        let has_item =
            |it: &&AppCall<'_>| it.call.item.0 == it.call.id && page.items.iter().any(|item| item.id == it.call.id);
        let lacking = Vec::from_iter(calls.iter().filter(|it| !has_item(it)));
        let mut items =
            Vec::from_iter(lacking.chunk_by(|a, b| a.call.id == b.call.id).flat_map(|it| self.items_for(it)));

        let test = Some(*test).filter(|test| range.contains(test) && *test > self.destination.progress.tested);
        items.extend(test.map(|id| InboxItem::test(id, *time_ms, self.destination.details.tests_emergency)));
        // The extra items come first, because a client that resumes from an inbox item gets nothing else with its time.
        page.items.splice(..0, items);
        page.items.sort_by_key(|item| item.id);
        let unaccepted = calls.iter().filter(|it| !it.call.accepted.contains(paging.slot));
        StreamReceipt { destination: self.id, calls: unaccepted.map(|it| (it.page, it.call.id)).collect(), test }
    }

    /// Returns the latest call of each unanswered page that has changed after a time.
    fn calls_after(&self, conn: ConnId, after: Lamport) -> Vec<AppCall<'a>> {
        let state = &self.view.state;
        let (by_token, by_key) =
            (self.view.read_filter(conn), read_filter(state.access(), self.destination, self.view.now.wall_ms));
        let pages = state.destinations().pages().changed_after(after).filter(|(((room, _), _), page)| {
            page.phase.is_calling() && state.room(*room).is_some_and(|room| by_token(room) && by_key(room))
        });
        let calls = pages.filter_map(|(id, page)| {
            page.call_for(state.unread(), self.destination).map(|(call, reference)| AppCall {
                page: id,
                call,
                reference,
            })
        });
        calls.collect()
    }

    /// Returns the items for the calls of one command. Their texts are the excerpts in the list of alerts.
    fn items_for(&self, calls: &[&AppCall<'_>]) -> Vec<InboxItem> {
        let item = |&&AppCall { page: ((_, first), _), call, reference }: &&AppCall<'_>| {
            let item = item_without_text(self.view, self.destination.account, (call.id, &reference))?;
            let (title, priority) = (call.details.cause.title(item.title), reference.priority(call.priority));
            Some(InboxItem { title, priority, time: self.view.now.wall_ms, alert: Some(first), is_extra: true, ..item })
        };
        if calls.len() <= limits::APP_CALLS_MAX {
            return calls.iter().filter_map(item).collect();
        }
        let worst = calls.iter().max_by_key(|it| it.call.priority).and_then(item);
        let title = |title: &str| {
            format!("{} alerts need an answer: {title}", calls.len()).trim_end_matches([':', ' ']).to_string()
        };
        Vec::from_iter(worst.map(|it| InboxItem { title: title(&it.title), alert: None, ..it }))
    }

    /// Gives the item of an unanswered alert its take link, and a link to the web UI unless it has its own.
    fn add_links(&self, item: &mut InboxItem) {
        let page = item.alert.and_then(|first| self.view.state.destinations().pages().of((item.room_id, first)));
        let Some((id, _)) = page.filter(|(_, page)| page.phase.is_calling() && item.replaces.is_none()) else { return };
        item.take_token = take_token(self.view, TakeLink { destination: self.id, page: id });
        if item.link.is_empty() {
            item.link = item.web_link(&self.view.web_url());
        }
    }
}

/// Returns the token of a link, if that would work now.
pub(in crate::node) fn take_token(view: &View, link: TakeLink) -> Option<SecretString> {
    let table = view.state.destinations();
    table.check_link(view.state.page_inputs(), link).ok()?;
    Some(sign(table.take_link_key()?, link))
}

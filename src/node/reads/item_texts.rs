//! Turns the reference to an inbox item into what a client is sent.

use std::sync::Arc;

use crate::chat::alerts::table::{Alert, AlertId};
use crate::chat::unread::inbox::Reference;
use crate::limits;
use crate::model::{EventKind, InboxItem, InboxReason, Notice, Presentation, RoomEvent, Slot, ThreadPlace};
use crate::node::View;
use crate::types::{AccountId, Lamport};
use crate::util::text::truncate::shorten;

/// An event with its presentation and its recorded identity.
pub(super) type Content = (RoomEvent<'static>, Option<Arc<Presentation>>, Option<Slot>);

/// Returns the open alert that an item is about.
fn alert_of<'a>(view: &'a View, item: &Reference) -> Option<(AlertId, &'a Alert)> {
    view.state.alerts().alert_of(view.state.env(), view.state.message_tables(), item.room, item.quotes)
}

/// Makes an escalation quote its alert as it is now, without any text that has been edited out.
pub(super) fn with_current_quote(view: &View, reference: &Reference, item: InboxItem) -> InboxItem {
    let alert = (reference.quotes != reference.seq && reference.replaces().is_none())
        .then(|| alert_of(view, reference))
        .flatten();
    match alert.zip(item.text.split_once(": ")) {
        Some(((_, alert), (start, _))) => InboxItem { text: format!("{start}: {}", alert.subject()), ..item },
        None => item,
    }
}

/// Returns an item whose message is gone, or is not found in time. The list of alerts may have an excerpt.
pub(in crate::node) fn item_without_text(
    view: &View,
    account: AccountId,
    (id, item): (Lamport, &Reference),
) -> Option<InboxItem> {
    let unknown = ["Someone", "", "The server cannot read the text at present. Open the chat to see it."];
    let [user, title, text] =
        alert_of(view, item).map_or(unknown, |(_, it)| [&it.user, &it.title, it.shown_text()]).map(str::to_string);
    Some(InboxItem {
        id,
        reason: item.reason,
        room: view.state.room_name(Some(account), view.state.room(item.room)?).to_string(),
        room_id: item.room,
        seq: item.seq,
        position: item.position,
        time: item.time_ms,
        user,
        title,
        text,
        ..InboxItem::default()
    })
}

pub(super) fn inbox_item(
    view: &View,
    (account, has_resolutions): (AccountId, bool),
    (id, item): (Lamport, &Reference),
    (event, presentation, identity): &Content,
) -> Option<InboxItem> {
    let (notice, file) = match &event.what {
        EventKind::File(message) => {
            let notice = message.text_form();
            let text = shorten(&notice.text, limits::INBOX_TEXT_BYTES_MAX).into();
            (Notice { text, ..notice }, Some(message.clone()))
        }
        other => (other.notice()?.by_ref(), None),
    };
    // The state does not list every old version of a deleted message.
    if view.state.message_tables().is_deleted_version(event, *identity) {
        return None;
    }
    let room = view.state.room_name(Some(account), view.state.room(item.room)?).to_string();
    let text =
        if item.reason == InboxReason::Invitation { format!("invited you to {room}") } else { notice.text.to_string() };
    let mut clears =
        if has_resolutions { view.state.unread().ended_notifications(account, item).collect() } else { Vec::new() };
    let replaces = item.replaces().filter(|_| has_resolutions).map(|notified| clears.pop().unwrap_or(notified));
    Some(InboxItem {
        id,
        reason: item.reason,
        room,
        room_id: item.room,
        seq: item.seq,
        position: item.position,
        time: item.time_ms,
        user: event.user.to_string(),
        title: notice.title.to_string(),
        text,
        link: notice.link.to_string(),
        priority: if replaces.is_some() {
            notice.priority.min(limits::QUIET_PRIORITY_MAX)
        } else {
            item.priority(notice.priority)
        },
        unread: view.is_unread(account, item),
        file,
        presentation: presentation.clone(),
        thread: event.reply_to().map(|parent| ThreadPlace::of(parent, presentation.as_deref()).root),
        in_thread: view.state.unread().is_read_in_thread(
            view.state.env(),
            view.state.message_tables(),
            account,
            item.room.at(item.seq),
        ),
        replaces,
        clears,
        alert: item.routing.is_paged.then(|| alert_of(view, item).map_or(item.quotes, |((_, first), _)| first)),
        take_token: None,
        is_extra: false,
    })
}

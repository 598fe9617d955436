//! Answers requests for the open alerts and for notification settings.

use std::sync::Arc;

use super::watchers::Watchers;
use crate::chat::alerts::table::{Alert, AlertId};
use crate::chat::operation::ON_CALL;
use crate::limits;
use crate::model::{
    AlertChunks, ErrorCode, Escalation, NotificationSettings, ON_CALL_NAME, OpenAlert, Paging, Problem, Response,
    Severity, Watched,
};
use crate::node::{Context, View};
use crate::types::{AccountId, ConnId, FeatureLevel, RoomId};
use crate::util::rng::mix;

/// Rejects a request about alerts or notifications that this server cannot answer for this client. Returns whether
/// it did. An empty list from a cluster that does not track alerts yet would be misleading.
pub(in crate::node) fn reject_notification_query(cx: &mut Context<'_>, conn: ConnId, id: u64) -> bool {
    match cx.authorize_any_read(conn) {
        Ok(()) if cx.state.env().has_notifications() => return false,
        Ok(()) => {
            let text = cx.upgrade_needed_message(FeatureLevel::NOTIFICATIONS);
            cx.reply(conn, Response::Refused { id, code: ErrorCode::NotYet, text });
        }
        Err(code) => cx.reject(conn, id, code),
    }
    true
}

/// Responds with a page of open alerts, in chunks if the client has sent the digests of those that it has.
pub(in crate::node) fn list_alerts(
    cx: &mut Context<'_>,
    watchers: &mut Watchers,
    conn: ConnId,
    id: u64,
    (after, known): (AlertId, Option<&[u64]>),
    (watch, fresh): (bool, bool),
) {
    if reject_notification_query(cx, conn, id) {
        return;
    }
    let readable = readable_alerts(cx, conn, after);
    let response = match known {
        Some(known) => Response::AlertChunks { id, page: AlertChunks { fresh, ..chunks(cx, readable, known) } },
        None => {
            let mut alerts: Vec<OpenAlert> =
                readable.filter_map(|alert| open_alert(cx, alert)).take(limits::ALERTS_PER_PAGE + 1).collect();
            let more = alerts.len() > limits::ALERTS_PER_PAGE;
            alerts.truncate(limits::ALERTS_PER_PAGE);
            Response::Alerts { id, alerts, more, fresh }
        }
    };
    if watch {
        watchers.watch(cx, conn, Watched::Alerts);
    }
    cx.reply(conn, response);
}

/// Divides alerts into chunks, until the unknown ones fill a page. The ids decide where a chunk ends, so a change leaves
/// the other chunks as they are, on every server, and no server has to remember what a client has seen.
fn chunks<'a>(view: &View, alerts: impl Iterator<Item = Listed<'a>>, known: &[u64]) -> AlertChunks {
    let (mut alerts, mut page) = (alerts.peekable(), AlertChunks::default());
    let (mut chunk, mut sent, mut end) = (Vec::new(), 0, None);
    while let Some(alert) = alerts.next() {
        let id @ (room, first) = alert.0;
        chunk.push(alert);
        let is_boundary = mix(mix(room.0) ^ first.0).is_multiple_of(limits::ALERT_CHUNK_DIVISOR);
        if !is_boundary && chunk.len() < limits::ALERTS_PER_CHUNK_MAX && alerts.peek().is_some() {
            continue;
        }
        let digest = digest(view, &chunk);
        if known.contains(&digest) {
            chunk.clear();
        }
        sent += chunk.len();
        if sent > limits::ALERTS_PER_PAGE {
            return AlertChunks { more: end, ..page };
        }
        page.chunks.push((digest, chunk.drain(..).filter_map(|alert| open_alert(view, alert)).collect()));
        end = Some(id);
    }
    page
}

pub(in crate::node) fn send_notification_settings(cx: &mut Context<'_>, conn: ConnId, id: u64, room: Option<RoomId>) {
    if reject_notification_query(cx, conn, id) {
        return;
    }
    let (account, table) = (cx.account_on(conn), cx.state.unread().levels());
    let settings = {
        let is_readable = cx.read_filter(conn);
        let is_readable = |room: RoomId| cx.state.room(room).is_some_and(&is_readable);
        let levels = account.into_iter().flat_map(|account| table.levels_of(account));
        let stars = account.into_iter().flat_map(|account| cx.state.unread().stars().of(account)).copied();
        let escalation = room.filter(|room| is_readable(*room)).and_then(|room| cx.state.alerts().escalation(room));
        NotificationSettings {
            topic: account.map(|account| cx.state.unread().inbox_topic(account)),
            levels: levels.filter(|(room, _)| is_readable(*room)).collect(),
            escalation: escalation.and_then(|policy| policy.steps.first()).map(|step| describe_step(cx, step)),
            stars: stars.filter(|room| is_readable(*room)).collect(),
        }
    };
    cx.reply(conn, Response::NotificationSettings { id, settings });
}

pub(in crate::node) fn describe_step(view: &View, (after_ms, accounts): &(u64, Vec<AccountId>)) -> Escalation {
    let name = |id: &AccountId| match view.state.accounts().get(*id) {
        Some(account) => Some(account.name.shown.to_string()),
        None => (*id == ON_CALL).then(|| ON_CALL_NAME.to_string()),
    };
    Escalation { after_ms: *after_ms, users: accounts.iter().filter_map(name).collect() }
}

/// Returns whether an alert has recently been posted without being added to the full table of open alerts.
pub(in crate::node) fn has_untracked_alerts(view: &View) -> bool {
    let until_ms = |at_ms: u64| at_ms.saturating_add(limits::UNTRACKED_ALERT_WARNING.as_ms());
    view.state.alerts().table().overflow_ms.is_some_and(|at_ms| view.now.wall_ms < until_ms(at_ms))
}

/// Reports recent displacements. A sender of routine notices causes them all the time, so the cluster stays healthy.
pub(in crate::node) fn displacement_note(view: &View) -> Option<Problem> {
    let displaced = view.state.alerts().table().displaced;
    let until_ms = displaced.last_ms.saturating_add(limits::UNTRACKED_ALERT_WARNING.as_ms());
    let cause = "in the last hour, new alerts have displaced older, unresolved ones from the list of open alerts";
    let remedy = "close old alerts with /done-all ROOM in the chat, and send routine notices with priority 3";
    (displaced.count > 0 && view.now.wall_ms < until_ms)
        .then(|| Problem::new("alerts_displaced", Severity::Note, [], cause, remedy))
}

/// An open alert, with the name by which the client addresses its room.
type Listed<'a> = (AlertId, &'a Alert, Arc<str>);

fn readable_alerts(view: &View, conn: ConnId, after: AlertId) -> impl Iterator<Item = Listed<'_>> {
    let (account, is_readable) = (view.account_on(conn), view.read_filter(conn));
    let mut last = (RoomId(0), None);
    view.state.alerts().table().open_after(after).filter_map(move |(id, alert)| {
        if last.0 != id.0 {
            let room = view.state.room(id.0).filter(|room| is_readable(room));
            last = (id.0, room.map(|room| view.state.room_name(account, room)));
        }
        Some((id, alert, last.1.clone()?))
    })
}

/// Hashes what clients see of some alerts into a number that JavaScript can hold. The fields that it leaves out change
/// only with the latest message, or when that expires.
fn digest(view: &View, chunk: &[Listed<'_>]) -> u64 {
    let values = chunk.iter().flat_map(|((room, first), alert, name)| {
        let state = alert.state().map_or(0, |state| state as u64);
        let is_escalated = u64::from(alert.escalation.is_some());
        let numbers = [
            room.0,
            first.0,
            alert.seq.0,
            alert.first_ms,
            alert.last_ms,
            state,
            is_escalated,
            u64::from(alert.has_worsened()),
        ];
        // The log age of the end stays the same, whereas its estimated time drifts.
        let take = view.state.alerts().take_status(view.state.env(), *room, alert).map(|it| {
            [view.state.alerts().take_end(*room, alert).unwrap_or_default(), it.snoozed.into(), it.lapsed.into()]
        });
        let page = view.state.destinations().pages().of((*room, *first)).map(|(_, page)| {
            let counts =
                page.calls.iter().map(|call| call.accepted.count() + call.failed.count() + call.accounts.len() as u32);
            [page.changed.0.0, page.is_missed.into(), page.reached.count().into(), counts.sum::<u32>().into()]
        });
        let texts = [&**name, alert.shown_text(), alert.assignee.as_deref().unwrap_or_default()];
        numbers
            .into_iter()
            .chain(page.into_iter().flatten())
            .chain(take.into_iter().flatten())
            .chain(texts.map(|text| u64::from(crc32c::crc32c(text.as_bytes()))))
    });
    values.fold(0, |hash, value| mix(hash ^ value)) >> (u64::BITS - f64::MANTISSA_DIGITS)
}

fn paging(view: &View, id: AlertId, alert: &Alert) -> Option<Paging> {
    let table = view.state.destinations();
    let page = table.pages().of(id).map(|(_, page)| page);
    let (users, more) = page.map(|page| table.paged_users(view.state.page_inputs(), page)).unwrap_or_default();
    let take = view.state.alerts().take_status(view.state.env(), id.0, alert);
    let paging =
        Paging { take, worsened: alert.has_worsened(), missed: page.is_some_and(|page| page.is_missed), users, more };
    Some(paging).filter(|paging| *paging != Paging::default())
}

fn open_alert(view: &View, (id, alert, room): Listed<'_>) -> Option<OpenAlert> {
    Some(OpenAlert {
        room: room.to_string(),
        room_id: id.0,
        first_seq: id.1,
        seq: alert.seq,
        position: alert.position,
        user: alert.user.clone(),
        key: alert.key.clone(),
        title: alert.title.clone(),
        text: alert.shown_text().to_string(),
        link: alert.link.clone(),
        priority: alert.priority,
        state: alert.state()?,
        assignee: alert.assignee.clone(),
        first_time: alert.first_ms,
        last_time: alert.last_ms,
        count: alert.count,
        escalated: alert.escalation.is_some(),
        paging: paging(view, id, alert),
    })
}

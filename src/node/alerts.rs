//! Answers requests for the open alerts and for notification settings.

use super::context::Context;
use super::view::View;
use super::watchers::Watchers;
use crate::chat::alerts::{Alert, AlertId};
use crate::chat::{Room, State};
use crate::limits;
use crate::model::{ErrorCode, Escalation, NotificationSettings, OpenAlert, Problem, Response, Severity, Watched};
use crate::types::{AccountId, ConnId, FeatureLevel, RoomId};

/// Rejects a request about alerts or notifications that this server cannot answer for this client. Returns whether
/// it did. An empty list from a cluster that does not track alerts yet would be misleading.
pub(super) fn reject_notification_query(cx: &mut Context<'_>, conn: ConnId, id: u64) -> bool {
    match cx.authorize_any_read(conn) {
        Ok(()) if cx.state.has_notifications() => return false,
        Ok(()) => {
            let text = cx.upgrade_needed_message(FeatureLevel::NOTIFICATIONS);
            cx.reply(conn, Response::Refused { id, code: ErrorCode::NotYet, text });
        }
        Err(code) => cx.reject(conn, id, code),
    }
    true
}

pub(super) fn list_alerts(
    cx: &mut Context<'_>,
    watchers: &mut Watchers,
    conn: ConnId,
    id: u64,
    after: AlertId,
    (watch, fresh): (bool, bool),
) {
    if reject_notification_query(cx, conn, id) {
        return;
    }
    let mut alerts: Vec<OpenAlert> = {
        let (account, is_readable) = (cx.account_on(conn), cx.read_filter(conn));
        let readable = cx.state.alerts().open_after(after).filter_map(|(id, alert)| {
            let room = cx.state.room(id.0).filter(|room| is_readable(room))?;
            open_alert(&cx.state, account, room, (id, alert))
        });
        readable.take(limits::ALERTS_PER_PAGE + 1).collect()
    };
    let more = alerts.len() > limits::ALERTS_PER_PAGE;
    alerts.truncate(limits::ALERTS_PER_PAGE);
    if watch {
        watchers.watch(cx, conn, Watched::Alerts);
    }
    cx.reply(conn, Response::Alerts { id, alerts, more, fresh });
}

pub(super) fn send_notification_settings(cx: &mut Context<'_>, conn: ConnId, id: u64, room: Option<RoomId>) {
    if reject_notification_query(cx, conn, id) {
        return;
    }
    let (account, table) = (cx.account_on(conn), cx.state.notification_settings());
    let settings = {
        let is_readable = cx.read_filter(conn);
        let is_readable = |room: RoomId| cx.state.room(room).is_some_and(&is_readable);
        let levels = account.into_iter().flat_map(|account| table.levels_of(account));
        let escalation = room.filter(|room| is_readable(*room)).and_then(|room| table.escalation(room));
        NotificationSettings {
            topic: account.map(|account| cx.state.inbox_topic(account)),
            levels: levels.filter(|(room, _)| is_readable(*room)).collect(),
            escalation: escalation.map(|policy| {
                let accounts = policy.accounts.iter().filter_map(|account| cx.state.accounts().get(*account));
                Escalation {
                    after_ms: policy.after_ms,
                    users: accounts.map(|account| account.name.shown.to_string()).collect(),
                }
            }),
        }
    };
    cx.reply(conn, Response::NotificationSettings { id, settings });
}

/// Returns whether an alert has recently been posted without being added to the full table of open alerts.
pub(super) fn has_untracked_alerts(view: &View) -> bool {
    let until_ms = |at_ms: u64| at_ms.saturating_add(limits::UNTRACKED_ALERT_WARNING.as_ms());
    view.state.alerts().overflow_ms.is_some_and(|at_ms| view.now.wall_ms < until_ms(at_ms))
}

/// Reports recent displacements. A sender of routine notices causes them all the time, so the cluster stays healthy.
pub(super) fn displacement_note(view: &View) -> Option<Problem> {
    let displaced = view.state.alerts().displaced;
    let until_ms = displaced.last_ms.saturating_add(limits::UNTRACKED_ALERT_WARNING.as_ms());
    let cause = "in the last hour, new alerts have displaced older, unresolved ones from the list of open alerts";
    let remedy = "close old alerts with /done-all ROOM in the chat, and send routine notices with priority 3";
    (displaced.count > 0 && view.now.wall_ms < until_ms)
        .then(|| Problem::new("alerts_displaced", Severity::Note, [], cause, remedy))
}

fn open_alert(
    state: &State,
    account: Option<AccountId>,
    room: &Room,
    (id, alert): (AlertId, &Alert),
) -> Option<OpenAlert> {
    Some(OpenAlert {
        room: state.room_name(account, room).to_string(),
        room_id: room.id,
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
    })
}

//! Answers requests for the open alerts and for notification settings.

use super::Node;
use crate::chat::alerts::{Alert, AlertId};
use crate::chat::{Room, State};
use crate::limits;
use crate::model::{ErrorCode, Escalation, NotificationSettings, OpenAlert, Response, Watched};
use crate::types::{AccountId, ConnId, FeatureLevel, RoomId};

impl Node {
    /// Rejects a request about alerts or notifications that this server cannot answer for this client. Returns whether
    /// it did. An empty list from a cluster that does not track alerts yet would be misleading.
    pub(super) fn reject_notification_query(&mut self, conn: ConnId, id: u64) -> bool {
        if self.reject_if_stale(conn, id) {
            return true;
        }
        match self.authorize_any_read(conn) {
            Ok(()) if self.state.has_notifications() => return false,
            Ok(()) => {
                let text = self.upgrade_needed_message(FeatureLevel::NOTIFICATIONS);
                self.reply(conn, Response::Refused { id, code: ErrorCode::NotYet, text });
            }
            Err(code) => self.reject(conn, id, code),
        }
        true
    }

    pub(super) fn list_alerts(&mut self, conn: ConnId, id: u64, after: AlertId, (watch, fresh): (bool, bool)) {
        if self.reject_notification_query(conn, id) {
            return;
        }
        let mut alerts: Vec<OpenAlert> = {
            let (account, is_readable) = (self.account_on(conn), self.read_filter(conn));
            let readable = self.state.alerts().open_after(after).filter_map(|(id, alert)| {
                let room = self.state.room(id.0).filter(|room| is_readable(room))?;
                open_alert(&self.state, account, room, (id, alert))
            });
            readable.take(limits::ALERTS_PER_PAGE + 1).collect()
        };
        let more = alerts.len() > limits::ALERTS_PER_PAGE;
        alerts.truncate(limits::ALERTS_PER_PAGE);
        if watch {
            self.watch(conn, Watched::Alerts);
        }
        self.reply(conn, Response::Alerts { id, alerts, more, fresh });
    }

    pub(super) fn send_notification_settings(&mut self, conn: ConnId, id: u64, room: Option<RoomId>) {
        if self.reject_notification_query(conn, id) {
            return;
        }
        let (account, table) = (self.account_on(conn), self.state.notification_settings());
        let settings = {
            let is_readable = self.read_filter(conn);
            let is_readable = |room: RoomId| self.state.room(room).is_some_and(&is_readable);
            let levels = account.into_iter().flat_map(|account| table.levels_of(account));
            let escalation = room.filter(|room| is_readable(*room)).and_then(|room| table.escalation(room));
            NotificationSettings {
                topic: account.map(|account| self.state.inbox_topic(account)),
                levels: levels.filter(|(room, _)| is_readable(*room)).collect(),
                escalation: escalation.map(|policy| {
                    let accounts = policy.accounts.iter().filter_map(|account| self.state.accounts().get(*account));
                    Escalation {
                        after_ms: policy.after_ms,
                        users: accounts.map(|account| account.name.shown.to_string()).collect(),
                    }
                }),
            }
        };
        self.reply(conn, Response::NotificationSettings { id, settings });
    }

    /// Returns whether an alert has recently been posted without being added to the full table of open alerts.
    pub(super) fn has_untracked_alerts(&self) -> bool {
        let until_ms = |at_ms: u64| at_ms.saturating_add(limits::UNTRACKED_ALERT_WARNING.as_ms());
        self.state.alerts().overflow_ms.is_some_and(|at_ms| self.now.wall_ms < until_ms(at_ms))
    }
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
        text: alert.text.clone(),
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

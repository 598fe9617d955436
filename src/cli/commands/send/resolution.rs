//! Tells the sender of a resolution if an alert with its key is still open.

use std::time::Instant;

use crossbeam_channel::Receiver;

use crate::cli::commands::{print_error, render};
use crate::client::core::calls::{Event, Query};
use crate::client::core::notifications::{NotificationEvent, NotificationQuery};
use crate::client::link::Client;
use crate::types::RoomId;

/// Warns about the alerts with `key` that a stored resolution has left open, which are those of other authors. A client that
/// may not read the room learns nothing.
pub(super) fn report_open_alerts(client: &Client, events: &Receiver<Event>, room: RoomId, key: &str) {
    let Ok(query) = client.query(Query::Notifications(NotificationQuery::Alerts { watch: false })) else { return };
    let deadline = Instant::now() + client.close_timeout();
    let alerts = loop {
        match events.recv_deadline(deadline) {
            Ok(Event::Notifications(NotificationEvent::Alerts { alerts, fresh: true, .. })) => break alerts,
            Ok(Event::AskRefused { ticket, .. } | Event::Notifications(NotificationEvent::Alerts { ticket, .. }))
                if ticket == query =>
            {
                return;
            }
            Ok(_) => {}
            Err(_) => return,
        }
    };
    // The server adds a suffix to the key of a second author with the same name.
    let has_key = |stored: &str| stored == key || stored.rsplit_once('~').is_some_and(|(start, _)| start == key);
    if let Some(alert) = alerts.iter().find(|alert| alert.room_id == room && has_key(&alert.key)) {
        print_error(&render::sanitize(&format!(
            "warning: the alert with the key {key} stays open, because another author opened it: {} with another login, \
             token or key file; `syncnetctl alert done` closes it",
            alert.user
        )));
    }
}

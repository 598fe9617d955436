//! Describes the rooms per server and the transactions, with `ordering = "home"`.

use crate::cli::commands::time::rfc3339;
use crate::cli::status::rows::{ServerRow, online};
use crate::model::{HomeStatus, ServerRooms, TransactionCounts};

/// Returns the report of the server that is most up to date.
pub(in crate::cli::status) fn latest(rows: &[ServerRow]) -> Option<&HomeStatus> {
    let online = online(rows);
    online.max_by_key(|row| (row.serves, row.applied))?.health.homes.as_ref()
}

/// Returns the label and the text of each line. There are none if the leader orders all rooms.
pub(in crate::cli::status) fn summary(rows: &[ServerRow]) -> Vec<(&'static str, String)> {
    let Some(HomeStatus { servers, transactions, last_abort, last_abort_ms }) = latest(rows) else { return Vec::new() };
    let TransactionCounts { committed, aborted, open } = transactions;
    let mut outcomes = format!("{committed} committed, {aborted} aborted, {open} open");
    let time = last_abort_ms.map(|time_ms| format!(", at {}", rfc3339(time_ms))).unwrap_or_default();
    outcomes.extend(last_abort.map(|abort| format!(" (last abort: {abort}{time})")));
    vec![("Rooms", servers.iter().map(describe).collect::<Vec<_>>().join(", ")), ("Transactions", outcomes)]
}

fn describe(&ServerRooms { server, home_rooms, ordered_rooms, is_active }: &ServerRooms) -> String {
    let own = if is_active { home_rooms } else { 0 };
    match ordered_rooms.saturating_sub(own) {
        0 if own < home_rooms => format!("{server} {home_rooms} (the leader stands in)"),
        0 => format!("{server} {home_rooms}"),
        _ => format!("{server} {home_rooms} (orders {ordered_rooms} as the leader)"),
    }
}

//! Lets every command refresh the servers of the remembered cluster. A process talks to one cluster, and the commands'
//! signatures are fixed, so the entry is registered for the whole process.

use std::sync::Mutex;

use crate::client::core::calls::Event;
use crate::client::target::{RememberedEntry, Target};

/// The entry, and the address of the connected server if it has a quorum. One without may have an outdated list.
static REMEMBERED: Mutex<Option<(RememberedEntry, Option<String>)>> = Mutex::new(None);

/// Makes the commands of this process keep the target's entry in `clusters.toml` up to date, if it has one.
pub fn keep_up_to_date(target: &Target) {
    if let Ok(mut remembered) = REMEMBERED.lock() {
        *remembered = target.remembered_entry().map(|entry| (entry, None));
    }
}

pub(super) fn observe(event: &Event) {
    if !matches!(event, Event::Connected { .. } | Event::Cluster(_)) {
        return;
    }
    let Ok(mut remembered) = REMEMBERED.lock() else { return };
    match (&mut *remembered, event) {
        (Some((_, server)), Event::Connected { address, quorum, .. }) => *server = quorum.then(|| address.clone()),
        (Some((entry, Some(server))), Event::Cluster(info)) => entry.refresh(server, info),
        _ => {}
    }
}

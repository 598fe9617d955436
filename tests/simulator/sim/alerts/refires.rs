//! The reference model of the warnings that a resolved alert may be firing again.

use std::collections::BTreeMap;

use super::alertmanager::Notification;

/// The log age between an ignored notification and its warning.
const DELAY_MS: u64 = 60_000;

#[derive(Default)]
pub struct Refires {
    /// For each site, the log age of the first ignored notification that may have had a firing alert.
    first: BTreeMap<usize, u64>,
    /// The same since the site's last evidence, if it had no alert. These require a warning.
    pending: BTreeMap<usize, u64>,
}

impl Refires {
    pub fn report(&mut self, notification: &Notification, is_posted: bool, has_alert: bool, now: u64) {
        let may_fire = notification.firing().next().is_some() || notification.truncated > 0;
        if is_posted || !may_fire {
            self.pending.remove(&notification.site);
            return;
        }
        self.first.entry(notification.site).or_insert(now);
        if !has_alert {
            self.pending.entry(notification.site).or_insert(now);
        }
    }

    pub fn warn(&mut self, site: usize, now: u64) -> Result<&'static str, String> {
        ensure!(self.first.get(&site).is_some_and(|at| at + DELAY_MS <= now), "site {site} has a needless warning");
        self.pending.remove(&site);
        Ok("possible refires reported")
    }

    pub fn check_timers(&self, now: u64, slack_ms: u64) -> Result<(), String> {
        let overdue = self.pending.iter().find(|(_, at)| now > **at + DELAY_MS + slack_ms);
        overdue.map_or(Ok(()), |(site, at)| Err(format!("no warning follows the report of site {site} at {at}")))
    }
}

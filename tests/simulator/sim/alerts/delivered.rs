//! Works out what the servers can know about a site, from the notifications that have reached them.

use std::collections::{BTreeMap, BTreeSet};

use super::alertmanager::{Muting, Notification, Site};
use crate::sim::tolerances::{Tolerance, tolerate};

/// A notification that is delayed for this long may reopen its alert.
const REORDER_WINDOW_MS: u64 = 30_000;

#[derive(Default)]
pub struct Delivered {
    pub was_late: bool,
    pub was_reordered: bool,
    newest: usize,
    /// The host and start time of every alert that was reported as firing.
    episodes: BTreeSet<(u64, u64)>,
    hosts: BTreeSet<u64>,
    /// What the newest notification has reported as firing.
    firing: BTreeSet<(u64, u64)>,
    /// Whether any alert fired when the newest notification was written, listed or not.
    is_firing: bool,
    /// The log age at which each host has last appeared as firing, until its end is reported.
    appeared_at: BTreeMap<u64, u64>,
    /// The log age of the last complete resolution.
    resolved_at: Option<u64>,
    /// Whether a silenced host has returned in a notification that looked like a delayed copy, as have all since.
    has_doubtful_return: bool,
    /// Whether a notification has arrived below feature level 10.
    is_legacy: bool,
    /// When the last firing notification has arrived that did not name a host as firing, by host. A host without an entry was
    /// left out of all.
    omitted_ms: BTreeMap<u64, u64>,
    /// When the last firing notification has arrived.
    fired_ms: u64,
}

/// The arrival of a notification in the log.
pub struct Arrival {
    pub number: usize,
    pub time_ms: u64,
    pub age_ms: u64,
    /// False if the servers considered it outdated.
    pub is_posted: bool,
    pub is_below_level_10: bool,
}

/// What a notification adds to the earlier ones.
pub struct Evidence {
    pub is_newest: bool,
    pub has_new_host: bool,
    pub is_repeat: bool,
    /// Whether it may be the first to convince the servers that a silence has ended.
    pub may_confirm_return: bool,
    /// Whether it names only occurrences that the servers have not heard of, and all notifications were in order.
    pub is_all_new: bool,
    pub must_resolve: bool,
    /// Whether it lacks a host that the previous one reported as firing.
    pub omits_firing: bool,
    /// Whether the site must have an open alert from now on. `None` if that is unchanged.
    pub requires_alert: Option<bool>,
}

impl Delivered {
    pub fn record(&mut self, site: &Site, notification: &Notification, arrival: &Arrival) -> Evidence {
        let (is_tracked, is_newest) = (site.is_fully_tracked(), arrival.number >= self.newest);
        self.was_late |= arrival.time_ms >= notification.created_ms + REORDER_WINDOW_MS;
        self.was_reordered |= !is_newest;
        let is_clear = is_tracked && !self.was_reordered;
        let last_start = self.episodes.iter().map(|(_, start)| *start).max();
        let mut listed = notification.listed.iter();
        self.is_legacy |= arrival.is_below_level_10;
        // A notification that lacks a host, and has arrived after its end, may be newer than the one with that end.
        let is_after_all = |host: &u64, end: Option<u64>| {
            site.muting == Muting::Never || end > Some(self.omitted_ms.get(host).copied().unwrap_or(self.fired_ms))
        };
        let ends_group = listed.clone().any(|(host, it)| {
            self.firing.contains(&(*host, it.start)) && it.end > last_start && is_after_all(host, it.end)
        });
        let is_all_new = listed.all(|(host, it)| it.end.is_none() && !self.episodes.contains(&(*host, it.start)));
        // Below level 10, a silence that was lifted cannot be told from one that was added after a reordering.
        let is_ambiguous = self.is_legacy && self.was_reordered && site.muting != Muting::Never;
        let is_ignored_copy = !arrival.is_posted && self.is_like_copy(notification, arrival.age_ms);
        let is_resolution = (is_newest || !self.is_firing) && !notification.is_firing && notification.truncated == 0;
        let is_news =
            is_newest && notification.is_firing && !(is_ignored_copy && tolerate(Tolerance::FiringIgnoredAsCopy));
        if is_news && is_ambiguous && !arrival.is_posted {
            tolerate(Tolerance::ReorderedSilenceBelowLevel10);
        }
        let evidence = Evidence {
            is_newest,
            has_new_host: is_newest && is_tracked && notification.firing().any(|it| !self.hosts.contains(&it.0)),
            is_repeat: is_tracked && !self.was_late && self.knows(notification),
            may_confirm_return: self.has_doubtful_return,
            is_all_new: is_clear && is_all_new,
            must_resolve: is_clear && !notification.is_firing && ends_group,
            omits_firing: self.firing.iter().any(|(host, _)| omits(notification, *host)),
            requires_alert: if is_ambiguous || is_resolution { Some(false) } else { is_news.then_some(true) },
        };

        let has_return = notification.firing().any(|it| self.episodes.contains(&it) && !self.firing.contains(&it));
        self.has_doubtful_return = site.muting != Muting::Never
            && (self.has_doubtful_return || has_return)
            && self.omits_recent(notification, arrival.age_ms);
        if is_newest {
            for (host, episode) in &notification.listed {
                if episode.end.is_some() {
                    self.appeared_at.remove(host);
                } else if !self.firing.contains(&(*host, episode.start)) {
                    self.appeared_at.insert(*host, arrival.age_ms);
                }
            }
            self.newest = arrival.number;
            (self.firing, self.is_firing) = (notification.firing().collect(), notification.is_firing);
        }
        if notification.is_firing {
            let named = BTreeSet::from_iter(notification.firing().map(|(host, _)| host));
            self.omitted_ms.retain(|host, _| named.contains(host));
            named.into_iter().for_each(|host| _ = self.omitted_ms.entry(host).or_insert(self.fired_ms));
            self.fired_ms = arrival.time_ms;
        }
        if is_resolution {
            self.resolved_at = Some(arrival.age_ms);
        }
        self.hosts.extend(notification.firing().map(|(host, _)| host));
        self.episodes.extend(notification.firing());
        evidence
    }

    fn knows(&self, notification: &Notification) -> bool {
        notification.firing().all(|it| self.episodes.contains(&it))
    }

    /// Returns whether a notification lacks a host that has just appeared. That host is silenced, or its resolution is still
    /// on its way, or the notification is older.
    fn omits_recent(&self, notification: &Notification, now: u64) -> bool {
        self.appeared_at.iter().any(|(host, at)| omits(notification, *host) && now < at + REORDER_WINDOW_MS)
    }

    /// Returns whether a notification cannot be told from a delayed copy of an earlier one.
    fn is_like_copy(&self, notification: &Notification, now: u64) -> bool {
        let is_recent = |at: u64| now < at + REORDER_WINDOW_MS;
        // `max_alerts` has cut off all firing alerts.
        let is_like_resolution = notification.firing().next().is_none() && self.resolved_at.is_some_and(is_recent);
        (self.knows(notification) && self.omits_recent(notification, now) && notification.truncated == 0)
            || is_like_resolution
    }
}

fn omits(notification: &Notification, host: u64) -> bool {
    notification.listed.iter().all(|(other, _)| *other != host)
}

//! Collects the [`AlertGroup`] of a notification, one alert at a time and in bounded memory.

use std::collections::{BTreeMap, BTreeSet};

use crate::limits::{REPORT_FILTER_BITS, REPORT_MEMBERS_MAX, REPORT_SUBJECTS_MAX};
use crate::model::{AlertGroup, GroupMember};
use crate::protocol::json::Json;
use crate::protocol::webhooks::payload::{scalar, text};
use crate::protocol::webhooks::text::{hash, time_ms};

/// Returns the identity, state and time of an alert.
fn member(alert: Json<'_>, is_firing: bool) -> GroupMember {
    // Senders compute `fingerprint` in different ways, and scripts omit it.
    let fingerprint = match alert.get("labels").members().next() {
        Some(_) => hash_labels(alert, &[]),
        None => hash([scalar(alert, "fingerprint")]),
    };
    let time = |name| time_ms(text(alert, name)).unwrap_or(0);
    let time_ms = if is_firing { time("startsAt") } else { time("startsAt").max(time("endsAt")) };
    GroupMember { fingerprint, is_firing, time_ms }
}

fn hash_labels(alert: Json<'_>, except: &[&str]) -> u64 {
    let labels = alert.get("labels").members().filter(|(name, _)| !except.contains(name));
    hash(labels.flat_map(|(name, value)| [name.into(), value.to_text()]))
}

/// The alerts of a notification so far.
#[derive(Clone, Default)]
pub struct Members {
    firing: Smallest,
    resolved: Smallest,
    /// A Bloom filter of the fingerprints that `firing` has dropped. Empty until it drops one.
    dropped_firing: Vec<u64>,
    time_ms: u64,
    /// A hash of the first alert's labels, except those that name a host.
    site_labels: Option<u64>,
    /// The smallest values for [`AlertGroup::subjects`].
    subjects: BTreeSet<u64>,
}

impl Members {
    pub fn add(&mut self, alert: Json<'_>, is_firing: bool) {
        let member = member(alert, is_firing);
        self.site_labels.get_or_insert_with(|| hash_labels(alert, &["instance", "pod"]));
        if !text(alert, "labels.severity").is_empty() && alert.get("labels").members().nth(1).is_some() {
            self.subjects.insert(hash_labels(alert, &["severity"]));
            if self.subjects.len() > REPORT_SUBJECTS_MAX {
                self.subjects.pop_last();
            }
        }
        self.time_ms = self.time_ms.max(member.time_ms);
        if !member.is_firing {
            self.resolved.insert(member);
        } else if let Some(dropped) = self.firing.insert(member) {
            self.dropped_firing.resize(REPORT_FILTER_BITS / 64, 0);
            for (word, bit) in filter_bits(dropped) {
                self.dropped_firing[word] |= bit;
            }
        }
    }

    /// Completes the report with the payload's top-level fields.
    pub fn finish(mut self, payload: Json<'_>) -> AlertGroup {
        // An alert that is listed in both states is firing.
        self.resolved.times.retain(|fingerprint, _| !self.firing.times.contains_key(fingerprint));
        let (firing, resolved) = (self.firing.count(), self.resolved.count());
        let is_set = |(word, bit): (usize, u64)| self.dropped_firing.get(word).is_some_and(|word| word & bit != 0);
        self.resolved.times.retain(|fingerprint, _| !filter_bits(*fingerprint).all(is_set));

        let firing_max = REPORT_MEMBERS_MAX - self.resolved.times.len().min(REPORT_MEMBERS_MAX / 2);
        let mut members: Vec<GroupMember> = self.firing.members(true).take(firing_max).collect();
        members.extend(self.resolved.members(false).take(REPORT_MEMBERS_MAX - members.len()));
        members.sort_unstable_by_key(|member| member.fingerprint);
        let site_labels = self.site_labels.unwrap_or(0).to_string();
        AlertGroup {
            group: 0,
            members,
            firing,
            resolved,
            truncated: u32::try_from(payload.get("truncatedAlerts").as_u64().unwrap_or(0)).unwrap_or(u32::MAX),
            is_firing: firing > 0 || text(payload, "status").eq_ignore_ascii_case("firing"),
            time_ms: self.time_ms,
            site: hash([text(payload, "externalURL"), text(payload, "receiver"), &site_labels]),
            subjects: self.subjects.into_iter().collect(),
        }
    }
}

/// Returns the positions of a fingerprint in the Bloom filter, as pairs of a word index and a mask.
fn filter_bits(fingerprint: u64) -> impl Iterator<Item = (usize, u64)> {
    let bits = (0..4).map(move |n| (fingerprint >> (n * 12)) as usize % REPORT_FILTER_BITS);
    bits.map(|bit| (bit / 64, 1 << (bit % 64)))
}

/// The alerts with the smallest fingerprints. Unlike the first alerts, they do not depend on the payload's order.
#[derive(Clone, Default)]
struct Smallest {
    times: BTreeMap<u64, u64>,
    dropped: u32,
}

impl Smallest {
    /// Adds an alert. Returns the fingerprint that no longer fits, if any.
    fn insert(&mut self, member: GroupMember) -> Option<u64> {
        let time_ms = self.times.entry(member.fingerprint).or_default();
        *time_ms = member.time_ms.max(*time_ms);
        if self.times.len() <= REPORT_MEMBERS_MAX {
            return None;
        }
        self.dropped = self.dropped.saturating_add(1);
        self.times.pop_last().map(|(fingerprint, _)| fingerprint)
    }

    fn count(&self) -> u32 {
        self.dropped.saturating_add(self.times.len() as u32)
    }

    fn members(&self, is_firing: bool) -> impl Iterator<Item = GroupMember> {
        self.times.iter().map(move |(&fingerprint, &time_ms)| GroupMember { fingerprint, is_firing, time_ms })
    }
}

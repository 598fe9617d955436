//! The members of an alert group at one site, merged from notifications that can be repeated, delayed or truncated.
//!
//! Whenever the evidence is unclear, the group keeps firing. A sender stops naming an alert that is silenced or inhibited,
//! and does not report its end. From feature level 8 on, such a member is *unreported*, and does not keep the group open.

use serde::{Deserialize, Serialize};

use super::arrivals::Arrivals;
use crate::chat::env::Env;
use crate::limits::{self, ALERT_TIME_TOLERANCE, REORDER_WINDOW};
use crate::model::{AlertGroup, GroupMember};
use crate::types::FeatureLevel;

/// The order of the fields is part of the checkpoint format, here and in the types of the fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct GroupState {
    /// In ascending order of fingerprint.
    members: Vec<Member>,
    /// Set while alerts that are not in `members` may be firing.
    omitted: Option<Omitted>,
    /// The latest values of [`AlertGroup::site`].
    sites: Vec<u64>,
    /// The latest event time in any notification.
    latest_ms: u64,
    /// The log age at which the group stopped firing, unless it has fired since.
    resolved_at: Option<u64>,
    /// Empty below feature level 8. It has its own checkpoint record.
    #[serde(skip)]
    pub(super) details: GroupDetails,
    /// Empty below feature level 10. It has its own checkpoint record.
    #[serde(skip)]
    pub(super) arrivals: Arrivals,
}

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct GroupDetails {
    /// The latest values of [`AlertGroup::subjects`].
    subjects: Vec<u64>,
    /// The fingerprints of the members that became unreported during the latest incident.
    unreported: Vec<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Member {
    alert: GroupMember,
    /// The log age at which the member was added, or changed its state or time.
    changed_at: u64,
}

impl Member {
    /// Returns whether `alert` fires although the member has ended since that start.
    fn has_ended(&self, alert: &GroupMember) -> bool {
        alert.is_firing && !self.alert.is_firing && (1..=self.alert.time_ms).contains(&alert.time_ms)
    }

    /// Takes the time of a later event that leaves the state unchanged. Otherwise a delayed notification from between
    /// the two events would appear to be new.
    fn advance(&mut self, alert: GroupMember, now: u64) {
        if alert.is_firing == self.alert.is_firing && alert.time_ms > self.alert.time_ms {
            *self = Member { alert, changed_at: now };
        }
    }
}

/// Describes the latest notification that did not list all of its firing alerts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Omitted {
    time_ms: u64,
    total: u64,
    /// Whether the sender has shown that its status covers the alerts that it leaves out. Alertmanager computes the
    /// status from the truncated list, so it reports "resolved" while other alerts still fire.
    is_status_complete: bool,
}

/// What a notification changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::chat) struct Merged {
    pub has_news: bool,
    /// Whether an alert has started firing.
    pub has_new_alert: bool,
    /// Whether a newer notification contradicts this one.
    pub is_contradicted: bool,
    /// Whether an alert has started, and all that fired before have ended or become unreported without a resolution.
    pub starts_incident: bool,
    /// Whether a notification that has arrived earlier may be newer, so that the alerts that this one omits may be firing.
    pub may_be_older: bool,
}

impl GroupState {
    pub fn is_firing(&self) -> bool {
        self.omitted.is_some() || self.members.iter().any(|member| member.alert.is_firing)
    }

    pub fn is_valid(&self) -> bool {
        self.members.len() <= limits::GROUP_MEMBERS_MAX
            && self.sites.len() <= limits::GROUP_SITES_MAX
            && self.details.subjects.len() <= 2 * limits::REPORT_SUBJECTS_MAX
            && self.details.unreported.len() <= limits::GROUP_MEMBERS_MAX
            && self.arrivals.is_valid()
            && self.members.is_sorted_by(|a, b| a.alert.fingerprint < b.alert.fingerprint)
    }

    fn position(&self, fingerprint: u64) -> Result<usize, usize> {
        self.members.binary_search_by_key(&fingerprint, |member| member.alert.fingerprint)
    }

    pub fn unreported_count(&self) -> usize {
        self.details.unreported.len()
    }

    /// Returns whether the notification names an alert of this group, with any severity. That proves that it is from the
    /// same site.
    pub fn overlaps(&self, report: &AlertGroup) -> bool {
        report.members.iter().any(|alert| self.position(alert.fingerprint).is_ok())
            || report.subjects.iter().any(|subject| self.details.subjects.contains(subject))
    }

    /// Returns whether the notification can be about alerts that earlier ones left out.
    pub fn may_have_omitted(&self, report: &AlertGroup) -> bool {
        self.omitted.is_some() && self.sites.contains(&report.site)
    }

    /// Adds the state of a group that turned out to be at the same site.
    pub fn absorb(&mut self, other: &GroupState) {
        for member in &other.members {
            match self.position(member.alert.fingerprint) {
                Ok(at) if self.members[at].alert.time_ms < member.alert.time_ms => self.members[at] = *member,
                Ok(_) => {}
                Err(at) => self.members.insert(at, *member),
            }
        }
        self.add_subjects(&other.details.subjects);
        self.arrivals.absorb(&other.arrivals);
        self.omitted = self.omitted.max(other.omitted);
        self.latest_ms = self.latest_ms.max(other.latest_ms);
        self.resolved_at = self.resolved_at.max(other.resolved_at);
    }

    /// Forgets the firing alerts that a complete notification does not name. A sender stops reporting a silenced alert,
    /// so after a user has marked the group as done, they would keep it open forever.
    pub fn forget_unreported(&mut self, report: &AlertGroup) {
        if !omits_firing(report) {
            self.members.retain(|member| !member.alert.is_firing || names(report, member));
            self.omitted = None;
        }
    }

    /// Replaces times that are still in the future with the time at which they arrived, if the notification has a
    /// later, plausible time for the same alert. Otherwise all notifications until then would count as outdated.
    /// Alertmanager reports such a time for an alert that was added with only an end time. `now` is the log age.
    pub fn correct_future_times(&mut self, report: &AlertGroup, now: u64, now_ms: u64) {
        for alert in &report.members {
            let Ok(at) = self.position(alert.fingerprint) else { continue };
            let known = &mut self.members[at];
            let arrived_ms = now_ms.saturating_sub(now.saturating_sub(known.changed_at));
            if known.alert.time_ms > now_ms && (arrived_ms..=now_ms).contains(&alert.time_ms) {
                known.alert.time_ms = arrived_ms;
                self.latest_ms = self.latest_ms.min(arrived_ms);
                if let Some(omitted) = &mut self.omitted {
                    omitted.time_ms = omitted.time_ms.min(arrived_ms);
                }
            }
        }
    }

    /// Records the times in a notification that is not posted.
    pub fn advance(&mut self, report: &AlertGroup, env: &Env) {
        for alert in &report.members {
            if let Ok(at) = self.position(alert.fingerprint) {
                self.members[at].advance(*alert, env.clock.age_ms);
            }
        }
        self.record_arrival(report, env);
    }

    fn record_arrival(&mut self, report: &AlertGroup, env: &Env) {
        if env.level < FeatureLevel::ORDERED_SILENCES {
            return;
        }
        let firing = self.members.iter().filter(|member| member.alert.is_firing);
        self.arrivals.record(report, firing.map(|member| member.alert.fingerprint), env.clock.time_ms);
        let may_be_new = self.ended_until(report, env.clock.age_ms) == 0;
        let is_doubted = |fingerprint: &u64| {
            self.arrivals.doubted.contains(fingerprint)
                || (may_be_new && listed(report, *fingerprint).is_some_and(|alert| alert.is_firing))
        };
        self.arrivals.doubted = self.details.unreported.iter().copied().filter(is_doubted).collect();
    }

    /// Makes the unreported members fire again that may have returned. This keeps a group open that would otherwise resolve.
    fn revive_doubted(&mut self, now: u64) {
        let doubted = std::mem::take(&mut self.arrivals.doubted);
        for fingerprint in self.details.unreported.extract_if(.., |it| doubted.contains(it)).collect::<Vec<_>>() {
            let Ok(at) = self.position(fingerprint) else { continue };
            let time_ms = self.members[at].alert.time_ms.saturating_add(1);
            self.members[at] = Member { alert: GroupMember { fingerprint, is_firing: true, time_ms }, changed_at: now };
        }
    }

    fn add_subjects(&mut self, subjects: &[u64]) {
        let known = &mut self.details.subjects;
        known.retain(|subject| !subjects.contains(subject));
        known.splice(..0, subjects.iter().copied());
        known.truncate(2 * limits::REPORT_SUBJECTS_MAX);
    }

    /// Merges a notification that arrives now.
    pub fn merge(&mut self, report: &AlertGroup, env: &Env) -> Merged {
        let (now, level) = (env.clock.age_ms, env.level);
        if level < FeatureLevel::ALERTING {
            return self.merge_except(report, &[], now);
        }
        let is_merged_whole = level >= FeatureLevel::WHOLE_NOTIFICATIONS;
        let is_refire = is_merged_whole && self.accept_refire(report, now);
        let was_firing: Vec<_> =
            self.members.iter().map(|member| member.alert).filter(|alert| alert.is_firing).collect();
        let (was_complete, was_resolved) = (self.omitted.is_none(), !self.is_firing());
        // A delayed copy must not bring back a member that a newer notification has left out.
        let is_delayed = self.lacks_newer(report, now) || self.ended_until(report, now) > 0;
        // Nor does the end of an earlier occurrence say anything about such a member.
        let is_earlier = |alert: &GroupMember| {
            self.position(alert.fingerprint)
                .is_ok_and(|at| (1..self.members[at].alert.time_ms).contains(&alert.time_ms))
        };
        // No notification has named a later occurrence yet, so it is news even if this one is delayed.
        let is_later = |alert: &GroupMember| {
            let known_ms = self.position(alert.fingerprint).map(|at| self.members[at].alert.time_ms);
            level >= FeatureLevel::ORDERED_SILENCES && known_ms.is_ok_and(|it| is_later_occurrence(alert.time_ms, it))
        };
        let is_ignored = |alert: &GroupMember| {
            self.details.unreported.contains(&alert.fingerprint)
                && if alert.is_firing { is_delayed && !is_later(alert) } else { is_earlier(alert) }
        };
        let ignored: Vec<u64> =
            report.members.iter().filter(|alert| is_ignored(alert)).map(|alert| alert.fingerprint).collect();
        let mut merged = self.merge_except(report, &ignored, now);
        merged.may_be_older =
            level >= FeatureLevel::ORDERED_SILENCES && !self.arrivals.are_older_than(report, env.clock.time_ms);

        // The end of an unreported member is news, although it had stopped counting as firing.
        let mut ends = report.members.iter().filter(|it| !it.is_firing && !ignored.contains(&it.fingerprint));
        merged.has_news |= ends.any(|it| self.details.unreported.contains(&it.fingerprint));
        let is_new_incident = was_resolved && self.is_firing();
        let is_named = |fingerprint: &u64| listed(report, *fingerprint).is_some() && !ignored.contains(fingerprint);
        let mut unreported = std::mem::take(&mut self.details.unreported);
        unreported.retain(|it| {
            !is_new_incident && !is_named(it) && self.position(*it).is_ok_and(|at| !self.members[at].alert.is_firing)
        });
        // A copy has no news, and may be older than the notification that has last named a member.
        if merged.has_news && !merged.is_contradicted && !merged.may_be_older && !omits_firing(report) {
            self.arrivals.doubted.clear();
            let is_older =
                |member: &&mut Member| member.alert.is_firing && (1..report.time_ms).contains(&member.alert.time_ms);
            for member in self.members.iter_mut().filter(is_older).filter(|member| !names(report, member)) {
                // With an end before its start, the member fires again as soon as a notification names it.
                (member.alert.is_firing, member.alert.time_ms, member.changed_at) =
                    (false, member.alert.time_ms - 1, now);
                unreported.push(member.alert.fingerprint);
            }
        }
        let has_restarted = |old: &GroupMember| {
            let new = self.position(old.fingerprint).map(|at| self.members[at].alert);
            new.is_ok_and(|new| new.is_firing && old.time_ms > 0 && is_later_occurrence(new.time_ms, old.time_ms))
        };
        merged.starts_incident = merged.has_new_alert
            && was_complete
            && !was_resolved
            && !is_refire
            && was_firing.iter().all(|old| unreported.contains(&old.fingerprint) || has_restarted(old));
        self.details.unreported = if merged.starts_incident { Vec::new() } else { unreported };
        // The new alert's message shows the ignored members as firing, so a copy of it must not find them to be news.
        if is_merged_whole && (is_new_incident || merged.starts_incident) {
            for alert in report.members.iter().filter(|alert| alert.is_firing && ignored.contains(&alert.fingerprint)) {
                self.merge_member(*alert, now, &mut merged);
            }
        }
        if !was_resolved && !self.is_firing() {
            self.revive_doubted(now);
        }
        self.record_arrival(report, env);
        self.add_subjects(&report.subjects);
        // A resolution can overtake all firing notifications of its incident.
        let resolved_at = self.resolved_at.filter(|_| !merged.has_news);
        self.resolved_at = if self.is_firing() { None } else { resolved_at.or(Some(now)) };
        merged
    }

    /// Returns whether an alert fires again with its old start time, too long after its end for a delayed copy. The
    /// notification is then believed for all of its alerts, so the ends that it contradicts are forgotten.
    fn accept_refire(&mut self, report: &AlertGroup, now: u64) -> bool {
        let is_contradicted =
            |member: &Member| listed(report, member.alert.fingerprint).is_some_and(|alert| member.has_ended(alert));
        let is_refire = self.members.iter().any(|member| is_contradicted(member) && !is_recent(member.changed_at, now));
        self.members.retain(|member| !is_refire || !is_contradicted(member));
        is_refire
    }

    fn merge_except(&mut self, report: &AlertGroup, ignored: &[u64], now: u64) -> Merged {
        let mut merged = Merged::default();
        let superseded_until = self.superseded_until(report, now);
        let is_superseded = |time_ms: u64| (1..=superseded_until).contains(&time_ms);
        merged.is_contradicted = superseded_until > 0;
        let is_current = |alert: &&GroupMember| !alert.is_firing || !is_superseded(alert.time_ms);
        for alert in report.members.iter().filter(is_current).filter(|alert| !ignored.contains(&alert.fingerprint)) {
            self.merge_member(*alert, now, &mut merged);
        }
        let is_status_complete = self.omitted.is_some_and(|omitted| omitted.is_status_complete);
        if !report.is_firing && report.firing == 0 && (report.truncated == 0 || is_status_complete) {
            self.resolve_omitted(report, now, &mut merged);
        } else if omits_firing(report) && !is_superseded(report.time_ms) {
            self.add_omitted(report, now, &mut merged);
        } else if !omits_firing(report) && total(report) > report.members.len() as u64 {
            // The notification names all of its firing alerts, but not all of the resolved ones.
            self.resolve_unnamed(report, now, &mut merged);
        }
        merged.is_contradicted |= self.lacks_newer(report, now);
        self.latest_ms = self.latest_ms.max(report.time_ms);
        if !self.sites.contains(&report.site) {
            self.sites.insert(0, report.site);
            self.sites.truncate(limits::GROUP_SITES_MAX);
        }
        self.shrink(report);
        self.resolved_at = if self.is_firing() { None } else { self.resolved_at.or(Some(now)) };
        merged
    }

    /// Returns whether a complete notification lacks an alert that has just started, and was therefore written before that.
    fn lacks_newer(&self, report: &AlertGroup, now: u64) -> bool {
        let is_newer = |member: &Member| member.alert.time_ms > report.time_ms && is_recent(member.changed_at, now);
        !omits_firing(report)
            && self.members.iter().any(|member| member.alert.is_firing && is_newer(member) && !names(report, member))
    }

    /// Returns the time up to which a newer notification has replaced the firing alerts of a delayed one, or 0.
    ///
    /// In a large group, the delayed notification can name alerts whose resolution the newer one only counted. They
    /// would fire forever. If they do still fire, the newer one has named them or has set `omitted`.
    fn superseded_until(&self, report: &AlertGroup, now: u64) -> u64 {
        if self.members.len() < limits::REPORT_MEMBERS_MAX { 0 } else { self.ended_until(report, now) }
    }

    /// Returns the latest end among the alerts that the notification names as firing although they have just ended, or 0.
    fn ended_until(&self, report: &AlertGroup, now: u64) -> u64 {
        let ends = report.members.iter().filter_map(|alert| {
            let known = self.members[self.position(alert.fingerprint).ok()?];
            (known.has_ended(alert) && is_recent(known.changed_at, now)).then_some(known.alert.time_ms)
        });
        ends.max().unwrap_or(0)
    }

    fn merge_member(&mut self, alert: GroupMember, now: u64, merged: &mut Merged) {
        let new = Member { alert, changed_at: now };
        let known = match self.position(alert.fingerprint) {
            Ok(at) => &mut self.members[at],
            Err(at) => {
                merged.has_news = true;
                merged.has_new_alert |= alert.is_firing;
                return self.members.insert(at, new);
            }
        };
        let (time_ms, known_ms) = (alert.time_ms, known.alert.time_ms);
        let is_change = if alert.is_firing == known.alert.is_firing {
            known.advance(alert, now);
            // The notifications in between were lost or are delayed.
            is_later_occurrence(time_ms, known_ms)
        } else {
            let is_current = match alert.is_firing {
                _ if time_ms == 0 => true,
                true => time_ms > known_ms || !is_recent(known.changed_at, now),
                false => time_ms >= known_ms,
            };
            merged.is_contradicted |= !is_current;
            is_current
        };
        if is_change {
            *known = new;
            merged.has_news = true;
            merged.has_new_alert |= alert.is_firing;
        }
    }

    fn add_omitted(&mut self, report: &AlertGroup, now: u64, merged: &mut Merged) {
        let is_just_resolved = self.resolved_at.is_some_and(|at| is_recent(at, now));
        if is_just_resolved && !merged.has_new_alert && (1..=self.latest_ms).contains(&report.time_ms) {
            merged.is_contradicted = true;
            return;
        }
        let is_status_complete = report.truncated > 0 && report.is_firing && report.firing == 0;
        let new = Omitted { time_ms: report.time_ms, total: total(report), is_status_complete };
        let old = self.omitted.unwrap_or(new);
        merged.has_news |= self.omitted.is_none() || new > old;
        merged.has_new_alert |= self.resolved_at.is_some() || (new > old && new.total > old.total);
        self.omitted =
            Some(Omitted { is_status_complete: is_status_complete || old.is_status_complete, ..old.max(new) });
    }

    /// Handles a notification that its whole group is resolved. Normally it resolves only the alerts that it names. If
    /// it or an earlier one was incomplete, it also resolves the others, provided that it is the newer one.
    fn resolve_omitted(&mut self, report: &AlertGroup, now: u64, merged: &mut Merged) {
        let covers_all = match self.omitted {
            None => total(report) > report.members.len() as u64,
            Some(_) if report.time_ms == 0 => true,
            Some(omitted) if report.time_ms == omitted.time_ms => total(report) >= omitted.total,
            Some(omitted) => report.time_ms > omitted.time_ms && (merged.has_news || report.time_ms > self.latest_ms),
        };
        if !covers_all {
            merged.is_contradicted |= self.omitted.is_some();
            return;
        }
        merged.has_news |= self.omitted.take().is_some();
        self.resolve_unnamed(report, now, merged);
    }

    /// Resolves the members that a notification would name as firing if they still were.
    fn resolve_unnamed(&mut self, report: &AlertGroup, now: u64, merged: &mut Merged) {
        for member in &mut self.members {
            if member.alert.is_firing && member.alert.time_ms <= report.time_ms && !names(report, member) {
                (member.alert.is_firing, member.alert.time_ms, member.changed_at) = (false, report.time_ms, now);
                merged.has_news = true;
            }
        }
    }

    /// Drops the surplus members: resolved ones first, and those that have not changed for the longest time.
    fn shrink(&mut self, report: &AlertGroup) {
        if self.members.len() <= limits::GROUP_MEMBERS_MAX {
            return;
        }
        self.members.sort_by_key(|member| {
            std::cmp::Reverse((names(report, member), member.alert.is_firing, member.changed_at))
        });
        if self.members.drain(limits::GROUP_MEMBERS_MAX..).any(|member| member.alert.is_firing) {
            let dropped = Omitted { time_ms: self.latest_ms, total: total(report), is_status_complete: false };
            self.omitted = self.omitted.max(Some(dropped));
        }
        self.members.sort_by_key(|member| member.alert.fingerprint);
    }
}

fn is_recent(at: u64, now: u64) -> bool {
    now.saturating_sub(at) < REORDER_WINDOW.as_ms()
}

fn is_later_occurrence(time_ms: u64, known_ms: u64) -> bool {
    time_ms > known_ms.saturating_add(ALERT_TIME_TOLERANCE.as_ms())
}

fn names(report: &AlertGroup, member: &Member) -> bool {
    listed(report, member.alert.fingerprint).is_some()
}

fn listed(report: &AlertGroup, fingerprint: u64) -> Option<&GroupMember> {
    report.members.get(report.members.binary_search_by_key(&fingerprint, |alert| alert.fingerprint).ok()?)
}

fn total(report: &AlertGroup) -> u64 {
    [report.firing, report.resolved, report.truncated].into_iter().map(u64::from).sum()
}

/// Returns whether alerts that the notification does not name may be firing.
fn omits_firing(report: &AlertGroup) -> bool {
    let listed = report.members.iter().filter(|alert| alert.is_firing).count();
    report.truncated > 0 || report.firing as usize > listed || (report.is_firing && listed == 0)
}

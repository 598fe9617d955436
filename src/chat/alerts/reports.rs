//! Decides what a webhook's report means: which site it is from, whether it is outdated, and whether the group fires.
//!
//! History is rebuilt from the log alone, so the logged notice must already have the right key and state. Admission
//! rewrites it according to the state that its server has applied. `apply` decides again, and if another command has
//! changed the result in between, it rejects the operation as busy and the proxy session submits it anew.

use super::Alerts;
use super::cluster_notice::{ClusterNotice, NoticeCause};
use super::group::{GroupState, Merged};
use super::table::{Alert, AlertId, Status};
use crate::chat::access::Access;
use crate::chat::actor::KeyId;
use crate::chat::env::{Env, Owner};
use crate::chat::messages::Messages;
use crate::chat::sessions::Session;
use crate::limits;
use crate::model::{AlertGroup, ErrorCode, FIRING_TAG, MARKED_DONE_TAG, Notice, RESOLVED_TAG, Slot};
use crate::types::{RoomId, SessionId};
use crate::util::text::truncate::shorten;

/// The effect of a notification on its group.
pub(in crate::chat) struct GroupUpdate {
    /// The hash of the group's key and the sender's credential.
    pub group: Slot,
    /// The alerts that the notification continues, with the one whose message it replaces first. Empty for a new site.
    pub linked: Vec<AlertId>,
    /// The alerts of the group's previous incident, if the notification starts a new one. `linked` is then empty.
    pub superseded: Vec<AlertId>,
    pub state: GroupState,
    pub merged: Merged,
    /// Whether a user has marked the group as done and nothing new fires.
    pub stays_done: bool,
    /// Whether the notification is about firing alerts, so that its text describes the open alert.
    pub describes_alert: bool,
    /// False if the group already has too many sites.
    pub fits: bool,
}

impl GroupUpdate {
    /// Returns whether the notification adds nothing to a newer one, or repeats a resolution.
    fn is_outdated(&self) -> bool {
        !self.merged.has_news && (self.merged.is_contradicted || !self.state.is_firing())
    }
}

/// Identifies a group among those of all senders.
fn group_slot(access: Access<'_>, session: &Session, group: u64) -> Slot {
    let sender = access.accounts.author_of_token(&session.key).map_or(session.key, |(author, _)| author);
    Slot::of(&hex::encode(sender.0), &group.to_string())
}

impl Alerts {
    /// Returns the id under which a group is logged. Below feature level 9, a report continues the alerts that its key has
    /// opened before a login, and is then rejected because they have another author. It gets a separate id instead, and
    /// keeps that id for as long as it has alerts.
    fn group_id(&self, access: Access<'_>, session: &Session, author: KeyId, room: RoomId, group: u64) -> u64 {
        let separate = group.wrapping_add(crc32c::crc32c(&author.0).into());
        let alerts = |group| self.table.in_group(room, group_slot(access, session, group)).map(|(_, alert)| alert);
        let is_foreign = |alert: &Alert| alert.author.is_some_and(|other| other != author);
        let is_blocked = !access.env.has_ownership() && alerts(group).any(is_foreign);
        if is_blocked || alerts(separate).next().is_some() { separate } else { group }
    }

    fn plan(
        &self,
        access: Access<'_>,
        (session, author): (&Session, KeyId),
        room: RoomId,
        report: &AlertGroup,
    ) -> GroupUpdate {
        let group = group_slot(access, session, report.group);
        // A key changes its author when it logs in, and can then no longer replace its earlier messages.
        let is_own = |alert: &Alert| !access.env.has_ownership() || alert.author.is_none_or(|it| it == author);
        let sites = || self.table.in_group(room, group).filter(|(_, alert)| is_own(alert));
        let matching = |is_match: &dyn Fn(&GroupState) -> bool| {
            sites().filter(|(_, alert)| alert.group.as_ref().is_some_and(|(_, state)| is_match(state))).collect()
        };
        let mut linked: Vec<(AlertId, &Alert)> = matching(&|state| state.overlaps(report));
        if linked.iter().all(|(_, alert)| matches!(alert.status, Status::Resolved(_))) {
            let truncated: Vec<_> = matching(&|state| state.may_have_omitted(report));
            linked.extend(truncated.first().filter(|_| truncated.len() == 1));
        }
        linked.sort_by_key(|(_, alert)| (alert.status != Status::Open, matches!(alert.status, Status::Resolved(_))));

        let mut states = linked.iter().filter_map(|(_, alert)| alert.group.as_ref()).map(|(_, state)| &**state);
        let mut state = states.next().cloned().unwrap_or_default();
        states.for_each(|other| state.absorb(other));
        let was_done =
            linked.first().is_some_and(|(_, alert)| matches!(alert.status, Status::Done(_) | Status::Disputed));
        state.correct_future_times(report, access.env.clock.age_ms, access.env.clock.time_ms);
        let merged = state.merge(report, access.env);
        if was_done && merged.has_new_alert && !merged.may_be_older {
            state.forget_unreported(report);
        }
        let is_open = linked.first().is_some_and(|(_, alert)| alert.status == Status::Open);
        let ids: Vec<AlertId> = linked.into_iter().map(|(id, _)| id).collect();
        let fits = !ids.is_empty()
            || sites().filter(|(_, alert)| alert.state().is_some()).count() < limits::ALERTS_PER_GROUP_MAX;
        let (linked, superseded) =
            if is_open && merged.starts_incident { (Vec::new(), ids) } else { (ids, Vec::new()) };
        GroupUpdate {
            group,
            fits,
            linked,
            superseded,
            stays_done: was_done && !merged.has_new_alert && state.is_firing(),
            describes_alert: report.is_firing || report.truncated > 0,
            state,
            merged,
        }
    }

    /// Returns whether a notification may be posted with this key: it must replace its own site's message, if there is
    /// one, and never that of another site.
    fn is_usable_key(&self, env: &Env, user: &str, room: RoomId, key: &str, update: &GroupUpdate) -> bool {
        let own = update.linked.first().and_then(|id| self.table.get(*id)).filter(|alert| alert.user == user);
        if let Some(alert) = own {
            return alert.key == key;
        }
        let holder = self.table.in_slot(room, Slot::of(user, key)).filter(|id| !update.linked.contains(id));
        let is_expired = |at: u64| at + limits::CLOSED_ALERT_KEY_HOLD.as_ms() <= env.clock.age_ms;
        !key.is_empty()
            && holder.and_then(|id| self.table.get(id)).is_none_or(|alert| alert.closed_at().is_some_and(is_expired))
    }

    /// Rewrites a group's notice at admission, so that it has its site's key and shows the state of the merged group.
    pub(crate) fn restate(
        &self,
        access: Access<'_>,
        messages: &Messages,
        id: SessionId,
        room: RoomId,
        report: &mut AlertGroup,
        notice: &mut Notice<'_>,
    ) {
        let Ok((session, author)) = access.author_in(id) else { return };
        report.group = self.group_id(access, session, author.id, room, report.group);
        let update = self.plan(access, (session, author.id), room, report);
        let previous = update.linked.first().and_then(|id| self.table.get(*id));
        let base = &notice.key[..notice.key.floor_char_boundary(limits::NOTICE_KEY_BYTES_MAX - 17)];
        let unique = |n: u64| format!("{base}~{n:x}");
        // The table protects only the keys of the alerts in it. The group's plain key may belong to a firing message of
        // another site that is not, so a resolution without its alert never takes it, and nor does an untracked alert.
        // Once an alert has been displaced, no new site does, because its recovery would show that alert as resolved.
        let is_tracked = update.state.is_firing()
            && update.fits
            && self.table.has_share(author.owner)
            && self.table.displaced.count == 0
            && (!access.env.recalls()
                || messages.versions().knows_key(
                    room,
                    &session.name,
                    author.id,
                    &notice.key,
                    access.env.clock.lamport,
                ));
        let site = report.members.first().map_or(0, |alert| alert.fingerprint) ^ report.group;
        let keys = is_tracked
            .then(|| notice.key.to_string())
            .into_iter()
            .chain([site, access.env.clock.lamport.0].map(unique));
        let keys = keys.map(|key| self.qualified_key(access, messages, id, room, &key).unwrap_or(key));
        let mut keys = previous.map(|alert| alert.key.clone()).into_iter().chain(keys);
        if let Some(key) = keys.find(|key| self.is_usable_key(access.env, &session.name.shown, room, key, &update)) {
            drop(keys);
            notice.key = key.into();
        }

        let is_firing = update.state.is_firing();
        if is_firing != notice.is_firing() {
            let (old, new) = if is_firing { ("RESOLVED: ", "FIRING: ") } else { ("FIRING: ", "RESOLVED: ") };
            let title = notice.title.strip_prefix(old).map(|rest| format!("{new}{rest}"));
            match previous.filter(|alert| is_firing && !alert.title.is_empty()) {
                Some(alert) => {
                    let text = format!("{}\n{STILL_FIRING}\nResolved: {}", alert.text, notice.text);
                    (notice.title, notice.text, notice.priority) =
                        (alert.title.clone().into(), text.into(), alert.priority);
                }
                None => notice.title = title.unwrap_or_else(|| format!("{new}{}", notice.title)).into(),
            }
            notice.title = shorten(&notice.title, limits::NOTICE_LINE_BYTES_MAX).into();
        }
        if !is_firing {
            notice.priority = notice.priority.min(Notice::DEFAULT_PRIORITY);
        }
        // The note qualifies a resolution, so there it comes first.
        if let count @ 1.. = update.state.unreported_count() {
            let alerts = if count == 1 { "1 more alert is".to_string() } else { format!("{count} more alerts are") };
            let note = format!("{alerts} no longer reported: silenced, inhibited, or ended without a notification.");
            notice.text =
                if is_firing { format!("{}\n{note}", notice.text) } else { format!("{note}\n{}", notice.text) }.into();
        }
        let is_state = |tag: &str| {
            [FIRING_TAG, RESOLVED_TAG, MARKED_DONE_TAG].iter().any(|state| tag.trim().eq_ignore_ascii_case(state))
        };
        let tags = [if is_firing { FIRING_TAG } else { RESOLVED_TAG }].into_iter();
        let tags = tags.chain(update.stays_done.then_some(MARKED_DONE_TAG));
        let tags: Vec<&str> =
            tags.chain(notice.tags.split(',').filter(|tag| !tag.is_empty() && !is_state(tag))).collect();
        notice.tags = shorten(&tags.join(","), limits::NOTICE_LINE_BYTES_MAX).into();
        let space = limits::REPORT_NOTICE_BYTES_MAX - (notice.len() - notice.text.len());
        notice.text = shorten(&notice.text, space).into();
    }

    /// Decides on a group's notice when it is applied. Returns `None` if it is outdated and must not be posted.
    ///
    /// # Errors
    /// [`ErrorCode::Busy`] if the notice was rewritten for a different state.
    pub(in crate::chat) fn accept_group(
        &mut self,
        access: Access<'_>,
        id: SessionId,
        room: RoomId,
        report: &AlertGroup,
        notice: &Notice<'_>,
    ) -> Result<Option<GroupUpdate>, ErrorCode> {
        let session = access.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
        let update = self.plan(access, (session, access.authorship(id).id), room, report);
        if update.is_outdated() {
            self.track_refire(access.env, &update, notice);
            for id in update.linked {
                if let Some(state) = self.table.group_mut(id) {
                    state.advance(report, access.env);
                }
            }
            return Ok(None);
        }
        let is_current = notice.is_firing() == update.state.is_firing()
            && notice.has_tag(MARKED_DONE_TAG) == update.stays_done
            && self.is_usable_key(access.env, &session.name.shown, room, &notice.key, &update);
        if is_current { Ok(Some(update)) } else { Err(ErrorCode::Busy) }
    }

    /// Closes the alerts of a group's previous incident. Clients would show a new version of their message as the same
    /// alert, with its assignee, so the new incident has another key, and the leader closes the old message.
    pub(super) fn supersede(&mut self, env: &Env, ids: &[AlertId]) {
        for &id in ids {
            if let Some(alert) = self.table.remove(id) {
                self.store_superseded(env, id, alert);
            }
        }
    }

    /// Closes an alert that was removed from the table, and keeps it there until the leader has closed its message.
    pub(super) fn store_superseded(&mut self, env: &Env, id: AlertId, mut alert: Alert) {
        if alert.state().is_some() {
            (alert.status, alert.group, alert.details.is_superseded) = (Status::Resolved(env.clock.age_ms), None, true);
            self.store(env, id, alert);
        }
    }

    pub(super) fn superseded_notices(&self) -> impl Iterator<Item = ClusterNotice> {
        self.table.superseded().filter_map(|id @ (room, first)| {
            let alert = self.table.get(id)?;
            let subject = alert.title.trim_prefix("FIRING: ");
            let (status, text) =
                if alert.details.is_merged { ("MERGED", MERGED) } else { ("NO LONGER REPORTED", SUPERSEDED) };
            Some(ClusterNotice {
                room,
                cause: NoticeCause::Superseded(first),
                user: alert.user.clone(),
                key: alert.key.clone(),
                title: shorten(&format!("{status}: {subject}"), limits::NOTICE_LINE_BYTES_MAX),
                text: text.to_string(),
                is_firing: false,
            })
        })
    }

    /// Removes a superseded alert whose message is closed now, and returns its author and owner. Returns `None` if that has
    /// happened, or the alert has changed since the proposal.
    pub(super) fn remove_superseded(&mut self, id: AlertId) -> Option<(KeyId, Owner)> {
        self.table.get(id).filter(|alert| alert.details.is_superseded)?;
        self.table.remove(id).map(|alert| (alert.author.unwrap_or_default(), alert.owner))
    }

    /// Makes space for a group's new site by forgetting the one that was closed first.
    pub(super) fn limit_sites(&mut self, room: RoomId, group: Slot) {
        if self.table.in_group(room, group).count() > limits::ALERTS_PER_GROUP_MAX {
            let closed = self.table.in_group(room, group).filter_map(|(id, alert)| Some((alert.closed_at()?, id)));
            if let Some((_, id)) = closed.min() {
                self.table.remove(id);
            }
        }
    }

    /// Records the version of a notice. Returns false if a higher version of its key was posted before.
    pub(in crate::chat) fn accept_version(
        &mut self,
        env: &Env,
        (user, owner): (&str, Owner),
        room: RoomId,
        key: &str,
        version: u64,
    ) -> bool {
        let slot = (room, Slot::of(user, key));
        let is_current = key.is_empty() || self.table.key_versions.get(&slot).is_none_or(|latest| version >= *latest);
        if is_current && !key.is_empty() {
            let entry = env.entry(owner, version);
            self.table.key_versions.insert_evicting(slot, entry, limits::evicting(limits::KEY_VERSIONS_MAX));
        }
        is_current
    }
}

const SUPERSEDED: &str =
    "It was silenced or inhibited, or ended without a notification. A newer alert of its group is open.";

const MERGED: &str = "Another message of its group now shows these alerts.";

const STILL_FIRING: &str = "Not all alerts of this group have been reported as resolved.";

//! Applies the commands of servers and the leader, and the changes that concern the whole cluster.

use super::State;
use crate::chat::alerts::steps::Escalation;
use crate::chat::applied::{EventLocations, Reply};
use crate::chat::cluster::time_resets::is_in_future;
use crate::chat::command::{LeaderCommand, ServerCommand};
use crate::chat::delivery::DeliveryCommand;
use crate::chat::env::Stamp;
use crate::chat::files::LeaderFileCommand;
use crate::chat::homes::Requester;
use crate::config::Setting;
use crate::model::{ErrorCode, OperationHeader};
use crate::types::{AccountId, FeatureLevel, LogIndex};

impl State {
    pub(super) fn server_command(&mut self, command: &ServerCommand) -> Reply {
        match command {
            ServerCommand::Files(command) => self.files.server_command(&self.env, command),
            ServerCommand::Delivery(command) if self.env.level < command.level() => {}
            ServerCommand::Delivery(DeliveryCommand::ProblemsReported(until)) => {
                self.alerts.mark_problems_reported(*until)
            }
            ServerCommand::Delivery(command) => {
                for alert in self.destinations.server_command(page_inputs!(self), command) {
                    self.alerts.end_miss(&self.env, alert);
                }
            }
            ServerCommand::Homes(command) => {
                let aborted = self.homes.server_command(access!(self), command);
                return self.reject_aborted(aborted);
            }
            ServerCommand::Skip { head, code } => return self.skip_operation(head, *code),
            ServerCommand::Touch { sessions, .. } => {
                for session in sessions {
                    self.sessions.touch(&self.env, &self.accounts, *session);
                    self.sessions.shrink(*session);
                    if let Some(session) = self.sessions.get(*session).filter(|_| self.env.level >= FeatureLevel::AGING)
                        && !(self.env.has_ownership() && self.accounts.bot(&session.key).is_some())
                    {
                        self.accounts.mark_used(&session.key, self.env.clock.time_ms);
                    }
                }
            }
            ServerCommand::TokenRejected(key) => self.accounts.record_rejection(&self.env, *key),
            ServerCommand::BackedUp { index } => self.cluster.record_backup(&self.env, *index),
            ServerCommand::BackupResult(result) => self.cluster.record_backup_result(&self.env, result),
            ServerCommand::Seen { marks } | ServerCommand::SeenInTimeline { marks } => {
                let skips_replies = matches!(command, ServerCommand::SeenInTimeline { .. });
                marks.iter().for_each(|marker| self.unread.mark_read(access!(self), *marker, skips_replies));
            }
        }
        Reply::None
    }

    pub(super) fn leader_command(
        &mut self,
        stamp: &Stamp,
        command: &LeaderCommand<'_>,
        events: &mut EventLocations,
    ) -> Reply {
        match command {
            LeaderCommand::Release { session, user } => {
                self.sessions.release_idle(&self.env, &mut self.rooms, *session, user, events)
            }
            LeaderCommand::Files(command) => {
                self.files.leader_command(&self.env, command);
                if let LeaderFileCommand::Limits(_) = command {
                    self.enforce_recorded();
                }
            }
            LeaderCommand::Homes(command) => {
                let aborted = self.homes.leader_command(access!(self), *command);
                return self.reject_aborted(aborted);
            }
            LeaderCommand::Expire { session } => {
                if self.sessions.expire(&self.env, *session) {
                    self.files.remove_uploads_of(*session);
                }
            }
            LeaderCommand::ForgetKeys => self.messages.expire_keys(&self.env),
            LeaderCommand::Settings(settings) => {
                self.env.settings = *settings;
                self.enforce_recorded();
            }
            LeaderCommand::RecordSettings(settings) => {
                self.env.record_missing(settings);
                self.enforce_recorded();
            }
            LeaderCommand::Trim { index: until } => self.trim(*until),
            LeaderCommand::Retention(_) if self.env.level < FeatureLevel::TIMED_RETENTION => {}
            LeaderCommand::Retention(command) => self.cluster.apply_retention(&self.env, *command),
            LeaderCommand::Raise { level } => self.raise_level(*level),
            LeaderCommand::AuditMembers { entry, members, .. } => {
                if self.cluster.audit_members(&self.env, *entry, members) {
                    self.append_audit_entry(events);
                }
            }
            LeaderCommand::Admit { auth } => {
                self.env.auth = *auth;
                self.enforce_recorded();
            }
            LeaderCommand::Quote(quote) => return self.dispatch(stamp, &quote.0, events),
            LeaderCommand::Remind { room, seq, user, text } => {
                if self.messages.remind(access!(self), room.at(*seq), user, text) {
                    self.rooms.append_message(*room, events);
                }
            }
            LeaderCommand::Escalate { room, alert, seq, user, text } => {
                let (user, text) = (user.to_string(), text.to_string());
                self.escalate(&Escalation { alert: (*room, *alert), seq: *seq, user, text }, events);
            }
            LeaderCommand::ReleaseAlert { room, alert, .. } => {
                if self.alerts.release_abandoned(&self.env, (*room, *alert)) {
                    self.rooms.announce(*room, events);
                }
            }
            LeaderCommand::EndTake { room, alert, end_ms } => {
                self.alerts.end_snooze(&self.env, (*room, *alert), *end_ms)
            }
            LeaderCommand::Notice(notice) => self.post_cluster_notice(stamp, notice, events),
            LeaderCommand::Restored { first_id, revokes_credentials, .. } => {
                self.restore(*first_id, *revokes_credentials, events)
            }
        }
        Reply::None
    }

    /// Makes an abort the result of its requester's command, which can then no longer commit.
    fn reject_aborted(&mut self, requester: Option<Requester>) -> Reply {
        match requester {
            // Released clients know this code, and report it as a reason to try again.
            Some(Requester::Operation(session, seq)) => {
                self.skip_operation(&OperationHeader { session, seq, ..OperationHeader::default() }, ErrorCode::Busy)
            }
            Some(Requester::Ticket(ticket)) => {
                let result = Err(ErrorCode::Aborted);
                self.accounts.record_result(ticket, result, self.env.clock.age_ms);
                Reply::Account { ticket, result }
            }
            None => Reply::None,
        }
    }

    /// Advances the trim point, at most to the entry before this one. The result is added to the digest, because there
    /// is no reply or event that would reveal a difference between replicas.
    fn trim(&mut self, until: LogIndex) {
        let until = until.min(self.env.applied.previous());
        for (latest, identity) in self.alerts.open_identities() {
            self.messages.renew_thread_span(&self.env, latest, identity, until);
        }
        self.env.trimmed = self.env.trimmed.max(until);
        self.digest.trimmed(self.env.trimmed);
        self.files.expire(&self.env);
        self.alerts.expire_texts(self.env.trimmed);
        self.unread.inbox().last_until(self.env.trimmed).for_each(|item| self.destinations.note_dropped(item));
    }

    /// Records a setting that an administrator has chosen. Choosing a retention also confirms it. Returns false if nothing
    /// has changed.
    pub(super) fn configure(&mut self, setting: Setting) -> bool {
        let confirms = matches!(setting, Setting::Retention(_)) && self.cluster.confirm_retention();
        let is_new = self.env.recorded.insert(setting);
        self.enforce_recorded();
        is_new || confirms
    }

    /// Makes the recorded settings override those from a leader's file, which the leader may have proposed before it
    /// applied a change.
    fn enforce_recorded(&mut self) {
        for setting in self.env.recorded.iter() {
            match setting {
                Setting::Auth(auth) => self.env.auth = auth,
                Setting::SessionExpiry(span) => self.env.settings.session_expiry_ms = span.as_ms(),
                Setting::Ordering(ordering) => self.homes.set_ordering(ordering),
                _ => self.files.set_limit(setting),
            }
        }
    }

    /// Sets the clock, and the later times that the state has taken from it, back to `to_ms`. Expiry times stay, because
    /// clients chose them. Returns false if the clock was not in the future.
    pub(super) fn reset_time(&mut self, to_ms: u64) -> Result<bool, ErrorCode> {
        if self.env.level < FeatureLevel::TIME_RESET {
            return Err(ErrorCode::NotYet);
        }
        if !is_in_future(self.env.clock.time_ms, to_ms) {
            return Ok(false);
        }
        self.cluster.record_time_reset(&self.env, to_ms);
        self.alerts.cap_times(to_ms);
        self.alerts.restart_rotations(&self.env, to_ms);
        self.accounts.clear_single_use_links();
        let times = self.accounts.times_mut().chain(self.messages.times_mut()).chain(self.destinations.times_mut());
        times
            .chain(self.homes.times_mut())
            .chain([&mut self.env.clock.time_ms])
            .for_each(|time_ms| *time_ms = to_ms.min(*time_ms));
        Ok(true)
    }

    fn raise_level(&mut self, level: FeatureLevel) {
        let was_hardened = self.env.is_hardened();
        if self.env.level < FeatureLevel::AGING && level >= FeatureLevel::AGING {
            self.alerts.record_sources(&self.env, &self.messages);
            self.messages.start_recalling(&self.rooms);
        }
        if self.env.level < FeatureLevel::TIMED_RETENTION
            && level >= FeatureLevel::TIMED_RETENTION
            && self.rooms.message_count() > 0
        {
            self.cluster.await_retention_confirmation();
        }
        if !self.env.has_paging() && level >= FeatureLevel::PAGING {
            self.alerts.start_paging(access!(self));
            self.alerts.review_assignees(access!(self), None);
            self.destinations.start_paging(&self.env);
        }
        if !self.env.tracks_unread() && level >= FeatureLevel::UNREAD {
            self.unread.start_tracking(access!(self), &self.messages);
        }
        let starts_alerting = !self.env.has_alerting() && level >= FeatureLevel::ALERTING;
        let starts_policies = !self.env.has_paging_policies() && level >= FeatureLevel::PAGING_POLICIES;
        self.env.level = self.env.level.max(level);
        if starts_policies {
            self.alerts.start_policies(access!(self));
        }
        if starts_alerting {
            // Informational alerts no longer escalate.
            self.alerts.reschedule_all(&self.env);
        }
        if self.env.is_hardened() && !was_hardened {
            // References by name get the id of the account or room that has the name now.
            self.rooms.harden();
            for key in self.accounts.all_keys().map(|(id, _)| *id).collect::<Vec<_>>() {
                self.restrict_key(key, None);
            }
            self.messages.harden(access!(self));

            self.sessions.harden(&self.env, &self.accounts, &mut self.rooms);
        }
    }

    fn restore(&mut self, first_id: u64, revokes: bool, events: &mut EventLocations) {
        self.raise_level(FeatureLevel::BACKUPS);
        self.env.restores.add(self.env.applied, first_id);
        self.cluster.forget_backups_and_boundaries();
        // A client's sequence numbers may be ahead of its restored session, which would then report a gap forever.
        self.close_sessions(|_| true, None);
        self.files.forget_holders();
        self.alerts.restart_rotations(&self.env, self.env.clock.time_ms);
        self.accounts.clear_single_use_links();
        if revokes {
            for id in self.accounts.all().map(|account| account.id).collect::<Vec<AccountId>>() {
                // Both fail only for an unknown account.
                let _ = self.accounts.set_password(id, &None);
                let _ = self.revoke_keys(id, None, events);
            }
            for code in self.accounts.invitations().map(|(code, _)| *code).collect::<Vec<_>>() {
                self.accounts.uninvite(&code);
            }
        }
        // The restored cluster may be a drill.
        if self.env.level >= FeatureLevel::DELIVERY {
            self.configure(Setting::DeliveryPaused(true));
            self.destinations.skip_pending(&self.env, revokes);
        }
        self.digest.restored(self.env.new_id(), revokes);
        self.append_audit_entry(events);
    }
}

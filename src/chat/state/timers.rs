//! The commands that the leader proposes when their time has come.

use super::State;
use crate::chat::alerts::steps::Escalation;
use crate::chat::command::{Command, LeaderCommand};
use crate::chat::files::LeaderFileCommand;
use crate::limits;

impl State {
    /// Returns up to `max` commands for the timeouts, expiries, reminders, escalations and notices that are due at `age_ms`, a
    /// timestamp on the log's monotonic clock. The same commands are returned until they have been applied, so the leader
    /// waits for them to be applied before calling this again.
    #[must_use]
    pub fn due(&self, age_ms: u64, max: usize) -> Vec<Command<'static>> {
        let release_ms = self.env.settings.name_release_ms;
        let expiry_ms = self.env.settings.session_expiry_ms;
        let releases = self
            .sessions
            .named_by_idle_time()
            .take_while(|(heard_ms, _)| heard_ms.saturating_add(release_ms) <= age_ms)
            .filter_map(|(_, id)| self.sessions.get(id))
            .map(|session| LeaderCommand::Release { session: session.id, user: session.name.shown.to_string().into() });
        let expiries = self
            .sessions
            .nameless_by_idle_time()
            .take_while(|(heard_ms, _)| heard_ms.saturating_add(expiry_ms) <= age_ms)
            .map(|(_, session)| LeaderCommand::Expire { session });
        let forget = self.messages.key_expiry_due(&self.env).filter(|due_ms| *due_ms <= age_ms);
        let reminders = self.messages.reminders().due(age_ms).map(|(room, seq, reminder)| LeaderCommand::Remind {
            room,
            seq,
            user: reminder.user.clone().into(),
            text: reminder.text.clone().into(),
        });
        let expires_files = self.files.next_due(&self.env).is_some_and(|due_ms| due_ms <= age_ms);
        // Repeating the settings changes nothing but the clock.
        let records_age = self.age_record_due().is_some_and(|due_ms| due_ms <= age_ms);
        let notices =
            self.alerts.due_notices(&self.env, age_ms).chain(self.destinations.due_notices(page_inputs!(self), age_ms));
        let escalations = self.alerts.due_escalations(access!(self), age_ms).map(
            |Escalation { alert: (room, alert), seq, user, text }| LeaderCommand::Escalate {
                room,
                alert,
                seq,
                user: user.into(),
                text: text.into(),
            },
        );
        let snoozes = self.alerts.table().snoozes().take_while(|(end_ms, _)| *end_ms <= age_ms);
        let identified =
            |command: Command<'static>| match command.quoted().and_then(|it| self.readmission().known_identity(it)) {
                Some(identity) => Command::Leader(LeaderCommand::Quote((command, identity).into())),
                None => command,
            };
        self.homes
            .due_aborts(age_ms)
            .map(LeaderCommand::Homes)
            .chain(releases)
            .chain(expiries)
            .chain(forget.map(|_| LeaderCommand::ForgetKeys))
            .chain(expires_files.then_some(LeaderCommand::Files(LeaderFileCommand::Expire)))
            .chain(reminders)
            .chain(escalations)
            .chain(snoozes.map(|(end_ms, (room, alert))| LeaderCommand::EndTake { room, alert, end_ms }))
            .chain(notices.map(|notice| LeaderCommand::Notice(notice.into())))
            .chain(self.alerts.due_releases().map(|((room, alert), seq)| LeaderCommand::ReleaseAlert {
                room,
                alert,
                seq,
            }))
            .chain(records_age.then_some(LeaderCommand::Settings(self.env.settings)))
            .take(max)
            .map(Command::Leader)
            .map(identified)
            .collect()
    }

    /// Returns the earliest time at which [`State::due`] will return a command, in milliseconds on the log's monotonic
    /// clock. Returns `None` if nothing is scheduled.
    #[must_use]
    pub fn next_due(&self) -> Option<u64> {
        let release = self.sessions.named_by_idle_time().next();
        let expiry = self.sessions.nameless_by_idle_time().next();
        [
            release.map(|(heard_ms, _)| heard_ms.saturating_add(self.env.settings.name_release_ms)),
            expiry.map(|(heard_ms, _)| heard_ms.saturating_add(self.env.settings.session_expiry_ms)),
            self.messages.key_expiry_due(&self.env),
            self.files.next_due(&self.env),
            self.messages.reminders().next().map(|(at_ms, ..)| at_ms),
            self.alerts.next_due(),
            self.destinations.next_due(),
            self.age_record_due(),
            self.homes.transactions().all().map(|transaction| transaction.deadline_ms).min(),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    /// Returns the log age at which the leader must write an entry for the sake of a pending timer. A new leader continues
    /// from the age of the last entry, so an idle cluster would otherwise lose the time since then.
    fn age_record_due(&self) -> Option<u64> {
        let interval = match self.alerts.table().escalations().next() {
            Some(_) => limits::ESCALATION_AGE_INTERVAL,
            None if self.destinations.next_due().is_some() => limits::ESCALATION_AGE_INTERVAL,
            None if self.alerts.monitors().timers().next().is_some() || self.messages.reminders().count() > 0 => {
                limits::TIMER_AGE_INTERVAL
            }
            None if self.alerts.table().has_takes() => limits::TIMER_AGE_INTERVAL,
            None if self.env.clock.age_ms < self.destinations.shared().leases_end_ms => limits::TIMER_AGE_INTERVAL,
            None => return None,
        };
        Some(self.env.clock.age_ms.saturating_add(interval.as_ms()))
    }
}

//! The chat's commands for escalation steps, the users on call, the rotation, the paging policy, job monitors, and reopening
//! an alert.

use super::super::input::NotificationCommand;
use super::requests::GatedCommand;
use super::{ChatModel, PendingRequest};
use crate::cli::commands::render::{
    self, MONITOR_HEADING, UPGRADE_NEEDED, columns, monitor_row, next_handover, policy_lines, rotation_lines, sanitize,
    sender_notes,
};
use crate::client::core::calls::{Query, Ticket};
use crate::client::core::notifications::NotificationQuery;
use crate::model::{
    AlertChange, AlertSettings, Amendment, Escalation, MonitorState, Operation, RoomChange, describe_steps,
    format_delay,
};
use crate::types::{FeatureLevel, RoomId, ServerId};

impl ChatModel {
    /// Requests the settings. A change also starts with that, because an older server rejects the query, but would close
    /// the connection each time that it receives an operation that it does not know.
    pub(super) fn query_alert_settings(&mut self, room: Option<RoomId>, command: NotificationCommand) {
        let query = NotificationQuery::AlertSettings { room, after: None };
        self.query(PendingRequest::AlertSettings(room, command), Query::Notifications(query));
    }

    /// Handles `/reopen WORDS`. Earlier releases ignored the argument, so the room's own name still means the room.
    pub(super) fn reopen_alert(&mut self, words: &str) {
        if self.rooms.current.is_some() && self.rooms.named(Some(words)) == self.rooms.current {
            return self.change_room(RoomChange::Archived(false));
        }
        let Some((message, _)) = self.find_target(words, None) else { return };
        let subject =
            message.item.what.notice().map(|notice| notice.title.to_string()).filter(|title| !title.is_empty());
        let subject = render::excerpt(&subject.unwrap_or_else(|| message.text().to_string()));
        let command = NotificationCommand::ReopenMessage(message.item.seq, subject);
        self.query_alert_settings(Some(message.item.room), command);
    }

    pub(super) fn on_alert_settings(&mut self, ticket: Ticket, settings: &AlertSettings) {
        let Some(PendingRequest::AlertSettings(room, command)) = self.requests.remove(ticket) else { return };
        if let NotificationCommand::Destinations(request) = command {
            return self.request_destinations(request);
        }
        let Some(room) = room else { return self.show_monitors(settings) };
        let Some(joined) = self.rooms.joined.get(&room) else { return self.report_no_room(None) };
        let name = sanitize(&joined.name);
        let (request, operation) = match command {
            NotificationCommand::Configure(change) => (
                PendingRequest::Configure(room, format!("you {} in {name}", sanitize(&change.text())), change.clone()),
                Operation::ConfigureAlerts { room, change: change.into() },
            ),
            NotificationCommand::ReopenMessage(seq, subject) => (
                PendingRequest::Confirm(format!("you reopened \"{subject}\"")),
                Operation::Amend { room, seq, amendment: Amendment::Reopened },
            ),
            command => return self.show_alert_settings(&name, &command, settings),
        };
        self.submit(request, operation);
    }

    /// Starts a command by asking which feature level the server supports.
    pub(super) fn check_level(&mut self, command: GatedCommand) {
        self.query(PendingRequest::CheckLevel(command), Query::Status);
    }

    /// Continues the command if the server can decode it. The server itself checks the level of the cluster.
    pub(super) fn on_level_known(&mut self, command: GatedCommand, server: ServerId, supports: FeatureLevel) {
        if supports < command.level() {
            return self.note(&format!("{server} cannot {}: {UPGRADE_NEEDED}", command.action()));
        }
        match command {
            GatedCommand::Configure(room, mut change) => {
                match &mut change {
                    AlertChange::MonitorCron { schedule, .. } if schedule.zone.is_empty() => {
                        schedule.zone = self.clock.schedule_zone().to_string()
                    }
                    AlertChange::Rotation(Some(plan)) => plan.zone = self.clock.schedule_zone().to_string(),
                    _ => {}
                }
                self.query_alert_settings(Some(room), NotificationCommand::Configure(change));
            }
            GatedCommand::Destinations(request) => self.request_destinations(request),
            GatedCommand::Snooze(action) => self.query_alerts(PendingRequest::AlertAction(action)),
        }
    }

    pub(super) fn on_configured(&mut self, room: RoomId, confirmation: &str, change: &AlertChange) {
        self.note(confirmation);
        if let Some(warning) = change.warning() {
            self.note(&format!("warning: {warning}"));
        }
        if matches!(change, AlertChange::Escalation { .. } | AlertChange::OnCall(_)) {
            self.query_alert_settings(Some(room), NotificationCommand::CheckDestinations);
        } else if change.changes_shifts() {
            self.query_alert_settings(Some(room), NotificationCommand::ShowRotation);
        }
    }

    fn show_alert_settings(&mut self, room: &str, command: &NotificationCommand, settings: &AlertSettings) {
        match command {
            NotificationCommand::CheckDestinations => {}
            NotificationCommand::CheckMonitors => {
                let paused = settings.monitors.iter().filter(|monitor| monitor.state == MonitorState::Paused);
                let names = sanitize(&Vec::from_iter(paused.map(|monitor| monitor.name.as_str())).join(", "));
                if !names.is_empty() {
                    self.note(&format!(
                        "these monitors of {room} remain paused: {names}; /monitor NAME resume resumes one"
                    ));
                }
                return;
            }
            NotificationCommand::ShowRotation => {
                rotation_lines(room, settings).iter().for_each(|line| self.note(line));
                if !settings.fresh {
                    self.note("no quorum; the rotation may be out of date");
                }
            }
            NotificationCommand::ShowPaging => {
                return match settings.paging {
                    Some(policy) => policy_lines(room, policy).iter().for_each(|line| self.note(line)),
                    None => self.note(&format!("cannot show the paging policy: {UPGRADE_NEEDED}")),
                };
            }
            NotificationCommand::ShowEscalation => {
                self.note(&describe_escalation(room, &settings.steps, settings.repeat_ms))
            }
            _ if settings.on_call.is_empty() => self.note(&format!("no one is on call in {room}")),
            _ => self.note(&format!("on call in {room}: {}", sanitize(&settings.on_call.join(", ")))),
        }
        if matches!(command, NotificationCommand::ShowOnCall | NotificationCommand::CheckDestinations) {
            next_handover(settings).iter().for_each(|line| self.note(line));
        }
        for warning in settings.warnings() {
            self.note(&format!("warning: {}", sanitize(&warning)));
        }
    }

    fn show_monitors(&mut self, settings: &AlertSettings) {
        if settings.monitors.is_empty() && settings.fresh {
            return self.note("no job monitors; /monitor NAME 24h creates one");
        }
        let rows = settings.monitors.iter().map(|monitor| monitor_row(monitor, &self.clock));
        let rows: Vec<_> = std::iter::once(MONITOR_HEADING.map(str::to_string)).chain(rows).collect();
        for line in columns(&rows).0 {
            self.print(format!("  {line}"));
        }
        sender_notes(&settings.monitors).for_each(|note| self.note(&note));
        if !settings.fresh {
            self.note("no quorum; the list of monitors may be out of date");
        }
    }
}

pub(super) fn describe_escalation(room: &str, steps: &[Escalation], repeat_ms: Option<u64>) -> String {
    let users = |step: &Escalation| sanitize(&step.users.join(", "));
    match (steps, repeat_ms) {
        ([], _) => format!("alerts in {room} do not escalate"),
        ([step], None) => {
            format!(
                "alerts in {room} escalate to {} if no one takes them for {}",
                users(step),
                format_delay(step.after_ms)
            )
        }
        _ => {
            let steps = describe_steps(steps.iter().map(|step| (step.after_ms, users(step))), repeat_ms);
            format!("untaken alerts in {room} escalate {steps}")
        }
    }
}

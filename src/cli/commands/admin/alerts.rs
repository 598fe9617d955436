//! Runs `syncnetctl alert`, `monitor` and `oncall`.

use std::time::Duration;

use serde::Serialize;
use serde_json::json;

use crate::chat::admission::check_alert_change;
use crate::cli::args::alerts::{AlertAction, AlertCommand};
use crate::cli::args::ping::Timing;
use crate::cli::commands::connection::{self, Failure, Requester};
use crate::cli::commands::json::to_json;
use crate::cli::commands::listing::{self, OUT_OF_DATE};
use crate::cli::commands::render::{
    MONITOR_HEADING, UPGRADE_NEEDED, alert_state_until, alert_subject, columns, monitor_row, next_handover,
    policy_lines, rotation_lines, sanitize, sender_notes, take_end,
};
use crate::cli::commands::time::{LocalClock, now_ms};
use crate::cli::commands::{
    EXIT_NO_QUORUM, EXIT_OK, EXIT_REJECTED, EXIT_USAGE, accounts, describe_empty_cluster_room, print_error,
    print_lines, rejection_code, report,
};
use crate::client::core::calls::{Event, Options, Query};
use crate::client::core::notifications::{NotificationEvent, NotificationQuery};
use crate::model::{
    AlertChange, AlertSettings, Amendment, CronSchedule, ErrorCode, HandledAlert, MonitorChange, OpenAlert, Operation,
    Outcome, RoomInfo, format_period,
};
use crate::tls::trust::TlsConnector;
use crate::types::{FeatureLevel, RoomId};

/// Runs the command, and returns its exit code. The timeout applies to each request.
pub(crate) fn run(options: Options, trust: TlsConnector, command: AlertCommand, timeout: Duration) -> u8 {
    command.hints.iter().for_each(|hint| print_error(hint));
    let result = AlertClient::start(options, trust, &command, timeout).and_then(|mut client| {
        let lines = client.run(command.action);
        client.requester.close();
        Ok((lines?, client.is_fresh))
    });
    let (lines, is_fresh) = match result {
        Ok(result) => result,
        Err(failure) => return report(failure),
    };
    let code = print_lines(&lines).map_or_else(|stop| stop.code(), |()| EXIT_OK);
    if is_fresh { code } else { report((EXIT_NO_QUORUM, OUT_OF_DATE.to_string())) }
}

fn no_quorum() -> Failure {
    (EXIT_NO_QUORUM, "no reachable server has a quorum".to_string())
}

struct AlertClient {
    requester: Requester,
    timeout: Duration,
    room: Option<RoomInfo>,
    json: bool,
    /// False once a response came from a server without a quorum.
    is_fresh: bool,
}

impl AlertClient {
    fn start(
        options: Options,
        trust: TlsConnector,
        command: &AlertCommand,
        timeout: Duration,
    ) -> Result<Self, Failure> {
        if connection::uses_token() {
            accounts::check_token(&options, &trust, Some(timeout))?;
        }
        let name = command.room.clone().map(|name| listing::resolve_room(&options, &trust, name, Some(timeout)));
        let (name, mut requester) = (name.transpose()?, Requester::start(options, trust, Some(timeout))?);
        let room = name.map(|name| {
            let code = if matches!(command.action, AlertAction::ListAlerts) { EXIT_OK } else { EXIT_REJECTED };
            let missing = describe_empty_cluster_room(&name).map(|text| (code, text.to_string()));
            listing::find_room_or(&mut requester, &name, missing)?.0.ok_or_else(no_quorum)
        });
        Ok(AlertClient { room: room.transpose()?, requester, timeout, json: command.json, is_fresh: true })
    }

    /// Returns the lines to print.
    fn run(&mut self, action: AlertAction) -> Result<Vec<String>, Failure> {
        match (action, self.room.clone()) {
            (AlertAction::ListAlerts, _) => {
                let (alerts, clock) = (self.alerts()?, LocalClock::for_reports());
                let now = now_ms();
                Ok(self.format(&alerts, ["ROOM", "NUMBER", "KEY", "OPENED", "STATE", "ALERT"], |alert| {
                    let (number, opened) = (alert.first_seq.to_string(), clock.format_near(alert.first_time, now));
                    let (room, key) = (sanitize(&alert.room), sanitize(&alert.key));
                    let missed = if alert.paging.as_ref().is_some_and(|it| it.missed) { ", NOT PAGED" } else { "" };
                    [room, number, key, opened, alert_state_until(alert, &clock, now) + missed, alert_subject(alert)]
                }))
            }
            (AlertAction::ListMonitors, room) => {
                let (monitors, clock) =
                    (self.settings(room.map(|info| info.room))?.monitors, LocalClock::for_reports());
                sender_notes(&monitors).filter(|_| !self.json).for_each(|note| print_error(&note));
                Ok(self.format(&monitors, MONITOR_HEADING, |monitor| monitor_row(monitor, &clock)))
            }
            (AlertAction::ListOnCall, room) => self.list_on_call(room),
            (AlertAction::Amend(name, amendment), Some(room)) => self.amend(&room, &name, amendment, None),
            (AlertAction::Snooze(name, ms), Some(room)) => {
                self.requester.require_level(FeatureLevel::PAGING_POLICIES, "--for")?;
                self.amend(&room, &name, Amendment::Taken, Some(ms))
            }
            (AlertAction::ShowPaging, Some(room)) => self.show_paging(&room),
            (AlertAction::ShowRotation, Some(room)) => self.show_rotation(&room),
            (AlertAction::SetMonitor(name, timing), Some(room)) => {
                let change = self.complete(&room, &name, timing)?;
                self.configure(&room, change)
            }
            (AlertAction::Configure(change), Some(room)) => self.configure(&room, change),
            (_, None) => Err((EXIT_USAGE, "ROOM is missing".to_string())),
        }
    }

    fn format<T: Serialize, const N: usize>(
        &self,
        items: &[T],
        heading: [&str; N],
        row: impl Fn(&T) -> [String; N],
    ) -> Vec<String> {
        if self.json || items.is_empty() {
            return items.iter().map(to_json).collect();
        }
        columns(&Vec::from_iter([heading.map(str::to_string)].into_iter().chain(items.iter().map(row)))).0
    }

    fn query(&mut self, query: NotificationQuery) -> Result<Event, Failure> {
        self.requester.reset_timeout(self.timeout);
        self.requester.query(Query::Notifications(query))
    }

    /// Returns the open alerts of the command's room, or of all rooms, oldest first.
    fn alerts(&mut self) -> Result<Vec<OpenAlert>, Failure> {
        let Event::Notifications(NotificationEvent::Alerts { mut alerts, fresh, .. }) =
            self.query(NotificationQuery::Alerts { watch: false })?
        else {
            return Err(accounts::unexpected());
        };
        self.is_fresh &= fresh;
        alerts.retain(|alert| self.room.as_ref().is_none_or(|info| info.room == alert.room_id));
        alerts.sort_by_key(|alert| alert.first_time);
        Ok(alerts)
    }

    fn settings(&mut self, room: Option<RoomId>) -> Result<AlertSettings, Failure> {
        let Event::Notifications(NotificationEvent::AlertSettings { settings, .. }) =
            self.query(NotificationQuery::AlertSettings { room, after: None })?
        else {
            return Err(accounts::unexpected());
        };
        self.is_fresh &= settings.fresh;
        Ok(*settings)
    }

    /// Without a room, this leaves out the rooms in which no one is on call.
    fn list_on_call(&mut self, room: Option<RoomInfo>) -> Result<Vec<String>, Failure> {
        #[derive(Serialize)]
        struct OnCall {
            room: String,
            on_call: Vec<String>,
            no_destination: Vec<String>,
        }
        let mut rooms = Vec::from_iter(room);
        if self.room.is_none() {
            (rooms, self.is_fresh) = listing::readable_rooms(&mut self.requester)?;
        }
        let mut rows = Vec::new();
        for info in rooms {
            let AlertSettings { on_call, mut no_destination, .. } = self.settings(Some(info.room))?;
            no_destination.retain(|user| on_call.contains(user));
            if self.room.is_some() || !on_call.is_empty() {
                rows.push(OnCall { room: info.name, on_call, no_destination });
            }
        }
        let list = |users: &[String]| if users.is_empty() { "-".to_string() } else { sanitize(&users.join(", ")) };
        Ok(self.format(&rows, ["ROOM", "ON CALL", "WITHOUT DESTINATION"], |row| {
            [sanitize(&row.room), list(&row.on_call), list(&row.no_destination)]
        }))
    }

    fn show_paging(&mut self, room: &RoomInfo) -> Result<Vec<String>, Failure> {
        let Some(policy) = self.settings(Some(room.room))?.paging else {
            return Err((EXIT_REJECTED, format!("cannot show the paging policy: {UPGRADE_NEEDED}")));
        };
        let json = json!({"room": room.name, "threshold": policy.threshold, "take_limit_ms": policy.take_limit_ms});
        Ok(if self.json { vec![to_json(&json)] } else { policy_lines(&sanitize(&room.name), policy).into() })
    }

    fn show_rotation(&mut self, room: &RoomInfo) -> Result<Vec<String>, Failure> {
        let settings = self.settings(Some(room.room))?;
        settings.warnings().for_each(|text| print_error(&format!("warning: {}", sanitize(&text))));
        Ok(match self.json {
            true => vec![to_json(&json!({"room": room.name, "rotation": settings.rotation}))],
            false => rotation_lines(&sanitize(&room.name), &settings),
        })
    }

    /// `name` is the number of the alert's first or latest message, or else its key.
    fn amend(
        &mut self,
        room: &RoomInfo,
        name: &str,
        amendment: Amendment<'static>,
        snooze_ms: Option<u64>,
    ) -> Result<Vec<String>, Failure> {
        let alerts = self.alerts()?;
        if !self.is_fresh {
            return Err(no_quorum());
        }
        let alert = OpenAlert::select(&alerts, name).map_err(|cause| {
            (EXIT_REJECTED, sanitize(&format!("{cause}; `syncnetctl alert list` shows their numbers")))
        })?;
        let verb = match amendment {
            Amendment::Taken => return self.take(room, alert, snooze_ms),
            Amendment::Released => "released",
            _ => "closed",
        };
        let handled = HandledAlert::new(alert, &amendment);
        self.submit(Operation::Amend { room: room.room, seq: alert.seq, amendment }, |code| code.to_string())?;
        Ok(vec![match self.json {
            true => to_json(&handled),
            false => format!("{verb} \"{}\" in {}", alert_subject(alert), sanitize(&room.name)),
        }])
    }

    fn take(&mut self, room: &RoomInfo, alert: &OpenAlert, snooze_ms: Option<u64>) -> Result<Vec<String>, Failure> {
        self.submit(Operation::take(room.room, alert.seq, snooze_ms), |code| code.to_string())?;
        let taken = self.alerts().unwrap_or_default().into_iter().find(|it| it.first_seq == alert.first_seq);
        // The take is stored, whatever that response was.
        self.is_fresh = true;
        if self.json {
            let mut handled = HandledAlert::new(alert, &Amendment::Taken);
            handled.take = taken.and_then(|it| it.paging?.take);
            return Ok(vec![to_json(&handled)]);
        }
        let subject = format!("\"{}\" in {}", alert_subject(alert), sanitize(&room.name));
        let confirmation = match snooze_ms {
            Some(ms) => format!("snoozed {subject} for {}", format_period(ms)),
            None => format!("took {subject}"),
        };
        let end = taken.and_then(|it| take_end(&it, &LocalClock::local(), now_ms()));
        Ok([confirmation].into_iter().chain(end).collect())
    }

    /// Returns the change that sets a monitor's timing. An existing monitor supplies what is missing.
    fn complete(&mut self, room: &RoomInfo, name: &str, timing: Timing) -> Result<AlertChange, Failure> {
        let Timing { every_ms, schedule, grace_ms } = timing;
        let monitors = self.settings(Some(room.room))?.monitors;
        let existing = monitors.iter().find(|monitor| monitor.name.to_lowercase() == name.to_lowercase());
        let cron = existing.and_then(|monitor| monitor.cron.as_ref());
        let unchanged = cron.filter(|_| every_ms.is_none()).map(|cron| CronSchedule::new(&cron.schedule, ""));
        if let Some(mut schedule) = schedule.or(unchanged) {
            if let Some(cron) = cron.filter(|_| schedule.zone.is_empty()) {
                schedule.zone.clone_from(&cron.tz);
            }
            LocalClock::local().complete_schedule(&mut schedule).map_err(|text| (EXIT_USAGE, text))?;
            return Ok(AlertChange::cron(name, schedule, grace_ms));
        }
        let every_ms = every_ms.or(existing.map(|monitor| monitor.every_ms));
        let every_ms = every_ms.ok_or((EXIT_USAGE, "a new monitor needs --every or --schedule".to_string()))?;
        Ok(AlertChange::Monitor(name.into(), MonitorChange::Schedule { every_ms, grace_ms }))
    }

    fn configure(&mut self, room: &RoomInfo, mut change: AlertChange) -> Result<Vec<String>, Failure> {
        if let AlertChange::Rotation(Some(plan)) = &mut change {
            plan.zone = LocalClock::local().schedule_zone().to_string();
            plan.clone().resolve(None, now_ms()).map_err(|code| (EXIT_USAGE, code.to_string()))?;
        }
        check_alert_change(&mut change.clone()).map_err(|code| (EXIT_USAGE, code.to_string()))?;
        let command = match change {
            AlertChange::MonitorCron { .. } => "--schedule",
            AlertChange::MonitorSenders(..) => "monitor senders",
            AlertChange::Threshold(_) | AlertChange::TakeLimit(_) => "alert paging",
            AlertChange::Rotation(_) => "oncall rotation",
            AlertChange::Override(_) | AlertChange::RemoveOverride(_) => "oncall override",
            _ => "syncnetctl",
        };
        self.requester.require_level(change.level(), command)?;
        let operation = Operation::ConfigureAlerts { room: room.room, change: change.clone().into() };
        self.submit(operation, |code| change.rejection(code))?;
        if matches!(change, AlertChange::OnCall(_)) {
            let settings = self.settings(Some(room.room)).unwrap_or_default();
            settings.warnings().for_each(|text| print_error(&format!("warning: {}", sanitize(&text))));
            next_handover(&settings).inspect(|text| print_error(text));
        }
        let shifts = change.changes_shifts().then(|| self.show_rotation(room).ok()).flatten();
        // The change is stored, whatever the other responses were.
        self.is_fresh = true;
        if let Some(lines) = shifts {
            return Ok(lines);
        }
        Ok(vec![match self.json {
            true => to_json(&json!({"room": room.name, "change": change.text()})),
            false => sanitize(&format!("{} in {}", change.text(), room.name)),
        }])
    }

    fn submit(&mut self, operation: Operation<'static>, explain: impl Fn(ErrorCode) -> String) -> Result<(), Failure> {
        self.requester.reset_timeout(self.timeout);
        match self.requester.submit(operation)? {
            Outcome::Refused(code) => Err((rejection_code(code), sanitize(&explain(code)))),
            _ => Ok(()),
        }
    }
}

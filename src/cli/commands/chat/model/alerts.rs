//! The chat's commands for alerts. They work on the server's list of open alerts, so they do not depend on which rooms
//! the user has joined or how much history has been shown.

use super::alert_action::{AlertAction, ClosingAlerts, Selector};
use super::requests::GatedCommand;
use super::{ChatModel, PendingRequest};
use crate::cli::commands::render;
use crate::cli::commands::render::{alert_pages, alert_state, alert_subject, take_end};
use crate::cli::commands::time::now_ms;
use crate::client::core::calls::Query;
use crate::client::core::notifications::NotificationQuery;
use crate::limits;
use crate::model::{AlertState, Amendment, ErrorCode, Notice, OpenAlert, Operation, Outcome, format_period};
use crate::types::{RoomId, Seq};

const OUT_OF_DATE: &str = "no quorum; the list of alerts may be out of date";

impl ChatModel {
    pub(super) fn list_alerts(&mut self) {
        self.query_alerts(PendingRequest::Alerts);
    }

    pub(super) fn query_alerts(&mut self, request: PendingRequest) {
        self.query(request, Query::Notifications(NotificationQuery::Alerts { watch: false }));
    }

    pub(super) fn show_alerts(&mut self, mut alerts: Vec<OpenAlert>, fresh: bool) {
        // The newest alert is directly above the prompt.
        alerts.sort_by_key(|alert| alert.first_time);
        self.listed_alerts = alerts.iter().map(|alert| (alert.room_id, alert.first_seq)).collect();
        let mut clock = self.clock.clone();
        for (number, alert) in (1..).zip(&alerts) {
            let (day, time) = clock.format(alert.first_time);
            if let Some(day) = day {
                self.print(self.style.dim(&day));
            }
            let summary = alert.text.lines().next().unwrap_or_default().into();
            let (title, priority) = (alert.title.as_str().into(), alert.priority);
            let content = self.style.notice(&Notice { title, text: summary, priority, ..Notice::default() });
            let (room, state) = (render::sanitize(&alert.room), alert_state(alert));
            self.print(format!("{number:>3}. {time} [{room}] ({state}) {content}"));
            for detail in [take_end(alert, &clock, now_ms()), alert_pages(alert)].into_iter().flatten() {
                self.print(format!("     {detail}"));
            }
        }
        match (fresh, alerts.is_empty()) {
            (true, true) => self.note("no open alerts"),
            (true, false) => {}
            (false, true) => self.note(&format!("{OUT_OF_DATE}; this server knows of no open alerts")),
            (false, false) => self.note(OUT_OF_DATE),
        }
    }

    /// Says until when the alert with this room and first message is quiet, after the user has taken it.
    pub(super) fn show_take_end(&mut self, id: (RoomId, Seq), alerts: &[OpenAlert]) {
        let alert = alerts.iter().find(|alert| (alert.room_id, alert.first_seq) == id);
        if let Some(text) = alert.and_then(|alert| take_end(alert, &self.clock, now_ms())) {
            self.note(&text);
        }
    }

    /// Starts a `/take`, `/release` or `/done`. `argument` is a number from the last list, or words.
    pub(super) fn act_on_alert(&mut self, amendment: Amendment<'static>, argument: &str, snooze_ms: Option<u64>) {
        // Without a list, a long number is a word of the message, such as a status code.
        let may_be_index = argument.len() < 3 || !self.listed_alerts.is_empty();
        let selector = if argument.is_empty() {
            Selector::Nothing
        } else if may_be_index && argument.bytes().all(|byte| byte.is_ascii_digit()) {
            let index = argument.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
            match index.and_then(|index| self.listed_alerts.get(index)) {
                Some(id) => Selector::Listed(*id),
                None => return self.note(&format!("no alert has the number {argument}; /alerts lists them")),
            }
        } else {
            Selector::Words(argument.to_lowercase())
        };
        let room = self.rooms.current_room();
        let mut shown = room.into_iter().flat_map(|room| room.timeline.matching(argument));
        let message = match selector {
            Selector::Listed(_) => None,
            Selector::Words(_) => shown.next(),
            Selector::Nothing => shown.find(|message| message.item.user != self.name),
        };
        let action = AlertAction {
            amendment,
            snooze_ms,
            selector,
            room: self.rooms.current,
            message: message.cloned().map(Box::new),
        };
        drop(shown);
        match snooze_ms {
            Some(_) => self.check_level(GatedCommand::Snooze(action)),
            None => self.query_alerts(PendingRequest::AlertAction(action)),
        }
    }

    /// Completes an action once the open alerts are known.
    pub(super) fn finish_alert_action(&mut self, action: AlertAction, mut alerts: Vec<OpenAlert>, fresh: bool) {
        let is_selected = |alert: &OpenAlert| action.selects(alert, &self.name);
        if self.has_prompt && action.selector == Selector::Nothing && !alerts.iter().any(is_selected) {
            return self.finish_unspecific_action(action, alerts, fresh);
        }
        alerts.retain(is_selected);
        let is_here = |alert: &OpenAlert| Some(alert.room_id) == action.room;
        if alerts.iter().any(is_here) {
            alerts.retain(is_here);
        }
        if alerts.len() > 1 {
            self.note(&format!("{} alerts match; repeat the command with one of these numbers", alerts.len()));
            return self.show_alerts(alerts, fresh);
        }
        if !fresh {
            self.note(OUT_OF_DATE);
        }
        match alerts.first() {
            Some(alert) => self.amend_alert(action, alert),
            None => self.amend_shown_message(action),
        }
    }

    /// Completes a command without an argument if the last message is not an alert. The user may still mean an alert that is
    /// waiting, so the chat asks unless that alert is the only one, and newer than the message.
    fn finish_unspecific_action(&mut self, action: AlertAction, mut alerts: Vec<OpenAlert>, fresh: bool) {
        alerts.retain(|alert| match action.amendment {
            Amendment::Taken => self.attention.is_waiting(alert),
            Amendment::Settled => self.attention.is_waiting(alert) || alert.assignee.as_ref() == Some(&self.name),
            _ => false,
        });
        let message_time = action.message.as_ref().map_or(0, |message| message.item.time_ms);
        // Closing an alert by mistake would end its escalation with no one working on it.
        let is_safe =
            |alert: &OpenAlert| action.amendment == Amendment::Taken || alert.assignee.as_ref() == Some(&self.name);
        match &alerts[..] {
            [] => self.amend_shown_message(action),
            [alert] if alert.last_time >= message_time && is_safe(alert) => self.amend_alert(action, alert),
            _ => {
                self.note("nothing was done; add the number of one of these alerts, or a word of a message");
                return self.show_alerts(alerts, fresh);
            }
        }
        if !fresh {
            self.note(OUT_OF_DATE);
        }
    }

    /// Completes an action on a cluster that does not track alerts yet. Such a cluster cannot release a message.
    pub(super) fn finish_without_alerts(&mut self, action: AlertAction, reason: &str) {
        if action.message.is_none() || action.snooze_ms.is_some() || action.amendment == Amendment::Released {
            return self.note(&render::sanitize(reason));
        }
        self.amend_shown_message(action);
    }

    /// Starts to close the alerts of the room with this name.
    pub(super) fn close_alerts(&mut self, name: &str, mut alerts: Vec<OpenAlert>, fresh: bool) {
        if !fresh {
            return self.note(&format!("✗ no alert was marked as done: {OUT_OF_DATE}"));
        }
        if self.requests.contains(&PendingRequest::CloseAlert) {
            return self.note("✗ another /done-all is in progress; try again when it has finished");
        }
        let (joined, folded) = (self.rooms.named(Some(name)), name.trim_start_matches('#').to_lowercase());
        alerts.retain(|alert| joined.map_or_else(|| alert.room.to_lowercase() == folded, |room| room == alert.room_id));
        let name = render::sanitize(name);
        let Some(room) = alerts.first().map(|alert| alert.room_id) else {
            return self.note(&format!("no open alert is in a room named {name}; /alerts lists them"));
        };
        if alerts.iter().any(|alert| alert.room_id != room) {
            return self.note(&format!("several rooms are named {name}; /join it first"));
        }
        let unsent = alerts.iter().rev().map(|alert| alert.seq).collect();
        self.closing = Some(ClosingAlerts { room, name, unsent, total: alerts.len(), closed: 0, failure: None });
        (0..limits::CLIENT_CLOSING_ALERTS_MAX).for_each(|_| self.continue_closing());
    }

    /// Records the result of one amendment of `/done-all`, or why it has none.
    pub(super) fn on_alert_closed(&mut self, result: Result<Outcome, &str>) {
        let Some(closing) = &mut self.closing else { return };
        match result {
            // Its deletion has closed the alert.
            Ok(Outcome::Refused(ErrorCode::NoSuchMessage)) => {}
            Ok(Outcome::Refused(code)) => closing.failure = Some(code.to_string()),
            Ok(_) => closing.closed += 1,
            Err(reason) => closing.failure = Some(reason.to_string()),
        }
        self.continue_closing();
    }

    /// Submits the next amendment of `/done-all`, or reports the result once none is pending.
    fn continue_closing(&mut self) {
        let active = self.closing.as_mut().filter(|closing| closing.failure.is_none());
        if let Some((room, seq)) = active.and_then(|closing| Some((closing.room, closing.unsent.pop()?))) {
            self.submit(PendingRequest::CloseAlert, Operation::Amend { room, seq, amendment: Amendment::Settled });
        } else if !self.requests.contains(&PendingRequest::CloseAlert)
            && let Some(ClosingAlerts { name, total, closed, failure, .. }) = self.closing.take()
        {
            let result = format!("you marked {closed} of {total} alerts in {name} as done");
            self.note(&failure.map_or_else(|| result.clone(), |failure| format!("✗ {result}: {failure}")));
        }
    }

    fn amend_alert(&mut self, AlertAction { amendment, snooze_ms, .. }: AlertAction, alert: &OpenAlert) {
        let subject = format!("\"{}\" in {}", alert_subject(alert), render::sanitize(&alert.room));
        let other = alert.assignee.as_deref().filter(|user| *user != self.name && alert.state == AlertState::Taken);
        let duration = snooze_ms.map(|ms| format!(" for {}", format_period(ms))).unwrap_or_default();
        let confirmation = match (&amendment, other.map(render::sanitize)) {
            (Amendment::Released, _) if alert.assignee.is_none() => {
                return self.note(&format!("no one has taken {subject}"));
            }
            (Amendment::Released, Some(other)) => format!("you released {subject}, which {other} had taken"),
            (Amendment::Released, None) => format!("you released {subject}"),
            (Amendment::Taken, Some(other)) => format!("you took over {subject} from {other}{duration}"),
            (Amendment::Taken, None) if snooze_ms.is_some() => format!("you snoozed {subject}{duration}"),
            (Amendment::Taken, None) if self.has_prompt => format!("you took {subject}; it stays open until /done"),
            (Amendment::Taken, None) => format!("you took {subject}"),
            _ => format!("you marked {subject} as done"),
        };
        if amendment == Amendment::Taken {
            let request = PendingRequest::Take(confirmation, (alert.room_id, alert.first_seq));
            return self.submit(request, Operation::take(alert.room_id, alert.seq, snooze_ms));
        }
        let operation = Operation::Amend { room: alert.room_id, seq: alert.seq, amendment };
        self.submit(PendingRequest::Confirm(confirmation), operation);
    }

    fn amend_shown_message(&mut self, action: AlertAction) {
        let Some(message) = action.message else {
            return self.note(match action.selector {
                Selector::Listed(_) => "that alert is no longer open; /alerts lists the open ones",
                Selector::Words(_) => "no open alert or displayed message matches; /alerts lists the open alerts",
                Selector::Nothing => "no recent message from another user in this room; /alerts lists the open alerts",
            });
        };
        if action.snooze_ms.is_some() {
            return self.note("nothing was done: only an open alert can be snoozed; /alerts lists them");
        }
        let (room, seq) = (message.item.room, message.reminded.unwrap_or(message.item.seq));
        self.submit(PendingRequest::Change, Operation::Amend { room, seq, amendment: action.amendment });
    }
}

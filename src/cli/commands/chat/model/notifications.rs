//! The chat's inbox, and its commands for notification levels and escalations.

use std::collections::VecDeque;

use super::super::input::{LOG_IN, NotificationCommand};
use super::alert_settings::describe_escalation;
use super::requests::GatedCommand;
use super::{ChatModel, PendingRequest};
use crate::cli::commands::{self, render, tail};
use crate::client::core::calls::{Query, Ticket, user_name};
use crate::client::core::notifications::{NotificationEvent, NotificationQuery};
use crate::limits;
use crate::model::{
    AlertChange, Amendment, ErrorCode, Escalation, InboxItem, InboxPage, NotificationLevel, NotificationSettings,
    Operation, Outcome, StartAt,
};
use crate::types::{FeatureLevel, Lamport, RoomId, Seq};

/// Number of items that `/inbox` shows.
const INBOX_SHOWN: u32 = 20;

/// The state of the background query that follows the inbox.
#[derive(Clone, Debug, Default)]
pub(super) struct InboxFollower {
    /// Where to continue if the query is rejected and started again.
    pub cursor: Option<Lamport>,
    /// Whether the query was rejected because the cluster has not been upgraded yet.
    pub awaits_upgrade: bool,
    /// The latest messages that were announced. A direct conversation that is discovered later must not repeat them.
    announced: VecDeque<(RoomId, Seq)>,
}

impl InboxFollower {
    /// Returns whether a server has sent a page of the inbox, which only an account has.
    pub fn is_available(&self) -> bool {
        self.cursor.is_some()
    }

    pub fn record_announced(&mut self, message: (RoomId, Seq)) {
        if self.announced.len() == limits::CLIENT_TIMELINE_MESSAGES_MAX {
            self.announced.pop_front();
        }
        self.announced.push_back(message);
    }

    /// Returns whether a message was announced, and forgets it.
    pub fn take_announced(&mut self, message: (RoomId, Seq)) -> bool {
        self.announced.iter().position(|other| *other == message).and_then(|at| self.announced.remove(at)).is_some()
    }
}

impl ChatModel {
    pub(super) fn execute_notification_command(&mut self, command: NotificationCommand) {
        match (command, self.rooms.current) {
            (NotificationCommand::Alerts, _) => self.list_alerts(),
            (NotificationCommand::CloseAlerts(room), _) => self.query_alerts(PendingRequest::CloseAlertsOf(room)),
            (NotificationCommand::Inbox, _) => {
                let query = NotificationQuery::Inbox { from: StartAt::Last(INBOX_SHOWN), watch: false };
                self.query(PendingRequest::Inbox(Vec::new()), Query::Notifications(query));
            }
            (NotificationCommand::Snooze(words, duration), _) => {
                self.act_on_alert(Amendment::Taken, &words, Some(duration.as_ms()))
            }
            (NotificationCommand::Destinations(request), _) if request.level() > FeatureLevel::DELIVERY => {
                self.check_level(GatedCommand::Destinations(request))
            }
            (command @ (NotificationCommand::Monitors | NotificationCommand::Destinations(_)), _) => {
                self.query_alert_settings(None, command)
            }
            (NotificationCommand::Reopen(words), _) => self.reopen_alert(&words),
            (
                command @ (NotificationCommand::ShowLevel
                | NotificationCommand::SetLevel(_)
                | NotificationCommand::SetEscalation(..)),
                Some(room),
            ) => self.query_settings(room, command),
            (NotificationCommand::Configure(change), Some(room)) if change.level() >= FeatureLevel::SCHEDULES => {
                self.check_level(GatedCommand::Configure(room, change))
            }
            (command, Some(room)) => self.query_alert_settings(Some(room), command),
            (_, None) => self.report_no_room(None),
        }
    }

    /// A change also starts with a query. An older server can reject that, but would close the connection each time that it
    /// receives an operation that it does not know.
    fn query_settings(&mut self, room: RoomId, command: NotificationCommand) {
        let query = Query::Notifications(NotificationQuery::Settings { room: Some(room) });
        self.query(PendingRequest::Settings(room, command), query);
    }

    /// Starts following the inbox, unless the chat already does.
    pub(super) fn follow_inbox(&mut self) {
        self.inbox.awaits_upgrade = false;
        self.watch_concerns();
        if !self.requests.contains(&PendingRequest::FollowInbox) {
            let from = self.inbox.cursor.map_or(StartAt::Last(0), StartAt::After);
            let query = NotificationQuery::Inbox { from, watch: true };
            self.query(PendingRequest::FollowInbox, Query::Notifications(query));
        }
    }

    pub(super) fn on_notification_event(&mut self, event: NotificationEvent) {
        match event {
            NotificationEvent::Alerts { ticket, alerts, fresh } => match self.requests.remove(ticket) {
                Some(PendingRequest::WatchAlerts) => {
                    self.requests.put_back(ticket, PendingRequest::WatchAlerts);
                    self.on_alerts_changed(alerts, fresh);
                }
                Some(PendingRequest::RecheckAlerts) => self.on_alerts_changed(alerts, fresh),
                Some(PendingRequest::AlertAction(action)) => self.finish_alert_action(action, alerts, fresh),
                Some(PendingRequest::TakeEnd(alert)) => self.show_take_end(alert, &alerts),
                Some(PendingRequest::CloseAlertsOf(room)) => self.close_alerts(&room, alerts, fresh),
                _ => self.show_alerts(alerts, fresh),
            },
            NotificationEvent::Inbox { ticket, page } => self.on_inbox_page(ticket, page),
            NotificationEvent::Settings { ticket, settings } => match self.requests.remove(ticket) {
                Some(PendingRequest::Settings(room, command)) => self.on_settings(room, command, &settings),
                Some(PendingRequest::MutedRooms) => self.on_muted_rooms(Some(&settings)),
                _ => {}
            },
            NotificationEvent::AlertSettings { ticket, settings } => self.on_alert_settings(ticket, &settings),
            NotificationEvent::Unread { ticket, rooms, fresh } => self.on_unread(ticket, &rooms, fresh),
            NotificationEvent::Explanation { ticket, code, text } => {
                if let Some(request) = self.requests.get_mut(ticket) {
                    *request = PendingRequest::Explained(code, text);
                }
            }
            NotificationEvent::Unmatched { room, mentions } => {
                self.note(&format!("{}{}", self.rooms.prefix(room), commands::unmatched_warning(&mentions)));
            }
            NotificationEvent::Unreached { room, users } => {
                self.note(&format!("{}{}", self.rooms.prefix(room), commands::unreached_warning(&users)));
            }
        }
    }

    pub(super) fn on_query_rejected(&mut self, ticket: Ticket, code: ErrorCode, text: &str) {
        match (self.requests.remove(ticket), code) {
            // The user has not asked for these, so their failure is not shown.
            (
                Some(
                    PendingRequest::Since(_)
                    | PendingRequest::AlertSettings(
                        _,
                        NotificationCommand::CheckDestinations | NotificationCommand::CheckMonitors,
                    ),
                ),
                _,
            ) => {}
            (Some(PendingRequest::MutedRooms), _) => self.on_muted_rooms(None),
            (Some(request @ (PendingRequest::Join(_) | PendingRequest::Rejoin | PendingRequest::Reopen(_))), _) => {
                self.on_outcome(request, Outcome::Refused(code));
            }
            (Some(PendingRequest::FirstUnread(room)), _) => self.look_up_read_marker(room),
            (Some(PendingRequest::UnreadRooms(lines)), _) => self.show_unread_rooms(lines),
            (Some(PendingRequest::UnreadItems { .. }), ErrorCode::NotYet) => {
                self.note("this server cannot list unread replies; /inbox shows the latest")
            }
            (Some(PendingRequest::ReadMarker(room)), _) => self.on_read_marker(room, None),
            (Some(PendingRequest::FollowInbox), _) => self.inbox.awaits_upgrade = code == ErrorCode::NotYet,
            (Some(PendingRequest::Users), ErrorCode::LoginNeeded) => {
                self.note(&format!("the list of users requires an account; {LOG_IN}"))
            }
            (Some(PendingRequest::OwnFiles), ErrorCode::LoginNeeded) => {
                self.note(&format!("listing and deleting files requires an account; {LOG_IN}"))
            }
            (Some(PendingRequest::Inbox(_) | PendingRequest::Destinations(_)), ErrorCode::LoginNeeded) => {
                self.note(tail::LOGIN_NEEDED)
            }
            (
                Some(PendingRequest::AlertSettings(Some(room), NotificationCommand::ShowEscalation)),
                ErrorCode::NotYet,
            ) => self.query_settings(room, NotificationCommand::ShowEscalation),
            (Some(PendingRequest::AlertAction(action)), ErrorCode::NotYet) => self.finish_without_alerts(action, text),
            (Some(PendingRequest::History(request)), ErrorCode::NotYet) => self.on_history_unsupported(&request, text),
            (Some(request), _) if request.is_background() => {}
            _ => self.note(&render::sanitize(text)),
        }
    }

    fn on_inbox_page(&mut self, ticket: Ticket, page: InboxPage) {
        match self.requests.get_mut(ticket) {
            Some(PendingRequest::FollowInbox) => {
                if self.inbox.cursor.replace(page.cursor).is_none() {
                    self.query_unread_items();
                }
                page.items.iter().for_each(|item| self.announce(item));
            }
            Some(PendingRequest::Inbox(items) | PendingRequest::CountUnread(items)) => {
                items.extend(page.items);
                match (!page.more).then(|| self.requests.remove(ticket)).flatten() {
                    Some(PendingRequest::Inbox(items)) => self.show_inbox(&items, page.fresh),
                    Some(PendingRequest::CountUnread(items)) => self.attention.set_inbox(&items, page.cursor),
                    _ => {}
                }
            }
            _ => {}
        }
    }

    fn show_inbox(&mut self, items: &[InboxItem], fresh: bool) {
        let mut clock = self.clock.clone();
        for item in items {
            let (day, time) = clock.format(item.time);
            if let Some(day) = day {
                self.print(self.style.dim(&day));
            }
            let mark = if item.unread { "(unread) " } else { "" };
            let number =
                if item.seq > Seq(0) { self.style.dim(&format!(" (message {})", item.seq)) } else { String::new() };
            let line = if self.has_prompt { tail::inbox_line_with_priority } else { tail::inbox_line };
            self.print(format!("  {mark}{}{number}", line(&time, item, self.style)));
        }
        if self.has_prompt && items.iter().any(|item| item.unread) {
            self.note("an item counts as read once you open its room, with /join ROOM or /msg NAME");
        }
        if !fresh {
            self.note("no quorum; newer items may exist");
        } else if items.is_empty() {
            self.note("your inbox is empty");
        }
    }

    fn on_settings(&mut self, room: RoomId, command: NotificationCommand, settings: &NotificationSettings) {
        let Some(joined) = self.rooms.joined.get(&room) else { return self.report_no_room(None) };
        let name = render::sanitize(&joined.name);
        let default = if joined.is_direct { NotificationLevel::All } else { NotificationLevel::Mentions };
        let describe = |level: Option<NotificationLevel>| {
            let suffix = if level.is_none() { " (the default)" } else { "" };
            format!("notification level of {name}: {}{suffix}", level.unwrap_or(default).name())
        };
        match (command, &settings.topic) {
            // The cluster stores no levels for a guest.
            (NotificationCommand::SetLevel(Some(NotificationLevel::Muted)), None) if self.has_prompt => {
                self.attention.muted.insert(room);
                self.note(&format!("{name} is muted on this machine; /unmute undoes that"));
            }
            (NotificationCommand::SetLevel(None), None) if self.has_prompt => {
                self.attention.muted.remove(&room);
                self.note(&format!("{name} is not muted"));
            }
            (NotificationCommand::ShowLevel | NotificationCommand::SetLevel(_), None) => self.note(tail::LOGIN_NEEDED),
            (NotificationCommand::ShowLevel, Some(topic)) => {
                self.note(&describe(settings.levels.iter().find(|(id, _)| *id == room).map(|(_, level)| *level)));
                self.note(&format!("your inbox as an ntfy topic: {}", render::sanitize(topic)));
            }
            (NotificationCommand::SetLevel(level), _) => {
                self.submit(PendingRequest::SetLevel(describe(level)), Operation::SetNotificationLevel { room, level });
            }
            (NotificationCommand::SetEscalation(after, users), _) => {
                let step = (!users.is_empty()).then(|| Escalation { after_ms: after.as_ms(), users: users.clone() });
                let confirmation = describe_escalation(&name, step.as_slice(), None);
                let users: Vec<_> = users.iter().map(|user| user_name(user)).collect();
                let change = AlertChange::Escalation { steps: vec![(after.as_ms(), users.clone())], repeat_ms: None };
                let operation = Operation::SetEscalation { room, after_ms: after.as_ms(), users };
                self.submit(PendingRequest::Configure(room, confirmation, change), operation);
            }
            _ => self.note(&describe_escalation(&name, settings.escalation.as_slice(), None)),
        }
    }
}

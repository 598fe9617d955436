//! Shows what concerns the user, whether it comes from the inbox or from the list of open alerts, and builds the prompt.

use super::attention::{AlertUpdate, as_item, marked};
use super::joined::Skipped;
use super::{ChatModel, Effect, PendingRequest};
use crate::chat::admission::fold_user;
use crate::chat::operation::{GroupMention, mentions};
use crate::cli::commands::render::{alert_state, alert_subject, count, excerpt, sanitize};
use crate::cli::commands::tail;
use crate::client::core::calls::Query;
use crate::client::core::notifications::NotificationQuery;
use crate::limits;
use crate::model::{
    InboxItem, InboxReason, Notice, NotificationLevel, NotificationSettings, ON_CALL_NAME, OpenAlert, RoomEvent,
    StartAt, participants_of,
};
use crate::types::RoomId;

/// How many alerts get a line each, if they were open at the start or have closed together.
const ALERTS_NAMED_MAX: usize = 3;

impl ChatModel {
    /// Returns the prompt. It names the room that the next line goes to.
    pub(crate) fn prompt(&self) -> String {
        let room = match self.is_switching() {
            true => self.switch_target.as_deref().unwrap_or("…"),
            false => self.rooms.current_room().map_or("(no room)", |room| &room.name),
        };
        let is_reading = self.rooms.current_room().is_some_and(|room| !matches!(room.skipped, Skipped::After(_)));
        let counts = self.attention.counts(self.rooms.current.filter(|_| is_reading));
        let states = Vec::from_iter(self.connection.trouble().map(String::from).into_iter().chain(counts));
        let states = if states.is_empty() { String::new() } else { format!(" ({})", states.join(", ")) };
        format!("{}{states}> ", excerpt(room))
    }

    /// Returns whether something new concerns the user since the last call.
    pub(crate) fn take_bell(&mut self) -> bool {
        std::mem::take(&mut self.attention.rings)
    }

    /// Starts the queries that the prompt and the announcements need, unless they are running.
    pub(super) fn watch_concerns(&mut self) {
        self.query_once(PendingRequest::WatchAlerts, NotificationQuery::Alerts { watch: true });
        self.query_muted_rooms();
        if self.inbox.is_available() {
            self.query_unread_items();
        }
    }

    /// Asks for the alerts again after an outage, during which a server's list may have been out of date.
    pub(super) fn recheck_alerts(&mut self) {
        self.query_once(PendingRequest::RecheckAlerts, NotificationQuery::Alerts { watch: false });
    }

    /// Finds out whether the unread items have been read on another device.
    pub(crate) fn recheck_unread(&mut self) {
        if self.attention.has_unread() && self.inbox.is_available() && !self.must_queue() {
            self.query_unread_items();
        }
    }

    /// Call this only once the query that follows the inbox has a cursor. A server handles one inbox query of a connection
    /// at a time, and that one would miss the items that arrive before it is repeated.
    pub(super) fn query_unread_items(&mut self) {
        let query = NotificationQuery::Inbox { from: StartAt::Last(limits::CLIENT_UNREAD_ITEMS_MAX), watch: false };
        self.query_once(PendingRequest::CountUnread(Vec::new()), query);
    }

    pub(super) fn query_muted_rooms(&mut self) {
        if self.has_prompt {
            self.query(PendingRequest::MutedRooms, Query::Notifications(NotificationQuery::Settings { room: None }));
        }
    }

    fn query_once(&mut self, request: PendingRequest, query: NotificationQuery) {
        if self.has_prompt && !self.requests.contains(&request) {
            self.query(request, Query::Notifications(query));
        }
    }

    pub(super) fn on_alerts_changed(&mut self, alerts: Vec<OpenAlert>, fresh: bool) {
        if fresh && self.attention.incoming_alerts.replace(alerts).is_none() {
            self.query_muted_rooms();
        }
    }

    /// Continues with the alerts that have waited for the notification levels. A guest has none at the server.
    pub(super) fn on_muted_rooms(&mut self, settings: Option<&NotificationSettings>) {
        if let Some(settings) = settings.filter(|settings| settings.topic.is_some()) {
            let is_silent = |level| matches!(level, NotificationLevel::Muted | NotificationLevel::Left);
            self.attention.muted = settings.levels.iter().filter(|(_, it)| is_silent(*it)).map(|(id, _)| *id).collect();
        }
        let Some(alerts) = self.attention.incoming_alerts.take() else { return };
        let Some(updates) = self.attention.set_alerts(alerts) else {
            self.attention.has_unshown_alerts = true;
            return;
        };
        let mut closed = Vec::new();
        for update in updates {
            match update {
                AlertUpdate::Firing(alert) => self.announce(&as_item(&alert)),
                AlertUpdate::Lapsed(alert) => self.announce_lapse(&alert),
                // The room's own events show these.
                AlertUpdate::Taken(alert) | AlertUpdate::Closed(alert) if self.is_displayed(alert.room_id) => {}
                AlertUpdate::Taken(alert) => {
                    let user = alert.assignee.as_deref().filter(|user| *user != self.name).map(sanitize);
                    user.inspect(|user| self.note_alert(&alert, &format!("{user} took the alert")));
                }
                AlertUpdate::Closed(alert) => closed.push(alert),
            }
        }
        match closed.len() {
            // `/done-all` reports its own result.
            _ if self.closing.is_some() => {}
            ..=ALERTS_NAMED_MAX => closed.iter().for_each(|alert| self.note_alert(alert, "alert closed:")),
            number => self.note(&format!("{number} alerts closed")),
        }
    }

    /// Rings for an alert whose take has ended. `announce` would skip it if its message has concerned the user before.
    fn announce_lapse(&mut self, alert: &OpenAlert) {
        let hint = self.style.dim(&format!("({})", self.attention.take_hint(&as_item(alert))));
        let line = format!("[{}] {}: {} {hint}", sanitize(&alert.room), alert_state(alert), alert_subject(alert));
        self.print(marked(&line, self.style));
        self.attention.rings |= alert.priority >= Notice::DEFAULT_PRIORITY;
    }

    fn note_alert(&mut self, alert: &OpenAlert, what: &str) {
        self.note(&format!("[{}] {what} \"{}\"", sanitize(&alert.room), alert_subject(alert)));
    }

    /// Names the latest alerts that were open before the chat started, below the history of the first room. They are not
    /// new, so they do not ring.
    pub(super) fn show_untaken_alerts(&mut self) {
        let is_loading = || self.is_switching() || self.rooms.current_room().is_some_and(|room| !room.has_history);
        if !self.attention.has_unshown_alerts || is_loading() {
            return;
        }
        self.attention.has_unshown_alerts = false;
        let mut alerts = Vec::from_iter(self.attention.untaken_alerts().cloned());
        alerts.sort_by_key(|alert| alert.first_time);
        let named = alerts.split_off(alerts.len().saturating_sub(ALERTS_NAMED_MAX));
        if !alerts.is_empty() {
            let earlier = count(alerts.len() as u64, "earlier alert is", "earlier alerts are");
            self.note(&format!("{earlier} still open; /alerts lists all"));
        }
        let rings = self.attention.rings;
        for alert in named {
            let item = as_item(&alert);
            // The history's own line is erased if the message is deleted, unlike a copy.
            if self.rooms.joined.get(&alert.room_id).is_some_and(|room| room.timeline.contains(alert.seq)) {
                self.announce(&item);
            } else if self.attention.add(&item, String::new()) {
                let hint = self.style.dim(&format!("({})", self.attention.take_hint(&item)));
                let line = format!("[{}] open alert: {} {hint}", sanitize(&alert.room), alert_subject(&alert));
                self.print(marked(&line, self.style));
            }
        }
        self.attention.rings = rings;
    }

    /// Returns whether the room's messages are printed as they arrive.
    pub(super) fn is_displayed(&self, room: RoomId) -> bool {
        self.rooms.joined.contains_key(&room)
            && (self.rooms.current == Some(room) || !self.attention.muted.contains(&room))
    }

    /// Shows a new inbox item or alert once. If its room's subscription prints the message, that line only gets the mark.
    pub(super) fn announce(&mut self, item: &InboxItem) {
        if item.reason == InboxReason::Invitation {
            self.attention.rings = true;
            return;
        }
        if self.has_prompt && !self.attention.add(item, self.next_step(item)) {
            return;
        }
        let message = (item.room_id, item.seq);
        let room = self.rooms.joined.get(&item.room_id).filter(|_| self.is_displayed(item.room_id));
        if room.is_some_and(|room| !self.has_prompt || item.position > room.seen || room.displayed < room.received) {
            return;
        }
        let shown = room.and_then(|room| room.timeline.matching("").find(|it| it.item.seq == item.seq).cloned());
        let (day, time) = self.clock.format(item.time);
        let line =
            if self.has_prompt { tail::inbox_line_with_priority } else { tail::inbox_line }(&time, item, self.style);
        let effect = Effect::Print(self.attention.decorate(message, line, self.style));
        if let Some(shown) = shown {
            let line = self.message_line(&shown);
            let line = self.attention.decorate(message, line, self.style);
            return self.effects.push_back(Effect::Rewrite {
                of: (item.room_id, shown.first),
                line,
                or: effect.into(),
            });
        }
        self.inbox.record_announced(message);
        // `/reply` must not answer in the current room if the user means this message.
        self.rooms.has_message_elsewhere |= self.rooms.current != Some(item.room_id);
        if let Some(day) = day {
            self.print(self.style.dim(&day));
        }
        self.effects.push_back(effect);
    }

    fn next_step(&self, item: &InboxItem) -> String {
        match item.reason {
            InboxReason::Alert => self.attention.take_hint(item),
            InboxReason::Escalation => "see /alerts".to_string(),
            // A note after the conversation's messages says how to answer.
            InboxReason::Direct => String::new(),
            _ if self.rooms.current == Some(item.room_id) => String::new(),
            _ => format!("/join {}", sanitize(&item.room)),
        }
    }

    /// Marks a new message that mentions a guest, who has no inbox. Call it before the message is printed.
    pub(super) fn notice_guest_mention(&mut self, event: &RoomEvent<'_>) {
        if !self.has_prompt || self.inbox.is_available() || self.attention.muted.contains(&event.room) {
            return;
        }
        let own = fold_user(&self.name).map(|name| name.folded).unwrap_or_default();
        let is_meant = |name: &str| name == &*own || (name != ON_CALL_NAME && GroupMention::NAMES.contains(&name));
        if event.what.text().is_some_and(|text| !mentions::find(text, is_meant).known.is_empty()) {
            let item = InboxItem {
                reason: InboxReason::Mention,
                room: self.rooms.joined.get(&event.room).map(|room| room.name.clone()).unwrap_or_default(),
                room_id: event.room,
                seq: event.seq,
                priority: Notice::DEFAULT_PRIORITY,
                unread: true,
                ..InboxItem::default()
            };
            self.attention.add(&item, self.next_step(&item));
        }
    }

    /// Says how to answer in a conversation that is not the current room, because a plain line would go to that room.
    pub(super) fn explain_answer(&mut self, room: RoomId) {
        let conversation = self.rooms.joined.get(&room).filter(|it| it.is_direct && self.rooms.current != Some(room));
        let Some(conversation) = conversation.filter(|_| self.has_prompt && self.explained_answer != Some(room)) else {
            return;
        };
        let others = Vec::from_iter(participants_of(&conversation.name).into_iter().filter(|user| *user != self.name));
        if !others.is_empty() {
            let text = sanitize(&format!("answer with /msg {} TEXT", others.join(",")));
            self.note(&text);
            self.explained_answer = Some(room);
        }
    }
}

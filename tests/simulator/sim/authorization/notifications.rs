//! Checks what the open alerts, an inbox and the notification settings disclose.

use syncnet::internals::{AlertSettings, ThreadPage, UnreadPage};
use syncnet::model::{
    Escalation, InboxItem, InboxPage, InboxReason, NotificationLevel, NotificationSettings, OpenAlert, Request,
};
use syncnet::types::{AccountId, LogIndex, RoomId, Seq};

use super::checker::{Checker, ROTATION_USER};
use super::files::own_text;
use super::model::{Credential, Model, Permission, RoomKind};
use super::reads::{Disclosure, Read};
use super::timeline::Message;

#[derive(Clone, Debug)]
pub enum Notification {
    /// A list of alerts, which may be empty.
    AlertList,
    Alert(Box<OpenAlert>),
    /// An inbox page, which may be empty, or the name of an inbox topic.
    Inbox,
    Item(Box<InboxItem>),
    /// A room in the unread state, or the last one that a page covers.
    Unread(RoomId),
    /// The room of a followed thread.
    Thread(RoomId),
    /// All listed stars.
    Stars(Vec<RoomId>),
    Level(RoomId, NotificationLevel),
    Escalation(Escalation),
    /// Some users cannot read the room.
    Unreached(RoomId),
    /// A mention reaches no one in the room.
    Unmatched(RoomId),
    /// The escalation steps, the users on call or the rotation of the requested room.
    RoomSettings,
    Monitor(RoomId),
    /// The rooms of all listed monitors.
    MonitorList(Vec<RoomId>),
}

fn disclose(notifications: impl IntoIterator<Item = Notification>) -> Vec<Disclosure> {
    notifications.into_iter().map(Disclosure::Notification).collect()
}

pub fn alerts(alerts: Vec<OpenAlert>) -> Vec<Disclosure> {
    disclose(alerts.into_iter().map(|alert| Notification::Alert(alert.into())).chain([Notification::AlertList]))
}

pub fn chunks(chunks: Vec<(u64, Vec<OpenAlert>)>) -> Vec<Disclosure> {
    alerts(chunks.into_iter().flat_map(|(_, alerts)| alerts).collect())
}

pub fn inbox(page: InboxPage) -> Vec<Disclosure> {
    disclose(page.items.into_iter().map(|item| Notification::Item(item.into())).chain([Notification::Inbox]))
}

pub fn unread(page: UnreadPage) -> Vec<Disclosure> {
    disclose(
        page.rooms.iter().map(|it| it.room).chain(page.more).map(Notification::Unread).chain([Notification::Inbox]),
    )
}

pub fn threads(page: ThreadPage) -> Vec<Disclosure> {
    disclose(page.threads.iter().map(|it| Notification::Thread(it.room)).chain([Notification::Inbox]))
}

pub fn stars(rooms: Vec<RoomId>) -> Vec<Disclosure> {
    disclose([Notification::Stars(rooms)])
}

pub fn settings(settings: NotificationSettings) -> Vec<Disclosure> {
    let levels = settings.levels.into_iter().map(|(room, level)| Notification::Level(room, level));
    let topic = settings.topic.map(|_| Notification::Inbox);
    disclose(levels.chain(topic).chain(settings.escalation.map(Notification::Escalation)))
}

pub fn alert_settings(settings: &AlertSettings) -> Vec<Disclosure> {
    let has_rotation = serde_json::to_value(settings).is_ok_and(|it| !it["rotation"].is_null());
    let of_room = (!settings.steps.is_empty() || !settings.on_call.is_empty() || has_rotation)
        .then_some(Notification::RoomSettings);
    let monitors = settings.monitors.iter().map(|monitor| Notification::Monitor(monitor.room_id));
    let list = Notification::MonitorList(settings.monitors.iter().map(|monitor| monitor.room_id).collect());
    disclose(monitors.chain(of_room).chain([list, Notification::AlertList]))
}

pub fn unmatched(room: RoomId) -> Vec<Disclosure> {
    disclose([Notification::Unmatched(room)])
}

pub fn unreached(room: RoomId) -> Vec<Disclosure> {
    disclose([Notification::Unreached(room)])
}

impl Notification {
    /// Returns the name of the coverage counter to increment.
    pub fn counter(&self) -> &'static str {
        match self {
            Notification::AlertList => "alert lists read",
            Notification::Alert(_) => "open alerts read",
            Notification::Inbox => "inboxes read",
            Notification::Item(item) => match item.reason {
                InboxReason::Mention => "mentions read",
                InboxReason::Escalation => "escalation items read",
                _ => "other inbox items read",
            },
            Notification::Unread(_) => "unread rooms read",
            Notification::Thread(_) => "followed threads read",
            Notification::Stars(rooms) if rooms.is_empty() => "empty lists of stars read",
            Notification::Stars(_) => "stars read",
            Notification::Level(..) => "notification levels read",
            Notification::Escalation(_) => "escalation settings read",
            Notification::Unreached(_) => "unreached users reported",
            Notification::Unmatched(_) => "unmatched mentions reported",
            Notification::RoomSettings => "alert settings read",
            Notification::Monitor(_) => "monitors read",
            Notification::MonitorList(_) => "monitor lists read",
        }
    }

    /// Checks that a text is from its room, and that neither it nor its message was deleted by `applied`.
    pub fn check_text(&self, checker: &Checker, applied: LogIndex) -> Result<(), String> {
        let (room, seq, text) = match self {
            Notification::Alert(alert) => (alert.room_id, alert.seq, alert.text.as_str()),
            Notification::Item(item) if item.seq > Seq(0) => (item.room_id, item.seq, own_text(&item.text)),
            _ => return Ok(()),
        };
        let messages = &checker.timelines.get(&room).ok_or("the room has no messages")?.messages;
        let message = messages.get(&seq).ok_or("the message is not in the log")?;
        if matches!(self, Notification::Alert(_)) && text == "(the message has expired)" {
            ensure!(message.posted_at <= checker.trimmed, "an alert has lost the text of a retained message");
            return Ok(());
        }
        // An alert also shows an edit of one of its earlier messages.
        let earlier = messages.range(..seq).rev().map(|(_, it)| it).filter(|_| matches!(self, Notification::Alert(_)));
        let source = [message].into_iter().chain(earlier).find(|it| it.texts.values().any(|other| other == text));
        for message in [message, source.ok_or("the text is not that of the message")?] {
            ensure!(!message.is_deleted(applied), "a deleted text is readable: {message:?}");
        }
        Ok(())
    }

    pub fn is_permitted(&self, checker: &Checker, read: &Read, model: &Model, credential: Credential) -> bool {
        let permits = |permission| model.permits(credential, permission, read.context);
        let account = model.key(credential, read.context).map(|key| key.account);
        let account = account.filter(|account| permits(Permission::ReadInbox(*account)));
        match self {
            Notification::AlertList => permits(Permission::ListAlerts),
            Notification::Alert(alert) => permits(Permission::Read(alert.room_id)),
            Notification::Inbox => account.is_some(),
            Notification::Item(item) => {
                let message = checker.timelines.get(&item.room_id).and_then(|it| it.messages.get(&item.seq));
                permits(Permission::Read(item.room_id)) && account.is_some_and(|it| is_for((checker, model), it, item, message))
            }
            Notification::Thread(room) => account.is_some() && permits(Permission::Read(*room)),
            Notification::Stars(listed) => {
                let own = model.stars.iter().filter(|(other, _)| Some(*other) == account).map(|(_, room)| room);
                own.filter(|room| permits(Permission::Read(**room))).eq(listed)
            }
            Notification::Level(room, level) => {
                permits(Permission::Read(*room)) && account.and_then(|it| model.levels.get(&(it, *room))) == Some(level)
            }
            Notification::Escalation(escalation) => read.requests.iter().any(|(_, request)| {
                let Request::NotificationSettings { room: Some(room), .. } = request else { return false };
                let is_current = model.escalations.get(room).is_some_and(|(ms, _)| *ms == escalation.after_ms);
                is_current && permits(Permission::Read(*room))
            }),
            Notification::Unreached(room) => permits(Permission::Write(*room)),
            Notification::Unmatched(room) => permits(Permission::Post(*room)),
            Notification::RoomSettings => read.requests.iter().any(|(_, request)| {
                matches!(request, Request::AlertSettings { room: Some(room), .. } if permits(Permission::Read(*room)))
            }),
            Notification::MonitorList(listed) => read.requests.iter().any(|(_, request)| {
                let Request::AlertSettings { room: only, .. } = request else { return false };
                let requested = model.monitors.keys().filter(|room| only.is_none_or(|only| only == **room));
                requested.filter(|room| permits(Permission::Read(**room))).eq(listed)
            }),
            Notification::Monitor(room) | Notification::Unread(room) => permits(Permission::Read(*room)),
        }
    }
}

/// Returns whether a message puts a user on call, now or later.
fn gives_duty(text: &str, name: &str) -> bool {
    let text = text.to_lowercase();
    let users = text.strip_prefix("put ").and_then(|it| it.split_once(" on call"));
    let users = users.or_else(|| text.strip_prefix("set ")?.split_once(" to rotate "));
    users.is_some_and(|(users, _)| users.split(", ").any(|user| user == name))
}

/// Returns whether an item belongs in this account's inbox. `message` is `None` for an invitation.
fn is_for(
    (checker, model): (&Checker, &Model),
    account: AccountId,
    item: &InboxItem,
    message: Option<&Message>,
) -> bool {
    let kind = model.rooms[&item.room_id].kind;
    let Some(message) = message else { return item.reason == InboxReason::Invitation && kind == RoomKind::Private };
    let mentions = |name: &str| message.texts.values().any(|text| text.ends_with(&format!("@{name}")));
    // The aging mix checks which threads an account follows.
    let follows_a_thread = model.rooms[&item.room_id].users.contains(&account)
        || model.thread_followers.contains(&(account, item.room_id))
        || checker.timelines[&item.room_id].messages.range(..item.seq).flat_map(|(_, it)| it.texts.values()).any(
            |text| {
                let name = &model.accounts[&account].name;
                text.to_lowercase().contains(&format!("@{name}")) || gives_duty(text, name)
            },
        );
    // An account does not inherit the items of a deleted one with the same name. Its id is the index of its creation.
    message.quoted_at.0 > account.0
        && match item.reason {
            InboxReason::Mention => {
                let name = &model.accounts[&account].name;
                let is_fallback = message.repeats.is_some() && item.text.starts_with("@all ");
                let is_on_call = message.texts.values().any(|it| gives_duty(it, name));
                let is_announced = ["account changes", ROTATION_USER].contains(&&*message.item.user)
                    && [name, "all"].iter().any(|it| item.text.to_lowercase().contains(&format!("@{it}")));
                is_announced || mentions(name) || mentions("all") || is_fallback || is_on_call
            }
            InboxReason::Direct => kind == RoomKind::Direct,
            InboxReason::Message if message.item.reply_to().is_some() && follows_a_thread => true,
            InboxReason::Message => model.levels.get(&(account, item.room_id)) == Some(&NotificationLevel::All),
            InboxReason::Escalation => message.escalated_to.contains(&account),
            reason => reason == InboxReason::Alert,
        }
}

//! The chat's requests that have no result yet.

use std::collections::BTreeMap;

use super::alert_action::AlertAction;
use super::unread_summary::UnreadLine;
use crate::cli::commands::chat::input::NotificationCommand;
use crate::cli::commands::timeline::Message;
use crate::client::core::calls::Ticket;
use crate::client::core::subscriptions::ResumePoint;
use crate::model::{AlertChange, DestinationRequest, ErrorCode, HistoryRange, Hit, InboxItem, MessagePage, Search};
use crate::types::{FeatureLevel, RoomId, Seq};

/// What a pending request is for, which determines how its result is handled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum PendingRequest {
    Post {
        text: String,
        /// Whether the user was told that the message is pending.
        announced: bool,
        /// The recipients of a `/msg`.
        to: Vec<String>,
    },
    Create(String),
    Join(String),
    /// Rejoins a room after a reconnect, in case the cluster ended the membership in the meantime.
    Rejoin,
    /// Finds a room again by its name after the history has changed.
    Reopen(LostRoom),
    Leave(RoomId),
    Topic,
    /// Changes a room or a message. The result appears as a room event.
    Change,
    /// Makes an archived room writable again.
    Unarchive(RoomId),
    /// A change that the server will reject with this code, and its explanation.
    Explained(ErrorCode, String),
    /// Changes the role of this user.
    Role(String),
    /// Deletes the room with this id and name.
    Delete(RoomId, String),
    /// Opens a direct conversation in order to post this text to it.
    DirectMessage {
        text: String,
        announced: bool,
        to: Vec<String>,
    },
    /// Opens a direct conversation in order to make it the current room.
    OpenDirect(Vec<String>),
    /// Creates a private room in order to join it.
    CreatePrivate(String),
    OwnRooms,
    Name(String),
    Users,
    Rooms {
        first: bool,
    },
    /// Finds a room that the user has not joined, in order to list its users.
    FindForWho(String),
    Who(String),
    ShowTopic,
    /// `/search`, with the hits so far.
    Search(Search, Vec<Hit>),
    /// Finds out whether `/since` has anything to show from this Unix time on.
    Since(u64),
    Ping,
    Status,
    Alerts,
    AlertAction(AlertAction),
    /// Lists the alerts in order to close those of the room with this name.
    CloseAlertsOf(String),
    /// Closes one of them.
    CloseAlert,
    OwnFiles,
    /// An operation whose success is reported with this text.
    Confirm(String),
    /// Like `Confirm`, for a take of the alert with this room and first message.
    Take(String, (RoomId, Seq)),
    /// Finds out until when that alert is quiet.
    TakeEnd((RoomId, Seq)),
    /// Like `Confirm`, for a change of alert settings.
    Configure(RoomId, String, AlertChange),
    /// `/inbox`, with the items received so far.
    Inbox(Vec<InboxItem>),
    /// `/since`, with the message after which it has replayed the room.
    UnreadItems {
        room: RoomId,
        marker: Option<Seq>,
    },
    /// The unread rooms at the start, with what to show if the server cannot list them.
    UnreadRooms(Vec<UnreadLine>),
    /// Finds the first unread message or reply of this room.
    FirstUnread(RoomId),
    FollowInbox,
    /// A command that shows or changes the notification settings of a room.
    Settings(RoomId, NotificationCommand),
    /// A command that shows or changes the alert settings of a room, or lists the monitors of all rooms.
    AlertSettings(Option<RoomId>, NotificationCommand),
    /// Finds out whether the server can decode what this command sends.
    CheckLevel(GatedCommand),
    Destinations(DestinationRequest),
    Messages(MessageRequest),
    History(HistoryRequest),
    /// Like `FirstUnread`, at a server that knows only the read marker.
    ReadMarker(RoomId),
    /// Finds out whether the cluster can mark these replies as read.
    ShownReplies(RoomId, Vec<Seq>),
    ReadReplies,
    /// Sets a room's notification level, whose success is reported with this text.
    SetLevel(String),
    WatchAlerts,
    RecheckAlerts,
    MutedRooms,
    /// The latest inbox items for the prompt's count, with those received so far.
    CountUnread(Vec<InboxItem>),
    /// Lists the rooms in order to find those of the last chat.
    SavedRooms,
    /// Joins one of them.
    JoinSaved(RoomId),
    /// Lists rooms for completion.
    RoomNames,
    /// Lists users for completion.
    Names,
}

impl PendingRequest {
    /// Returns true for a query that the user has not asked for, and whose delay or failure is therefore not shown.
    pub fn is_background(&self) -> bool {
        matches!(
            self,
            Self::OwnRooms
                | Self::FollowInbox
                | Self::UnreadRooms(_)
                | Self::ShownReplies(..)
                | Self::WatchAlerts
                | Self::TakeEnd(_)
                | Self::RecheckAlerts
                | Self::MutedRooms
                | Self::CountUnread(_)
                | Self::SavedRooms
                | Self::JoinSaved(_)
                | Self::RoomNames
                | Self::Names
        )
    }

    /// Returns true for a command that changes something that outlasts this chat, other than by posting a message.
    pub fn is_change(&self) -> bool {
        use NotificationCommand::{Configure, ReopenMessage};
        matches!(
            self,
            Self::Change
                | Self::Unarchive(_)
                | Self::Explained(..)
                | Self::Role(_)
                | Self::Delete(..)
                | Self::Topic
                | Self::Confirm(_)
                | Self::SetLevel(_)
                | Self::Configure(..)
                | Self::Take(..)
                | Self::CheckLevel(_)
                | Self::AlertAction(_)
                | Self::Create(_)
                | Self::CreatePrivate(_)
                | Self::CloseAlertsOf(_)
                | Self::CloseAlert
                | Self::Destinations(
                    DestinationRequest::Add(..)
                        | DestinationRequest::AddForDuty(..)
                        | DestinationRequest::AddWithOptions(..)
                        | DestinationRequest::Remove(_)
                )
                | Self::AlertSettings(_, Configure(_) | ReopenMessage(..))
        )
    }
}

/// A command that needs a recent feature level. An older server would close the connection each time that it receives the
/// command's operation or request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum GatedCommand {
    Configure(RoomId, AlertChange),
    Destinations(DestinationRequest),
    Snooze(AlertAction),
}

impl GatedCommand {
    pub fn level(&self) -> FeatureLevel {
        match self {
            Self::Configure(_, change) => change.level(),
            Self::Destinations(request) => request.level(),
            Self::Snooze(_) => FeatureLevel::PAGING_POLICIES,
        }
    }

    /// Returns what an older server cannot do.
    pub fn action(&self) -> &'static str {
        match self {
            Self::Configure(_, AlertChange::MonitorCron { .. }) => "store a cron schedule",
            Self::Configure(..) => "store this setting",
            Self::Destinations(DestinationRequest::TestEmergency(_)) => "send an emergency test",
            Self::Destinations(_) => "store a destination with this option",
            Self::Snooze(_) => "snooze an alert",
        }
    }
}

/// A query for selected messages, with the pages received so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct MessageRequest {
    pub room: RoomId,
    pub purpose: Purpose,
    pub received: MessagePage,
}

/// A `/history` command, with the messages found so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct HistoryRequest {
    pub room: RoomId,
    /// What the user asked for, which may take several pages.
    pub range: HistoryRange,
    pub messages: Vec<Message>,
    pub pages: usize,
    pub fresh: bool,
}

/// A change to the pins also starts with a query. An older server can reject that, but would close the connection each
/// time that it receives an operation that it does not know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// Shows the messages, or this note if there are none.
    Show(&'static str),
    /// Show the thread that this message starts or belongs to.
    Thread(Seq),
    Pin(Seq),
    /// Unpins the pinned message that contains these words.
    Unpin(String),
    /// Shows this message, and asks whether to delete it.
    Delete(Seq),
}

/// A room that the user had joined in the previous history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct LostRoom {
    pub id: RoomId,
    pub name: String,
    /// `None` if its subscription had not reached the client yet.
    pub point: Option<ResumePoint>,
    pub was_current: bool,
    /// The posts that were never sent to it, and that wait until it is found again.
    pub unsent: Vec<Ticket>,
}

/// The pending requests by ticket.
#[derive(Clone, Debug, Default)]
pub(super) struct PendingRequests {
    table: BTreeMap<Ticket, PendingRequest>,
    /// The rooms of the requests that are plain posts, and so refer to nothing else of a history.
    plain_posts: BTreeMap<Ticket, RoomId>,
    last_ticket: u64,
}

impl PendingRequests {
    /// Adds a request under a new ticket.
    pub fn track(&mut self, request: PendingRequest) -> Ticket {
        self.last_ticket += 1;
        let ticket = Ticket(self.last_ticket);
        self.table.insert(ticket, request);
        ticket
    }

    /// Adds a removed request again, because more of its result will follow.
    pub fn put_back(&mut self, ticket: Ticket, request: PendingRequest) {
        self.table.insert(ticket, request);
    }

    pub fn get_mut(&mut self, ticket: Ticket) -> Option<&mut PendingRequest> {
        self.table.get_mut(&ticket)
    }

    pub fn remove(&mut self, ticket: Ticket) -> Option<PendingRequest> {
        self.plain_posts.remove(&ticket);
        self.table.remove(&ticket)
    }

    pub fn mark_plain_post(&mut self, ticket: Ticket, room: RoomId) {
        self.plain_posts.insert(ticket, room);
    }

    /// Makes a plain post wait for its room, if that is being found again. Returns whether it does.
    pub fn hold_post(&mut self, ticket: Ticket) -> bool {
        let room = self.plain_posts.get(&ticket);
        let waiting = self.table.values_mut().find_map(|request| match request {
            PendingRequest::Reopen(lost) if Some(&lost.id) == room => Some(&mut lost.unsent),
            _ => None,
        });
        waiting.map(|unsent| unsent.push(ticket)).is_some()
    }

    pub fn contains(&self, request: &PendingRequest) -> bool {
        self.table.values().any(|other| other == request)
    }

    /// Returns the replies of a room that wait to be marked as read.
    pub fn shown_replies(&mut self, room: RoomId) -> Option<&mut Vec<Seq>> {
        self.table.values_mut().find_map(|request| match request {
            PendingRequest::ShownReplies(other, replies) if *other == room => Some(replies),
            _ => None,
        })
    }

    /// Counts the messages, including those that wait for their conversation.
    pub fn messages(&self) -> usize {
        self.message_texts().count()
    }

    /// Returns the texts of those messages, in order.
    pub fn message_texts(&self) -> impl Iterator<Item = &str> {
        self.table.values().filter_map(|request| match request {
            PendingRequest::Post { text, .. } | PendingRequest::DirectMessage { text, .. } => Some(text.as_str()),
            _ => None,
        })
    }

    /// Returns whether the user has been told that a message is pending.
    pub fn has_slow_message(&self) -> bool {
        use PendingRequest::{DirectMessage, Post};
        self.count(|request| matches!(request, Post { announced: true, .. } | DirectMessage { announced: true, .. }))
            > 0
    }

    /// Returns whether a room of the last chat or of a lost history is being joined again.
    pub fn is_rejoining(&self) -> bool {
        self.count(|request| matches!(request, PendingRequest::JoinSaved(_) | PendingRequest::Reopen(_))) > 0
    }

    /// Counts the messages that have been submitted.
    pub fn posts(&self) -> usize {
        self.count(|request| matches!(request, PendingRequest::Post { .. }))
    }

    pub fn changes(&self) -> usize {
        self.count(PendingRequest::is_change)
    }

    /// Returns whether a request is the first step of an operation that is not submitted yet.
    pub fn precedes_operation(&self) -> bool {
        use PendingRequest::{AlertAction, CloseAlert, CloseAlertsOf, DirectMessage, Messages, Settings};
        self.table.values().any(|request| {
            matches!(
                request,
                DirectMessage { .. }
                    | AlertAction(_)
                    | CloseAlertsOf(_)
                    | CloseAlert
                    | Settings(..)
                    | Messages(_)
                    | PendingRequest::CheckLevel(GatedCommand::Snooze(_))
            )
        })
    }

    /// Returns whether a request will replace `current` as the current room.
    pub fn switches_from(&self, current: Option<RoomId>) -> bool {
        self.table.values().any(|request| match request {
            PendingRequest::Create(_)
            | PendingRequest::Join(_)
            | PendingRequest::OpenDirect(_)
            | PendingRequest::CreatePrivate(_) => true,
            PendingRequest::Leave(room) => current == Some(*room),
            PendingRequest::Reopen(lost) => lost.was_current,
            _ => false,
        })
    }

    /// Marks all messages as reported to be pending. Returns false if they already were.
    pub fn announce_messages(&mut self) -> bool {
        let mut new = false;
        for request in self.table.values_mut() {
            if let PendingRequest::Post { announced, .. } | PendingRequest::DirectMessage { announced, .. } = request {
                new |= !*announced;
                *announced = true;
            }
        }
        new
    }

    /// Forgets the requests whose results would be applied to whichever room has their room id in a changed history.
    pub fn forget_room_ids(&mut self) {
        use PendingRequest::{
            AlertAction, History, Leave, Messages, ReadMarker, Rejoin, Settings, ShownReplies, UnreadItems,
        };
        self.table.retain(|_, request| {
            !matches!(
                request,
                Rejoin
                    | Leave(_)
                    | Settings(..)
                    | AlertAction(_)
                    | Messages(_)
                    | History(_)
                    | ReadMarker(_)
                    | PendingRequest::FirstUnread(_)
                    | PendingRequest::TakeEnd(_)
                    | PendingRequest::CheckLevel(GatedCommand::Configure(..) | GatedCommand::Snooze(_))
                    | PendingRequest::UnreadRooms(_)
                    | ShownReplies(..)
                    | UnreadItems { .. }
            )
        });
    }

    fn count(&self, select: fn(&PendingRequest) -> bool) -> usize {
        self.table.values().filter(|request| select(request)).count()
    }
}

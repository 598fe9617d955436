//! Operations that a client performs in a session.

pub(super) mod extensions;
pub(super) mod wrappers;

use std::borrow::Cow;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use self::extensions::Extensions;
use self::wrappers::OperationExtras;
use super::messages::presentation::Presentation;
use super::{
    AlertChange, Amendment, Attachment, EventKind, FileMessage, Name, Notice, NotificationLevel, PersonalChange, Ping,
    Report, RoomChange, RoomRole, format_delay,
};
use crate::types::{ClientSeq, FeatureLevel, FileId, Lamport, RoomId, Seq, SessionId};

/// An idempotency key. The client derives it by hashing a user-supplied id and the input line number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct IdempotencyKey(pub [u8; 16]);

/// A replicated operation. It is applied exactly once and produces an [`Outcome`](super::Outcome).
///
/// After you add a variant, the compiler points out where to add its properties, encoding, validation and effect.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Operation<'a> {
    /// Posts a text message. If the same client key has already posted with the idempotency key `dedup`, the message is
    /// not posted again.
    Post {
        room: RoomId,
        text: Cow<'a, str>,
        dedup: Option<IdempotencyKey>,
    },
    /// Posts a structured message. Otherwise the same as `Post`.
    Notify {
        room: RoomId,
        notice: Box<Notice<'a>>,
        dedup: Option<IdempotencyKey>,
    },
    /// Creates a public room. With `or_find`, an existing room of that name is returned instead of an error.
    Create {
        room: Name,
        or_find: bool,
    },
    /// Joins a room.
    Join {
        room: Name,
    },
    Leave {
        room: RoomId,
    },
    /// Sets a room's topic. An empty text clears it.
    Topic {
        room: RoomId,
        text: Cow<'a, str>,
    },
    /// Changes the session's user name.
    Rename {
        name: Name,
    },
    /// Closes the session. The session leaves all its rooms and releases its name. The name stays in use if another
    /// session also holds it.
    Close,
    /// Creates a private room for the caller and `people`. If `name` is `None`, opens the direct message between these
    /// users instead, creating it if it does not exist.
    Gather {
        name: Option<Name>,
        people: Vec<Name>,
    },
    /// Sets a user's role in a room. `None` removes the user's role.
    Place {
        room: RoomId,
        person: Name,
        standing: Option<RoomRole>,
    },
    Change {
        room: RoomId,
        change: RoomChange,
    },
    /// Amends message number `seq`, for example by editing it, deleting it or reacting to it. See [`Amendment`].
    Amend {
        room: RoomId,
        seq: Seq,
        amendment: Amendment<'a>,
    },
    /// Posts a webhook's notice, unless `report` shows that it is outdated. The outcome is then `Done`. If the outcome
    /// is `Refused(Busy)`, another operation has changed the alert group meanwhile, and this one must be submitted again.
    Report {
        room: RoomId,
        notice: Box<Notice<'a>>,
        report: Box<Report>,
        dedup: Option<IdempotencyKey>,
    },
    /// Sets the caller's notification level for a room. `None` restores the default.
    SetNotificationLevel {
        room: RoomId,
        level: Option<NotificationLevel>,
    },
    /// Makes a room notify `users` when an alert stays untaken for `after_ms`. No users turn that off.
    SetEscalation {
        room: RoomId,
        after_ms: u64,
        users: Vec<Name>,
    },
    /// Starts the upload of a file for a room. `size` is in bytes, or `None` if it is not known yet. The outcome is
    /// `Reserved`, or `Posted` if a message with the idempotency key `dedup` exists.
    ReserveFile {
        room: RoomId,
        size: Option<u64>,
        dedup: Option<IdempotencyKey>,
    },
    /// Posts a message with an uploaded file. `attachment` is that of `FileResponse::Stored`, with a name. The notice may
    /// be empty. Otherwise the same as `Notify`.
    PostFile {
        room: RoomId,
        notice: Box<Notice<'a>>,
        attachment: Box<Attachment>,
        dedup: Option<IdempotencyKey>,
    },
    /// Abandons an upload of the caller's key. The outcome is `Done`, also if there is no such upload.
    CancelFile {
        file: FileId,
    },
    /// Performs `post`, which is a `Post`, `Notify`, `Report` or `PostFile`, and stores what only some clients show of
    /// its message. Below feature level 8, a server submits only `post`.
    Presented {
        post: Box<Operation<'a>>,
        presentation: Arc<Presentation>,
    },
    /// Reports a job's run to one of the room's monitors. It posts no message, and the outcome is `Done`.
    Ping {
        room: RoomId,
        ping: Box<Ping>,
    },
    /// Changes a room's alert settings, and posts a message that says so. The outcome is `Done`.
    ConfigureAlerts {
        room: RoomId,
        change: Box<AlertChange>,
    },
    /// Changes something for the caller's account only. It produces no event, and the outcome is `Done`.
    Personal {
        change: Box<PersonalChange>,
    },
    /// Performs `post`, which is a `Presented` or what that can hold, if `name` refers to its room when it is applied.
    /// Otherwise the outcome is `Refused(NoSuchRoom)`, and its idempotency key stays unused. A sender can therefore take the
    /// room's id from a state that may be stale.
    Named {
        name: Name,
        post: Box<Operation<'a>>,
    },
    /// Performs `operation`, which is not `Extended`, with facts that were added after its release. Requires feature level 10.
    Extended {
        operation: Box<Operation<'a>>,
        extensions: Extensions,
    },
}

/// How an operation counts against the rate limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Weight {
    /// As one short message.
    Minimal,
    /// As a message of its encoded size.
    Message,
    /// As a change, which every client has to process.
    Change,
    /// As a change or as a message of its encoded size, whichever is more.
    SizedChange,
}

/// The room id that an operation carries, and what for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RoomUse {
    None,
    /// The operation concerns presence in the room, or adds nothing to its history.
    Reference(RoomId),
    /// The operation adds to the room's history, so the room's home orders it.
    History(RoomId),
}

/// Defines [`OperationKind`] and one method of [`Operation`] per column. A row starts with the variant, the fields that
/// its columns use, and its kind number.
macro_rules! operations {
    ($(
        $variant:ident { $($field:ident),* } = $number:literal, level: $level:expr,
        weight: $weight:ident, needs_name: $needs_name:literal, room: $room:expr, text_bytes: $text_bytes:expr;
    )*) => {
        /// An [`Operation`] without its fields. The discriminant is its command kind on the wire and in the log.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[repr(u16)]
        pub(crate) enum OperationKind {
            $($variant = $number,)*
        }

        impl OperationKind {
            pub(crate) const fn from_number(number: u16) -> Option<OperationKind> {
                match number {
                    $($number => Some(OperationKind::$variant),)*
                    _ => None,
                }
            }
        }

        #[expect(unused_variables, reason = "each column uses only some of its row's fields")]
        impl Operation<'_> {
            pub(crate) fn kind(&self) -> OperationKind {
                match self {
                    $(Operation::$variant { $($field,)* .. } => OperationKind::$variant,)*
                }
            }

            /// Returns the feature level that the cluster needs in order to apply this operation.
            #[must_use]
            pub fn level(&self) -> FeatureLevel {
                match self {
                    $(Operation::$variant { $($field,)* .. } => $level,)*
                }
            }

            pub(crate) fn weight(&self) -> Weight {
                match self {
                    $(Operation::$variant { $($field,)* .. } => Weight::$weight,)*
                }
            }

            /// Returns whether the session must hold its name. Renaming and closing do not require that, so that a
            /// session that has lost its name can recover.
            pub(crate) fn needs_name(&self) -> bool {
                match self {
                    $(Operation::$variant { $($field,)* .. } => $needs_name,)*
                }
            }

            pub(crate) fn room_use(&self) -> RoomUse {
                match self {
                    $(Operation::$variant { $($field,)* .. } => $room,)*
                }
            }

            /// Returns the approximate size of the texts, which counts against the limits of a client's outbox.
            pub(crate) fn text_bytes(&self) -> usize {
                match self {
                    $(Operation::$variant { $($field,)* .. } => $text_bytes,)*
                }
            }
        }
    };
}

// A number must never change or be reused. `protocol::wire::command` has those of the other commands.
operations! {
    Post { room, text } = 1, level: FeatureLevel::RELEASED,
        weight: Message, needs_name: true, room: RoomUse::History(*room), text_bytes: text.len();
    Create { room } = 2, level: FeatureLevel::RELEASED,
        weight: Change, needs_name: true, room: RoomUse::None, text_bytes: room.shown.len();
    Join { room } = 3, level: FeatureLevel::RELEASED,
        weight: Change, needs_name: true, room: RoomUse::None, text_bytes: room.shown.len();
    Leave { room } = 4, level: FeatureLevel::RELEASED,
        weight: Change, needs_name: true, room: RoomUse::Reference(*room), text_bytes: 0;
    Topic { room, text } = 5, level: FeatureLevel::RELEASED,
        weight: Change, needs_name: true, room: RoomUse::History(*room), text_bytes: text.len();
    Rename { name } = 6, level: FeatureLevel::RELEASED,
        weight: Change, needs_name: false, room: RoomUse::None, text_bytes: name.shown.len();
    Close {} = 8, level: FeatureLevel::RELEASED,
        weight: Minimal, needs_name: false, room: RoomUse::None, text_bytes: 0;
    Notify { room, notice } = 9, level: FeatureLevel(4),
        weight: Message, needs_name: true, room: RoomUse::History(*room), text_bytes: notice.len();
    Gather { people } = 10, level: FeatureLevel(5),
        weight: Change, needs_name: true, room: RoomUse::None, text_bytes: name_bytes(people);
    Place { room } = 11, level: FeatureLevel(5),
        weight: Change, needs_name: true, room: RoomUse::History(*room), text_bytes: 0;
    Change { room } = 12, level: FeatureLevel(5),
        weight: Change, needs_name: true, room: RoomUse::History(*room), text_bytes: 0;
    Amend { room, amendment } = 13, level: amendment_level(amendment),
        weight: Change, needs_name: true, room: RoomUse::History(*room),
        text_bytes: if let Amendment::Text(text) = amendment { text.len() } else { 0 };
    Report { room, notice } = 20, level: FeatureLevel::NOTIFICATIONS,
        weight: SizedChange, needs_name: true, room: RoomUse::History(*room), text_bytes: notice.len();
    SetNotificationLevel { room } = 21, level: FeatureLevel::NOTIFICATIONS,
        weight: SizedChange, needs_name: true, room: RoomUse::Reference(*room), text_bytes: 0;
    SetEscalation { room, users } = 22, level: FeatureLevel::NOTIFICATIONS,
        weight: SizedChange, needs_name: true, room: RoomUse::History(*room), text_bytes: name_bytes(users);
    ReserveFile { room } = 23, level: FeatureLevel::FILES,
        weight: SizedChange, needs_name: true, room: RoomUse::Reference(*room), text_bytes: 0;
    PostFile { room, notice } = 24, level: FeatureLevel::FILES,
        weight: SizedChange, needs_name: true, room: RoomUse::History(*room), text_bytes: notice.len();
    CancelFile {} = 25, level: FeatureLevel::FILES,
        weight: SizedChange, needs_name: false, room: RoomUse::None, text_bytes: 0;
    Presented { post, presentation } = 26, level: FeatureLevel::AGING,
        weight: SizedChange, needs_name: true, room: post.room_use(),
        text_bytes: post.text_bytes() + presentation.size_bound();
    Named { post } = 27, level: FeatureLevel::NAMED_POSTS,
        weight: SizedChange, needs_name: true, room: post.room_use(), text_bytes: post.text_bytes();
    Extended { operation, extensions } = 28, level: extensions.level().max(operation.level()),
        weight: SizedChange, needs_name: true, room: operation.room_use(), text_bytes: operation.text_bytes();
    Ping { room, ping } = 29, level: ping.level(),
        weight: Message, needs_name: true, room: RoomUse::Reference(*room), text_bytes: ping.text_bytes();
    ConfigureAlerts { room, change } = 30, level: change.level(),
        weight: SizedChange, needs_name: true, room: RoomUse::History(*room), text_bytes: change.text_bytes();
    Personal { change } = 31, level: change.level(),
        weight: SizedChange, needs_name: true, room: change.room().map_or(RoomUse::None, RoomUse::Reference),
        text_bytes: change.text_bytes();
}

fn amendment_level(amendment: &Amendment<'_>) -> FeatureLevel {
    match amendment {
        Amendment::Text(_)
        | Amendment::Deleted
        | Amendment::Reaction(..)
        | Amendment::Taken
        | Amendment::Settled
        | Amendment::Reminder { .. } => FeatureLevel(5),
        Amendment::Released => FeatureLevel::NOTIFICATIONS,
        Amendment::Pinned(_) => FeatureLevel::PINS,
        Amendment::Reopened => FeatureLevel::ALERTING,
    }
}

fn name_bytes(names: &[Name]) -> usize {
    names.iter().map(|name| name.shown.len()).sum()
}

impl<'a> Operation<'a> {
    /// Returns the room and the notice that this operation posts, if any.
    pub(crate) fn notice(&self) -> Option<(RoomId, &Notice<'a>)> {
        match self.unwrapped() {
            Operation::Notify { room, notice, .. }
            | Operation::Report { room, notice, .. }
            | Operation::PostFile { room, notice, .. } => Some((*room, notice)),
            _ => None,
        }
    }

    pub(crate) fn replacement_key(&self) -> Option<(RoomId, &str)> {
        self.notice().map(|(room, notice)| (room, &*notice.key)).filter(|(_, key)| !key.is_empty())
    }

    /// Returns the operation that takes the alert of a message, for `snooze_ms` if that is given.
    pub(crate) fn take(room: RoomId, seq: Seq, snooze_ms: Option<u64>) -> Operation<'a> {
        let extensions = Extensions { snooze_ms, ..Extensions::default() };
        Operation::Amend { room, seq, amendment: Amendment::Taken }
            .wrap(OperationExtras { extensions, ..OperationExtras::default() })
    }

    /// Returns the operation that posts a notice. One that has only a text becomes a plain message.
    pub(crate) fn posting(room: RoomId, notice: Notice<'a>, dedup: Option<IdempotencyKey>) -> Operation<'a> {
        if notice.len() == notice.text.len() && notice.priority == Notice::DEFAULT_PRIORITY {
            Operation::Post { room, text: notice.text, dedup }
        } else {
            Operation::Notify { room, notice: Box::new(notice), dedup }
        }
    }
}

impl Operation<'_> {
    /// Returns the room id that the operation carries, if any.
    pub(crate) fn room_id(&self) -> Option<RoomId> {
        match self.room_use() {
            RoomUse::Reference(room) | RoomUse::History(room) => Some(room),
            RoomUse::None => None,
        }
    }

    /// Returns whether the operation changes how all alerts of its room page or escalate.
    pub(crate) fn sets_alert_policy(&self) -> bool {
        match self {
            Operation::ConfigureAlerts { change, .. } => change.is_policy(),
            other => matches!(other, Operation::SetEscalation { .. }),
        }
    }

    /// Returns the text of the message that this operation posts, if any.
    #[must_use]
    pub fn message_text(&self) -> Option<&str> {
        match self.unwrapped() {
            Operation::Post { text, .. } => Some(text),
            other => other.notice().map(|(_, notice)| &*notice.text),
        }
    }

    /// Returns the room and the texts in which this operation can mention users.
    pub(crate) fn mentioning_texts(&self) -> Option<(RoomId, [&str; 2])> {
        match self.unwrapped() {
            Operation::Post { room, text, .. } | Operation::Amend { room, amendment: Amendment::Text(text), .. } => {
                Some((*room, ["", text]))
            }
            other => other.notice().map(|(room, notice)| (room, [&*notice.title, &*notice.text])),
        }
    }

    /// Returns the kind of event that this operation produces. Whether it produces any, and in which rooms, is only
    /// known when it is applied.
    #[must_use]
    pub fn event_kind(&self) -> EventKind<'_> {
        match self {
            Operation::Post { text, .. } => EventKind::Message(text.as_ref().into()),
            Operation::Notify { notice, .. } | Operation::Report { notice, .. } => {
                EventKind::Notice(notice.by_ref().into())
            }
            Operation::PostFile { notice, attachment, .. } => {
                let (notice, attachment) = (notice.by_ref(), (**attachment).clone());
                EventKind::File(FileMessage { notice, attachment, url: String::new() }.into())
            }
            Operation::Presented { post, .. } | Operation::Named { post, .. } => post.event_kind(),
            Operation::Extended { operation, .. } => operation.event_kind(),
            // These texts are part of the replicated history, so they must not change.
            Operation::SetEscalation { users, .. } if users.is_empty() => {
                EventKind::Message("turned off the escalation of alerts".into())
            }
            Operation::SetEscalation { after_ms, users, .. } => {
                let names: Vec<&str> = users.iter().map(|user| &*user.shown).collect();
                let (names, delay) = (names.join(", "), format_delay(*after_ms));
                EventKind::Message(format!("set alerts to escalate to {names} if no one takes them for {delay}").into())
            }
            Operation::ConfigureAlerts { change, .. } => EventKind::Message(change.text().into()),
            // Never delivered: the operation produces no event.
            Operation::Ping { .. }
            | Operation::Personal { .. }
            | Operation::SetNotificationLevel { .. }
            | Operation::ReserveFile { .. }
            | Operation::CancelFile { .. } => EventKind::Joined,
            Operation::Create { .. } => EventKind::Created,
            Operation::Join { .. } => EventKind::Joined,
            Operation::Leave { .. } | Operation::Close => EventKind::Left,
            Operation::Topic { text, .. } => EventKind::Topic(text.as_ref().into()),
            Operation::Rename { name } => EventKind::Renamed(name.shown.as_ref().into()),
            Operation::Gather { .. } => EventKind::Created,
            Operation::Place { person: user, standing: role, .. } => {
                EventKind::Placed(user.shown.as_ref().into(), *role)
            }
            Operation::Change { change: RoomChange::Name(name), .. } => EventKind::Titled(name.shown.as_ref().into()),
            Operation::Change { change: RoomChange::Archived(is_archived), .. } => EventKind::Archived(*is_archived),
            // Never delivered: the room no longer exists.
            Operation::Change { change: RoomChange::Deleted, .. } => EventKind::Archived(true),
            Operation::Amend { seq, amendment, .. } => EventKind::Amended(*seq, amendment.by_ref().into()),
        }
    }
}

/// Identifies an operation by its session and sequence number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct OperationHeader {
    pub session: SessionId,
    /// The operation's sequence number. It is applied only if it directly follows the session's last one.
    pub seq: ClientSeq,
    /// The lowest sequence number whose outcome the client has not received. Earlier outcomes can be discarded.
    pub unacknowledged: ClientSeq,
    /// The highest Lamport timestamp that the client has seen.
    pub lamport: Lamport,
}

/// An operation with its header and the sender's name. The name is included so that events can be rebuilt from the log
/// entry alone.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SequencedOperation<'a> {
    pub head: OperationHeader,
    pub user: Cow<'a, str>,
    pub act: Operation<'a>,
}

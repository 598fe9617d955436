//! The commands stored in the log. They are grouped by who may submit them, so that each handler can match exhaustively
//! on its own group.
//!
//! A command's format and size are validated before it enters the log. Checks that depend on the state happen when it
//! is applied. A log entry contains everything needed to rebuild its events except their positions, so history read
//! from the log matches what live subscribers saw.

use std::borrow::Cow;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::accounts::identity_change::IdentityChange;
use super::alerts::announcements::ANNOUNCER;
use super::alerts::cluster_notice::ClusterNotice;
use super::cluster::retention::RetentionCommand;
use super::delivery::take_links::LinkedTake;
use super::delivery::{DeliveryCommand, DestinationChange};
use super::files::{LeaderFileCommand, ServerFileCommand};
use super::homes::{LeaderHomeCommand, RoomAction, ServerHomeCommand};
use super::operation::{OperationDraft, OperationView};
use super::ownership::OwnershipChange;
use crate::chat::operation::{Identity, Mentions, Recall};
use crate::config::{Setting, SettingSet};
use crate::model::{
    AccountRole, Amendment, AuthMode, ErrorCode, EventDetails, EventKind, Notice, Operation, OperationHeader,
    Presentation, RoomEvent, SequencedOperation,
};
use crate::types::{
    AccountId, FeatureLevel, Lamport, LogIndex, MessageRef, Network, Position, RoomId, Seq, ServerId, SessionId,
};

pub use super::accounts::credentials::{NewKey, PasswordHash};
pub use super::actor::{Actor, KeyId, SecretHash};
pub use super::env::{Settings, Stamp};
pub use super::sessions::lifecycle::OpenCommand;

// Re-exported because earlier releases of the library exposed this path.
#[doc(hidden)]
pub use crate::model::Name;
released_paths!(chat::command);

/// A command in the log, stored after its [`Stamp`]. The numeric tags are defined in `protocol::wire::command`.
///
/// A decoded command borrows its strings from the input, because each message is decoded several times and none of the
/// callers needs an owned copy.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Command<'a> {
    /// From a session.
    Act(SequencedOperation<'a>),
    /// From a client that has no session yet.
    Open(OpenCommand),
    /// From a server, on behalf of its clients.
    Server(ServerCommand),
    /// From the leader. No other server may submit one.
    Leader(LeaderCommand<'a>),
    /// From a server, on behalf of a client that changes accounts, keys or invitations.
    Account(Box<AccountCommand<'a>>),
    /// From a session, with the mentions that its server has resolved. Requires feature level 7.
    Mentioning(Box<(SequencedOperation<'a>, Mentions)>),
    /// From a session, with facts about an earlier message that its server has read from the log. Requires feature level 8.
    Recalled(Box<(SequencedOperation<'a>, Option<Mentions>, Recall)>),
}

// Each command is moved several times, at up to 100,000 commands per second, so rare large variants are boxed.
const _: () = assert!(size_of::<Command<'_>>() <= size_of::<SequencedOperation<'_>>() + 8);

/// A change to accounts, keys, invitations, bans, settings or rooms. It is idempotent, so a server retries it until it
/// is applied.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct AccountCommand<'a> {
    /// A unique id that is used to detect retries of this command and to route the reply to the waiting client.
    pub ticket: u64,
    /// Who requested the change. The request is authorized when the command is applied.
    pub by: Actor,
    /// The requester's name, for the audit log.
    pub author: Cow<'a, str>,
    /// The name of the affected account or public room, for the audit log and for leave events.
    pub name: Cow<'a, str>,
    pub change: Change,
}

/// The change that an [`AccountCommand`] makes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Change {
    /// Creates an account.
    Register {
        name: Name,
        password: Option<PasswordHash>,
        rank: AccountRole,
        key: Option<NewKey>,
        invitation: Option<KeyId>,
    },
    /// Adds a key to an account. `generation` is the account's password generation at the time the password was
    /// verified.
    AddKey {
        account: AccountId,
        generation: u32,
        key: NewKey,
    },
    /// Revokes keys of an account.
    RemoveKeys {
        account: AccountId,
        keys: Vec<KeyId>,
    },
    /// Sets or removes the password. If the old password was verified, `generation` is the account's password
    /// generation at that time.
    Password {
        account: AccountId,
        generation: u32,
        hash: Option<PasswordHash>,
    },
    Rank {
        account: AccountId,
        rank: AccountRole,
    },
    Suspend {
        account: AccountId,
        is_suspended: bool,
    },
    Delete {
        account: AccountId,
    },
    /// Creates an invitation. `code` is the hash of the invitation code.
    Invite {
        code: KeyId,
        uses: u32,
        expires_ms: u64,
    },
    Uninvite {
        code: KeyId,
    },
    /// Bans a network until `expires_ms`, or forever if that is 0.
    Ban {
        network: Network,
        expires_ms: u64,
    },
    Unban {
        network: Network,
    },
    /// Removes the caller's key. Unlike a revoked key, a logged-out login key may log in again. Requires feature level
    /// 6.
    LogOut {
        account: AccountId,
    },
    /// Sets the password and revokes all keys, including logged-out ones. Requires feature level 6.
    PasswordAndRevoke {
        account: AccountId,
        hash: Option<PasswordHash>,
    },
    /// Records a cluster-wide setting. Requires feature level 7.
    Configure(Setting),
    /// Moves or deletes a room. Requires feature level 7.
    Room(RoomId, RoomAction),
    /// Sets the log's time back from the future. Requires feature level 8.
    ResetTime {
        to_ms: u64,
    },
    /// Like `RemoveKeys` for another user's account, but the audit entry names the keys. Requires feature level 8.
    RevokeKeys {
        account: AccountId,
        keys: Vec<KeyId>,
    },
    /// Adds a token of scope `post` to the caller's account. `name` includes the bot marker. Requires feature level 8.
    AddBot {
        account: AccountId,
        key: NewKey,
        name: Name,
    },
    /// Changes or tests a destination of the caller's account. Requires feature level 8.
    Destination(DestinationChange),
    /// Like `Password`, but without the old password, so the caller must still be an administrator when it is applied.
    /// Requires feature level 9.
    ResetPassword {
        account: AccountId,
        generation: u32,
        hash: Option<PasswordHash>,
    },
    /// Requires feature level 9.
    Ownership(OwnershipChange),
    /// Requires feature level 9.
    Identity(IdentityChange),
    /// Takes an alert as the account of a take link, whose name is the command's author. Requires feature level 10.
    TakeAlert(LinkedTake),
}

impl AccountCommand<'_> {
    /// Returns the feature level below which a leader must not accept the command from another server.
    pub(crate) fn level(&self) -> FeatureLevel {
        match self.change {
            Change::ResetPassword { .. } => FeatureLevel::CHECKED_RESETS,
            Change::Ownership(_) => FeatureLevel::OWNERSHIP,
            Change::Identity(ref change) => change.level(),
            Change::ResetTime { .. } => FeatureLevel::TIME_RESET,
            Change::RevokeKeys { .. } => FeatureLevel::AUDITED_KEYS,
            Change::AddBot { .. } => FeatureLevel::BOTS,
            Change::Destination(ref change) => change.level(),
            Change::TakeAlert(_) => FeatureLevel::TAKE_LINKS,
            Change::Configure(setting) if setting.level() > FeatureLevel::SETTINGS => setting.level(),
            _ if self.by == Actor::Invited => FeatureLevel::ISSUERS,
            _ => FeatureLevel::ACCOUNTS,
        }
    }

    /// Returns whether the change is written to the audit log when the feature level is below 6. From level 6 on, all
    /// changes are audited.
    #[must_use]
    pub fn is_audited(&self) -> bool {
        let is_own = match self.change {
            Change::AddKey { .. }
            | Change::RemoveKeys { .. }
            | Change::Password { .. }
            | Change::ResetPassword { .. } => self.by != Actor::Operator && self.author == self.name,
            _ => false,
        };
        !self.by.is_anonymous() && !is_own
    }

    /// Returns the text of the audit entry. It is part of the replicated history, so the wording must not change.
    #[must_use]
    pub fn audit_text(&self) -> String {
        let name = &self.name;
        match &self.change {
            Change::Register { key: Some(key), invitation: Some(code), .. } if self.by == Actor::Invited => {
                let (label, id) = (&key.label, key.id.short());
                format!("registered with the key \"{label}\" ({id}) and the invitation {}", code.short())
            }
            Change::AddBot { key, .. } => {
                format!("created the token \"{}\" ({}, scope post)", key.label, key.id.short())
            }
            Change::Register { key: Some(key), .. } if self.by.is_anonymous() => {
                format!("registered with the key \"{}\" ({})", key.label, key.id.short())
            }
            Change::AddKey { key, .. } if self.by.is_anonymous() => {
                format!("logged in with the key \"{}\" ({})", key.label, key.id.short())
            }
            Change::AddKey { key, .. } if !self.is_audited() => {
                format!("created the token \"{}\" ({}, scope {})", key.label, key.id.short(), key.reach.scope.name())
            }
            Change::LogOut { .. } => match self.by {
                Actor::Key(key) => format!("logged out ({})", key.short()),
                _ => "logged out".to_string(),
            },
            Change::RemoveKeys { keys, .. } if !self.is_audited() => {
                let ids: Vec<String> = keys.iter().map(KeyId::short).collect();
                format!("revoked {} ({})", pluralize(keys.len(), "key"), ids.join(", "))
            }
            Change::Password { .. } | Change::ResetPassword { .. } if !self.is_audited() => {
                "changed their password".to_string()
            }
            Change::Register { rank, .. } => format!("made the account {name} ({})", rank.name()),
            Change::AddKey { key, .. } => format!("gave {name} the key \"{}\"", key.label),
            Change::RemoveKeys { keys, .. } => format!("took {} from {name}", pluralize(keys.len(), "key")),
            Change::RevokeKeys { keys, .. } => {
                let ids: Vec<String> = keys.iter().map(KeyId::short).collect();
                format!("took {} from {name} ({})", pluralize(keys.len(), "key"), ids.join(", "))
            }
            Change::Password { hash: Some(_), .. } | Change::ResetPassword { hash: Some(_), .. } => {
                format!("gave {name} another password")
            }
            Change::Password { hash: None, .. } | Change::ResetPassword { hash: None, .. } => {
                format!("took the password from {name}")
            }
            Change::PasswordAndRevoke { .. } => format!("reset the password of {name} and revoked their keys"),
            Change::Rank { rank, .. } => format!("made {name} {}", rank.name()),
            Change::Suspend { is_suspended: true, .. } => format!("suspended {name}"),
            Change::Suspend { is_suspended: false, .. } => format!("let {name} in again"),
            Change::Delete { .. } => format!("deleted the account {name}"),
            Change::Invite { code, uses, .. } => {
                format!("invited {} ({})", pluralize(*uses as usize, "person"), code.short())
            }
            Change::Uninvite { code } => format!("ended the invitation {}", code.short()),
            Change::Ban { network, .. } => format!("banned {network}"),
            Change::Unban { network } => format!("let {network} in again"),
            Change::ResetTime { .. } => "set the cluster's time back to the servers' clocks".to_string(),
            Change::Destination(change) => change.audit_text(),
            Change::TakeAlert(take) => {
                format!("took an alert with a link of their destination {}", take.link.destination)
            }
            Change::Ownership(change) => change.audit_text(name),
            Change::Identity(change) => change.audit_text(name),
            Change::Configure(setting) => format!("set {} to {setting}", setting.key()),
            Change::Room(_, RoomAction::Delete) if name.is_empty() => "deleted a private room".to_string(),
            Change::Room(_, RoomAction::Move(to)) if name.is_empty() => format!("moved a private room to {to}"),
            Change::Room(_, RoomAction::Move(to)) => format!("moved the room {name} to {to}"),
            Change::Room(_, RoomAction::Delete) => format!("deleted the room {name}"),
        }
    }

    /// Returns whether the command removes only the key that it was sent with.
    pub(super) fn removes_own_key(&self) -> bool {
        match (&self.change, self.by) {
            (Change::RemoveKeys { keys, .. }, Actor::Key(own)) => keys[..] == [own],
            (Change::LogOut { .. }, Actor::Key(_)) => true,
            _ => false,
        }
    }
}

fn pluralize(n: usize, noun: &str) -> String {
    let plural = match (n, noun) {
        (1, _) => noun.to_string(),
        (_, "person") => "people".to_string(),
        _ => format!("{noun}s"),
    };
    format!("{n} {plural}")
}

/// A command that a server submits on behalf of its clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ServerCommand {
    /// Replaces an operation that was rejected at admission, so that the session's sequence has no gap.
    Skip { head: OperationHeader, code: ErrorCode },
    /// Reports sessions that are still connected to `server`, which keeps them active. Lists at most
    /// `limits::TOUCH_SESSIONS_MAX` sessions.
    Touch { server: ServerId, sessions: Vec<SessionId> },
    /// Advances read markers, at most `limits::READ_MARKERS_PER_COMMAND`.
    Seen { marks: Vec<(AccountId, RoomId, Seq)> },
    /// Records that a backup up to `index` has succeeded. Ignored unless `index` is later than that of the last backup.
    /// Requires feature level 7.
    BackedUp { index: LogIndex },
    /// Reports on the server's copies of files. Requires feature level 7.
    Files(ServerFileCommand),
    /// A step of a transaction that moves or deletes a room. Requires feature level 7.
    Homes(ServerHomeCommand),
    /// Records what the server has sent to destinations. Requires feature level 8.
    Delivery(DeliveryCommand),
    /// Like `Seen`, but the replies that stay in their threads remain unread. Requires feature level 8.
    SeenInTimeline { marks: Vec<(AccountId, RoomId, Seq)> },
    /// Records that a client has used a disabled token, or that a room has rejected a team token. Requires feature level 9.
    TokenRejected(KeyId),
    /// Records that a scheduled backup has failed, or works again. Requires feature level 10.
    BackupResult(Box<crate::model::BackupResult>),
}

/// A command that only the leader submits.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum LeaderCommand<'a> {
    /// Releases the name of an idle session and removes the session from its rooms. Ignored if the session has been
    /// active since the command was proposed. `user` is the session's name, included so that the leave events can be
    /// rebuilt from the log entry alone.
    Release { session: SessionId, user: Cow<'a, str> },
    /// Removes an expired session and its outcomes.
    Expire { session: SessionId },
    /// Removes idempotency keys that are older than the session expiry.
    ForgetKeys,
    /// Updates the settings that the state machine depends on.
    Settings(Settings),
    /// Records values for the cluster-wide settings that have none in the log yet. Requires feature level 7.
    RecordSettings(SettingSet),
    /// Hides the events of all entries up to `index` on every server. `index` is capped at the entry before this
    /// command, and the trim point never moves back.
    Trim { index: LogIndex },
    /// Raises the feature level once all members support it. Commands that need this level may follow.
    Raise { level: FeatureLevel },
    /// Sets the authentication mode.
    Admit { auth: AuthMode },
    /// Posts a reminder about a message. `user` is the name of the user who set the reminder and `text` is the start of
    /// the message. Both are included so that the event can be rebuilt from the log entry alone.
    Remind { room: RoomId, seq: Seq, user: Cow<'a, str>, text: Cow<'a, str> },
    /// Posts a message to the users of a room's escalation policy. `alert` and `seq` are the first and the latest message
    /// of the alert, and `user` is its author. Requires feature level 7.
    Escalate { room: RoomId, alert: Seq, seq: Seq, user: Cow<'a, str>, text: Cow<'a, str> },
    /// Posts the change that the membership entry at `entry` made to the audit log, unless it is already there.
    /// `members` are the servers in that entry. Requires feature level 7.
    AuditMembers { entry: LogIndex, members: Vec<ServerId>, author: Cow<'a, str>, text: Cow<'a, str> },
    /// Ends a restore: closes all sessions, makes new room, session and account ids continue at `first_id`, and writes
    /// `text` to the audit log as `user`. Only `syncnetctl restore` writes it. Raises the feature level to 7.
    Restored { first_id: u64, revokes_credentials: bool, user: Cow<'a, str>, text: Cow<'a, str> },
    /// Changes the file table. Requires feature level 7.
    Files(LeaderFileCommand),
    /// Concerns the homes of rooms. Requires feature level 7.
    Homes(LeaderHomeCommand),
    /// A step of retention by age. Requires feature level 8.
    Retention(RetentionCommand),
    /// Posts a notice that opens or closes an alert, unless that is no longer due. Requires feature level 8.
    Notice(Box<ClusterNotice>),
    /// A `Remind` or an `Escalate`, with the identity of the message that it quotes. Requires feature level 9.
    Quote(Box<(Command<'a>, Identity)>),
    /// Releases an alert if its assignee cannot read the room. `alert` and `seq` are its first and its latest message. Requires
    /// feature level 9.
    ReleaseAlert { room: RoomId, alert: Seq, seq: Seq },
    /// Makes an alert page again if it is snoozed until the log age `end_ms`. `alert` is its first message. Requires feature
    /// level 10.
    EndTake { room: RoomId, alert: Seq, end_ms: u64 },
}

impl<'a> Command<'a> {
    /// Returns the command that rejects an operation. It consumes the sequence number, so that later operations are still
    /// accepted.
    pub(crate) fn rejection(head: OperationHeader, code: ErrorCode, level: FeatureLevel) -> Command<'a> {
        // Every server must be able to decode the error code.
        let code = if level > FeatureLevel::RELEASED { code } else { code.to_legacy() };
        Command::Server(ServerCommand::Skip { head: OperationHeader { lamport: Lamport::default(), ..head }, code })
    }

    /// Returns the operation, if the command is one.
    #[must_use]
    pub fn operation(&self) -> Option<&SequencedOperation<'a>> {
        match self {
            Command::Act(operation) => Some(operation),
            Command::Mentioning(mentioning) => Some(&mentioning.0),
            Command::Recalled(recalled) => Some(&recalled.0),
            Command::Open(_) | Command::Server(_) | Command::Leader(_) | Command::Account(_) => None,
        }
    }

    /// Returns the operation without its wrappers, if the command is one.
    #[inline(always)] // callers read few fields, so inlining saves 3% of the instructions per message
    pub(crate) fn view(&self) -> Option<OperationView<'_>> {
        let view = OperationView::of(self.operation()?);
        Some(match self {
            Command::Mentioning(it) => OperationView { mentions: Some(&it.1), ..view },
            Command::Recalled(it) => OperationView { mentions: it.1.as_ref(), recall: Some(&it.2), ..view },
            _ => view,
        })
    }

    /// Wraps an operation with the facts that its admission has found.
    pub(crate) fn admitted(draft: OperationDraft<'a>, mentions: Option<Mentions>, recall: Option<Recall>) -> Self {
        let operation = SequencedOperation { head: draft.head, user: draft.user, act: draft.act.wrap(draft.extras) };
        match (mentions, recall) {
            (mentions, Some(recall)) => Command::Recalled((operation, mentions, recall).into()),
            (Some(mentions), None) => Command::Mentioning((operation, mentions).into()),
            (None, None) => Command::Act(operation),
        }
    }

    pub(crate) fn operation_mut(&mut self) -> Option<&mut SequencedOperation<'a>> {
        match self {
            Command::Act(operation) => Some(operation),
            Command::Mentioning(mentioning) => Some(&mut mentioning.0),
            Command::Recalled(recalled) => Some(&mut recalled.0),
            Command::Open(_) | Command::Server(_) | Command::Leader(_) | Command::Account(_) => None,
        }
    }

    /// Returns the operation alone, without its wrappers and facts.
    pub(crate) fn act(&self) -> Option<&Operation<'_>> {
        self.view().map(|operation| operation.act)
    }

    /// Returns what only ntfy clients show of the message that the command posts.
    pub(crate) fn presentation(&self) -> Option<&Arc<Presentation>> {
        self.view()?.presentation
    }

    /// Returns the command without the identity that a `Quote` adds.
    pub(crate) fn bare(&self) -> &Command<'a> {
        if let Command::Leader(LeaderCommand::Quote(quote)) = self { &quote.0 } else { self }
    }

    /// Returns the message whose text an escalation or the post of a reminder repeats.
    pub(crate) fn quoted(&self) -> Option<MessageRef> {
        match *self.bare() {
            Command::Leader(LeaderCommand::Remind { room, seq, .. } | LeaderCommand::Escalate { room, seq, .. }) => {
                Some(room.at(seq))
            }
            _ => None,
        }
    }

    /// Returns the message of the alert that the command takes or releases, if it does so without a session.
    pub(crate) fn amended_alert(&self) -> Option<(MessageRef, Amendment<'static>)> {
        match self {
            Command::Leader(LeaderCommand::ReleaseAlert { room, seq, .. }) => {
                Some((room.at(*seq), Amendment::Released))
            }
            Command::Account(it) if let Change::TakeAlert(take) = it.change => Some((take.message(), Amendment::Taken)),
            _ => None,
        }
    }

    /// Returns the recorded identity of the message that the command replaces, amends or quotes.
    pub(crate) fn identity(&self) -> Option<Identity> {
        match self {
            Command::Leader(LeaderCommand::Quote(quote)) => Some(quote.1),
            _ => self.view()?.recall?.identity(),
        }
    }

    /// Returns what clients receive with the command's event.
    pub(crate) fn event_details(&self) -> EventDetails<'_> {
        let Some(OperationView { act, presentation, recall, .. }) = self.view() else {
            let is_repeat = matches!(self.bare(), Command::Leader(LeaderCommand::Remind { .. }));
            let repeats = self.quoted().filter(|_| is_repeat).map(|original| original.seq);
            return EventDetails { repeats, ..EventDetails::default() };
        };
        let is_folded = !matches!(act, Operation::Amend { amendment, .. } if *amendment != Amendment::Deleted);
        EventDetails {
            presentation: presentation.map(|it| &**it),
            identity: recall.and_then(Recall::identity).filter(|_| is_folded).map(|it| it.slot),
            resolves: recall.is_some_and(Recall::resolves),
            is_setting: matches!(act, Operation::SetEscalation { .. } | Operation::ConfigureAlerts { .. }),
            repeats: None,
        }
    }

    /// Returns the room, the author and the notice that the command posts, if any.
    pub(crate) fn notice(&self) -> Option<(RoomId, &str, Notice<'_>)> {
        if let Command::Leader(LeaderCommand::Notice(posted)) = self {
            return Some((posted.room, &posted.user, posted.notice()));
        }
        let operation = self.view()?;
        operation.act.notice().map(|(room, notice)| (room, operation.user, notice.by_ref()))
    }

    /// Returns the operation header (session and sequence number), if the command belongs to a session.
    #[must_use]
    pub fn head(&self) -> Option<&OperationHeader> {
        match self {
            Command::Server(ServerCommand::Skip { head, .. }) => Some(head),
            _ => self.operation().map(|operation| &operation.head),
        }
    }

    /// Builds the event that this command produces at the given location. Returns `None` for kinds that produce no
    /// events.
    #[must_use]
    pub fn event(&self, stamp: &Stamp, (room, position, seq): (RoomId, Position, Seq)) -> Option<RoomEvent<'_>> {
        let (user, kind): (&str, _) = match self {
            Command::Act(_) | Command::Mentioning(_) | Command::Recalled(_) => {
                self.view().map(|it| (it.user, it.act.event_kind()))?
            }
            Command::Leader(LeaderCommand::Quote(quote)) => return quote.0.event(stamp, (room, position, seq)),
            Command::Leader(LeaderCommand::Release { user, .. }) => (user, EventKind::Left),
            Command::Leader(LeaderCommand::Remind { user, text, .. }) => {
                (user, EventKind::Message(format!("nobody sees to this yet: {text}").into()))
            }
            Command::Leader(
                LeaderCommand::Escalate { user, text, .. }
                | LeaderCommand::AuditMembers { author: user, text, .. }
                | LeaderCommand::Restored { user, text, .. },
            ) => (user, EventKind::Message(text.as_ref().into())),
            Command::Leader(LeaderCommand::Notice(posted)) => (&posted.user, EventKind::Notice(posted.notice().into())),
            Command::Leader(LeaderCommand::ReleaseAlert { seq, .. }) => {
                (ANNOUNCER, EventKind::Amended(*seq, Amendment::Released.into()))
            }
            Command::Account(command) if let Change::TakeAlert(take) = command.change => {
                (&command.author, EventKind::Amended(take.seq, Amendment::Taken.into()))
            }
            // Any other account command produces a message in the audit log or in account notices, and elsewhere
            // a leave event.
            Command::Account(command) if seq != Seq(0) => {
                (&command.author, EventKind::Message(command.audit_text().into()))
            }
            Command::Account(command) => (&command.name, EventKind::Left),
            Command::Leader(
                LeaderCommand::Expire { .. }
                | LeaderCommand::EndTake { .. }
                | LeaderCommand::ForgetKeys
                | LeaderCommand::Files(_)
                | LeaderCommand::Homes(_)
                | LeaderCommand::Settings(_)
                | LeaderCommand::RecordSettings(_)
                | LeaderCommand::Trim { .. }
                | LeaderCommand::Retention(_)
                | LeaderCommand::Raise { .. }
                | LeaderCommand::Admit { .. },
            )
            | Command::Open(_)
            | Command::Server(_) => return None,
        };
        let OperationHeader { session, seq: client_seq, .. } = self.head().copied().unwrap_or_default();
        let (lamport, time_ms) = (stamp.lamport, stamp.time_ms);
        Some(RoomEvent { room, position, seq, lamport, time_ms, session, client_seq, user: user.into(), what: kind })
    }
}

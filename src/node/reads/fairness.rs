//! Shares this server's search slots, read slots and event loop time fairly among its users.

use std::collections::BTreeMap;

use crate::chat::command::{Change, Command, LeaderCommand, ServerCommand};
use crate::chat::{LeaderFileCommand, RoomAction, ServerFileCommand};
use crate::limits;
use crate::model::{
    AccountRequest, AdminRequest, FileRequest, Operation, PersonalChange, Report, Request, RoomChange, RoomRole,
    is_direct_name,
};
use crate::node::View;
use crate::types::{AccountId, ConnId, Origin};

/// The user to whom a request is charged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(in crate::node) enum User {
    Account(AccountId),
    Network(Origin),
}

/// Returns whether a user who holds `own` slots may take another. A user must hold fewer slots than are free. The first
/// user can therefore take half of all slots and the second a quarter, and the last slot goes only to a user who holds
/// none.
pub(in crate::node) fn has_share(own: usize, used: usize, capacity: usize) -> bool {
    own + used < capacity
}

/// Tracks which user holds the slot of each waiting read, keyed by the read's token.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::node) struct ReadSlots {
    holders: BTreeMap<u64, User>,
    /// The number of slots that each user holds. Users without slots have no entry.
    counts: BTreeMap<User, usize>,
}

impl ReadSlots {
    pub fn used(&self) -> usize {
        self.holders.len()
    }

    pub fn admits(&self, user: User) -> bool {
        has_share(self.counts.get(&user).copied().unwrap_or(0), self.used(), limits::READS_WAITING_MAX)
    }

    pub fn acquire(&mut self, token: u64, user: User) {
        self.holders.insert(token, user);
        *self.counts.entry(user).or_default() += 1;
    }

    pub fn release(&mut self, token: u64) {
        let Some(user) = self.holders.remove(&token) else { return };
        match self.counts.get_mut(&user) {
            Some(count) if *count > 1 => *count -= 1,
            _ => drop(self.counts.remove(&user)),
        }
    }
}

pub(in crate::node) fn user_of(view: &View, conn: ConnId) -> User {
    view.account_on(conn).map_or_else(|| User::Network(view.origin_of(conn)), User::Account)
}

/// Estimates what applying a command costs beyond an ordinary message.
pub(in crate::node) fn command_cost(view: &View, command: &Command<'_>) -> usize {
    if let Some(operation) = command.view() {
        return extra_cost(view, operation.act)
            + operation.mentions.map_or(0, |it| it.accounts.len() * limits::MESSAGES_PER_MENTION)
            + operation.recall.and_then(|it| it.target.as_ref()).map_or(0, |target| target.related.len());
    }
    match command {
        Command::Server(ServerCommand::Seen { marks } | ServerCommand::SeenInTimeline { marks }) => marks.len(),
        Command::Account(command) if let Change::Room(room, RoomAction::Delete) = command.change => {
            extra_cost(view, &Operation::Change { room, change: RoomChange::Deleted })
        }
        Command::Server(ServerCommand::Files(ServerFileCommand::Stored { copies, .. })) => {
            copies.len() * limits::MESSAGES_PER_FILE
        }
        Command::Server(ServerCommand::Files(ServerFileCommand::Lost { files, .. })) => {
            files.len() * limits::MESSAGES_PER_FILE
        }
        Command::Leader(LeaderCommand::Files(
            LeaderFileCommand::ForgetHolder { .. } | LeaderFileCommand::Expire | LeaderFileCommand::Remove { .. },
        )) => view.state.files().len().min(limits::FILES_PER_COMMAND_MAX) * limits::MESSAGES_PER_FILE,
        _ => 0,
    }
}

/// Estimates the part of an operation's cost that grows with the size of the state. The unit is the cost of
/// applying one message.
fn extra_cost(view: &View, operation: &Operation<'_>) -> usize {
    match operation {
        Operation::Report { report, .. } => {
            return if let Report::Alerts(group) = &**report { group.members.len() } else { 0 };
        }
        Operation::Personal { change }
            if let PersonalChange::ReadReplies { replies, .. } | PersonalChange::UnreadReplies { replies, .. } =
                &**change =>
        {
            return replies.len();
        }
        Operation::Notify { room, .. } | Operation::PostFile { room, .. } if operation.reply_to().is_some() => {
            return view.state.unread().levels().followers(*room).count();
        }
        _ if operation.sets_alert_policy() => {
            return view.state.alerts().table().open_count() * limits::MESSAGES_PER_MEMBER;
        }
        _ => {}
    }
    let (Operation::Place { room, .. } | Operation::Change { room, .. }) = operation else { return 0 };
    let Some(room) = view.state.room(*room) else { return 0 };
    let members = room.group.as_deref().map_or(0, |group| group.size());
    // Removing users from a room scans all sessions.
    let sessions = if room.members() == 0 { 0 } else { view.state.sessions().len() };
    let (updated, scanned) = match operation {
        Operation::Change { change: RoomChange::Name(_), .. } => (members, 0),
        Operation::Change { change: RoomChange::Deleted, .. } => (members, sessions),
        Operation::Place { standing: None | Some(RoomRole::Banned), .. } => (0, members + sessions),
        _ => (0, members),
    };
    updated * limits::MESSAGES_PER_MEMBER + scanned / limits::SCANNED_PER_MESSAGE
}

/// Returns the extra cost to charge to the rate limit. It is zero if the sender cannot read the room, because the
/// resulting delay would reveal that the room exists.
pub(in crate::node) fn extra_weight(view: &View, conn: ConnId, operation: &Operation<'_>) -> u64 {
    let (Operation::Place { room, .. }
    | Operation::Change { room, .. }
    | Operation::SetEscalation { room, .. }
    | Operation::ConfigureAlerts { room, .. }) = operation
    else {
        return 0;
    };
    if view.readable_room(conn, *room).is_some() { extra_cost(view, operation) as u64 } else { 0 }
}

/// Returns the cost of a request, counted in queries, for the per-iteration query budget.
pub(in crate::node) fn query_cost(view: &View, request: &Request) -> usize {
    match request {
        Request::Who { .. }
        | Request::Users { .. }
        | Request::Profiles { .. }
        | Request::OwnFiles { .. }
        | Request::Messages { .. } => limits::WHO_QUERY_COST,
        // These can scan thousands of entries that the caller may not read.
        Request::Alerts { .. }
        | Request::AlertChunks { .. }
        | Request::AlertSettings { .. }
        | Request::Inbox { .. }
        | Request::EarlierInbox { .. }
        | Request::NotificationSettings { .. } => limits::WHO_QUERY_COST,
        // This scans the user's private rooms.
        Request::Lookup { name, .. } if is_direct_name(name) => limits::WHO_QUERY_COST,
        // In the worst case, these requests scan every room to fill one page.
        Request::OwnRooms { .. } => 1 + view.state.rooms().len() / limits::ROOMS_PER_QUERY,
        Request::Unread { .. } | Request::Threads { .. } => limits::UNREAD_QUERY_COST,
        // The first page scans them once more, for changes.
        Request::Rooms { .. } | Request::ChangedRooms { .. } => {
            1 + 2 * view.state.rooms().len() / limits::ROOMS_PER_QUERY
        }
        Request::Account { ask, .. } => match **ask {
            AccountRequest::Administer(
                AdminRequest::Accounts { .. }
                | AdminRequest::Invitations
                | AdminRequest::Bans
                | AdminRequest::Settings { .. }
                | AdminRequest::Configure { .. },
            ) => limits::WHO_QUERY_COST,
            AccountRequest::Rooms(_) => limits::WHO_QUERY_COST + view.state.rooms().len() / limits::ROOMS_PER_QUERY,
            _ => 1,
        },
        Request::File { request, .. } => {
            let bytes = match request {
                FileRequest::Write { bytes, .. } => bytes.len(),
                // Any read verifies a whole piece.
                FileRequest::Read { .. } => limits::FILE_PIECE_BYTES as usize,
                FileRequest::Finish { .. } | FileRequest::Info { .. } => 0,
            };
            1 + bytes / limits::FILE_BYTES_PER_QUERY
        }
        _ => 1,
    }
}

//! What the leader needs to know about an encoded command in order to stamp and batch it.

use crate::chat::command::{Change, Command, OpenCommand, ServerCommand};
use crate::chat::{ServerHomeCommand, State};
use crate::limits;
use crate::model::Operation;
use crate::types::{ClientSeq, Lamport, SessionId};

/// The metadata needed to stamp a command, or several that must stay together in one entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct CommandMetadata {
    /// The command's session and sequence number, if it belongs to a session.
    pub number: Option<(SessionId, ClientSeq)>,
    /// The highest Lamport time that the client had seen when it sent the command.
    pub seen: Lamport,
    /// Whether the command can share a log entry with other commands.
    pub is_batchable: bool,
    pub creates_room: bool,
    /// Whether the command may give a new name to an account, a bot or a room.
    pub claims_name: bool,
    pub resets_time: bool,
    /// Whether the command may wait for others to share its commit.
    pub is_deferrable: bool,
    /// Whether these are the opening of a session and its first post, which lacks the session's id.
    pub has_first_post: bool,
    /// The number of commands.
    pub count: u8,
}

impl CommandMetadata {
    pub fn of(command: &Command<'_>) -> CommandMetadata {
        let head = command.head();
        let act = command.act();
        let creates_room = matches!(act, Some(Operation::Create { .. } | Operation::Gather { .. }));
        // These can be expensive, and apply can only pause between entries.
        let is_expensive = act.is_some_and(|it| {
            matches!(it, Operation::Place { .. } | Operation::Change { .. }) || it.sets_alert_policy()
        });
        // A new room, session or transaction takes its id from the entry's index, so its command needs its own entry.
        let (seen, is_batchable) = match command {
            Command::Open(open) => (open.lamport, false),
            Command::Account(_) | Command::Server(ServerCommand::Homes(ServerHomeCommand::Prepare(_))) => {
                (Lamport(0), false)
            }
            _ => (head.map_or(Lamport(0), |head| head.lamport), !creates_room && !is_expensive),
        };
        CommandMetadata {
            number: head.map(|head| (head.session, head.seq)),
            seen,
            is_batchable,
            creates_room,
            claims_name: creates_room
                || matches!(command, Command::Account(_))
                || matches!(act, Some(Operation::Change { .. })),
            resets_time: matches!(command, Command::Account(it) if matches!(it.change, Change::ResetTime { .. })),
            is_deferrable: matches!(act, Some(Operation::Ping { ping, .. }) if !ping.is_failure()),
            has_first_post: false,
            count: 1,
        }
    }

    /// Returns the metadata of this command with its session's first post after it.
    pub fn of_first_post(open: &OpenCommand) -> CommandMetadata {
        CommandMetadata { has_first_post: true, count: 2, ..CommandMetadata::of(&Command::Open(open.clone())) }
    }

    /// Returns whether the command was already applied, and can be skipped. The server that the client is connected to
    /// finds the outcome in its own state.
    pub fn is_applied(self, state: &State) -> bool {
        self.number.is_some_and(|(session, seq)| state.session(session).is_some_and(|session| seq <= session.last))
    }

    /// Returns the metadata of this command with the header of a home's batch before it.
    pub fn with_header(self) -> CommandMetadata {
        CommandMetadata { number: None, count: self.count + 1, ..self }
    }

    /// Returns the metadata of these commands with one more, or `None` if they cannot share an entry.
    pub fn followed_by(self, next: CommandMetadata) -> Option<CommandMetadata> {
        let fits = self.is_batchable && next.is_batchable && usize::from(self.count) < limits::ENTRY_COMMANDS_MAX;
        fits.then(|| CommandMetadata { seen: self.seen.max(next.seen), count: self.count + 1, ..self })
    }
}

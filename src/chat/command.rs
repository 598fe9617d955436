//! What stands in the log: commands, parted by who may give them, so that the compiler asks for every missing case. A command is checked
//! in form and size before it enters the log; what depends on the state is a result of applying it. An entry's items can be told from the
//! entry alone (the place in the room apart), so that history read from the log is what the live readers saw.

use std::borrow::Cow;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::talk::{Auth, Code, Head, Item, Name, Numbered, Rank, Reach, What};
use crate::types::{
    AccountId, ClientSeq, FeatureLevel, Lamport, LogIndex, Network, Origin, Position, RoomId, Seq, ServerId, SessionId,
};

/// What the leader adds to a command when it enters the log; nothing else in an entry is the leader's.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Stamp {
    /// One more than everything that the leader and the client had seen.
    pub lamport: Lamport,
    /// The leader's wall clock in milliseconds since 1970; never goes back in the log.
    pub time_ms: u64,
    /// The age of the log in milliseconds: what expiry counts.
    pub age_ms: u64,
}

/// The name that a client's key gives it: a hash of the key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct KeyId(pub [u8; 16]);

impl KeyId {
    /// That of the servers' own agents. No key gives it: the others are hashes.
    pub const AGENTS: KeyId = KeyId(*b"syncnet's agents");

    /// By which people can name it.
    #[must_use]
    pub fn short(&self) -> String {
        self.0.iter().take(4).map(|byte| format!("{byte:02x}")).collect()
    }
}

/// A hash of a session's secret.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct SecretHash(pub [u8; 16]);

/// A command as it stands in the log, behind its [`Stamp`]. The kinds' numbers are in `wire::command`. One that was decoded borrows its texts
/// from the bytes that it was decoded from: every message is decoded several times, and none of these needs a copy.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Command<'a> {
    /// From a session.
    Act(Numbered<'a>),
    /// From a client that has no session yet.
    Open(Open),
    /// From a server for its clients.
    Server(ServerCommand),
    /// From the leader; another server that sends one is mistaken.
    Leader(LeaderCommand<'a>),
    /// From a server for somebody who wants something changed of accounts, keys or invitations.
    Account(Box<AccountCommand<'a>>),
}

// Commands are moved a few times on their way, a hundred thousand a second: what is rare and large stands in a box.
const _: () = assert!(size_of::<Command<'_>>() <= size_of::<Numbered<'_>>() + 8);

/// Opens a session. The same secret again finds the session that it opened.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Open {
    /// The name that the session takes.
    pub name: Name,
    /// Who holds the name.
    pub key: KeyId,
    /// What the client proves itself by when it attaches elsewhere.
    pub secret: SecretHash,
    /// The highest Lamport timestamp that the client has seen.
    pub lamport: Lamport,
    /// Nobody has asked for this name, and that of the key's account is as good.
    pub is_guess: bool,
    /// From where the client comes: each network may have so many sessions.
    pub origin: Origin,
}

/// A change of accounts, keys, invitations or bans. It is done once, however often it is given, so a server repeats it until it is applied.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct AccountCommand<'a> {
    /// By which it is known again, and by which the server finds who waits for it.
    pub ticket: u64,
    /// Who wants it. Whether they may is decided when it is applied.
    pub by: By,
    /// Their name, for the record.
    pub author: Cow<'a, str>,
    /// The name of the account that it is about, for the record and for the rooms that the account leaves.
    pub name: Cow<'a, str>,
    pub change: Change,
}

/// Who wants something of accounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum By {
    /// Somebody who has shown a password or an invitation, or nothing.
    Nobody,
    /// The account for which the key speaks.
    Key(KeyId),
    /// Somebody who knows the cluster's secret.
    Operator,
    /// As `Nobody`, for a registration that counts against this network's share of accounts. Needs feature level 6.
    Network(Origin),
}

impl By {
    /// Returns whether the request came without a key.
    pub(crate) fn is_anonymous(self) -> bool {
        matches!(self, By::Nobody | By::Network(_))
    }
}

/// What changes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Change {
    /// There is an account of that name from now on.
    Register {
        name: Name,
        password: Option<PasswordHash>,
        rank: Rank,
        key: Option<NewKey>,
        invitation: Option<KeyId>,
    },
    /// The key speaks for the account. `generation` is that of the password that was shown.
    AddKey {
        account: AccountId,
        generation: u32,
        key: NewKey,
    },
    /// These keys speak for the account no more.
    RemoveKeys {
        account: AccountId,
        keys: Vec<KeyId>,
    },
    /// `generation`, as above, if the old password was shown.
    Password {
        account: AccountId,
        generation: u32,
        hash: Option<PasswordHash>,
    },
    Rank {
        account: AccountId,
        rank: Rank,
    },
    Suspend {
        account: AccountId,
        is_suspended: bool,
    },
    Delete {
        account: AccountId,
    },
    /// Whoever knows the code of this hash may register.
    Invite {
        code: KeyId,
        uses: u32,
        expires_ms: u64,
    },
    Uninvite {
        code: KeyId,
    },
    /// Nobody may connect from there. 0: for ever.
    Ban {
        network: Network,
        expires_ms: u64,
    },
    Unban {
        network: Network,
    },
    /// Removes the caller's key. Unlike a revoked one, a login key may then log in again. Needs feature level 6.
    LogOut {
        account: AccountId,
    },
    /// Sets the password and revokes all keys, also those that logged out. Needs feature level 6.
    PasswordAndRevoke {
        account: AccountId,
        hash: Option<PasswordHash>,
    },
}

/// A key on its way to its account.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct NewKey {
    pub id: KeyId,
    pub label: Arc<str>,
    pub reach: Reach,
    /// In milliseconds since 1970; 0: never.
    pub expires_ms: u64,
}

/// An argon2id hash of a password in its usual text form, with salt and cost.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PasswordHash(pub Arc<str>);

impl std::fmt::Debug for PasswordHash {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("(hash)")
    }
}

impl AccountCommand<'_> {
    /// Returns whether the change is audited below feature level 6. From that level on, all are.
    #[must_use]
    pub fn is_recorded(&self) -> bool {
        let is_own = match self.change {
            Change::AddKey { .. } | Change::RemoveKeys { .. } | Change::Password { .. } => {
                self.by != By::Operator && self.author == self.name
            }
            _ => false,
        };
        !self.by.is_anonymous() && !is_own
    }

    /// What was done, in words.
    #[must_use]
    pub fn words(&self) -> String {
        let name = &self.name;
        match &self.change {
            Change::Register { key: Some(key), .. } if self.by.is_anonymous() => {
                format!("registered with the key \"{}\" ({})", key.label, key.id.short())
            }
            Change::AddKey { key, .. } if self.by.is_anonymous() => {
                format!("logged in with the key \"{}\" ({})", key.label, key.id.short())
            }
            Change::AddKey { key, .. } if !self.is_recorded() => {
                format!("created the token \"{}\" ({}, scope {})", key.label, key.id.short(), key.reach.scope.name())
            }
            Change::LogOut { .. } => match self.by {
                By::Key(key) => format!("logged out ({})", key.short()),
                _ => "logged out".to_string(),
            },
            Change::RemoveKeys { keys, .. } if !self.is_recorded() => {
                let ids: Vec<String> = keys.iter().map(KeyId::short).collect();
                format!("revoked {} ({})", count(keys.len(), "key"), ids.join(", "))
            }
            Change::Password { .. } if !self.is_recorded() => "changed their password".to_string(),
            Change::Register { rank, .. } => format!("made the account {name} ({})", rank.name()),
            Change::AddKey { key, .. } => format!("gave {name} the key \"{}\"", key.label),
            Change::RemoveKeys { keys, .. } => format!("took {} from {name}", count(keys.len(), "key")),
            Change::Password { hash: Some(_), .. } => format!("gave {name} another password"),
            Change::Password { hash: None, .. } => format!("took the password from {name}"),
            Change::PasswordAndRevoke { .. } => format!("reset the password of {name} and revoked their keys"),
            Change::Rank { rank, .. } => format!("made {name} {}", rank.name()),
            Change::Suspend { is_suspended: true, .. } => format!("suspended {name}"),
            Change::Suspend { is_suspended: false, .. } => format!("let {name} in again"),
            Change::Delete { .. } => format!("deleted the account {name}"),
            Change::Invite { code, uses, .. } => {
                format!("invited {} ({})", count(*uses as usize, "person"), code.short())
            }
            Change::Uninvite { code } => format!("ended the invitation {}", code.short()),
            Change::Ban { network, .. } => format!("banned {network}"),
            Change::Unban { network } => format!("let {network} in again"),
        }
    }

    /// Returns whether the command removes the key that sent it, and no other.
    pub(super) fn removes_own_key(&self) -> bool {
        match (&self.change, self.by) {
            (Change::RemoveKeys { keys, .. }, By::Key(own)) => keys[..] == [own],
            (Change::LogOut { .. }, By::Key(_)) => true,
            _ => false,
        }
    }
}

fn count(n: usize, what: &str) -> String {
    let plural = match (n, what) {
        (1, _) => what.to_string(),
        (_, "person") => "people".to_string(),
        _ => format!("{what}s"),
    };
    format!("{n} {plural}")
}

/// What a server gives for its clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ServerCommand {
    /// Takes the place of an act that was refused at admission, so that the session goes on after it.
    Skip { head: Head, code: Code },
    /// These sessions, at most `limits::TOUCH_SESSIONS_MAX`, are connected to the server.
    Touch { server: ServerId, sessions: Vec<SessionId> },
    /// These people, at most `limits::MARKS_PER_COMMAND`, have read rooms so far.
    Seen { marks: Vec<(AccountId, RoomId, Seq)> },
}

/// What only the leader gives.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum LeaderCommand<'a> {
    /// The session was silent for so long that its name is free; its memberships end. Without effect if it has been heard of since. `user`
    /// is its name, so that the entry can be read without the state.
    Release { session: SessionId, user: Cow<'a, str> },
    /// The session has expired; its outcomes are forgotten.
    Expire { session: SessionId },
    /// Idempotency keys older than the session expiry are forgotten.
    ForgetKeys,
    /// The settings that apply must know.
    Settings(Settings),
    /// What stands in entries up to this one, at most the entry before this command's own, isn't shown any more, by any server. Never takes
    /// anything back.
    Trim { index: LogIndex },
    /// Every member runs a program that supports this feature level: commands that need it may follow.
    Raise { level: FeatureLevel },
    /// Who may talk without an account.
    Admit { auth: Auth },
    /// Reminds a room of a message. `user` asked for it, and `text` is how it begins, so that the entry can be read without the state.
    Remind { room: RoomId, seq: Seq, user: Cow<'a, str>, text: Cow<'a, str> },
}

impl Command<'_> {
    /// The place in its session, if it has one.
    #[must_use]
    pub fn head(&self) -> Option<&Head> {
        match self {
            Command::Act(Numbered { head, .. }) | Command::Server(ServerCommand::Skip { head, .. }) => Some(head),
            Command::Open(_)
            | Command::Server(ServerCommand::Touch { .. } | ServerCommand::Seen { .. })
            | Command::Leader(_)
            | Command::Account(_) => None,
        }
    }

    /// The item that it makes at this place in a room. `None` if commands of its kind make none.
    #[must_use]
    pub fn item(&self, stamp: &Stamp, (room, position, seq): (RoomId, Position, Seq)) -> Option<Item<'_>> {
        let none = (SessionId(0), ClientSeq(0));
        let (session, client_seq, user, what) = match self {
            Command::Act(Numbered { head, user, act }) => (head.session, head.seq, user, act.what()),
            Command::Leader(LeaderCommand::Release { user, .. }) => (none.0, none.1, user, What::Left),
            Command::Leader(LeaderCommand::Remind { user, text, .. }) => {
                (none.0, none.1, user, What::Message(format!("nobody sees to this yet: {text}").into()))
            }
            // A message stands in the record; elsewhere the account has left.
            Command::Account(command) if seq != Seq(0) => {
                (none.0, none.1, &command.author, What::Message(command.words().into()))
            }
            Command::Account(command) => (none.0, none.1, &command.name, What::Left),
            Command::Leader(
                LeaderCommand::Expire { .. }
                | LeaderCommand::ForgetKeys
                | LeaderCommand::Settings(_)
                | LeaderCommand::Trim { .. }
                | LeaderCommand::Raise { .. }
                | LeaderCommand::Admit { .. },
            )
            | Command::Open(_)
            | Command::Server(_) => return None,
        };
        let (lamport, time_ms) = (stamp.lamport, stamp.time_ms);
        Some(Item { room, position, seq, lamport, time_ms, session, client_seq, user: user.as_ref().into(), what })
    }
}

/// What `apply` must know of the configuration: replicated, so that a file that is being edited can't part the replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Settings {
    /// Log age after which a silent session and an idempotency key are forgotten, in milliseconds.
    pub session_expiry_ms: u64,
    /// Log age after which a silent session's name is free, in milliseconds.
    pub name_release_ms: u64,
}

impl Default for Settings {
    /// What holds before the leader's first settings entry.
    fn default() -> Settings {
        Settings {
            session_expiry_ms: limits::SESSION_EXPIRY_DEFAULT.as_ms(),
            name_release_ms: limits::NAME_RELEASE.as_ms(),
        }
    }
}

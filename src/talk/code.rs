//! Why something was refused: a number for the formats, a stable name for programs, and words for people that name the remedy.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Why something was refused. Its number is part of the log, the checkpoints and the client protocol: new ones go to the end of
/// [`Code::ALL`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(from = "u32", into = "u32")]
pub enum Code {
    /// There is no such room.
    NoSuchRoom,
    /// A room of that name exists.
    RoomExists,
    /// Another key holds the name.
    NameTaken,
    /// The name is empty, too long, or has characters that names can't have.
    BadName,
    /// The room name is empty, too long, or has characters that names can't have.
    BadRoomName,
    /// The text is empty.
    EmptyText,
    /// The text is longer than `message_size_max`.
    TextTooLong,
    /// The text has characters that texts can't have, or isn't UTF-8.
    BadText,
    /// The session isn't a member of the room.
    NotMember,
    /// The command was sent under a name that the session doesn't have.
    WrongName,
    /// The session is in as many rooms as it may be.
    TooManyRooms,
    /// The cluster has as many rooms as it may have.
    RoomsFull,
    /// The cluster has as many sessions as it may have.
    SessionsFull,
    /// The cluster keeps as many idempotency keys as it may.
    KeysFull,
    /// The session has expired or never was.
    NoSuchSession,
    /// The session's secret is another.
    WrongSecret,
    /// The command can't be read.
    Malformed,
    /// No open session on this connection.
    NotOpen,
    /// The server can't take more of these now.
    Busy,
    /// Not every server of the cluster can do it yet.
    NotYet,
    /// Guests may not do that here.
    LoginNeeded,
    /// The account, or the key that speaks for it, may not do that.
    NotPermitted,
    /// An administrator has suspended the account.
    Suspended,
    /// There is no such account, or it has another password.
    WrongPassword,
    /// The password is too short or too long.
    BadPassword,
    /// The invitation is unknown, used up or too old.
    BadInvitation,
    /// The key speaks for another account.
    HasAccount,
    /// There is no such account.
    NoSuchAccount,
    /// There is no such key or invitation.
    NoSuchKey,
    /// There are as many accounts as there may be.
    AccountsFull,
    /// Somebody has done so much of it that others would suffer.
    TooFast,
    /// The network that the client comes from has as many sessions as one may have.
    TooManySessions,
    /// As many rooms were made from the client's network as one may make.
    TooManyOwnRooms,
    /// The name is that of an account, for which the client doesn't speak.
    NameOwned,
    /// Somebody has said that the person may only read there.
    Muted,
    /// Nothing more is said in the room.
    Archived,
    /// There is no such message, or it was deleted.
    NoSuchMessage,
    /// The message is somebody else's, or too old to be changed.
    NotAuthor,
    /// The account has as many keys as it may have.
    TooManyKeys,
    /// As many invitations are open as there may be.
    InvitationsFull,
    /// As many networks are banned as there may be.
    BansFull,
    /// The room would have more people than it may have.
    TooManyPeople,
    /// As many messages have reminders as there may be.
    RemindersFull,
    /// The cluster hides as many deleted messages as it can.
    DeletionsFull,
    /// Too many passwords were tried for the name, or from the network.
    TooManyTries,
    /// The name last referred to a private room for this account, and no longer does.
    RoomMoved,
    /// The account can see several rooms of that name and has chosen none of them.
    AmbiguousRoom,
    /// The name is reserved, or looks like an existing name.
    ConfusableName,
    /// The key was revoked, and can never be used for an account again.
    KeyRevoked,
    /// A later program's: only its number is known.
    Other(u32),
}

impl From<Code> for u32 {
    fn from(code: Code) -> u32 {
        code.number()
    }
}

impl From<u32> for Code {
    fn from(number: u32) -> Code {
        Code::ALL.get(number as usize).copied().unwrap_or(Code::Other(number))
    }
}

impl Code {
    /// By their numbers.
    const ALL: [Code; 49] = [
        Code::NoSuchRoom,
        Code::RoomExists,
        Code::NameTaken,
        Code::BadName,
        Code::BadRoomName,
        Code::EmptyText,
        Code::TextTooLong,
        Code::BadText,
        Code::NotMember,
        Code::WrongName,
        Code::TooManyRooms,
        Code::RoomsFull,
        Code::SessionsFull,
        Code::KeysFull,
        Code::NoSuchSession,
        Code::WrongSecret,
        Code::Malformed,
        Code::NotOpen,
        Code::Busy,
        Code::NotYet,
        Code::LoginNeeded,
        Code::NotPermitted,
        Code::Suspended,
        Code::WrongPassword,
        Code::BadPassword,
        Code::BadInvitation,
        Code::HasAccount,
        Code::NoSuchAccount,
        Code::NoSuchKey,
        Code::AccountsFull,
        Code::TooFast,
        Code::TooManySessions,
        Code::TooManyOwnRooms,
        Code::NameOwned,
        Code::Muted,
        Code::Archived,
        Code::NoSuchMessage,
        Code::NotAuthor,
        Code::TooManyKeys,
        Code::InvitationsFull,
        Code::BansFull,
        Code::TooManyPeople,
        Code::RemindersFull,
        Code::DeletionsFull,
        Code::TooManyTries,
        Code::RoomMoved,
        Code::AmbiguousRoom,
        Code::ConfusableName,
        Code::KeyRevoked,
    ];

    /// The number under which it is written.
    #[must_use]
    pub fn number(self) -> u32 {
        match self {
            Code::Other(number) => number,
            known => Code::ALL.iter().position(|code| *code == known).map_or(u32::MAX, |number| number as u32),
        }
    }

    /// What comes closest to it among the codes of the first client protocol and of the first feature level, which know no others.
    #[must_use]
    pub fn released(self) -> Code {
        match self {
            Code::LoginNeeded | Code::NotPermitted | Code::Suspended | Code::NameOwned => Code::NameTaken,
            Code::TooFast | Code::TooManyTries => Code::Busy,
            Code::ConfusableName => Code::NameTaken,
            Code::RoomMoved | Code::AmbiguousRoom => Code::NoSuchRoom,
            Code::TooManySessions => Code::SessionsFull,
            Code::TooManyOwnRooms => Code::RoomsFull,
            code if code.number() <= Code::Busy.number() => code,
            _ => Code::Malformed,
        }
    }

    /// Whether it is the name that can't be had: another one helps.
    #[must_use]
    pub fn wants_another_name(self) -> bool {
        matches!(self, Code::NameTaken | Code::NameOwned)
    }

    /// The stable name that the programs print as JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Code::NoSuchRoom => "no_such_room",
            Code::RoomExists => "room_exists",
            Code::NameTaken => "name_taken",
            Code::BadName => "bad_name",
            Code::BadRoomName => "bad_room_name",
            Code::EmptyText => "empty_text",
            Code::TextTooLong => "text_too_long",
            Code::BadText => "bad_text",
            Code::NotMember => "not_member",
            Code::WrongName => "wrong_name",
            Code::TooManyRooms => "too_many_rooms",
            Code::RoomsFull => "rooms_full",
            Code::SessionsFull => "sessions_full",
            Code::KeysFull => "keys_full",
            Code::NoSuchSession => "no_such_session",
            Code::WrongSecret => "wrong_secret",
            Code::Malformed => "malformed",
            Code::NotOpen => "not_open",
            Code::Busy => "busy",
            Code::NotYet => "not_yet",
            Code::LoginNeeded => "login_needed",
            Code::NotPermitted => "not_permitted",
            Code::Suspended => "suspended",
            Code::WrongPassword => "wrong_password",
            Code::BadPassword => "bad_password",
            Code::BadInvitation => "bad_invitation",
            Code::HasAccount => "has_account",
            Code::NoSuchAccount => "no_such_account",
            Code::NoSuchKey => "no_such_key",
            Code::AccountsFull => "accounts_full",
            Code::TooFast => "too_fast",
            Code::TooManySessions => "too_many_sessions",
            Code::TooManyOwnRooms => "too_many_own_rooms",
            Code::NameOwned => "name_owned",
            Code::Muted => "muted",
            Code::Archived => "archived",
            Code::NoSuchMessage => "no_such_message",
            Code::NotAuthor => "not_author",
            Code::TooManyKeys => "too_many_keys",
            Code::InvitationsFull => "invitations_full",
            Code::BansFull => "bans_full",
            Code::TooManyPeople => "too_many_people",
            Code::RemindersFull => "reminders_full",
            Code::DeletionsFull => "deletions_full",
            Code::TooManyTries => "too_many_tries",
            Code::RoomMoved => "room_moved",
            Code::AmbiguousRoom => "ambiguous_room",
            Code::ConfusableName => "confusable_name",
            Code::KeyRevoked => "key_revoked",
            Code::Other(_) => "unknown",
        }
    }

    /// What happened and what helps, in words.
    #[must_use]
    pub const fn words(self) -> &'static str {
        match self {
            Code::NoSuchRoom => "there is no such room; create it first",
            Code::RoomExists => "a room of that name exists already; join it or choose another name",
            Code::NameTaken => "somebody else has that name; choose another, or wait a minute if it was yours",
            Code::BadName => {
                "a name has 1 to 32 bytes, no spaces, control or invisible characters, and doesn't begin with / or -"
            }
            Code::BadRoomName => {
                "a room name has 1 to 64 bytes, no spaces, control or invisible characters, and doesn't begin with / or -"
            }
            Code::EmptyText => "the text is empty; write something",
            Code::TextTooLong => "the text is too long; send it in parts",
            Code::BadText => "the text isn't UTF-8 or has control characters; take them out",
            Code::NotMember => "you are not in that room; join it first",
            Code::WrongName => "the session has another name by now; send it again under that name",
            Code::TooManyRooms => "you are in as many rooms as one can be; leave one first",
            Code::RoomsFull => "the cluster has as many rooms as it can have; use one of them",
            Code::SessionsFull => "the cluster has as many sessions as it can have; try again later",
            Code::KeysFull => {
                "your share of the cluster's idempotency keys is used up; try again later, or send without a key"
            }
            Code::NoSuchSession => "the session has expired or never was; open a new one",
            Code::WrongSecret => "that session belongs to another client; open one of your own",
            Code::Malformed => "the server can't read the command; are client and server of the same version?",
            Code::NotOpen => "no session is open on this connection; open one first",
            Code::Busy => "the server can't take more now; try again in a moment",
            Code::NotYet => "not every server can do that yet; syncnetctl status names those to upgrade",
            Code::LoginNeeded => {
                "log in with `syncnet login`: guests may not do that here, nor may a revoked or expired key"
            }
            Code::NotPermitted => {
                "this account, or the key that speaks for it, may not do that; ask an administrator of the cluster"
            }
            Code::Suspended => "the account is suspended; ask an administrator of the cluster",
            Code::WrongPassword => {
                "the name or the password is wrong; try again, or ask an administrator for another password"
            }
            Code::BadPassword => "a password has 8 to 256 bytes; choose another",
            Code::BadInvitation => "the invitation is missing, used up or too old; ask an administrator for another",
            Code::HasAccount => {
                "this key is a token or belongs to another account; run `syncnet logout`, or unset SYNCNET_TOKEN"
            }
            Code::NoSuchAccount => "there is no such account; syncnetctl user list shows all",
            Code::NoSuchKey => "there is no such key or invitation; list them to see which there are",
            Code::AccountsFull => {
                "the limit of 50000 accounts, or your network's share of it, is reached; an administrator can delete some"
            }
            Code::TooFast => "too many changes of accounts came from you or your network; try again in two minutes",
            Code::TooManySessions => {
                "your share of the cluster's sessions is used up; close some, or try again when idle ones have expired"
            }
            Code::TooManyOwnRooms => "your share of the cluster's rooms is used up; use or delete one of your rooms",
            Code::NameOwned => "that name is somebody's account; log in if it is yours, or choose another",
            Code::Muted => "you may only read in that room; ask one of its moderators",
            Code::Archived => "the room is archived, and nothing more is said there; use another",
            Code::NoSuchMessage => "there is no such message, or it was deleted; look at its number again",
            Code::NotAuthor => "a message can be changed by its author for an hour; ask a moderator of the room",
            Code::TooManyKeys => "an account has at most 64 keys; end one with syncnet token revoke",
            Code::InvitationsFull => {
                "4096 invitations are open, which is the limit; end some, or wait until they run out"
            }
            Code::BansFull => {
                "1024 networks are banned, which is the limit; lift a ban, or ban a wider network in the place of several"
            }
            Code::TooManyPeople => {
                "at most 8 people talk directly, and 4096 belong to a room; name fewer, or remove some"
            }
            Code::RemindersFull => "your share of the limit of 1024 reminders is used up; take or settle one of them",
            Code::DeletionsFull => {
                "your share of the limit of 262144 deleted messages is used up; wait for retention, or ask a moderator"
            }
            Code::TooManyTries => {
                "too many passwords were tried for that name, or from your network; try again in a minute"
            }
            Code::RoomMoved => {
                "your private room of that name was renamed or deleted, or you are no longer a member; use a name \
                 that /rooms lists, or /create the name to use it again"
            }
            Code::AmbiguousRoom => "that name could mean more than one room; use the NAME~ID form that /rooms lists",
            Code::ConfusableName => "the name is reserved or looks like an existing name; choose another",
            Code::KeyRevoked => {
                "this key was revoked; delete the key file (~/.local/state/syncnet/key) or unset SYNCNET_TOKEN, and log in again"
            }
            Code::Other(_) => "refused for a reason that this program doesn't know; upgrade it",
        }
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.words())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits;

    #[test]
    fn a_code_keeps_its_number() {
        for (number, code) in (0..).zip(Code::ALL) {
            assert_eq!((code.number(), Code::from(number)), (number, code));
        }
        assert_eq!((Code::NoSuchRoom.number(), Code::Busy.number()), (0, 18));
        assert_eq!(Code::from(900).number(), 900);
        assert_eq!((Code::from(900).released(), Code::Busy.released()), (Code::Malformed, Code::Busy));
    }

    #[test]
    fn the_words_tell_the_true_limits() {
        for (code, limit) in [
            (Code::AccountsFull, limits::ACCOUNTS_MAX),
            (Code::TooManyKeys, limits::KEYS_PER_ACCOUNT_MAX),
            (Code::InvitationsFull, limits::INVITATIONS_MAX),
            (Code::BansFull, limits::BANS_MAX),
            (Code::TooManyPeople, limits::DIRECT_PEOPLE_MAX),
            (Code::TooManyPeople, limits::PEOPLE_PER_ROOM_MAX),
            (Code::RemindersFull, limits::REMINDERS_MAX),
            (Code::DeletionsFull, limits::DELETED_MAX),
        ] {
            assert!(code.words().split(' ').any(|word| word == limit.to_string()), "{code}");
        }
        let bytes = |max: usize| format!("1 to {max} bytes");
        assert!(Code::BadName.to_string().contains(&bytes(limits::NAME_BYTES_MAX)));
        assert!(Code::BadRoomName.to_string().contains(&bytes(limits::ROOM_NAME_BYTES_MAX)));
    }
}

//! Error codes. Each has a number for the binary formats, a stable name for programs, and a message for users.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The reason why a request or operation was rejected.
///
/// The numbers are part of the log, checkpoint and client protocol formats, so new codes go at the end of
/// [`Code::ALL`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(from = "u32", into = "u32")]
pub enum Code {
    /// The room does not exist, or the caller cannot see it.
    NoSuchRoom,
    /// A room with that name already exists.
    RoomExists,
    /// Another key holds the name.
    NameTaken,
    /// The user name is empty, too long, or contains invalid characters.
    BadName,
    /// The room name is empty, too long, or contains invalid characters.
    BadRoomName,
    /// The text is empty.
    EmptyText,
    /// The text is longer than `message_size_max`.
    TextTooLong,
    /// The text contains control characters or is not valid UTF-8.
    BadText,
    /// The session has not joined the room.
    NotMember,
    /// The operation was sent under a name other than the session's current name.
    WrongName,
    /// The session has joined the maximum number of rooms.
    TooManyRooms,
    /// The cluster has the maximum number of rooms.
    RoomsFull,
    /// The cluster has the maximum number of sessions.
    SessionsFull,
    /// The table of idempotency keys, or the caller's share of it, is full.
    KeysFull,
    /// The session has expired or never existed.
    NoSuchSession,
    /// The secret or key does not match the session.
    WrongSecret,
    /// The command cannot be decoded.
    Malformed,
    /// No session is open on this connection.
    NotOpen,
    /// The server is temporarily overloaded.
    Busy,
    /// The operation needs a feature level that not all servers support yet.
    NotYet,
    /// Authentication is required.
    LoginNeeded,
    /// The account or key lacks the required permission.
    NotPermitted,
    /// An administrator has suspended the account.
    Suspended,
    /// The account does not exist or the password is wrong.
    WrongPassword,
    /// The password is too short or too long.
    BadPassword,
    /// The invitation is unknown, used up or expired.
    BadInvitation,
    /// The key belongs to another account, or is a token.
    HasAccount,
    /// The account does not exist.
    NoSuchAccount,
    /// The key or invitation does not exist.
    NoSuchKey,
    /// The table of accounts, or the share of the caller's network, is full.
    AccountsFull,
    /// The caller has exceeded a rate limit.
    TooFast,
    /// The caller or the caller's network has used up its share of sessions.
    TooManySessions,
    /// The caller or the caller's network has used up its share of rooms.
    TooManyOwnRooms,
    /// The name belongs to an account that the client is not authenticated as.
    NameOwned,
    /// The user is muted in the room.
    Muted,
    /// The room is archived and read-only.
    Archived,
    /// The message does not exist or was deleted.
    NoSuchMessage,
    /// The message belongs to another user or is too old to change.
    NotAuthor,
    /// The account has the maximum number of keys.
    TooManyKeys,
    /// The cluster has the maximum number of open invitations.
    InvitationsFull,
    /// The cluster has the maximum number of network bans.
    BansFull,
    /// The room or direct message would exceed its member limit.
    TooManyPeople,
    /// The table of reminders, or the caller's share of it, is full.
    RemindersFull,
    /// The table of deleted messages, or the caller's share of it, is full.
    DeletionsFull,
    /// There were too many password attempts for the name or from the network.
    TooManyTries,
    /// The name last referred to a private room for this account, and no longer does.
    RoomMoved,
    /// The account can see several rooms of that name and has chosen none of them.
    AmbiguousRoom,
    /// The name is reserved, or looks like an existing name.
    ConfusableName,
    /// The key was revoked, and can never be used for an account again.
    KeyRevoked,
    /// A code from a newer release. Only its number is known.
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
    /// All known codes, indexed by number.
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

    /// Returns the number used in the binary formats.
    #[must_use]
    pub fn number(self) -> u32 {
        match self {
            Code::Other(number) => number,
            known => Code::ALL.iter().position(|code| *code == known).map_or(u32::MAX, |number| number as u32),
        }
    }

    /// Returns the closest code that the first client protocol and the first feature level know.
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

    /// Returns whether the name is unavailable, so that retrying with a different name can succeed.
    #[must_use]
    pub fn wants_another_name(self) -> bool {
        matches!(self, Code::NameTaken | Code::NameOwned)
    }

    /// Returns the stable name used in JSON output.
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

    /// Returns the error message for users: what went wrong and what to do next.
    #[must_use]
    pub const fn words(self) -> &'static str {
        match self {
            Code::NoSuchRoom => "no such room; check the name or create the room first",
            Code::RoomExists => "a room with that name already exists; join it or choose another name",
            Code::NameTaken => {
                "that name is already in use; choose another, or wait a minute if you were just using it"
            }
            Code::BadName => {
                "invalid name: it must be 1 to 32 bytes long, must not start with / or -, and must not \
                     contain spaces, control characters or invisible characters"
            }
            Code::BadRoomName => {
                "invalid room name: it must be 1 to 64 bytes long, must not start with / or -, and must not \
                     contain spaces, control characters or invisible characters"
            }
            Code::EmptyText => "the text is empty; enter some text to send",
            Code::TextTooLong => "the text is too long; shorten it or split it into several messages",
            Code::BadText => "the text contains control characters or invalid UTF-8; remove them and try again",
            Code::NotMember => "you have not joined that room; join it first",
            Code::WrongName => "the session's user name has changed; send the request again under the new name",
            Code::TooManyRooms => "you have joined the maximum number of rooms; leave one first",
            Code::RoomsFull => "the cluster has reached its room limit; use an existing room or delete one",
            Code::SessionsFull => "the cluster has reached its session limit; try again later",
            Code::KeysFull => "your quota of idempotency keys is used up; try again later, or send without a key",
            Code::NoSuchSession => "the session has expired or does not exist; open a new session",
            Code::WrongSecret => "the session belongs to another client; open a new session",
            Code::Malformed => "the server cannot decode the request; check that the client and server versions match",
            Code::NotOpen => "no session is open on this connection; open a session first",
            Code::Busy => "the server is busy; try again in a moment",
            Code::NotYet => {
                "not all servers support this feature yet; run `syncnetctl status` to see which need an upgrade"
            }
            Code::LoginNeeded => {
                "authentication required: you are not logged in, or your key was revoked or has expired; \
                     run `syncnet login`"
            }
            Code::NotPermitted => "permission denied for this account or key; contact a cluster administrator",
            Code::Suspended => "this account is suspended; contact a cluster administrator",
            Code::WrongPassword => {
                "incorrect name or password; try again, or ask an administrator to reset the password"
            }
            Code::BadPassword => "invalid password: it must be 8 to 256 bytes long",
            Code::BadInvitation => {
                "the invitation code is missing, invalid, used up or expired; ask an administrator for a new one"
            }
            Code::HasAccount => {
                "this key is a token or belongs to another account; run `syncnet logout` or unset \
                     SYNCNET_TOKEN"
            }
            Code::NoSuchAccount => "no such account; check the name (administrators can run `syncnetctl user list`)",
            Code::NoSuchKey => "no such key or invitation; list them to check the id",
            Code::AccountsFull => {
                "the limit of 50000 accounts, or your network's quota, has been reached; ask an \
                     administrator to delete unused accounts"
            }
            Code::TooFast => "too many account changes from you or your network; try again in two minutes",
            Code::TooManySessions => {
                "your quota of sessions is used up; close some, or try again after idle sessions have expired"
            }
            Code::TooManyOwnRooms => "your quota of rooms is used up; use or delete one of your existing rooms",
            Code::NameOwned => {
                "that name belongs to a registered account; log in if it is yours, or choose another name"
            }
            Code::Muted => "you are muted in that room; ask one of its moderators to unmute you",
            Code::Archived => "the room is archived and read-only; use another room",
            Code::NoSuchMessage => "no such message, or it was deleted; check the message number",
            Code::NotAuthor => {
                "you can only change your own messages, within an hour of posting; ask a moderator of the room"
            }
            Code::TooManyKeys => "the account has reached its limit of 64 keys; revoke one with `syncnet token revoke`",
            Code::InvitationsFull => {
                "the limit of 4096 open invitations has been reached; revoke some or wait until they expire"
            }
            Code::BansFull => {
                "the limit of 1024 banned networks has been reached; lift a ban, or replace several with \
                     one wider range"
            }
            Code::TooManyPeople => {
                "too many members: a direct message can have at most 8 users and a room at most 4096 \
                     members; list fewer users or remove some"
            }
            Code::RemindersFull => {
                "your quota of the cluster's 1024 reminders is used up; take or settle a message that has one"
            }
            Code::DeletionsFull => {
                "your quota of the cluster's 262144 deleted messages is used up; wait until retention \
                     removes old messages, or ask a moderator"
            }
            Code::TooManyTries => {
                "too many password attempts for that name or from your network; try again in a minute"
            }
            Code::RoomMoved => {
                "your private room with that name was renamed or deleted, or you are no longer a member; use a \
                 name listed by /rooms, or run /create to use this name again"
            }
            Code::AmbiguousRoom => "that name matches more than one room; use the NAME~ID form that /rooms lists",
            Code::ConfusableName => "that name is reserved or too similar to an existing name; choose another",
            Code::KeyRevoked => {
                "this key was revoked; delete the key file (~/.local/state/syncnet/key) or unset SYNCNET_TOKEN, and log in again"
            }
            Code::Other(_) => "rejected with an error code that this version does not know; upgrade the client",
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
    fn codes_keep_their_numbers() {
        for (number, code) in (0..).zip(Code::ALL) {
            assert_eq!((code.number(), Code::from(number)), (number, code));
        }
        assert_eq!((Code::NoSuchRoom.number(), Code::Busy.number()), (0, 18));
        assert_eq!(Code::from(900).number(), 900);
        assert_eq!((Code::from(900).released(), Code::Busy.released()), (Code::Malformed, Code::Busy));
    }

    #[test]
    fn messages_state_the_actual_limits() {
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

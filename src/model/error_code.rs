//! Error codes. Each has a number for the binary formats, a stable name for programs, and a message for users.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The reason why a request or operation was rejected.
///
/// The numbers are part of the log, checkpoint and client protocol formats, so new codes go at the end of
/// `ErrorCode::ALL`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(from = "u32", into = "u32")]
pub enum ErrorCode {
    /// The room does not exist, or the caller cannot see it.
    NoSuchRoom,
    /// A room with that name already exists.
    RoomExists,
    /// The user name is in use by a client with a different key.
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
    /// The table of idempotency keys is full, or the caller has used up their quota.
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
    /// The table of accounts is full, or the caller's network has used up its quota.
    AccountsFull,
    /// The caller has exceeded a rate limit.
    TooFast,
    /// The caller or the caller's network has used up its session quota.
    TooManySessions,
    /// The caller or the caller's network has used up its room quota.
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
    /// The table of reminders is full, or the caller has used up their quota.
    RemindersFull,
    /// The table of deleted messages is full, or the caller has used up their quota.
    DeletionsFull,
    /// There were too many password attempts for the name or from the network.
    TooManyTries,
    /// The name used to refer to one of the account's private rooms, but the room was renamed or deleted, or the
    /// account is no longer a member.
    RoomMoved,
    /// The name could refer to several rooms, and the account has not chosen one.
    AmbiguousRoom,
    /// The name is reserved, or looks like an existing name.
    ConfusableName,
    /// The key was revoked, and can never be used for an account again.
    KeyRevoked,
    /// The delay of an escalation is out of range.
    BadDelay,
    /// A user that the operation names may not read the room.
    NotReader,
    /// The account or the cluster has too many notification levels.
    LevelsFull,
    /// The request refers to a history that the cluster does not have, for example because it was restored.
    HistoryChanged,
    /// The file or upload does not exist, or the caller cannot see it.
    NoSuchFile,
    /// The file is larger than `files.size_max`, or than its reservation.
    FileTooLarge,
    /// The file does not fit into the caller's `files.user_quota`.
    FileQuotaExceeded,
    /// The file does not fit into `files.total_quota` or the file table.
    FilesFull,
    /// The caller or the cluster has the maximum number of uploads in progress.
    TooManyUploads,
    /// A majority does not have the file, or it differs from the attachment.
    FileNotStored,
    /// This server, or so many others that no majority remains, cannot store the file.
    FileDiskFull,
    /// No reachable server has an intact copy of the file.
    FileUnavailable,
    /// The transaction to move or delete a room was aborted.
    Aborted,
    /// The room, or the cluster, has no space for another pinned message.
    PinsFull,
    /// A code from a newer release. Only its number is known.
    Other(u32),
}

impl From<ErrorCode> for u32 {
    fn from(code: ErrorCode) -> u32 {
        code.number()
    }
}

impl From<u32> for ErrorCode {
    fn from(number: u32) -> ErrorCode {
        ErrorCode::ALL.get(number as usize).copied().unwrap_or(ErrorCode::Other(number))
    }
}

impl ErrorCode {
    /// All known codes, indexed by number.
    const ALL: [ErrorCode; 63] = [
        ErrorCode::NoSuchRoom,
        ErrorCode::RoomExists,
        ErrorCode::NameTaken,
        ErrorCode::BadName,
        ErrorCode::BadRoomName,
        ErrorCode::EmptyText,
        ErrorCode::TextTooLong,
        ErrorCode::BadText,
        ErrorCode::NotMember,
        ErrorCode::WrongName,
        ErrorCode::TooManyRooms,
        ErrorCode::RoomsFull,
        ErrorCode::SessionsFull,
        ErrorCode::KeysFull,
        ErrorCode::NoSuchSession,
        ErrorCode::WrongSecret,
        ErrorCode::Malformed,
        ErrorCode::NotOpen,
        ErrorCode::Busy,
        ErrorCode::NotYet,
        ErrorCode::LoginNeeded,
        ErrorCode::NotPermitted,
        ErrorCode::Suspended,
        ErrorCode::WrongPassword,
        ErrorCode::BadPassword,
        ErrorCode::BadInvitation,
        ErrorCode::HasAccount,
        ErrorCode::NoSuchAccount,
        ErrorCode::NoSuchKey,
        ErrorCode::AccountsFull,
        ErrorCode::TooFast,
        ErrorCode::TooManySessions,
        ErrorCode::TooManyOwnRooms,
        ErrorCode::NameOwned,
        ErrorCode::Muted,
        ErrorCode::Archived,
        ErrorCode::NoSuchMessage,
        ErrorCode::NotAuthor,
        ErrorCode::TooManyKeys,
        ErrorCode::InvitationsFull,
        ErrorCode::BansFull,
        ErrorCode::TooManyPeople,
        ErrorCode::RemindersFull,
        ErrorCode::DeletionsFull,
        ErrorCode::TooManyTries,
        ErrorCode::RoomMoved,
        ErrorCode::AmbiguousRoom,
        ErrorCode::ConfusableName,
        ErrorCode::KeyRevoked,
        ErrorCode::BadDelay,
        ErrorCode::NotReader,
        ErrorCode::LevelsFull,
        ErrorCode::HistoryChanged,
        ErrorCode::NoSuchFile,
        ErrorCode::FileTooLarge,
        ErrorCode::FileQuotaExceeded,
        ErrorCode::FilesFull,
        ErrorCode::TooManyUploads,
        ErrorCode::FileNotStored,
        ErrorCode::FileDiskFull,
        ErrorCode::FileUnavailable,
        ErrorCode::Aborted,
        ErrorCode::PinsFull,
    ];

    /// Returns the number used in the binary formats.
    #[must_use]
    pub fn number(self) -> u32 {
        match self {
            ErrorCode::Other(number) => number,
            known => ErrorCode::ALL.iter().position(|code| *code == known).map_or(u32::MAX, |number| number as u32),
        }
    }

    /// Returns the closest equivalent among the codes of the first release, for use with older clients and at that
    /// release's feature level.
    #[must_use]
    pub fn to_legacy(self) -> ErrorCode {
        match self {
            ErrorCode::LoginNeeded | ErrorCode::NotPermitted | ErrorCode::Suspended | ErrorCode::NameOwned => {
                ErrorCode::NameTaken
            }
            ErrorCode::TooFast | ErrorCode::TooManyTries => ErrorCode::Busy,
            ErrorCode::ConfusableName => ErrorCode::NameTaken,
            ErrorCode::RoomMoved | ErrorCode::AmbiguousRoom => ErrorCode::NoSuchRoom,
            ErrorCode::TooManySessions => ErrorCode::SessionsFull,
            ErrorCode::TooManyOwnRooms => ErrorCode::RoomsFull,
            code if code.number() <= ErrorCode::Busy.number() => code,
            _ => ErrorCode::Malformed,
        }
    }

    /// Returns whether the name is unavailable, so that retrying with a different name can succeed.
    #[must_use]
    pub fn is_name_conflict(self) -> bool {
        matches!(self, ErrorCode::NameTaken | ErrorCode::NameOwned)
    }

    /// Returns the stable name used in JSON output.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            ErrorCode::NoSuchRoom => "no_such_room",
            ErrorCode::RoomExists => "room_exists",
            ErrorCode::NameTaken => "name_taken",
            ErrorCode::BadName => "bad_name",
            ErrorCode::BadRoomName => "bad_room_name",
            ErrorCode::EmptyText => "empty_text",
            ErrorCode::TextTooLong => "text_too_long",
            ErrorCode::BadText => "bad_text",
            ErrorCode::NotMember => "not_member",
            ErrorCode::WrongName => "wrong_name",
            ErrorCode::TooManyRooms => "too_many_rooms",
            ErrorCode::RoomsFull => "rooms_full",
            ErrorCode::SessionsFull => "sessions_full",
            ErrorCode::KeysFull => "keys_full",
            ErrorCode::NoSuchSession => "no_such_session",
            ErrorCode::WrongSecret => "wrong_secret",
            ErrorCode::Malformed => "malformed",
            ErrorCode::NotOpen => "not_open",
            ErrorCode::Busy => "busy",
            ErrorCode::NotYet => "not_yet",
            ErrorCode::LoginNeeded => "login_needed",
            ErrorCode::NotPermitted => "not_permitted",
            ErrorCode::Suspended => "suspended",
            ErrorCode::WrongPassword => "wrong_password",
            ErrorCode::BadPassword => "bad_password",
            ErrorCode::BadInvitation => "bad_invitation",
            ErrorCode::HasAccount => "has_account",
            ErrorCode::NoSuchAccount => "no_such_account",
            ErrorCode::NoSuchKey => "no_such_key",
            ErrorCode::AccountsFull => "accounts_full",
            ErrorCode::TooFast => "too_fast",
            ErrorCode::TooManySessions => "too_many_sessions",
            ErrorCode::TooManyOwnRooms => "too_many_own_rooms",
            ErrorCode::NameOwned => "name_owned",
            ErrorCode::Muted => "muted",
            ErrorCode::Archived => "archived",
            ErrorCode::NoSuchMessage => "no_such_message",
            ErrorCode::NotAuthor => "not_author",
            ErrorCode::TooManyKeys => "too_many_keys",
            ErrorCode::InvitationsFull => "invitations_full",
            ErrorCode::BansFull => "bans_full",
            ErrorCode::TooManyPeople => "too_many_people",
            ErrorCode::RemindersFull => "reminders_full",
            ErrorCode::DeletionsFull => "deletions_full",
            ErrorCode::TooManyTries => "too_many_tries",
            ErrorCode::RoomMoved => "room_moved",
            ErrorCode::AmbiguousRoom => "ambiguous_room",
            ErrorCode::ConfusableName => "confusable_name",
            ErrorCode::KeyRevoked => "key_revoked",
            ErrorCode::BadDelay => "bad_delay",
            ErrorCode::NotReader => "not_reader",
            ErrorCode::LevelsFull => "levels_full",
            ErrorCode::HistoryChanged => "history_changed",
            ErrorCode::NoSuchFile => "no_such_file",
            ErrorCode::FileTooLarge => "file_too_large",
            ErrorCode::FileQuotaExceeded => "file_quota_exceeded",
            ErrorCode::FilesFull => "files_full",
            ErrorCode::TooManyUploads => "too_many_uploads",
            ErrorCode::FileNotStored => "file_not_stored",
            ErrorCode::FileDiskFull => "file_disk_full",
            ErrorCode::FileUnavailable => "file_unavailable",
            ErrorCode::Aborted => "aborted",
            ErrorCode::PinsFull => "pins_full",
            ErrorCode::Other(_) => "unknown",
        }
    }

    /// Returns the error message for users: what went wrong and what to do next.
    #[must_use]
    pub const fn message(self) -> &'static str {
        match self {
            ErrorCode::NoSuchRoom => "no such room; check the name or create the room first",
            ErrorCode::RoomExists => "a room with that name already exists; join it or choose another name",
            ErrorCode::NameTaken => {
                "that name is already in use; choose another, or wait a minute if you were just using it"
            }
            ErrorCode::BadName => {
                "invalid name: it must be 1 to 32 bytes long, must not start with / or -, and must not \
                     contain spaces, control characters or invisible characters"
            }
            ErrorCode::BadRoomName => {
                "invalid room name: it must be 1 to 64 bytes long, must not start with / or -, and must not \
                     contain spaces, control characters or invisible characters"
            }
            ErrorCode::EmptyText => "the text is empty; enter some text to send",
            ErrorCode::TextTooLong => "the text is too long; shorten it or split it into several messages",
            ErrorCode::BadText => "the text contains control characters or invalid UTF-8; remove them and try again",
            ErrorCode::NotMember => "you have not joined that room; join it first",
            ErrorCode::WrongName => "the session's user name has changed; send the request again under the new name",
            ErrorCode::TooManyRooms => "you have joined the maximum number of rooms; leave one first",
            ErrorCode::RoomsFull => "the cluster has reached its room limit; use an existing room or delete one",
            ErrorCode::SessionsFull => "the cluster has reached its session limit; try again later",
            ErrorCode::KeysFull => "your quota of idempotency keys is used up; try again later, or send without a key",
            ErrorCode::NoSuchSession => "the session has expired or does not exist; open a new session",
            ErrorCode::WrongSecret => "the session belongs to another client; open a new session",
            ErrorCode::Malformed => {
                "the server cannot decode the request; check that the client and server versions match"
            }
            ErrorCode::NotOpen => "no session is open on this connection; open a session first",
            ErrorCode::Busy => "the server is busy; try again in a moment",
            ErrorCode::NotYet => {
                "not all servers support this feature yet; run `syncnetctl status` to see which need an upgrade"
            }
            ErrorCode::LoginNeeded => {
                "authentication required: you are not logged in, or your key was revoked or has expired; \
                     run `syncnet login`"
            }
            ErrorCode::NotPermitted => "permission denied for this account or key; contact a cluster administrator",
            ErrorCode::Suspended => "this account is suspended; contact a cluster administrator",
            ErrorCode::WrongPassword => {
                "incorrect name or password; try again, or ask an administrator to reset the password"
            }
            ErrorCode::BadPassword => "invalid password: it must be 8 to 256 bytes long",
            ErrorCode::BadInvitation => {
                "the invitation code is missing, invalid, used up or expired; ask an administrator for a new one"
            }
            ErrorCode::HasAccount => {
                "this key is a token or belongs to another account; run `syncnet logout` or unset \
                     SYNCNET_TOKEN"
            }
            ErrorCode::NoSuchAccount => {
                "no such account; check the name (administrators can run `syncnetctl user list`)"
            }
            ErrorCode::NoSuchKey => "no such key or invitation; list the keys or invitations to check the id",
            ErrorCode::AccountsFull => {
                "the limit of 50000 accounts, or your network's quota, has been reached; ask an \
                     administrator to delete unused accounts"
            }
            ErrorCode::TooFast => "too many account changes from you or your network; try again in two minutes",
            ErrorCode::TooManySessions => {
                "your quota of sessions is used up; close some, or try again after idle sessions have expired"
            }
            ErrorCode::TooManyOwnRooms => "your quota of rooms is used up; use or delete one of your existing rooms",
            ErrorCode::NameOwned => {
                "that name belongs to a registered account; log in if it is yours, or choose another name"
            }
            ErrorCode::Muted => "you are muted in that room; ask one of its moderators to unmute you",
            ErrorCode::Archived => "the room is archived and read-only; use another room",
            ErrorCode::NoSuchMessage => "no such message, or it was deleted; check the message number",
            ErrorCode::NotAuthor => {
                "you can only change your own messages, within an hour of posting; ask a room moderator for help"
            }
            ErrorCode::TooManyKeys => {
                "the account has reached its limit of 64 keys; revoke one with `syncnet token revoke`"
            }
            ErrorCode::InvitationsFull => {
                "the limit of 4096 open invitations has been reached; revoke some or wait until they expire"
            }
            ErrorCode::BansFull => {
                "the limit of 1024 banned networks has been reached; lift a ban, or replace several with \
                     one wider range"
            }
            ErrorCode::TooManyPeople => {
                "too many members: a direct message can have at most 8 users and a room at most 4096 \
                     members; list fewer users or remove some"
            }
            ErrorCode::RemindersFull => {
                "your reminder quota is used up (the cluster allows 1024 in total); stop a reminder by taking or \
                 resolving its message"
            }
            ErrorCode::DeletionsFull => {
                "your deletion quota is used up (the cluster allows 262144 in total); wait until retention \
                     removes old messages, or ask a moderator"
            }
            ErrorCode::TooManyTries => {
                "too many password attempts for that name or from your network; try again in a minute"
            }
            ErrorCode::RoomMoved => {
                "your private room with that name was renamed or deleted, or you are no longer a member; use a \
                 name listed by /rooms, or run /create to use this name again"
            }
            ErrorCode::AmbiguousRoom => "that name matches more than one room; use the NAME~ID form that /rooms lists",
            ErrorCode::ConfusableName => "that name is reserved or too similar to an existing name; choose another",
            ErrorCode::BadDelay => "the delay of an escalation must be between 1 second and 24 hours",
            ErrorCode::NotReader => "one of these users cannot read the room; invite them first",
            ErrorCode::LevelsFull => "too many notification levels are set; reset some rooms to the default",
            ErrorCode::KeyRevoked => {
                "this key was revoked; delete the key file (~/.local/state/syncnet/key) or unset SYNCNET_TOKEN, and log in again"
            }
            ErrorCode::HistoryChanged => {
                "this refers to history that the cluster does not have; if it was restored from a backup, open the room \
                 again, and read it by time instead of by message number"
            }
            ErrorCode::NoSuchFile => "no such file: it was deleted or has expired, or its upload was abandoned",
            ErrorCode::FileTooLarge => {
                "the file is larger than files.size_max; send a smaller file, or ask an administrator to raise the limit"
            }
            ErrorCode::FileQuotaExceeded => {
                "the file exceeds your quota (files.user_quota); delete some of your messages with files"
            }
            ErrorCode::FilesFull => {
                "the file exceeds the cluster's quota (files.total_quota); ask an administrator to delete files or raise it"
            }
            ErrorCode::TooManyUploads => "too many uploads are in progress; try again when one has finished",
            ErrorCode::FileNotStored => "a majority of the servers does not have the file yet; finish the upload first",
            ErrorCode::FileDiskFull => "the servers have no disk space for the file; ask an administrator to free some",
            ErrorCode::FileUnavailable => "no reachable server has an intact copy of the file; try again later",
            ErrorCode::Aborted => {
                "the transaction was aborted, and the room is unchanged; the server log has the cause"
            }
            ErrorCode::PinsFull => "too many messages are pinned, at most 50 per room; unpin one first",
            ErrorCode::Other(_) => "rejected with an error code that this version does not know; upgrade the client",
        }
    }
}

impl fmt::Display for ErrorCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.message())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits;

    #[test]
    fn codes_keep_their_numbers() {
        for (number, code) in (0..).zip(ErrorCode::ALL) {
            assert_eq!((code.number(), ErrorCode::from(number)), (number, code));
        }
        assert_eq!((ErrorCode::NoSuchRoom.number(), ErrorCode::Busy.number()), (0, 18));
        assert_eq!(ErrorCode::from(900).number(), 900);
        assert_eq!(
            (ErrorCode::from(900).to_legacy(), ErrorCode::Busy.to_legacy()),
            (ErrorCode::Malformed, ErrorCode::Busy)
        );
    }

    #[test]
    fn messages_state_the_actual_limits() {
        for (code, limit) in [
            (ErrorCode::AccountsFull, limits::ACCOUNTS_MAX),
            (ErrorCode::TooManyKeys, limits::KEYS_PER_ACCOUNT_MAX),
            (ErrorCode::InvitationsFull, limits::INVITATIONS_MAX),
            (ErrorCode::BansFull, limits::BANS_MAX),
            (ErrorCode::TooManyPeople, limits::DIRECT_PARTICIPANTS_MAX),
            (ErrorCode::TooManyPeople, limits::MEMBERS_PER_ROOM_MAX),
            (ErrorCode::RemindersFull, limits::REMINDERS_MAX),
            (ErrorCode::PinsFull, limits::PINS_PER_ROOM_MAX),
            (ErrorCode::DeletionsFull, limits::DELETED_MAX),
        ] {
            assert!(code.message().split(' ').any(|word| word == limit.to_string()), "{code}");
        }
        let bytes = |max: usize| format!("1 to {max} bytes");
        assert!(ErrorCode::BadName.to_string().contains(&bytes(limits::NAME_BYTES_MAX)));
        assert!(ErrorCode::BadRoomName.to_string().contains(&bytes(limits::ROOM_NAME_BYTES_MAX)));
    }
}

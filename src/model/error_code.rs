//! Error codes. Each has a number for the binary formats, a stable name for programs, and a message for users.

use std::borrow::Borrow;
use std::fmt;

use serde::{Deserialize, Serialize};

/// Defines [`ErrorCode`] from rows of the form `Variant = number, name, message;`.
macro_rules! error_codes {
    ($($(#[$doc:meta])* $code:ident = $number:literal, $name:literal, $message:literal;)*) => {
        /// The reason why a request or operation was rejected.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(from = "u32", into = "u32")]
        pub enum ErrorCode {
            $($(#[$doc])* $code,)*
            /// A code from a newer release. Only its number is known.
            Other(u32),
        }

        impl From<u32> for ErrorCode {
            #[deny(unreachable_patterns, reason = "two codes must not share a number")]
            fn from(number: u32) -> ErrorCode {
                match number {
                    $($number => ErrorCode::$code,)*
                    _ => ErrorCode::Other(number),
                }
            }
        }

        impl ErrorCode {
            #[cfg(test)]
            const ALL: &[ErrorCode] = &[$(ErrorCode::$code),*];

            /// Returns the number used in the binary formats.
            #[must_use]
            pub fn number(self) -> u32 {
                match self {
                    $(ErrorCode::$code => $number,)*
                    ErrorCode::Other(number) => number,
                }
            }

            /// Returns the stable name used in JSON output.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(ErrorCode::$code => $name,)*
                    ErrorCode::Other(_) => "unknown",
                }
            }

            /// Returns the error message for users: what went wrong and what to do next.
            #[must_use]
            pub const fn message(self) -> &'static str {
                match self {
                    $(ErrorCode::$code => $message,)*
                    ErrorCode::Other(_) => {
                        "rejected with an error code that this version does not know; upgrade the client"
                    }
                }
            }
        }
    };
}

/// Replaces the message of `LoginNeeded` for a token, whose holder cannot log in.
pub(crate) const INVALID_TOKEN: &str = "the account token is unknown, revoked or expired: create another with `syncnet token new` or in the web UI, or \
     ask an administrator if it belongs to a team integration";

// The numbers are part of the log, checkpoint and client protocol formats. A new code goes at the end.
error_codes! {
    /// The room does not exist, or the caller cannot see it.
    NoSuchRoom = 0, "no_such_room", "no such room; check the name or create the room first";
    /// A room with that name already exists.
    RoomExists = 1, "room_exists", "a room with that name already exists; join it or choose another name";
    /// The user name is in use by a client with a different key.
    NameTaken = 2, "name_taken",
        "that name is already in use; choose another, or wait a minute if you were just using it";
    /// The user name is empty, too long, or contains invalid characters.
    BadName = 3, "bad_name",
        "invalid name: it must be 1 to 32 bytes long, must not start with / or -, and must not contain spaces, control \
         characters or invisible characters";
    /// The room name is empty, too long, or contains invalid characters.
    BadRoomName = 4, "bad_room_name",
        "invalid room name: it must be 1 to 64 bytes long, must not start with / or -, and must not contain spaces, \
         control characters or invisible characters";
    /// The text is empty.
    EmptyText = 5, "empty_text", "the text is empty; enter some text to send";
    /// The text is longer than `message_size_max`.
    TextTooLong = 6, "text_too_long", "the text is too long; shorten it or split it into several messages";
    /// The text contains control characters or is not valid UTF-8.
    BadText = 7, "bad_text", "the text contains control characters or invalid UTF-8; remove them and try again";
    /// The session has not joined the room.
    NotMember = 8, "not_member", "you have not joined that room; join it first";
    /// The operation was sent under a name other than the session's current name.
    WrongName = 9, "wrong_name", "the session's user name has changed; send the request again under the new name";
    /// The session has joined the maximum number of rooms.
    TooManyRooms = 10, "too_many_rooms", "you have joined the maximum number of rooms; leave one first";
    /// The cluster has the maximum number of rooms.
    RoomsFull = 11, "rooms_full", "the cluster has reached its room limit (limits.rooms); delete a room, or raise it";
    /// The cluster has the maximum number of sessions.
    SessionsFull = 12, "sessions_full", "the cluster has reached its session limit; try again later";
    /// The table of idempotency keys is full, or the caller has used up their quota.
    KeysFull = 13, "keys_full", "your quota of idempotency keys is used up; try again later, or send without a key";
    /// The session has expired or never existed.
    NoSuchSession = 14, "no_such_session", "the session has expired or does not exist; open a new session";
    /// The secret or key does not match the session.
    WrongSecret = 15, "wrong_secret", "the session belongs to another client; open a new session";
    /// The command cannot be decoded.
    Malformed = 16, "malformed",
        "the server cannot decode the request; check that the client and server versions match";
    /// No session is open on this connection.
    NotOpen = 17, "not_open", "no session is open on this connection; open a session first";
    /// The server is temporarily overloaded.
    Busy = 18, "busy", "the server is busy; try again in a moment";
    /// The operation needs a feature level that not all servers support yet.
    NotYet = 19, "not_yet",
        "not all servers support this feature yet, or the feature level is held; run `syncnetctl status` to see which";
    /// Authentication is required.
    LoginNeeded = 20, "login_needed",
        "authentication required: you are not logged in, or your key was revoked or has expired; run `syncnet login`";
    /// The account or key lacks the required permission.
    NotPermitted = 21, "not_permitted",
        "permission denied for this account or key; check a token's scope and rooms, or contact a cluster administrator";
    /// An administrator has suspended the account.
    Suspended = 22, "suspended", "this account is suspended; contact a cluster administrator";
    /// The account does not exist or the password is wrong.
    WrongPassword = 23, "wrong_password",
        "incorrect name or password; try again, or ask an administrator to reset the password";
    /// The password is too short or too long.
    BadPassword = 24, "bad_password", "invalid password: use at least 8 characters, and at most 256 (64 in some scripts)";
    /// The invitation is unknown, used up or expired.
    BadInvitation = 25, "bad_invitation",
        "the invitation code is missing, invalid, used up or expired; ask an administrator for a new one";
    /// The key belongs to another account, or is a token.
    HasAccount = 26, "has_account",
        "this key is a token or belongs to another account; run `syncnet logout` or unset SYNCNET_TOKEN";
    /// The account does not exist.
    NoSuchAccount = 27, "no_such_account",
        "no such account; check the name, which for a bot ends in [bot] (administrators can run `syncnetctl user list`)";
    /// The key or invitation does not exist.
    NoSuchKey = 28, "no_such_key", "no such key or invitation; list the keys or invitations to check the id";
    /// The table of accounts is full, or the caller's network has used up its quota.
    AccountsFull = 29, "accounts_full",
        "the account limit (limits.accounts), or your network's quota, has been reached; ask an administrator to raise it";
    /// The caller has exceeded a rate limit.
    TooFast = 30, "too_fast", "too many account changes from you or your network; try again in two minutes";
    /// The caller or the caller's network has used up its session quota.
    TooManySessions = 31, "too_many_sessions",
        "your quota of sessions is used up; close some, or try again after idle sessions have expired";
    /// The caller or the caller's network has used up its room quota.
    TooManyOwnRooms = 32, "too_many_own_rooms",
        "your quota of rooms is used up; delete one, or ask an administrator to raise the limit";
    /// The name belongs to an account that the client is not authenticated as.
    NameOwned = 33, "name_owned",
        "that name belongs to a registered account; log in if it is yours, or choose another name";
    /// The user is muted in the room.
    Muted = 34, "muted", "you are muted in that room; ask one of its moderators to unmute you";
    /// The room is archived and read-only.
    Archived = 35, "archived", "the room is archived and read-only; use another room";
    /// The message does not exist or was deleted.
    NoSuchMessage = 36, "no_such_message", "no such message, or it was deleted; check the message number";
    /// The message belongs to another user or is too old to change.
    NotAuthor = 37, "not_author",
        "you can only change your own messages, and edit them only within `chat.edit_window` (an hour by default)";
    /// The account has the maximum number of keys.
    TooManyKeys = 38, "too_many_keys",
        "the account has reached its limit of keys, 64 by default; revoke one with `syncnet token revoke`";
    /// The cluster has the maximum number of open invitations.
    InvitationsFull = 39, "invitations_full",
        "the limit of 4096 open invitations has been reached; revoke some or wait until they expire";
    /// The cluster has the maximum number of network bans.
    BansFull = 40, "bans_full",
        "the limit of banned networks (limits.bans) has been reached; lift a ban, or raise it";
    /// The room or direct message would exceed its member limit.
    TooManyPeople = 41, "too_many_people",
        "too many members: a direct message can have at most 8 users and a room, by default, 4096 members; list fewer \
         users or remove some";
    /// The table of reminders is full, or the caller has used up their quota.
    RemindersFull = 42, "reminders_full",
        "your reminder quota is used up (the cluster allows 1024 in total); stop a reminder by taking or resolving its \
         message";
    /// The table of deleted messages is full, or the caller has used up their quota.
    DeletionsFull = 43, "deletions_full",
        "your deletion quota is used up (the cluster allows 262144 in total); wait until retention removes old \
         messages, or ask a moderator";
    /// There were too many password attempts for the name or from the network.
    TooManyTries = 44, "too_many_tries",
        "too many password attempts for that name or from your network; try again in a minute";
    /// The name used to refer to one of the account's private rooms, but the room was renamed or deleted, or the
    /// account is no longer a member.
    RoomMoved = 45, "room_moved",
        "your private room with that name was renamed or deleted, or you are no longer a member; use a name listed by \
         /rooms, or run /create to use this name again";
    /// The name could refer to several rooms, and the account has not chosen one.
    AmbiguousRoom = 46, "ambiguous_room",
        "that name matches more than one room; use the NAME~ID form that /rooms lists";
    /// The name is reserved, or looks like an existing name.
    ConfusableName = 47, "confusable_name", "that name is reserved or too similar to an existing name; choose another";
    /// The key was revoked, and can never be used for an account again.
    KeyRevoked = 48, "key_revoked",
        "this key was revoked; delete the key file (~/.local/state/syncnet/key) or unset SYNCNET_TOKEN, and log in \
         again";
    /// The delay of an escalation is out of range.
    BadDelay = 49, "bad_delay", "the delay of an escalation must be between 1 second and 24 hours";
    /// A user that the operation names may not read the room.
    NotReader = 50, "not_reader", "one of these users cannot read the room; invite them first";
    /// The account or the cluster has too many notification levels.
    LevelsFull = 51, "levels_full", "too many notification levels are set; reset some rooms to the default";
    /// The request refers to a history that the cluster does not have, for example because it was restored.
    HistoryChanged = 52, "history_changed",
        "this refers to history that the cluster does not have; if it was restored from a backup, open the room again, \
         and read it by time instead of by message number";
    /// The file or upload does not exist, or the caller cannot see it.
    NoSuchFile = 53, "no_such_file", "no such file: it was deleted or has expired, or its upload was abandoned";
    /// The file is larger than `files.size_max`, or than its reservation.
    FileTooLarge = 54, "file_too_large",
        "the file is larger than files.size_max; send a smaller file, or ask an administrator to raise the limit";
    /// The file does not fit into the caller's `files.user_quota`.
    FileQuotaExceeded = 55, "file_quota_exceeded",
        "the file exceeds your quota (files.user_quota); list and delete your files with /files in the chat";
    /// The file does not fit into `files.total_quota` or the file table.
    FilesFull = 56, "files_full",
        "the file exceeds the cluster's quota (files.total_quota); ask an administrator to delete files or raise it";
    /// The caller or the cluster has the maximum number of uploads in progress.
    TooManyUploads = 57, "too_many_uploads", "too many uploads are in progress; try again when one has finished";
    /// A majority does not have the file, or it differs from the attachment.
    FileNotStored = 58, "file_not_stored",
        "a majority of the servers does not have the file yet; finish the upload first";
    /// This server, or so many others that no majority remains, cannot store the file.
    FileDiskFull = 59, "file_disk_full",
        "the servers have no disk space for the file; ask an administrator to free some";
    /// No reachable server has an intact copy of the file.
    FileUnavailable = 60, "file_unavailable", "no reachable server has an intact copy of the file; try again later";
    /// The transaction to move or delete a room was aborted.
    Aborted = 61, "aborted", "the transaction was aborted, and the room is unchanged; the server log has the cause";
    /// The room, or the cluster, has no space for another pinned message.
    PinsFull = 62, "pins_full", "too many messages are pinned, by default 50 per room; unpin one first";
    /// The room has no monitor with that name.
    NoSuchMonitor = 63, "no_such_monitor",
        "no such monitor in that room; check the name, or give a period such as 24h to create it";
    /// The monitor's name is empty, too long, or contains invalid characters.
    BadMonitorName = 64, "bad_monitor_name",
        "invalid monitor name: it must be 1 to 56 bytes long, must not start with - or be . or .., and must not contain /, spaces, \
         control characters or invisible characters";
    /// The period or the grace time of a monitor is out of range.
    BadPeriod = 65, "bad_period",
        "the period of a monitor must be between 10 seconds and 366 days, and its grace time at most 366 days";
    /// The table of monitors is full, or the caller has used up their quota.
    MonitorsFull = 66, "monitors_full",
        "your monitor quota is used up (the cluster allows 4096 in total); remove the monitors of jobs that no longer run";
    /// The steps of an escalation are too many, out of order, or without users.
    BadSteps = 67, "bad_steps",
        "an escalation has at most 5 steps, each with 1 to 16 users and a longer time than the step before";
    /// The message is not an alert that can be reopened.
    CannotReopen = 68, "cannot_reopen",
        "only an alert that was recently marked as done, and has not been resolved since, can be reopened";
    /// The alert's sender is at its limit of open alerts.
    AlertsFull = 69, "alerts_full", "the alert's sender has too many open alerts; mark some of them as done first";
    /// Too many users would be on call.
    TooManyOnCall = 70, "too_many_on_call", "at most 16 users can be on call in a room; list fewer";
    /// The caller has no destination with that id.
    NoSuchDestination = 71, "no_such_destination", "the account has no destination with that number";
    /// The destination is malformed, or the configuration does not allow it.
    BadDestination = 72, "bad_destination", "invalid destination: a text is too long, or the priority is not 1 to 5";
    /// The caller or the cluster has the maximum number of destinations.
    DestinationsFull = 73, "destinations_full",
        "the limit is 8 destinations per account and 4096 in all; remove one that you no longer use";
    /// The cron expression of a monitor is invalid, or never runs.
    BadSchedule = 74, "bad_schedule",
        "invalid schedule: give the five fields of a crontab line, as in `0 3 * * 1-5`, or a name such as @daily; it must \
         run at least every 4 years, and cannot be combined with a period";
    /// The time zone of a schedule is not in the server's database.
    UnknownTimeZone = 75, "unknown_time_zone", "unknown time zone; give a name such as Europe/Berlin or UTC";
    /// No team integration or personal bot has that name.
    NoSuchIntegration = 76, "no_such_integration", "no bot or team integration has that name; a token that can read must be replaced with `syncnetctl integration add`";
    /// The cluster or the integration has the maximum number of team tokens.
    IntegrationsFull = 77, "integrations_full",
        "the limit is 2048 team tokens in all, and by default 64 per integration; revoke one that is no longer used";
    /// The request needs a team integration.
    PersonalBot = 78, "personal_bot",
        "that bot belongs to a user, and has their rooms and roles; an administrator can adopt it for the team";
    /// The request needs the account of a person.
    NotForIntegrations = 79, "not_for_integrations",
        "a team integration can only post: it cannot have a password, a login or a role above member";
    /// The user that the request names is suspended.
    InactiveUser = 80, "inactive_user", "that user is suspended or about to be; choose another, or restore them first";
    /// The reset link is unknown, used or expired.
    BadResetLink = 81, "bad_reset_link",
        "this reset link was used, replaced or withdrawn, or has expired; ask an administrator for a new one";
    /// The monitor has a list of senders, which the caller is not on.
    NotSender = 82, "not_sender",
        "this monitor accepts pings only from its senders; a member can change them with `/monitor NAME senders`";
    /// The monitor would have too many senders.
    TooManySenders = 83, "too_many_senders", "a monitor can be limited to at most 8 senders; list fewer";
    /// The pairing link is unknown, used or expired.
    BadPairing = 84, "bad_pairing",
        "this link was used or replaced, or has expired; create a new one on a device that is logged in, or ask an operator";
    /// The account is linked to the identity provider.
    LinkedAccount = 85, "linked_account",
        "the account uses single sign-on, so it cannot have a password; log in with that, or pair the device";
    /// The configuration or the provider's response does not allow the login.
    SsoFailed = 86, "sso_failed", "single sign-on has failed; the error that the user sees names the cause";
    /// The provider did not respond, or reported a failure of its own.
    ProviderUnavailable = 87, "provider_unavailable",
        "the identity provider is unavailable; try again, or use a link from a device that is logged in";
    /// The login at the provider does not belong to this request, or can no longer be used.
    SsoExpired = 88, "sso_expired", "this sign-on has expired, was used, or was started elsewhere; start again";
    /// Another account is linked to the identity.
    IdentityTaken = 89, "identity_taken",
        "that identity is linked to another account; an operator can find it with `syncnetctl user links`, and unlink it";
    /// The change would leave no active administrator.
    LastAdministrator = 90, "last_administrator", "that is the last active administrator; appoint another first";
    /// The account has changed since the sync listed it.
    StaleSync = 91, "stale_sync", "the account has logged in or was unlinked in the meantime; run the sync again";
    /// A revocation has blocked a link that was made with the account's password.
    LinkBlocked = 92, "link_blocked",
        "single sign-on to this account is blocked, because its access was revoked; pair this device, or ask an operator \
         to confirm the link with `syncnetctl user link`";
    /// No sign-on can succeed until an operator corrects the issuer, the client secret or a clock.
    SsoMisconfigured = 93, "sso_misconfigured", "single sign-on is misconfigured; an operator can run `syncnetctl test-sso`";
    /// The duration of a snooze, or a room's limit for takes, is out of range.
    BadTakeDuration = 94, "bad_take_duration", "a take must last between 1 second and 30 days";
    /// A room's paging threshold is out of range.
    BadThreshold = 95, "bad_threshold", "the threshold must be priority 3, 4 or 5";
    /// The message that was to be snoozed belongs to no open alert.
    NoOpenAlert = 96, "no_open_alert", "only an open alert can be taken for a stated time; list the open alerts";
    /// The schedule of a rotation cannot be parsed, or it has no users or too many.
    BadRotation = 97, "bad_rotation",
        "invalid rotation; give a schedule such as `weekly mon 09:00`, `daily 18:00 Europe/Berlin` or `weekly 2027-01-11 09:00` \
         that starts within a year, and 1 to 32 users";
    /// The times of an override cannot be parsed or have passed, or it has no users or too many.
    BadOverride = 98, "bad_override",
        "invalid override; give one day, or a start and an end that has not passed, such as `on sat`, `until 18:00` or `from \
         2027-01-08 18:00 to mon 09:00`, and 1 to 16 users";
    /// The room has no rotation to override.
    NoRotation = 99, "no_rotation", "the room has no rotation; set one up first, or put users on call directly";
    /// The rotation has the maximum number of overrides.
    OverridesFull = 100, "overrides_full", "a rotation can have 16 overrides that have not ended; remove one first";
    /// The rotation has no override with that number.
    NoSuchOverride = 101, "no_such_override", "the rotation has no override with that number; it may have ended";
    /// The signature of a take link is wrong.
    BadTakeLink = 102, "bad_take_link",
        "this link is incomplete, or is from another cluster or from before a restore; log in to take the alert";
    /// The round of a take link's alert has ended.
    TakeLinkExpired = 103, "take_link_expired",
        "this link has expired; if the alert has paged you again, use the newest page, or else log in to take it";
    /// The destination of a take link is gone, or its account may not take the alert.
    TakeLinkRevoked = 104, "take_link_revoked",
        "this link was revoked, because its destination was removed or has lost its access; log in to take the alert";
    /// Another user has the alert of a take link.
    AlreadyTaken = 105, "already_taken", "another user has already taken this alert";
    /// The caller's network has sent too many take links that do not work.
    TooManyBadLinks = 106, "too_many_bad_links",
        "your network has sent too many links that do not work; try again in a minute, or log in to take the alert";
    TooManyStars = 107, "too_many_stars", "you have starred the maximum number of rooms; remove a star first";
    /// The setting `chat.passwords` is false, and the account is not an emergency account.
    PasswordsOff = 108, "passwords_off",
        "passwords and invitations are turned off, except for emergency accounts; use single sign-on or a pairing link";
    /// The change would let another user than an operator take over an emergency account.
    EmergencyAccount = 109, "emergency_account",
        "that is an emergency account: it cannot be linked, and only its user or an operator can set its password or delete it";
    NoEmergencyAdministrator = 110, "no_emergency_administrator",
        "no emergency account is an active administrator with a password; name one with `syncnetctl user emergency NAME`";
    TooManyEmergencyAccounts = 111, "too_many_emergency_accounts",
        "the cluster has the maximum number of emergency accounts; remove one with `syncnetctl user emergency --remove`";
}

impl From<ErrorCode> for u32 {
    fn from(code: ErrorCode) -> u32 {
        code.number()
    }
}

impl ErrorCode {
    /// Returns the message for a rejected attempt to send to a room.
    pub(crate) fn message_for_room(self, room: &str) -> String {
        match room.strip_prefix('@').filter(|_| self == ErrorCode::NoSuchRoom) {
            Some(user) => format!("no such room; for a direct message, use `syncnet send --to {user}`"),
            None => self.to_string(),
        }
    }

    /// Returns the message for a rejected request that names these users. The code does not say which one is at fault.
    pub(crate) fn message_for_users(self, users: &[impl Borrow<str>]) -> String {
        match self {
            ErrorCode::NoSuchAccount | ErrorCode::NotReader if !users.is_empty() => {
                format!("{}: {self}", users.join(" or "))
            }
            _ => self.to_string(),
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
        for (number, &code) in (0..).zip(ErrorCode::ALL) {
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
            (ErrorCode::TooManyKeys, limits::KEYS_PER_ACCOUNT_MAX),
            (ErrorCode::InvitationsFull, limits::INVITATIONS_MAX),
            (ErrorCode::TooManyPeople, limits::DIRECT_PARTICIPANTS_MAX),
            (ErrorCode::TooManyPeople, limits::MEMBERS_PER_ROOM_MAX),
            (ErrorCode::RemindersFull, limits::REMINDERS_MAX),
            (ErrorCode::PinsFull, limits::PINS_PER_ROOM_MAX),
            (ErrorCode::MonitorsFull, limits::MONITORS_MAX),
            (ErrorCode::DestinationsFull, limits::DESTINATIONS_MAX),
            (ErrorCode::DestinationsFull, limits::DESTINATIONS_PER_ACCOUNT_MAX),
            (ErrorCode::BadMonitorName, limits::MONITOR_NAME_BYTES_MAX),
            (ErrorCode::BadSteps, limits::ESCALATION_STEPS_MAX),
            (ErrorCode::BadSteps, limits::ESCALATION_USERS_MAX),
            (ErrorCode::TooManyOnCall, limits::ESCALATION_USERS_MAX),
            (ErrorCode::DeletionsFull, limits::DELETED_MAX),
            (ErrorCode::BadRotation, limits::ROTATION_USERS_MAX),
            (ErrorCode::BadOverride, limits::ESCALATION_USERS_MAX),
            (ErrorCode::OverridesFull, limits::OVERRIDES_MAX),
        ] {
            assert!(code.message().split(' ').any(|word| word == limit.to_string()), "{code}");
        }
        let bytes = |max: usize| format!("1 to {max} bytes");
        assert!(ErrorCode::BadName.to_string().contains(&bytes(limits::NAME_BYTES_MAX)));
        assert!(ErrorCode::BadRoomName.to_string().contains(&bytes(limits::ROOM_NAME_BYTES_MAX)));
    }
}

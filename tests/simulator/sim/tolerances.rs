//! The known limitations of the servers that the models accept. A model calls [`tolerate`] whenever it needs one, so each is
//! counted, and a long run fails if one has become more frequent. The list in `docs/internals/test-models.md` is generated from this file.

use std::cell::RefCell;
use std::fmt;

/// How often the seeds of a mix may need a tolerance.
#[derive(Clone, Copy, Debug)]
pub enum Limit {
    PercentOfSeeds(u64),
    /// The average, for a tolerance that most seeds need.
    UsesPerSeed(u64),
}

impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Limit::PercentOfSeeds(percent) => write!(f, "{percent}% of seeds"),
            Limit::UsesPerSeed(uses) => write!(f, "{uses} uses per seed"),
        }
    }
}

macro_rules! tolerances {
    ($($name:ident, $limit:expr, $description:literal;)+) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Tolerance {
            $($name,)+
        }

        impl Tolerance {
            pub const ALL: &[Tolerance] = &[$(Tolerance::$name,)+];

            /// Returns the name of its coverage counter.
            pub fn counter(self) -> &'static str {
                match self {
                    $(Tolerance::$name => concat!("tolerated: ", stringify!($name)),)+
                }
            }

            pub fn limit(self) -> Limit {
                use Limit::{PercentOfSeeds, UsesPerSeed};
                match self {
                    $(Tolerance::$name => $limit,)+
                }
            }

            /// Returns what a user could see.
            #[allow(dead_code, reason = "only the test of the manual calls it")]
            pub fn description(self) -> &'static str {
                match self {
                    $(Tolerance::$name => $description,)+
                }
            }
        }
    };
}

// Each limit is about one and a half times the rate of the mix that needs the tolerance most often.
tolerances! {
    RemovedFileServed, PercentOfSeeds(5), "A server that lags behind can still serve a file that was removed.";
    CorruptLastWrite, PercentOfSeeds(3),
        "Corruption of a server's last write looks like a torn write, so the server would discard that write. The \
         simulator does not inject such a fault.";
    RepostAfterKeyExpiry, PercentOfSeeds(35), "A retry is posted a second time if its idempotency key has expired.";
    TimestampAhead, PercentOfSeeds(10), "A timestamp can be up to a minute ahead while a server's clock is wrong.";
    WrongClockFollowed, PercentOfSeeds(10),
        "Timestamps can follow the fastest clock if several clocks are wrong, or if there are not three voters to \
         compare them.";

    ResetSurvivesDemotion, PercentOfSeeds(1),
        "Below feature level 9, an administrator's reset of their own password succeeds even if they are demoted while \
         it is pending.";
    KeyOfDeletedName, PercentOfSeeds(1),
        "Below feature level 9, a guest can no longer replace their earlier messages once an account of the same name is deleted.";
    InvitationOfMovedKey, PercentOfSeeds(1),
        "Below feature level 10, ending a user's other logins misses an invitation or a reset link whose key has logged out and \
         now belongs to another user.";
    KeySwitchesAccount, PercentOfSeeds(1),
        "Below feature level 10, a pending password change or token request is treated as an administrator's if its key \
         logs in to an administrator's account meanwhile.";
    RevokedPermissionUsed, PercentOfSeeds(35),
        "A search, a sign-on, a membership change or a file write can use a permission that was revoked, or a token \
         that expired, while it was pending.";
    DeniedWhilePending, PercentOfSeeds(3),
        "A read or an account change can be denied if the permission was missing at any time while it was pending.";
    DeniedByAnotherFile, PercentOfSeeds(5),
        "A guest can be denied by a stricter `auth` setting in another server's file.";
    CancellationWithoutEffect, PercentOfSeeds(30),
        "The model does not check that cancelling an upload removes its file.";
    AdoptedBotRoom, PercentOfSeeds(12),
        "An adopted bot can join a private room of its former owner in which the model cannot tell that it still has \
         an alert or a monitor.";
    AdoptedBotName, PercentOfSeeds(2),
        "An adopted bot can be refused the plain name of a private room that its former owner was invited to and never \
         used. The model cannot tell whether that name was ambiguous for the owner.";

    ReorderedSilenceBelowLevel10, PercentOfSeeds(2),
        "Below feature level 10, a lifted silence looks like a new one if notifications arrive out of order, so a firing \
         alert can be missing.";
    FiringIgnoredAsCopy, PercentOfSeeds(10),
        "A firing notification is ignored for 30 seconds if it looks like a delayed copy.";
    ExtraAlert, UsesPerSeed(2),
        "A source can have extra open alerts if it uses silences or truncates its notifications, or if one is delayed \
         by 30 seconds.";
    MergedAlertUnchecked, PercentOfSeeds(55),
        "The assignee and the escalation time are not checked for an alert that may have been merged with another \
         one, or whose earlier messages have expired.";
    RepeatNotifies, UsesPerSeed(5),
        "A repeated notification can notify users if it differs from the alert's last message, or if that message \
         has ended a silence but looked like a delayed copy.";
    SecondCopyNotifies, PercentOfSeeds(1),
        "Below feature level 10, if a delayed notification has opened an alert, a second one can notify users again or \
         replace that alert.";
    LateTimer, PercentOfSeeds(5), "An escalation or a monitor's alert can be up to 5 seconds late.";
    LateTimerAfterFailover, PercentOfSeeds(50), "A monitor's alert can be up to 15 seconds late if the leader fails.";
    MergedOutages, PercentOfSeeds(2),
        "If four outages of a job are still waiting to be posted, the fifth is merged with the fourth.";

    EvictedPageBelowLevel10, PercentOfSeeds(2),
        "Below feature level 10, a destination does not count a page that was evicted with its alert as missed. Another \
         destination has accepted that page, or its room was told.";
    UncountedMisses, PercentOfSeeds(30),
        "If eviction or retention drops notifications, one reported miss can stand for any number of them.";
    LatePageDuringFailures, PercentOfSeeds(8),
        "While servers fail, the two minutes within which a page must be accepted or reported count only the time in \
         which the cluster commits.";
    UnpacedDuringFailures, PercentOfSeeds(5),
        "While servers fail, they can ignore `Retry-After`, and fail to summarize a storm.";
    RingingAfterFailures, PercentOfSeeds(5),
        "A page can stay open at its service if the server that sent it has failed before recording that.";
    RetryAfterMargin, PercentOfSeeds(6),
        "A request can be sent in the first or the last 3 seconds of a `Retry-After` period.";
    AcceptedPageReported, PercentOfSeeds(2),
        "An accepted page can be reported as missed if the acceptance was not recorded in time, or if its user is no \
         longer responsible.";
    LateOutageReport, PercentOfSeeds(15), "A request to the outage endpoint that hangs delays the next one.";

    DeletedTextReadable, PercentOfSeeds(7),
        "**A deleted text can stay readable** if only an expired version links it to the deleted message. The `aging` \
         mix accepts this only for messages from before feature level 9.";
    ExpiredLinkMissed, PercentOfSeeds(7),
        "A reminder, or an alert, pin or thread from before feature level 9, can miss a later version of its message \
         if only an expired version links the two.";
    ChangingMessageOmitted, PercentOfSeeds(55),
        "A response can omit a message that is deleted or expires while it is being read. A search can also omit a \
         text that is being edited.";
    UnreadCountTooHigh, PercentOfSeeds(25),
        "An unread count can include a message that was deleted together with very many others, an expired message \
         until the server has read its index, and the user's own messages beyond their last 31.";
    LostReadMarker, UsesPerSeed(2), "A read marker is lost if its server fails before the marker is in the log.";
    MarkerAfterEviction, UsesPerSeed(10),
        "After a read marker has been evicted, the next one can start anywhere up to the evicted position.";
    UnreadFlagUnchecked, UsesPerSeed(60),
        "Whether an inbox item is unread is not checked if an edit or an evicted read marker decides that.";
    ThreadAtAnyVersion, UsesPerSeed(20),
        "If a message has expired or deleted versions, or changes while its first reply is in flight, the thread can \
         start or end at any of its versions.";
    LostFollower, UsesPerSeed(9),
        "A user can stop following a thread if their reply has expired or has another user name.";
    UncachedThread, UsesPerSeed(20),
        "An unread reply can be listed as a thread of its own if its thread is no longer cached.";
    UnrecordedResolution, PercentOfSeeds(8),
        "A resolution is shown as an ordinary replacement if its alert was opened while it was in flight.";
}

thread_local! {
    /// The uses by the run on this thread.
    static USES: RefCell<Vec<Tolerance>> = const { RefCell::new(Vec::new()) };
}

/// Counts a use of a tolerance. It returns true, so that it can be the last alternative of a condition.
pub fn tolerate(tolerance: Tolerance) -> bool {
    USES.with_borrow_mut(|uses| uses.push(tolerance));
    true
}

/// Runs one of several alternative checks. If it fails, the tolerances that it has used do not count.
pub fn attempt<T>(check: impl FnOnce() -> Result<T, String>) -> Result<T, String> {
    let before = USES.with_borrow(Vec::len);
    check().inspect_err(|_| USES.with_borrow_mut(|uses| uses.truncate(before)))
}

/// Returns and resets the uses on this thread.
pub fn take_uses() -> Vec<Tolerance> {
    USES.take()
}

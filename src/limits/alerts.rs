//! Limits for open alerts, inboxes and notification settings.

use crate::types::tick::Span;

/// Maximum open alerts. Each takes up to 2 KiB, and about 60 bytes per tracked member of its group. A further alert
/// displaces one of its sender's. If it cannot, it is posted but not listed, and the cluster reports itself as degraded.
pub(crate) const ALERTS_MAX: usize = 4096;
/// Maximum closed alerts that are remembered: groups, in order to recognize outdated notifications, and those that were
/// marked as done, so that they can be reopened.
pub(crate) const CLOSED_ALERTS_MAX: usize = 2048;
/// Maximum alerts with the same group key and sender. Each notification is compared with all of them.
pub(crate) const ALERTS_PER_GROUP_MAX: usize = 64;
/// Maximum alerts that one notification names in the log, at about 20 bytes each. Further alerts are only counted.
pub(crate) const REPORT_MEMBERS_MAX: usize = 128;
/// Maximum subjects that one notification names in the log, at 9 bytes each. A group remembers twice as many.
pub(crate) const REPORT_SUBJECTS_MAX: usize = 16;
/// Maximum tracked members of an alert group.
pub(crate) const GROUP_MEMBERS_MAX: usize = 2 * REPORT_MEMBERS_MAX;
/// Maximum sender URLs remembered for an alert group. A high-availability setup has two or three.
pub(crate) const GROUP_SITES_MAX: usize = 4;
/// Maximum size of a notice with a report, which leaves space for the report and for mentions in the log entry.
pub(crate) const REPORT_NOTICE_BYTES_MAX: usize = super::MESSAGE_BYTES_CEILING - 4096;
/// Maximum bytes of an alert's title, and of its text, in the list of open alerts.
pub(crate) const ALERT_EXCERPT_BYTES: usize = 512;
/// Maximum length of a link in the list of open alerts. A longer link is only in the message.
pub(crate) const ALERT_LINK_BYTES_MAX: usize = 1024;
/// Maximum alerts per response, which is about half of a frame.
pub(crate) const ALERTS_PER_PAGE: usize = 48;
/// One alert in this many ends a chunk of the list. The digests of a full list then take about 7 KiB as JSON.
pub(crate) const ALERT_CHUNK_DIVISOR: u64 = 16;
/// Maximum digests that a waiting request keeps, at 8 bytes each. A full list has about 330 chunks.
pub(crate) const ALERT_DIGESTS_MAX: usize = 512;
/// Maximum alerts per chunk. A page has space for the chunk of a new alert and for that of the one that it displaces.
pub(crate) const ALERTS_PER_CHUNK_MAX: usize = ALERTS_PER_PAGE / 2;
/// Maximum unacknowledged operations of one `/done-all`, which leaves the client's queues to the user's messages.
pub(crate) const CLIENT_CLOSING_ALERTS_MAX: usize = 32;
/// For this long after an alert was resolved, a notification that it is firing since before that time counts as a
/// delayed copy. After that it is believed, because Alertmanager reuses the start time of an alert that timed out while
/// it was still firing. Covers `PROXY_TIMEOUT` and the 15 seconds by which Alertmanager's second instance lags.
pub(crate) const REORDER_WINDOW: Span = Span::from_ms(30_000);
/// No notification is assumed to be on its way for longer than this. Alertmanager retries one until its group's next flush,
/// by default after five minutes.
pub(crate) const REPORT_DELAY_MAX: Span = Span::from_ms(600_000);
/// How long the sender of an apparent delayed copy has to report the resolution too, before users are warned that the alert
/// may be firing.
pub(crate) const REFIRE_WARNING_DELAY: Span = Span::from_ms(60_000);
/// Two instances of a sender can disagree on an alert's start time. A smaller difference is not a new occurrence.
pub(crate) const ALERT_TIME_TOLERANCE: Span = Span::from_ms(60_000);
/// How long a closed alert group keeps its replacement key before another site of the group may reuse it.
pub(crate) const CLOSED_ALERT_KEY_HOLD: Span = Span::from_ms(3_600_000);
/// Minimum interval at which repeats of an untaken alert notify again. Copies from several senders arrive sooner.
pub(crate) const ALERT_RENOTIFY_INTERVAL: Span = Span::from_ms(300_000);
/// Maximum notifications of one alert that its resolution removes from a phone, at 8 bytes each.
pub(crate) const ALERT_NOTIFICATIONS_MAX: usize = 64;
/// How long the cluster reports that an alert was displaced, or did not fit into the table.
pub(crate) const UNTRACKED_ALERT_WARNING: Span = Span::from_ms(3_600_000);
/// Maximum replacement keys whose latest version number is remembered, at about 250 bytes each.
pub(crate) const KEY_VERSIONS_MAX: usize = 16_384;

/// Minimum and maximum time for which an alert can stay untaken before it is escalated.
pub(crate) const ESCALATION_DELAY_RANGE: (Span, Span) = (Span::from_ms(1_000), Span::from_ms(24 * 3_600_000));
/// While an escalation is pending, an idle leader writes an entry this often. A failover delays the escalation by at most
/// this much, plus the election.
pub(crate) const ESCALATION_AGE_INTERVAL: Span = Span::from_ms(2_000);
/// The same interval while only a monitor, a reminder or the end of a take is pending. These are always pending in some clusters.
pub(crate) const TIMER_AGE_INTERVAL: Span = Span::from_ms(10_000);
/// Maximum users that an escalation step names, and that are on call in a room.
pub(crate) const ESCALATION_USERS_MAX: usize = 16;
pub(crate) const ESCALATION_STEPS_MAX: usize = 5;
/// How often an escalation repeats after its last step. A forgotten alert must not ring forever.
pub(crate) const ESCALATION_REPEATS_MAX: usize = 20;
/// Maximum escalation messages by which an alert can be taken.
pub(crate) const ESCALATIONS_PER_ALERT_MAX: usize = ESCALATION_STEPS_MAX + ESCALATION_REPEATS_MAX;
/// Maximum users who are responsible for an alert: those on call, those of each step, and the assignee.
pub(crate) const RESPONSIBLE_USERS_MAX: usize = (1 + ESCALATION_STEPS_MAX) * ESCALATION_USERS_MAX + 1;
/// Maximum destinations at which a page waits to be withdrawn after handovers, at 16 bytes each. The oldest give way.
pub(crate) const WITHDRAWALS_PER_PAGE_MAX: usize = ESCALATION_USERS_MAX * super::DESTINATIONS_PER_ACCOUNT_MAX;
/// Maximum removed destinations that wait for their pages to be withdrawn. The oldest gives way.
pub(crate) const REMOVED_DESTINATIONS_MAX: usize = 256;
/// Maximum pages that are withdrawn at one of them, at 24 bytes each.
pub(crate) const REMOVED_PAGES_MAX: usize = 1024;
/// A destination is not told of a resolution that has waited for this long, because it would look like news.
pub(crate) const RESOLUTION_EXPIRY: Span = Span::from_ms(3_600_000);
/// Alerts up to this priority are informational: they keep their priority in the inbox, and do not escalate.
pub(crate) const QUIET_PRIORITY_MAX: u8 = 2;
/// The paging threshold of a new room, at which warnings do not ring.
pub(crate) const THRESHOLD_DEFAULT: u8 = 4;
/// For how long a take keeps an alert quiet by default. It is below a day, so that a nightly job's next failure pages.
pub(crate) const TAKE_LIMIT_DEFAULT: Span = Span::from_ms(12 * 3_600_000);
/// Minimum and maximum duration of a snooze, and of a room's limit for takes.
pub(crate) const TAKE_DURATION_RANGE: (Span, Span) = (Span::from_ms(1_000), Span::from_ms(30 * 24 * 3_600_000));

/// Maximum places in a room's rotation, at 8 bytes each.
pub(crate) const ROTATION_USERS_MAX: usize = 32;
/// Maximum overrides of a rotation that have a stated end, at up to 200 bytes each. With the shifts that they split, they fit
/// into a response beside a page of monitors.
pub(crate) const OVERRIDES_MAX: usize = 16;
/// Maximum length of a rotation's schedule, and of each time of an override, as typed.
pub(crate) const PLANNED_TIME_BYTES_MAX: usize = 128;
/// How far ahead clients are shown a rotation's shifts.
pub(crate) const SHIFTS_SHOWN: Span = Span::from_ms(28 * 24 * 3_600_000);
/// How far ahead a rotation can start. A later date is more likely a mistyped year.
pub(crate) const FIRST_HANDOVER_AHEAD_MAX: Span = Span::from_ms(366 * 24 * 3_600_000);

/// Maximum job monitors, at 300 to 800 bytes each. Each also has a place in the table of alerts, beyond `ALERTS_MAX`.
pub(crate) const MONITORS_MAX: usize = 4096;
/// Maximum length of the list of open alerts.
pub(crate) const LISTED_ALERTS_MAX: usize = ALERTS_MAX + MONITORS_MAX + super::HEALTH_ALERTS_MAX;
/// Maximum length of a monitor's name, which leaves space for the prefix of its alert's key.
pub(crate) const MONITOR_NAME_BYTES_MAX: usize = 56;
/// The length of the host name in a ping, which is the longest that Linux allows.
pub(crate) const MONITOR_HOST_BYTES_MAX: usize = 64;
/// Minimum and maximum period of a monitor. The maximum also applies to its grace time.
pub(crate) const MONITOR_PERIOD_RANGE: (Span, Span) = (Span::from_ms(10_000), Span::from_ms(366 * 24 * 3_600_000));
/// The default grace time is a tenth of the period, within this range, and at most the period.
pub(crate) const MONITOR_GRACE_DEFAULT_RANGE: (Span, Span) = (Span::from_ms(60_000), Span::from_ms(3_600_000));
/// Maximum length of a monitor's cron expression.
pub(crate) const MONITOR_SCHEDULE_BYTES_MAX: usize = 128;
/// Maximum length of a time zone's name. The longest has 32 bytes.
pub(crate) const TIME_ZONE_BYTES_MAX: usize = 48;
/// A success this long before a scheduled run counts for that run, because the job's clock may be ahead. It is below a minute,
/// which is the shortest time between two runs.
pub(crate) const MONITOR_EARLY_PING: Span = Span::from_ms(30_000);
/// Maximum unfinished runs of one monitor that are told apart by their ids, at 16 bytes each. The oldest are kept.
pub(crate) const MONITOR_RUNS_MAX: usize = 16;
/// How much of the end of a failed job's output its alert shows.
pub(crate) const MONITOR_OUTPUT_BYTES_MAX: usize = 2048;
/// Maximum outages of one monitor that wait for the leader to post them. A further one is merged with the last.
pub(crate) const MONITOR_PENDING_OUTAGES_MAX: usize = 4;
/// If the log age has lagged behind the wall clock by this much since a job's last ping, its alert says so.
pub(crate) const MONITOR_OUTAGE_NOTED: Span = Span::from_ms(30_000);
/// How long the leader holds a ping, unless another command arrives. A commit costs about a millisecond of processor time on
/// an otherwise idle server, however many pings share it.
pub(crate) const PING_DEFERRAL: Span = Span::from_ms(100);
/// This many pings are proposed without waiting for more.
pub(crate) const DEFERRED_PINGS_MAX: usize = 16;
/// Maximum monitors per response, at up to 850 bytes each.
pub(crate) const MONITORS_PER_PAGE: usize = 256;

/// Maximum accounts that one message mentions by name or with `@here`. Their ids must fit into the log entry beside the
/// longest message. Beyond this, the message mentions everyone.
pub(crate) const MENTIONS_PER_MESSAGE_MAX: usize = 128;
/// Maximum name lookups for the mentions of one message, about a millisecond of work. A mention takes one or two, and
/// a line of a JSON log with `@timestamp` about ten. A name outside ASCII counts as `UNICODE_LOOKUP_COST` lookups.
pub(crate) const MENTION_LOOKUPS_MAX: usize = 8192;
pub(crate) const UNICODE_LOOKUP_COST: usize = 8;
/// Maximum connected users that `@here` examines. Beyond this, it mentions everyone.
pub(crate) const HERE_SCANNED_MAX: usize = 4096;
/// Maximum mistyped names in one message that its writer is told about.
pub(crate) const UNKNOWN_MENTIONS_MAX: usize = 3;
/// Maximum messages that are remembered to have a mention in their title, at about 150 bytes each.
pub(crate) const TITLE_MENTIONS_MAX: usize = 4096;
/// Maximum messages that are remembered to have an `@all` from an edit, at about 150 bytes each.
pub(crate) const LATE_MENTIONS_OF_EVERYONE_MAX: usize = 4096;
/// Adding one inbox item costs about as much as applying this many messages.
pub(crate) const MESSAGES_PER_MENTION: usize = 2;
/// Maximum inbox items addressed to single accounts, at about 400 bytes each. Read items are evicted first, and then
/// the oldest item of the sender with the most unread ones.
pub(crate) const INBOX_PERSONAL_MAX: usize = 131_072;
/// Read items keep a quarter of that table, so that unread ones of absent users do not empty the inboxes of the others.
pub(crate) const INBOX_READ_DIVISOR: usize = 4;
/// Maximum inbox items for all readers of a room, separately for urgent and ordinary messages. Reading an inbox scans
/// them.
pub(crate) const INBOX_SHARED_MAX: usize = 8192;
/// Maximum items that one inbox request examines.
pub(crate) const INBOX_SCANNED_MAX: usize = 4096;
/// Maximum bytes of a message's text in an inbox item. This is also ntfy's message limit.
pub(crate) const INBOX_TEXT_BYTES_MAX: usize = 4096;
/// Maximum items per response. A page of the largest items fits into a frame.
pub(crate) const INBOX_ITEMS_PER_PAGE: usize = 24;
const _: () = assert!(
    INBOX_ITEMS_PER_PAGE * (INBOX_TEXT_BYTES_MAX + super::NOTICE_LINK_BYTES_MAX + super::NOTICE_LINE_BYTES_MAX + 512)
        < super::CLIENT_FRAME_BYTES_MAX
);
/// Maximum cached contents of inbox items, at up to 9 KiB and a presentation each, so that an alert for many users is not
/// read from the log for each of them.
pub(crate) const INBOX_CACHED_MAX: usize = 512;
/// Maximum log reads in flight for inboxes. Further requests wait their turn.
pub(crate) const INBOX_READS_MAX: usize = 8;
/// Default limit on the notification levels of all accounts, at about 100 bytes each. One account can have 1/64 of them.
pub(crate) const NOTIFICATION_LEVELS_MAX: usize = 262_144;

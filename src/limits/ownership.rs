//! Limits of team integrations, offboarding and reset links.

use crate::types::tick::Span;

/// The tokens of all team integrations. Each account change scans them.
pub(crate) const TEAM_TOKENS_MAX: usize = 2048;
/// For how long a rotated token can keep working.
pub(crate) const ROTATION_OVERLAP_MAX: Span = Span::from_ms(30 * 86_400_000);
/// The disabled tokens whose use is reported, at 200 bytes each. The account with the most loses its oldest.
pub(crate) const DISABLED_TOKENS_MAX: usize = 1024;
pub(crate) const RESET_LINK_LIFETIME: Span = Span::from_ms(86_400_000);
/// The letters and digits of a reset link's code. The client chooses it, and it must be too long to guess.
pub(crate) const RESET_CODE_LENGTH_MIN: usize = 16;
/// The notices about account changes that wait for the leader in one room. It posts them within a round trip.
pub(crate) const ANNOUNCEMENTS_PER_ROOM_MAX: usize = 16;
/// The same for the audit log, in which none may be lost. The rate limit of changes keeps far fewer than this waiting.
pub(crate) const AUDIT_ANNOUNCEMENTS_MAX: usize = 4096;
/// The administrators who have last given access to an account. Each takes less than 64 bytes.
pub(crate) const SPONSORS_PER_ACCOUNT_MAX: usize = 8;
/// The linked accounts that were last deleted, whose names still lead to their users' later accounts. Each takes less than 96 bytes.
pub(crate) const DELETED_LINKS_MAX: usize = 4096;
pub(crate) const ANNOUNCEMENT_BYTES_MAX: usize = 1024;
/// The entries of one response about dependents or integrations, each of less than 1.5 KB.
pub(crate) const OWNERSHIP_ENTRIES_MAX: usize = 160;
/// The rooms that a dependent names. The others are counted.
pub(crate) const DEPENDENT_ROOMS_MAX: usize = 5;
/// The newest direct conversations that are listed as having lost a user, each of less than 300 bytes.
pub(crate) const DEPARTURES_MAX: usize = 768;
/// The senders that a monitor can be limited to, and those that the notice of a changed schedule names.
pub(crate) const MONITOR_SENDERS_MAX: usize = 8;
/// The shortest time between two notices of one monitor's schedule. Two jobs may keep changing it back and forth.
pub(crate) const SCHEDULE_NOTICE_INTERVAL: Span = Span::from_ms(600_000);

const _: () = assert!(OWNERSHIP_ENTRIES_MAX * 1536 < super::CLIENT_FRAME_BYTES_MAX);
const _: () = assert!(DEPARTURES_MAX * 300 < super::CLIENT_FRAME_BYTES_MAX);
const _: () = assert!(super::SNAPSHOT_RECORDS_MAX * (ANNOUNCEMENT_BYTES_MAX + 64) < super::SNAPSHOT_ROW_BYTES_MAX);

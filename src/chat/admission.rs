//! Admission: validates names and text before a command enters the log.
//!
//! Names are case-folded once, here, and the folded form is stored in the command. All servers therefore compare names
//! the same way, even if they were built with different Unicode versions.

use sha2::{Digest, Sha256};
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

use crate::limits;
use crate::model::{
    AlertChange, Amendment, ErrorCode, Extensions, MonitorChange, Name, Notice, Operation, OperationExtras,
    PersonalChange, Ping, PingDetails, PingSignal, Report, RoomChange, Threshold, bot_label, bot_name,
    is_take_duration, wrapper,
};
use crate::util::text::file_name::safe_file_name;

/// Validates an operation and case-folds the names in it. Returns whether that modified the operation.
///
/// # Errors
/// The first validation error.
pub fn check(operation: &mut Operation<'_>, text_bytes_max: usize) -> Result<bool, ErrorCode> {
    let mut extras = operation.take_extras();
    let result = check_extras(operation, &mut extras).and_then(|it| Ok(it | check_act(operation, text_bytes_max)?));
    *operation = std::mem::replace(operation, Operation::Close).wrap(extras);
    result
}

/// Like [`check`], for what a sender has added to an operation.
pub(crate) fn check_extras(post: &Operation<'_>, extras: &mut OperationExtras) -> Result<bool, ErrorCode> {
    let OperationExtras { room_name, presentation, extensions } = extras;
    check_extensions(post, *extensions)?;
    if !post.kind().is_post() && (room_name.is_some() || presentation.is_some()) {
        return Err(ErrorCode::Malformed);
    }
    let bytes = presentation.as_ref().map_or(0, |it| it.size_bound());
    if room_name.is_some() && post.text_bytes() + bytes > limits::NAMED_MESSAGE_BYTES_MAX {
        return Err(ErrorCode::TextTooLong);
    }
    let is_modified =
        room_name.as_mut().map_or(Ok(false), |name| fold_room(&name.shown).map(|it| set_folded(name, it)))?;
    let is_too_long = presentation.as_ref().is_some_and(|presentation| {
        let bytes = if presentation.is_for_ntfy() { bytes } else { 0 };
        bytes > limits::PRESENTATION_BYTES_MAX || post.text_bytes() + bytes > limits::PRESENTED_MESSAGE_BYTES_MAX
    });
    if is_too_long { Err(ErrorCode::TextTooLong) } else { Ok(is_modified) }
}

fn check_extensions(
    operation: &Operation<'_>,
    Extensions { snooze_ms, is_unrated }: Extensions,
) -> Result<(), ErrorCode> {
    let is_take = matches!(operation, Operation::Amend { amendment: Amendment::Taken, .. });
    if (snooze_ms.is_some() && !is_take) || (is_unrated && operation.notice().is_none()) {
        return Err(ErrorCode::Malformed);
    }
    check_take_duration(snooze_ms)
}

/// Validates the duration of a snooze, or a room's limit for takes.
pub(crate) fn check_take_duration(ms: Option<u64>) -> Result<(), ErrorCode> {
    if ms.is_none_or(is_take_duration) { Ok(()) } else { Err(ErrorCode::BadTakeDuration) }
}

/// Replaces a name with its case-folded form, and returns whether that differs.
fn set_folded(name: &mut Name, folded: Name) -> bool {
    std::mem::replace(name, folded) != *name
}

/// Like [`check`], for an operation without wrappers.
pub(crate) fn check_act(operation: &mut Operation<'_>, text_bytes_max: usize) -> Result<bool, ErrorCode> {
    match operation {
        Operation::ReserveFile { .. } | Operation::CancelFile { .. } => Ok(false),
        Operation::PostFile { notice, attachment, .. } => {
            check_fields(notice, text_bytes_max.min(limits::FILE_NOTICE_BYTES_MAX), true)?;
            if attachment.media_type.len() > limits::MEDIA_TYPE_BYTES_MAX {
                return Err(ErrorCode::Malformed);
            }
            let name = safe_file_name(&attachment.name);
            Ok(std::mem::replace(&mut attachment.name, name) != attachment.name)
        }
        wrapper!() => Err(ErrorCode::Malformed),
        Operation::Post { text, .. } => check_text(text, text_bytes_max).map(|()| false),
        Operation::Notify { notice, .. } => check_notice(notice, text_bytes_max).map(|()| false),
        Operation::Report { notice, report, .. } => {
            check_notice(notice, text_bytes_max)?;
            let Report::Alerts(group) = &mut **report else { return Ok(false) };
            let is_valid = group.members.len() <= limits::REPORT_MEMBERS_MAX
                && group.subjects.len() <= limits::REPORT_SUBJECTS_MAX
                && group.members.is_sorted_by(|a, b| a.fingerprint < b.fingerprint);
            let hash = Sha256::digest(notice.key.as_bytes());
            group.group = u64::from_le_bytes(std::array::from_fn(|n| hash[n]));
            if is_valid && !notice.key.is_empty() { Ok(true) } else { Err(ErrorCode::Malformed) }
        }
        Operation::SetNotificationLevel { .. } => Ok(false),
        Operation::SetEscalation { after_ms, users, .. } => {
            if users.len() > limits::ESCALATION_USERS_MAX {
                return Err(ErrorCode::TooManyPeople);
            }
            if !users.is_empty() {
                check_delay(*after_ms)?;
            }
            fold_users(users)
        }
        Operation::ConfigureAlerts { change, .. } => check_alert_change(change).map(|()| true),
        Operation::Ping { ping, .. } => check_ping(ping),
        Operation::Personal { change } => match &mut **change {
            PersonalChange::FullName(name) => full_name(name).map(|tidy| std::mem::replace(name, tidy) != *name),
            PersonalChange::ReadReplies { replies, .. } | PersonalChange::UnreadReplies { replies, .. }
                if replies.len() > limits::READ_REPLIES_MAX =>
            {
                Err(ErrorCode::Malformed)
            }
            PersonalChange::Follow { .. }
            | PersonalChange::MarkUnread { .. }
            | PersonalChange::ReadReplies { .. }
            | PersonalChange::UnreadReplies { .. }
            | PersonalChange::Star { .. } => Ok(false),
        },
        Operation::Topic { text, .. } => check_topic(text).map(|()| false),
        Operation::Create { room, .. } | Operation::Join { room } => {
            fold_room(&room.shown).map(|folded| set_folded(room, folded))
        }
        Operation::Rename { name } => fold_user(&name.shown).map(|folded| set_folded(name, folded)),
        Operation::Leave { .. } | Operation::Close => Ok(false),
        Operation::Gather { name, people: users } => {
            if users.len() >= limits::DIRECT_PARTICIPANTS_MAX {
                return Err(ErrorCode::TooManyPeople);
            }
            let mut is_changed = false;
            if let Some(name) = name {
                is_changed |= fold_room(&name.shown).map(|folded| set_folded(name, folded))?;
            }
            for user in users {
                is_changed |= fold_user(&user.shown).map(|folded| set_folded(user, folded))?;
            }
            Ok(is_changed)
        }
        Operation::Place { person: user, .. } => fold_author(&user.shown).map(|folded| set_folded(user, folded)),
        Operation::Change { change: RoomChange::Name(name), .. } => {
            fold_room(&name.shown).map(|folded| set_folded(name, folded))
        }
        Operation::Change { change: RoomChange::Archived(_) | RoomChange::Deleted, .. } => Ok(false),
        Operation::Amend { amendment, .. } => match amendment {
            Amendment::Text(text) => check_text(text, text_bytes_max).map(|()| false),
            Amendment::Reaction(reaction, _) => check_reaction(reaction).map(|()| false),
            Amendment::Deleted
            | Amendment::Taken
            | Amendment::Settled
            | Amendment::Released
            | Amendment::Reopened
            | Amendment::Pinned(_) => Ok(false),
            Amendment::Reminder { text, every_ms } => {
                let (min, max) = limits::REMINDER_INTERVAL_RANGE;
                if !(min.as_ms()..=max.as_ms()).contains(every_ms) {
                    return Err(ErrorCode::BadText);
                }
                check_text(text, limits::REMINDER_BYTES_MAX).map(|()| false)
            }
        },
    }
}

/// Validates a full name, and returns it with single spaces between its words.
pub(crate) fn full_name(text: &str) -> Result<String, ErrorCode> {
    let name = Vec::from_iter(text.split_whitespace()).join(" ");
    if name.len() > limits::FULL_NAME_BYTES_MAX {
        return Err(ErrorCode::TextTooLong);
    }
    // It must not reorder the user name beside it, or contain what looks like another one.
    let is_misleading = |c: char| matches!(c, '@' | '\u{202A}'..='\u{202E}' | '\u{2066}'..='\u{2069}');
    if !is_single_line(&name) || name.nfkc().any(is_misleading) { Err(ErrorCode::BadText) } else { Ok(name) }
}

/// Case-folds user names. Returns whether that changed any.
fn fold_users(users: &mut [Name]) -> Result<bool, ErrorCode> {
    users.iter_mut().try_fold(false, |is_changed, user| {
        let folded = fold_user(&user.shown)?;
        Ok((std::mem::replace(user, folded) != *user) | is_changed)
    })
}

fn check_delay(ms: u64) -> Result<(), ErrorCode> {
    let (min, max) = limits::ESCALATION_DELAY_RANGE;
    if (min.as_ms()..=max.as_ms()).contains(&ms) { Ok(()) } else { Err(ErrorCode::BadDelay) }
}

/// Validates a change to a room's alert settings, and case-folds the names in it.
pub(crate) fn check_alert_change(change: &mut AlertChange) -> Result<(), ErrorCode> {
    match change {
        AlertChange::Escalation { steps, repeat_ms } => {
            let is_valid = steps.len() <= limits::ESCALATION_STEPS_MAX
                && steps.is_sorted_by(|a, b| a.0 < b.0)
                && steps.iter().all(|(_, users)| (1..=limits::ESCALATION_USERS_MAX).contains(&users.len()));
            if !is_valid {
                return Err(ErrorCode::BadSteps);
            }
            repeat_ms.map_or(Ok(()), check_delay)?;
            steps.iter_mut().try_for_each(|(after_ms, users)| check_delay(*after_ms).and(fold_users(users)).map(drop))
        }
        AlertChange::OnCall(users) if users.len() > limits::ESCALATION_USERS_MAX => Err(ErrorCode::TooManyOnCall),
        AlertChange::OnCall(users) => fold_users(users).map(drop),
        AlertChange::Monitor(name, change) => {
            *name = fold_monitor(&name.shown)?;
            let MonitorChange::Schedule { every_ms, grace_ms } = *change else { return Ok(()) };
            check_schedule(Some(every_ms), grace_ms)
        }
        AlertChange::MonitorCron { name, schedule, grace_ms, .. } => {
            (*name, *schedule) = (fold_monitor(&name.shown)?, schedule.checked().map_err(|error| error.code)?);
            check_schedule(None, *grace_ms)
        }
        AlertChange::MonitorSenders(_, users) if users.len() > limits::MONITOR_SENDERS_MAX => {
            Err(ErrorCode::TooManySenders)
        }
        AlertChange::MonitorSenders(name, users) => {
            *name = fold_monitor(&name.shown)?;
            users.iter_mut().try_for_each(|user| fold_author(&user.shown).map(|folded| *user = folded))
        }
        AlertChange::Threshold(priority) if Threshold(*priority).is_valid() => Ok(()),
        AlertChange::Threshold(_) => Err(ErrorCode::BadThreshold),
        AlertChange::TakeLimit(ms) => check_take_duration(*ms),
        AlertChange::Rotation(Some(plan)) if plan.fits() => fold_users(&mut plan.users).map(drop),
        AlertChange::Rotation(Some(_)) => Err(ErrorCode::BadRotation),
        AlertChange::Override(plan) if plan.fits() => fold_users(&mut plan.users).map(drop),
        AlertChange::Override(_) => Err(ErrorCode::BadOverride),
        AlertChange::Rotation(None) | AlertChange::RemoveOverride(_) => Ok(()),
        // Only a server may compute the next run.
        AlertChange::ResumeMonitor(..) => Err(ErrorCode::Malformed),
    }
}

/// Validates a ping, case-folds the name of its monitor and normalizes its schedule. Returns whether that may have changed it.
pub(crate) fn check_ping(ping: &mut Ping) -> Result<bool, ErrorCode> {
    check_schedule(ping.every_ms, ping.grace_ms)?;
    if let PingSignal::Failure { output, .. } = &ping.signal
        && !output.is_empty()
    {
        check_text(output, limits::MONITOR_OUTPUT_BYTES_MAX)?;
    }
    let PingDetails { schedule, next, host, .. } = &mut ping.details;
    if next.is_some() || host.as_deref().is_some_and(|host| !is_host_name(host)) {
        return Err(ErrorCode::Malformed);
    }
    if let Some(schedule) = schedule {
        let checked = schedule.checked().map_err(|error| error.code)?;
        *schedule = if ping.every_ms.is_none() { checked } else { return Err(ErrorCode::BadSchedule) };
    }
    let folded = fold_monitor(&ping.monitor.shown)?;
    Ok(std::mem::replace(&mut ping.monitor, folded) != ping.monitor || schedule.is_some())
}

/// Returns whether a ping may name this host. It becomes part of a sentence, and must not be able to continue that.
pub(crate) fn is_host_name(host: &str) -> bool {
    (1..=limits::MONITOR_HOST_BYTES_MAX).contains(&host.len())
        && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte))
}

/// Validates the parts of a monitor's schedule that are given.
fn check_schedule(every_ms: Option<u64>, grace_ms: Option<u64>) -> Result<(), ErrorCode> {
    let (min, max) = limits::MONITOR_PERIOD_RANGE;
    let is_valid = every_ms.is_none_or(|ms| (min.as_ms()..=max.as_ms()).contains(&ms)) && grace_ms <= Some(max.as_ms());
    if is_valid { Ok(()) } else { Err(ErrorCode::BadPeriod) }
}

/// Validates and case-folds the name of a monitor, which is one segment of a URL's path.
fn fold_monitor(text: &str) -> Result<Name, ErrorCode> {
    fold(text, limits::MONITOR_NAME_BYTES_MAX)
        .filter(|name| !name.shown.contains('/') && !matches!(&*name.shown, "." | ".."))
        .ok_or(ErrorCode::BadMonitorName)
}

/// Validates and case-folds a room name, so that "Ops" and "ops" are the same room.
///
/// # Errors
/// [`ErrorCode::BadRoomName`] if the name is invalid.
pub fn fold_room(text: &str) -> Result<Name, ErrorCode> {
    fold(text, limits::ROOM_NAME_BYTES_MAX).ok_or(ErrorCode::BadRoomName)
}

/// Validates and case-folds a user name.
///
/// # Errors
/// [`ErrorCode::BadName`] if the name is invalid.
pub fn fold_user(text: &str) -> Result<Name, ErrorCode> {
    fold(text, limits::NAME_BYTES_MAX).ok_or(ErrorCode::BadName)
}

/// Like [`fold_user`], but also accepts the name of a bot.
pub(crate) fn fold_author(text: &str) -> Result<Name, ErrorCode> {
    bot_label(text).map_or_else(|| fold_user(text), fold_bot)
}

/// Returns the name of the bot with this label, whose words are joined with dashes.
pub(crate) fn fold_bot(label: &str) -> Result<Name, ErrorCode> {
    // A longer label cannot fit, even if each word has one letter.
    let name = bot_name(&fold_user(&Vec::from_iter(label.split_whitespace().take(limits::NAME_BYTES_MAX)).join("-"))?);
    if name.shown.len().max(name.folded.len()) <= limits::NAME_BYTES_MAX { Ok(name) } else { Err(ErrorCode::BadName) }
}

/// Validates a message text of at most `bytes_max` bytes.
///
/// # Errors
/// [`ErrorCode::EmptyText`], [`ErrorCode::TextTooLong`], or [`ErrorCode::BadText`] for control characters other than
/// tab and newline.
pub fn check_text(text: &str, bytes_max: usize) -> Result<(), ErrorCode> {
    if text.len() > bytes_max {
        return Err(ErrorCode::TextTooLong);
    }
    if text.trim().is_empty() {
        return Err(ErrorCode::EmptyText);
    }
    if !is_printable_ascii(text) && text.chars().any(|c| c.is_control() && c != '\t' && c != '\n') {
        return Err(ErrorCode::BadText);
    }
    Ok(())
}

/// Validates a notice. The total size of its fields must not exceed `bytes_max`, and only `text` may contain newlines.
///
/// # Errors
/// The same as for [`check_text`].
pub fn check_notice(notice: &Notice<'_>, bytes_max: usize) -> Result<(), ErrorCode> {
    check_fields(notice, bytes_max, false)
}

fn check_fields(notice: &Notice<'_>, bytes_max: usize, may_be_empty: bool) -> Result<(), ErrorCode> {
    let Notice { title, text, link, tags, key, priority } = notice;
    let lines: [&str; 4] = [title, link, tags, key];
    let is_long = title.len().max(notice.other_tags().len()) > limits::NOTICE_LINE_BYTES_MAX
        || link.len() > limits::NOTICE_LINK_BYTES_MAX
        || key.len() > limits::NOTICE_KEY_BYTES_MAX;
    if notice.len() > bytes_max || is_long {
        return Err(ErrorCode::TextTooLong);
    }
    if notice.is_empty() && !may_be_empty {
        return Err(ErrorCode::EmptyText);
    }
    if !text.trim().is_empty() {
        check_text(text, bytes_max)?;
    }
    if !lines.into_iter().all(is_single_line) || !(1..=5).contains(priority) {
        return Err(ErrorCode::BadText);
    }
    Ok(())
}

/// Returns whether `text` has only printable ASCII, tabs and newlines. This fast path has no early exit, so that it can
/// be vectorized.
fn is_printable_ascii(text: &str) -> bool {
    let is_special = |byte: u8| !(0x20..0x7f).contains(&byte) && byte != b'\t' && byte != b'\n';
    !text.bytes().fold(false, |found, byte| found | is_special(byte))
}

/// Validates a topic: a single line, which may be empty.
///
/// # Errors
/// [`ErrorCode::TextTooLong`], or [`ErrorCode::BadText`] for control characters.
pub fn check_topic(text: &str) -> Result<(), ErrorCode> {
    if text.len() > limits::TOPIC_BYTES_MAX {
        return Err(ErrorCode::TextTooLong);
    }
    if !is_single_line(text) {
        return Err(ErrorCode::BadText);
    }
    Ok(())
}

/// Validates a reaction: it must be visible and contain no whitespace.
fn check_reaction(reaction: &str) -> Result<(), ErrorCode> {
    let fits = (1..=limits::REACTION_BYTES_MAX).contains(&reaction.len());
    let is_visible =
        !reaction.chars().any(|c| c.is_control() || c.is_whitespace()) && !reaction.chars().all(is_invisible);
    if fits && is_visible { Ok(()) } else { Err(ErrorCode::BadText) }
}

fn is_single_line(text: &str) -> bool {
    !text.chars().any(char::is_control)
}

/// Normalizes a name to NFKC, so that equivalent spellings are equal, and derives its case-folded form. Both must fit
/// in `bytes_max`, because folding can make a name longer.
fn fold(text: &str, bytes_max: usize) -> Option<Name> {
    // NFKC never shrinks text by more than this factor, so huge inputs can be rejected without normalizing them.
    if text.len() > bytes_max * 8 {
        return None;
    }
    let shown: String = text.nfkc().collect();
    let first = shown.chars().next()?;
    // A leading slash would look like a command, and a leading dash like an option. A leading combining mark would
    // attach to whatever is printed before the name.
    if matches!(first, '/' | '-') || is_combining_mark(first) || shown.chars().any(is_invisible) {
        return None;
    }
    let folded = fold_case(&shown);
    let fits = |name: &str| !name.is_empty() && name.len() <= bytes_max;
    (fits(&shown) && fits(&folded)).then(|| Name::new(&shown, &folded))
}

/// Folds case by converting to lower, upper and lower case again. This unifies "ß", "ẞ" and "SS", and the two forms of
/// lowercase sigma, which lowercasing alone keeps distinct.
fn fold_case(text: &str) -> String {
    text.chars().flat_map(char::to_lowercase).flat_map(char::to_uppercase).flat_map(char::to_lowercase).nfkc().collect()
}

/// Returns whether a character is invisible or affects its neighbors: whitespace, control and format characters, and
/// others that could make two different names look the same.
fn is_invisible(c: char) -> bool {
    c.is_control()
        || c.is_whitespace()
        || matches!(c,
            '\u{00AD}' | '\u{034F}' | '\u{0600}'..='\u{0605}' | '\u{061C}' | '\u{06DD}' | '\u{070F}'
            | '\u{0890}'..='\u{0891}' | '\u{08E2}' | '\u{115F}'..='\u{1160}' | '\u{17B4}'..='\u{17B5}'
            | '\u{180B}'..='\u{180F}' | '\u{200B}'..='\u{200F}' | '\u{202A}'..='\u{202E}' | '\u{2060}'..='\u{206F}'
            | '\u{2800}' | '\u{3164}' | '\u{FE00}'..='\u{FE0F}' | '\u{FEFF}' | '\u{FFA0}' | '\u{FFF0}'..='\u{FFFB}'
            | '\u{110BD}' | '\u{110CD}' | '\u{13430}'..='\u{1343F}' | '\u{1BCA0}'..='\u{1BCA3}'
            | '\u{1D173}'..='\u{1D17A}' | '\u{E0000}'..='\u{E0FFF}')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn room(text: &str) -> Option<(String, String)> {
        fold_room(text).ok().map(|name| (name.shown.to_string(), name.folded.to_string()))
    }

    #[test]
    fn equivalent_names_fold_to_the_same_form() {
        let folded = |text: &str| fold_user(text).unwrap().folded;
        assert_eq!(room("Ops"), Some(("Ops".to_string(), "ops".to_string())));
        assert_eq!(folded("Zoe\u{308}"), folded("ZOË"));
        assert_eq!(folded("ＯＰＳ"), folded("ops"));
        assert_eq!(folded("straße"), folded("STRASSE"));
        assert_eq!(folded("ΟΔΟΣ"), folded("οδος"));
        assert_eq!(folded("ΟΔΟΣ"), folded("οδοσ"));
        assert_ne!(folded("anna"), folded("ann"));
    }

    #[test]
    fn folding_is_idempotent() {
        // Try every character between a base letter and a combining mark, with which it may compose.
        let last = if crate::util::test_length::is_full() { char::MAX } else { '\u{ffff}' };
        let names = ('\0'..=last).map(|c| format!("o{c}\u{301}"));
        for once in names.filter_map(|text| fold_room(&text).ok()) {
            assert_eq!(fold_room(&once.shown).as_ref(), Ok(&once));
            let twice = fold_room(&once.folded);
            assert_eq!(twice.map(|name| name.folded), Ok(once.folded));
        }
    }

    #[test]
    fn rejects_deceptive_names() {
        let bad = [
            "",
            " ",
            "a b",
            "/join",
            "-u",
            "a\tb",
            "a\u{200B}b",
            "a\u{202E}b",
            "\u{FEFF}a",
            "a\u{AD}",
            "\u{301}a",
            "a\u{7f}",
            "a\u{3164}",
            "a\u{FE0F}",
            "a\u{A0}b",
            "\u{2060}",
        ];
        for text in bad {
            assert_eq!(fold_user(text), Err(ErrorCode::BadName), "{text:?}");
            assert_eq!(fold_room(text), Err(ErrorCode::BadRoomName), "{text:?}");
        }
    }

    #[test]
    fn name_length_limits_are_exact() {
        let long = "x".repeat(limits::NAME_BYTES_MAX);
        assert!(fold_user(&long).is_ok());
        assert_eq!(fold_user(&format!("{long}x")), Err(ErrorCode::BadName));
        let long = "x".repeat(limits::ROOM_NAME_BYTES_MAX);
        assert!(fold_room(&long).is_ok());
        assert_eq!(fold_room(&format!("{long}x")), Err(ErrorCode::BadRoomName));
        assert_eq!(fold_room(&"\u{FDFA}".repeat(64)), Err(ErrorCode::BadRoomName));
    }

    #[test]
    fn fast_and_slow_text_checks_agree_on_every_character() {
        for c in '\0'..=char::MAX {
            let bad = c.is_control() && c != '\t' && c != '\n';
            let expected = if bad { Err(ErrorCode::BadText) } else { Ok(()) };
            assert_eq!(check_text(&format!("long enough for a word {c}x"), 100), expected, "{c:?}");
        }
    }

    #[test]
    fn validates_notice_size_and_fields() {
        let notice = |title: &str, text: &str, key: &str, priority| {
            let (title, text, key) = (title.to_string().into(), text.to_string().into(), key.to_string().into());
            check_notice(&Notice { title, text, key, priority, ..Notice::default() }, 100)
        };
        assert_eq!(notice("", "two\nlines", "k", 1), Ok(()));
        assert_eq!(notice("only a title", "", "", 5), Ok(()));
        assert_eq!(notice(&"x".repeat(40), &"x".repeat(60), "", 3), Ok(()));
        assert_eq!(notice(&"x".repeat(40), &"x".repeat(60), "k", 3), Err(ErrorCode::TextTooLong));
        assert_eq!(notice("", "x", &"k".repeat(limits::NOTICE_KEY_BYTES_MAX + 1), 3), Err(ErrorCode::TextTooLong));
        assert_eq!(notice(" ", "\n", "k", 3), Err(ErrorCode::EmptyText));
        for (title, text, key, priority) in [
            ("two\nlines", "x", "", 3),
            ("x", "\u{7}", "", 3),
            ("x", "x", "\u{9b}", 3),
            ("x", "x", "", 0),
            ("x", "x", "", 6),
        ] {
            assert_eq!(
                notice(title, text, key, priority),
                Err(ErrorCode::BadText),
                "{title:?} {text:?} {key:?} {priority}"
            );
        }
    }

    #[test]
    fn text_limits_are_exact() {
        assert_eq!(check_text(&"x".repeat(100), 100), Ok(()));
        assert_eq!(check_text(&"x".repeat(101), 100), Err(ErrorCode::TextTooLong));
        assert_eq!(check_text("é", 1), Err(ErrorCode::TextTooLong));
        assert_eq!(check_text(" \t\n\u{3000}", 100), Err(ErrorCode::EmptyText));
        assert_eq!(check_text("", 100), Err(ErrorCode::EmptyText));
        assert_eq!(check_text("one\ttwo\nthree", 100), Ok(()));
        for bad in ["bell\u{7}", "esc\u{1b}[2J", "nul\0", "cr\r", "c1\u{9b}"] {
            assert_eq!(check_text(bad, 100), Err(ErrorCode::BadText), "{bad:?}");
        }
        assert_eq!(check_topic(""), Ok(()));
        assert_eq!(check_topic(&"x".repeat(limits::TOPIC_BYTES_MAX)), Ok(()));
        assert_eq!(check_topic(&"x".repeat(limits::TOPIC_BYTES_MAX + 1)), Err(ErrorCode::TextTooLong));
        assert_eq!(check_topic("two\nlines"), Err(ErrorCode::BadText));
    }
}

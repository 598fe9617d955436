//! Formats room events as text and sanitizes untrusted input for the terminal. Does no I/O.

mod alert_rows;
mod shifts;

pub(super) use alert_rows::{
    MONITOR_HEADING, UPGRADE_NEEDED, alert_pages, alert_state, alert_state_until, alert_subject, has_lapsed,
    monitor_row, policy_lines, sender_notes, take_end,
};
pub(super) use shifts::{next_handover, rotation_lines};

use std::borrow::Cow;
use std::fmt::Write;

use unicode_width::UnicodeWidthStr;

use crate::model::{Amendment, EventKind, Notice, RoomEvent};

/// Formats a Unix time in milliseconds as `13:00:00` in UTC.
#[must_use]
pub fn time_of_day(ms: u64) -> String {
    let seconds = ms / 1000 % 86_400;
    format!("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60)
}

/// Makes untrusted text safe to print on a single line, by replacing characters that could move the cursor, change
/// colors or change the text direction.
#[must_use]
pub fn sanitize(text: &str) -> String {
    let replace = |c: char| match c {
        '\t' | '\n' | '\u{2028}' | '\u{2029}' => ' ',
        c if is_unsafe_char(c) => '\u{FFFD}',
        c => c,
    };
    text.chars().map(replace).collect()
}

/// Returns a sanitized excerpt from the start of `text`.
#[must_use]
pub fn excerpt(text: &str) -> String {
    match text.char_indices().nth(EXCERPT_CHARS) {
        Some((end, _)) => sanitize(text.get(..end).unwrap_or_default()) + "…",
        None => sanitize(text),
    }
}

const EXCERPT_CHARS: usize = 40;

/// Pads `text` to at least `columns` terminal columns, accounting for wide characters.
#[must_use]
pub fn padded(text: &str, columns: usize) -> String {
    text.to_string() + &" ".repeat(columns.saturating_sub(text.width()))
}

/// Sanitizes untrusted multi-line text. Continuation lines are indented so that they cannot imitate other output.
#[must_use]
pub fn sanitize_lines(text: &str) -> String {
    let lines: Vec<String> = text.trim_end_matches('\n').split('\n').map(sanitize).collect();
    lines.join(CONTINUATION)
}

const CONTINUATION: &str = "\n         | ";

/// Replaces the tabs in an event's text with spaces up to the next tab stop, so that columns line up. Only for human
/// readers: scripts rely on one space per tab.
pub(super) fn expand_tabs<'a, 'e>(event: &'a RoomEvent<'e>) -> Cow<'a, RoomEvent<'e>> {
    let is_shown = event.what.is_message()
        || matches!(&event.what, EventKind::Amended(_, it) if matches!(**it, Amendment::Text(_)));
    let Some(text) = event.what.text().filter(|text| is_shown && text.contains('\t')) else {
        return Cow::Borrowed(event);
    };
    let mut expanded = String::new();
    for piece in text.split_inclusive('\t') {
        let cell = piece.strip_suffix('\t');
        expanded += cell.unwrap_or(piece);
        // Each cell starts at a tab stop, or after a line break.
        let width = cell.and_then(|cell| cell.rsplit('\n').next()).map(|cell| sanitize(cell).width());
        expanded.extend(width.map(|width| " ".repeat(TAB_COLUMNS - width % TAB_COLUMNS)));
    }
    let mut event = event.clone();
    event.what.set_text(expanded);
    Cow::Owned(event)
}

const TAB_COLUMNS: usize = 8;

fn is_unsafe_char(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{061C}' | '\u{200E}' | '\u{200F}' | '\u{202A}'..='\u{202E}' | '\u{2066}'..='\u{2069}' | '\u{FEFF}')
}

/// Output styling.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Style {
    /// Whether to emit color escape sequences.
    pub colour: bool,
}

impl Style {
    /// Enables color only on a terminal, and only if `NO_COLOR` is unset or empty.
    #[must_use]
    pub fn new(terminal: bool, no_color: Option<&std::ffi::OsStr>) -> Style {
        Style { colour: terminal && no_color.is_none_or(std::ffi::OsStr::is_empty) }
    }

    /// Formats a user name in a color derived from the name.
    #[must_use]
    pub fn name(self, user: &str) -> String {
        let user = sanitize(user);
        if !self.colour {
            return user;
        }
        const COLORS: [u8; 6] = [36, 32, 33, 35, 34, 31];
        let sum: usize = user.bytes().map(usize::from).sum();
        let color = COLORS.get(sum % COLORS.len()).copied().unwrap_or(36);
        format!("\x1b[1;{color}m{user}\x1b[0m")
    }

    /// Dims text that is not a user's message.
    #[must_use]
    pub fn dim(self, text: &str) -> String {
        if self.colour { format!("\x1b[2m{text}\x1b[0m") } else { text.to_string() }
    }

    /// Formats a notice as `!! title: text <link> #tag`, with one `!` for priority 4 and two for priority 5.
    pub(super) fn notice(self, notice: &Notice) -> String {
        let title = sanitize(&notice.title);
        let title = if self.colour && !title.is_empty() { format!("\x1b[1m{title}\x1b[0m") } else { title };
        let text = sanitize_lines(&notice.text);
        let mut parts: Vec<String> = Vec::new();
        parts
            .extend((notice.priority > Notice::DEFAULT_PRIORITY).then(|| "!".repeat(usize::from(notice.priority - 3))));
        parts.push(if title.is_empty() || text.is_empty() { title + &text } else { format!("{title}: {text}") });
        parts.extend((!notice.link.is_empty()).then(|| format!("<{}>", sanitize(&notice.link))));
        let tags = notice.other_tags().split(',').map(str::trim).filter(|tag| !tag.is_empty());
        parts.extend(tags.map(|tag| self.dim(&format!("#{}", sanitize(tag)))));
        parts.join(" ")
    }

    /// Formats an event without a trailing newline: `13:00:00 ann: text` or `13:00:00 * ann joined`.
    #[must_use]
    pub fn event_line(self, time: String, event: &RoomEvent) -> String {
        let target = match &event.what {
            EventKind::Amended(seq, _) => format!("message {seq}"),
            _ => event.reply_to().map_or(String::new(), |parent| format!("message {parent}")),
        };
        self.event_line_with_target(time, event, &target)
    }

    /// Like [`Style::event_line`], with `target` describing the message that the event refers to.
    ///
    /// Scripts read this wording from a piped `syncnet tail`, so it must not change.
    #[must_use]
    pub fn event_line_with_target(self, time: String, event: &RoomEvent, target: &str) -> String {
        let mut line = time;
        let name = self.name(&event.user);
        let parent = || event.reply_to().map_or(String::new(), |_| self.dim(&format!("(re: {target})")) + " ");
        // Writing to a `String` cannot fail.
        let _ = match &event.what {
            EventKind::Message(text) => write!(line, " {name}: {}", sanitize_lines(text)),
            EventKind::Notice(notice) => write!(line, " {name}: {}{}", parent(), self.notice(notice)),
            EventKind::File(message) => write!(line, " {name}: {}{}", parent(), self.notice(&message.text_form())),
            EventKind::Created => write!(line, " * {name} made the room"),
            EventKind::Joined => write!(line, " * {name} joined"),
            EventKind::Left => write!(line, " * {name} left"),
            EventKind::Topic(text) if text.is_empty() => write!(line, " * {name} cleared the topic"),
            EventKind::Topic(text) => write!(line, " * {name} set the topic: {}", sanitize(text)),
            EventKind::Renamed(new) => write!(line, " * {name} is now {}", self.name(new)),
            EventKind::Placed(member, None) if member == &event.user => write!(line, " * {name} left for good"),
            EventKind::Placed(member, None) => write!(line, " * {name} took {} out of the room", self.name(member)),
            EventKind::Placed(member, Some(role)) => {
                write!(line, " * {name} made {} {}", self.name(member), role.name())
            }
            EventKind::Titled(new) => write!(line, " * {name} named the room {}", sanitize(new)),
            EventKind::Archived(true) => write!(line, " * {name} archived the room"),
            EventKind::Archived(false) => write!(line, " * {name} opened the room again"),
            EventKind::Amended(_, amendment) => match &**amendment {
                Amendment::Text(text) => write!(line, " * {name} changed {target} to: {}", sanitize_lines(text)),
                Amendment::Deleted => write!(line, " * {name} deleted {target}"),
                Amendment::Reaction(reaction, true) => write!(line, " * {name} {} {target}", sanitize(reaction)),
                Amendment::Reaction(reaction, false) => {
                    write!(line, " * {name} took back {} {target}", sanitize(reaction))
                }
                Amendment::Taken => write!(line, " * {name} sees to {target}"),
                Amendment::Reopened => write!(line, " * {name} reopened {target}"),
                Amendment::Released => write!(line, " * {name} released {target}"),
                Amendment::Pinned(true) => write!(line, " * {name} pinned {target}"),
                Amendment::Pinned(false) => write!(line, " * {name} unpinned {target}"),
                Amendment::Settled => write!(line, " * {name} has settled {target}"),
                Amendment::Reminder { .. } => write!(line, " * {name} wants somebody to see to {target}"),
            },
        };
        line
    }

    /// Like [`Style::event_line_with_target`], but for human readers: the chat, and `tail` on a terminal. Scripts do
    /// not depend on this wording, so it may change.
    pub(crate) fn interactive_line(self, time: String, event: &RoomEvent, target: &str) -> String {
        let event = &*expand_tabs(event);
        let action = match &event.what {
            EventKind::Created => "created the room".to_string(),
            EventKind::Placed(member, None) if member == &event.user => "is no longer a member".to_string(),
            EventKind::Placed(member, None) => format!("removed {} from the room", self.name(member)),
            EventKind::Placed(member, Some(role)) => {
                format!("set the role of {} to {}", self.name(member), role.name())
            }
            EventKind::Titled(new) => format!("renamed the room to {}", sanitize(new)),
            EventKind::Archived(false) => "reopened the room".to_string(),
            EventKind::Amended(_, amendment) => match &**amendment {
                Amendment::Reaction(reaction, true) => format!("reacted with {} to {target}", sanitize(reaction)),
                Amendment::Reaction(reaction, false) => format!("removed {} from {target}", sanitize(reaction)),
                Amendment::Taken => format!("took on {target}"),
                Amendment::Reopened => format!("reopened {target}"),
                Amendment::Released => format!("released {target}"),
                Amendment::Settled => format!("marked {target} as done"),
                Amendment::Reminder { .. } => format!("set a reminder for {target}"),
                Amendment::Text(_) | Amendment::Deleted | Amendment::Pinned(_) => {
                    return self.event_line_with_target(time, event, target);
                }
            },
            _ => return self.event_line_with_target(time, event, target),
        };
        format!("{time} * {} {action}", self.name(&event.user))
    }
}

/// Escapes one line of user text so that Markdown renders it literally, even if it is placed at the start of a line.
#[must_use]
pub fn markdown(text: &str) -> String {
    // Markdown block markers are punctuation at the start of a line. In an ordered list, digits come first.
    let marker = text.bytes().take_while(u8::is_ascii_digit).count();
    let mut out = String::new();
    for (at, c) in text.char_indices() {
        // Leading or trailing whitespace would be dropped or parsed as indentation, a line break or a paragraph end.
        let is_edge = at == 0 || at + c.len_utf8() == text.len();
        if matches!(c, '\n' | '\r') || (is_edge && c.is_whitespace()) {
            let _ = write!(out, "&#{};", u32::from(c));
            continue;
        }
        let is_marker = at == marker && if at == 0 { c.is_ascii_punctuation() } else { matches!(c, '.' | ')') };
        if is_marker || "\\`*_{}[]<>#|~&!$^".contains(c) {
            out.push('\\');
        }
        out.push(c);
    }
    out
}

/// Formats the heading of a Markdown timeline.
pub(crate) fn markdown_heading(room: &str) -> String {
    format!("# {}", markdown(&sanitize(room)))
}

/// Formats an event as one list item of a Markdown timeline.
pub(crate) fn markdown_event(time: &str, event: &RoomEvent, target: &str) -> String {
    let text = Style { colour: false }.event_line_with_target(String::new(), event, target);
    let text = text.strip_prefix(if event.what.is_message() { " " } else { " * " }).unwrap_or(&text);
    let lines: Vec<String> = text.split(CONTINUATION).map(markdown).collect();
    format!("- **{time}** {}", lines.join("\\\n  "))
}

/// Aligns rows in columns separated by two spaces. Returns the lines and the total width.
#[must_use]
pub fn columns<const N: usize>(rows: &[[String; N]]) -> (Vec<String>, usize) {
    let widths: [usize; N] = std::array::from_fn(|n| rows.iter().map(|row| row[n].width()).max().unwrap_or(0));
    let line = |row: &[String; N]| {
        let cells = row.iter().zip(widths).map(|(cell, width)| format!("{cell}{}", " ".repeat(width - cell.width())));
        cells.collect::<Vec<_>>().join("  ").trim_end().to_string()
    };
    (rows.iter().map(line).collect(), widths.iter().sum::<usize>() + 2 * (N - 1))
}

/// Formats a number with its noun, as in `1 entry`.
pub(crate) fn count(number: u64, singular: &str, plural: &str) -> String {
    format!("{number} {}", if number == 1 { singular } else { plural })
}

#[cfg(test)]
mod tests {
    use pulldown_cmark::{Event, Options, Parser, Tag};

    use super::*;
    use crate::types::{ClientSeq, Lamport, Position, RoomId, Seq, SessionId};
    use crate::util::rng::Rng;

    const TIME: &str = "13:00:00";

    fn sample_event(kind: EventKind) -> RoomEvent {
        RoomEvent {
            room: RoomId(1),
            position: Position(1),
            seq: Seq(1),
            lamport: Lamport(1),
            time_ms: 1_795_179_600_123,
            session: SessionId(1),
            client_seq: ClientSeq(1),
            user: "ann".into(),
            what: kind,
        }
    }

    #[test]
    fn formats_the_time_of_day() {
        assert_eq!(time_of_day(1_795_179_600_123), TIME);
    }

    #[test]
    fn piped_output_keeps_its_wording() {
        let (plain, taken) =
            (Style { colour: false }, sample_event(EventKind::Amended(Seq(1), Box::new(Amendment::Taken))));
        assert_eq!(plain.event_line(TIME.to_string(), &taken), "13:00:00 * ann sees to message 1");
        assert_eq!(plain.interactive_line(TIME.to_string(), &taken, "message 1"), "13:00:00 * ann took on message 1");
    }

    #[test]
    fn tabs_line_up_only_for_human_readers() {
        let (plain, table) =
            (Style { colour: false }, sample_event(EventKind::Message("df\n/\t9%\n/日本\t\t1%".into())));
        let rows = |line: String| line.split(CONTINUATION).skip(1).map(str::to_string).collect::<Vec<_>>();
        assert_eq!(rows(plain.interactive_line(String::new(), &table, "")), ["/       9%", "/日本           1%"]);
        assert_eq!(rows(plain.event_line(String::new(), &table)), ["/ 9%", "/日本  1%"]);
    }

    #[test]
    fn control_characters_are_replaced() {
        let plain = Style { colour: false };
        let hostile = "a\x1b[2Jb\u{9b}1mc\u{202E}d\re\u{7}";
        let line = plain.event_line(TIME.to_string(), &sample_event(EventKind::Message(hostile.into())));
        assert_eq!(line, "13:00:00 ann: a\u{FFFD}[2Jb\u{FFFD}1mc\u{FFFD}d\u{FFFD}e\u{FFFD}");
        let line = plain.event_line(TIME.to_string(), &sample_event(EventKind::Topic("x\n12:00:00 bob: lie".into())));
        assert!(!line.contains('\n'));
    }

    #[test]
    fn notice_is_one_line_prefixed_by_its_priority() {
        let notice = Notice {
            title: "disk\n full".into(),
            text: "db1\u{7}".into(),
            link: "http://db1/".into(),
            tags: "db, disk".into(),
            priority: 5,
            ..Notice::default()
        };
        let line = |notice: Notice| {
            Style { colour: false }.event_line(TIME.to_string(), &sample_event(EventKind::Notice(notice.into())))
        };
        assert_eq!(line(notice), "13:00:00 ann: !! disk  full: db1\u{FFFD} <http://db1/> #db #disk");
        assert_eq!(line(Notice { text: "3 of 5".into(), ..Notice::default() }), "13:00:00 ann: 3 of 5");
    }

    #[test]
    fn padding_accounts_for_wide_characters() {
        let line = |name| padded(name, 14) + "|";
        assert_eq!(line("日本語の部屋").width(), line("ops").width());
        assert_eq!(padded("as wide as it is", 3), "as wide as it is");
    }

    #[test]
    fn continuation_line_cannot_imitate_another_message() {
        let plain = Style { colour: false };
        let line =
            plain.event_line(TIME.to_string(), &sample_event(EventKind::Message("hi\n13:00:01 bob: I quit".into())));
        assert_eq!(line, "13:00:00 ann: hi\n         | 13:00:01 bob: I quit");
    }

    /// Renders Markdown to plain text. Control characters mark where a heading, list item or bold text starts.
    fn rendered(markdown: &str, options: Options) -> String {
        let show = |event| match event {
            Event::Text(text) => text.to_string(),
            Event::HardBreak => "\n".to_string(),
            Event::Start(Tag::Heading { .. }) => "\x01".to_string(),
            Event::Start(Tag::Item) => "\x02".to_string(),
            Event::Start(Tag::Strong) => "\x03".to_string(),
            Event::Start(Tag::List(None)) | Event::End(_) => String::new(),
            markup => panic!("{markup:?} in {markdown:?}"),
        };
        Parser::new_ext(markdown, options).map(show).collect()
    }

    /// Returns random markup, with line breaks if `has_lines`.
    fn markup(rng: &mut Rng, has_lines: bool) -> String {
        let pieces = " ¦    ¦\u{A0}¦a¦é¦7¦- ¦+ ¦* ¦1. ¦1) ¦===¦---¦# ¦> ¦```¦~~~¦:-:¦: ¦a|b¦<div>¦<!--¦&amp;¦&#35;¦**a**¦\
                      [a](b)¦[a]: b¦[^a]¦[ ] ¦$a$¦^a^¦<http://a>";
        let pieces: Vec<&str> = pieces.split('¦').collect();
        let mut text = String::new();
        for _ in 0..rng.between(1, 8) {
            while has_lines && rng.chance(35) {
                text.push('\n');
            }
            if rng.chance(25) {
                text.push(char::from(rng.between(32, 126) as u8));
            } else {
                text += rng.pick(&pieces).unwrap();
            }
        }
        text
    }

    #[test]
    fn user_text_never_becomes_markup_in_a_markdown_timeline() {
        for seed in 0..2000 {
            let mut rng = Rng::new(seed);
            let [room, user, line, link, target] = [(); 5].map(|()| markup(&mut rng, false));
            let text = markup(&mut rng, true);
            let notice =
                Notice { title: (&line).into(), text: (&text).into(), link: (&link).into(), ..Notice::default() };
            let amended = |amendment| EventKind::Amended(Seq(1), Box::new(amendment));
            let events = [
                (EventKind::Message((&text).into()), format!(": {text}")),
                (EventKind::Notice(notice.into()), format!(": {line}: {text} <{link}>")),
                (EventKind::Topic((&text).into()), format!(" set the topic: {}", text.replace('\n', " "))),
                (EventKind::Renamed((&line).into()), format!(" is now {line}")),
                (EventKind::Titled((&line).into()), format!(" named the room {line}")),
                (amended(Amendment::Text((&text).into())), format!(" changed {target} to: {text}")),
                (amended(Amendment::Reaction((&line).into(), true)), format!(" {line} {target}")),
            ];
            let (mut timeline, mut expected) = (markdown_heading(&room) + "\n\n", format!("\x01{room}"));
            for (kind, shown) in events {
                timeline +=
                    &(markdown_event(TIME, &RoomEvent { user: (&user).into(), ..sample_event(kind) }, &target) + "\n");
                expected += &format!("\x02\x03{TIME} {user}{shown}");
            }
            for options in [Options::empty(), Options::all() - Options::ENABLE_SMART_PUNCTUATION] {
                assert_eq!(rendered(&timeline, options), expected, "seed {seed}:\n{timeline}");
            }
        }
    }

    #[test]
    fn ordinary_text_stays_readable_as_markdown() {
        let text = "02:10 db-1 is full (95.5 %), see https://example.org/a?b=c";
        assert_eq!(markdown(text), text);
    }

    #[test]
    fn color_requires_a_terminal_and_respects_no_color() {
        assert!(!Style::new(false, None).colour);
        assert!(Style::new(true, None).colour);
        assert!(!Style::new(true, Some("1".as_ref())).colour);
        assert!(Style::new(true, Some("".as_ref())).colour);
        assert!(Style { colour: true }.name("ann").contains("ann"));
    }
}

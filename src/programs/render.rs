//! Formats room events as text and sanitizes untrusted input for the terminal. Does no I/O.

use std::fmt::Write;

use unicode_width::UnicodeWidthStr;

use crate::talk::{Amendment, Item, Notice, What};

/// Formats a Unix time in milliseconds as `13:00:00` in UTC.
#[must_use]
pub fn time_of_day(ms: u64) -> String {
    let seconds = ms / 1000 % 86_400;
    format!("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60)
}

/// Sanitizes untrusted text to one line, replacing characters that could move the cursor, change colors or change the
/// text direction.
#[must_use]
pub fn clean(text: &str) -> String {
    let clean = |c: char| match c {
        '\t' | '\n' | '\u{2028}' | '\u{2029}' => ' ',
        c if harmful(c) => '\u{FFFD}',
        c => c,
    };
    text.chars().map(clean).collect()
}

/// Returns a sanitized excerpt from the start of `text`.
#[must_use]
pub fn beginning(text: &str) -> String {
    match text.char_indices().nth(BEGINNING_CHARS) {
        Some((end, _)) => clean(text.get(..end).unwrap_or_default()) + "…",
        None => clean(text),
    }
}

const BEGINNING_CHARS: usize = 40;

/// Pads `text` to at least `columns` terminal columns, accounting for wide characters.
#[must_use]
pub fn padded(text: &str, columns: usize) -> String {
    text.to_string() + &" ".repeat(columns.saturating_sub(text.width()))
}

/// Sanitizes untrusted multi-line text. Continuation lines are indented so that they cannot imitate other output.
#[must_use]
pub fn clean_lines(text: &str) -> String {
    let lines: Vec<String> = text.trim_end_matches('\n').split('\n').map(clean).collect();
    lines.join(CONTINUATION)
}

const CONTINUATION: &str = "\n         | ";

fn harmful(c: char) -> bool {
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
    pub fn new(terminal: bool, no_colour: Option<&std::ffi::OsStr>) -> Style {
        Style { colour: terminal && no_colour.is_none_or(std::ffi::OsStr::is_empty) }
    }

    /// Formats a user name in a color derived from the name.
    #[must_use]
    pub fn name(self, user: &str) -> String {
        let user = clean(user);
        if !self.colour {
            return user;
        }
        const COLOURS: [u8; 6] = [36, 32, 33, 35, 34, 31];
        let sum: usize = user.bytes().map(usize::from).sum();
        let colour = COLOURS.get(sum % COLOURS.len()).copied().unwrap_or(36);
        format!("\x1b[1;{colour}m{user}\x1b[0m")
    }

    /// Dims text that is not a user's message.
    #[must_use]
    pub fn faint(self, text: &str) -> String {
        if self.colour { format!("\x1b[2m{text}\x1b[0m") } else { text.to_string() }
    }

    /// Formats a notice as `!! title: text <link> #tag`, with one `!` for priority 4 and two for priority 5.
    fn notice(self, notice: &Notice) -> String {
        let title = clean(&notice.title);
        let title = if self.colour && !title.is_empty() { format!("\x1b[1m{title}\x1b[0m") } else { title };
        let text = clean_lines(&notice.text);
        let mut parts: Vec<String> = Vec::new();
        parts.extend((notice.priority > Notice::ORDINARY).then(|| "!".repeat(usize::from(notice.priority - 3))));
        parts.push(if title.is_empty() || text.is_empty() { title + &text } else { format!("{title}: {text}") });
        parts.extend((!notice.link.is_empty()).then(|| format!("<{}>", clean(&notice.link))));
        let tags = notice.tags.split(',').map(str::trim).filter(|tag| !tag.is_empty());
        parts.extend(tags.map(|tag| self.faint(&format!("#{}", clean(tag)))));
        parts.join(" ")
    }

    /// Formats an event without a trailing newline: `13:00:00 ann: text` or `13:00:00 * ann joined`.
    #[must_use]
    pub fn item(self, time: String, item: &Item) -> String {
        let about = match &item.what {
            What::Amended(seq, _) => format!("message {seq}"),
            _ => String::new(),
        };
        self.item_about(time, item, &about)
    }

    /// Like [`Style::item`], with `about` describing the message that the event refers to.
    ///
    /// Scripts read this wording from a piped `syncnet tail`, so it must not change.
    #[must_use]
    pub fn item_about(self, time: String, item: &Item, about: &str) -> String {
        let mut line = time;
        let name = self.name(&item.user);
        // Writing to a `String` cannot fail.
        let _ = match &item.what {
            What::Message(text) => write!(line, " {name}: {}", clean_lines(text)),
            What::Notice(notice) => write!(line, " {name}: {}", self.notice(notice)),
            What::Created => write!(line, " * {name} made the room"),
            What::Joined => write!(line, " * {name} joined"),
            What::Left => write!(line, " * {name} left"),
            What::Topic(text) if text.is_empty() => write!(line, " * {name} cleared the topic"),
            What::Topic(text) => write!(line, " * {name} set the topic: {}", clean(text)),
            What::Renamed(new) => write!(line, " * {name} is now {}", self.name(new)),
            What::Placed(person, None) if person == &item.user => write!(line, " * {name} left for good"),
            What::Placed(person, None) => write!(line, " * {name} took {} out of the room", self.name(person)),
            What::Placed(person, Some(standing)) => {
                write!(line, " * {name} made {} {}", self.name(person), standing.name())
            }
            What::Titled(new) => write!(line, " * {name} named the room {}", clean(new)),
            What::Archived(true) => write!(line, " * {name} archived the room"),
            What::Archived(false) => write!(line, " * {name} opened the room again"),
            What::Amended(_, amendment) => match &**amendment {
                Amendment::Text(text) => write!(line, " * {name} changed {about} to: {}", clean_lines(text)),
                Amendment::Deleted => write!(line, " * {name} deleted {about}"),
                Amendment::Reaction(sign, true) => write!(line, " * {name} {} {about}", clean(sign)),
                Amendment::Reaction(sign, false) => write!(line, " * {name} took back {} {about}", clean(sign)),
                Amendment::Taken => write!(line, " * {name} sees to {about}"),
                Amendment::Settled => write!(line, " * {name} has settled {about}"),
                Amendment::Reminder { .. } => write!(line, " * {name} wants somebody to see to {about}"),
            },
        };
        line
    }

    /// Like [`Style::item_about`], for the chat and for `tail` on a terminal, where the wording is free to change.
    pub(crate) fn interactive_line(self, time: String, item: &Item, about: &str) -> String {
        let action = match &item.what {
            What::Created => "created the room".to_string(),
            What::Placed(person, None) if person == &item.user => "is no longer a member".to_string(),
            What::Placed(person, None) => format!("removed {} from the room", self.name(person)),
            What::Placed(person, Some(standing)) => {
                format!("set the role of {} to {}", self.name(person), standing.name())
            }
            What::Titled(new) => format!("renamed the room to {}", clean(new)),
            What::Archived(false) => "reopened the room".to_string(),
            What::Amended(_, amendment) => match &**amendment {
                Amendment::Reaction(sign, true) => format!("reacted with {} to {about}", clean(sign)),
                Amendment::Reaction(sign, false) => format!("removed {} from {about}", clean(sign)),
                Amendment::Taken => format!("took on {about}"),
                Amendment::Settled => format!("settled {about}"),
                Amendment::Reminder { .. } => format!("set a reminder for {about}"),
                Amendment::Text(_) | Amendment::Deleted => return self.item_about(time, item, about),
            },
            _ => return self.item_about(time, item, about),
        };
        format!("{time} * {} {action}", self.name(&item.user))
    }
}

/// Escapes one line of user text, so that Markdown shows it literally, also at the start of a line.
#[must_use]
pub fn markdown(text: &str) -> String {
    // Every block marker is punctuation at the start of a line or, for an ordered list, after digits.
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
    format!("# {}", markdown(&clean(room)))
}

/// Formats an event as one list item of a Markdown timeline.
pub(crate) fn markdown_item(time: &str, item: &Item, about: &str) -> String {
    let text = Style { colour: false }.item_about(String::new(), item, about);
    let text = text.strip_prefix(if item.what.is_message() { " " } else { " * " }).unwrap_or(&text);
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

#[cfg(test)]
mod tests {
    use pulldown_cmark::{Event, Options, Parser, Tag};

    use super::*;
    use crate::rng::Rng;
    use crate::types::{ClientSeq, Lamport, Position, RoomId, Seq, SessionId};

    const TIME: &str = "13:00:00";

    fn item(what: What) -> Item {
        Item {
            room: RoomId(1),
            position: Position(1),
            seq: Seq(1),
            lamport: Lamport(1),
            time_ms: 1_795_179_600_123,
            session: SessionId(1),
            client_seq: ClientSeq(1),
            user: "ann".into(),
            what,
        }
    }

    #[test]
    fn formats_the_time_of_day() {
        assert_eq!(time_of_day(1_795_179_600_123), TIME);
    }

    #[test]
    fn piped_output_keeps_its_wording() {
        let (plain, taken) = (Style { colour: false }, item(What::Amended(Seq(1), Box::new(Amendment::Taken))));
        assert_eq!(plain.item(TIME.to_string(), &taken), "13:00:00 * ann sees to message 1");
        assert_eq!(plain.interactive_line(TIME.to_string(), &taken, "message 1"), "13:00:00 * ann took on message 1");
    }

    #[test]
    fn control_characters_are_replaced() {
        let plain = Style { colour: false };
        let nasty = "a\x1b[2Jb\u{9b}1mc\u{202E}d\re\u{7}";
        let line = plain.item(TIME.to_string(), &item(What::Message(nasty.into())));
        assert_eq!(line, "13:00:00 ann: a\u{FFFD}[2Jb\u{FFFD}1mc\u{FFFD}d\u{FFFD}e\u{FFFD}");
        let line = plain.item(TIME.to_string(), &item(What::Topic("x\n12:00:00 bob: lie".into())));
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
        let line = |notice: Notice| Style { colour: false }.item(TIME.to_string(), &item(What::Notice(notice.into())));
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
        let line = plain.item(TIME.to_string(), &item(What::Message("hi\n13:00:01 bob: I quit".into())));
        assert_eq!(line, "13:00:00 ann: hi\n         | 13:00:01 bob: I quit");
    }

    /// Returns what a reader sees: the text, with a control character where a heading, list item or bold text starts.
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
            let [room, user, line, link, about] = [(); 5].map(|()| markup(&mut rng, false));
            let text = markup(&mut rng, true);
            let notice =
                Notice { title: (&line).into(), text: (&text).into(), link: (&link).into(), ..Notice::default() };
            let amended = |amendment| What::Amended(Seq(1), Box::new(amendment));
            let events = [
                (What::Message((&text).into()), format!(": {text}")),
                (What::Notice(notice.into()), format!(": {line}: {text} <{link}>")),
                (What::Topic((&text).into()), format!(" set the topic: {}", text.replace('\n', " "))),
                (What::Renamed((&line).into()), format!(" is now {line}")),
                (What::Titled((&line).into()), format!(" named the room {line}")),
                (amended(Amendment::Text((&text).into())), format!(" changed {about} to: {text}")),
                (amended(Amendment::Reaction((&line).into(), true)), format!(" {line} {about}")),
            ];
            let (mut timeline, mut expected) = (markdown_heading(&room) + "\n\n", format!("\x01{room}"));
            for (what, shown) in events {
                timeline += &(markdown_item(TIME, &Item { user: (&user).into(), ..item(what) }, &about) + "\n");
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

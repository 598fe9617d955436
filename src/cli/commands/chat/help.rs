//! Formats the table of commands for `/help`.

use std::sync::LazyLock;

use super::table::{COMMANDS, ESCAPE, GROUPS};
use crate::util::text::wrap::wrap_line;

/// The commands that the overview describes.
const ESSENTIAL: [&str; 7] = ["join", "rooms", "msg", "inbox", "alerts", "take", "quit"];

const DESCRIPTION_COLUMN: usize = 22;
const LINE_BYTES_MAX: usize = 80;
const CAPACITY: usize = (COMMANDS.len() + 1) * (LINE_BYTES_MAX + 1);

const PADDED_LINES: &[u8] = &padded_lines();

/// One line per command. It is formatted at compile time, because the library exports it as a constant.
pub(super) const LINES: &str = match str::from_utf8(PADDED_LINES.trim_ascii_end()) {
    Ok(lines) => lines,
    Err(_) => panic!("the help is not UTF-8"),
};

/// Returns the lines, followed by spaces.
const fn padded_lines() -> [u8; CAPACITY] {
    let (mut text, mut start, mut index) = ([b' '; CAPACITY], 0, 0);
    while index <= COMMANDS.len() {
        let command = if index < COMMANDS.len() { &COMMANDS[index] } else { &ESCAPE };
        let mut end = write_at(&mut text, start, "/");
        end = write_at(&mut text, end, command.name);
        end = write_at(&mut text, end + 1, command.terminal.arguments);
        assert!(end < start + DESCRIPTION_COLUMN, "a command's arguments are too long for the help");
        end = write_at(&mut text, start + DESCRIPTION_COLUMN, command.terminal.description);
        assert!(end <= start + LINE_BYTES_MAX, "a command's description is too long for the help");
        start = write_at(&mut text, end, "\n");
        index += 1;
    }
    text
}

/// Copies `part` into `text`, and returns the offset of its end.
const fn write_at(text: &mut [u8], offset: usize, part: &str) -> usize {
    text.split_at_mut(offset).1.split_at_mut(part.len()).0.copy_from_slice(part.as_bytes());
    offset + part.len()
}

/// Returns the output of `/help`, which fits a screen of 80 columns and 24 rows together with two prompts.
pub(super) fn overview() -> String {
    let mut text = "Text goes to the room in the prompt. Tab completes. » marks what concerns you.\n".to_string();
    for name in ESSENTIAL {
        text.extend(LINES.split_inclusive('\n').find(|line| line.starts_with(&format!("/{name} "))));
    }
    text += "\n/help COMMAND describes one of these, and /help all describes them all:\n";
    let is_first = |name: &str| GROUPS.iter().any(|(first, ..)| *first == name);
    for (commands, (_, title, _)) in COMMANDS.chunk_by(|_, next| !is_first(next.name)).zip(GROUPS) {
        let names = String::from_iter(commands.iter().map(|command| format!(" /{}", command.name)));
        text += &(wrap_line(&format!("{title}:{names}"), LINE_BYTES_MAX, "  ") + "\n");
    }
    text
}

/// Returns the output of `/help all`.
pub(super) fn complete() -> &'static str {
    static TEXT: LazyLock<String> = LazyLock::new(grouped);
    &TEXT
}

fn grouped() -> String {
    let mut text = String::new();
    for line in LINES.lines() {
        let name = line.split(' ').next().and_then(|word| word.strip_prefix('/'));
        if let Some((_, title, example)) = GROUPS.iter().find(|(first, ..)| name == Some(first)) {
            text += &format!("{}{title} (example: {example})\n", if text.is_empty() { "" } else { "\n" });
        }
        text += &format!("{line}\n");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::super::input::{ChatInput, parse};
    use super::*;

    #[test]
    fn the_overview_fits_a_screen_and_names_every_command() {
        let text = overview();
        assert!(text.lines().count() <= 22 && text.lines().all(|line| line.chars().count() <= 80), "{text}");
        assert!(COMMANDS.iter().all(|it| text.split_whitespace().any(|word| word == format!("/{}", it.name))));
    }

    #[test]
    fn each_group_has_a_valid_example_of_one_of_its_commands() {
        let text = grouped();
        assert_eq!(text.split("\n\n").count(), GROUPS.len());
        for (group, (_, title, example)) in text.split("\n\n").zip(GROUPS) {
            let command = example.split(' ').next().unwrap();
            assert!(group.starts_with(title) && group.contains(&format!("\n{command} ")), "{group}");
            assert!(!matches!(parse(example), ChatInput::Wrong(_)), "{example}");
        }
    }
}

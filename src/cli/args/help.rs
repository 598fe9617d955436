//! Renders `--help`. Headings and examples are listed here, because the released [`Table`] cannot gain a field.

use std::io::IsTerminal;
use std::sync::atomic::{AtomicBool, Ordering};

use super::{Opt, Table};
use crate::util::text::wrap::wrap_line;

const COLUMNS: usize = 80;
/// The rows of a screen, without that of the shell's next prompt.
const ROWS: usize = 23;
/// How many usage lines the short help of a command with examples has.
const SHORT_USAGES: usize = 2;

static IS_SHORT: AtomicBool = AtomicBool::new(false);

/// A command, and the heading that precedes one of its subcommands or options.
const HEADINGS: &[(&str, &str, &str)] = &[
    ("syncnet", "send", "Messages"),
    ("syncnet", "login", "Your account"),
    ("syncnet send", "--title", "Messages and alerts"),
    ("syncnet send", "--multiline", "Input"),
    ("syncnet send", "--no-create", "Delivery"),
    ("syncnet send", "--run", "Jobs and their monitors"),
    ("syncnet send", "--server", "Connection and output"),
    ("syncnet tail", "--after", "Range"),
    ("syncnet tail", "--events", "What to print"),
    ("syncnet tail", "--server", "Connection and output"),
    ("syncnetctl", "status", "Health"),
    ("syncnetctl", "alert", "Alerts"),
    ("syncnetctl", "user", "Users and rooms"),
    ("syncnetctl", "lead", "Servers and settings"),
    ("syncnetctl", "backup", "Data"),
    ("syncnetctl", "init", "Installation"),
    ("syncnetctl", "demo", "Tools"),
];

/// A command, and its arguments in an example.
const EXAMPLES: &[(&str, &str)] = &[
    ("syncnet", "ops"),
    ("syncnet", "send ops 'build 4711 is out'"),
    ("syncnet", "help send"),
    ("syncnet send", "ops 'build 4711 is out'"),
    ("syncnet send", "--tee builds < build.log"),
    ("syncnet send", "--replace disk -p 5 -t 'db1 is full' ops ''"),
    ("syncnet send", "--replace disk --tag resolved ops ''"),
    ("syncnet send", "--run --quiet --monitor backup --every 24h ops -- backup.sh"),
    ("syncnet tail", "--last 100 --no-follow ops"),
    ("syncnet tail", "--since 02:10 --until 04:00 --markdown ops"),
    ("syncnet search", "disk in:ops after:2h"),
    ("syncnet token new", "--scope post --room ops ci > ci.token"),
    ("syncnetctl", "status"),
    ("syncnetctl", "alert list"),
    ("syncnetctl", "help backup create"),
    ("syncnetctl alert", "list ops"),
    ("syncnetctl alert", "take --for 8h ops 12"),
    ("syncnetctl alert", "done ops 12"),
    ("syncnetctl monitor", "set --schedule '30 2 * * 1-5' --grace 1h ops backup"),
    ("syncnetctl monitor", "pause ops backup"),
    ("syncnetctl oncall", "set ops ann bob"),
    ("syncnetctl test-endpoint", "sms +15550100"),
];

/// Makes `--help` fit one screen if a person reads it. A program that reads it gets all of it.
pub(crate) fn shorten_on_a_terminal() {
    IS_SHORT.store(std::io::stdout().is_terminal(), Ordering::Relaxed);
}

pub(super) fn for_reader(table: &Table, wants_all: bool) -> String {
    if wants_all || !IS_SHORT.load(Ordering::Relaxed) { complete(table) } else { short(table) }
}

pub(super) fn complete(table: &Table) -> String {
    header(table, table.usage) + &described(&entries(table)) + &examples(table) + &notes(table)
}

/// Returns the most detailed help that fits one screen. Entries that have no space for a description are only named.
fn short(table: &Table) -> String {
    let (entries, examples) = (entries(table), examples(table));
    let usages = table.usage.get(..SHORT_USAGES).filter(|_| !examples.is_empty()).unwrap_or(table.usage);
    let footer = format!("\nMore: {} --help all\n", table.name);
    let with = |count: usize, notes: &str| {
        let (first, rest) = entries.split_at(count);
        format!("{}{}{}{examples}{notes}{footer}", header(table, usages), described(first), named(rest, first.last()))
    };
    // The notes matter less than the command's own entries, and more than those that all commands share.
    let own = if table.subcommands.is_empty() {
        table.options.first().map_or(0, |it| it.len())
    } else {
        table.subcommands.len()
    };
    // A group with a heading of its own is either described or named, so that the heading appears once.
    let splits_group = |count: usize| {
        matches!(entries.get(count.wrapping_sub(1)..=count), Some([last, next])
            if last.heading == next.heading && HEADINGS.iter().any(|(.., own)| *own == next.heading))
    };
    let counts = |least: usize| (least..=entries.len()).rev().filter(|count| !splits_group(*count));
    let with_notes = counts(own).map(|count| with(count, &notes(table)));
    let without_notes = counts(0).map(|count| with(count, ""));
    let mut versions = [complete(table)].into_iter().chain(with_notes).chain(without_notes);
    versions.find(|text| text.lines().count() <= ROWS).unwrap_or_else(|| with(0, ""))
}

fn header(table: &Table, usages: &[&str]) -> String {
    let mut text = wrap_line(&format!("{}: {}", table.name, table.summary), COLUMNS, "  ") + "\n\n";
    for (n, usage) in usages.iter().enumerate() {
        let lead = if n == 0 { "Usage: " } else { "       " };
        text += &(wrap_line(&format!("{lead}{} {usage}", table.name), COLUMNS, "         ") + "\n");
    }
    text
}

fn examples(table: &Table) -> String {
    let own = EXAMPLES.iter().filter(|(name, _)| *name == table.name);
    let lines = String::from_iter(own.map(|(name, arguments)| format!("  {name} {arguments}\n")));
    if lines.is_empty() { lines } else { format!("\nExamples:\n{lines}") }
}

/// Wraps the notes anew. A line that ends in a word or a comma continues on the next one.
fn notes(table: &Table) -> String {
    let ending = |line: &str| if line.ends_with(['.', ':', '}']) { "\n" } else { " " };
    let paragraphs = String::from_iter(table.notes.lines().flat_map(|line| [line, ending(line)]));
    let text = String::from_iter(paragraphs.lines().map(|line| wrap_line(line, COLUMNS, "  ") + "\n"));
    if text.is_empty() { text } else { format!("\n{text}") }
}

/// A subcommand or an option.
struct Entry {
    heading: &'static str,
    name: String,
    label: String,
    description: &'static str,
}

fn entries(table: &Table) -> Vec<Entry> {
    let commands = table.subcommands.iter().map(|(name, description)| Entry {
        heading: "Commands",
        name: name.to_string(),
        label: name.to_string(),
        description,
    });
    let options = table.all_options().map(|option| Entry {
        heading: "Options",
        name: format!("--{}", option.long),
        label: label(option),
        description: option.help,
    });
    let mut entries = Vec::from_iter(commands.chain(options));
    for list in entries.chunk_by_mut(|one, other| one.heading == other.heading) {
        let mut heading = None;
        for entry in list {
            let own = HEADINGS.iter().find(|(command, first, _)| *command == table.name && *first == entry.name);
            heading = own.map(|(_, _, heading)| *heading).or(heading);
            entry.heading = heading.unwrap_or(entry.heading);
        }
    }
    entries
}

fn label(opt: &Opt) -> String {
    let short = opt.short.map_or("    ".to_string(), |c| format!("-{c}, "));
    let value = opt.value.map_or(String::new(), |value| format!(" {value}"));
    format!("{short}--{}{value}", opt.long)
}

fn described(entries: &[Entry]) -> String {
    let mut text = String::new();
    for group in entries.chunk_by(|one, other| one.heading == other.heading) {
        let width = group.iter().map(|entry| entry.label.len()).max().unwrap_or(0);
        text.extend(group.first().map(|entry| format!("\n{}:\n", entry.heading)));
        for Entry { label, description, .. } in group {
            text += &(wrap_line(&format!("  {label:width$}  {description}"), COLUMNS, &" ".repeat(width + 4)) + "\n");
        }
    }
    text
}

/// Lists the names of the entries that follow the last `described` one.
fn named(entries: &[Entry], described: Option<&Entry>) -> String {
    let line = |group: &[Entry]| {
        let names = Vec::from_iter(group.iter().map(|entry| entry.name.as_str())).join(", ");
        let heading = group.first().map_or("", |entry| entry.heading);
        let text = match described.is_some_and(|last| last.heading == heading) {
            true => format!("Other {}: {names}", heading.to_lowercase()),
            false => format!("{heading}: {names}"),
        };
        wrap_line(&text, COLUMNS, "  ") + "\n"
    };
    let text = String::from_iter(entries.chunk_by(|one, other| one.heading == other.heading).map(line));
    if text.is_empty() { text } else { format!("\n{text}") }
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use super::super::{PROGRAMS, syncnet, syncnetctl};
    use super::*;

    fn help_of(name: &str) -> String {
        PROGRAMS.into_iter().flatten().find(|table| table.name == name).expect(name).help()
    }

    #[test]
    fn every_heading_is_shown() {
        for (command, _, heading) in HEADINGS {
            assert!(help_of(command).contains(&format!("\n{heading}:\n")), "{command}: {heading}");
        }
    }

    #[test]
    fn the_short_help_fits_a_screen_and_names_every_command_and_option() {
        for table in PROGRAMS.into_iter().flatten() {
            let text = short(table);
            assert!(text.lines().count() <= ROWS && text.lines().all(|line| line.chars().count() <= COLUMNS), "{text}");
            assert!(entries(table).iter().all(|entry| text.contains(&entry.name)), "{text}");
        }
    }

    #[test]
    fn every_example_is_a_valid_command_line() {
        for (command, arguments) in EXAMPLES {
            let line = format!("{command} {arguments}");
            assert!(help_of(command).contains(&line));
            let parts = line.split(['<', '>']).next().unwrap().split('\'').enumerate();
            let mut words =
                parts.flat_map(|(n, part)| if n % 2 == 1 { vec![part] } else { part.split_whitespace().collect() });
            let result = match words.next() {
                Some("syncnet") => syncnet::parse_line(words.map(OsString::from)).map(drop),
                _ => syncnetctl::parse_invocation(words.map(OsString::from)).map(drop),
            };
            assert_eq!(result, Ok(()), "{line}");
        }
    }
}

//! `syncnetctl completions`: generates shell completion scripts from the option tables.

mod bash;
mod fish;
mod zsh;

use super::{Matches, Opt, PROGRAMS, Table, UsageError};

/// `syncnetctl completions`.
pub(super) static COMPLETIONS: Table = Table {
    name: "syncnetctl completions",
    summary: "Print a shell completion script",
    usage: &["bash|zsh|fish [PROGRAM]"],
    options: &[],
    subcommands: &[
        ("bash", "Print the script for bash"),
        ("zsh", "Print the script for zsh"),
        ("fish", "Print the script for fish"),
    ],
    notes: "PROGRAM is syncnet, syncnetctl or syncnetd [default: syncnetctl].",
    misuse: 2,
};

/// Returns the script that the arguments of `syncnetctl completions` select.
pub(super) fn script(matches: &Matches) -> Result<String, UsageError> {
    let mut rest = COMPLETIONS.positionals(matches)?.into_iter();
    let render = match rest.next().as_deref() {
        Some("bash") => bash::script,
        Some("zsh") => zsh::script,
        Some("fish") => fish::script,
        Some(shell) => {
            return Err(COMPLETIONS.usage_error(format!("unknown shell {shell:?}; expected bash, zsh or fish")));
        }
        None => return Err(COMPLETIONS.usage_error("missing shell: expected bash, zsh or fish")),
    };
    let program = rest.next().unwrap_or_else(|| "syncnetctl".to_string());
    COMPLETIONS.reject_extra(rest.map(Into::into))?;
    let Some(table) = PROGRAMS.iter().filter_map(|tables| tables.first()).find(|table| table.name == program) else {
        let message = format!("unknown program {program:?}; expected syncnet, syncnetctl or syncnetd");
        return Err(COMPLETIONS.usage_error(message));
    };
    Ok(render(&program, &commands(program.clone(), table)))
}

/// A program or a subcommand.
struct Command {
    /// The words that select it, such as `syncnet token new`.
    name: String,
    options: Vec<&'static Opt>,
    subcommands: &'static [(&'static str, &'static str)],
    /// Candidates for its positional arguments.
    arguments: Values,
}

/// Returns the command `name`, followed by all commands below it. A subcommand without a table uses its parent's.
fn commands(name: String, parent: &'static Table) -> Vec<Command> {
    let own = PROGRAMS.into_iter().flatten().find(|table| table.name == name).copied();
    let table = own.unwrap_or(parent);
    let subcommands = own.map_or(&[][..], |table| table.subcommands);
    let below: Vec<Command> =
        subcommands.iter().flat_map(|(word, _)| commands(format!("{name} {word}"), table)).collect();
    let placeholder = table.usage.first().filter(|_| subcommands.is_empty()).and_then(|usage| last_positional(usage));
    let arguments = placeholder.map_or(Values::NONE, Values::of);
    let command = Command { name, options: table.all_options().collect(), subcommands, arguments };
    [command].into_iter().chain(below).collect()
}

/// Returns the last placeholder of a usage line that is not an option's value.
fn last_positional(usage: &str) -> Option<&str> {
    let words: Vec<&str> = usage.split(' ').collect();
    let is_value =
        |at: usize| at > 0 && words[at - 1].trim_start_matches('[').starts_with('-') && !words[at - 1].ends_with(']');
    let positionals = (0..words.len()).filter(|at| !is_value(*at)).map(|at| words[at].trim_matches(['[', ']', '.']));
    positionals.rev().find(|word| !word.starts_with('-') && *word != "OPTIONS")
}

/// The candidates for an option's value or a positional argument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Values {
    words: &'static [&'static str],
    paths: Option<Paths>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Paths {
    Files,
    Directories,
}

impl Values {
    const NONE: Values = Values { words: &[], paths: None };

    /// Returns the candidates for a placeholder of the option tables.
    fn of(placeholder: &str) -> Values {
        let (words, paths): (&[&str], _) = match placeholder {
            "FILE" => (&[], Some(Paths::Files)),
            "DIR" => (&[], Some(Paths::Directories)),
            "MODE" => (&["system", "off"], Some(Paths::Files)),
            "LEVEL" => (&["error", "warn", "info", "debug", "trace"], None),
            "SCOPE" => (&["read", "write", "all"], None),
            "PROGRAM" => (&["syncnet", "syncnetctl", "syncnetd"], None),
            _ => (&[], None),
        };
        Values { words, paths }
    }
}

/// Returns an option's long and short form, with dashes.
fn spellings(opt: &Opt) -> impl Iterator<Item = String> {
    [format!("--{}", opt.long)].into_iter().chain(opt.short.map(|short| format!("-{short}")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::args::{syncnet, syncnetd};

    #[test]
    fn every_option_table_is_completed() {
        for tables in PROGRAMS {
            let commands = commands(tables[0].name.to_string(), tables[0]);
            for table in tables {
                assert!(commands.iter().any(|command| command.name == table.name), "{}", table.name);
            }
        }
    }

    #[test]
    fn the_parsers_accept_every_suggested_value() {
        let line = |words: &[&str]| words.iter().map(Into::into).collect::<Vec<_>>();
        for word in Values::of("LEVEL").words {
            assert!(syncnetd::parse_line(line(&["--log-level", word]), |_| None).is_ok(), "{word}");
        }
        for (placeholder, option) in [("MODE", "--tls"), ("SCOPE", "--scope")] {
            for word in Values::of(placeholder).words {
                assert!(syncnet::parse_line(line(&["token", "new", option, word, "label"])).is_ok(), "{word}");
            }
        }
    }

    #[test]
    fn an_option_value_is_not_a_positional_argument() {
        assert_eq!(last_positional("[--json] DIR"), Some("DIR"));
        assert_eq!(last_positional("DIR [OPTIONS]"), Some("DIR"));
        assert_eq!(last_positional("--out DIR HOST..."), Some("HOST"));
        assert_eq!(last_positional("[--config FILE] [--out DIR] [--json]"), None);
    }
}

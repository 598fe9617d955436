//! The completion script for fish.

use std::collections::BTreeSet;

use super::{Command, Paths, Values, spellings};
use crate::util::text::shell;

/// Tests whether the subcommands on the command line select the given command.
const CONDITION: &str = r#"function __PROGRAM_is
    set -l command PROGRAM
    set -l is_value false
    for word in (commandline -opc)[2..-1]
        if $is_value
            set is_value false
        else if contains -- $word VALUE_OPTIONS
            set is_value true
        else if contains -- "$command $word" COMMANDS
            set command "$command $word"
        end
    end
    test $command = "$argv"
end

complete -c PROGRAM -f
"#;

pub(super) fn script(program: &str, commands: &[Command]) -> String {
    let names: Vec<String> = commands.iter().map(|command| shell::quote(&command.name)).collect();
    // Only these options can precede a subcommand.
    let leading = commands.iter().filter(|command| !command.subcommands.is_empty()).flat_map(|parent| &parent.options);
    let value_options: BTreeSet<String> =
        leading.filter(|opt| opt.value.is_some()).flat_map(|opt| spellings(opt)).collect();
    let mut text = CONDITION
        .replace("PROGRAM", program)
        .replace("VALUE_OPTIONS", &Vec::from_iter(value_options).join(" "))
        .replace("COMMANDS", &names.join(" "));
    for command in commands {
        let complete = format!("complete -c {program} -n '__{program}_is {}'", command.name);
        for (word, help) in command.subcommands {
            text += &format!("{complete} -a {word} -d {}\n", shell::quote(help));
        }
        if command.arguments != Values::NONE {
            text += &format!("{complete}{}\n", candidates(command.arguments));
        }
        for opt in &command.options {
            let short = opt.short.map_or(String::new(), |short| format!(" -s {short}"));
            let value = opt.value.map_or(String::new(), |name| format!(" -r{}", candidates(Values::of(name))));
            text += &format!("{complete} -l {}{short}{value} -d {}\n", opt.long, shell::quote(opt.help));
        }
    }
    text
}

/// Returns the options of `complete` that offer the values.
fn candidates(values: Values) -> String {
    let (files, directories) = match values.paths {
        None => ("-f", None),
        Some(Paths::Files) => ("-F", None),
        Some(Paths::Directories) => ("-f", Some("(__fish_complete_directories)")),
    };
    let words: Vec<&str> = values.words.iter().copied().chain(directories).collect();
    format!(" {files} -a {}", shell::quote(words.join(" ")))
}

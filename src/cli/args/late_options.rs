//! The options of `syncnet send` that follow the room, and are therefore text.
//!
//! Scripts pass on arbitrary text, so such a word usually causes only a warning. The command is rejected where sending it
//! as text would look like a success while a job is skipped or an alert is closed.

use std::ffi::OsString;

use super::{LEADING_OPTIONS, Matches, Opt, Table, UsageError};
use crate::model::Notice;
use crate::model::messages::decoration;

/// A word of the text that starts like an option.
struct LateOption<'a> {
    option: &'static Opt,
    /// The option as it was spelled, such as `-p`.
    name: &'a str,
    /// The rest of the word, after a `=` if it has one.
    rest: &'a str,
}

impl LateOption<'_> {
    fn parse<'a>(table: &Table, word: &'a OsString) -> Option<LateOption<'a>> {
        let word = word.to_str()?;
        // Only a number can be attached to a short option, or every word such as `-print` would count.
        let is_long = word.starts_with("--");
        let end = word.find(|c: char| c == ' ' || c == '=' || (!is_long && c.is_ascii_digit())).unwrap_or(word.len());
        let (name, rest) = word.split_at(end);
        let is_named = |option: &&Opt| {
            name == format!("--{}", option.long) || option.short.is_some_and(|short| name == format!("-{short}"))
        };
        let option = table.all_options().filter(|option| LEADING_OPTIONS.contains(&option.long)).find(is_named)?;
        Some(LateOption { option, name, rest: rest.trim_prefix('=') })
    }
}

/// Returns the warnings about late options.
pub(super) fn check(table: &Table, matches: &Matches) -> Result<Vec<String>, UsageError> {
    let mut warnings = Vec::new();
    for (at, word) in matches.positional.iter().enumerate().filter(|(_, word)| matches.dashed_text.contains(word)) {
        let Some(late) = LateOption::parse(table, word) else { continue };
        if let Some(harm) = harm(&late, at, matches) {
            let name = late.name;
            return Err(table.usage_error(format!("nothing was sent: {harm}; put {name} before ROOM")));
        }
        let purpose = if late.option.long == "file" { "to attach a file" } else { "to apply it" };
        warnings.push(format!("{} is sent as text here; {purpose}, put the option before ROOM", late.name));
    }
    Ok(warnings)
}

/// Returns what would go wrong if the positional argument `at` were sent as text.
fn harm(late: &LateOption, at: usize, matches: &Matches) -> Option<&'static str> {
    match late.option.long {
        "run" if late.rest.is_empty() && (at == 1 || matches.separator.is_some_and(|separator| separator > at)) => {
            Some("as text, --run would post the command instead of running it")
        }
        "priority" if matches.flag("replace") && !matches.flag("priority") => {
            let next = matches.positional.get(at + 1).and_then(|word| word.to_str());
            let value = if late.rest.is_empty() { next? } else { late.rest };
            let priority = decoration::priority(value).ok().filter(|_| !value.contains(' '))?;
            (priority > Notice::DEFAULT_PRIORITY).then_some("without its priority, the message would close the alert")
        }
        // As text, `--exit-code 1` would report a failed job as a success. Releases have accepted the other spellings.
        long if matches.flag("monitor") && late.name.starts_with("--") && long != "quiet" => {
            Some("with --monitor, all options must precede ROOM")
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::super::Parsed;
    use super::super::syncnet::parse_line;

    fn outcome(words: &[&str]) -> Result<Vec<String>, String> {
        match parse_line(["send"].iter().chain(words).map(Into::into)).map_err(|error| error.text)? {
            Parsed::Run(line) => Ok(line.message.hints),
            Parsed::Print(text) => panic!("{text}"),
        }
    }

    #[test]
    fn a_late_option_is_rejected_only_where_text_would_be_a_false_success() {
        for line in [
            "ops --run -- ./backup.sh --password=x",
            "ops --run ./backup.sh",
            "ops --monitor backup --run -- ./backup.sh",
            "ops --replace db9 -p 5 full",
            "--replace db9 ops -p5 full",
            "--replace db9 ops full --priority=high",
            "--monitor backup ops --exit-code 1",
        ] {
            let error = outcome(&Vec::from_iter(line.split(' '))).unwrap_err();
            assert!(error.contains("nothing was sent"), "{line}: {error}");
        }
        for words in [
            &["ops", "-p", "5", "the roof leaks"][..],
            &["ops", "-t", "roof"],
            &["ops", "use", "--run", "next time"],
            &["--replace", "k", "ops", "mkdir", "-p", "/tmp"],
            &["--replace", "k", "ops", "-p 5 is what I typed"],
            &["--replace", "k", "-p", "4", "ops", "-p", "5"],
            &["--monitor", "m", "--exit-code", "1", "ops", "grep", "--quiet", "failed"],
        ] {
            let warnings = outcome(words).unwrap();
            assert!(warnings.len() == 1 && warnings[0].contains("is sent as text"), "{words:?}: {warnings:?}");
        }
        assert_eq!(outcome(&["ops", "find", "-print", "-5", "--", "-p", "5"]), Ok(Vec::new()));
    }
}

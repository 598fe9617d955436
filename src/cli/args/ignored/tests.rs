//! Derives command lines from the usage lines of every table, and checks that each further word has an effect or is reported.

use std::ffi::OsString;

use super::super::{GLOBAL_OPTIONS, PROGRAMS, Parsed, syncnet, syncnetctl, syncnetd};
use super::*;

/// Each placeholder accepts two of these.
const VALUES: [&str; 13] =
    ["20", "21", "4", "5", "30m", "40m", "10.0.0.1", "10.0.0.2", "read", "all", "debug", "trace", "off"];

#[derive(Debug, PartialEq)]
enum Outcome {
    /// The command line is rejected or has a warning.
    Reported,
    /// The parsed command line in its debug format.
    Accepted(String),
}

fn parse(line: &[String]) -> Outcome {
    fn outcome<T: std::fmt::Debug, E>(parsed: Result<Parsed<T>, E>, warnings: fn(&T) -> &Vec<String>) -> Outcome {
        match parsed {
            Ok(Parsed::Run(line)) if !warnings(&line).is_empty() => Outcome::Reported,
            Ok(parsed) => Outcome::Accepted(format!("{parsed:?}")),
            Err(_) => Outcome::Reported,
        }
    }
    let words = line[1..].iter().map(OsString::from);
    match line[0].as_str() {
        "syncnet" => outcome(syncnet::parse_line(words), |line| &line.message.hints),
        "syncnetctl" => outcome(syncnetctl::parse_invocation(words), |line| &line.warnings),
        _ => outcome(syncnetd::parse_line(words, |_| None), |line| &line.warnings),
    }
}

/// Returns the shortest forms of a usage line: without its optional parts, and with each choice of its alternatives.
fn forms(usage: &str) -> Vec<Vec<String>> {
    let mut depth = 0;
    let required = String::from_iter(usage.chars().filter(|c| {
        depth += i32::from(*c == '[');
        let is_required = depth == 0;
        depth -= i32::from(*c == ']');
        is_required
    }));
    let expand = |form: &str| {
        form.replace("'NAME & NAME'", "ROOM").split_whitespace().fold(vec![Vec::new()], |lines, word| {
            let add = |line: &Vec<String>| Vec::from_iter(word.split('|').map(|it| [line, &[it.into()][..]].concat()));
            lines.iter().flat_map(add).collect()
        })
    };
    required.split(" | ").flat_map(expand).collect()
}

/// Returns a valid command line for a form, in which options can be inserted after the table's name.
fn valid_line(table: &Table, form: &[String]) -> Vec<String> {
    let with = |value: &str, added: usize| {
        let is_placeholder = |word: &String| word.starts_with(|c: char| c.is_ascii_uppercase());
        let words = form.iter().map(|word| if is_placeholder(word) { value } else { word });
        // Some usage lines mark an argument as optional because only some of their commands need it.
        Vec::from_iter(table.name.split(' ').chain(words).chain(vec![value; added]).map(String::from))
    };
    let mut lines = (0..2).flat_map(|added| VALUES.map(|value| with(value, added)));
    lines.find(|line| parse(line) != Outcome::Reported).unwrap_or_else(|| panic!("{} {form:?}", table.name))
}

fn each_command_line(mut check: impl FnMut(&Table, Vec<String>)) {
    for table in PROGRAMS.into_iter().flatten() {
        // Such a form only refers to a subcommand's own usage.
        let is_reference = |form: &Vec<String>| {
            let name = format!("{} {}", table.name, form.first().map_or("", String::as_str));
            name == "syncnetctl COMMAND"
                || name == "syncnetctl help"
                || PROGRAMS.into_iter().flatten().any(|other| other.name == name)
        };
        for form in table.usage.iter().flat_map(|usage| forms(usage)).filter(|form| !is_reference(form)) {
            check(table, valid_line(table, &form));
        }
    }
}

fn with_options(table: &Table, line: &[String], options: &[String]) -> Vec<String> {
    let (name, rest) = line.split_at(table.name.split(' ').count());
    [name, options, rest].concat()
}

#[test]
fn every_option_has_an_effect_or_is_reported() {
    let mut ignored = Vec::new();
    each_command_line(|table, line| {
        let is_new = |option: &&Opt| !GLOBAL_OPTIONS.contains(option) && !line.contains(&format!("--{}", option.long));
        // Such a flag asks for what happens anyway.
        let is_default = |option: &Opt| option.help.ends_with("[default]") || option.long == "keep-credentials";
        for option in table.all_options().filter(is_new).filter(|option| !is_default(option)) {
            let given =
                |value| format!("--{}{}", option.long, option.value.map_or(String::new(), |_| format!("={value}")));
            let outcomes = VALUES.map(|value| parse(&with_options(table, &line, &[given(value)])));
            if outcomes.contains(&parse(&line))
                && outcomes.iter().all(|it| [&parse(&line), &Outcome::Reported].contains(&it))
            {
                ignored.push(format!("{} --{}", line.join(" "), option.long));
            }
            let mut accepted = VALUES.iter().zip(outcomes).filter(|(_, outcome)| *outcome != Outcome::Reported);
            if let (Some(_), Some((first, _)), Some((last, alone))) = (option.value, accepted.next(), accepted.next())
                && parse(&with_options(table, &line, &[given(first), given(last)])) == alone
            {
                ignored.push(format!("{} with the first of two --{}", line.join(" "), option.long));
            }
        }
    });
    assert!(ignored.is_empty(), "{ignored:#?}");
}

#[test]
fn every_argument_has_an_effect_or_is_reported() {
    each_command_line(|_, mut line| {
        for extra in ["extra", "more", "last"] {
            let before = parse(&line);
            line.push(extra.to_string());
            assert!(before == Outcome::Reported || parse(&line) != before, "{line:?}");
        }
    });
}

#[test]
fn every_unused_option_exists() {
    for Unused { commands, beside, options } in UNUSED {
        for name in *commands {
            let table = PROGRAMS.into_iter().flatten().find(|table| table.name == *name).expect(name);
            assert!(beside.iter().chain(*options).all(|long| table.all_options().any(|it| it.long == *long)), "{name}");
        }
    }
}

//! Checks command lines in scripts and in the manual against the programs' option tables.

use syncnet::cli::args::{PROGRAMS, Table};

/// Returns the option tables of all commands of all programs.
pub fn tables() -> impl Iterator<Item = &'static Table> {
    PROGRAMS.into_iter().flatten().copied()
}

/// Asserts that a command line of a SyncNet program uses only options that exist.
pub fn check_call(place: &str, call: &[&str]) {
    // Use the longest matching name, so that a subcommand's option table takes precedence over the program's.
    let is_match = |table: &&Table| table.name.split(' ').eq(call.iter().copied().take(table.name.split(' ').count()));
    let table = tables().filter(is_match).max_by_key(|table| table.name.len());
    let table = table.unwrap_or_else(|| panic!("{place}: {call:?}"));
    for word in call.iter().take_while(|word| **word != "--").filter(|word| word.starts_with('-') && **word != "-") {
        let known = table.all_options().any(|option| match word.strip_prefix("--") {
            Some(long) => long == option.long,
            None => word.chars().nth(1) == option.short,
        });
        assert!(known, "{place}: {} has no option {word}: {call:?}", table.name);
    }
}

//! Finds the options that a command accepts but does not use. A working script may pass them, so they cause only warnings.

use super::{Matches, Opt, Table};

/// Options that have no effect on a command.
struct Unused {
    commands: &'static [&'static str],
    /// They have none only beside one of these options. If this is empty, they never have one.
    beside: &'static [&'static str],
    options: &'static [&'static str],
}

const UNUSED: &[Unused] = &[
    // These act as whichever user the key belongs to.
    Unused {
        commands: &[
            "syncnet tail",
            "syncnet search",
            "syncnet logout",
            "syncnet password",
            "syncnet token new",
            "syncnet token list",
            "syncnet token revoke",
        ],
        beside: &[],
        options: &["user"],
    },
    Unused { commands: &["syncnet"], beside: &["rooms"], options: &["user", "no-bell"] },
    Unused { commands: &["syncnet send"], beside: &["to"], options: &["no-create"] },
    Unused { commands: &["syncnet tail"], beside: &["markdown"], options: &["json"] },
    Unused {
        commands: &["syncnet login"],
        beside: &["pair", "keep-key", "list", "select", "forget"],
        options: &["label", "password-file", "user"],
    },
    Unused {
        commands: &["syncnet login"],
        beside: &["list", "select", "forget"],
        options: &["server", "only", "timeout", "tls", "config"],
    },
    Unused {
        commands: &["syncnetd"],
        beside: &["check-config"],
        options: &["log-level", "log-file", "allow-second-cluster"],
    },
    Unused { commands: &["syncnetd"], beside: &["join"], options: &["init"] },
];

/// Returns a warning for each option or value that the command does not use.
pub(super) fn warnings(table: &Table, matches: &Matches) -> Vec<String> {
    let mut warnings = Vec::new();
    for Unused { beside, options, .. } in UNUSED.iter().filter(|unused| unused.commands.contains(&table.name)) {
        let context = match beside.iter().find(|other| matches.flag(other)) {
            Some(other) => format!("with --{other}"),
            None if beside.is_empty() => format!("on `{}`", table.name),
            None => continue,
        };
        let given = options.iter().filter(|option| matches.flag(option));
        warnings.extend(given.map(|option| format!("warning: --{option} has no effect {context}")));
    }
    if table.name == "syncnet login"
        && let (Some(user), [name]) = (matches.last("user"), &matches.positional[..])
        && user != name
    {
        warnings.push(format!("warning: --user has no effect, because the account {name:?} is named"));
    }
    for option in table.all_options().filter(|option| !is_repeatable(option)) {
        let (long, last) = (option.long, matches.last(option.long));
        let overridden = matches.all(long).filter(|value| Some(*value) != last);
        // The value may be a secret, such as an invitation.
        warnings
            .extend(overridden.take(1).map(|_| format!("warning: --{long} is repeated; only its last value applies")));
    }
    warnings
}

fn is_repeatable(option: &Opt) -> bool {
    option.help.contains("(repeatable)")
}

#[cfg(test)]
mod tests;

//! Command-line parsing for account commands: the user's own account in `syncnet`, administration in `syncnetctl`.

use std::path::PathBuf;

use super::identity::{self, EMERGENCY, IdentityCommand, LINK, SYNC, UNLINK};
use super::ownership::{self, AS_JSON, DELETE, INTEGRATION, OwnershipCommand, SUSPEND, account_name};
use super::{CLIENT_NOTES, CLIENT_OPTIONS, CONFIG, Matches, Opt, Table, UsageError, bench};
use crate::model::{AccountRole, POST_SCOPE, Scope};
use crate::types::Network;

const PASSWORD_FILE: Opt = Opt::value(
    "password-file",
    "FILE",
    "Read the password from FILE, - for stdin [default: SYNCNET_PASSWORD, or prompt]",
);
/// The largest value accepted for `--days` (100 years).
const DAYS_MAX: u64 = 36_500;

/// `syncnet login`.
pub static LOGIN: Table = Table {
    name: "syncnet login",
    summary: "Log in to your account and stay logged in on this machine",
    usage: &["[OPTIONS] [NAME]", "--pair", "--keep-key [OPTIONS]", "--list | --select CLUSTER | --forget CLUSTER"],
    options: &[
        &[
            Opt::flag("new", "Create a new account (you can reuse your own guest name)"),
            Opt::value("invitation", "LINK", "Pairing or invitation link, in quotes, or invitation code"),
            Opt::flag("pair", "Print a single-use link and QR code that log in another device"),
            Opt::flag("keep-key", "Change the saved login's --server or --tls, without entering a password"),
            Opt::value("label", "TEXT", "Label for this machine's login key [default: hostname]"),
            PASSWORD_FILE,
            Opt::flag("list", "List the clusters that this machine remembers"),
            Opt::value("select", "CLUSTER", "Make a cluster the default, by name, address or number"),
            Opt::value("forget", "CLUSTER", "Forget a cluster and delete its key, without logging out"),
        ],
        CLIENT_OPTIONS,
    ],
    subcommands: &[],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// `syncnet logout`.
pub static LOGOUT: Table = Table {
    name: "syncnet logout",
    summary: "Log out on this machine",
    usage: &["[OPTIONS]"],
    options: &[CLIENT_OPTIONS],
    subcommands: &[],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// `syncnet password`.
pub static PASSWORD: Table = Table {
    name: "syncnet password",
    summary: "Change your account's password",
    usage: &["[OPTIONS]"],
    options: &[
        &[
            Opt::value(
                "password-file",
                "FILE",
                "Read old and new password from FILE, one per line; - for stdin [default: prompt]",
            ),
            Opt::flag(
                "end-other-access",
                "Also revoke your tokens and other logins, and stop the notifications that they set up",
            ),
        ],
        CLIENT_OPTIONS,
    ],
    subcommands: &[],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// `syncnet token`, which requires a subcommand.
pub static TOKEN: Table = Table {
    name: "syncnet token",
    summary: "Manage your tokens for scripts, HTTP clients and other machines",
    usage: &["new [OPTIONS] LABEL", "list [OPTIONS]", "revoke [OPTIONS] ID|LABEL"],
    options: &[CLIENT_OPTIONS],
    subcommands: &[
        ("new", "Create a token and print it once"),
        ("list", "List your logins and tokens"),
        ("revoke", "Revoke a token, or the login of one machine"),
    ],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// `syncnet token new`.
pub static TOKEN_NEW: Table = Table {
    name: "syncnet token new",
    summary: "Create a token for SYNCNET_TOKEN or the HTTP API and print it once",
    usage: &["[OPTIONS] LABEL"],
    options: &[
        &[
            Opt::value(
                "scope",
                "SCOPE",
                "Token scope: post (as a bot named LABEL), read, write or all [default: write]",
            ),
            Opt::value("room", "ROOM", "Restrict the token to ROOM (repeatable)"),
            Opt::value("days", "N", "Expire after N days [default: never]"),
        ],
        CLIENT_OPTIONS,
    ],
    subcommands: &[],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// `syncnet token list`.
pub static TOKEN_LIST: Table = Table {
    name: "syncnet token list",
    summary: "List your logins and tokens, and when each was last used",
    usage: &["[OPTIONS]"],
    options: &[CLIENT_OPTIONS],
    subcommands: &[],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// `syncnet token revoke`.
pub static TOKEN_REVOKE: Table = Table {
    name: "syncnet token revoke",
    summary: "Revoke one of your tokens or logins immediately",
    usage: &["[OPTIONS] ID|LABEL"],
    options: &[CLIENT_OPTIONS],
    subcommands: &[],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// A `syncnet` command for the user's own account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AccountCommand {
    Login { name: Option<String>, is_new: bool, invitation: String, label: Option<String>, password: Option<PathBuf> },
    Logout,
    Password { password: Option<PathBuf> },
    NewToken { label: String, scope: Scope, rooms: Vec<String>, days: Option<u64> },
    Tokens,
    Revoke { which: String },
    NewBot { label: String, rooms: Vec<String>, days: Option<u64> },
    ListClusters,
    SelectCluster(String),
    ForgetCluster(String),
    PasswordAndEndAccess { password: Option<PathBuf> },
    Pair,
    KeepKey,
}

/// Returns the table of the `syncnet` account subcommand named `word` under `table`, if there is one.
pub(super) fn account_table(table: &Table, word: &str) -> Option<&'static Table> {
    match (table.name, word) {
        ("syncnet", "login") => Some(&LOGIN),
        ("syncnet", "logout") => Some(&LOGOUT),
        ("syncnet", "password") => Some(&PASSWORD),
        ("syncnet", "token") => Some(&TOKEN),
        ("syncnet token", "new") => Some(&TOKEN_NEW),
        ("syncnet token", "list") => Some(&TOKEN_LIST),
        ("syncnet token", "revoke") => Some(&TOKEN_REVOKE),
        _ => None,
    }
}

/// Parses a `syncnet` account command. Returns `None` if `table` is for another command.
pub(super) fn parse_account(table: &Table, found: &Matches) -> Result<Option<AccountCommand>, UsageError> {
    let mut rest = table.positionals(found)?.into_iter();
    let text = |long: &str| table.option_text(found, long);
    let password = found.last("password-file").map(PathBuf::from);
    let command = if table == &LOGIN {
        let (is_new, invitation, label) = (found.flag("new"), text("invitation")?, text("label")?);
        let is_new = is_new || invitation.is_some();
        let modes = ["pair", "keep-key"].map(|it| found.flag(it));
        match (found.flag("list"), text("select")?, text("forget")?, is_new) {
            (false, None, None, false) if modes == [true, false] => AccountCommand::Pair,
            (false, None, None, false) if modes == [false, true] => AccountCommand::KeepKey,
            _ if modes != [false; 2] => {
                return Err(table.usage_error("--pair and --keep-key exclude the other ways to log in"));
            }
            (false, None, None, _) => AccountCommand::Login {
                name: rest.next(),
                is_new,
                invitation: invitation.unwrap_or_default(),
                label,
                password,
            },
            (true, None, None, false) => AccountCommand::ListClusters,
            (false, Some(cluster), None, false) => AccountCommand::SelectCluster(cluster),
            (false, None, Some(cluster), false) => AccountCommand::ForgetCluster(cluster),
            _ => return Err(table.usage_error("use only one of --new, --list, --select and --forget")),
        }
    } else if table == &LOGOUT {
        AccountCommand::Logout
    } else if table == &PASSWORD && found.flag("end-other-access") {
        AccountCommand::PasswordAndEndAccess { password }
    } else if table == &PASSWORD {
        AccountCommand::Password { password }
    } else if table == &TOKEN_NEW {
        let scope =
            match text("scope")?.map(|name| name.to_ascii_lowercase()) {
                None => Some(Scope::Write),
                Some(name) if name == POST_SCOPE => None,
                Some(name) => {
                    let found = Scope::ALL.into_iter().find(|scope| scope.name() == name);
                    Some(found.ok_or_else(|| {
                        table.usage_error(format!("--scope {name:?} must be post, read, write or all"))
                    })?)
                }
            };
        let rooms = found.all("room").map(|value| table.text("room", value)).collect::<Result<_, _>>()?;
        let label =
            rest.next().ok_or_else(|| table.usage_error("LABEL is missing; it describes what the token is for"))?;
        match (scope, days(table, found)?) {
            (Some(scope), days) => AccountCommand::NewToken { label, scope, rooms, days },
            (None, days) => AccountCommand::NewBot { label, rooms, days },
        }
    } else if table == &TOKEN_LIST {
        AccountCommand::Tokens
    } else if table == &TOKEN_REVOKE {
        let which = rest
            .next()
            .ok_or_else(|| table.usage_error("ID or LABEL is missing; run `syncnet token list` to find it"))?;
        AccountCommand::Revoke { which }
    } else if table == &TOKEN {
        return Err(table.usage_error("missing command: expected new, list or revoke"));
    } else {
        return Ok(None);
    };
    table.reject_extra(rest.map(Into::into))?;
    Ok(Some(command))
}

/// `syncnetctl user`, which requires a subcommand.
pub static USER: Table = Table {
    name: "syncnetctl user",
    summary: "Manage user accounts",
    usage: &[
        "list|show|add|suspend|restore|promote|demote|password|delete [OPTIONS] [NAME]",
        "detach [OPTIONS] NAME NUMBER",
        "pair|unlink [OPTIONS] NAME",
        "link [OPTIONS] NAME SUBJECT",
        "links [OPTIONS]",
        "sync [OPTIONS] FILE",
        "emergency [OPTIONS] [NAME]",
    ],
    options: &[&[AS_JSON, CONFIG], bench::COMMON],
    subcommands: &[
        ("list", "List all accounts"),
        ("show", "List an account's logins, tokens, bots and duties"),
        ("add", "Create an account"),
        ("suspend", "Block an account until it is restored"),
        ("restore", "Lift a suspension"),
        ("promote", "Make an account an administrator"),
        ("demote", "Make an administrator a regular member"),
        ("password", "Set an account's password"),
        ("delete", "Delete an account and release its name"),
        ("detach", "Stop a user's notifications to one phone or service"),
        ("pair", "Print a single-use link that logs in a user's device"),
        ("link", "Link an account to a user ID at the sign-on provider"),
        ("unlink", "Disconnect an account from single sign-on, and log it out"),
        ("links", "List the accounts that use single sign-on"),
        ("sync", "Suspend single sign-on users who are not listed in a file"),
        ("emergency", "Let an account use a password when single sign-on is required"),
    ],
    notes: "Requires an administrator account or read access to the cluster secret.\n\
            The subcommands `pair`, `link`, `unlink` and `emergency NAME` always need the cluster secret.",
    misuse: 2,
};

/// `syncnetctl user add`.
pub static USER_ADD: Table = Table {
    name: "syncnetctl user add",
    summary: "Create an account (safe to run again with the same password)",
    usage: &["[OPTIONS] NAME"],
    options: &[
        &[Opt::flag("admin", "Make the account an administrator"), PASSWORD_FILE, AS_JSON, CONFIG],
        &[
            bench::SERVER,
            Opt::value("timeout", "SECS", "Seconds to wait for the cluster, which may still be starting [default: 30]"),
            super::TLS,
        ],
    ],
    subcommands: &[],
    notes: "",
    misuse: 2,
};

/// `syncnetctl user password`.
pub static USER_PASSWORD: Table = Table {
    name: "syncnetctl user password",
    summary: "Set an account's password; its logins and tokens stay valid by default",
    usage: &["[OPTIONS] NAME"],
    options: &[
        &[
            Opt::flag("revoke-keys", "Also revoke the account's logins and tokens"),
            Opt::flag("link", "Print a single-use link with which the user sets the password"),
            PASSWORD_FILE,
            AS_JSON,
            CONFIG,
        ],
        bench::COMMON,
    ],
    subcommands: &[],
    notes: "If the account cannot have a password, --revoke-keys revokes its access without prompting for one.",
    misuse: 2,
};

/// `syncnetctl invite`, which requires a subcommand.
pub static INVITE: Table = Table {
    name: "syncnetctl invite",
    summary: "Manage invitations for new accounts",
    usage: &["new|list|revoke [OPTIONS] [ID]"],
    options: &[&[AS_JSON, CONFIG], bench::COMMON],
    subcommands: &[
        ("new", "Create an invitation and print its code and link once"),
        ("list", "List open invitations"),
        ("revoke", "Revoke an invitation"),
    ],
    notes: "",
    misuse: 2,
};

/// `syncnetctl invite new`.
pub static INVITE_NEW: Table = Table {
    name: "syncnetctl invite new",
    summary: "Create an invitation and print its code and link once",
    usage: &["[OPTIONS]"],
    options: &[
        &[
            Opt::value("uses", "N", "Maximum number of uses [default: 1]"),
            Opt::value("days", "N", "Expire after N days [default: 7]"),
            AS_JSON,
            CONFIG,
        ],
        bench::COMMON,
    ],
    subcommands: &[],
    notes: "",
    misuse: 2,
};

/// `syncnetctl token`, which requires a subcommand.
pub static KEYS: Table = Table {
    name: "syncnetctl token",
    summary: "Manage an account's logins and tokens",
    usage: &["list [OPTIONS] NAME|--all", "revoke [OPTIONS] NAME ID|LABEL"],
    options: &[&[AS_JSON, CONFIG], bench::COMMON],
    subcommands: &[("list", "List logins and tokens"), ("revoke", "Revoke a token or a machine's login immediately")],
    notes: "",
    misuse: 2,
};

/// `syncnetctl token list`.
pub static KEYS_LIST: Table = Table {
    name: "syncnetctl token list",
    summary: "List the logins and tokens of one account or of all accounts",
    usage: &["[OPTIONS] NAME", "[OPTIONS] --all"],
    options: &[
        &[Opt::flag("all", "List the keys of all accounts, with their creation time"), AS_JSON, CONFIG],
        bench::COMMON,
    ],
    subcommands: &[],
    notes: "",
    misuse: 2,
};

/// `syncnetctl ban`, which requires a subcommand.
pub static BAN: Table = Table {
    name: "syncnetctl ban",
    summary: "Block connections from IP addresses or networks",
    usage: &["add|list|remove [OPTIONS] [NETWORK]"],
    options: &[&[AS_JSON, CONFIG], bench::COMMON],
    subcommands: &[("add", "Ban a network"), ("list", "List banned networks"), ("remove", "Lift a ban")],
    notes: "NETWORK is an IP address or a CIDR range, such as 192.0.2.0/24 or 2001:db8::/48.",
    misuse: 2,
};

/// `syncnetctl ban add`.
pub static BAN_ADD: Table = Table {
    name: "syncnetctl ban add",
    summary: "Ban a network and close its connections",
    usage: &["[OPTIONS] NETWORK"],
    options: &[&[Opt::value("days", "N", "Expire after N days [default: never]"), AS_JSON, CONFIG], bench::COMMON],
    subcommands: &[],
    notes: "NETWORK is an IP address or a CIDR range, such as 192.0.2.0/24 or 2001:db8::/48.",
    misuse: 2,
};

/// `syncnetctl audit`.
pub static AUDIT: Table = Table {
    name: "syncnetctl audit",
    summary: "Show the audit log of administrative actions",
    usage: &["[OPTIONS]"],
    options: &[
        &[
            Opt::value("last", "N", "Show only the last N entries"),
            Opt::flag("follow", "Keep printing new entries"),
            AS_JSON,
            CONFIG,
        ],
        bench::COMMON,
    ],
    subcommands: &[],
    notes: "",
    misuse: 2,
};

/// A `syncnetctl` administration command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminCommand {
    Users,
    Add { name: String, rank: AccountRole, password: PasswordSource },
    Suspend { name: String, is_suspended: bool },
    Rank { name: String, rank: AccountRole },
    Password { name: String, password: PasswordSource },
    Delete { name: String },
    Invite { uses: u32, days: u64 },
    Invitations,
    Uninvite { which: String },
    Ban { network: Network, days: Option<u64> },
    Bans,
    Unban { network: Network },
    Keys { name: String },
    Revoke { name: String, which: String },
    Audit { last: Option<u32>, follow: bool },
    AllKeys,
    PasswordAndRevoke { name: String, password: PasswordSource },
    Ownership(OwnershipCommand),
    Identity(IdentityCommand),
}

/// Where to read a password from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PasswordSource {
    /// `SYNCNET_PASSWORD`, or an interactive prompt.
    Asked,
    File(PathBuf),
}

/// Parses `--days`, the number of days until a token, invitation or ban expires.
fn days(table: &Table, matches: &Matches) -> Result<Option<u64>, UsageError> {
    let days = table.number(matches, "days")?;
    let is_out_of_range = |days: &u64| !(1..=DAYS_MAX).contains(days);
    days.filter(is_out_of_range)
        .map_or(Ok(days), |days| Err(table.usage_error(format!("--days {days} must be between 1 and {DAYS_MAX}"))))
}

/// Returns the table of the `syncnetctl` administration subcommand named `word` under `table`, if there is one.
pub(super) fn admin_table(table: &Table, word: &str) -> Option<&'static Table> {
    match (table.name, word) {
        ("syncnetctl", "user") => Some(&USER),
        ("syncnetctl", "invite") => Some(&INVITE),
        ("syncnetctl", "token") => Some(&KEYS),
        ("syncnetctl", "ban") => Some(&BAN),
        ("syncnetctl", "audit") => Some(&AUDIT),
        ("syncnetctl", "integration") => Some(&INTEGRATION),
        ("syncnetctl user", "suspend") => Some(&SUSPEND),
        ("syncnetctl user", "delete") => Some(&DELETE),
        ("syncnetctl user", "sync") => Some(&SYNC),
        ("syncnetctl user", "link") => Some(&LINK),
        ("syncnetctl user", "unlink") => Some(&UNLINK),
        ("syncnetctl user", "emergency") => Some(&EMERGENCY),
        ("syncnetctl user", "add") => Some(&USER_ADD),
        ("syncnetctl user", "password") => Some(&USER_PASSWORD),
        ("syncnetctl invite", "new") => Some(&INVITE_NEW),
        ("syncnetctl token", "list") => Some(&KEYS_LIST),
        ("syncnetctl ban", "add") => Some(&BAN_ADD),
        _ => None,
    }
}

/// Parses an administration command. Returns `None` if `table` is for another command.
pub(super) fn parse_admin(table: &Table, matches: &mut Matches) -> Result<Option<AdminCommand>, UsageError> {
    let is_group = [&USER, &INVITE, &KEYS, &BAN, &INTEGRATION].contains(&table);
    if !is_group
        && ![&USER_ADD, &USER_PASSWORD, &SUSPEND, &DELETE, &INVITE_NEW, &KEYS_LIST, &BAN_ADD, &AUDIT].contains(&table)
        && ![&SYNC, &LINK, &UNLINK, &EMERGENCY].contains(&table)
    {
        return Ok(None);
    }
    let mut rest = table.positionals(matches)?.into_iter();
    matches.positional.clear();
    let verb = if is_group { rest.next().unwrap_or_default() } else { String::new() };
    let mut word = |what: &str| rest.next().ok_or_else(|| table.usage_error(format!("{what} is missing")));
    let password = match matches.last("password-file") {
        Some(file) => PasswordSource::File(file.into()),
        None => PasswordSource::Asked,
    };
    let uses = || {
        let uses = table.number(matches, "uses")?.unwrap_or(1);
        let is_positive = |uses: &u32| *uses > 0;
        u32::try_from(uses)
            .ok()
            .filter(is_positive)
            .ok_or_else(|| table.usage_error(format!("--uses {uses} is out of range")))
    };
    let network = |text: String| text.parse::<Network>().map_err(|error| table.usage_error(error));
    let admin = match (table.name, verb.as_str()) {
        command if let Some(command) = identity::parse(command, matches, &mut word)? => AdminCommand::Identity(command),
        ("syncnetctl user add", _) => {
            let rank = if matches.flag("admin") { AccountRole::Administrator } else { AccountRole::Member };
            AdminCommand::Add { name: word("NAME")?, rank, password }
        }
        ("syncnetctl user password", _) if matches.flag("link") && password != PasswordSource::Asked => {
            return Err(table.usage_error("use only one of --link and --password-file"));
        }
        ("syncnetctl user password", _) if matches.flag("link") => {
            AdminCommand::Ownership(OwnershipCommand::ResetLink {
                name: word("NAME")?,
                revokes_keys: matches.flag("revoke-keys"),
            })
        }
        ("syncnetctl user suspend" | "syncnetctl user delete", _) => {
            match (word("NAME")?, table == &DELETE, ownership::handover(table, matches)?) {
                (name, deletes, Some(handover)) => {
                    AdminCommand::Ownership(OwnershipCommand::Offboard { name, deletes, handover })
                }
                (name, true, None) => AdminCommand::Delete { name },
                (name, false, None) => AdminCommand::Suspend { name, is_suspended: true },
            }
        }
        ("syncnetctl user", "show") => AdminCommand::Ownership(OwnershipCommand::Show { name: word("NAME")? }),
        ("syncnetctl user", "detach") => {
            let (name, number) = (word("NAME")?, word("NUMBER")?);
            let destination = number.parse().map_err(|_| {
                table.usage_error(format!("{number:?} is not a number; `user show` lists the destinations"))
            })?;
            AdminCommand::Ownership(OwnershipCommand::RemoveDestination { name, destination })
        }
        ("syncnetctl integration", verb) if let Some(command) = ownership::integration(verb, matches, &mut word)? => {
            AdminCommand::Ownership(command)
        }
        ("syncnetctl integration", "revoke") => {
            AdminCommand::Revoke { name: account_name(word("NAME")?), which: word("ID")? }
        }
        ("syncnetctl integration", verb @ ("suspend" | "restore")) => {
            AdminCommand::Suspend { name: account_name(word("NAME")?), is_suspended: verb == "suspend" }
        }
        ("syncnetctl integration", "delete") => AdminCommand::Delete { name: account_name(word("NAME")?) },
        ("syncnetctl user password", _) if matches.flag("revoke-keys") => {
            AdminCommand::PasswordAndRevoke { name: word("NAME")?, password }
        }
        ("syncnetctl user password", _) => AdminCommand::Password { name: word("NAME")?, password },
        ("syncnetctl invite new", _) => {
            AdminCommand::Invite { uses: uses()?, days: days(table, matches)?.unwrap_or(7) }
        }
        ("syncnetctl audit", _) => {
            let last = table.number(matches, "last")?.map(|last| u32::try_from(last).unwrap_or(u32::MAX));
            AdminCommand::Audit { last, follow: matches.flag("follow") }
        }
        ("syncnetctl user", "list") => AdminCommand::Users,
        ("syncnetctl user", "suspend") => AdminCommand::Suspend { name: word("NAME")?, is_suspended: true },
        ("syncnetctl user", "restore") => AdminCommand::Suspend { name: word("NAME")?, is_suspended: false },
        ("syncnetctl user", "promote") => AdminCommand::Rank { name: word("NAME")?, rank: AccountRole::Administrator },
        ("syncnetctl user", "demote") => AdminCommand::Rank { name: word("NAME")?, rank: AccountRole::Member },
        ("syncnetctl user", "delete") => AdminCommand::Delete { name: word("NAME")? },
        ("syncnetctl invite", "list") => AdminCommand::Invitations,
        ("syncnetctl invite", "revoke") => AdminCommand::Uninvite { which: word("ID")? },
        ("syncnetctl ban add", _) => {
            AdminCommand::Ban { network: network(word("NETWORK")?)?, days: days(table, matches)? }
        }
        ("syncnetctl ban", "list") => AdminCommand::Bans,
        ("syncnetctl ban", "remove") => AdminCommand::Unban { network: network(word("NETWORK")?)? },
        ("syncnetctl token list", _) if matches.flag("all") => AdminCommand::AllKeys,
        ("syncnetctl token list", _) | ("syncnetctl token", "list") => {
            AdminCommand::Keys { name: word("NAME or --all")? }
        }
        ("syncnetctl token", "revoke") => AdminCommand::Revoke { name: word("NAME")?, which: word("ID or LABEL")? },
        _ => {
            let verbs: Vec<&str> = table.subcommands.iter().map(|(name, _)| *name).collect();
            return Err(table.usage_error(format!("missing or unknown command: expected one of {}", verbs.join(", "))));
        }
    };
    table.reject_extra(rest.map(Into::into))?;
    Ok(Some(admin))
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use super::*;
    use crate::cli::args::{Parsed, syncnet, syncnetctl};

    fn split(line: &str) -> impl Iterator<Item = OsString> {
        line.split_whitespace().map(OsString::from)
    }

    #[test]
    fn parses_account_commands() {
        let command = |line: &str| match syncnet::parse_line(split(line)) {
            Ok(Parsed::Run(parsed)) => match parsed.args.command {
                syncnet::Command::Own(command) => Ok(command),
                other => panic!("{line}: {other:?}"),
            },
            Err(error) => Err(error.text),
            other => panic!("{line}: {other:?}"),
        };
        let login = |name: Option<&str>, is_new, invitation: &str| AccountCommand::Login {
            name: name.map(str::to_string),
            is_new,
            invitation: invitation.to_string(),
            label: None,
            password: None,
        };
        assert_eq!(command("login"), Ok(login(None, false, "")));
        assert_eq!(command("login ann --new"), Ok(login(Some("ann"), true, "")));
        assert_eq!(command("login ann --invitation AB-CD"), Ok(login(Some("ann"), true, "AB-CD")));
        assert_eq!(command("logout"), Ok(AccountCommand::Logout));
        let (label, rooms) = ("ci".to_string(), vec!["ops".to_string()]);
        let token = AccountCommand::NewToken { label, scope: Scope::Read, rooms, days: Some(30) };
        assert_eq!(command("token new --scope read --room ops --days 30 ci"), Ok(token));
        assert_eq!(command("token list"), Ok(AccountCommand::Tokens));
        assert_eq!(command("token revoke ci"), Ok(AccountCommand::Revoke { which: "ci".to_string() }));
        for bad in [
            "token",
            "token new",
            "token new --scope some ci",
            "token new --days 0 ci",
            "token revoke",
            "logout now",
            "login a b",
        ] {
            assert!(command(bad).unwrap_err().contains("--help"), "{bad}");
        }
    }

    #[test]
    fn parses_admin_commands() {
        let admin = |line: &str| match syncnetctl::parse_invocation(split(line)) {
            Ok(Parsed::Run(parsed)) => match parsed.args.command {
                syncnetctl::Command::Admin { admin, .. } => Ok(admin),
                other => panic!("{line}: {other:?}"),
            },
            Err(error) => Err(error.text),
            other => panic!("{line}: {other:?}"),
        };
        let name = "ann".to_string();
        let (rank, password) = (AccountRole::Administrator, PasswordSource::File("p".into()));
        let add = AdminCommand::Add { name: name.clone(), rank, password };
        assert_eq!(admin("user add ann --admin --password-file p"), Ok(add));
        assert_eq!(admin("user list --json"), Ok(AdminCommand::Users));
        assert_eq!(admin("user suspend ann"), Ok(AdminCommand::Suspend { name: name.clone(), is_suspended: true }));
        assert_eq!(admin("user demote ann"), Ok(AdminCommand::Rank { name: name.clone(), rank: AccountRole::Member }));
        assert_eq!(admin("invite new --uses 5"), Ok(AdminCommand::Invite { uses: 5, days: 7 }));
        assert_eq!(admin("token revoke ann ci"), Ok(AdminCommand::Revoke { name, which: "ci".to_string() }));
        let network: Network = "192.0.2.0/24".parse().unwrap();
        assert_eq!(admin("ban add 192.0.2.9/24 --days 3"), Ok(AdminCommand::Ban { network, days: Some(3) }));
        assert_eq!(admin("ban remove 192.0.2.0/24"), Ok(AdminCommand::Unban { network }));
        assert!(admin("ban add office").unwrap_err().contains("\"office\" is not a valid IP address"));
        assert_eq!(admin("audit --last 5"), Ok(AdminCommand::Audit { last: Some(5), follow: false }));
        for bad in
            ["user", "user ad ann", "user add", "user delete", "invite", "invite new --uses 0", "token list", "audit x"]
        {
            assert!(admin(bad).unwrap_err().contains("--help"), "{bad}");
        }
    }
}

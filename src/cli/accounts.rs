//! Command-line parsing for account commands: the user's own account in `syncnet`, administration in `syncnetctl`.

use std::path::PathBuf;

use super::{CLIENT_NOTES, CLIENT_OPTIONS, Found, Misuse, Opt, Table, bench};
use crate::talk::{Rank, Scope};
use crate::types::Network;

const PASSWORD_FILE: Opt = Opt::value(
    "password-file",
    "FILE",
    "Read the password from FILE, - for stdin [default: SYNCNET_PASSWORD, or prompt]",
);
/// 100 years.
const DAYS_MAX: u64 = 36_500;
const AS_JSON: Opt = Opt::flag("json", "Print one JSON object per line");
const CONFIG: Opt = Opt::value("config", "FILE", "Cluster configuration; its secret authenticates you as the operator");

/// `syncnet login`.
pub static LOGIN: Table = Table {
    name: "syncnet login",
    summary: "Log in to your account and stay logged in on this machine",
    usage: &["[OPTIONS] [NAME]"],
    options: &[
        &[
            Opt::flag("new", "Create the account, keeping a name that you already hold as a guest"),
            Opt::value("invitation", "CODE", "Invitation code for a new account (implies --new)"),
            Opt::value("label", "TEXT", "Label for this machine's login key [default: hostname]"),
            PASSWORD_FILE,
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
        &[Opt::value(
            "password-file",
            "FILE",
            "Read old and new password from FILE, one per line; - for stdin [default: prompt]",
        )],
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
        ("list", "List your login keys and tokens"),
        ("revoke", "Revoke a token or login key"),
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
            Opt::value("scope", "SCOPE", "Token scope: read, write or all [default: write]"),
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
    summary: "List your login keys and tokens, and when each was last used",
    usage: &["[OPTIONS]"],
    options: &[CLIENT_OPTIONS],
    subcommands: &[],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// `syncnet token revoke`.
pub static TOKEN_REVOKE: Table = Table {
    name: "syncnet token revoke",
    summary: "Revoke one of your tokens or login keys immediately",
    usage: &["[OPTIONS] ID|LABEL"],
    options: &[CLIENT_OPTIONS],
    subcommands: &[],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// A `syncnet` command for the user's own account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Own {
    Login { name: Option<String>, is_new: bool, invitation: String, label: Option<String>, password: Option<PathBuf> },
    Logout,
    Password { password: Option<PathBuf> },
    NewToken { label: String, scope: Scope, rooms: Vec<String>, days: Option<u64> },
    Tokens,
    Revoke { which: String },
}

/// Looks up the account subcommand `word` of `table`, for `syncnet`.
pub(super) fn own_table(table: &Table, word: &str) -> Option<&'static Table> {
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
pub(super) fn own(table: &Table, found: &Found) -> Result<Option<Own>, Misuse> {
    let mut rest = table.words(found)?.into_iter();
    let text = |long: &str| found.last(long).map(|value| table.text(long, value)).transpose();
    let password = found.last("password-file").map(PathBuf::from);
    let own = if table == &LOGIN {
        let (is_new, invitation, label) = (found.flag("new"), text("invitation")?, text("label")?);
        let is_new = is_new || invitation.is_some();
        Own::Login { name: rest.next(), is_new, invitation: invitation.unwrap_or_default(), label, password }
    } else if table == &LOGOUT {
        Own::Logout
    } else if table == &PASSWORD {
        Own::Password { password }
    } else if table == &TOKEN_NEW {
        let scope = match text("scope")? {
            None => Scope::Write,
            Some(name) => {
                let found = Scope::ALL.into_iter().find(|scope| scope.name() == name);
                found.ok_or_else(|| table.misuse(format!("--scope {name:?} must be read, write or all")))?
            }
        };
        let rooms = found.all("room").map(|value| table.text("room", value)).collect::<Result<_, _>>()?;
        let label = rest.next().ok_or_else(|| table.misuse("LABEL is missing; it describes what the token is for"))?;
        Own::NewToken { label, scope, rooms, days: days(table, found)? }
    } else if table == &TOKEN_LIST {
        Own::Tokens
    } else if table == &TOKEN_REVOKE {
        let which =
            rest.next().ok_or_else(|| table.misuse("ID or LABEL is missing; run `syncnet token list` to find it"))?;
        Own::Revoke { which }
    } else if table == &TOKEN {
        return Err(table.misuse("missing command: expected new, list or revoke"));
    } else {
        return Ok(None);
    };
    table.no_more(rest.map(Into::into))?;
    Ok(Some(own))
}

/// `syncnetctl user`, which requires a subcommand.
pub static USER: Table = Table {
    name: "syncnetctl user",
    summary: "Manage user accounts",
    usage: &["list|add|suspend|restore|promote|demote|password|delete [OPTIONS] [NAME]"],
    options: &[&[AS_JSON, CONFIG], bench::COMMON],
    subcommands: &[
        ("list", "List all accounts"),
        ("add", "Create an account"),
        ("suspend", "Block an account until it is restored"),
        ("restore", "Lift a suspension"),
        ("promote", "Make an account an administrator"),
        ("demote", "Make an administrator a regular member"),
        ("password", "Set an account's password"),
        ("delete", "Delete an account and release its name"),
    ],
    notes: "Requires an administrator account or read access to the cluster secret.",
    misuse: 2,
};

/// `syncnetctl user add`.
pub static USER_ADD: Table = Table {
    name: "syncnetctl user add",
    summary: "Create an account; repeating this with the same password succeeds",
    usage: &["[OPTIONS] NAME"],
    options: &[
        &[Opt::flag("admin", "Make the account an administrator"), PASSWORD_FILE, AS_JSON, CONFIG],
        bench::COMMON,
    ],
    subcommands: &[],
    notes: "",
    misuse: 2,
};

/// `syncnetctl user password`.
pub static USER_PASSWORD: Table = Table {
    name: "syncnetctl user password",
    summary: "Set an account's password; its keys stay valid unless you revoke them",
    usage: &["[OPTIONS] NAME"],
    options: &[
        &[Opt::flag("revoke-keys", "Also revoke the account's login keys and tokens"), PASSWORD_FILE, AS_JSON, CONFIG],
        bench::COMMON,
    ],
    subcommands: &[],
    notes: "",
    misuse: 2,
};

/// `syncnetctl invite`, which requires a subcommand.
pub static INVITE: Table = Table {
    name: "syncnetctl invite",
    summary: "Manage invitations to create an account",
    usage: &["new|list|revoke [OPTIONS] [ID]"],
    options: &[&[AS_JSON, CONFIG], bench::COMMON],
    subcommands: &[
        ("new", "Create an invitation and print its code once"),
        ("list", "List open invitations"),
        ("revoke", "Revoke an invitation"),
    ],
    notes: "",
    misuse: 2,
};

/// `syncnetctl invite new`.
pub static INVITE_NEW: Table = Table {
    name: "syncnetctl invite new",
    summary: "Create an invitation and print its code once",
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
    summary: "Manage an account's login keys and tokens",
    usage: &["list [OPTIONS] NAME|--all", "revoke [OPTIONS] NAME ID|LABEL"],
    options: &[&[AS_JSON, CONFIG], bench::COMMON],
    subcommands: &[("list", "List login keys and tokens"), ("revoke", "Revoke a token or login key immediately")],
    notes: "",
    misuse: 2,
};

/// `syncnetctl token list`.
pub static KEYS_LIST: Table = Table {
    name: "syncnetctl token list",
    summary: "List the login keys and tokens of one account or of all accounts",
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
pub enum Admin {
    Users,
    Add { name: String, rank: Rank, password: Password },
    Suspend { name: String, is_suspended: bool },
    Rank { name: String, rank: Rank },
    Password { name: String, password: Password },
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
    PasswordAndRevoke { name: String, password: Password },
}

/// Where to read a password from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Password {
    /// `SYNCNET_PASSWORD`, or an interactive prompt.
    Asked,
    File(PathBuf),
}

/// Parses `--days`, a validity period.
fn days(table: &Table, found: &Found) -> Result<Option<u64>, Misuse> {
    let days = table.number(found, "days")?;
    let is_odd = |days: &u64| !(1..=DAYS_MAX).contains(days);
    days.filter(is_odd)
        .map_or(Ok(days), |days| Err(table.misuse(format!("--days {days} must be between 1 and {DAYS_MAX}"))))
}

/// Looks up the administration subcommand `word` of `table`, for `syncnetctl`.
pub(super) fn admin_table(table: &Table, word: &str) -> Option<&'static Table> {
    match (table.name, word) {
        ("syncnetctl", "user") => Some(&USER),
        ("syncnetctl", "invite") => Some(&INVITE),
        ("syncnetctl", "token") => Some(&KEYS),
        ("syncnetctl", "ban") => Some(&BAN),
        ("syncnetctl", "audit") => Some(&AUDIT),
        ("syncnetctl user", "add") => Some(&USER_ADD),
        ("syncnetctl user", "password") => Some(&USER_PASSWORD),
        ("syncnetctl invite", "new") => Some(&INVITE_NEW),
        ("syncnetctl token", "list") => Some(&KEYS_LIST),
        ("syncnetctl ban", "add") => Some(&BAN_ADD),
        _ => None,
    }
}

/// Parses an administration command. Returns `None` if `table` is for another command.
pub(super) fn admin(table: &Table, found: &mut Found) -> Result<Option<Admin>, Misuse> {
    let is_group = [&USER, &INVITE, &KEYS, &BAN].contains(&table);
    if !is_group && ![&USER_ADD, &USER_PASSWORD, &INVITE_NEW, &KEYS_LIST, &BAN_ADD, &AUDIT].contains(&table) {
        return Ok(None);
    }
    let mut rest = table.words(found)?.into_iter();
    found.rest.clear();
    let verb = if is_group { rest.next().unwrap_or_default() } else { String::new() };
    let mut word = |what: &str| rest.next().ok_or_else(|| table.misuse(format!("{what} is missing")));
    let password = match found.last("password-file") {
        Some(file) => Password::File(file.into()),
        None => Password::Asked,
    };
    let uses = || {
        let uses = table.number(found, "uses")?.unwrap_or(1);
        let is_some = |uses: &u32| *uses > 0;
        u32::try_from(uses).ok().filter(is_some).ok_or_else(|| table.misuse(format!("--uses {uses} is out of range")))
    };
    let network = |text: String| text.parse::<Network>().map_err(|why| table.misuse(why));
    let admin = match (table.name, verb.as_str()) {
        ("syncnetctl user add", _) => {
            let rank = if found.flag("admin") { Rank::Administrator } else { Rank::Member };
            Admin::Add { name: word("NAME")?, rank, password }
        }
        ("syncnetctl user password", _) if found.flag("revoke-keys") => {
            Admin::PasswordAndRevoke { name: word("NAME")?, password }
        }
        ("syncnetctl user password", _) => Admin::Password { name: word("NAME")?, password },
        ("syncnetctl invite new", _) => Admin::Invite { uses: uses()?, days: days(table, found)?.unwrap_or(7) },
        ("syncnetctl audit", _) => {
            let last = table.number(found, "last")?.map(|last| u32::try_from(last).unwrap_or(u32::MAX));
            Admin::Audit { last, follow: found.flag("follow") }
        }
        ("syncnetctl user", "list") => Admin::Users,
        ("syncnetctl user", "suspend") => Admin::Suspend { name: word("NAME")?, is_suspended: true },
        ("syncnetctl user", "restore") => Admin::Suspend { name: word("NAME")?, is_suspended: false },
        ("syncnetctl user", "promote") => Admin::Rank { name: word("NAME")?, rank: Rank::Administrator },
        ("syncnetctl user", "demote") => Admin::Rank { name: word("NAME")?, rank: Rank::Member },
        ("syncnetctl user", "delete") => Admin::Delete { name: word("NAME")? },
        ("syncnetctl invite", "list") => Admin::Invitations,
        ("syncnetctl invite", "revoke") => Admin::Uninvite { which: word("ID")? },
        ("syncnetctl ban add", _) => Admin::Ban { network: network(word("NETWORK")?)?, days: days(table, found)? },
        ("syncnetctl ban", "list") => Admin::Bans,
        ("syncnetctl ban", "remove") => Admin::Unban { network: network(word("NETWORK")?)? },
        ("syncnetctl token list", _) if found.flag("all") => Admin::AllKeys,
        ("syncnetctl token list", _) | ("syncnetctl token", "list") => Admin::Keys { name: word("NAME or --all")? },
        ("syncnetctl token", "revoke") => Admin::Revoke { name: word("NAME")?, which: word("ID or LABEL")? },
        _ => {
            let verbs: Vec<&str> = table.subcommands.iter().map(|(name, _)| *name).collect();
            return Err(table.misuse(format!("missing or unknown command: expected one of {}", verbs.join(", "))));
        }
    };
    table.no_more(rest.map(Into::into))?;
    Ok(Some(admin))
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use super::*;
    use crate::cli::{Line, syncnet, syncnetctl};

    fn split(line: &str) -> impl Iterator<Item = OsString> {
        line.split_whitespace().map(OsString::from)
    }

    #[test]
    fn parses_account_commands() {
        let own = |line: &str| match syncnet::parse(split(line)) {
            Ok(Line::Run(args)) => match args.command {
                syncnet::Command::Own(own) => Ok(own),
                other => panic!("{line}: {other:?}"),
            },
            Err(misuse) => Err(misuse.text),
            other => panic!("{line}: {other:?}"),
        };
        let login = |name: Option<&str>, is_new, invitation: &str| Own::Login {
            name: name.map(str::to_string),
            is_new,
            invitation: invitation.to_string(),
            label: None,
            password: None,
        };
        assert_eq!(own("login"), Ok(login(None, false, "")));
        assert_eq!(own("login ann --new"), Ok(login(Some("ann"), true, "")));
        assert_eq!(own("login ann --invitation AB-CD"), Ok(login(Some("ann"), true, "AB-CD")));
        assert_eq!(own("logout"), Ok(Own::Logout));
        let (label, rooms) = ("ci".to_string(), vec!["ops".to_string()]);
        let token = Own::NewToken { label, scope: Scope::Read, rooms, days: Some(30) };
        assert_eq!(own("token new --scope read --room ops --days 30 ci"), Ok(token));
        assert_eq!(own("token list"), Ok(Own::Tokens));
        assert_eq!(own("token revoke ci"), Ok(Own::Revoke { which: "ci".to_string() }));
        for bad in [
            "token",
            "token new",
            "token new --scope some ci",
            "token new --days 0 ci",
            "token revoke",
            "logout now",
            "login a b",
        ] {
            assert!(own(bad).unwrap_err().contains("--help"), "{bad}");
        }
    }

    #[test]
    fn parses_admin_commands() {
        let admin = |line: &str| match syncnetctl::parse(split(line)) {
            Ok(Line::Run(args)) => match args.command {
                syncnetctl::Command::Admin { admin, .. } => Ok(admin),
                other => panic!("{line}: {other:?}"),
            },
            Err(misuse) => Err(misuse.text),
            other => panic!("{line}: {other:?}"),
        };
        let name = "ann".to_string();
        let (rank, password) = (Rank::Administrator, Password::File("p".into()));
        let add = Admin::Add { name: name.clone(), rank, password };
        assert_eq!(admin("user add ann --admin --password-file p"), Ok(add));
        assert_eq!(admin("user list --json"), Ok(Admin::Users));
        assert_eq!(admin("user suspend ann"), Ok(Admin::Suspend { name: name.clone(), is_suspended: true }));
        assert_eq!(admin("user demote ann"), Ok(Admin::Rank { name: name.clone(), rank: Rank::Member }));
        assert_eq!(admin("invite new --uses 5"), Ok(Admin::Invite { uses: 5, days: 7 }));
        assert_eq!(admin("token revoke ann ci"), Ok(Admin::Revoke { name, which: "ci".to_string() }));
        let network: Network = "192.0.2.0/24".parse().unwrap();
        assert_eq!(admin("ban add 192.0.2.9/24 --days 3"), Ok(Admin::Ban { network, days: Some(3) }));
        assert_eq!(admin("ban remove 192.0.2.0/24"), Ok(Admin::Unban { network }));
        assert!(admin("ban add office").unwrap_err().contains("\"office\" is not a valid IP address"));
        assert_eq!(admin("audit --last 5"), Ok(Admin::Audit { last: Some(5), follow: false }));
        for bad in
            ["user", "user ad ann", "user add", "user delete", "invite", "invite new --uses 0", "token list", "audit x"]
        {
            assert!(admin(bad).unwrap_err().contains("--help"), "{bad}");
        }
    }
}

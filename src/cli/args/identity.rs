//! Command-line parsing for the commands of `syncnetctl` about single sign-on and pairing.

use std::path::PathBuf;

use super::ownership::AS_JSON;
use super::{CONFIG, Matches, Opt, Table, UsageError, bench};

pub(super) static TEST_SSO: Table = Table {
    name: "syncnetctl test-sso",
    summary: "Test single sign-on, and list the redirect URLs for the provider",
    usage: &["[OPTIONS]"],
    options: &[&[CONFIG], bench::COMMON],
    subcommands: &[],
    notes: "Exit codes: 0 no check failed, 1 failed at some server, 2 usage error, 3 no server reachable.",
    misuse: 2,
};

pub(super) static SYNC: Table = Table {
    name: "syncnetctl user sync",
    summary: "Suspend single sign-on users who are not listed in a file",
    usage: &["[OPTIONS] FILE"],
    options: &[
        &[
            Opt::flag("dry-run", "Only list what would change"),
            Opt::flag("force", "Proceed even if that suspends over two accounts and over 10% of single sign-on users"),
            Opt::flag("strict", "Also fail while an active account does not use single sign-on"),
            Opt::value("except", "NAME", "Do not report this account for lacking single sign-on (repeatable)"),
            Opt::flag("keep-bots", "Hand suspended users' bots to the team, so that they keep posting"),
            AS_JSON,
            CONFIG,
        ],
        bench::COMMON,
    ],
    subcommands: &[],
    notes: "FILE, or - for stdin, must list all of the identity provider's active users in this form:\n\
            {\"issuer\": URL, \"users\": [{\"subject\": ID, \"admin\": true}, ...]}\n\
            If a user's entry in the file has no \"admin\" field, that user's role stays unchanged.",
    misuse: 2,
};

const KEEP_ACCESS: Opt =
    Opt::flag("keep-access", "Keep the logins, tokens and role that the account has gained through single sign-on");

pub(super) static LINK: Table = Table {
    name: "syncnetctl user link",
    summary: "Link an account to a user ID at the sign-on provider",
    usage: &["[OPTIONS] NAME SUBJECT"],
    options: &[&[KEEP_ACCESS, AS_JSON, CONFIG], bench::COMMON],
    subcommands: &[],
    notes: "Linking to a different user ID at the same provider revokes the access gained with the old ID.",
    misuse: 2,
};

pub(super) static UNLINK: Table = Table {
    name: "syncnetctl user unlink",
    summary: "Disconnect an account from single sign-on, and revoke the access it gave",
    usage: &["[OPTIONS] NAME"],
    options: &[&[KEEP_ACCESS, AS_JSON, CONFIG], bench::COMMON],
    subcommands: &[],
    notes: "",
    misuse: 2,
};

pub(super) static EMERGENCY: Table = Table {
    name: "syncnetctl user emergency",
    summary: "Let an account use a password when single sign-on is required",
    usage: &["[OPTIONS] [NAME]"],
    options: &[
        &[Opt::flag("remove", "Make the emergency account an ordinary account again"), AS_JSON, CONFIG],
        bench::COMMON,
    ],
    subcommands: &[],
    notes: "Without NAME, the command lists the accounts that may use a password when single sign-on is required.\n\
            To turn passwords off, run `syncnetctl config set chat.passwords false`.",
    misuse: 2,
};

/// A command that needs feature level 9 or 10.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum IdentityCommand {
    Pair { name: String },
    Link { name: String, subject: Option<String> },
    Links,
    Sync(SyncOptions),
    LinkKeepingAccess { name: String, subject: Option<String> },
    Emergency { name: String, is_emergency: bool },
    EmergencyAccounts,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SyncOptions {
    pub file: PathBuf,
    pub is_dry_run: bool,
    pub is_forced: bool,
    pub keeps_bots: bool,
    pub is_strict: bool,
    /// The accounts that need no link.
    pub exceptions: Vec<String>,
}

/// Parses a subcommand of `user`. Returns `None` if it is another one.
pub(super) fn parse(
    command: (&str, &str),
    matches: &Matches,
    mut word: impl FnMut(&str) -> Result<String, UsageError>,
) -> Result<Option<IdentityCommand>, UsageError> {
    let link = |name, subject| {
        if matches.flag("keep-access") {
            IdentityCommand::LinkKeepingAccess { name, subject }
        } else {
            IdentityCommand::Link { name, subject }
        }
    };
    Ok(Some(match command {
        ("syncnetctl user", "pair") => IdentityCommand::Pair { name: word("NAME")? },
        ("syncnetctl user link", _) => link(word("NAME")?, Some(word("SUBJECT")?)),
        ("syncnetctl user unlink", _) => link(word("NAME")?, None),
        ("syncnetctl user emergency", _) => match (word("NAME"), matches.flag("remove")) {
            (Err(_), false) => IdentityCommand::EmergencyAccounts,
            (name, removes) => IdentityCommand::Emergency { name: name?, is_emergency: !removes },
        },
        ("syncnetctl user", "links") => IdentityCommand::Links,
        ("syncnetctl user sync", _) => IdentityCommand::Sync(SyncOptions {
            file: word("FILE")?.into(),
            is_dry_run: matches.flag("dry-run"),
            is_forced: matches.flag("force"),
            keeps_bots: matches.flag("keep-bots"),
            is_strict: matches.flag("strict"),
            exceptions: matches.all("except").map(|name| SYNC.text("except", name)).collect::<Result<_, _>>()?,
        }),
        _ => return Ok(None),
    }))
}

//! Command-line parsing for `syncnetctl config`.

use super::bench::COMMON;
use super::{CONFIG as CONFIG_FILE, Matches, Opt, Table, UsageError};

const AS_JSON: Opt = Opt::flag("json", "Print one JSON object per setting");
const NOTES: &str = "KEY is a section and a key of the configuration file, such as chat.auth or log.retention.\n\
    The exit codes are those of syncnet. An invalid key or value is a usage error.";

/// `syncnetctl config`, which requires a subcommand.
pub static CONFIG: Table = Table {
    name: "syncnetctl config",
    summary: "Show or change cluster-wide settings",
    usage: &["get [OPTIONS] [KEY]", "set [OPTIONS] KEY VALUE"],
    options: &[&[AS_JSON, CONFIG_FILE], COMMON],
    subcommands: &[("get", "Show all settings, or the value of one"), ("set", "Change a setting on all servers")],
    notes: NOTES,
    misuse: 2,
};

/// `syncnetctl config get`.
pub static GET: Table = Table {
    name: "syncnetctl config get",
    summary: "Show all cluster-wide settings, or the value of one",
    usage: &["[OPTIONS] [KEY]"],
    options: &[&[AS_JSON, CONFIG_FILE], COMMON],
    subcommands: &[],
    notes: NOTES,
    misuse: 2,
};

/// `syncnetctl config set`.
pub static SET: Table = Table {
    name: "syncnetctl config set",
    summary: "Change a setting on all servers, which then overrides their configuration files",
    usage: &["[OPTIONS] KEY VALUE"],
    options: &[&[Opt::flag("force", "Allow a retention that deletes history at once"), AS_JSON, CONFIG_FILE], COMMON],
    subcommands: &[],
    notes: NOTES,
    misuse: 2,
};

/// The arguments of `syncnetctl config`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ConfigCommand {
    /// The key, or an empty string for all settings.
    pub key: String,
    /// The value to set, or `None` for `get`.
    pub value: Option<String>,
    pub force: bool,
    /// Print JSON.
    pub json: bool,
}

/// Parses `config get` or `config set` and removes its positional arguments from `matches`. Returns `None` for other
/// commands.
pub(super) fn parse(table: &Table, matches: &mut Matches) -> Result<Option<ConfigCommand>, UsageError> {
    if table != &GET && table != &SET {
        return Ok(None);
    }
    let mut words = table.positionals(matches)?.into_iter();
    matches.positional.clear();
    let mut key = words.next().unwrap_or_default();
    let mut value = None;
    if table == &SET {
        // Also accept a line of the file, with or without spaces: `chat.auth = "closed"`.
        let line = std::iter::once(key).chain(words.by_ref()).collect::<Vec<_>>().join(" ");
        let (name, rest) = line.split_once(['=', ' ']).unwrap_or((&line, ""));
        let rest = rest.trim_start_matches(['=', ' ']);
        if name.is_empty() || rest.is_empty() {
            return Err(table.usage_error("KEY or VALUE is missing; for example, specify `log.retention 90d`"));
        }
        (key, value) = (name.to_string(), Some(rest.to_string()));
    }
    table.reject_extra(words.map(Into::into))?;
    Ok(Some(ConfigCommand { key, value, force: matches.flag("force"), json: matches.flag("json") }))
}

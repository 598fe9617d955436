//! Command-line parsing for `syncnetd`.

use log::LevelFilter;
use std::ffi::OsString;
use std::path::PathBuf;

use super::{Matches, Opt, Parsed, Table, UsageError};
use crate::client::settings::server_address;
use crate::config::JoinOptions;
use crate::limits;
use crate::model::MAX_LEVEL_VARIABLE;
use crate::types::FeatureLevel;

released_paths!(cli::args::syncnetd);

pub(super) const JOIN: Opt =
    Opt::value("join", "HOST[:PORT]", "Join the cluster of the member at this client address (repeatable)");
pub(super) const REPLICA: Opt =
    Opt::flag("replica", "With --join: be an extra copy that serves clients but does not count toward a majority");

/// The options of `syncnetd`.
pub static TABLE: Table = Table {
    name: "syncnetd",
    summary: "Run one server of a SyncNet cluster",
    usage: &["[OPTIONS]"],
    options: &[&[
        Opt::value(
            "config",
            "FILE",
            "Cluster configuration [default: conf/cluster.toml, or /etc/syncnet/cluster.toml]",
        ),
        Opt::value(
            "server-id",
            "ID",
            "This server's ID in the configuration [default: matched by hostname or address]",
        ),
        Opt::value("data-dir", "DIR", "Data directory [default: data/ID; /var/lib/syncnet/ID with the system config]"),
        JOIN,
        REPLICA,
        Opt::flag("allow-second-cluster", "Start with restored data even if the original cluster is still working"),
        Opt::flag("init", "If there is no configuration, create one in ./conf for one server that requires a login"),
        Opt::flag("check-config", "Validate the configuration and exit"),
        Opt::value("log-level", "LEVEL", "Log level: error, warn, info, debug or trace [default: info]"),
        Opt::value("log-file", "FILE", "Write the log to FILE [default: stderr]"),
    ]],
    subcommands: &[],
    notes: "Environment: SYNCNETD_JOIN (like --join; comma- or space-separated), SYNCNETD_REPLICA (true or false),\n\
            SYNCNETD_MAX_LEVEL (hold the feature level during an upgrade; 9 allows a downgrade to 0.4.0).\n\
            Exit codes: 0 clean shutdown or removal, 2 usage or configuration error or rejected join, 3 address or\n\
            directory in use or not accessible, 5 data failed verification, 6 disk failure.",
    misuse: 2,
};

/// Parsed `syncnetd` arguments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Args {
    /// Configuration file from `--config`.
    pub config: Option<PathBuf>,
    /// Server ID from `--server-id`.
    pub server_id: Option<String>,
    /// Data directory from `--data-dir`.
    pub data_dir: Option<PathBuf>,
    /// Validate the configuration and exit.
    pub check_config: bool,
    /// Create a configuration if there is none.
    pub init: bool,
    /// Log verbosity.
    pub log_level: LevelFilter,
    /// Log destination; stderr if `None`.
    pub log_file: Option<PathBuf>,
}

/// A parsed command line, with the options from the environment.
#[derive(Debug)]
pub(crate) struct CommandLine {
    pub args: Args,
    pub join: Option<JoinOptions>,
    pub allows_second_cluster: bool,
    pub max_level: Option<FeatureLevel>,
    /// Warnings about words that have no effect.
    pub warnings: Vec<String>,
}

/// Parses the arguments that follow the program name. `variable` looks up an environment variable.
pub(crate) fn parse_line(
    args: impl IntoIterator<Item = OsString>,
    variable: impl Fn(&str) -> Option<OsString>,
) -> Result<Parsed<CommandLine>, UsageError> {
    let (table, line) = TABLE.scan(args, |_, _| None)?;
    let matches = match line {
        Parsed::Print(text) => return Ok(Parsed::Print(text)),
        Parsed::Run(matches) => matches,
    };
    let log_level = match matches.last("log-level") {
        None => LevelFilter::Info,
        Some(value) => {
            // Case-insensitive, with "warning" as a common alias.
            let level = value.to_str().map(|text| {
                let text = if text.eq_ignore_ascii_case("warning") { "warn" } else { text };
                text.parse()
            });
            match level {
                Some(Ok(level)) => level,
                _ => {
                    let what = format!("--log-level {value:?} must be error, warn, info, debug or trace");
                    return Err(table.usage_error(what));
                }
            }
        }
    };
    let path = |long| matches.last(long).map(PathBuf::from);
    let args = Args {
        config: path("config"),
        server_id: table.option_text(&matches, "server-id")?,
        data_dir: path("data-dir"),
        check_config: matches.flag("check-config"),
        init: matches.flag("init"),
        log_level,
        log_file: path("log-file"),
    };
    if args.init && (args.config.is_some() || args.check_config) {
        return Err(table.usage_error("--init cannot be combined with --config or --check-config"));
    }
    let max_level = variable(MAX_LEVEL_VARIABLE).map(max_level).transpose().map_err(|text| table.usage_error(text))?;
    let join = join_options(table, &matches, variable)?;
    // The container image always passes `--init`, but a joiner must never get the configuration of a new cluster.
    let args = Args { init: args.init && join.is_none(), ..args };
    let allows_second_cluster = matches.flag("allow-second-cluster");
    let warnings = super::ignored::warnings(table, &matches);
    table.reject_extra(matches.positional.into_iter())?;
    Ok(Parsed::Run(CommandLine { args, join, allows_second_cluster, max_level, warnings }))
}

/// Warns of the environment variables that look like this program's, but have no effect. A misspelled hold finalizes an upgrade.
pub(crate) fn misspelled_variables(names: impl Iterator<Item = OsString>) -> Vec<String> {
    let essence = |name: &str| {
        let name = name.to_ascii_uppercase().replace(['_', '-'], "");
        name.strip_prefix("SYNCNETD").or(name.strip_prefix("SYNCNET")).map(str::to_string)
    };
    let warning = |name: OsString| {
        let name = name.into_string().ok()?;
        let meant = [MAX_LEVEL_VARIABLE, "SYNCNETD_JOIN", "SYNCNETD_REPLICA"]
            .into_iter()
            .find(|it| essence(it) == essence(&name))?;
        (name != meant).then(|| format!("warning: ignoring the environment variable {name}; did you mean {meant}?"))
    };
    names.filter_map(warning).collect()
}

/// Returns the text of an environment variable. `docker run --env-file` keeps quotes and carriage returns.
fn unquoted(value: Option<OsString>) -> String {
    value.unwrap_or_default().to_string_lossy().trim().replace(['"', '\''], "")
}

fn max_level(value: OsString) -> Result<FeatureLevel, String> {
    let text = unquoted(Some(value));
    // Below this level, a cluster can neither be backed up nor replace a server.
    let (lowest, highest) = (FeatureLevel::BACKUPS, FeatureLevel::SUPPORTED);
    match text.trim().parse().map(FeatureLevel) {
        Ok(level) if (lowest..=highest).contains(&level) => Ok(level),
        // A template may have left it empty by mistake, and finalizing cannot be undone.
        _ if text.is_empty() => Err(format!(
            "{MAX_LEVEL_VARIABLE} is empty: set it to the feature level to hold, or remove it to finalize the upgrade"
        )),
        _ => Err(format!(
            "{MAX_LEVEL_VARIABLE} {text:?} must be a feature level from {lowest} to {highest}, such as 9 for 0.4.0"
        )),
    }
}

/// Parses `--join` and `--replica`, or else their environment variables. An empty variable counts as unset.
pub(super) fn join_options(
    table: &Table,
    matches: &Matches,
    variable: impl Fn(&str) -> Option<OsString>,
) -> Result<Option<JoinOptions>, UsageError> {
    let variable = |name| unquoted(variable(name));
    let given = matches.all("join").map(|value| table.text("join", value)).collect::<Result<Vec<_>, _>>()?;
    let (source, list) =
        if given.is_empty() { ("SYNCNETD_JOIN", variable("SYNCNETD_JOIN")) } else { ("--join", given.join(",")) };
    let address = |text| server_address(text).map_err(|error| table.usage_error(format!("{source} {error}")));
    let addresses = list.split([',', ' ']).filter(|text| !text.is_empty()).map(address);
    let addresses = addresses.collect::<Result<Vec<_>, _>>()?;
    let is_replica = match variable("SYNCNETD_REPLICA").to_lowercase().as_str() {
        "" | "0" | "false" | "no" | "off" => matches.flag("replica"),
        "1" | "true" | "yes" | "on" => true,
        other => return Err(table.usage_error(format!("SYNCNETD_REPLICA {other:?} must be true or false"))),
    };
    match addresses.len() {
        0 if !given.is_empty() => Err(table.usage_error("--join needs the client address of a member")),
        0 if is_replica => Err(table.usage_error("--replica (or SYNCNETD_REPLICA) requires --join")),
        0 => Ok(None),
        1..=limits::CLIENT_SERVERS_MAX => Ok(Some(JoinOptions { addresses, is_replica })),
        _ => Err(table.usage_error(format!("{source} has more than {} addresses", limits::CLIENT_SERVERS_MAX))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(line: &str) -> Result<Parsed<Args>, UsageError> {
        Ok(parse_line(line.split_whitespace().map(OsString::from), |_| None)?.map(|line| line.args))
    }

    #[test]
    fn warns_of_misspelled_variables_only() {
        let warnings = |name: &str| misspelled_variables([OsString::from(name)].into_iter());
        for name in ["SYNCNET_MAX_LEVEL", "syncnetd_max_level", "SYNCNETD_MAXLEVEL"] {
            assert!(warnings(name)[0].ends_with("did you mean SYNCNETD_MAX_LEVEL?"), "{name}");
        }
        assert!(["SYNCNETD_MAX_LEVEL", "SYNCNET_SERVERS", "MAX_LEVEL"].iter().all(|name| warnings(name).is_empty()));
    }

    #[test]
    fn parses_all_options() {
        let line = "--config c.toml --server-id server1 --data-dir d --check-config --log-level DEBUG --log-file=l";
        let args = Args {
            config: Some("c.toml".into()),
            server_id: Some("server1".to_string()),
            data_dir: Some("d".into()),
            check_config: true,
            init: false,
            log_level: LevelFilter::Debug,
            log_file: Some("l".into()),
        };
        assert_eq!(run(line), Ok(Parsed::Run(args)));
        let Ok(Parsed::Run(args)) = run("") else { panic!("an empty command line should be valid") };
        assert_eq!((args.log_level, args.check_config, args.config), (LevelFilter::Info, false, None));
    }

    #[test]
    fn usage_error_names_the_argument_and_points_to_help() {
        for (line, what) in [
            ("--confg x", "did you mean --config?"),
            ("-x", "-x"),
            ("--init --config c.toml", "--init cannot"),
            ("--replica", "requires --join"),
            ("--join=", "--join needs"),
            ("--join http://a:8010/", "omit the scheme"),
            ("--log-level loud", "\"loud\""),
            ("--config", "--config FILE"),
            ("server1", "\"server1\""),
            ("--check-config=yes", "--check-config"),
        ] {
            let error = run(line).unwrap_err();
            assert!(error.text.contains(what), "{error}");
            assert!(error.text.ends_with("see syncnetd --help"), "{error}");
            assert_eq!(error.code, 2);
        }
    }

    #[test]
    fn join_options_come_from_flags_or_else_from_the_environment() {
        let join = |line: &str, list: &str, replica: &str| {
            let variable = |name: &str| match name {
                "SYNCNETD_JOIN" => Some(list.into()),
                "SYNCNETD_REPLICA" => Some(replica.into()),
                _ => None,
            };
            match parse_line(line.split_whitespace().map(OsString::from), variable) {
                Ok(Parsed::Run(CommandLine { join, .. })) => {
                    Ok(join.map(|join| (join.addresses.join(" "), join.is_replica)))
                }
                other => Err(format!("{other:?}")),
            }
        };
        assert_eq!(join("", "", ""), Ok(None));
        assert!(matches!(run("--init --join a"), Ok(Parsed::Run(Args { init: false, .. }))));
        assert_eq!(
            join("--join a,b:1, --join ::1 --replica", "c", ""),
            Ok(Some(("a:8000 b:1 [::1]:8000".into(), true)))
        );
        assert_eq!(join("", "\"c:1, d\"\r", "True"), Ok(Some(("c:1 d:8000".into(), true))));
        assert_eq!(join("", "c:1", "0"), Ok(Some(("c:1".into(), false))));
        assert!(join("", "c:x", "").unwrap_err().contains("SYNCNETD_JOIN"));
        assert!(join("", "c", "maybe").unwrap_err().contains("true or false"));
    }

    #[test]
    fn prints_help_and_version() {
        let Ok(Parsed::Print(help)) = run("--config x --help") else { panic!("help") };
        assert!(help.contains("Usage: syncnetd [OPTIONS]"));
        let version = format!("syncnetd {}\n", crate::util::build::version());
        assert_eq!(run("-V"), Ok(Parsed::Print(version)));
    }

    #[test]
    fn a_hold_is_read_as_people_write_it_and_never_ignored() {
        let read = |text: &str| max_level(text.into());
        for text in ["8", "8\r", "\"8\"\r", " ' 08' "] {
            assert_eq!(read(text), Ok(FeatureLevel(8)), "{text:?}");
        }
        for text in ["", "\"\"", "0.3.0", "0", "6", "88", "-8", "true", "8 # hold", "65536"] {
            assert!(read(text).unwrap_err().starts_with(MAX_LEVEL_VARIABLE), "{text:?}");
        }
    }
}

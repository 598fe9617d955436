//! Command-line parsing for `syncnetd`.

use log::LevelFilter;
use std::ffi::OsString;
use std::path::PathBuf;

use super::{Opt, Parsed, Table, UsageError};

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
        Opt::flag("init", "If there is no configuration, create one for a single closed server in ./conf"),
        Opt::flag("check-config", "Validate the configuration and exit"),
        Opt::value("log-level", "LEVEL", "Log level: error, warn, info, debug or trace [default: info]"),
        Opt::value("log-file", "FILE", "Write the log to FILE [default: stderr]"),
    ]],
    subcommands: &[],
    notes: "Exit codes: 0 clean shutdown, 2 usage or configuration error, 3 address or directory in use or not\n\
            accessible, 5 data failed verification, 6 disk failure.",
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

/// Parses the arguments that follow the program name.
///
/// # Errors
/// Returns a usage error if they are invalid.
pub fn parse(args: impl IntoIterator<Item = OsString>) -> Result<Parsed<Args>, UsageError> {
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
        server_id: matches.last("server-id").map(|value| table.text("server-id", value)).transpose()?,
        data_dir: path("data-dir"),
        check_config: matches.flag("check-config"),
        init: matches.flag("init"),
        log_level,
        log_file: path("log-file"),
    };
    if args.init && (args.config.is_some() || args.check_config) {
        return Err(table.usage_error("--init cannot be combined with --config or --check-config"));
    }
    table.reject_extra(matches.positional.into_iter())?;
    Ok(Parsed::Run(args))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(line: &str) -> Result<Parsed<Args>, UsageError> {
        parse(line.split_whitespace().map(OsString::from))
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
    fn prints_help_and_version() {
        let Ok(Parsed::Print(help)) = run("--config x --help") else { panic!("help") };
        assert!(help.contains("Usage: syncnetd [OPTIONS]"));
        let version = format!("syncnetd {}\n", crate::util::build::version());
        assert_eq!(run("-V"), Ok(Parsed::Print(version)));
    }
}

//! The commands that work on this machine's files: `syncnetctl init`, `install`, `secret`, `cert`, `restore`, `retire` and
//! `rejoin`. None of them deletes a secret, a key, a configuration or data.

mod cert;
mod comparison;
mod files;
mod init;
mod install;
mod own_server;
mod rejoin;
mod restore;
mod restore_report;
mod retirement;
mod service;
mod standalone;
mod steps;
mod take_over;
mod template;

use std::fmt;
use std::io::ErrorKind;
use std::path::Path;

pub use super::args::setup::InitOptions;
use super::args::setup::SetupCommand;
use crate::config::{self, ConfigError};
use crate::limits;
pub use cert::cert;
pub use init::{NewCluster, init};
use own_server::OwnServer;
pub(crate) use rejoin::advice as rejoin_advice;
pub use standalone::ensure_configuration;

/// The name of the configuration in a directory that [`init()`] has written.
pub const CONFIG_FILE: &str = "cluster.toml";
const SECRET_FILE: &str = "cluster.secret";

/// Why a setup command failed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SetupError {
    /// An argument or a configuration is invalid.
    Invalid(String),
    /// The command could not be carried out.
    Failed(String),
}

impl SetupError {
    /// Returns the exit code of `syncnetctl`.
    #[must_use]
    pub fn code(&self) -> u8 {
        match self {
            SetupError::Failed(_) => 1,
            SetupError::Invalid(_) => 2,
        }
    }
}

impl fmt::Display for SetupError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (SetupError::Invalid(text) | SetupError::Failed(text)) = self;
        f.write_str(text)
    }
}

impl std::error::Error for SetupError {}

impl From<ConfigError> for SetupError {
    fn from(error: ConfigError) -> SetupError {
        SetupError::Invalid(error.to_string())
    }
}

/// What a successful command prints.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    /// The text for standard output.
    pub text: String,
    /// The lines for standard error.
    pub warnings: Vec<String>,
}

impl Report {
    fn of(text: String) -> Report {
        Report { text, warnings: Vec::new() }
    }
}

/// Runs a setup command.
///
/// # Errors
/// Returns the cause and the next step.
pub fn run(command: &SetupCommand) -> Result<Report, SetupError> {
    match command {
        SetupCommand::Init(options) => Ok(steps::report(&options.directory, &init(options)?)),
        SetupCommand::Install(options) => install::install(options),
        SetupCommand::Restore(options) => restore::run(options),
        SetupCommand::Retire(options) => retirement::retire(&OwnServer::find(options)?, options.is_forced),
        SetupCommand::UndoRetirement(options) => retirement::undo(&OwnServer::find(options)?, options.is_forced),
        SetupCommand::Rejoin(options) => rejoin::run(&OwnServer::find(options)?, options.is_dry_run),
        SetupCommand::RotateKey { config, out, json, is_final } => {
            let step = if *is_final { cert::KeyStep::Switch } else { cert::KeyStep::Announce };
            cert::run(config.as_deref(), out.as_deref(), *json, step)
        }
        SetupCommand::Secret(path) => ensure_secret(path).map(Report::of),
    }
}

/// Creates a secret file, or validates the existing one. Writes nothing in that case, so the directory can be read-only.
fn ensure_secret(path: &Path) -> Result<String, SetupError> {
    if !files::exists(path) {
        match files::create(path, new_secret()?.as_bytes(), files::PRIVATE) {
            Ok(()) => return Ok(format!("Created {}.\n", path.display())),
            // Another process was faster.
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            Err(error) => return Err(files::failed("create", path)(error)),
        }
    }
    let loaded = config::load_secret(path, "delete it, or choose another file", config::decode_secrets);
    loaded.map_err(|error| SetupError::Failed(format!("{error} (the existing file was left unchanged)")))?;
    Ok(format!("{} already contains a secret.\n", path.display()))
}

fn new_secret() -> Result<String, SetupError> {
    let mut bytes = [0; limits::SECRET_BYTES_MIN];
    getrandom::fill(&mut bytes)
        .map_err(|error| SetupError::Failed(format!("cannot generate random bytes: {error}")))?;
    Ok(hex::encode(bytes) + "\n")
}

//! Runs `syncnetctl config`.

use std::time::Duration;

use crate::cli::args::settings::ConfigCommand;
use crate::cli::commands::accounts::format_settings;
use crate::cli::commands::connection::{Failure, Requester};
use crate::cli::commands::render::sanitize;
use crate::cli::commands::{EXIT_USAGE, rejection_code};
use crate::client::core::calls::{Event, Query};
use crate::client::target::Operator;
use crate::model::{AccountRequest, AccountResponse, AdminRequest, ErrorCode, SettingInfo};
use crate::tls::trust::TlsConnector;
use crate::types::FeatureLevel;

/// What a command prints.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    pub text: String,
    /// Lines for standard error.
    pub warnings: Vec<String>,
}

/// Runs the command. The timeout applies to each request.
///
/// # Errors
/// Returns the exit code and message of the first request that fails.
pub fn run(
    operator: &Operator,
    trust: TlsConnector,
    ConfigCommand { key, value, force, json }: ConfigCommand,
    timeout: Duration,
) -> Result<Report, Failure> {
    let options = operator.options().map_err(|error| (EXIT_USAGE, error.0))?;
    let mut requester = Requester::start(options, trust, Some(timeout))?;
    requester.require_level(FeatureLevel::SETTINGS, "syncnetctl config")?;
    let mut send = |request| {
        requester.reset_timeout(timeout);
        match requester.try_query(Query::Account(AccountRequest::Administer(request)))? {
            Ok(Event::Account { told: AccountResponse::Settings(settings), .. }) => Ok(settings),
            Ok(_) => Ok(Vec::new()),
            Err((ErrorCode::BadText, text)) => Err((EXIT_USAGE, text)),
            Err((code, text)) => Err((rejection_code(code), text)),
        }
    };
    let is_set = value.is_some();
    if let Some(value) = value {
        send(AdminRequest::Configure { key: key.clone(), value, force })?;
    }
    let settings = match send(AdminRequest::Settings { key: key.clone() }) {
        Err((_, cause)) if is_set => {
            let warning = format!("{} was set, but reading it back failed: {cause}", sanitize(&key));
            return Ok(Report { text: String::new(), warnings: vec![warning] });
        }
        result => result?,
    };
    let lines = match &settings[..] {
        [setting] if is_set && !json => vec![sanitize(&format!("{} = {}", setting.key, setting.value))],
        [setting] if !json => vec![sanitize(&setting.value)],
        all => format_settings(all, json),
    };
    let consequences = settings.iter().filter(|_| is_set).flat_map(|setting| setting.warnings.clone());
    let warnings = settings.iter().filter_map(describe_exceptions).chain(consequences);
    let text = lines.iter().map(|line| format!("{line}\n")).collect();
    Ok(Report { text, warnings: warnings.map(|warning| sanitize(&warning)).collect() })
}

fn describe_exceptions(setting: &SettingInfo) -> Option<String> {
    let listed: Vec<_> = setting.exceptions.iter().map(|(server, value)| format!("{server}: {value}")).collect();
    (!listed.is_empty()).then(|| {
        format!(
            "the configuration files of some servers keep another {} in force ({}); change or remove the key there, \
             and send SIGHUP",
            setting.key,
            listed.join(", ")
        )
    })
}

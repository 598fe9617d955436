//! Runs `syncnetctl reset-time`.

use std::time::Duration;

use crate::cli::commands::connection::{Failure, Requester};
use crate::cli::commands::{EXIT_AUTH, rejection_code};
use crate::client::core::calls::Query;
use crate::client::target::Operator;
use crate::model::{AccountRequest, AdminRequest};
use crate::tls::trust::TlsConnector;
use crate::types::FeatureLevel;

/// Returns the text to print.
pub(crate) fn run(operator: &Operator, trust: TlsConnector, force: bool, timeout: Duration) -> Result<String, Failure> {
    let options = operator.options().map_err(|error| (EXIT_AUTH, error.0))?;
    let mut requester = Requester::start(options, trust, Some(timeout))?;
    requester.require_level(FeatureLevel::TIME_RESET, "syncnetctl reset-time")?;
    requester.reset_timeout(timeout);
    match requester.try_query(Query::Account(AccountRequest::Administer(AdminRequest::ResetTime { force })))? {
        Ok(_) => Ok("the cluster's time follows the servers' clocks\n".to_string()),
        Err((code, text)) => Err((rejection_code(code), text)),
    }
}
